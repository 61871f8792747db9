//! Runs the example sessions in the README and the docs, and compares the output.
//!
//! A session is a block marked `shellsession`. Lines after `raftctl> ` are commands of `raftctl`, those after `$ ` of a shell that knows the
//! programs and the cluster. `raftd` reads the data directory of a stopped node, so node 1 is stopped before it. Blocks marked `console`
//! need no server; `command_line` runs those.

use std::path::{Path, PathBuf};
use std::process::Command;

use raftd_local::cargo::workspace_root;
use raftd_tests::Cluster;
use raftd_tests::programs::programs;

/// Words `name=value` whose values differ from run to run.
const VARYING: &[&str] = &["client", "cluster", "hash", "stamp"];

/// The command that starts the README's cluster; `local_cluster` compares its output.
const START: &str = "cargo xtask cluster";

/// A command for a shell, and the output that the page shows.
#[derive(Debug)]
struct Step {
    command: String,
    shown: Vec<String>,
}

/// The pages for users.
fn pages() -> Vec<PathBuf> {
    let root = workspace_root();
    let mut pages = vec![root.join("README.md")];
    let files = |folder: &str| std::fs::read_dir(root.join(folder)).unwrap().map(|entry| entry.unwrap().path());
    let manual = ["docs/guide", "docs/operate", "docs/internals"].into_iter().flat_map(files);
    pages.extend(manual.filter(|path| path.extension().is_some_and(|extension| extension == "md")));
    pages.extend(files("crates").map(|folder| folder.join("README.md")));
    pages
}

/// The sessions of a page.
fn sessions(page: &Path) -> Vec<Vec<Step>> {
    let text = std::fs::read_to_string(page).unwrap();
    let blocks = text.split("\n```shellsession\n").skip(1);
    let sessions: Vec<_> = blocks.map(|rest| steps(rest.split("\n```").next().unwrap_or_default())).collect();
    let shown = text.lines().filter(|line| line.starts_with("raftctl> ") || line.starts_with("$ raftctl ")).count();
    let played = sessions.iter().flatten().filter(|step| step.command.starts_with("raftctl ")).count();
    assert_eq!(shown, played, "{}: a session is in a block that is not marked `shellsession`", page.display());
    sessions
}

fn steps(session: &str) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    for line in session.lines() {
        let command = line.strip_prefix("$ ").map(str::to_owned);
        match command.or_else(|| line.strip_prefix("raftctl> ").map(|words| format!("raftctl {words}"))) {
            Some(command) => steps.push(Step { command, shown: Vec::new() }),
            None => steps.last_mut().expect("a session starts with a command").shown.push(line.to_owned()),
        }
    }
    steps
}

/// Runs a command in a shell. Returns its output as a terminal shows it.
fn run(command: &str, cluster: &Cluster) -> Vec<String> {
    let programs = programs().raftd.parent().expect("a program lies in a folder");
    let endpoints = cluster.endpoints();
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("exec 2>&1; {command}")]).current_dir(cluster.folder());
    shell.env("PATH", format!("{}:/usr/bin:/bin", programs.display())).env("RAFTCTL_ENDPOINTS", endpoints.join(","));
    let output = shell.output().unwrap().stdout;
    String::from_utf8(output).unwrap().lines().map(str::to_owned).collect()
}

/// The line without varying values.
fn without_varying(line: &str) -> String {
    let lasting = |word: &str| match word.split_once('=') {
        Some((name, _)) if VARYING.contains(&name) => format!("{name}=.."),
        Some(_) | None => word.to_owned(),
    };
    line.split(' ').map(lasting).collect::<Vec<_>>().join(" ")
}

#[test]
fn example_sessions_show_the_real_output() {
    let mut played = Vec::new();
    for page in pages() {
        for session in sessions(&page) {
            let reads_a_stopped_node = session.iter().any(|step| step.command.starts_with("raftd "));
            let mut cluster = Cluster::start(if reads_a_stopped_node { 1 } else { 3 });
            let data = cluster.folder().join("data");
            std::os::unix::fs::symlink(cluster.node(1).data(), data).unwrap();
            for Step { command, shown } in session.iter().filter(|step| step.command != START) {
                if command.starts_with("raftd ") && cluster.node(1).is_running() {
                    cluster.node(1).terminate();
                }
                let compared = |lines: &[String]| lines.iter().map(|line| without_varying(line)).collect::<Vec<_>>();
                assert_eq!(compared(&run(command, &cluster)), compared(shown), "{}: {command}", page.display());
            }
            played.push(page.strip_prefix(workspace_root()).unwrap().to_owned());
        }
    }
    for page in ["README.md", "docs/operate/backups.md", "crates/raftctl/README.md"] {
        assert!(played.iter().any(|played| played == Path::new(page)), "{page} shows no session");
    }
}
