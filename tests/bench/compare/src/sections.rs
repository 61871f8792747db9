//! What the page shows of each part. The prose says how a figure was measured, and never how it came out: it has to hold for every run.

use crate::block::Block;
use crate::curves::{self, Curve};
use crate::features;
use crate::loads::{BUSY, FLOOR, SATURATED, SINGLE};
use crate::overload_sections::{OVERLOAD_METHOD, PROTOCOLS_METHOD, RECONNECT_METHOD, overload, protocols, reconnect};
use crate::part::Part;
use crate::plot::{Line, Scale, draw, draw_bars};
use crate::results::{ONLY_STEP, Section, median};
use crate::system::System;
use crate::table::{Bars, Row, Unit, comparison, markdown, number, whole_number};

/// The section of a part, without its heading.
pub(crate) fn blocks(part: Part, section: &Section) -> Vec<Block> {
    let mut blocks = vec![Block::Text(method(part).to_owned())];
    blocks.extend(match part {
        Part::Put => writes(section),
        Part::LargeValues => large_values(section),
        Part::Get | Part::Local | Part::Mix => reads(part, section),
        Part::EtcdApi => etcd_api(section),
        Part::Redis => redis(section),
        Part::RedisReplicated => vec![redis_replicated(section)],
        Part::RedisMemory => vec![redis_memory(section)],
        Part::Lua => vec![lua(section)],
        Part::Failover | Part::FailoverEqual => vec![gaps(section)],
        Part::Million => vec![million(section)],
        Part::Memory => vec![memory(section)],
        Part::Features => features::tables(section),
        Part::RoundTrips => round_trips(section),
        Part::Overload => overload(section),
        Part::OverloadProtocols => vec![protocols(section)],
        Part::Reconnect => vec![reconnect(section)],
        Part::Nodes => curve(part, section, &curves::MEMBERS),
        Part::Connections => curve(part, section, &curves::CONNECTIONS),
        Part::Keys => curve(part, section, &curves::KEYS),
        Part::Values => curve(part, section, &curves::VALUES),
        Part::Followers => vec![curve_table(section, &curves::FOLLOWERS)],
    });
    blocks
}

const fn method(part: Part) -> &'static str {
    match part {
        Part::Put => "Each round starts with empty stores. The rate with 1,024 in flight is the sustained one.",
        Part::LargeValues => {
            "These are sustained writes of 16,000 bytes to 1,000 keys, with 64 in flight. Three copies of a value are 48,000 bytes."
        }
        Part::Get => {
            "The store is filled by single writes, since etcd before 3.6 reads more slowly after large transactions."
        }
        Part::Local => "The leader answers from its own state, without making sure that it still leads.",
        Part::Mix => "Each request is a write with a chance of one in ten.",
        Part::EtcdApi => {
            "Both systems get the same gRPC requests for 10,000 keys, with 256 in flight on four connections. A transaction has one comparison\n\
             and one put. The watched key is written again when all watches have its last value."
        }
        Part::Redis => {
            "The leader of three raftd nodes runs beside **one unreplicated** Valkey with `appendfsync always`. The client is `valkey-benchmark`,\n\
             which measures latency in steps of 8 µs. BullMQ adds and works 5,000 empty jobs, 50 at a time. The bulk load is a million small\n\
             `SET`s from `valkey-cli --pipe`, and each `PING` during it opens a connection."
        }
        Part::RedisReplicated => {
            "Here Valkey has three nodes too, and `valkey-benchmark` sends it `WAITAOF 1 1` after each command or pipeline. Only `SET`s count."
        }
        Part::RedisMemory => {
            "This is how much a new server has grown after a million elements and a rest, in one round. Valkey is one node."
        }
        Part::Lua => {
            "The scripts of `tests/clients/redis/programs/script_costs.lua` run on raftd's leader, and on one Valkey with `appendfsync always`.\n\
             Each gives a ratio of the CPU times of these two processes."
        }
        Part::Failover => {
            "This is the longest gap between acknowledged writes when the leader's process is killed. raftd's followers notice that the process has\n\
             exited, and do not wait for their election timeout. If the leader's machine or network fails instead, they have to wait for it."
        }
        Part::FailoverEqual => {
            "Here both systems have election timeouts of 200 to 400 ms, and send a heartbeat every 20 ms."
        }
        Part::Million => {
            "The keys are written in transactions of 100, followed by 10,000 single writes and a rest. Only the follower's restart has several rounds. Servers\n\
             are stopped with `kill -9`. A follower has restarted when it serves the last write made before it was killed, and a cluster when it\n\
             acknowledges a write. etcd's backup comes from the leader. raftd's comes from a follower, which first has to write a snapshot, at\n\
             32 MiB per second, unless it has done so during the rest."
        }
        Part::Memory => {
            "These figures are from one round. Under load, raftd's include up to 256 MiB of history. Valkey's leave out the process that it forks\n\
             to rewrite its file. The peak under small writes is [above](#writes)."
        }
        Part::RoundTrips => {
            "Each node runs in a [network namespace](../internals/testing.md#slow-and-faulty-networks) of its own, and packets between them are delayed.\n\
             A figure is a median time divided by the round trip, from one round, so it includes the CPU and the disk. Unless a row says otherwise,\n\
             the round trip is 120 ms, the client runs beside its node, and both systems have the [timers](../operate/sites.md#timers) for that distance."
        }
        Part::Features => features::METHOD,
        Part::Overload => OVERLOAD_METHOD,
        Part::OverloadProtocols => PROTOCOLS_METHOD,
        Part::Reconnect => RECONNECT_METHOD,
        Part::Nodes => {
            "From here on raftd runs alone, by default with 256 writes in flight. All members share the cores and the disk."
        }
        Part::Connections => "Each connection has one request in flight, so every request needs its own system calls.",
        Part::Keys => "The store is filled first, and each write goes to a random key.",
        Part::Values => "This section uses 100 keys and 8 requests in flight.",
        Part::Followers => {
            "The slow follower is paused half of the time. The other nodes get the CPU time that it does not use."
        }
    }
}

fn writes(section: &Section) -> Vec<Block> {
    let single = [
        Row::new("median latency, ms", "p50_us", Unit::THOUSANDS),
        Row::new("p99, ms", "p99_us", Unit::THOUSANDS),
        Row::new("CPU time, µs", "servers.cpu_us_per_op", Unit::WHOLE),
        Row::new("bytes to disk, on a new cluster", "servers.disk_bytes_per_op", Unit::WHOLE),
        Row::new("bytes to disk, after the sustained writes", "later.servers.disk_bytes_per_op", Unit::WHOLE),
    ];
    let sustained = [
        Row::new("median latency, ms", "p50_us", Unit::THOUSANDS),
        Row::new("p99, ms", "p99_us", Unit::THOUSANDS),
        Row::new("CPU time per write, µs", "servers.cpu_us_per_op", Unit::TENTHS),
        Row::new("bytes to disk per write", "servers.disk_bytes_per_op", Unit::WHOLE),
        Row::new("peak memory, MiB", "servers.peak_resident_bytes", Unit::MIB),
    ];
    let mut blocks = vec![rate_chart(Part::Put, section), table("writes", section, &rate_rows(section))];
    blocks.push(table("a single write", section, &single.map(|row| row.at(SINGLE))));
    blocks.extend(floor(section));
    blocks.push(table("sustained writes", section, &sustained.map(|row| row.at(SATURATED))));
    blocks.extend(snapshot_share(section, SATURATED));
    blocks.extend(windows(section));
    blocks.extend(ceiling(section));
    blocks.extend(burst(section, SATURATED));
    blocks
}

fn large_values(section: &Section) -> Vec<Block> {
    let rows = [
        Row::new("per second", "ops_per_s", Unit::WHOLE),
        Row::new("median latency, ms", "p50_us", Unit::THOUSANDS),
        Row::new("p99, ms", "p99_us", Unit::THOUSANDS),
        Row::new("bytes to disk per write", "servers.disk_bytes_per_op", Unit::WHOLE),
        Row::new("peak memory, MiB", "servers.peak_resident_bytes", Unit::MIB),
    ];

    let mut blocks = vec![table("writes", section, &rows.map(|row| row.at(BUSY)))];
    blocks.extend(snapshot_share(section, BUSY));
    blocks.extend(burst(section, BUSY));
    blocks
}

fn burst(section: &Section, at: u64) -> Vec<Block> {
    let Some(length_ms) = section.median(System::Raftd.name(), at, "burst.measured_ms") else { return Vec::new() };
    let method = format!(
        "A burst is the first {:.0} s of the same load on a new cluster. raftd's log has no files to reuse yet, so it prepares new ones.",
        length_ms / 1e3
    );

    let rows = [
        Row::new("per second", "burst.ops_per_s", Unit::WHOLE),
        Row::new("p99, ms", "burst.p99_us", Unit::THOUSANDS),
        Row::new("bytes to disk per write", "burst.servers.disk_bytes_per_op", Unit::WHOLE),
    ];
    vec![Block::Text(method), table("writes in a burst", section, &rows.map(|row| row.at(at)))]
}

fn snapshot_share(section: &Section, at: u64) -> Option<Block> {
    let bytes = section.median(System::Raftd.name(), at, "servers.snapshot_bytes_per_op")?;
    Some(Block::Text(format!("Of raftd's bytes to disk, {} per write were snapshots.", number(bytes, 0))))
}

fn floor(section: &Section) -> Option<Block> {
    let figure = |name| section.median(FLOOR, SINGLE, name);
    Some(Block::Text(format!(
        "The lower bound for that latency was {:.0} µs: two round trips between sleeping threads ({:.0} µs each) and three concurrent\n\
         `fdatasync` calls ({:.0} µs).",
        figure("floor_us")?,
        figure("round_trip_us")?,
        figure("fdatasync_us")?,
    )))
}

/// What the windows of the sustained writes have held; `None` unless they were whole cycles.
fn windows(section: &Section) -> Option<Block> {
    let figure = |system: System, name| section.median(system.name(), SATURATED, name);
    let length = |system: System| Some(format!("{:.0} s for {}", figure(system, "measured_ms")? / 1e3, system.title()));
    let lengths: Vec<String> = System::ALL.into_iter().filter_map(length).collect();
    Some(Block::Text(format!(
        "These windows lasted {}. raftd's is a whole cycle: it begins when a node has completed\n\
         {} snapshots, when its history and its log have stopped growing, and ends when it has completed {} more.",
        lengths.join(", "),
        figure(System::Raftd, "after_snapshots")?,
        figure(System::Raftd, "snapshots")?,
    )))
}

fn ceiling(section: &Section) -> Option<Block> {
    let loop_us = section.median(System::Raftd.name(), SATURATED, "servers.loop_us_per_op").filter(|us| *us > 0.0)?;
    let thousands = number(1_000.0 / loop_us, 0);
    Some(Block::Text(format!(
        "In the same window, the leader's event loop took {loop_us:.1} µs per write. It is one thread, so at that cost its ceiling\n\
         is {thousands},000 writes per second, however many cores there are."
    )))
}

fn reads(part: Part, section: &Section) -> Vec<Block> {
    let mut rows = rate_rows(section);
    rows.push(Row::new("median latency, 1 in flight, µs", "p50_us", Unit::WHOLE).at(SINGLE));
    rows.push(Row::new("p99, 1,024 in flight, ms", "p99_us", Unit::THOUSANDS).at(SATURATED));
    vec![rate_chart(part, section), table("requests", section, &rows)]
}

fn etcd_api(section: &Section) -> Vec<Block> {
    // An operation of the load generator is one write with its thousand events.
    let events = Unit { divisor: 0.001, decimals: 0 };
    let rates = [
        Row::new("puts", "put.ops_per_s", Unit::WHOLE),
        Row::new("linearizable reads", "get.ops_per_s", Unit::WHOLE),
        Row::new("transactions", "txn.ops_per_s", Unit::WHOLE),
        Row::new("events for 1,000 watches of one key", "watch.ops_per_s", events),
    ];
    let costs = [
        Row::new("a put", "put.servers.cpu_us_per_op", Unit::TENTHS),
        Row::new("a linearizable read", "get.servers.cpu_us_per_op", Unit::TENTHS),
        Row::new("a transaction", "txn.servers.cpu_us_per_op", Unit::TENTHS),
        Row::new("an event", "watch.servers.cpu_us_per_op", Unit { divisor: 1_000.0, decimals: 1 }),
    ];
    vec![
        bar_chart("The etcd API: per second (longer is better)", section, &rates, Scale::PerGroup),
        table("per second", section, &rates),
        table("CPU time, µs", section, &costs),
    ]
}

fn redis(section: &Section) -> Vec<Block> {
    let latencies = [
        Row::new("`PING`", "ping.p50_us", Unit::WHOLE),
        Row::new("`GET`", "get.p50_us", Unit::WHOLE),
        Row::new("`GET` with `--redis-lease-reads`", "lease_get.p50_us", Unit::WHOLE),
        Row::new("`GET` while ten clients write another key", "get_beside_writers.p50_us", Unit::WHOLE),
    ];
    let rates = [
        Row::new("`SET`, 50 connections", "sets.ops_per_s", Unit::WHOLE),
        Row::new("`GET`, 50 connections", "gets.ops_per_s", Unit::WHOLE),
        Row::new("`LPUSH` and `RPOP`, 50 connections", "lists.ops_per_s", Unit::WHOLE),
        Row::new("`ZADD`, 50 connections", "zadds.ops_per_s", Unit::WHOLE),
        Row::new("BullMQ's jobs", "bullmq.rate", Unit::WHOLE),
    ];
    let bulk = [
        Row::new("another client's `PING`, median, ms", "bulk.p50_us", Unit::THOUSANDS),
        Row::new("the slowest `PING`, ms", "bulk.max_us", Unit::THOUSANDS),
        Row::new("the whole load, s", "bulk.took_ms", Unit::THOUSANDS),
        Row::new("peak memory, MiB", "bulk.peak_resident_bytes", Unit::MIB),
    ];
    vec![
        bar_chart("One Redis client: median latency in µs (shorter is better)", section, &latencies, Scale::PerGroup),
        table("one client, median µs", section, &latencies),
        table("per second", section, &rates),
        table("a bulk load", section, &bulk),
    ]
}

fn redis_replicated(section: &Section) -> Block {
    let rows = [
        Row::new("`SET`", "ops_per_s", Unit::WHOLE).at(1),
        Row::new("`SET` in pipelines of 16", "ops_per_s", Unit::WHOLE).at(16),
    ];
    table("per second, 50 connections", section, &rows)
}

fn redis_memory(section: &Section) -> Block {
    let rows = [
        Row::new("string of 128 bytes", "string_bytes", Unit::WHOLE),
        Row::new("list element of 128 bytes", "list_bytes", Unit::WHOLE),
        Row::new("sorted-set member of 16 bytes", "sorted_bytes", Unit::WHOLE),
        Row::new("hash of eight fields of 20 bytes", "hash_bytes", Unit::WHOLE),
    ];
    table("bytes for each", section, &rows)
}

fn lua(section: &Section) -> Block {
    let cost = |system: System, script: &str| section.median(system.name(), ONLY_STEP, script);
    let ratio = |script: &String| Some(cost(System::Raftd, script)? / cost(System::Valkey, script)?);
    let scripts = section.points.first().into_iter().flat_map(|point| point.figures.0.keys());
    let mut ratios: Vec<f64> = scripts.filter_map(ratio).collect();
    ratios.sort_by(f64::total_cmp);
    let row = spread("ratio", &ratios, Unit::RATIO);
    Block::Text(markdown(&["CPU time", "scripts", "lowest", "median", "highest"], std::iter::once(row)))
}

fn gaps(section: &Section) -> Block {
    let row = |system: System| {
        let gaps = section.values(system.name(), ONLY_STEP, "longest_gap_ms");
        spread(system.title(), &gaps, Unit::WHOLE)
    };
    Block::Text(markdown(
        &["gap, ms", "kills", "shortest", "median", "longest"],
        section.systems().into_iter().map(row),
    ))
}

/// A row with the count, the least, the median and the greatest of values in ascending order.
fn spread(label: &str, values: &[f64], unit: Unit) -> Vec<String> {
    let mut cells = vec![label.to_owned(), values.len().to_string()];
    cells.extend([values.first().copied(), median(values), values.last().copied()].map(|value| unit.print(value)));
    cells
}

fn million(section: &Section) -> Block {
    let rows = [
        Row::new("filling, s", "fill_ms", Unit::THOUSANDS),
        Row::new("memory before any compaction, MiB", "rest.resident_bytes", Unit::MIB),
        Row::new("restart of a follower, s", "follower_ms", Unit::THOUSANDS),
        Row::new("restart of the cluster, s", "cluster_ms", Unit::THOUSANDS),
        Row::new("backup, s", "backup.took_ms", Unit::THOUSANDS),
        Row::new("backup, MiB", "backup.bytes", Unit::MIB),
    ];
    table("", section, &rows)
}

fn memory(section: &Section) -> Block {
    let rows = [
        Row::new("a million keys, compacted, at rest", "rest.resident_bytes", Unit::MIB),
        Row::new("all of them deleted and compacted, at rest", "deleted.resident_bytes", Unit::MIB),
        Row::new(
            "peak with 512 MiB of 4 KiB values, while a follower catches up under writes",
            "large.peak_resident_bytes",
            Unit::MIB,
        ),
    ];
    table("MiB", section, &rows)
}

fn curve(part: Part, section: &Section, curve: &Curve) -> Vec<Block> {
    let title = format!("{}: {}", part.title(), curve_rate_name(curve));
    let point = |at| Some((at as f64, curve_rate(section, curve, at)?));
    let line = Line { system: System::Raftd, points: section.steps().into_iter().filter_map(point).collect() };
    vec![Block::Chart(draw(&title, curve.varied, &[line])), curve_table(section, curve)]
}

fn curve_table(section: &Section, curve: &Curve) -> Block {
    let row = |at| {
        let figure = |name| section.median(System::Raftd.name(), at, name);
        vec![
            (curve.label)(at),
            Unit::WHOLE.print(curve_rate(section, curve, at)),
            Unit::THOUSANDS.print(figure("p50_us")),
            Unit::THOUSANDS.print(figure("p99_us")),
            Unit::WHOLE.print(figure("servers.cpu_us_per_op")),
        ]
    };
    let head = [curve.varied, curve_rate_name(curve), "median ms", "p99 ms", "CPU µs per write"];
    Block::Text(markdown(&head, section.steps().into_iter().map(row)))
}

fn curve_rate(section: &Section, curve: &Curve, at: u64) -> Option<f64> {
    let rate = |at| section.median(System::Raftd.name(), at, "ops_per_s");
    match curve.usual {
        Some(usual) => Some(100.0 * rate(at)? / rate(usual)?),
        None => rate(at),
    }
}

const fn curve_rate_name(curve: &Curve) -> &'static str {
    if curve.usual.is_some() { "relative rate, %" } else { "per second" }
}

fn round_trips(section: &Section) -> Vec<Block> {
    let row = |label, figure| Row::new(label, figure, Unit::TENTHS);
    let requests = [
        row("write at the leader", "write_at_leader"),
        row("write at a follower", "write_at_follower"),
        row("linearizable read at the leader, 100 ms", "read_at_leader"),
        row("eight such readers, 120 ms", "eight_readers"),
        row("linearizable read at a follower", "read_at_follower"),
        row("the same, etcd API", "etcd_read_at_follower"),
        row("write until its event at a follower, etcd API", "event_at_follower"),
        row("write of 1 MB by a distant client, etcd API", "large_put"),
        row("one command with TLS by a distant client, 230 ms", "one_command"),
    ];
    let transfers = [
        row("snapshot of 30 MB to a follower, round trips", "snapshot"),
        row("backup of 30 MB to a distant client, round trips", "backup"),
        Row::new(
            "snapshot of 12 MB at 8 Mbit/s and 10 ms, default timers, s",
            "narrow_snapshot_ms",
            Unit { divisor: 1_000.0, decimals: 1 },
        ),
    ];
    let redis = [
        ("`PING` at the leader", "ping"),
        ("`MULTI`, eight commands and `EXEC`, each sent after the last reply", "multi"),
        ("`SET` of 8 MB at the leader", "large_set_at_leader"),
        ("`SET` of 8 MB at a follower", "large_set_at_follower"),
    ];
    let of_raftd = |(label, figure): (&str, &str)| {
        vec![label.to_owned(), Unit::TENTHS.print(section.median(System::Raftd.name(), ONLY_STEP, figure))]
    };
    let method = "For a distant client, the nodes are close together. Commands and backups use `raftctl` and `etcdctl`, and include their start. A snapshot\n\
                  lasts from the follower's start until it serves the last write.";
    vec![
        bar_chart("Round trips per request (shorter is better)", section, &requests, Scale::Shared),
        table("round trips", section, &requests),
        Block::Text(method.to_owned()),
        table("transfers", section, &transfers),
        Block::Text(markdown(&["round trips of a Redis client", "raftd"], redis.into_iter().map(of_raftd))),
    ]
}

fn table(corner: &str, section: &Section, rows: &[Row]) -> Block {
    Block::Text(comparison(corner, section, rows))
}

fn rate_rows(section: &Section) -> Vec<Row> {
    let row = |at| Row::new(&format!("per second, {} in flight", whole_number(at)), "ops_per_s", Unit::WHOLE).at(at);
    section.steps().into_iter().map(row).collect()
}

fn rate_chart(part: Part, section: &Section) -> Block {
    let line = |system: System| {
        let point = |at| Some((at as f64, section.median(system.name(), at, "ops_per_s")?));
        Line { system, points: section.steps().into_iter().filter_map(point).collect() }
    };
    let lines: Vec<Line> = section.systems().into_iter().map(line).collect();
    Block::Chart(draw(&format!("{}: operations per second", part.title()), "requests in flight", &lines))
}

fn bar_chart(title: &str, section: &Section, rows: &[Row], scale: Scale) -> Block {
    let groups: Vec<Bars> = rows.iter().map(|row| row.bars(section)).collect();
    Block::Chart(draw_bars(title, &groups, scale))
}
