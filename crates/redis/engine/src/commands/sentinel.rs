//! Sentinel's answers. Every node names the leader, so a client that knows several addresses finds the cluster after any of them
//! has failed, and talks to the executor without a relay. An answer is that of the node and the port which the client has asked.

use redis_resp::Reply;

use super::introspection::help;
use crate::args::Args;
use crate::command::{LEADER, NO_AUTH, NO_KEYS, server};
use crate::error::{Error, Result};
use crate::server::{Command, Server};
use crate::topology::{Entrance, Member, Port, host_and_port};

/// They need no login, because libraries send none to sentinels unless they are configured to. The addresses are no secret to
/// anybody who can reach one of them.
pub(super) const COMMANDS: &[Command] = &[
    server("sentinel|get-master-addr-by-name", 3, NO_AUTH | LEADER, NO_KEYS, address),
    server("sentinel|masters", 2, NO_AUTH | LEADER, NO_KEYS, |server, _| Ok(Reply::array(describe_master(server)))),
    server("sentinel|master", 3, NO_AUTH | LEADER, NO_KEYS, master),
    server("sentinel|replicas", 3, NO_AUTH | LEADER, NO_KEYS, replicas),
    server("sentinel|slaves", 3, NO_AUTH | LEADER, NO_KEYS, replicas),
    server("sentinel|sentinels", 3, NO_AUTH | LEADER, NO_KEYS, sentinels),
    server("sentinel|myid", 2, NO_AUTH | LEADER, NO_KEYS, |server, _| Ok(run_id(entrance(server).node).into())),
    server("sentinel|help", 2, 0, NO_KEYS, help),
];

/// Only a node with a sentinel is sure to know which others are down.
pub(super) const OF_SENTINEL_ALONE: &[Command] = &[server("sentinel|ckquorum", 3, NO_AUTH | LEADER, NO_KEYS, ckquorum)];

/// The other commands that a sentinel serves. None shows or changes the connection of another client.
pub(super) const COMPANIONS: [&str; 18] = [
    "auth",
    "client|getname",
    "client|id",
    "client|info",
    "client|reply",
    "client|setinfo",
    "client|setname",
    "client|tracking",
    "command",
    "hello",
    "info",
    "ping",
    "psubscribe",
    "punsubscribe",
    "quit",
    "role",
    "subscribe",
    "unsubscribe",
];

const NO_SUCH_MASTER: Error = Error::fixed("ERR No such master with that name");

pub(super) fn run_id(number: u64) -> String {
    format!("{number:040x}")
}

fn entrance(server: &Server) -> Entrance {
    let reported = server.clients.all.get(&server.sender).and_then(|client| client.entrance);
    reported.unwrap_or(Entrance { node: server.topology.own, port: Port::Shared })
}

fn check_name(server: &Server, args: &mut Args<'_>) -> Result<()> {
    if *args.bytes()? == server.settings.master_name { Ok(()) } else { Err(NO_SUCH_MASTER) }
}

fn address(server: &mut Server, args: &mut Args<'_>) -> Result {
    let is_named = check_name(server, args).is_ok();
    let address = server.topology.master_address(entrance(server).port).filter(|_| is_named);
    Ok(address.map(host_and_port).map_or(Reply::NullArray, |(host, port)| Reply::array([host, port])))
}

fn instance(name: &str, address: &str, id: u64, flags: &str) -> Vec<(&'static str, String)> {
    let (host, port) = host_and_port(address);
    vec![("name", name.to_owned()), ("ip", host), ("port", port), ("runid", run_id(id)), ("flags", flags.to_owned())]
}

fn master(server: &mut Server, args: &mut Args<'_>) -> Result {
    check_name(server, args)?;
    describe_master(server).ok_or(NO_SUCH_MASTER)
}

fn describe_master(server: &Server) -> Option<Reply> {
    let topology = &server.topology;
    let master = topology.master.as_ref()?;
    let address = topology.master_address(entrance(server).port)?;
    let flags = if master.is_down { "s_down,master" } else { "master" };
    let mut fields = instance(&server.settings.master_name, address, master.id, flags);
    fields.extend([
        ("role-reported", "master".to_owned()),
        ("config-epoch", master.term.to_string()),
        ("num-slaves", topology.followers(entrance(server).port).count().to_string()),
        ("num-other-sentinels", server.cluster.others.to_string()),
        ("quorum", topology.quorum().to_string()),
    ]);
    Some(Reply::map(fields))
}

/// The master in one line, for `INFO`.
pub(super) fn summary(server: &Server) -> Option<String> {
    let status = if server.topology.master.as_ref()?.is_down { "sdown" } else { "ok" };
    let (host, port) = host_and_port(server.topology.master_address(Port::Sentinel)?);
    let name = &server.settings.master_name;
    let followers = server.topology.followers(Port::Sentinel).count();
    Some(format!(
        "name={name},status={status},address={host}:{port},slaves={followers},sentinels={}",
        server.cluster.others + 1
    ))
}

fn is_down(server: &Server, id: u64, member: &Member) -> bool {
    member.is_down || server.replicas.has_lost_contact_with(id)
}

/// The followers relay to the master, so their reads are as current as its own.
fn replicas(server: &mut Server, args: &mut Args<'_>) -> Result {
    check_name(server, args)?;
    let port = entrance(server).port;
    let (master_host, master_port) = server.topology.master_address(port).map(host_and_port).unwrap_or_default();
    Ok(Reply::array(server.topology.followers(port).map(|(id, member, address)| {
        let is_down = is_down(server, id, member);
        let mut fields = instance(address, address, id, if is_down { "s_down,slave,disconnected" } else { "slave" });
        fields.extend([
            ("master-link-status", if is_down { "err" } else { "ok" }.to_owned()),
            ("master-host", master_host.clone()),
            ("master-port", master_port.clone()),
        ]);
        Reply::map(fields)
    })))
}

/// The host and the port of the master, if the node of this client reports the role of a replica.
pub(super) fn master_of_replica(server: &Server) -> Option<(String, String)> {
    let asked = entrance(server);
    let is_replica = server.appearance.has_replica_role && asked.node != server.topology.own;
    server.topology.master_address(asked.port).filter(|_| is_replica).map(host_and_port)
}

/// The host, the port and the offset of each replica of this client's node. Only the leader has any.
pub(super) fn connected_replicas(server: &Server) -> Vec<(String, String, u64)> {
    let asked = entrance(server);
    if asked.node != server.topology.own {
        return Vec::new();
    }

    let epoch = server.db.draft.sealed().epoch;
    let describe = |(id, _, address)| {
        let progress = server.replicas.disks.get(&id)?;
        let (host, port) = host_and_port(address);
        Some((host, port, if progress.epoch == epoch { progress.parts } else { 0 }))
    };
    server.topology.followers(asked.port).filter_map(describe).collect()
}

fn sentinels(server: &mut Server, args: &mut Args<'_>) -> Result {
    check_name(server, args)?;
    let asked = entrance(server);
    let others = server.topology.members.iter().filter(|(id, _)| **id != asked.node);
    Ok(Reply::array(others.filter_map(|(id, member)| {
        let address = member.addresses.for_discovery(asked.port)?;
        let flags = if is_down(server, *id, member) { "s_down,sentinel" } else { "sentinel" };
        Some(Reply::map(instance(address, address, *id, flags)))
    })))
}

fn ckquorum(server: &mut Server, args: &mut Args<'_>) -> Result {
    check_name(server, args)?;
    let usable = server.topology.voters().filter(|voter| !voter.is_down).count();
    if usable < server.topology.quorum() {
        let cause = "Not enough available Sentinels to reach the majority and authorize a failover";
        return Err(Error(format!("NOQUORUM {usable} usable Sentinels. {cause}").into()));
    }
    Ok(Reply::Status(format!("OK {usable} usable Sentinels. Quorum and failover authorization can be reached").into()))
}
