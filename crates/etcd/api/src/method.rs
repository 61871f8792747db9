//! The methods, and their paths in gRPC and in JSON.

macro_rules! methods {
    ($($method:ident $grpc:literal $json:literal,)*) => {
        /// A method of the API.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Method {
            $(#[doc = concat!("`", $grpc, "`")] $method,)*
        }

        impl Method {
            /// All of them.
            pub const ALL: &[Self] = &[$(Self::$method),*];

            /// Its path in gRPC.
            pub const fn grpc_path(self) -> &'static str {
                match self { $(Self::$method => $grpc,)* }
            }

            /// Its path in JSON, after `/v3/`; empty if only gRPC has it.
            pub const fn json_path(self) -> &'static str {
                match self { $(Self::$method => $json,)* }
            }
        }
    };
}

methods! {
    Range "/etcdserverpb.KV/Range" "kv/range",
    Put "/etcdserverpb.KV/Put" "kv/put",
    DeleteRange "/etcdserverpb.KV/DeleteRange" "kv/deleterange",
    Txn "/etcdserverpb.KV/Txn" "kv/txn",
    Compact "/etcdserverpb.KV/Compact" "kv/compaction",
    Watch "/etcdserverpb.Watch/Watch" "watch",
    LeaseGrant "/etcdserverpb.Lease/LeaseGrant" "lease/grant",
    LeaseRevoke "/etcdserverpb.Lease/LeaseRevoke" "lease/revoke",
    LeaseKeepAlive "/etcdserverpb.Lease/LeaseKeepAlive" "lease/keepalive",
    LeaseTimeToLive "/etcdserverpb.Lease/LeaseTimeToLive" "lease/timetolive",
    LeaseLeases "/etcdserverpb.Lease/LeaseLeases" "lease/leases",
    MemberAdd "/etcdserverpb.Cluster/MemberAdd" "cluster/member/add",
    MemberRemove "/etcdserverpb.Cluster/MemberRemove" "cluster/member/remove",
    MemberUpdate "/etcdserverpb.Cluster/MemberUpdate" "cluster/member/update",
    MemberList "/etcdserverpb.Cluster/MemberList" "cluster/member/list",
    MemberPromote "/etcdserverpb.Cluster/MemberPromote" "cluster/member/promote",
    Alarm "/etcdserverpb.Maintenance/Alarm" "maintenance/alarm",
    Status "/etcdserverpb.Maintenance/Status" "maintenance/status",
    Defragment "/etcdserverpb.Maintenance/Defragment" "maintenance/defragment",
    Hash "/etcdserverpb.Maintenance/Hash" "maintenance/hash",
    HashKv "/etcdserverpb.Maintenance/HashKV" "maintenance/hashkv",
    Snapshot "/etcdserverpb.Maintenance/Snapshot" "maintenance/snapshot",
    MoveLeader "/etcdserverpb.Maintenance/MoveLeader" "maintenance/transfer-leadership",
    AuthEnable "/etcdserverpb.Auth/AuthEnable" "auth/enable",
    AuthDisable "/etcdserverpb.Auth/AuthDisable" "auth/disable",
    AuthStatus "/etcdserverpb.Auth/AuthStatus" "auth/status",
    Authenticate "/etcdserverpb.Auth/Authenticate" "auth/authenticate",
    UserAdd "/etcdserverpb.Auth/UserAdd" "auth/user/add",
    UserGet "/etcdserverpb.Auth/UserGet" "auth/user/get",
    UserList "/etcdserverpb.Auth/UserList" "auth/user/list",
    UserDelete "/etcdserverpb.Auth/UserDelete" "auth/user/delete",
    UserChangePassword "/etcdserverpb.Auth/UserChangePassword" "auth/user/changepw",
    UserGrantRole "/etcdserverpb.Auth/UserGrantRole" "auth/user/grant",
    UserRevokeRole "/etcdserverpb.Auth/UserRevokeRole" "auth/user/revoke",
    RoleAdd "/etcdserverpb.Auth/RoleAdd" "auth/role/add",
    RoleGet "/etcdserverpb.Auth/RoleGet" "auth/role/get",
    RoleList "/etcdserverpb.Auth/RoleList" "auth/role/list",
    RoleDelete "/etcdserverpb.Auth/RoleDelete" "auth/role/delete",
    RoleGrantPermission "/etcdserverpb.Auth/RoleGrantPermission" "auth/role/grant",
    RoleRevokePermission "/etcdserverpb.Auth/RoleRevokePermission" "auth/role/revoke",
    Lock "/v3lockpb.Lock/Lock" "lock/lock",
    Unlock "/v3lockpb.Lock/Unlock" "lock/unlock",
    Campaign "/v3electionpb.Election/Campaign" "election/campaign",
    Proclaim "/v3electionpb.Election/Proclaim" "election/proclaim",
    Leader "/v3electionpb.Election/Leader" "election/leader",
    Observe "/v3electionpb.Election/Observe" "election/observe",
    Resign "/v3electionpb.Election/Resign" "election/resign",
    HealthCheck "/grpc.health.v1.Health/Check" "health",
    HealthWatch "/grpc.health.v1.Health/Watch" "health/watch",
    RangeStream "/etcdserverpb.KV/RangeStream" "",
}

impl Method {
    /// The method at a path of gRPC.
    pub fn of_grpc(path: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|method| method.grpc_path() == path)
    }

    /// The method at a path of JSON, also at those of older versions of etcd.
    pub fn of_json(path: &str) -> Option<Self> {
        let path = ["/v3/", "/v3beta/", "/v3alpha/"].iter().find_map(|version| path.strip_prefix(version))?;
        let path = path.strip_prefix("kv/").filter(|rest| rest.starts_with("lease/")).unwrap_or(path);
        Self::ALL.iter().copied().find(|method| method.json_path() == path && !path.is_empty())
    }
}
