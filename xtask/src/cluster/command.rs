//! The commands that show and delete a cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;

use anyhow::{Result, bail};
use raftd_local::tools::remove_folder;

use super::control::{self, NodeReport, ProcessState, Report};
use super::folder::{Folder, shown};
use super::links::{self, Link};
use super::view::{self, View};

/// Prints a table of the nodes.
///
/// # Errors
/// If the cluster is not running.
pub(crate) fn status(folder: &Folder) -> Result<ExitCode> {
    let report = control::report(folder)?;
    let (view, failure) = match view::look(&report) {
        Ok(view) => (view, None),
        Err(error) => (View::default(), Some(error)),
    };
    print!("{}", describe(folder, &report, &view));
    if let Some(error) = failure {
        eprintln!("no status from the nodes: {error:#}");
    }
    Ok(ExitCode::SUCCESS)
}

/// A table of the nodes, and where their files are.
pub(crate) fn describe(folder: &Folder, report: &Report, view: &View) -> String {
    let leader = match (view.leader, view.term) {
        (Some(leader), Some(term)) => format!("node {leader} is the leader of term {term}"),
        (Some(leader), None) => format!("node {leader} is the leader"),
        (None, _) => "no leader".to_owned(),
    };
    let mut text = format!("cluster {}: {} nodes, {leader}\n", folder.name(), report.nodes.len());
    let statuses = view.nodes();
    let process = |node: &NodeReport| match &node.process {
        ProcessState::Running { pid } => format!("pid {pid}"),
        ProcessState::Paused { pid } => format!("pid {pid}, paused"),
        ProcessState::Ended { how } => how.clone(),
    };
    let width = report.nodes.iter().map(|node| process(node).len()).max().unwrap_or(0);
    for node in &report.nodes {
        let own = statuses.get(&node.id);
        let role = own.and_then(|own| own.role.clone()).unwrap_or_else(|| "-".to_owned());
        let mut line = format!("  node {}  {}  {:<width$}  {role:<13}", node.id, node.address, process(node));
        if let Some((term, commit)) = own.and_then(|own| own.term.zip(own.commit_index)) {
            let applied = own.and_then(|own| own.applied_index).unwrap_or(0);
            line += &format!("  term {term}, committed {commit}, applied {applied}");
        }
        text += &format!("{}\n", line.trim_end());
    }
    text += &format!("  data and logs: {}\n", shown(folder.path()));
    if let Some(certificates) = &report.certificates {
        let flags = raftd_local::certificates::client_flags(shown(certificates).as_ref(), "root");
        text += &format!("  for raftctl and curl: {}\n", flags.join(" "));
    }
    if let Some(address) = live_view(report) {
        text += &format!("  live view: {address}\n");
    }
    text + &describe_links(report)
}

/// The address of the page with its controls, at a running node. The token is in the fragment, which a browser sends to no server.
pub(crate) fn live_view(report: &Report) -> Option<String> {
    let (node, controls) = report.nodes.iter().find(|node| node.is_running()).zip(report.controls.as_ref())?;
    let page = format!("{}/#control={}&token={}", node.address, controls.port, controls.token);
    let Some(certificates) = &report.certificates else { return Some(format!("http://{page}")) };
    let tls = shown(certificates);
    Some(format!(
        "https://{page}\n    \
         the browser must trust the CA {tls}/ca.pem, and import the client certificate that this creates:\n    \
         openssl pkcs12 -export -in {tls}/root.pem -inkey {tls}/root-key.pem -out {tls}/root.p12"
    ))
}

/// A line for each pending drop and each delay, and one for the cuts.
fn describe_links(report: &Report) -> String {
    let mut delays: BTreeMap<u32, BTreeSet<Link>> = BTreeMap::new();
    for (link, ms) in &report.delayed {
        delays.entry(*ms).or_default().insert(*link);
    }
    let delays = delays.iter().map(|(ms, links)| (format!("delayed by {ms} ms"), links));
    let lines = delays.chain([("cut".to_owned(), &report.cut)]);
    let drops =
        report.dropping.iter().map(|(Link { from, to }, message)| format!("  drops the next {message}: {from}>{to}\n"));
    drops.chain(lines.filter_map(|(what, links)| Some(format!("  {what}: {}\n", links::in_words(links)?)))).collect()
}

/// Deletes the cluster and its data.
///
/// # Errors
/// If it is running, or does not exist.
pub(crate) fn remove(folder: &Folder) -> Result<ExitCode> {
    let Some(_lock) = control::lock(folder)? else {
        bail!("cluster {} is running; stop it first: `cargo xtask cluster down{}`", folder.name(), folder.name_flag());
    };
    if !folder.path().exists() {
        bail!("unknown cluster {}: {} does not exist", folder.name(), shown(folder.path()));
    }
    remove_folder(folder.path())?;
    println!("deleted cluster {} and its data", folder.name());
    Ok(ExitCode::SUCCESS)
}
