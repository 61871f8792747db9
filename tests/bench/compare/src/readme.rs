//! Writes the table of speed in the README, so that it always agrees with the benchmarks page.

use std::path::Path;

use anyhow::{Context, Result};

use crate::loads::{BUSY, SATURATED, SINGLE};
use crate::part::Part;
use crate::results::{ONLY_STEP, Results};
use crate::system::System;
use crate::table::{Unit, markdown};

const START: &str = "<!-- `cargo xtask bench` writes from here.. -->\n";
const END: &str = "<!-- ..to here. -->\n";

/// The label of a row, and where its figure is stored.
type Headline = (&'static str, Part, u64, &'static str, Unit);

const HEADLINES: [Headline; 9] = [
    ("sustained durable writes per second, 1,024 in flight", Part::Put, SATURATED, "ops_per_s", Unit::WHOLE),
    ("peak memory of a node during those writes, MiB", Part::Put, SATURATED, "servers.peak_resident_bytes", Unit::MIB),
    ("median latency of a single write, ms", Part::Put, SINGLE, "p50_us", Unit::THOUSANDS),
    ("sustained writes of 16 KB per second", Part::LargeValues, BUSY, "ops_per_s", Unit::WHOLE),
    ("bytes to all three disks for each of those", Part::LargeValues, BUSY, "servers.disk_bytes_per_op", Unit::WHOLE),
    ("linearizable reads per second, 1,024 in flight", Part::Get, SATURATED, "ops_per_s", Unit::WHOLE),
    ("puts per second through the etcd API", Part::EtcdApi, ONLY_STEP, "put.ops_per_s", Unit::WHOLE),
    ("`SET`s per second from 50 Redis clients", Part::RedisReplicated, SINGLE, "ops_per_s", Unit::WHOLE),
    (
        "median failover after the leader's process is killed, ms",
        Part::Failover,
        ONLY_STEP,
        "longest_gap_ms",
        Unit::WHOLE,
    ),
];

/// Rewrites the table, unless the results lack a part of it.
pub(crate) fn write(results: &Results, readme: &Path) -> Result<()> {
    let Some(summary) = summary(results) else {
        eprintln!("note: the README keeps its table, which needs the figures of all systems from one run");
        return Ok(());
    };
    let text = std::fs::read_to_string(readme).with_context(|| format!("cannot read {}", readme.display()))?;
    let lacks = |mark: &str| format!("{} lacks the line {}", readme.display(), mark.trim());
    let (before, rest) = text.split_once(START).with_context(|| lacks(START))?;
    let (_, after) = rest.split_once(END).with_context(|| lacks(END))?;
    let text = [before, START, &summary, END, after].concat();
    std::fs::write(readme, text).with_context(|| format!("cannot write {}", readme.display()))
}

/// The table and its conditions; `None` unless one run has measured all of it.
fn summary(results: &Results) -> Option<String> {
    let run = &results.0.get(&Part::Put)?.setting;
    let mut rows = Vec::new();
    for (label, part, at, figure, unit) in HEADLINES {
        let section = results.0.get(&part).filter(|section| section.setting == *run)?;
        let mut cells = vec![label.to_owned()];
        for system in [System::Raftd, System::Etcd, System::Valkey] {
            let median = if system.has(part) { Some(section.median(system.name(), at, figure)?) } else { None };
            cells.push(unit.print(median));
        }
        rows.push(cells);
    }
    let etcd = format!("etcd {}", run.versions.get(System::Etcd.title())?);
    let valkey = format!("Valkey {}, synced on two nodes", run.versions.get(System::Valkey.title())?);
    let table = markdown(&["three nodes", "raftd", &etcd, &valkey], rows.into_iter());
    Some(format!(
        "\n{table}\n\nThese figures are from one run, with values of 128 bytes unless a row names another size. The nodes and the \
         load generator shared one disk and {}.\n{}\n\n",
        run.machine,
        run.describe_build()
    ))
}

#[cfg(test)]
mod tests {
    use raftd_local::cargo::workspace_root;

    use super::*;

    fn stored() -> Results {
        Results::read(&workspace_root().join("docs/reference/benchmarks/results.json")).unwrap()
    }

    /// The stored results, as if they were all from one run.
    fn of_one_run() -> Results {
        let mut results = stored();
        let run = results.0[&Part::Put].setting.clone();
        results.0.values_mut().for_each(|section| section.setting = run.clone());
        results
    }

    fn rewritten(results: &Results, text: &str) -> Result<String> {
        let readme = tempfile::NamedTempFile::new()?;
        std::fs::write(&readme, text)?;
        write(results, readme.path())?;
        Ok(std::fs::read_to_string(&readme)?)
    }

    #[test]
    fn the_readme_agrees_with_the_stored_results() {
        let readme = std::fs::read_to_string(workspace_root().join("README.md")).unwrap();
        assert_eq!(rewritten(&stored(), &readme).unwrap(), readme, "run `cargo xtask bench --render`");
    }

    #[test]
    fn only_the_text_between_the_marks_changes() {
        let results = of_one_run();
        let text = rewritten(&results, &format!("before\n{START}old\n{END}after\n")).unwrap();
        assert_eq!(text, format!("before\n{START}{}{END}after\n", summary(&results).unwrap()));
        assert!(rewritten(&results, START).unwrap_err().to_string().ends_with(END.trim()));
    }

    #[test]
    fn figures_of_two_runs_or_without_a_system_make_no_table() {
        let mut two_runs = of_one_run();
        two_runs.0.get_mut(&Part::Get).unwrap().setting.begun = "later".to_owned();
        assert_eq!(summary(&two_runs), None);

        let mut without_etcd = of_one_run();
        without_etcd.0.get_mut(&Part::Get).unwrap().points.retain(|point| point.who != "etcd");
        assert_eq!(summary(&without_etcd), None);
    }
}
