//! Sentinel's answers. Every node is a sentinel that names the leader, so a client that knows several addresses finds the
//! cluster after any of them has failed, and talks to the executor without a relay.

use redis_resp::Reply;

use super::introspection::help;
use crate::args::Args;
use crate::command::{LEADER, NO_AUTH, NO_KEYS, server};
use crate::error::{Error, Result};
use crate::server::{Command, Server};

/// They need no login, because libraries send none to sentinels unless they are configured to. The addresses are no secret to
/// anybody who can reach one of them.
pub(super) const COMMANDS: &[Command] = &[
    server("sentinel|get-master-addr-by-name", 3, NO_AUTH | LEADER, NO_KEYS, address),
    server("sentinel|masters", 2, NO_AUTH | LEADER, NO_KEYS, |server, _| Ok(Reply::array([master(server)]))),
    server("sentinel|master", 3, NO_AUTH | LEADER, NO_KEYS, |server, args| {
        check_name(server, args).map(|()| master(server))
    }),
    server("sentinel|replicas", 3, NO_AUTH | LEADER, NO_KEYS, replicas),
    server("sentinel|slaves", 3, NO_AUTH | LEADER, NO_KEYS, replicas),
    server("sentinel|sentinels", 3, NO_AUTH | LEADER, NO_KEYS, sentinels),
    server("sentinel|help", 2, 0, NO_KEYS, help),
];

pub(super) fn host_and_port(address: &str) -> (String, String) {
    let (host, port) = address.rsplit_once(':').unwrap_or((address, "0"));
    (host.trim_matches(['[', ']']).to_owned(), port.to_owned())
}

fn check_name(server: &Server, args: &mut Args<'_>) -> Result<()> {
    if *args.bytes()? == server.settings.master_name {
        Ok(())
    } else {
        Err(Error::fixed("ERR No such master with that name"))
    }
}

fn address(server: &mut Server, args: &mut Args<'_>) -> Result {
    let (host, port) = host_and_port(&server.cluster.address);
    Ok(check_name(server, args).map_or(Reply::NullArray, |()| Reply::array([host, port])))
}

fn instance(name: &str, address: &str, role: &str) -> Vec<(&'static str, String)> {
    let (host, port) = host_and_port(address);
    vec![("name", name.to_owned()), ("ip", host), ("port", port), ("flags", role.to_owned())]
}

fn master(server: &Server) -> Reply {
    let others = server.cluster.others;
    let counts = [
        ("config-epoch", server.db.draft.sealed().epoch as usize),
        ("num-slaves", 0),
        ("num-other-sentinels", others),
        ("quorum", others.div_ceil(2) + 1),
    ];
    let mut fields = instance(&server.settings.master_name, &server.cluster.address, "master");
    fields.extend(counts.map(|(name, count)| (name, count.to_string())));
    Reply::map(fields)
}

/// A follower would only relay a read, so none is offered. Libraries then read from the master.
fn replicas(server: &mut Server, args: &mut Args<'_>) -> Result {
    check_name(server, args).map(|()| Reply::Array(Vec::new()))
}

fn sentinels(server: &mut Server, args: &mut Args<'_>) -> Result {
    check_name(server, args)?;
    Ok(Reply::array(server.cluster.sentinels.iter().map(|address| Reply::map(instance(address, address, "sentinel")))))
}
