//! Writes `docs/operate/benchmarks.md` from the results.

use std::fmt::Write as _;
use std::path::Path;

use anyhow::{Context, Result};

use super::curves::followers_name;
use super::goals::GOALS;
use super::part::Part;
use super::plot::{Line, draw};
use super::results::{Results, Section};
use super::setting::Setting;
use super::system::System;
use super::why::why;

/// The folder beside the page, with the charts and the results.
pub(crate) const FOLDER: &str = "benchmarks";

const HEAD: &str = "# Benchmarks

raftd and etcd side by side, measured and written by `cargo xtask bench --against etcd`: three nodes on one machine, the same load from the same
generator (`tests/load`), each system through its own client library. Both acknowledge a write after `fdatasync` on a majority. The systems take turns;
figures are medians of the rounds. Keys have 16 bytes, values 128; there are 100,000 keys, and all requests go to the leader over 16 connections.

Compare only figures of one section. `--only PART` repeats a part, and `--render` writes the page from the kept results.
";

/// Shown while reads are compared with etcd 3.4. The figures of 3.6 are from a separate run, which the kept results do not include.
const ABOUT_OLD_READS: &str = "
**Linearizable reads are about 15 times as fast as those of etcd 3.6.** The read ratios on this page are higher because their baseline is etcd 3.4,
which reads slowly after it was filled by transactions. A separate run of the same generator had these rates with 256 in flight (two rounds, raftd 0.1.1,
2 cores of AMD EPYC):

| | linearizable reads per second |
|---|---|
| raftd | 166,000 and 204,000 |
| etcd 3.6.4 | 11,600 and 12,000 |
| etcd 3.4.23, filled by single puts | 7,000 |
| etcd 3.4.23, filled by transactions as on this page | 4,400 and 5,000 |

Local reads, mixed load and the latency of one read were not measured against 3.6. Its writes are no faster than those of 3.4.
";

/// A column of a table: its name, the figure, the divisor for its unit, and the number of decimals.
type Column = (&'static str, &'static str, f64, usize);

const LOAD: &[Column] = &[
    ("a second", "ops_per_s", 1.0, 0),
    ("p50 ms", "p50_us", 1_000.0, 2),
    ("p99 ms", "p99_us", 1_000.0, 2),
    ("p99.9 ms", "p999_us", 1_000.0, 2),
    ("server CPU µs", "servers.cpu_us_per_op", 1.0, 1),
    ("client CPU µs", "client_cpu_us_per_op", 1.0, 1),
    ("bytes to disk", "servers.disk_bytes_per_op", 1.0, 0),
    ("memory MiB", "servers.resident_bytes", 1_048_576.0, 0),
];

const MILLION: &[Column] = &[
    ("filled in s", "fill_ms", 1_000.0, 1),
    ("memory of a node MiB", "read.servers.resident_bytes", 1_048_576.0, 0),
    ("a follower restarts in s", "follower_ms", 1_000.0, 2),
    ("all restart in s", "cluster_ms", 1_000.0, 2),
    ("a backup takes s", "backup.took_ms", 1_000.0, 2),
    ("and server CPU s", "backup.servers.cpu_us_per_op", 1e6, 2),
    ("its MiB", "backup.bytes", 1_048_576.0, 0),
];

const ABOUT_MILLION: &str = "
The keys are written in transactions of 100, followed by 100,000 single writes. Memory is measured 30 s later. Servers are stopped by `kill -9`. A follower is
back when it has the last write from before its end, a cluster when it acknowledges a write. raftd's backup comes from a follower at up to 32 MiB a second, etcd's from the leader.
";

/// Writes the page and the charts into `folder`.
pub(crate) fn write(results: &Results, folder: &Path) -> Result<()> {
    let mut page = HEAD.to_owned();
    if Part::ALL.into_iter().any(|part| has_slow_baseline(results, part)) {
        page += ABOUT_OLD_READS;
    }
    page += &goals(results);
    for part in Part::ALL {
        let Some(section) = results.0.get(&part) else { continue };
        write!(page, "\n## {}\n\n{}\n", part.title(), setting(section))?;
        if has_slow_baseline(results, part) {
            page += "These ratios overstate raftd's lead over a current etcd: [see above](#benchmarks).\n\n";
        }
        page += &match part {
            Part::Failover | Part::FailoverEqual => gaps(section),
            Part::Million => table(part, section, MILLION) + ABOUT_MILLION,
            Part::Put
            | Part::Get
            | Part::Local
            | Part::Mix
            | Part::Nodes
            | Part::Connections
            | Part::Keys
            | Part::Values
            | Part::Followers => table(part, section, LOAD) + &notes(part, section) + &why(part, section),
        };
        if let Some(picture) = part.picture() {
            let name = format!("{FOLDER}/{picture}.svg");
            write_file(&folder.join(&name), &draw_part(part, section))?;
            write!(page, "\n![{} a second, by {}]({name})\n", part.title(), part.varied())?;
        }
    }
    write_file(&folder.join("benchmarks.md"), &page)
}

fn write_file(path: &Path, text: &str) -> Result<()> {
    std::fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))
}

/// Whether a part compares reads with etcd 3.4, which is far slower at them than later versions.
fn has_slow_baseline(results: &Results, part: Part) -> bool {
    let is_old =
        |section: &Section| section.setting.versions.values().any(|version| version.contains("etcd Version: 3.4."));
    matches!(part, Part::Get | Part::Local | Part::Mix) && results.0.get(&part).is_some_and(is_old)
}

fn goals(results: &Results) -> String {
    let outcomes: Vec<_> = GOALS.iter().filter_map(|goal| Some((goal, goal.outcome(results)?))).collect();
    let reached =
        outcomes.iter().filter(|(goal, outcome)| outcome.is_reached && !has_slow_baseline(results, goal.part)).count();
    if outcomes.is_empty() {
        return String::new();
    }
    let head = format!(
        "\n## Goals\n\n{reached} of {} are reached; [performance.md](../internals/performance.md) names what limits the others. The column `medians` compares raftd's median with etcd's.\n\n\
         | | wanted | found | medians | |\n|---|---|---|---|---|\n",
        outcomes.len()
    );
    outcomes.iter().fold(head, |page, (goal, outcome)| {
        let word = match (outcome.is_reached, has_slow_baseline(results, goal.part)) {
            (true, false) => "reached",
            (true, true) => "**only against etcd 3.4**",
            (false, _) => "**not reached**",
        };
        let medians = outcome.of_medians.map_or_else(|| "–".to_owned(), ratio);
        page + &format!("| {} | {} | {} | {medians} | {word} |\n", goal.says, outcome.wanted, outcome.found)
    })
}

/// Where and how a part was measured.
fn setting(section: &Section) -> String {
    let Setting { machine, kernel, file_system, commit, versions, command } = &section.setting;
    let versions: Vec<&str> = versions.values().map(String::as_str).collect();
    let versions = versions.join(", ");
    format!("{machine}; {file_system}, {kernel}; {versions} (commit {commit}). `{command}`\n")
}

fn has_results(section: &Section, system: System) -> bool {
    section.points.iter().any(|point| point.who == system.name())
}

/// A row for each system at each step, and the ratio of their medians.
fn table(part: Part, section: &Section, columns: &[Column]) -> String {
    let names: Vec<&str> = columns.iter().map(|(name, ..)| *name).collect();
    let mut text =
        format!("| {} | | {} |\n|---|---|{}\n", part.varied(), names.join(" | "), "---|".repeat(columns.len()));
    for at in section.steps() {
        let systems = [System::Raftd, System::Etcd].into_iter().filter(|system| has_results(section, *system));
        for system in systems.clone() {
            let cells = columns.iter().map(|(_, figure, unit, digits)| {
                section
                    .median(system.name(), at, figure)
                    .map_or_else(|| "–".to_owned(), |value| number(value / unit, *digits))
            });
            text += &row(&step(part, at), system.name(), cells);
        }
        if systems.count() == 2 {
            let cells = columns.iter().map(|(_, figure, ..)| {
                let median = |system: System| section.median(system.name(), at, figure);
                match (median(System::Raftd), median(System::Etcd)) {
                    (Some(ours), Some(theirs)) if ours > 0.0 && theirs > 0.0 => ratio(ours / theirs),
                    (Some(_) | None, Some(_) | None) => "–".to_owned(),
                }
            });
            text += &row(&step(part, at), "ratio", cells);
        }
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
            "\nThe floor is the lower bound of one write in the same run, {floor:.0} µs: two round trips between sleeping threads ({:.0} µs each) and three \
             concurrent `fdatasync` calls ({:.0} µs).\n",
            part("round_trip_us"),
            part("fdatasync_us"),
        );
    }
    let median = |figure: &str| section.median(System::Raftd.name(), 1_024, figure).unwrap_or_default();
    text += &format!(
        "\nWith 1,024 in flight, raftd's bytes to disk per write are {:.0} for the three logs, {:.0} for preallocating them, and {:.0} for snapshots.\n",
        median("servers.log_bytes_per_op"),
        median("servers.filled_ahead_bytes_per_op"),
        median("servers.snapshot_bytes_per_op"),
    );
    if let Some(loop_us) = section.median(System::Raftd.name(), 1_024, "servers.loop_us_per_op") {
        let thousands = 1_000.0 / loop_us;
        text += &format!(
            "The leader's event loop takes {loop_us:.1} µs a write, which allows {thousands:.0},000 a second.\n"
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

fn draw_part(part: Part, section: &Section) -> String {
    let lines = [System::Raftd, System::Etcd].map(|system| {
        let value = |at: u64| section.median(system.name(), at, "ops_per_s");
        #[expect(clippy::cast_precision_loss, reason = "the steps are far below 2^52")]
        let points = section.steps().into_iter().filter_map(|at| Some((at as f64, value(at)?))).collect();
        Line { name: system.name().to_owned(), points }
    });
    draw(&format!("{} a second", part.title()), part.varied(), &lines)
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
            table(Part::Get, &section, &[("a second", "ops_per_s", 1.0, 0)]),
            "| requests in flight | | a second |\n|---|---|---|\n\
             | 1,024 | raftd | 90,000 |\n| 1,024 | etcd | 9,000 |\n| 1,024 | ratio | 10.0 × |\n"
        );
    }

    #[test]
    fn a_read_goal_does_not_count_against_etcd_3_4() {
        let goals_against = |version: &str| {
            let mut section = section("ops_per_s", &[("raftd", 256, 170_000.0), ("etcd", 256, 5_000.0)]);
            section.setting.versions.insert("etcd".to_owned(), format!("etcd Version: {version}"));
            goals(&Results([(Part::Get, section)].into()))
        };
        let (old, new) = (goals_against("3.4.23"), goals_against("3.6.4"));
        assert!(old.contains("0 of 1 are reached") && old.contains("only against etcd 3.4"), "{old}");
        assert!(new.contains("1 of 1 are reached") && !new.contains("only against"), "{new}");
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
