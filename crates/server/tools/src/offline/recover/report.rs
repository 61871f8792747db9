//! The output of `raftd recover`.

use std::fmt::Write as _;
use std::io;

use kv_service::KvMachine;
use raft_core::{ClusterId, Configuration, Entry, LogIndex};
use raft_storage::Survey;

use super::{Recovered, State, Surveyed, disks_of};
use crate::offline::flags::{AllRecoverFlags, RecoverFlags};
use crate::offline::log::print_entries;
use crate::offline::new_cluster::summary;
use crate::shell;

/// Lists the directories and what they hold.
pub(super) fn write_holdings(
    output: &mut dyn io::Write,
    cluster: Option<ClusterId>,
    directories: &[Surveyed<'_>],
) -> io::Result<()> {
    let cluster = cluster.map_or_else(|| "unknown".to_owned(), |cluster| cluster.to_string());
    writeln!(output, "cluster {cluster}")?;
    directories.iter().try_for_each(|directory| writeln!(output, "{}", holdings(directory)))
}

/// Describes one directory on one line.
fn holdings(Surveyed { path, found, readable, .. }: &Surveyed<'_>) -> String {
    let mut line = format!("node {} in {}: ", found.identity.node.as_u64(), path.display());
    line.push_str(if found.is_whole { "intact" } else { "CORRUPT" });
    match found.hard_state {
        Some(hard_state) => _ = write!(line, ", term {}", hard_state.term),
        None => line.push_str(", term lost"),
    }
    if let Some(last) = found.snapshots.last() {
        _ = write!(line, ", snapshot up to {last}");
    }
    let ranges: Vec<String> = readable.iter().map(|range| format!("{} to {}", range.start(), range.end())).collect();
    let ranges = if ranges.is_empty() { "none".to_owned() } else { ranges.join(", ") };
    _ = write!(line, ", entries {ranges}");
    line
}

/// Lists the branches.
pub(super) fn write_branches(
    output: &mut dyn io::Write,
    found: &Recovered<'_>,
    base_state: &KvMachine,
) -> io::Result<()> {
    let common = last_common(found);
    writeln!(
        output,
        "\nAfter entry {common} the nodes hold different branches, and the entries that show which one was committed are \
         lost. At most one of them was acknowledged:"
    )?;
    for log in &found.log.branches {
        let own = after(log, common);
        let is_own = |entry: &Entry| {
            let place = own.binary_search_by_key(&entry.position.index, |own| own.position.index);
            place.ok().and_then(|place| own.get(place)).is_some_and(|own| own.position == entry.position)
        };
        let has_some = |survey: &&Survey| survey.stretches.iter().flat_map(|stretch| &stretch.entries).any(is_own);
        let surveys = found.directories.iter().map(|directory| &directory.found);
        let nodes: Vec<String> =
            surveys.filter(has_some).map(|survey| survey.identity.node.as_u64().to_string()).collect();
        let state = found.state_after(base_state.clone(), log);
        let (of_all, last) = (found.directories.len(), state.last);
        writeln!(
            output,
            "  --branch {last}: {}, on {} of {of_all} nodes ({})",
            extent(own),
            nodes.len(),
            nodes.join(", ")
        )?;
        writeln!(output, "      {}", summary(&state.machine))?;
    }
    write!(output, "{}", not_looked_at(found, &found.base.configuration))
}

/// Returns the last entry that all branches share.
fn last_common(found: &Recovered<'_>) -> LogIndex {
    let branches = &found.log.branches;
    let Some((first, others)) = branches.split_first() else { return found.base.last.index };
    let is_common = |(at, entry): &(usize, &Entry)| {
        others.iter().all(|log| log.get(*at).is_some_and(|other| other.position == entry.position))
    };
    let common = first.iter().enumerate().take_while(is_common).last();
    common.map_or(found.base.last.index, |(_, entry)| entry.position.index)
}

/// Returns the entries after `index`.
fn after(log: &[Entry], index: LogIndex) -> &[Entry] {
    log.get(log.partition_point(|entry| entry.position.index <= index)..).unwrap_or_default()
}

/// Describes a range of entries.
fn extent(entries: &[Entry]) -> String {
    let (Some(first), Some(last)) = (entries.first(), entries.last()) else { return "nothing more".to_owned() };
    let (first, last) = (first.position, last.position);
    let indices = if first == last {
        format!("entry {}", first.index)
    } else {
        format!("entries {} to {}", first.index, last.index)
    };
    let terms = if first.term == last.term {
        format!("term {}", first.term)
    } else {
        format!("terms {} to {}", first.term, last.term)
    };
    format!("{indices} of {terms}")
}

/// Describes the recovered state, and what it could lack.
pub(super) fn write_state(output: &mut dyn io::Write, found: &Recovered<'_>, best: &State) -> io::Result<()> {
    writeln!(output, "\ntogether they hold everything up to entry {}: {}", best.last, summary(&best.machine))?;
    if let Some(node) = found.snapshot_of {
        writeln!(output, "(node {}'s snapshot up to {}, then the log)", node.as_u64(), found.base.last)?;
    }
    write!(output, "{}", losses(found, best))
}

/// Describes which entries could be lost, and why.
fn losses(found: &Recovered<'_>, best: &State) -> String {
    if found.is_complete(best) {
        return "nothing acknowledged is lost: a majority of the nodes is intact.\nDo not create a new cluster: start all nodes, and the \
                corrupt ones fetch the missing entries from their peers\n"
            .to_owned();
    }
    let mut text = String::new();
    let from = best.last.index.next();
    let ends = || found.directories.iter().map(|directory| directory.found.may_end);
    let known = ends().flatten().max().filter(|end| *end > best.last).map(|end| end.index.max(from));

    // A majority commits entries without the other nodes, whose disks then have no trace of them.
    let is_absent = |voter| disks_of(found.directories, &best.configuration, voter).next().is_none();
    let are_voters_known = best.configuration.voters().next().is_some();
    let may_lack_majority = !are_voters_known || best.configuration.is_quorum(is_absent);
    let is_end_known = ends().all(|end| end.is_some()) && !may_lack_majority;

    match (known, is_end_known) {
        (None, true) => text.push_str("no entry is known to be missing\n"),
        (Some(end), true) => _ = writeln!(text, "COULD BE LOST: entries {from} to {end}"),
        (Some(end), false) => _ = writeln!(text, "COULD BE LOST: entries {from} to {end}, and perhaps later ones"),
        (None, false) => {
            _ = writeln!(text, "COULD BE LOST: entries from {from} on; it is unknown whether there were any")
        }
    }
    for (first, last) in &found.log.after_gaps {
        let (first, last) = (first.index, last.index);
        _ = writeln!(text, "  entries {first} to {last} cannot be used, because entries before them are missing");
    }
    text + &not_looked_at(found, &best.configuration)
}

/// Names the voters whose disks are missing.
fn not_looked_at(found: &Recovered<'_>, configuration: &Configuration) -> String {
    let is_absent = |voter: &_| disks_of(found.directories, configuration, *voter).next().is_none();
    let absent: Vec<String> = configuration.voters().filter(is_absent).map(|id| id.as_u64().to_string()).collect();
    if absent.is_empty() {
        return String::new();
    }
    let absent = absent.join(", ");
    format!(
        "NOT INCLUDED: the current disk of node {absent}. It may have more entries: add its --data-dir, however corrupt\n"
    )
}

/// Prints the commands that show a branch, and that create a cluster from it.
pub(super) fn write_next_steps_for_branches(output: &mut dyn io::Write, request: &AllRecoverFlags) -> io::Result<()> {
    let survey = survey_command(&request.flags);
    writeln!(output, "\nNothing was changed. To print the writes in a branch:\n  {survey} --branch INDEX@TERM")?;
    writeln!(output, "To create a new cluster with it:\n  {survey} --branch INDEX@TERM {}", creation_flags(request))
}

/// Prints the writes of the chosen branch, if there are several, and the command that creates a cluster from the state.
pub(super) fn write_next_steps(
    output: &mut dyn io::Write,
    request: &AllRecoverFlags,
    found: &Recovered<'_>,
    best: &State,
) -> io::Result<()> {
    if found.is_complete(best) {
        return writeln!(output, "\nNothing was changed.");
    }
    let mut survey = survey_command(&request.flags);
    if let Some(branch) = &request.branch {
        _ = write!(survey, " --branch {branch}");
        let chosen = found.log.branches.iter().find(|log| found.end_of(log) == *branch);
        let common = last_common(found);
        writeln!(output, "\nwrites after entry {common} that only this branch has:")?;
        print_entries(output, after(chosen.map_or(&[], Vec::as_slice), common).iter().cloned())?;
    }
    writeln!(
        output,
        "\nNothing was changed. To create a new cluster with this state:\n  {survey} {}",
        creation_flags(request)
    )
}

fn creation_flags(request: &AllRecoverFlags) -> String {
    match &request.config {
        Some(file) => format!("--yes --config {}", shell::path(file)),
        None => "--yes --into NEWDIR --id 1 --cluster 1=HOST:PORT\n\
                 If the node has a configuration file, pass --config FILE.toml instead of the last three flags."
            .to_owned(),
    }
}

fn survey_command(flags: &RecoverFlags) -> String {
    let directories: Vec<String> =
        flags.data_dir.iter().map(|path| format!("--data-dir {}", shell::path(path))).collect();
    format!("raftd recover {}", directories.join(" "))
}
