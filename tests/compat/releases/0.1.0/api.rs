// A program for an earlier release: it uses every public item of its libraries. Never change this file.
//
// If it does not compile, programs of users do not compile either. Keep the old item beside the new one: a #[deprecated] alias or a
// function that forwards. What is public and not #[non_exhaustive] gets no new fields, variants or required methods: give new information
// a type or a function of its own. See "Earlier releases" in docs/testing.md.
#![allow(warnings, clippy::all, clippy::pedantic, clippy::restriction)]

// kv_client
fn keep_1<'this>(a0: &'this kv_client::Backup) -> &'this str { kv_client::Backup::address(a0) }
fn keep_2(a0: &mut kv_client::Backup) -> impl Future<Output = Result<Option<kv_client::BackupPiece>, kv_client::Error>> + Send { kv_client::Backup::next(a0) }
fn keep_3(_data: bytes::Bytes, _total_bytes: u64) -> kv_client::BackupPiece { kv_client::BackupPiece { data: _data, total_bytes: _total_bytes } }
fn keep_4(a0: &kv_client::Client, a1: kv_store::api::Consistency) -> impl Future<Output = Result<kv_client::Backup, kv_client::Error>> + Send { kv_client::Client::backup(a0, a1) }
fn keep_5(a0: kv_client::ClientConfig) -> Result<kv_client::Client, kv_client::Error> { kv_client::Client::connect(a0) }
fn keep_6(a0: &kv_client::Client) -> String { kv_client::Client::address(a0) }
fn keep_7(a0: &kv_client::Client, a1: &[u8], a2: (impl Into<bytes::Bytes>), a3: std::time::Duration) -> impl Future<Output = Result<kv_client::Lock, kv_client::Error>> { kv_client::Client::lock(a0, a1, a2, a3) }
fn keep_8(a0: &kv_client::Client, a1: &[u8]) -> impl Future<Output = Result<Option<kv_store::Item>, kv_client::Error>> + Send { kv_client::Client::holder(a0, a1) }
fn keep_9(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>), a2: kv_store::api::Consistency) -> impl Future<Output = Result<kv_client::Got, kv_client::Error>> { kv_client::Client::get(a0, a1, a2) }
fn keep_10(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>), a2: kv_store::Revision) -> impl Future<Output = Result<kv_client::Got, kv_client::Error>> { kv_client::Client::get_at(a0, a1, a2) }
fn keep_11(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>), a2: (impl Into<bytes::Bytes>)) -> impl Future<Output = Result<kv_client::Written<bool>, kv_client::Error>> { kv_client::Client::set(a0, a1, a2) }
fn keep_12(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>), a2: (impl Into<bytes::Bytes>)) -> impl Future<Output = Result<kv_client::Written<bool>, kv_client::Error>> { kv_client::Client::set_if_absent(a0, a1, a2) }
fn keep_13(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>), a2: (impl Into<bytes::Bytes>), a3: kv_client::SetOptions) -> impl Future<Output = Result<kv_client::Written<bool>, kv_client::Error>> { kv_client::Client::set_with(a0, a1, a2, a3) }
fn keep_14(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>)) -> impl Future<Output = Result<kv_client::Written<u64>, kv_client::Error>> { kv_client::Client::delete(a0, a1) }
fn keep_15(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>)) -> impl Future<Output = Result<kv_client::Written<u64>, kv_client::Error>> { kv_client::Client::delete_prefix(a0, a1) }
fn keep_16(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>), a2: (impl Into<bytes::Bytes>), a3: (impl Into<bytes::Bytes>)) -> impl Future<Output = Result<kv_client::Written<bool>, kv_client::Error>> { kv_client::Client::compare_and_swap(a0, a1, a2, a3) }
fn keep_17(a0: &kv_client::Client, a1: (impl Into<bytes::Bytes>), a2: i64) -> impl Future<Output = Result<kv_client::Written<i64>, kv_client::Error>> { kv_client::Client::increment(a0, a1, a2) }
fn keep_18(a0: &kv_client::Client, a1: kv_store::Transaction) -> impl Future<Output = Result<kv_client::Written<kv_client::Transacted>, kv_client::Error>> + Send { kv_client::Client::transact(a0, a1) }
fn keep_19(a0: &kv_client::Client, a1: std::time::Duration) -> impl Future<Output = Result<kv_client::Written<kv_client::Lease>, kv_client::Error>> + Send { kv_client::Client::grant_lease(a0, a1) }
fn keep_20(a0: &kv_client::Client, a1: kv_store::LeaseId) -> impl Future<Output = Result<kv_client::Written<kv_client::Lease>, kv_client::Error>> + Send { kv_client::Client::keep_alive(a0, a1) }
fn keep_21(a0: &kv_client::Client, a1: kv_store::LeaseId) -> impl Future<Output = Result<kv_client::Written<u64>, kv_client::Error>> + Send { kv_client::Client::revoke_lease(a0, a1) }
fn keep_22(a0: &kv_client::Client) -> impl Future<Output = Result<kv_client::Leases, kv_client::Error>> + Send { kv_client::Client::leases(a0) }
fn keep_23(a0: &kv_client::Client, a1: kv_client::ScanRequest) -> impl Future<Output = Result<kv_client::Page, kv_client::Error>> + Send { kv_client::Client::scan(a0, a1) }
fn keep_24(a0: &kv_client::Client, a1: Option<u64>) -> impl Future<Output = Result<kv_store::api::Leadership, kv_client::Error>> + Send { kv_client::Client::transfer_leadership(a0, a1) }
fn keep_25(a0: &kv_client::Client) -> impl Future<Output = Result<kv_store::api::Members, kv_client::Error>> + Send { kv_client::Client::members(a0) }
fn keep_26(a0: &kv_client::Client, a1: kv_store::api::MemberChange) -> impl Future<Output = Result<kv_store::api::Members, kv_client::Error>> + Send { kv_client::Client::change_members(a0, a1) }
fn keep_27(a0: &kv_client::Client) -> impl Future<Output = Result<kv_client::ClusterStatus, kv_client::Error>> + Send { kv_client::Client::status(a0) }
fn keep_28(a0: &kv_client::Client, a1: Option<kv_store::Revision>) -> impl Future<Output = Result<kv_client::HashReport, kv_client::Error>> + Send { kv_client::Client::state_hash(a0, a1) }
fn keep_29(a0: &kv_client::Client, a1: kv_client::WatchRequest) -> impl Future<Output = Result<kv_client::Watch, kv_client::Error>> + Send { kv_client::Client::watch(a0, a1) }
fn keep_30(_endpoints: Vec<String>, _timeout: std::time::Duration, _principal: Vec<u8>) -> kv_client::ClientConfig { kv_client::ClientConfig { endpoints: _endpoints, timeout: _timeout, principal: _principal } }
fn keep_31(a0: (impl IntoIterator<Item = (impl Into<String>)>)) -> kv_client::ClientConfig { kv_client::ClientConfig::new(a0) }
const _: usize = kv_client::MAX_IN_FLIGHT;
const fn keep_33(a0: &kv_client::Error) -> Option<kv_store::Revision> { kv_client::Error::oldest(a0) }
const fn keep_34(a0: &kv_client::Error) -> kv_client::ErrorKind { kv_client::Error::kind(a0) }
const fn keep_35(a0: &kv_client::Error) -> bool { kv_client::Error::maybe_applied(a0) }
const fn keep_36(a0: &kv_client::Error) -> bool { kv_client::Error::is_retry_safe(a0) }
fn keep_37(a: kv_client::ErrorKind) { match a { kv_client::ErrorKind::Timeout => (), kv_client::ErrorKind::NoLeader => (), kv_client::ErrorKind::Unavailable => (), kv_client::ErrorKind::Overloaded => (), kv_client::ErrorKind::NoSpace => (), kv_client::ErrorKind::SessionExpired => (), kv_client::ErrorKind::TooLarge => (), kv_client::ErrorKind::WrongType => (), kv_client::ErrorKind::Conflict => (), kv_client::ErrorKind::Compacted => (), kv_client::ErrorKind::NoSuchLease => (), kv_client::ErrorKind::Invalid => (), kv_client::ErrorKind::Server => () } }
use kv_client::Consistency as _;
use kv_client::LeaderChange as _;
use kv_client::Leadership as _;
use kv_client::MemberChange as _;
use kv_client::Members as _;
use kv_client::NodeStatus as _;
use kv_client::WatchEvent as _;
use kv_client::WatchTarget as _;
use kv_client::Comparison as _;
use kv_client::Item as _;
use kv_client::LeaseChoice as _;
use kv_client::LeaseId as _;
use kv_client::LeaseInfo as _;
use kv_client::Operation as _;
use kv_client::OperationResult as _;
use kv_client::Relation as _;
use kv_client::Revision as _;
use kv_client::Test as _;
use kv_client::Transaction as _;
const fn keep_57(a0: &kv_client::Lock) -> kv_store::Revision { kv_client::Lock::token(a0) }
fn keep_58(a0: &kv_client::Lock) -> kv_store::Comparison { kv_client::Lock::guard(a0) }
fn keep_59(a0: &kv_client::Lock) -> bool { kv_client::Lock::is_lost(a0) }
fn keep_60(a0: &kv_client::Lock) -> impl Future<Output = ()> + Send { kv_client::Lock::lost(a0) }
fn keep_61(a0: kv_client::Lock) -> impl Future<Output = Result<(), kv_client::Error>> + Send { kv_client::Lock::release(a0) }
fn keep_62(_item: Option<kv_store::Item>, _revision: kv_store::Revision) -> kv_client::Got { kv_client::Got { item: _item, revision: _revision } }
fn keep_63(_id: kv_store::LeaseId, _ttl: std::time::Duration) -> kv_client::Lease { kv_client::Lease { id: _id, ttl: _ttl } }
fn keep_64(_leases: Vec<kv_store::LeaseInfo>, _revision: kv_store::Revision) -> kv_client::Leases { kv_client::Leases { leases: _leases, revision: _revision } }
fn keep_65(_items: Vec<kv_store::Item>, _next: Option<bytes::Bytes>, _revision: kv_store::Revision) -> kv_client::Page { kv_client::Page { items: _items, next: _next, revision: _revision } }
fn keep_66(_prefix: bytes::Bytes, _from: Option<bytes::Bytes>, _limit: u32, _keys_only: bool, _consistency: kv_store::api::Consistency, _revision: Option<kv_store::Revision>) -> kv_client::ScanRequest { kv_client::ScanRequest { prefix: _prefix, from: _from, limit: _limit, keys_only: _keys_only, consistency: _consistency, revision: _revision } }
fn keep_67(_if_absent: bool, _lease: Option<kv_store::LeaseChoice>) -> kv_client::SetOptions { kv_client::SetOptions { if_absent: _if_absent, lease: _lease } }
fn keep_68(_succeeded: bool, _results: Vec<kv_store::OperationResult>) -> kv_client::Transacted { kv_client::Transacted { succeeded: _succeeded, results: _results } }
fn keep_69<T>(_result: T, _revision: kv_store::Revision) -> kv_client::Written<T> { kv_client::Written { result: _result, revision: _revision } }
fn keep_70(_cluster: Option<String>, _leader: Option<u64>, _term: u64, _last_change: Option<kv_store::api::LeaderChange>, _nodes: Vec<kv_client::NodeReport>) -> kv_client::ClusterStatus { kv_client::ClusterStatus { cluster: _cluster, leader: _leader, term: _term, last_change: _last_change, nodes: _nodes } }
fn keep_71(_revision: kv_store::Revision, _hashes: std::collections::BTreeMap<u64, Option<kv_store::StateHash>>) -> kv_client::HashReport { kv_client::HashReport { revision: _revision, hashes: _hashes } }
fn keep_72(a0: &kv_client::HashReport) -> bool { kv_client::HashReport::is_equal(a0) }
fn keep_73(_id: u64, _address: Option<String>, _status: Option<kv_store::api::NodeStatus>) -> kv_client::NodeReport { kv_client::NodeReport { id: _id, address: _address, status: _status } }
fn keep_74(_0: kv_store::api::WatchEvent) -> kv_client::Notice { kv_client::Notice::Event { 0: _0 } }
fn keep_75(_0: kv_store::Revision) -> kv_client::Notice { kv_client::Notice::Progress { 0: _0 } }
fn keep_76(a: kv_client::Notice) { match a { kv_client::Notice::Event { .. } => (), kv_client::Notice::Progress { .. } => () } }
const fn keep_77(a0: &kv_client::Watch) -> kv_store::Revision { kv_client::Watch::began_at(a0) }
const fn keep_78(a0: &kv_client::Watch) -> kv_store::Revision { kv_client::Watch::resume(a0) }
fn keep_79(a0: &mut kv_client::Watch) -> impl Future<Output = Result<kv_client::Notice, kv_client::Error>> + Send { kv_client::Watch::next(a0) }
fn keep_80(_target: kv_store::api::WatchTarget, _from: Option<kv_store::Revision>, _previous: bool) -> kv_client::WatchRequest { kv_client::WatchRequest { target: _target, from: _from, previous: _previous } }
fn keep_81(a: kv_client::Backup) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_82(a: kv_client::BackupPiece) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_83(a: kv_client::Client) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_84(a: kv_client::ClientConfig) -> impl Clone + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_85(a: kv_client::ClusterStatus) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_86(a: kv_client::Error) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_87(a: kv_client::ErrorKind) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_88(a: kv_client::Got) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_89(a: kv_client::HashReport) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_90(a: kv_client::Lease) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_91(a: kv_client::Leases) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_92(a: kv_client::Lock) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_93(a: kv_client::NodeReport) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_94(a: kv_client::Notice) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_95(a: kv_client::Page) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_96(a: kv_client::ScanRequest) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_97(a: kv_client::SetOptions) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_98(a: kv_client::Transacted) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_99(a: kv_client::Watch) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_100(a: kv_client::WatchRequest) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_101<T>(a: kv_client::Written<T>) -> impl Send where T: Send { a }
fn keep_102<T>(a: kv_client::Written<T>) -> impl Sync where T: Sync { a }
fn keep_103<T>(a: kv_client::Written<T>) -> impl Unpin where T: Unpin { a }
fn keep_104<T>(a: kv_client::Written<T>) -> impl std::panic::RefUnwindSafe where T: std::panic::RefUnwindSafe { a }
fn keep_105<T>(a: kv_client::Written<T>) -> impl std::panic::UnwindSafe where T: std::panic::UnwindSafe { a }
fn keep_106<T: Clone>(a: kv_client::Written<T>) -> impl Clone { a }
fn keep_107<T: Copy>(a: kv_client::Written<T>) -> impl Copy { a }
fn keep_108<T: Eq>(a: kv_client::Written<T>) -> impl Eq { a }
fn keep_109<T: PartialEq>(a: kv_client::Written<T>) -> impl PartialEq { a }
fn keep_110<T: std::fmt::Debug>(a: kv_client::Written<T>) -> impl std::fmt::Debug { a }

// kv_store
fn keep_111(_id: u64, _timeout_ms: u32, _body: kv_store::api::RequestBody) -> kv_store::api::Request { kv_store::api::Request { id: _id, timeout_ms: _timeout_ms, body: _body } }
fn keep_112(_query: kv_store::Query, _consistency: kv_store::api::Consistency) -> kv_store::api::RequestBody { kv_store::api::RequestBody::Read { query: _query, consistency: _consistency } }
fn keep_113(_revision: Option<kv_store::Revision>) -> kv_store::api::RequestBody { kv_store::api::RequestBody::StateHash { revision: _revision } }
fn keep_114(_to: Option<u64>) -> kv_store::api::RequestBody { kv_store::api::RequestBody::TransferLeadership { to: _to } }
fn keep_115(_change: kv_store::api::MemberChange) -> kv_store::api::RequestBody { kv_store::api::RequestBody::ChangeMembers { change: _change } }
fn keep_116(_query: kv_store::Query, _revision: kv_store::Revision) -> kv_store::api::RequestBody { kv_store::api::RequestBody::ReadAt { query: _query, revision: _revision } }
fn keep_117(_target: kv_store::api::WatchTarget, _from: Option<kv_store::Revision>, _previous: bool) -> kv_store::api::RequestBody { kv_store::api::RequestBody::Watch { target: _target, from: _from, previous: _previous } }
fn keep_118(_id: u64) -> kv_store::api::RequestBody { kv_store::api::RequestBody::Unwatch { id: _id } }
fn keep_119(_part: kv_store::api::BackupPart) -> kv_store::api::RequestBody { kv_store::api::RequestBody::Backup { part: _part } }
fn keep_120(a: kv_store::api::RequestBody) { match a { kv_store::api::RequestBody::Write => (), kv_store::api::RequestBody::Read { .. } => (), kv_store::api::RequestBody::NodeStatus => (), kv_store::api::RequestBody::StateHash { .. } => (), kv_store::api::RequestBody::TransferLeadership { .. } => (), kv_store::api::RequestBody::Members => (), kv_store::api::RequestBody::ChangeMembers { .. } => (), kv_store::api::RequestBody::ReadAt { .. } => (), kv_store::api::RequestBody::Watch { .. } => (), kv_store::api::RequestBody::Unwatch { .. } => (), kv_store::api::RequestBody::Backup { .. } => () } }
fn keep_121(_consistency: kv_store::api::Consistency) -> kv_store::api::BackupPart { kv_store::api::BackupPart::Begin { consistency: _consistency } }
fn keep_122(_covers: u64) -> kv_store::api::BackupPart { kv_store::api::BackupPart::First { covers: _covers } }
fn keep_123(_0: kv_store::api::BackupPlace) -> kv_store::api::BackupPart { kv_store::api::BackupPart::Next { 0: _0 } }
fn keep_124(a: kv_store::api::BackupPart) { match a { kv_store::api::BackupPart::Begin { .. } => (), kv_store::api::BackupPart::First { .. } => (), kv_store::api::BackupPart::Next { .. } => () } }
fn keep_125(_term: u64, _index: u64, _offset: u64, _checksum: u32, _chunks: u64, _data_bytes: u64) -> kv_store::api::BackupPlace { kv_store::api::BackupPlace { term: _term, index: _index, offset: _offset, checksum: _checksum, chunks: _chunks, data_bytes: _data_bytes } }
fn keep_126(_covers: u64) -> kv_store::api::Backup { kv_store::api::Backup::Pending { covers: _covers } }
fn keep_127(_data: bytes::Bytes, _total_bytes: u64, _next: Option<kv_store::api::BackupPlace>) -> kv_store::api::Backup { kv_store::api::Backup::Piece { data: _data, total_bytes: _total_bytes, next: _next } }
fn keep_128(a: kv_store::api::Backup) { match a { kv_store::api::Backup::Pending { .. } => (), kv_store::api::Backup::Piece { .. } => () } }
fn keep_129(_0: bytes::Bytes) -> kv_store::api::WatchTarget { kv_store::api::WatchTarget::Key { 0: _0 } }
fn keep_130(_0: bytes::Bytes) -> kv_store::api::WatchTarget { kv_store::api::WatchTarget::Prefix { 0: _0 } }
fn keep_131(a: kv_store::api::WatchTarget) { match a { kv_store::api::WatchTarget::Key { .. } => (), kv_store::api::WatchTarget::Prefix { .. } => () } }
fn keep_132(_id: u64, _body: kv_store::api::PushBody) -> kv_store::api::Push { kv_store::api::Push { id: _id, body: _body } }
fn keep_133(_revision: kv_store::Revision) -> kv_store::api::PushBody { kv_store::api::PushBody::Watching { revision: _revision } }
fn keep_134(_revision: kv_store::Revision) -> kv_store::api::PushBody { kv_store::api::PushBody::Progress { revision: _revision } }
fn keep_135(a: kv_store::api::PushBody) { match a { kv_store::api::PushBody::Watching { .. } => (), kv_store::api::PushBody::Events => (), kv_store::api::PushBody::Progress { .. } => () } }
fn keep_136(_key: bytes::Bytes, _revision: kv_store::Revision, _value: Option<bytes::Bytes>, _previous: Option<bytes::Bytes>, _last: bool) -> kv_store::api::WatchEvent { kv_store::api::WatchEvent { key: _key, revision: _revision, value: _value, previous: _previous, last: _last } }
fn keep_137(_id: u64, _address: String, _becomes_voter: bool) -> kv_store::api::MemberChange { kv_store::api::MemberChange::Add { id: _id, address: _address, becomes_voter: _becomes_voter } }
fn keep_138(_id: u64) -> kv_store::api::MemberChange { kv_store::api::MemberChange::Promote { id: _id } }
fn keep_139(_id: u64) -> kv_store::api::MemberChange { kv_store::api::MemberChange::Remove { id: _id } }
fn keep_140(a: kv_store::api::MemberChange) { match a { kv_store::api::MemberChange::Add { .. } => (), kv_store::api::MemberChange::Promote { .. } => (), kv_store::api::MemberChange::Remove { .. } => () } }
fn keep_141(_revision: kv_store::Revision) -> kv_store::api::Consistency { kv_store::api::Consistency::LocalFrom { revision: _revision } }
fn keep_142(a: kv_store::api::Consistency) { match a { kv_store::api::Consistency::Linearizable => (), kv_store::api::Consistency::Lease => (), kv_store::api::Consistency::Local => (), kv_store::api::Consistency::LocalFrom { .. } => () } }
fn keep_143(_id: u64, _leader: Option<kv_store::api::NodeAddress>, _body: Result<kv_store::api::ResponseBody, kv_store::api::RequestError>) -> kv_store::api::Response { kv_store::api::Response { id: _id, leader: _leader, body: _body } }
fn keep_144(_id: u64, _address: String) -> kv_store::api::NodeAddress { kv_store::api::NodeAddress { id: _id, address: _address } }
fn keep_145(_0: Result<kv_store::Outcome, kv_store::Refusal>) -> kv_store::api::ResponseBody { kv_store::api::ResponseBody::Written { 0: _0 } }
fn keep_146(_0: kv_store::Answer) -> kv_store::api::ResponseBody { kv_store::api::ResponseBody::Answer { 0: _0 } }
fn keep_147(_0: kv_store::api::NodeStatus) -> kv_store::api::ResponseBody { kv_store::api::ResponseBody::NodeStatus { 0: _0 } }
fn keep_148(_revision: kv_store::Revision, _hash: Option<kv_store::StateHash>) -> kv_store::api::ResponseBody { kv_store::api::ResponseBody::StateHash { revision: _revision, hash: _hash } }
fn keep_149(_0: kv_store::api::Leadership) -> kv_store::api::ResponseBody { kv_store::api::ResponseBody::Leadership { 0: _0 } }
fn keep_150(_0: kv_store::api::Members) -> kv_store::api::ResponseBody { kv_store::api::ResponseBody::Members { 0: _0 } }
fn keep_151(_0: kv_store::api::Backup) -> kv_store::api::ResponseBody { kv_store::api::ResponseBody::Backup { 0: _0 } }
fn keep_152(a: kv_store::api::ResponseBody) { match a { kv_store::api::ResponseBody::Written { .. } => (), kv_store::api::ResponseBody::Answer { .. } => (), kv_store::api::ResponseBody::NodeStatus { .. } => (), kv_store::api::ResponseBody::StateHash { .. } => (), kv_store::api::ResponseBody::Leadership { .. } => (), kv_store::api::ResponseBody::Members { .. } => (), kv_store::api::ResponseBody::Unwatched => (), kv_store::api::ResponseBody::Backup { .. } => () } }
fn keep_153(_voters: Vec<u64>, _learners: Vec<u64>, _revision: kv_store::Revision) -> kv_store::api::Members { kv_store::api::Members { voters: _voters, learners: _learners, revision: _revision } }
fn keep_154(_leader: u64, _term: u64) -> kv_store::api::Leadership { kv_store::api::Leadership { leader: _leader, term: _term } }
fn keep_155(_id: u64, _cluster: Option<String>, _role: String, _term: u64, _leader: Option<u64>, _commit_index: u64, _applied_index: u64, _revision: kv_store::Revision, _last_change: Option<kv_store::api::LeaderChange>, _members: Vec<kv_store::api::MemberAddress>) -> kv_store::api::NodeStatus { kv_store::api::NodeStatus { id: _id, cluster: _cluster, role: _role, term: _term, leader: _leader, commit_index: _commit_index, applied_index: _applied_index, revision: _revision, last_change: _last_change, members: _members } }
fn keep_156(_id: u64, _address: Option<String>) -> kv_store::api::MemberAddress { kv_store::api::MemberAddress { id: _id, address: _address } }
fn keep_157(_term: u64, _reason: String) -> kv_store::api::LeaderChange { kv_store::api::LeaderChange { term: _term, reason: _reason } }
fn keep_158(_kind: kv_store::api::RequestErrorKind, _message: String, _maybe_applied: bool) -> kv_store::api::RequestError { kv_store::api::RequestError { kind: _kind, message: _message, maybe_applied: _maybe_applied } }
fn keep_159(_oldest: kv_store::Revision) -> kv_store::api::RequestErrorKind { kv_store::api::RequestErrorKind::Compacted { oldest: _oldest } }
fn keep_160(a: kv_store::api::RequestErrorKind) { match a { kv_store::api::RequestErrorKind::NoLeader => (), kv_store::api::RequestErrorKind::LeaderChanged => (), kv_store::api::RequestErrorKind::Timeout => (), kv_store::api::RequestErrorKind::Overloaded => (), kv_store::api::RequestErrorKind::TooLarge => (), kv_store::api::RequestErrorKind::Invalid => (), kv_store::api::RequestErrorKind::Stopping => (), kv_store::api::RequestErrorKind::Conflict => (), kv_store::api::RequestErrorKind::NoSuccessor => (), kv_store::api::RequestErrorKind::NotElected => (), kv_store::api::RequestErrorKind::NoSpace => (), kv_store::api::RequestErrorKind::NotReady => (), kv_store::api::RequestErrorKind::Compacted { .. } => (), _ => () } }
fn keep_161(_aged: kv_store::Revision, _history_bytes: u64) -> kv_store::ClusterCommand { kv_store::ClusterCommand::Compact { aged: _aged, history_bytes: _history_bytes } }
fn keep_162(_quota_bytes: Option<u64>) -> kv_store::ClusterCommand { kv_store::ClusterCommand::SetQuota { quota_bytes: _quota_bytes } }
fn keep_163(a: kv_store::ClusterCommand) { match a { kv_store::ClusterCommand::Compact { .. } => (), kv_store::ClusterCommand::Expire => (), kv_store::ClusterCommand::SetQuota { .. } => () } }
fn keep_164(a0: &kv_store::ClusterCommand) -> bytes::Bytes { kv_store::ClusterCommand::encode(a0) }
fn keep_165(_key: bytes::Bytes, _value: bytes::Bytes, _if_absent: bool) -> kv_store::Command { kv_store::Command::Set { key: _key, value: _value, if_absent: _if_absent } }
fn keep_166(_key: bytes::Bytes) -> kv_store::Command { kv_store::Command::Delete { key: _key } }
fn keep_167(_prefix: bytes::Bytes) -> kv_store::Command { kv_store::Command::DeletePrefix { prefix: _prefix } }
fn keep_168(_key: bytes::Bytes, _expected: bytes::Bytes, _new: bytes::Bytes) -> kv_store::Command { kv_store::Command::CompareAndSwap { key: _key, expected: _expected, new: _new } }
fn keep_169(_key: bytes::Bytes, _by: i64) -> kv_store::Command { kv_store::Command::Increment { key: _key, by: _by } }
fn keep_170(_0: kv_store::Transaction) -> kv_store::Command { kv_store::Command::Transact { 0: _0 } }
fn keep_171(_key: bytes::Bytes, _value: bytes::Bytes, _if_absent: bool, _lease: kv_store::LeaseChoice) -> kv_store::Command { kv_store::Command::SetLeased { key: _key, value: _value, if_absent: _if_absent, lease: _lease } }
fn keep_172(_ttl_ms: u64) -> kv_store::Command { kv_store::Command::GrantLease { ttl_ms: _ttl_ms } }
fn keep_173(_id: kv_store::LeaseId) -> kv_store::Command { kv_store::Command::KeepAlive { id: _id } }
fn keep_174(_id: kv_store::LeaseId) -> kv_store::Command { kv_store::Command::RevokeLease { id: _id } }
fn keep_175(a: kv_store::Command) { match a { kv_store::Command::Set { .. } => (), kv_store::Command::Delete { .. } => (), kv_store::Command::DeletePrefix { .. } => (), kv_store::Command::CompareAndSwap { .. } => (), kv_store::Command::Increment { .. } => (), kv_store::Command::Transact { .. } => (), kv_store::Command::SetLeased { .. } => (), kv_store::Command::GrantLease { .. } => (), kv_store::Command::KeepAlive { .. } => (), kv_store::Command::RevokeLease { .. } => () } }
fn keep_176(_set: bool) -> kv_store::Effect { kv_store::Effect::Set { set: _set } }
fn keep_177(_keys: u64, _more: bool) -> kv_store::Effect { kv_store::Effect::Deleted { keys: _keys, more: _more } }
fn keep_178(_swapped: bool) -> kv_store::Effect { kv_store::Effect::Swapped { swapped: _swapped } }
fn keep_179(_value: i64) -> kv_store::Effect { kv_store::Effect::Incremented { value: _value } }
fn keep_180(_succeeded: bool, _results: Vec<kv_store::OperationResult>) -> kv_store::Effect { kv_store::Effect::Transacted { succeeded: _succeeded, results: _results } }
fn keep_181(_id: kv_store::LeaseId, _ttl_ms: u64) -> kv_store::Effect { kv_store::Effect::Leased { id: _id, ttl_ms: _ttl_ms } }
fn keep_182(_keys: u64, _more: bool) -> kv_store::Effect { kv_store::Effect::Revoked { keys: _keys, more: _more } }
fn keep_183(a: kv_store::Effect) { match a { kv_store::Effect::Set { .. } => (), kv_store::Effect::Deleted { .. } => (), kv_store::Effect::Swapped { .. } => (), kv_store::Effect::Incremented { .. } => (), kv_store::Effect::Transacted { .. } => (), kv_store::Effect::Kept => (), kv_store::Effect::Leased { .. } => (), kv_store::Effect::Revoked { .. } => () } }
fn keep_184(_0: kv_store::LeaseId) -> kv_store::LeaseChoice { kv_store::LeaseChoice::Granted { 0: _0 } }
fn keep_185(_ttl_ms: u64) -> kv_store::LeaseChoice { kv_store::LeaseChoice::Own { ttl_ms: _ttl_ms } }
fn keep_186(a: kv_store::LeaseChoice) { match a { kv_store::LeaseChoice::Granted { .. } => (), kv_store::LeaseChoice::Own { .. } => () } }
fn keep_187(a: kv_store::Limit) { match a { kv_store::Limit::Sessions => (), kv_store::Limit::KeptReplies => (), kv_store::Limit::Leases => () } }
fn keep_188(a: kv_store::NotAnInteger) { match a { kv_store::NotAnInteger::Value => (), kv_store::NotAnInteger::Overflow => () } }
fn keep_189(_revision: kv_store::Revision, _effect: kv_store::Effect) -> kv_store::Outcome { kv_store::Outcome { revision: _revision, effect: _effect } }
fn keep_190(a: kv_store::Part) { match a { kv_store::Part::Key => (), kv_store::Part::Value => () } }
fn keep_191(_sequence: u64) -> kv_store::Refusal { kv_store::Refusal::AlreadyAnswered { sequence: _sequence } }
fn keep_192(_what: kv_store::Limit) -> kv_store::Refusal { kv_store::Refusal::Overloaded { what: _what } }
fn keep_193(_0: kv_store::NotAnInteger) -> kv_store::Refusal { kv_store::Refusal::WrongType { 0: _0 } }
fn keep_194(_what: kv_store::Part, _size_bytes: u64, _limit_bytes: u64) -> kv_store::Refusal { kv_store::Refusal::TooLarge { what: _what, size_bytes: _size_bytes, limit_bytes: _limit_bytes } }
fn keep_195(_operations: u64) -> kv_store::Refusal { kv_store::Refusal::TooManyOperations { operations: _operations } }
fn keep_196(_id: kv_store::LeaseId) -> kv_store::Refusal { kv_store::Refusal::NoSuchLease { id: _id } }
fn keep_197(_live_bytes: u64, _quota_bytes: u64) -> kv_store::Refusal { kv_store::Refusal::NoSpace { live_bytes: _live_bytes, quota_bytes: _quota_bytes } }
fn keep_198(a: kv_store::Refusal) { match a { kv_store::Refusal::SessionExpired => (), kv_store::Refusal::AlreadyAnswered { .. } => (), kv_store::Refusal::DeadlinePassed => (), kv_store::Refusal::Overloaded { .. } => (), kv_store::Refusal::WrongType { .. } => (), kv_store::Refusal::TooLarge { .. } => (), kv_store::Refusal::EmptyKey => (), kv_store::Refusal::Unreadable => (), kv_store::Refusal::TooManyOperations { .. } => (), kv_store::Refusal::AnswerTooLarge => (), kv_store::Refusal::NoSuchLease { .. } => (), kv_store::Refusal::TtlOutOfRange => (), kv_store::Refusal::NoSpace { .. } => (), _ => () } }
const _: u8 = kv_store::ENVELOPE_VERSION;
fn keep_200(_0: kv_store::Envelope) -> kv_store::Entry { kv_store::Entry::Client { 0: _0 } }
fn keep_201(_0: kv_store::ClusterCommand) -> kv_store::Entry { kv_store::Entry::Cluster { 0: _0 } }
fn keep_202(a: kv_store::Entry) { match a { kv_store::Entry::Client { .. } => (), kv_store::Entry::Cluster { .. } => () } }
fn keep_203(a0: &bytes::Bytes) -> Result<kv_store::Entry, kv_store::EnvelopeError> { kv_store::Entry::decode(a0) }
fn keep_204(_session: kv_store::SessionHeader, _principal: kv_store::Principal, _command: kv_store::Command) -> kv_store::Envelope { kv_store::Envelope { session: _session, principal: _principal, command: _command } }
fn keep_205(a0: &kv_store::Envelope) -> bytes::Bytes { kv_store::Envelope::encode(a0) }
fn keep_206(a0: &bytes::Bytes) -> Result<kv_store::Envelope, kv_store::EnvelopeError> { kv_store::Envelope::decode(a0) }
fn keep_207(_size_bytes: usize) -> kv_store::EnvelopeError { kv_store::EnvelopeError::Truncated { size_bytes: _size_bytes } }
fn keep_208(_found: u8) -> kv_store::EnvelopeError { kv_store::EnvelopeError::UnknownVersion { found: _found } }
fn keep_209(_size_bytes: usize) -> kv_store::EnvelopeError { kv_store::EnvelopeError::PrincipalTooLong { size_bytes: _size_bytes } }
fn keep_210(_0: postcard::Error) -> kv_store::EnvelopeError { kv_store::EnvelopeError::Command { 0: _0 } }
fn keep_211(_size_bytes: usize) -> kv_store::EnvelopeError { kv_store::EnvelopeError::TrailingBytes { size_bytes: _size_bytes } }
fn keep_212(a: kv_store::EnvelopeError) { match a { kv_store::EnvelopeError::Truncated { .. } => (), kv_store::EnvelopeError::UnknownVersion { .. } => (), kv_store::EnvelopeError::PrincipalTooLong { .. } => (), kv_store::EnvelopeError::Command { .. } => (), kv_store::EnvelopeError::TrailingBytes { .. } => (), _ => () } }
const _: usize = kv_store::MAX_ENVELOPE_BYTES;
const fn keep_214() -> kv_store::Principal { kv_store::Principal::nobody() }
fn keep_215(a0: bytes::Bytes) -> Result<kv_store::Principal, kv_store::EnvelopeError> { kv_store::Principal::new(a0) }
fn keep_216<'this>(a0: &'this kv_store::Principal) -> &'this [u8] { kv_store::Principal::as_bytes(a0) }
fn keep_217(_client: kv_store::ClientId, _birth: kv_store::Stamp, _sequence: u64, _lowest_unanswered: u64, _deadline: kv_store::Stamp) -> kv_store::SessionHeader { kv_store::SessionHeader { client: _client, birth: _birth, sequence: _sequence, lowest_unanswered: _lowest_unanswered, deadline: _deadline } }
fn keep_218(a0: &kv_store::SessionHeader, a1: &kv_store::Principal, a2: &kv_store::Command) -> bytes::Bytes { kv_store::SessionHeader::seal(a0, a1, a2) }
const fn keep_219<'a>(a0: &kv_store::Event<'a>) -> &'a [u8] { <kv_store::Event<'a>>::key(a0) }
const fn keep_220<'a>(a0: &kv_store::Event<'a>) -> kv_store::Revision { <kv_store::Event<'a>>::revision(a0) }
const fn keep_221<'a>(a0: &kv_store::Event<'a>) -> bool { <kv_store::Event<'a>>::is_last(a0) }
fn keep_222<'a>(a0: &kv_store::Event<'a>) -> Option<bytes::Bytes> { <kv_store::Event<'a>>::value(a0) }
fn keep_223<'a>(a0: &kv_store::Event<'a>) -> Option<bytes::Bytes> { <kv_store::Event<'a>>::previous(a0) }
const _: usize = kv_store::COMPACTED_KEYS_PER_COMMAND;
const _: u64 = kv_store::DEFAULT_HISTORY_BYTES;
const _: u64 = kv_store::DEFAULT_QUOTA_BYTES;
const _: usize = kv_store::EXPIRED_KEYS_PER_COMMAND;
const _: usize = kv_store::EXPIRIES_PER_COMMAND;
const _: u64 = kv_store::HISTORY_KEPT_NS;
const _: usize = kv_store::KEPT_HASHES;
fn keep_231(_sessions: usize, _kept_replies_per_session: usize, _kept_bytes_per_session: usize) -> kv_store::Limits { kv_store::Limits { sessions: _sessions, kept_replies_per_session: _kept_replies_per_session, kept_bytes_per_session: _kept_bytes_per_session } }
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
fn keep_243(_history_bytes: u64, _quota_bytes: Option<u64>) -> kv_store::Policy { kv_store::Policy { history_bytes: _history_bytes, quota_bytes: _quota_bytes } }
const _: u64 = kv_store::SESSION_WINDOW_NS;
const _: usize = kv_store::VERSION_OVERHEAD_BYTES;
fn keep_246(a0: kv_store::Limits) -> kv_store::KvStore { kv_store::KvStore::new(a0) }
fn keep_247(a0: &mut kv_store::KvStore, a1: u64, a2: kv_store::Stamp, a3: &bytes::Bytes) -> Result<kv_store::Outcome, kv_store::Refusal> { kv_store::KvStore::apply(a0, a1, a2, a3) }
fn keep_248(a0: &kv_store::KvStore) -> usize { kv_store::KvStore::touched_keys(a0) }
fn keep_249(a0: &kv_store::KvStore, a1: kv_store::Stamp, a2: &kv_store::Policy) -> Option<kv_store::ClusterCommand> { kv_store::KvStore::upkeep(a0, a1, a2) }
fn keep_250(a0: &kv_store::KvStore, a1: kv_store::Stamp, a2: &kv_store::Policy) -> Option<kv_store::ClusterCommand> { kv_store::KvStore::compaction(a0, a1, a2) }
fn keep_251(a0: &kv_store::KvStore) -> kv_store::SnapshotCursor { kv_store::KvStore::begin_snapshot(a0) }
fn keep_252(a0: &kv_store::KvStore, a1: &mut kv_store::SnapshotCursor, a2: usize) -> Option<bytes::Bytes> { kv_store::KvStore::snapshot_chunk(a0, a1, a2) }
fn keep_253(a0: &kv_store::KvStore, a1: &kv_store::Query) -> kv_store::Answer { kv_store::KvStore::query(a0, a1) }
fn keep_254(a0: &kv_store::KvStore, a1: &kv_store::Query, a2: kv_store::Revision) -> Result<kv_store::Answer, kv_store::RevisionError> { kv_store::KvStore::query_at(a0, a1, a2) }
fn keep_255(a0: &kv_store::KvStore, a1: &[u8], a2: kv_store::Revision) -> Option<kv_store::Item> { kv_store::KvStore::get_at(a0, a1, a2) }
fn keep_256<'this>(a0: &'this kv_store::KvStore, a1: kv_store::Revision) -> (impl std::iter::ExactSizeIterator<Item = kv_store::Event<'this>>) { kv_store::KvStore::events(a0, a1) }
fn keep_257(a0: &kv_store::KvStore) -> kv_store::Revision { kv_store::KvStore::oldest_revision(a0) }
fn keep_258(a0: &kv_store::KvStore) -> u64 { kv_store::KvStore::history_bytes(a0) }
fn keep_259(a0: &kv_store::KvStore) -> u64 { kv_store::KvStore::live_bytes(a0) }
fn keep_260(a0: &kv_store::KvStore) -> kv_store::Revision { kv_store::KvStore::revision(a0) }
fn keep_261(a0: &kv_store::KvStore) -> kv_store::StateHash { kv_store::KvStore::state_hash(a0) }
fn keep_262(a0: &kv_store::KvStore, a1: kv_store::Revision) -> Option<kv_store::StateHash> { kv_store::KvStore::hash_at(a0, a1) }
fn keep_263(a0: &kv_store::KvStore) -> kv_store::StateHash { kv_store::KvStore::recompute_hash(a0) }
fn keep_264(a0: &kv_store::KvStore) -> u64 { kv_store::KvStore::applied_index(a0) }
fn keep_265(a0: &kv_store::KvStore) -> kv_store::Stamp { kv_store::KvStore::latest_stamp(a0) }
fn keep_266(a0: &kv_store::KvStore) -> usize { kv_store::KvStore::session_count(a0) }
fn keep_267(a0: &kv_store::KvStore) -> usize { kv_store::KvStore::key_count(a0) }
fn keep_268(_revision: kv_store::Revision, _found: kv_store::Found) -> kv_store::Answer { kv_store::Answer { revision: _revision, found: _found } }
fn keep_269(_0: Option<kv_store::Item>) -> kv_store::Found { kv_store::Found::Value { 0: _0 } }
fn keep_270(_items: Vec<kv_store::Item>, _next: Option<bytes::Bytes>) -> kv_store::Found { kv_store::Found::Items { items: _items, next: _next } }
fn keep_271(_leases: Vec<kv_store::LeaseInfo>, _next: Option<kv_store::LeaseId>) -> kv_store::Found { kv_store::Found::Leases { leases: _leases, next: _next } }
fn keep_272(a: kv_store::Found) { match a { kv_store::Found::Value { .. } => (), kv_store::Found::Items { .. } => (), kv_store::Found::Leases { .. } => () } }
fn keep_273(_key: bytes::Bytes, _value: bytes::Bytes, _create_revision: kv_store::Revision, _mod_revision: kv_store::Revision, _version: u64) -> kv_store::Item { kv_store::Item { key: _key, value: _value, create_revision: _create_revision, mod_revision: _mod_revision, version: _version } }
fn keep_274(_id: kv_store::LeaseId, _ttl_ms: u64, _left_ms: u64, _keys: u64) -> kv_store::LeaseInfo { kv_store::LeaseInfo { id: _id, ttl_ms: _ttl_ms, left_ms: _left_ms, keys: _keys } }
fn keep_275(_key: bytes::Bytes) -> kv_store::Query { kv_store::Query::Get { key: _key } }
fn keep_276(_prefix: bytes::Bytes, _from: Option<bytes::Bytes>, _limit: u32, _keys_only: bool) -> kv_store::Query { kv_store::Query::Scan { prefix: _prefix, from: _from, limit: _limit, keys_only: _keys_only } }
fn keep_277(_from: Option<kv_store::LeaseId>) -> kv_store::Query { kv_store::Query::Leases { from: _from } }
fn keep_278(a: kv_store::Query) { match a { kv_store::Query::Get { .. } => (), kv_store::Query::Scan { .. } => (), kv_store::Query::Leases { .. } => () } }
fn keep_279(_asked: kv_store::Revision, _current: kv_store::Revision) -> kv_store::RevisionError { kv_store::RevisionError::NotReached { asked: _asked, current: _current } }
fn keep_280(_asked: kv_store::Revision, _oldest: kv_store::Revision) -> kv_store::RevisionError { kv_store::RevisionError::Compacted { asked: _asked, oldest: _oldest } }
fn keep_281(a: kv_store::RevisionError) { match a { kv_store::RevisionError::NotReached { .. } => (), kv_store::RevisionError::Compacted { .. } => () } }
fn keep_282(_count: u64) -> kv_store::Damage { kv_store::Damage::Count { count: _count } }
fn keep_283(_count: u32) -> kv_store::Damage { kv_store::Damage::RecentHashes { count: _count } }
fn keep_284(_count: u64) -> kv_store::Damage { kv_store::Damage::SessionCount { count: _count } }
fn keep_285(_count: u64) -> kv_store::Damage { kv_store::Damage::ReplyCount { count: _count } }
fn keep_286(_size_bytes: u32) -> kv_store::Damage { kv_store::Damage::ReplySize { size_bytes: _size_bytes } }
fn keep_287(_0: postcard::Error) -> kv_store::Damage { kv_store::Damage::Reply { 0: _0 } }
fn keep_288(_sequence: u64) -> kv_store::Damage { kv_store::Damage::ReplyOrder { sequence: _sequence } }
fn keep_289(_size_bytes: u16) -> kv_store::Damage { kv_store::Damage::KeySize { size_bytes: _size_bytes } }
fn keep_290(_count: u64) -> kv_store::Damage { kv_store::Damage::VersionCount { count: _count } }
fn keep_291(_found: u8) -> kv_store::Damage { kv_store::Damage::VersionKind { found: _found } }
fn keep_292(_size_bytes: u32) -> kv_store::Damage { kv_store::Damage::ValueSize { size_bytes: _size_bytes } }
fn keep_293(_revision: u64) -> kv_store::Damage { kv_store::Damage::VersionOrder { revision: _revision } }
fn keep_294(_revision: u64) -> kv_store::Damage { kv_store::Damage::MissingVersions { revision: _revision } }
fn keep_295(_oldest: u64) -> kv_store::Damage { kv_store::Damage::Oldest { oldest: _oldest } }
fn keep_296(_count: u32) -> kv_store::Damage { kv_store::Damage::Marks { count: _count } }
fn keep_297(_count: u64) -> kv_store::Damage { kv_store::Damage::LeaseCount { count: _count } }
fn keep_298(_id: u64) -> kv_store::Damage { kv_store::Damage::Lease { id: _id } }
fn keep_299(_id: kv_store::LeaseId) -> kv_store::Damage { kv_store::Damage::NoSuchLease { id: _id } }
fn keep_300(a: kv_store::Damage) { match a { kv_store::Damage::Count { .. } => (), kv_store::Damage::RecentHashes { .. } => (), kv_store::Damage::SessionCount { .. } => (), kv_store::Damage::ClientOrder => (), kv_store::Damage::SessionWindow => (), kv_store::Damage::ReplyCount { .. } => (), kv_store::Damage::ReplySize { .. } => (), kv_store::Damage::Reply { .. } => (), kv_store::Damage::ReplyOrder { .. } => (), kv_store::Damage::KeySize { .. } => (), kv_store::Damage::KeyOrder => (), kv_store::Damage::VersionCount { .. } => (), kv_store::Damage::VersionKind { .. } => (), kv_store::Damage::ValueSize { .. } => (), kv_store::Damage::VersionOrder { .. } => (), kv_store::Damage::MissingVersions { .. } => (), kv_store::Damage::Oldest { .. } => (), kv_store::Damage::Marks { .. } => (), kv_store::Damage::LeaseCount { .. } => (), kv_store::Damage::Lease { .. } => (), kv_store::Damage::NoSuchLease { .. } => (), _ => () } }
fn keep_301(a0: kv_store::Limits) -> kv_store::RestoringStore { kv_store::RestoringStore::new(a0) }
fn keep_302(a0: &mut kv_store::RestoringStore, a1: &[u8]) -> Result<(), kv_store::SnapshotError> { kv_store::RestoringStore::push(a0, a1) }
fn keep_303(a0: kv_store::RestoringStore) -> Result<kv_store::KvStore, kv_store::SnapshotError> { kv_store::RestoringStore::finish(a0) }
const _: u8 = kv_store::SNAPSHOT_VERSION;
fn keep_305(a0: kv_store::Limits) -> kv_store::SnapshotCheck { kv_store::SnapshotCheck::new(a0) }
fn keep_306(a0: &mut kv_store::SnapshotCheck, a1: &[u8]) -> Result<(), kv_store::SnapshotError> { kv_store::SnapshotCheck::push(a0, a1) }
fn keep_307(a0: kv_store::SnapshotCheck) -> Result<kv_store::SnapshotSummary, kv_store::SnapshotError> { kv_store::SnapshotCheck::finish(a0) }
fn keep_308(_found: u8) -> kv_store::SnapshotError { kv_store::SnapshotError::UnknownVersion { found: _found } }
fn keep_309(_found: kv_store::Limits, _ours: kv_store::Limits) -> kv_store::SnapshotError { kv_store::SnapshotError::OtherLimits { found: _found, ours: _ours } }
fn keep_310(_offset: u64, _what: kv_store::Damage) -> kv_store::SnapshotError { kv_store::SnapshotError::Damaged { offset: _offset, what: _what } }
fn keep_311(_recomputed: kv_store::StateHash, _recorded: kv_store::StateHash) -> kv_store::SnapshotError { kv_store::SnapshotError::WrongStateHash { recomputed: _recomputed, recorded: _recorded } }
fn keep_312(_size_bytes: u64) -> kv_store::SnapshotError { kv_store::SnapshotError::Incomplete { size_bytes: _size_bytes } }
fn keep_313(_size_bytes: usize) -> kv_store::SnapshotError { kv_store::SnapshotError::TrailingBytes { size_bytes: _size_bytes } }
fn keep_314(a: kv_store::SnapshotError) { match a { kv_store::SnapshotError::UnknownVersion { .. } => (), kv_store::SnapshotError::OtherLimits { .. } => (), kv_store::SnapshotError::Damaged { .. } => (), kv_store::SnapshotError::WrongChecksum => (), kv_store::SnapshotError::WrongStateHash { .. } => (), kv_store::SnapshotError::Incomplete { .. } => (), kv_store::SnapshotError::TrailingBytes { .. } => (), _ => () } }
const fn keep_315(a0: &kv_store::SnapshotError) -> bool { kv_store::SnapshotError::is_of_memory(a0) }
fn keep_316(_revision: kv_store::Revision, _state_hash: kv_store::StateHash, _keys: u64) -> kv_store::SnapshotSummary { kv_store::SnapshotSummary { revision: _revision, state_hash: _state_hash, keys: _keys } }
fn keep_317(_key: bytes::Bytes, _test: kv_store::Test) -> kv_store::Comparison { kv_store::Comparison { key: _key, test: _test } }
fn keep_318(_key: bytes::Bytes) -> kv_store::Operation { kv_store::Operation::Get { key: _key } }
fn keep_319(_key: bytes::Bytes, _value: bytes::Bytes) -> kv_store::Operation { kv_store::Operation::Set { key: _key, value: _value } }
fn keep_320(_key: bytes::Bytes) -> kv_store::Operation { kv_store::Operation::Delete { key: _key } }
fn keep_321(_prefix: bytes::Bytes) -> kv_store::Operation { kv_store::Operation::DeletePrefix { prefix: _prefix } }
fn keep_322(_prefix: bytes::Bytes, _limit: u32, _keys_only: bool) -> kv_store::Operation { kv_store::Operation::Scan { prefix: _prefix, limit: _limit, keys_only: _keys_only } }
fn keep_323(a: kv_store::Operation) { match a { kv_store::Operation::Get { .. } => (), kv_store::Operation::Set { .. } => (), kv_store::Operation::Delete { .. } => (), kv_store::Operation::DeletePrefix { .. } => (), kv_store::Operation::Scan { .. } => () } }
fn keep_324(_0: Option<kv_store::Item>) -> kv_store::OperationResult { kv_store::OperationResult::Got { 0: _0 } }
fn keep_325(_keys: u64, _more: bool) -> kv_store::OperationResult { kv_store::OperationResult::Deleted { keys: _keys, more: _more } }
fn keep_326(_items: Vec<kv_store::Item>, _next: Option<bytes::Bytes>) -> kv_store::OperationResult { kv_store::OperationResult::Scanned { items: _items, next: _next } }
fn keep_327(a: kv_store::OperationResult) { match a { kv_store::OperationResult::Got { .. } => (), kv_store::OperationResult::Set => (), kv_store::OperationResult::Deleted { .. } => (), kv_store::OperationResult::Scanned { .. } => () } }
fn keep_328(a: kv_store::Relation) { match a { kv_store::Relation::Equal => (), kv_store::Relation::NotEqual => (), kv_store::Relation::Less => (), kv_store::Relation::LessOrEqual => (), kv_store::Relation::Greater => (), kv_store::Relation::GreaterOrEqual => () } }
fn keep_329(_0: kv_store::Relation, _1: bytes::Bytes) -> kv_store::Test { kv_store::Test::Value { 0: _0, 1: _1 } }
fn keep_330(_0: kv_store::Relation, _1: u64) -> kv_store::Test { kv_store::Test::Version { 0: _0, 1: _1 } }
fn keep_331(_0: kv_store::Relation, _1: kv_store::Revision) -> kv_store::Test { kv_store::Test::CreateRevision { 0: _0, 1: _1 } }
fn keep_332(_0: kv_store::Relation, _1: kv_store::Revision) -> kv_store::Test { kv_store::Test::ModRevision { 0: _0, 1: _1 } }
fn keep_333(a: kv_store::Test) { match a { kv_store::Test::Value { .. } => (), kv_store::Test::Version { .. } => (), kv_store::Test::CreateRevision { .. } => (), kv_store::Test::ModRevision { .. } => (), kv_store::Test::Present => (), kv_store::Test::Absent => () } }
fn keep_334(_comparisons: Vec<kv_store::Comparison>, _then: Vec<kv_store::Operation>, _otherwise: Vec<kv_store::Operation>) -> kv_store::Transaction { kv_store::Transaction { comparisons: _comparisons, then: _then, otherwise: _otherwise } }
fn keep_335(_0: u64) -> kv_store::ClientId { kv_store::ClientId { 0: _0 } }
fn keep_336(_0: std::num::NonZeroU64) -> kv_store::LeaseId { kv_store::LeaseId { 0: _0 } }
fn keep_337(_0: u64) -> kv_store::Revision { kv_store::Revision { 0: _0 } }
const fn keep_338(a0: kv_store::Revision) -> kv_store::Revision { kv_store::Revision::next(a0) }
const fn keep_339(a0: kv_store::Revision) -> kv_store::Revision { kv_store::Revision::previous(a0) }
fn keep_340(_0: u64) -> kv_store::Stamp { kv_store::Stamp { 0: _0 } }
const fn keep_341(a0: kv_store::Stamp, a1: u64) -> kv_store::Stamp { kv_store::Stamp::plus_ns(a0, a1) }
fn keep_342(_0: u128) -> kv_store::StateHash { kv_store::StateHash { 0: _0 } }
fn keep_343(a: kv_store::Answer) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_344<'de>(a: kv_store::Answer) -> impl serde::Deserialize<'de> { a }
fn keep_345(a: kv_store::ClientId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_346<'de>(a: kv_store::ClientId) -> impl serde::Deserialize<'de> { a }
fn keep_347(a: kv_store::ClusterCommand) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_348<'de>(a: kv_store::ClusterCommand) -> impl serde::Deserialize<'de> { a }
fn keep_349(a: kv_store::Command) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_350<'de>(a: kv_store::Command) -> impl serde::Deserialize<'de> { a }
fn keep_351(a: kv_store::Comparison) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_352<'de>(a: kv_store::Comparison) -> impl serde::Deserialize<'de> { a }
fn keep_353(a: kv_store::Damage) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_354(a: kv_store::Effect) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_355<'de>(a: kv_store::Effect) -> impl serde::Deserialize<'de> { a }
fn keep_356(a: kv_store::Entry) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_357(a: kv_store::Envelope) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_358(a: kv_store::EnvelopeError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_359<'a>(a: kv_store::Event<'a>) -> impl Clone + Copy + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_360(a: kv_store::Found) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_361<'de>(a: kv_store::Found) -> impl serde::Deserialize<'de> { a }
fn keep_362(a: kv_store::Item) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_363<'de>(a: kv_store::Item) -> impl serde::Deserialize<'de> { a }
fn keep_364(a: kv_store::KvStore) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_365(a: kv_store::LeaseChoice) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_366<'de>(a: kv_store::LeaseChoice) -> impl serde::Deserialize<'de> { a }
fn keep_367(a: kv_store::LeaseId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_368<'de>(a: kv_store::LeaseId) -> impl serde::Deserialize<'de> { a }
fn keep_369(a: kv_store::LeaseInfo) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_370<'de>(a: kv_store::LeaseInfo) -> impl serde::Deserialize<'de> { a }
fn keep_371(a: kv_store::Limit) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_372<'de>(a: kv_store::Limit) -> impl serde::Deserialize<'de> { a }
fn keep_373(a: kv_store::Limits) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_374(a: kv_store::NotAnInteger) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_375<'de>(a: kv_store::NotAnInteger) -> impl serde::Deserialize<'de> { a }
fn keep_376(a: kv_store::Operation) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_377<'de>(a: kv_store::Operation) -> impl serde::Deserialize<'de> { a }
fn keep_378(a: kv_store::OperationResult) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_379<'de>(a: kv_store::OperationResult) -> impl serde::Deserialize<'de> { a }
fn keep_380(a: kv_store::Outcome) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_381<'de>(a: kv_store::Outcome) -> impl serde::Deserialize<'de> { a }
fn keep_382(a: kv_store::Part) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_383<'de>(a: kv_store::Part) -> impl serde::Deserialize<'de> { a }
fn keep_384(a: kv_store::Policy) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_385(a: kv_store::Principal) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_386(a: kv_store::Query) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_387<'de>(a: kv_store::Query) -> impl serde::Deserialize<'de> { a }
fn keep_388(a: kv_store::Refusal) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_389<'de>(a: kv_store::Refusal) -> impl serde::Deserialize<'de> { a }
fn keep_390(a: kv_store::Relation) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_391<'de>(a: kv_store::Relation) -> impl serde::Deserialize<'de> { a }
fn keep_392(a: kv_store::RestoringStore) -> impl Send + Sync + Unpin + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_393(a: kv_store::Revision) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_394<'de>(a: kv_store::Revision) -> impl serde::Deserialize<'de> { a }
fn keep_395(a: kv_store::RevisionError) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_396(a: kv_store::SessionHeader) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_397(a: kv_store::SnapshotCheck) -> impl Send + Sync + Unpin + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_398(a: kv_store::SnapshotCursor) -> impl Send + Sync + Unpin + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_399(a: kv_store::SnapshotError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_400(a: kv_store::SnapshotSummary) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_401(a: kv_store::Stamp) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_402<'de>(a: kv_store::Stamp) -> impl serde::Deserialize<'de> { a }
fn keep_403(a: kv_store::StateHash) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_404<'de>(a: kv_store::StateHash) -> impl serde::Deserialize<'de> { a }
fn keep_405(a: kv_store::Test) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_406<'de>(a: kv_store::Test) -> impl serde::Deserialize<'de> { a }
fn keep_407(a: kv_store::Transaction) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_408<'de>(a: kv_store::Transaction) -> impl serde::Deserialize<'de> { a }
fn keep_409(a: kv_store::api::Backup) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_410<'de>(a: kv_store::api::Backup) -> impl serde::Deserialize<'de> { a }
fn keep_411(a: kv_store::api::BackupPart) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_412<'de>(a: kv_store::api::BackupPart) -> impl serde::Deserialize<'de> { a }
fn keep_413(a: kv_store::api::BackupPlace) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_414<'de>(a: kv_store::api::BackupPlace) -> impl serde::Deserialize<'de> { a }
fn keep_415(a: kv_store::api::Consistency) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_416<'de>(a: kv_store::api::Consistency) -> impl serde::Deserialize<'de> { a }
fn keep_417(a: kv_store::api::LeaderChange) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_418<'de>(a: kv_store::api::LeaderChange) -> impl serde::Deserialize<'de> { a }
fn keep_419(a: kv_store::api::Leadership) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_420<'de>(a: kv_store::api::Leadership) -> impl serde::Deserialize<'de> { a }
fn keep_421(a: kv_store::api::MemberAddress) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_422<'de>(a: kv_store::api::MemberAddress) -> impl serde::Deserialize<'de> { a }
fn keep_423(a: kv_store::api::MemberChange) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_424<'de>(a: kv_store::api::MemberChange) -> impl serde::Deserialize<'de> { a }
fn keep_425(a: kv_store::api::Members) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_426<'de>(a: kv_store::api::Members) -> impl serde::Deserialize<'de> { a }
fn keep_427(a: kv_store::api::NodeAddress) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_428<'de>(a: kv_store::api::NodeAddress) -> impl serde::Deserialize<'de> { a }
fn keep_429(a: kv_store::api::NodeStatus) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_430<'de>(a: kv_store::api::NodeStatus) -> impl serde::Deserialize<'de> { a }
fn keep_431(a: kv_store::api::Push) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_432<'de>(a: kv_store::api::Push) -> impl serde::Deserialize<'de> { a }
fn keep_433(a: kv_store::api::PushBody) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_434<'de>(a: kv_store::api::PushBody) -> impl serde::Deserialize<'de> { a }
fn keep_435(a: kv_store::api::Request) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_436<'de>(a: kv_store::api::Request) -> impl serde::Deserialize<'de> { a }
fn keep_437(a: kv_store::api::RequestBody) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_438<'de>(a: kv_store::api::RequestBody) -> impl serde::Deserialize<'de> { a }
fn keep_439(a: kv_store::api::RequestError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_440<'de>(a: kv_store::api::RequestError) -> impl serde::Deserialize<'de> { a }
fn keep_441(a: kv_store::api::RequestErrorKind) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_442<'de>(a: kv_store::api::RequestErrorKind) -> impl serde::Deserialize<'de> { a }
fn keep_443(a: kv_store::api::Response) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_444<'de>(a: kv_store::api::Response) -> impl serde::Deserialize<'de> { a }
fn keep_445(a: kv_store::api::ResponseBody) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_446<'de>(a: kv_store::api::ResponseBody) -> impl serde::Deserialize<'de> { a }
fn keep_447(a: kv_store::api::WatchEvent) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_448<'de>(a: kv_store::api::WatchEvent) -> impl serde::Deserialize<'de> { a }
fn keep_449(a: kv_store::api::WatchTarget) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_450<'de>(a: kv_store::api::WatchTarget) -> impl serde::Deserialize<'de> { a }

// raft_core
fn keep_451(_id: raft_core::NodeId, _disk: raft_core::DiskId, _incarnation: raft_core::Incarnation, _election_timeout_min: std::time::Duration, _election_timeout_max: std::time::Duration, _heartbeat_interval: std::time::Duration, _seed: u64, _max_append_bytes: usize, _max_inflight_messages: usize, _max_inflight_bytes: usize, _max_uncommitted_bytes: usize, _max_unsynced_bytes: usize, _max_unsynced_writes: usize, _max_log_bytes: usize, _log_tail_bytes: usize, _snapshot_chunk_bytes: usize, _snapshot_bytes_per_second: u64, _read_lease: Option<std::time::Duration>) -> raft_core::Config { raft_core::Config { id: _id, disk: _disk, incarnation: _incarnation, election_timeout_min: _election_timeout_min, election_timeout_max: _election_timeout_max, heartbeat_interval: _heartbeat_interval, seed: _seed, max_append_bytes: _max_append_bytes, max_inflight_messages: _max_inflight_messages, max_inflight_bytes: _max_inflight_bytes, max_uncommitted_bytes: _max_uncommitted_bytes, max_unsynced_bytes: _max_unsynced_bytes, max_unsynced_writes: _max_unsynced_writes, max_log_bytes: _max_log_bytes, log_tail_bytes: _log_tail_bytes, snapshot_chunk_bytes: _snapshot_chunk_bytes, snapshot_bytes_per_second: _snapshot_bytes_per_second, read_lease: _read_lease } }
const fn keep_452(a0: raft_core::NodeId, a1: raft_core::DiskId, a2: raft_core::Incarnation, a3: u64) -> raft_core::Config { raft_core::Config::new(a0, a1, a2, a3) }
fn keep_453(_hard_state: raft_core::HardState, _initial: raft_core::Configuration, _snapshot: Option<raft_core::Snapshot>, _base: raft_core::LogPosition, _entries: Vec<raft_core::Entry>, _rest: Option<raft_core::LogPosition>) -> raft_core::Restored { raft_core::Restored { hard_state: _hard_state, initial: _initial, snapshot: _snapshot, base: _base, entries: _entries, rest: _rest } }
fn keep_454(_expected: raft_core::LogIndex) -> raft_core::StartError { raft_core::StartError::LogBroken { expected: _expected } }
fn keep_455(_base: raft_core::LogPosition, _snapshot: Option<raft_core::LogPosition>) -> raft_core::StartError { raft_core::StartError::SnapshotApart { base: _base, snapshot: _snapshot } }
fn keep_456(_term: raft_core::Term, _log_term: raft_core::Term) -> raft_core::StartError { raft_core::StartError::HardStateBehindLog { term: _term, log_term: _log_term } }
fn keep_457(a: raft_core::StartError) { match a { raft_core::StartError::ElectionTimeoutsTooClose => (), raft_core::StartError::HeartbeatTooSlow => (), raft_core::StartError::LimitZero => (), raft_core::StartError::LogBroken { .. } => (), raft_core::StartError::SnapshotApart { .. } => (), raft_core::StartError::HardStateBehindLog { .. } => (), _ => () } }
fn keep_458(a0: std::collections::BTreeMap<raft_core::NodeId, (raft_core::Member, raft_core::Standing, )>) -> Result<raft_core::Configuration, raft_core::NobodyVotes> { raft_core::Configuration::new(a0) }
fn keep_459(a0: (impl IntoIterator<Item = (raft_core::NodeId, raft_core::Member, )>)) -> raft_core::Configuration { raft_core::Configuration::of_voters(a0) }
fn keep_460(a0: raft_core::Configuration, a1: Option<std::time::Duration>) -> raft_core::Configuration { raft_core::Configuration::with_read_lease(a0, a1) }
fn keep_461(a0: &raft_core::Configuration) -> bool { raft_core::Configuration::is_empty(a0) }
fn keep_462(a0: &raft_core::Configuration) -> usize { raft_core::Configuration::len(a0) }
const fn keep_463(a0: &raft_core::Configuration) -> Option<std::time::Duration> { raft_core::Configuration::read_lease(a0) }
fn keep_464(a0: &raft_core::Configuration) -> bool { raft_core::Configuration::is_joint(a0) }
fn keep_465<'this>(a0: &'this raft_core::Configuration) -> (impl Iterator<Item = (raft_core::NodeId, &'this raft_core::Member, )> + Clone) { raft_core::Configuration::members(a0) }
fn keep_466<'this>(a0: &'this raft_core::Configuration) -> (impl Iterator<Item = (raft_core::NodeId, &'this raft_core::Member, &'this raft_core::Standing, )> + Clone) { raft_core::Configuration::standings(a0) }
fn keep_467<'this>(a0: &'this raft_core::Configuration, a1: raft_core::NodeId) -> Option<&'this raft_core::Member> { raft_core::Configuration::member(a0, a1) }
fn keep_468<'this>(a0: &'this raft_core::Configuration, a1: raft_core::NodeId) -> Option<&'this raft_core::Standing> { raft_core::Configuration::standing(a0, a1) }
fn keep_469(a0: &raft_core::Configuration, a1: raft_core::NodeId, a2: raft_core::DiskId) -> bool { raft_core::Configuration::has(a0, a1, a2) }
fn keep_470(a0: &raft_core::Configuration, a1: raft_core::NodeId) -> bool { raft_core::Configuration::is_voter(a0, a1) }
fn keep_471(a0: &raft_core::Configuration) -> (impl Iterator<Item = raft_core::NodeId> + Clone) { raft_core::Configuration::voters(a0) }
fn keep_472(a0: &raft_core::Configuration, a1: raft_core::Half) -> (impl Iterator<Item = raft_core::NodeId> + Clone) { raft_core::Configuration::voters_in(a0, a1) }
fn keep_473(a0: &raft_core::Configuration, a1: (impl Fn(raft_core::NodeId) -> bool)) -> bool { raft_core::Configuration::is_quorum(a0, a1) }
fn keep_474(a0: &raft_core::Configuration) -> (impl Iterator<Item = raft_core::NodeId> + Clone) { raft_core::Configuration::learners(a0) }
fn keep_475(a: raft_core::Half) { match a { raft_core::Half::Old => (), raft_core::Half::New => () } }
const _: [raft_core::Half; 2] = raft_core::Half::BOTH;
fn keep_477(_member: raft_core::Member, _becomes_voter: bool) -> raft_core::Learner { raft_core::Learner { member: _member, becomes_voter: _becomes_voter } }
const _: usize = raft_core::MAX_ADDRESS_BYTES;
const _: usize = raft_core::MAX_LEARNERS;
const _: usize = raft_core::MAX_VOTERS;
fn keep_481(_disk: raft_core::DiskId, _address: String) -> raft_core::Member { raft_core::Member { disk: _disk, address: _address } }
fn keep_482() -> raft_core::NobodyVotes { raft_core::NobodyVotes }
fn keep_483(_then: Option<raft_core::Learner>) -> raft_core::Standing { raft_core::Standing::Outgoing { then: _then } }
fn keep_484(_becomes_voter: bool) -> raft_core::Standing { raft_core::Standing::Learner { becomes_voter: _becomes_voter } }
fn keep_485(a: raft_core::Standing) { match a { raft_core::Standing::Voter => (), raft_core::Standing::Incoming => (), raft_core::Standing::Outgoing { .. } => (), raft_core::Standing::Learner { .. } => () } }
const fn keep_486(a0: &raft_core::Standing, a1: raft_core::Half) -> bool { raft_core::Standing::votes_in(a0, a1) }
fn keep_487(_to: raft_core::NodeId, _message: raft_core::Message) -> raft_core::Effect { raft_core::Effect::Send { to: _to, message: _message } }
fn keep_488(_0: raft_core::Write) -> raft_core::Effect { raft_core::Effect::Write { 0: _0 } }
fn keep_489(_to: raft_core::NodeId, _term: raft_core::Term, _last: raft_core::LogPosition, _offset: u64, _max_bytes: usize) -> raft_core::Effect { raft_core::Effect::SendSnapshot { to: _to, term: _term, last: _last, offset: _offset, max_bytes: _max_bytes } }
fn keep_490(_last: raft_core::LogPosition, _offset: u64, _data: bytes::Bytes, _done: bool) -> raft_core::Effect { raft_core::Effect::StoreChunk { last: _last, offset: _offset, data: _data, done: _done } }
fn keep_491(_last: raft_core::LogPosition) -> raft_core::Effect { raft_core::Effect::SnapshotInstalled { last: _last } }
fn keep_492(_at_least: raft_core::LogIndex) -> raft_core::Effect { raft_core::Effect::SnapshotWanted { at_least: _at_least } }
fn keep_493(_last: raft_core::LogPosition) -> raft_core::Effect { raft_core::Effect::SnapshotRefused { last: _last } }
fn keep_494(_floor: raft_core::LogPosition) -> raft_core::Effect { raft_core::Effect::Recovered { floor: _floor } }
fn keep_495(_through: raft_core::LogIndex) -> raft_core::Effect { raft_core::Effect::Compacted { through: _through } }
fn keep_496(_index: raft_core::LogIndex) -> raft_core::Effect { raft_core::Effect::Committed { index: _index } }
fn keep_497(_id: raft_core::ProposalId, _first: raft_core::LogPosition) -> raft_core::Effect { raft_core::Effect::ProposalAccepted { id: _id, first: _first } }
fn keep_498(_id: raft_core::ProposalId, _reason: raft_core::ProposalRefusal) -> raft_core::Effect { raft_core::Effect::ProposalRefused { id: _id, reason: _reason } }
fn keep_499(_id: raft_core::ProposalId, _position: raft_core::LogPosition) -> raft_core::Effect { raft_core::Effect::ChangeAccepted { id: _id, position: _position } }
fn keep_500(_id: raft_core::ProposalId, _reason: raft_core::ChangeRefusal) -> raft_core::Effect { raft_core::Effect::ChangeRefused { id: _id, reason: _reason } }
fn keep_501(_index: raft_core::LogIndex, _configuration: raft_core::Configuration) -> raft_core::Effect { raft_core::Effect::ConfigurationChanged { index: _index, configuration: _configuration } }
fn keep_502(_id: raft_core::ReadId, _index: raft_core::LogIndex) -> raft_core::Effect { raft_core::Effect::ReadReady { id: _id, index: _index } }
fn keep_503(_id: raft_core::ReadId, _reason: raft_core::ReadFailure) -> raft_core::Effect { raft_core::Effect::ReadFailed { id: _id, reason: _reason } }
fn keep_504(_from: raft_core::RoleName, _to: raft_core::RoleName, _reason: raft_core::Reason) -> raft_core::Effect { raft_core::Effect::RoleChanged { from: _from, to: _to, reason: _reason } }
fn keep_505(_leader: raft_core::NodeId) -> raft_core::Effect { raft_core::Effect::LeaderKnown { leader: _leader } }
fn keep_506(_to: raft_core::NodeId, _reason: raft_core::Reason) -> raft_core::Effect { raft_core::Effect::HandsOver { to: _to, reason: _reason } }
fn keep_507(_reason: raft_core::TransferFailure) -> raft_core::Effect { raft_core::Effect::TransferFailed { reason: _reason } }
fn keep_508(_peer: raft_core::NodeId, _what: raft_core::Misbehaviour) -> raft_core::Effect { raft_core::Effect::Misbehaved { peer: _peer, what: _what } }
fn keep_509(a: raft_core::Effect) { match a { raft_core::Effect::Send { .. } => (), raft_core::Effect::Write { .. } => (), raft_core::Effect::SendSnapshot { .. } => (), raft_core::Effect::StoreChunk { .. } => (), raft_core::Effect::SnapshotInstalled { .. } => (), raft_core::Effect::SnapshotWanted { .. } => (), raft_core::Effect::SnapshotRefused { .. } => (), raft_core::Effect::Recovered { .. } => (), raft_core::Effect::Compacted { .. } => (), raft_core::Effect::Committed { .. } => (), raft_core::Effect::ProposalAccepted { .. } => (), raft_core::Effect::ProposalRefused { .. } => (), raft_core::Effect::ChangeAccepted { .. } => (), raft_core::Effect::ChangeRefused { .. } => (), raft_core::Effect::ConfigurationChanged { .. } => (), raft_core::Effect::ReadReady { .. } => (), raft_core::Effect::ReadFailed { .. } => (), raft_core::Effect::RoleChanged { .. } => (), raft_core::Effect::LeaderKnown { .. } => (), raft_core::Effect::HandsOver { .. } => (), raft_core::Effect::TransferFailed { .. } => (), raft_core::Effect::Misbehaved { .. } => () } }
fn keep_510(_index: raft_core::LogIndex) -> raft_core::Misbehaviour { raft_core::Misbehaviour::ContradictsCommitted { index: _index } }
fn keep_511(_index: raft_core::LogIndex) -> raft_core::Misbehaviour { raft_core::Misbehaviour::ContradictsItself { index: _index } }
fn keep_512(_index: raft_core::LogIndex) -> raft_core::Misbehaviour { raft_core::Misbehaviour::AcknowledgedUnknown { index: _index } }
fn keep_513(_round: raft_core::ReadRound) -> raft_core::Misbehaviour { raft_core::Misbehaviour::ConfirmedUnknown { round: _round } }
fn keep_514(a: raft_core::Misbehaviour) { match a { raft_core::Misbehaviour::NotAMember => (), raft_core::Misbehaviour::ImpossibleTerm => (), raft_core::Misbehaviour::SecondLeader => (), raft_core::Misbehaviour::MalformedEntries => (), raft_core::Misbehaviour::ContradictsCommitted { .. } => (), raft_core::Misbehaviour::ContradictsItself { .. } => (), raft_core::Misbehaviour::AcknowledgedUnknown { .. } => (), raft_core::Misbehaviour::MalformedSnapshot => (), raft_core::Misbehaviour::ConfirmedUnknown { .. } => (), _ => () } }
fn keep_515(_leader: Option<raft_core::NodeId>) -> raft_core::ProposalRefusal { raft_core::ProposalRefusal::NotLeader { leader: _leader } }
fn keep_516(_to: raft_core::NodeId) -> raft_core::ProposalRefusal { raft_core::ProposalRefusal::HandingOver { to: _to } }
fn keep_517(a: raft_core::ProposalRefusal) { match a { raft_core::ProposalRefusal::NotLeader { .. } => (), raft_core::ProposalRefusal::HandingOver { .. } => (), raft_core::ProposalRefusal::TooMuchUncommitted => (), raft_core::ProposalRefusal::TooMuchUnsynced => (), raft_core::ProposalRefusal::LogTooLong => () } }
fn keep_518(a: raft_core::ReadFailure) { match a { raft_core::ReadFailure::NoLeader => (), raft_core::ReadFailure::LeaderChanged => (), raft_core::ReadFailure::Overloaded => () } }
fn keep_519(_silence: std::time::Duration) -> raft_core::Reason { raft_core::Reason::NoLeader { silence: _silence } }
fn keep_520(_leader: raft_core::NodeId, _why: raft_core::HandOver) -> raft_core::Reason { raft_core::Reason::ChosenBy { leader: _leader, why: _why } }
fn keep_521(_seen_at: raft_core::NodeId, _term: raft_core::Term) -> raft_core::Reason { raft_core::Reason::HigherTerm { seen_at: _seen_at, term: _term } }
fn keep_522(_leader: raft_core::NodeId) -> raft_core::Reason { raft_core::Reason::LeaderHeard { leader: _leader } }
fn keep_523(_index: raft_core::LogIndex) -> raft_core::Reason { raft_core::Reason::NoLongerVoter { index: _index } }
fn keep_524(_silence: std::time::Duration) -> raft_core::Reason { raft_core::Reason::QuorumLost { silence: _silence } }
fn keep_525(_waited: std::time::Duration) -> raft_core::Reason { raft_core::Reason::DiskStalled { waited: _waited } }
fn keep_526(a: raft_core::Reason) { match a { raft_core::Reason::NoLeader { .. } => (), raft_core::Reason::NoOutcome => (), raft_core::Reason::PollWon => (), raft_core::Reason::ChosenBy { .. } => (), raft_core::Reason::ElectionWon => (), raft_core::Reason::VotesRefused => (), raft_core::Reason::HigherTerm { .. } => (), raft_core::Reason::LeaderHeard { .. } => (), raft_core::Reason::NoLongerVoter { .. } => (), raft_core::Reason::QuorumLost { .. } => (), raft_core::Reason::DiskStalled { .. } => () } }
fn keep_527(a: raft_core::RoleName) { match a { raft_core::RoleName::Follower => (), raft_core::RoleName::PreCandidate => (), raft_core::RoleName::Candidate => (), raft_core::RoleName::Leader => () } }
fn keep_528(_leader: Option<raft_core::NodeId>) -> raft_core::TransferFailure { raft_core::TransferFailure::NotLeader { leader: _leader } }
fn keep_529(_to: raft_core::NodeId) -> raft_core::TransferFailure { raft_core::TransferFailure::UnderWay { to: _to } }
fn keep_530(_to: raft_core::NodeId) -> raft_core::TransferFailure { raft_core::TransferFailure::TimedOut { to: _to } }
fn keep_531(a: raft_core::TransferFailure) { match a { raft_core::TransferFailure::NotLeader { .. } => (), raft_core::TransferFailure::NotAFollower => (), raft_core::TransferFailure::NobodyHeard => (), raft_core::TransferFailure::UnderWay { .. } => (), raft_core::TransferFailure::TimedOut { .. } => () } }
fn keep_532(_from: raft_core::NodeId, _disk: raft_core::DiskId, _incarnation: raft_core::Incarnation, _message: raft_core::Message) -> raft_core::Input { raft_core::Input::Message { from: _from, disk: _disk, incarnation: _incarnation, message: _message } }
fn keep_533(_id: raft_core::ProposalId, _commands: Vec<bytes::Bytes>) -> raft_core::Input { raft_core::Input::Propose { id: _id, commands: _commands } }
fn keep_534(_id: raft_core::ReadId) -> raft_core::Input { raft_core::Input::Read { id: _id } }
fn keep_535(_id: raft_core::ProposalId, _changes: Vec<raft_core::MemberChange>) -> raft_core::Input { raft_core::Input::ChangeMembership { id: _id, changes: _changes } }
fn keep_536(_to: Option<raft_core::NodeId>) -> raft_core::Input { raft_core::Input::Transfer { to: _to } }
fn keep_537(_0: raft_core::WriteNumber) -> raft_core::Input { raft_core::Input::Persisted { 0: _0 } }
fn keep_538(_0: raft_core::Snapshot) -> raft_core::Input { raft_core::Input::SnapshotTaken { 0: _0 } }
fn keep_539(_last: raft_core::LogPosition, _offset: u64) -> raft_core::Input { raft_core::Input::ChunkStored { last: _last, offset: _offset } }
fn keep_540(_0: raft_core::Snapshot) -> raft_core::Input { raft_core::Input::SnapshotReceived { 0: _0 } }
fn keep_541(_applied: raft_core::LogIndex) -> raft_core::Input { raft_core::Input::StateLost { applied: _applied } }
fn keep_542(_prev: raft_core::LogPosition, _entries: Vec<raft_core::Entry>) -> raft_core::Input { raft_core::Input::Regained { prev: _prev, entries: _entries } }
fn keep_543(_peer: raft_core::NodeId) -> raft_core::Input { raft_core::Input::Gone { peer: _peer } }
fn keep_544(_last: raft_core::LogPosition) -> raft_core::Input { raft_core::Input::SnapshotRejected { last: _last } }
fn keep_545(_peer: raft_core::NodeId) -> raft_core::Input { raft_core::Input::Unreachable { peer: _peer } }
fn keep_546(_peer: raft_core::NodeId) -> raft_core::Input { raft_core::Input::Reachable { peer: _peer } }
fn keep_547(a: raft_core::Input) { match a { raft_core::Input::Tick => (), raft_core::Input::Message { .. } => (), raft_core::Input::Propose { .. } => (), raft_core::Input::Read { .. } => (), raft_core::Input::LeaseUsed => (), raft_core::Input::ChangeMembership { .. } => (), raft_core::Input::Transfer { .. } => (), raft_core::Input::Persisted { .. } => (), raft_core::Input::SnapshotTaken { .. } => (), raft_core::Input::ChunkStored { .. } => (), raft_core::Input::SnapshotReceived { .. } => (), raft_core::Input::StateLost { .. } => (), raft_core::Input::Regained { .. } => (), raft_core::Input::Gone { .. } => (), raft_core::Input::SnapshotRejected { .. } => (), raft_core::Input::Unreachable { .. } => (), raft_core::Input::Reachable { .. } => () } }
fn keep_548(_0: u64) -> raft_core::ProposalId { raft_core::ProposalId { 0: _0 } }
const fn keep_549(a0: &raft_core::Log) -> raft_core::LogPosition { raft_core::Log::base(a0) }
fn keep_550(a0: &raft_core::Log) -> raft_core::LogPosition { raft_core::Log::last_position(a0) }
fn keep_551(a0: &raft_core::Log) -> raft_core::LogIndex { raft_core::Log::last_index(a0) }
fn keep_552(a0: &raft_core::Log) -> raft_core::ClusterTime { raft_core::Log::last_stamp(a0) }
const fn keep_553(a0: &raft_core::Log) -> usize { raft_core::Log::size_bytes(a0) }
fn keep_554<'this>(a0: &'this raft_core::Log, a1: raft_core::LogIndex) -> Option<&'this raft_core::Entry> { raft_core::Log::entry(a0, a1) }
fn keep_555<'this>(a0: &'this raft_core::Log, a1: raft_core::LogIndex, a2: raft_core::LogIndex) -> (impl Iterator<Item = &'this raft_core::Entry>) { raft_core::Log::range(a0, a1, a2) }
fn keep_556(a0: &raft_core::Log, a1: raft_core::LogIndex) -> Option<raft_core::LogPosition> { raft_core::Log::position(a0, a1) }
fn keep_557(_leader: Option<raft_core::NodeId>) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::NotLeader { leader: _leader } }
fn keep_558(_to: raft_core::NodeId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::HandingOver { to: _to } }
fn keep_559(_index: raft_core::LogIndex) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::UnderWay { index: _index } }
fn keep_560(_id: raft_core::NodeId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::UnknownMember { id: _id } }
fn keep_561(_id: raft_core::NodeId, _disk: raft_core::DiskId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::IdInUse { id: _id, disk: _disk } }
fn keep_562(_id: raft_core::NodeId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::StillAlive { id: _id } }
fn keep_563(_id: raft_core::NodeId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::NotYetALearner { id: _id } }
fn keep_564(_id: raft_core::NodeId, _behind: u64) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::NotCaughtUp { id: _id, behind: _behind } }
fn keep_565(_id: raft_core::NodeId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::Silent { id: _id } }
fn keep_566(_id: raft_core::NodeId) -> raft_core::ChangeRefusal { raft_core::ChangeRefusal::AddressTooLong { id: _id } }
fn keep_567(a: raft_core::ChangeRefusal) { match a { raft_core::ChangeRefusal::NotLeader { .. } => (), raft_core::ChangeRefusal::HandingOver { .. } => (), raft_core::ChangeRefusal::TermNotCommitted => (), raft_core::ChangeRefusal::UnderWay { .. } => (), raft_core::ChangeRefusal::UnknownMember { .. } => (), raft_core::ChangeRefusal::IdInUse { .. } => (), raft_core::ChangeRefusal::StillAlive { .. } => (), raft_core::ChangeRefusal::NotYetALearner { .. } => (), raft_core::ChangeRefusal::NotCaughtUp { .. } => (), raft_core::ChangeRefusal::Silent { .. } => (), raft_core::ChangeRefusal::MajoritySilent => (), raft_core::ChangeRefusal::NoVoterLeft => (), raft_core::ChangeRefusal::TooManyVoters => (), raft_core::ChangeRefusal::TooManyLearners => (), raft_core::ChangeRefusal::AddressTooLong { .. } => (), _ => () } }
fn keep_568(_id: raft_core::NodeId, _member: raft_core::Member, _becomes_voter: bool) -> raft_core::MemberChange { raft_core::MemberChange::AddLearner { id: _id, member: _member, becomes_voter: _becomes_voter } }
fn keep_569(_id: raft_core::NodeId) -> raft_core::MemberChange { raft_core::MemberChange::Promote { id: _id } }
fn keep_570(_id: raft_core::NodeId) -> raft_core::MemberChange { raft_core::MemberChange::Demote { id: _id } }
fn keep_571(_id: raft_core::NodeId) -> raft_core::MemberChange { raft_core::MemberChange::Remove { id: _id } }
fn keep_572(_id: raft_core::NodeId, _member: raft_core::Member) -> raft_core::MemberChange { raft_core::MemberChange::Replace { id: _id, member: _member } }
fn keep_573(a: raft_core::MemberChange) { match a { raft_core::MemberChange::AddLearner { .. } => (), raft_core::MemberChange::Promote { .. } => (), raft_core::MemberChange::Demote { .. } => (), raft_core::MemberChange::Remove { .. } => (), raft_core::MemberChange::Replace { .. } => () } }
fn keep_574(_0: raft_core::LogIndex) -> raft_core::AppendResult { raft_core::AppendResult::Matched { 0: _0 } }
fn keep_575(_prev: raft_core::LogPosition, _hint: raft_core::LogPosition) -> raft_core::AppendResult { raft_core::AppendResult::Mismatch { prev: _prev, hint: _hint } }
fn keep_576(a: raft_core::AppendResult) { match a { raft_core::AppendResult::Matched { .. } => (), raft_core::AppendResult::Mismatch { .. } => () } }
fn keep_577(_poll: raft_core::Poll, _last_log: raft_core::LogPosition) -> raft_core::Body { raft_core::Body::PreVote { poll: _poll, last_log: _last_log } }
fn keep_578(_poll: raft_core::Poll, _verdict: raft_core::Verdict) -> raft_core::Body { raft_core::Body::PreVoteReply { poll: _poll, verdict: _verdict } }
fn keep_579(_last_log: raft_core::LogPosition, _is_transfer: bool) -> raft_core::Body { raft_core::Body::RequestVote { last_log: _last_log, is_transfer: _is_transfer } }
fn keep_580(_verdict: raft_core::Verdict) -> raft_core::Body { raft_core::Body::RequestVoteReply { verdict: _verdict } }
fn keep_581(_prev: raft_core::LogPosition, _entries: Vec<raft_core::Entry>, _commit: raft_core::LogIndex) -> raft_core::Body { raft_core::Body::AppendEntries { prev: _prev, entries: _entries, commit: _commit } }
fn keep_582(_0: raft_core::AppendResult) -> raft_core::Body { raft_core::Body::AppendEntriesReply { 0: _0 } }
fn keep_583(_last: raft_core::LogPosition, _offset: u64, _data: bytes::Bytes, _done: bool) -> raft_core::Body { raft_core::Body::InstallSnapshot { last: _last, offset: _offset, data: _data, done: _done } }
fn keep_584(_last: raft_core::LogPosition, _offset: u64) -> raft_core::Body { raft_core::Body::InstallSnapshotReply { last: _last, offset: _offset } }
fn keep_585(_at_least: raft_core::LogIndex) -> raft_core::Body { raft_core::Body::SnapshotRequest { at_least: _at_least } }
fn keep_586(_commit: raft_core::LogIndex, _round: raft_core::ReadRound) -> raft_core::Body { raft_core::Body::Heartbeat { commit: _commit, round: _round } }
fn keep_587(_round: raft_core::ReadRound) -> raft_core::Body { raft_core::Body::HeartbeatReply { round: _round } }
fn keep_588(_why: raft_core::HandOver, _released: raft_core::LogPosition) -> raft_core::Body { raft_core::Body::TimeoutNow { why: _why, released: _released } }
fn keep_589(_id: raft_core::ReadId, _incarnation: raft_core::Incarnation) -> raft_core::Body { raft_core::Body::ReadIndex { id: _id, incarnation: _incarnation } }
fn keep_590(_id: raft_core::ReadId, _incarnation: raft_core::Incarnation, _index: raft_core::LogIndex) -> raft_core::Body { raft_core::Body::ReadIndexReply { id: _id, incarnation: _incarnation, index: _index } }
fn keep_591(a: raft_core::Body) { match a { raft_core::Body::PreVote { .. } => (), raft_core::Body::PreVoteReply { .. } => (), raft_core::Body::RequestVote { .. } => (), raft_core::Body::RequestVoteReply { .. } => (), raft_core::Body::AppendEntries { .. } => (), raft_core::Body::AppendEntriesReply { .. } => (), raft_core::Body::InstallSnapshot { .. } => (), raft_core::Body::InstallSnapshotReply { .. } => (), raft_core::Body::SnapshotRequest { .. } => (), raft_core::Body::Heartbeat { .. } => (), raft_core::Body::HeartbeatReply { .. } => (), raft_core::Body::TimeoutNow { .. } => (), raft_core::Body::ReadIndex { .. } => (), raft_core::Body::ReadIndexReply { .. } => () } }
fn keep_592(a: raft_core::HandOver) { match a { raft_core::HandOver::Planned => (), raft_core::HandOver::DiskStalled => () } }
fn keep_593(_term: raft_core::Term, _body: raft_core::Body) -> raft_core::Message { raft_core::Message { term: _term, body: _body } }
fn keep_594(_0: u64) -> raft_core::Poll { raft_core::Poll { 0: _0 } }
fn keep_595(_0: u64) -> raft_core::ReadId { raft_core::ReadId { 0: _0 } }
fn keep_596(_0: u64) -> raft_core::ReadRound { raft_core::ReadRound { 0: _0 } }
fn keep_597(_0: raft_core::NodeId) -> raft_core::Refusal { raft_core::Refusal::VotedFor { 0: _0 } }
fn keep_598(_ours: raft_core::LogPosition) -> raft_core::Refusal { raft_core::Refusal::LogBehind { ours: _ours } }
fn keep_599(a: raft_core::Refusal) { match a { raft_core::Refusal::HearsLeader => (), raft_core::Refusal::StaleTerm => (), raft_core::Refusal::VotedFor { .. } => (), raft_core::Refusal::LogBehind { .. } => (), raft_core::Refusal::NotAMember => () } }
fn keep_600(_0: raft_core::Lost) -> raft_core::Verdict { raft_core::Verdict::Reserved { 0: _0 } }
fn keep_601(_0: raft_core::Refusal) -> raft_core::Verdict { raft_core::Verdict::Refused { 0: _0 } }
fn keep_602(a: raft_core::Verdict) { match a { raft_core::Verdict::Granted => (), raft_core::Verdict::Reserved { .. } => (), raft_core::Verdict::Refused { .. } => () } }
const fn keep_603(a0: raft_core::Verdict) -> bool { raft_core::Verdict::is_vote(a0) }
const fn keep_604(a0: &raft_core::Raft) -> raft_core::NodeId { raft_core::Raft::id(a0) }
const fn keep_605(a0: &raft_core::Raft) -> raft_core::DiskId { raft_core::Raft::disk(a0) }
const fn keep_606(a0: &raft_core::Raft) -> raft_core::Term { raft_core::Raft::term(a0) }
const fn keep_607(a0: &raft_core::Raft) -> raft_core::HardState { raft_core::Raft::hard_state(a0) }
const fn keep_608(a0: &raft_core::Raft) -> bool { raft_core::Raft::is_recovering(a0) }
const fn keep_609(a0: &raft_core::Raft) -> raft_core::RoleName { raft_core::Raft::role(a0) }
const fn keep_610(a0: &raft_core::Raft, a1: raft_core::Instant) -> Option<raft_core::ClusterTime> { raft_core::Raft::leader_time(a0, a1) }
const fn keep_611(a0: &raft_core::Raft) -> Option<raft_core::NodeId> { raft_core::Raft::leader(a0) }
const fn keep_612(a0: &raft_core::Raft) -> raft_core::LogIndex { raft_core::Raft::commit_index(a0) }
const fn keep_613(a0: &raft_core::Raft) -> raft_core::LogIndex { raft_core::Raft::durable_index(a0) }
const fn keep_614(a0: &raft_core::Raft) -> usize { raft_core::Raft::uncommitted_bytes(a0) }
const fn keep_615(a0: &raft_core::Raft) -> usize { raft_core::Raft::unsynced_bytes(a0) }
const fn keep_616<'this>(a0: &'this raft_core::Raft) -> &'this raft_core::Log { raft_core::Raft::log(a0) }
fn keep_617<'this>(a0: &'this raft_core::Raft) -> &'this raft_core::Configuration { raft_core::Raft::configuration(a0) }
fn keep_618(a0: &raft_core::Raft) -> raft_core::LogIndex { raft_core::Raft::configuration_index(a0) }
fn keep_619(a0: &raft_core::Raft) -> bool { raft_core::Raft::is_removed(a0) }
fn keep_620(a0: &raft_core::Raft) -> Vec<(raft_core::NodeId, raft_core::LogIndex, )> { raft_core::Raft::matched(a0) }
fn keep_621(a0: &raft_core::Raft) -> bool { raft_core::Raft::has_successor(a0) }
fn keep_622(a0: &raft_core::Raft) -> Option<raft_core::NodeId> { raft_core::Raft::transfers_to(a0) }
fn keep_623(a0: &raft_core::Raft) -> Option<raft_core::Instant> { raft_core::Raft::lease_until(a0) }
fn keep_624(a0: &raft_core::Raft, a1: raft_core::LogIndex) -> Option<raft_core::Snapshot> { raft_core::Raft::describe_snapshot(a0, a1) }
const fn keep_625<'this>(a0: &'this raft_core::Raft) -> Option<&'this raft_core::Snapshot> { raft_core::Raft::snapshot(a0) }
fn keep_626(a0: &raft_core::Raft) -> std::collections::BTreeSet<raft_core::LogPosition> { raft_core::Raft::snapshots_in_use(a0) }
fn keep_627(a0: raft_core::Config, a1: raft_core::Restored, a2: raft_core::Instant) -> Result<raft_core::Raft, raft_core::StartError> { raft_core::Raft::new(a0, a1, a2) }
fn keep_628(a0: &mut raft_core::Raft, a1: raft_core::Instant, a2: raft_core::Input, a3: &mut Vec<raft_core::Effect>) -> () { raft_core::Raft::step(a0, a1, a2, a3) }
fn keep_629(a0: &raft_core::Raft) -> raft_core::Instant { raft_core::Raft::next_wakeup(a0) }
fn keep_630(_after: raft_core::LogPosition, _rest: Option<raft_core::LogPosition>, _up_to: raft_core::LogPosition) -> raft_core::Lost { raft_core::Lost { after: _after, rest: _rest, up_to: _up_to } }
fn keep_631(_0: u128) -> raft_core::ClusterId { raft_core::ClusterId { 0: _0 } }
fn keep_632(_0: u64) -> raft_core::ClusterTime { raft_core::ClusterTime { 0: _0 } }
fn keep_633(_0: u128) -> raft_core::DiskId { raft_core::DiskId { 0: _0 } }
fn keep_634(_position: raft_core::LogPosition, _stamp: raft_core::ClusterTime, _payload: raft_core::Payload) -> raft_core::Entry { raft_core::Entry { position: _position, stamp: _stamp, payload: _payload } }
fn keep_635(a0: &raft_core::Entry) -> usize { raft_core::Entry::size_bytes(a0) }
fn keep_636(_term: raft_core::Term, _voted_for: Option<raft_core::NodeId>, _floor: Option<raft_core::LogPosition>) -> raft_core::HardState { raft_core::HardState { term: _term, voted_for: _voted_for, floor: _floor } }
fn keep_637(_0: u64) -> raft_core::Incarnation { raft_core::Incarnation { 0: _0 } }
fn keep_638(_0: u64) -> raft_core::Instant { raft_core::Instant { 0: _0 } }
fn keep_639(a0: raft_core::Instant, a1: std::time::Duration) -> raft_core::Instant { raft_core::Instant::after(a0, a1) }
fn keep_640(a0: raft_core::Instant, a1: std::time::Duration) -> raft_core::Instant { raft_core::Instant::before(a0, a1) }
const fn keep_641(a0: raft_core::Instant, a1: raft_core::Instant) -> std::time::Duration { raft_core::Instant::since(a0, a1) }
fn keep_642(_0: u64) -> raft_core::LogIndex { raft_core::LogIndex { 0: _0 } }
fn keep_643(a0: raft_core::LogIndex) -> raft_core::LogIndex { raft_core::LogIndex::next(a0) }
fn keep_644(a0: raft_core::LogIndex, a1: u64) -> raft_core::LogIndex { raft_core::LogIndex::plus(a0, a1) }
const fn keep_645(a0: raft_core::LogIndex) -> raft_core::LogIndex { raft_core::LogIndex::previous(a0) }
fn keep_646(_term: raft_core::Term, _index: raft_core::LogIndex) -> raft_core::LogPosition { raft_core::LogPosition { term: _term, index: _index } }
const _: raft_core::LogPosition = raft_core::LogPosition::ORIGIN;
const fn keep_648(a0: raft_core::Term, a1: raft_core::LogIndex) -> raft_core::LogPosition { raft_core::LogPosition::new(a0, a1) }
const fn keep_649(a0: u64) -> Option<raft_core::NodeId> { raft_core::NodeId::new(a0) }
const fn keep_650(a0: raft_core::NodeId) -> u64 { raft_core::NodeId::as_u64(a0) }
fn keep_651(_0: bytes::Bytes) -> raft_core::Payload { raft_core::Payload::Command { 0: _0 } }
fn keep_652(_0: raft_core::Configuration) -> raft_core::Payload { raft_core::Payload::Configuration { 0: _0 } }
fn keep_653(a: raft_core::Payload) { match a { raft_core::Payload::Noop => (), raft_core::Payload::Command { .. } => (), raft_core::Payload::Configuration { .. } => () } }
fn keep_654(_last: raft_core::LogPosition, _stamp: raft_core::ClusterTime, _configuration: raft_core::Configuration, _configuration_index: raft_core::LogIndex) -> raft_core::Snapshot { raft_core::Snapshot { last: _last, stamp: _stamp, configuration: _configuration, configuration_index: _configuration_index } }
fn keep_655(_0: u64) -> raft_core::Term { raft_core::Term { 0: _0 } }
fn keep_656(a0: raft_core::Term) -> raft_core::Term { raft_core::Term::next(a0) }
const _: raft_core::Term = raft_core::Term::MAX_ACCEPTED;
fn keep_658(_number: raft_core::WriteNumber, _hard_state: Option<raft_core::HardState>, _restart_after: Option<raft_core::LogPosition>, _truncate_from: Option<raft_core::LogIndex>, _entries: Vec<raft_core::Entry>) -> raft_core::Write { raft_core::Write { number: _number, hard_state: _hard_state, restart_after: _restart_after, truncate_from: _truncate_from, entries: _entries } }
fn keep_659(_0: u64) -> raft_core::WriteNumber { raft_core::WriteNumber { 0: _0 } }
fn keep_660(a: raft_core::AppendResult) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_661(a: raft_core::Body) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_662(a: raft_core::ChangeRefusal) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_663(a: raft_core::ClusterId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_664(a: raft_core::ClusterTime) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_665(a: raft_core::Config) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_666(a: raft_core::Configuration) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_667(a: raft_core::DiskId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_668(a: raft_core::Effect) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_669(a: raft_core::Entry) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_670(a: raft_core::Half) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_671(a: raft_core::HandOver) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_672(a: raft_core::HardState) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_673(a: raft_core::Incarnation) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_674(a: raft_core::Input) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_675(a: raft_core::Instant) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_676(a: raft_core::Learner) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_677(a: raft_core::Log) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_678(a: raft_core::LogIndex) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_679(a: raft_core::LogPosition) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_680(a: raft_core::Lost) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_681(a: raft_core::Member) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_682(a: raft_core::MemberChange) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_683(a: raft_core::Message) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_684(a: raft_core::Misbehaviour) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_685(a: raft_core::NobodyVotes) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_686(a: raft_core::NodeId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_687(a: raft_core::Payload) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_688(a: raft_core::Poll) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_689(a: raft_core::ProposalId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_690(a: raft_core::ProposalRefusal) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_691(a: raft_core::Raft) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_692(a: raft_core::ReadFailure) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_693(a: raft_core::ReadId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_694(a: raft_core::ReadRound) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_695(a: raft_core::Reason) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_696(a: raft_core::Refusal) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_697(a: raft_core::Restored) -> impl Clone + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_698(a: raft_core::RoleName) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_699(a: raft_core::Snapshot) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_700(a: raft_core::Standing) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_701(a: raft_core::StartError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_702(a: raft_core::Term) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_703(a: raft_core::TransferFailure) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_704(a: raft_core::Verdict) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_705(a: raft_core::Write) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_706(a: raft_core::WriteNumber) -> impl Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// raft_net
fn keep_707(_0: raft_net::FrameKind) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::Kind { 0: _0 } }
fn keep_708(_0: u32) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::UnknownGroup { 0: _0 } }
fn keep_709(_0: postcard::Error) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::Header { 0: _0 } }
fn keep_710(_size_bytes: usize) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::TrailingHeaderBytes { size_bytes: _size_bytes } }
fn keep_711(_0: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::MemberTwice { 0: _0 } }
fn keep_712(_0: raft_core::NobodyVotes) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::NobodyVotes { 0: _0 } }
fn keep_713(_0: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::ImpossibleTerm { 0: _0 } }
fn keep_714(_0: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::ImpossibleIndex { 0: _0 } }
fn keep_715(_0: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::ImpossibleOffset { 0: _0 } }
fn keep_716(_0: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::ImpossibleStamp { 0: _0 } }
fn keep_717(_entry_term: u64, _term: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::EntryBeyondTerm { entry_term: _entry_term, term: _term } }
fn keep_718(_entry_term: u64, _before: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::TermGoesBack { entry_term: _entry_term, before: _before } }
fn keep_719(_stamp_ns: u64, _before_ns: u64) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::StampGoesBack { stamp_ns: _stamp_ns, before_ns: _before_ns } }
fn keep_720(_available_bytes: usize) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::CommandBeyondPayload { available_bytes: _available_bytes } }
fn keep_721(_size_bytes: usize) -> raft_net::peer::DecodeError { raft_net::peer::DecodeError::TrailingBytes { size_bytes: _size_bytes } }
fn keep_722(a: raft_net::peer::DecodeError) { match a { raft_net::peer::DecodeError::Kind { .. } => (), raft_net::peer::DecodeError::UnknownGroup { .. } => (), raft_net::peer::DecodeError::Header { .. } => (), raft_net::peer::DecodeError::TooManyEntries => (), raft_net::peer::DecodeError::TooManyMembers => (), raft_net::peer::DecodeError::TrailingHeaderBytes { .. } => (), raft_net::peer::DecodeError::NodeIdZero => (), raft_net::peer::DecodeError::MemberTwice { .. } => (), raft_net::peer::DecodeError::NobodyVotes { .. } => (), raft_net::peer::DecodeError::ImpossibleTerm { .. } => (), raft_net::peer::DecodeError::ImpossibleIndex { .. } => (), raft_net::peer::DecodeError::ImpossibleOffset { .. } => (), raft_net::peer::DecodeError::ImpossibleStamp { .. } => (), raft_net::peer::DecodeError::EntryBeyondTerm { .. } => (), raft_net::peer::DecodeError::TermGoesBack { .. } => (), raft_net::peer::DecodeError::StampGoesBack { .. } => (), raft_net::peer::DecodeError::CommandBeyondPayload { .. } => (), raft_net::peer::DecodeError::TrailingBytes { .. } => (), _ => () } }
fn keep_723(a0: &raft_net::Frame) -> Result<raft_core::Message, raft_net::peer::DecodeError> { raft_net::peer::decode(a0) }
fn keep_724(a0: &raft_core::Message) -> raft_net::Frame { raft_net::peer::encode(a0) }
const fn keep_725(a0: &raft_core::Message) -> raft_net::LinkKind { raft_net::peer::link_of(a0) }
fn keep_726(_peer: u64, _address: String, _link: raft_net::LinkKind, _max_frame_bytes: usize, _hello: Box<(dyn Fn() -> raft_net::Hello + Send + Sync)>, _check: raft_net::peer::WelcomeCheck, _events: tokio::sync::mpsc::Sender<raft_net::peer::LinkEvent>, _seed: u64) -> raft_net::peer::LinkConfig { raft_net::peer::LinkConfig { peer: _peer, address: _address, link: _link, max_frame_bytes: _max_frame_bytes, hello: _hello, check: _check, events: _events, seed: _seed } }
fn keep_727(_peer: u64, _link: raft_net::LinkKind, _welcome: raft_net::Welcome) -> raft_net::peer::LinkEvent { raft_net::peer::LinkEvent::Up { peer: _peer, link: _link, welcome: _welcome } }
fn keep_728(_peer: u64, _link: raft_net::LinkKind, _reason: String, _is_gone: bool) -> raft_net::peer::LinkEvent { raft_net::peer::LinkEvent::Down { peer: _peer, link: _link, reason: _reason, is_gone: _is_gone } }
fn keep_729(a: raft_net::peer::LinkEvent) { match a { raft_net::peer::LinkEvent::Up { .. } => (), raft_net::peer::LinkEvent::Down { .. } => () } }
fn keep_730(a0: &raft_net::peer::LinkSender) -> () { raft_net::peer::LinkSender::hurry(a0) }
fn keep_731(a0: &raft_net::peer::LinkSender, a1: raft_net::Frame) -> Result<(), raft_net::peer::SendRefused> { raft_net::peer::LinkSender::try_send(a0, a1) }
fn keep_732(a: raft_net::peer::SendRefused) { match a { raft_net::peer::SendRefused::NotConnected => (), raft_net::peer::SendRefused::Full => () } }
fn keep_733(a: Box<raft_net::peer::WelcomeCheck>) -> Box<Box<(dyn Fn(&raft_net::Welcome) -> Result<(), String> + Send + Sync)>> { a }
fn keep_734(a0: raft_net::peer::LinkConfig) -> raft_net::peer::LinkSender { raft_net::peer::open_link(a0) }
fn keep_735(_kind: raft_net::FrameKind, _group: u32, _header: bytes::Bytes, _payload: bytes::Bytes) -> raft_net::Frame { raft_net::Frame { kind: _kind, group: _group, header: _header, payload: _payload } }
fn keep_736(a0: raft_net::FrameKind, a1: &(impl serde::Serialize), a2: bytes::Bytes) -> raft_net::Frame { raft_net::Frame::new(a0, a1, a2) }
fn keep_737(a0: &raft_net::Frame) -> usize { raft_net::Frame::size_bytes(a0) }
fn keep_738(a0: &raft_net::Frame, a1: &mut bytes::BytesMut, a2: usize) -> Result<(), raft_net::FrameError> { raft_net::Frame::encode(a0, a1, a2) }
fn keep_739(a0: &mut bytes::BytesMut, a1: usize) -> Result<Option<raft_net::Frame>, raft_net::FrameError> { raft_net::Frame::decode(a0, a1) }
const fn keep_740(a0: usize) -> raft_net::FrameCodec { raft_net::FrameCodec::new(a0) }
fn keep_741(_size_bytes: u64, _limit_bytes: usize) -> raft_net::FrameError { raft_net::FrameError::TooLarge { size_bytes: _size_bytes, limit_bytes: _limit_bytes } }
fn keep_742(_header_bytes: u32, _body_bytes: u32) -> raft_net::FrameError { raft_net::FrameError::HeaderBeyondBody { header_bytes: _header_bytes, body_bytes: _body_bytes } }
fn keep_743(_0: u8) -> raft_net::FrameError { raft_net::FrameError::UnknownKind { 0: _0 } }
fn keep_744(_found: u32, _computed: u32) -> raft_net::FrameError { raft_net::FrameError::Checksum { found: _found, computed: _computed } }
fn keep_745(_0: std::io::Error) -> raft_net::FrameError { raft_net::FrameError::Io { 0: _0 } }
fn keep_746(a: raft_net::FrameError) { match a { raft_net::FrameError::TooLarge { .. } => (), raft_net::FrameError::HeaderBeyondBody { .. } => (), raft_net::FrameError::Reserved => (), raft_net::FrameError::UnknownKind { .. } => (), raft_net::FrameError::Checksum { .. } => (), raft_net::FrameError::Io { .. } => (), _ => () } }
fn keep_747(a: raft_net::FrameKind) { match a { raft_net::FrameKind::Hello => (), raft_net::FrameKind::Welcome => (), raft_net::FrameKind::Refused => (), raft_net::FrameKind::Request => (), raft_net::FrameKind::Response => (), raft_net::FrameKind::Push => (), raft_net::FrameKind::Raft => (), raft_net::FrameKind::Node => () } }
const _: usize = raft_net::PREFIX_BYTES;
fn keep_749(_0: std::time::Duration) -> raft_net::AcceptError { raft_net::AcceptError::Timeout { 0: _0 } }
fn keep_750(_0: raft_net::HandshakeRefusal) -> raft_net::AcceptError { raft_net::AcceptError::Refused { 0: _0 } }
fn keep_751(_0: raft_net::HandshakeError) -> raft_net::AcceptError { raft_net::AcceptError::Protocol { 0: _0 } }
fn keep_752(a: raft_net::AcceptError) { match a { raft_net::AcceptError::Timeout { .. } => (), raft_net::AcceptError::Refused { .. } => (), raft_net::AcceptError::Protocol { .. } => (), _ => () } }
fn keep_753(_handshake_timeout: std::time::Duration, _max_frame_bytes: usize) -> raft_net::AcceptLimits { raft_net::AcceptLimits { handshake_timeout: _handshake_timeout, max_frame_bytes: _max_frame_bytes } }
fn keep_754(_address: String, _source: std::io::Error) -> raft_net::ConnectError { raft_net::ConnectError::Unreachable { address: _address, source: _source } }
fn keep_755(_address: String, _timeout: std::time::Duration) -> raft_net::ConnectError { raft_net::ConnectError::Timeout { address: _address, timeout: _timeout } }
fn keep_756(_address: String, _refusal: raft_net::HandshakeRefusal) -> raft_net::ConnectError { raft_net::ConnectError::Refused { address: _address, refusal: _refusal } }
fn keep_757(_address: String, _source: raft_net::HandshakeError) -> raft_net::ConnectError { raft_net::ConnectError::Protocol { address: _address, source: _source } }
fn keep_758(a: raft_net::ConnectError) { match a { raft_net::ConnectError::Unreachable { .. } => (), raft_net::ConnectError::Timeout { .. } => (), raft_net::ConnectError::Refused { .. } => (), raft_net::ConnectError::Protocol { .. } => (), _ => () } }
fn keep_759(a0: &raft_net::ConnectError) -> bool { raft_net::ConnectError::is_nobody_there(a0) }
fn keep_760(a: Box<raft_net::Connection>) -> Box<tokio_util::codec::Framed<tokio::net::TcpStream, raft_net::FrameCodec>> { a }
fn keep_761(_0: raft_net::OtherProtocol) -> raft_net::HandshakeError { raft_net::HandshakeError::Magic { 0: _0 } }
fn keep_762(_0: raft_net::FrameError) -> raft_net::HandshakeError { raft_net::HandshakeError::Frame { 0: _0 } }
fn keep_763(_0: raft_net::FrameKind) -> raft_net::HandshakeError { raft_net::HandshakeError::UnexpectedKind { 0: _0 } }
fn keep_764(_0: postcard::Error) -> raft_net::HandshakeError { raft_net::HandshakeError::Malformed { 0: _0 } }
fn keep_765(_0: u16) -> raft_net::HandshakeError { raft_net::HandshakeError::VersionNotOffered { 0: _0 } }
fn keep_766(_0: std::io::Error) -> raft_net::HandshakeError { raft_net::HandshakeError::Io { 0: _0 } }
fn keep_767(a: raft_net::HandshakeError) { match a { raft_net::HandshakeError::Magic { .. } => (), raft_net::HandshakeError::Frame { .. } => (), raft_net::HandshakeError::UnexpectedKind { .. } => (), raft_net::HandshakeError::Malformed { .. } => (), raft_net::HandshakeError::UnknownRefusal => (), raft_net::HandshakeError::VersionNotOffered { .. } => (), raft_net::HandshakeError::Closed => (), raft_net::HandshakeError::Io { .. } => (), _ => () } }
fn keep_768(_ours: raft_net::VersionRange, _theirs: raft_net::VersionRange) -> raft_net::HandshakeRefusal { raft_net::HandshakeRefusal::VersionUnsupported { ours: _ours, theirs: _theirs } }
fn keep_769(_ours: u128, _theirs: u128) -> raft_net::HandshakeRefusal { raft_net::HandshakeRefusal::WrongCluster { ours: _ours, theirs: _theirs } }
fn keep_770(_wanted: u64, _here: u64) -> raft_net::HandshakeRefusal { raft_net::HandshakeRefusal::WrongNode { wanted: _wanted, here: _here } }
fn keep_771(_id: u64) -> raft_net::HandshakeRefusal { raft_net::HandshakeRefusal::UnknownPeer { id: _id } }
fn keep_772(_id: u64) -> raft_net::HandshakeRefusal { raft_net::HandshakeRefusal::ForeignDisk { id: _id } }
fn keep_773(_limit: u64) -> raft_net::HandshakeRefusal { raft_net::HandshakeRefusal::TooManyConnections { limit: _limit } }
fn keep_774(a: raft_net::HandshakeRefusal) { match a { raft_net::HandshakeRefusal::VersionUnsupported { .. } => (), raft_net::HandshakeRefusal::WrongCluster { .. } => (), raft_net::HandshakeRefusal::WrongNode { .. } => (), raft_net::HandshakeRefusal::UnknownPeer { .. } => (), raft_net::HandshakeRefusal::ForeignDisk { .. } => (), raft_net::HandshakeRefusal::TooManyConnections { .. } => (), raft_net::HandshakeRefusal::PeersNotServedHere => (), raft_net::HandshakeRefusal::ClientsNotServedHere => (), raft_net::HandshakeRefusal::NotOurProtocol => (), _ => () } }
fn keep_775(_versions: raft_net::VersionRange, _cluster: Option<u128>, _role: raft_net::Role) -> raft_net::Hello { raft_net::Hello { versions: _versions, cluster: _cluster, role: _role } }
fn keep_776(a: raft_net::LinkKind) { match a { raft_net::LinkKind::Control => (), raft_net::LinkKind::Bulk => () } }
const _: [u8; 8] = raft_net::MAGIC;
fn keep_778(a: raft_net::OtherProtocol) { match a { raft_net::OtherProtocol::Http => (), raft_net::OtherProtocol::Tls => (), raft_net::OtherProtocol::Unknown => () } }
const _: raft_net::VersionRange = raft_net::PROTOCOL_VERSIONS;
fn keep_780(_link: raft_net::LinkKind, _id: u64, _to: u64, _disk: u128, _incarnation: u64, _client_address: String) -> raft_net::PeerHello { raft_net::PeerHello { link: _link, id: _id, to: _to, disk: _disk, incarnation: _incarnation, client_address: _client_address } }
fn keep_781(_0: raft_net::PeerHello) -> raft_net::Role { raft_net::Role::Peer { 0: _0 } }
fn keep_782(a: raft_net::Role) { match a { raft_net::Role::Client => (), raft_net::Role::Peer { .. } => (), raft_net::Role::Inquiry => () } }
fn keep_783(_min: u16, _max: u16) -> raft_net::VersionRange { raft_net::VersionRange { min: _min, max: _max } }
fn keep_784(a0: raft_net::VersionRange, a1: raft_net::VersionRange) -> Option<u16> { raft_net::VersionRange::newest_common(a0, a1) }
fn keep_785(_version: u16, _cluster: Option<u128>, _id: u64, _disk: u128, _incarnation: u64, _client_address: String, _cluster_time_ns: u64, _leader: Option<(u64, String, )>) -> raft_net::Welcome { raft_net::Welcome { version: _version, cluster: _cluster, id: _id, disk: _disk, incarnation: _incarnation, client_address: _client_address, cluster_time_ns: _cluster_time_ns, leader: _leader } }
fn keep_786(a0: tokio::net::TcpStream, a1: &raft_net::AcceptLimits, a2: (impl FnOnce(&raft_net::Hello) -> Result<raft_net::Welcome, raft_net::HandshakeRefusal>)) -> impl Future<Output = Result<(raft_net::Connection, raft_net::Hello, ), raft_net::AcceptError>> { raft_net::accept(a0, a1, a2) }
fn keep_787(a0: &str, a1: &raft_net::Hello, a2: std::time::Duration, a3: usize) -> impl Future<Output = Result<(raft_net::Connection, raft_net::Welcome, ), raft_net::ConnectError>> + Send { raft_net::connect(a0, a1, a2, a3) }
fn keep_788(a: raft_net::AcceptError) -> impl From<raft_net::HandshakeError> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_789(a: raft_net::AcceptLimits) -> impl Clone + Copy + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_790(a: raft_net::ConnectError) -> impl Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_791(a: raft_net::Frame) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_792(a: raft_net::FrameCodec) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe + tokio_util::codec::Decoder<Item = raft_net::Frame, Error = raft_net::FrameError> + tokio_util::codec::Encoder<raft_net::Frame, Error = raft_net::FrameError> { a }
fn keep_793(a: raft_net::FrameError) -> impl From<std::io::Error> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_794(a: raft_net::FrameKind) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_795(a: raft_net::HandshakeError) -> impl From<postcard::Error> + From<raft_net::FrameError> + From<std::io::Error> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_796(a: raft_net::HandshakeRefusal) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_797<'de>(a: raft_net::HandshakeRefusal) -> impl serde::Deserialize<'de> { a }
fn keep_798(a: raft_net::Hello) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_799<'de>(a: raft_net::Hello) -> impl serde::Deserialize<'de> { a }
fn keep_800(a: raft_net::LinkKind) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_801<'de>(a: raft_net::LinkKind) -> impl serde::Deserialize<'de> { a }
fn keep_802(a: raft_net::OtherProtocol) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_803(a: raft_net::PeerHello) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_804<'de>(a: raft_net::PeerHello) -> impl serde::Deserialize<'de> { a }
fn keep_805(a: raft_net::Role) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_806<'de>(a: raft_net::Role) -> impl serde::Deserialize<'de> { a }
fn keep_807(a: raft_net::VersionRange) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_808<'de>(a: raft_net::VersionRange) -> impl serde::Deserialize<'de> { a }
fn keep_809(a: raft_net::Welcome) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_810<'de>(a: raft_net::Welcome) -> impl serde::Deserialize<'de> { a }
fn keep_811(a: raft_net::peer::DecodeError) -> impl Eq + From<postcard::Error> + From<raft_core::NobodyVotes> + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_812(a: raft_net::peer::LinkConfig) -> impl Send + Sync + Unpin { a }
fn keep_813(a: raft_net::peer::LinkEvent) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_814(a: raft_net::peer::LinkSender) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_815(a: raft_net::peer::SendRefused) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// raft_node
fn keep_816(_clients: bool, _peers: bool) -> raft_node::Serves { raft_node::Serves { clients: _clients, peers: _peers } }
fn keep_817(a0: &raft_node::View, a1: &raft_net::Hello, a2: raft_node::Serves) -> Result<raft_net::Welcome, raft_net::HandshakeRefusal> { raft_node::View::admit(a0, a1, a2) }
fn keep_818(a0: &raft_node::View) -> raft_net::Hello { raft_node::View::inquiry(a0) }
fn keep_819(a0: &raft_node::View, a1: raft_core::NodeId, a2: raft_net::LinkKind) -> raft_net::Hello { raft_node::View::hello(a0, a1, a2) }
fn keep_820(a0: &raft_node::View, a1: raft_core::NodeId, a2: &raft_net::Welcome) -> Result<(), raft_net::HandshakeRefusal> { raft_node::View::check_welcome(a0, a1, a2) }
fn keep_821(_0: bytes::Bytes) -> raft_node::Answer { raft_node::Answer::Applied { 0: _0 } }
fn keep_822(_0: raft_node::Leadership) -> raft_node::Answer { raft_node::Answer::Transferred { 0: _0 } }
fn keep_823(_0: raft_node::Members) -> raft_node::Answer { raft_node::Answer::Members { 0: _0 } }
fn keep_824(_0: raft_node::StateCopy) -> raft_node::Answer { raft_node::Answer::State { 0: _0 } }
fn keep_825(_0: raft_node::Failure) -> raft_node::Answer { raft_node::Answer::Failed { 0: _0 } }
fn keep_826(a: raft_node::Answer) { match a { raft_node::Answer::Applied { .. } => (), raft_node::Answer::ReadReady => (), raft_node::Answer::Transferred { .. } => (), raft_node::Answer::Members { .. } => (), raft_node::Answer::State { .. } => (), raft_node::Answer::Failed { .. } => () } }
fn keep_827(_0: raft_core::ChangeRefusal) -> raft_node::Failure { raft_node::Failure::ChangeRefused { 0: _0 } }
fn keep_828(_id: raft_core::NodeId) -> raft_node::Failure { raft_node::Failure::NotMet { id: _id } }
fn keep_829(a: raft_node::Failure) { match a { raft_node::Failure::NoLeader => (), raft_node::Failure::NotLeader => (), raft_node::Failure::LeaderChanged => (), raft_node::Failure::Overwritten => (), raft_node::Failure::Timeout => (), raft_node::Failure::Overloaded => (), raft_node::Failure::TooLarge => (), raft_node::Failure::Stopping => (), raft_node::Failure::NotAVoter => (), raft_node::Failure::NobodyToSucceed => (), raft_node::Failure::TransferUnderWay => (), raft_node::Failure::SuccessorNotElected => (), raft_node::Failure::NoSpace => (), raft_node::Failure::ChangeRefused { .. } => (), raft_node::Failure::NotMet { .. } => (), raft_node::Failure::NotBegun => (), raft_node::Failure::CopyLost => () } }
const fn keep_830(a0: raft_node::Failure) -> bool { raft_node::Failure::maybe_applied(a0) }
fn keep_831(_leader: raft_core::NodeId, _term: raft_core::Term) -> raft_node::Leadership { raft_node::Leadership { leader: _leader, term: _term } }
const _: usize = raft_node::MAX_COMMAND_BYTES;
fn keep_833(_voters: Vec<raft_core::NodeId>, _learners: Vec<raft_core::NodeId>) -> raft_node::Members { raft_node::Members { voters: _voters, learners: _learners } }
fn keep_834(a0: &raft_core::Configuration) -> raft_node::Members { raft_node::Members::of(a0) }
fn keep_835(_covers: raft_core::LogIndex) -> raft_node::StateCopy { raft_node::StateCopy::Pending { covers: _covers } }
fn keep_836(_data: bytes::Bytes, _total_bytes: u64, _next: Option<raft_node::StatePlace>) -> raft_node::StateCopy { raft_node::StateCopy::Piece { data: _data, total_bytes: _total_bytes, next: _next } }
fn keep_837(a: raft_node::StateCopy) { match a { raft_node::StateCopy::Pending { .. } => (), raft_node::StateCopy::Piece { .. } => () } }
fn keep_838(_last: raft_core::LogPosition, _within: raft_storage::SnapshotPlace) -> raft_node::StatePlace { raft_node::StatePlace { last: _last, within: _within } }
fn keep_839(_max_clients: usize, _max_requests_in_flight: usize, _max_client_frame_bytes: usize, _max_unread_reply_bytes: usize, _handshake_timeout: std::time::Duration) -> raft_node::Limits { raft_node::Limits { max_clients: _max_clients, max_requests_in_flight: _max_requests_in_flight, max_client_frame_bytes: _max_client_frame_bytes, max_unread_reply_bytes: _max_unread_reply_bytes, handshake_timeout: _handshake_timeout } }
fn keep_840(_id: raft_core::NodeId, _data_dir: std::path::PathBuf, _listen: String, _peer_listen: Option<String>, _advertise: Option<String>, _advertise_peer: Option<String>, _cluster: std::collections::BTreeMap<raft_core::NodeId, String>, _join: Vec<String>, _dial: std::collections::BTreeMap<raft_core::NodeId, String>, _election_timeout_min: std::time::Duration, _election_timeout_max: std::time::Duration, _heartbeat_interval: std::time::Duration, _segment_size_bytes: u64, _state_check_interval: std::time::Duration, _scrub_interval: std::time::Duration, _snapshot_threshold_bytes: u64, _max_uncommitted_bytes: usize, _max_unsynced_bytes: usize, _max_log_bytes: usize, _log_tail_bytes: usize, _snapshot_chunk_bytes: usize, _snapshot_bytes_per_second: u64, _read_lease: Option<std::time::Duration>, _limits: raft_node::Limits) -> raft_node::NodeConfig { raft_node::NodeConfig { id: _id, data_dir: _data_dir, listen: _listen, peer_listen: _peer_listen, advertise: _advertise, advertise_peer: _advertise_peer, cluster: _cluster, join: _join, dial: _dial, election_timeout_min: _election_timeout_min, election_timeout_max: _election_timeout_max, heartbeat_interval: _heartbeat_interval, segment_size_bytes: _segment_size_bytes, state_check_interval: _state_check_interval, scrub_interval: _scrub_interval, snapshot_threshold_bytes: _snapshot_threshold_bytes, max_uncommitted_bytes: _max_uncommitted_bytes, max_unsynced_bytes: _max_unsynced_bytes, max_log_bytes: _max_log_bytes, log_tail_bytes: _log_tail_bytes, snapshot_chunk_bytes: _snapshot_chunk_bytes, snapshot_bytes_per_second: _snapshot_bytes_per_second, read_lease: _read_lease, limits: _limits } }
fn keep_841(a0: raft_core::NodeId, a1: (impl Into<std::path::PathBuf>), a2: (impl Into<String>)) -> raft_node::NodeConfig { raft_node::NodeConfig::new(a0, a1, a2) }
fn keep_842(_elections_started: u64, _elections_won: u64, _step_downs: u64, _transfers_begun: u64, _commands_proposed: u64, _batches_proposed: u64, _proposals_refused: u64, _proposals_forwarded: u64, _commands_applied: u64, _reads: u64, _read_batches: u64, _local_reads: u64, _lease_reads: u64, _snapshots_taken: u64, _snapshots_installed: u64, _states_compared: u64, _quarantines: u64, _messages_sent: u64, _messages_received: u64, _misbehaviours: u64, _writes_issued: u64, _writes_confirmed: u64) -> raft_node::Counters { raft_node::Counters { elections_started: _elections_started, elections_won: _elections_won, step_downs: _step_downs, transfers_begun: _transfers_begun, commands_proposed: _commands_proposed, batches_proposed: _batches_proposed, proposals_refused: _proposals_refused, proposals_forwarded: _proposals_forwarded, commands_applied: _commands_applied, reads: _reads, read_batches: _read_batches, local_reads: _local_reads, lease_reads: _lease_reads, snapshots_taken: _snapshots_taken, snapshots_installed: _snapshots_installed, states_compared: _states_compared, quarantines: _quarantines, messages_sent: _messages_sent, messages_received: _messages_received, misbehaviours: _misbehaviours, writes_issued: _writes_issued, writes_confirmed: _writes_confirmed } }
fn keep_843(_0: raft_core::WriteNumber) -> raft_node::DiskDone { raft_node::DiskDone::Persisted { 0: _0 } }
fn keep_844(a: raft_node::DiskDone) { match a { raft_node::DiskDone::Persisted { .. } => (), raft_node::DiskDone::FormationSynced => (), raft_node::DiskDone::Full => (), raft_node::DiskDone::HasSpace => () } }
fn keep_845(_0: raft_core::Write) -> raft_node::DiskJob { raft_node::DiskJob::Write { 0: _0 } }
fn keep_846(_0: raft_storage::Formation) -> raft_node::DiskJob { raft_node::DiskJob::Formation { 0: _0 } }
fn keep_847(_through: raft_core::LogIndex) -> raft_node::DiskJob { raft_node::DiskJob::Compact { through: _through } }
fn keep_848(_base: raft_core::LogPosition, _entries: Vec<raft_core::Entry>) -> raft_node::DiskJob { raft_node::DiskJob::RewriteLog { base: _base, entries: _entries } }
fn keep_849(a: raft_node::DiskJob) { match a { raft_node::DiskJob::Write { .. } => (), raft_node::DiskJob::Formation { .. } => (), raft_node::DiskJob::Compact { .. } => (), raft_node::DiskJob::RewriteLog { .. } => (), raft_node::DiskJob::CheckSmallFiles => () } }
const fn keep_850<D: raft_storage::Disk>(a0: &raft_storage::Storage<D>) -> raft_node::DiskQueue { raft_node::DiskQueue::new(a0) }
const fn keep_851(a0: &raft_node::DiskQueue) -> bool { raft_node::DiskQueue::is_full(a0) }
fn keep_852(a0: &raft_node::DiskQueue) -> usize { raft_node::DiskQueue::waiting(a0) }
fn keep_853<D: raft_storage::Disk>(a0: &mut raft_node::DiskQueue, a1: &mut raft_storage::Storage<D>, a2: Vec<raft_node::DiskJob>) -> Result<Vec<raft_node::DiskDone>, raft_storage::WriteError> { raft_node::DiskQueue::work_off(a0, a1, a2) }
fn keep_854<D: raft_storage::Disk>(a0: &mut raft_node::DiskQueue, a1: &mut raft_storage::Storage<D>) -> Result<Vec<raft_node::DiskDone>, raft_storage::WriteError> { raft_node::DiskQueue::retry(a0, a1) }
fn keep_855<D: raft_storage::Disk>(a0: &mut raft_node::DiskQueue, a1: &mut raft_storage::Storage<D>) -> Result<Vec<raft_node::DiskDone>, raft_storage::WriteError> { raft_node::DiskQueue::mark_idle(a0, a1) }
fn keep_856(_0: raft_storage::WriteError) -> raft_node::NodeError { raft_node::NodeError::Disk { 0: _0 } }
fn keep_857(_0: raft_node::RestoreFailure) -> raft_node::NodeError { raft_node::NodeError::Restore { 0: _0 } }
fn keep_858(a: raft_node::NodeError) { match a { raft_node::NodeError::Disk { .. } => (), raft_node::NodeError::Restore { .. } => (), raft_node::NodeError::Panicked => (), _ => () } }
fn keep_859(_0: raft_storage::OpenError) -> raft_node::StartError { raft_node::StartError::Storage { 0: _0 } }
fn keep_860(_0: raft_core::StartError) -> raft_node::StartError { raft_node::StartError::Protocol { 0: _0 } }
fn keep_861(_id: u64) -> raft_node::StartError { raft_node::StartError::NotInCluster { id: _id } }
fn keep_862(_0: raft_node::RestoreFailure) -> raft_node::StartError { raft_node::StartError::Restore { 0: _0 } }
fn keep_863(_address: String, _source: std::io::Error) -> raft_node::StartError { raft_node::StartError::Listen { address: _address, source: _source } }
fn keep_864(_what: &'static str, _source: std::io::Error) -> raft_node::StartError { raft_node::StartError::System { what: _what, source: _source } }
fn keep_865(a: raft_node::StartError) { match a { raft_node::StartError::Storage { .. } => (), raft_node::StartError::Protocol { .. } => (), raft_node::StartError::NoCluster => (), raft_node::StartError::NotInCluster { .. } => (), raft_node::StartError::FormationLost => (), raft_node::StartError::Restore { .. } => (), raft_node::StartError::Listen { .. } => (), raft_node::StartError::System { .. } => (), _ => () } }
fn keep_866(_missing: Vec<raft_core::NodeId>) -> raft_node::NodeEvent { raft_node::NodeEvent::WaitsForMembers { missing: _missing } }
fn keep_867(_cluster: raft_core::ClusterId) -> raft_node::NodeEvent { raft_node::NodeEvent::Formed { cluster: _cluster } }
fn keep_868(_cluster: raft_core::ClusterId) -> raft_node::NodeEvent { raft_node::NodeEvent::AsksToJoin { cluster: _cluster } }
fn keep_869(_by: raft_core::NodeId, _reason: String) -> raft_node::NodeEvent { raft_node::NodeEvent::NotAdmitted { by: _by, reason: _reason } }
fn keep_870(_listed: Vec<(raft_core::NodeId, String, )>, _configured: Vec<(raft_core::NodeId, String, )>) -> raft_node::NodeEvent { raft_node::NodeEvent::ListIgnored { listed: _listed, configured: _configured } }
fn keep_871(_with: raft_core::NodeId, _reason: String) -> raft_node::NodeEvent { raft_node::NodeEvent::CannotForm { with: _with, reason: _reason } }
fn keep_872(_term: raft_core::Term, _effect: raft_core::Effect) -> raft_node::NodeEvent { raft_node::NodeEvent::Protocol { term: _term, effect: _effect } }
fn keep_873(_last: raft_core::LogPosition, _size_bytes: u64) -> raft_node::NodeEvent { raft_node::NodeEvent::SnapshotTaken { last: _last, size_bytes: _size_bytes } }
fn keep_874(_reason: String) -> raft_node::NodeEvent { raft_node::NodeEvent::SnapshotNotTaken { reason: _reason } }
fn keep_875(_last: raft_core::LogPosition, _reason: String) -> raft_node::NodeEvent { raft_node::NodeEvent::SnapshotNotReceived { last: _last, reason: _reason } }
fn keep_876(_last: raft_core::LogPosition, _reason: String) -> raft_node::NodeEvent { raft_node::NodeEvent::SnapshotNotRead { last: _last, reason: _reason } }
fn keep_877(_damage: raft_storage::Damage) -> raft_node::NodeEvent { raft_node::NodeEvent::DamageFound { damage: _damage } }
fn keep_878(_damage: raft_storage::Damage, _floor: Option<raft_core::LogPosition>) -> raft_node::NodeEvent { raft_node::NodeEvent::DamageMended { damage: _damage, floor: _floor } }
fn keep_879(_last: raft_core::LogPosition, _reason: String) -> raft_node::NodeEvent { raft_node::NodeEvent::Unsound { last: _last, reason: _reason } }
fn keep_880(_index: raft_core::LogIndex) -> raft_node::NodeEvent { raft_node::NodeEvent::Quarantined { index: _index } }
fn keep_881(_last: raft_core::LogPosition) -> raft_node::NodeEvent { raft_node::NodeEvent::Healed { last: _last } }
fn keep_882(_index: raft_core::LogIndex, _servers: Vec<raft_core::NodeId>) -> raft_node::NodeEvent { raft_node::NodeEvent::Diverged { index: _index, servers: _servers } }
fn keep_883(_index: raft_core::LogIndex, _hashes: Vec<(raft_core::NodeId, u128, )>) -> raft_node::NodeEvent { raft_node::NodeEvent::StatesDiffer { index: _index, hashes: _hashes } }
fn keep_884(_peer: raft_core::NodeId) -> raft_node::NodeEvent { raft_node::NodeEvent::ForeignDisk { peer: _peer } }
fn keep_885(a: raft_node::NodeEvent) { match a { raft_node::NodeEvent::WaitsForMembers { .. } => (), raft_node::NodeEvent::Formed { .. } => (), raft_node::NodeEvent::AsksToJoin { .. } => (), raft_node::NodeEvent::NotAdmitted { .. } => (), raft_node::NodeEvent::Removed => (), raft_node::NodeEvent::ListIgnored { .. } => (), raft_node::NodeEvent::CannotForm { .. } => (), raft_node::NodeEvent::Protocol { .. } => (), raft_node::NodeEvent::SnapshotTaken { .. } => (), raft_node::NodeEvent::SnapshotNotTaken { .. } => (), raft_node::NodeEvent::SnapshotNotReceived { .. } => (), raft_node::NodeEvent::SnapshotNotRead { .. } => (), raft_node::NodeEvent::DamageFound { .. } => (), raft_node::NodeEvent::DamageMended { .. } => (), raft_node::NodeEvent::DiskFull => (), raft_node::NodeEvent::DiskHasSpace => (), raft_node::NodeEvent::Unsound { .. } => (), raft_node::NodeEvent::Quarantined { .. } => (), raft_node::NodeEvent::Healed { .. } => (), raft_node::NodeEvent::Diverged { .. } => (), raft_node::NodeEvent::StatesDiffer { .. } => (), raft_node::NodeEvent::ForeignDisk { .. } => (), _ => () } }
fn keep_886(_reason: String, _is_damage: bool) -> raft_node::RestoreError { raft_node::RestoreError { reason: _reason, is_damage: _is_damage } }
fn keep_887<M>(_0: M) -> raft_node::Small<M> { raft_node::Small { 0: _0 } }
fn keep_888<This: raft_node::SmallMachine>(a0: &mut This, a1: raft_core::LogIndex, a2: raft_core::ClusterTime, a3: &bytes::Bytes) -> bytes::Bytes { <This as raft_node::SmallMachine>::apply(a0, a1, a2, a3) }
fn keep_889<This: raft_node::SmallMachine>(a0: &This) -> u64 { <This as raft_node::SmallMachine>::revision(a0) }
fn keep_890<This: raft_node::SmallMachine>(a0: &This) -> Option<u128> { <This as raft_node::SmallMachine>::state_hash(a0) }
fn keep_891<This: raft_node::SmallMachine>(a0: &This) -> bytes::Bytes { <This as raft_node::SmallMachine>::encode(a0) }
fn keep_892<This: raft_node::SmallMachine>(a0: &[u8]) -> Result<This, raft_node::RestoreError> { <This as raft_node::SmallMachine>::decode(a0) }
const _: () = { struct Mine<>(std::marker::PhantomData<fn() -> ()>); impl<> raft_node::SmallMachine for Mine<> { fn apply(self: &mut Self, a1: raft_core::LogIndex, a2: raft_core::ClusterTime, a3: &bytes::Bytes) -> bytes::Bytes { panic!() } fn revision(self: &Self) -> u64 { panic!() } fn encode(self: &Self) -> bytes::Bytes { panic!() } fn decode(a0: &[u8]) -> Result<Self, raft_node::RestoreError> { panic!() } } };
const _: () = { struct Mine<>(std::marker::PhantomData<fn() -> ()>); impl<> raft_node::SmallMachine for Mine<> { fn apply(self: &mut Self, a1: raft_core::LogIndex, a2: raft_core::ClusterTime, a3: &bytes::Bytes) -> bytes::Bytes { panic!() } fn revision(self: &Self) -> u64 { panic!() } fn state_hash(self: &Self) -> Option<u128> { panic!() } fn encode(self: &Self) -> bytes::Bytes { panic!() } fn decode(a0: &[u8]) -> Result<Self, raft_node::RestoreError> { panic!() } } };
fn keep_895<This: raft_node::StateMachine>(a0: &mut This, a1: raft_core::LogIndex, a2: raft_core::ClusterTime, a3: &bytes::Bytes) -> This::Reply { <This as raft_node::StateMachine>::apply(a0, a1, a2, a3) }
fn keep_896<This: raft_node::StateMachine>(a0: &This) -> usize { <This as raft_node::StateMachine>::last_effort(a0) }
fn keep_897<This: raft_node::StateMachine>(a0: &This) -> u64 { <This as raft_node::StateMachine>::revision(a0) }
fn keep_898<This: raft_node::StateMachine>(a0: &This) -> Option<u128> { <This as raft_node::StateMachine>::state_hash(a0) }
fn keep_899<This: raft_node::StateMachine>(a0: &mut This) -> This::Snapshot { <This as raft_node::StateMachine>::begin_snapshot(a0) }
fn keep_900<This: raft_node::StateMachine>(a0: &mut This, a1: &mut This::Snapshot, a2: usize) -> Option<bytes::Bytes> { <This as raft_node::StateMachine>::snapshot_chunk(a0, a1, a2) }
fn keep_901<This: raft_node::StateMachine>(a0: &mut (dyn Iterator<Item = bytes::Bytes>)) -> Result<This, raft_node::RestoreError> { <This as raft_node::StateMachine>::restore(a0) }
fn keep_902<This: raft_node::StateMachine>(a0: &mut (dyn Iterator<Item = bytes::Bytes>)) -> Result<(), raft_node::RestoreError> { <This as raft_node::StateMachine>::check(a0) }
const _: () = { struct Mine<Snapshot, Reply>(std::marker::PhantomData<fn() -> (Snapshot, Reply)>); impl<Snapshot: Send + 'static, Reply: Into<bytes::Bytes> + 'static> raft_node::StateMachine for Mine<Snapshot, Reply> { type Snapshot = Snapshot; type Reply = Reply; fn apply(self: &mut Self, a1: raft_core::LogIndex, a2: raft_core::ClusterTime, a3: &bytes::Bytes) -> Self::Reply { panic!() } fn revision(self: &Self) -> u64 { panic!() } fn begin_snapshot(self: &mut Self) -> Self::Snapshot { panic!() } fn snapshot_chunk(self: &mut Self, a1: &mut Self::Snapshot, a2: usize) -> Option<bytes::Bytes> { panic!() } fn restore(a0: &mut (dyn Iterator<Item = bytes::Bytes>)) -> Result<Self, raft_node::RestoreError> { panic!() } } };
const _: () = { struct Mine<Snapshot, Reply>(std::marker::PhantomData<fn() -> (Snapshot, Reply)>); impl<Snapshot: Send + 'static, Reply: Into<bytes::Bytes> + 'static> raft_node::StateMachine for Mine<Snapshot, Reply> { type Snapshot = Snapshot; type Reply = Reply; fn apply(self: &mut Self, a1: raft_core::LogIndex, a2: raft_core::ClusterTime, a3: &bytes::Bytes) -> Self::Reply { panic!() } fn last_effort(self: &Self) -> usize { panic!() } fn revision(self: &Self) -> u64 { panic!() } fn state_hash(self: &Self) -> Option<u128> { panic!() } fn begin_snapshot(self: &mut Self) -> Self::Snapshot { panic!() } fn snapshot_chunk(self: &mut Self, a1: &mut Self::Snapshot, a2: usize) -> Option<bytes::Bytes> { panic!() } fn restore(a0: &mut (dyn Iterator<Item = bytes::Bytes>)) -> Result<Self, raft_node::RestoreError> { panic!() } fn check(a0: &mut (dyn Iterator<Item = bytes::Bytes>)) -> Result<(), raft_node::RestoreError> { panic!() } } };
fn keep_905<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>, a1: bytes::Bytes, a2: std::time::Duration) -> impl Future<Output = Result<bytes::Bytes, raft_node::Failure>> + Send { <raft_node::Handle<M, S>>::propose(a0, a1, a2) }
fn keep_906<M: raft_node::StateMachine, S: raft_node::Service<M>, R: Send + 'static>(a0: &raft_node::Handle<M, S>, a1: std::time::Duration, a2: (impl FnOnce(&M) -> R + Send + 'static)) -> impl Future<Output = Result<R, raft_node::Failure>> { <raft_node::Handle<M, S>>::read(a0, a1, a2) }
fn keep_907<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>, a1: Option<raft_core::NodeId>, a2: std::time::Duration) -> impl Future<Output = Result<raft_node::Leadership, raft_node::Failure>> + Send { <raft_node::Handle<M, S>>::transfer(a0, a1, a2) }
fn keep_908<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>, a1: raft_node::MemberRequest, a2: std::time::Duration) -> impl Future<Output = Result<raft_node::Members, raft_node::Failure>> + Send { <raft_node::Handle<M, S>>::change_membership(a0, a1, a2) }
fn keep_909<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>) -> impl Future<Output = Option<raft_node::Status>> + Send { <raft_node::Handle<M, S>>::status(a0) }
fn keep_910<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>) -> impl Future<Output = Option<raft_core::NodeId>> + Send { <raft_node::Handle<M, S>>::wait_for_leader(a0) }
fn keep_911<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>) -> tokio::sync::broadcast::Receiver<raft_node::NodeEvent> { <raft_node::Handle<M, S>>::events(a0) }
fn keep_912<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Handle<M, S>) -> impl Future<Output = ()> + Send { <raft_node::Handle<M, S>>::stop(a0) }
fn keep_913<M: raft_node::StateMachine>(a0: raft_node::NodeConfig, a1: M) -> Result<raft_node::Node<M>, raft_node::StartError> { <raft_node::Node<M>>::start(a0, a1) }
fn keep_914<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: raft_node::NodeConfig, a1: M, a2: S) -> Result<raft_node::Node<M, S>, raft_node::StartError> { <raft_node::Node<M, S>>::start_with_service(a0, a1, a2) }
fn keep_915<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Node<M, S>) -> raft_node::Handle<M, S> { <raft_node::Node<M, S>>::handle(a0) }
const fn keep_916<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Node<M, S>) -> std::net::SocketAddr { <raft_node::Node<M, S>>::address(a0) }
fn keep_917<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Node<M, S>) -> impl Future<Output = Result<(), raft_node::NodeError>> + Send { <raft_node::Node<M, S>>::ended(a0) }
fn keep_918<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: raft_node::Node<M, S>) -> impl Future<Output = Result<(), raft_node::NodeError>> + Send { <raft_node::Node<M, S>>::shutdown(a0) }
fn keep_919(_cluster: u128, _members: Vec<(u64, u128, String, )>) -> raft_node::FormationRecord { raft_node::FormationRecord { cluster: _cluster, members: _members } }
fn keep_920(a0: raft_core::ClusterId, a1: &raft_core::Configuration) -> raft_node::FormationRecord { raft_node::FormationRecord::new(a0, a1) }
const fn keep_921(a0: &raft_node::FormationRecord) -> raft_core::ClusterId { raft_node::FormationRecord::cluster(a0) }
fn keep_922(a0: &raft_node::FormationRecord) -> Option<raft_core::Configuration> { raft_node::FormationRecord::configuration(a0) }
fn keep_923(a0: &raft_node::FormationRecord, a1: raft_core::NodeId) -> Option<raft_core::DiskId> { raft_node::FormationRecord::disk_of(a0, a1) }
fn keep_924(_listed: Vec<u64>) -> raft_node::FormationState { raft_node::FormationState::Waiting { listed: _listed } }
fn keep_925(_0: raft_node::FormationRecord) -> raft_node::FormationState { raft_node::FormationState::Prepared { 0: _0 } }
fn keep_926(_0: raft_node::FormationRecord) -> raft_node::FormationState { raft_node::FormationState::Formed { 0: _0 } }
fn keep_927(a: raft_node::FormationState) { match a { raft_node::FormationState::Waiting { .. } => (), raft_node::FormationState::Prepared { .. } => (), raft_node::FormationState::Formed { .. } => () } }
fn keep_928(a: raft_node::ForwardRefusal) { match a { raft_node::ForwardRefusal::NotLeader => (), raft_node::ForwardRefusal::LeaderChanged => (), raft_node::ForwardRefusal::Overwritten => (), raft_node::ForwardRefusal::Overloaded => (), raft_node::ForwardRefusal::Timeout => (), raft_node::ForwardRefusal::Stopping => (), raft_node::ForwardRefusal::NotAVoter => (), raft_node::ForwardRefusal::NobodyToSucceed => (), raft_node::ForwardRefusal::TransferUnderWay => (), raft_node::ForwardRefusal::SuccessorNotElected => (), raft_node::ForwardRefusal::NoSpace => () } }
fn keep_929(_0: raft_core::Message) -> raft_node::PeerMessage { raft_node::PeerMessage::Raft { 0: _0 } }
fn keep_930(_0: raft_node::FormationState) -> raft_node::PeerMessage { raft_node::PeerMessage::Formation { 0: _0 } }
fn keep_931(_id: u64, _timeout_ms: u32, _command: bytes::Bytes) -> raft_node::PeerMessage { raft_node::PeerMessage::Forward { id: _id, timeout_ms: _timeout_ms, command: _command } }
fn keep_932(_id: u64, _outcome: Result<bytes::Bytes, raft_node::ForwardRefusal>) -> raft_node::PeerMessage { raft_node::PeerMessage::ForwardReply { id: _id, outcome: _outcome } }
fn keep_933(_id: u64, _timeout_ms: u32, _to: Option<raft_core::NodeId>) -> raft_node::PeerMessage { raft_node::PeerMessage::Transfer { id: _id, timeout_ms: _timeout_ms, to: _to } }
fn keep_934(_id: u64, _leadership: raft_node::Leadership) -> raft_node::PeerMessage { raft_node::PeerMessage::Transferred { id: _id, leadership: _leadership } }
fn keep_935(_index: raft_core::LogIndex) -> raft_node::PeerMessage { raft_node::PeerMessage::CompareState { index: _index } }
fn keep_936(_index: raft_core::LogIndex, _hash: u128) -> raft_node::PeerMessage { raft_node::PeerMessage::StateHash { index: _index, hash: _hash } }
fn keep_937(_term: raft_core::Term, _reason: String) -> raft_node::PeerMessage { raft_node::PeerMessage::Elected { term: _term, reason: _reason } }
fn keep_938(_address: String, _is_newcomer: bool) -> raft_node::PeerMessage { raft_node::PeerMessage::Introduction { address: _address, is_newcomer: _is_newcomer } }
fn keep_939(_members: Vec<(raft_core::NodeId, String, )>) -> raft_node::PeerMessage { raft_node::PeerMessage::Members { members: _members } }
fn keep_940(_reason: String) -> raft_node::PeerMessage { raft_node::PeerMessage::NotAdmitted { reason: _reason } }
fn keep_941(_position: raft_core::LogPosition) -> raft_node::PeerMessage { raft_node::PeerMessage::WhatIsBefore { position: _position } }
fn keep_942(_entries: Vec<raft_core::Entry>) -> raft_node::PeerMessage { raft_node::PeerMessage::Before { entries: _entries } }
fn keep_943(a: raft_node::PeerMessage) { match a { raft_node::PeerMessage::Raft { .. } => (), raft_node::PeerMessage::Formation { .. } => (), raft_node::PeerMessage::Forward { .. } => (), raft_node::PeerMessage::ForwardReply { .. } => (), raft_node::PeerMessage::Transfer { .. } => (), raft_node::PeerMessage::Transferred { .. } => (), raft_node::PeerMessage::DiskFull => (), raft_node::PeerMessage::CompareState { .. } => (), raft_node::PeerMessage::StateHash { .. } => (), raft_node::PeerMessage::Elected { .. } => (), raft_node::PeerMessage::Introduction { .. } => (), raft_node::PeerMessage::Members { .. } => (), raft_node::PeerMessage::NotAdmitted { .. } => (), raft_node::PeerMessage::WhatIsBefore { .. } => (), raft_node::PeerMessage::Before { .. } => () } }
fn keep_944(a0: &raft_node::PeerMessage) -> raft_net::LinkKind { raft_node::PeerMessage::link(a0) }
fn keep_945(a0: &raft_node::PeerMessage) -> raft_net::Frame { raft_node::PeerMessage::to_frame(a0) }
fn keep_946(a0: raft_net::Frame) -> Result<raft_node::PeerMessage, raft_node::PeerMessageError> { raft_node::PeerMessage::from_frame(a0) }
fn keep_947(_0: raft_net::peer::DecodeError) -> raft_node::PeerMessageError { raft_node::PeerMessageError::Raft { 0: _0 } }
fn keep_948(_0: postcard::Error) -> raft_node::PeerMessageError { raft_node::PeerMessageError::Node { 0: _0 } }
fn keep_949(_0: raft_core::LogPosition) -> raft_node::PeerMessageError { raft_node::PeerMessageError::EntryTooLarge { 0: _0 } }
fn keep_950(_size_bytes: usize) -> raft_node::PeerMessageError { raft_node::PeerMessageError::HeaderTooLarge { size_bytes: _size_bytes } }
fn keep_951(_size_bytes: usize) -> raft_node::PeerMessageError { raft_node::PeerMessageError::ReasonTooLong { size_bytes: _size_bytes } }
fn keep_952(_size_bytes: usize) -> raft_node::PeerMessageError { raft_node::PeerMessageError::AddressTooLong { size_bytes: _size_bytes } }
fn keep_953(_size_bytes: usize) -> raft_node::PeerMessageError { raft_node::PeerMessageError::TrailingBytes { size_bytes: _size_bytes } }
fn keep_954(_0: raft_net::FrameKind) -> raft_node::PeerMessageError { raft_node::PeerMessageError::UnexpectedKind { 0: _0 } }
fn keep_955(a: raft_node::PeerMessageError) { match a { raft_node::PeerMessageError::Raft { .. } => (), raft_node::PeerMessageError::Node { .. } => (), raft_node::PeerMessageError::EntryTooLarge { .. } => (), raft_node::PeerMessageError::HeaderTooLarge { .. } => (), raft_node::PeerMessageError::ReasonTooLong { .. } => (), raft_node::PeerMessageError::AddressTooLong { .. } => (), raft_node::PeerMessageError::NodeIdZero => (), raft_node::PeerMessageError::NoEntries => (), raft_node::PeerMessageError::TrailingBytes { .. } => (), raft_node::PeerMessageError::UnexpectedKind { .. } => (), _ => () } }
use raft_node::ChangeRefusal as _;
use raft_node::ClusterTime as _;
use raft_node::LogIndex as _;
use raft_node::NodeId as _;
use raft_node::Standing as _;
use raft_node::Term as _;
fn keep_962(_term: raft_core::Term, _reason: String) -> raft_node::LeaderChange { raft_node::LeaderChange { term: _term, reason: _reason } }
fn keep_963(_id: raft_core::NodeId, _address: String, _becomes_voter: bool) -> raft_node::MemberRequest { raft_node::MemberRequest::Add { id: _id, address: _address, becomes_voter: _becomes_voter } }
fn keep_964(_id: raft_core::NodeId) -> raft_node::MemberRequest { raft_node::MemberRequest::Promote { id: _id } }
fn keep_965(_id: raft_core::NodeId) -> raft_node::MemberRequest { raft_node::MemberRequest::Remove { id: _id } }
fn keep_966(a: raft_node::MemberRequest) { match a { raft_node::MemberRequest::Add { .. } => (), raft_node::MemberRequest::Promote { .. } => (), raft_node::MemberRequest::Remove { .. } => () } }
fn keep_967(_id: raft_core::NodeId, _address: String, _standing: Option<raft_core::Standing>) -> raft_node::MemberStatus { raft_node::MemberStatus { id: _id, address: _address, standing: _standing } }
fn keep_968<M, W>(_peers: Option<std::collections::BTreeMap<raft_core::NodeId, String>>, _messages: Vec<(raft_core::NodeId, raft_node::PeerMessage, )>, _jobs: Vec<raft_node::DiskJob>, _snapshot_jobs: Vec<raft_node::SnapshotJob<M>>, _answers: Vec<(W, raft_node::Answer, )>, _events: Vec<raft_node::NodeEvent>) -> raft_node::Outputs<M, W> { raft_node::Outputs { peers: _peers, messages: _messages, jobs: _jobs, snapshot_jobs: _snapshot_jobs, answers: _answers, events: _events } }
fn keep_969(_id: raft_core::NodeId, _disk: raft_core::DiskId, _incarnation: raft_core::Incarnation) -> raft_node::PeerIdentity { raft_node::PeerIdentity { id: _id, disk: _disk, incarnation: _incarnation } }
fn keep_970<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: W, a3: raft_node::MemberRequest, a4: raft_core::Instant) -> () { <raft_node::Replica<M, W>>::change_membership(a0, a1, a2, a3, a4) }
fn keep_971<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: W, a3: Option<raft_core::LogIndex>) -> () { <raft_node::Replica<M, W>>::copy_state(a0, a1, a2, a3) }
fn keep_972<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: W, a3: raft_node::StatePlace) -> () { <raft_node::Replica<M, W>>::go_on_copying(a0, a1, a2, a3) }
fn keep_973<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>, a1: raft_core::Instant) -> Option<raft_core::Term> { <raft_node::Replica<M, W>>::lease(a0, a1) }
fn keep_974<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant) -> Option<raft_core::Term> { <raft_node::Replica<M, W>>::use_lease(a0, a1) }
fn keep_975<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::seeks_members(a0) }
fn keep_976<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::NodeId, a2: String, a3: Option<raft_core::ClusterId>) -> () { <raft_node::Replica<M, W>>::note_seed(a0, a1, a2, a3) }
fn keep_977<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::is_removed(a0) }
fn keep_978<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: raft_core::NodeId) -> () { <raft_node::Replica<M, W>>::handle_gone(a0, a1, a2) }
fn keep_979<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::is_recovering(a0) }
fn keep_980<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: W, a2: bytes::Bytes, a3: raft_core::Instant) -> () { <raft_node::Replica<M, W>>::propose(a0, a1, a2, a3) }
fn keep_981<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: W, a2: raft_core::Instant) -> () { <raft_node::Replica<M, W>>::read(a0, a1, a2) }
fn keep_982<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: W, a2: u64, a3: raft_core::Instant) -> () { <raft_node::Replica<M, W>>::read_local(a0, a1, a2, a3) }
fn keep_983<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: raft_node::SnapshotDone<M>) -> () { <raft_node::Replica<M, W>>::handle_snapshot(a0, a1, a2) }
const fn keep_984<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::is_disk_full(a0) }
const fn keep_985<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::is_quarantined(a0) }
const fn keep_986<'this, M: raft_node::StateMachine, W>(a0: &'this raft_node::Replica<M, W>) -> &'this M { <raft_node::Replica<M, W>>::machine(a0) }
fn keep_987<'this, M: raft_node::StateMachine, W>(a0: &'this raft_node::Replica<M, W>) -> Option<&'this raft_core::Configuration> { <raft_node::Replica<M, W>>::configuration(a0) }
const fn keep_988<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> raft_core::NodeId { <raft_node::Replica<M, W>>::id(a0) }
fn keep_989<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> Option<raft_core::NodeId> { <raft_node::Replica<M, W>>::leader(a0) }
fn keep_990<'this, M: raft_node::StateMachine, W>(a0: &'this raft_node::Replica<M, W>) -> Option<&'this raft_core::Raft> { <raft_node::Replica<M, W>>::raft(a0) }
const fn keep_991<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> Option<raft_core::ClusterId> { <raft_node::Replica<M, W>>::cluster(a0) }
const fn keep_992<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> raft_core::LogIndex { <raft_node::Replica<M, W>>::applied_index(a0) }
const fn keep_993<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> raft_core::Incarnation { <raft_node::Replica<M, W>>::incarnation(a0) }
fn keep_994<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> raft_node::Status { <raft_node::Replica<M, W>>::status(a0) }
const fn keep_995<'this, M: raft_node::StateMachine, W>(a0: &'this raft_node::Replica<M, W>) -> &'this raft_node::Counters { <raft_node::Replica<M, W>>::counters(a0) }
const fn keep_996<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> raft_core::ClusterTime { <raft_node::Replica<M, W>>::cluster_time(a0) }
fn keep_997<'this, M: raft_node::StateMachine, W>(a0: &'this raft_node::Replica<M, W>, a1: raft_core::NodeId) -> Option<&'this str> { <raft_node::Replica<M, W>>::client_address(a0, a1) }
fn keep_998<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::NodeId, a2: String) -> () { <raft_node::Replica<M, W>>::note_client_address(a0, a1, a2) }
fn keep_999<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: W, a3: Option<raft_core::NodeId>, a4: raft_core::Instant) -> () { <raft_node::Replica<M, W>>::transfer(a0, a1, a2, a3, a4) }
fn keep_1000<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::is_handing_over(a0) }
fn keep_1001<M: raft_node::StateMachine, W>(a0: raft_node::ReplicaConfig, a1: Option<&raft_storage::Formation>, a2: raft_core::Restored, a3: Vec<Vec<raft_core::Entry>>, a4: M, a5: raft_core::Instant) -> Result<raft_node::Replica<M, W>, raft_node::StartError> { <raft_node::Replica<M, W>>::new(a0, a1, a2, a3, a4, a5) }
fn keep_1002<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> raft_core::Instant { <raft_node::Replica<M, W>>::next_wakeup(a0) }
fn keep_1003<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> usize { <raft_node::Replica<M, W>>::requests_under_way(a0) }
fn keep_1004<M: raft_node::StateMachine, W>(a0: &raft_node::Replica<M, W>) -> bool { <raft_node::Replica<M, W>>::is_drained(a0) }
fn keep_1005<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: &mut (dyn FnMut() -> u128)) -> () { <raft_node::Replica<M, W>>::tick(a0, a1, a2) }
fn keep_1006<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: raft_node::PeerIdentity, a3: raft_node::PeerMessage, a4: &mut (dyn FnMut() -> u128)) -> () { <raft_node::Replica<M, W>>::handle_peer(a0, a1, a2, a3, a4) }
fn keep_1007<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: raft_core::NodeId, a3: &raft_node::PeerMessage, a4: raft_net::peer::SendRefused) -> () { <raft_node::Replica<M, W>>::handle_unsent(a0, a1, a2, a3, a4) }
fn keep_1008<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: raft_core::NodeId, a3: raft_net::LinkKind, a4: String) -> () { <raft_node::Replica<M, W>>::handle_link_up(a0, a1, a2, a3, a4) }
fn keep_1009<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: raft_core::NodeId, a3: raft_net::LinkKind) -> () { <raft_node::Replica<M, W>>::handle_link_lost(a0, a1, a2, a3) }
fn keep_1010<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::NodeId, a2: raft_net::LinkKind) -> () { <raft_node::Replica<M, W>>::handle_peer_link_lost(a0, a1, a2) }
fn keep_1011<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant, a2: raft_node::DiskDone) -> () { <raft_node::Replica<M, W>>::handle_disk(a0, a1, a2) }
fn keep_1012<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>) -> () { <raft_node::Replica<M, W>>::abandon_requests(a0) }
fn keep_1013<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant) -> () { <raft_node::Replica<M, W>>::stop(a0, a1) }
fn keep_1014<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: u64) -> () { <raft_node::Replica<M, W>>::note_snapshot_size(a0, a1) }
fn keep_1015<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>) -> () { <raft_node::Replica<M, W>>::begin_turn(a0) }
fn keep_1016<M: raft_node::StateMachine, W>(a0: &mut raft_node::Replica<M, W>, a1: raft_core::Instant) -> raft_node::Outputs<M, W> { <raft_node::Replica<M, W>>::flush(a0, a1) }
fn keep_1017(_disk: raft_core::DiskId, _listed: std::collections::BTreeMap<raft_core::NodeId, String>, _address: String, _protocol: raft_core::Config, _snapshot_threshold_bytes: u64, _state_check_interval: std::time::Duration, _scrub_interval: std::time::Duration) -> raft_node::ReplicaConfig { raft_node::ReplicaConfig { disk: _disk, listed: _listed, address: _address, protocol: _protocol, snapshot_threshold_bytes: _snapshot_threshold_bytes, state_check_interval: _state_check_interval, scrub_interval: _scrub_interval } }
fn keep_1018(_id: raft_core::NodeId, _cluster: Option<raft_core::ClusterId>, _role: Option<raft_core::RoleName>, _term: raft_core::Term, _leader: Option<raft_core::NodeId>, _commit_index: raft_core::LogIndex, _applied_index: raft_core::LogIndex, _snapshot: Option<raft_core::LogPosition>, _log_bytes: usize, _is_restoring: bool, _is_quarantined: bool, _floor: Option<raft_core::LogPosition>, _last_change: Option<raft_node::LeaderChange>, _is_removed: bool, _is_newcomer: bool, _members: Vec<raft_node::MemberStatus>, _cluster_time: raft_core::ClusterTime, _counters: raft_node::Counters) -> raft_node::Status { raft_node::Status { id: _id, cluster: _cluster, role: _role, term: _term, leader: _leader, commit_index: _commit_index, applied_index: _applied_index, snapshot: _snapshot, log_bytes: _log_bytes, is_restoring: _is_restoring, is_quarantined: _is_quarantined, floor: _floor, last_change: _last_change, is_removed: _is_removed, is_newcomer: _is_newcomer, members: _members, cluster_time: _cluster_time, counters: _counters } }
fn keep_1019<M>(_peers: Option<std::collections::BTreeMap<raft_core::NodeId, String>>, _messages: Vec<(raft_core::NodeId, raft_node::PeerMessage, )>, _jobs: Vec<raft_node::DiskJob>, _snapshot_jobs: Vec<raft_node::SnapshotJob<M>>, _replies: raft_node::Replies, _events: Vec<raft_node::NodeEvent>) -> raft_node::Orders<M> { raft_node::Orders { peers: _peers, messages: _messages, jobs: _jobs, snapshot_jobs: _snapshot_jobs, replies: _replies, events: _events } }
fn keep_1020<M>(a0: &raft_node::Orders<M>) -> bool { <raft_node::Orders<M>>::is_empty(a0) }
fn keep_1021(_seed: u64, _ids: raft_storage::RandomSource) -> raft_node::Randomness { raft_node::Randomness { seed: _seed, ids: _ids } }
fn keep_1022<D: raft_storage::Disk, M: raft_node::StateMachine, S: raft_node::Service<M>>(_storage: raft_storage::Storage<D>, _snapshots: raft_node::SnapshotWorker<D>, _server: raft_node::Server<M, S>, _torn: Option<raft_storage::TornTail>, _damage: Option<raft_storage::Damage>) -> raft_node::RecoveredServer<D, M, S> { raft_node::RecoveredServer { storage: _storage, snapshots: _snapshots, server: _server, torn: _torn, damage: _damage } }
fn keep_1023<M: raft_node::StateMachine, S: raft_node::Service<M>, D: raft_storage::Disk + Clone>(a0: &raft_node::NodeConfig, a1: D, a2: raft_node::Randomness, a3: M, a4: S) -> Result<raft_node::RecoveredServer<D, M, S>, raft_node::StartError> { <raft_node::Server<M, S>>::recover(a0, a1, a2, a3, a4) }
const fn keep_1024<'this, M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &'this raft_node::Server<M, S>) -> &'this raft_node::Replica<M, raft_node::Waiter<M, S::Waiter>> { <raft_node::Server<M, S>>::replica(a0) }
fn keep_1025<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Server<M, S>) -> bool { <raft_node::Server<M, S>>::serves_clients(a0) }
fn keep_1026<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Server<M, S>, a1: raft_core::DiskId, a2: String) -> raft_node::View { <raft_node::Server<M, S>>::view(a0, a1, a2) }
fn keep_1027<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Server<M, S>, a1: &mut raft_node::View) -> () { <raft_node::Server<M, S>>::renew_view(a0, a1) }
fn keep_1028<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Server<M, S>) -> raft_core::Instant { <raft_node::Server<M, S>>::next_wakeup(a0) }
fn keep_1029<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: raft_core::Instant, a2: &mut (dyn FnMut() -> u128)) -> () { <raft_node::Server<M, S>>::tick(a0, a1, a2) }
fn keep_1030<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: raft_core::NodeId, a2: String) -> () { <raft_node::Server<M, S>>::handle_peer_met(a0, a1, a2) }
fn keep_1031<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: raft_core::Instant, a2: raft_node::PeerIdentity, a3: raft_node::PeerMessage, a4: &mut (dyn FnMut() -> u128)) -> () { <raft_node::Server<M, S>>::handle_peer(a0, a1, a2, a3, a4) }
fn keep_1032<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Server<M, S>) -> bool { <raft_node::Server<M, S>>::seeks_members(a0) }
fn keep_1033<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: String, a2: &raft_net::Welcome) -> () { <raft_node::Server<M, S>>::handle_seed(a0, a1, a2) }
fn keep_1034<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: raft_core::Instant, a2: raft_core::NodeId, a3: raft_net::LinkKind, a4: raft_net::Welcome) -> () { <raft_node::Server<M, S>>::handle_link_up(a0, a1, a2, a3, a4) }
fn keep_1035<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: raft_core::Instant, a2: raft_core::NodeId, a3: raft_net::LinkKind) -> () { <raft_node::Server<M, S>>::handle_link_lost(a0, a1, a2, a3) }
fn keep_1036<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: raft_core::Instant, a2: raft_core::NodeId) -> () { <raft_node::Server<M, S>>::handle_gone(a0, a1, a2) }
fn keep_1037<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: raft_core::NodeId, a2: raft_net::LinkKind) -> () { <raft_node::Server<M, S>>::handle_peer_link_lost(a0, a1, a2) }
fn keep_1038<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: raft_core::Instant, a2: raft_core::NodeId, a3: &raft_node::PeerMessage, a4: raft_net::peer::SendRefused) -> () { <raft_node::Server<M, S>>::handle_unsent(a0, a1, a2, a3, a4) }
fn keep_1039<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: raft_core::Instant, a2: raft_node::DiskDone) -> () { <raft_node::Server<M, S>>::handle_disk(a0, a1, a2) }
fn keep_1040<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: raft_core::Instant, a2: raft_node::SnapshotDone<M>) -> () { <raft_node::Server<M, S>>::handle_snapshot(a0, a1, a2) }
fn keep_1041<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: raft_core::Instant, a2: raft_node::ConnectionId, a3: raft_net::Frame) -> () { <raft_node::Server<M, S>>::handle_frame(a0, a1, a2, a3) }
fn keep_1042<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: raft_node::ConnectionId) -> () { <raft_node::Server<M, S>>::handle_left(a0, a1) }
fn keep_1043<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: raft_node::ConnectionId, a2: usize, a3: usize) -> () { <raft_node::Server<M, S>>::handle_pushed(a0, a1, a2, a3) }
fn keep_1044<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: raft_core::Instant) -> () { <raft_node::Server<M, S>>::stop(a0, a1) }
fn keep_1045<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &raft_node::Server<M, S>) -> bool { <raft_node::Server<M, S>>::is_drained(a0) }
fn keep_1046<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>) -> () { <raft_node::Server<M, S>>::abandon_requests(a0) }
fn keep_1047<M: raft_node::StateMachine, S: raft_node::Service<M>>(a0: &mut raft_node::Server<M, S>, a1: raft_core::Instant) -> raft_node::Orders<M> { <raft_node::Server<M, S>>::flush(a0, a1) }
fn keep_1048<'a, M: raft_node::StateMachine, W>(_replica: &'a mut raft_node::Replica<M, raft_node::Waiter<M, W>>) -> raft_node::Access<'a, M, W> { raft_node::Access { replica: _replica } }
fn keep_1049<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: W, a2: bytes::Bytes, a3: raft_core::Instant) -> () { <raft_node::Access<'_, M, W>>::propose(a0, a1, a2, a3) }
fn keep_1050<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: W, a2: raft_core::Instant) -> () { <raft_node::Access<'_, M, W>>::read(a0, a1, a2) }
fn keep_1051<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: raft_core::Instant) -> Option<raft_core::Term> { <raft_node::Access<'_, M, W>>::use_lease(a0, a1) }
fn keep_1052<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: W, a2: u64, a3: raft_core::Instant) -> () { <raft_node::Access<'_, M, W>>::read_local(a0, a1, a2, a3) }
fn keep_1053<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: raft_core::Instant, a2: W, a3: Option<raft_core::NodeId>, a4: raft_core::Instant) -> () { <raft_node::Access<'_, M, W>>::transfer(a0, a1, a2, a3, a4) }
fn keep_1054<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: raft_core::Instant, a2: W, a3: raft_node::MemberRequest, a4: raft_core::Instant) -> () { <raft_node::Access<'_, M, W>>::change_membership(a0, a1, a2, a3, a4) }
fn keep_1055<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: raft_core::Instant, a2: W, a3: Option<raft_core::LogIndex>) -> () { <raft_node::Access<'_, M, W>>::copy_state(a0, a1, a2, a3) }
fn keep_1056<M: raft_node::StateMachine, W>(a0: &mut raft_node::Access<'_, M, W>, a1: raft_core::Instant, a2: W, a3: raft_node::StatePlace) -> () { <raft_node::Access<'_, M, W>>::go_on_copying(a0, a1, a2, a3) }
fn keep_1057<M: raft_node::StateMachine, W>(a0: &raft_node::Access<'_, M, W>) -> bool { <raft_node::Access<'_, M, W>>::is_removed(a0) }
fn keep_1058<M: raft_node::StateMachine, W>(a0: &raft_node::Access<'_, M, W>) -> bool { <raft_node::Access<'_, M, W>>::is_quarantined(a0) }
fn keep_1059<M: raft_node::StateMachine, W>(a0: &raft_node::Access<'_, M, W>) -> bool { <raft_node::Access<'_, M, W>>::has_leader(a0) }
fn keep_1060<M: raft_node::StateMachine, W>(a0: &raft_node::Access<'_, M, W>, a1: raft_core::Instant) -> Option<raft_core::ClusterTime> { <raft_node::Access<'_, M, W>>::leader_time(a0, a1) }
fn keep_1061<M: raft_node::StateMachine, W>(a0: &raft_node::Access<'_, M, W>) -> raft_node::Members { <raft_node::Access<'_, M, W>>::members(a0) }
fn keep_1062<'this, M: raft_node::StateMachine, W>(a0: &'this raft_node::Access<'_, M, W>) -> &'this M { <raft_node::Access<'_, M, W>>::machine(a0) }
fn keep_1063<M: raft_node::StateMachine, W>(a0: &raft_node::Access<'_, M, W>) -> raft_node::Status { <raft_node::Access<'_, M, W>>::status(a0) }
fn keep_1064<'this, M: raft_node::StateMachine, W>(a0: &'this raft_node::Access<'_, M, W>) -> Option<(raft_core::NodeId, &'this str, )> { <raft_node::Access<'_, M, W>>::leader_address(a0) }
fn keep_1065(_0: u64) -> raft_node::ConnectionId { raft_node::ConnectionId { 0: _0 } }
fn keep_1066() -> raft_node::NoClients { raft_node::NoClients }
fn keep_1067(_frames: Vec<(raft_node::ConnectionId, raft_net::Frame, )>, _closed: Vec<(raft_node::ConnectionId, String, )>) -> raft_node::Replies { raft_node::Replies { frames: _frames, closed: _closed } }
fn keep_1068<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &This) -> bool { <This as raft_node::Service<M>>::serves_clients(a0) }
fn keep_1069<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &mut This, a1: raft_core::Instant, a2: raft_node::ConnectionId, a3: raft_net::Frame, a4: &mut raft_node::Access<'_, M, This::Waiter>, a5: &mut raft_node::Replies) -> () { <This as raft_node::Service<M>>::handle_frame(a0, a1, a2, a3, a4, a5) }
fn keep_1070<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &mut This, a1: raft_core::Instant, a2: This::Waiter, a3: raft_node::Answer, a4: &mut raft_node::Access<'_, M, This::Waiter>, a5: &mut raft_node::Replies) -> () { <This as raft_node::Service<M>>::handle_answer(a0, a1, a2, a3, a4, a5) }
fn keep_1071<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &mut This, a1: raft_node::ConnectionId, a2: &mut raft_node::Replies) -> () { <This as raft_node::Service<M>>::handle_left(a0, a1, a2) }
fn keep_1072<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &mut This, a1: raft_node::ConnectionId, a2: usize, a3: usize) -> () { <This as raft_node::Service<M>>::handle_pushed(a0, a1, a2, a3) }
fn keep_1073<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &mut This, a1: raft_core::Instant, a2: &mut raft_node::Access<'_, M, This::Waiter>, a3: &mut raft_node::Replies) -> bool { <This as raft_node::Service<M>>::turn(a0, a1, a2, a3) }
fn keep_1074<M: raft_node::StateMachine, This: raft_node::Service<M>>(a0: &This) -> Option<raft_core::Instant> { <This as raft_node::Service<M>>::next_wakeup(a0) }
const _: () = { struct Mine<Waiter>(std::marker::PhantomData<fn() -> (Waiter)>); impl<M: raft_node::StateMachine, Waiter: std::fmt::Debug + Send + 'static + 'static> raft_node::Service<M> for Mine<Waiter> { type Waiter = Waiter; fn handle_frame(self: &mut Self, a1: raft_core::Instant, a2: raft_node::ConnectionId, a3: raft_net::Frame, a4: &mut raft_node::Access<'_, M, Self::Waiter>, a5: &mut raft_node::Replies) -> () { panic!() } fn handle_answer(self: &mut Self, a1: raft_core::Instant, a2: Self::Waiter, a3: raft_node::Answer, a4: &mut raft_node::Access<'_, M, Self::Waiter>, a5: &mut raft_node::Replies) -> () { panic!() } } };
const _: () = { struct Mine<Waiter>(std::marker::PhantomData<fn() -> (Waiter)>); impl<M: raft_node::StateMachine, Waiter: std::fmt::Debug + Send + 'static + 'static> raft_node::Service<M> for Mine<Waiter> { type Waiter = Waiter; fn serves_clients(self: &Self) -> bool { panic!() } fn handle_frame(self: &mut Self, a1: raft_core::Instant, a2: raft_node::ConnectionId, a3: raft_net::Frame, a4: &mut raft_node::Access<'_, M, Self::Waiter>, a5: &mut raft_node::Replies) -> () { panic!() } fn handle_answer(self: &mut Self, a1: raft_core::Instant, a2: Self::Waiter, a3: raft_node::Answer, a4: &mut raft_node::Access<'_, M, Self::Waiter>, a5: &mut raft_node::Replies) -> () { panic!() } fn handle_left(self: &mut Self, a1: raft_node::ConnectionId, a2: &mut raft_node::Replies) -> () { panic!() } fn handle_pushed(self: &mut Self, a1: raft_node::ConnectionId, a2: usize, a3: usize) -> () { panic!() } fn turn(self: &mut Self, a1: raft_core::Instant, a2: &mut raft_node::Access<'_, M, Self::Waiter>, a3: &mut raft_node::Replies) -> bool { panic!() } fn next_wakeup(self: &Self) -> Option<raft_core::Instant> { panic!() } } };
fn keep_1077<M, W>(_0: W) -> raft_node::Waiter<M, W> { raft_node::Waiter::Service { 0: _0 } }
fn keep_1078<M, W>(_0: tokio::sync::oneshot::Sender<Result<bytes::Bytes, raft_node::Failure>>) -> raft_node::Waiter<M, W> { raft_node::Waiter::Propose { 0: _0 } }
fn keep_1079<M, W>(_0: Box<(dyn FnOnce(Result<&M, raft_node::Failure>) + Send)>) -> raft_node::Waiter<M, W> { raft_node::Waiter::Read { 0: _0 } }
fn keep_1080<M, W>(_0: tokio::sync::oneshot::Sender<Result<raft_node::Leadership, raft_node::Failure>>) -> raft_node::Waiter<M, W> { raft_node::Waiter::Transfer { 0: _0 } }
fn keep_1081<M, W>(_0: tokio::sync::oneshot::Sender<Result<raft_node::Members, raft_node::Failure>>) -> raft_node::Waiter<M, W> { raft_node::Waiter::Change { 0: _0 } }
fn keep_1082<M, W>(a: raft_node::Waiter<M, W>) { match a { raft_node::Waiter::Service { .. } => (), raft_node::Waiter::Propose { .. } => (), raft_node::Waiter::Read { .. } => (), raft_node::Waiter::Transfer { .. } => (), raft_node::Waiter::Change { .. } => () } }
fn keep_1083(_0: raft_storage::SnapshotError) -> raft_node::RestoreFailure { raft_node::RestoreFailure::File { 0: _0 } }
fn keep_1084(_last: raft_core::LogPosition, _source: raft_node::RestoreError) -> raft_node::RestoreFailure { raft_node::RestoreFailure::Machine { last: _last, source: _source } }
fn keep_1085(a: raft_node::RestoreFailure) { match a { raft_node::RestoreFailure::File { .. } => (), raft_node::RestoreFailure::Machine { .. } => () } }
fn keep_1086<M>(_snapshot: raft_core::Snapshot, _size_bytes: u64) -> raft_node::SnapshotDone<M> { raft_node::SnapshotDone::Taken { snapshot: _snapshot, size_bytes: _size_bytes } }
fn keep_1087<M>(_reason: String) -> raft_node::SnapshotDone<M> { raft_node::SnapshotDone::NotTaken { reason: _reason } }
fn keep_1088<M>(_last: raft_core::LogPosition, _offset: u64) -> raft_node::SnapshotDone<M> { raft_node::SnapshotDone::Stored { last: _last, offset: _offset } }
fn keep_1089<M>(_0: raft_core::Snapshot) -> raft_node::SnapshotDone<M> { raft_node::SnapshotDone::Received { 0: _0 } }
fn keep_1090<M>(_last: raft_core::LogPosition, _reason: String) -> raft_node::SnapshotDone<M> { raft_node::SnapshotDone::NotReceived { last: _last, reason: _reason } }
fn keep_1091<M>(_to: raft_core::NodeId, _message: raft_core::Message) -> raft_node::SnapshotDone<M> { raft_node::SnapshotDone::Read { to: _to, message: _message } }
fn keep_1092<M>(_last: raft_core::LogPosition, _reason: String) -> raft_node::SnapshotDone<M> { raft_node::SnapshotDone::NotRead { last: _last, reason: _reason } }
fn keep_1093<M>(_last: raft_core::LogPosition, _reason: String) -> raft_node::SnapshotDone<M> { raft_node::SnapshotDone::Unsound { last: _last, reason: _reason } }
fn keep_1094<M>(_0: raft_storage::Scrubbed) -> raft_node::SnapshotDone<M> { raft_node::SnapshotDone::Scrubbed { 0: _0 } }
fn keep_1095<M>(_reader: u64, _last: raft_core::LogPosition, _piece: Result<raft_storage::SnapshotPiece, String>) -> raft_node::SnapshotDone<M> { raft_node::SnapshotDone::StateRead { reader: _reader, last: _last, piece: _piece } }
fn keep_1096<M>(_last: raft_core::LogPosition, _machine: Box<M>) -> raft_node::SnapshotDone<M> { raft_node::SnapshotDone::Restored { last: _last, machine: _machine } }
fn keep_1097<M>(a: raft_node::SnapshotDone<M>) { match a { raft_node::SnapshotDone::Written => (), raft_node::SnapshotDone::Taken { .. } => (), raft_node::SnapshotDone::NotTaken { .. } => (), raft_node::SnapshotDone::Stored { .. } => (), raft_node::SnapshotDone::Received { .. } => (), raft_node::SnapshotDone::NotReceived { .. } => (), raft_node::SnapshotDone::Read { .. } => (), raft_node::SnapshotDone::NotRead { .. } => (), raft_node::SnapshotDone::Unsound { .. } => (), raft_node::SnapshotDone::Scrubbed { .. } => (), raft_node::SnapshotDone::StateRead { .. } => (), raft_node::SnapshotDone::Restored { .. } => () } }
fn keep_1098<M>(_0: raft_core::Snapshot) -> raft_node::SnapshotJob<M> { raft_node::SnapshotJob::Begin { 0: _0 } }
fn keep_1099<M>(_0: bytes::Bytes) -> raft_node::SnapshotJob<M> { raft_node::SnapshotJob::Append { 0: _0 } }
fn keep_1100<M>(_last: raft_core::LogPosition, _offset: u64, _data: bytes::Bytes, _done: bool) -> raft_node::SnapshotJob<M> { raft_node::SnapshotJob::Store { last: _last, offset: _offset, data: _data, done: _done } }
fn keep_1101<M>(_to: raft_core::NodeId, _term: raft_core::Term, _last: raft_core::LogPosition, _offset: u64, _max_bytes: usize) -> raft_node::SnapshotJob<M> { raft_node::SnapshotJob::Read { to: _to, term: _term, last: _last, offset: _offset, max_bytes: _max_bytes } }
fn keep_1102<M>(_reader: u64, _last: raft_core::LogPosition, _from: Option<raft_storage::SnapshotPlace>) -> raft_node::SnapshotJob<M> { raft_node::SnapshotJob::ReadState { reader: _reader, last: _last, from: _from } }
fn keep_1103<M>(_last: raft_core::LogPosition) -> raft_node::SnapshotJob<M> { raft_node::SnapshotJob::Restore { last: _last } }
fn keep_1104<M>(_last: raft_core::LogPosition) -> raft_node::SnapshotJob<M> { raft_node::SnapshotJob::Check { last: _last } }
fn keep_1105<M>(_0: std::collections::BTreeSet<raft_core::LogPosition>) -> raft_node::SnapshotJob<M> { raft_node::SnapshotJob::Keep { 0: _0 } }
fn keep_1106<M>(_0: Box<M>) -> raft_node::SnapshotJob<M> { raft_node::SnapshotJob::Discard { 0: _0 } }
fn keep_1107<M>(a: raft_node::SnapshotJob<M>) { match a { raft_node::SnapshotJob::Begin { .. } => (), raft_node::SnapshotJob::Append { .. } => (), raft_node::SnapshotJob::Finish => (), raft_node::SnapshotJob::Store { .. } => (), raft_node::SnapshotJob::Read { .. } => (), raft_node::SnapshotJob::ReadState { .. } => (), raft_node::SnapshotJob::Restore { .. } => (), raft_node::SnapshotJob::Check { .. } => (), raft_node::SnapshotJob::Keep { .. } => (), raft_node::SnapshotJob::Scrub => (), raft_node::SnapshotJob::Discard { .. } => () } }
fn keep_1108<D: raft_storage::Disk>(a0: D, a1: raft_storage::Identity) -> raft_node::SnapshotWorker<D> where D: Clone { <raft_node::SnapshotWorker<D>>::new(a0, a1) }
fn keep_1109<D: raft_storage::Disk, M: raft_node::StateMachine>(a0: &mut raft_node::SnapshotWorker<D>, a1: raft_node::SnapshotJob<M>) -> Result<Option<raft_node::SnapshotDone<M>>, raft_node::RestoreFailure> { <raft_node::SnapshotWorker<D>>::work(a0, a1) }
fn keep_1110<D: raft_storage::Disk>(a0: &mut raft_node::SnapshotWorker<D>, a1: raft_core::LogPosition) -> u64 { <raft_node::SnapshotWorker<D>>::size_bytes(a0, a1) }
fn keep_1111<D: raft_storage::Disk, M: raft_node::StateMachine>(a0: &mut raft_node::SnapshotWorker<D>, a1: raft_core::LogPosition) -> Result<M, raft_node::RestoreFailure> { <raft_node::SnapshotWorker<D>>::restore(a0, a1) }
fn keep_1112<'a, M, W>(a: raft_node::Access<'a, M, W>) -> impl Unpin where M: raft_node::StateMachine { a }
fn keep_1113<'a, M, W>(a: raft_node::Access<'a, M, W>) -> impl Send where W: Send, M: raft_node::StateMachine { a }
fn keep_1114<'a, M: std::fmt::Debug + raft_node::StateMachine, W: std::fmt::Debug>(a: raft_node::Access<'a, M, W>) -> impl std::fmt::Debug { a }
fn keep_1115(a: raft_node::Answer) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1116(a: raft_node::ConnectionId) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::hash::Hash + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1117(a: raft_node::Counters) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1118(a: raft_node::DiskDone) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1119(a: raft_node::DiskJob) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1120(a: raft_node::DiskQueue) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1121(a: raft_node::Failure) -> impl Clone + Copy + Eq + From<raft_node::ForwardRefusal> + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1122(a: raft_node::FormationRecord) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1123<'de>(a: raft_node::FormationRecord) -> impl serde::Deserialize<'de> { a }
fn keep_1124(a: raft_node::FormationState) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1125<'de>(a: raft_node::FormationState) -> impl serde::Deserialize<'de> { a }
fn keep_1126(a: raft_node::ForwardRefusal) -> impl Clone + Copy + Eq + From<raft_node::Failure> + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1127<'de>(a: raft_node::ForwardRefusal) -> impl serde::Deserialize<'de> { a }
fn keep_1128<M, S>(a: raft_node::Handle<M, S>) -> impl Send + Sync + Unpin + std::panic::RefUnwindSafe + std::panic::UnwindSafe where M: raft_node::StateMachine, S: raft_node::Service<M> { a }
fn keep_1129<M: raft_node::StateMachine, S: raft_node::Service<M>>(a: raft_node::Handle<M, S>) -> impl Clone { a }
fn keep_1130<M: std::fmt::Debug + raft_node::StateMachine, S: std::fmt::Debug + raft_node::Service<M>>(a: raft_node::Handle<M, S>) -> impl std::fmt::Debug where S::Waiter: std::fmt::Debug { a }
fn keep_1131(a: raft_node::LeaderChange) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1132(a: raft_node::Leadership) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1133(a: raft_node::Limits) -> impl Clone + Copy + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1134(a: raft_node::MemberRequest) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1135(a: raft_node::MemberStatus) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1136(a: raft_node::Members) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1137(a: raft_node::NoClients) -> impl Clone + Copy + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1138<M: raft_node::StateMachine>(a: raft_node::NoClients) -> impl raft_node::Service<M, Waiter = std::convert::Infallible> { a }
fn keep_1139<M, S>(a: raft_node::Node<M, S>) -> impl Send + Sync + Unpin where M: raft_node::StateMachine, S: raft_node::Service<M> { a }
fn keep_1140<M: std::fmt::Debug + raft_node::StateMachine, S: std::fmt::Debug + raft_node::Service<M>>(a: raft_node::Node<M, S>) -> impl std::fmt::Debug { a }
fn keep_1141(a: raft_node::NodeConfig) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1142(a: raft_node::NodeError) -> impl From<raft_node::RestoreFailure> + From<raft_storage::WriteError> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1143(a: raft_node::NodeEvent) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1144<M>(a: raft_node::Orders<M>) -> impl Default + Unpin { a }
fn keep_1145<M>(a: raft_node::Orders<M>) -> impl Send where M: Send { a }
fn keep_1146<M>(a: raft_node::Orders<M>) -> impl Sync where M: Sync { a }
fn keep_1147<M>(a: raft_node::Orders<M>) -> impl std::panic::RefUnwindSafe where M: std::panic::RefUnwindSafe { a }
fn keep_1148<M>(a: raft_node::Orders<M>) -> impl std::panic::UnwindSafe where M: std::panic::UnwindSafe { a }
fn keep_1149<M: std::fmt::Debug>(a: raft_node::Orders<M>) -> impl std::fmt::Debug { a }
fn keep_1150<M, W>(a: raft_node::Outputs<M, W>) -> impl Default { a }
fn keep_1151<M, W>(a: raft_node::Outputs<M, W>) -> impl Send where W: Send, M: Send { a }
fn keep_1152<M, W>(a: raft_node::Outputs<M, W>) -> impl Sync where W: Sync, M: Sync { a }
fn keep_1153<M, W>(a: raft_node::Outputs<M, W>) -> impl Unpin where W: Unpin { a }
fn keep_1154<M, W>(a: raft_node::Outputs<M, W>) -> impl std::panic::RefUnwindSafe where W: std::panic::RefUnwindSafe, M: std::panic::RefUnwindSafe { a }
fn keep_1155<M, W>(a: raft_node::Outputs<M, W>) -> impl std::panic::UnwindSafe where W: std::panic::UnwindSafe, M: std::panic::UnwindSafe { a }
fn keep_1156<M: std::fmt::Debug, W: std::fmt::Debug>(a: raft_node::Outputs<M, W>) -> impl std::fmt::Debug { a }
fn keep_1157(a: raft_node::PeerIdentity) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1158(a: raft_node::PeerMessage) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1159(a: raft_node::PeerMessageError) -> impl Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1160(a: raft_node::Randomness) -> impl Send + Unpin + std::fmt::Debug { a }
fn keep_1161<D, M, S>(a: raft_node::RecoveredServer<D, M, S>) -> impl Send where D: Send, D::File: Send, D: raft_storage::Disk, M: raft_node::StateMachine, S: raft_node::Service<M> { a }
fn keep_1162<D, M, S>(a: raft_node::RecoveredServer<D, M, S>) -> impl Unpin where D: Unpin, S: Unpin, D::File: Unpin, M: Unpin, M::Snapshot: Unpin, S::Waiter: Unpin, D: raft_storage::Disk, M: raft_node::StateMachine, S: raft_node::Service<M> { a }
fn keep_1163<D: std::fmt::Debug + raft_storage::Disk, M: std::fmt::Debug + raft_node::StateMachine, S: std::fmt::Debug + raft_node::Service<M>>(a: raft_node::RecoveredServer<D, M, S>) -> impl std::fmt::Debug { a }
fn keep_1164<M, W>(a: raft_node::Replica<M, W>) -> impl Sync where M: Sync, M::Snapshot: Sync, W: Sync, M: raft_node::StateMachine { a }
fn keep_1165<M, W>(a: raft_node::Replica<M, W>) -> impl Unpin where M: Unpin, M::Snapshot: Unpin, W: Unpin, M: raft_node::StateMachine { a }
fn keep_1166<M, W>(a: raft_node::Replica<M, W>) -> impl std::panic::RefUnwindSafe where M: std::panic::RefUnwindSafe, M::Snapshot: std::panic::RefUnwindSafe, W: std::panic::RefUnwindSafe, M: raft_node::StateMachine { a }
fn keep_1167<M, W>(a: raft_node::Replica<M, W>) -> impl std::panic::UnwindSafe where M: std::panic::UnwindSafe, W: std::panic::RefUnwindSafe + std::panic::UnwindSafe, M::Snapshot: std::panic::UnwindSafe, M: raft_node::StateMachine { a }
fn keep_1168<M, W>(a: raft_node::Replica<M, W>) -> impl Send where W: Send, M: raft_node::StateMachine { a }
fn keep_1169<M: std::fmt::Debug + raft_node::StateMachine, W: std::fmt::Debug>(a: raft_node::Replica<M, W>) -> impl std::fmt::Debug { a }
fn keep_1170(a: raft_node::ReplicaConfig) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1171(a: raft_node::Replies) -> impl Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1172(a: raft_node::RestoreError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1173(a: raft_node::RestoreFailure) -> impl From<raft_storage::SnapshotError> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1174<M, S>(a: raft_node::Server<M, S>) -> impl Send where M: raft_node::StateMachine, S: raft_node::Service<M> { a }
fn keep_1175<M, S>(a: raft_node::Server<M, S>) -> impl Unpin where S: Unpin, M: Unpin, M::Snapshot: Unpin, S::Waiter: Unpin, M: raft_node::StateMachine, S: raft_node::Service<M> { a }
fn keep_1176<M: std::fmt::Debug + raft_node::StateMachine, S: std::fmt::Debug + raft_node::Service<M>>(a: raft_node::Server<M, S>) -> impl std::fmt::Debug where S::Waiter: std::fmt::Debug { a }
fn keep_1177(a: raft_node::Serves) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1178<M>(a: raft_node::Small<M>) -> impl Send where M: Send { a }
fn keep_1179<M>(a: raft_node::Small<M>) -> impl Sync where M: Sync { a }
fn keep_1180<M>(a: raft_node::Small<M>) -> impl Unpin where M: Unpin { a }
fn keep_1181<M>(a: raft_node::Small<M>) -> impl std::panic::RefUnwindSafe where M: std::panic::RefUnwindSafe { a }
fn keep_1182<M>(a: raft_node::Small<M>) -> impl std::panic::UnwindSafe where M: std::panic::UnwindSafe { a }
fn keep_1183<M: Clone>(a: raft_node::Small<M>) -> impl Clone { a }
fn keep_1184<M: Default>(a: raft_node::Small<M>) -> impl Default { a }
fn keep_1185<M: Eq>(a: raft_node::Small<M>) -> impl Eq { a }
fn keep_1186<M: PartialEq>(a: raft_node::Small<M>) -> impl PartialEq { a }
fn keep_1187<M: raft_node::SmallMachine>(a: raft_node::Small<M>) -> impl raft_node::StateMachine<Snapshot = bytes::Bytes, Reply = bytes::Bytes> { a }
fn keep_1188<M: std::fmt::Debug>(a: raft_node::Small<M>) -> impl std::fmt::Debug { a }
fn keep_1189<M>(a: raft_node::SnapshotDone<M>) -> impl Unpin { a }
fn keep_1190<M>(a: raft_node::SnapshotDone<M>) -> impl Send where M: Send { a }
fn keep_1191<M>(a: raft_node::SnapshotDone<M>) -> impl Sync where M: Sync { a }
fn keep_1192<M>(a: raft_node::SnapshotDone<M>) -> impl std::panic::RefUnwindSafe where M: std::panic::RefUnwindSafe { a }
fn keep_1193<M>(a: raft_node::SnapshotDone<M>) -> impl std::panic::UnwindSafe where M: std::panic::UnwindSafe { a }
fn keep_1194<M: std::fmt::Debug>(a: raft_node::SnapshotDone<M>) -> impl std::fmt::Debug { a }
fn keep_1195<M>(a: raft_node::SnapshotJob<M>) -> impl Unpin { a }
fn keep_1196<M>(a: raft_node::SnapshotJob<M>) -> impl Send where M: Send { a }
fn keep_1197<M>(a: raft_node::SnapshotJob<M>) -> impl Sync where M: Sync { a }
fn keep_1198<M>(a: raft_node::SnapshotJob<M>) -> impl std::panic::RefUnwindSafe where M: std::panic::RefUnwindSafe { a }
fn keep_1199<M>(a: raft_node::SnapshotJob<M>) -> impl std::panic::UnwindSafe where M: std::panic::UnwindSafe { a }
fn keep_1200<M: std::fmt::Debug>(a: raft_node::SnapshotJob<M>) -> impl std::fmt::Debug { a }
fn keep_1201<D>(a: raft_node::SnapshotWorker<D>) -> impl Send where D: Send, D::File: Send, D: raft_storage::Disk { a }
fn keep_1202<D>(a: raft_node::SnapshotWorker<D>) -> impl Sync where D: Sync, D::File: Sync, D: raft_storage::Disk { a }
fn keep_1203<D>(a: raft_node::SnapshotWorker<D>) -> impl Unpin where D: Unpin, D::File: Unpin, D: raft_storage::Disk { a }
fn keep_1204<D>(a: raft_node::SnapshotWorker<D>) -> impl std::panic::RefUnwindSafe where D: std::panic::RefUnwindSafe, D::File: std::panic::RefUnwindSafe, D: raft_storage::Disk { a }
fn keep_1205<D>(a: raft_node::SnapshotWorker<D>) -> impl std::panic::UnwindSafe where D: std::panic::UnwindSafe, D::File: std::panic::UnwindSafe, D: raft_storage::Disk { a }
fn keep_1206<D: raft_storage::Disk>(a: raft_node::SnapshotWorker<D>) -> impl std::fmt::Debug { a }
fn keep_1207(a: raft_node::StartError) -> impl From<raft_core::StartError> + From<raft_node::RestoreFailure> + From<raft_storage::OpenError> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1208(a: raft_node::StateCopy) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1209(a: raft_node::StatePlace) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1210(a: raft_node::Status) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1211(a: raft_node::View) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1212<M, W>(a: raft_node::Waiter<M, W>) -> impl Send where W: Send { a }
fn keep_1213<M, W>(a: raft_node::Waiter<M, W>) -> impl Unpin where W: Unpin { a }
fn keep_1214<M, W: std::fmt::Debug>(a: raft_node::Waiter<M, W>) -> impl std::fmt::Debug { a }

// raft_storage
use raft_storage::mem_disk::MemDisk as _;
use raft_storage::mem_disk::Unsynced as _;
const _: usize = raft_storage::MAX_BATCH_BYTES;
const _: usize = raft_storage::MAX_ENTRY_BYTES;
fn keep_1219<This: raft_storage::Disk>(a0: &mut This, a1: &str) -> std::io::Result<Option<This::File>> { <This as raft_storage::Disk>::open(a0, a1) }
fn keep_1220<This: raft_storage::Disk>(a0: &mut This, a1: &str) -> std::io::Result<This::File> { <This as raft_storage::Disk>::create(a0, a1) }
fn keep_1221<This: raft_storage::Disk>(a0: &mut This, a1: &str, a2: &str) -> std::io::Result<()> { <This as raft_storage::Disk>::rename(a0, a1, a2) }
fn keep_1222<This: raft_storage::Disk>(a0: &mut This, a1: &str) -> std::io::Result<()> { <This as raft_storage::Disk>::remove(a0, a1) }
fn keep_1223<This: raft_storage::Disk>(a0: &This) -> std::io::Result<Vec<String>> { <This as raft_storage::Disk>::list(a0) }
fn keep_1224<This: raft_storage::Disk>(a0: &mut This) -> std::io::Result<()> { <This as raft_storage::Disk>::sync_directory(a0) }
fn keep_1225<This: raft_storage::Disk>(a0: &This, a1: &str) -> String { <This as raft_storage::Disk>::describe(a0, a1) }
const _: () = { struct Mine<File>(std::marker::PhantomData<fn() -> (File)>); impl<File: raft_storage::DiskFile + 'static> raft_storage::Disk for Mine<File> { type File = File; fn open(self: &mut Self, a1: &str) -> std::io::Result<Option<Self::File>> { panic!() } fn create(self: &mut Self, a1: &str) -> std::io::Result<Self::File> { panic!() } fn rename(self: &mut Self, a1: &str, a2: &str) -> std::io::Result<()> { panic!() } fn remove(self: &mut Self, a1: &str) -> std::io::Result<()> { panic!() } fn list(self: &Self) -> std::io::Result<Vec<String>> { panic!() } fn sync_directory(self: &mut Self) -> std::io::Result<()> { panic!() } fn describe(self: &Self, a1: &str) -> String { panic!() } } };
const _: () = { struct Mine<File>(std::marker::PhantomData<fn() -> (File)>); impl<File: raft_storage::DiskFile + 'static> raft_storage::Disk for Mine<File> { type File = File; fn open(self: &mut Self, a1: &str) -> std::io::Result<Option<Self::File>> { panic!() } fn create(self: &mut Self, a1: &str) -> std::io::Result<Self::File> { panic!() } fn rename(self: &mut Self, a1: &str, a2: &str) -> std::io::Result<()> { panic!() } fn remove(self: &mut Self, a1: &str) -> std::io::Result<()> { panic!() } fn list(self: &Self) -> std::io::Result<Vec<String>> { panic!() } fn sync_directory(self: &mut Self) -> std::io::Result<()> { panic!() } fn describe(self: &Self, a1: &str) -> String { panic!() } } };
fn keep_1228<This: raft_storage::DiskFile>(a0: &This, a1: u64, a2: &mut [u8]) -> std::io::Result<()> { <This as raft_storage::DiskFile>::read_at(a0, a1, a2) }
fn keep_1229<This: raft_storage::DiskFile>(a0: &This) -> () { <This as raft_storage::DiskFile>::forget_cached(a0) }
fn keep_1230<This: raft_storage::DiskFile>(a0: &mut This) -> () { <This as raft_storage::DiskFile>::bypass_cache(a0) }
fn keep_1231<This: raft_storage::DiskFile>(a0: &mut This, a1: u64, a2: &[u8]) -> std::io::Result<()> { <This as raft_storage::DiskFile>::write_at(a0, a1, a2) }
fn keep_1232<This: raft_storage::DiskFile>(a0: &This) -> std::io::Result<u64> { <This as raft_storage::DiskFile>::len(a0) }
fn keep_1233<This: raft_storage::DiskFile>(a0: &This) -> std::io::Result<bool> { <This as raft_storage::DiskFile>::is_empty(a0) }
fn keep_1234<This: raft_storage::DiskFile>(a0: &mut This, a1: u64) -> std::io::Result<()> { <This as raft_storage::DiskFile>::reserve(a0, a1) }
fn keep_1235<This: raft_storage::DiskFile>(a0: &mut This) -> std::io::Result<()> { <This as raft_storage::DiskFile>::sync_data(a0) }
const _: () = { struct Mine<>(std::marker::PhantomData<fn() -> ()>); impl<> raft_storage::DiskFile for Mine<> { fn read_at(self: &Self, a1: u64, a2: &mut [u8]) -> std::io::Result<()> { panic!() } fn write_at(self: &mut Self, a1: u64, a2: &[u8]) -> std::io::Result<()> { panic!() } fn len(self: &Self) -> std::io::Result<u64> { panic!() } fn reserve(self: &mut Self, a1: u64) -> std::io::Result<()> { panic!() } fn sync_data(self: &mut Self) -> std::io::Result<()> { panic!() } } };
const _: () = { struct Mine<>(std::marker::PhantomData<fn() -> ()>); impl<> raft_storage::DiskFile for Mine<> { fn read_at(self: &Self, a1: u64, a2: &mut [u8]) -> std::io::Result<()> { panic!() } fn forget_cached(self: &Self) -> () { panic!() } fn bypass_cache(self: &mut Self) -> () { panic!() } fn write_at(self: &mut Self, a1: u64, a2: &[u8]) -> std::io::Result<()> { panic!() } fn len(self: &Self) -> std::io::Result<u64> { panic!() } fn is_empty(self: &Self) -> std::io::Result<bool> { panic!() } fn reserve(self: &mut Self, a1: u64) -> std::io::Result<()> { panic!() } fn sync_data(self: &mut Self) -> std::io::Result<()> { panic!() } } };
fn keep_1238(_path: String, _offset: u64, _what: String) -> raft_storage::Damage { raft_storage::Damage { path: _path, offset: _offset, what: _what } }
fn keep_1239(_path: String, _pid: Option<u32>) -> raft_storage::OpenError { raft_storage::OpenError::Locked { path: _path, pid: _pid } }
fn keep_1240(_path: String, _found: raft_core::NodeId, _cluster: Option<raft_core::ClusterId>, _wanted: raft_core::NodeId) -> raft_storage::OpenError { raft_storage::OpenError::Foreign { path: _path, found: _found, cluster: _cluster, wanted: _wanted } }
fn keep_1241(_path: String, _found: raft_storage::Identity, _expected: raft_storage::Identity) -> raft_storage::OpenError { raft_storage::OpenError::ForeignFile { path: _path, found: _found, expected: _expected } }
fn keep_1242(_path: String, _found: u32, _supported: u32) -> raft_storage::OpenError { raft_storage::OpenError::UnknownVersion { path: _path, found: _found, supported: _supported } }
fn keep_1243(_path: String) -> raft_storage::OpenError { raft_storage::OpenError::NotInitialised { path: _path } }
fn keep_1244(_path: String, _offset: u64, _what: String) -> raft_storage::OpenError { raft_storage::OpenError::Damaged { path: _path, offset: _offset, what: _what } }
fn keep_1245(_path: String, _action: &'static str, _source: std::io::Error) -> raft_storage::OpenError { raft_storage::OpenError::Io { path: _path, action: _action, source: _source } }
fn keep_1246(_0: raft_storage::SnapshotError) -> raft_storage::OpenError { raft_storage::OpenError::Snapshot { 0: _0 } }
fn keep_1247(_0: raft_storage::WriteError) -> raft_storage::OpenError { raft_storage::OpenError::Write { 0: _0 } }
fn keep_1248(a: raft_storage::OpenError) { match a { raft_storage::OpenError::Locked { .. } => (), raft_storage::OpenError::Foreign { .. } => (), raft_storage::OpenError::ForeignFile { .. } => (), raft_storage::OpenError::UnknownVersion { .. } => (), raft_storage::OpenError::NotInitialised { .. } => (), raft_storage::OpenError::Damaged { .. } => (), raft_storage::OpenError::Io { .. } => (), raft_storage::OpenError::Snapshot { .. } => (), raft_storage::OpenError::Write { .. } => (), _ => () } }
fn keep_1249(_path: String, _action: &'static str, _source: std::io::Error) -> raft_storage::WriteError { raft_storage::WriteError::Io { path: _path, action: _action, source: _source } }
fn keep_1250(_path: String, _action: &'static str, _source: std::io::Error) -> raft_storage::WriteError { raft_storage::WriteError::NoSpace { path: _path, action: _action, source: _source } }
fn keep_1251(_position: raft_core::LogPosition, _size_bytes: usize, _limit_bytes: usize) -> raft_storage::WriteError { raft_storage::WriteError::EntryTooLarge { position: _position, size_bytes: _size_bytes, limit_bytes: _limit_bytes } }
fn keep_1252(a: raft_storage::WriteError) { match a { raft_storage::WriteError::Io { .. } => (), raft_storage::WriteError::NoSpace { .. } => (), raft_storage::WriteError::EntryTooLarge { .. } => (), raft_storage::WriteError::Stopped => (), _ => () } }
fn keep_1253(_cluster: raft_core::ClusterId, _configuration: raft_core::Configuration, _formed: bool) -> raft_storage::Formation { raft_storage::Formation { cluster: _cluster, configuration: _configuration, formed: _formed } }
fn keep_1254(a0: (impl Into<std::path::PathBuf>)) -> Result<raft_storage::FsDisk, raft_storage::OpenError> { raft_storage::FsDisk::open(a0) }
fn keep_1255(a0: (impl Into<std::path::PathBuf>)) -> Result<raft_storage::FsDisk, raft_storage::OpenError> { raft_storage::FsDisk::open_read_only(a0) }
fn keep_1256(_node: raft_core::NodeId, _disk: raft_core::DiskId) -> raft_storage::Identity { raft_storage::Identity { node: _node, disk: _disk } }
const _: u64 = raft_storage::MIN_SEGMENT_BYTES;
fn keep_1258() -> raft_storage::MemDisk { raft_storage::MemDisk::new() }
fn keep_1259(a0: &raft_storage::MemDisk, a1: (impl FnMut(&raft_storage::Unsynced, usize) -> usize)) -> () { raft_storage::MemDisk::crash(a0, a1) }
fn keep_1260(a0: &raft_storage::MemDisk, a1: u64) -> () { raft_storage::MemDisk::fail_after(a0, a1) }
fn keep_1261(a0: &raft_storage::MemDisk) -> bool { raft_storage::MemDisk::heal(a0) }
fn keep_1262(a0: &raft_storage::MemDisk, a1: Option<u64>) -> () { raft_storage::MemDisk::set_capacity(a0, a1) }
fn keep_1263(a0: &raft_storage::MemDisk) -> u64 { raft_storage::MemDisk::used_bytes(a0) }
fn keep_1264(a0: &raft_storage::MemDisk) -> u64 { raft_storage::MemDisk::calls(a0) }
fn keep_1265(a0: &raft_storage::MemDisk) -> u64 { raft_storage::MemDisk::syncs(a0) }
fn keep_1266(a0: &raft_storage::MemDisk, a1: &str) -> Option<Vec<u8>> { raft_storage::MemDisk::contents(a0, a1) }
fn keep_1267(a0: &raft_storage::MemDisk, a1: &str, a2: Vec<u8>) -> () { raft_storage::MemDisk::set_contents(a0, a1, a2) }
fn keep_1268(a0: &raft_storage::MemDisk, a1: &str, a2: u64) -> () { raft_storage::MemDisk::refuse(a0, a1, a2) }
fn keep_1269(a0: &raft_storage::MemDisk, a1: &str, a2: Option<u64>) -> () { raft_storage::MemDisk::lose_writes(a0, a1, a2) }
fn keep_1270(a0: &raft_storage::MemDisk, a1: &str, a2: usize, a3: u8) -> () { raft_storage::MemDisk::rot(a0, a1, a2, a3) }
fn keep_1271(a0: &raft_storage::MemDisk, a1: &str) -> () { raft_storage::MemDisk::lose(a0, a1) }
fn keep_1272(a0: &raft_storage::MemDisk) -> raft_storage::MemDisk { raft_storage::MemDisk::copy(a0) }
fn keep_1273(a0: &raft_storage::MemDisk) -> raft_storage::MemDisk { raft_storage::MemDisk::copy_after_crash(a0) }
fn keep_1274(_file: String, _sector: u64) -> raft_storage::Unsynced { raft_storage::Unsynced::Sector { file: _file, sector: _sector } }
fn keep_1275(_file: String) -> raft_storage::Unsynced { raft_storage::Unsynced::Size { file: _file } }
fn keep_1276(_name: String) -> raft_storage::Unsynced { raft_storage::Unsynced::Name { name: _name } }
fn keep_1277(a: raft_storage::Unsynced) { match a { raft_storage::Unsynced::Sector { .. } => (), raft_storage::Unsynced::Size { .. } => (), raft_storage::Unsynced::Name { .. } => () } }
fn keep_1278(_identity: raft_storage::Identity, _formation: Option<raft_storage::Formation>, _hard_state: raft_core::HardState, _incarnation: raft_core::Incarnation, _snapshot: Option<raft_core::Snapshot>, _base: raft_core::LogPosition, _entries: Vec<raft_core::Entry>, _torn: Option<raft_storage::TornTail>) -> raft_storage::Contents { raft_storage::Contents { identity: _identity, formation: _formation, hard_state: _hard_state, incarnation: _incarnation, snapshot: _snapshot, base: _base, entries: _entries, torn: _torn } }
fn keep_1279<D: raft_storage::Disk>(a0: D) -> Result<raft_storage::Contents, raft_storage::OpenError> { raft_storage::read_log(a0) }
fn keep_1280(_path: String, _offset: u64, _size_bytes: u64) -> raft_storage::TornTail { raft_storage::TornTail { path: _path, offset: _offset, size_bytes: _size_bytes } }
fn keep_1281(_after: Option<raft_core::LogIndex>, _entries: Vec<raft_core::Entry>) -> raft_storage::Stretch { raft_storage::Stretch { after: _after, entries: _entries } }
fn keep_1282(_bytes: u64) -> raft_storage::Scrubbed { raft_storage::Scrubbed::Sound { bytes: _bytes } }
fn keep_1283(_0: raft_storage::Damage) -> raft_storage::Scrubbed { raft_storage::Scrubbed::Log { 0: _0 } }
fn keep_1284(_0: raft_storage::Damage) -> raft_storage::Scrubbed { raft_storage::Scrubbed::Snapshot { 0: _0 } }
fn keep_1285(a: raft_storage::Scrubbed) { match a { raft_storage::Scrubbed::Sound { .. } => (), raft_storage::Scrubbed::Round => (), raft_storage::Scrubbed::Log { .. } => (), raft_storage::Scrubbed::Snapshot { .. } => () } }
const fn keep_1286<D: raft_storage::Disk>(a0: D, a1: raft_storage::Identity) -> raft_storage::Scrubber<D> { <raft_storage::Scrubber<D>>::new(a0, a1) }
fn keep_1287<D: raft_storage::Disk>(a0: &mut raft_storage::Scrubber<D>, a1: u64) -> Result<raft_storage::Scrubbed, raft_storage::OpenError> { <raft_storage::Scrubber<D>>::step(a0, a1) }
const _: usize = raft_storage::MAX_SNAPSHOT_CHUNK_BYTES;
fn keep_1289(_path: String, _action: &'static str, _source: std::io::Error) -> raft_storage::SnapshotError { raft_storage::SnapshotError::Io { path: _path, action: _action, source: _source } }
fn keep_1290(_path: String, _offset: u64, _what: String) -> raft_storage::SnapshotError { raft_storage::SnapshotError::Damaged { path: _path, offset: _offset, what: _what } }
fn keep_1291(_path: String, _found: u32, _supported: u32) -> raft_storage::SnapshotError { raft_storage::SnapshotError::UnknownVersion { path: _path, found: _found, supported: _supported } }
fn keep_1292(_path: String, _found: raft_storage::Identity, _expected: raft_storage::Identity) -> raft_storage::SnapshotError { raft_storage::SnapshotError::ForeignFile { path: _path, found: _found, expected: _expected } }
fn keep_1293(_path: String, _last: raft_core::LogPosition) -> raft_storage::SnapshotError { raft_storage::SnapshotError::Unknown { path: _path, last: _last } }
fn keep_1294(_last: raft_core::LogPosition, _offset: u64, _wanted: u64) -> raft_storage::SnapshotError { raft_storage::SnapshotError::OutOfOrder { last: _last, offset: _offset, wanted: _wanted } }
fn keep_1295(_last: raft_core::LogPosition, _limit_bytes: u64) -> raft_storage::SnapshotError { raft_storage::SnapshotError::TooLarge { last: _last, limit_bytes: _limit_bytes } }
fn keep_1296(a: raft_storage::SnapshotError) { match a { raft_storage::SnapshotError::Io { .. } => (), raft_storage::SnapshotError::Damaged { .. } => (), raft_storage::SnapshotError::UnknownVersion { .. } => (), raft_storage::SnapshotError::ForeignFile { .. } => (), raft_storage::SnapshotError::Unknown { .. } => (), raft_storage::SnapshotError::OutOfOrder { .. } => (), raft_storage::SnapshotError::TooLarge { .. } => (), _ => () } }
fn keep_1297(_data: bytes::Bytes, _next: Option<raft_storage::SnapshotPlace>, _file_bytes: u64) -> raft_storage::SnapshotPiece { raft_storage::SnapshotPiece { data: _data, next: _next, file_bytes: _file_bytes } }
fn keep_1298(_offset: u64, _checksum: u32, _chunks: u64, _data_bytes: u64) -> raft_storage::SnapshotPlace { raft_storage::SnapshotPlace { offset: _offset, checksum: _checksum, chunks: _chunks, data_bytes: _data_bytes } }
const fn keep_1299<F: raft_storage::DiskFile>(a0: &raft_storage::SnapshotReader<F>) -> u64 { <raft_storage::SnapshotReader<F>>::file_bytes(a0) }
fn keep_1300<F: raft_storage::DiskFile>(a0: &raft_storage::SnapshotReader<F>) -> () { <raft_storage::SnapshotReader<F>>::forget_cached(a0) }
const fn keep_1301<'this, F: raft_storage::DiskFile>(a0: &'this raft_storage::SnapshotReader<F>) -> &'this raft_core::Snapshot { <raft_storage::SnapshotReader<F>>::snapshot(a0) }
fn keep_1302<F: raft_storage::DiskFile>(a0: &raft_storage::SnapshotReader<F>, a1: (impl Into<String>)) -> raft_storage::SnapshotError { <raft_storage::SnapshotReader<F>>::damaged(a0, a1) }
fn keep_1303<F: raft_storage::DiskFile, T>(a0: &mut raft_storage::SnapshotReader<F>, a1: (impl FnOnce(&mut (dyn Iterator<Item = bytes::Bytes>)) -> T)) -> Result<T, raft_storage::SnapshotError> { <raft_storage::SnapshotReader<F>>::with_chunks(a0, a1) }
fn keep_1304<F: raft_storage::DiskFile>(a0: &mut raft_storage::SnapshotReader<F>) -> Result<Option<bytes::Bytes>, raft_storage::SnapshotError> { <raft_storage::SnapshotReader<F>>::next_chunk(a0) }
fn keep_1305<F: raft_storage::DiskFile>(a0: &mut raft_storage::SnapshotWriter<F>, a1: &[u8]) -> Result<(), raft_storage::SnapshotError> { <raft_storage::SnapshotWriter<F>>::append(a0, a1) }
const fn keep_1306<D: raft_storage::Disk>(a0: D, a1: raft_storage::Identity) -> raft_storage::Snapshots<D> { <raft_storage::Snapshots<D>>::new(a0, a1) }
fn keep_1307<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: &raft_core::Snapshot) -> Result<raft_storage::SnapshotWriter<D::File>, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::begin(a0, a1) }
fn keep_1308<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_storage::SnapshotWriter<D::File>) -> Result<u64, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::finish(a0, a1) }
fn keep_1309<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_storage::SnapshotWriter<D::File>) -> () { <raft_storage::Snapshots<D>>::abandon(a0, a1) }
fn keep_1310<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_core::LogPosition, a2: u64, a3: &[u8], a4: u64) -> Result<u64, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::receive(a0, a1, a2, a3, a4) }
fn keep_1311<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_core::LogPosition, a2: (impl FnOnce(&mut (dyn Iterator<Item = bytes::Bytes>)) -> Result<(), String>)) -> Result<raft_core::Snapshot, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::finish_received(a0, a1, a2) }
fn keep_1312<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_core::LogPosition, a2: u64, a3: usize) -> Result<(bytes::Bytes, bool, ), raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::read_body(a0, a1, a2, a3) }
fn keep_1313<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_core::LogPosition) -> Result<raft_storage::SnapshotReader<D::File>, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::open_data(a0, a1) }
fn keep_1314<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_core::LogPosition) -> Result<raft_storage::SnapshotReader<D::File>, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::open_set_aside(a0, a1) }
fn keep_1315<D: raft_storage::Disk>(a0: &raft_storage::Snapshots<D>) -> Result<Vec<raft_core::LogPosition>, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::set_aside(a0) }
fn keep_1316<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: raft_core::LogPosition, a2: Option<raft_storage::SnapshotPlace>, a3: usize) -> Result<raft_storage::SnapshotPiece, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::read_data(a0, a1, a2, a3) }
fn keep_1317<D: raft_storage::Disk>(a0: &raft_storage::Snapshots<D>) -> Result<Vec<raft_core::LogPosition>, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::all(a0) }
fn keep_1318<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>) -> Result<Option<raft_core::Snapshot>, raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::newest(a0) }
fn keep_1319<D: raft_storage::Disk>(a0: &mut raft_storage::Snapshots<D>, a1: &[raft_core::LogPosition]) -> Result<(), raft_storage::SnapshotError> { <raft_storage::Snapshots<D>>::remove_all_but(a0, a1) }
fn keep_1320(_node: raft_core::NodeId, _segment_size_bytes: u64, _random: raft_storage::RandomSource) -> raft_storage::Options { raft_storage::Options { node: _node, segment_size_bytes: _segment_size_bytes, random: _random } }
fn keep_1321(a0: raft_core::NodeId) -> raft_storage::Options { raft_storage::Options::new(a0) }
fn keep_1322(a: Box<raft_storage::RandomSource>) -> Box<Box<(dyn FnMut() -> u128 + Send)>> { a }
fn keep_1323(_hard_state: raft_core::HardState, _snapshot: Option<raft_core::Snapshot>, _base: raft_core::LogPosition, _entries: Vec<raft_core::Entry>, _incarnation: raft_core::Incarnation, _torn: Option<raft_storage::TornTail>, _damage: Option<raft_storage::Damage>, _remains: Vec<Vec<raft_core::Entry>>) -> raft_storage::Recovered { raft_storage::Recovered { hard_state: _hard_state, snapshot: _snapshot, base: _base, entries: _entries, incarnation: _incarnation, torn: _torn, damage: _damage, remains: _remains } }
fn keep_1324<D: raft_storage::Disk>(a0: D, a1: raft_storage::Options) -> Result<(raft_storage::Storage<D>, raft_storage::Recovered, ), raft_storage::OpenError> { <raft_storage::Storage<D>>::open(a0, a1) }
const fn keep_1325<D: raft_storage::Disk>(a0: &raft_storage::Storage<D>) -> raft_storage::Identity { <raft_storage::Storage<D>>::identity(a0) }
const fn keep_1326<D: raft_storage::Disk>(a0: &raft_storage::Storage<D>) -> raft_core::Incarnation { <raft_storage::Storage<D>>::incarnation(a0) }
const fn keep_1327<'this, D: raft_storage::Disk>(a0: &'this raft_storage::Storage<D>) -> Option<&'this raft_storage::Formation> { <raft_storage::Storage<D>>::formation(a0) }
const fn keep_1328<D: raft_storage::Disk>(a0: &raft_storage::Storage<D>) -> bool { <raft_storage::Storage<D>>::has_space(a0) }
fn keep_1329<D: raft_storage::Disk>(a0: &mut raft_storage::Storage<D>) -> Result<bool, raft_storage::WriteError> { <raft_storage::Storage<D>>::regain_space(a0) }
fn keep_1330<D: raft_storage::Disk>(a0: &mut raft_storage::Storage<D>, a1: raft_storage::Formation) -> Result<(), raft_storage::WriteError> { <raft_storage::Storage<D>>::write_formation(a0, a1) }
fn keep_1331<D: raft_storage::Disk>(a0: &mut raft_storage::Storage<D>, a1: &[raft_core::Write]) -> Result<(), raft_storage::WriteError> { <raft_storage::Storage<D>>::append(a0, a1) }
fn keep_1332<D: raft_storage::Disk>(a0: &mut raft_storage::Storage<D>, a1: raft_core::LogPosition, a2: &[raft_core::Entry]) -> Result<(), raft_storage::WriteError> { <raft_storage::Storage<D>>::rewrite_log(a0, a1, a2) }
fn keep_1333<D: raft_storage::Disk>(a0: &mut raft_storage::Storage<D>) -> Result<(), raft_storage::WriteError> { <raft_storage::Storage<D>>::check_small_files(a0) }
fn keep_1334<D: raft_storage::Disk>(a0: &mut raft_storage::Storage<D>, a1: raft_core::LogIndex) -> Result<(), raft_storage::WriteError> { <raft_storage::Storage<D>>::compact(a0, a1) }
fn keep_1335<D: raft_storage::Disk>(a0: &mut raft_storage::Storage<D>) -> Result<(), raft_storage::WriteError> { <raft_storage::Storage<D>>::mark_idle(a0) }
fn keep_1336<D: raft_storage::Disk>(a0: D, a1: raft_storage::Options, a2: raft_core::LogPosition) -> Result<(), raft_storage::OpenError> { raft_storage::give_up_snapshot(a0, a1, a2) }
fn keep_1337<D: raft_storage::Disk>(a0: D) -> Result<bool, raft_storage::OpenError> { raft_storage::is_formed(a0) }
fn keep_1338(_identity: raft_storage::Identity, _formation: Option<raft_storage::Formation>, _hard_state: Option<raft_core::HardState>, _is_whole: bool, _snapshots: Vec<raft_core::LogPosition>, _set_aside: Vec<raft_core::LogPosition>, _stretches: Vec<raft_storage::Stretch>, _may_end: Option<raft_core::LogPosition>) -> raft_storage::Survey { raft_storage::Survey { identity: _identity, formation: _formation, hard_state: _hard_state, is_whole: _is_whole, snapshots: _snapshots, set_aside: _set_aside, stretches: _stretches, may_end: _may_end } }
fn keep_1339<D: raft_storage::Disk>(a0: D) -> Result<raft_storage::Survey, raft_storage::OpenError> { raft_storage::survey(a0) }
fn keep_1340(_identity: raft_storage::Identity, _formation: Option<raft_storage::Formation>, _hard_state: Option<raft_core::HardState>, _incarnation: raft_core::Incarnation, _log: raft_storage::VerifiedLog, _snapshots: Vec<raft_core::LogPosition>, _set_aside: usize, _damage: Vec<raft_storage::Damage>) -> raft_storage::Verified { raft_storage::Verified { identity: _identity, formation: _formation, hard_state: _hard_state, incarnation: _incarnation, log: _log, snapshots: _snapshots, set_aside: _set_aside, damage: _damage } }
fn keep_1341(_segments: usize, _size_bytes: u64, _entries: usize, _last: raft_core::LogPosition, _torn: Option<raft_storage::TornTail>) -> raft_storage::VerifiedLog { raft_storage::VerifiedLog { segments: _segments, size_bytes: _size_bytes, entries: _entries, last: _last, torn: _torn } }
fn keep_1342<D: raft_storage::Disk>(a0: D, a1: &mut (dyn FnMut(&str))) -> Result<raft_storage::Verified, raft_storage::OpenError> { raft_storage::verify(a0, a1) }
fn keep_1343<D: raft_storage::Disk>(a: &mut D) -> impl raft_storage::Disk<File = D::File> { a }
fn keep_1344(a: raft_storage::Contents) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1345(a: raft_storage::Damage) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1346(a: raft_storage::Formation) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1347(a: raft_storage::FsDisk) -> impl Clone + Send + Sync + Unpin + raft_storage::Disk<File = raft_storage::FsFile> + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1348(a: raft_storage::FsFile) -> impl Send + Sync + Unpin + raft_storage::DiskFile + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1349(a: raft_storage::Identity) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1350(a: raft_storage::MemDisk) -> impl Clone + Default + Send + Sync + Unpin + raft_storage::Disk<File = raft_storage::mem_disk::MemFile> + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1351(a: raft_storage::OpenError) -> impl From<raft_storage::SnapshotError> + From<raft_storage::WriteError> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1352(a: raft_storage::Options) -> impl Send + Unpin + std::fmt::Debug { a }
fn keep_1353(a: raft_storage::Recovered) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1354(a: raft_storage::Scrubbed) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1355<D>(a: raft_storage::Scrubber<D>) -> impl Send where D: Send, D::File: Send, D: raft_storage::Disk { a }
fn keep_1356<D>(a: raft_storage::Scrubber<D>) -> impl Sync where D: Sync, D::File: Sync, D: raft_storage::Disk { a }
fn keep_1357<D>(a: raft_storage::Scrubber<D>) -> impl Unpin where D: Unpin, D: raft_storage::Disk { a }
fn keep_1358<D>(a: raft_storage::Scrubber<D>) -> impl std::panic::RefUnwindSafe where D: std::panic::RefUnwindSafe, D::File: std::panic::RefUnwindSafe, D: raft_storage::Disk { a }
fn keep_1359<D>(a: raft_storage::Scrubber<D>) -> impl std::panic::UnwindSafe where D: std::panic::UnwindSafe, D::File: std::panic::UnwindSafe, D: raft_storage::Disk { a }
fn keep_1360<D: std::fmt::Debug + raft_storage::Disk>(a: raft_storage::Scrubber<D>) -> impl std::fmt::Debug where D::File: std::fmt::Debug { a }
fn keep_1361(a: raft_storage::SnapshotError) -> impl Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1362(a: raft_storage::SnapshotPiece) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1363(a: raft_storage::SnapshotPlace) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1364<F>(a: raft_storage::SnapshotReader<F>) -> impl Send where F: Send { a }
fn keep_1365<F>(a: raft_storage::SnapshotReader<F>) -> impl Sync where F: Sync { a }
fn keep_1366<F>(a: raft_storage::SnapshotReader<F>) -> impl Unpin where F: Unpin { a }
fn keep_1367<F>(a: raft_storage::SnapshotReader<F>) -> impl std::panic::RefUnwindSafe where F: std::panic::RefUnwindSafe { a }
fn keep_1368<F>(a: raft_storage::SnapshotReader<F>) -> impl std::panic::UnwindSafe where F: std::panic::UnwindSafe { a }
fn keep_1369<F: std::fmt::Debug>(a: raft_storage::SnapshotReader<F>) -> impl std::fmt::Debug { a }
fn keep_1370<F>(a: raft_storage::SnapshotWriter<F>) -> impl Send where F: Send { a }
fn keep_1371<F>(a: raft_storage::SnapshotWriter<F>) -> impl Sync where F: Sync { a }
fn keep_1372<F>(a: raft_storage::SnapshotWriter<F>) -> impl Unpin where F: Unpin { a }
fn keep_1373<F>(a: raft_storage::SnapshotWriter<F>) -> impl std::panic::RefUnwindSafe where F: std::panic::RefUnwindSafe { a }
fn keep_1374<F>(a: raft_storage::SnapshotWriter<F>) -> impl std::panic::UnwindSafe where F: std::panic::UnwindSafe { a }
fn keep_1375<F: std::fmt::Debug>(a: raft_storage::SnapshotWriter<F>) -> impl std::fmt::Debug { a }
fn keep_1376<D>(a: raft_storage::Snapshots<D>) -> impl Send where D: Send, D::File: Send, D: raft_storage::Disk { a }
fn keep_1377<D>(a: raft_storage::Snapshots<D>) -> impl Sync where D: Sync, D::File: Sync, D: raft_storage::Disk { a }
fn keep_1378<D>(a: raft_storage::Snapshots<D>) -> impl Unpin where D: Unpin, D::File: Unpin, D: raft_storage::Disk { a }
fn keep_1379<D>(a: raft_storage::Snapshots<D>) -> impl std::panic::RefUnwindSafe where D: std::panic::RefUnwindSafe, D::File: std::panic::RefUnwindSafe, D: raft_storage::Disk { a }
fn keep_1380<D>(a: raft_storage::Snapshots<D>) -> impl std::panic::UnwindSafe where D: std::panic::UnwindSafe, D::File: std::panic::UnwindSafe, D: raft_storage::Disk { a }
fn keep_1381<D: std::fmt::Debug + raft_storage::Disk>(a: raft_storage::Snapshots<D>) -> impl std::fmt::Debug where D::File: std::fmt::Debug { a }
fn keep_1382<D>(a: raft_storage::Storage<D>) -> impl Send where D: Send, D::File: Send, D: raft_storage::Disk { a }
fn keep_1383<D>(a: raft_storage::Storage<D>) -> impl Unpin where D: Unpin, D::File: Unpin, D: raft_storage::Disk { a }
fn keep_1384<D: raft_storage::Disk>(a: raft_storage::Storage<D>) -> impl std::fmt::Debug { a }
fn keep_1385(a: raft_storage::Stretch) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1386(a: raft_storage::Survey) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1387(a: raft_storage::TornTail) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1388(a: raft_storage::Unsynced) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1389(a: raft_storage::Verified) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1390(a: raft_storage::VerifiedLog) -> impl Clone + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1391(a: raft_storage::WriteError) -> impl Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1392(a: raft_storage::mem_disk::MemFile) -> impl Send + Sync + Unpin + raft_storage::DiskFile + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// raftctl
fn keep_1393(_key: Vec<u8>, _found: Option<raftctl::answer::Value>, _revision: u64, _raw: bool) -> raftctl::answer::Answer { raftctl::answer::Answer::Get { key: _key, found: _found, revision: _revision, raw: _raw } }
fn keep_1394(_set: bool, _revision: u64) -> raftctl::answer::Answer { raftctl::answer::Answer::Set { set: _set, revision: _revision } }
fn keep_1395(_deleted: u64, _revision: u64) -> raftctl::answer::Answer { raftctl::answer::Answer::Deleted { deleted: _deleted, revision: _revision } }
fn keep_1396(_swapped: bool, _revision: u64) -> raftctl::answer::Answer { raftctl::answer::Answer::Swapped { swapped: _swapped, revision: _revision } }
fn keep_1397(_value: i64, _revision: u64) -> raftctl::answer::Answer { raftctl::answer::Answer::Incremented { value: _value, revision: _revision } }
fn keep_1398(_0: raftctl::answer::Page) -> raftctl::answer::Answer { raftctl::answer::Answer::Scanned { 0: _0 } }
fn keep_1399(_succeeded: bool, _results: Vec<raftctl::answer::Step>, _revision: u64) -> raftctl::answer::Answer { raftctl::answer::Answer::Transacted { succeeded: _succeeded, results: _results, revision: _revision } }
fn keep_1400(_revision: u64) -> raftctl::answer::Answer { raftctl::answer::Answer::Watching { revision: _revision } }
fn keep_1401(_0: raftctl::answer::Event) -> raftctl::answer::Answer { raftctl::answer::Answer::Event { 0: _0 } }
fn keep_1402(_id: kv_store::LeaseId, _ttl_ms: u64, _revision: u64) -> raftctl::answer::Answer { raftctl::answer::Answer::Leased { id: _id, ttl_ms: _ttl_ms, revision: _revision } }
fn keep_1403(_id: kv_store::LeaseId, _deleted: u64, _revision: u64) -> raftctl::answer::Answer { raftctl::answer::Answer::Revoked { id: _id, deleted: _deleted, revision: _revision } }
fn keep_1404(_leases: Vec<kv_store::LeaseInfo>, _revision: u64) -> raftctl::answer::Answer { raftctl::answer::Answer::Leases { leases: _leases, revision: _revision } }
fn keep_1405(_0: raftctl::answer::Status) -> raftctl::answer::Answer { raftctl::answer::Answer::Status { 0: _0 } }
fn keep_1406(_leader: u64, _term: u64) -> raftctl::answer::Answer { raftctl::answer::Answer::Leader { leader: _leader, term: _term } }
fn keep_1407(_0: kv_store::api::Members) -> raftctl::answer::Answer { raftctl::answer::Answer::Members { 0: _0 } }
fn keep_1408(_0: raftctl::answer::Hashes) -> raftctl::answer::Answer { raftctl::answer::Answer::Hashes { 0: _0 } }
fn keep_1409(_file: String, _revision: u64, _bytes: u64) -> raftctl::answer::Answer { raftctl::answer::Answer::BackedUp { file: _file, revision: _revision, bytes: _bytes } }
fn keep_1410(_0: raftctl::answer::Measured) -> raftctl::answer::Answer { raftctl::answer::Answer::Bench { 0: _0 } }
fn keep_1411(_0: String) -> raftctl::answer::Answer { raftctl::answer::Answer::Help { 0: _0 } }
fn keep_1412(a: raftctl::answer::Answer) { match a { raftctl::answer::Answer::Get { .. } => (), raftctl::answer::Answer::Set { .. } => (), raftctl::answer::Answer::Deleted { .. } => (), raftctl::answer::Answer::Swapped { .. } => (), raftctl::answer::Answer::Incremented { .. } => (), raftctl::answer::Answer::Scanned { .. } => (), raftctl::answer::Answer::Transacted { .. } => (), raftctl::answer::Answer::Watching { .. } => (), raftctl::answer::Answer::Event { .. } => (), raftctl::answer::Answer::Told => (), raftctl::answer::Answer::Leased { .. } => (), raftctl::answer::Answer::Revoked { .. } => (), raftctl::answer::Answer::Leases { .. } => (), raftctl::answer::Answer::Status { .. } => (), raftctl::answer::Answer::Leader { .. } => (), raftctl::answer::Answer::Members { .. } => (), raftctl::answer::Answer::Hashes { .. } => (), raftctl::answer::Answer::BackedUp { .. } => (), raftctl::answer::Answer::Bench { .. } => (), raftctl::answer::Answer::Help { .. } => () } }
const fn keep_1413(a0: &raftctl::answer::Answer) -> raftctl::failure::Exit { raftctl::answer::Answer::exit(a0) }
fn keep_1414(_value: Vec<u8>, _create_revision: u64, _mod_revision: u64, _version: u64) -> raftctl::answer::Value { raftctl::answer::Value { value: _value, create_revision: _create_revision, mod_revision: _mod_revision, version: _version } }
fn keep_1415(_key: Vec<u8>, _found: Option<raftctl::answer::Value>) -> raftctl::answer::Step { raftctl::answer::Step::Get { key: _key, found: _found } }
fn keep_1416(_deleted: u64, _more: bool) -> raftctl::answer::Step { raftctl::answer::Step::Deleted { deleted: _deleted, more: _more } }
fn keep_1417(_items: Vec<raftctl::answer::Entry>, _next: Option<Vec<u8>>) -> raftctl::answer::Step { raftctl::answer::Step::Scanned { items: _items, next: _next } }
fn keep_1418(a: raftctl::answer::Step) { match a { raftctl::answer::Step::Get { .. } => (), raftctl::answer::Step::Set => (), raftctl::answer::Step::Deleted { .. } => (), raftctl::answer::Step::Scanned { .. } => () } }
fn keep_1419(_key: Vec<u8>, _value: Option<Vec<u8>>, _previous: Option<Vec<u8>>, _revision: u64, _last: bool) -> raftctl::answer::Event { raftctl::answer::Event { key: _key, value: _value, previous: _previous, revision: _revision, last: _last } }
fn keep_1420(_items: Vec<raftctl::answer::Entry>, _next: Option<Vec<u8>>, _revision: u64) -> raftctl::answer::Page { raftctl::answer::Page { items: _items, next: _next, revision: _revision } }
fn keep_1421(_key: Vec<u8>, _value: Option<Vec<u8>>, _mod_revision: u64) -> raftctl::answer::Entry { raftctl::answer::Entry { key: _key, value: _value, mod_revision: _mod_revision } }
fn keep_1422(_cluster: Option<String>, _leader: Option<u64>, _term: u64, _last_change: Option<(u64, String, )>, _nodes: Vec<raftctl::answer::Node>) -> raftctl::answer::Status { raftctl::answer::Status { cluster: _cluster, leader: _leader, term: _term, last_change: _last_change, nodes: _nodes } }
fn keep_1423(_id: u64, _address: Option<String>, _state: Option<raftctl::answer::NodeState>) -> raftctl::answer::Node { raftctl::answer::Node { id: _id, address: _address, state: _state } }
fn keep_1424(_role: String, _term: u64, _commit_index: u64, _applied_index: u64, _revision: u64) -> raftctl::answer::NodeState { raftctl::answer::NodeState { role: _role, term: _term, commit_index: _commit_index, applied_index: _applied_index, revision: _revision } }
fn keep_1425(_revision: u64, _hashes: Vec<(u64, Option<String>, )>, _equal: bool) -> raftctl::answer::Hashes { raftctl::answer::Hashes { revision: _revision, hashes: _hashes, equal: _equal } }
fn keep_1426(_ops_per_s: f64, _p50_us: u64, _p90_us: u64, _p99_us: u64, _p999_us: u64, _max_us: u64, _errors: u64, _first_error: Option<String>) -> raftctl::answer::Measured { raftctl::answer::Measured { ops_per_s: _ops_per_s, p50_us: _p50_us, p90_us: _p90_us, p99_us: _p99_us, p999_us: _p999_us, max_us: _max_us, errors: _errors, first_error: _first_error } }
fn keep_1427(a0: &Result<raftctl::answer::Answer, raftctl::failure::Failure>) -> String { raftctl::answer::json_line(a0) }
fn keep_1428(_clients: usize, _connections: usize, _operations: u64, _key_bytes: usize, _value_bytes: usize, _mix: raftctl::bench::Mix) -> raftctl::bench::Plan { raftctl::bench::Plan { clients: _clients, connections: _connections, operations: _operations, key_bytes: _key_bytes, value_bytes: _value_bytes, mix: _mix } }
fn keep_1429(a0: &raftctl::bench::Plan, a1: &kv_client::ClientConfig, a2: kv_store::api::Consistency) -> impl Future<Output = Result<raftctl::answer::Measured, kv_client::Error>> + Send { raftctl::bench::run(a0, a1, a2) }
fn keep_1430(_key: Vec<u8>, _revision: Option<u64>, _raw: bool) -> raftctl::command::Command { raftctl::command::Command::Get { key: _key, revision: _revision, raw: _raw } }
fn keep_1431(_key: Vec<u8>, _value: raftctl::command::ValueSource, _if_absent: bool, _lease: Option<kv_store::LeaseChoice>) -> raftctl::command::Command { raftctl::command::Command::Set { key: _key, value: _value, if_absent: _if_absent, lease: _lease } }
fn keep_1432(_key: Vec<u8>) -> raftctl::command::Command { raftctl::command::Command::Delete { key: _key } }
fn keep_1433(_prefix: Vec<u8>) -> raftctl::command::Command { raftctl::command::Command::DeletePrefix { prefix: _prefix } }
fn keep_1434(_key: Vec<u8>, _expected: Vec<u8>, _new: Vec<u8>) -> raftctl::command::Command { raftctl::command::Command::CompareAndSwap { key: _key, expected: _expected, new: _new } }
fn keep_1435(_key: Vec<u8>, _by: i64) -> raftctl::command::Command { raftctl::command::Command::Increment { key: _key, by: _by } }
fn keep_1436(_prefix: Vec<u8>, _from: Option<Vec<u8>>, _limit: u32, _keys_only: bool, _revision: Option<u64>) -> raftctl::command::Command { raftctl::command::Command::Scan { prefix: _prefix, from: _from, limit: _limit, keys_only: _keys_only, revision: _revision } }
fn keep_1437(_0: kv_store::Transaction) -> raftctl::command::Command { raftctl::command::Command::Transact { 0: _0 } }
fn keep_1438(_request: kv_client::WatchRequest, _count: Option<u64>) -> raftctl::command::Command { raftctl::command::Command::Watch { request: _request, count: _count } }
fn keep_1439(_ttl: std::time::Duration) -> raftctl::command::Command { raftctl::command::Command::GrantLease { ttl: _ttl } }
fn keep_1440(_id: kv_store::LeaseId) -> raftctl::command::Command { raftctl::command::Command::KeepAlive { id: _id } }
fn keep_1441(_id: kv_store::LeaseId) -> raftctl::command::Command { raftctl::command::Command::RevokeLease { id: _id } }
fn keep_1442(_to: Option<u64>) -> raftctl::command::Command { raftctl::command::Command::TransferLeadership { to: _to } }
fn keep_1443(_change: kv_store::api::MemberChange) -> raftctl::command::Command { raftctl::command::Command::ChangeMembers { change: _change } }
fn keep_1444(_revision: Option<u64>) -> raftctl::command::Command { raftctl::command::Command::Hash { revision: _revision } }
fn keep_1445(_file: std::path::PathBuf) -> raftctl::command::Command { raftctl::command::Command::Backup { file: _file } }
fn keep_1446(_0: raftctl::bench::Plan) -> raftctl::command::Command { raftctl::command::Command::Bench { 0: _0 } }
fn keep_1447(_topic: Option<String>) -> raftctl::command::Command { raftctl::command::Command::Help { topic: _topic } }
fn keep_1448(_shell: raftctl::completions::Shell) -> raftctl::command::Command { raftctl::command::Command::Completions { shell: _shell } }
fn keep_1449(_0: raftctl::command::ShellCommand) -> raftctl::command::Command { raftctl::command::Command::Shell { 0: _0 } }
fn keep_1450(a: raftctl::command::Command) { match a { raftctl::command::Command::Get { .. } => (), raftctl::command::Command::Set { .. } => (), raftctl::command::Command::Delete { .. } => (), raftctl::command::Command::DeletePrefix { .. } => (), raftctl::command::Command::CompareAndSwap { .. } => (), raftctl::command::Command::Increment { .. } => (), raftctl::command::Command::Scan { .. } => (), raftctl::command::Command::Transact { .. } => (), raftctl::command::Command::Watch { .. } => (), raftctl::command::Command::GrantLease { .. } => (), raftctl::command::Command::KeepAlive { .. } => (), raftctl::command::Command::RevokeLease { .. } => (), raftctl::command::Command::Leases => (), raftctl::command::Command::Status => (), raftctl::command::Command::TransferLeadership { .. } => (), raftctl::command::Command::Members => (), raftctl::command::Command::ChangeMembers { .. } => (), raftctl::command::Command::Hash { .. } => (), raftctl::command::Command::Backup { .. } => (), raftctl::command::Command::Bench { .. } => (), raftctl::command::Command::Help { .. } => (), raftctl::command::Command::Completions { .. } => (), raftctl::command::Command::Shell { .. } => () } }
const fn keep_1451(a0: &raftctl::command::Command) -> &'static str { raftctl::command::Command::op(a0) }
const fn keep_1452(a0: &raftctl::command::Command) -> bool { raftctl::command::Command::writes(a0) }
const fn keep_1453(a0: &raftctl::command::Command) -> Option<&'static str> { raftctl::command::Command::one_shot_only(a0) }
fn keep_1454(_on: bool) -> raftctl::command::ShellCommand { raftctl::command::ShellCommand::Timing { on: _on } }
fn keep_1455(a: raftctl::command::ShellCommand) { match a { raftctl::command::ShellCommand::Exit => (), raftctl::command::ShellCommand::Timing { .. } => (), raftctl::command::ShellCommand::Unwatch => () } }
fn keep_1456(_0: Vec<u8>) -> raftctl::command::ValueSource { raftctl::command::ValueSource::Given { 0: _0 } }
fn keep_1457(a: raftctl::command::ValueSource) { match a { raftctl::command::ValueSource::Given { .. } => (), raftctl::command::ValueSource::StandardInput => () } }
fn keep_1458(a: raftctl::completions::Shell) { match a { raftctl::completions::Shell::Bash => (), raftctl::completions::Shell::Zsh => (), raftctl::completions::Shell::Fish => () } }
fn keep_1459(a0: raftctl::completions::Shell) -> String { raftctl::completions::script(a0) }
fn keep_1460(a0: kv_client::ClientConfig, a1: kv_store::api::Consistency) -> Result<raftctl::execute::Session, kv_client::Error> { raftctl::execute::Session::new(a0, a1) }
const fn keep_1461<'this>(a0: &'this raftctl::execute::Session) -> &'this kv_client::Client { raftctl::execute::Session::client(a0) }
const fn keep_1462<'this>(a0: &'this raftctl::execute::Session) -> &'this kv_client::ClientConfig { raftctl::execute::Session::config(a0) }
fn keep_1463(a0: &raftctl::execute::Session, a1: raftctl::command::Command, a2: &mut raftctl::execute::Tell<'_>) -> impl Future<Output = Result<raftctl::answer::Answer, raftctl::failure::Failure>> + Send { raftctl::execute::Session::execute(a0, a1, a2) }
fn keep_1464<'a>(a: Box<raftctl::execute::Tell<'a>>) -> Box<(dyn FnMut(raftctl::answer::Answer) -> bool + Send + 'a)> { a }
fn keep_1465<Out: std::io::Write + Send, Notes: std::io::Write + Send>(a0: &raftctl::execute::Session, a1: raftctl::command::Command, a2: &mut raftctl::output::Output<Out, Notes>) -> impl Future<Output = std::io::Result<Result<raftctl::answer::Answer, raftctl::failure::Failure>>> + Send { raftctl::execute::to_output(a0, a1, a2) }
fn keep_1466(_0: u8) -> raftctl::failure::Exit { raftctl::failure::Exit { 0: _0 } }
const _: raftctl::failure::Exit = raftctl::failure::Exit::DONE;
const _: raftctl::failure::Exit = raftctl::failure::Exit::NEGATIVE;
const _: raftctl::failure::Exit = raftctl::failure::Exit::USAGE;
const _: raftctl::failure::Exit = raftctl::failure::Exit::UNAVAILABLE;
const _: raftctl::failure::Exit = raftctl::failure::Exit::NO_ANSWER;
const _: raftctl::failure::Exit = raftctl::failure::Exit::REFUSED;
fn keep_1473(a: raftctl::failure::FailureKind) { match a { raftctl::failure::FailureKind::Usage => (), raftctl::failure::FailureKind::TooLarge => (), raftctl::failure::FailureKind::WrongType => (), raftctl::failure::FailureKind::Unavailable => (), raftctl::failure::FailureKind::Timeout => (), raftctl::failure::FailureKind::NoLeader => (), raftctl::failure::FailureKind::Overloaded => (), raftctl::failure::FailureKind::NoSpace => (), raftctl::failure::FailureKind::SessionExpired => (), raftctl::failure::FailureKind::Conflict => (), raftctl::failure::FailureKind::Compacted => (), raftctl::failure::FailureKind::NoSuchLease => (), raftctl::failure::FailureKind::Server => () } }
const fn keep_1474(a0: raftctl::failure::FailureKind) -> &'static str { raftctl::failure::FailureKind::name(a0) }
const fn keep_1475(a0: raftctl::failure::FailureKind) -> raftctl::failure::Exit { raftctl::failure::FailureKind::exit(a0) }
fn keep_1476(_op: String, _kind: raftctl::failure::FailureKind, _message: String, _maybe_applied: Option<bool>, _oldest: Option<u64>, _resume: Option<u64>) -> raftctl::failure::Failure { raftctl::failure::Failure { op: _op, kind: _kind, message: _message, maybe_applied: _maybe_applied, oldest: _oldest, resume: _resume } }
fn keep_1477(a0: &str, a1: bool, a2: raftctl::failure::FailureKind, a3: (impl Into<String>)) -> raftctl::failure::Failure { raftctl::failure::Failure::unsent(a0, a1, a2, a3) }
fn keep_1478(a0: &str, a1: bool, a2: &kv_client::Error) -> raftctl::failure::Failure { raftctl::failure::Failure::from_client(a0, a1, a2) }
const _: &str = raftctl::flags::DEFAULT_ENDPOINTS;
fn keep_1480(_endpoints: String, _timeout: String, _output: raftctl::output::Form, _read: raftctl::flags::Read, _keep_going: bool, _command: Vec<std::ffi::OsString>) -> raftctl::flags::Flags { raftctl::flags::Flags { endpoints: _endpoints, timeout: _timeout, output: _output, read: _read, keep_going: _keep_going, command: _command } }
fn keep_1481(a0: (impl IntoIterator<Item = std::ffi::OsString>)) -> Result<raftctl::flags::Flags, clap::Error> { raftctl::flags::Flags::read(a0) }
fn keep_1482(a0: &raftctl::flags::Flags) -> Result<kv_client::ClientConfig, String> { raftctl::flags::Flags::client_config(a0) }
const fn keep_1483(a0: &raftctl::flags::Flags) -> kv_store::api::Consistency { raftctl::flags::Flags::consistency(a0) }
fn keep_1484(a: raftctl::flags::Read) { match a { raftctl::flags::Read::Linearizable => (), raftctl::flags::Read::Lease => (), raftctl::flags::Read::Local => () } }
fn keep_1485(a0: Option<&str>) -> String { raftctl::help::text(a0) }
fn keep_1486() -> String { raftctl::help::overview() }
fn keep_1487(a: raftctl::output::Form) { match a { raftctl::output::Form::Text => (), raftctl::output::Form::Json => () } }
fn keep_1488(_out: bool, _colour: bool) -> raftctl::output::Terminal { raftctl::output::Terminal { out: _out, colour: _colour } }
const fn keep_1489<Out: std::io::Write, Notes: std::io::Write>(a0: raftctl::output::Form, a1: raftctl::output::Terminal, a2: Out, a3: Notes) -> raftctl::output::Output<Out, Notes> { <raftctl::output::Output<Out, Notes>>::new(a0, a1, a2, a3) }
fn keep_1490<Out: std::io::Write, Notes: std::io::Write>(a0: &mut raftctl::output::Output<Out, Notes>, a1: &Result<raftctl::answer::Answer, raftctl::failure::Failure>) -> std::io::Result<raftctl::failure::Exit> { <raftctl::output::Output<Out, Notes>>::write(a0, a1) }
fn keep_1491<'this>(a0: &'this raftctl::parse::Arguments, a1: usize) -> Option<&'this [u8]> { raftctl::parse::Arguments::word(a0, a1) }
fn keep_1492(a0: &raftctl::parse::Arguments, a1: usize) -> bool { raftctl::parse::Arguments::is_literal(a0, a1) }
fn keep_1493(a0: &raftctl::parse::Arguments, a1: &str) -> bool { raftctl::parse::Arguments::has(a0, a1) }
fn keep_1494<'this>(a0: &'this raftctl::parse::Arguments, a1: &str) -> Option<&'this [u8]> { raftctl::parse::Arguments::value(a0, a1) }
fn keep_1495(a0: &raftctl::parse::Arguments, a1: &str, a2: u64, a3: u64, a4: u64) -> Result<u64, String> { raftctl::parse::Arguments::number(a0, a1, a2, a3, a4) }
fn keep_1496(a0: &[Vec<u8>]) -> Result<raftctl::command::Command, raftctl::failure::Failure> { raftctl::parse::command(a0) }
fn keep_1497<Out: std::io::Write + Send, Notes: std::io::Write + Send>(a0: &tokio::runtime::Runtime, a1: raftctl::execute::Session, a2: &mut raftctl::output::Output<Out, Notes>, a3: &raftctl::flags::Flags) -> std::io::Result<raftctl::failure::Exit> { raftctl::repl::run(a0, a1, a2, a3) }
const _: usize = raftctl::script::MAX_LINE_BYTES;
fn keep_1499<Out: std::io::Write, Notes: std::io::Write>(a0: (impl std::io::BufRead), a1: bool, a2: &mut raftctl::output::Output<Out, Notes>, a3: (impl FnMut(raftctl::command::Command, &mut raftctl::output::Output<Out, Notes>) -> std::io::Result<Result<raftctl::answer::Answer, raftctl::failure::Failure>>)) -> std::io::Result<raftctl::failure::Exit> { raftctl::script::run(a0, a1, a2, a3) }
fn keep_1500(a0: &[u8]) -> Result<Option<raftctl::command::Command>, raftctl::failure::Failure> { raftctl::script::read_line(a0) }
fn keep_1501(_name: &'static str, _aliases: &'static [&'static str], _usage: &'static str, _summary: &'static str, _words: (usize, usize, ), _flags: &'static [raftctl::table::FlagSpec], _notes: &'static str, _examples: &'static [&'static str], _writes: bool, _build: raftctl::table::Build) -> raftctl::table::CommandSpec { raftctl::table::CommandSpec { name: _name, aliases: _aliases, usage: _usage, summary: _summary, words: _words, flags: _flags, notes: _notes, examples: _examples, writes: _writes, build: _build } }
fn keep_1502(a: Box<raftctl::table::Build>) -> Box<fn(&raftctl::parse::Arguments) -> Result<raftctl::command::Command, String>> { a }
fn keep_1503(_name: &'static str, _value: Option<&'static str>, _summary: &'static str) -> raftctl::table::FlagSpec { raftctl::table::FlagSpec { name: _name, value: _value, summary: _summary } }
const _: &[raftctl::table::CommandSpec] = raftctl::table::COMMANDS;
fn keep_1505(a0: &str) -> Option<&'static raftctl::table::CommandSpec> { raftctl::table::find(a0) }
fn keep_1506(_out: Vec<u8>, _note: String) -> raftctl::text::Text { raftctl::text::Text { out: _out, note: _note } }
fn keep_1507(a0: &raftctl::answer::Answer, a1: bool) -> raftctl::text::Text { raftctl::text::render(a0, a1) }
fn keep_1508(a0: &[u8]) -> String { raftctl::text::escape(a0) }
fn keep_1509(a0: &[u8]) -> Result<kv_store::Transaction, String> { raftctl::txn::parse(a0) }
fn keep_1510(_quote: &'static str, _column: usize) -> raftctl::words::SplitError { raftctl::words::SplitError::UnclosedQuote { quote: _quote, column: _column } }
fn keep_1511(_column: usize) -> raftctl::words::SplitError { raftctl::words::SplitError::TrailingBackslash { column: _column } }
fn keep_1512(_column: usize, _escape: String) -> raftctl::words::SplitError { raftctl::words::SplitError::UnknownEscape { column: _column, escape: _escape } }
fn keep_1513(a: raftctl::words::SplitError) { match a { raftctl::words::SplitError::UnclosedQuote { .. } => (), raftctl::words::SplitError::TrailingBackslash { .. } => (), raftctl::words::SplitError::UnknownEscape { .. } => () } }
fn keep_1514(a0: &[u8]) -> Result<Vec<Vec<u8>>, raftctl::words::SplitError> { raftctl::words::split(a0) }
fn keep_1515(a0: &[u8]) -> String { raftctl::words::quote(a0) }
fn keep_1516(a0: (impl IntoIterator<Item = std::ffi::OsString>)) -> std::process::ExitCode { raftctl::run(a0) }
fn keep_1517(a: raftctl::answer::Answer) -> impl Clone + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1518(a: raftctl::answer::Entry) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1519(a: raftctl::answer::Event) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1520(a: raftctl::answer::Hashes) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1521(a: raftctl::answer::Measured) -> impl Clone + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1522(a: raftctl::answer::Node) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1523(a: raftctl::answer::NodeState) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1524(a: raftctl::answer::Page) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1525(a: raftctl::answer::Status) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1526(a: raftctl::answer::Step) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1527(a: raftctl::answer::Value) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1528(a: raftctl::bench::Mix) -> impl Clone + Copy + Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1529(a: raftctl::bench::Plan) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1530(a: raftctl::command::Command) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1531(a: raftctl::command::ShellCommand) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1532(a: raftctl::command::ValueSource) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1533(a: raftctl::completions::Shell) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1534(a: raftctl::execute::Session) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1535(a: raftctl::failure::Exit) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1536(a: raftctl::failure::Failure) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1537(a: raftctl::failure::FailureKind) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1538(a: raftctl::flags::Flags) -> impl Send + Sync + Unpin + clap::Args + clap::CommandFactory + clap::FromArgMatches + clap::Parser + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1539(a: raftctl::flags::Read) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + clap::ValueEnum + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1540(a: raftctl::output::Form) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + clap::ValueEnum + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1541<Out, Notes>(a: raftctl::output::Output<Out, Notes>) -> impl Send where Out: Send, Notes: Send { a }
fn keep_1542<Out, Notes>(a: raftctl::output::Output<Out, Notes>) -> impl Sync where Out: Sync, Notes: Sync { a }
fn keep_1543<Out, Notes>(a: raftctl::output::Output<Out, Notes>) -> impl Unpin where Out: Unpin, Notes: Unpin { a }
fn keep_1544<Out, Notes>(a: raftctl::output::Output<Out, Notes>) -> impl std::panic::RefUnwindSafe where Out: std::panic::RefUnwindSafe, Notes: std::panic::RefUnwindSafe { a }
fn keep_1545<Out, Notes>(a: raftctl::output::Output<Out, Notes>) -> impl std::panic::UnwindSafe where Out: std::panic::UnwindSafe, Notes: std::panic::UnwindSafe { a }
fn keep_1546(a: raftctl::output::Terminal) -> impl Clone + Copy + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1547(a: raftctl::parse::Arguments) -> impl Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1548(a: raftctl::table::CommandSpec) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1549(a: raftctl::table::FlagSpec) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1550(a: raftctl::text::Text) -> impl Default + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1551(a: raftctl::words::SplitError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }

// raftd
fn keep_1552(_data_dir: std::path::PathBuf, _from: u64, _to: Option<u64>) -> raftd::cli::LogFlags { raftd::cli::LogFlags { data_dir: _data_dir, from: _from, to: _to } }
fn keep_1553(_data_dir: std::path::PathBuf) -> raftd::cli::VerifyFlags { raftd::cli::VerifyFlags { data_dir: _data_dir } }
fn keep_1554(_from: std::path::PathBuf, _data_dir: std::path::PathBuf, _id: u64, _cluster: String) -> raftd::cli::RestoreFlags { raftd::cli::RestoreFlags { from: _from, data_dir: _data_dir, id: _id, cluster: _cluster } }
fn keep_1555(_data_dir: Vec<std::path::PathBuf>, _yes: bool, _into: Option<std::path::PathBuf>, _id: Option<u64>, _cluster: Option<String>) -> raftd::cli::RecoverFlags { raftd::cli::RecoverFlags { data_dir: _data_dir, yes: _yes, into: _into, id: _id, cluster: _cluster } }
fn keep_1556(_data_dir: std::path::PathBuf, _to: Option<u64>, _diff: Option<std::path::PathBuf>, _show: Option<raftd::cli::Show>) -> raftd::cli::ReplayFlags { raftd::cli::ReplayFlags { data_dir: _data_dir, to: _to, diff: _diff, show: _show } }
fn keep_1557(_key: std::ffi::OsString) -> raftd::cli::Show { raftd::cli::Show::Get { key: _key } }
fn keep_1558(_prefix: std::ffi::OsString) -> raftd::cli::Show { raftd::cli::Show::Scan { prefix: _prefix } }
fn keep_1559(a: raftd::cli::Show) { match a { raftd::cli::Show::Get { .. } => (), raftd::cli::Show::Scan { .. } => () } }
fn keep_1560(_host: String) -> raftd::config::AddressError { raftd::config::AddressError::MissingPort { host: _host } }
fn keep_1561(_port: String) -> raftd::config::AddressError { raftd::config::AddressError::MissingHost { port: _port } }
fn keep_1562(_port: String) -> raftd::config::AddressError { raftd::config::AddressError::PortNotANumber { port: _port } }
fn keep_1563(_port: String) -> raftd::config::AddressError { raftd::config::AddressError::PortTooLarge { port: _port } }
fn keep_1564(_text: String) -> raftd::config::AddressError { raftd::config::AddressError::NotIpv6 { text: _text } }
fn keep_1565(_host: String) -> raftd::config::AddressError { raftd::config::AddressError::NotIpv4 { host: _host } }
fn keep_1566(_host: String) -> raftd::config::AddressError { raftd::config::AddressError::NotAName { host: _host } }
fn keep_1567(a: raftd::config::AddressError) { match a { raftd::config::AddressError::Empty => (), raftd::config::AddressError::MissingPort { .. } => (), raftd::config::AddressError::MissingHost { .. } => (), raftd::config::AddressError::PortNotANumber { .. } => (), raftd::config::AddressError::PortTooLarge { .. } => (), raftd::config::AddressError::PortZero => (), raftd::config::AddressError::BracketsMissing => (), raftd::config::AddressError::NotIpv6 { .. } => (), raftd::config::AddressError::NotIpv4 { .. } => (), raftd::config::AddressError::NotAName { .. } => () } }
const fn keep_1568(a0: &raftd::config::HostPort) -> u16 { raftd::config::HostPort::port(a0) }
fn keep_1569(a0: &raftd::config::HostPort, a1: u16) -> raftd::config::HostPort { raftd::config::HostPort::with_port(a0, a1) }
fn keep_1570(a0: &raftd::config::HostPort) -> bool { raftd::config::HostPort::is_wildcard(a0) }
fn keep_1571(_0: raftd::config::FileError) -> raftd::config::ConfigError { raftd::config::ConfigError::File { 0: _0 } }
fn keep_1572(_name: String, _suggestion: Option<String>) -> raftd::config::ConfigError { raftd::config::ConfigError::UnknownVariable { name: _name, suggestion: _suggestion } }
fn keep_1573(_name: String) -> raftd::config::ConfigError { raftd::config::ConfigError::VariableNotUnicode { name: _name } }
fn keep_1574(_settings: Vec<raftd::config::Setting>) -> raftd::config::ConfigError { raftd::config::ConfigError::Missing { settings: _settings } }
fn keep_1575(_given: Box<raftd::config::Given>, _problem: raftd::config::Problem) -> raftd::config::ConfigError { raftd::config::ConfigError::Invalid { given: _given, problem: _problem } }
fn keep_1576(_value: String, _source: tracing_subscriber::filter::ParseError) -> raftd::config::ConfigError { raftd::config::ConfigError::LogFilter { value: _value, source: _source } }
fn keep_1577(a: raftd::config::ConfigError) { match a { raftd::config::ConfigError::File { .. } => (), raftd::config::ConfigError::UnknownVariable { .. } => (), raftd::config::ConfigError::VariableNotUnicode { .. } => (), raftd::config::ConfigError::Missing { .. } => (), raftd::config::ConfigError::Invalid { .. } => (), raftd::config::ConfigError::ClusterAndJoin => (), raftd::config::ConfigError::LogFilter { .. } => (), _ => () } }
fn keep_1578(_path: std::path::PathBuf, _source: std::io::Error) -> raftd::config::FileError { raftd::config::FileError::Unreadable { path: _path, source: _source } }
fn keep_1579(_path: std::path::PathBuf) -> raftd::config::FileError { raftd::config::FileError::Directory { path: _path } }
fn keep_1580(_path: std::path::PathBuf, _limit_bytes: u64) -> raftd::config::FileError { raftd::config::FileError::TooLarge { path: _path, limit_bytes: _limit_bytes } }
fn keep_1581(_path: std::path::PathBuf, _line: usize) -> raftd::config::FileError { raftd::config::FileError::NotUnicode { path: _path, line: _line } }
fn keep_1582(_path: std::path::PathBuf, _line: usize, _message: String, _text: String) -> raftd::config::FileError { raftd::config::FileError::Syntax { path: _path, line: _line, message: _message, text: _text } }
fn keep_1583(_path: std::path::PathBuf, _line: usize, _key: String, _suggestion: Option<String>) -> raftd::config::FileError { raftd::config::FileError::UnknownKey { path: _path, line: _line, key: _key, suggestion: _suggestion } }
fn keep_1584(_path: std::path::PathBuf, _line: usize, _setting: raftd::config::Setting) -> raftd::config::FileError { raftd::config::FileError::Duplicate { path: _path, line: _line, setting: _setting } }
fn keep_1585(_path: std::path::PathBuf, _line: usize, _setting: raftd::config::Setting, _wanted: &'static str, _found: &'static str) -> raftd::config::FileError { raftd::config::FileError::WrongType { path: _path, line: _line, setting: _setting, wanted: _wanted, found: _found } }
fn keep_1586(a: raftd::config::FileError) { match a { raftd::config::FileError::Unreadable { .. } => (), raftd::config::FileError::Directory { .. } => (), raftd::config::FileError::TooLarge { .. } => (), raftd::config::FileError::NotUnicode { .. } => (), raftd::config::FileError::Syntax { .. } => (), raftd::config::FileError::UnknownKey { .. } => (), raftd::config::FileError::Duplicate { .. } => (), raftd::config::FileError::WrongType { .. } => (), _ => () } }
fn keep_1587(_0: raftd::units::UnitError) -> raftd::config::Problem { raftd::config::Problem::Unit { 0: _0 } }
fn keep_1588(_0: raftd::config::AddressError) -> raftd::config::Problem { raftd::config::Problem::Address { 0: _0 } }
fn keep_1589(_0: raftd::logging::UnknownLogFormat) -> raftd::config::Problem { raftd::config::Problem::LogFormat { 0: _0 } }
fn keep_1590(_item: String) -> raftd::config::Problem { raftd::config::Problem::NotAMember { item: _item } }
fn keep_1591(_item: String, _problem: Box<raftd::config::Problem>) -> raftd::config::Problem { raftd::config::Problem::Item { item: _item, problem: _problem } }
fn keep_1592(_id: raft_core::NodeId) -> raftd::config::Problem { raftd::config::Problem::IdTwice { id: _id } }
fn keep_1593(_address: String, _first: raft_core::NodeId, _second: raft_core::NodeId) -> raftd::config::Problem { raftd::config::Problem::AddressTwice { address: _address, first: _first, second: _second } }
fn keep_1594(_count: usize, _most: usize) -> raftd::config::Problem { raftd::config::Problem::TooManyMembers { count: _count, most: _most } }
fn keep_1595(_id: raft_core::NodeId) -> raftd::config::Problem { raftd::config::Problem::SelfNotInCluster { id: _id } }
fn keep_1596(_id: raft_core::NodeId) -> raftd::config::Problem { raftd::config::Problem::DialsItself { id: _id } }
fn keep_1597(_address: String) -> raftd::config::Problem { raftd::config::Problem::Wildcard { address: _address } }
fn keep_1598(_least: String, _most: String) -> raftd::config::Problem { raftd::config::Problem::OutOfRange { least: _least, most: _most } }
fn keep_1599(_min: std::time::Duration) -> raftd::config::Problem { raftd::config::Problem::RangeTooNarrow { min: _min } }
fn keep_1600(_election_min: std::time::Duration, _election_min_half_ms: u128) -> raftd::config::Problem { raftd::config::Problem::HeartbeatTooSlow { election_min: _election_min, election_min_half_ms: _election_min_half_ms } }
fn keep_1601(_needed_bytes: u64) -> raftd::config::Problem { raftd::config::Problem::RequestBelowValue { needed_bytes: _needed_bytes } }
fn keep_1602(a: raftd::config::Problem) { match a { raftd::config::Problem::Unit { .. } => (), raftd::config::Problem::Address { .. } => (), raftd::config::Problem::LogFormat { .. } => (), raftd::config::Problem::IdZero => (), raftd::config::Problem::NoDirectory => (), raftd::config::Problem::NotAMember { .. } => (), raftd::config::Problem::EmptyItem => (), raftd::config::Problem::Item { .. } => (), raftd::config::Problem::IdTwice { .. } => (), raftd::config::Problem::AddressTwice { .. } => (), raftd::config::Problem::TooManyMembers { .. } => (), raftd::config::Problem::SelfNotInCluster { .. } => (), raftd::config::Problem::DialsItself { .. } => (), raftd::config::Problem::AdvertiseMissing => (), raftd::config::Problem::Wildcard { .. } => (), raftd::config::Problem::OutOfRange { .. } => (), raftd::config::Problem::NotARange => (), raftd::config::Problem::RangeTooNarrow { .. } => (), raftd::config::Problem::HeartbeatTooSlow { .. } => (), raftd::config::Problem::RequestBelowValue { .. } => (), raftd::config::Problem::AdvertisePeerMissing => (), _ => () } }
fn keep_1603(a: raftd::config::Setting) { match a { raftd::config::Setting::Id => (), raftd::config::Setting::DataDir => (), raftd::config::Setting::Listen => (), raftd::config::Setting::PeerListen => (), raftd::config::Setting::Advertise => (), raftd::config::Setting::AdvertisePeer => (), raftd::config::Setting::Cluster => (), raftd::config::Setting::Join => (), raftd::config::Setting::Dial => (), raftd::config::Setting::ElectionTimeout => (), raftd::config::Setting::HeartbeatInterval => (), raftd::config::Setting::ReadLease => (), raftd::config::Setting::SnapshotThreshold => (), raftd::config::Setting::SegmentSize => (), raftd::config::Setting::HistoryBytes => (), raftd::config::Setting::QuotaBytes => (), raftd::config::Setting::LogFormat => (), raftd::config::Setting::MaxKeyBytes => (), raftd::config::Setting::MaxValueBytes => (), raftd::config::Setting::MaxRequestBytes => (), raftd::config::Setting::MaxTransactionOperations => (), raftd::config::Setting::MaxConnections => (), raftd::config::Setting::MaxRequestsInFlight => (), raftd::config::Setting::HandshakeTimeout => () } }
const _: [raftd::config::Setting; 24] = raftd::config::Setting::ALL;
const fn keep_1605(a0: raftd::config::Setting) -> &'static str { raftd::config::Setting::name(a0) }
fn keep_1606(a0: raftd::config::Setting) -> String { raftd::config::Setting::variable(a0) }
const fn keep_1607(a0: raftd::config::Setting) -> Option<&'static str> { raftd::config::Setting::default(a0) }
fn keep_1608(_setting: raftd::config::Setting, _text: String, _origin: raftd::config::Origin) -> raftd::config::Given { raftd::config::Given { setting: _setting, text: _text, origin: _origin } }
fn keep_1609(_path: std::path::PathBuf, _line: usize) -> raftd::config::Origin { raftd::config::Origin::File { path: _path, line: _line } }
fn keep_1610(a: raftd::config::Origin) { match a { raftd::config::Origin::Flag => (), raftd::config::Origin::Environment => (), raftd::config::Origin::File { .. } => (), raftd::config::Origin::Default => () } }
const fn keep_1611(a0: &raftd::config::Config) -> raft_core::NodeId { raftd::config::Config::id(a0) }
fn keep_1612<'this>(a0: &'this raftd::config::Config) -> &'this std::path::Path { raftd::config::Config::data_dir(a0) }
const fn keep_1613<'this>(a0: &'this raftd::config::Config) -> &'this raftd::config::HostPort { raftd::config::Config::listen(a0) }
const fn keep_1614<'this>(a0: &'this raftd::config::Config) -> Option<&'this raftd::config::HostPort> { raftd::config::Config::peer_listen(a0) }
fn keep_1615(a0: &raftd::config::Config, a1: u16) -> raftd::config::HostPort { raftd::config::Config::client_address(a0, a1) }
const fn keep_1616<'this>(a0: &'this raftd::config::Config) -> Option<&'this raftd::config::HostPort> { raftd::config::Config::advertise_peer(a0) }
fn keep_1617<'this>(a0: &'this raftd::config::Config) -> &'this [raftd::config::HostPort] { raftd::config::Config::join(a0) }
const fn keep_1618<'this>(a0: &'this raftd::config::Config) -> Option<&'this std::collections::BTreeMap<raft_core::NodeId, raftd::config::HostPort>> { raftd::config::Config::cluster(a0) }
const fn keep_1619<'this>(a0: &'this raftd::config::Config) -> &'this std::collections::BTreeMap<raft_core::NodeId, raftd::config::HostPort> { raftd::config::Config::dial(a0) }
const fn keep_1620(a0: &raftd::config::Config) -> raftd::config::Timers { raftd::config::Config::timers(a0) }
const fn keep_1621(a0: &raftd::config::Config) -> Option<std::time::Duration> { raftd::config::Config::read_lease(a0) }
const fn keep_1622(a0: &raftd::config::Config) -> u64 { raftd::config::Config::snapshot_threshold_bytes(a0) }
const fn keep_1623(a0: &raftd::config::Config) -> u64 { raftd::config::Config::segment_size_bytes(a0) }
const fn keep_1624(a0: &raftd::config::Config) -> kv_store::Policy { raftd::config::Config::policy(a0) }
const fn keep_1625(a0: &raftd::config::Config) -> raftd::logging::LogFormat { raftd::config::Config::log_format(a0) }
const fn keep_1626(a0: &raftd::config::Config) -> raftd::config::Limits { raftd::config::Config::limits(a0) }
fn keep_1627<'this>(a0: &'this raftd::config::Config) -> &'this [raftd::config::Warning] { raftd::config::Config::warnings(a0) }
fn keep_1628(_election_timeout_min: std::time::Duration, _election_timeout_max: std::time::Duration, _heartbeat_interval: std::time::Duration) -> raftd::config::Timers { raftd::config::Timers { election_timeout_min: _election_timeout_min, election_timeout_max: _election_timeout_max, heartbeat_interval: _heartbeat_interval } }
fn keep_1629(_key_bytes: u64, _value_bytes: u64, _request_bytes: u64, _transaction_operations: u64, _connections: u64, _requests_in_flight: u64, _handshake: std::time::Duration) -> raftd::config::Limits { raftd::config::Limits { key_bytes: _key_bytes, value_bytes: _value_bytes, request_bytes: _request_bytes, transaction_operations: _transaction_operations, connections: _connections, requests_in_flight: _requests_in_flight, handshake: _handshake } }
fn keep_1630(_listen: raftd::config::HostPort) -> raftd::config::Warning { raftd::config::Warning::OpenWire { listen: _listen } }
fn keep_1631(_members: usize) -> raftd::config::Warning { raftd::config::Warning::EvenCluster { members: _members } }
fn keep_1632(_address: raftd::config::HostPort, _listen: raftd::config::HostPort) -> raftd::config::Warning { raftd::config::Warning::PeerPortDiffers { address: _address, listen: _listen } }
fn keep_1633(_id: raft_core::NodeId) -> raftd::config::Warning { raftd::config::Warning::DialsStranger { id: _id } }
fn keep_1634(_lease: std::time::Duration, _harmless: std::time::Duration) -> raftd::config::Warning { raftd::config::Warning::LongReadLease { lease: _lease, harmless: _harmless } }
fn keep_1635(a: raftd::config::Warning) { match a { raftd::config::Warning::OpenWire { .. } => (), raftd::config::Warning::EvenCluster { .. } => (), raftd::config::Warning::PeerPortDiffers { .. } => (), raftd::config::Warning::DialsStranger { .. } => (), raftd::config::Warning::LongReadLease { .. } => (), _ => () } }
fn keep_1636(a: Box<raftd::config::Loaded>) -> raftd::config::Config { a.config }
fn keep_1637(a0: &raftd::config::Loaded) -> String { raftd::config::Loaded::to_toml(a0) }
fn keep_1638(a: raftd::exit::ExitStatus) { match a { raftd::exit::ExitStatus::Done => (), raftd::exit::ExitStatus::Failed => (), raftd::exit::ExitStatus::Usage => (), raftd::exit::ExitStatus::DirectoryRefused => (), raftd::exit::ExitStatus::Damaged => () } }
const fn keep_1639(a0: raftd::exit::ExitStatus) -> u8 { raftd::exit::ExitStatus::code(a0) }
fn keep_1640(_0: raftd::config::ConfigError) -> raftd::exit::RunError { raftd::exit::RunError::Configuration { 0: _0 } }
fn keep_1641(_0: String) -> raftd::exit::RunError { raftd::exit::RunError::Usage { 0: _0 } }
fn keep_1642(_0: Box<(dyn std::error::Error + Send + Sync)>) -> raftd::exit::RunError { raftd::exit::RunError::Failed { 0: _0 } }
fn keep_1643(_0: Box<(dyn std::error::Error + Send + Sync)>) -> raftd::exit::RunError { raftd::exit::RunError::DirectoryRefused { 0: _0 } }
fn keep_1644(_0: Box<(dyn std::error::Error + Send + Sync)>) -> raftd::exit::RunError { raftd::exit::RunError::Damaged { 0: _0 } }
fn keep_1645(a: raftd::exit::RunError) { match a { raftd::exit::RunError::Configuration { .. } => (), raftd::exit::RunError::Usage { .. } => (), raftd::exit::RunError::Failed { .. } => (), raftd::exit::RunError::DirectoryRefused { .. } => (), raftd::exit::RunError::Damaged { .. } => () } }
fn keep_1646(a0: (impl Into<Box<(dyn std::error::Error + Send + Sync)>>)) -> raftd::exit::RunError { raftd::exit::RunError::failed(a0) }
fn keep_1647(a0: (impl std::fmt::Display), a1: (impl std::error::Error + Send + Sync + 'static)) -> raftd::exit::RunError { raftd::exit::RunError::failed_at(a0, a1) }
fn keep_1648(a0: (impl Into<Box<(dyn std::error::Error + Send + Sync)>>)) -> raftd::exit::RunError { raftd::exit::RunError::directory_refused(a0) }
fn keep_1649(a0: (impl Into<Box<(dyn std::error::Error + Send + Sync)>>)) -> raftd::exit::RunError { raftd::exit::RunError::damaged(a0) }
const fn keep_1650(a0: &raftd::exit::RunError) -> raftd::exit::ExitStatus { raftd::exit::RunError::status(a0) }
fn keep_1651(a0: &(dyn std::error::Error)) -> String { raftd::exit::error_line(a0) }
fn keep_1652(a0: &(dyn std::error::Error)) -> () { raftd::exit::report(a0) }
fn keep_1653(a: raftd::logging::LogFormat) { match a { raftd::logging::LogFormat::Pretty => (), raftd::logging::LogFormat::Json => () } }
fn keep_1654() -> raftd::logging::UnknownLogFormat { raftd::logging::UnknownLogFormat }
fn keep_1655(a0: raftd::logging::LogFormat) -> Result<(), raftd::config::ConfigError> { raftd::logging::start(a0) }
fn keep_1656(a0: raft_core::NodeId, a1: (impl std::fmt::Display)) -> std::io::Result<()> { raftd::logging::print_ready(a0, a1) }
fn keep_1657() -> raftd::machine::KvMachine { raftd::machine::KvMachine::new() }
const fn keep_1658<'this>(a0: &'this raftd::machine::KvMachine) -> &'this kv_store::KvStore { raftd::machine::KvMachine::store(a0) }
fn keep_1659(a0: raftd::machine::KvMachine) -> kv_store::KvStore { raftd::machine::KvMachine::into_store(a0) }
use raftd::server::Database as _;
use raftd::server::start as _;
fn keep_1662(a0: &raftd::config::Config) -> Result<(), raftd::exit::RunError> { raftd::server::run(a0) }
use raftd::service::ServiceLimits as _;
fn keep_1664(a0: raftd::ServiceLimits) -> raftd::service::ClientService { raftd::service::ClientService::new(a0) }
fn keep_1665(_0: raftd::service::ClientRequest) -> raftd::service::Waiting { raftd::service::Waiting::Client { 0: _0 } }
fn keep_1666(a: raftd::service::Waiting) { match a { raftd::service::Waiting::Client { .. } => (), raftd::service::Waiting::Upkeep => () } }
fn keep_1667(_unit: String) -> raftd::units::UnitError { raftd::units::UnitError::UnknownSizeUnit { unit: _unit } }
fn keep_1668(_unit: String) -> raftd::units::UnitError { raftd::units::UnitError::UnknownDurationUnit { unit: _unit } }
fn keep_1669(_number: u64) -> raftd::units::UnitError { raftd::units::UnitError::MissingUnit { number: _number } }
fn keep_1670(_rest: String) -> raftd::units::UnitError { raftd::units::UnitError::TrailingText { rest: _rest } }
fn keep_1671(a: raftd::units::UnitError) { match a { raftd::units::UnitError::Empty => (), raftd::units::UnitError::Negative => (), raftd::units::UnitError::NotANumber => (), raftd::units::UnitError::Fraction => (), raftd::units::UnitError::UnknownSizeUnit { .. } => (), raftd::units::UnitError::UnknownDurationUnit { .. } => (), raftd::units::UnitError::MissingUnit { .. } => (), raftd::units::UnitError::TrailingText { .. } => (), raftd::units::UnitError::TooLarge => () } }
fn keep_1672(a0: &str) -> Result<u64, raftd::units::UnitError> { raftd::units::parse_number(a0) }
fn keep_1673(a0: &str) -> Result<u64, raftd::units::UnitError> { raftd::units::parse_bytes(a0) }
fn keep_1674(a0: &str) -> Result<std::time::Duration, raftd::units::UnitError> { raftd::units::parse_duration(a0) }
fn keep_1675(_0: u64) -> raftd::units::ByteSize { raftd::units::ByteSize { 0: _0 } }
fn keep_1676(_0: std::time::Duration) -> raftd::units::Period { raftd::units::Period { 0: _0 } }
use raftd::NodeConfig as _;
use raftd::NodeId as _;
use raftd::StartError as _;
fn keep_1680(a: Box<raftd::Database>) -> Box<raft_node::Node<raftd::machine::KvMachine, raftd::service::ClientService>> { a }
fn keep_1681(a0: raft_node::NodeConfig, a1: raftd::ServiceLimits) -> Result<raftd::Database, raft_node::StartError> { raftd::start(a0, a1) }
fn keep_1682(_key_bytes: u64, _value_bytes: u64, _request_bytes: u64, _transaction_operations: usize, _unwritten_bytes: usize, _policy: kv_store::Policy) -> raftd::ServiceLimits { raftd::ServiceLimits { key_bytes: _key_bytes, value_bytes: _value_bytes, request_bytes: _request_bytes, transaction_operations: _transaction_operations, unwritten_bytes: _unwritten_bytes, policy: _policy } }
fn keep_1683(a0: (impl IntoIterator<Item = std::ffi::OsString>), a1: (impl IntoIterator<Item = (std::ffi::OsString, std::ffi::OsString, )>)) -> raftd::exit::ExitStatus { raftd::main_with(a0, a1) }
fn keep_1684(a: bytes::Bytes) -> impl From<raftd::machine::Reply> { a }
fn keep_1685(a: raftd::ServiceLimits) -> impl Clone + Copy + Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1686(a: raftd::cli::LogFlags) -> impl Send + Sync + Unpin + clap::Args + clap::FromArgMatches + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1687(a: raftd::cli::RecoverFlags) -> impl Send + Sync + Unpin + clap::Args + clap::FromArgMatches + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1688(a: raftd::cli::ReplayFlags) -> impl Send + Sync + Unpin + clap::Args + clap::FromArgMatches + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1689(a: raftd::cli::RestoreFlags) -> impl Send + Sync + Unpin + clap::Args + clap::FromArgMatches + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1690(a: raftd::cli::ServerFlags) -> impl Default + Send + Sync + Unpin + clap::Args + clap::FromArgMatches + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1691(a: raftd::cli::Show) -> impl Send + Sync + Unpin + clap::FromArgMatches + clap::Subcommand + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1692(a: raftd::cli::UsageError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1693(a: raftd::cli::VerifyFlags) -> impl Send + Sync + Unpin + clap::Args + clap::FromArgMatches + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1694(a: raftd::config::AddressError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1695(a: raftd::config::Config) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1696(a: raftd::config::ConfigError) -> impl From<raftd::config::FileError> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1697(a: raftd::config::FileError) -> impl Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1698(a: raftd::config::Given) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1699(a: raftd::config::HostPort) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe + std::str::FromStr<Err = raftd::config::AddressError> { a }
fn keep_1700(a: raftd::config::Limits) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1701(a: raftd::config::Loaded) -> impl Clone + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1702(a: raftd::config::Origin) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1703(a: raftd::config::Problem) -> impl Clone + Eq + From<raftd::config::AddressError> + From<raftd::logging::UnknownLogFormat> + From<raftd::units::UnitError> + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1704(a: raftd::config::Setting) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1705(a: raftd::config::Timers) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1706(a: raftd::config::Warning) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1707(a: raftd::exit::ExitStatus) -> impl Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1708(a: raftd::exit::RunError) -> impl From<raft_storage::OpenError> + From<raftd::config::ConfigError> + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { a }
fn keep_1709(a: raftd::logging::LogFormat) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe + std::str::FromStr<Err = raftd::logging::UnknownLogFormat> { a }
fn keep_1710(a: raftd::logging::UnknownLogFormat) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1711(a: raftd::machine::KvMachine) -> impl Default + Send + Sync + Unpin + raft_node::StateMachine<Snapshot = kv_store::SnapshotCursor, Reply = raftd::machine::Reply> + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1712(a: raftd::machine::Reply) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1713(a: raftd::service::ClientRequest) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1714(a: raftd::service::ClientService) -> impl Send + Sync + Unpin + raft_node::Service<raftd::machine::KvMachine, Waiter = raftd::service::Waiting> + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1715(a: raftd::service::Waiting) -> impl Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1716(a: raftd::units::ByteSize) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1717(a: raftd::units::Period) -> impl Clone + Copy + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1718(a: raftd::units::UnitError) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a }
fn keep_1719(a: std::process::ExitCode) -> impl From<raftd::exit::ExitStatus> { a }
