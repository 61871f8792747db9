//! Writes `docs/reference/benchmarks.md` and its charts from the results.

use std::path::Path;

use anyhow::{Context, Result};

use crate::block::Block;
use crate::results::{Results, Section};
use crate::sections::blocks;
use crate::setting::Setting;
use crate::table::number;

/// The folder beside the page, with the charts and the results.
pub(crate) const FOLDER: &str = "benchmarks";

const HEAD: &str = "# Benchmarks

This page compares raftd with etcd, Valkey and Redis. `cargo xtask bench --against etcd,valkey,redis` builds the programs of the packages, measures them and writes the page; `--only PART`
repeats one part, and `--render` rewrites the page from the [stored results](benchmarks/results.json), which have every round and more figures.
[Performance](../internals/performance.md) explains the limits.

Unless a section says otherwise:

- Each system runs as three nodes, and acknowledges a write after `fdatasync` on two of them. For Valkey that is a primary and two replicas with
  `appendfsync always`, and `WAITAOF 1 1` after each batch of writes; it has no consensus and no history.
- One load generator (`tests/bench/load`) drives each system in its own protocol, over up to 16 connections to the leader. It shares the machine
  with all servers, and uses 100,000 keys of 16 bytes with values of 128 bytes.
- The systems take turns, and a figure is the median over all `--rounds` (three by default). A turn lasts a second or two, so it usually falls
  between two snapshots. The [sustained writes](#writes) include theirs.
- CPU time and bytes to disk cover all servers together. Memory is the resident size of the largest server.
- A ratio is raftd's figure divided by the other system's. Of two ratios, the first is to etcd and the second to Valkey.";

const OTHER_RUN: &str = "**This section is from another run**, so its figures do not compare with the rest:";

/// Writes the page and the charts into `folder`.
pub(crate) fn write(results: &Results, folder: &Path) -> Result<()> {
    let mut paragraphs = vec![HEAD.to_owned()];
    let mut runs = results.0.values().map(|section| &section.setting);
    let first_run = runs.next();
    if let Some(first_run) = first_run {
        let is_only_run = runs.all(|run| run == first_run);
        let scope = if is_only_run { "All figures" } else { "Except where a section names another, the figures" };
        paragraphs.push(format!("{scope} are from one run:\n{}", describe(first_run)));
    }
    for (part, section) in &results.0 {
        paragraphs.push(format!("## {}", part.title()));
        if Some(&section.setting) != first_run {
            paragraphs.push(format!("{OTHER_RUN}\n{}", describe(&section.setting)));
        }
        for block in blocks(*part, section) {
            match block {
                Block::Text(text) => paragraphs.push(text),
                Block::Chart(svg) => {
                    let name = format!("{FOLDER}/{}.svg", part.name());
                    write_file(&folder.join(&name), &svg)?;
                    paragraphs.push(format!("![Chart: {}]({name})", part.title()));
                }
            }
        }
        paragraphs.extend(failures(section));
    }
    write_file(&folder.join("benchmarks.md"), &(paragraphs.join("\n\n") + "\n"))
}

fn write_file(path: &Path, text: &str) -> Result<()> {
    std::fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))
}

/// Where and how a part was measured.
fn describe(setting: &Setting) -> String {
    let Setting { machine, kernel, file_system, commit, versions, command, begun, .. } = setting;
    let versions: Vec<String> = versions.iter().map(|(system, version)| format!("{system} {version}")).collect();
    let versions = versions.join(", ");
    let build = setting.describe_build();
    format!("`{command}` at commit {commit}, {begun}.\nIt had {machine}; {file_system}, {kernel}; {versions}.\n{build}")
}

/// A sentence for each system that has failed requests.
fn failures(section: &Section) -> impl Iterator<Item = String> {
    section.systems().into_iter().filter_map(|system| {
        let points = section.points.iter().filter(|point| point.who == system.name());
        let figures = points.flat_map(|point| &point.figures.0);
        let errors = figures.filter(|(name, _)| name.rsplit('.').next() == Some("errors"));
        let count: f64 = errors.map(|(_, count)| count).sum();
        (count > 0.0)
            .then(|| format!("{} requests to {} failed, and are not counted.", number(count, 0), system.title()))
    })
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;

    use super::*;
    use crate::part::Part;
    use crate::results::tests::section;

    fn page_of(sections: impl IntoIterator<Item = (Part, Section)>) -> String {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join(FOLDER)).unwrap();
        write(&Results(sections.into_iter().collect()), folder.path()).unwrap();
        std::fs::read_to_string(folder.path().join("benchmarks.md")).unwrap()
    }

    #[test]
    fn two_runs_of_one_command_on_one_commit_are_told_apart() {
        let first = section("ops_per_s", &[("raftd", 1, 1.0)]);
        let mut second = first.clone();
        assert!(page_of([(Part::Put, first.clone()), (Part::Get, second.clone())]).contains("All figures are"));
        second.setting.begun = "later".to_owned();
        assert!(page_of([(Part::Put, first), (Part::Get, second)]).contains(OTHER_RUN));
    }

    #[test]
    fn no_table_has_more_than_five_columns() {
        let all = section("ops_per_s", &[("raftd", 1, 1.0), ("etcd", 1, 1.0), ("valkey", 1, 1.0)]);
        let page = page_of(Part::value_variants().iter().map(|part| (*part, all.clone())));
        assert_eq!(page.lines().map(|line| line.matches('|').count()).max(), Some(6));
    }

    #[test]
    fn failed_requests_are_published() {
        let page = page_of([(Part::EtcdApi, section("put.errors", &[("raftd", 1, 2.0), ("etcd", 1, 0.0)]))]);
        assert!(page.ends_with("\n2 requests to raftd failed, and are not counted.\n"), "{page}");
    }

    #[test]
    fn gaps_have_their_range() {
        let gaps = section("longest_gap_ms", &[("raftd", 1, 200.0), ("raftd", 1, 300.0), ("raftd", 1, 250.0)]);
        assert!(page_of([(Part::Failover, gaps)]).contains("| raftd | 3 | 200 | 250 | 300 |\n"));
    }
}
