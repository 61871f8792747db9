//! The command reference is generated from `raftctl`'s table of commands, so it cannot disagree with `raftctl help`.
//!
//! `UPDATE_GOLDENFILES=1` rewrites the generated part of the page.

use std::fmt::Write;

use raftctl::tooling::{completions, help};
use raftd_local::cargo::workspace_root;

const PAGE: &str = "docs/reference/commands.md";

/// The line after which the page is generated.
const MARKER: &str = "<!-- The rest of this page is generated: \
                      UPDATE_GOLDENFILES=1 cargo test --workspace --test e2e command_reference -->\n";

/// An index of the commands, in the groups of `help`.
fn index() -> String {
    let mut text = "\n| command | purpose |\n|---|---|\n".to_owned();
    for line in help::overview().lines() {
        if let Some(heading) = line.strip_suffix(':') {
            writeln!(text, "| **{heading}** | |").unwrap();
        } else if let Some((name, summary)) = line.strip_prefix("  ").and_then(|row| row.split_once(' ')) {
            writeln!(text, "| [`{name}`](#{name}) | {} |", summary.trim_start()).unwrap();
        }
    }
    text
}

/// The index, followed by the help text of each command.
fn reference() -> String {
    let mut text = index();
    let raftctl = completions::command_line();
    for name in raftctl.get_subcommands().map(|command| command.get_name()) {
        writeln!(text, "\n### {name}\n\n```text\n{}\n```", help::text(Some(name)).trim_end()).unwrap();
    }
    text
}

#[test]
fn the_reference_shows_the_help_of_every_command() {
    let path = workspace_root().join(PAGE);
    let shown = std::fs::read_to_string(&path).unwrap();
    let (introduction, _) = shown.split_once(MARKER).expect("the page marks where its generated part starts");
    let current = [introduction, MARKER, &reference()].concat();
    if std::env::var_os("UPDATE_GOLDENFILES").is_some() {
        std::fs::write(&path, current).unwrap();
    } else {
        let same = current.lines().zip(shown.lines()).take_while(|(current, shown)| current == shown).count();
        assert!(current == shown, "{PAGE}:{} is out of date; UPDATE_GOLDENFILES=1 updates the page", same + 1);
    }
}
