// A program for an earlier release: it uses every public item of its libraries. Never change this file.
//
// If it does not compile, programs of users do not compile either. Keep the old item beside the new one: a #[deprecated] alias or a
// function that forwards. What is public and not #[non_exhaustive] gets no new fields, variants or required methods: give new information
// a type or a function of its own. See "Earlier releases" in docs/internals/testing.md.
#![allow(warnings, clippy::all, clippy::pedantic, clippy::restriction)]

// etcd_api
const _: &str = etcd_api::grpc::CONTENT_TYPE;
fn keep_2(a0: &(impl etcd_api::Message)) -> Vec<u8> { etcd_api::grpc::encode(a0) }
fn keep_3<M: etcd_api::Message>(a0: &mut bytes::BytesMut, a1: usize) -> Result<Option<M>, etcd_api::Status> { etcd_api::grpc::decode(a0, a1) }
fn keep_4(a0: (impl tokio::io::AsyncRead + tokio::io::AsyncWrite + Send + Unpin + 'static), a1: &str, a2: bool) -> impl Future<Output = Result<etcd_api::Client, etcd_api::Status>> { etcd_api::Client::over(a0, a1, a2) }
fn keep_5(a0: etcd_api::Client, a1: &'static str, a2: &str) -> Result<etcd_api::Client, etcd_api::Status> { etcd_api::Client::with_metadata(a0, a1, a2) }
fn keep_6<M: etcd_api::Message>(a0: &etcd_api::Client, a1: etcd_api::Method, a2: &(impl etcd_api::Message)) -> impl Future<Output = Result<M, etcd_api::Status>> + Send { etcd_api::Client::call(a0, a1, a2) }
fn keep_7<M: etcd_api::Message>(a0: &etcd_api::Client, a1: etcd_api::Method, a2: tokio::sync::mpsc::Receiver<(impl etcd_api::Message)>) -> impl Future<Output = Result<etcd_api::Responses<M>, etcd_api::Status>> + Send { etcd_api::Client::stream(a0, a1, a2) }
fn keep_8<M: etcd_api::Message>(a0: &mut etcd_api::Responses<M>) -> impl Future<Output = Result<Option<M>, etcd_api::Status>> + Send { <etcd_api::Responses<M>>::next(a0) }
fn keep_9<This: etcd_api::Message>(a0: &[u8]) -> Result<This, etcd_api::Status> { <This as etcd_api::Message>::from_json(a0) }
fn keep_10<This: etcd_api::Message>(a0: &This) -> String { <This as etcd_api::Message>::to_json(a0) }
fn keep_11(a: etcd_api::Method) { match a { etcd_api::Method::Range => (), etcd_api::Method::Put => (), etcd_api::Method::DeleteRange => (), etcd_api::Method::Txn => (), etcd_api::Method::Compact => (), etcd_api::Method::Watch => (), etcd_api::Method::LeaseGrant => (), etcd_api::Method::LeaseRevoke => (), etcd_api::Method::LeaseKeepAlive => (), etcd_api::Method::LeaseTimeToLive => (), etcd_api::Method::LeaseLeases => (), etcd_api::Method::MemberAdd => (), etcd_api::Method::MemberRemove => (), etcd_api::Method::MemberUpdate => (), etcd_api::Method::MemberList => (), etcd_api::Method::MemberPromote => (), etcd_api::Method::Alarm => (), etcd_api::Method::Status => (), etcd_api::Method::Defragment => (), etcd_api::Method::Hash => (), etcd_api::Method::HashKv => (), etcd_api::Method::Snapshot => (), etcd_api::Method::MoveLeader => (), etcd_api::Method::AuthEnable => (), etcd_api::Method::AuthDisable => (), etcd_api::Method::AuthStatus => (), etcd_api::Method::Authenticate => (), etcd_api::Method::UserAdd => (), etcd_api::Method::UserGet => (), etcd_api::Method::UserList => (), etcd_api::Method::UserDelete => (), etcd_api::Method::UserChangePassword => (), etcd_api::Method::UserGrantRole => (), etcd_api::Method::UserRevokeRole => (), etcd_api::Method::RoleAdd => (), etcd_api::Method::RoleGet => (), etcd_api::Method::RoleList => (), etcd_api::Method::RoleDelete => (), etcd_api::Method::RoleGrantPermission => (), etcd_api::Method::RoleRevokePermission => (), etcd_api::Method::Lock => (), etcd_api::Method::Unlock => (), etcd_api::Method::Campaign => (), etcd_api::Method::Proclaim => (), etcd_api::Method::Leader => (), etcd_api::Method::Observe => (), etcd_api::Method::Resign => (), etcd_api::Method::HealthCheck => (), etcd_api::Method::HealthWatch => (), etcd_api::Method::RangeStream => (), _ => () } }
const _: &[etcd_api::Method] = etcd_api::Method::ALL;
const fn keep_13(a0: etcd_api::Method) -> &'static str { etcd_api::Method::grpc_path(a0) }
const fn keep_14(a0: etcd_api::Method) -> &'static str { etcd_api::Method::json_path(a0) }
fn keep_15(a0: &str) -> Option<etcd_api::Method> { etcd_api::Method::of_grpc(a0) }
fn keep_16(a0: &str) -> Option<etcd_api::Method> { etcd_api::Method::of_json(a0) }
fn keep_17(a: etcd_api::Code) { match a { etcd_api::Code::Unknown => (), etcd_api::Code::InvalidArgument => (), etcd_api::Code::NotFound => (), etcd_api::Code::PermissionDenied => (), etcd_api::Code::ResourceExhausted => (), etcd_api::Code::FailedPrecondition => (), etcd_api::Code::OutOfRange => (), etcd_api::Code::Unimplemented => (), etcd_api::Code::Internal => (), etcd_api::Code::Unavailable => (), etcd_api::Code::Unauthenticated => (), _ => () } }
fn keep_18(_code: etcd_api::Code, _message: std::borrow::Cow<'static, str>) -> etcd_api::Status { etcd_api::Status { code: _code, message: _message } }
fn keep_19(a0: etcd_api::Code, a1: (impl Into<std::borrow::Cow<'static, str>>)) -> etcd_api::Status { etcd_api::Status::new(a0, a1) }
fn keep_20(a0: Result<(), &etcd_api::Status>) -> hyper::HeaderMap { etcd_api::Status::trailers(a0) }
fn keep_21(a0: &etcd_api::Status) -> hyper::StatusCode { etcd_api::Status::http_status(a0) }
fn keep_22(a0: &etcd_api::Status) -> String { etcd_api::Status::to_json(a0) }
fn keep_23(a0: &etcd_api::Status) -> String { etcd_api::Status::to_json_line(a0) }
const _: i32 = etcd_api::event_type::PUT;
const _: i32 = etcd_api::event_type::DELETE;
const _: i32 = etcd_api::sort_order::NONE;
const _: i32 = etcd_api::sort_order::ASCEND;
const _: i32 = etcd_api::sort_order::DESCEND;
const _: i32 = etcd_api::sort_target::KEY;
const _: i32 = etcd_api::sort_target::VERSION;
const _: i32 = etcd_api::sort_target::CREATE;
const _: i32 = etcd_api::sort_target::MOD;
const _: i32 = etcd_api::sort_target::VALUE;
const _: i32 = etcd_api::compare_result::EQUAL;
const _: i32 = etcd_api::compare_result::GREATER;
const _: i32 = etcd_api::compare_result::LESS;
const _: i32 = etcd_api::compare_result::NOT_EQUAL;
const _: i32 = etcd_api::compare_target::VERSION;
const _: i32 = etcd_api::compare_target::CREATE;
const _: i32 = etcd_api::compare_target::MOD;
const _: i32 = etcd_api::compare_target::VALUE;
const _: i32 = etcd_api::compare_target::LEASE;
const _: i32 = etcd_api::watch_filter::NOPUT;
const _: i32 = etcd_api::watch_filter::NODELETE;
const _: i32 = etcd_api::alarm_action::GET;
const _: i32 = etcd_api::alarm_action::ACTIVATE;
const _: i32 = etcd_api::alarm_action::DEACTIVATE;
const _: i32 = etcd_api::alarm_type::NONE;
const _: i32 = etcd_api::alarm_type::NOSPACE;
const _: i32 = etcd_api::alarm_type::CORRUPT;
const _: i32 = etcd_api::permission_type::READ;
const _: i32 = etcd_api::permission_type::WRITE;
const _: i32 = etcd_api::permission_type::READWRITE;
const _: i32 = etcd_api::serving_status::UNKNOWN;
const _: i32 = etcd_api::serving_status::SERVING;
const _: i32 = etcd_api::serving_status::NOT_SERVING;
const _: i32 = etcd_api::serving_status::SERVICE_UNKNOWN;
fn keep_58(_cluster_id: u64, _member_id: u64, _revision: i64, _raft_term: u64) -> etcd_api::ResponseHeader { etcd_api::ResponseHeader { cluster_id: _cluster_id, member_id: _member_id, revision: _revision, raft_term: _raft_term } }
fn keep_59() -> etcd_api::Empty { etcd_api::Empty {} }
fn keep_60(_header: Option<etcd_api::ResponseHeader>) -> etcd_api::HeaderResponse { etcd_api::HeaderResponse { header: _header } }
fn keep_61(_key: bytes::Bytes, _create_revision: i64, _mod_revision: i64, _version: i64, _value: bytes::Bytes, _lease: i64) -> etcd_api::KeyValue { etcd_api::KeyValue { key: _key, create_revision: _create_revision, mod_revision: _mod_revision, version: _version, value: _value, lease: _lease } }
fn keep_62(_key: bytes::Bytes, _range_end: bytes::Bytes, _limit: i64, _revision: i64, _sort_order: i32, _sort_target: i32, _serializable: bool, _keys_only: bool, _count_only: bool, _min_mod_revision: i64, _max_mod_revision: i64, _min_create_revision: i64, _max_create_revision: i64) -> etcd_api::RangeRequest { etcd_api::RangeRequest { key: _key, range_end: _range_end, limit: _limit, revision: _revision, sort_order: _sort_order, sort_target: _sort_target, serializable: _serializable, keys_only: _keys_only, count_only: _count_only, min_mod_revision: _min_mod_revision, max_mod_revision: _max_mod_revision, min_create_revision: _min_create_revision, max_create_revision: _max_create_revision } }
fn keep_63(_header: Option<etcd_api::ResponseHeader>, _kvs: Vec<etcd_api::KeyValue>, _more: bool, _count: i64) -> etcd_api::RangeResponse { etcd_api::RangeResponse { header: _header, kvs: _kvs, more: _more, count: _count } }
fn keep_64(_range_response: Option<etcd_api::RangeResponse>) -> etcd_api::RangeStreamResponse { etcd_api::RangeStreamResponse { range_response: _range_response } }
fn keep_65(_key: bytes::Bytes, _value: bytes::Bytes, _lease: i64, _prev_kv: bool, _ignore_value: bool, _ignore_lease: bool) -> etcd_api::PutRequest { etcd_api::PutRequest { key: _key, value: _value, lease: _lease, prev_kv: _prev_kv, ignore_value: _ignore_value, ignore_lease: _ignore_lease } }
fn keep_66(_header: Option<etcd_api::ResponseHeader>, _prev_kv: Option<etcd_api::KeyValue>) -> etcd_api::PutResponse { etcd_api::PutResponse { header: _header, prev_kv: _prev_kv } }
fn keep_67(_key: bytes::Bytes, _range_end: bytes::Bytes, _prev_kv: bool) -> etcd_api::DeleteRangeRequest { etcd_api::DeleteRangeRequest { key: _key, range_end: _range_end, prev_kv: _prev_kv } }
fn keep_68(_header: Option<etcd_api::ResponseHeader>, _deleted: i64, _prev_kvs: Vec<etcd_api::KeyValue>) -> etcd_api::DeleteRangeResponse { etcd_api::DeleteRangeResponse { header: _header, deleted: _deleted, prev_kvs: _prev_kvs } }
fn keep_69(_result: i32, _target: i32, _key: bytes::Bytes, _version: i64, _create_revision: i64, _mod_revision: i64, _value: bytes::Bytes, _lease: i64, _range_end: bytes::Bytes) -> etcd_api::Compare { etcd_api::Compare { result: _result, target: _target, key: _key, version: _version, create_revision: _create_revision, mod_revision: _mod_revision, value: _value, lease: _lease, range_end: _range_end } }
fn keep_70(_request_range: Option<Box<etcd_api::RangeRequest>>, _request_put: Option<Box<etcd_api::PutRequest>>, _request_delete_range: Option<Box<etcd_api::DeleteRangeRequest>>, _request_txn: Option<Box<etcd_api::TxnRequest>>) -> etcd_api::RequestOp { etcd_api::RequestOp { request_range: _request_range, request_put: _request_put, request_delete_range: _request_delete_range, request_txn: _request_txn } }
fn keep_71(_response_range: Option<Box<etcd_api::RangeResponse>>, _response_put: Option<Box<etcd_api::PutResponse>>, _response_delete_range: Option<Box<etcd_api::DeleteRangeResponse>>, _response_txn: Option<Box<etcd_api::TxnResponse>>) -> etcd_api::ResponseOp { etcd_api::ResponseOp { response_range: _response_range, response_put: _response_put, response_delete_range: _response_delete_range, response_txn: _response_txn } }
fn keep_72(_compare: Vec<etcd_api::Compare>, _success: Vec<etcd_api::RequestOp>, _failure: Vec<etcd_api::RequestOp>) -> etcd_api::TxnRequest { etcd_api::TxnRequest { compare: _compare, success: _success, failure: _failure } }
fn keep_73(_header: Option<etcd_api::ResponseHeader>, _succeeded: bool, _responses: Vec<etcd_api::ResponseOp>) -> etcd_api::TxnResponse { etcd_api::TxnResponse { header: _header, succeeded: _succeeded, responses: _responses } }
fn keep_74(_revision: i64, _physical: bool) -> etcd_api::CompactionRequest { etcd_api::CompactionRequest { revision: _revision, physical: _physical } }
fn keep_75(_create_request: Option<etcd_api::WatchCreateRequest>, _cancel_request: Option<etcd_api::WatchCancelRequest>, _progress_request: Option<etcd_api::Empty>) -> etcd_api::WatchRequest { etcd_api::WatchRequest { create_request: _create_request, cancel_request: _cancel_request, progress_request: _progress_request } }
fn keep_76(_key: bytes::Bytes, _range_end: bytes::Bytes, _start_revision: i64, _progress_notify: bool, _filters: Vec<i32>, _prev_kv: bool, _watch_id: i64, _fragment: bool) -> etcd_api::WatchCreateRequest { etcd_api::WatchCreateRequest { key: _key, range_end: _range_end, start_revision: _start_revision, progress_notify: _progress_notify, filters: _filters, prev_kv: _prev_kv, watch_id: _watch_id, fragment: _fragment } }
fn keep_77(_watch_id: i64) -> etcd_api::WatchCancelRequest { etcd_api::WatchCancelRequest { watch_id: _watch_id } }
fn keep_78(_header: Option<etcd_api::ResponseHeader>, _watch_id: i64, _created: bool, _canceled: bool, _compact_revision: i64, _cancel_reason: String, _fragment: bool, _events: Vec<etcd_api::Event>) -> etcd_api::WatchResponse { etcd_api::WatchResponse { header: _header, watch_id: _watch_id, created: _created, canceled: _canceled, compact_revision: _compact_revision, cancel_reason: _cancel_reason, fragment: _fragment, events: _events } }
fn keep_79(_kind: i32, _kv: Option<etcd_api::KeyValue>, _prev_kv: Option<etcd_api::KeyValue>) -> etcd_api::Event { etcd_api::Event { kind: _kind, kv: _kv, prev_kv: _prev_kv } }
fn keep_80(_ttl: i64, _id: i64) -> etcd_api::LeaseGrantRequest { etcd_api::LeaseGrantRequest { ttl: _ttl, id: _id } }
fn keep_81(_id: i64) -> etcd_api::LeaseId { etcd_api::LeaseId { id: _id } }
fn keep_82(_header: Option<etcd_api::ResponseHeader>, _id: i64, _ttl: i64) -> etcd_api::LeaseResponse { etcd_api::LeaseResponse { header: _header, id: _id, ttl: _ttl } }
fn keep_83(_id: i64, _keys: bool) -> etcd_api::LeaseTimeToLiveRequest { etcd_api::LeaseTimeToLiveRequest { id: _id, keys: _keys } }
fn keep_84(_header: Option<etcd_api::ResponseHeader>, _id: i64, _ttl: i64, _granted_ttl: i64, _keys: Vec<bytes::Bytes>) -> etcd_api::LeaseTimeToLiveResponse { etcd_api::LeaseTimeToLiveResponse { header: _header, id: _id, ttl: _ttl, granted_ttl: _granted_ttl, keys: _keys } }
fn keep_85(_header: Option<etcd_api::ResponseHeader>, _leases: Vec<etcd_api::LeaseId>) -> etcd_api::LeaseLeasesResponse { etcd_api::LeaseLeasesResponse { header: _header, leases: _leases } }
fn keep_86(_id: u64, _name: String, _peer_urls: Vec<String>, _client_urls: Vec<String>, _is_learner: bool) -> etcd_api::Member { etcd_api::Member { id: _id, name: _name, peer_urls: _peer_urls, client_urls: _client_urls, is_learner: _is_learner } }
fn keep_87(_header: Option<etcd_api::ResponseHeader>, _members: Vec<etcd_api::Member>) -> etcd_api::MemberListResponse { etcd_api::MemberListResponse { header: _header, members: _members } }
fn keep_88(_peer_urls: Vec<String>, _is_learner: bool) -> etcd_api::MemberAddRequest { etcd_api::MemberAddRequest { peer_urls: _peer_urls, is_learner: _is_learner } }
fn keep_89(_header: Option<etcd_api::ResponseHeader>, _member: Option<etcd_api::Member>, _members: Vec<etcd_api::Member>) -> etcd_api::MemberAddResponse { etcd_api::MemberAddResponse { header: _header, member: _member, members: _members } }
fn keep_90(_id: u64, _peer_urls: Vec<String>) -> etcd_api::MemberRequest { etcd_api::MemberRequest { id: _id, peer_urls: _peer_urls } }
fn keep_91(_header: Option<etcd_api::ResponseHeader>, _remaining_bytes: u64, _blob: bytes::Bytes) -> etcd_api::SnapshotResponse { etcd_api::SnapshotResponse { header: _header, remaining_bytes: _remaining_bytes, blob: _blob } }
fn keep_92(_action: i32, _member_id: u64, _alarm: i32) -> etcd_api::AlarmChange { etcd_api::AlarmChange { action: _action, member_id: _member_id, alarm: _alarm } }
fn keep_93(_member_id: u64, _alarm: i32) -> etcd_api::AlarmMember { etcd_api::AlarmMember { member_id: _member_id, alarm: _alarm } }
fn keep_94(_header: Option<etcd_api::ResponseHeader>, _alarms: Vec<etcd_api::AlarmMember>) -> etcd_api::AlarmResponse { etcd_api::AlarmResponse { header: _header, alarms: _alarms } }
fn keep_95(_target_id: u64) -> etcd_api::MoveLeaderRequest { etcd_api::MoveLeaderRequest { target_id: _target_id } }
fn keep_96(_action: i32) -> etcd_api::AlarmRequest { etcd_api::AlarmRequest { action: _action } }
fn keep_97(_header: Option<etcd_api::ResponseHeader>, _version: String, _db_size: i64, _leader: u64, _raft_index: u64, _raft_term: u64, _raft_applied_index: u64, _errors: Vec<String>, _db_size_in_use: i64, _is_learner: bool) -> etcd_api::StatusResponse { etcd_api::StatusResponse { header: _header, version: _version, db_size: _db_size, leader: _leader, raft_index: _raft_index, raft_term: _raft_term, raft_applied_index: _raft_applied_index, errors: _errors, db_size_in_use: _db_size_in_use, is_learner: _is_learner } }
fn keep_98(_revision: i64) -> etcd_api::HashRequest { etcd_api::HashRequest { revision: _revision } }
fn keep_99(_header: Option<etcd_api::ResponseHeader>, _hash: u32, _compact_revision: i64) -> etcd_api::HashResponse { etcd_api::HashResponse { header: _header, hash: _hash, compact_revision: _compact_revision } }
fn keep_100(_service: String) -> etcd_api::HealthCheckRequest { etcd_api::HealthCheckRequest { service: _service } }
fn keep_101(_status: i32) -> etcd_api::HealthCheckResponse { etcd_api::HealthCheckResponse { status: _status } }
fn keep_102(_header: Option<etcd_api::ResponseHeader>, _enabled: bool) -> etcd_api::AuthStatusResponse { etcd_api::AuthStatusResponse { header: _header, enabled: _enabled } }
fn keep_103(_name: String, _password: String) -> etcd_api::Login { etcd_api::Login { name: _name, password: _password } }
fn keep_104(_header: Option<etcd_api::ResponseHeader>, _token: String) -> etcd_api::AuthenticateResponse { etcd_api::AuthenticateResponse { header: _header, token: _token } }
fn keep_105(_name: String, _password: String, _options: Option<etcd_api::UserAddOptions>) -> etcd_api::AuthUserAddRequest { etcd_api::AuthUserAddRequest { name: _name, password: _password, options: _options } }
fn keep_106(_no_password: bool) -> etcd_api::UserAddOptions { etcd_api::UserAddOptions { no_password: _no_password } }
fn keep_107(_name: String) -> etcd_api::Name { etcd_api::Name { name: _name } }
fn keep_108(_role: String) -> etcd_api::RoleName { etcd_api::RoleName { role: _role } }
fn keep_109(_user: String, _role: String) -> etcd_api::AuthUserGrantRoleRequest { etcd_api::AuthUserGrantRoleRequest { user: _user, role: _role } }
fn keep_110(_name: String, _role: String) -> etcd_api::AuthUserRevokeRoleRequest { etcd_api::AuthUserRevokeRoleRequest { name: _name, role: _role } }
fn keep_111(_header: Option<etcd_api::ResponseHeader>, _users: Vec<String>) -> etcd_api::AuthUserListResponse { etcd_api::AuthUserListResponse { header: _header, users: _users } }
fn keep_112(_header: Option<etcd_api::ResponseHeader>, _roles: Vec<String>) -> etcd_api::AuthRolesResponse { etcd_api::AuthRolesResponse { header: _header, roles: _roles } }
fn keep_113(_perm_type: i32, _key: bytes::Bytes, _range_end: bytes::Bytes) -> etcd_api::Permission { etcd_api::Permission { perm_type: _perm_type, key: _key, range_end: _range_end } }
fn keep_114(_header: Option<etcd_api::ResponseHeader>, _perm: Vec<etcd_api::Permission>) -> etcd_api::AuthRoleGetResponse { etcd_api::AuthRoleGetResponse { header: _header, perm: _perm } }
fn keep_115(_name: String, _perm: Option<etcd_api::Permission>) -> etcd_api::AuthRoleGrantPermissionRequest { etcd_api::AuthRoleGrantPermissionRequest { name: _name, perm: _perm } }
fn keep_116(_role: String, _key: bytes::Bytes, _range_end: bytes::Bytes) -> etcd_api::AuthRoleRevokePermissionRequest { etcd_api::AuthRoleRevokePermissionRequest { role: _role, key: _key, range_end: _range_end } }
fn keep_117(_name: bytes::Bytes, _lease: i64, _value: bytes::Bytes) -> etcd_api::CampaignRequest { etcd_api::CampaignRequest { name: _name, lease: _lease, value: _value } }
fn keep_118(_header: Option<etcd_api::ResponseHeader>, _key: bytes::Bytes) -> etcd_api::LockResponse { etcd_api::LockResponse { header: _header, key: _key } }
fn keep_119(_key: bytes::Bytes) -> etcd_api::UnlockRequest { etcd_api::UnlockRequest { key: _key } }
fn keep_120(_header: Option<etcd_api::ResponseHeader>, _leader: Option<etcd_api::LeaderKey>) -> etcd_api::CampaignResponse { etcd_api::CampaignResponse { header: _header, leader: _leader } }
fn keep_121(_name: bytes::Bytes, _key: bytes::Bytes, _rev: i64, _lease: i64) -> etcd_api::LeaderKey { etcd_api::LeaderKey { name: _name, key: _key, rev: _rev, lease: _lease } }
fn keep_122(_leader: Option<etcd_api::LeaderKey>, _value: bytes::Bytes) -> etcd_api::ProclaimRequest { etcd_api::ProclaimRequest { leader: _leader, value: _value } }
fn keep_123(_name: bytes::Bytes) -> etcd_api::ElectionName { etcd_api::ElectionName { name: _name } }
fn keep_124(_header: Option<etcd_api::ResponseHeader>, _kv: Option<etcd_api::KeyValue>) -> etcd_api::LeaderResponse { etcd_api::LeaderResponse { header: _header, kv: _kv } }
fn keep_125(a: etcd_api::AlarmChange) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_126(a: etcd_api::AlarmMember) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_127(a: etcd_api::AlarmRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_128(a: etcd_api::AlarmResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_129(a: etcd_api::AuthRoleGetResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_130(a: etcd_api::AuthRoleGrantPermissionRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_131(a: etcd_api::AuthRoleRevokePermissionRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_132(a: etcd_api::AuthRolesResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_133(a: etcd_api::AuthStatusResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_134(a: etcd_api::AuthUserAddRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_135(a: etcd_api::AuthUserGrantRoleRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_136(a: etcd_api::AuthUserListResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_137(a: etcd_api::AuthUserRevokeRoleRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_138(a: etcd_api::AuthenticateResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_139(a: etcd_api::CampaignRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_140(a: etcd_api::CampaignResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_141(a: etcd_api::Client) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug { a }
fn keep_142(a: etcd_api::Code) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_143(a: etcd_api::CompactionRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_144(a: etcd_api::Compare) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_145(a: etcd_api::DeleteRangeRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_146(a: etcd_api::DeleteRangeResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_147(a: etcd_api::ElectionName) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_148(a: etcd_api::Empty) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_149(a: etcd_api::Event) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_150(a: etcd_api::HashRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_151(a: etcd_api::HashResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_152(a: etcd_api::HeaderResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_153(a: etcd_api::HealthCheckRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_154(a: etcd_api::HealthCheckResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_155(a: etcd_api::KeyValue) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_156(a: etcd_api::LeaderKey) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_157(a: etcd_api::LeaderResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_158(a: etcd_api::LeaseGrantRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_159(a: etcd_api::LeaseId) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_160(a: etcd_api::LeaseLeasesResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_161(a: etcd_api::LeaseResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_162(a: etcd_api::LeaseTimeToLiveRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_163(a: etcd_api::LeaseTimeToLiveResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_164(a: etcd_api::LockResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_165(a: etcd_api::Login) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_166(a: etcd_api::Member) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_167(a: etcd_api::MemberAddRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_168(a: etcd_api::MemberAddResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_169(a: etcd_api::MemberListResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_170(a: etcd_api::MemberRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_171(a: etcd_api::Method) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_172(a: etcd_api::MoveLeaderRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_173(a: etcd_api::Name) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_174(a: etcd_api::Permission) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_175(a: etcd_api::ProclaimRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_176(a: etcd_api::PutRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_177(a: etcd_api::PutResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_178(a: etcd_api::RangeRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_179(a: etcd_api::RangeResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_180(a: etcd_api::RangeStreamResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_181(a: etcd_api::RequestOp) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_182(a: etcd_api::ResponseHeader) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_183(a: etcd_api::ResponseOp) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_184<M>(a: etcd_api::Responses<M>) -> impl Send where M: Send { a }
fn keep_185<M>(a: etcd_api::Responses<M>) -> impl Sync where M: Sync { a }
fn keep_186<M>(a: etcd_api::Responses<M>) -> impl Unpin where M: Unpin { a }
fn keep_187<M: std::fmt::Debug>(a: etcd_api::Responses<M>) -> impl std::fmt::Debug { a }
fn keep_188(a: etcd_api::RoleName) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_189(a: etcd_api::SnapshotResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_190(a: etcd_api::Status) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_191(a: etcd_api::StatusResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_192(a: etcd_api::TxnRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_193(a: etcd_api::TxnResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_194(a: etcd_api::UnlockRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_195(a: etcd_api::UserAddOptions) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_196(a: etcd_api::WatchCancelRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_197(a: etcd_api::WatchCreateRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_198(a: etcd_api::WatchRequest) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_199(a: etcd_api::WatchResponse) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + etcd_api::Message + prost::Message + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// etcd_gateway
fn keep_200(_items: Vec<kv_store::ops::KeyValue>, _count: u64) -> etcd_gateway::translate::range::Found { etcd_gateway::translate::range::Found { items: _items, count: _count } }
fn keep_201(a0: &etcd_api::RangeRequest) -> Result<kv_store::ops::Get, etcd_api::Status> { etcd_gateway::translate::range::get(a0) }
fn keep_202(a0: &etcd_api::RangeRequest, a1: etcd_gateway::translate::range::Found) -> etcd_api::RangeResponse { etcd_gateway::translate::range::response(a0, a1) }
fn keep_203<'r>(_txn: kv_store::ops::Txn, _past: Vec<&'r etcd_api::RangeRequest>) -> etcd_gateway::translate::txn::Plan<'r> { etcd_gateway::translate::txn::Plan { txn: _txn, past: _past } }
fn keep_204(a0: &etcd_api::TxnRequest) -> Result<etcd_gateway::translate::txn::Plan<'_>, etcd_api::Status> { etcd_gateway::translate::txn::plan(a0) }
fn keep_205(a: Box<etcd_gateway::translate::watch::Watch>) -> kv_client::KeysWatchRequest { a.request }
fn keep_206(a0: &etcd_api::WatchCreateRequest) -> Result<etcd_gateway::translate::watch::Watch, &'static str> { etcd_gateway::translate::watch::Watch::new(a0) }
fn keep_207(a0: etcd_gateway::Connect) -> etcd_gateway::Gateway { etcd_gateway::Gateway::new(a0) }
fn keep_208(a0: &etcd_gateway::Gateway, a1: etcd_gateway::Caller, a2: tokio_util::sync::CancellationToken) -> etcd_gateway::Connection { etcd_gateway::Gateway::connection(a0, a1, a2) }
fn keep_209(a0: &etcd_gateway::Gateway, a1: &hyper::http::request::Parts, a2: (impl hyper::body::Body<Data = bytes::Bytes, Error: Into<Box<(dyn std::error::Error + Send + Sync)>>> + Send + Sync + 'static), a3: &etcd_gateway::Connection) -> impl Future<Output = hyper::Response<etcd_gateway::ResponseBody>> { etcd_gateway::Gateway::respond(a0, a1, a2, a3) }
fn keep_210(a0: &hyper::http::request::Parts) -> bool { etcd_gateway::is_call(a0) }
const _: usize = etcd_gateway::MAX_CONNECTION_BYTES;
const _: usize = etcd_gateway::MAX_NODE_BYTES;
fn keep_213(_address: Option<std::net::SocketAddr>, _is_encrypted: bool, _user: Option<String>) -> etcd_gateway::Caller { etcd_gateway::Caller { address: _address, is_encrypted: _is_encrypted, user: _user } }
fn keep_214(a: Box<etcd_gateway::Connect>) -> Box<Box<(dyn Fn(&etcd_gateway::Caller, Option<kv_client::Credentials>) -> Option<kv_client::Client> + Send + Sync)>> { a }
const _: usize = etcd_gateway::MAX_REQUEST_BYTES;
const _: u32 = etcd_gateway::STREAM_WINDOW_BYTES;
fn keep_217(a0: &hyper::http::request::Parts) -> bool { etcd_gateway::is_grpc(a0) }
fn keep_218(a0: &hyper::http::request::Parts, a1: &etcd_api::Status) -> hyper::Response<etcd_gateway::ResponseBody> { etcd_gateway::reject(a0, a1) }
const _: &str = etcd_gateway::ETCD_VERSION;
const _: &str = etcd_gateway::ETCD_CLUSTER_VERSION;
fn keep_221(a: etcd_gateway::Caller) -> impl Clone + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_222(a: etcd_gateway::Connection) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_223(a: etcd_gateway::Gateway) -> impl Send + Sync + Unpin { a }
fn keep_224(a: etcd_gateway::ResponseBody) -> impl Send + Sync + Unpin + hyper::body::Body<Data = bytes::Bytes, Error = std::convert::Infallible> + std::fmt::Debug { a }
fn keep_225(a: etcd_gateway::translate::range::Found) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_226<'r>(a: etcd_gateway::translate::txn::Plan<'r>) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_227(a: etcd_gateway::translate::watch::Watch) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// kv_client
fn keep_228<'this>(a0: &'this kv_client::Backup) -> &'this str { kv_client::Backup::address(a0) }
fn keep_229(a0: &mut kv_client::Backup) -> impl Future<Output = Result<Option<kv_client::BackupPiece>, kv_client::Error>> + Send { kv_client::Backup::next(a0) }
fn keep_230(_data: bytes::Bytes, _total_bytes: u64) -> kv_client::BackupPiece { kv_client::BackupPiece { data: _data, total_bytes: _total_bytes } }
fn keep_231(_revision: kv_store::Revision, _hashes: std::collections::BTreeMap<u64, Option<kv_store::StateHash>>) -> kv_client::HashReport { kv_client::HashReport { revision: _revision, hashes: _hashes } }
fn keep_232(a0: &kv_client::HashReport) -> bool { kv_client::HashReport::is_equal(a0) }
fn keep_233(_item: Option<kv_store::Item>, _revision: kv_store::Revision) -> kv_client::GetResponse { kv_client::GetResponse { item: _item, revision: _revision } }
fn keep_234(_if_absent: bool, _lease: Option<kv_store::LeaseChoice>) -> kv_client::SetOptions { kv_client::SetOptions { if_absent: _if_absent, lease: _lease } }
fn keep_235(a0: std::time::Duration) -> kv_client::SetOptions { kv_client::SetOptions::expiring_after(a0) }
fn keep_236(a0: kv_store::LeaseId) -> kv_client::SetOptions { kv_client::SetOptions::on_lease(a0) }
fn keep_237(a0: kv_client::SetOptions) -> kv_client::SetOptions { kv_client::SetOptions::only_if_absent(a0) }
fn keep_238(_id: kv_store::LeaseId, _ttl: std::time::Duration) -> kv_client::Lease { kv_client::Lease { id: _id, ttl: _ttl } }
fn keep_239(a: Box<kv_client::LeaseDetails>) -> kv_store::LeaseInfo { a.lease }
fn keep_240(a: Box<kv_client::LeaseDetails>) -> Vec<bytes::Bytes> { a.keys }
fn keep_241(a: Box<kv_client::LeaseDetails>) -> kv_store::Revision { a.revision }
fn keep_242(_leases: Vec<kv_store::LeaseInfo>, _revision: kv_store::Revision) -> kv_client::Leases { kv_client::Leases { leases: _leases, revision: _revision } }
const fn keep_243(a0: &kv_client::Lock) -> kv_store::Revision { kv_client::Lock::token(a0) }
fn keep_244(a0: &kv_client::Lock) -> kv_store::Comparison { kv_client::Lock::guard(a0) }
fn keep_245(a0: &kv_client::Lock) -> bool { kv_client::Lock::is_lost(a0) }
fn keep_246(a0: &kv_client::Lock) -> impl Future<Output = ()> + Send { kv_client::Lock::lost(a0) }
fn keep_247(a0: kv_client::Lock) -> impl Future<Output = Result<(), kv_client::Error>> + Send { kv_client::Lock::release(a0) }
fn keep_248(_items: Vec<kv_store::Item>, _next: Option<bytes::Bytes>, _revision: kv_store::Revision) -> kv_client::Page { kv_client::Page { items: _items, next: _next, revision: _revision } }
const fn keep_249(a0: &kv_client::Range) -> kv_store::Revision { kv_client::Range::revision(a0) }
const fn keep_250(a0: &kv_client::Range) -> u64 { kv_client::Range::count(a0) }
fn keep_251(a0: &mut kv_client::Range) -> impl Future<Output = Result<Option<Vec<kv_store::ops::KeyValue>>, kv_client::Error>> + Send { kv_client::Range::next(a0) }
fn keep_252(a0: (impl Into<bytes::Bytes>)) -> kv_client::ScanRequest { kv_client::ScanRequest::new(a0) }
fn keep_253(a0: kv_client::ScanRequest, a1: (impl Into<bytes::Bytes>)) -> kv_client::ScanRequest { kv_client::ScanRequest::starting_at(a0, a1) }
const fn keep_254(a0: kv_client::ScanRequest, a1: u32) -> kv_client::ScanRequest { kv_client::ScanRequest::limit(a0, a1) }
const fn keep_255(a0: kv_client::ScanRequest) -> kv_client::ScanRequest { kv_client::ScanRequest::keys_only(a0) }
const fn keep_256(a0: kv_client::ScanRequest, a1: kv_store::Revision) -> kv_client::ScanRequest { kv_client::ScanRequest::at(a0, a1) }
fn keep_257(a: Box<kv_client::OpResponse>) -> Vec<kv_store::ops::OpResult> { a.results }
fn keep_258(a: Box<kv_client::OpResponse>) -> kv_store::Revision { a.revision }
fn keep_259(a: Box<kv_client::TxnResponse>) -> bool { a.succeeded }
fn keep_260(a: Box<kv_client::TxnResponse>) -> Vec<kv_store::ops::OpResult> { a.results }
fn keep_261(a: Box<kv_client::TxnResponse>) -> kv_store::Revision { a.revision }
fn keep_262<T>(a: Box<kv_client::Detailed<T>>) -> T { a.found }
fn keep_263<T>(_result: T, _revision: kv_store::Revision) -> kv_client::WriteResponse<T> { kv_client::WriteResponse { result: _result, revision: _revision } }
const fn keep_264(a0: kv_client::ClientBuilder, a1: std::time::Duration) -> kv_client::ClientBuilder { kv_client::ClientBuilder::timeout(a0, a1) }
fn keep_265(a0: kv_client::ClientBuilder, a1: kv_client::Tls) -> kv_client::ClientBuilder { kv_client::ClientBuilder::tls(a0, a1) }
fn keep_266(a0: kv_client::ClientBuilder, a1: kv_client::Credentials) -> kv_client::ClientBuilder { kv_client::ClientBuilder::credentials(a0, a1) }
fn keep_267(a0: kv_client::ClientBuilder, a1: (impl Into<Vec<u8>>)) -> kv_client::ClientBuilder { kv_client::ClientBuilder::principal(a0, a1) }
const fn keep_268(a0: kv_client::ClientBuilder) -> kv_client::ClientBuilder { kv_client::ClientBuilder::one_shot(a0) }
fn keep_269(a0: kv_client::ClientBuilder) -> Result<kv_client::Client, kv_client::Error> { kv_client::ClientBuilder::build(a0) }
fn keep_270(a0: &kv_client::Client, a1: &str, a2: raft_view::Request) -> impl Future<Output = Result<bytes::Bytes, kv_client::Error>> + Send { kv_client::Client::protocol_events(a0, a1, a2) }
fn keep_271(a0: &kv_client::Client) -> impl Future<Output = Result<kv_client::ClusterStatus, kv_client::Error>> + Send { kv_client::Client::status(a0) }
fn keep_272(a0: &kv_client::Client) -> impl Future<Output = Result<kv_client::Detailed<kv_client::ClusterStatus>, kv_client::Error>> + Send { kv_client::Client::status_with_feature_level(a0) }
fn keep_273(a0: &kv_client::Client, a1: Option<kv_store::Revision>) -> impl Future<Output = Result<(kv_store::Revision, Option<kv_store::StateHash>, ), kv_client::Error>> + Send { kv_client::Client::node_state_hash(a0, a1) }
fn keep_274(a0: &kv_client::Client, a1: Option<kv_store::Revision>) -> impl Future<Output = Result<kv_client::HashReport, kv_client::Error>> + Send { kv_client::Client::state_hash(a0, a1) }
fn keep_275(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>), a2: kv_store::Revision) -> impl Future<Output = Result<kv_client::GetResponse, kv_client::Error>> { kv_client::Client::get_at(a0, a1, a2) }
fn keep_276(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>), a2: (impl Into<bytes::Bytes>)) -> impl Future<Output = Result<kv_client::WriteResponse<bool>, kv_client::Error>> { kv_client::Client::set(a0, a1, a2) }
fn keep_277(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>), a2: (impl Into<bytes::Bytes>)) -> impl Future<Output = Result<kv_client::WriteResponse<bool>, kv_client::Error>> { kv_client::Client::set_if_absent(a0, a1, a2) }
fn keep_278(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>), a2: (impl Into<bytes::Bytes>), a3: kv_client::SetOptions) -> impl Future<Output = Result<kv_client::WriteResponse<bool>, kv_client::Error>> { kv_client::Client::set_with(a0, a1, a2, a3) }
fn keep_279(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>), a2: (impl Into<bytes::Bytes>), a3: (impl Into<bytes::Bytes>)) -> impl Future<Output = Result<kv_client::WriteResponse<bool>, kv_client::Error>> { kv_client::Client::compare_and_swap(a0, a1, a2, a3) }
fn keep_280(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>), a2: i64) -> impl Future<Output = Result<kv_client::WriteResponse<i64>, kv_client::Error>> { kv_client::Client::increment(a0, a1, a2) }
fn keep_281(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>)) -> impl Future<Output = Result<kv_client::WriteResponse<u64>, kv_client::Error>> { kv_client::Client::delete(a0, a1) }
fn keep_282(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>)) -> impl Future<Output = Result<kv_client::WriteResponse<u64>, kv_client::Error>> { kv_client::Client::delete_prefix(a0, a1) }
fn keep_283(a0: &kv_client::Client, a1: kv_store::Keys) -> impl Future<Output = Result<kv_client::WriteResponse<u64>, kv_client::Error>> + Send { kv_client::Client::delete_keys(a0, a1) }
fn keep_284(a0: &kv_client::Client, a1: std::time::Duration) -> impl Future<Output = Result<kv_client::WriteResponse<kv_client::Lease>, kv_client::Error>> + Send { kv_client::Client::grant_lease(a0, a1) }
fn keep_285(a0: &kv_client::Client, a1: Option<kv_store::LeaseId>, a2: std::time::Duration) -> impl Future<Output = Result<kv_client::WriteResponse<kv_client::Lease>, kv_client::Error>> + Send { kv_client::Client::grant_lease_with_id(a0, a1, a2) }
fn keep_286(a0: &kv_client::Client, a1: kv_store::LeaseId) -> impl Future<Output = Result<kv_client::WriteResponse<kv_client::Lease>, kv_client::Error>> + Send { kv_client::Client::keep_alive(a0, a1) }
fn keep_287(a0: &kv_client::Client, a1: kv_store::LeaseId) -> impl Future<Output = Result<kv_client::WriteResponse<u64>, kv_client::Error>> + Send { kv_client::Client::revoke_lease(a0, a1) }
fn keep_288(a0: &kv_client::Client, a1: kv_store::LeaseId, a2: bool) -> impl Future<Output = Result<kv_client::LeaseDetails, kv_client::Error>> + Send { kv_client::Client::lease(a0, a1, a2) }
fn keep_289(a0: &kv_client::Client) -> impl Future<Output = Result<kv_client::Leases, kv_client::Error>> + Send { kv_client::Client::leases(a0) }
fn keep_290(a0: &kv_client::Client) -> impl Future<Output = Result<kv_client::Detailed<kv_client::Leases>, kv_client::Error>> + Send { kv_client::Client::leases_with_keys(a0) }
fn keep_291(a0: &kv_client::Client, a1: (impl std::convert::AsRef<[u8]>), a2: (impl Into<bytes::Bytes>), a3: std::time::Duration) -> impl Future<Output = Result<kv_client::Lock, kv_client::Error>> { kv_client::Client::lock(a0, a1, a2, a3) }
fn keep_292(a0: &kv_client::Client, a1: (impl std::convert::AsRef<[u8]>)) -> impl Future<Output = Result<Option<kv_store::Item>, kv_client::Error>> { kv_client::Client::holder(a0, a1) }
fn keep_293(a0: &kv_client::Client, a1: kv_client::ScanRequest) -> impl Future<Output = Result<kv_client::Page, kv_client::Error>> + Send { kv_client::Client::scan(a0, a1) }
fn keep_294(a0: &kv_client::Client, a1: kv_client::ScanRequest) -> impl Future<Output = Result<kv_client::Detailed<kv_client::Page>, kv_client::Error>> + Send { kv_client::Client::scan_with_expiries(a0, a1) }
fn keep_295(a0: &kv_client::Client, a1: kv_store::ops::Get, a2: kv_store::ops::Page, a3: kv_store::Revision) -> kv_client::Range { kv_client::Client::resume_range(a0, a1, a2, a3) }
fn keep_296(a0: &kv_client::Client, a1: kv_store::Revision) -> impl Future<Output = Result<kv_store::Revision, kv_client::Error>> + Send { kv_client::Client::compact(a0, a1) }
fn keep_297(a0: &kv_client::Client, a1: kv_store::ops::Txn) -> impl Future<Output = Result<kv_client::TxnResponse, kv_client::Error>> + Send { kv_client::Client::txn(a0, a1) }
fn keep_298(a0: &kv_client::Client, a1: kv_store::ops::Op) -> impl Future<Output = Result<kv_client::OpResponse, kv_client::Error>> + Send { kv_client::Client::execute(a0, a1) }
fn keep_299(a0: &kv_client::Client, a1: kv_store::auth::Change) -> impl Future<Output = Result<kv_store::Revision, kv_client::Error>> + Send { kv_client::Client::change_auth(a0, a1) }
fn keep_300(a0: &kv_client::Client) -> impl Future<Output = Result<kv_store::auth::Directory, kv_client::Error>> + Send { kv_client::Client::users_and_roles(a0) }
fn keep_301(a0: (impl IntoIterator<Item = (impl Into<String>)>)) -> kv_client::ClientBuilder { kv_client::Client::builder(a0) }
fn keep_302(a0: &kv_client::Client) -> String { kv_client::Client::address(a0) }
fn keep_303(a0: kv_client::ClientConfig) -> Result<kv_client::Client, kv_client::Error> { kv_client::Client::connect(a0) }
fn keep_304(a0: kv_client::ClientConfig) -> Result<kv_client::Client, kv_client::Error> { kv_client::Client::connect_one_shot(a0) }
fn keep_305(a0: kv_client::ClientConfig, a1: kv_client::Options) -> Result<kv_client::Client, kv_client::Error> { kv_client::Client::with_options(a0, a1) }
fn keep_306(a0: &kv_client::Client, a1: kv_store::Transaction) -> impl Future<Output = Result<kv_client::WriteResponse<kv_client::TransactionResponse>, kv_client::Error>> + Send { kv_client::Client::transact(a0, a1) }
fn keep_307(a0: &kv_client::Client, a1: kv_client::WatchRequest) -> impl Future<Output = Result<kv_client::Watch, kv_client::Error>> + Send { kv_client::Client::watch(a0, a1) }
fn keep_308(a0: &kv_client::Client, a1: kv_client::KeysWatchRequest) -> impl Future<Output = Result<kv_client::KeysWatch, kv_client::Error>> + Send { kv_client::Client::watch_keys(a0, a1) }
fn keep_309(a0: &kv_client::Client) -> impl Future<Output = Result<kv_client::WatchStream, kv_client::Error>> + Send { kv_client::Client::watch_stream(a0) }
fn keep_310(_endpoints: Vec<String>, _timeout: std::time::Duration, _principal: Vec<u8>) -> kv_client::ClientConfig { kv_client::ClientConfig { endpoints: _endpoints, timeout: _timeout, principal: _principal } }
fn keep_311(a0: (impl IntoIterator<Item = (impl Into<String>)>)) -> kv_client::ClientConfig { kv_client::ClientConfig::new(a0) }
const _: usize = kv_client::MAX_IN_FLIGHT;
fn keep_313<'this>(a0: &'this kv_client::Error) -> Option<&'this kv_store::Refusal> { kv_client::Error::refusal(a0) }
const fn keep_314(a0: &kv_client::Error) -> bool { kv_client::Error::is_unauthenticated(a0) }
const fn keep_315(a0: &kv_client::Error) -> bool { kv_client::Error::is_denied(a0) }
const fn keep_316(a0: &kv_client::Error) -> Option<kv_store::Revision> { kv_client::Error::oldest(a0) }
const fn keep_317(a0: &kv_client::Error) -> kv_client::ErrorKind { kv_client::Error::kind(a0) }
const fn keep_318(a0: &kv_client::Error) -> bool { kv_client::Error::maybe_applied(a0) }
const fn keep_319(a0: &kv_client::Error) -> bool { kv_client::Error::is_retry_safe(a0) }
fn keep_320(a: kv_client::ErrorKind) { match a { kv_client::ErrorKind::Timeout => (), kv_client::ErrorKind::NoLeader => (), kv_client::ErrorKind::Unavailable => (), kv_client::ErrorKind::Overloaded => (), kv_client::ErrorKind::NoSpace => (), kv_client::ErrorKind::SessionExpired => (), kv_client::ErrorKind::TooLarge => (), kv_client::ErrorKind::WrongType => (), kv_client::ErrorKind::Conflict => (), kv_client::ErrorKind::Compacted => (), kv_client::ErrorKind::NoSuchLease => (), kv_client::ErrorKind::Invalid => (), kv_client::ErrorKind::Server => () } }
fn keep_321(a0: (impl Into<String>), a1: kv_store::auth::Password) -> kv_client::Credentials { kv_client::Credentials::new(a0, a1) }
fn keep_322(a0: &std::path::Path, a1: Option<(&std::path::Path, &std::path::Path, )>) -> Result<kv_client::Tls, kv_client::Error> { kv_client::Tls::from_files(a0, a1) }
fn keep_323(_0: Box<kv_store::ops::KeyChange>) -> kv_client::KeysNotice { kv_client::KeysNotice::Change { 0: _0 } }
fn keep_324(_0: kv_store::Revision) -> kv_client::KeysNotice { kv_client::KeysNotice::Progress { 0: _0 } }
fn keep_325(a: kv_client::KeysNotice) { match a { kv_client::KeysNotice::Change { .. } => (), kv_client::KeysNotice::Progress { .. } => () } }
const fn keep_326(a0: &kv_client::KeysWatch) -> kv_store::Revision { kv_client::KeysWatch::began_at(a0) }
const fn keep_327(a0: &kv_client::KeysWatch) -> kv_store::Revision { kv_client::KeysWatch::resume(a0) }
fn keep_328(a0: &mut kv_client::KeysWatch) -> impl Future<Output = Result<kv_client::KeysNotice, kv_client::Error>> + Send { kv_client::KeysWatch::next(a0) }
fn keep_329(_keys: kv_store::Keys, _from: Option<kv_store::Revision>, _previous: bool) -> kv_client::KeysWatchRequest { kv_client::KeysWatchRequest { keys: _keys, from: _from, previous: _previous } }
fn keep_330(a0: (impl Into<bytes::Bytes>)) -> kv_client::KeysWatchRequest { kv_client::KeysWatchRequest::key(a0) }
fn keep_331(a0: (impl Into<bytes::Bytes>)) -> kv_client::KeysWatchRequest { kv_client::KeysWatchRequest::prefix(a0) }
fn keep_332(a0: (impl Into<bytes::Bytes>), a1: (impl Into<bytes::Bytes>)) -> kv_client::KeysWatchRequest { kv_client::KeysWatchRequest::range(a0, a1) }
fn keep_333(a0: kv_client::KeysWatchRequest, a1: kv_store::Revision) -> kv_client::KeysWatchRequest { kv_client::KeysWatchRequest::starting_at(a0, a1) }
fn keep_334(a0: kv_client::KeysWatchRequest) -> kv_client::KeysWatchRequest { kv_client::KeysWatchRequest::with_previous(a0) }
fn keep_335(_0: kv_client::WatchId, _1: kv_store::Revision) -> kv_client::StreamMessage { kv_client::StreamMessage::Started { 0: _0, 1: _1 } }
fn keep_336(_0: kv_client::WatchId, _1: Vec<kv_store::ops::KeyChange>) -> kv_client::StreamMessage { kv_client::StreamMessage::Changes { 0: _0, 1: _1 } }
fn keep_337(_0: kv_client::WatchId, _1: kv_store::Revision) -> kv_client::StreamMessage { kv_client::StreamMessage::Progress { 0: _0, 1: _1 } }
fn keep_338(_0: kv_client::WatchId, _1: kv_client::Error) -> kv_client::StreamMessage { kv_client::StreamMessage::Ended { 0: _0, 1: _1 } }
fn keep_339(_0: kv_store::Revision) -> kv_client::StreamMessage { kv_client::StreamMessage::AllProgress { 0: _0 } }
fn keep_340(a: kv_client::StreamMessage) { match a { kv_client::StreamMessage::Started { .. } => (), kv_client::StreamMessage::Changes { .. } => (), kv_client::StreamMessage::Progress { .. } => (), kv_client::StreamMessage::Ended { .. } => (), kv_client::StreamMessage::AllProgress { .. } => () } }
fn keep_341(a0: &mut kv_client::WatchStream, a1: kv_client::KeysWatchRequest) -> kv_client::WatchId { kv_client::WatchStream::start(a0, a1) }
fn keep_342(a0: &mut kv_client::WatchStream, a1: kv_client::WatchId) -> () { kv_client::WatchStream::cancel(a0, a1) }
fn keep_343(a0: &mut kv_client::WatchStream) -> () { kv_client::WatchStream::request_progress(a0) }
fn keep_344(a0: &mut kv_client::WatchStream) -> impl Future<Output = Result<kv_client::StreamMessage, kv_client::Error>> + Send { kv_client::WatchStream::next(a0) }
use kv_client::Consistency as _;
use kv_client::LeaderChange as _;
use kv_client::Leadership as _;
use kv_client::MemberChange as _;
use kv_client::Members as _;
use kv_client::NodeStatus as _;
use kv_client::AuthStatus as _;
use kv_client::Change as _;
use kv_client::ChangeError as _;
use kv_client::Directory as _;
use kv_client::Password as _;
use kv_client::PasswordError as _;
use kv_client::Permission as _;
use kv_client::RoleInfo as _;
use kv_client::Token as _;
use kv_client::UserInfo as _;
use kv_client::Compare as _;
use kv_client::Condition as _;
use kv_client::Get as _;
use kv_client::KeyChange as _;
use kv_client::KeyValue as _;
use kv_client::LeaseEnd as _;
use kv_client::Op as _;
use kv_client::OpResult as _;
use kv_client::OpPage as _;
use kv_client::Put as _;
use kv_client::PutLease as _;
use kv_client::Txn as _;
use kv_client::Details as _;
use kv_client::Expiry as _;
use kv_client::Item as _;
use kv_client::Keys as _;
use kv_client::LeaseChoice as _;
use kv_client::LeaseId as _;
use kv_client::LeaseInfo as _;
use kv_client::LevelBlocker as _;
use kv_client::LevelStatus as _;
use kv_client::MemberAddresses as _;
use kv_client::NodeMemory as _;
use kv_client::NodeStatistics as _;
use kv_client::Refusal as _;
use kv_client::Relation as _;
use kv_client::Revision as _;
use kv_client::StateHash as _;
use kv_client::Test as _;
fn keep_390(a: Box<kv_client::Got>) -> Box<kv_client::GetResponse> { a }
fn keep_391(a: Box<kv_client::Transacted>) -> Box<kv_client::TransactionResponse> { a }
fn keep_392<T>(a: Box<kv_client::Written<T>>) -> Box<kv_client::WriteResponse<T>> { a }
fn keep_393(_0: kv_store::api::WatchEvent) -> kv_client::Notice { kv_client::Notice::Event { 0: _0 } }
fn keep_394(_0: kv_store::Revision) -> kv_client::Notice { kv_client::Notice::Progress { 0: _0 } }
fn keep_395(a: kv_client::Notice) { match a { kv_client::Notice::Event { .. } => (), kv_client::Notice::Progress { .. } => () } }
fn keep_396(a: Box<kv_client::Options>) -> Option<kv_client::Tls> { a.tls }
fn keep_397(a: Box<kv_client::Options>) -> Option<kv_client::Credentials> { a.credentials }
fn keep_398(a: Box<kv_client::Options>) -> bool { a.is_one_shot }
fn keep_399(a: Box<kv_client::Options>) -> Option<raft_net::InProcess> { a.in_process }
fn keep_400(_succeeded: bool, _results: Vec<kv_store::OperationResult>) -> kv_client::TransactionResponse { kv_client::TransactionResponse { succeeded: _succeeded, results: _results } }
const fn keep_401(a0: &kv_client::Watch) -> kv_store::Revision { kv_client::Watch::began_at(a0) }
const fn keep_402(a0: &kv_client::Watch) -> kv_store::Revision { kv_client::Watch::resume(a0) }
fn keep_403(a0: &mut kv_client::Watch) -> impl Future<Output = Result<kv_client::Notice, kv_client::Error>> + Send { kv_client::Watch::next(a0) }
fn keep_404(_target: kv_store::api::WatchTarget, _from: Option<kv_store::Revision>, _previous: bool) -> kv_client::WatchRequest { kv_client::WatchRequest { target: _target, from: _from, previous: _previous } }
fn keep_405(a0: (impl Into<bytes::Bytes>)) -> kv_client::WatchRequest { kv_client::WatchRequest::key(a0) }
fn keep_406(a0: (impl Into<bytes::Bytes>)) -> kv_client::WatchRequest { kv_client::WatchRequest::prefix(a0) }
fn keep_407(a0: kv_client::WatchRequest, a1: kv_store::Revision) -> kv_client::WatchRequest { kv_client::WatchRequest::starting_at(a0, a1) }
fn keep_408(a0: kv_client::WatchRequest) -> kv_client::WatchRequest { kv_client::WatchRequest::with_previous(a0) }
use kv_client::WatchEvent as _;
use kv_client::WatchTarget as _;
use kv_client::Comparison as _;
use kv_client::Operation as _;
use kv_client::OperationResult as _;
use kv_client::Transaction as _;
fn keep_415(a: kv_client::Backup) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_416(a: kv_client::BackupPiece) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_417(a: kv_client::Client) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_418(a: kv_client::ClientBuilder) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_419(a: kv_client::ClientConfig) -> impl Clone + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_420(a: kv_client::ClusterStatus) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_421(a: kv_client::Credentials) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_422<T>(a: kv_client::Detailed<T>) -> impl Send where T: Send { a }
fn keep_423<T>(a: kv_client::Detailed<T>) -> impl Sync where T: Sync { a }
fn keep_424<T>(a: kv_client::Detailed<T>) -> impl Unpin where T: Unpin { a }
fn keep_425<T>(a: kv_client::Detailed<T>) -> impl std::panic::RefUnwindSafe where T: std::panic::RefUnwindSafe { a }
fn keep_426<T>(a: kv_client::Detailed<T>) -> impl std::panic::UnwindSafe where T: std::panic::UnwindSafe { a }
fn keep_427<T: Clone>(a: kv_client::Detailed<T>) -> impl Clone { a }
fn keep_428<T: Eq>(a: kv_client::Detailed<T>) -> impl Eq { a }
fn keep_429<T: PartialEq>(a: kv_client::Detailed<T>) -> impl PartialEq { a }
fn keep_430<T: std::fmt::Debug>(a: kv_client::Detailed<T>) -> impl std::fmt::Debug { a }
fn keep_431(a: kv_client::Error) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_432(a: kv_client::ErrorKind) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_433(a: kv_client::GetResponse) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_434(a: kv_client::HashReport) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_435(a: kv_client::KeysNotice) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_436(a: kv_client::KeysWatch) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_437(a: kv_client::KeysWatchRequest) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_438(a: kv_client::Lease) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_439(a: kv_client::LeaseDetails) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_440(a: kv_client::Leases) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_441(a: kv_client::Lock) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_442(a: kv_client::NodeReport) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_443(a: kv_client::Notice) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_444(a: kv_client::OpResponse) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_445(a: kv_client::Options) -> impl Clone + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_446(a: kv_client::Page) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_447(a: kv_client::Range) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_448(a: kv_client::ScanRequest) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_449(a: kv_client::SetOptions) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_450(a: kv_client::StreamMessage) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_451(a: kv_client::Tls) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_452(a: kv_client::TransactionResponse) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_453(a: kv_client::TxnResponse) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_454(a: kv_client::Watch) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_455(a: kv_client::WatchId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_456(a: kv_client::WatchRequest) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_457(a: kv_client::WatchStream) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_458<T>(a: kv_client::WriteResponse<T>) -> impl Send where T: Send { a }
fn keep_459<T>(a: kv_client::WriteResponse<T>) -> impl Sync where T: Sync { a }
fn keep_460<T>(a: kv_client::WriteResponse<T>) -> impl Unpin where T: Unpin { a }
fn keep_461<T>(a: kv_client::WriteResponse<T>) -> impl std::panic::RefUnwindSafe where T: std::panic::RefUnwindSafe { a }
fn keep_462<T>(a: kv_client::WriteResponse<T>) -> impl std::panic::UnwindSafe where T: std::panic::UnwindSafe { a }
fn keep_463<T: Clone>(a: kv_client::WriteResponse<T>) -> impl Clone { a }
fn keep_464<T: Copy>(a: kv_client::WriteResponse<T>) -> impl Copy { a }
fn keep_465<T: Eq>(a: kv_client::WriteResponse<T>) -> impl Eq { a }
fn keep_466<T: PartialEq>(a: kv_client::WriteResponse<T>) -> impl PartialEq { a }
fn keep_467<T: std::fmt::Debug>(a: kv_client::WriteResponse<T>) -> impl std::fmt::Debug { a }

// kv_service
fn keep_468() -> kv_service::KvMachine { kv_service::KvMachine::new() }
fn keep_469(a0: kv_service::KvMachine, a1: Option<u32>) -> kv_service::KvMachine { kv_service::KvMachine::held_at(a0, a1) }
fn keep_470(a0: kv_service::KvMachine, a1: raft_node::FeatureLevels) -> kv_service::KvMachine { kv_service::KvMachine::supporting(a0, a1) }
const fn keep_471(a0: &kv_service::KvMachine) -> u32 { kv_service::KvMachine::feature_level(a0) }
const fn keep_472<'this>(a0: &'this kv_service::KvMachine) -> &'this kv_store::KvStore { kv_service::KvMachine::store(a0) }
fn keep_473(a0: kv_service::KvMachine) -> kv_store::KvStore { kv_service::KvMachine::into_store(a0) }
fn keep_474(_0: kv_service::ClientRequest) -> kv_service::Waiting { kv_service::Waiting::Client { 0: _0 } }
fn keep_475(a: kv_service::Waiting) { match a { kv_service::Waiting::Client { .. } => (), kv_service::Waiting::Upkeep => () } }
fn keep_476(a0: kv_service::ServiceLimits) -> kv_service::ClientService { kv_service::ClientService::new(a0) }
const fn keep_477(a0: kv_service::ClientService, a1: Option<std::time::Duration>) -> kv_service::ClientService { kv_service::ClientService::with_history_age(a0, a1) }
const _: std::time::Duration = kv_service::DEFAULT_HISTORY_AGE;
fn keep_479(_key_bytes: u64, _value_bytes: u64, _request_bytes: u64, _transaction_operations: usize, _unwritten_bytes: usize, _policy: kv_store::Policy) -> kv_service::ServiceLimits { kv_service::ServiceLimits { key_bytes: _key_bytes, value_bytes: _value_bytes, request_bytes: _request_bytes, transaction_operations: _transaction_operations, unwritten_bytes: _unwritten_bytes, policy: _policy } }
fn keep_480(a: bytes::Bytes) -> impl From<kv_service::Reply> { a }
fn keep_481(a: kv_service::ClientRequest) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_482(a: kv_service::ClientService) -> impl Send + Sync + Unpin + raft_node::Service<kv_service::KvMachine, Waiter = kv_service::Waiting> + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_483(a: kv_service::KvMachine) -> impl Clone + Default + Send + Sync + Unpin + raft_node::StateMachine<Snapshot = kv_store::SnapshotCursor, Reply = kv_service::Reply> + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_484(a: kv_service::Reply) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_485(a: kv_service::ServiceLimits) -> impl Clone + Copy + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_486(a: kv_service::Waiting) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// kv_store
use kv_store::api::Backup as _;
use kv_store::api::BackupPart as _;
use kv_store::api::BackupPlace as _;
use kv_store::api::Consistency as _;
use kv_store::api::LeaderChange as _;
use kv_store::api::Leadership as _;
use kv_store::api::MemberAddress as _;
use kv_store::api::MemberChange as _;
use kv_store::api::Members as _;
use kv_store::api::NodeAddress as _;
use kv_store::api::NodeStatus as _;
use kv_store::api::Push as _;
use kv_store::api::PushBody as _;
use kv_store::api::Request as _;
use kv_store::api::RequestBody as _;
use kv_store::api::RequestError as _;
use kv_store::api::RequestErrorKind as _;
use kv_store::api::Response as _;
use kv_store::api::ResponseBody as _;
fn keep_506(_key: bytes::Bytes, _revision: kv_store::Revision, _value: Option<bytes::Bytes>, _previous: Option<bytes::Bytes>, _last: bool) -> kv_store::api::WatchEvent { kv_store::api::WatchEvent { key: _key, revision: _revision, value: _value, previous: _previous, last: _last } }
fn keep_507(_0: bytes::Bytes) -> kv_store::api::WatchTarget { kv_store::api::WatchTarget::Key { 0: _0 } }
fn keep_508(_0: bytes::Bytes) -> kv_store::api::WatchTarget { kv_store::api::WatchTarget::Prefix { 0: _0 } }
fn keep_509(a: kv_store::api::WatchTarget) { match a { kv_store::api::WatchTarget::Key { .. } => (), kv_store::api::WatchTarget::Prefix { .. } => () } }
const _: u32 = kv_store::auth::AUTH_LEVEL;
fn keep_511<P>(_password: Option<P>) -> kv_store::auth::Change<P> { kv_store::auth::Change::Enable { password: _password } }
fn keep_512<P>(_user: String, _password: Option<P>) -> kv_store::auth::Change<P> { kv_store::auth::Change::AddUser { user: _user, password: _password } }
fn keep_513<P>(_user: String) -> kv_store::auth::Change<P> { kv_store::auth::Change::DeleteUser { user: _user } }
fn keep_514<P>(_user: String, _password: Option<P>) -> kv_store::auth::Change<P> { kv_store::auth::Change::SetPassword { user: _user, password: _password } }
fn keep_515<P>(_user: String, _role: String) -> kv_store::auth::Change<P> { kv_store::auth::Change::GrantRole { user: _user, role: _role } }
fn keep_516<P>(_user: String, _role: String) -> kv_store::auth::Change<P> { kv_store::auth::Change::RevokeRole { user: _user, role: _role } }
fn keep_517<P>(_role: String) -> kv_store::auth::Change<P> { kv_store::auth::Change::AddRole { role: _role } }
fn keep_518<P>(_role: String) -> kv_store::auth::Change<P> { kv_store::auth::Change::DeleteRole { role: _role } }
fn keep_519<P>(_role: String, _keys: kv_store::Keys, _permission: kv_store::auth::Permission) -> kv_store::auth::Change<P> { kv_store::auth::Change::GrantPermission { role: _role, keys: _keys, permission: _permission } }
fn keep_520<P>(_role: String, _keys: kv_store::Keys) -> kv_store::auth::Change<P> { kv_store::auth::Change::RevokePermission { role: _role, keys: _keys } }
fn keep_521<P>(a: kv_store::auth::Change<P>) { match a { kv_store::auth::Change::Enable { .. } => (), kv_store::auth::Change::Disable => (), kv_store::auth::Change::AddUser { .. } => (), kv_store::auth::Change::DeleteUser { .. } => (), kv_store::auth::Change::SetPassword { .. } => (), kv_store::auth::Change::GrantRole { .. } => (), kv_store::auth::Change::RevokeRole { .. } => (), kv_store::auth::Change::AddRole { .. } => (), kv_store::auth::Change::DeleteRole { .. } => (), kv_store::auth::Change::GrantPermission { .. } => (), kv_store::auth::Change::RevokePermission { .. } => (), kv_store::auth::Change::EnableExisting => (), _ => () } }
const fn keep_522<'this, P>(a0: &'this kv_store::auth::Change<P>) -> Option<&'this P> { <kv_store::auth::Change<P>>::password(a0) }
fn keep_523<P, Q>(a0: kv_store::auth::Change<P>, a1: Option<Q>) -> kv_store::auth::Change<Q> { <kv_store::auth::Change<P>>::with_password(a0, a1) }
fn keep_524<P>(a0: &kv_store::auth::Change<P>) -> Result<(), kv_store::auth::ChangeError> { <kv_store::auth::Change<P>>::validate(a0) }
fn keep_525(a: kv_store::auth::ChangeError) { match a { kv_store::auth::ChangeError::InvalidName => (), kv_store::auth::ChangeError::InvalidKeys => (), kv_store::auth::ChangeError::UserExists => (), kv_store::auth::ChangeError::RoleExists => (), kv_store::auth::ChangeError::UnknownUser => (), kv_store::auth::ChangeError::UnknownRole => (), kv_store::auth::ChangeError::NotGranted => (), kv_store::auth::ChangeError::RootRole => (), kv_store::auth::ChangeError::RootUser => (), kv_store::auth::ChangeError::AlreadyEnabled => (), kv_store::auth::ChangeError::TooMany => (), _ => () } }
fn keep_526(a: kv_store::auth::Denial) { match a { kv_store::auth::Denial::Unauthenticated => (), kv_store::auth::Denial::Read => (), kv_store::auth::Denial::Write => (), kv_store::auth::Denial::Lease => (), kv_store::auth::Denial::Root => (), _ => () } }
fn keep_527(a: Box<kv_store::auth::Directory>) -> Vec<kv_store::auth::UserInfo> { a.users }
fn keep_528(a: Box<kv_store::auth::Directory>) -> Vec<kv_store::auth::RoleInfo> { a.roles }
const _: kv_store::auth::Identity = kv_store::auth::Identity::ANONYMOUS;
const _: kv_store::auth::Identity = kv_store::auth::Identity::OWNER;
fn keep_531(a0: kv_store::auth::Identity) -> Option<u64> { kv_store::auth::Identity::user_id(a0) }
fn keep_532(a0: kv_store::auth::Identity, a1: &[u8]) -> bytes::Bytes { kv_store::auth::Identity::attribute(a0, a1) }
use kv_store::auth::Keys as _;
const _: usize = kv_store::auth::MAX_AUTH_BYTES;
const _: usize = kv_store::auth::MAX_PASSWORD_BYTES;
const _: usize = kv_store::auth::MAX_ROLES;
const _: usize = kv_store::auth::MAX_ROLES_PER_USER;
const _: usize = kv_store::auth::MAX_USERS;
fn keep_539(a0: (impl Into<Vec<u8>>)) -> Result<kv_store::auth::Password, kv_store::auth::PasswordError> { kv_store::auth::Password::new(a0) }
fn keep_540(a0: (impl std::io::Read)) -> Result<kv_store::auth::Password, kv_store::auth::PasswordError> { kv_store::auth::Password::read(a0) }
fn keep_541<'this>(a0: &'this kv_store::auth::Password) -> &'this [u8] { kv_store::auth::Password::expose(a0) }
fn keep_542(_0: std::io::Error) -> kv_store::auth::PasswordError { kv_store::auth::PasswordError::Unreadable { 0: _0 } }
fn keep_543(a: kv_store::auth::PasswordError) { match a { kv_store::auth::PasswordError::Empty => (), kv_store::auth::PasswordError::TooLong => (), kv_store::auth::PasswordError::SeveralLines => (), kv_store::auth::PasswordError::Encoding => (), kv_store::auth::PasswordError::Unreadable { .. } => (), _ => () } }
fn keep_544(a: Box<kv_store::auth::PasswordHash>) -> u32 { a.memory_kib }
fn keep_545(a: Box<kv_store::auth::PasswordHash>) -> u32 { a.passes }
fn keep_546(a: Box<kv_store::auth::PasswordHash>) -> [u8; 16] { a.salt }
fn keep_547(a: Box<kv_store::auth::PasswordHash>) -> [u8; 32] { a.stored_key }
fn keep_548(a: kv_store::auth::Permission) { match a { kv_store::auth::Permission::Read => (), kv_store::auth::Permission::Write => (), kv_store::auth::Permission::ReadWrite => (), _ => () } }
const _: &str = kv_store::auth::ROOT;
fn keep_550<'a>(_0: &'a str) -> kv_store::auth::Right<'a> { kv_store::auth::Right::Account { 0: _0 } }
fn keep_551<'a>(_0: &'a [u8]) -> kv_store::auth::Right<'a> { kv_store::auth::Right::ReadKey { 0: _0 } }
fn keep_552<'a>(_prefix: &'a [u8], _from: &'a [u8]) -> kv_store::auth::Right<'a> { kv_store::auth::Right::ReadPrefix { prefix: _prefix, from: _from } }
fn keep_553<'a>(_0: &'a kv_store::Keys) -> kv_store::auth::Right<'a> { kv_store::auth::Right::ReadKeys { 0: _0 } }
fn keep_554<'a>(_0: &'a kv_store::ops::Op) -> kv_store::auth::Right<'a> { kv_store::auth::Right::ReadOp { 0: _0 } }
fn keep_555<'a>(a: kv_store::auth::Right<'a>) { match a { kv_store::auth::Right::None => (), kv_store::auth::Right::User => (), kv_store::auth::Right::Account { .. } => (), kv_store::auth::Right::Root => (), kv_store::auth::Right::ReadKey { .. } => (), kv_store::auth::Right::ReadPrefix { .. } => (), kv_store::auth::Right::WriteAny => (), kv_store::auth::Right::ReadKeys { .. } => (), kv_store::auth::Right::ReadOp { .. } => (), _ => () } }
const fn keep_556<'a>(a0: &'a kv_store::ops::Read) -> kv_store::auth::Right<'a> { <kv_store::auth::Right<'a>>::for_read(a0) }
fn keep_557<'a, P>(a0: &'a kv_store::auth::Change<P>) -> kv_store::auth::Right<'a> { <kv_store::auth::Right<'a>>::to_change(a0) }
fn keep_558<'a>(a0: &'a kv_store::Query) -> kv_store::auth::Right<'a> { <kv_store::auth::Right<'a>>::to_read(a0) }
fn keep_559<'a>(a0: &'a kv_store::api::WatchTarget) -> kv_store::auth::Right<'a> { <kv_store::auth::Right<'a>>::to_watch(a0) }
fn keep_560(a: Box<kv_store::auth::RoleInfo>) -> String { a.name }
fn keep_561(a: Box<kv_store::auth::RoleInfo>) -> std::collections::BTreeMap<kv_store::Keys, kv_store::auth::Permission> { a.permissions }
fn keep_562(a: Box<kv_store::auth::UserInfo>) -> String { a.name }
fn keep_563(a: Box<kv_store::auth::UserInfo>) -> u64 { a.id }
fn keep_564(a: Box<kv_store::auth::UserInfo>) -> bool { a.has_password }
fn keep_565(a: Box<kv_store::auth::UserInfo>) -> Vec<String> { a.roles }
use kv_store::auth::Action as _;
use kv_store::auth::Attributed as _;
use kv_store::auth::AuthRequest as _;
use kv_store::auth::AuthResponse as _;
use kv_store::auth::AuthStatus as _;
use kv_store::auth::Token as _;
const fn keep_572(a0: &kv_store::auth::Auth) -> bool { kv_store::auth::Auth::is_enabled(a0) }
const fn keep_573(a0: &kv_store::auth::Auth) -> bool { kv_store::auth::Auth::was_enabled(a0) }
const fn keep_574(a0: &kv_store::auth::Auth) -> u64 { kv_store::auth::Auth::version(a0) }
const fn keep_575(a0: &kv_store::auth::Auth) -> u128 { kv_store::auth::Auth::hash(a0) }
fn keep_576(a0: &kv_store::auth::Auth) -> usize { kv_store::auth::Auth::user_count(a0) }
fn keep_577(a0: &kv_store::auth::Auth) -> usize { kv_store::auth::Auth::role_count(a0) }
const fn keep_578(a0: &kv_store::auth::Auth) -> usize { kv_store::auth::Auth::size_bytes(a0) }
fn keep_579(a0: &kv_store::auth::Auth) -> kv_store::auth::Directory { kv_store::auth::Auth::directory(a0) }
fn keep_580(a0: &kv_store::auth::Auth, a1: &str) -> Option<kv_store::auth::Identity> { kv_store::auth::Auth::identity(a0, a1) }
fn keep_581<'this>(a0: &'this kv_store::auth::Auth, a1: &str) -> Option<(kv_store::auth::Identity, &'this kv_store::auth::PasswordHash, )> { kv_store::auth::Auth::password(a0, a1) }
fn keep_582(a0: &kv_store::auth::Auth, a1: kv_store::auth::Identity, a2: kv_store::auth::Right<'_>) -> Result<(), kv_store::auth::Denial> { kv_store::auth::Auth::check(a0, a1, a2) }
fn keep_583(_keys: kv_store::Keys, _condition: kv_store::ops::Condition) -> kv_store::ops::Compare { kv_store::ops::Compare { keys: _keys, condition: _condition } }
fn keep_584(a0: (impl Into<bytes::Bytes>), a1: (impl Into<bytes::Bytes>)) -> kv_store::ops::Compare { kv_store::ops::Compare::value_is(a0, a1) }
fn keep_585(a0: (impl Into<bytes::Bytes>), a1: kv_store::Revision) -> kv_store::ops::Compare { kv_store::ops::Compare::mod_revision_is(a0, a1) }
fn keep_586(a0: (impl Into<bytes::Bytes>)) -> kv_store::ops::Compare { kv_store::ops::Compare::exists(a0) }
fn keep_587(a0: (impl Into<bytes::Bytes>)) -> kv_store::ops::Compare { kv_store::ops::Compare::absent(a0) }
const fn keep_588(a0: kv_store::Keys, a1: kv_store::Test) -> kv_store::ops::Compare { kv_store::ops::Compare::new(a0, a1) }
fn keep_589(_0: kv_store::Test) -> kv_store::ops::Condition { kv_store::ops::Condition::Test { 0: _0 } }
fn keep_590(_0: kv_store::Relation, _1: Option<kv_store::LeaseId>) -> kv_store::ops::Condition { kv_store::ops::Condition::Lease { 0: _0, 1: _1 } }
fn keep_591(a: kv_store::ops::Condition) { match a { kv_store::ops::Condition::Test { .. } => (), kv_store::ops::Condition::Lease { .. } => (), _ => () } }
fn keep_592(_keys: kv_store::Keys, _limit: u64, _keys_only: bool, _count: bool) -> kv_store::ops::Get { kv_store::ops::Get { keys: _keys, limit: _limit, keys_only: _keys_only, count: _count } }
const fn keep_593(a0: kv_store::Keys) -> kv_store::ops::Get { kv_store::ops::Get::all(a0) }
fn keep_594(_key: bytes::Bytes, _revision: kv_store::Revision, _current: Option<kv_store::ops::KeyValue>, _previous: Option<kv_store::ops::KeyValue>, _lease_end: Option<kv_store::ops::LeaseEnd>, _last: bool) -> kv_store::ops::KeyChange { kv_store::ops::KeyChange { key: _key, revision: _revision, current: _current, previous: _previous, lease_end: _lease_end, last: _last } }
fn keep_595(_key: bytes::Bytes, _value: bytes::Bytes, _create_revision: kv_store::Revision, _mod_revision: kv_store::Revision, _version: u64, _lease: Option<kv_store::LeaseId>) -> kv_store::ops::KeyValue { kv_store::ops::KeyValue { key: _key, value: _value, create_revision: _create_revision, mod_revision: _mod_revision, version: _version, lease: _lease } }
fn keep_596(a: kv_store::ops::LeaseEnd) { match a { kv_store::ops::LeaseEnd::Expired => (), kv_store::ops::LeaseEnd::Revoked => () } }
fn keep_597(_lease: kv_store::LeaseInfo, _keys: Vec<bytes::Bytes>, _next: Option<bytes::Bytes>) -> kv_store::ops::LeasePage { kv_store::ops::LeasePage { lease: _lease, keys: _keys, next: _next } }
const _: usize = kv_store::ops::MAX_OP_DEPTH;
const _: usize = kv_store::ops::MAX_OP_PARTS;
const _: u64 = kv_store::ops::MAX_OP_TTL_MS;
const _: usize = kv_store::ops::MAX_PUT_BYTES;
const _: u32 = kv_store::ops::OPS_LEVEL;
fn keep_603(_0: kv_store::ops::Get) -> kv_store::ops::Op { kv_store::ops::Op::Get { 0: _0 } }
fn keep_604(_0: kv_store::ops::Put) -> kv_store::ops::Op { kv_store::ops::Op::Put { 0: _0 } }
fn keep_605(_0: kv_store::Keys) -> kv_store::ops::Op { kv_store::ops::Op::Delete { 0: _0 } }
fn keep_606(_key: bytes::Bytes, _by: i64) -> kv_store::ops::Op { kv_store::ops::Op::Increment { key: _key, by: _by } }
fn keep_607(_0: kv_store::ops::Txn) -> kv_store::ops::Op { kv_store::ops::Op::Txn { 0: _0 } }
fn keep_608(a: kv_store::ops::Op) { match a { kv_store::ops::Op::Get { .. } => (), kv_store::ops::Op::Put { .. } => (), kv_store::ops::Op::Delete { .. } => (), kv_store::ops::Op::Increment { .. } => (), kv_store::ops::Op::Txn { .. } => (), _ => () } }
fn keep_609(a0: (impl Into<bytes::Bytes>)) -> kv_store::ops::Op { kv_store::ops::Op::get(a0) }
fn keep_610(a0: (impl Into<bytes::Bytes>), a1: (impl Into<bytes::Bytes>)) -> kv_store::ops::Op { kv_store::ops::Op::set(a0, a1) }
fn keep_611(a0: (impl Into<bytes::Bytes>)) -> kv_store::ops::Op { kv_store::ops::Op::delete(a0) }
fn keep_612(a0: (impl Into<bytes::Bytes>)) -> kv_store::ops::Op { kv_store::ops::Op::delete_prefix(a0) }
fn keep_613(a0: (impl Into<bytes::Bytes>), a1: i64) -> kv_store::ops::Op { kv_store::ops::Op::increment(a0, a1) }
fn keep_614<'this>(a0: &'this kv_store::ops::Op) -> (impl Iterator<Item = &'this kv_store::ops::Op>) { kv_store::ops::Op::parts(a0) }
fn keep_615<'this>(a0: &'this kv_store::ops::Op) -> &'this [kv_store::ops::Compare] { kv_store::ops::Op::compares(a0) }
fn keep_616(a0: &kv_store::ops::Op) -> usize { kv_store::ops::Op::part_count(a0) }
fn keep_617(a0: &kv_store::ops::Op) -> bool { kv_store::ops::Op::only_reads(a0) }
fn keep_618(a0: &kv_store::ops::Op) -> Result<(), kv_store::Refusal> { kv_store::ops::Op::validate(a0) }
fn keep_619(_0: kv_store::ops::Page) -> kv_store::ops::OpResult { kv_store::ops::OpResult::Got { 0: _0 } }
fn keep_620(_keys: u64, _more: bool) -> kv_store::ops::OpResult { kv_store::ops::OpResult::Deleted { keys: _keys, more: _more } }
fn keep_621(_0: i64) -> kv_store::ops::OpResult { kv_store::ops::OpResult::Incremented { 0: _0 } }
fn keep_622(_succeeded: bool) -> kv_store::ops::OpResult { kv_store::ops::OpResult::Txn { succeeded: _succeeded } }
fn keep_623(_0: kv_store::ops::LeasePage) -> kv_store::ops::OpResult { kv_store::ops::OpResult::Lease { 0: _0 } }
fn keep_624(a: kv_store::ops::OpResult) { match a { kv_store::ops::OpResult::Got { .. } => (), kv_store::ops::OpResult::Put => (), kv_store::ops::OpResult::Deleted { .. } => (), kv_store::ops::OpResult::Incremented { .. } => (), kv_store::ops::OpResult::Txn { .. } => (), kv_store::ops::OpResult::Lease { .. } => (), _ => () } }
fn keep_625(a0: &[kv_store::ops::OpResult]) -> bytes::Bytes { kv_store::ops::OpResult::to_payload(a0) }
fn keep_626(a0: &[u8]) -> Option<Vec<kv_store::ops::OpResult>> { kv_store::ops::OpResult::from_payload(a0) }
fn keep_627(_items: Vec<kv_store::ops::KeyValue>, _counted: u64, _next: Option<bytes::Bytes>) -> kv_store::ops::Page { kv_store::ops::Page { items: _items, counted: _counted, next: _next } }
fn keep_628(_key: bytes::Bytes, _value: Option<bytes::Bytes>, _lease: kv_store::ops::PutLease) -> kv_store::ops::Put { kv_store::ops::Put { key: _key, value: _value, lease: _lease } }
fn keep_629(a0: (impl Into<bytes::Bytes>), a1: (impl Into<bytes::Bytes>)) -> kv_store::ops::Put { kv_store::ops::Put::new(a0, a1) }
fn keep_630(_0: kv_store::LeaseId) -> kv_store::ops::PutLease { kv_store::ops::PutLease::Granted { 0: _0 } }
fn keep_631(_ttl_ms: u64) -> kv_store::ops::PutLease { kv_store::ops::PutLease::Own { ttl_ms: _ttl_ms } }
fn keep_632(a: kv_store::ops::PutLease) { match a { kv_store::ops::PutLease::None => (), kv_store::ops::PutLease::Keep => (), kv_store::ops::PutLease::Granted { .. } => (), kv_store::ops::PutLease::Own { .. } => () } }
fn keep_633(_0: kv_store::ops::Op) -> kv_store::ops::Read { kv_store::ops::Read::Op { 0: _0 } }
fn keep_634(_0: kv_store::ops::Get, _1: kv_store::Revision) -> kv_store::ops::Read { kv_store::ops::Read::Past { 0: _0, 1: _1 } }
fn keep_635(_id: kv_store::LeaseId, _keys_from: Option<bytes::Bytes>) -> kv_store::ops::Read { kv_store::ops::Read::Lease { id: _id, keys_from: _keys_from } }
fn keep_636(a: kv_store::ops::Read) { match a { kv_store::ops::Read::Op { .. } => (), kv_store::ops::Read::Past { .. } => (), kv_store::ops::Read::Lease { .. } => (), _ => () } }
fn keep_637(_compares: Vec<kv_store::ops::Compare>, _then: Vec<kv_store::ops::Op>, _otherwise: Vec<kv_store::ops::Op>) -> kv_store::ops::Txn { kv_store::ops::Txn { compares: _compares, then: _then, otherwise: _otherwise } }
fn keep_638(a0: (impl IntoIterator<Item = (impl Into<kv_store::ops::Compare>)>)) -> kv_store::ops::Txn { kv_store::ops::Txn::if_all(a0) }
fn keep_639(a0: kv_store::ops::Txn, a1: (impl IntoIterator<Item = kv_store::ops::Op>)) -> kv_store::ops::Txn { kv_store::ops::Txn::then(a0, a1) }
fn keep_640(a0: kv_store::ops::Txn, a1: (impl IntoIterator<Item = kv_store::ops::Op>)) -> kv_store::ops::Txn { kv_store::ops::Txn::otherwise(a0, a1) }
fn keep_641(_0: kv_store::ops::Op) -> kv_store::ops::Write { kv_store::ops::Write::Op { 0: _0 } }
fn keep_642(_id: Option<kv_store::LeaseId>, _ttl_ms: u64) -> kv_store::ops::Write { kv_store::ops::Write::GrantLease { id: _id, ttl_ms: _ttl_ms } }
fn keep_643(_0: kv_store::Revision) -> kv_store::ops::Write { kv_store::ops::Write::Compact { 0: _0 } }
fn keep_644(a: kv_store::ops::Write) { match a { kv_store::ops::Write::Op { .. } => (), kv_store::ops::Write::GrantLease { .. } => (), kv_store::ops::Write::Compact { .. } => (), _ => () } }
use kv_store::ops::OpEnvelope as _;
use kv_store::ops::OpRequest as _;
use kv_store::ops::WatchPush as _;
fn keep_648(a0: &kv_store::KvStore, a1: kv_store::Stamp, a2: &kv_store::Policy) -> Option<kv_store::ClusterCommand> { kv_store::KvStore::upkeep(a0, a1, a2) }
fn keep_649(a0: &mut kv_store::KvStore, a1: u64, a2: kv_store::Stamp, a3: &bytes::Bytes) -> Result<kv_store::Outcome, kv_store::Refusal> { kv_store::KvStore::apply(a0, a1, a2, a3) }
const fn keep_650(a0: &kv_store::KvStore) -> bool { kv_store::KvStore::is_applying(a0) }
fn keep_651<'a>(a0: &kv_store::KvStore, a1: (impl Iterator<Item = &'a bytes::Bytes>)) -> () { kv_store::KvStore::prefetch(a0, a1) }
fn keep_652(a0: &kv_store::KvStore) -> usize { kv_store::KvStore::touched_keys(a0) }
fn keep_653(a0: &kv_store::KvStore, a1: &bytes::Bytes) -> usize { kv_store::KvStore::expected_keys(a0, a1) }
fn keep_654(a0: &kv_store::KvStore) -> kv_store::MemoryUse { kv_store::KvStore::memory_use(a0) }
fn keep_655(a0: &kv_store::KvStore) -> bool { kv_store::KvStore::has_garbage(a0) }
fn keep_656(a0: &mut kv_store::KvStore, a1: usize) -> u64 { kv_store::KvStore::sweep(a0, a1) }
fn keep_657(a0: &kv_store::KvStore, a1: &kv_store::ops::Read, a2: kv_store::Stamp) -> (Result<bytes::Bytes, kv_store::Refusal>, usize, ) { kv_store::KvStore::read(a0, a1, a2) }
fn keep_658(a0: &kv_store::KvStore, a1: &kv_store::Query) -> kv_store::Answer { kv_store::KvStore::query(a0, a1) }
fn keep_659(a0: &kv_store::KvStore, a1: &kv_store::Query) -> (kv_store::Answer, usize, ) { kv_store::KvStore::query_counted(a0, a1) }
fn keep_660(a0: &kv_store::KvStore, a1: &kv_store::Query, a2: kv_store::Revision) -> Result<kv_store::Answer, kv_store::RevisionError> { kv_store::KvStore::query_at(a0, a1, a2) }
fn keep_661(a0: &kv_store::KvStore, a1: &kv_store::Query, a2: kv_store::Revision) -> Result<(kv_store::Answer, usize, ), kv_store::RevisionError> { kv_store::KvStore::query_at_counted(a0, a1, a2) }
fn keep_662(a0: &kv_store::KvStore, a1: &[u8], a2: kv_store::Revision) -> Option<kv_store::Item> { kv_store::KvStore::get_at(a0, a1, a2) }
fn keep_663(a0: kv_store::Limits) -> kv_store::KvStore { kv_store::KvStore::new(a0) }
fn keep_664(a0: &mut kv_store::KvStore, a1: u32) -> () { kv_store::KvStore::raise_feature_level(a0, a1) }
const fn keep_665(a0: &kv_store::KvStore) -> u32 { kv_store::KvStore::feature_level(a0) }
fn keep_666(a0: &mut kv_store::KvStore) -> () { kv_store::KvStore::begin_new_history(a0) }
fn keep_667(a0: &kv_store::KvStore, a1: kv_store::Stamp, a2: &kv_store::Policy) -> Option<kv_store::ClusterCommand> { kv_store::KvStore::due_maintenance(a0, a1, a2) }
fn keep_668(a0: &kv_store::KvStore, a1: kv_store::Stamp, a2: &kv_store::Policy, a3: u64) -> Option<kv_store::ClusterCommand> { kv_store::KvStore::due_maintenance_within(a0, a1, a2, a3) }
fn keep_669(a0: &kv_store::KvStore, a1: kv_store::Stamp, a2: &kv_store::Policy) -> Option<kv_store::ClusterCommand> { kv_store::KvStore::compaction(a0, a1, a2) }
fn keep_670(a0: &kv_store::KvStore, a1: kv_store::Stamp, a2: &kv_store::Policy, a3: u64) -> Option<kv_store::ClusterCommand> { kv_store::KvStore::compaction_within(a0, a1, a2, a3) }
fn keep_671<'this>(a0: &'this kv_store::KvStore, a1: kv_store::Revision) -> (impl std::iter::ExactSizeIterator<Item = kv_store::Event<'this>>) { kv_store::KvStore::events(a0, a1) }
fn keep_672(a0: &kv_store::KvStore) -> kv_store::Revision { kv_store::KvStore::oldest_revision(a0) }
fn keep_673(a0: &kv_store::KvStore) -> u64 { kv_store::KvStore::history_bytes(a0) }
fn keep_674(a0: &kv_store::KvStore) -> u64 { kv_store::KvStore::live_bytes(a0) }
fn keep_675(a0: &kv_store::KvStore) -> kv_store::Revision { kv_store::KvStore::revision(a0) }
fn keep_676(a0: &kv_store::KvStore) -> kv_store::StateHash { kv_store::KvStore::state_hash(a0) }
fn keep_677(a0: &kv_store::KvStore, a1: kv_store::Revision) -> Option<kv_store::StateHash> { kv_store::KvStore::hash_at(a0, a1) }
fn keep_678(a0: &kv_store::KvStore) -> kv_store::StateHash { kv_store::KvStore::recompute_hash(a0) }
fn keep_679(a0: &kv_store::KvStore) -> u64 { kv_store::KvStore::applied_index(a0) }
fn keep_680(a0: &kv_store::KvStore) -> kv_store::Stamp { kv_store::KvStore::latest_stamp(a0) }
const fn keep_681<'this>(a0: &'this kv_store::KvStore) -> &'this kv_store::auth::Auth { kv_store::KvStore::auth(a0) }
const fn keep_682(a0: &kv_store::KvStore) -> bool { kv_store::KvStore::is_auth_enabled(a0) }
fn keep_683(a0: &kv_store::KvStore) -> usize { kv_store::KvStore::session_count(a0) }
const fn keep_684(a0: &kv_store::KvStore) -> usize { kv_store::KvStore::kept_bytes(a0) }
fn keep_685<'this>(a0: &'this kv_store::KvStore) -> &'this kv_store::Limits { kv_store::KvStore::limits(a0) }
const fn keep_686(a0: &kv_store::KvStore) -> Option<u64> { kv_store::KvStore::quota_bytes(a0) }
fn keep_687(a0: &kv_store::KvStore) -> usize { kv_store::KvStore::lease_count(a0) }
fn keep_688(a0: &kv_store::KvStore) -> usize { kv_store::KvStore::key_count(a0) }
fn keep_689(a0: &kv_store::KvStore) -> kv_store::SnapshotCursor { kv_store::KvStore::begin_snapshot(a0) }
fn keep_690(a0: &kv_store::KvStore, a1: &mut kv_store::SnapshotCursor, a2: usize) -> Option<bytes::Bytes> { kv_store::KvStore::snapshot_chunk(a0, a1, a2) }
const _: usize = kv_store::COMPACTED_KEYS_PER_COMMAND;
fn keep_692(_0: u64) -> kv_store::ClientId { kv_store::ClientId { 0: _0 } }
fn keep_693(_aged: kv_store::Revision, _history_bytes: u64) -> kv_store::ClusterCommand { kv_store::ClusterCommand::Compact { aged: _aged, history_bytes: _history_bytes } }
fn keep_694(_quota_bytes: Option<u64>) -> kv_store::ClusterCommand { kv_store::ClusterCommand::SetQuota { quota_bytes: _quota_bytes } }
fn keep_695(a: kv_store::ClusterCommand) { match a { kv_store::ClusterCommand::Compact { .. } => (), kv_store::ClusterCommand::Expire => (), kv_store::ClusterCommand::SetQuota { .. } => () } }
fn keep_696(a0: &kv_store::ClusterCommand) -> bytes::Bytes { kv_store::ClusterCommand::encode(a0) }
const _: u64 = kv_store::DEFAULT_HISTORY_BYTES;
const _: u64 = kv_store::DEFAULT_QUOTA_BYTES;
const _: usize = kv_store::EXPIRED_KEYS_PER_COMMAND;
const _: usize = kv_store::EXPIRIES_PER_COMMAND;
const _: u32 = kv_store::FEATURE_LEVEL;
const _: u64 = kv_store::HISTORY_KEPT_NS;
const _: usize = kv_store::KEPT_HASHES;
fn keep_704(_0: bytes::Bytes) -> kv_store::Keys { kv_store::Keys::Key { 0: _0 } }
fn keep_705(_0: bytes::Bytes) -> kv_store::Keys { kv_store::Keys::Prefix { 0: _0 } }
fn keep_706(_from: bytes::Bytes, _to: Option<bytes::Bytes>) -> kv_store::Keys { kv_store::Keys::Range { from: _from, to: _to } }
fn keep_707(a: kv_store::Keys) { match a { kv_store::Keys::Key { .. } => (), kv_store::Keys::Prefix { .. } => (), kv_store::Keys::Range { .. } => (), _ => () } }
fn keep_708(a0: bytes::Bytes, a1: Option<bytes::Bytes>) -> kv_store::Keys { kv_store::Keys::range(a0, a1) }
const fn keep_709<'this>(a0: &'this kv_store::Keys) -> &'this bytes::Bytes { kv_store::Keys::start(a0) }
fn keep_710(a0: &kv_store::Keys) -> Option<bytes::Bytes> { kv_store::Keys::end(a0) }
fn keep_711(a0: &kv_store::Keys, a1: &[u8]) -> bool { kv_store::Keys::contains(a0, a1) }
fn keep_712(a0: &kv_store::Keys, a1: &kv_store::Keys) -> bool { kv_store::Keys::overlaps(a0, a1) }
fn keep_713(a0: &kv_store::Keys, a1: bytes::Bytes) -> kv_store::Keys { kv_store::Keys::resumed_at(a0, a1) }
fn keep_714(_0: kv_store::LeaseId) -> kv_store::LeaseChoice { kv_store::LeaseChoice::Granted { 0: _0 } }
fn keep_715(_ttl_ms: u64) -> kv_store::LeaseChoice { kv_store::LeaseChoice::Own { ttl_ms: _ttl_ms } }
fn keep_716(a: kv_store::LeaseChoice) { match a { kv_store::LeaseChoice::Granted { .. } => (), kv_store::LeaseChoice::Own { .. } => () } }
fn keep_717(_0: std::num::NonZeroU64) -> kv_store::LeaseId { kv_store::LeaseId { 0: _0 } }
fn keep_718(_id: kv_store::LeaseId, _ttl_ms: u64, _left_ms: u64, _keys: u64) -> kv_store::LeaseInfo { kv_store::LeaseInfo { id: _id, ttl_ms: _ttl_ms, left_ms: _left_ms, keys: _keys } }
fn keep_719(a: kv_store::Limit) { match a { kv_store::Limit::Sessions => (), kv_store::Limit::KeptReplies => (), kv_store::Limit::Leases => () } }
fn keep_720(_sessions: usize, _kept_replies_per_session: usize, _kept_bytes_per_session: usize) -> kv_store::Limits { kv_store::Limits { sessions: _sessions, kept_replies_per_session: _kept_replies_per_session, kept_bytes_per_session: _kept_bytes_per_session } }
const _: u64 = kv_store::MAX_AHEAD_NS;
const _: usize = kv_store::MAX_ANSWER_BYTES;
const _: usize = kv_store::MAX_KEPT_BYTES;
const _: usize = kv_store::MAX_KEY_BYTES;
const _: usize = kv_store::MAX_KEYS_LOOKED_AT;
const _: usize = kv_store::MAX_KEYS_PER_COMMAND;
const _: usize = kv_store::MAX_LEASES;
const _: usize = kv_store::MAX_PRINCIPAL_BYTES;
const _: usize = kv_store::MAX_TRANSACTION_OPERATIONS;
const _: u64 = kv_store::MAX_TTL_MS;
const _: usize = kv_store::MAX_VALUE_BYTES;
const _: u64 = kv_store::NEW_HISTORY_DISTANCE;
fn keep_733(a: kv_store::NotAnInteger) { match a { kv_store::NotAnInteger::Value => (), kv_store::NotAnInteger::Overflow => () } }
const _: u64 = kv_store::ONLY_REQUEST_WINDOW_NS;
fn keep_735(a: kv_store::Part) { match a { kv_store::Part::Key => (), kv_store::Part::Value => () } }
fn keep_736(_history_bytes: u64, _quota_bytes: Option<u64>) -> kv_store::Policy { kv_store::Policy { history_bytes: _history_bytes, quota_bytes: _quota_bytes } }
fn keep_737(_sequence: u64) -> kv_store::Refusal { kv_store::Refusal::AlreadyAnswered { sequence: _sequence } }
fn keep_738(_what: kv_store::Limit) -> kv_store::Refusal { kv_store::Refusal::Overloaded { what: _what } }
fn keep_739(_0: kv_store::NotAnInteger) -> kv_store::Refusal { kv_store::Refusal::WrongType { 0: _0 } }
fn keep_740(_what: kv_store::Part, _size_bytes: u64, _limit_bytes: u64) -> kv_store::Refusal { kv_store::Refusal::TooLarge { what: _what, size_bytes: _size_bytes, limit_bytes: _limit_bytes } }
fn keep_741(_operations: u64) -> kv_store::Refusal { kv_store::Refusal::TooManyOperations { operations: _operations } }
fn keep_742(_id: kv_store::LeaseId) -> kv_store::Refusal { kv_store::Refusal::NoSuchLease { id: _id } }
fn keep_743(_live_bytes: u64, _quota_bytes: u64) -> kv_store::Refusal { kv_store::Refusal::NoSpace { live_bytes: _live_bytes, quota_bytes: _quota_bytes } }
fn keep_744(_0: kv_store::auth::Denial) -> kv_store::Refusal { kv_store::Refusal::Denied { 0: _0 } }
fn keep_745(_0: kv_store::auth::ChangeError) -> kv_store::Refusal { kv_store::Refusal::AuthChange { 0: _0 } }
fn keep_746(_id: kv_store::LeaseId) -> kv_store::Refusal { kv_store::Refusal::LeaseExists { id: _id } }
fn keep_747(_oldest: kv_store::Revision) -> kv_store::Refusal { kv_store::Refusal::Compacted { oldest: _oldest } }
fn keep_748(_current: kv_store::Revision) -> kv_store::Refusal { kv_store::Refusal::FutureRevision { current: _current } }
fn keep_749(a: kv_store::Refusal) { match a { kv_store::Refusal::SessionExpired => (), kv_store::Refusal::AlreadyAnswered { .. } => (), kv_store::Refusal::DeadlinePassed => (), kv_store::Refusal::Overloaded { .. } => (), kv_store::Refusal::WrongType { .. } => (), kv_store::Refusal::TooLarge { .. } => (), kv_store::Refusal::EmptyKey => (), kv_store::Refusal::Unreadable => (), kv_store::Refusal::TooManyOperations { .. } => (), kv_store::Refusal::AnswerTooLarge => (), kv_store::Refusal::NoSuchLease { .. } => (), kv_store::Refusal::TtlOutOfRange => (), kv_store::Refusal::NoSpace { .. } => (), kv_store::Refusal::Denied { .. } => (), kv_store::Refusal::AuthChange { .. } => (), kv_store::Refusal::NoSuchKey => (), kv_store::Refusal::LeaseExists { .. } => (), kv_store::Refusal::TooManyParts => (), kv_store::Refusal::TooManyKeys => (), kv_store::Refusal::Compacted { .. } => (), kv_store::Refusal::FutureRevision { .. } => (), kv_store::Refusal::ImpossibleRevisions => (), _ => () } }
fn keep_750(a: kv_store::Relation) { match a { kv_store::Relation::Equal => (), kv_store::Relation::NotEqual => (), kv_store::Relation::Less => (), kv_store::Relation::LessOrEqual => (), kv_store::Relation::Greater => (), kv_store::Relation::GreaterOrEqual => () } }
fn keep_751(_0: u64) -> kv_store::Revision { kv_store::Revision { 0: _0 } }
const fn keep_752(a0: kv_store::Revision) -> kv_store::Revision { kv_store::Revision::next(a0) }
const fn keep_753(a0: kv_store::Revision) -> kv_store::Revision { kv_store::Revision::previous(a0) }
const _: u64 = kv_store::SESSION_WINDOW_NS;
fn keep_755(_0: u64) -> kv_store::Stamp { kv_store::Stamp { 0: _0 } }
const fn keep_756(a0: kv_store::Stamp, a1: u64) -> kv_store::Stamp { kv_store::Stamp::plus_ns(a0, a1) }
fn keep_757(_0: u128) -> kv_store::StateHash { kv_store::StateHash { 0: _0 } }
fn keep_758(_0: kv_store::Relation, _1: bytes::Bytes) -> kv_store::Test { kv_store::Test::Value { 0: _0, 1: _1 } }
fn keep_759(_0: kv_store::Relation, _1: u64) -> kv_store::Test { kv_store::Test::Version { 0: _0, 1: _1 } }
fn keep_760(_0: kv_store::Relation, _1: kv_store::Revision) -> kv_store::Test { kv_store::Test::CreateRevision { 0: _0, 1: _1 } }
fn keep_761(_0: kv_store::Relation, _1: kv_store::Revision) -> kv_store::Test { kv_store::Test::ModRevision { 0: _0, 1: _1 } }
fn keep_762(a: kv_store::Test) { match a { kv_store::Test::Value { .. } => (), kv_store::Test::Version { .. } => (), kv_store::Test::CreateRevision { .. } => (), kv_store::Test::ModRevision { .. } => (), kv_store::Test::Present => (), kv_store::Test::Absent => () } }
const _: usize = kv_store::VERSION_OVERHEAD_BYTES;
use kv_store::Details as _;
use kv_store::ENVELOPE_VERSION as _;
use kv_store::Entry as _;
use kv_store::Envelope as _;
use kv_store::EnvelopeError as _;
use kv_store::Expiry as _;
use kv_store::LevelBlocker as _;
use kv_store::LevelStatus as _;
use kv_store::MAX_ENVELOPE_BYTES as _;
use kv_store::MemberAddresses as _;
use kv_store::NodeMemory as _;
use kv_store::NodeStatistics as _;
use kv_store::Principal as _;
use kv_store::ReadOptions as _;
use kv_store::Reply as _;
use kv_store::SessionHeader as _;
fn keep_780(_count: u64) -> kv_store::Damage { kv_store::Damage::Count { count: _count } }
fn keep_781(_count: u32) -> kv_store::Damage { kv_store::Damage::RecentHashes { count: _count } }
fn keep_782(_count: u64) -> kv_store::Damage { kv_store::Damage::SessionCount { count: _count } }
fn keep_783(_count: u64) -> kv_store::Damage { kv_store::Damage::ReplyCount { count: _count } }
fn keep_784(_size_bytes: u32) -> kv_store::Damage { kv_store::Damage::ReplySize { size_bytes: _size_bytes } }
fn keep_785(_0: postcard::Error) -> kv_store::Damage { kv_store::Damage::Reply { 0: _0 } }
fn keep_786(_sequence: u64) -> kv_store::Damage { kv_store::Damage::ReplyOrder { sequence: _sequence } }
fn keep_787(_size_bytes: u16) -> kv_store::Damage { kv_store::Damage::KeySize { size_bytes: _size_bytes } }
fn keep_788(_count: u64) -> kv_store::Damage { kv_store::Damage::VersionCount { count: _count } }
fn keep_789(_found: u8) -> kv_store::Damage { kv_store::Damage::VersionKind { found: _found } }
fn keep_790(_size_bytes: u32) -> kv_store::Damage { kv_store::Damage::ValueSize { size_bytes: _size_bytes } }
fn keep_791(_revision: u64) -> kv_store::Damage { kv_store::Damage::VersionOrder { revision: _revision } }
fn keep_792(_revision: u64) -> kv_store::Damage { kv_store::Damage::MissingVersions { revision: _revision } }
fn keep_793(_oldest: u64) -> kv_store::Damage { kv_store::Damage::Oldest { oldest: _oldest } }
fn keep_794(_count: u32) -> kv_store::Damage { kv_store::Damage::Marks { count: _count } }
fn keep_795(_count: u64) -> kv_store::Damage { kv_store::Damage::LeaseCount { count: _count } }
fn keep_796(_id: u64) -> kv_store::Damage { kv_store::Damage::Lease { id: _id } }
fn keep_797(_id: kv_store::LeaseId) -> kv_store::Damage { kv_store::Damage::NoSuchLease { id: _id } }
fn keep_798(_size_bytes: u32) -> kv_store::Damage { kv_store::Damage::AnnexSize { size_bytes: _size_bytes } }
fn keep_799(a: kv_store::Damage) { match a { kv_store::Damage::Count { .. } => (), kv_store::Damage::RecentHashes { .. } => (), kv_store::Damage::SessionCount { .. } => (), kv_store::Damage::ClientOrder => (), kv_store::Damage::SessionWindow => (), kv_store::Damage::ReplyCount { .. } => (), kv_store::Damage::ReplySize { .. } => (), kv_store::Damage::Reply { .. } => (), kv_store::Damage::ReplyOrder { .. } => (), kv_store::Damage::KeySize { .. } => (), kv_store::Damage::KeyOrder => (), kv_store::Damage::VersionCount { .. } => (), kv_store::Damage::VersionKind { .. } => (), kv_store::Damage::ValueSize { .. } => (), kv_store::Damage::VersionOrder { .. } => (), kv_store::Damage::MissingVersions { .. } => (), kv_store::Damage::Oldest { .. } => (), kv_store::Damage::Marks { .. } => (), kv_store::Damage::LeaseCount { .. } => (), kv_store::Damage::Lease { .. } => (), kv_store::Damage::NoSuchLease { .. } => (), kv_store::Damage::Auth => (), kv_store::Damage::LeaseEnds => (), kv_store::Damage::Roster => (), kv_store::Damage::AnnexSize { .. } => (), _ => () } }
fn keep_800(a0: kv_store::Limits) -> kv_store::RestoringStore { kv_store::RestoringStore::new(a0) }
fn keep_801(a0: &mut kv_store::RestoringStore, a1: &[u8]) -> Result<(), kv_store::SnapshotError> { kv_store::RestoringStore::push(a0, a1) }
fn keep_802(a0: kv_store::RestoringStore) -> Result<kv_store::KvStore, kv_store::SnapshotError> { kv_store::RestoringStore::finish(a0) }
const _: u8 = kv_store::SNAPSHOT_VERSION;
fn keep_804(a0: kv_store::Limits) -> kv_store::SnapshotCheck { kv_store::SnapshotCheck::new(a0) }
fn keep_805(a0: &mut kv_store::SnapshotCheck, a1: &[u8]) -> Result<(), kv_store::SnapshotError> { kv_store::SnapshotCheck::push(a0, a1) }
fn keep_806(a0: &kv_store::SnapshotCheck) -> Option<u64> { kv_store::SnapshotCheck::applied_index(a0) }
fn keep_807(a0: kv_store::SnapshotCheck) -> Result<kv_store::SnapshotSummary, kv_store::SnapshotError> { kv_store::SnapshotCheck::finish(a0) }
fn keep_808(_found: u8) -> kv_store::SnapshotError { kv_store::SnapshotError::UnknownVersion { found: _found } }
fn keep_809(_found: kv_store::Limits, _ours: kv_store::Limits) -> kv_store::SnapshotError { kv_store::SnapshotError::OtherLimits { found: _found, ours: _ours } }
fn keep_810(_offset: u64, _what: kv_store::Damage) -> kv_store::SnapshotError { kv_store::SnapshotError::Damaged { offset: _offset, what: _what } }
fn keep_811(_recomputed: kv_store::StateHash, _recorded: kv_store::StateHash) -> kv_store::SnapshotError { kv_store::SnapshotError::WrongStateHash { recomputed: _recomputed, recorded: _recorded } }
fn keep_812(_size_bytes: u64) -> kv_store::SnapshotError { kv_store::SnapshotError::Incomplete { size_bytes: _size_bytes } }
fn keep_813(_size_bytes: usize) -> kv_store::SnapshotError { kv_store::SnapshotError::TrailingBytes { size_bytes: _size_bytes } }
fn keep_814(a: kv_store::SnapshotError) { match a { kv_store::SnapshotError::UnknownVersion { .. } => (), kv_store::SnapshotError::OtherLimits { .. } => (), kv_store::SnapshotError::Damaged { .. } => (), kv_store::SnapshotError::WrongChecksum => (), kv_store::SnapshotError::WrongStateHash { .. } => (), kv_store::SnapshotError::Incomplete { .. } => (), kv_store::SnapshotError::TrailingBytes { .. } => (), _ => () } }
const fn keep_815(a0: &kv_store::SnapshotError) -> bool { kv_store::SnapshotError::is_of_memory(a0) }
fn keep_816(_revision: kv_store::Revision, _state_hash: kv_store::StateHash, _keys: u64) -> kv_store::SnapshotSummary { kv_store::SnapshotSummary { revision: _revision, state_hash: _state_hash, keys: _keys } }
const fn keep_817<'a>(a0: &kv_store::Event<'a>) -> &'a [u8] { <kv_store::Event<'a>>::key(a0) }
const fn keep_818<'a>(a0: &kv_store::Event<'a>) -> kv_store::Revision { <kv_store::Event<'a>>::revision(a0) }
const fn keep_819<'a>(a0: &kv_store::Event<'a>) -> bool { <kv_store::Event<'a>>::is_last(a0) }
fn keep_820<'a>(a0: &kv_store::Event<'a>) -> Option<bytes::Bytes> { <kv_store::Event<'a>>::value(a0) }
fn keep_821<'a>(a0: &kv_store::Event<'a>) -> Option<bytes::Bytes> { <kv_store::Event<'a>>::previous(a0) }
fn keep_822<'a>(a0: &kv_store::Event<'a>, a1: bool) -> kv_store::ops::KeyChange { <kv_store::Event<'a>>::to_change(a0, a1) }
fn keep_823(a: Box<kv_store::MemoryUse>) -> u64 { a.key_bytes }
fn keep_824(a: Box<kv_store::MemoryUse>) -> u64 { a.history_bytes }
fn keep_825(_revision: kv_store::Revision, _found: kv_store::Found) -> kv_store::Answer { kv_store::Answer { revision: _revision, found: _found } }
fn keep_826(_key: bytes::Bytes, _value: bytes::Bytes, _if_absent: bool) -> kv_store::Command { kv_store::Command::Set { key: _key, value: _value, if_absent: _if_absent } }
fn keep_827(_key: bytes::Bytes) -> kv_store::Command { kv_store::Command::Delete { key: _key } }
fn keep_828(_prefix: bytes::Bytes) -> kv_store::Command { kv_store::Command::DeletePrefix { prefix: _prefix } }
fn keep_829(_key: bytes::Bytes, _expected: bytes::Bytes, _new: bytes::Bytes) -> kv_store::Command { kv_store::Command::CompareAndSwap { key: _key, expected: _expected, new: _new } }
fn keep_830(_key: bytes::Bytes, _by: i64) -> kv_store::Command { kv_store::Command::Increment { key: _key, by: _by } }
fn keep_831(_0: kv_store::Transaction) -> kv_store::Command { kv_store::Command::Transact { 0: _0 } }
fn keep_832(_key: bytes::Bytes, _value: bytes::Bytes, _if_absent: bool, _lease: kv_store::LeaseChoice) -> kv_store::Command { kv_store::Command::SetLeased { key: _key, value: _value, if_absent: _if_absent, lease: _lease } }
fn keep_833(_ttl_ms: u64) -> kv_store::Command { kv_store::Command::GrantLease { ttl_ms: _ttl_ms } }
fn keep_834(_id: kv_store::LeaseId) -> kv_store::Command { kv_store::Command::KeepAlive { id: _id } }
fn keep_835(_id: kv_store::LeaseId) -> kv_store::Command { kv_store::Command::RevokeLease { id: _id } }
fn keep_836(a: kv_store::Command) { match a { kv_store::Command::Set { .. } => (), kv_store::Command::Delete { .. } => (), kv_store::Command::DeletePrefix { .. } => (), kv_store::Command::CompareAndSwap { .. } => (), kv_store::Command::Increment { .. } => (), kv_store::Command::Transact { .. } => (), kv_store::Command::SetLeased { .. } => (), kv_store::Command::GrantLease { .. } => (), kv_store::Command::KeepAlive { .. } => (), kv_store::Command::RevokeLease { .. } => () } }
fn keep_837(_key: bytes::Bytes, _test: kv_store::Test) -> kv_store::Comparison { kv_store::Comparison { key: _key, test: _test } }
fn keep_838(a0: (impl Into<bytes::Bytes>), a1: kv_store::Test) -> kv_store::Comparison { kv_store::Comparison::new(a0, a1) }
fn keep_839(a0: (impl Into<bytes::Bytes>), a1: (impl Into<bytes::Bytes>)) -> kv_store::Comparison { kv_store::Comparison::value_is(a0, a1) }
fn keep_840(a0: (impl Into<bytes::Bytes>)) -> kv_store::Comparison { kv_store::Comparison::exists(a0) }
fn keep_841(a0: (impl Into<bytes::Bytes>)) -> kv_store::Comparison { kv_store::Comparison::absent(a0) }
fn keep_842(_set: bool) -> kv_store::Effect { kv_store::Effect::Set { set: _set } }
fn keep_843(_keys: u64, _more: bool) -> kv_store::Effect { kv_store::Effect::Deleted { keys: _keys, more: _more } }
fn keep_844(_swapped: bool) -> kv_store::Effect { kv_store::Effect::Swapped { swapped: _swapped } }
fn keep_845(_value: i64) -> kv_store::Effect { kv_store::Effect::Incremented { value: _value } }
fn keep_846(_succeeded: bool, _results: Vec<kv_store::OperationResult>) -> kv_store::Effect { kv_store::Effect::Transacted { succeeded: _succeeded, results: _results } }
fn keep_847(_id: kv_store::LeaseId, _ttl_ms: u64) -> kv_store::Effect { kv_store::Effect::Leased { id: _id, ttl_ms: _ttl_ms } }
fn keep_848(_keys: u64, _more: bool) -> kv_store::Effect { kv_store::Effect::Revoked { keys: _keys, more: _more } }
fn keep_849(a: kv_store::Effect) { match a { kv_store::Effect::Set { .. } => (), kv_store::Effect::Deleted { .. } => (), kv_store::Effect::Swapped { .. } => (), kv_store::Effect::Incremented { .. } => (), kv_store::Effect::Transacted { .. } => (), kv_store::Effect::Kept => (), kv_store::Effect::Leased { .. } => (), kv_store::Effect::Revoked { .. } => () } }
fn keep_850(_0: Option<kv_store::Item>) -> kv_store::Found { kv_store::Found::Value { 0: _0 } }
fn keep_851(_items: Vec<kv_store::Item>, _next: Option<bytes::Bytes>) -> kv_store::Found { kv_store::Found::Items { items: _items, next: _next } }
fn keep_852(_leases: Vec<kv_store::LeaseInfo>, _next: Option<kv_store::LeaseId>) -> kv_store::Found { kv_store::Found::Leases { leases: _leases, next: _next } }
fn keep_853(a: kv_store::Found) { match a { kv_store::Found::Value { .. } => (), kv_store::Found::Items { .. } => (), kv_store::Found::Leases { .. } => () } }
fn keep_854(_key: bytes::Bytes, _value: bytes::Bytes, _create_revision: kv_store::Revision, _mod_revision: kv_store::Revision, _version: u64) -> kv_store::Item { kv_store::Item { key: _key, value: _value, create_revision: _create_revision, mod_revision: _mod_revision, version: _version } }
fn keep_855(_key: bytes::Bytes) -> kv_store::Operation { kv_store::Operation::Get { key: _key } }
fn keep_856(_key: bytes::Bytes, _value: bytes::Bytes) -> kv_store::Operation { kv_store::Operation::Set { key: _key, value: _value } }
fn keep_857(_key: bytes::Bytes) -> kv_store::Operation { kv_store::Operation::Delete { key: _key } }
fn keep_858(_prefix: bytes::Bytes) -> kv_store::Operation { kv_store::Operation::DeletePrefix { prefix: _prefix } }
fn keep_859(_prefix: bytes::Bytes, _limit: u32, _keys_only: bool) -> kv_store::Operation { kv_store::Operation::Scan { prefix: _prefix, limit: _limit, keys_only: _keys_only } }
fn keep_860(a: kv_store::Operation) { match a { kv_store::Operation::Get { .. } => (), kv_store::Operation::Set { .. } => (), kv_store::Operation::Delete { .. } => (), kv_store::Operation::DeletePrefix { .. } => (), kv_store::Operation::Scan { .. } => () } }
fn keep_861(a0: (impl Into<bytes::Bytes>)) -> kv_store::Operation { kv_store::Operation::get(a0) }
fn keep_862(a0: (impl Into<bytes::Bytes>), a1: (impl Into<bytes::Bytes>)) -> kv_store::Operation { kv_store::Operation::set(a0, a1) }
fn keep_863(a0: (impl Into<bytes::Bytes>)) -> kv_store::Operation { kv_store::Operation::delete(a0) }
fn keep_864(a0: (impl Into<bytes::Bytes>)) -> kv_store::Operation { kv_store::Operation::delete_prefix(a0) }
fn keep_865(a0: (impl Into<bytes::Bytes>), a1: u32) -> kv_store::Operation { kv_store::Operation::scan(a0, a1) }
fn keep_866(_0: Option<kv_store::Item>) -> kv_store::OperationResult { kv_store::OperationResult::Got { 0: _0 } }
fn keep_867(_keys: u64, _more: bool) -> kv_store::OperationResult { kv_store::OperationResult::Deleted { keys: _keys, more: _more } }
fn keep_868(_items: Vec<kv_store::Item>, _next: Option<bytes::Bytes>) -> kv_store::OperationResult { kv_store::OperationResult::Scanned { items: _items, next: _next } }
fn keep_869(a: kv_store::OperationResult) { match a { kv_store::OperationResult::Got { .. } => (), kv_store::OperationResult::Set => (), kv_store::OperationResult::Deleted { .. } => (), kv_store::OperationResult::Scanned { .. } => () } }
fn keep_870(_revision: kv_store::Revision, _effect: kv_store::Effect) -> kv_store::Outcome { kv_store::Outcome { revision: _revision, effect: _effect } }
fn keep_871(_key: bytes::Bytes) -> kv_store::Query { kv_store::Query::Get { key: _key } }
fn keep_872(_prefix: bytes::Bytes, _from: Option<bytes::Bytes>, _limit: u32, _keys_only: bool) -> kv_store::Query { kv_store::Query::Scan { prefix: _prefix, from: _from, limit: _limit, keys_only: _keys_only } }
fn keep_873(_from: Option<kv_store::LeaseId>) -> kv_store::Query { kv_store::Query::Leases { from: _from } }
fn keep_874(a: kv_store::Query) { match a { kv_store::Query::Get { .. } => (), kv_store::Query::Scan { .. } => (), kv_store::Query::Leases { .. } => () } }
fn keep_875(_asked: kv_store::Revision, _current: kv_store::Revision) -> kv_store::RevisionError { kv_store::RevisionError::NotReached { asked: _asked, current: _current } }
fn keep_876(_asked: kv_store::Revision, _oldest: kv_store::Revision) -> kv_store::RevisionError { kv_store::RevisionError::Compacted { asked: _asked, oldest: _oldest } }
fn keep_877(a: kv_store::RevisionError) { match a { kv_store::RevisionError::NotReached { .. } => (), kv_store::RevisionError::Compacted { .. } => () } }
fn keep_878(_comparisons: Vec<kv_store::Comparison>, _then: Vec<kv_store::Operation>, _otherwise: Vec<kv_store::Operation>) -> kv_store::Transaction { kv_store::Transaction { comparisons: _comparisons, then: _then, otherwise: _otherwise } }
fn keep_879(a0: (impl IntoIterator<Item = kv_store::Comparison>)) -> kv_store::Transaction { kv_store::Transaction::if_all(a0) }
fn keep_880(a0: kv_store::Transaction, a1: (impl IntoIterator<Item = kv_store::Operation>)) -> kv_store::Transaction { kv_store::Transaction::then(a0, a1) }
fn keep_881(a0: kv_store::Transaction, a1: (impl IntoIterator<Item = kv_store::Operation>)) -> kv_store::Transaction { kv_store::Transaction::otherwise(a0, a1) }
fn keep_882(a: kv_store::Answer) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_883<'de>(a: kv_store::Answer) -> impl serde::Deserialize<'de> { a }
fn keep_884(a: kv_store::ClientId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_885<'de>(a: kv_store::ClientId) -> impl serde::Deserialize<'de> { a }
fn keep_886(a: kv_store::ClusterCommand) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_887<'de>(a: kv_store::ClusterCommand) -> impl serde::Deserialize<'de> { a }
fn keep_888(a: kv_store::Command) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_889<'de>(a: kv_store::Command) -> impl serde::Deserialize<'de> { a }
fn keep_890(a: kv_store::Comparison) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_891<'de>(a: kv_store::Comparison) -> impl serde::Deserialize<'de> { a }
fn keep_892(a: kv_store::Damage) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_893(a: kv_store::Effect) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_894<'de>(a: kv_store::Effect) -> impl serde::Deserialize<'de> { a }
fn keep_895<'a>(a: kv_store::Event<'a>) -> impl Clone + Copy + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_896(a: kv_store::Found) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_897<'de>(a: kv_store::Found) -> impl serde::Deserialize<'de> { a }
fn keep_898(a: kv_store::Item) -> impl Clone + Eq + From<kv_store::ops::KeyValue> + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_899<'de>(a: kv_store::Item) -> impl serde::Deserialize<'de> { a }
fn keep_900(a: kv_store::Keys) -> impl Clone + Eq + From<kv_store::api::WatchTarget> + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_901<'de>(a: kv_store::Keys) -> impl serde::Deserialize<'de> { a }
fn keep_902(a: kv_store::KvStore) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_903(a: kv_store::LeaseChoice) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_904<'de>(a: kv_store::LeaseChoice) -> impl serde::Deserialize<'de> { a }
fn keep_905(a: kv_store::LeaseId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_906<'de>(a: kv_store::LeaseId) -> impl serde::Deserialize<'de> { a }
fn keep_907(a: kv_store::LeaseInfo) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_908<'de>(a: kv_store::LeaseInfo) -> impl serde::Deserialize<'de> { a }
fn keep_909(a: kv_store::Limit) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_910<'de>(a: kv_store::Limit) -> impl serde::Deserialize<'de> { a }
fn keep_911(a: kv_store::Limits) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_912(a: kv_store::MemoryUse) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_913(a: kv_store::NotAnInteger) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_914<'de>(a: kv_store::NotAnInteger) -> impl serde::Deserialize<'de> { a }
fn keep_915(a: kv_store::Operation) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_916<'de>(a: kv_store::Operation) -> impl serde::Deserialize<'de> { a }
fn keep_917(a: kv_store::OperationResult) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_918<'de>(a: kv_store::OperationResult) -> impl serde::Deserialize<'de> { a }
fn keep_919(a: kv_store::Outcome) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_920<'de>(a: kv_store::Outcome) -> impl serde::Deserialize<'de> { a }
fn keep_921(a: kv_store::Part) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_922<'de>(a: kv_store::Part) -> impl serde::Deserialize<'de> { a }
fn keep_923(a: kv_store::Policy) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_924(a: kv_store::Query) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_925<'de>(a: kv_store::Query) -> impl serde::Deserialize<'de> { a }
fn keep_926(a: kv_store::Refusal) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_927<'de>(a: kv_store::Refusal) -> impl serde::Deserialize<'de> { a }
fn keep_928(a: kv_store::Relation) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_929<'de>(a: kv_store::Relation) -> impl serde::Deserialize<'de> { a }
fn keep_930(a: kv_store::RestoringStore) -> impl Send + Sync + Unpin + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_931(a: kv_store::Revision) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_932<'de>(a: kv_store::Revision) -> impl serde::Deserialize<'de> { a }
fn keep_933(a: kv_store::RevisionError) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_934(a: kv_store::SnapshotCheck) -> impl Send + Sync + Unpin + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_935(a: kv_store::SnapshotCursor) -> impl Send + Sync + Unpin + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_936(a: kv_store::SnapshotError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_937(a: kv_store::SnapshotSummary) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_938(a: kv_store::Stamp) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_939<'de>(a: kv_store::Stamp) -> impl serde::Deserialize<'de> { a }
fn keep_940(a: kv_store::StateHash) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_941<'de>(a: kv_store::StateHash) -> impl serde::Deserialize<'de> { a }
fn keep_942(a: kv_store::Test) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_943<'de>(a: kv_store::Test) -> impl serde::Deserialize<'de> { a }
fn keep_944(a: kv_store::Transaction) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_945<'de>(a: kv_store::Transaction) -> impl serde::Deserialize<'de> { a }
fn keep_946(a: kv_store::api::WatchEvent) -> impl Clone + Eq + From<kv_store::ops::KeyChange> + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_947<'de>(a: kv_store::api::WatchEvent) -> impl serde::Deserialize<'de> { a }
fn keep_948(a: kv_store::api::WatchTarget) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_949<'de>(a: kv_store::api::WatchTarget) -> impl serde::Deserialize<'de> { a }
fn keep_950(a: kv_store::auth::Auth) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_951<'de, P>(a: kv_store::auth::Change<P>) -> impl serde::Deserialize<'de> where P: serde::Deserialize<'de> { a }
fn keep_952<P>(a: kv_store::auth::Change<P>) -> impl std::fmt::Display { a }
fn keep_953<P>(a: kv_store::auth::Change<P>) -> impl Send where P: Send { a }
fn keep_954<P>(a: kv_store::auth::Change<P>) -> impl Sync where P: Sync { a }
fn keep_955<P>(a: kv_store::auth::Change<P>) -> impl Unpin where P: Unpin { a }
fn keep_956<P>(a: kv_store::auth::Change<P>) -> impl serde::Serialize where P: serde::Serialize { a }
fn keep_957<P>(a: kv_store::auth::Change<P>) -> impl std::panic::RefUnwindSafe where P: std::panic::RefUnwindSafe { a }
fn keep_958<P>(a: kv_store::auth::Change<P>) -> impl std::panic::UnwindSafe where P: std::panic::UnwindSafe { a }
fn keep_959<P: Clone>(a: kv_store::auth::Change<P>) -> impl Clone { a }
fn keep_960<P: Eq>(a: kv_store::auth::Change<P>) -> impl Eq { a }
fn keep_961<P: PartialEq>(a: kv_store::auth::Change<P>) -> impl PartialEq { a }
fn keep_962<P: std::fmt::Debug>(a: kv_store::auth::Change<P>) -> impl std::fmt::Debug { a }
fn keep_963(a: kv_store::auth::ChangeError) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_964<'de>(a: kv_store::auth::ChangeError) -> impl serde::Deserialize<'de> { a }
fn keep_965(a: kv_store::auth::Denial) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_966<'de>(a: kv_store::auth::Denial) -> impl serde::Deserialize<'de> { a }
fn keep_967(a: kv_store::auth::Directory) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_968<'de>(a: kv_store::auth::Directory) -> impl serde::Deserialize<'de> { a }
fn keep_969(a: kv_store::auth::Identity) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_970<'de>(a: kv_store::auth::Identity) -> impl serde::Deserialize<'de> { a }
fn keep_971(a: kv_store::auth::Password) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::convert::TryFrom<Vec<u8>, Error = kv_store::auth::PasswordError> + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_972<'de>(a: kv_store::auth::Password) -> impl serde::Deserialize<'de> { a }
fn keep_973(a: kv_store::auth::PasswordError) -> impl Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_974(a: kv_store::auth::PasswordHash) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_975<'de>(a: kv_store::auth::PasswordHash) -> impl serde::Deserialize<'de> { a }
fn keep_976(a: kv_store::auth::Permission) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_977<'de>(a: kv_store::auth::Permission) -> impl serde::Deserialize<'de> { a }
fn keep_978<'a>(a: kv_store::auth::Right<'a>) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_979(a: kv_store::auth::RoleInfo) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_980<'de>(a: kv_store::auth::RoleInfo) -> impl serde::Deserialize<'de> { a }
fn keep_981(a: kv_store::auth::UserInfo) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_982<'de>(a: kv_store::auth::UserInfo) -> impl serde::Deserialize<'de> { a }
fn keep_983(a: kv_store::ops::Compare) -> impl Clone + Eq + From<kv_store::Comparison> + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_984<'de>(a: kv_store::ops::Compare) -> impl serde::Deserialize<'de> { a }
fn keep_985(a: kv_store::ops::Condition) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_986<'de>(a: kv_store::ops::Condition) -> impl serde::Deserialize<'de> { a }
fn keep_987(a: kv_store::ops::Get) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_988<'de>(a: kv_store::ops::Get) -> impl serde::Deserialize<'de> { a }
fn keep_989(a: kv_store::ops::KeyChange) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_990<'de>(a: kv_store::ops::KeyChange) -> impl serde::Deserialize<'de> { a }
fn keep_991(a: kv_store::ops::KeyValue) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_992<'de>(a: kv_store::ops::KeyValue) -> impl serde::Deserialize<'de> { a }
fn keep_993(a: kv_store::ops::LeaseEnd) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_994<'de>(a: kv_store::ops::LeaseEnd) -> impl serde::Deserialize<'de> { a }
fn keep_995(a: kv_store::ops::LeasePage) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_996<'de>(a: kv_store::ops::LeasePage) -> impl serde::Deserialize<'de> { a }
fn keep_997(a: kv_store::ops::Op) -> impl Clone + Eq + From<kv_store::Operation> + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_998(a: kv_store::ops::OpResult) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_999<'de>(a: kv_store::ops::OpResult) -> impl serde::Deserialize<'de> { a }
fn keep_1000(a: kv_store::ops::Page) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1001<'de>(a: kv_store::ops::Page) -> impl serde::Deserialize<'de> { a }
fn keep_1002(a: kv_store::ops::Put) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1003<'de>(a: kv_store::ops::Put) -> impl serde::Deserialize<'de> { a }
fn keep_1004(a: kv_store::ops::PutLease) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1005<'de>(a: kv_store::ops::PutLease) -> impl serde::Deserialize<'de> { a }
fn keep_1006(a: kv_store::ops::Read) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1007(a: kv_store::ops::Txn) -> impl Clone + Default + Eq + From<kv_store::Transaction> + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1008(a: kv_store::ops::Write) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// raft_core
fn keep_1009(_id: raft_core::NodeId, _disk: raft_core::DiskId, _incarnation: raft_core::Incarnation, _election_timeout_min: std::time::Duration, _election_timeout_max: std::time::Duration, _heartbeat_interval: std::time::Duration, _seed: u64, _max_append_bytes: usize, _max_inflight_messages: usize, _max_inflight_bytes: usize, _max_uncommitted_bytes: usize, _max_unsynced_bytes: usize, _max_unsynced_writes: usize, _max_log_bytes: usize, _log_tail_bytes: usize, _snapshot_chunk_bytes: usize, _snapshot_bytes_per_second: u64, _read_lease: Option<std::time::Duration>) -> raft_core::Config { raft_core::Config { id: _id, disk: _disk, incarnation: _incarnation, election_timeout_min: _election_timeout_min, election_timeout_max: _election_timeout_max, heartbeat_interval: _heartbeat_interval, seed: _seed, max_append_bytes: _max_append_bytes, max_inflight_messages: _max_inflight_messages, max_inflight_bytes: _max_inflight_bytes, max_uncommitted_bytes: _max_uncommitted_bytes, max_unsynced_bytes: _max_unsynced_bytes, max_unsynced_writes: _max_unsynced_writes, max_log_bytes: _max_log_bytes, log_tail_bytes: _log_tail_bytes, snapshot_chunk_bytes: _snapshot_chunk_bytes, snapshot_bytes_per_second: _snapshot_bytes_per_second, read_lease: _read_lease } }
const fn keep_1010(a0: raft_core::NodeId, a1: raft_core::DiskId, a2: raft_core::Incarnation, a3: u64) -> raft_core::Config { raft_core::Config::new(a0, a1, a2, a3) }
fn keep_1011(_hard_state: raft_core::HardState, _initial: raft_core::Configuration, _snapshot: Option<raft_core::Snapshot>, _base: raft_core::LogPosition, _entries: Vec<raft_core::Entry>, _rest: Option<raft_core::LogPosition>) -> raft_core::Restored { raft_core::Restored { hard_state: _hard_state, initial: _initial, snapshot: _snapshot, base: _base, entries: _entries, rest: _rest } }
fn keep_1012(_expected: raft_core::LogIndex) -> raft_core::StartError { raft_core::StartError::LogBroken { expected: _expected } }
fn keep_1013(_base: raft_core::LogPosition, _snapshot: Option<raft_core::LogPosition>) -> raft_core::StartError { raft_core::StartError::SnapshotApart { base: _base, snapshot: _snapshot } }
fn keep_1014(_term: raft_core::Term, _log_term: raft_core::Term) -> raft_core::StartError { raft_core::StartError::HardStateBehindLog { term: _term, log_term: _log_term } }
fn keep_1015(a: raft_core::StartError) { match a { raft_core::StartError::ElectionTimeoutsTooClose => (), raft_core::StartError::HeartbeatTooSlow => (), raft_core::StartError::LimitZero => (), raft_core::StartError::LogBroken { .. } => (), raft_core::StartError::SnapshotApart { .. } => (), raft_core::StartError::HardStateBehindLog { .. } => (), _ => () } }
fn keep_1016(_to: raft_core::NodeId, _message: raft_core::Message) -> raft_core::Effect { raft_core::Effect::Send { to: _to, message: _message } }
fn keep_1017(_0: raft_core::Write) -> raft_core::Effect { raft_core::Effect::Write { 0: _0 } }
fn keep_1018(_to: raft_core::NodeId, _term: raft_core::Term, _last: raft_core::LogPosition, _offset: u64, _max_bytes: usize) -> raft_core::Effect { raft_core::Effect::SendSnapshot { to: _to, term: _term, last: _last, offset: _offset, max_bytes: _max_bytes } }
fn keep_1019(_last: raft_core::LogPosition, _offset: u64, _data: bytes::Bytes, _done: bool) -> raft_core::Effect { raft_core::Effect::StoreChunk { last: _last, offset: _offset, data: _data, done: _done } }
fn keep_1020(_last: raft_core::LogPosition) -> raft_core::Effect { raft_core::Effect::SnapshotInstalled { last: _last } }
fn keep_1021(_at_least: raft_core::LogIndex) -> raft_core::Effect { raft_core::Effect::SnapshotWanted { at_least: _at_least } }
fn keep_1022(_last: raft_core::LogPosition) -> raft_core::Effect { raft_core::Effect::SnapshotRefused { last: _last } }
fn keep_1023(_floor: raft_core::LogPosition) -> raft_core::Effect { raft_core::Effect::Recovered { floor: _floor } }
fn keep_1024(_through: raft_core::LogIndex) -> raft_core::Effect { raft_core::Effect::Compacted { through: _through } }
fn keep_1025(_index: raft_core::LogIndex) -> raft_core::Effect { raft_core::Effect::Committed { index: _index } }
fn keep_1026(_id: raft_core::ProposalId, _first: raft_core::LogPosition) -> raft_core::Effect { raft_core::Effect::ProposalAccepted { id: _id, first: _first } }
fn keep_1027(_id: raft_core::ProposalId, _reason: raft_core::ProposalRefusal) -> raft_core::Effect { raft_core::Effect::ProposalRefused { id: _id, reason: _reason } }
fn keep_1028(_id: raft_core::ProposalId, _position: raft_core::LogPosition) -> raft_core::Effect { raft_core::Effect::ChangeAccepted { id: _id, position: _position } }
fn keep_1029(_id: raft_core::ProposalId, _reason: raft_core::ChangeRefusal) -> raft_core::Effect { raft_core::Effect::ChangeRefused { id: _id, reason: _reason } }
fn keep_1030(_index: raft_core::LogIndex, _configuration: raft_core::Configuration) -> raft_core::Effect { raft_core::Effect::ConfigurationChanged { index: _index, configuration: _configuration } }
fn keep_1031(_id: raft_core::ReadId, _index: raft_core::LogIndex) -> raft_core::Effect { raft_core::Effect::ReadReady { id: _id, index: _index } }
fn keep_1032(_id: raft_core::ReadId, _reason: raft_core::ReadFailure) -> raft_core::Effect { raft_core::Effect::ReadFailed { id: _id, reason: _reason } }
fn keep_1033(_from: raft_core::RoleName, _to: raft_core::RoleName, _reason: raft_core::Reason) -> raft_core::Effect { raft_core::Effect::RoleChanged { from: _from, to: _to, reason: _reason } }
fn keep_1034(_leader: raft_core::NodeId) -> raft_core::Effect { raft_core::Effect::LeaderKnown { leader: _leader } }
fn keep_1035(_to: raft_core::NodeId, _reason: raft_core::Reason) -> raft_core::Effect { raft_core::Effect::HandsOver { to: _to, reason: _reason } }
fn keep_1036(_reason: raft_core::TransferFailure) -> raft_core::Effect { raft_core::Effect::TransferFailed { reason: _reason } }
fn keep_1037(_peer: raft_core::NodeId, _what: raft_core::ProtocolViolation) -> raft_core::Effect { raft_core::Effect::Misbehaved { peer: _peer, what: _what } }
fn keep_1038(a: raft_core::Effect) { match a { raft_core::Effect::Send { .. } => (), raft_core::Effect::Write { .. } => (), raft_core::Effect::SendSnapshot { .. } => (), raft_core::Effect::StoreChunk { .. } => (), raft_core::Effect::SnapshotInstalled { .. } => (), raft_core::Effect::SnapshotWanted { .. } => (), raft_core::Effect::SnapshotRefused { .. } => (), raft_core::Effect::Recovered { .. } => (), raft_core::Effect::Compacted { .. } => (), raft_core::Effect::Committed { .. } => (), raft_core::Effect::ProposalAccepted { .. } => (), raft_core::Effect::ProposalRefused { .. } => (), raft_core::Effect::ChangeAccepted { .. } => (), raft_core::Effect::ChangeRefused { .. } => (), raft_core::Effect::ConfigurationChanged { .. } => (), raft_core::Effect::ReadReady { .. } => (), raft_core::Effect::ReadFailed { .. } => (), raft_core::Effect::RoleChanged { .. } => (), raft_core::Effect::LeaderKnown { .. } => (), raft_core::Effect::HandsOver { .. } => (), raft_core::Effect::TransferFailed { .. } => (), raft_core::Effect::Misbehaved { .. } => () } }
fn keep_1039(_position: raft_core::LogPosition, _stamp: raft_core::ClusterTime, _payload: raft_core::Payload) -> raft_core::Entry { raft_core::Entry { position: _position, stamp: _stamp, payload: _payload } }
fn keep_1040(a0: &raft_core::Entry) -> usize { raft_core::Entry::size_bytes(a0) }
fn keep_1041(_0: bytes::Bytes) -> raft_core::Payload { raft_core::Payload::Command { 0: _0 } }
fn keep_1042(_0: raft_core::Configuration) -> raft_core::Payload { raft_core::Payload::Configuration { 0: _0 } }
fn keep_1043(a: raft_core::Payload) { match a { raft_core::Payload::Noop => (), raft_core::Payload::Command { .. } => (), raft_core::Payload::Configuration { .. } => () } }
fn keep_1044(_last: raft_core::LogPosition, _stamp: raft_core::ClusterTime, _configuration: raft_core::Configuration, _configuration_index: raft_core::LogIndex) -> raft_core::Snapshot { raft_core::Snapshot { last: _last, stamp: _stamp, configuration: _configuration, configuration_index: _configuration_index } }
fn keep_1045(a: Box<raft_core::HandOver>) -> Box<raft_core::TransferReason> { a }
fn keep_1046(a: Box<raft_core::Lost>) -> Box<raft_core::LostEntries> { a }
fn keep_1047(a: Box<raft_core::Misbehaviour>) -> Box<raft_core::ProtocolViolation> { a }
fn keep_1048(a: Box<raft_core::NobodyVotes>) -> Box<raft_core::NoVoters> { a }
const _: raft_core::NoVoters = raft_core::NobodyVotes;
fn keep_1050(a: Box<raft_core::Standing>) -> Box<raft_core::MemberRole> { a }
fn keep_1051(a: Box<raft_core::Verdict>) -> Box<raft_core::VoteDecision> { a }
fn keep_1052(_from: raft_core::NodeId, _disk: raft_core::DiskId, _incarnation: raft_core::Incarnation, _message: raft_core::Message) -> raft_core::Input { raft_core::Input::Message { from: _from, disk: _disk, incarnation: _incarnation, message: _message } }
fn keep_1053(_id: raft_core::ProposalId, _commands: Vec<bytes::Bytes>) -> raft_core::Input { raft_core::Input::Propose { id: _id, commands: _commands } }
fn keep_1054(_id: raft_core::ReadId) -> raft_core::Input { raft_core::Input::Read { id: _id } }
fn keep_1055(_id: raft_core::ProposalId, _changes: Vec<raft_core::MemberChange>) -> raft_core::Input { raft_core::Input::ChangeMembership { id: _id, changes: _changes } }
fn keep_1056(_to: Option<raft_core::NodeId>) -> raft_core::Input { raft_core::Input::Transfer { to: _to } }
fn keep_1057(_0: raft_core::WriteNumber) -> raft_core::Input { raft_core::Input::Persisted { 0: _0 } }
fn keep_1058(_0: raft_core::Snapshot) -> raft_core::Input { raft_core::Input::SnapshotTaken { 0: _0 } }
fn keep_1059(_last: raft_core::LogPosition, _offset: u64) -> raft_core::Input { raft_core::Input::ChunkStored { last: _last, offset: _offset } }
fn keep_1060(_0: raft_core::Snapshot) -> raft_core::Input { raft_core::Input::SnapshotReceived { 0: _0 } }
fn keep_1061(_applied: raft_core::LogIndex) -> raft_core::Input { raft_core::Input::StateLost { applied: _applied } }
fn keep_1062(_prev: raft_core::LogPosition, _entries: Vec<raft_core::Entry>) -> raft_core::Input { raft_core::Input::Regained { prev: _prev, entries: _entries } }
fn keep_1063(_peer: raft_core::NodeId) -> raft_core::Input { raft_core::Input::Gone { peer: _peer } }
fn keep_1064(_last: raft_core::LogPosition) -> raft_core::Input { raft_core::Input::SnapshotRejected { last: _last } }
fn keep_1065(_peer: raft_core::NodeId) -> raft_core::Input { raft_core::Input::Unreachable { peer: _peer } }
fn keep_1066(_peer: raft_core::NodeId) -> raft_core::Input { raft_core::Input::Reachable { peer: _peer } }
fn keep_1067(a: raft_core::Input) { match a { raft_core::Input::Tick => (), raft_core::Input::Message { .. } => (), raft_core::Input::Propose { .. } => (), raft_core::Input::Read { .. } => (), raft_core::Input::LeaseUsed => (), raft_core::Input::ChangeMembership { .. } => (), raft_core::Input::Transfer { .. } => (), raft_core::Input::Persisted { .. } => (), raft_core::Input::SnapshotTaken { .. } => (), raft_core::Input::ChunkStored { .. } => (), raft_core::Input::SnapshotReceived { .. } => (), raft_core::Input::StateLost { .. } => (), raft_core::Input::Regained { .. } => (), raft_core::Input::Gone { .. } => (), raft_core::Input::SnapshotRejected { .. } => (), raft_core::Input::Unreachable { .. } => (), raft_core::Input::Reachable { .. } => () } }
fn keep_1068(_0: u64) -> raft_core::ProposalId { raft_core::ProposalId { 0: _0 } }
fn keep_1069(_id: raft_core::NodeId, _disk: raft_core::DiskId, _incarnation: raft_core::Incarnation) -> raft_core::PeerIdentity { raft_core::PeerIdentity { id: _id, disk: _disk, incarnation: _incarnation } }
const fn keep_1070(a0: &raft_core::Log) -> raft_core::LogIndex { raft_core::Log::last_evicted(a0) }
fn keep_1071(a0: &raft_core::Log, a1: raft_core::LogIndex) -> bool { raft_core::Log::is_evicted(a0, a1) }
const fn keep_1072(a0: &raft_core::Log) -> raft_core::LogPosition { raft_core::Log::base(a0) }
fn keep_1073(a0: &raft_core::Log) -> raft_core::LogPosition { raft_core::Log::last_position(a0) }
fn keep_1074(a0: &raft_core::Log) -> raft_core::LogIndex { raft_core::Log::last_index(a0) }
fn keep_1075(a0: &raft_core::Log) -> raft_core::ClusterTime { raft_core::Log::last_stamp(a0) }
const fn keep_1076(a0: &raft_core::Log) -> usize { raft_core::Log::size_bytes(a0) }
fn keep_1077<'this>(a0: &'this raft_core::Log, a1: raft_core::LogIndex) -> Option<&'this raft_core::Entry> { raft_core::Log::entry(a0, a1) }
fn keep_1078<'this>(a0: &'this raft_core::Log, a1: raft_core::LogIndex, a2: raft_core::LogIndex) -> (impl Iterator<Item = &'this raft_core::Entry>) { raft_core::Log::range(a0, a1, a2) }
fn keep_1079(a0: &raft_core::Log, a1: raft_core::LogIndex) -> Option<raft_core::LogPosition> { raft_core::Log::position(a0, a1) }
fn keep_1080(a0: &raft_core::Log) -> (impl Iterator<Item = (raft_core::LogPosition, raft_core::LogPosition, )>) { raft_core::Log::terms(a0) }
fn keep_1081(_after: raft_core::LogPosition, _rest: Option<raft_core::LogPosition>, _up_to: raft_core::LogPosition) -> raft_core::LostEntries { raft_core::LostEntries { after: _after, rest: _rest, up_to: _up_to } }
fn keep_1082(a0: std::collections::BTreeMap<raft_core::NodeId, (raft_core::Member, raft_core::MemberRole, )>) -> Result<raft_core::Configuration, raft_core::NoVoters> { raft_core::Configuration::new(a0) }
fn keep_1083(a0: (impl IntoIterator<Item = (raft_core::NodeId, raft_core::Member, )>)) -> raft_core::Configuration { raft_core::Configuration::of_voters(a0) }
fn keep_1084(a0: raft_core::Configuration, a1: Option<std::time::Duration>) -> raft_core::Configuration { raft_core::Configuration::with_read_lease(a0, a1) }
fn keep_1085(a0: raft_core::Configuration, a1: u32) -> raft_core::Configuration { raft_core::Configuration::with_feature_level(a0, a1) }
fn keep_1086(a0: &raft_core::Configuration) -> bool { raft_core::Configuration::is_empty(a0) }
fn keep_1087(a0: &raft_core::Configuration) -> usize { raft_core::Configuration::len(a0) }
const fn keep_1088(a0: &raft_core::Configuration) -> Option<std::time::Duration> { raft_core::Configuration::read_lease(a0) }
const fn keep_1089(a0: &raft_core::Configuration) -> u32 { raft_core::Configuration::feature_level(a0) }
fn keep_1090(a0: &raft_core::Configuration) -> bool { raft_core::Configuration::is_joint(a0) }
fn keep_1091<'this>(a0: &'this raft_core::Configuration) -> (impl Iterator<Item = (raft_core::NodeId, &'this raft_core::Member, )> + Clone) { raft_core::Configuration::members(a0) }
fn keep_1092<'this>(a0: &'this raft_core::Configuration) -> (impl Iterator<Item = (raft_core::NodeId, &'this raft_core::Member, &'this raft_core::MemberRole, )> + Clone) { raft_core::Configuration::member_roles(a0) }
fn keep_1093<'this>(a0: &'this raft_core::Configuration, a1: raft_core::NodeId) -> Option<&'this raft_core::Member> { raft_core::Configuration::member(a0, a1) }
fn keep_1094<'this>(a0: &'this raft_core::Configuration, a1: raft_core::NodeId) -> Option<&'this raft_core::MemberRole> { raft_core::Configuration::member_role(a0, a1) }
fn keep_1095(a0: &raft_core::Configuration, a1: raft_core::NodeId, a2: raft_core::DiskId) -> bool { raft_core::Configuration::has(a0, a1, a2) }
fn keep_1096(a0: &raft_core::Configuration, a1: raft_core::NodeId) -> bool { raft_core::Configuration::is_voter(a0, a1) }
fn keep_1097(a0: &raft_core::Configuration) -> (impl Iterator<Item = raft_core::NodeId> + Clone) { raft_core::Configuration::voters(a0) }
fn keep_1098(a0: &raft_core::Configuration, a1: raft_core::Half) -> (impl Iterator<Item = raft_core::NodeId> + Clone) { raft_core::Configuration::voters_in(a0, a1) }
fn keep_1099(a0: &raft_core::Configuration) -> (impl Iterator<Item = raft_core::NodeId> + Clone) { raft_core::Configuration::learners(a0) }
fn keep_1100(a0: &raft_core::Configuration, a1: (impl Fn(raft_core::NodeId) -> bool)) -> bool { raft_core::Configuration::is_quorum(a0, a1) }
fn keep_1101<'this>(a0: &'this raft_core::Configuration) -> (impl Iterator<Item = (raft_core::NodeId, &'this raft_core::Member, &'this raft_core::MemberRole, )> + Clone) { raft_core::Configuration::standings(a0) }
fn keep_1102<'this>(a0: &'this raft_core::Configuration, a1: raft_core::NodeId) -> Option<&'this raft_core::MemberRole> { raft_core::Configuration::standing(a0, a1) }
fn keep_1103(a: raft_core::Half) { match a { raft_core::Half::Old => (), raft_core::Half::New => () } }
const _: [raft_core::Half; 2] = raft_core::Half::BOTH;
fn keep_1105(_member: raft_core::Member, _becomes_voter: bool) -> raft_core::Learner { raft_core::Learner { member: _member, becomes_voter: _becomes_voter } }
const _: usize = raft_core::MAX_ADDRESS_BYTES;
const _: usize = raft_core::MAX_LEARNERS;
const _: usize = raft_core::MAX_VOTERS;
fn keep_1109(_disk: raft_core::DiskId, _address: String) -> raft_core::Member { raft_core::Member { disk: _disk, address: _address } }
fn keep_1110(_then: Option<raft_core::Learner>) -> raft_core::MemberRole { raft_core::MemberRole::Outgoing { then: _then } }
fn keep_1111(_becomes_voter: bool) -> raft_core::MemberRole { raft_core::MemberRole::Learner { becomes_voter: _becomes_voter } }
fn keep_1112(a: raft_core::MemberRole) { match a { raft_core::MemberRole::Voter => (), raft_core::MemberRole::Incoming => (), raft_core::MemberRole::Outgoing { .. } => (), raft_core::MemberRole::Learner { .. } => () } }
const fn keep_1113(a0: &raft_core::MemberRole, a1: raft_core::Half) -> bool { raft_core::MemberRole::votes_in(a0, a1) }
fn keep_1114() -> raft_core::NoVoters { raft_core::NoVoters }
fn keep_1115(_leader: Option<raft_core::NodeId>) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::NotLeader { leader: _leader } }
fn keep_1116(_to: raft_core::NodeId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::HandingOver { to: _to } }
fn keep_1117(_index: raft_core::LogIndex) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::UnderWay { index: _index } }
fn keep_1118(_id: raft_core::NodeId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::UnknownMember { id: _id } }
fn keep_1119(_id: raft_core::NodeId, _disk: raft_core::DiskId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::IdInUse { id: _id, disk: _disk } }
fn keep_1120(_id: raft_core::NodeId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::StillAlive { id: _id } }
fn keep_1121(_id: raft_core::NodeId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::NotYetALearner { id: _id } }
fn keep_1122(_id: raft_core::NodeId, _behind: u64) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::NotCaughtUp { id: _id, behind: _behind } }
fn keep_1123(_id: raft_core::NodeId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::Silent { id: _id } }
fn keep_1124(_id: raft_core::NodeId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::NotReached { id: _id } }
fn keep_1125(_id: raft_core::NodeId, _found: raft_core::NodeId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::AnotherServer { id: _id, found: _found } }
fn keep_1126(_id: raft_core::NodeId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::AnotherCluster { id: _id } }
fn keep_1127(_id: raft_core::NodeId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::AddressTooLong { id: _id } }
fn keep_1128(_id: raft_core::NodeId, _level: u32) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::BelowFeatureLevel { id: _id, level: _level } }
fn keep_1129(a: raft_core::ChangeRefusal) { match a { raft_core::ChangeRefusal::NotLeader { .. } => (), raft_core::ChangeRefusal::HandingOver { .. } => (), raft_core::ChangeRefusal::TermNotCommitted => (), raft_core::ChangeRefusal::UnderWay { .. } => (), raft_core::ChangeRefusal::UnknownMember { .. } => (), raft_core::ChangeRefusal::IdInUse { .. } => (), raft_core::ChangeRefusal::StillAlive { .. } => (), raft_core::ChangeRefusal::NotYetALearner { .. } => (), raft_core::ChangeRefusal::NotCaughtUp { .. } => (), raft_core::ChangeRefusal::Silent { .. } => (), raft_core::ChangeRefusal::NotReached { .. } => (), raft_core::ChangeRefusal::AnotherServer { .. } => (), raft_core::ChangeRefusal::AnotherCluster { .. } => (), raft_core::ChangeRefusal::MajoritySilent => (), raft_core::ChangeRefusal::NoVoterLeft => (), raft_core::ChangeRefusal::TooManyVoters => (), raft_core::ChangeRefusal::TooManyLearners => (), raft_core::ChangeRefusal::AddressTooLong { .. } => (), raft_core::ChangeRefusal::BelowFeatureLevel { .. } => (), _ => () } }
fn keep_1130(_id: raft_core::NodeId, _member: raft_core::Member, _becomes_voter: bool) -> raft_core::MemberChange { raft_core::MemberChange::AddLearner { id: _id, member: _member, becomes_voter: _becomes_voter } }
fn keep_1131(_id: raft_core::NodeId) -> raft_core::MemberChange { raft_core::MemberChange::Promote { id: _id } }
fn keep_1132(_id: raft_core::NodeId) -> raft_core::MemberChange { raft_core::MemberChange::Demote { id: _id } }
fn keep_1133(_id: raft_core::NodeId) -> raft_core::MemberChange { raft_core::MemberChange::Remove { id: _id } }
fn keep_1134(_id: raft_core::NodeId, _member: raft_core::Member) -> raft_core::MemberChange { raft_core::MemberChange::Replace { id: _id, member: _member } }
fn keep_1135(a: raft_core::MemberChange) { match a { raft_core::MemberChange::AddLearner { .. } => (), raft_core::MemberChange::Promote { .. } => (), raft_core::MemberChange::Demote { .. } => (), raft_core::MemberChange::Remove { .. } => (), raft_core::MemberChange::Replace { .. } => () } }
fn keep_1136(_0: raft_core::LogIndex) -> raft_core::AppendResult { raft_core::AppendResult::Matched { 0: _0 } }
fn keep_1137(_prev: raft_core::LogPosition, _hint: raft_core::LogPosition) -> raft_core::AppendResult { raft_core::AppendResult::Mismatch { prev: _prev, hint: _hint } }
fn keep_1138(a: raft_core::AppendResult) { match a { raft_core::AppendResult::Matched { .. } => (), raft_core::AppendResult::Mismatch { .. } => () } }
fn keep_1139(_poll: raft_core::Poll, _last_log: raft_core::LogPosition) -> raft_core::Body { raft_core::Body::PreVote { poll: _poll, last_log: _last_log } }
fn keep_1140(_poll: raft_core::Poll, _verdict: raft_core::VoteDecision) -> raft_core::Body { raft_core::Body::PreVoteReply { poll: _poll, verdict: _verdict } }
fn keep_1141(_last_log: raft_core::LogPosition, _is_transfer: bool) -> raft_core::Body { raft_core::Body::RequestVote { last_log: _last_log, is_transfer: _is_transfer } }
fn keep_1142(_verdict: raft_core::VoteDecision) -> raft_core::Body { raft_core::Body::RequestVoteReply { verdict: _verdict } }
fn keep_1143(_prev: raft_core::LogPosition, _entries: Vec<raft_core::Entry>, _commit: raft_core::LogIndex) -> raft_core::Body { raft_core::Body::AppendEntries { prev: _prev, entries: _entries, commit: _commit } }
fn keep_1144(_0: raft_core::AppendResult) -> raft_core::Body { raft_core::Body::AppendEntriesReply { 0: _0 } }
fn keep_1145(_last: raft_core::LogPosition, _offset: u64, _data: bytes::Bytes, _done: bool) -> raft_core::Body { raft_core::Body::InstallSnapshot { last: _last, offset: _offset, data: _data, done: _done } }
fn keep_1146(_last: raft_core::LogPosition, _offset: u64) -> raft_core::Body { raft_core::Body::InstallSnapshotReply { last: _last, offset: _offset } }
fn keep_1147(_at_least: raft_core::LogIndex) -> raft_core::Body { raft_core::Body::SnapshotRequest { at_least: _at_least } }
fn keep_1148(_commit: raft_core::LogIndex, _round: raft_core::ReadRound) -> raft_core::Body { raft_core::Body::Heartbeat { commit: _commit, round: _round } }
fn keep_1149(_round: raft_core::ReadRound) -> raft_core::Body { raft_core::Body::HeartbeatReply { round: _round } }
fn keep_1150(_why: raft_core::TransferReason, _released: raft_core::LogPosition) -> raft_core::Body { raft_core::Body::TimeoutNow { why: _why, released: _released } }
fn keep_1151(_id: raft_core::ReadId, _incarnation: raft_core::Incarnation) -> raft_core::Body { raft_core::Body::ReadIndex { id: _id, incarnation: _incarnation } }
fn keep_1152(_id: raft_core::ReadId, _incarnation: raft_core::Incarnation, _index: raft_core::LogIndex) -> raft_core::Body { raft_core::Body::ReadIndexReply { id: _id, incarnation: _incarnation, index: _index } }
fn keep_1153(a: raft_core::Body) { match a { raft_core::Body::PreVote { .. } => (), raft_core::Body::PreVoteReply { .. } => (), raft_core::Body::RequestVote { .. } => (), raft_core::Body::RequestVoteReply { .. } => (), raft_core::Body::AppendEntries { .. } => (), raft_core::Body::AppendEntriesReply { .. } => (), raft_core::Body::InstallSnapshot { .. } => (), raft_core::Body::InstallSnapshotReply { .. } => (), raft_core::Body::SnapshotRequest { .. } => (), raft_core::Body::Heartbeat { .. } => (), raft_core::Body::HeartbeatReply { .. } => (), raft_core::Body::TimeoutNow { .. } => (), raft_core::Body::ReadIndex { .. } => (), raft_core::Body::ReadIndexReply { .. } => () } }
fn keep_1154(_term: raft_core::Term, _body: raft_core::Body) -> raft_core::Message { raft_core::Message { term: _term, body: _body } }
fn keep_1155(_0: u64) -> raft_core::Poll { raft_core::Poll { 0: _0 } }
fn keep_1156(_0: u64) -> raft_core::ReadId { raft_core::ReadId { 0: _0 } }
fn keep_1157(_0: u64) -> raft_core::ReadRound { raft_core::ReadRound { 0: _0 } }
fn keep_1158(_0: raft_core::NodeId) -> raft_core::Refusal { raft_core::Refusal::VotedFor { 0: _0 } }
fn keep_1159(_ours: raft_core::LogPosition) -> raft_core::Refusal { raft_core::Refusal::LogBehind { ours: _ours } }
fn keep_1160(a: raft_core::Refusal) { match a { raft_core::Refusal::HearsLeader => (), raft_core::Refusal::StaleTerm => (), raft_core::Refusal::VotedFor { .. } => (), raft_core::Refusal::LogBehind { .. } => (), raft_core::Refusal::NotAMember => () } }
fn keep_1161(a: raft_core::TransferReason) { match a { raft_core::TransferReason::Planned => (), raft_core::TransferReason::DiskStalled => () } }
fn keep_1162(_0: raft_core::LostEntries) -> raft_core::VoteDecision { raft_core::VoteDecision::Reserved { 0: _0 } }
fn keep_1163(_0: raft_core::Refusal) -> raft_core::VoteDecision { raft_core::VoteDecision::Refused { 0: _0 } }
fn keep_1164(a: raft_core::VoteDecision) { match a { raft_core::VoteDecision::Granted => (), raft_core::VoteDecision::Reserved { .. } => (), raft_core::VoteDecision::Refused { .. } => () } }
const fn keep_1165(a0: raft_core::VoteDecision) -> bool { raft_core::VoteDecision::is_vote(a0) }
fn keep_1166(a0: raft_core::Config, a1: raft_core::Restored, a2: &[raft_core::Entry], a3: raft_core::Instant) -> Result<raft_core::Raft, raft_core::StartError> { raft_core::Raft::with_outline(a0, a1, a2, a3) }
fn keep_1167(a0: &mut raft_core::Raft, a1: raft_core::LogIndex, a2: usize) -> () { raft_core::Raft::evict(a0, a1, a2) }
fn keep_1168(a0: &raft_core::Raft) -> (impl Iterator<Item = (raft_core::NodeId, raft_core::LogIndex, )>) { raft_core::Raft::evicted_wanted(a0) }
fn keep_1169(a0: &mut raft_core::Raft, a1: raft_core::Instant, a2: raft_core::NodeId, a3: Vec<raft_core::Entry>, a4: &mut Vec<raft_core::Effect>) -> () { raft_core::Raft::send_evicted(a0, a1, a2, a3, a4) }
fn keep_1170(a0: &mut raft_core::Raft, a1: raft_core::Instant, a2: &mut Vec<raft_core::Effect>) -> () { raft_core::Raft::discard_snapshotted(a0, a1, a2) }
fn keep_1171(a0: &raft_core::Raft, a1: raft_core::LogIndex, a2: raft_core::ClusterTime) -> Option<raft_core::Snapshot> { raft_core::Raft::describe_snapshot_with(a0, a1, a2) }
const fn keep_1172(a0: &raft_core::Raft) -> raft_core::NodeId { raft_core::Raft::id(a0) }
const fn keep_1173(a0: &raft_core::Raft) -> raft_core::DiskId { raft_core::Raft::disk(a0) }
const fn keep_1174(a0: &raft_core::Raft) -> raft_core::Term { raft_core::Raft::term(a0) }
const fn keep_1175(a0: &raft_core::Raft) -> raft_core::HardState { raft_core::Raft::hard_state(a0) }
const fn keep_1176(a0: &raft_core::Raft) -> Option<raft_core::DiskId> { raft_core::Raft::voted_disk(a0) }
const fn keep_1177(a0: &raft_core::Raft) -> bool { raft_core::Raft::is_recovering(a0) }
const fn keep_1178(a0: &raft_core::Raft) -> raft_core::RoleName { raft_core::Raft::role(a0) }
const fn keep_1179(a0: &raft_core::Raft) -> Option<raft_core::Instant> { raft_core::Raft::election_deadline(a0) }
const fn keep_1180(a0: &raft_core::Raft, a1: raft_core::Instant) -> Option<raft_core::ClusterTime> { raft_core::Raft::leader_time(a0, a1) }
const fn keep_1181(a0: &raft_core::Raft) -> Option<raft_core::NodeId> { raft_core::Raft::leader(a0) }
const fn keep_1182(a0: &raft_core::Raft) -> raft_core::LogIndex { raft_core::Raft::commit_index(a0) }
const fn keep_1183(a0: &raft_core::Raft) -> raft_core::LogIndex { raft_core::Raft::durable_index(a0) }
const fn keep_1184(a0: &raft_core::Raft) -> usize { raft_core::Raft::uncommitted_bytes(a0) }
const fn keep_1185(a0: &raft_core::Raft) -> usize { raft_core::Raft::unsynced_bytes(a0) }
const fn keep_1186<'this>(a0: &'this raft_core::Raft) -> &'this raft_core::Log { raft_core::Raft::log(a0) }
fn keep_1187<'this>(a0: &'this raft_core::Raft) -> &'this raft_core::Configuration { raft_core::Raft::configuration(a0) }
fn keep_1188(a0: &raft_core::Raft) -> raft_core::LogIndex { raft_core::Raft::configuration_index(a0) }
fn keep_1189(a0: &raft_core::Raft) -> bool { raft_core::Raft::is_removed(a0) }
fn keep_1190(a0: &raft_core::Raft) -> Vec<(raft_core::NodeId, raft_core::LogIndex, )> { raft_core::Raft::matched(a0) }
fn keep_1191(a0: &raft_core::Raft, a1: raft_core::NodeId, a2: raft_core::Instant) -> Option<std::time::Duration> { raft_core::Raft::silence_of(a0, a1, a2) }
fn keep_1192(a0: &raft_core::Raft) -> bool { raft_core::Raft::has_eligible_target(a0) }
fn keep_1193(a0: &raft_core::Raft) -> Option<raft_core::NodeId> { raft_core::Raft::transfer_target(a0) }
fn keep_1194(a0: &raft_core::Raft) -> Option<raft_core::Instant> { raft_core::Raft::lease_until(a0) }
fn keep_1195(a0: &raft_core::Raft, a1: raft_core::LogIndex) -> Option<raft_core::Snapshot> { raft_core::Raft::describe_snapshot(a0, a1) }
const fn keep_1196<'this>(a0: &'this raft_core::Raft) -> Option<&'this raft_core::Snapshot> { raft_core::Raft::snapshot(a0) }
fn keep_1197(a0: &raft_core::Raft) -> std::collections::BTreeSet<raft_core::LogPosition> { raft_core::Raft::snapshots_in_use(a0) }
fn keep_1198(a0: raft_core::Config, a1: raft_core::Restored, a2: raft_core::Instant) -> Result<raft_core::Raft, raft_core::StartError> { raft_core::Raft::new(a0, a1, a2) }
fn keep_1199(a0: &mut raft_core::Raft, a1: raft_core::Instant, a2: raft_core::Input, a3: &mut Vec<raft_core::Effect>) -> () { raft_core::Raft::step(a0, a1, a2, a3) }
fn keep_1200(a0: &mut raft_core::Raft, a1: raft_core::Instant, a2: u32, a3: &mut Vec<raft_core::Effect>) -> Result<(), raft_core::ChangeRefusal> { raft_core::Raft::raise_feature_level(a0, a1, a2, a3) }
fn keep_1201(a0: &mut raft_core::Raft, a1: raft_core::PeerIdentity) -> () { raft_core::Raft::note_link(a0, a1) }
fn keep_1202(a0: &mut raft_core::Raft, a1: raft_core::DiskId) -> () { raft_core::Raft::restore_voted_disk(a0, a1) }
fn keep_1203(a0: &raft_core::Raft) -> raft_core::Instant { raft_core::Raft::next_wakeup(a0) }
fn keep_1204(a0: &raft_core::Raft) -> bool { raft_core::Raft::has_successor(a0) }
fn keep_1205(a0: &raft_core::Raft) -> Option<raft_core::NodeId> { raft_core::Raft::transfers_to(a0) }
fn keep_1206(_leader: Option<raft_core::NodeId>) -> raft_core::ProposalRefusal { raft_core::ProposalRefusal::NotLeader { leader: _leader } }
fn keep_1207(_to: raft_core::NodeId) -> raft_core::ProposalRefusal { raft_core::ProposalRefusal::HandingOver { to: _to } }
fn keep_1208(a: raft_core::ProposalRefusal) { match a { raft_core::ProposalRefusal::NotLeader { .. } => (), raft_core::ProposalRefusal::HandingOver { .. } => (), raft_core::ProposalRefusal::TooMuchUncommitted => (), raft_core::ProposalRefusal::TooMuchUnsynced => (), raft_core::ProposalRefusal::LogTooLong => () } }
fn keep_1209(_index: raft_core::LogIndex) -> raft_core::ProtocolViolation { raft_core::ProtocolViolation::ContradictsCommitted { index: _index } }
fn keep_1210(_index: raft_core::LogIndex) -> raft_core::ProtocolViolation { raft_core::ProtocolViolation::ContradictsItself { index: _index } }
fn keep_1211(_index: raft_core::LogIndex) -> raft_core::ProtocolViolation { raft_core::ProtocolViolation::AcknowledgedUnknown { index: _index } }
fn keep_1212(_round: raft_core::ReadRound) -> raft_core::ProtocolViolation { raft_core::ProtocolViolation::ConfirmedUnknown { round: _round } }
fn keep_1213(a: raft_core::ProtocolViolation) { match a { raft_core::ProtocolViolation::NotAMember => (), raft_core::ProtocolViolation::ImpossibleTerm => (), raft_core::ProtocolViolation::SecondLeader => (), raft_core::ProtocolViolation::MalformedEntries => (), raft_core::ProtocolViolation::ContradictsCommitted { .. } => (), raft_core::ProtocolViolation::ContradictsItself { .. } => (), raft_core::ProtocolViolation::AcknowledgedUnknown { .. } => (), raft_core::ProtocolViolation::MalformedSnapshot => (), raft_core::ProtocolViolation::ConfirmedUnknown { .. } => (), _ => () } }
fn keep_1214(a: raft_core::ReadFailure) { match a { raft_core::ReadFailure::NoLeader => (), raft_core::ReadFailure::LeaderChanged => (), raft_core::ReadFailure::Overloaded => () } }
fn keep_1215(_silence: std::time::Duration) -> raft_core::Reason { raft_core::Reason::NoLeader { silence: _silence } }
fn keep_1216(_leader: raft_core::NodeId, _why: raft_core::TransferReason) -> raft_core::Reason { raft_core::Reason::ChosenBy { leader: _leader, why: _why } }
fn keep_1217(_seen_at: raft_core::NodeId, _term: raft_core::Term) -> raft_core::Reason { raft_core::Reason::HigherTerm { seen_at: _seen_at, term: _term } }
fn keep_1218(_leader: raft_core::NodeId) -> raft_core::Reason { raft_core::Reason::LeaderHeard { leader: _leader } }
fn keep_1219(_index: raft_core::LogIndex) -> raft_core::Reason { raft_core::Reason::NoLongerVoter { index: _index } }
fn keep_1220(_silence: std::time::Duration) -> raft_core::Reason { raft_core::Reason::QuorumLost { silence: _silence } }
fn keep_1221(_waited: std::time::Duration) -> raft_core::Reason { raft_core::Reason::DiskStalled { waited: _waited } }
fn keep_1222(a: raft_core::Reason) { match a { raft_core::Reason::NoLeader { .. } => (), raft_core::Reason::NoOutcome => (), raft_core::Reason::PollWon => (), raft_core::Reason::ChosenBy { .. } => (), raft_core::Reason::ElectionWon => (), raft_core::Reason::VotesRefused => (), raft_core::Reason::HigherTerm { .. } => (), raft_core::Reason::LeaderHeard { .. } => (), raft_core::Reason::NoLongerVoter { .. } => (), raft_core::Reason::QuorumLost { .. } => (), raft_core::Reason::DiskStalled { .. } => () } }
fn keep_1223(a: raft_core::RoleName) { match a { raft_core::RoleName::Follower => (), raft_core::RoleName::PreCandidate => (), raft_core::RoleName::Candidate => (), raft_core::RoleName::Leader => () } }
fn keep_1224(_leader: Option<raft_core::NodeId>) -> raft_core::TransferFailure { raft_core::TransferFailure::NotLeader { leader: _leader } }
fn keep_1225(_to: raft_core::NodeId) -> raft_core::TransferFailure { raft_core::TransferFailure::UnderWay { to: _to } }
fn keep_1226(_to: raft_core::NodeId) -> raft_core::TransferFailure { raft_core::TransferFailure::TimedOut { to: _to } }
fn keep_1227(a: raft_core::TransferFailure) { match a { raft_core::TransferFailure::NotLeader { .. } => (), raft_core::TransferFailure::NotAFollower => (), raft_core::TransferFailure::NobodyHeard => (), raft_core::TransferFailure::UnderWay { .. } => (), raft_core::TransferFailure::TimedOut { .. } => () } }
fn keep_1228(_0: u128) -> raft_core::ClusterId { raft_core::ClusterId { 0: _0 } }
fn keep_1229(_0: u64) -> raft_core::ClusterTime { raft_core::ClusterTime { 0: _0 } }
const fn keep_1230(a0: raft_core::ClusterTime, a1: raft_core::ClusterTime) -> std::time::Duration { raft_core::ClusterTime::since(a0, a1) }
fn keep_1231(_0: u128) -> raft_core::DiskId { raft_core::DiskId { 0: _0 } }
fn keep_1232(_term: raft_core::Term, _voted_for: Option<raft_core::NodeId>, _floor: Option<raft_core::LogPosition>) -> raft_core::HardState { raft_core::HardState { term: _term, voted_for: _voted_for, floor: _floor } }
fn keep_1233(_0: u64) -> raft_core::Incarnation { raft_core::Incarnation { 0: _0 } }
fn keep_1234(_0: u64) -> raft_core::Instant { raft_core::Instant { 0: _0 } }
fn keep_1235(a0: raft_core::Instant, a1: std::time::Duration) -> raft_core::Instant { raft_core::Instant::after(a0, a1) }
fn keep_1236(a0: raft_core::Instant, a1: std::time::Duration) -> raft_core::Instant { raft_core::Instant::before(a0, a1) }
const fn keep_1237(a0: raft_core::Instant, a1: raft_core::Instant) -> std::time::Duration { raft_core::Instant::since(a0, a1) }
fn keep_1238(_0: u64) -> raft_core::LogIndex { raft_core::LogIndex { 0: _0 } }
fn keep_1239(a0: raft_core::LogIndex) -> raft_core::LogIndex { raft_core::LogIndex::next(a0) }
fn keep_1240(a0: raft_core::LogIndex, a1: u64) -> raft_core::LogIndex { raft_core::LogIndex::plus(a0, a1) }
const fn keep_1241(a0: raft_core::LogIndex) -> raft_core::LogIndex { raft_core::LogIndex::previous(a0) }
fn keep_1242(_term: raft_core::Term, _index: raft_core::LogIndex) -> raft_core::LogPosition { raft_core::LogPosition { term: _term, index: _index } }
const _: raft_core::LogPosition = raft_core::LogPosition::ORIGIN;
const fn keep_1244(a0: raft_core::Term, a1: raft_core::LogIndex) -> raft_core::LogPosition { raft_core::LogPosition::new(a0, a1) }
const fn keep_1245(a0: u64) -> Option<raft_core::NodeId> { raft_core::NodeId::new(a0) }
const fn keep_1246(a0: raft_core::NodeId) -> u64 { raft_core::NodeId::as_u64(a0) }
fn keep_1247(_0: u64) -> raft_core::Term { raft_core::Term { 0: _0 } }
fn keep_1248(a0: raft_core::Term) -> raft_core::Term { raft_core::Term::next(a0) }
const _: raft_core::Term = raft_core::Term::MAX_ACCEPTED;
fn keep_1250(_number: raft_core::WriteNumber, _hard_state: Option<raft_core::HardState>, _restart_after: Option<raft_core::LogPosition>, _truncate_from: Option<raft_core::LogIndex>, _entries: Vec<raft_core::Entry>) -> raft_core::Write { raft_core::Write { number: _number, hard_state: _hard_state, restart_after: _restart_after, truncate_from: _truncate_from, entries: _entries } }
fn keep_1251(_0: u64) -> raft_core::WriteNumber { raft_core::WriteNumber { 0: _0 } }
fn keep_1252(a: raft_core::AppendResult) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1253(a: raft_core::Body) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1254(a: raft_core::ChangeRefusal) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1255(a: raft_core::ClusterId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1256(a: raft_core::ClusterTime) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1257(a: raft_core::Config) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1258(a: raft_core::Configuration) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1259(a: raft_core::DiskId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1260(a: raft_core::Effect) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1261(a: raft_core::Entry) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1262(a: raft_core::Half) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1263(a: raft_core::HardState) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1264(a: raft_core::Incarnation) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1265(a: raft_core::Input) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1266(a: raft_core::Instant) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1267(a: raft_core::Learner) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1268(a: raft_core::Log) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1269(a: raft_core::LogIndex) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1270(a: raft_core::LogPosition) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1271(a: raft_core::LostEntries) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1272(a: raft_core::Member) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1273(a: raft_core::MemberChange) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1274(a: raft_core::MemberRole) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1275(a: raft_core::Message) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1276(a: raft_core::NoVoters) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1277(a: raft_core::NodeId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1278(a: raft_core::Payload) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1279(a: raft_core::PeerIdentity) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1280(a: raft_core::Poll) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1281(a: raft_core::ProposalId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1282(a: raft_core::ProposalRefusal) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1283(a: raft_core::ProtocolViolation) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1284(a: raft_core::Raft) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1285(a: raft_core::ReadFailure) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1286(a: raft_core::ReadId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1287(a: raft_core::ReadRound) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1288(a: raft_core::Reason) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1289(a: raft_core::Refusal) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1290(a: raft_core::Restored) -> impl Clone + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1291(a: raft_core::RoleName) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1292(a: raft_core::Snapshot) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1293(a: raft_core::StartError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1294(a: raft_core::Term) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1295(a: raft_core::TransferFailure) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1296(a: raft_core::TransferReason) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1297(a: raft_core::VoteDecision) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1298(a: raft_core::Write) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1299(a: raft_core::WriteNumber) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// raft_net
fn keep_1300(a: Box<raft_net::peer::SendRefused>) -> Box<raft_net::peer::SendError> { a }
fn keep_1301(a: Box<raft_net::peer::AnnouncementCheck>) -> Box<Box<(dyn Fn(&raft_net::Welcome, &raft_net::Announcement) -> Result<(), String> + Send + Sync)>> { a }
fn keep_1302(_ours: Box<(dyn Fn() -> raft_net::Announcement + Send + Sync)>, _check: raft_net::peer::AnnouncementCheck) -> raft_net::peer::LinkAnnouncements { raft_net::peer::LinkAnnouncements { ours: _ours, check: _check } }
fn keep_1303(_peer: u64, _address: String, _link: raft_net::LinkKind, _max_frame_bytes: usize, _hello: Box<(dyn Fn() -> raft_net::Hello + Send + Sync)>, _check: raft_net::peer::WelcomeCheck, _events: tokio::sync::mpsc::Sender<raft_net::peer::LinkEvent>, _seed: u64) -> raft_net::peer::LinkConfig { raft_net::peer::LinkConfig { peer: _peer, address: _address, link: _link, max_frame_bytes: _max_frame_bytes, hello: _hello, check: _check, events: _events, seed: _seed } }
fn keep_1304(_peer: u64, _link: raft_net::LinkKind, _welcome: raft_net::Welcome) -> raft_net::peer::LinkEvent { raft_net::peer::LinkEvent::Up { peer: _peer, link: _link, welcome: _welcome } }
fn keep_1305(_peer: u64, _link: raft_net::LinkKind, _reason: String, _is_gone: bool) -> raft_net::peer::LinkEvent { raft_net::peer::LinkEvent::Down { peer: _peer, link: _link, reason: _reason, is_gone: _is_gone } }
fn keep_1306(a: raft_net::peer::LinkEvent) { match a { raft_net::peer::LinkEvent::Up { .. } => (), raft_net::peer::LinkEvent::Down { .. } => () } }
fn keep_1307(a: Box<raft_net::peer::LinkOptions>) -> std::time::Duration { a.silence_limit }
fn keep_1308(a: Box<raft_net::peer::WelcomeCheck>) -> Box<Box<(dyn Fn(&raft_net::Welcome) -> Result<(), String> + Send + Sync)>> { a }
fn keep_1309(_0: raft_net::FrameKind) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::Kind { 0: _0 } }
fn keep_1310(_0: u32) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::UnknownGroup { 0: _0 } }
fn keep_1311(_0: postcard::Error) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::Header { 0: _0 } }
fn keep_1312(_size_bytes: usize) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::TrailingHeaderBytes { size_bytes: _size_bytes } }
fn keep_1313(_0: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::MemberTwice { 0: _0 } }
fn keep_1314(_0: raft_core::NoVoters) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::NobodyVotes { 0: _0 } }
fn keep_1315(_0: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::ImpossibleTerm { 0: _0 } }
fn keep_1316(_0: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::ImpossibleIndex { 0: _0 } }
fn keep_1317(_0: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::ImpossibleOffset { 0: _0 } }
fn keep_1318(_0: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::ImpossibleStamp { 0: _0 } }
fn keep_1319(_entry_term: u64, _term: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::EntryBeyondTerm { entry_term: _entry_term, term: _term } }
fn keep_1320(_entry_term: u64, _before: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::TermGoesBack { entry_term: _entry_term, before: _before } }
fn keep_1321(_stamp_ns: u64, _before_ns: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::StampGoesBack { stamp_ns: _stamp_ns, before_ns: _before_ns } }
fn keep_1322(_available_bytes: usize) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::CommandBeyondPayload { available_bytes: _available_bytes } }
fn keep_1323(_size_bytes: usize) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::TrailingBytes { size_bytes: _size_bytes } }
fn keep_1324(a: raft_net::peer::DecodeError) { match a { raft_net::peer::DecodeError::Kind { .. } => (), raft_net::peer::DecodeError::UnknownGroup { .. } => (), raft_net::peer::DecodeError::Header { .. } => (), raft_net::peer::DecodeError::TooManyEntries => (), raft_net::peer::DecodeError::TooManyMembers => (), raft_net::peer::DecodeError::TrailingHeaderBytes { .. } => (), raft_net::peer::DecodeError::NodeIdZero => (), raft_net::peer::DecodeError::MemberTwice { .. } => (), raft_net::peer::DecodeError::NobodyVotes { .. } => (), raft_net::peer::DecodeError::ImpossibleTerm { .. } => (), raft_net::peer::DecodeError::ImpossibleIndex { .. } => (), raft_net::peer::DecodeError::ImpossibleOffset { .. } => (), raft_net::peer::DecodeError::ImpossibleStamp { .. } => (), raft_net::peer::DecodeError::EntryBeyondTerm { .. } => (), raft_net::peer::DecodeError::TermGoesBack { .. } => (), raft_net::peer::DecodeError::StampGoesBack { .. } => (), raft_net::peer::DecodeError::CommandBeyondPayload { .. } => (), raft_net::peer::DecodeError::TrailingBytes { .. } => (), _ => () } }
fn keep_1325(a0: &raft_net::Frame) -> Result<raft_core::Message, raft_net::peer::DecodeError> { raft_net::peer::decode(a0) }
fn keep_1326(a0: &raft_core::Message) -> raft_net::Frame { raft_net::peer::encode(a0) }
const fn keep_1327(a0: &raft_core::Message) -> raft_net::LinkKind { raft_net::peer::link_of(a0) }
const _: std::time::Duration = raft_net::peer::SHORTEST_SILENCE_LIMIT;
const _: std::time::Duration = raft_net::peer::WRITE_TIMEOUT;
fn keep_1330(a0: raft_net::peer::LinkConfig) -> raft_net::peer::LinkSender { raft_net::peer::open_link(a0) }
fn keep_1331(a0: raft_net::peer::LinkConfig, a1: raft_net::peer::LinkAnnouncements) -> raft_net::peer::LinkSender { raft_net::peer::open_link_announcing(a0, a1) }
fn keep_1332(a0: Option<std::sync::Arc<(dyn raft_net::Encryption)>>, a1: raft_net::peer::LinkConfig, a2: raft_net::peer::LinkAnnouncements, a3: raft_net::peer::LinkOptions) -> raft_net::peer::LinkSender { raft_net::peer::open_link_through(a0, a1, a2, a3) }
fn keep_1333(a0: raft_net::peer::LinkConfig, a1: raft_net::peer::LinkAnnouncements, a2: raft_net::peer::LinkOptions) -> raft_net::peer::LinkSender { raft_net::peer::open_link_with(a0, a1, a2) }
fn keep_1334(a0: &raft_net::peer::LinkSender) -> () { raft_net::peer::LinkSender::hurry(a0) }
fn keep_1335(a0: &raft_net::peer::LinkSender) -> () { raft_net::peer::LinkSender::reconnect_now(a0) }
fn keep_1336(a0: &raft_net::peer::LinkSender) -> raft_net::Announcement { raft_net::peer::LinkSender::announced(a0) }
fn keep_1337(a0: &raft_net::peer::LinkSender) -> bool { raft_net::peer::LinkSender::is_up(a0) }
fn keep_1338(a0: &raft_net::peer::LinkSender) -> (usize, usize, ) { raft_net::peer::LinkSender::queued(a0) }
fn keep_1339(a0: &raft_net::peer::LinkSender, a1: raft_net::Frame) -> Result<(), raft_net::peer::SendError> { raft_net::peer::LinkSender::try_send(a0, a1) }
fn keep_1340(a0: &raft_net::peer::LinkSender, a1: raft_net::peer::Recipient, a2: raft_net::Frame) -> Result<(), raft_net::peer::SendError> { raft_net::peer::LinkSender::try_send_to(a0, a1, a2) }
const _: usize = raft_net::peer::MAX_QUEUED_BYTES;
const _: usize = raft_net::peer::MAX_QUEUED_FRAMES;
fn keep_1343(_disk: u128, _incarnation: u64) -> raft_net::peer::Recipient { raft_net::peer::Recipient { disk: _disk, incarnation: _incarnation } }
fn keep_1344(a: raft_net::peer::SendError) { match a { raft_net::peer::SendError::NotConnected => (), raft_net::peer::SendError::Full => () } }
const fn keep_1345(a0: std::time::Duration, a1: std::time::Duration, a2: u32) -> raft_net::Backoff { raft_net::Backoff::new(a0, a1, a2) }
fn keep_1346(a0: &mut raft_net::Backoff, a1: u64) -> std::time::Duration { raft_net::Backoff::pause(a0, a1) }
fn keep_1347(a0: (impl Into<String>)) -> raft_net::Dialer { raft_net::Dialer::new(a0) }
fn keep_1348(a0: (impl Into<String>), a1: raft_net::Lookup) -> raft_net::Dialer { raft_net::Dialer::with_lookup(a0, a1) }
fn keep_1349(a0: raft_net::Dialer, a1: raft_net::InProcess) -> raft_net::Dialer { raft_net::Dialer::in_process(a0, a1) }
fn keep_1350(a0: &raft_net::Dialer) -> bool { raft_net::Dialer::is_direct(a0) }
fn keep_1351<'this>(a0: &'this raft_net::Dialer) -> &'this str { raft_net::Dialer::address(a0) }
fn keep_1352(a0: &raft_net::Dialer) -> bool { raft_net::Dialer::is_resolved(a0) }
fn keep_1353(a0: &raft_net::Dialer, a1: &raft_net::Hello, a2: std::time::Duration, a3: usize) -> impl Future<Output = Result<(raft_net::Connection, raft_net::Welcome, ), raft_net::ConnectError>> + Send { raft_net::Dialer::connect(a0, a1, a2, a3) }
fn keep_1354(a0: &raft_net::Dialer, a1: &raft_net::Hello, a2: &raft_net::Announcement, a3: std::time::Duration, a4: usize) -> impl Future<Output = Result<(raft_net::Connection, raft_net::Welcome, raft_net::Announcement, ), raft_net::ConnectError>> + Send { raft_net::Dialer::connect_announcing(a0, a1, a2, a3, a4) }
fn keep_1355(a0: &raft_net::Dialer, a1: Option<&(dyn raft_net::Encryption)>, a2: &raft_net::Hello, a3: &raft_net::Announcement, a4: std::time::Duration, a5: usize) -> impl Future<Output = Result<(raft_net::StreamConnection, raft_net::Welcome, raft_net::Announcement, ), raft_net::ConnectError>> + Send { raft_net::Dialer::open(a0, a1, a2, a3, a4, a5) }
fn keep_1356(a0: &str, a1: &raft_net::Hello, a2: std::time::Duration, a3: usize) -> impl Future<Output = Result<(raft_net::Connection, raft_net::Welcome, ), raft_net::ConnectError>> + Send { raft_net::connect(a0, a1, a2, a3) }
fn keep_1357(a0: &str, a1: &raft_net::Hello, a2: &raft_net::Announcement, a3: std::time::Duration, a4: usize) -> impl Future<Output = Result<(raft_net::Connection, raft_net::Welcome, raft_net::Announcement, ), raft_net::ConnectError>> + Send { raft_net::connect_announcing(a0, a1, a2, a3, a4) }
fn keep_1358(a0: &str) -> Option<&str> { raft_net::host_of(a0) }
fn keep_1359(_kind: raft_net::FrameKind, _group: u32, _header: bytes::Bytes, _payload: bytes::Bytes) -> raft_net::Frame { raft_net::Frame { kind: _kind, group: _group, header: _header, payload: _payload } }
fn keep_1360(a0: raft_net::FrameKind, a1: &(impl serde::Serialize), a2: bytes::Bytes) -> raft_net::Frame { raft_net::Frame::new(a0, a1, a2) }
fn keep_1361(a0: &raft_net::Frame) -> usize { raft_net::Frame::size_bytes(a0) }
fn keep_1362(a0: &raft_net::Frame, a1: &mut bytes::BytesMut, a2: usize) -> Result<(), raft_net::FrameError> { raft_net::Frame::encode(a0, a1, a2) }
fn keep_1363(a0: &mut bytes::BytesMut, a1: usize) -> Result<Option<raft_net::Frame>, raft_net::FrameError> { raft_net::Frame::decode(a0, a1) }
const fn keep_1364(a0: usize) -> raft_net::FrameCodec { raft_net::FrameCodec::new(a0) }
fn keep_1365(_size_bytes: u64, _limit_bytes: usize) -> raft_net::FrameError { raft_net::FrameError::TooLarge { size_bytes: _size_bytes, limit_bytes: _limit_bytes } }
fn keep_1366(_header_bytes: u32, _body_bytes: u32) -> raft_net::FrameError { raft_net::FrameError::HeaderBeyondBody { header_bytes: _header_bytes, body_bytes: _body_bytes } }
fn keep_1367(_0: u8) -> raft_net::FrameError { raft_net::FrameError::UnknownKind { 0: _0 } }
fn keep_1368(_found: u32, _computed: u32) -> raft_net::FrameError { raft_net::FrameError::Checksum { found: _found, computed: _computed } }
fn keep_1369(_0: std::io::Error) -> raft_net::FrameError { raft_net::FrameError::Io { 0: _0 } }
fn keep_1370(a: raft_net::FrameError) { match a { raft_net::FrameError::TooLarge { .. } => (), raft_net::FrameError::HeaderBeyondBody { .. } => (), raft_net::FrameError::Reserved => (), raft_net::FrameError::UnknownKind { .. } => (), raft_net::FrameError::Checksum { .. } => (), raft_net::FrameError::Io { .. } => (), _ => () } }
fn keep_1371(a: raft_net::FrameKind) { match a { raft_net::FrameKind::Hello => (), raft_net::FrameKind::Welcome => (), raft_net::FrameKind::Refused => (), raft_net::FrameKind::Request => (), raft_net::FrameKind::Response => (), raft_net::FrameKind::Push => (), raft_net::FrameKind::Raft => (), raft_net::FrameKind::Node => () } }
const _: usize = raft_net::PREFIX_BYTES;
fn keep_1373(_0: std::time::Duration) -> raft_net::AcceptError { raft_net::AcceptError::Timeout { 0: _0 } }
fn keep_1374(_0: raft_net::HandshakeRefusal) -> raft_net::AcceptError { raft_net::AcceptError::Refused { 0: _0 } }
fn keep_1375(_0: raft_net::HandshakeError) -> raft_net::AcceptError { raft_net::AcceptError::Protocol { 0: _0 } }
fn keep_1376(a: raft_net::AcceptError) { match a { raft_net::AcceptError::Timeout { .. } => (), raft_net::AcceptError::Refused { .. } => (), raft_net::AcceptError::Protocol { .. } => (), _ => () } }
fn keep_1377(_handshake_timeout: std::time::Duration, _max_frame_bytes: usize) -> raft_net::AcceptLimits { raft_net::AcceptLimits { handshake_timeout: _handshake_timeout, max_frame_bytes: _max_frame_bytes } }
fn keep_1378(a: Box<raft_net::Announcement>) -> u32 { a.feature_level }
fn keep_1379(a: Box<raft_net::Announcement>) -> Option<u128> { a.to_disk }
fn keep_1380(a: Box<raft_net::Announcement>) -> Option<u32> { a.raise_to }
fn keep_1381(a: Box<raft_net::Announcement>) -> bool { a.accepts_plaintext }
fn keep_1382(a: Box<raft_net::Announcement>) -> Option<u8> { a.leader_priority }
const fn keep_1383(a0: u32) -> raft_net::Announcement { raft_net::Announcement::of_level(a0) }
const fn keep_1384(a0: raft_net::Announcement, a1: Option<u128>) -> raft_net::Announcement { raft_net::Announcement::with_to_disk(a0, a1) }
const fn keep_1385(a0: raft_net::Announcement, a1: Option<u32>) -> raft_net::Announcement { raft_net::Announcement::with_raise_to(a0, a1) }
fn keep_1386(_address: String, _source: std::io::Error) -> raft_net::ConnectError { raft_net::ConnectError::Unreachable { address: _address, source: _source } }
fn keep_1387(_address: String, _timeout: std::time::Duration) -> raft_net::ConnectError { raft_net::ConnectError::Timeout { address: _address, timeout: _timeout } }
fn keep_1388(_address: String, _timeout: std::time::Duration) -> raft_net::ConnectError { raft_net::ConnectError::Unresolved { address: _address, timeout: _timeout } }
fn keep_1389(_address: String, _refusal: raft_net::HandshakeRefusal) -> raft_net::ConnectError { raft_net::ConnectError::Refused { address: _address, refusal: _refusal } }
fn keep_1390(_address: String, _source: raft_net::HandshakeError) -> raft_net::ConnectError { raft_net::ConnectError::Protocol { address: _address, source: _source } }
fn keep_1391(_address: String, _source: std::io::Error) -> raft_net::ConnectError { raft_net::ConnectError::Encryption { address: _address, source: _source } }
fn keep_1392(a: raft_net::ConnectError) { match a { raft_net::ConnectError::Unreachable { .. } => (), raft_net::ConnectError::Timeout { .. } => (), raft_net::ConnectError::Unresolved { .. } => (), raft_net::ConnectError::Refused { .. } => (), raft_net::ConnectError::Protocol { .. } => (), raft_net::ConnectError::Encryption { .. } => (), _ => () } }
fn keep_1393(a0: &raft_net::ConnectError) -> bool { raft_net::ConnectError::is_nobody_there(a0) }
fn keep_1394(a0: &raft_net::ConnectError) -> bool { raft_net::ConnectError::is_connection_refused(a0) }
fn keep_1395(a: Box<raft_net::Connection>) -> Box<tokio_util::codec::Framed<tokio::net::TcpStream, raft_net::FrameCodec>> { a }
fn keep_1396(_0: raft_net::OtherProtocol) -> raft_net::HandshakeError { raft_net::HandshakeError::Magic { 0: _0 } }
fn keep_1397(_0: raft_net::FrameError) -> raft_net::HandshakeError { raft_net::HandshakeError::Frame { 0: _0 } }
fn keep_1398(_0: raft_net::FrameKind) -> raft_net::HandshakeError { raft_net::HandshakeError::UnexpectedKind { 0: _0 } }
fn keep_1399(_0: postcard::Error) -> raft_net::HandshakeError { raft_net::HandshakeError::Malformed { 0: _0 } }
fn keep_1400(_0: u16) -> raft_net::HandshakeError { raft_net::HandshakeError::VersionNotOffered { 0: _0 } }
fn keep_1401(_0: std::io::Error) -> raft_net::HandshakeError { raft_net::HandshakeError::Io { 0: _0 } }
fn keep_1402(a: raft_net::HandshakeError) { match a { raft_net::HandshakeError::Magic { .. } => (), raft_net::HandshakeError::Frame { .. } => (), raft_net::HandshakeError::UnexpectedKind { .. } => (), raft_net::HandshakeError::Malformed { .. } => (), raft_net::HandshakeError::UnknownRefusal => (), raft_net::HandshakeError::VersionNotOffered { .. } => (), raft_net::HandshakeError::Closed => (), raft_net::HandshakeError::Io { .. } => (), _ => () } }
fn keep_1403(_ours: raft_net::VersionRange, _theirs: raft_net::VersionRange) -> raft_net::HandshakeRefusal { raft_net::HandshakeRefusal::VersionUnsupported { ours: _ours, theirs: _theirs } }
fn keep_1404(_ours: u128, _theirs: u128) -> raft_net::HandshakeRefusal { raft_net::HandshakeRefusal::WrongCluster { ours: _ours, theirs: _theirs } }
fn keep_1405(_wanted: u64, _here: u64) -> raft_net::HandshakeRefusal { raft_net::HandshakeRefusal::WrongNode { wanted: _wanted, here: _here } }
fn keep_1406(_id: u64) -> raft_net::HandshakeRefusal { raft_net::HandshakeRefusal::UnknownPeer { id: _id } }
fn keep_1407(_id: u64) -> raft_net::HandshakeRefusal { raft_net::HandshakeRefusal::ForeignDisk { id: _id } }
fn keep_1408(_limit: u64) -> raft_net::HandshakeRefusal { raft_net::HandshakeRefusal::TooManyConnections { limit: _limit } }
fn keep_1409(_id: u64, _supported: u32, _level: u32) -> raft_net::HandshakeRefusal { raft_net::HandshakeRefusal::BelowFeatureLevel { id: _id, supported: _supported, level: _level } }
fn keep_1410(a: raft_net::HandshakeRefusal) { match a { raft_net::HandshakeRefusal::VersionUnsupported { .. } => (), raft_net::HandshakeRefusal::WrongCluster { .. } => (), raft_net::HandshakeRefusal::WrongNode { .. } => (), raft_net::HandshakeRefusal::UnknownPeer { .. } => (), raft_net::HandshakeRefusal::ForeignDisk { .. } => (), raft_net::HandshakeRefusal::TooManyConnections { .. } => (), raft_net::HandshakeRefusal::PeersNotServedHere => (), raft_net::HandshakeRefusal::ClientsNotServedHere => (), raft_net::HandshakeRefusal::NotOurProtocol => (), raft_net::HandshakeRefusal::BelowFeatureLevel { .. } => (), raft_net::HandshakeRefusal::TlsRequired => (), raft_net::HandshakeRefusal::CertificateRequired => (), raft_net::HandshakeRefusal::PeerCertificateRequired => (), raft_net::HandshakeRefusal::Starting => (), _ => () } }
fn keep_1411(_versions: raft_net::VersionRange, _cluster: Option<u128>, _role: raft_net::Role) -> raft_net::Hello { raft_net::Hello { versions: _versions, cluster: _cluster, role: _role } }
fn keep_1412(a: raft_net::LinkKind) { match a { raft_net::LinkKind::Control => (), raft_net::LinkKind::Bulk => () } }
const _: [u8; 8] = raft_net::MAGIC;
fn keep_1414(a: raft_net::OtherProtocol) { match a { raft_net::OtherProtocol::Http => (), raft_net::OtherProtocol::Tls => (), raft_net::OtherProtocol::Unknown => () } }
const _: raft_net::VersionRange = raft_net::PROTOCOL_VERSIONS;
fn keep_1416(_link: raft_net::LinkKind, _id: u64, _to: u64, _disk: u128, _incarnation: u64, _client_address: String) -> raft_net::PeerHello { raft_net::PeerHello { link: _link, id: _id, to: _to, disk: _disk, incarnation: _incarnation, client_address: _client_address } }
fn keep_1417(_0: raft_net::PeerHello) -> raft_net::Role { raft_net::Role::Peer { 0: _0 } }
fn keep_1418(a: raft_net::Role) { match a { raft_net::Role::Client => (), raft_net::Role::Peer { .. } => (), raft_net::Role::Inquiry => () } }
fn keep_1419(a: Box<raft_net::StreamConnection>) -> Box<tokio_util::codec::Framed<raft_net::Stream, raft_net::FrameCodec>> { a }
fn keep_1420(_min: u16, _max: u16) -> raft_net::VersionRange { raft_net::VersionRange { min: _min, max: _max } }
fn keep_1421(a0: raft_net::VersionRange, a1: raft_net::VersionRange) -> Option<u16> { raft_net::VersionRange::newest_common(a0, a1) }
fn keep_1422(_version: u16, _cluster: Option<u128>, _id: u64, _disk: u128, _incarnation: u64, _client_address: String, _cluster_time_ns: u64, _leader: Option<(u64, String, )>) -> raft_net::Welcome { raft_net::Welcome { version: _version, cluster: _cluster, id: _id, disk: _disk, incarnation: _incarnation, client_address: _client_address, cluster_time_ns: _cluster_time_ns, leader: _leader } }
fn keep_1423(a0: tokio::net::TcpStream, a1: &raft_net::AcceptLimits, a2: (impl FnOnce(&raft_net::Hello) -> Result<raft_net::Welcome, raft_net::HandshakeRefusal>)) -> impl Future<Output = Result<(raft_net::Connection, raft_net::Hello, ), raft_net::AcceptError>> { raft_net::accept(a0, a1, a2) }
fn keep_1424(a0: tokio::net::TcpStream, a1: &raft_net::AcceptLimits, a2: (impl FnOnce(&raft_net::Hello, &raft_net::Announcement) -> Result<(raft_net::Welcome, raft_net::Announcement, ), raft_net::HandshakeRefusal>)) -> impl Future<Output = Result<(raft_net::Connection, raft_net::Hello, raft_net::Announcement, ), raft_net::AcceptError>> { raft_net::accept_announcing(a0, a1, a2) }
fn keep_1425<S: tokio::io::AsyncRead + tokio::io::AsyncWrite + Unpin>(a0: S, a1: &raft_net::AcceptLimits, a2: (impl FnOnce(&raft_net::Hello, &raft_net::Announcement) -> Result<(raft_net::Welcome, raft_net::Announcement, ), raft_net::HandshakeRefusal>)) -> impl Future<Output = Result<(tokio_util::codec::Framed<S, raft_net::FrameCodec>, raft_net::Hello, raft_net::Announcement, ), raft_net::AcceptError>> { raft_net::accept_stream(a0, a1, a2) }
fn keep_1426(a0: (impl Fn(raft_net::Stream) + Send + Sync + 'static)) -> raft_net::InProcess { raft_net::InProcess::new(a0) }
fn keep_1427(a: Box<raft_net::Lookup>) -> Box<std::sync::Arc<(dyn Fn(String) -> std::pin::Pin<Box<(dyn std::future::Future<Output = std::io::Result<Vec<std::net::SocketAddr>>> + Send)>> + Send + Sync)>> { a }
fn keep_1428(a0: &tokio::net::TcpStream) -> Option<u64> { raft_net::acknowledged_bytes(a0) }
fn keep_1429(a0: &tokio::net::TcpStream) -> Option<std::time::Duration> { raft_net::unacknowledged_for(a0) }
fn keep_1430(a0: &mut tokio::net::tcp::OwnedWriteHalf, a1: &[u8], a2: std::time::Duration) -> impl Future<Output = std::io::Result<()>> + Send { raft_net::write_out(a0, a1, a2) }
fn keep_1431(a0: &str) -> impl Future<Output = std::io::Result<Vec<std::net::SocketAddr>>> + Send { raft_net::resolve(a0) }
fn keep_1432() -> std::io::Result<()> { raft_net::start_resolver() }
const _: i32 = raft_net::BACKLOG;
fn keep_1434(a0: &tokio::net::TcpStream) -> std::io::Result<()> { raft_net::allow_slow_reader(a0) }
fn keep_1435(a0: &str) -> std::io::Result<std::net::TcpListener> { raft_net::listen(a0) }
fn keep_1436(a: Box<raft_net::Encrypting>) -> Box<std::pin::Pin<Box<(dyn std::future::Future<Output = std::io::Result<raft_net::Stream>> + Send)>>> { a }
fn keep_1437<This: raft_net::Encryption>(a0: &This, a1: raft_net::Stream, a2: &str) -> raft_net::Encrypting { <This as raft_net::Encryption>::connect(a0, a1, a2) }
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> raft_net::Encryption for Mine<Base> where Self: std::fmt::Debug + Send + Sync { fn connect<>(self: &Self, a1: raft_net::Stream, a2: &str) -> raft_net::Encrypting { panic!() } } };
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> raft_net::Encryption for Mine<Base> where Self: std::fmt::Debug + Send + Sync { fn connect<>(self: &Self, a1: raft_net::Stream, a2: &str) -> raft_net::Encrypting { panic!() } } };
fn keep_1440(a0: &raft_net::Socket) -> Option<std::net::SocketAddr> { raft_net::Socket::peer_address(a0) }
fn keep_1441(a0: &raft_net::Socket) -> u64 { raft_net::Socket::written_bytes(a0) }
fn keep_1442(a0: &raft_net::Socket) -> Option<u64> { raft_net::Socket::acknowledged_bytes(a0) }
fn keep_1443(a0: &raft_net::Socket) -> Option<std::time::Duration> { raft_net::Socket::unacknowledged_for(a0) }
fn keep_1444(a0: &raft_net::Socket) -> bool { raft_net::Socket::has_peer_closed(a0) }
fn keep_1445(a0: &raft_net::Socket) -> std::io::Result<()> { raft_net::Socket::allow_slow_reader(a0) }
fn keep_1446(a0: &raft_net::Socket) -> std::io::Result<()> { raft_net::Socket::move_to_current_runtime(a0) }
fn keep_1447(a0: &raft_net::Socket) -> () { raft_net::Socket::close(a0) }
fn keep_1448(a0: tokio::net::TcpStream) -> std::io::Result<raft_net::Stream> { raft_net::Stream::tcp(a0) }
fn keep_1449(a0: (impl tokio::io::AsyncRead + tokio::io::AsyncWrite + Send + Sync + Unpin + 'static), a1: raft_net::Socket) -> raft_net::Stream { raft_net::Stream::new(a0, a1) }
const fn keep_1450<'this>(a0: &'this raft_net::Stream) -> &'this raft_net::Socket { raft_net::Stream::socket(a0) }
fn keep_1451<'this>(a0: &'this mut raft_net::Stream, a1: usize) -> impl Future<Output = std::io::Result<&'this [u8]>> + Send { raft_net::Stream::peek(a0, a1) }
fn keep_1452(a0: raft_net::Stream) -> (tokio::io::ReadHalf<raft_net::Stream>, raft_net::Writer, ) { raft_net::Stream::split(a0) }
fn keep_1453(a0: &mut raft_net::Writer, a1: &[u8], a2: std::time::Duration) -> impl Future<Output = std::io::Result<()>> + Send { raft_net::Writer::write_out(a0, a1, a2) }
fn keep_1454(a0: &std::path::Path) -> std::io::Result<std::os::unix::net::UnixListener> { raft_net::listen_privately(a0) }
fn keep_1455(a0: &str) -> Option<&std::path::Path> { raft_net::socket_path(a0) }
fn keep_1456(a: raft_net::AcceptError) -> impl From<raft_net::HandshakeError> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1457(a: raft_net::AcceptLimits) -> impl Clone + Copy + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1458(a: raft_net::Announcement) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1459(a: raft_net::Backoff) -> impl Clone + Copy + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1460(a: raft_net::ConnectError) -> impl Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1461(a: raft_net::Dialer) -> impl Send + Sync + Unpin + std::fmt::Debug { a }
fn keep_1462(a: raft_net::Frame) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1463(a: raft_net::FrameCodec) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe + tokio_util::codec::Decoder<Item = raft_net::Frame, Error = raft_net::FrameError> + tokio_util::codec::Encoder<raft_net::Frame, Error = raft_net::FrameError> { a }
fn keep_1464(a: raft_net::FrameError) -> impl From<std::io::Error> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1465(a: raft_net::FrameKind) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1466(a: raft_net::HandshakeError) -> impl From<postcard::Error> + From<raft_net::FrameError> + From<std::io::Error> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1467(a: raft_net::HandshakeRefusal) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1468<'de>(a: raft_net::HandshakeRefusal) -> impl serde::Deserialize<'de> { a }
fn keep_1469(a: raft_net::Hello) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1470<'de>(a: raft_net::Hello) -> impl serde::Deserialize<'de> { a }
fn keep_1471(a: raft_net::InProcess) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1472(a: raft_net::LinkKind) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1473<'de>(a: raft_net::LinkKind) -> impl serde::Deserialize<'de> { a }
fn keep_1474(a: raft_net::OtherProtocol) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1475(a: raft_net::PeerHello) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1476<'de>(a: raft_net::PeerHello) -> impl serde::Deserialize<'de> { a }
fn keep_1477(a: raft_net::Role) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1478<'de>(a: raft_net::Role) -> impl serde::Deserialize<'de> { a }
fn keep_1479(a: raft_net::Socket) -> impl Clone + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1480(a: raft_net::Stream) -> impl Send + Sync + Unpin + std::fmt::Debug + tokio::io::AsyncRead + tokio::io::AsyncWrite { a }
fn keep_1481(a: raft_net::VersionRange) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1482<'de>(a: raft_net::VersionRange) -> impl serde::Deserialize<'de> { a }
fn keep_1483(a: raft_net::Welcome) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1484<'de>(a: raft_net::Welcome) -> impl serde::Deserialize<'de> { a }
fn keep_1485(a: raft_net::Writer) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1486(a: raft_net::peer::DecodeError) -> impl Eq + From<postcard::Error> + From<raft_core::NoVoters> + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1487(a: raft_net::peer::LinkAnnouncements) -> impl Default + Send + Sync + Unpin { a }
fn keep_1488(a: raft_net::peer::LinkConfig) -> impl Send + Sync + Unpin { a }
fn keep_1489(a: raft_net::peer::LinkEvent) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1490(a: raft_net::peer::LinkOptions) -> impl Clone + Copy + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1491(a: raft_net::peer::LinkSender) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1492(a: raft_net::peer::Recipient) -> impl Clone + Copy + Default + Eq + From<&'static raft_net::Welcome> + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1493(a: raft_net::peer::SendError) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// raft_node
fn keep_1494(a: Box<raft_node::metrics::Metrics>) -> raft_node::metrics::Histogram { a.fsync }
fn keep_1495(a: Box<raft_node::metrics::Metrics>) -> raft_node::metrics::Histogram { a.apply }
fn keep_1496(a: Box<raft_node::metrics::Metrics>) -> u64 { a.leader_changes }
fn keep_1497(a: Box<raft_node::metrics::Metrics>) -> u64 { a.late_heartbeats }
fn keep_1498(a: Box<raft_node::metrics::Metrics>) -> std::time::Duration { a.disk_wait }
fn keep_1499(a: Box<raft_node::metrics::Metrics>) -> u64 { a.lag_entries }
fn keep_1500(a: Box<raft_node::metrics::Metrics>) -> bool { a.has_applied_current_term }
fn keep_1501(a: Box<raft_node::metrics::Metrics>) -> std::collections::BTreeMap<raft_core::NodeId, raft_node::metrics::PeerMetrics> { a.peers }
fn keep_1502(a: Box<raft_node::metrics::Metrics>) -> Vec<raft_node::metrics::Limit> { a.limits }
fn keep_1503(a: Box<raft_node::metrics::PeerMetrics>) -> bool { a.is_connected }
fn keep_1504(a: Box<raft_node::metrics::PeerMetrics>) -> raft_node::metrics::Histogram { a.round_trip }
fn keep_1505(a: Box<raft_node::metrics::PeerMetrics>) -> u64 { a.sent_bytes }
fn keep_1506(a: Box<raft_node::metrics::PeerMetrics>) -> u64 { a.received_bytes }
fn keep_1507(a: Box<raft_node::metrics::PeerMetrics>) -> u64 { a.send_failures }
fn keep_1508(a: Box<raft_node::metrics::PeerMetrics>) -> Option<u64> { a.lag_entries }
fn keep_1509(a: Box<raft_node::metrics::Limit>) -> &'static str { a.name }
fn keep_1510(a: Box<raft_node::metrics::Limit>) -> f64 { a.bound }
fn keep_1511(a: Box<raft_node::metrics::Limit>) -> Option<f64> { a.used }
fn keep_1512(a0: &'static str, a1: (impl std::convert::TryInto<u64>)) -> raft_node::metrics::Limit { raft_node::metrics::Limit::new(a0, a1) }
const fn keep_1513(a0: &'static str, a1: std::time::Duration) -> raft_node::metrics::Limit { raft_node::metrics::Limit::of_time(a0, a1) }
fn keep_1514(a0: raft_node::metrics::Limit, a1: (impl std::convert::TryInto<u64>)) -> raft_node::metrics::Limit { raft_node::metrics::Limit::with_use(a0, a1) }
fn keep_1515(a0: &mut raft_node::metrics::Histogram, a1: std::time::Duration) -> () { raft_node::metrics::Histogram::record(a0, a1) }
fn keep_1516(a0: &raft_node::metrics::Histogram) -> u64 { raft_node::metrics::Histogram::count(a0) }
const fn keep_1517(a0: &raft_node::metrics::Histogram) -> std::time::Duration { raft_node::metrics::Histogram::sum(a0) }
fn keep_1518(a0: &raft_node::metrics::Histogram) -> (impl Iterator<Item = (Option<std::time::Duration>, u64, )>) { raft_node::metrics::Histogram::buckets(a0) }
fn keep_1519(_0: u64) -> raft_node::ConnectionId { raft_node::ConnectionId { 0: _0 } }
fn keep_1520(_clients: bool, _peers: bool) -> raft_node::Serves { raft_node::Serves { clients: _clients, peers: _peers } }
fn keep_1521(_0: bytes::Bytes) -> raft_node::Answer { raft_node::Answer::Applied { 0: _0 } }
fn keep_1522(_0: raft_node::Leadership) -> raft_node::Answer { raft_node::Answer::Transferred { 0: _0 } }
fn keep_1523(_0: raft_node::Members) -> raft_node::Answer { raft_node::Answer::Members { 0: _0 } }
fn keep_1524(_0: raft_node::StateCopy) -> raft_node::Answer { raft_node::Answer::State { 0: _0 } }
fn keep_1525(_0: raft_node::Failure) -> raft_node::Answer { raft_node::Answer::Failed { 0: _0 } }
fn keep_1526(a: raft_node::Answer) { match a { raft_node::Answer::Applied { .. } => (), raft_node::Answer::ReadReady => (), raft_node::Answer::Transferred { .. } => (), raft_node::Answer::Members { .. } => (), raft_node::Answer::State { .. } => (), raft_node::Answer::Failed { .. } => () } }
fn keep_1527(_last: raft_core::LogPosition, _within: raft_storage::SnapshotPlace) -> raft_node::CopyCursor { raft_node::CopyCursor { last: _last, within: _within } }
fn keep_1528(_0: raft_core::ChangeRefusal) -> raft_node::Failure { raft_node::Failure::ChangeRefused { 0: _0 } }
fn keep_1529(_id: raft_core::NodeId) -> raft_node::Failure { raft_node::Failure::NotMet { id: _id } }
fn keep_1530(a: raft_node::Failure) { match a { raft_node::Failure::NoLeader => (), raft_node::Failure::NotLeader => (), raft_node::Failure::LeaderChanged => (), raft_node::Failure::Overwritten => (), raft_node::Failure::Timeout => (), raft_node::Failure::Overloaded => (), raft_node::Failure::TooLarge => (), raft_node::Failure::Stopping => (), raft_node::Failure::NotAVoter => (), raft_node::Failure::NobodyToSucceed => (), raft_node::Failure::TransferUnderWay => (), raft_node::Failure::SuccessorNotElected => (), raft_node::Failure::NoSpace => (), raft_node::Failure::ChangeRefused { .. } => (), raft_node::Failure::NotMet { .. } => (), raft_node::Failure::NotBegun => (), raft_node::Failure::CopyLost => () } }
const fn keep_1531(a0: raft_node::Failure) -> bool { raft_node::Failure::maybe_applied(a0) }
fn keep_1532(_leader: raft_core::NodeId, _term: raft_core::Term) -> raft_node::Leadership { raft_node::Leadership { leader: _leader, term: _term } }
const _: usize = raft_node::MAX_COMMAND_BYTES;
fn keep_1534(_voters: Vec<raft_core::NodeId>, _learners: Vec<raft_core::NodeId>) -> raft_node::Members { raft_node::Members { voters: _voters, learners: _learners } }
fn keep_1535(a0: &raft_core::Configuration) -> raft_node::Members { raft_node::Members::of(a0) }
fn keep_1536(_covers: raft_core::LogIndex) -> raft_node::StateCopy { raft_node::StateCopy::Pending { covers: _covers } }
fn keep_1537(_data: bytes::Bytes, _total_bytes: u64, _next: Option<raft_node::CopyCursor>) -> raft_node::StateCopy { raft_node::StateCopy::Piece { data: _data, total_bytes: _total_bytes, next: _next } }
fn keep_1538(a: raft_node::StateCopy) { match a { raft_node::StateCopy::Pending { .. } => (), raft_node::StateCopy::Piece { .. } => () } }
fn keep_1539(a: Box<raft_node::Caller>) -> Option<std::net::SocketAddr> { a.address }
fn keep_1540(a: Box<raft_node::Caller>) -> bool { a.is_encrypted }
fn keep_1541(a: Box<raft_node::Caller>) -> Option<String> { a.user }
const fn keep_1542(a0: std::net::SocketAddr) -> raft_node::Caller { raft_node::Caller::at(a0) }
fn keep_1543(a0: &raft_node::Caller) -> bool { raft_node::Caller::is_confidential(a0) }
fn keep_1544(_max_clients: usize, _max_requests_in_flight: usize, _max_client_frame_bytes: usize, _max_unread_reply_bytes: usize, _handshake_timeout: std::time::Duration) -> raft_node::Limits { raft_node::Limits { max_clients: _max_clients, max_requests_in_flight: _max_requests_in_flight, max_client_frame_bytes: _max_client_frame_bytes, max_unread_reply_bytes: _max_unread_reply_bytes, handshake_timeout: _handshake_timeout } }
fn keep_1545(_id: raft_core::NodeId, _data_dir: std::path::PathBuf, _listen: String, _peer_listen: Option<String>, _advertise: Option<String>, _advertise_peer: Option<String>, _cluster: std::collections::BTreeMap<raft_core::NodeId, String>, _join: Vec<String>, _dial: std::collections::BTreeMap<raft_core::NodeId, String>, _election_timeout_min: std::time::Duration, _election_timeout_max: std::time::Duration, _heartbeat_interval: std::time::Duration, _segment_size_bytes: u64, _state_check_interval: std::time::Duration, _scrub_interval: std::time::Duration, _snapshot_threshold_bytes: u64, _max_uncommitted_bytes: usize, _max_unsynced_bytes: usize, _max_log_bytes: usize, _log_tail_bytes: usize, _snapshot_chunk_bytes: usize, _snapshot_bytes_per_second: u64, _read_lease: Option<std::time::Duration>, _limits: raft_node::Limits) -> raft_node::NodeConfig { raft_node::NodeConfig { id: _id, data_dir: _data_dir, listen: _listen, peer_listen: _peer_listen, advertise: _advertise, advertise_peer: _advertise_peer, cluster: _cluster, join: _join, dial: _dial, election_timeout_min: _election_timeout_min, election_timeout_max: _election_timeout_max, heartbeat_interval: _heartbeat_interval, segment_size_bytes: _segment_size_bytes, state_check_interval: _state_check_interval, scrub_interval: _scrub_interval, snapshot_threshold_bytes: _snapshot_threshold_bytes, max_uncommitted_bytes: _max_uncommitted_bytes, max_unsynced_bytes: _max_unsynced_bytes, max_log_bytes: _max_log_bytes, log_tail_bytes: _log_tail_bytes, snapshot_chunk_bytes: _snapshot_chunk_bytes, snapshot_bytes_per_second: _snapshot_bytes_per_second, read_lease: _read_lease, limits: _limits } }
fn keep_1546(a0: (impl Into<std::path::PathBuf>)) -> raft_node::NodeConfig { raft_node::NodeConfig::alone(a0) }
fn keep_1547(a0: raft_core::NodeId, a1: (impl Into<std::path::PathBuf>), a2: (impl Into<String>)) -> raft_node::NodeConfig { raft_node::NodeConfig::new(a0, a1, a2) }
fn keep_1548(_elections_started: u64, _elections_won: u64, _step_downs: u64, _transfers_begun: u64, _commands_proposed: u64, _batches_proposed: u64, _proposals_refused: u64, _proposals_forwarded: u64, _commands_applied: u64, _reads: u64, _read_batches: u64, _local_reads: u64, _lease_reads: u64, _snapshots_taken: u64, _snapshots_installed: u64, _states_compared: u64, _quarantines: u64, _messages_sent: u64, _messages_received: u64, _misbehaviours: u64, _writes_issued: u64, _writes_confirmed: u64) -> raft_node::Counters { raft_node::Counters { elections_started: _elections_started, elections_won: _elections_won, step_downs: _step_downs, transfers_begun: _transfers_begun, commands_proposed: _commands_proposed, batches_proposed: _batches_proposed, proposals_refused: _proposals_refused, proposals_forwarded: _proposals_forwarded, commands_applied: _commands_applied, reads: _reads, read_batches: _read_batches, local_reads: _local_reads, lease_reads: _lease_reads, snapshots_taken: _snapshots_taken, snapshots_installed: _snapshots_installed, states_compared: _states_compared, quarantines: _quarantines, messages_sent: _messages_sent, messages_received: _messages_received, misbehaviours: _misbehaviours, writes_issued: _writes_issued, writes_confirmed: _writes_confirmed } }
fn keep_1549(_0: raft_storage::WriteError) -> raft_node::NodeError { raft_node::NodeError::Disk { 0: _0 } }
fn keep_1550(_0: raft_node::RestoreFailure) -> raft_node::NodeError { raft_node::NodeError::Restore { 0: _0 } }
fn keep_1551(a: raft_node::NodeError) { match a { raft_node::NodeError::Disk { .. } => (), raft_node::NodeError::Restore { .. } => (), raft_node::NodeError::Panicked => (), _ => () } }
fn keep_1552(_0: raft_storage::SnapshotError) -> raft_node::RestoreFailure { raft_node::RestoreFailure::File { 0: _0 } }
fn keep_1553(_last: raft_core::LogPosition, _source: raft_node::RestoreError) -> raft_node::RestoreFailure { raft_node::RestoreFailure::Machine { last: _last, source: _source } }
fn keep_1554(a: raft_node::RestoreFailure) { match a { raft_node::RestoreFailure::File { .. } => (), raft_node::RestoreFailure::Machine { .. } => () } }
fn keep_1555(_0: raft_storage::OpenError) -> raft_node::StartError { raft_node::StartError::Storage { 0: _0 } }
fn keep_1556(_0: raft_core::StartError) -> raft_node::StartError { raft_node::StartError::Protocol { 0: _0 } }
fn keep_1557(_id: u64) -> raft_node::StartError { raft_node::StartError::NotInCluster { id: _id } }
fn keep_1558(_id: u64) -> raft_node::StartError { raft_node::StartError::PortUnknown { id: _id } }
fn keep_1559(_found: u32, _supported: u32) -> raft_node::StartError { raft_node::StartError::FeatureLevel { found: _found, supported: _supported } }
fn keep_1560(_0: raft_node::RestoreFailure) -> raft_node::StartError { raft_node::StartError::Restore { 0: _0 } }
fn keep_1561(_address: String, _source: std::io::Error) -> raft_node::StartError { raft_node::StartError::Listen { address: _address, source: _source } }
fn keep_1562(_what: &'static str, _source: std::io::Error) -> raft_node::StartError { raft_node::StartError::System { what: _what, source: _source } }
fn keep_1563(a: raft_node::StartError) { match a { raft_node::StartError::Storage { .. } => (), raft_node::StartError::Protocol { .. } => (), raft_node::StartError::NoCluster => (), raft_node::StartError::NotInCluster { .. } => (), raft_node::StartError::PortUnknown { .. } => (), raft_node::StartError::FormationLost => (), raft_node::StartError::FeatureLevel { .. } => (), raft_node::StartError::Restore { .. } => (), raft_node::StartError::Listen { .. } => (), raft_node::StartError::System { .. } => (), _ => () } }
fn keep_1564(_missing: Vec<raft_core::NodeId>) -> raft_node::NodeEvent { raft_node::NodeEvent::WaitsForMembers { missing: _missing } }
fn keep_1565(_cluster: raft_core::ClusterId) -> raft_node::NodeEvent { raft_node::NodeEvent::Formed { cluster: _cluster } }
fn keep_1566(_cluster: raft_core::ClusterId) -> raft_node::NodeEvent { raft_node::NodeEvent::AsksToJoin { cluster: _cluster } }
fn keep_1567(_by: raft_core::NodeId, _reason: String) -> raft_node::NodeEvent { raft_node::NodeEvent::NotAdmitted { by: _by, reason: _reason } }
fn keep_1568(_by: Option<String>) -> raft_node::NodeEvent { raft_node::NodeEvent::Displaced { by: _by } }
fn keep_1569(_listed: Vec<(raft_core::NodeId, String, )>, _configured: Vec<(raft_core::NodeId, String, )>) -> raft_node::NodeEvent { raft_node::NodeEvent::ListIgnored { listed: _listed, configured: _configured } }
fn keep_1570(_id: raft_core::NodeId, _from: String, _to: String) -> raft_node::NodeEvent { raft_node::NodeEvent::Moved { id: _id, from: _from, to: _to } }
fn keep_1571(_with: raft_core::NodeId, _reason: String) -> raft_node::NodeEvent { raft_node::NodeEvent::CannotForm { with: _with, reason: _reason } }
fn keep_1572(_term: raft_core::Term, _effect: raft_core::Effect) -> raft_node::NodeEvent { raft_node::NodeEvent::Protocol { term: _term, effect: _effect } }
fn keep_1573(_last: raft_core::LogPosition, _size_bytes: u64) -> raft_node::NodeEvent { raft_node::NodeEvent::SnapshotTaken { last: _last, size_bytes: _size_bytes } }
fn keep_1574(_reason: String) -> raft_node::NodeEvent { raft_node::NodeEvent::SnapshotNotTaken { reason: _reason } }
fn keep_1575(_last: raft_core::LogPosition, _reason: String) -> raft_node::NodeEvent { raft_node::NodeEvent::SnapshotNotReceived { last: _last, reason: _reason } }
fn keep_1576(_last: raft_core::LogPosition, _reason: String) -> raft_node::NodeEvent { raft_node::NodeEvent::SnapshotNotRead { last: _last, reason: _reason } }
fn keep_1577(_index: raft_core::LogIndex, _reason: String) -> raft_node::NodeEvent { raft_node::NodeEvent::LogNotRead { index: _index, reason: _reason } }
fn keep_1578(_index: raft_core::LogIndex) -> raft_node::NodeEvent { raft_node::NodeEvent::EntryUnreadable { index: _index } }
fn keep_1579(_damage: raft_storage::Corruption) -> raft_node::NodeEvent { raft_node::NodeEvent::DamageFound { damage: _damage } }
fn keep_1580(_damage: raft_storage::Corruption, _floor: Option<raft_core::LogPosition>) -> raft_node::NodeEvent { raft_node::NodeEvent::DamageMended { damage: _damage, floor: _floor } }
fn keep_1581(_last: raft_core::LogPosition, _reason: String) -> raft_node::NodeEvent { raft_node::NodeEvent::Unsound { last: _last, reason: _reason } }
fn keep_1582(_index: raft_core::LogIndex) -> raft_node::NodeEvent { raft_node::NodeEvent::Quarantined { index: _index } }
fn keep_1583(_last: raft_core::LogPosition) -> raft_node::NodeEvent { raft_node::NodeEvent::Healed { last: _last } }
fn keep_1584(_index: raft_core::LogIndex, _servers: Vec<raft_core::NodeId>) -> raft_node::NodeEvent { raft_node::NodeEvent::Diverged { index: _index, servers: _servers } }
fn keep_1585(_index: raft_core::LogIndex, _hashes: Vec<(raft_core::NodeId, u128, )>) -> raft_node::NodeEvent { raft_node::NodeEvent::StatesDiffer { index: _index, hashes: _hashes } }
fn keep_1586(_peer: raft_core::NodeId) -> raft_node::NodeEvent { raft_node::NodeEvent::ForeignDisk { peer: _peer } }
fn keep_1587(_peer: raft_core::NodeId, _supported: u32, _level: u32) -> raft_node::NodeEvent { raft_node::NodeEvent::BelowFeatureLevel { peer: _peer, supported: _supported, level: _level } }
fn keep_1588(_held_at: u32, _level: u32) -> raft_node::NodeEvent { raft_node::NodeEvent::HeldTooLate { held_at: _held_at, level: _level } }
fn keep_1589(_to: raft_core::NodeId) -> raft_node::NodeEvent { raft_node::NodeEvent::PrefersLeader { to: _to } }
fn keep_1590(a: raft_node::NodeEvent) { match a { raft_node::NodeEvent::WaitsForMembers { .. } => (), raft_node::NodeEvent::Formed { .. } => (), raft_node::NodeEvent::AsksToJoin { .. } => (), raft_node::NodeEvent::NotAdmitted { .. } => (), raft_node::NodeEvent::Removed => (), raft_node::NodeEvent::Displaced { .. } => (), raft_node::NodeEvent::ListIgnored { .. } => (), raft_node::NodeEvent::Moved { .. } => (), raft_node::NodeEvent::CannotForm { .. } => (), raft_node::NodeEvent::Protocol { .. } => (), raft_node::NodeEvent::SnapshotTaken { .. } => (), raft_node::NodeEvent::SnapshotNotTaken { .. } => (), raft_node::NodeEvent::SnapshotNotReceived { .. } => (), raft_node::NodeEvent::SnapshotNotRead { .. } => (), raft_node::NodeEvent::LogNotRead { .. } => (), raft_node::NodeEvent::EntryUnreadable { .. } => (), raft_node::NodeEvent::DamageFound { .. } => (), raft_node::NodeEvent::DamageMended { .. } => (), raft_node::NodeEvent::DiskFull => (), raft_node::NodeEvent::DiskHasSpace => (), raft_node::NodeEvent::Unsound { .. } => (), raft_node::NodeEvent::Quarantined { .. } => (), raft_node::NodeEvent::Healed { .. } => (), raft_node::NodeEvent::Diverged { .. } => (), raft_node::NodeEvent::StatesDiffer { .. } => (), raft_node::NodeEvent::ForeignDisk { .. } => (), raft_node::NodeEvent::BelowFeatureLevel { .. } => (), raft_node::NodeEvent::HeldTooLate { .. } => (), raft_node::NodeEvent::PrefersLeader { .. } => (), _ => () } }
fn keep_1591<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>, a1: bytes::Bytes, a2: std::time::Duration) -> impl Future<Output = Result<bytes::Bytes, raft_node::Failure>> + Send { <raft_node::Handle<M, S>>::propose(a0, a1, a2) }
fn keep_1592<M: raft_node::StateMachine, S: raft_node::Service<M>, R: Send + 'static>(a0: &raft_node::Handle<M, S>, a1: std::time::Duration, a2: (impl FnOnce(&M) -> R + Send + 'static)) -> impl Future<Output = Result<R, raft_node::Failure>> { <raft_node::Handle<M, S>>::read(a0, a1, a2) }
fn keep_1593<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>, a1: Option<raft_core::NodeId>, a2: std::time::Duration) -> impl Future<Output = Result<raft_node::Leadership, raft_node::Failure>> + Send { <raft_node::Handle<M, S>>::transfer(a0, a1, a2) }
fn keep_1594<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>, a1: raft_node::MemberRequest, a2: std::time::Duration) -> impl Future<Output = Result<raft_node::Members, raft_node::Failure>> + Send { <raft_node::Handle<M, S>>::change_membership(a0, a1, a2) }
fn keep_1595<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>) -> impl Future<Output = Option<raft_node::Status>> + Send { <raft_node::Handle<M, S>>::status(a0) }
fn keep_1596<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>) -> impl Future<Output = Option<raft_node::metrics::Metrics>> + Send { <raft_node::Handle<M, S>>::metrics(a0) }
fn keep_1597<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>) -> bool { <raft_node::Handle<M, S>>::is_waiting_for_disk(a0) }
fn keep_1598<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>) -> impl Future<Output = Option<raft_core::NodeId>> + Send { <raft_node::Handle<M, S>>::wait_for_leader(a0) }
fn keep_1599<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>) -> tokio::sync::broadcast::Receiver<raft_node::NodeEvent> { <raft_node::Handle<M, S>>::events(a0) }
fn keep_1600<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>) -> impl Future<Output = ()> + Send { <raft_node::Handle<M, S>>::stop(a0) }
const fn keep_1601(a0: &raft_node::ClientSlots) -> usize { raft_node::ClientSlots::limit(a0) }
fn keep_1602(a0: &raft_node::ClientSlots) -> usize { raft_node::ClientSlots::taken(a0) }
fn keep_1603(a0: &raft_node::ClientSlots) -> Option<raft_node::ClientSlot> { raft_node::ClientSlots::take(a0) }
fn keep_1604(a0: raft_node::Listeners, a1: std::net::TcpListener) -> raft_node::Listeners { raft_node::Listeners::with_peers(a0, a1) }
fn keep_1605(a: Box<raft_node::Gate>) -> Box<Box<(dyn FnMut(&raft_net::Role) -> Result<raft_node::Caller, raft_net::HandshakeRefusal> + Send)>> { a }
fn keep_1606(a: Box<raft_node::Incoming>) -> raft_net::Stream { a.stream }
fn keep_1607(a: Box<raft_node::Incoming>) -> std::net::SocketAddr { a.from }
fn keep_1608(a: Box<raft_node::Incoming>) -> raft_node::Serves { a.serves }
fn keep_1609(a: Box<raft_node::Incoming>) -> raft_node::ClientSlots { a.slots }
fn keep_1610(a: Box<raft_node::Network>) -> Option<std::sync::Arc<(dyn raft_node::Router)>> { a.router }
fn keep_1611(a: Box<raft_node::Network>) -> Option<std::net::TcpListener> { a.router_listener }
fn keep_1612(a: Box<raft_node::Network>) -> Vec<std::net::TcpListener> { a.client_listeners }
fn keep_1613(a: Box<raft_node::Network>) -> Option<std::sync::Arc<(dyn raft_net::Encryption)>> { a.peer_encryption }
fn keep_1614(a: Box<raft_node::Network>) -> bool { a.authenticates_peers }
fn keep_1615(a: Box<raft_node::Network>) -> bool { a.is_behind_proxy }
fn keep_1616(a: Box<raft_node::Network>) -> Option<u8> { a.leader_priority }
fn keep_1617(_0: raft_net::Stream, _1: raft_node::Gate) -> raft_node::Routed { raft_node::Routed::Native { 0: _0, 1: _1 } }
fn keep_1618(_0: std::net::SocketAddr, _1: String) -> raft_node::Routed { raft_node::Routed::Rejected { 0: _0, 1: _1 } }
fn keep_1619(a: raft_node::Routed) { match a { raft_node::Routed::Native { .. } => (), raft_node::Routed::Done => (), raft_node::Routed::Rejected { .. } => (), _ => () } }
fn keep_1620<This: raft_node::Router>(a0: std::sync::Arc<This>, a1: raft_node::Incoming) -> std::pin::Pin<Box<(dyn std::future::Future<Output = raft_node::Routed> + Send)>> { <This as raft_node::Router>::route(a0, a1) }
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> raft_node::Router for Mine<Base> where Self: Send + Sync { fn route<>(self: std::sync::Arc<Self>, a1: raft_node::Incoming) -> std::pin::Pin<Box<(dyn std::future::Future<Output = raft_node::Routed> + Send)>> { panic!() } } };
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> raft_node::Router for Mine<Base> where Self: Send + Sync { fn route<>(self: std::sync::Arc<Self>, a1: raft_node::Incoming) -> std::pin::Pin<Box<(dyn std::future::Future<Output = raft_node::Routed> + Send)>> { panic!() } } };
fn keep_1623(a: Box<raft_node::FeatureLevels>) -> u32 { a.supported }
fn keep_1624(a: Box<raft_node::FeatureLevels>) -> Option<u32> { a.raise_to }
const fn keep_1625(a0: u32) -> raft_node::FeatureLevels { raft_node::FeatureLevels::up_to(a0) }
const fn keep_1626(a0: raft_node::FeatureLevels, a1: Option<u32>) -> raft_node::FeatureLevels { raft_node::FeatureLevels::held_at(a0, a1) }
fn keep_1627(_reason: String, _is_damage: bool) -> raft_node::RestoreError { raft_node::RestoreError { reason: _reason, is_damage: _is_damage } }
fn keep_1628<M>(_0: M) -> raft_node::Small<M> { raft_node::Small { 0: _0 } }
fn keep_1629<This: raft_node::SmallMachine>(a0: &mut This, a1: raft_core::LogIndex, a2: raft_core::ClusterTime, a3: &bytes::Bytes) -> bytes::Bytes { <This as raft_node::SmallMachine>::apply(a0, a1, a2, a3) }
fn keep_1630<This: raft_node::SmallMachine>(a0: &This) -> u64 { <This as raft_node::SmallMachine>::revision(a0) }
fn keep_1631<This: raft_node::SmallMachine>(a0: &This) -> Option<raft_core::LogIndex> { <This as raft_node::SmallMachine>::applied_index(a0) }
fn keep_1632<This: raft_node::SmallMachine>(a0: &This) -> Option<u128> { <This as raft_node::SmallMachine>::state_hash(a0) }
fn keep_1633<This: raft_node::SmallMachine>(a0: &This) -> raft_node::FeatureLevels { <This as raft_node::SmallMachine>::feature_levels(a0) }
fn keep_1634<This: raft_node::SmallMachine>(a0: &mut This, a1: u32) -> () { <This as raft_node::SmallMachine>::raise_feature_level(a0, a1) }
fn keep_1635<This: raft_node::SmallMachine>(a0: &This) -> bytes::Bytes { <This as raft_node::SmallMachine>::encode(a0) }
fn keep_1636<This: raft_node::SmallMachine>(a0: &[u8]) -> Result<This, raft_node::RestoreError> { <This as raft_node::SmallMachine>::decode(a0) }
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> raft_node::SmallMachine for Mine<Base> where Self: Send + std::marker::Sized + 'static { fn apply<>(self: &mut Self, a1: raft_core::LogIndex, a2: raft_core::ClusterTime, a3: &bytes::Bytes) -> bytes::Bytes { panic!() } fn revision<>(self: &Self) -> u64 { panic!() } fn encode<>(self: &Self) -> bytes::Bytes { panic!() } fn decode<>(a0: &[u8]) -> Result<Self, raft_node::RestoreError> { panic!() } } };
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> raft_node::SmallMachine for Mine<Base> where Self: Send + std::marker::Sized + 'static { fn apply<>(self: &mut Self, a1: raft_core::LogIndex, a2: raft_core::ClusterTime, a3: &bytes::Bytes) -> bytes::Bytes { panic!() } fn revision<>(self: &Self) -> u64 { panic!() } fn applied_index<>(self: &Self) -> Option<raft_core::LogIndex> { panic!() } fn state_hash<>(self: &Self) -> Option<u128> { panic!() } fn feature_levels<>(self: &Self) -> raft_node::FeatureLevels { panic!() } fn raise_feature_level<>(self: &mut Self, a1: u32) -> () { panic!() } fn encode<>(self: &Self) -> bytes::Bytes { panic!() } fn decode<>(a0: &[u8]) -> Result<Self, raft_node::RestoreError> { panic!() } } };
fn keep_1639<This: raft_node::StateMachine>(a0: &mut This, a1: raft_core::LogIndex, a2: raft_core::ClusterTime, a3: &bytes::Bytes) -> This::Reply { <This as raft_node::StateMachine>::apply(a0, a1, a2, a3) }
fn keep_1640<This: raft_node::StateMachine>(a0: &mut This, a1: raft_core::LogIndex, a2: raft_core::ClusterTime, a3: &bytes::Bytes, a4: usize) -> Option<This::Reply> { <This as raft_node::StateMachine>::apply_slice(a0, a1, a2, a3, a4) }
fn keep_1641<'a, This: raft_node::StateMachine>(a0: &This, a1: (impl Iterator<Item = &'a bytes::Bytes>)) -> () { <This as raft_node::StateMachine>::prefetch(a0, a1) }
fn keep_1642<This: raft_node::StateMachine>(a0: &This) -> usize { <This as raft_node::StateMachine>::last_effort(a0) }
fn keep_1643<This: raft_node::StateMachine>(a0: &This) -> bool { <This as raft_node::StateMachine>::has_garbage(a0) }
fn keep_1644<This: raft_node::StateMachine>(a0: &mut This, a1: usize) -> u64 { <This as raft_node::StateMachine>::sweep(a0, a1) }
fn keep_1645<This: raft_node::StateMachine>(a0: &mut This) -> Option<This> { <This as raft_node::StateMachine>::vacate(a0) }
fn keep_1646<This: raft_node::StateMachine>(a0: &This) -> raft_node::FeatureLevels { <This as raft_node::StateMachine>::feature_levels(a0) }
fn keep_1647<This: raft_node::StateMachine>(a0: &mut This, a1: u32) -> () { <This as raft_node::StateMachine>::raise_feature_level(a0, a1) }
fn keep_1648<This: raft_node::StateMachine>(a0: &This, a1: &bytes::Bytes) -> usize { <This as raft_node::StateMachine>::expected_effort(a0, a1) }
fn keep_1649<This: raft_node::StateMachine>(a0: &bytes::Bytes) -> raft_view::Command { <This as raft_node::StateMachine>::describe_command(a0) }
fn keep_1650<This: raft_node::StateMachine>(a0: &This) -> u64 { <This as raft_node::StateMachine>::revision(a0) }
fn keep_1651<This: raft_node::StateMachine>(a0: &This) -> Option<raft_core::LogIndex> { <This as raft_node::StateMachine>::applied_index(a0) }
fn keep_1652<This: raft_node::StateMachine>(a0: &This) -> Option<u128> { <This as raft_node::StateMachine>::state_hash(a0) }
fn keep_1653<This: raft_node::StateMachine>(a0: &mut This) -> This::Snapshot { <This as raft_node::StateMachine>::begin_snapshot(a0) }
fn keep_1654<This: raft_node::StateMachine>(a0: &mut This, a1: &mut This::Snapshot, a2: usize) -> Option<bytes::Bytes> { <This as raft_node::StateMachine>::snapshot_chunk(a0, a1, a2) }
fn keep_1655<This: raft_node::StateMachine>(a0: &mut (dyn Iterator<Item = bytes::Bytes>)) -> Result<This, raft_node::RestoreError> { <This as raft_node::StateMachine>::restore(a0) }
fn keep_1656<This: raft_node::StateMachine>(a0: &mut (dyn Iterator<Item = bytes::Bytes>)) -> Result<(), raft_node::RestoreError> { <This as raft_node::StateMachine>::check(a0) }
fn keep_1657<This: raft_node::StateMachine>(a0: &mut (dyn Iterator<Item = bytes::Bytes>)) -> Result<Option<raft_core::LogIndex>, raft_node::RestoreError> { <This as raft_node::StateMachine>::check_applied_index(a0) }
const _: () = { struct Mine<Base, Snapshot, Reply>(std::marker::PhantomData<fn() -> (Base, Snapshot, Reply)>); impl<Base: 'static, Snapshot: Send + 'static, Reply: Into<bytes::Bytes> + 'static> raft_node::StateMachine for Mine<Base, Snapshot, Reply> where Self: Send + std::marker::Sized + 'static { type Snapshot = Snapshot; type Reply = Reply; fn apply<>(self: &mut Self, a1: raft_core::LogIndex, a2: raft_core::ClusterTime, a3: &bytes::Bytes) -> Self::Reply { panic!() } fn revision<>(self: &Self) -> u64 { panic!() } fn begin_snapshot<>(self: &mut Self) -> Self::Snapshot { panic!() } fn snapshot_chunk<>(self: &mut Self, a1: &mut Self::Snapshot, a2: usize) -> Option<bytes::Bytes> { panic!() } fn restore<>(a0: &mut (dyn Iterator<Item = bytes::Bytes>)) -> Result<Self, raft_node::RestoreError> { panic!() } } };
const _: () = { struct Mine<Base, Snapshot, Reply>(std::marker::PhantomData<fn() -> (Base, Snapshot, Reply)>); impl<Base: 'static, Snapshot: Send + 'static, Reply: Into<bytes::Bytes> + 'static> raft_node::StateMachine for Mine<Base, Snapshot, Reply> where Self: Send + std::marker::Sized + 'static { type Snapshot = Snapshot; type Reply = Reply; fn apply<>(self: &mut Self, a1: raft_core::LogIndex, a2: raft_core::ClusterTime, a3: &bytes::Bytes) -> Self::Reply { panic!() } fn apply_slice<>(self: &mut Self, a1: raft_core::LogIndex, a2: raft_core::ClusterTime, a3: &bytes::Bytes, a4: usize) -> Option<Self::Reply> { panic!() } fn prefetch<'a>(self: &Self, a1: (impl Iterator<Item = &'a bytes::Bytes>)) -> () { panic!() } fn last_effort<>(self: &Self) -> usize { panic!() } fn has_garbage<>(self: &Self) -> bool { panic!() } fn sweep<>(self: &mut Self, a1: usize) -> u64 { panic!() } fn vacate<>(self: &mut Self) -> Option<Self> { panic!() } fn feature_levels<>(self: &Self) -> raft_node::FeatureLevels { panic!() } fn raise_feature_level<>(self: &mut Self, a1: u32) -> () { panic!() } fn expected_effort<>(self: &Self, a1: &bytes::Bytes) -> usize { panic!() } fn describe_command<>(a0: &bytes::Bytes) -> raft_view::Command { panic!() } fn revision<>(self: &Self) -> u64 { panic!() } fn applied_index<>(self: &Self) -> Option<raft_core::LogIndex> { panic!() } fn state_hash<>(self: &Self) -> Option<u128> { panic!() } fn begin_snapshot<>(self: &mut Self) -> Self::Snapshot { panic!() } fn snapshot_chunk<>(self: &mut Self, a1: &mut Self::Snapshot, a2: usize) -> Option<bytes::Bytes> { panic!() } fn restore<>(a0: &mut (dyn Iterator<Item = bytes::Bytes>)) -> Result<Self, raft_node::RestoreError> { panic!() } fn check<>(a0: &mut (dyn Iterator<Item = bytes::Bytes>)) -> Result<(), raft_node::RestoreError> { panic!() } fn check_applied_index<>(a0: &mut (dyn Iterator<Item = bytes::Bytes>)) -> Result<Option<raft_core::LogIndex>, raft_node::RestoreError> { panic!() } } };
fn keep_1660<M: raft_node::StateMachine>(a0: raft_node::NodeConfig, a1: M) -> Result<raft_node::Node<M>, raft_node::StartError> { <raft_node::Node<M>>::start(a0, a1) }
fn keep_1661<M: raft_node::StateMachine>(a0: (impl Into<raft_node::Listeners>), a1: raft_node::NodeConfig, a2: M) -> Result<raft_node::Node<M>, raft_node::StartError> { <raft_node::Node<M>>::start_on(a0, a1, a2) }
fn keep_1662<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: raft_node::NodeConfig, a1: M, a2: S) -> Result<raft_node::Node<M, S>, raft_node::StartError> { <raft_node::Node<M, S>>::start_with_service(a0, a1, a2) }
fn keep_1663<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: (impl Into<raft_node::Listeners>), a1: raft_node::NodeConfig, a2: M, a3: S) -> Result<raft_node::Node<M, S>, raft_node::StartError> { <raft_node::Node<M, S>>::start_with_service_on(a0, a1, a2, a3) }
fn keep_1664<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: raft_node::Network, a1: raft_node::NodeConfig, a2: M, a3: S) -> Result<raft_node::Node<M, S>, raft_node::StartError> { <raft_node::Node<M, S>>::start_behind(a0, a1, a2, a3) }
fn keep_1665<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Node<M, S>, a1: raft_net::Stream, a2: raft_node::Caller) -> () { <raft_node::Node<M, S>>::serve_client(a0, a1, a2) }
fn keep_1666<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Node<M, S>) -> raft_node::Handle<M, S> { <raft_node::Node<M, S>>::handle(a0) }
const fn keep_1667<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Node<M, S>) -> std::net::SocketAddr { <raft_node::Node<M, S>>::address(a0) }
fn keep_1668<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Node<M, S>) -> impl Future<Output = Result<(), raft_node::NodeError>> + Send { <raft_node::Node<M, S>>::ended(a0) }
fn keep_1669<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: raft_node::Node<M, S>) -> impl Future<Output = Result<(), raft_node::NodeError>> + Send { <raft_node::Node<M, S>>::shutdown(a0) }
use raft_node::ChangeRefusal as _;
use raft_node::ClusterTime as _;
use raft_node::LogIndex as _;
use raft_node::MemberRole as _;
use raft_node::NodeId as _;
use raft_node::Term as _;
const _: raft_core::Instant = raft_node::IMMEDIATELY;
fn keep_1677(_term: raft_core::Term, _reason: String) -> raft_node::LeaderChange { raft_node::LeaderChange { term: _term, reason: _reason } }
fn keep_1678(a: Box<raft_node::LevelBlocked>) -> raft_core::NodeId { a.by }
fn keep_1679(a: Box<raft_node::LevelBlocked>) -> raft_node::LevelBlockedReason { a.reason }
fn keep_1680(a: Box<raft_node::LevelBlocked>) -> u32 { a.allows }
fn keep_1681(a: raft_node::LevelBlockedReason) { match a { raft_node::LevelBlockedReason::Unsupported => (), raft_node::LevelBlockedReason::Held => (), raft_node::LevelBlockedReason::NotMet => (), raft_node::LevelBlockedReason::NotCompared => (), raft_node::LevelBlockedReason::MembershipChange => (), _ => () } }
const fn keep_1682(a0: raft_node::LevelBlockedReason) -> &'static str { raft_node::LevelBlockedReason::name(a0) }
fn keep_1683<D: raft_storage::Disk>(a0: raft_node::LogRead, a1: &mut raft_storage::LogReader<D>) -> raft_node::LogReadDone { raft_node::LogRead::run(a0, a1) }
fn keep_1684(_id: raft_core::NodeId, _address: String, _becomes_voter: bool) -> raft_node::MemberRequest { raft_node::MemberRequest::Add { id: _id, address: _address, becomes_voter: _becomes_voter } }
fn keep_1685(_id: raft_core::NodeId) -> raft_node::MemberRequest { raft_node::MemberRequest::Promote { id: _id } }
fn keep_1686(_id: raft_core::NodeId) -> raft_node::MemberRequest { raft_node::MemberRequest::Remove { id: _id } }
fn keep_1687(a: raft_node::MemberRequest) { match a { raft_node::MemberRequest::Add { .. } => (), raft_node::MemberRequest::Promote { .. } => (), raft_node::MemberRequest::Remove { .. } => () } }
fn keep_1688(_id: raft_core::NodeId, _address: String, _standing: Option<raft_core::MemberRole>) -> raft_node::MemberStatus { raft_node::MemberStatus { id: _id, address: _address, standing: _standing } }
fn keep_1689<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>) -> () { <raft_node::Replica<M, W>>::begin_turn(a0) }
fn keep_1690<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: W, a3: raft_node::CopyCursor) -> () { <raft_node::Replica<M, W>>::go_on_copying(a0, a1, a2, a3) }
fn keep_1691<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::is_handing_over(a0) }
fn keep_1692<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> usize { <raft_node::Replica<M, W>>::requests_under_way(a0) }
fn keep_1693<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: W, a2: bytes::Bytes, a3: raft_core::Instant) -> () { <raft_node::Replica<M, W>>::propose(a0, a1, a2, a3) }
fn keep_1694<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: W, a2: raft_core::Instant) -> () { <raft_node::Replica<M, W>>::read(a0, a1, a2) }
fn keep_1695<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: W, a2: u64, a3: raft_core::Instant) -> () { <raft_node::Replica<M, W>>::read_local(a0, a1, a2, a3) }
fn keep_1696<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: W, a3: Option<raft_core::NodeId>, a4: raft_core::Instant) -> () { <raft_node::Replica<M, W>>::transfer(a0, a1, a2, a3, a4) }
fn keep_1697<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: W, a3: raft_node::MemberRequest, a4: raft_core::Instant) -> () { <raft_node::Replica<M, W>>::change_membership(a0, a1, a2, a3, a4) }
fn keep_1698<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: W, a3: Option<raft_core::LogIndex>) -> () { <raft_node::Replica<M, W>>::copy_state(a0, a1, a2, a3) }
fn keep_1699<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: W, a3: raft_node::CopyCursor) -> () { <raft_node::Replica<M, W>>::continue_copy(a0, a1, a2, a3) }
fn keep_1700<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant) -> () { <raft_node::Replica<M, W>>::stop(a0, a1) }
fn keep_1701<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> usize { <raft_node::Replica<M, W>>::pending_requests(a0) }
fn keep_1702<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::is_drained(a0) }
fn keep_1703<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>) -> () { <raft_node::Replica<M, W>>::abandon_requests(a0) }
fn keep_1704<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>) -> Vec<raft_node::LogRead> { <raft_node::Replica<M, W>>::take_log_reads(a0) }
fn keep_1705<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: raft_node::LogReadDone) -> () { <raft_node::Replica<M, W>>::handle_log_read(a0, a1, a2) }
fn keep_1706<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::PeerIdentity) -> () { <raft_node::Replica<M, W>>::note_link(a0, a1) }
fn keep_1707<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: raft_core::NodeId, a3: raft_net::LinkKind, a4: String) -> () { <raft_node::Replica<M, W>>::handle_link_up(a0, a1, a2, a3, a4) }
fn keep_1708<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: raft_core::NodeId, a3: raft_net::LinkKind) -> () { <raft_node::Replica<M, W>>::handle_link_lost(a0, a1, a2, a3) }
fn keep_1709<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::NodeId, a2: raft_net::LinkKind) -> () { <raft_node::Replica<M, W>>::handle_peer_link_lost(a0, a1, a2) }
fn keep_1710<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: raft_core::NodeId) -> () { <raft_node::Replica<M, W>>::handle_gone(a0, a1, a2) }
fn keep_1711<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>) -> () { <raft_node::Replica<M, W>>::handle_id_taken(a0) }
fn keep_1712<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::NodeId, a2: String) -> () { <raft_node::Replica<M, W>>::note_client_address(a0, a1, a2) }
fn keep_1713<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::NodeId, a2: String, a3: Option<raft_core::ClusterId>) -> () { <raft_node::Replica<M, W>>::note_seed(a0, a1, a2, a3) }
fn keep_1714<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_node::FeatureLevels) -> () { <raft_node::Replica<M, W>>::support_feature_levels(a0, a1) }
fn keep_1715<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::PeerIdentity, a2: raft_net::Announcement) -> () { <raft_node::Replica<M, W>>::note_announced(a0, a1, a2) }
const fn keep_1716<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: Option<u8>) -> () { <raft_node::Replica<M, W>>::set_leader_priority(a0, a1) }
fn keep_1717<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> Vec<raft_core::NodeId> { <raft_node::Replica<M, W>>::members_accepting_plaintext(a0) }
const fn keep_1718<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>) -> () { <raft_node::Replica<M, W>>::make_inquiries(a0) }
fn keep_1719<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: raft_view::Request) -> Vec<raft_view::Event> { <raft_node::Replica<M, W>>::read_events(a0, a1, a2) }
fn keep_1720<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>, a1: raft_core::Instant) -> Option<raft_core::Term> { <raft_node::Replica<M, W>>::lease(a0, a1) }
fn keep_1721<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant) -> Option<raft_core::Term> { <raft_node::Replica<M, W>>::use_lease(a0, a1) }
fn keep_1722<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>) -> () { <raft_node::Replica<M, W>>::compare_states_soon(a0) }
const fn keep_1723<'this, M: raft_node::StateMachine, W>(a0: &'this raft_node::Replica<M, W>) -> &'this M { <raft_node::Replica<M, W>>::machine(a0) }
const fn keep_1724<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> raft_core::NodeId { <raft_node::Replica<M, W>>::id(a0) }
const fn keep_1725<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> raft_core::Incarnation { <raft_node::Replica<M, W>>::incarnation(a0) }
fn keep_1726<'this, M: raft_node::StateMachine, W>(a0: &'this raft_node::Replica<M, W>) -> Option<&'this raft_core::Raft> { <raft_node::Replica<M, W>>::raft(a0) }
fn keep_1727<'this, M: raft_node::StateMachine, W>(a0: &'this raft_node::Replica<M, W>) -> Option<&'this raft_core::Configuration> { <raft_node::Replica<M, W>>::configuration(a0) }
const fn keep_1728<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> Option<raft_core::ClusterId> { <raft_node::Replica<M, W>>::cluster(a0) }
fn keep_1729<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> Option<raft_core::NodeId> { <raft_node::Replica<M, W>>::leader(a0) }
fn keep_1730<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::is_transferring(a0) }
const fn keep_1731<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> raft_core::LogIndex { <raft_node::Replica<M, W>>::applied_index(a0) }
const fn keep_1732<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::is_disk_full(a0) }
const fn keep_1733<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::is_restoring(a0) }
const fn keep_1734<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::is_quarantined(a0) }
fn keep_1735<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::is_recovering(a0) }
fn keep_1736<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::is_removed(a0) }
fn keep_1737<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::is_displaced(a0) }
fn keep_1738<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::seeks_members(a0) }
const fn keep_1739<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> raft_node::FeatureLevels { <raft_node::Replica<M, W>>::supported_feature_levels(a0) }
fn keep_1740<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> u32 { <raft_node::Replica<M, W>>::feature_level(a0) }
fn keep_1741<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> Vec<raft_node::LevelBlocked> { <raft_node::Replica<M, W>>::level_blocked(a0) }
fn keep_1742<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> raft_node::Status { <raft_node::Replica<M, W>>::status(a0) }
const fn keep_1743<'this, M: raft_node::StateMachine, W>(a0: &'this raft_node::Replica<M, W>) -> &'this raft_node::Counters { <raft_node::Replica<M, W>>::counters(a0) }
const fn keep_1744<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> raft_core::ClusterTime { <raft_node::Replica<M, W>>::cluster_time(a0) }
fn keep_1745<'this, M: raft_node::StateMachine, W>(a0: &'this raft_node::Replica<M, W>, a1: raft_core::NodeId) -> Option<&'this str> { <raft_node::Replica<M, W>>::client_address(a0, a1) }
fn keep_1746<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> raft_core::Instant { <raft_node::Replica<M, W>>::next_wakeup(a0) }
fn keep_1747<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: &mut (dyn FnMut() -> u128)) -> () { <raft_node::Replica<M, W>>::tick(a0, a1, a2) }
fn keep_1748<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>) -> () { <raft_node::Replica<M, W>>::begin_iteration(a0) }
fn keep_1749<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_storage::VotedDisks) -> () { <raft_node::Replica<M, W>>::share_voted_disks(a0, a1) }
fn keep_1750<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: u64) -> () { <raft_node::Replica<M, W>>::note_snapshot_size(a0, a1) }
fn keep_1751(_id: raft_core::NodeId, _cluster: Option<raft_core::ClusterId>, _role: Option<raft_core::RoleName>, _term: raft_core::Term, _leader: Option<raft_core::NodeId>, _commit_index: raft_core::LogIndex, _applied_index: raft_core::LogIndex, _snapshot: Option<raft_core::LogPosition>, _log_bytes: usize, _is_restoring: bool, _is_quarantined: bool, _floor: Option<raft_core::LogPosition>, _last_change: Option<raft_node::LeaderChange>, _is_removed: bool, _is_newcomer: bool, _members: Vec<raft_node::MemberStatus>, _cluster_time: raft_core::ClusterTime, _counters: raft_node::Counters) -> raft_node::Status { raft_node::Status { id: _id, cluster: _cluster, role: _role, term: _term, leader: _leader, commit_index: _commit_index, applied_index: _applied_index, snapshot: _snapshot, log_bytes: _log_bytes, is_restoring: _is_restoring, is_quarantined: _is_quarantined, floor: _floor, last_change: _last_change, is_removed: _is_removed, is_newcomer: _is_newcomer, members: _members, cluster_time: _cluster_time, counters: _counters } }
fn keep_1752<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: raft_core::Instant, a2: W, a3: raft_node::CopyCursor) -> () { <raft_node::Access<'_, M, W>>::go_on_copying(a0, a1, a2, a3) }
fn keep_1753<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: W, a2: bytes::Bytes, a3: raft_core::Instant) -> () { <raft_node::Access<'_, M, W>>::propose(a0, a1, a2, a3) }
fn keep_1754<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: W, a2: raft_core::Instant) -> () { <raft_node::Access<'_, M, W>>::read(a0, a1, a2) }
fn keep_1755<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: raft_core::Instant) -> Option<raft_core::Term> { <raft_node::Access<'_, M, W>>::use_lease(a0, a1) }
fn keep_1756<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: W, a2: u64, a3: raft_core::Instant) -> () { <raft_node::Access<'_, M, W>>::read_local(a0, a1, a2, a3) }
fn keep_1757<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: W) -> () { <raft_node::Access<'_, M, W>>::defer(a0, a1) }
fn keep_1758<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: raft_core::Instant, a2: W, a3: Option<raft_core::NodeId>, a4: raft_core::Instant) -> () { <raft_node::Access<'_, M, W>>::transfer(a0, a1, a2, a3, a4) }
fn keep_1759<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: raft_core::Instant, a2: W, a3: raft_node::MemberRequest, a4: raft_core::Instant) -> () { <raft_node::Access<'_, M, W>>::change_membership(a0, a1, a2, a3, a4) }
fn keep_1760<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: raft_core::Instant, a2: W, a3: Option<raft_core::LogIndex>) -> () { <raft_node::Access<'_, M, W>>::copy_state(a0, a1, a2, a3) }
fn keep_1761<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: raft_core::Instant, a2: W, a3: raft_node::CopyCursor) -> () { <raft_node::Access<'_, M, W>>::continue_copy(a0, a1, a2, a3) }
fn keep_1762<M: raft_node::StateMachine, W>(a0: &raft_node::Access<'_, M, W>) -> bool { <raft_node::Access<'_, M, W>>::is_removed(a0) }
fn keep_1763<M: raft_node::StateMachine, W>(a0: &raft_node::Access<'_, M, W>) -> bool { <raft_node::Access<'_, M, W>>::is_quarantined(a0) }
fn keep_1764<M: raft_node::StateMachine, W>(a0: &raft_node::Access<'_, M, W>) -> bool { <raft_node::Access<'_, M, W>>::has_leader(a0) }
fn keep_1765<M: raft_node::StateMachine, W>(a0: &raft_node::Access<'_, M, W>, a1: raft_core::Instant) -> Option<raft_core::ClusterTime> { <raft_node::Access<'_, M, W>>::leader_time(a0, a1) }
fn keep_1766<M: raft_node::StateMachine, W>(a0: &raft_node::Access<'_, M, W>) -> raft_node::Members { <raft_node::Access<'_, M, W>>::members(a0) }
fn keep_1767<'this, M: raft_node::StateMachine, W>(a0: &'this raft_node::Access<'_, M, W>) -> &'this M { <raft_node::Access<'_, M, W>>::machine(a0) }
fn keep_1768<M: raft_node::StateMachine, W>(a0: &raft_node::Access<'_, M, W>) -> raft_node::Status { <raft_node::Access<'_, M, W>>::status(a0) }
fn keep_1769<'this, M: raft_node::StateMachine, W>(a0: &'this raft_node::Access<'_, M, W>) -> Option<(raft_core::NodeId, &'this str, )> { <raft_node::Access<'_, M, W>>::leader_address(a0) }
fn keep_1770() -> raft_node::NoClients { raft_node::NoClients }
fn keep_1771(_frames: Vec<(raft_node::ConnectionId, raft_net::Frame, )>, _closed: Vec<(raft_node::ConnectionId, String, )>) -> raft_node::Replies { raft_node::Replies { frames: _frames, closed: _closed } }
fn keep_1772<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &This) -> bool { <This as raft_node::Service<M>>::serves_clients(a0) }
fn keep_1773<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &mut This, a1: raft_node::ConnectionId, a2: raft_node::Caller) -> () { <This as raft_node::Service<M>>::handle_connected(a0, a1, a2) }
fn keep_1774<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &mut This, a1: raft_core::Instant, a2: raft_node::ConnectionId, a3: raft_net::Frame, a4: &mut raft_node::Access<'_, M, This::Waiter>, a5: &mut raft_node::Replies) -> () { <This as raft_node::Service<M>>::handle_frame(a0, a1, a2, a3, a4, a5) }
fn keep_1775<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &mut This, a1: raft_core::Instant, a2: This::Waiter, a3: raft_node::Answer, a4: &mut raft_node::Access<'_, M, This::Waiter>, a5: &mut raft_node::Replies) -> () { <This as raft_node::Service<M>>::handle_answer(a0, a1, a2, a3, a4, a5) }
fn keep_1776<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &This) -> usize { <This as raft_node::Service<M>>::last_effort(a0) }
fn keep_1777<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &This, a1: &This::Waiter) -> bool { <This as raft_node::Service<M>>::is_short(a0, a1) }
fn keep_1778<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &mut This, a1: raft_node::ConnectionId, a2: &mut raft_node::Replies) -> () { <This as raft_node::Service<M>>::handle_left(a0, a1, a2) }
fn keep_1779<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &mut This, a1: raft_node::ConnectionId, a2: usize, a3: usize) -> () { <This as raft_node::Service<M>>::handle_pushed(a0, a1, a2, a3) }
fn keep_1780<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &mut This, a1: raft_core::Instant, a2: &mut raft_node::Access<'_, M, This::Waiter>, a3: &mut raft_node::Replies) -> bool { <This as raft_node::Service<M>>::turn(a0, a1, a2, a3) }
fn keep_1781<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &This) -> Option<raft_core::Instant> { <This as raft_node::Service<M>>::next_wakeup(a0) }
const _: () = { struct Mine<Base, Waiter>(std::marker::PhantomData<fn() -> (Base, Waiter)>); impl<M: raft_node::StateMachine, Base: 'static, Waiter: std::fmt::Debug + Send + 'static + 'static> raft_node::Service<M> for Mine<Base, Waiter> where Self: Send + 'static { type Waiter = Waiter; fn handle_frame<>(self: &mut Self, a1: raft_core::Instant, a2: raft_node::ConnectionId, a3: raft_net::Frame, a4: &mut raft_node::Access<'_, M, Self::Waiter>, a5: &mut raft_node::Replies) -> () { panic!() } fn handle_answer<>(self: &mut Self, a1: raft_core::Instant, a2: Self::Waiter, a3: raft_node::Answer, a4: &mut raft_node::Access<'_, M, Self::Waiter>, a5: &mut raft_node::Replies) -> () { panic!() } } };
const _: () = { struct Mine<Base, Waiter>(std::marker::PhantomData<fn() -> (Base, Waiter)>); impl<M: raft_node::StateMachine, Base: 'static, Waiter: std::fmt::Debug + Send + 'static + 'static> raft_node::Service<M> for Mine<Base, Waiter> where Self: Send + 'static { type Waiter = Waiter; fn serves_clients<>(self: &Self) -> bool { panic!() } fn handle_connected<>(self: &mut Self, a1: raft_node::ConnectionId, a2: raft_node::Caller) -> () { panic!() } fn handle_frame<>(self: &mut Self, a1: raft_core::Instant, a2: raft_node::ConnectionId, a3: raft_net::Frame, a4: &mut raft_node::Access<'_, M, Self::Waiter>, a5: &mut raft_node::Replies) -> () { panic!() } fn handle_answer<>(self: &mut Self, a1: raft_core::Instant, a2: Self::Waiter, a3: raft_node::Answer, a4: &mut raft_node::Access<'_, M, Self::Waiter>, a5: &mut raft_node::Replies) -> () { panic!() } fn last_effort<>(self: &Self) -> usize { panic!() } fn is_short<>(self: &Self, a1: &Self::Waiter) -> bool { panic!() } fn handle_left<>(self: &mut Self, a1: raft_node::ConnectionId, a2: &mut raft_node::Replies) -> () { panic!() } fn handle_pushed<>(self: &mut Self, a1: raft_node::ConnectionId, a2: usize, a3: usize) -> () { panic!() } fn turn<>(self: &mut Self, a1: raft_core::Instant, a2: &mut raft_node::Access<'_, M, Self::Waiter>, a3: &mut raft_node::Replies) -> bool { panic!() } fn next_wakeup<>(self: &Self) -> Option<raft_core::Instant> { panic!() } } };
fn keep_1784<'a, M, W>(a: raft_node::Access<'a, M, W>) -> impl Unpin where M: raft_node::StateMachine { a }
fn keep_1785<'a, M, W>(a: raft_node::Access<'a, M, W>) -> impl Send where W: Send, M: raft_node::StateMachine { a }
fn keep_1786<'a, M: std::fmt::Debug + raft_node::StateMachine, W: std::fmt::Debug>(a: raft_node::Access<'a, M, W>) -> impl std::fmt::Debug { a }
fn keep_1787(a: raft_node::Answer) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1788(a: raft_node::Caller) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1789(a: raft_node::ClientSlot) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1790(a: raft_node::ClientSlots) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1791(a: raft_node::ConnectionId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1792(a: raft_node::CopyCursor) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1793(a: raft_node::Counters) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1794(a: raft_node::Failure) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1795(a: raft_node::FeatureLevels) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1796<M, S>(a: raft_node::Handle<M, S>) -> impl Send + Sync + Unpin + std::panic::RefUnwindSafe + std::panic::UnwindSafe where M: raft_node::StateMachine, S: raft_node::Service<M> { a }
fn keep_1797<M: raft_node::StateMachine, S: raft_node::Service<M>>(a: raft_node::Handle<M, S>) -> impl Clone { a }
fn keep_1798<M: std::fmt::Debug + raft_node::StateMachine, S: std::fmt::Debug + raft_node::Service<M>>(a: raft_node::Handle<M, S>) -> impl std::fmt::Debug { a }
fn keep_1799(a: raft_node::Incoming) -> impl Send + Sync + Unpin + std::fmt::Debug { a }
fn keep_1800(a: raft_node::LeaderChange) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1801(a: raft_node::Leadership) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1802(a: raft_node::LevelBlocked) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1803(a: raft_node::LevelBlockedReason) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1804(a: raft_node::Limits) -> impl Clone + Copy + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1805(a: raft_node::Listeners) -> impl From<std::net::TcpListener> + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1806(a: raft_node::LogRead) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1807(a: raft_node::LogReadDone) -> impl Send + Sync + Unpin + std::fmt::Debug { a }
fn keep_1808(a: raft_node::MemberRequest) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1809(a: raft_node::MemberStatus) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1810(a: raft_node::Members) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1811(a: raft_node::Network) -> impl Default + Send + Sync + Unpin { a }
fn keep_1812(a: raft_node::NoClients) -> impl Clone + Copy + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1813<M: raft_node::StateMachine>(a: raft_node::NoClients) -> impl raft_node::Service<M, Waiter = std::convert::Infallible> { a }
fn keep_1814<M, S>(a: raft_node::Node<M, S>) -> impl Send + Sync + Unpin where M: raft_node::StateMachine, S: raft_node::Service<M> { a }
fn keep_1815<M: std::fmt::Debug + raft_node::StateMachine, S: std::fmt::Debug + raft_node::Service<M>>(a: raft_node::Node<M, S>) -> impl std::fmt::Debug { a }
fn keep_1816(a: raft_node::NodeConfig) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1817(a: raft_node::NodeError) -> impl From<raft_node::RestoreFailure> + From<raft_storage::WriteError> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1818(a: raft_node::NodeEvent) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1819<M, W>(a: raft_node::Replica<M, W>) -> impl Sync where M: Sync, M::Snapshot: Sync, W: Sync, M: raft_node::StateMachine { a }
fn keep_1820<M, W>(a: raft_node::Replica<M, W>) -> impl Unpin where M: Unpin, M::Snapshot: Unpin, W: Unpin, M: raft_node::StateMachine { a }
fn keep_1821<M, W>(a: raft_node::Replica<M, W>) -> impl std::panic::RefUnwindSafe where M: std::panic::RefUnwindSafe, M::Snapshot: std::panic::RefUnwindSafe, W: std::panic::RefUnwindSafe, M: raft_node::StateMachine { a }
fn keep_1822<M, W>(a: raft_node::Replica<M, W>) -> impl std::panic::UnwindSafe where M: std::panic::UnwindSafe, M::Snapshot: std::panic::UnwindSafe, W: std::panic::UnwindSafe, M: raft_node::StateMachine { a }
fn keep_1823<M, W>(a: raft_node::Replica<M, W>) -> impl Send where W: Send, M: raft_node::StateMachine { a }
fn keep_1824<M: std::fmt::Debug + raft_node::StateMachine, W: std::fmt::Debug>(a: raft_node::Replica<M, W>) -> impl std::fmt::Debug { a }
fn keep_1825(a: raft_node::Replies) -> impl Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1826(a: raft_node::RestoreError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1827(a: raft_node::RestoreFailure) -> impl From<raft_storage::SnapshotError> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1828(a: raft_node::Routed) -> impl Send + Unpin { a }
fn keep_1829(a: raft_node::Serves) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1830<M>(a: raft_node::Small<M>) -> impl Send where M: Send { a }
fn keep_1831<M>(a: raft_node::Small<M>) -> impl Sync where M: Sync { a }
fn keep_1832<M>(a: raft_node::Small<M>) -> impl Unpin where M: Unpin { a }
fn keep_1833<M>(a: raft_node::Small<M>) -> impl std::panic::RefUnwindSafe where M: std::panic::RefUnwindSafe { a }
fn keep_1834<M>(a: raft_node::Small<M>) -> impl std::panic::UnwindSafe where M: std::panic::UnwindSafe { a }
fn keep_1835<M: Clone>(a: raft_node::Small<M>) -> impl Clone { a }
fn keep_1836<M: Default>(a: raft_node::Small<M>) -> impl Default { a }
fn keep_1837<M: Eq>(a: raft_node::Small<M>) -> impl Eq { a }
fn keep_1838<M: PartialEq>(a: raft_node::Small<M>) -> impl PartialEq { a }
fn keep_1839<M: raft_node::SmallMachine>(a: raft_node::Small<M>) -> impl raft_node::StateMachine<Snapshot = bytes::Bytes, Reply = bytes::Bytes> { a }
fn keep_1840<M: std::fmt::Debug>(a: raft_node::Small<M>) -> impl std::fmt::Debug { a }
fn keep_1841(a: raft_node::StartError) -> impl From<raft_core::StartError> + From<raft_node::RestoreFailure> + From<raft_storage::OpenError> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1842(a: raft_node::StateCopy) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1843(a: raft_node::Status) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1844(a: raft_node::metrics::Histogram) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1845(a: raft_node::metrics::Limit) -> impl Clone + Copy + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1846(a: raft_node::metrics::Metrics) -> impl Clone + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1847(a: raft_node::metrics::PeerMetrics) -> impl Clone + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// raft_storage
use raft_storage::mem_disk::Unsynced as _;
use raft_storage::mem_disk::MemDisk as _;
fn keep_1850<This: raft_storage::Disk>(a0: &mut This, a1: &str) -> std::io::Result<Option<This::File>> { <This as raft_storage::Disk>::open(a0, a1) }
fn keep_1851<This: raft_storage::Disk>(a0: &mut This, a1: &str) -> std::io::Result<This::File> { <This as raft_storage::Disk>::create(a0, a1) }
fn keep_1852<This: raft_storage::Disk>(a0: &mut This, a1: &str, a2: &str) -> std::io::Result<()> { <This as raft_storage::Disk>::rename(a0, a1, a2) }
fn keep_1853<This: raft_storage::Disk>(a0: &mut This, a1: &str) -> std::io::Result<()> { <This as raft_storage::Disk>::remove(a0, a1) }
fn keep_1854<This: raft_storage::Disk>(a0: &This) -> std::io::Result<Vec<String>> { <This as raft_storage::Disk>::list(a0) }
fn keep_1855<This: raft_storage::Disk>(a0: &mut This) -> std::io::Result<()> { <This as raft_storage::Disk>::sync_directory(a0) }
fn keep_1856<This: raft_storage::Disk>(a0: &This) -> u64 { <This as raft_storage::Disk>::block_bytes(a0) }
fn keep_1857<This: raft_storage::Disk>(a0: &This, a1: &str) -> String { <This as raft_storage::Disk>::describe(a0, a1) }
const _: () = { struct Mine<Base, File>(std::marker::PhantomData<fn() -> (Base, File)>); impl<Base: 'static, File: raft_storage::DiskFile + 'static> raft_storage::Disk for Mine<Base, File> where Self:  { type File = File; fn open<>(self: &mut Self, a1: &str) -> std::io::Result<Option<Self::File>> { panic!() } fn create<>(self: &mut Self, a1: &str) -> std::io::Result<Self::File> { panic!() } fn rename<>(self: &mut Self, a1: &str, a2: &str) -> std::io::Result<()> { panic!() } fn remove<>(self: &mut Self, a1: &str) -> std::io::Result<()> { panic!() } fn list<>(self: &Self) -> std::io::Result<Vec<String>> { panic!() } fn sync_directory<>(self: &mut Self) -> std::io::Result<()> { panic!() } fn describe<>(self: &Self, a1: &str) -> String { panic!() } } };
const _: () = { struct Mine<Base, File>(std::marker::PhantomData<fn() -> (Base, File)>); impl<Base: 'static, File: raft_storage::DiskFile + 'static> raft_storage::Disk for Mine<Base, File> where Self:  { type File = File; fn open<>(self: &mut Self, a1: &str) -> std::io::Result<Option<Self::File>> { panic!() } fn create<>(self: &mut Self, a1: &str) -> std::io::Result<Self::File> { panic!() } fn rename<>(self: &mut Self, a1: &str, a2: &str) -> std::io::Result<()> { panic!() } fn remove<>(self: &mut Self, a1: &str) -> std::io::Result<()> { panic!() } fn list<>(self: &Self) -> std::io::Result<Vec<String>> { panic!() } fn sync_directory<>(self: &mut Self) -> std::io::Result<()> { panic!() } fn block_bytes<>(self: &Self) -> u64 { panic!() } fn describe<>(self: &Self, a1: &str) -> String { panic!() } } };
fn keep_1860<This: raft_storage::DiskFile>(a0: &This, a1: u64, a2: &mut [u8]) -> std::io::Result<()> { <This as raft_storage::DiskFile>::read_at(a0, a1, a2) }
fn keep_1861<This: raft_storage::DiskFile>(a0: &This) -> () { <This as raft_storage::DiskFile>::forget_cached(a0) }
fn keep_1862<This: raft_storage::DiskFile>(a0: &mut This) -> () { <This as raft_storage::DiskFile>::bypass_cache(a0) }
fn keep_1863<This: raft_storage::DiskFile>(a0: &mut This, a1: u64, a2: &[u8]) -> std::io::Result<()> { <This as raft_storage::DiskFile>::write_at(a0, a1, a2) }
fn keep_1864<This: raft_storage::DiskFile>(a0: &This) -> std::io::Result<u64> { <This as raft_storage::DiskFile>::len(a0) }
fn keep_1865<This: raft_storage::DiskFile>(a0: &This) -> std::io::Result<bool> { <This as raft_storage::DiskFile>::is_empty(a0) }
fn keep_1866<This: raft_storage::DiskFile>(a0: &mut This, a1: u64) -> std::io::Result<()> { <This as raft_storage::DiskFile>::reserve(a0, a1) }
fn keep_1867<This: raft_storage::DiskFile>(a0: &mut This) -> std::io::Result<()> { <This as raft_storage::DiskFile>::sync_data(a0) }
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> raft_storage::DiskFile for Mine<Base> where Self:  { fn read_at<>(self: &Self, a1: u64, a2: &mut [u8]) -> std::io::Result<()> { panic!() } fn write_at<>(self: &mut Self, a1: u64, a2: &[u8]) -> std::io::Result<()> { panic!() } fn len<>(self: &Self) -> std::io::Result<u64> { panic!() } fn reserve<>(self: &mut Self, a1: u64) -> std::io::Result<()> { panic!() } fn sync_data<>(self: &mut Self) -> std::io::Result<()> { panic!() } } };
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> raft_storage::DiskFile for Mine<Base> where Self:  { fn read_at<>(self: &Self, a1: u64, a2: &mut [u8]) -> std::io::Result<()> { panic!() } fn forget_cached<>(self: &Self) -> () { panic!() } fn bypass_cache<>(self: &mut Self) -> () { panic!() } fn write_at<>(self: &mut Self, a1: u64, a2: &[u8]) -> std::io::Result<()> { panic!() } fn len<>(self: &Self) -> std::io::Result<u64> { panic!() } fn is_empty<>(self: &Self) -> std::io::Result<bool> { panic!() } fn reserve<>(self: &mut Self, a1: u64) -> std::io::Result<()> { panic!() } fn sync_data<>(self: &mut Self) -> std::io::Result<()> { panic!() } } };
fn keep_1870(_path: String, _offset: u64, _what: String) -> raft_storage::Corruption { raft_storage::Corruption { path: _path, offset: _offset, what: _what } }
fn keep_1871(_path: String, _pid: Option<u32>) -> raft_storage::OpenError { raft_storage::OpenError::Locked { path: _path, pid: _pid } }
fn keep_1872(_path: String, _found: raft_core::NodeId, _cluster: Option<raft_core::ClusterId>, _wanted: raft_core::NodeId) -> raft_storage::OpenError { raft_storage::OpenError::Foreign { path: _path, found: _found, cluster: _cluster, wanted: _wanted } }
fn keep_1873(_path: String, _found: raft_storage::Identity, _expected: raft_storage::Identity) -> raft_storage::OpenError { raft_storage::OpenError::ForeignFile { path: _path, found: _found, expected: _expected } }
fn keep_1874(_path: String, _found: u32, _supported: u32) -> raft_storage::OpenError { raft_storage::OpenError::UnknownVersion { path: _path, found: _found, supported: _supported } }
fn keep_1875(_path: String) -> raft_storage::OpenError { raft_storage::OpenError::NotInitialised { path: _path } }
fn keep_1876(_path: String, _offset: u64, _what: String) -> raft_storage::OpenError { raft_storage::OpenError::Damaged { path: _path, offset: _offset, what: _what } }
fn keep_1877(_path: String, _action: &'static str, _source: std::io::Error) -> raft_storage::OpenError { raft_storage::OpenError::Io { path: _path, action: _action, source: _source } }
fn keep_1878(_0: raft_storage::SnapshotError) -> raft_storage::OpenError { raft_storage::OpenError::Snapshot { 0: _0 } }
fn keep_1879(_0: raft_storage::WriteError) -> raft_storage::OpenError { raft_storage::OpenError::Write { 0: _0 } }
fn keep_1880(a: raft_storage::OpenError) { match a { raft_storage::OpenError::Locked { .. } => (), raft_storage::OpenError::Foreign { .. } => (), raft_storage::OpenError::ForeignFile { .. } => (), raft_storage::OpenError::UnknownVersion { .. } => (), raft_storage::OpenError::NotInitialised { .. } => (), raft_storage::OpenError::Damaged { .. } => (), raft_storage::OpenError::Io { .. } => (), raft_storage::OpenError::Snapshot { .. } => (), raft_storage::OpenError::Write { .. } => (), _ => () } }
fn keep_1881(_path: String, _action: &'static str, _source: std::io::Error) -> raft_storage::SnapshotError { raft_storage::SnapshotError::Io { path: _path, action: _action, source: _source } }
fn keep_1882(_path: String, _offset: u64, _what: String) -> raft_storage::SnapshotError { raft_storage::SnapshotError::Damaged { path: _path, offset: _offset, what: _what } }
fn keep_1883(_path: String, _found: u32, _supported: u32) -> raft_storage::SnapshotError { raft_storage::SnapshotError::UnknownVersion { path: _path, found: _found, supported: _supported } }
fn keep_1884(_path: String, _found: raft_storage::Identity, _expected: raft_storage::Identity) -> raft_storage::SnapshotError { raft_storage::SnapshotError::ForeignFile { path: _path, found: _found, expected: _expected } }
fn keep_1885(_path: String, _last: raft_core::LogPosition) -> raft_storage::SnapshotError { raft_storage::SnapshotError::Unknown { path: _path, last: _last } }
fn keep_1886(_last: raft_core::LogPosition, _offset: u64, _wanted: u64) -> raft_storage::SnapshotError { raft_storage::SnapshotError::OutOfOrder { last: _last, offset: _offset, wanted: _wanted } }
fn keep_1887(_last: raft_core::LogPosition, _limit_bytes: u64) -> raft_storage::SnapshotError { raft_storage::SnapshotError::TooLarge { last: _last, limit_bytes: _limit_bytes } }
fn keep_1888(a: raft_storage::SnapshotError) { match a { raft_storage::SnapshotError::Io { .. } => (), raft_storage::SnapshotError::Damaged { .. } => (), raft_storage::SnapshotError::UnknownVersion { .. } => (), raft_storage::SnapshotError::ForeignFile { .. } => (), raft_storage::SnapshotError::Unknown { .. } => (), raft_storage::SnapshotError::OutOfOrder { .. } => (), raft_storage::SnapshotError::TooLarge { .. } => (), _ => () } }
fn keep_1889(_path: String, _action: &'static str, _source: std::io::Error) -> raft_storage::WriteError { raft_storage::WriteError::Io { path: _path, action: _action, source: _source } }
fn keep_1890(_path: String, _action: &'static str, _source: std::io::Error) -> raft_storage::WriteError { raft_storage::WriteError::NoSpace { path: _path, action: _action, source: _source } }
fn keep_1891(_position: raft_core::LogPosition, _size_bytes: usize, _limit_bytes: usize) -> raft_storage::WriteError { raft_storage::WriteError::EntryTooLarge { position: _position, size_bytes: _size_bytes, limit_bytes: _limit_bytes } }
fn keep_1892(a: raft_storage::WriteError) { match a { raft_storage::WriteError::Io { .. } => (), raft_storage::WriteError::NoSpace { .. } => (), raft_storage::WriteError::EntryTooLarge { .. } => (), raft_storage::WriteError::Stopped => (), _ => () } }
fn keep_1893(_cluster: raft_core::ClusterId, _configuration: raft_core::Configuration, _formed: bool) -> raft_storage::Formation { raft_storage::Formation { cluster: _cluster, configuration: _configuration, formed: _formed } }
fn keep_1894(a: Box<raft_storage::Damage>) -> Box<raft_storage::Corruption> { a }
fn keep_1895(a: Box<raft_storage::Scrubbed>) -> Box<raft_storage::ScrubOutcome> { a }
fn keep_1896(a: Box<raft_storage::Stretch>) -> Box<raft_storage::LogFragment> { a }
fn keep_1897<D: raft_storage::Disk>(a0: D, a1: raft_storage::Options, a2: raft_core::LogPosition) -> Result<(), raft_storage::OpenError> { raft_storage::give_up_snapshot(a0, a1, a2) }
fn keep_1898(a0: (impl Into<std::path::PathBuf>)) -> Result<raft_storage::FsDisk, raft_storage::OpenError> { raft_storage::FsDisk::open(a0) }
fn keep_1899(a0: (impl Into<std::path::PathBuf>)) -> Result<raft_storage::FsDisk, raft_storage::OpenError> { raft_storage::FsDisk::open_read_only(a0) }
fn keep_1900(_node: raft_core::NodeId, _disk: raft_core::DiskId) -> raft_storage::Identity { raft_storage::Identity { node: _node, disk: _disk } }
fn keep_1901(_identity: raft_storage::Identity, _formation: Option<raft_storage::Formation>, _hard_state: raft_core::HardState, _incarnation: raft_core::Incarnation, _snapshot: Option<raft_core::Snapshot>, _base: raft_core::LogPosition, _entries: Vec<raft_core::Entry>, _torn: Option<raft_storage::TornTail>) -> raft_storage::Contents { raft_storage::Contents { identity: _identity, formation: _formation, hard_state: _hard_state, incarnation: _incarnation, snapshot: _snapshot, base: _base, entries: _entries, torn: _torn } }
fn keep_1902(_identity: raft_storage::Identity, _formation: Option<raft_storage::Formation>, _hard_state: Option<raft_core::HardState>, _is_whole: bool, _snapshots: Vec<raft_core::LogPosition>, _set_aside: Vec<raft_core::LogPosition>, _stretches: Vec<raft_storage::LogFragment>, _may_end: Option<raft_core::LogPosition>) -> raft_storage::Survey { raft_storage::Survey { identity: _identity, formation: _formation, hard_state: _hard_state, is_whole: _is_whole, snapshots: _snapshots, set_aside: _set_aside, stretches: _stretches, may_end: _may_end } }
fn keep_1903(_identity: raft_storage::Identity, _formation: Option<raft_storage::Formation>, _hard_state: Option<raft_core::HardState>, _incarnation: raft_core::Incarnation, _log: raft_storage::VerifiedLog, _snapshots: Vec<raft_core::LogPosition>, _set_aside: usize, _damage: Vec<raft_storage::Corruption>) -> raft_storage::Verified { raft_storage::Verified { identity: _identity, formation: _formation, hard_state: _hard_state, incarnation: _incarnation, log: _log, snapshots: _snapshots, set_aside: _set_aside, damage: _damage } }
fn keep_1904(_segments: usize, _size_bytes: u64, _entries: usize, _last: raft_core::LogPosition, _torn: Option<raft_storage::TornTail>) -> raft_storage::VerifiedLog { raft_storage::VerifiedLog { segments: _segments, size_bytes: _size_bytes, entries: _entries, last: _last, torn: _torn } }
fn keep_1905<D: raft_storage::Disk>(a0: D) -> Result<u32, raft_storage::OpenError> { raft_storage::feature_level(a0) }
fn keep_1906<D: raft_storage::Disk>(a0: D) -> Result<bool, raft_storage::OpenError> { raft_storage::is_formed(a0) }
fn keep_1907<D: raft_storage::Disk>(a0: D) -> Result<Option<raft_core::NodeId>, raft_storage::OpenError> { raft_storage::owner(a0) }
fn keep_1908<D: raft_storage::Disk>(a0: D) -> Result<raft_storage::Contents, raft_storage::OpenError> { raft_storage::read_log(a0) }
fn keep_1909<D: raft_storage::Disk>(a0: D) -> Result<raft_storage::Survey, raft_storage::OpenError> { raft_storage::survey(a0) }
fn keep_1910<D: raft_storage::Disk>(a0: D, a1: &mut (dyn FnMut(&str))) -> Result<raft_storage::Verified, raft_storage::OpenError> { raft_storage::verify(a0, a1) }
const _: usize = raft_storage::MAX_BATCH_BYTES;
const _: usize = raft_storage::MAX_ENTRY_BYTES;
const fn keep_1913<D: raft_storage::Disk>(a0: D, a1: raft_storage::Identity) -> raft_storage::LogReader<D> { <raft_storage::LogReader<D>>::new(a0, a1) }
fn keep_1914<D: raft_storage::Disk>(a0: &mut raft_storage::LogReader<D>, a1: raft_core::LogPosition, a2: raft_core::LogIndex, a3: usize) -> Result<Vec<raft_core::Entry>, raft_storage::OpenError> { <raft_storage::LogReader<D>>::read(a0, a1, a2, a3) }
fn keep_1915(_path: String, _offset: u64, _size_bytes: u64) -> raft_storage::TornTail { raft_storage::TornTail { path: _path, offset: _offset, size_bytes: _size_bytes } }
fn keep_1916(_after: Option<raft_core::LogIndex>, _entries: Vec<raft_core::Entry>) -> raft_storage::LogFragment { raft_storage::LogFragment { after: _after, entries: _entries } }
fn keep_1917(_bytes: u64) -> raft_storage::ScrubOutcome { raft_storage::ScrubOutcome::Sound { bytes: _bytes } }
fn keep_1918(_0: raft_storage::Corruption) -> raft_storage::ScrubOutcome { raft_storage::ScrubOutcome::Log { 0: _0 } }
fn keep_1919(_0: raft_storage::Corruption) -> raft_storage::ScrubOutcome { raft_storage::ScrubOutcome::Snapshot { 0: _0 } }
fn keep_1920(a: raft_storage::ScrubOutcome) { match a { raft_storage::ScrubOutcome::Sound { .. } => (), raft_storage::ScrubOutcome::Round => (), raft_storage::ScrubOutcome::Log { .. } => (), raft_storage::ScrubOutcome::Snapshot { .. } => () } }
const fn keep_1921<D: raft_storage::Disk>(a0: D, a1: raft_storage::Identity) -> raft_storage::Scrubber<D> { <raft_storage::Scrubber<D>>::new(a0, a1) }
fn keep_1922<D: raft_storage::Disk>(a0: &mut raft_storage::Scrubber<D>, a1: u64) -> Result<raft_storage::ScrubOutcome, raft_storage::OpenError> { <raft_storage::Scrubber<D>>::step(a0, a1) }
const _: u64 = raft_storage::MIN_SEGMENT_BYTES;
fn keep_1924(a0: &raft_storage::MemDisk, a1: &str, a2: u64) -> () { raft_storage::MemDisk::refuse(a0, a1, a2) }
fn keep_1925(a0: &raft_storage::MemDisk, a1: &str, a2: usize, a3: u8) -> () { raft_storage::MemDisk::rot(a0, a1, a2, a3) }
fn keep_1926(a0: &raft_storage::MemDisk, a1: &str) -> () { raft_storage::MemDisk::lose(a0, a1) }
fn keep_1927() -> raft_storage::MemDisk { raft_storage::MemDisk::new() }
fn keep_1928() -> raft_storage::MemDisk { raft_storage::MemDisk::with_blocks() }
fn keep_1929(a0: &raft_storage::MemDisk, a1: (impl FnMut(&str, u64) -> bool)) -> () { raft_storage::MemDisk::lose_partial_blocks(a0, a1) }
fn keep_1930(a0: &raft_storage::MemDisk, a1: (impl FnMut(&raft_storage::Unsynced, usize) -> usize)) -> () { raft_storage::MemDisk::crash(a0, a1) }
fn keep_1931(a0: &raft_storage::MemDisk, a1: u64) -> () { raft_storage::MemDisk::fail_after(a0, a1) }
fn keep_1932(a0: &raft_storage::MemDisk) -> bool { raft_storage::MemDisk::heal(a0) }
fn keep_1933(a0: &raft_storage::MemDisk, a1: Option<u64>) -> () { raft_storage::MemDisk::set_capacity(a0, a1) }
fn keep_1934(a0: &raft_storage::MemDisk) -> u64 { raft_storage::MemDisk::used_bytes(a0) }
fn keep_1935(a0: &raft_storage::MemDisk) -> u64 { raft_storage::MemDisk::calls(a0) }
fn keep_1936(a0: &raft_storage::MemDisk) -> u64 { raft_storage::MemDisk::syncs(a0) }
fn keep_1937(a0: &raft_storage::MemDisk, a1: &str) -> Option<Vec<u8>> { raft_storage::MemDisk::contents(a0, a1) }
fn keep_1938(a0: &raft_storage::MemDisk, a1: &str, a2: Vec<u8>) -> () { raft_storage::MemDisk::set_contents(a0, a1, a2) }
fn keep_1939(a0: &raft_storage::MemDisk, a1: &str, a2: u64) -> () { raft_storage::MemDisk::fail_reads(a0, a1, a2) }
fn keep_1940(a0: &raft_storage::MemDisk, a1: &str, a2: Option<u64>) -> () { raft_storage::MemDisk::lose_writes(a0, a1, a2) }
fn keep_1941(a0: &raft_storage::MemDisk, a1: &str, a2: usize, a3: u8) -> () { raft_storage::MemDisk::flip_bits(a0, a1, a2, a3) }
fn keep_1942(a0: &raft_storage::MemDisk, a1: &str) -> () { raft_storage::MemDisk::remove_durably(a0, a1) }
fn keep_1943(a0: &raft_storage::MemDisk) -> raft_storage::MemDisk { raft_storage::MemDisk::copy(a0) }
fn keep_1944(a0: &raft_storage::MemDisk) -> raft_storage::MemDisk { raft_storage::MemDisk::copy_after_crash(a0) }
fn keep_1945(_file: String, _sector: u64) -> raft_storage::Unsynced { raft_storage::Unsynced::Sector { file: _file, sector: _sector } }
fn keep_1946(_file: String) -> raft_storage::Unsynced { raft_storage::Unsynced::Size { file: _file } }
fn keep_1947(_name: String) -> raft_storage::Unsynced { raft_storage::Unsynced::Name { name: _name } }
fn keep_1948(a: raft_storage::Unsynced) { match a { raft_storage::Unsynced::Sector { .. } => (), raft_storage::Unsynced::Size { .. } => (), raft_storage::Unsynced::Name { .. } => () } }
fn keep_1949(_node: raft_core::NodeId, _segment_size_bytes: u64, _random: raft_storage::RandomSource) -> raft_storage::Options { raft_storage::Options { node: _node, segment_size_bytes: _segment_size_bytes, random: _random } }
fn keep_1950(a0: raft_core::NodeId) -> raft_storage::Options { raft_storage::Options::new(a0) }
fn keep_1951(a: Box<raft_storage::RandomSource>) -> Box<Box<(dyn FnMut() -> u128 + Send)>> { a }
fn keep_1952<D: raft_storage::Disk>(a0: D, a1: raft_storage::Options, a2: raft_core::LogPosition) -> Result<(), raft_storage::OpenError> { raft_storage::discard_snapshot(a0, a1, a2) }
const _: usize = raft_storage::MAX_SNAPSHOT_CHUNK_BYTES;
fn keep_1954(_data: bytes::Bytes, _next: Option<raft_storage::SnapshotPlace>, _file_bytes: u64) -> raft_storage::SnapshotPiece { raft_storage::SnapshotPiece { data: _data, next: _next, file_bytes: _file_bytes } }
fn keep_1955(_offset: u64, _checksum: u32, _chunks: u64, _data_bytes: u64) -> raft_storage::SnapshotPlace { raft_storage::SnapshotPlace { offset: _offset, checksum: _checksum, chunks: _chunks, data_bytes: _data_bytes } }
const fn keep_1956<F: raft_storage::DiskFile>(a0: &raft_storage::SnapshotReader<F>) -> u64 { <raft_storage::SnapshotReader<F>>::file_bytes(a0) }
fn keep_1957<F: raft_storage::DiskFile>(a0: &raft_storage::SnapshotReader<F>) -> () { <raft_storage::SnapshotReader<F>>::forget_cached(a0) }
const fn keep_1958<'this, F: raft_storage::DiskFile>(a0: &'this raft_storage::SnapshotReader<F>) -> &'this raft_core::Snapshot { <raft_storage::SnapshotReader<F>>::snapshot(a0) }
fn keep_1959<F: raft_storage::DiskFile>(a0: &raft_storage::SnapshotReader<F>, a1: (impl Into<String>)) -> raft_storage::SnapshotError { <raft_storage::SnapshotReader<F>>::damaged(a0, a1) }
fn keep_1960<F: raft_storage::DiskFile, T>(a0: &mut raft_storage::SnapshotReader<F>, a1: (impl FnOnce(&mut (dyn Iterator<Item = bytes::Bytes>)) -> T)) -> Result<T, raft_storage::SnapshotError> { <raft_storage::SnapshotReader<F>>::with_chunks(a0, a1) }
fn keep_1961<F: raft_storage::DiskFile>(a0: &mut raft_storage::SnapshotReader<F>) -> Result<Option<bytes::Bytes>, raft_storage::SnapshotError> { <raft_storage::SnapshotReader<F>>::next_chunk(a0) }
fn keep_1962<F: raft_storage::DiskFile>(a0: &mut raft_storage::SnapshotWriter<F>, a1: &[u8]) -> Result<(), raft_storage::SnapshotError> { <raft_storage::SnapshotWriter<F>>::append(a0, a1) }
const fn keep_1963<D: raft_storage::Disk>(a0: D, a1: raft_storage::Identity) -> raft_storage::Snapshots<D> { <raft_storage::Snapshots<D>>::new(a0, a1) }
fn keep_1964<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: &raft_core::Snapshot) -> Result<raft_storage::SnapshotWriter<D::File>, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::begin(a0, a1) }
fn keep_1965<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_storage::SnapshotWriter<D::File>) -> Result<u64, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::finish(a0, a1) }
fn keep_1966<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_storage::SnapshotWriter<D::File>) -> () { <raft_storage::Snapshots<D>>::abandon(a0, a1) }
fn keep_1967<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_core::LogPosition, a2: u64, a3: &[u8], a4: u64) -> Result<u64, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::receive(a0, a1, a2, a3, a4) }
fn keep_1968<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_core::LogPosition, a2: (impl FnOnce(&mut (dyn Iterator<Item = bytes::Bytes>)) -> Result<(), String>)) -> Result<raft_core::Snapshot, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::finish_received(a0, a1, a2) }
fn keep_1969<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_core::LogPosition, a2: u64, a3: usize) -> Result<(bytes::Bytes, bool, ), raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::read_body(a0, a1, a2, a3) }
fn keep_1970<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_core::LogPosition) -> Result<raft_storage::SnapshotReader<D::File>, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::open_data(a0, a1) }
fn keep_1971<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_core::LogPosition) -> Result<raft_storage::SnapshotReader<D::File>, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::open_set_aside(a0, a1) }
fn keep_1972<D: raft_storage::Disk>(a0: &raft_storage::Snapshots<D>) -> Result<Vec<raft_core::LogPosition>, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::set_aside(a0) }
fn keep_1973<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_core::LogPosition, a2: Option<raft_storage::SnapshotPlace>, a3: usize) -> Result<raft_storage::SnapshotPiece, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::read_data(a0, a1, a2, a3) }
fn keep_1974<D: raft_storage::Disk>(a0: &raft_storage::Snapshots<D>) -> Result<Vec<raft_core::LogPosition>, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::all(a0) }
fn keep_1975<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>) -> Result<Option<raft_core::Snapshot>, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::newest(a0) }
fn keep_1976<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: &[raft_core::LogPosition]) -> Result<(), raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::remove_all_but(a0, a1) }
fn keep_1977(_hard_state: raft_core::HardState, _snapshot: Option<raft_core::Snapshot>, _base: raft_core::LogPosition, _entries: Vec<raft_core::Entry>, _incarnation: raft_core::Incarnation, _torn: Option<raft_storage::TornTail>, _damage: Option<raft_storage::Corruption>, _remains: Vec<Vec<raft_core::Entry>>) -> raft_storage::Recovered { raft_storage::Recovered { hard_state: _hard_state, snapshot: _snapshot, base: _base, entries: _entries, incarnation: _incarnation, torn: _torn, damage: _damage, remains: _remains } }
fn keep_1978<D: raft_storage::Disk>(a0: &mut raft_storage::Storage<D>) -> Result<bool, raft_storage::WriteError> { <raft_storage::Storage<D>>::regain_space(a0) }
fn keep_1979<D: raft_storage::Disk>(a0: D, a1: raft_storage::Options) -> Result<(raft_storage::Storage<D>, raft_storage::Recovered, ), raft_storage::OpenError> { <raft_storage::Storage<D>>::open(a0, a1) }
fn keep_1980<D: raft_storage::Disk>(a0: D, a1: raft_storage::Options, a2: Option<usize>) -> Result<(raft_storage::Storage<D>, raft_storage::Recovered, Vec<raft_core::Entry>, ), raft_storage::OpenError> { <raft_storage::Storage<D>>::open_keeping(a0, a1, a2) }
const fn keep_1981<D: raft_storage::Disk>(a0: &raft_storage::Storage<D>) -> raft_storage::Identity { <raft_storage::Storage<D>>::identity(a0) }
const fn keep_1982<D: raft_storage::Disk>(a0: &raft_storage::Storage<D>) -> raft_core::Incarnation { <raft_storage::Storage<D>>::incarnation(a0) }
fn keep_1983<D: raft_storage::Disk>(a0: &raft_storage::Storage<D>) -> raft_storage::VotedDisks { <raft_storage::Storage<D>>::voted_disks(a0) }
const fn keep_1984<'this, D: raft_storage::Disk>(a0: &'this raft_storage::Storage<D>) -> Option<&'this raft_storage::Formation> { <raft_storage::Storage<D>>::formation(a0) }
const fn keep_1985<D: raft_storage::Disk>(a0: &raft_storage::Storage<D>) -> u32 { <raft_storage::Storage<D>>::feature_level(a0) }
const fn keep_1986<D: raft_storage::Disk>(a0: &raft_storage::Storage<D>) -> bool { <raft_storage::Storage<D>>::has_space(a0) }
fn keep_1987<D: raft_storage::Disk>(a0: &mut raft_storage::Storage<D>) -> Result<bool, raft_storage::WriteError> { <raft_storage::Storage<D>>::recreate_ballast(a0) }
fn keep_1988<D: raft_storage::Disk>(a0: &mut raft_storage::Storage<D>, a1: raft_storage::Formation) -> Result<(), raft_storage::WriteError> { <raft_storage::Storage<D>>::write_formation(a0, a1) }
fn keep_1989<D: raft_storage::Disk>(a0: &mut raft_storage::Storage<D>, a1: &[raft_core::Write]) -> Result<(), raft_storage::WriteError> { <raft_storage::Storage<D>>::append(a0, a1) }
fn keep_1990<D: raft_storage::Disk>(a0: &mut raft_storage::Storage<D>, a1: raft_core::LogPosition, a2: &[raft_core::Entry]) -> Result<(), raft_storage::WriteError> { <raft_storage::Storage<D>>::rewrite_log(a0, a1, a2) }
fn keep_1991<D: raft_storage::Disk>(a0: &mut raft_storage::Storage<D>) -> Result<(), raft_storage::WriteError> { <raft_storage::Storage<D>>::check_small_files(a0) }
fn keep_1992<D: raft_storage::Disk>(a0: &mut raft_storage::Storage<D>, a1: raft_core::LogIndex) -> Result<(), raft_storage::WriteError> { <raft_storage::Storage<D>>::compact(a0, a1) }
fn keep_1993<D: raft_storage::Disk>(a0: &mut raft_storage::Storage<D>) -> Result<(), raft_storage::WriteError> { <raft_storage::Storage<D>>::mark_idle(a0) }
fn keep_1994(a0: &raft_storage::VotedDisks, a1: raft_core::Term, a2: raft_core::DiskId) -> () { raft_storage::VotedDisks::note(a0, a1, a2) }
fn keep_1995(a0: &raft_storage::VotedDisks, a1: raft_core::Term) -> Option<raft_core::DiskId> { raft_storage::VotedDisks::of(a0, a1) }
fn keep_1996<D: raft_storage::Disk>(a: &mut D) -> impl raft_storage::Disk<File = D::File> { a }
fn keep_1997(a: raft_storage::Contents) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1998(a: raft_storage::Corruption) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1999(a: raft_storage::Formation) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2000(a: raft_storage::FsDisk) -> impl Clone + Send + Sync + Unpin + raft_storage::Disk<File = raft_storage::FsFile> + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2001(a: raft_storage::FsFile) -> impl Send + Sync + Unpin + raft_storage::DiskFile + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2002(a: raft_storage::Identity) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2003(a: raft_storage::LogFragment) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2004<D>(a: raft_storage::LogReader<D>) -> impl Send where D: Send { a }
fn keep_2005<D>(a: raft_storage::LogReader<D>) -> impl Sync where D: Sync { a }
fn keep_2006<D>(a: raft_storage::LogReader<D>) -> impl Unpin where D: Unpin { a }
fn keep_2007<D>(a: raft_storage::LogReader<D>) -> impl std::panic::RefUnwindSafe where D: std::panic::RefUnwindSafe { a }
fn keep_2008<D>(a: raft_storage::LogReader<D>) -> impl std::panic::UnwindSafe where D: std::panic::UnwindSafe { a }
fn keep_2009<D: std::fmt::Debug>(a: raft_storage::LogReader<D>) -> impl std::fmt::Debug { a }
fn keep_2010(a: raft_storage::MemDisk) -> impl Clone + Default + Send + Sync + Unpin + raft_storage::Disk<File = raft_storage::mem_disk::MemFile> + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2011(a: raft_storage::OpenError) -> impl From<raft_storage::SnapshotError> + From<raft_storage::WriteError> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_2012(a: raft_storage::Options) -> impl Send + Unpin + std::fmt::Debug { a }
fn keep_2013(a: raft_storage::Recovered) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2014(a: raft_storage::ScrubOutcome) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2015<D>(a: raft_storage::Scrubber<D>) -> impl Send where D: Send, D::File: Send, D: raft_storage::Disk { a }
fn keep_2016<D>(a: raft_storage::Scrubber<D>) -> impl Sync where D: Sync, D::File: Sync, D: raft_storage::Disk { a }
fn keep_2017<D>(a: raft_storage::Scrubber<D>) -> impl Unpin where D: Unpin, D: raft_storage::Disk { a }
fn keep_2018<D>(a: raft_storage::Scrubber<D>) -> impl std::panic::RefUnwindSafe where D: std::panic::RefUnwindSafe, D::File: std::panic::RefUnwindSafe, D: raft_storage::Disk { a }
fn keep_2019<D>(a: raft_storage::Scrubber<D>) -> impl std::panic::UnwindSafe where D: std::panic::UnwindSafe, D::File: std::panic::UnwindSafe, D: raft_storage::Disk { a }
fn keep_2020<D: std::fmt::Debug + raft_storage::Disk>(a: raft_storage::Scrubber<D>) -> impl std::fmt::Debug where D::File: std::fmt::Debug { a }
fn keep_2021(a: raft_storage::SnapshotError) -> impl Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_2022(a: raft_storage::SnapshotPiece) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2023(a: raft_storage::SnapshotPlace) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2024<F>(a: raft_storage::SnapshotReader<F>) -> impl Send where F: Send { a }
fn keep_2025<F>(a: raft_storage::SnapshotReader<F>) -> impl Sync where F: Sync { a }
fn keep_2026<F>(a: raft_storage::SnapshotReader<F>) -> impl Unpin where F: Unpin { a }
fn keep_2027<F>(a: raft_storage::SnapshotReader<F>) -> impl std::panic::RefUnwindSafe where F: std::panic::RefUnwindSafe { a }
fn keep_2028<F>(a: raft_storage::SnapshotReader<F>) -> impl std::panic::UnwindSafe where F: std::panic::UnwindSafe { a }
fn keep_2029<F: std::fmt::Debug>(a: raft_storage::SnapshotReader<F>) -> impl std::fmt::Debug { a }
fn keep_2030<F>(a: raft_storage::SnapshotWriter<F>) -> impl Send where F: Send { a }
fn keep_2031<F>(a: raft_storage::SnapshotWriter<F>) -> impl Sync where F: Sync { a }
fn keep_2032<F>(a: raft_storage::SnapshotWriter<F>) -> impl Unpin where F: Unpin { a }
fn keep_2033<F>(a: raft_storage::SnapshotWriter<F>) -> impl std::panic::RefUnwindSafe where F: std::panic::RefUnwindSafe { a }
fn keep_2034<F>(a: raft_storage::SnapshotWriter<F>) -> impl std::panic::UnwindSafe where F: std::panic::UnwindSafe { a }
fn keep_2035<F: std::fmt::Debug>(a: raft_storage::SnapshotWriter<F>) -> impl std::fmt::Debug { a }
fn keep_2036<D>(a: raft_storage::Snapshots<D>) -> impl Send where D: Send, D::File: Send, D: raft_storage::Disk { a }
fn keep_2037<D>(a: raft_storage::Snapshots<D>) -> impl Sync where D: Sync, D::File: Sync, D: raft_storage::Disk { a }
fn keep_2038<D>(a: raft_storage::Snapshots<D>) -> impl Unpin where D: Unpin, D::File: Unpin, D: raft_storage::Disk { a }
fn keep_2039<D>(a: raft_storage::Snapshots<D>) -> impl std::panic::RefUnwindSafe where D: std::panic::RefUnwindSafe, D::File: std::panic::RefUnwindSafe, D: raft_storage::Disk { a }
fn keep_2040<D>(a: raft_storage::Snapshots<D>) -> impl std::panic::UnwindSafe where D: std::panic::UnwindSafe, D::File: std::panic::UnwindSafe, D: raft_storage::Disk { a }
fn keep_2041<D: std::fmt::Debug + raft_storage::Disk>(a: raft_storage::Snapshots<D>) -> impl std::fmt::Debug where D::File: std::fmt::Debug { a }
fn keep_2042<D>(a: raft_storage::Storage<D>) -> impl Send where D: Send, D::File: Send, D: raft_storage::Disk { a }
fn keep_2043<D>(a: raft_storage::Storage<D>) -> impl Unpin where D: Unpin, D::File: Unpin, D: raft_storage::Disk { a }
fn keep_2044<D: raft_storage::Disk>(a: raft_storage::Storage<D>) -> impl std::fmt::Debug { a }
fn keep_2045(a: raft_storage::Survey) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2046(a: raft_storage::TornTail) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2047(a: raft_storage::Unsynced) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2048(a: raft_storage::Verified) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2049(a: raft_storage::VerifiedLog) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2050(a: raft_storage::VotedDisks) -> impl Clone + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2051(a: raft_storage::WriteError) -> impl Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_2052(a: raft_storage::mem_disk::MemFile) -> impl Send + Sync + Unpin + raft_storage::DiskFile + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// raft_tls
fn keep_2053(a0: &raft_tls::Files, a1: raft_tls::Purpose) -> Result<raft_tls::Certificates, raft_tls::LoadError> { raft_tls::Certificates::load(a0, a1) }
fn keep_2054(a0: raft_tls::Certificates) -> raft_tls::Certificates { raft_tls::Certificates::asking_for_http2(a0) }
fn keep_2055(a0: &raft_tls::Certificates, a1: &raft_tls::Certificates) -> bool { raft_tls::Certificates::admits_all_from_a_ca_of(a0, a1) }
fn keep_2056(a0: &raft_tls::Certificates) -> Option<u64> { raft_tls::Certificates::expires_at(a0) }
fn keep_2057(a0: &raft_tls::Certificates) -> Result<(), raft_tls::LoadError> { raft_tls::Certificates::check_own(a0) }
fn keep_2058(a: raft_tls::Purpose) { match a { raft_tls::Purpose::Clients => (), raft_tls::Purpose::Peers => () } }
fn keep_2059(a: Box<raft_tls::Accepted>) -> raft_net::Stream { a.stream }
fn keep_2060(a: Box<raft_tls::Accepted>) -> bool { a.has_certificate }
fn keep_2061(a: Box<raft_tls::Accepted>) -> Option<String> { a.common_name }
fn keep_2062(a0: raft_net::Stream) -> impl Future<Output = std::io::Result<raft_tls::ClientHello>> + Send { raft_tls::ClientHello::read(a0) }
fn keep_2063(a0: &raft_tls::ClientHello) -> raft_tls::Purpose { raft_tls::ClientHello::purpose(a0) }
fn keep_2064(a0: raft_tls::ClientHello) -> impl Future<Output = ()> + Send { raft_tls::ClientHello::reject(a0) }
fn keep_2065(a0: raft_tls::Certificates) -> raft_tls::Context { raft_tls::Context::new(a0) }
fn keep_2066(a0: &raft_tls::Context) -> std::sync::Arc<raft_tls::Certificates> { raft_tls::Context::certificates(a0) }
fn keep_2067(a0: &raft_tls::Context, a1: raft_tls::Certificates) -> Vec<raft_tls::Distrusted> { raft_tls::Context::replace(a0, a1) }
fn keep_2068(a0: &raft_tls::Context, a1: raft_tls::ClientHello) -> impl Future<Output = std::io::Result<raft_tls::Accepted>> + Send { raft_tls::Context::accept(a0, a1) }
fn keep_2069(a0: raft_tls::Files, a1: (impl Into<std::path::PathBuf>), a2: (impl Into<std::path::PathBuf>)) -> raft_tls::Files { raft_tls::Files::with_identity(a0, a1, a2) }
fn keep_2070(a0: raft_tls::Files, a1: (impl Into<std::path::PathBuf>)) -> raft_tls::Files { raft_tls::Files::with_trusted_ca(a0, a1) }
fn keep_2071(a0: raft_tls::Files, a1: Vec<String>) -> raft_tls::Files { raft_tls::Files::with_allowed_names(a0, a1) }
fn keep_2072(a: Box<raft_tls::Distrusted>) -> raft_net::Socket { a.socket }
fn keep_2073(a: Box<raft_tls::Distrusted>) -> String { a.reason }
fn keep_2074(a: raft_tls::Accepted) -> impl Send + Sync + Unpin + std::fmt::Debug { a }
fn keep_2075(a: raft_tls::Certificates) -> impl PartialEq + Send + Sync + Unpin + std::fmt::Debug { a }
fn keep_2076(a: raft_tls::ClientHello) -> impl Send + Sync + Unpin { a }
fn keep_2077(a: raft_tls::Context) -> impl Clone + Send + Sync + Unpin + raft_net::Encryption + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2078(a: raft_tls::Distrusted) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2079(a: raft_tls::Files) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2080(a: raft_tls::LoadError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2081(a: raft_tls::Purpose) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// raft_view
fn keep_2082(_t: u64, _node: u64, _kind: raft_view::Kind) -> raft_view::Event { raft_view::Event { t: _t, node: _node, kind: _kind } }
fn keep_2083(a0: &mut raft_view::Event, a1: raft_view::Detail) -> () { raft_view::Event::reduce_to(a0, a1) }
const _: u32 = raft_view::FORMAT;
fn keep_2085(a: raft_view::Fault) { match a { raft_view::Fault::Kill => (), raft_view::Fault::Restart => (), raft_view::Fault::Pause => (), raft_view::Fault::Resume => (), raft_view::Fault::Cut => (), raft_view::Fault::Heal => (), raft_view::Fault::Delay => (), raft_view::Fault::DropHeartbeat => (), raft_view::Fault::DropAppend => (), raft_view::Fault::DropAck => (), _ => () } }
fn keep_2086(a: raft_view::Gap) { match a { raft_view::Gap::Load => (), raft_view::Gap::Missed => (), _ => () } }
fn keep_2087(a: Box<raft_view::Header>) -> u32 { a.format }
fn keep_2088(a: Box<raft_view::Header>) -> u64 { a.incarnation }
fn keep_2089(a: Box<raft_view::Header>) -> raft_view::Cursor { a.cursor }
fn keep_2090(a: Box<raft_view::Header>) -> bool { a.more }
fn keep_2091(a: Box<raft_view::Header>) -> raft_view::Detail { a.detail }
fn keep_2092(a: Box<raft_view::Header>) -> bool { a.may_write }
fn keep_2093(a: Box<raft_view::Header>) -> std::collections::BTreeMap<String, String> { a.addresses }
fn keep_2094(a: Box<raft_view::Header>) -> u64 { a.heartbeat_ms }
fn keep_2095(a: Box<raft_view::Header>) -> [u64; 2] { a.election_ms }
fn keep_2096(_0: Box<raft_view::Header>) -> raft_view::Kind { raft_view::Kind::Header { 0: _0 } }
fn keep_2097(_0: Box<raft_view::State>) -> raft_view::Kind { raft_view::Kind::State { 0: _0 } }
fn keep_2098(_reason: raft_view::Gap) -> raft_view::Kind { raft_view::Kind::Gap { reason: _reason } }
fn keep_2099(_from: raft_view::Role, _role: raft_view::Role, _term: u64, _cause: raft_view::Word, _reason: String) -> raft_view::Kind { raft_view::Kind::Role { from: _from, role: _role, term: _term, cause: _cause, reason: _reason } }
fn keep_2100(_term: u64, _vote: Option<u64>) -> raft_view::Kind { raft_view::Kind::Term { term: _term, vote: _vote } }
fn keep_2101(_leader: Option<u64>) -> raft_view::Kind { raft_view::Kind::Leader { leader: _leader } }
fn keep_2102(_us: u64) -> raft_view::Kind { raft_view::Kind::Timer { us: _us } }
fn keep_2103(_entries: Vec<raft_view::Run>) -> raft_view::Kind { raft_view::Kind::Append { entries: _entries } }
fn keep_2104(_number: u64) -> raft_view::Kind { raft_view::Kind::Write { number: _number } }
fn keep_2105(_number: u64, _index: u64, _us: Option<u64>) -> raft_view::Kind { raft_view::Kind::Sync { number: _number, index: _index, us: _us } }
fn keep_2106(_index: u64) -> raft_view::Kind { raft_view::Kind::Commit { index: _index } }
fn keep_2107(_index: u64) -> raft_view::Kind { raft_view::Kind::Apply { index: _index } }
fn keep_2108(_index: u64, _members: Box<raft_view::Members>) -> raft_view::Kind { raft_view::Kind::Members { index: _index, members: _members } }
fn keep_2109(_base: raft_view::Position, _installed: bool) -> raft_view::Kind { raft_view::Kind::Snapshot { base: _base, installed: _installed } }
fn keep_2110(_peer: u64, _message: raft_view::Message) -> raft_view::Kind { raft_view::Kind::Send { peer: _peer, message: _message } }
fn keep_2111(_peer: u64, _message: raft_view::Message) -> raft_view::Kind { raft_view::Kind::Receive { peer: _peer, message: _message } }
fn keep_2112(_peer: u64, _message: raft_view::Message, _reason: raft_view::Word) -> raft_view::Kind { raft_view::Kind::Lost { peer: _peer, message: _message, reason: _reason } }
fn keep_2113(_peer: u64) -> raft_view::Kind { raft_view::Kind::Gone { peer: _peer } }
fn keep_2114(_id: u64, _kind: raft_view::Word, _count: u64, _command: Option<Box<raft_view::Command>>) -> raft_view::Kind { raft_view::Kind::Request { id: _id, kind: _kind, count: _count, command: _command } }
fn keep_2115(_id: u64, _count: u64, _error: Option<String>) -> raft_view::Kind { raft_view::Kind::Response { id: _id, count: _count, error: _error } }
fn keep_2116(_text: String) -> raft_view::Kind { raft_view::Kind::Note { text: _text } }
fn keep_2117(_fault: raft_view::Fault, _peer: Option<u64>, _ms: Option<u64>) -> raft_view::Kind { raft_view::Kind::Fault { fault: _fault, peer: _peer, ms: _ms } }
fn keep_2118(a: raft_view::Kind) { match a { raft_view::Kind::Header { .. } => (), raft_view::Kind::State { .. } => (), raft_view::Kind::Gap { .. } => (), raft_view::Kind::Role { .. } => (), raft_view::Kind::Term { .. } => (), raft_view::Kind::Leader { .. } => (), raft_view::Kind::Timer { .. } => (), raft_view::Kind::Append { .. } => (), raft_view::Kind::Write { .. } => (), raft_view::Kind::Sync { .. } => (), raft_view::Kind::Commit { .. } => (), raft_view::Kind::Apply { .. } => (), raft_view::Kind::Members { .. } => (), raft_view::Kind::Snapshot { .. } => (), raft_view::Kind::Send { .. } => (), raft_view::Kind::Receive { .. } => (), raft_view::Kind::Lost { .. } => (), raft_view::Kind::Gone { .. } => (), raft_view::Kind::Request { .. } => (), raft_view::Kind::Response { .. } => (), raft_view::Kind::Note { .. } => (), raft_view::Kind::Fault { .. } => (), raft_view::Kind::Unknown => (), _ => () } }
fn keep_2119(a: raft_view::Role) { match a { raft_view::Role::Follower => (), raft_view::Role::PreCandidate => (), raft_view::Role::Candidate => (), raft_view::Role::Leader => () } }
fn keep_2120(_incarnation: u64, _role: raft_view::Role, _term: u64, _vote: Option<u64>, _leader: Option<u64>, _base: raft_view::Position, _log: Vec<raft_view::Run>, _synced: u64, _commit: u64, _applied: u64, _members: raft_view::Members) -> raft_view::State { raft_view::State { incarnation: _incarnation, role: _role, term: _term, vote: _vote, leader: _leader, base: _base, log: _log, synced: _synced, commit: _commit, applied: _applied, members: _members } }
fn keep_2121(a0: &mut raft_view::State, a1: &raft_view::Kind) -> () { raft_view::State::follow(a0, a1) }
fn keep_2122(a0: &raft_view::State) -> u64 { raft_view::State::last_index(a0) }
fn keep_2123(a0: &raft_view::State, a1: u64) -> Option<u64> { raft_view::State::term_at(a0, a1) }
fn keep_2124(a0: &[u8]) -> std::io::Result<Vec<raft_view::Event>> { raft_view::from_lines(a0) }
fn keep_2125<'a>(a0: (impl IntoIterator<Item = &'a raft_view::Event>)) -> String { raft_view::to_lines(a0) }
fn keep_2126(a: Box<raft_view::Command>) -> raft_view::Word { a.operation }
fn keep_2127(a: Box<raft_view::Command>) -> Option<String> { a.key }
fn keep_2128(a: Box<raft_view::Command>) -> Option<String> { a.value }
const fn keep_2129(a0: &'static str) -> raft_view::Command { raft_view::Command::new(a0) }
fn keep_2130(a0: raft_view::Command, a1: &[u8]) -> raft_view::Command { raft_view::Command::with_key(a0, a1) }
fn keep_2131(a0: raft_view::Command, a1: &[u8]) -> raft_view::Command { raft_view::Command::with_value(a0, a1) }
fn keep_2132(_voters: Vec<u64>, _learners: Vec<u64>, _old_voters: Option<Vec<u64>>) -> raft_view::Members { raft_view::Members { voters: _voters, learners: _learners, old_voters: _old_voters } }
fn keep_2133(_index: u64, _term: u64) -> raft_view::Position { raft_view::Position { index: _index, term: _term } }
fn keep_2134(_index: u64, _count: u64, _term: u64, _command: Option<Box<raft_view::Command>>, _members: Option<Box<raft_view::Members>>) -> raft_view::Run { raft_view::Run { index: _index, count: _count, term: _term, command: _command, members: _members } }
fn keep_2135(_last: raft_view::Position) -> raft_view::Body { raft_view::Body::PreVote { last: _last } }
fn keep_2136(_cause: raft_view::Word, _reason: String) -> raft_view::Body { raft_view::Body::PreVoteReply { cause: _cause, reason: _reason } }
fn keep_2137(_last: raft_view::Position) -> raft_view::Body { raft_view::Body::RequestVote { last: _last } }
fn keep_2138(_cause: raft_view::Word, _reason: String) -> raft_view::Body { raft_view::Body::RequestVoteReply { cause: _cause, reason: _reason } }
fn keep_2139(_prev: raft_view::Position, _entries: Vec<raft_view::Run>, _commit: u64) -> raft_view::Body { raft_view::Body::AppendEntries { prev: _prev, entries: _entries, commit: _commit } }
fn keep_2140(_matched: Option<u64>, _prev: Option<raft_view::Position>, _hint: Option<raft_view::Position>) -> raft_view::Body { raft_view::Body::AppendEntriesReply { matched: _matched, prev: _prev, hint: _hint } }
fn keep_2141(_commit: u64, _round: u64) -> raft_view::Body { raft_view::Body::Heartbeat { commit: _commit, round: _round } }
fn keep_2142(_round: u64) -> raft_view::Body { raft_view::Body::HeartbeatReply { round: _round } }
fn keep_2143(_last: raft_view::Position, _offset: u64) -> raft_view::Body { raft_view::Body::InstallSnapshot { last: _last, offset: _offset } }
fn keep_2144(_last: raft_view::Position, _offset: u64) -> raft_view::Body { raft_view::Body::InstallSnapshotReply { last: _last, offset: _offset } }
fn keep_2145(_id: u64) -> raft_view::Body { raft_view::Body::ReadIndex { id: _id } }
fn keep_2146(_id: u64) -> raft_view::Body { raft_view::Body::ReadIndexReply { id: _id } }
fn keep_2147(_id: u64) -> raft_view::Body { raft_view::Body::Forward { id: _id } }
fn keep_2148(_id: u64) -> raft_view::Body { raft_view::Body::ForwardReply { id: _id } }
fn keep_2149(a: raft_view::Body) { match a { raft_view::Body::PreVote { .. } => (), raft_view::Body::PreVoteReply { .. } => (), raft_view::Body::RequestVote { .. } => (), raft_view::Body::RequestVoteReply { .. } => (), raft_view::Body::AppendEntries { .. } => (), raft_view::Body::AppendEntriesReply { .. } => (), raft_view::Body::Heartbeat { .. } => (), raft_view::Body::HeartbeatReply { .. } => (), raft_view::Body::InstallSnapshot { .. } => (), raft_view::Body::InstallSnapshotReply { .. } => (), raft_view::Body::SnapshotRequest => (), raft_view::Body::TimeoutNow => (), raft_view::Body::ReadIndex { .. } => (), raft_view::Body::ReadIndexReply { .. } => (), raft_view::Body::Forward { .. } => (), raft_view::Body::ForwardReply { .. } => (), raft_view::Body::Unknown => (), _ => () } }
fn keep_2150(_body: raft_view::Body, _term: u64) -> raft_view::Message { raft_view::Message { body: _body, term: _term } }
fn keep_2151(a0: &str) -> String { raft_view::content_security_policy(a0) }
fn keep_2152(a0: &str) -> String { raft_view::live_page(a0) }
fn keep_2153(a0: &str, a1: &[raft_view::Event]) -> String { raft_view::recording_page(a0, a1) }
fn keep_2154(_incarnation: u64, _next: u64) -> raft_view::Cursor { raft_view::Cursor { incarnation: _incarnation, next: _next } }
fn keep_2155(a: raft_view::Detail) { match a { raft_view::Detail::Protocol => (), raft_view::Detail::Keys => (), raft_view::Detail::Values => () } }
fn keep_2156(a: Box<raft_view::Request>) -> Option<raft_view::Cursor> { a.after }
fn keep_2157(a: Box<raft_view::Request>) -> raft_view::Detail { a.detail }
const fn keep_2158(a0: Option<raft_view::Cursor>, a1: raft_view::Detail) -> raft_view::Request { raft_view::Request::new(a0, a1) }
fn keep_2159(a0: raft_view::Request) -> Vec<u8> { raft_view::Request::to_payload(a0) }
fn keep_2160(a0: &[u8]) -> Option<raft_view::Request> { raft_view::Request::from_payload(a0) }
fn keep_2161(a: Box<raft_view::Word>) -> Box<std::borrow::Cow<'static, str>> { a }
fn keep_2162(a: String) -> impl From<raft_view::Cursor> { a }
fn keep_2163(a: raft_view::Body) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2164<'de>(a: raft_view::Body) -> impl serde::Deserialize<'de> { a }
fn keep_2165(a: raft_view::Command) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2166<'de>(a: raft_view::Command) -> impl serde::Deserialize<'de> { a }
fn keep_2167(a: raft_view::Cursor) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::convert::TryFrom<String, Error = &'static str> + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2168<'de>(a: raft_view::Cursor) -> impl serde::Deserialize<'de> { a }
fn keep_2169(a: raft_view::Detail) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2170<'de>(a: raft_view::Detail) -> impl serde::Deserialize<'de> { a }
fn keep_2171(a: raft_view::Event) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2172<'de>(a: raft_view::Event) -> impl serde::Deserialize<'de> { a }
fn keep_2173(a: raft_view::Fault) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2174<'de>(a: raft_view::Fault) -> impl serde::Deserialize<'de> { a }
fn keep_2175(a: raft_view::Gap) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2176<'de>(a: raft_view::Gap) -> impl serde::Deserialize<'de> { a }
fn keep_2177(a: raft_view::Header) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2178<'de>(a: raft_view::Header) -> impl serde::Deserialize<'de> { a }
fn keep_2179(a: raft_view::Kind) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2180<'de>(a: raft_view::Kind) -> impl serde::Deserialize<'de> { a }
fn keep_2181(a: raft_view::Members) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2182<'de>(a: raft_view::Members) -> impl serde::Deserialize<'de> { a }
fn keep_2183(a: raft_view::Message) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2184<'de>(a: raft_view::Message) -> impl serde::Deserialize<'de> { a }
fn keep_2185(a: raft_view::Position) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2186<'de>(a: raft_view::Position) -> impl serde::Deserialize<'de> { a }
fn keep_2187(a: raft_view::Request) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2188<'de>(a: raft_view::Request) -> impl serde::Deserialize<'de> where raft_view::Request: Default { a }
fn keep_2189(a: raft_view::Role) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2190<'de>(a: raft_view::Role) -> impl serde::Deserialize<'de> { a }
fn keep_2191(a: raft_view::Run) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2192<'de>(a: raft_view::Run) -> impl serde::Deserialize<'de> { a }
fn keep_2193(a: raft_view::State) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2194<'de>(a: raft_view::State) -> impl serde::Deserialize<'de> { a }

// raftctl
const _: &str = raftctl::flags::DEFAULT_ENDPOINTS;
fn keep_2196(_endpoints: String, _timeout: String, _output: raftctl::output::Form, _read: raftctl::flags::Read, _keep_going: bool, _command: Vec<std::ffi::OsString>) -> raftctl::flags::Flags { raftctl::flags::Flags { endpoints: _endpoints, timeout: _timeout, output: _output, read: _read, keep_going: _keep_going, command: _command } }
fn keep_2197(a0: &raftctl::flags::Flags) -> Result<kv_client::ClientConfig, String> { raftctl::flags::Flags::client_config(a0) }
fn keep_2198(a: raftctl::flags::Read) { match a { raftctl::flags::Read::Linearizable => (), raftctl::flags::Read::Lease => (), raftctl::flags::Read::Local => () } }
fn keep_2199(a: raftctl::output::Form) { match a { raftctl::output::Form::Text => (), raftctl::output::Form::Json => () } }
fn keep_2200(_out: bool, _colour: bool) -> raftctl::output::Terminal { raftctl::output::Terminal { out: _out, colour: _colour } }
const fn keep_2201<Out: std::io::Write, Notes: std::io::Write>(a0: raftctl::output::Form, a1: raftctl::output::Terminal, a2: Out, a3: Notes) -> raftctl::output::Output<Out, Notes> { <raftctl::output::Output<Out, Notes>>::new(a0, a1, a2, a3) }
fn keep_2202(_quote: &'static str, _column: usize) -> raftctl::words::SplitError { raftctl::words::SplitError::UnclosedQuote { quote: _quote, column: _column } }
fn keep_2203(_column: usize) -> raftctl::words::SplitError { raftctl::words::SplitError::TrailingBackslash { column: _column } }
fn keep_2204(_column: usize, _escape: String) -> raftctl::words::SplitError { raftctl::words::SplitError::UnknownEscape { column: _column, escape: _escape } }
fn keep_2205(a: raftctl::words::SplitError) { match a { raftctl::words::SplitError::UnclosedQuote { .. } => (), raftctl::words::SplitError::TrailingBackslash { .. } => (), raftctl::words::SplitError::UnknownEscape { .. } => () } }
fn keep_2206(a0: &[u8]) -> Result<Vec<Vec<u8>>, raftctl::words::SplitError> { raftctl::words::split(a0) }
fn keep_2207(a0: &[u8]) -> String { raftctl::words::quote(a0) }
fn keep_2208(a0: (impl IntoIterator<Item = std::ffi::OsString>)) -> std::process::ExitCode { raftctl::run(a0) }
fn keep_2209(a: raftctl::flags::Flags) -> impl Send + Sync + Unpin + clap::Args + clap::CommandFactory + clap::FromArgMatches + clap::Parser + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2210(a: raftctl::flags::Read) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + clap::ValueEnum + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2211(a: raftctl::output::Form) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + clap::ValueEnum + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2212<Out, Notes>(a: raftctl::output::Output<Out, Notes>) -> impl Send where Out: Send, Notes: Send { a }
fn keep_2213<Out, Notes>(a: raftctl::output::Output<Out, Notes>) -> impl Sync where Out: Sync, Notes: Sync { a }
fn keep_2214<Out, Notes>(a: raftctl::output::Output<Out, Notes>) -> impl Unpin where Out: Unpin, Notes: Unpin { a }
fn keep_2215<Out, Notes>(a: raftctl::output::Output<Out, Notes>) -> impl std::panic::RefUnwindSafe where Out: std::panic::RefUnwindSafe, Notes: std::panic::RefUnwindSafe { a }
fn keep_2216<Out, Notes>(a: raftctl::output::Output<Out, Notes>) -> impl std::panic::UnwindSafe where Out: std::panic::UnwindSafe, Notes: std::panic::UnwindSafe { a }
fn keep_2217(a: raftctl::output::Terminal) -> impl Clone + Copy + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2218(a: raftctl::words::SplitError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// raftd
fn keep_2219(_host: String) -> raftd::config::AddressError { raftd::config::AddressError::MissingPort { host: _host } }
fn keep_2220(_port: String) -> raftd::config::AddressError { raftd::config::AddressError::MissingHost { port: _port } }
fn keep_2221(_port: String) -> raftd::config::AddressError { raftd::config::AddressError::PortNotANumber { port: _port } }
fn keep_2222(_port: String) -> raftd::config::AddressError { raftd::config::AddressError::PortTooLarge { port: _port } }
fn keep_2223(_text: String) -> raftd::config::AddressError { raftd::config::AddressError::NotIpv6 { text: _text } }
fn keep_2224(_host: String) -> raftd::config::AddressError { raftd::config::AddressError::NotIpv4 { host: _host } }
fn keep_2225(_host: String) -> raftd::config::AddressError { raftd::config::AddressError::NotAName { host: _host } }
fn keep_2226(a: raftd::config::AddressError) { match a { raftd::config::AddressError::Empty => (), raftd::config::AddressError::MissingPort { .. } => (), raftd::config::AddressError::MissingHost { .. } => (), raftd::config::AddressError::PortNotANumber { .. } => (), raftd::config::AddressError::PortTooLarge { .. } => (), raftd::config::AddressError::PortZero => (), raftd::config::AddressError::BracketsMissing => (), raftd::config::AddressError::NotIpv6 { .. } => (), raftd::config::AddressError::NotIpv4 { .. } => (), raftd::config::AddressError::NotAName { .. } => () } }
const fn keep_2227(a0: &raftd::config::HostPort) -> u16 { raftd::config::HostPort::port(a0) }
fn keep_2228(a0: &raftd::config::HostPort, a1: u16) -> raftd::config::HostPort { raftd::config::HostPort::with_port(a0, a1) }
fn keep_2229(a0: &raftd::config::HostPort) -> bool { raftd::config::HostPort::is_wildcard(a0) }
fn keep_2230(_setting: raftd::config::Setting, _text: String, _origin: raftd::config::Origin) -> raftd::config::Given { raftd::config::Given { setting: _setting, text: _text, origin: _origin } }
fn keep_2231(a: raftd::config::Setting) { match a { raftd::config::Setting::Id => (), raftd::config::Setting::DataDir => (), raftd::config::Setting::Listen => (), raftd::config::Setting::PeerListen => (), raftd::config::Setting::Advertise => (), raftd::config::Setting::AdvertisePeer => (), raftd::config::Setting::Cluster => (), raftd::config::Setting::Join => (), raftd::config::Setting::Dial => (), raftd::config::Setting::ElectionTimeout => (), raftd::config::Setting::HeartbeatInterval => (), raftd::config::Setting::ReadLease => (), raftd::config::Setting::SnapshotThreshold => (), raftd::config::Setting::SegmentSize => (), raftd::config::Setting::HistoryBytes => (), raftd::config::Setting::QuotaBytes => (), raftd::config::Setting::LogFormat => (), raftd::config::Setting::MaxKeyBytes => (), raftd::config::Setting::MaxValueBytes => (), raftd::config::Setting::MaxRequestBytes => (), raftd::config::Setting::MaxTransactionOperations => (), raftd::config::Setting::MaxConnections => (), raftd::config::Setting::MaxRequestsInFlight => (), raftd::config::Setting::HandshakeTimeout => () } }
const _: [raftd::config::Setting; 24] = raftd::config::Setting::ALL;
const fn keep_2233(a0: raftd::config::Setting) -> &'static str { raftd::config::Setting::name(a0) }
fn keep_2234(a0: raftd::config::Setting) -> String { raftd::config::Setting::variable(a0) }
const fn keep_2235(a0: raftd::config::Setting) -> Option<&'static str> { raftd::config::Setting::default(a0) }
fn keep_2236(_0: raftd::config::FileError) -> raftd::config::ConfigError { raftd::config::ConfigError::File { 0: _0 } }
fn keep_2237(_name: String, _suggestion: Option<String>) -> raftd::config::ConfigError { raftd::config::ConfigError::UnknownVariable { name: _name, suggestion: _suggestion } }
fn keep_2238(_name: String) -> raftd::config::ConfigError { raftd::config::ConfigError::VariableNotUnicode { name: _name } }
fn keep_2239(_settings: Vec<raftd::config::Setting>) -> raftd::config::ConfigError { raftd::config::ConfigError::Missing { settings: _settings } }
fn keep_2240(_given: Box<raftd::config::Given>, _problem: raftd::config::Problem) -> raftd::config::ConfigError { raftd::config::ConfigError::Invalid { given: _given, problem: _problem } }
fn keep_2241(_given: String, _problem: raftd::config::Problem) -> raftd::config::ConfigError { raftd::config::ConfigError::InvalidExtra { given: _given, problem: _problem } }
fn keep_2242(_value: String, _source: tracing_subscriber::filter::ParseError) -> raftd::config::ConfigError { raftd::config::ConfigError::LogFilter { value: _value, source: _source } }
fn keep_2243(_name: String, _suggestion: Option<String>) -> raftd::config::ConfigError { raftd::config::ConfigError::UnknownSetting { name: _name, suggestion: _suggestion } }
fn keep_2244(a: raftd::config::ConfigError) { match a { raftd::config::ConfigError::File { .. } => (), raftd::config::ConfigError::UnknownVariable { .. } => (), raftd::config::ConfigError::VariableNotUnicode { .. } => (), raftd::config::ConfigError::Missing { .. } => (), raftd::config::ConfigError::Invalid { .. } => (), raftd::config::ConfigError::InvalidExtra { .. } => (), raftd::config::ConfigError::ClusterAndJoin => (), raftd::config::ConfigError::LogFilter { .. } => (), raftd::config::ConfigError::UnknownSetting { .. } => (), _ => () } }
fn keep_2245(_path: std::path::PathBuf, _source: std::io::Error) -> raftd::config::FileError { raftd::config::FileError::Unreadable { path: _path, source: _source } }
fn keep_2246(_path: std::path::PathBuf) -> raftd::config::FileError { raftd::config::FileError::Directory { path: _path } }
fn keep_2247(_path: std::path::PathBuf, _limit_bytes: u64) -> raftd::config::FileError { raftd::config::FileError::TooLarge { path: _path, limit_bytes: _limit_bytes } }
fn keep_2248(_path: std::path::PathBuf) -> raftd::config::FileError { raftd::config::FileError::Utf16 { path: _path } }
fn keep_2249(_path: std::path::PathBuf, _line: usize) -> raftd::config::FileError { raftd::config::FileError::NotUnicode { path: _path, line: _line } }
fn keep_2250(_path: std::path::PathBuf, _line: usize, _message: String, _text: String) -> raftd::config::FileError { raftd::config::FileError::Syntax { path: _path, line: _line, message: _message, text: _text } }
fn keep_2251(_path: std::path::PathBuf, _line: usize, _key: String, _suggestion: Option<String>) -> raftd::config::FileError { raftd::config::FileError::UnknownKey { path: _path, line: _line, key: _key, suggestion: _suggestion } }
fn keep_2252(_path: std::path::PathBuf, _line: usize, _setting: raftd::config::Setting) -> raftd::config::FileError { raftd::config::FileError::Duplicate { path: _path, line: _line, setting: _setting } }
fn keep_2253(_path: std::path::PathBuf, _line: usize, _setting: raftd::config::Setting, _wanted: &'static str, _found: &'static str) -> raftd::config::FileError { raftd::config::FileError::WrongType { path: _path, line: _line, setting: _setting, wanted: _wanted, found: _found } }
fn keep_2254(a: raftd::config::FileError) { match a { raftd::config::FileError::Unreadable { .. } => (), raftd::config::FileError::Directory { .. } => (), raftd::config::FileError::TooLarge { .. } => (), raftd::config::FileError::Utf16 { .. } => (), raftd::config::FileError::NotUnicode { .. } => (), raftd::config::FileError::Syntax { .. } => (), raftd::config::FileError::UnknownKey { .. } => (), raftd::config::FileError::Duplicate { .. } => (), raftd::config::FileError::WrongType { .. } => (), _ => () } }
fn keep_2255(_0: raftd::units::UnitError) -> raftd::config::Problem { raftd::config::Problem::Unit { 0: _0 } }
fn keep_2256(_0: raftd::config::AddressError) -> raftd::config::Problem { raftd::config::Problem::Address { 0: _0 } }
fn keep_2257(_0: raftd::logging::UnknownLogFormat) -> raftd::config::Problem { raftd::config::Problem::LogFormat { 0: _0 } }
fn keep_2258(_item: String) -> raftd::config::Problem { raftd::config::Problem::NotAMember { item: _item } }
fn keep_2259(_item: String, _problem: Box<raftd::config::Problem>) -> raftd::config::Problem { raftd::config::Problem::Item { item: _item, problem: _problem } }
fn keep_2260(_id: raft_core::NodeId) -> raftd::config::Problem { raftd::config::Problem::IdTwice { id: _id } }
fn keep_2261(_address: String, _first: raft_core::NodeId, _second: raft_core::NodeId) -> raftd::config::Problem { raftd::config::Problem::AddressTwice { address: _address, first: _first, second: _second } }
fn keep_2262(_count: usize, _most: usize) -> raftd::config::Problem { raftd::config::Problem::TooManyMembers { count: _count, most: _most } }
fn keep_2263(_id: raft_core::NodeId) -> raftd::config::Problem { raftd::config::Problem::SelfNotInCluster { id: _id } }
fn keep_2264(_id: raft_core::NodeId) -> raftd::config::Problem { raftd::config::Problem::DialsItself { id: _id } }
fn keep_2265(_address: String) -> raftd::config::Problem { raftd::config::Problem::Wildcard { address: _address } }
fn keep_2266(_least: String, _most: String) -> raftd::config::Problem { raftd::config::Problem::OutOfRange { least: _least, most: _most } }
fn keep_2267(_min: std::time::Duration) -> raftd::config::Problem { raftd::config::Problem::RangeTooNarrow { min: _min } }
fn keep_2268(_election_min: std::time::Duration, _election_min_half_ms: u128) -> raftd::config::Problem { raftd::config::Problem::HeartbeatTooSlow { election_min: _election_min, election_min_half_ms: _election_min_half_ms } }
fn keep_2269(_needed_bytes: u64) -> raftd::config::Problem { raftd::config::Problem::RequestBelowValue { needed_bytes: _needed_bytes } }
fn keep_2270(_0: &'static str) -> raftd::config::Problem { raftd::config::Problem::Expected { 0: _0 } }
fn keep_2271(_0: &'static str) -> raftd::config::Problem { raftd::config::Problem::Needs { 0: _0 } }
fn keep_2272(a: raftd::config::Problem) { match a { raftd::config::Problem::Unit { .. } => (), raftd::config::Problem::Address { .. } => (), raftd::config::Problem::LogFormat { .. } => (), raftd::config::Problem::LogFilter => (), raftd::config::Problem::IdZero => (), raftd::config::Problem::NoDirectory => (), raftd::config::Problem::NotAMember { .. } => (), raftd::config::Problem::EmptyItem => (), raftd::config::Problem::Item { .. } => (), raftd::config::Problem::IdTwice { .. } => (), raftd::config::Problem::AddressTwice { .. } => (), raftd::config::Problem::TooManyMembers { .. } => (), raftd::config::Problem::SelfNotInCluster { .. } => (), raftd::config::Problem::DialsItself { .. } => (), raftd::config::Problem::AdvertiseMissing => (), raftd::config::Problem::Wildcard { .. } => (), raftd::config::Problem::OutOfRange { .. } => (), raftd::config::Problem::NotARange => (), raftd::config::Problem::RangeTooNarrow { .. } => (), raftd::config::Problem::HeartbeatTooSlow { .. } => (), raftd::config::Problem::RequestBelowValue { .. } => (), raftd::config::Problem::AdvertisePeerMissing => (), raftd::config::Problem::Expected { .. } => (), raftd::config::Problem::Needs { .. } => (), _ => () } }
fn keep_2273(_path: std::path::PathBuf, _line: usize) -> raftd::config::Origin { raftd::config::Origin::File { path: _path, line: _line } }
fn keep_2274(a: raftd::config::Origin) { match a { raftd::config::Origin::Flag => (), raftd::config::Origin::Environment => (), raftd::config::Origin::File { .. } => (), raftd::config::Origin::Default => () } }
const fn keep_2275(a0: &raftd::config::Config) -> raft_core::NodeId { raftd::config::Config::id(a0) }
fn keep_2276<'this>(a0: &'this raftd::config::Config) -> &'this std::path::Path { raftd::config::Config::data_dir(a0) }
const fn keep_2277<'this>(a0: &'this raftd::config::Config) -> &'this raftd::config::HostPort { raftd::config::Config::listen(a0) }
const fn keep_2278<'this>(a0: &'this raftd::config::Config) -> Option<&'this raftd::config::HostPort> { raftd::config::Config::peer_listen(a0) }
fn keep_2279(a0: &raftd::config::Config, a1: u16) -> raftd::config::HostPort { raftd::config::Config::client_address(a0, a1) }
const fn keep_2280<'this>(a0: &'this raftd::config::Config) -> Option<&'this raftd::config::HostPort> { raftd::config::Config::advertise_peer(a0) }
fn keep_2281<'this>(a0: &'this raftd::config::Config) -> &'this [raftd::config::HostPort] { raftd::config::Config::join(a0) }
const fn keep_2282<'this>(a0: &'this raftd::config::Config) -> Option<&'this std::collections::BTreeMap<raft_core::NodeId, raftd::config::HostPort>> { raftd::config::Config::cluster(a0) }
const fn keep_2283<'this>(a0: &'this raftd::config::Config) -> &'this std::collections::BTreeMap<raft_core::NodeId, raftd::config::HostPort> { raftd::config::Config::dial(a0) }
const fn keep_2284(a0: &raftd::config::Config) -> raftd::config::Timers { raftd::config::Config::timers(a0) }
const fn keep_2285(a0: &raftd::config::Config) -> Option<std::time::Duration> { raftd::config::Config::read_lease(a0) }
const fn keep_2286(a0: &raftd::config::Config) -> u64 { raftd::config::Config::snapshot_threshold_bytes(a0) }
const fn keep_2287(a0: &raftd::config::Config) -> u64 { raftd::config::Config::segment_size_bytes(a0) }
const fn keep_2288(a0: &raftd::config::Config) -> kv_store::Policy { raftd::config::Config::policy(a0) }
const fn keep_2289(a0: &raftd::config::Config) -> raftd::logging::LogFormat { raftd::config::Config::log_format(a0) }
const fn keep_2290(a0: &raftd::config::Config) -> raftd::config::Limits { raftd::config::Config::limits(a0) }
const fn keep_2291(a0: &raftd::config::Config) -> Option<u32> { raftd::config::Config::max_feature_level(a0) }
fn keep_2292<'this>(a0: &'this raftd::config::Config) -> &'this [raftd::config::Warning] { raftd::config::Config::warnings(a0) }
fn keep_2293(_key_bytes: u64, _value_bytes: u64, _request_bytes: u64, _transaction_operations: u64, _connections: u64, _requests_in_flight: u64, _handshake: std::time::Duration) -> raftd::config::Limits { raftd::config::Limits { key_bytes: _key_bytes, value_bytes: _value_bytes, request_bytes: _request_bytes, transaction_operations: _transaction_operations, connections: _connections, requests_in_flight: _requests_in_flight, handshake: _handshake } }
fn keep_2294(_election_timeout_min: std::time::Duration, _election_timeout_max: std::time::Duration, _heartbeat_interval: std::time::Duration) -> raftd::config::Timers { raftd::config::Timers { election_timeout_min: _election_timeout_min, election_timeout_max: _election_timeout_max, heartbeat_interval: _heartbeat_interval } }
fn keep_2295(_listen: raftd::config::HostPort) -> raftd::config::Warning { raftd::config::Warning::OpenWire { listen: _listen } }
fn keep_2296(_members: usize) -> raftd::config::Warning { raftd::config::Warning::EvenCluster { members: _members } }
fn keep_2297(_address: raftd::config::HostPort, _listen: raftd::config::HostPort) -> raftd::config::Warning { raftd::config::Warning::PeerPortDiffers { address: _address, listen: _listen } }
fn keep_2298(_id: raft_core::NodeId) -> raftd::config::Warning { raftd::config::Warning::DialsStranger { id: _id } }
fn keep_2299(_lease: std::time::Duration, _harmless: std::time::Duration) -> raftd::config::Warning { raftd::config::Warning::LongReadLease { lease: _lease, harmless: _harmless } }
fn keep_2300(_listen: raftd::config::HostPort) -> raftd::config::Warning { raftd::config::Warning::OpenToPeers { listen: _listen } }
fn keep_2301(_listen: raftd::config::HostPort) -> raftd::config::Warning { raftd::config::Warning::Unencrypted { listen: _listen } }
fn keep_2302(a: raftd::config::Warning) { match a { raftd::config::Warning::OpenWire { .. } => (), raftd::config::Warning::EvenCluster { .. } => (), raftd::config::Warning::PeerPortDiffers { .. } => (), raftd::config::Warning::DialsStranger { .. } => (), raftd::config::Warning::LongReadLease { .. } => (), raftd::config::Warning::OpenToPeers { .. } => (), raftd::config::Warning::Unencrypted { .. } => (), _ => () } }
fn keep_2303(a: Box<raftd::config::Loaded>) -> raftd::config::Config { a.config }
fn keep_2304(a0: &raftd::config::Loaded) -> String { raftd::config::Loaded::to_toml(a0) }
fn keep_2305(a: raftd::exit::ExitStatus) { match a { raftd::exit::ExitStatus::Done => (), raftd::exit::ExitStatus::Failed => (), raftd::exit::ExitStatus::Usage => (), raftd::exit::ExitStatus::DirectoryRefused => (), raftd::exit::ExitStatus::Damaged => () } }
const fn keep_2306(a0: raftd::exit::ExitStatus) -> u8 { raftd::exit::ExitStatus::code(a0) }
fn keep_2307(_0: raftd::config::ConfigError) -> raftd::exit::RunError { raftd::exit::RunError::Configuration { 0: _0 } }
fn keep_2308(_0: String) -> raftd::exit::RunError { raftd::exit::RunError::Usage { 0: _0 } }
fn keep_2309(_0: Box<(dyn std::error::Error + Send + Sync)>) -> raftd::exit::RunError { raftd::exit::RunError::Failed { 0: _0 } }
fn keep_2310(_0: Box<(dyn std::error::Error + Send + Sync)>) -> raftd::exit::RunError { raftd::exit::RunError::DirectoryRefused { 0: _0 } }
fn keep_2311(_0: Box<(dyn std::error::Error + Send + Sync)>) -> raftd::exit::RunError { raftd::exit::RunError::Damaged { 0: _0 } }
fn keep_2312(a: raftd::exit::RunError) { match a { raftd::exit::RunError::Configuration { .. } => (), raftd::exit::RunError::Usage { .. } => (), raftd::exit::RunError::Failed { .. } => (), raftd::exit::RunError::DirectoryRefused { .. } => (), raftd::exit::RunError::Damaged { .. } => () } }
fn keep_2313(a0: (impl Into<Box<(dyn std::error::Error + Send + Sync)>>)) -> raftd::exit::RunError { raftd::exit::RunError::failed(a0) }
fn keep_2314(a0: (impl std::fmt::Display), a1: (impl std::error::Error + Send + Sync + 'static)) -> raftd::exit::RunError { raftd::exit::RunError::failed_at(a0, a1) }
fn keep_2315(a0: (impl Into<Box<(dyn std::error::Error + Send + Sync)>>)) -> raftd::exit::RunError { raftd::exit::RunError::directory_refused(a0) }
fn keep_2316(a0: (impl Into<Box<(dyn std::error::Error + Send + Sync)>>)) -> raftd::exit::RunError { raftd::exit::RunError::damaged(a0) }
const fn keep_2317(a0: &raftd::exit::RunError) -> raftd::exit::ExitStatus { raftd::exit::RunError::status(a0) }
fn keep_2318(a0: &(dyn std::error::Error)) -> String { raftd::exit::error_line(a0) }
fn keep_2319(a0: &(dyn std::error::Error)) -> () { raftd::exit::report(a0) }
fn keep_2320(a: raftd::logging::LogFormat) { match a { raftd::logging::LogFormat::Pretty => (), raftd::logging::LogFormat::Json => () } }
fn keep_2321() -> raftd::logging::UnknownLogFormat { raftd::logging::UnknownLogFormat }
fn keep_2322(a0: raftd::logging::LogFormat) -> Result<(), raftd::config::ConfigError> { raftd::logging::start(a0) }
fn keep_2323(a0: raft_core::NodeId, a1: (impl std::fmt::Display)) -> std::io::Result<()> { raftd::logging::print_ready(a0, a1) }
use raftd::server::Server as _;
use raftd::server::ServerBuilder as _;
use raftd::server::Database as _;
fn keep_2327(a0: &raftd::config::Config) -> Result<(), raftd::exit::RunError> { raftd::server::run(a0) }
use raftd::server::start as _;
use raftd::server::start_on as _;
fn keep_2330(_unit: String) -> raftd::units::UnitError { raftd::units::UnitError::UnknownSizeUnit { unit: _unit } }
fn keep_2331(_unit: String) -> raftd::units::UnitError { raftd::units::UnitError::UnknownDurationUnit { unit: _unit } }
fn keep_2332(_number: u64) -> raftd::units::UnitError { raftd::units::UnitError::MissingUnit { number: _number } }
fn keep_2333(_rest: String) -> raftd::units::UnitError { raftd::units::UnitError::TrailingText { rest: _rest } }
fn keep_2334(a: raftd::units::UnitError) { match a { raftd::units::UnitError::Empty => (), raftd::units::UnitError::Negative => (), raftd::units::UnitError::NotANumber => (), raftd::units::UnitError::Fraction => (), raftd::units::UnitError::UnknownSizeUnit { .. } => (), raftd::units::UnitError::UnknownDurationUnit { .. } => (), raftd::units::UnitError::MissingUnit { .. } => (), raftd::units::UnitError::TrailingText { .. } => (), raftd::units::UnitError::TooLarge => () } }
fn keep_2335(a0: &str) -> Result<u64, raftd::units::UnitError> { raftd::units::parse_number(a0) }
fn keep_2336(a0: &str) -> Result<u64, raftd::units::UnitError> { raftd::units::parse_bytes(a0) }
fn keep_2337(a0: &str) -> Result<std::time::Duration, raftd::units::UnitError> { raftd::units::parse_duration(a0) }
fn keep_2338(_0: u64) -> raftd::units::ByteSize { raftd::units::ByteSize { 0: _0 } }
fn keep_2339(_0: std::time::Duration) -> raftd::units::Period { raftd::units::Period { 0: _0 } }
use raftd::machine::KvMachine as _;
use raftd::machine::Reply as _;
use raftd::service::ClientRequest as _;
use raftd::service::ClientService as _;
use raftd::service::ServiceLimits as _;
use raftd::service::Waiting as _;
fn keep_2346(a0: raft_node::NodeConfig, a1: kv_service::ServiceLimits) -> Result<raftd::Database, raft_node::StartError> { raftd::start(a0, a1) }
fn keep_2347(a0: (impl Into<raft_node::Listeners>), a1: raft_node::NodeConfig, a2: kv_service::ServiceLimits) -> Result<raftd::Database, raft_node::StartError> { raftd::start_on(a0, a1, a2) }
use raftd::ServiceLimits as _;
fn keep_2349(_data_dir: std::path::PathBuf, _from: u64, _to: Option<u64>) -> raftd::cli::LogFlags { raftd::cli::LogFlags { data_dir: _data_dir, from: _from, to: _to } }
fn keep_2350(_data_dir: Vec<std::path::PathBuf>, _yes: bool, _into: Option<std::path::PathBuf>, _id: Option<u64>, _cluster: Option<String>) -> raftd::cli::RecoverFlags { raftd::cli::RecoverFlags { data_dir: _data_dir, yes: _yes, into: _into, id: _id, cluster: _cluster } }
fn keep_2351(_data_dir: std::path::PathBuf, _to: Option<u64>, _diff: Option<std::path::PathBuf>, _show: Option<raftd::cli::Show>) -> raftd::cli::ReplayFlags { raftd::cli::ReplayFlags { data_dir: _data_dir, to: _to, diff: _diff, show: _show } }
fn keep_2352(_from: std::path::PathBuf, _data_dir: std::path::PathBuf, _id: u64, _cluster: String) -> raftd::cli::RestoreFlags { raftd::cli::RestoreFlags { from: _from, data_dir: _data_dir, id: _id, cluster: _cluster } }
fn keep_2353(_key: std::ffi::OsString) -> raftd::cli::Show { raftd::cli::Show::Get { key: _key } }
fn keep_2354(_prefix: std::ffi::OsString) -> raftd::cli::Show { raftd::cli::Show::Scan { prefix: _prefix } }
fn keep_2355(a: raftd::cli::Show) { match a { raftd::cli::Show::Get { .. } => (), raftd::cli::Show::Scan { .. } => () } }
fn keep_2356(_data_dir: std::path::PathBuf) -> raftd::cli::VerifyFlags { raftd::cli::VerifyFlags { data_dir: _data_dir } }
fn keep_2357() -> clap::Command { raftd::cli::command_line() }
fn keep_2358(a0: (impl IntoIterator<Item = std::ffi::OsString>), a1: (impl IntoIterator<Item = (std::ffi::OsString, std::ffi::OsString, )>)) -> raftd::exit::ExitStatus { raftd::main_with(a0, a1) }
use raftd::Listeners as _;
use raftd::NodeConfig as _;
use raftd::NodeId as _;
use raftd::StartError as _;
fn keep_2363(a: Box<raftd::Database>) -> Box<raft_node::Node<kv_service::KvMachine, kv_service::ClientService>> { a }
fn keep_2364(a0: (impl Into<std::path::PathBuf>)) -> raftd::ServerBuilder { raftd::Server::single_node(a0) }
fn keep_2365() -> raftd::ServerBuilder { raftd::Server::builder() }
const fn keep_2366(a0: &raftd::Server) -> std::net::SocketAddr { raftd::Server::address(a0) }
fn keep_2367(a0: &raftd::Server) -> Result<kv_client::Client, kv_client::Error> { raftd::Server::client(a0) }
fn keep_2368(a0: &raftd::Server) -> kv_client::ClientBuilder { raftd::Server::client_builder(a0) }
fn keep_2369(a0: &mut raftd::Server) -> impl Future<Output = Result<(), raftd::exit::RunError>> + Send { raftd::Server::ended(a0) }
fn keep_2370(a0: raftd::Server) -> impl Future<Output = Result<(), raftd::exit::RunError>> + Send { raftd::Server::shutdown(a0) }
fn keep_2371(a0: raftd::ServerBuilder, a1: &str, a2: (impl std::fmt::Display)) -> raftd::ServerBuilder { raftd::ServerBuilder::set(a0, a1, a2) }
fn keep_2372(a0: raftd::ServerBuilder, a1: (impl Into<std::path::PathBuf>)) -> raftd::ServerBuilder { raftd::ServerBuilder::config_file(a0, a1) }
fn keep_2373(a0: raftd::ServerBuilder) -> impl Future<Output = Result<raftd::Server, raftd::exit::RunError>> + Send { raftd::ServerBuilder::start(a0) }
fn keep_2374(a: raftd::Server) -> impl Send + Sync + Unpin + std::fmt::Debug { a }
fn keep_2375(a: raftd::ServerBuilder) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2376(a: raftd::cli::LogFlags) -> impl Send + Sync + Unpin + clap::Args + clap::FromArgMatches + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2377(a: raftd::cli::RecoverFlags) -> impl Send + Sync + Unpin + clap::Args + clap::FromArgMatches + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2378(a: raftd::cli::ReplayFlags) -> impl Send + Sync + Unpin + clap::Args + clap::FromArgMatches + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2379(a: raftd::cli::RestoreFlags) -> impl Send + Sync + Unpin + clap::Args + clap::FromArgMatches + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2380(a: raftd::cli::ServerFlags) -> impl Default + Send + Sync + Unpin + clap::Args + clap::FromArgMatches + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2381(a: raftd::cli::Show) -> impl Send + Sync + Unpin + clap::FromArgMatches + clap::Subcommand + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2382(a: raftd::cli::UsageError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2383(a: raftd::cli::VerifyFlags) -> impl Send + Sync + Unpin + clap::Args + clap::FromArgMatches + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2384(a: raftd::config::AddressError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2385(a: raftd::config::Config) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2386(a: raftd::config::ConfigError) -> impl From<raftd::config::FileError> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_2387(a: raftd::config::FileError) -> impl Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_2388(a: raftd::config::Given) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2389(a: raftd::config::HostPort) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe + std::str::FromStr<Err = raftd::config::AddressError> { a }
fn keep_2390(a: raftd::config::Limits) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2391(a: raftd::config::Loaded) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2392(a: raftd::config::Origin) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2393(a: raftd::config::Problem) -> impl Clone + Eq + From<raftd::config::AddressError> + From<raftd::logging::UnknownLogFormat> + From<raftd::units::UnitError> + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2394(a: raftd::config::Setting) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2395(a: raftd::config::Timers) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2396(a: raftd::config::Warning) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2397(a: raftd::exit::ExitStatus) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2398(a: raftd::exit::RunError) -> impl From<raft_storage::OpenError> + From<raftd::cli::UsageError> + From<raftd::config::ConfigError> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_2399(a: raftd::logging::LogFormat) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe + std::str::FromStr<Err = raftd::logging::UnknownLogFormat> { a }
fn keep_2400(a: raftd::logging::UnknownLogFormat) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2401(a: raftd::units::ByteSize) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2402(a: raftd::units::Period) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2403(a: raftd::units::UnitError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2404(a: std::process::ExitCode) -> impl From<raftd::exit::ExitStatus> { a }

// redis_engine
fn keep_2405(_part: u64, _entry: bytes::Bytes) -> redis_engine::Request { redis_engine::Request::Propose { part: _part, entry: _entry } }
fn keep_2406(_number: u64) -> redis_engine::Request { redis_engine::Request::Read { number: _number } }
fn keep_2407(a: redis_engine::Request) { match a { redis_engine::Request::Propose { .. } => (), redis_engine::Request::Read { .. } => () } }
fn keep_2408(a: Box<redis_engine::Bench>) -> redis_engine::Executor { a.executor }
fn keep_2409(a: Box<redis_engine::Bench>) -> Vec<redis_engine::Login> { a.logins }
fn keep_2410(a: Box<redis_engine::Bench>) -> std::collections::BTreeSet<redis_engine::ClientId> { a.closed }
fn keep_2411(a0: redis_engine::Settings) -> redis_engine::Bench { redis_engine::Bench::new(a0) }
const fn keep_2412<'this>(a0: &'this redis_engine::Bench) -> &'this redis_state::State { redis_engine::Bench::state(a0) }
fn keep_2413(a0: &mut redis_engine::Bench) -> redis_engine::ClientId { redis_engine::Bench::connect(a0) }
fn keep_2414(a0: &mut redis_engine::Bench, a1: std::sync::Arc<(dyn redis_engine::User)>) -> redis_engine::ClientId { redis_engine::Bench::connect_as(a0, a1) }
fn keep_2415(a0: &mut redis_engine::Bench, a1: redis_engine::ClientId, a2: &[u8]) -> Vec<u8> { redis_engine::Bench::send(a0, a1, a2) }
fn keep_2416(a0: &mut redis_engine::Bench, a1: std::time::Duration) -> () { redis_engine::Bench::set_time(a0, a1) }
fn keep_2417(a0: &mut redis_engine::Bench, a1: std::time::Duration) -> () { redis_engine::Bench::advance(a0, a1) }
fn keep_2418(a0: &mut redis_engine::Bench) -> () { redis_engine::Bench::fail_over(a0) }
fn keep_2419(a0: &mut redis_engine::Bench) -> () { redis_engine::Bench::settle(a0) }
fn keep_2420(a: redis_engine::Close) { match a { redis_engine::Close::AfterWriting => (), redis_engine::Close::Now => () } }
fn keep_2421(_client: redis_engine::ClientId, _bytes: Vec<u8>, _wants_report: bool, _close: Option<redis_engine::Close>, _credit_bytes: usize) -> redis_engine::Delivery { redis_engine::Delivery { client: _client, bytes: _bytes, wants_report: _wants_report, close: _close, credit_bytes: _credit_bytes } }
fn keep_2422() -> redis_engine::Anybody { redis_engine::Anybody }
fn keep_2423(_0: u64) -> redis_engine::ClientId { redis_engine::ClientId { 0: _0 } }
fn keep_2424<This: redis_engine::Clock>(a0: &This) -> std::time::Duration { <This as redis_engine::Clock>::wall(a0) }
fn keep_2425<This: redis_engine::Clock>(a0: &This) -> std::time::Duration { <This as redis_engine::Clock>::monotonic(a0) }
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> redis_engine::Clock for Mine<Base> where Self: std::fmt::Debug { fn wall<>(self: &Self) -> std::time::Duration { panic!() } fn monotonic<>(self: &Self) -> std::time::Duration { panic!() } } };
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> redis_engine::Clock for Mine<Base> where Self: std::fmt::Debug { fn wall<>(self: &Self) -> std::time::Duration { panic!() } fn monotonic<>(self: &Self) -> std::time::Duration { panic!() } } };
fn keep_2428(_address: String, _others: usize, _sentinels: Vec<String>, _is_full: bool) -> redis_engine::Cluster { redis_engine::Cluster { address: _address, others: _others, sentinels: _sentinels, is_full: _is_full } }
fn keep_2429(_address: std::net::SocketAddr, _user: std::sync::Arc<(dyn redis_engine::User)>) -> redis_engine::Peer { redis_engine::Peer { address: _address, user: _user } }
fn keep_2430<'a>(_0: &'a [u8]) -> redis_engine::Right<'a> { redis_engine::Right::Read { 0: _0 } }
fn keep_2431<'a>(_0: &'a [u8]) -> redis_engine::Right<'a> { redis_engine::Right::Write { 0: _0 } }
fn keep_2432<'a>(_0: &'a [u8]) -> redis_engine::Right<'a> { redis_engine::Right::WritePrefix { 0: _0 } }
fn keep_2433<'a>(a: redis_engine::Right<'a>) { match a { redis_engine::Right::Read { .. } => (), redis_engine::Right::Write { .. } => (), redis_engine::Right::WritePrefix { .. } => () } }
fn keep_2434(_quota_bytes: u64, _buffer_bytes: usize, _has_receipts: bool, _master_name: String) -> redis_engine::Settings { redis_engine::Settings { quota_bytes: _quota_bytes, buffer_bytes: _buffer_bytes, has_receipts: _has_receipts, master_name: _master_name } }
fn keep_2435(a: redis_engine::Standing) { match a { redis_engine::Standing::Open => (), redis_engine::Standing::Root => (), redis_engine::Standing::Restricted => (), redis_engine::Standing::Anonymous => () } }
fn keep_2436<'this, This: redis_engine::User>(a0: &'this This) -> &'this str { <This as redis_engine::User>::name(a0) }
fn keep_2437<This: redis_engine::User>(a0: &This) -> redis_engine::Standing { <This as redis_engine::User>::standing(a0) }
fn keep_2438<This: redis_engine::User>(a0: &This, a1: redis_engine::Right<'_>) -> bool { <This as redis_engine::User>::has(a0, a1) }
fn keep_2439<This: redis_engine::User>(a0: &This, a1: &[u8]) -> bool { <This as redis_engine::User>::knows(a0, a1) }
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> redis_engine::User for Mine<Base> where Self: std::fmt::Debug + Send + Sync { fn name<>(self: &Self) -> &str { panic!() } fn standing<>(self: &Self) -> redis_engine::Standing { panic!() } fn has<>(self: &Self, a1: redis_engine::Right<'_>) -> bool { panic!() } } };
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> redis_engine::User for Mine<Base> where Self: std::fmt::Debug + Send + Sync { fn name<>(self: &Self) -> &str { panic!() } fn standing<>(self: &Self) -> redis_engine::Standing { panic!() } fn has<>(self: &Self, a1: redis_engine::Right<'_>) -> bool { panic!() } fn knows<>(self: &Self, a1: &[u8]) -> bool { panic!() } } };
fn keep_2442(_requests: Vec<redis_engine::Request>, _deliveries: Vec<redis_engine::Delivery>, _logins: Vec<redis_engine::Login>) -> redis_engine::Actions { redis_engine::Actions { requests: _requests, deliveries: _deliveries, logins: _logins } }
fn keep_2443(a0: redis_state::Draft, a1: redis_engine::Settings, a2: Box<(dyn redis_engine::Clock)>, a3: u64) -> redis_engine::Executor { redis_engine::Executor::new(a0, a1, a2, a3) }
fn keep_2444(a0: &mut redis_engine::Executor, a1: redis_engine::Cluster) -> () { redis_engine::Executor::set_cluster(a0, a1) }
fn keep_2445(a0: &mut redis_engine::Executor, a1: redis_engine::ClientId, a2: redis_engine::Peer) -> () { redis_engine::Executor::handle_connected(a0, a1, a2) }
fn keep_2446(a0: &mut redis_engine::Executor, a1: redis_engine::ClientId, a2: bytes::BytesMut) -> () { redis_engine::Executor::handle_input(a0, a1, a2) }
fn keep_2447(a0: &mut redis_engine::Executor, a1: redis_engine::ClientId) -> () { redis_engine::Executor::handle_input_ended(a0, a1) }
fn keep_2448(a0: &mut redis_engine::Executor, a1: redis_engine::ClientId, a2: u64) -> () { redis_engine::Executor::handle_written(a0, a1, a2) }
fn keep_2449(a0: &mut redis_engine::Executor, a1: redis_engine::ClientId, a2: u64) -> () { redis_engine::Executor::handle_written_in_doubt(a0, a1, a2) }
fn keep_2450(a0: &mut redis_engine::Executor, a1: redis_engine::ClientId) -> () { redis_engine::Executor::handle_disconnected(a0, a1) }
fn keep_2451(a0: &mut redis_engine::Executor, a1: redis_engine::ClientId, a2: Result<std::sync::Arc<(dyn redis_engine::User)>, bytes::Bytes>) -> () { redis_engine::Executor::handle_login(a0, a1, a2) }
fn keep_2452(a0: &mut redis_engine::Executor, a1: &redis_engine::Request, a2: Option<redis_state::Progress>) -> () { redis_engine::Executor::handle_answer(a0, a1, a2) }
const fn keep_2453(a0: &mut redis_engine::Executor) -> () { redis_engine::Executor::drain(a0) }
fn keep_2454(a0: &mut redis_engine::Executor) -> redis_engine::Actions { redis_engine::Executor::flush(a0) }
fn keep_2455(a0: &redis_engine::Executor) -> bool { redis_engine::Executor::is_congested(a0) }
fn keep_2456(a0: &redis_engine::Executor) -> bool { redis_engine::Executor::is_over(a0) }
fn keep_2457(a0: &redis_engine::Executor) -> Option<std::time::Duration> { redis_engine::Executor::next_wakeup(a0) }
fn keep_2458(a0: &redis_engine::Executor) -> redis_engine::Statistics { redis_engine::Executor::statistics(a0) }
fn keep_2459(_clients: usize, _blocked_clients: usize, _commands: u64, _errors: u64, _expired_keys: u64, _returned_elements: u64) -> redis_engine::Statistics { redis_engine::Statistics { clients: _clients, blocked_clients: _blocked_clients, commands: _commands, errors: _errors, expired_keys: _expired_keys, returned_elements: _returned_elements } }
const _: usize = redis_engine::WINDOW_BYTES;
fn keep_2461(_client: redis_engine::ClientId, _user: bytes::Bytes, _password: bytes::Bytes) -> redis_engine::Login { redis_engine::Login { client: _client, user: _user, password: _password } }
const _: &'static str = redis_engine::Login::WRONG_PASSWORD;
fn keep_2463(a: redis_engine::Actions) -> impl Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2464(a: redis_engine::Anybody) -> impl Clone + Copy + Send + Sync + Unpin + redis_engine::User + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2465(a: redis_engine::Bench) -> impl Default + Unpin + std::fmt::Debug { a }
fn keep_2466(a: redis_engine::ClientId) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2467(a: redis_engine::Close) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2468(a: redis_engine::Cluster) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2469(a: redis_engine::Delivery) -> impl Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2470(a: redis_engine::Executor) -> impl Unpin + std::fmt::Debug { a }
fn keep_2471(a: redis_engine::Login) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2472(a: redis_engine::Peer) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug { a }
fn keep_2473(a: redis_engine::Request) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2474<'a>(a: redis_engine::Right<'a>) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2475(a: redis_engine::Settings) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2476(a: redis_engine::Standing) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2477(a: redis_engine::Statistics) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// redis_gateway
fn keep_2478(a0: (impl redis_gateway::Node), a1: redis_engine::Settings) -> std::io::Result<redis_gateway::Gateway> { redis_gateway::Gateway::start(a0, a1) }
fn keep_2479(a0: &redis_gateway::Gateway, a1: raft_net::Stream, a2: redis_gateway::Caller, a3: (impl Send + 'static)) -> impl Future<Output = ()> { redis_gateway::Gateway::serve_client(a0, a1, a2, a3) }
fn keep_2480(a0: raft_net::Stream, a1: &str) -> impl Future<Output = ()> + Send { redis_gateway::Gateway::refuse(a0, a1) }
fn keep_2481(a0: &redis_gateway::Gateway, a1: raft_net::Stream, a2: (impl Send + 'static)) -> impl Future<Output = ()> { redis_gateway::Gateway::serve_relay(a0, a1, a2) }
fn keep_2482(a0: &redis_gateway::Gateway) -> redis_engine::Statistics { redis_gateway::Gateway::statistics(a0) }
fn keep_2483(a0: &redis_gateway::Gateway) -> impl Future<Output = ()> + Send { redis_gateway::Gateway::stop(a0) }
fn keep_2484(_address: std::net::SocketAddr, _is_encrypted: bool, _user: Option<String>, _needs_users: bool) -> redis_gateway::Caller { redis_gateway::Caller { address: _address, is_encrypted: _is_encrypted, user: _user, needs_users: _needs_users } }
const fn keep_2485(a0: std::net::SocketAddr) -> redis_gateway::Caller { redis_gateway::Caller::at(a0) }
fn keep_2486<This: redis_gateway::Node>(a0: &This) -> tokio::sync::watch::Receiver<redis_gateway::View> { <This as redis_gateway::Node>::view(a0) }
fn keep_2487<This: redis_gateway::Node>(a0: &This, a1: bytes::Bytes) -> (impl std::future::Future<Output = Option<redis_state::Progress>>) { <This as redis_gateway::Node>::propose(a0, a1) }
fn keep_2488<This: redis_gateway::Node>(a0: &This) -> (impl std::future::Future<Output = Option<redis_state::Progress>>) { <This as redis_gateway::Node>::read(a0) }
fn keep_2489<This: redis_gateway::Node>(a0: &This, a1: u64) -> (impl std::future::Future<Output = Option<redis_state::Draft>>) { <This as redis_gateway::Node>::draft(a0, a1) }
fn keep_2490<This: redis_gateway::Node>(a0: &This, a1: u64, a2: &str) -> (impl std::future::Future<Output = std::io::Result<raft_net::Stream>>) { <This as redis_gateway::Node>::dial(a0, a1, a2) }
fn keep_2491<This: redis_gateway::Node>(a0: &This, a1: &redis_gateway::Caller) -> std::sync::Arc<(dyn redis_engine::User)> { <This as redis_gateway::Node>::user(a0, a1) }
fn keep_2492<This: redis_gateway::Node>(a0: &This, a1: redis_gateway::Caller, a2: redis_engine::Login) -> (impl std::future::Future<Output = Result<std::sync::Arc<(dyn redis_engine::User)>, bytes::Bytes>>) { <This as redis_gateway::Node>::log_in(a0, a1, a2) }
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> redis_gateway::Node for Mine<Base> where Self: Send + 'static { fn view<>(self: &Self) -> tokio::sync::watch::Receiver<redis_gateway::View> { panic!() } fn propose<>(self: &Self, a1: bytes::Bytes) -> (impl std::future::Future<Output = Option<redis_state::Progress>>) { async { panic!() } } fn read<>(self: &Self) -> (impl std::future::Future<Output = Option<redis_state::Progress>>) { async { panic!() } } fn draft<>(self: &Self, a1: u64) -> (impl std::future::Future<Output = Option<redis_state::Draft>>) { async { panic!() } } fn dial<>(self: &Self, a1: u64, a2: &str) -> (impl std::future::Future<Output = std::io::Result<raft_net::Stream>>) { async { panic!() } } fn user<>(self: &Self, a1: &redis_gateway::Caller) -> std::sync::Arc<(dyn redis_engine::User)> { panic!() } fn log_in<>(self: &Self, a1: redis_gateway::Caller, a2: redis_engine::Login) -> (impl std::future::Future<Output = Result<std::sync::Arc<(dyn redis_engine::User)>, bytes::Bytes>>) { async { panic!() } } } };
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> redis_gateway::Node for Mine<Base> where Self: Send + 'static { fn view<>(self: &Self) -> tokio::sync::watch::Receiver<redis_gateway::View> { panic!() } fn propose<>(self: &Self, a1: bytes::Bytes) -> (impl std::future::Future<Output = Option<redis_state::Progress>>) { async { panic!() } } fn read<>(self: &Self) -> (impl std::future::Future<Output = Option<redis_state::Progress>>) { async { panic!() } } fn draft<>(self: &Self, a1: u64) -> (impl std::future::Future<Output = Option<redis_state::Draft>>) { async { panic!() } } fn dial<>(self: &Self, a1: u64, a2: &str) -> (impl std::future::Future<Output = std::io::Result<raft_net::Stream>>) { async { panic!() } } fn user<>(self: &Self, a1: &redis_gateway::Caller) -> std::sync::Arc<(dyn redis_engine::User)> { panic!() } fn log_in<>(self: &Self, a1: redis_gateway::Caller, a2: redis_engine::Login) -> (impl std::future::Future<Output = Result<std::sync::Arc<(dyn redis_engine::User)>, bytes::Bytes>>) { async { panic!() } } } };
fn keep_2495(_term: u64) -> redis_gateway::Route { redis_gateway::Route::Own { term: _term } }
fn keep_2496(_id: u64, _address: String, _term: u64) -> redis_gateway::Route { redis_gateway::Route::Leader { id: _id, address: _address, term: _term } }
fn keep_2497(a: redis_gateway::Route) { match a { redis_gateway::Route::Unknown => (), redis_gateway::Route::BelowLevel => (), redis_gateway::Route::Own { .. } => (), redis_gateway::Route::Leader { .. } => () } }
fn keep_2498(_route: redis_gateway::Route, _cluster_id: u128, _is_used: bool, _cluster: redis_engine::Cluster) -> redis_gateway::View { redis_gateway::View { route: _route, cluster_id: _cluster_id, is_used: _is_used, cluster: _cluster } }
const _: &[u8] = redis_gateway::RELAY_MAGIC;
fn keep_2500(a: redis_gateway::Caller) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2501<'de>(a: redis_gateway::Caller) -> impl serde::Deserialize<'de> { a }
fn keep_2502(a: redis_gateway::Gateway) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2503(a: redis_gateway::Route) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2504(a: redis_gateway::View) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// redis_resp
fn keep_2505(a0: f64) -> String { redis_resp::format_double(a0) }
fn keep_2506(a0: &[u8]) -> Option<f64> { redis_resp::parse_double(a0) }
fn keep_2507(a0: &[u8]) -> Option<i64> { redis_resp::parse_integer(a0) }
fn keep_2508() -> redis_resp::MalformedReply { redis_resp::MalformedReply }
fn keep_2509(a: redis_resp::Protocol) { match a { redis_resp::Protocol::Resp2 => (), redis_resp::Protocol::Resp3 => () } }
fn keep_2510(_0: bytes::Bytes) -> redis_resp::Reply { redis_resp::Reply::Status { 0: _0 } }
fn keep_2511(_0: bytes::Bytes) -> redis_resp::Reply { redis_resp::Reply::Error { 0: _0 } }
fn keep_2512(_0: i64) -> redis_resp::Reply { redis_resp::Reply::Integer { 0: _0 } }
fn keep_2513(_0: bytes::Bytes) -> redis_resp::Reply { redis_resp::Reply::Bulk { 0: _0 } }
fn keep_2514(_0: Vec<redis_resp::Reply>) -> redis_resp::Reply { redis_resp::Reply::Array { 0: _0 } }
fn keep_2515(_0: Vec<(redis_resp::Reply, redis_resp::Reply, )>) -> redis_resp::Reply { redis_resp::Reply::Map { 0: _0 } }
fn keep_2516(_0: Vec<redis_resp::Reply>) -> redis_resp::Reply { redis_resp::Reply::Set { 0: _0 } }
fn keep_2517(_0: Vec<redis_resp::Reply>) -> redis_resp::Reply { redis_resp::Reply::Push { 0: _0 } }
fn keep_2518(_0: f64) -> redis_resp::Reply { redis_resp::Reply::Double { 0: _0 } }
fn keep_2519(_0: bool) -> redis_resp::Reply { redis_resp::Reply::Boolean { 0: _0 } }
fn keep_2520(_0: bytes::Bytes) -> redis_resp::Reply { redis_resp::Reply::BigNumber { 0: _0 } }
fn keep_2521(_0: [u8; 3], _1: bytes::Bytes) -> redis_resp::Reply { redis_resp::Reply::Verbatim { 0: _0, 1: _1 } }
fn keep_2522(a: redis_resp::Reply) { match a { redis_resp::Reply::Status { .. } => (), redis_resp::Reply::Error { .. } => (), redis_resp::Reply::Integer { .. } => (), redis_resp::Reply::Bulk { .. } => (), redis_resp::Reply::Null => (), redis_resp::Reply::NullArray => (), redis_resp::Reply::Array { .. } => (), redis_resp::Reply::Map { .. } => (), redis_resp::Reply::Set { .. } => (), redis_resp::Reply::Push { .. } => (), redis_resp::Reply::Double { .. } => (), redis_resp::Reply::Boolean { .. } => (), redis_resp::Reply::BigNumber { .. } => (), redis_resp::Reply::Verbatim { .. } => () } }
fn keep_2523(a0: &[u8]) -> Result<Option<(redis_resp::Reply, usize, )>, redis_resp::MalformedReply> { redis_resp::Reply::decode(a0) }
const _: redis_resp::Reply = redis_resp::Reply::OK;
const fn keep_2525(a0: &'static str) -> redis_resp::Reply { redis_resp::Reply::status(a0) }
fn keep_2526(a0: (impl Into<bytes::Bytes>)) -> redis_resp::Reply { redis_resp::Reply::text(a0) }
fn keep_2527<T: Into<redis_resp::Reply>>(a0: (impl IntoIterator<Item = T>)) -> redis_resp::Reply { redis_resp::Reply::array(a0) }
fn keep_2528<K: Into<redis_resp::Reply>, V: Into<redis_resp::Reply>>(a0: (impl IntoIterator<Item = (K, V, )>)) -> redis_resp::Reply { redis_resp::Reply::map(a0) }
fn keep_2529<K: Into<redis_resp::Reply>, V: Into<redis_resp::Reply>>(a0: redis_resp::Protocol, a1: (impl IntoIterator<Item = (K, V, )>)) -> redis_resp::Reply { redis_resp::Reply::pairs(a0, a1) }
fn keep_2530(a0: &redis_resp::Reply) -> usize { redis_resp::Reply::size_bytes(a0) }
fn keep_2531(a0: &redis_resp::Reply, a1: redis_resp::Protocol, a2: &mut Vec<u8>) -> () { redis_resp::Reply::encode(a0, a1, a2) }
fn keep_2532(_arguments: usize, _argument_bytes: usize, _request_bytes: usize, _is_authenticated: bool) -> redis_resp::Limits { redis_resp::Limits { arguments: _arguments, argument_bytes: _argument_bytes, request_bytes: _request_bytes, is_authenticated: _is_authenticated } }
const fn keep_2533(a0: &redis_resp::RequestDecoder) -> usize { redis_resp::RequestDecoder::held_bytes(a0) }
fn keep_2534(a0: &mut redis_resp::RequestDecoder, a1: &mut bytes::BytesMut, a2: &redis_resp::Limits) -> Result<Option<Vec<bytes::Bytes>>, redis_resp::ProtocolError> { redis_resp::RequestDecoder::decode(a0, a1, a2) }
fn keep_2535(a0: &[(impl std::convert::AsRef<[u8]>)], a1: &mut Vec<u8>) -> () { redis_resp::encode_request(a0, a1) }
fn keep_2536(a: redis_resp::Limits) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2537(a: redis_resp::MalformedReply) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2538(a: redis_resp::Protocol) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2539(a: redis_resp::ProtocolError) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2540(a: redis_resp::Reply) -> impl Clone + From<&'static [u8]> + From<&'static bytes::Bytes> + From<&'static str> + From<String> + From<Vec<u8>> + From<bool> + From<bytes::Bytes> + From<f64> + From<i64> + From<u64> + From<usize> + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2541<T: Into<redis_resp::Reply>>(a: redis_resp::Reply) -> impl From<Option<T>> { a }
fn keep_2542(a: redis_resp::RequestDecoder) -> impl Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// redis_script
fn keep_2543(_0: [u8; 20]) -> redis_script::Digest { redis_script::Digest { 0: _0 } }
fn keep_2544(a0: &[u8]) -> redis_script::Digest { redis_script::Digest::of(a0) }
fn keep_2545(a0: &[u8]) -> Option<redis_script::Digest> { redis_script::Digest::parse(a0) }
fn keep_2546(a: redis_script::Exhausted) { match a { redis_script::Exhausted::Instructions => (), redis_script::Exhausted::Memory => (), redis_script::Exhausted::Host => () } }
fn keep_2547<This: redis_script::Host>(a0: &mut This, a1: Vec<bytes::Bytes>, a2: redis_resp::Protocol) -> redis_resp::Reply { <This as redis_script::Host>::call(a0, a1, a2) }
fn keep_2548<This: redis_script::Host>(a0: &mut This, a1: &[bytes::Bytes]) -> Result<bool, bytes::Bytes> { <This as redis_script::Host>::may_call(a0, a1) }
fn keep_2549<This: redis_script::Host>(a0: &mut This) -> bool { <This as redis_script::Host>::is_exhausted(a0) }
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> redis_script::Host for Mine<Base> where Self:  { fn call<>(self: &mut Self, a1: Vec<bytes::Bytes>, a2: redis_resp::Protocol) -> redis_resp::Reply { panic!() } fn may_call<>(self: &mut Self, a1: &[bytes::Bytes]) -> Result<bool, bytes::Bytes> { panic!() } fn is_exhausted<>(self: &mut Self) -> bool { panic!() } } };
const _: () = { struct Mine<Base>(std::marker::PhantomData<fn() -> (Base)>); impl<Base: 'static> redis_script::Host for Mine<Base> where Self:  { fn call<>(self: &mut Self, a1: Vec<bytes::Bytes>, a2: redis_resp::Protocol) -> redis_resp::Reply { panic!() } fn may_call<>(self: &mut Self, a1: &[bytes::Bytes]) -> Result<bool, bytes::Bytes> { panic!() } fn is_exhausted<>(self: &mut Self) -> bool { panic!() } } };
const _: u64 = redis_script::MAX_INSTRUCTIONS;
const _: usize = redis_script::MAX_MEMORY_BYTES;
fn keep_2554(a0: &mut redis_script::Interpreter, a1: redis_script::Digest, a2: &[u8]) -> Result<redis_script::Flags, bytes::Bytes> { redis_script::Interpreter::compile(a0, a1, a2) }
fn keep_2555(a0: &redis_script::Interpreter, a1: redis_script::Digest) -> Option<redis_script::Flags> { redis_script::Interpreter::flags(a0, a1) }
fn keep_2556(a0: &mut redis_script::Interpreter, a1: &redis_script::Invocation<'_>, a2: &mut (dyn redis_script::Host)) -> Result<redis_resp::Reply, redis_script::Exhausted> { redis_script::Interpreter::run(a0, a1, a2) }
fn keep_2557<'a>(_digest: redis_script::Digest, _keys: &'a [bytes::Bytes], _arguments: &'a [bytes::Bytes], _protocol: redis_resp::Protocol) -> redis_script::Invocation<'a> { redis_script::Invocation { digest: _digest, keys: _keys, arguments: _arguments, protocol: _protocol } }
const _: usize = redis_script::STACK_BYTES;
fn keep_2559(_has_shebang: bool, _no_writes: bool, _allow_oom: bool) -> redis_script::Flags { redis_script::Flags { has_shebang: _has_shebang, no_writes: _no_writes, allow_oom: _allow_oom } }
fn keep_2560(a: redis_script::Digest) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2561(a: redis_script::Exhausted) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2562(a: redis_script::Flags) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2563(a: redis_script::Interpreter) -> impl Default + Unpin + std::fmt::Debug { a }
fn keep_2564<'a>(a: redis_script::Invocation<'a>) -> impl Clone + Copy + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// redis_state
fn keep_2565<'a>(_key: &'a [u8], _value: &'a [u8]) -> redis_state::Change<'a> { redis_state::Change::Put { key: _key, value: _value } }
fn keep_2566<'a>(_key: &'a [u8], _kept: (usize, usize, ), _middle: &'a [u8]) -> redis_state::Change<'a> { redis_state::Change::Splice { key: _key, kept: _kept, middle: _middle } }
fn keep_2567<'a>(_key: &'a [u8], _count: usize) -> redis_state::Change<'a> { redis_state::Change::Delete { key: _key, count: _count } }
fn keep_2568<'a>(a: redis_state::Change<'a>) { match a { redis_state::Change::Put { .. } => (), redis_state::Change::Splice { .. } => (), redis_state::Change::Delete { .. } => () } }
fn keep_2569<'a>(a0: &mut &'a [u8]) -> Option<redis_state::Change<'a>> { <redis_state::Change<'a>>::take(a0) }
const fn keep_2570<'this>(a0: &'this redis_state::Draft) -> &'this redis_state::Tree { redis_state::Draft::tree(a0) }
const fn keep_2571(a0: &redis_state::Draft) -> redis_state::Progress { redis_state::Draft::sealed(a0) }
const fn keep_2572(a0: &redis_state::Draft) -> usize { redis_state::Draft::open_bytes(a0) }
const fn keep_2573(a0: &redis_state::Draft) -> bool { redis_state::Draft::is_large(a0) }
fn keep_2574(a0: &mut redis_state::Draft, a1: &[u8], a2: &[u8]) -> bool { redis_state::Draft::put(a0, a1, a2) }
fn keep_2575(a0: &mut redis_state::Draft, a1: &[u8]) -> bool { redis_state::Draft::delete(a0, a1) }
fn keep_2576(a0: &mut redis_state::Draft, a1: std::ops::Range<usize>) -> () { redis_state::Draft::delete_ranks(a0, a1) }
const fn keep_2577(a0: &redis_state::Draft) -> redis_state::Mark { redis_state::Draft::mark(a0) }
const fn keep_2578(a0: &redis_state::Draft, a1: redis_state::Mark) -> usize { redis_state::Draft::bytes_since(a0, a1) }
fn keep_2579(a0: &mut redis_state::Draft, a1: redis_state::Mark) -> () { redis_state::Draft::roll_back(a0, a1) }
fn keep_2580(a0: &mut redis_state::Draft) -> Vec<bytes::Bytes> { redis_state::Draft::seal(a0) }
fn keep_2581<'a>(_0: redis_state::Part<'a>) -> redis_state::Entry<'a> { redis_state::Entry::Part { 0: _0 } }
fn keep_2582<'a>(a: redis_state::Entry<'a>) { match a { redis_state::Entry::Begin => (), redis_state::Entry::Part { .. } => () } }
fn keep_2583<'a>(a0: &'a [u8]) -> Option<redis_state::Entry<'a>> { <redis_state::Entry<'a>>::decode(a0) }
fn keep_2584<'a>(a0: &redis_state::Entry<'a>) -> bytes::Bytes { <redis_state::Entry<'a>>::encode(a0) }
fn keep_2585<'a>(_epoch: u64, _number: u64, _is_first: bool, _is_last: bool, _changes: &'a [u8]) -> redis_state::Part<'a> { redis_state::Part { epoch: _epoch, number: _number, is_first: _is_first, is_last: _is_last, changes: _changes } }
fn keep_2586<'a>(a0: &redis_state::Part<'a>) -> (impl Iterator<Item = redis_state::Change<'a>> + use<'a>) { <redis_state::Part<'a>>::changes(a0) }
fn keep_2587(_epoch: u64, _parts: u64) -> redis_state::Progress { redis_state::Progress { epoch: _epoch, parts: _parts } }
fn keep_2588(a0: redis_state::Progress) -> Vec<u8> { redis_state::Progress::encode(a0) }
fn keep_2589(a0: &[u8]) -> Option<redis_state::Progress> { redis_state::Progress::decode(a0) }
fn keep_2590() -> redis_state::Restoring { redis_state::Restoring::checking() }
fn keep_2591(a0: &mut redis_state::Restoring, a1: &[u8]) -> Result<(), redis_state::SnapshotError> { redis_state::Restoring::push(a0, a1) }
fn keep_2592(a0: redis_state::Restoring) -> Result<redis_state::State, redis_state::SnapshotError> { redis_state::Restoring::finish(a0) }
fn keep_2593(a0: &redis_state::State) -> redis_state::Snapshot { redis_state::Snapshot::of(a0) }
fn keep_2594(a0: &mut redis_state::Snapshot, a1: usize) -> Option<Vec<u8>> { redis_state::Snapshot::next_block(a0, a1) }
fn keep_2595(_0: u8) -> redis_state::SnapshotError { redis_state::SnapshotError::UnknownVersion { 0: _0 } }
fn keep_2596(_0: &'static str) -> redis_state::SnapshotError { redis_state::SnapshotError::Damaged { 0: _0 } }
fn keep_2597(a: redis_state::SnapshotError) { match a { redis_state::SnapshotError::UnknownVersion { .. } => (), redis_state::SnapshotError::Damaged { .. } => () } }
const fn keep_2598<'this>(a0: &'this redis_state::State) -> &'this redis_state::Tree { redis_state::State::tree(a0) }
const fn keep_2599(a0: &redis_state::State) -> redis_state::Progress { redis_state::State::progress(a0) }
const fn keep_2600(a0: &redis_state::State) -> bool { redis_state::State::has_unfinished_batch(a0) }
fn keep_2601(a0: &redis_state::State) -> u128 { redis_state::State::hash(a0) }
fn keep_2602(a0: &redis_state::State, a1: u64) -> Option<redis_state::Draft> { redis_state::State::draft(a0, a1) }
fn keep_2603(a0: &mut redis_state::State, a1: &bytes::Bytes) -> redis_state::Progress { redis_state::State::apply(a0, a1) }
const fn keep_2604(a0: &redis_state::State) -> usize { redis_state::State::last_effort(a0) }
const fn keep_2605(a0: &redis_state::State) -> bool { redis_state::State::has_garbage(a0) }
fn keep_2606(a0: &mut redis_state::State, a1: usize) -> u64 { redis_state::State::sweep(a0, a1) }
const fn keep_2607(a0: &redis_state::Tree) -> usize { redis_state::Tree::len(a0) }
const fn keep_2608(a0: &redis_state::Tree) -> bool { redis_state::Tree::is_empty(a0) }
const fn keep_2609(a0: &redis_state::Tree) -> u64 { redis_state::Tree::size_bytes(a0) }
const fn keep_2610(a0: &redis_state::Tree) -> u128 { redis_state::Tree::hash(a0) }
fn keep_2611<'this>(a0: &'this redis_state::Tree, a1: &[u8]) -> Option<&'this [u8]> { redis_state::Tree::get(a0, a1) }
fn keep_2612(a0: &redis_state::Tree, a1: &[u8]) -> usize { redis_state::Tree::rank(a0, a1) }
fn keep_2613<'this>(a0: &'this redis_state::Tree, a1: std::ops::Range<usize>) -> redis_state::Pairs<'this> { redis_state::Tree::pairs(a0, a1) }
const _: u32 = redis_state::FEATURE_LEVEL;
fn keep_2615<'a>(a: redis_state::Change<'a>) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2616(a: redis_state::Draft) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2617(a: redis_state::Entry<'_>) -> impl std::fmt::Display { a }
fn keep_2618<'a>(a: redis_state::Entry<'a>) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2619(a: redis_state::Mark) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2620(a: redis_state::Pairs<'_>) -> impl std::iter::DoubleEndedIterator + std::iter::ExactSizeIterator { a }
fn keep_2621<'a>(a: redis_state::Pairs<'a>) -> impl Clone + Iterator<Item = (&'a [u8], &'a [u8], )> + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2622<'a>(a: redis_state::Part<'a>) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2623(a: redis_state::Progress) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2624(a: redis_state::Restoring) -> impl Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2625(a: redis_state::Snapshot) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2626(a: redis_state::SnapshotError) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2627(a: redis_state::State) -> impl Clone + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_2628(a: redis_state::Tree) -> impl Clone + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
