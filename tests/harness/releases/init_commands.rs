//! The commands that create the folders of `raftd init` that are kept of each release, and run a cluster from them.

/// Two founders, a node that joins, and a client. A client's `env` names its files by absolute paths, which no copy would have.
pub(super) const CREATE: &str = r#"
    raftd init made --nodes 127.0.0.1:7001,127.0.0.1:7002 --names db.example
    raftd init made --add-node 127.0.0.1:7003
    raftd init made --add-client app
    sed -i "s|='\{0,1\}/.*/made/\([^']*\)'\{0,1\}|=made/\1|" made/admin/env made/clients/app/env
"#;

/// The certificates of nodes and clients last two years, so they are renewed first, for their recorded keys. The CAs last twenty.
pub(super) const RUN: &str = "
    raftd init made --renew > /dev/null
    raftd --config made/1/raftd.toml --check-config | settings | grep -v file=
    raftd --config made/3/raftd.toml --check-config | settings | grep -v file=
    start 1 --config ./made/1/raftd.toml --advertise @1
    start 2 --config ./made/2/raftd.toml --advertise @2
    with made/admin set color green
    start 3 --config ./made/3/raftd.toml --advertise @3 --join @1
    with made/admin member add 3=127.0.0.1:7003 --wait | shape
    with made/admin --user root --password-file made/ca/root-password get color
    with made/admin user add app --no-password > /dev/null
    with made/clients/app get color
    with made/admin user grant app root > /dev/null
    with made/clients/app get color
    raftd init made --add-client later > /dev/null
    with made/admin user add later --no-password > /dev/null
    with made/clients/later auth status
    raftd init made --add-node 127.0.0.1:7004 > /dev/null
    raftd --config made/4/raftd.toml --check-config | settings | grep -v file=
    stop
";
