//! The output of commands without a server, literally: help texts and errors.
//!
//! A block marked `console` shows commands after `$ `, with their exit status unless it is 0 (`? 2`) and their output.
//! `UPDATE_GOLDENFILES=1` rewrites the blocks.

use std::fmt::Write;
use std::process::Command;

use raftd_local::cargo::workspace_root;
use raftd_tests::programs::{folder, programs};

/// The pages with such blocks.
const PAGES: &[&str] =
    &["tests/e2e/cli/help_texts/raftctl.md", "tests/e2e/cli/help_texts/raftd.md", "docs/reference/settings.md"];

/// Runs a command in a shell. Returns what a terminal shows.
fn run(command: &str) -> String {
    let folder = folder();
    let path = programs().raftd.parent().expect("a program lies in a folder");
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("exec 2>&1; {command}")]).current_dir(folder.path());
    shell.env_clear().env("PATH", format!("{}:/usr/bin:/bin", path.display()));
    let output = shell.output().unwrap();
    let mut shown = format!("$ {command}\n");
    if !output.status.success() {
        writeln!(shown, "? {}", output.status.code().expect("no signal ends it")).unwrap();
    }
    shown + String::from_utf8(output.stdout).unwrap().trim_end() + "\n"
}

/// The page with the current output of its commands.
fn updated(page: &str) -> String {
    let mut blocks = page.split("```console\n");
    let mut updated = blocks.next().unwrap_or_default().to_owned();
    for block in blocks {
        let (shown, rest) = block.split_once("```").expect("a block has an end");
        let commands = shown.lines().filter_map(|line| line.strip_prefix("$ "));
        let answers: Vec<String> = commands.map(run).collect();
        updated += &format!("```console\n{}```{rest}", answers.join("\n"));
    }
    updated
}

#[test]
fn help_texts_and_errors_are_as_shown() {
    for name in PAGES {
        let path = workspace_root().join(name);
        let shown = std::fs::read_to_string(&path).unwrap();
        let current = updated(&shown);
        assert!(shown.contains("```console\n"), "{name} shows no command");
        if std::env::var_os("UPDATE_GOLDENFILES").is_some() {
            std::fs::write(&path, current).unwrap();
        } else if current != shown {
            let same = current.lines().zip(shown.lines()).take_while(|(current, shown)| current == shown).count();
            let line = |page: &str| page.lines().nth(same).unwrap_or_default().to_owned();
            let (current, shown, number) = (line(&current), line(&shown), same + 1);
            panic!(
                "{name}:{number} shows\n{shown}\nbut the output is\n{current}\nUPDATE_GOLDENFILES=1 updates the page"
            );
        }
    }
}
