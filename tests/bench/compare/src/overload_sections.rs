//! What the page shows of the parts in which clients ask for too much: `overload`, `overload-protocols` and `reconnect`.

use crate::block::Block;
use crate::overload::{Bottleneck, LOADS_PERCENT, OVERLOADS_PERCENT, PROTOCOLS, RECOVERY_LIMIT};
use crate::plot::{Scale, draw_bars};
use crate::reconnect::CLIENTS;
use crate::results::{ONLY_STEP, Section};
use crate::system::System;
use crate::table::{Bars, Unit, markdown};

/// From ms to s.
const SECONDS: Unit = Unit { divisor: 1_000.0, decimals: 1 };

pub(crate) const OVERLOAD_METHOD: &str = "\
    Here 64 clients write at a fixed rate, without waiting for replies, and each write has a deadline of 5 s. Another client renews a lease of 10 s.\n\
    The narrow links between the nodes have 2 Mbit/s and a round trip of 30 ms, and carry values of 12 KB. Each slow disk is a loop device to\n\
    which its node may write 4 MB per second, with values of 50 KB. Both systems have election timeouts of 1 to 2 s.\n\n\
    A system's capacity is its own rate with eight writes in flight. Each load runs once, on a new cluster, and the systems run side by side. Writes\n\
    count if they end between its 8th and 28th second. In the slowdown, the links or disks are five times slower for 5 s, at half load.\n\
    Elections and the lease are checked after the load, when the limit is lifted and the cluster answers again.";

pub(crate) const PROTOCOLS_METHOD: &str = "\
    Here raftd runs alone behind the narrow links of the [last section](#overload), with the same load in each of its protocols. A Redis client opens a\n\
    connection for each write, and closes it when it gives up after 5 s. Its lease is a key with a TTL, which a script renews.\n\
    An HTTP/1.1 client does the same, but gives up after 2 s, which the server cannot know. Its leases and its greedy neighbour use the native protocol.\n\n\
    In the slowdown, the clients use 70 % of the capacity, and try each write up to three times, with pauses of a second.\n\
    In the mixed load, one greedy client keeps 2,000 writes of 12 KB in flight for 30 s. At the same node, 32 modest clients each write 128 bytes once\n\
    a second, and 32 more renew a lease of 10 s each.";

pub(crate) const RECONNECT_METHOD: &str = "\
    A thousand clients connect to raftd at once, from one address and with TLS (P-256), in one round. Each repeats a write with a timeout of 5 s until it\n\
    succeeds. A client that has restarted logs in with its password, and one that has only lost its connection with its token. Meanwhile a\n\
    connected client writes with pauses of 10 ms.";

pub(crate) fn overload(section: &Section) -> Vec<Block> {
    let mut groups = Vec::new();
    for bottleneck in Bottleneck::ALL {
        groups.extend(LOADS_PERCENT.map(|load| served_bars(section, bottleneck, load)));
    }
    let title = "Successful writes by offered load, in % of the system's capacity (longer is better)";

    let mut blocks = vec![Block::Chart(draw_bars(title, &groups, Scale::Shared))];
    blocks.extend(Bottleneck::ALL.map(|bottleneck| overload_table(section, bottleneck)));
    blocks
}

fn served_bars(section: &Section, bottleneck: Bottleneck, load_percent: u64) -> Bars {
    let figure = format!("{}.served_percent", bottleneck.name());
    let value = |system: System| Some((system, section.median(system.name(), load_percent, &figure)?));
    Bars {
        label: format!("{}, {}", bottleneck.title(), load_name(load_percent)),
        decimals: 0,
        values: System::ALL.into_iter().filter_map(value).collect(),
    }
}

fn overload_table(section: &Section, bottleneck: Bottleneck) -> Block {
    let systems = section.systems();
    let row = |label: &str, at: u64, figure: &str, print: fn(Option<f64>) -> String| {
        let figure = format!("{}.{figure}", bottleneck.name());
        let mut cells = vec![label.to_owned()];
        cells.extend(systems.iter().map(|system| print(section.median(system.name(), at, &figure))));
        cells
    };
    let tenths = |value| Unit::TENTHS.print(value);
    let whole = |value| Unit::WHOLE.print(value);

    let mut rows = vec![row("capacity, writes per second", ONLY_STEP, "capacity", tenths)];
    for load in LOADS_PERCENT {
        rows.push(row(&format!("successful per second at {}", load_name(load)), load, "ops_per_s", tenths));
        if load > 100 {
            rows.push(row("… failures with an unknown outcome, %", load, "unknown_percent", tenths));
            rows.push(row("… elections", load, "elections", whole));
            rows.push(row("… expired leases", load, "expired_leases", whole));
            rows.push(row("… peak memory, MiB", load, "peak_resident_bytes", |value| Unit::MIB.print(value)));
        }
    }
    rows.push(row(
        "after the slowdown, s until all new writes succeed",
        ONLY_STEP,
        "slowdown.failing_until_ms",
        recovery,
    ));
    rows.push(row("… and take at most a second", ONLY_STEP, "slowdown.slow_until_ms", recovery));

    let mut head = vec![bottleneck.title()];
    head.extend(systems.iter().map(|system| system.title()));
    Block::Text(markdown(&head, rows.into_iter()))
}

pub(crate) fn protocols(section: &Section) -> Block {
    // A cell is the sum of `figures`.
    let row = |label: &str, at: u64, figures: &[&str], unit: Unit| {
        let value = |protocol: &str| {
            let median = |figure| section.median(System::Raftd.name(), at, &format!("{protocol}.{figure}"));
            figures.iter().map(median).sum()
        };
        let mut cells = vec![label.to_owned()];
        cells.extend(PROTOCOLS.map(|(protocol, _)| unit.print(value(protocol))));
        cells
    };

    let mut rows = vec![row("capacity, writes per second", ONLY_STEP, &["capacity"], Unit::TENTHS)];
    for load in OVERLOADS_PERCENT {
        rows.push(row(&format!("successful at {}, % of it", load_name(load)), load, &["served_percent"], Unit::WHOLE));
        rows.push(row("… expired leases", load, &["expired_leases"], Unit::WHOLE));
    }
    rows.extend([
        row(
            "20 to 30 s after a slowdown: successful attempts, %",
            ONLY_STEP,
            &["slowdown.last_succeeded_percent"],
            Unit::WHOLE,
        ),
        row("mixed load: successful writes of modest clients", ONLY_STEP, &["mixed.succeeded"], Unit::WHOLE),
        row("… failed ones", ONLY_STEP, &["mixed.refused", "mixed.unknown"], Unit::WHOLE),
        row("… expired leases", ONLY_STEP, &["mixed.expired_leases"], Unit::WHOLE),
    ]);

    let mut head = vec![Bottleneck::Link.title()];
    head.extend(PROTOCOLS.map(|(_, title)| title));
    Block::Text(markdown(&head, rows.into_iter()))
}

fn load_name(percent: u64) -> String {
    format!("{} × the capacity", percent as f64 / 100.0)
}

fn recovery(took_ms: Option<f64>) -> String {
    if took_ms.is_some_and(|took_ms| took_ms > RECOVERY_LIMIT.as_millis() as f64) {
        return format!("over {}", RECOVERY_LIMIT.as_secs());
    }
    SECONDS.print(took_ms)
}

pub(crate) fn reconnect(section: &Section) -> Block {
    let head = ["", "passwords, one user", "passwords, a user each", "tokens, a user each"];
    let columns = [("passwords", 1), ("passwords", CLIENTS), ("tokens", CLIENTS)];
    let row = |label: &str, figure: &str, unit: Unit| {
        let value = |(wave, users)| section.median(System::Raftd.name(), users, &format!("{wave}.{figure}"));
        let mut cells = vec![label.to_owned()];
        cells.extend(columns.map(|column| unit.print(value(column))));
        cells
    };

    let rows = [
        row("until the last client is done, s", "took_ms", SECONDS),
        row("clients that gave up after two minutes", "left_out", Unit::WHOLE),
        row("failed calls", "failed_calls", Unit::WHOLE),
        row("elections", "elections", Unit::WHOLE),
        row("the connected client: median latency, ms", "connected.p50_us", Unit::THOUSANDS),
        row("… p99, ms", "connected.p99_us", Unit::THOUSANDS),
        row("… longest, ms", "connected.max_us", Unit::THOUSANDS),
        row("… failed calls", "connected.failed_calls", Unit::WHOLE),
    ];
    Block::Text(markdown(&head, rows.into_iter()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::tests::section;

    #[test]
    fn the_end_of_the_load_is_not_taken_for_a_recovery() {
        let times = section("link.slowdown.failing_until_ms", &[("raftd", 1, 1_500.0), ("etcd", 1, 25_000.0)]);
        let Block::Text(table) = overload_table(&times, Bottleneck::Link) else { panic!("a table is text") };
        assert!(table.contains("succeed | 1.5 | over 20 |"), "{table}");
    }

    #[test]
    fn a_modest_write_has_failed_whether_or_not_its_outcome_is_known() {
        let mut failures = section("etcd.mixed.refused", &[("raftd", 1, 2.0)]);
        failures.points.extend(section("etcd.mixed.unknown", &[("raftd", 1, 3.0)]).points);
        let Block::Text(table) = protocols(&failures) else { panic!("a table is text") };
        assert!(table.lines().any(|line| line.contains("failed ones") && line.contains("| 5 |")), "{table}");
    }
}
