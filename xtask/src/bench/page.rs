//! Writes `docs/operate/benchmarks.md` from the results.

use std::fmt::Write as _;
use std::path::Path;

use anyhow::{Context, Result};

use super::curves::followers_name;
use super::part::Part;
use super::plot::{Line, draw};
use super::results::{Results, Section};
use super::setting::Setting;
use super::system::System;
use super::why::why;

/// The folder beside the page, with the charts and the results.
pub(crate) const FOLDER: &str = "benchmarks";

const HEAD: &str = "# Benchmarks

This page compares raftd with etcd and Valkey. `cargo xtask bench --against etcd,valkey` takes the measurements and writes the page; `--only PART`
repeats one part, and `--render` rewrites the page from the stored results. [Performance](../internals/performance.md) explains what limits these figures.

Each system runs as three nodes on one machine and acknowledges a write after `fdatasync` on two of them. For Valkey that is a primary and two replicas
with `appendfsync always`, and `WAITAOF 1 1` after each batch of writes; it has no consensus and no history. One load generator (`tests/bench/load`) drives
all three. The systems take turns, and the figures are the medians over all `--rounds`. Unless a section says otherwise, the store holds 100,000 keys of
16 bytes with values of 128 bytes, and all requests go to the leader over 16 connections.

In the tables, CPU time and bytes to disk are per operation, and cover all servers together. Memory is the resident size of the largest server. A ratio is
raftd's figure divided by the other system's.
";

/// A column of a table: its name, the figure, the divisor for its unit, and the number of decimals.
type Column = (&'static str, &'static str, f64, usize);

const LOAD: &[Column] = &[
    ("per second", "ops_per_s", 1.0, 0),
    ("p50 ms", "p50_us", 1_000.0, 2),
    ("p99 ms", "p99_us", 1_000.0, 2),
    ("p99.9 ms", "p999_us", 1_000.0, 2),
    ("server CPU µs", "servers.cpu_us_per_op", 1.0, 1),
    ("client CPU µs", "client_cpu_us_per_op", 1.0, 1),
    ("bytes to disk", "servers.disk_bytes_per_op", 1.0, 0),
    ("memory MiB", "servers.resident_bytes", 1_048_576.0, 0),
];

const MILLION: &[Column] = &[
    ("fill s", "fill_ms", 1_000.0, 1),
    ("memory MiB", "read.servers.resident_bytes", 1_048_576.0, 0),
    ("follower restart s", "follower_ms", 1_000.0, 2),
    ("cluster restart s", "cluster_ms", 1_000.0, 2),
    ("backup s", "backup.took_ms", 1_000.0, 2),
    ("backup CPU s", "backup.servers.cpu_us_per_op", 1e6, 2),
    ("backup MiB", "backup.bytes", 1_048_576.0, 0),
];

const ABOUT_MILLION: &str = "
The keys are written in transactions of 100, followed by 100,000 single writes, and memory is measured 30 s later. Servers are stopped with `kill -9`.
A follower has restarted when it serves the last write made before it was killed, and a cluster has restarted when it acknowledges a write.
etcd's backup comes from the leader. raftd's comes from a follower whose snapshot is already up to date; after new writes, the follower would first
have to write another, at 32 MiB per second.
";

const ABOUT_MEMORY: &str = "
raftd's figures include its history, which is 256 MiB under load. Valkey's leave out the process that it forks to rewrite its file.
";

const ABOUT_FAILOVER: &str = "
The table shows the longest gap between acknowledged writes when the leader's process is killed. raftd's followers notice that the process has exited, and
do not wait for their election timeout. If the leader's machine or network fails instead, they have to wait for it.
";

const ABOUT_EQUAL_TIMERS: &str = "
Here both systems have election timeouts of 200 to 400 ms, and send a heartbeat every 20 ms.
";

const ABOUT_READS: &str = "
The store was filled by single writes, since etcd before 3.6 reads more slowly after large transactions. In a separate run with 256 requests in flight,
raftd 0.1.1 served about 15 times as many linearizable reads as etcd 3.6.4.
";

const ABOUT_VALUES: &str = "
This section uses 100 keys and 8 requests in flight, so its rates are lower than those of the others.
";

/// Writes the page and the charts into `folder`.
pub(crate) fn write(results: &Results, folder: &Path) -> Result<()> {
    let mut page = HEAD.to_owned();
    // A run names its machine once, unless single parts were repeated elsewhere.
    let mut settings: Vec<&Setting> = results.0.values().map(|section| &section.setting).collect();
    settings.dedup();
    if let [only] = settings[..] {
        write!(page, "\nAll figures are from one run: {}", setting(only))?;
    }
    for part in Part::ALL {
        let Some(section) = results.0.get(&part) else { continue };
        write!(page, "\n## {}\n\n", part.title())?;
        if settings.len() > 1 {
            writeln!(page, "{}", setting(&section.setting))?;
        }
        page += &match part {
            Part::Failover => gaps(section) + ABOUT_FAILOVER,
            Part::FailoverEqual => gaps(section) + ABOUT_EQUAL_TIMERS,
            Part::Million => table(part, section, MILLION) + ABOUT_MILLION,
            Part::Memory => memory(section) + ABOUT_MEMORY,
            Part::Values => table(part, section, LOAD) + ABOUT_VALUES + &why(part, section),
            Part::Get => table(part, section, LOAD) + ABOUT_READS,
            Part::Put | Part::Local | Part::Mix | Part::Nodes | Part::Connections | Part::Keys | Part::Followers => {
                table(part, section, LOAD) + &notes(part, section) + &why(part, section)
            }
        };
        if let Some(picture) = part.picture() {
            let name = format!("{FOLDER}/{picture}.svg");
            write_file(&folder.join(&name), &draw_part(part, section))?;
            write!(page, "\n![{}]({name})\n", chart_title(part))?;
        }
    }
    write_file(&folder.join("benchmarks.md"), &page)
}

fn write_file(path: &Path, text: &str) -> Result<()> {
    std::fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))
}

/// Where and how a part was measured.
fn setting(setting: &Setting) -> String {
    let Setting { machine, kernel, file_system, commit, versions, command } = setting;
    let versions: Vec<&str> = versions.values().map(String::as_str).collect();
    let versions = versions.join(", ");
    format!("{machine}; {file_system}, {kernel}; {versions} (commit {commit}). `{command}`\n")
}

/// The systems that have results.
fn measured(section: &Section) -> impl Iterator<Item = System> {
    System::ALL.into_iter().filter(|system| section.points.iter().any(|point| point.who == system.name()))
}

/// A row for each system at each step, and the ratio of their medians.
fn table(part: Part, section: &Section, columns: &[Column]) -> String {
    let names: Vec<&str> = columns.iter().map(|(name, ..)| *name).collect();
    let mut text =
        format!("| {} | | {} |\n|---|---|{}\n", part.varied(), names.join(" | "), "---|".repeat(columns.len()));
    for at in section.steps() {
        for system in measured(section) {
            let cells = columns.iter().map(|(_, figure, unit, digits)| {
                section
                    .median(system.name(), at, figure)
                    .map_or_else(|| "–".to_owned(), |value| number(value / unit, *digits))
            });
            text += &row(&step(part, at), system.name(), cells);
        }
        for peer in measured(section).filter(|system| *system != System::Raftd) {
            let cells = columns.iter().map(|(_, figure, ..)| {
                let median = |system: System| section.median(system.name(), at, figure);
                match (median(System::Raftd), median(peer)) {
                    (Some(ours), Some(theirs)) if ours > 0.0 && theirs > 0.0 => ratio(ours / theirs),
                    (Some(_) | None, Some(_) | None) => "–".to_owned(),
                }
            });
            text += &row(&step(part, at), &format!("ratio to {}", peer.name()), cells);
        }
    }
    text
}

/// A row for each figure, and a column for each system.
fn memory(section: &Section) -> String {
    let names: Vec<&str> = measured(section).map(System::name).collect();
    let mut text = format!("| | {} |\n|---|{}\n", names.join(" | "), "---|".repeat(names.len()));
    for (what, figure, unit) in super::memory::ROWS {
        let cell = |name: &&str| {
            section.median(name, 1, figure).map_or_else(|| "–".to_owned(), |value| number(value / unit, 0))
        };
        text += &format!("| {what} | {} |\n", names.iter().map(cell).collect::<Vec<_>>().join(" | "));
    }
    text
}

/// A step in words.
fn step(part: Part, at: u64) -> String {
    if part == Part::Followers { followers_name(at).to_owned() } else { number_of(at) }
}

fn row(at: &str, who: &str, cells: impl Iterator<Item = String>) -> String {
    format!("| {at} | {who} | {} |\n", cells.collect::<Vec<_>>().join(" | "))
}

/// The notes below the table of a load.
fn notes(part: Part, section: &Section) -> String {
    if part != Part::Put {
        return String::new();
    }
    let mut text = String::new();
    if let Some(floor) = section.median("floor", 1, "floor_us") {
        let part = |figure: &str| section.median("floor", 1, figure).unwrap_or_default();
        text += &format!(
            "\nIn the same run, the lower bound for the latency of a write was {floor:.0} µs: two round trips between sleeping threads ({:.0} µs each) and three \
             concurrent `fdatasync` calls ({:.0} µs).\n",
            part("round_trip_us"),
            part("fdatasync_us"),
        );
    }
    let median = |figure: &str| section.median(System::Raftd.name(), 1_024, figure).unwrap_or_default();
    text += &format!(
        "\nWith 1,024 requests in flight, each write costs raftd {:.0} bytes in the three logs, {:.0} for preallocating them, and {:.0} for snapshots.\n",
        median("servers.log_bytes_per_op"),
        median("servers.filled_ahead_bytes_per_op"),
        median("servers.snapshot_bytes_per_op"),
    );
    if let Some(loop_us) = section.median(System::Raftd.name(), 1_024, "servers.loop_us_per_op") {
        let thousands = 1_000.0 / loop_us;
        text += &format!(
            "The leader's event loop takes {loop_us:.1} µs per write, which would allow {thousands:.0},000 writes per second.\n"
        );
    }
    text
}

/// The table of how long writes stalled.
fn gaps(section: &Section) -> String {
    let mut text = "| | kills | shortest ms | median ms | longest ms |\n|---|---|---|---|---|\n".to_owned();
    for system in [System::Raftd, System::Etcd] {
        let gaps = section.values(system.name(), 1, "longest_gap_ms");
        let median = section.median(system.name(), 1, "longest_gap_ms");
        if let (Some(shortest), Some(median), Some(longest)) = (gaps.first(), median, gaps.last()) {
            text += &format!("| {} | {} | {shortest:.0} | {median:.0} | {longest:.0} |\n", system.name(), gaps.len());
        }
    }
    text
}

fn chart_title(part: Part) -> String {
    format!("{}: operations per second", part.title())
}

fn draw_part(part: Part, section: &Section) -> String {
    let lines = System::ALL.map(|system| {
        let value = |at: u64| section.median(system.name(), at, "ops_per_s");
        #[expect(clippy::cast_precision_loss, reason = "the steps are far below 2^52")]
        let points = section.steps().into_iter().filter_map(|at| Some((at as f64, value(at)?))).collect();
        Line { name: system.name().to_owned(), points }
    });
    draw(&chart_title(part), part.varied(), &lines)
}

/// A number with commas between thousands.
fn number_of(value: u64) -> String {
    let digits = value.to_string();
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

fn number(value: f64, digits: usize) -> String {
    let text = format!("{value:.digits$}");
    let (whole, rest) = text.split_once('.').map_or((text.as_str(), None), |(whole, rest)| (whole, Some(rest)));
    let whole = whole.parse().map_or_else(|_| whole.to_owned(), number_of);
    rest.map_or_else(|| whole.clone(), |rest| format!("{whole}.{rest}"))
}

fn ratio(value: f64) -> String {
    if value >= 1.0 { format!("{value:.1} ×") } else { format!("{value:.3} ×") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bench::results::tests::section;

    #[test]
    fn a_table_has_both_systems_and_their_ratio() {
        let section = section("ops_per_s", &[("raftd", 1_024, 90_000.0), ("etcd", 1_024, 9_000.0)]);
        assert_eq!(
            table(Part::Get, &section, &[("per second", "ops_per_s", 1.0, 0)]),
            "| requests in flight | | per second |\n|---|---|---|\n\
             | 1,024 | raftd | 90,000 |\n| 1,024 | etcd | 9,000 |\n| 1,024 | ratio to etcd | 10.0 × |\n"
        );
    }

    #[test]
    fn gaps_have_their_range() {
        let section = section("longest_gap_ms", &[("raftd", 1, 200.0), ("raftd", 1, 300.0), ("raftd", 1, 250.0)]);
        assert!(gaps(&section).ends_with("| raftd | 3 | 200 | 250 | 300 |\n"));
    }

    #[test]
    fn thousands_are_separated() {
        assert_eq!((number(1_234_567.0, 0).as_str(), number(1_234.5, 2).as_str()), ("1,234,567", "1,234.50"));
        assert_eq!((number(999.0, 0).as_str(), ratio(0.1).as_str()), ("999", "0.100 ×"));
    }
}
