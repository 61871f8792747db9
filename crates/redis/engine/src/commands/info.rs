//! `INFO`. Every node reports the executor's figures, so every node says that it is the master. Counters start again with
//! each epoch, as they do in a Redis that is restarted.

use redis_resp::Reply;

use super::sentinel;
use crate::args::Args;
use crate::clients::Subscription;
use crate::command::{LEADER, NO_KEYS, NO_SCRIPT, server};
use crate::counters::Calls;
use crate::db::{DATABASES, Db};
use crate::environment::{Mode, Process};
use crate::error::Result;
use crate::server::{Command, Server};
use crate::topology::{Port, host_and_port};

pub(super) const COMMANDS: &[Command] =
    &[server("info", -1, 0, NO_KEYS, info), server("role", 1, NO_SCRIPT | LEADER, NO_KEYS, role)];

/// Names and values. A name may contain the code of an error, for which a script can choose any bytes.
type Fields = Vec<(Vec<u8>, String)>;
type Section = (&'static str, fn(&mut Server) -> Fields);

macro_rules! fields {
    ($($name:ident: $value:expr),* $(,)?) => { vec![$((stringify!($name).into(), $value.to_string())),*] };
}

const SECTIONS: &[Section] = &[
    ("Server", about_server),
    ("Clients", clients),
    ("Memory", memory),
    ("Persistence", persistence),
    ("Stats", stats),
    ("Replication", replication),
    ("CPU", cpu),
    ("Modules", |_| Fields::new()),
    ("Commandstats", commands),
    ("Errorstats", errors),
    ("Cluster", |_| fields![cluster_enabled: 0]),
    ("Keyspace", keyspace),
];

const OF_SENTINEL: &[Section] =
    &[("Server", about_server), ("Clients", clients), ("Stats", stats), ("Sentinel", about_master)];

fn info(server: &mut Server, args: &mut Args<'_>) -> Result {
    let wanted: Vec<_> = std::iter::from_fn(|| args.keyword()).collect();
    let has = |word: &str| wanted.iter().any(|name| name.eq_ignore_ascii_case(word));
    let (wants_all, wants_default) = (has("all") || has("everything"), wanted.is_empty() || has("default"));
    let is_wanted = |(title, _): &Section| wants_all || has(title) || (wants_default && *title != "Commandstats");
    let all = if server.mode == Mode::Sentinel { OF_SENTINEL } else { SECTIONS };

    let mut text = Vec::new();
    for (title, fields) in all.iter().copied().filter(is_wanted) {
        let gap = if text.is_empty() { "" } else { "\r\n" };
        [gap, "# ", title, "\r\n"].iter().for_each(|part| text.extend_from_slice(part.as_bytes()));
        for (name, value) in fields(server) {
            [&*name, b":", value.as_bytes(), b"\r\n"].iter().for_each(|part| text.extend_from_slice(part));
        }
    }
    Ok(Reply::text(text))
}

/// A figure that the system does not provide is left out, since a zero would be false.
fn of_process(server: &Server, fields: impl FnOnce(Process) -> Fields) -> Fields {
    server.host.as_ref().and_then(|host| host.process()).map(fields).unwrap_or_default()
}

fn about_server(server: &mut Server) -> Fields {
    let uptime = server.clock.monotonic().saturating_sub(server.counters.started_at).as_secs();
    let own = fields![
        redis_version: server.version(),
        redis_mode: server.mode.name(),
        raftd_version: env!("CARGO_PKG_VERSION"),
        raftd_epoch: server.db.draft.sealed().epoch,
        raftd_leader: server.topology.master_address(Port::Shared).unwrap_or_default(),
        arch_bits: usize::BITS,
        run_id: run_id(server),
        tcp_port: host_and_port(&server.cluster.address).1,
        server_time_usec: server.now.as_micros(),
        uptime_in_seconds: uptime,
        uptime_in_days: uptime / 86_400,
    ];
    [own, of_process(server, |process| fields![process_id: process.id])].concat()
}

/// That of the data changes whenever connections and scripts of `EVAL` are lost.
fn run_id(server: &Server) -> String {
    sentinel::run_id(if server.mode == Mode::Sentinel { server.topology.own } else { server.db.draft.sealed().epoch })
}

fn replication(server: &mut Server) -> Fields {
    let role = match sentinel::master_of_replica(server) {
        Some((host, port)) => fields![role: "slave", master_host: host, master_port: port, master_link_status: "up"],
        None => fields![role: "master"],
    };

    let describe = |(index, (host, port, offset))| {
        (format!("slave{index}").into(), format!("ip={host},port={port},state=online,offset={offset},lag=0"))
    };
    let replicas = Fields::from_iter(sentinel::connected_replicas(server).into_iter().enumerate().map(describe));
    let offset = fields![master_repl_offset: server.db.draft.sealed().parts];
    [role, fields![connected_slaves: replicas.len()], replicas, offset].concat()
}

fn about_master(server: &mut Server) -> Fields {
    let master = sentinel::summary(server).map(|summary| fields![master0: summary]).unwrap_or_default();
    [fields![sentinel_masters: master.len(), sentinel_tilt: 0], master].concat()
}

fn clients(server: &mut Server) -> Fields {
    let subscribers = server.clients.connected().filter(|(id, _)| server.channels.is_subscriber(*id));
    let own = fields![
        connected_clients: server.clients.connected().count(),
        blocked_clients: server.waiters.len(),
        pubsub_clients: subscribers.count(),
        watching_clients: server.watches.client_count(),
        total_watched_keys: server.watches.key_count(),
        total_blocking_keys: server.waiters.keys().count(),
        total_blocking_keys_on_nokey: server.waiters.keys_watched_for_removal(),
        tracking_clients: server.caches.trackers.ids().len(),
    ];
    [own, server.max_clients().map(|count| fields![maxclients: count]).unwrap_or_default()].concat()
}

fn memory(server: &mut Server) -> Fields {
    let used = server.db.tree().size_bytes();
    let peak = server.counters.peak_bytes.max(used);
    let request_bytes: usize = server.clients.all.iter().map(|(id, client)| server.request_bytes(*id, client)).sum();
    let own = fields![
        used_memory: used,
        used_memory_human: human(used),
        used_memory_peak: peak,
        used_memory_peak_human: human(peak),
        used_memory_dataset: used,
        mem_clients_normal: request_bytes + server.clients.held_bytes() + server.retained_bytes,
        number_of_cached_scripts: server.sources.len(&server.db),
        maxmemory: server.settings.quota_bytes,
        maxmemory_human: human(server.settings.quota_bytes),
        maxmemory_policy: "noeviction",
    ];
    let of_system = of_process(server, |process| {
        fields![
            used_memory_rss: process.resident_bytes,
            used_memory_rss_human: human(process.resident_bytes),
            total_system_memory: process.system_memory_bytes,
            total_system_memory_human: human(process.system_memory_bytes),
        ]
    });
    [own, of_system].concat()
}

fn cpu(server: &mut Server) -> Fields {
    of_process(server, |process| {
        fields![
            used_cpu_sys: format!("{:.6}", process.system_time.as_secs_f64()),
            used_cpu_user: format!("{:.6}", process.user_time.as_secs_f64()),
        ]
    })
}

fn human(size_bytes: u64) -> String {
    match [(40, 'T'), (30, 'G'), (20, 'M'), (10, 'K')].into_iter().find(|(bits, _)| size_bytes >> bits > 0) {
        Some((bits, unit)) => format!("{:.2}{unit}", size_bytes as f64 / (1_u64 << bits) as f64),
        None => format!("{size_bytes}B"),
    }
}

fn persistence(server: &mut Server) -> Fields {
    fields![
        loading: 0,
        async_loading: 0,
        rdb_bgsave_in_progress: 0,
        aof_enabled: 1,
        aof_rewrite_in_progress: 0,
        aof_last_write_status: if server.db.is_disk_full { "err" } else { "ok" },
    ]
}

fn stats(server: &mut Server) -> Fields {
    fields![
        total_connections_received: server.counters.connections,
        total_commands_processed: server.counters.commands,
        instantaneous_ops_per_sec: server.counters.commands_per_second(),
        total_net_input_bytes: server.counters.input_bytes,
        total_net_output_bytes: server.counters.output_bytes,
        rejected_connections: server.refused_connections() - server.counters.refused_before,
        expired_subkeys: server.db.expired_fields,
        expired_keys: server.db.expired_keys,
        evicted_keys: 0,
        keyspace_hits: server.db.hits,
        keyspace_misses: server.db.misses,
        pubsub_channels: server.channels.names(Subscription::Channel).count(),
        pubsub_patterns: server.channels.names(Subscription::Pattern).count(),
        pubsubshard_channels: server.channels.names(Subscription::Shard).count(),
        tracking_total_keys: server.caches.copies.name_count(),
        tracking_total_items: server.caches.copies.len(),
        tracking_total_prefixes: server.caches.trackers.prefix_count(),
        total_error_replies: server.counters.errors,
        raftd_changes: server.changes,
        raftd_returned_elements: server.receipts.returned_elements,
    ]
}

/// Exporters find these figures by their position, so none may be left out.
fn commands(server: &mut Server) -> Fields {
    let line = |Calls { name, answered, failed, rejected, time }: &Calls| {
        let usec = time.as_micros();
        let mean = usec as f64 / (*answered).max(1) as f64;
        let figures = format!(
            "calls={answered},usec={usec},usec_per_call={mean:.2},rejected_calls={rejected},failed_calls={failed}"
        );
        (format!("cmdstat_{name}").into(), figures)
    };
    let mut fields: Fields = server.counters.by_command.values().map(line).collect();
    fields.sort();
    fields
}

fn errors(server: &mut Server) -> Fields {
    let harmless = |byte: &u8| if b"#:\r\n".contains(byte) { b'_' } else { *byte };
    let name = |code: &[u8]| b"errorstat_".iter().chain(code).map(harmless).collect();
    server.counters.errors_by_code.iter().map(|(code, count)| (name(code), format!("count={count}"))).collect()
}

fn keyspace(server: &mut Server) -> Fields {
    let line = |db: &mut Db| {
        let keys = Some(db.key_count()).filter(|keys| *keys > 0)?;
        let (expires, subexpiry) = (db.deadline_count(), db.expiring_hash_count());
        Some((
            format!("db{}", db.database).into(),
            format!("keys={keys},expires={expires},avg_ttl=0,subexpiry={subexpiry}"),
        ))
    };
    (0..DATABASES).filter_map(|database| server.db.in_database(database, line)).collect()
}

fn role(server: &mut Server, _: &mut Args<'_>) -> Result {
    if server.mode == Mode::Sentinel {
        return Ok(Reply::Array(vec!["sentinel".into(), Reply::array([server.settings.master_name.clone()])]));
    }
    if let Some((host, port)) = sentinel::master_of_replica(server) {
        let port: i64 = port.parse().unwrap_or_default();
        let offset = server.db.draft.sealed().parts;
        return Ok(Reply::Array(vec!["slave".into(), host.into(), port.into(), "connected".into(), offset.into()]));
    }

    let replicas = sentinel::connected_replicas(server).into_iter();
    let replicas = Reply::array(replicas.map(|(host, port, offset)| Reply::array([host, port, offset.to_string()])));
    Ok(Reply::Array(vec!["master".into(), server.db.draft.sealed().parts.into(), replicas]))
}
