//! The messages of `etcdserverpb`, `mvccpb`, `authpb`, `v3lockpb`, `v3electionpb` and `grpc.health.v1`.
//!
//! They have the fields that are served. Messages with the same fields share a type.
//! A `oneof` is its fields, which is the same on the wire.

mod nesting;

use bytes::Bytes;

use crate::json::messages;

/// Defines the values of an enum as constants in a module.
macro_rules! enums {
    ($($module:ident { $($name:ident = $number:literal),* })*) => {$(
        #[doc = concat!("The values of `", stringify!($module), "`.")]
        pub mod $module {
            $(#[doc = concat!("`", stringify!($name), "`")] pub const $name: i32 = $number;)*
            pub(crate) const NAMES: &[&str] = &[$(stringify!($name)),*];
        }
    )*};
}

enums! {
    event_type { PUT = 0, DELETE = 1 }
    sort_order { NONE = 0, ASCEND = 1, DESCEND = 2 }
    sort_target { KEY = 0, VERSION = 1, CREATE = 2, MOD = 3, VALUE = 4 }
    compare_result { EQUAL = 0, GREATER = 1, LESS = 2, NOT_EQUAL = 3 }
    compare_target { VERSION = 0, CREATE = 1, MOD = 2, VALUE = 3, LEASE = 4 }
    watch_filter { NOPUT = 0, NODELETE = 1 }
    alarm_action { GET = 0, ACTIVATE = 1, DEACTIVATE = 2 }
    alarm_type { NONE = 0, NOSPACE = 1, CORRUPT = 2 }
    permission_type { READ = 0, WRITE = 1, READWRITE = 2 }
    serving_status { UNKNOWN = 0, SERVING = 1, NOT_SERVING = 2, SERVICE_UNKNOWN = 3 }
}

// --- keys ------------------------------------------------------------------------------------------------------------

messages! {
    /// The start of each response.
    ResponseHeader {
        cluster_id: u64 [uint64, tag = 1],
        member_id: u64 [uint64, tag = 2],
        revision: i64 [int64, tag = 3],
        raft_term: u64 [uint64, tag = 4],
    }
    /// A request without fields, or with none that matter.
    Empty {}
    /// A response that has only the header.
    HeaderResponse { header: Option<ResponseHeader> [message, optional, tag = 1] }
    /// A key with its value and metadata.
    KeyValue {
        key: Bytes [bytes = "bytes", tag = 1],
        create_revision: i64 [int64, tag = 2],
        mod_revision: i64 [int64, tag = 3],
        version: i64 [int64, tag = 4],
        value: Bytes [bytes = "bytes", tag = 5],
        lease: i64 [int64, tag = 6],
    }
    /// Reads keys.
    RangeRequest {
        key: Bytes [bytes = "bytes", tag = 1],
        range_end: Bytes [bytes = "bytes", tag = 2],
        limit: i64 [int64, tag = 3],
        revision: i64 [int64, tag = 4],
        sort_order: i32 [int32, tag = 5] in sort_order::NAMES,
        sort_target: i32 [int32, tag = 6] in sort_target::NAMES,
        serializable: bool [bool, tag = 7],
        keys_only: bool [bool, tag = 8],
        count_only: bool [bool, tag = 9],
        min_mod_revision: i64 [int64, tag = 10],
        max_mod_revision: i64 [int64, tag = 11],
        min_create_revision: i64 [int64, tag = 12],
        max_create_revision: i64 [int64, tag = 13],
    }
    /// The keys that were read.
    RangeResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        kvs: Vec<KeyValue> [message, repeated, tag = 2],
        more: bool [bool, tag = 3],
        count: i64 [int64, tag = 4],
    }
    /// A part of a [`RangeResponse`]. Only the last part has the header, `more` and `count`.
    RangeStreamResponse { range_response: Option<RangeResponse> [message, optional, tag = 1] }
    /// Writes a key.
    PutRequest {
        key: Bytes [bytes = "bytes", tag = 1],
        value: Bytes [bytes = "bytes", tag = 2],
        lease: i64 [int64, tag = 3],
        prev_kv: bool [bool, tag = 4],
        ignore_value: bool [bool, tag = 5],
        ignore_lease: bool [bool, tag = 6],
    }
    /// The key was written.
    PutResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        prev_kv: Option<KeyValue> [message, optional, tag = 2],
    }
    /// Deletes keys.
    DeleteRangeRequest {
        key: Bytes [bytes = "bytes", tag = 1],
        range_end: Bytes [bytes = "bytes", tag = 2],
        prev_kv: bool [bool, tag = 3],
    }
    /// The keys were deleted.
    DeleteRangeResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        deleted: i64 [int64, tag = 2],
        prev_kvs: Vec<KeyValue> [message, repeated, tag = 3],
    }
    /// A condition of a transaction.
    Compare {
        result: i32 [int32, tag = 1] in compare_result::NAMES,
        target: i32 [int32, tag = 2] in compare_target::NAMES,
        key: Bytes [bytes = "bytes", tag = 3],
        version: i64 [int64, tag = 4],
        create_revision: i64 [int64, tag = 5],
        mod_revision: i64 [int64, tag = 6],
        value: Bytes [bytes = "bytes", tag = 7],
        lease: i64 [int64, tag = 8],
        range_end: Bytes [bytes = "bytes", tag = 64],
    }
    /// An operation of a transaction: one of the fields.
    RequestOp {
        request_range: Option<Box<RangeRequest>> [message, optional, tag = 1],
        request_put: Option<Box<PutRequest>> [message, optional, tag = 2],
        request_delete_range: Option<Box<DeleteRangeRequest>> [message, optional, tag = 3],
        request_txn: Option<Box<TxnRequest>> [message, optional, tag = 4],
    }
    /// Its result: one of the fields.
    ResponseOp {
        response_range: Option<Box<RangeResponse>> [message, optional, tag = 1],
        response_put: Option<Box<PutResponse>> [message, optional, tag = 2],
        response_delete_range: Option<Box<DeleteRangeResponse>> [message, optional, tag = 3],
        response_txn: Option<Box<TxnResponse>> [message, optional, tag = 4],
    }
    /// A transaction.
    TxnRequest by nesting::request {
        compare: Vec<Compare> [message, repeated, tag = 1],
        success: Vec<RequestOp> [message, repeated, tag = 2],
        failure: Vec<RequestOp> [message, repeated, tag = 3],
    }
    /// Its results.
    TxnResponse by nesting::response {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        succeeded: bool [bool, tag = 2],
        responses: Vec<ResponseOp> [message, repeated, tag = 3],
    }
    /// Compacts the history.
    CompactionRequest {
        revision: i64 [int64, tag = 1],
        physical: bool [bool, tag = 2],
    }
}

// --- watches ---------------------------------------------------------------------------------------------------------

messages! {
    /// A message to a stream of watches: one of the fields.
    WatchRequest {
        create_request: Option<WatchCreateRequest> [message, optional, tag = 1],
        cancel_request: Option<WatchCancelRequest> [message, optional, tag = 2],
        progress_request: Option<Empty> [message, optional, tag = 3],
    }
    /// Starts a watch.
    WatchCreateRequest {
        key: Bytes [bytes = "bytes", tag = 1],
        range_end: Bytes [bytes = "bytes", tag = 2],
        start_revision: i64 [int64, tag = 3],
        progress_notify: bool [bool, tag = 4],
        filters: Vec<i32> [int32, repeated, tag = 5] in watch_filter::NAMES,
        prev_kv: bool [bool, tag = 6],
        watch_id: i64 [int64, tag = 7],
        fragment: bool [bool, tag = 8],
    }
    /// Ends a watch.
    WatchCancelRequest { watch_id: i64 [int64, tag = 1] }
    /// A message from a stream of watches.
    WatchResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        watch_id: i64 [int64, tag = 2],
        created: bool [bool, tag = 3],
        canceled: bool [bool, tag = 4],
        compact_revision: i64 [int64, tag = 5],
        cancel_reason: String [string, tag = 6],
        fragment: bool [bool, tag = 7],
        events: Vec<Event> [message, repeated, tag = 11],
    }
    /// A change of a key.
    Event {
        kind: i32 [int32, tag = 1] as "type" in event_type::NAMES,
        kv: Option<KeyValue> [message, optional, tag = 2],
        prev_kv: Option<KeyValue> [message, optional, tag = 3],
    }
}

// --- leases ----------------------------------------------------------------------------------------------------------

messages! {
    /// Grants a lease.
    LeaseGrantRequest {
        ttl: i64 [int64, tag = 1] as "TTL",
        id: i64 [int64, tag = 2] as "ID",
    }
    /// Names a lease: to revoke it, to keep it alive, or in a list.
    LeaseId { id: i64 [int64, tag = 1] as "ID" }
    /// A lease was granted, or kept alive.
    LeaseResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        id: i64 [int64, tag = 2] as "ID",
        ttl: i64 [int64, tag = 3] as "TTL",
    }
    /// Reads a lease.
    LeaseTimeToLiveRequest {
        id: i64 [int64, tag = 1] as "ID",
        keys: bool [bool, tag = 2],
    }
    /// The lease.
    LeaseTimeToLiveResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        id: i64 [int64, tag = 2] as "ID",
        ttl: i64 [int64, tag = 3] as "TTL",
        granted_ttl: i64 [int64, tag = 4] as "grantedTTL",
        keys: Vec<Bytes> [bytes = "bytes", repeated, tag = 5],
    }
    /// All leases.
    LeaseLeasesResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        leases: Vec<LeaseId> [message, repeated, tag = 2],
    }
}

// --- members and maintenance -----------------------------------------------------------------------------------------

messages! {
    /// A member of the cluster.
    Member {
        id: u64 [uint64, tag = 1] as "ID",
        name: String [string, tag = 2],
        peer_urls: Vec<String> [string, repeated, tag = 3] as "peerURLs",
        client_urls: Vec<String> [string, repeated, tag = 4] as "clientURLs",
        is_learner: bool [bool, tag = 5] as "isLearner",
    }
    /// All members.
    MemberListResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        members: Vec<Member> [message, repeated, tag = 2],
    }
    /// Adds a member that has not started yet.
    MemberAddRequest {
        peer_urls: Vec<String> [string, repeated, tag = 1] as "peerURLs",
        is_learner: bool [bool, tag = 2] as "isLearner",
    }
    /// That member, and all of them.
    MemberAddResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        member: Option<Member> [message, optional, tag = 2],
        members: Vec<Member> [message, repeated, tag = 3],
    }
    /// Asks for the members.
    MemberListRequest { linearizable: bool [bool, tag = 1] }
    /// Names a member to remove or to promote, or changes its URLs.
    MemberRequest {
        id: u64 [uint64, tag = 1] as "ID",
        peer_urls: Vec<String> [string, repeated, tag = 2] as "peerURLs",
    }
    /// A piece of a snapshot.
    SnapshotResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        remaining_bytes: u64 [uint64, tag = 2],
        blob: Bytes [bytes = "bytes", tag = 3],
    }
    /// An [`AlarmRequest`] with the alarm that it is about.
    AlarmChange {
        action: i32 [int32, tag = 1] in alarm_action::NAMES,
        member_id: u64 [uint64, tag = 2] as "memberID",
        alarm: i32 [int32, tag = 3] in alarm_type::NAMES,
    }
    /// An alarm of a member.
    AlarmMember {
        member_id: u64 [uint64, tag = 1] as "memberID",
        alarm: i32 [int32, tag = 2] in alarm_type::NAMES,
    }
    /// The alarms that are raised, or the one that was changed.
    AlarmResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        alarms: Vec<AlarmMember> [message, repeated, tag = 2],
    }
    /// Transfers the leadership.
    MoveLeaderRequest { target_id: u64 [uint64, tag = 1] as "targetID" }
    /// Lists, raises or clears alarms.
    AlarmRequest { action: i32 [int32, tag = 1] in alarm_action::NAMES }
    /// The status of one member.
    StatusResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        version: String [string, tag = 2],
        db_size: i64 [int64, tag = 3] as "dbSize",
        leader: u64 [uint64, tag = 4],
        raft_index: u64 [uint64, tag = 5] as "raftIndex",
        raft_term: u64 [uint64, tag = 6] as "raftTerm",
        raft_applied_index: u64 [uint64, tag = 7] as "raftAppliedIndex",
        errors: Vec<String> [string, repeated, tag = 8],
        db_size_in_use: i64 [int64, tag = 9] as "dbSizeInUse",
        is_learner: bool [bool, tag = 10] as "isLearner",
    }
    /// Asks for the hash of the keys.
    HashRequest { revision: i64 [int64, tag = 1] }
    /// The hash.
    HashResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        hash: u32 [uint32, tag = 2],
        compact_revision: i64 [int64, tag = 3],
    }
    /// Asks whether a service is serving; without a name, whether the server is.
    HealthCheckRequest { service: String [string, tag = 1] }
    /// The response of `grpc.health.v1`.
    HealthCheckResponse { status: i32 [int32, tag = 1] in serving_status::NAMES }
}

// --- users and roles -------------------------------------------------------------------------------------------------

messages! {
    /// Whether users are enabled.
    AuthStatusResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        enabled: bool [bool, tag = 2],
    }
    /// A user with a password: to authenticate, or to change the password.
    Login {
        name: String [string, tag = 1],
        password: String [string, tag = 2],
    }
    /// A change of password, with the field that [`Login`] lacks. Only for the gateway.
    PasswordChange {
        name: String [string, tag = 1],
        password: String [string, tag = 2],
        hashed_password: String [string, tag = 3] as "hashedPassword",
    }
    /// The token for further requests.
    AuthenticateResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        token: String [string, tag = 2],
    }
    /// Adds a user.
    AuthUserAddRequest {
        name: String [string, tag = 1],
        password: String [string, tag = 2],
        options: Option<UserAddOptions> [message, optional, tag = 3],
    }
    /// Its options.
    UserAddOptions { no_password: bool [bool, tag = 1] }
    /// Names a user, or a role that is added.
    Name { name: String [string, tag = 1] }
    /// Names a role.
    RoleName { role: String [string, tag = 1] }
    /// Grants a role.
    AuthUserGrantRoleRequest {
        user: String [string, tag = 1],
        role: String [string, tag = 2],
    }
    /// Revokes a role.
    AuthUserRevokeRoleRequest {
        name: String [string, tag = 1],
        role: String [string, tag = 2],
    }
    /// All users.
    AuthUserListResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        users: Vec<String> [string, repeated, tag = 2],
    }
    /// All roles, or those of a user.
    AuthRolesResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        roles: Vec<String> [string, repeated, tag = 2],
    }
    /// What a role may do with some keys.
    Permission {
        perm_type: i32 [int32, tag = 1] as "permType" in permission_type::NAMES,
        key: Bytes [bytes = "bytes", tag = 2],
        range_end: Bytes [bytes = "bytes", tag = 3],
    }
    /// The permissions of a role.
    AuthRoleGetResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        perm: Vec<Permission> [message, repeated, tag = 2],
    }
    /// Grants a permission.
    AuthRoleGrantPermissionRequest {
        name: String [string, tag = 1],
        perm: Option<Permission> [message, optional, tag = 2],
    }
    /// Revokes a permission.
    AuthRoleRevokePermissionRequest {
        role: String [string, tag = 1],
        key: Bytes [bytes = "bytes", tag = 2],
        range_end: Bytes [bytes = "bytes", tag = 3],
    }
}

// --- locks and elections ---------------------------------------------------------------------------------------------

messages! {
    /// Waits for a lock, or to become the leader with a value.
    CampaignRequest {
        name: Bytes [bytes = "bytes", tag = 1],
        lease: i64 [int64, tag = 2],
        value: Bytes [bytes = "bytes", tag = 3],
    }
    /// The lock is held, as long as this key exists.
    LockResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        key: Bytes [bytes = "bytes", tag = 2],
    }
    /// Releases it.
    UnlockRequest { key: Bytes [bytes = "bytes", tag = 1] }
    /// The caller leads.
    CampaignResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        leader: Option<LeaderKey> [message, optional, tag = 2],
    }
    /// The key of a leader.
    LeaderKey {
        name: Bytes [bytes = "bytes", tag = 1],
        key: Bytes [bytes = "bytes", tag = 2],
        rev: i64 [int64, tag = 3],
        lease: i64 [int64, tag = 4],
    }
    /// Changes a leader's value; or, without one, resigns.
    ProclaimRequest {
        leader: Option<LeaderKey> [message, optional, tag = 1],
        value: Bytes [bytes = "bytes", tag = 2],
    }
    /// Names an election.
    ElectionName { name: Bytes [bytes = "bytes", tag = 1] }
    /// Its leader.
    LeaderResponse {
        header: Option<ResponseHeader> [message, optional, tag = 1],
        kv: Option<KeyValue> [message, optional, tag = 2],
    }
}
