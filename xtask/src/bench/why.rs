//! Explains the curves with figures of their run.

use super::part::Part;
use super::results::Section;
use super::system::System;

/// The explanation below a curve; empty for parts that compare systems.
pub(crate) fn why(part: Part, section: &Section) -> String {
    let figure = |name: &str, at: u64| section.median(System::Raftd.name(), at, name).unwrap_or_default();
    let servers = |at: u64| figure("servers.cpu_us_per_op", at);
    let client = |at: u64| figure("client_cpu_us_per_op", at);
    let disk = |at: u64| figure("servers.disk_bytes_per_op", at);
    let to_disk = |at: u64| disk(at) * figure("ops_per_s", at) / 1e6;
    let steps = section.steps();
    let (Some(first), Some(last)) = (steps.first().copied(), steps.last().copied()) else { return String::new() };
    let sentence = match part {
        Part::Nodes => format!(
            "All members share the cores and the disk, and each writes its own log. A write costs the servers {:.0} µs of CPU time and {:.0} bytes in a \
             cluster of {first}, and {:.0} µs and {:.0} bytes in a cluster of {last}.",
            servers(first),
            disk(first),
            servers(last),
            disk(last),
        ),
        Part::Connections => format!(
            "With few connections the disk is the limit, and with many the CPU. Concurrent writes share an `fdatasync`, so a write costs the servers \
             {:.0} µs with {first} connections and {:.0} µs with {last}. The client gains nothing: each connection has one request in flight, so every \
             request needs its own system calls. It spends {:.0} µs and {:.0} µs per write.",
            servers(first),
            servers(last),
            client(first),
            client(last),
        ),
        Part::Keys => format!(
            "A larger store fits the CPU's caches less well. A write costs {:.0} µs of CPU time with the fewest keys, and {:.0} µs with the most.",
            servers(first),
            servers(last),
        ),
        Part::Values => format!(
            "Small values are limited by the fixed cost of a write, and large ones by the disk. It writes {:.0} MB per second with the smallest values, \
             and {:.0} MB per second with the largest.",
            to_disk(first),
            to_disk(last),
        ),
        Part::Followers => format!(
            "A majority is two of three, so no write waits for the third node. The median latency is {:.1} ms with all nodes healthy, {:.1} ms with one \
             dead, and {:.1} ms with one that is paused half of the time. Throughput can even rise, because the others get its share of the CPU.",
            figure("p50_us", 0) / 1_000.0,
            figure("p50_us", 1) / 1_000.0,
            figure("p50_us", 2) / 1_000.0,
        ),
        Part::Put
        | Part::Get
        | Part::Local
        | Part::Mix
        | Part::Failover
        | Part::FailoverEqual
        | Part::Million
        | Part::Memory => {
            return String::new();
        }
    };
    format!("\n{sentence}\n")
}
