//! The manual's list of commands is generated from `raftctl`'s table of commands, so it cannot disagree with `raftctl help`. The help
//! of each command is recorded too, so that a change of it shows in a review.
//!
//! `UPDATE_GOLDENFILES=1` rewrites the generated part of both pages.

use std::fmt::Write;

use raftctl::tooling::{completions, help};
use raftd_local::cargo::workspace_root;

/// The line after which a page is generated.
const MARKER: &str = "<!-- The rest of this page is generated: \
                      UPDATE_GOLDENFILES=1 cargo test --workspace --test e2e command_reference -->\n";

/// An index of the commands, in the groups of `help`.
fn index() -> String {
    let mut text = "\n| command | purpose |\n|---|---|\n".to_owned();
    for line in help::overview().lines() {
        if let Some(heading) = line.strip_suffix(':') {
            writeln!(text, "| **{heading}** | |").unwrap();
        } else if let Some((name, summary)) = line.strip_prefix("  ").and_then(|row| row.split_once(' ')) {
            writeln!(text, "| `{name}` | {} |", summary.trim_start()).unwrap();
        }
    }
    text
}

fn help_of_each_command() -> String {
    let mut text = String::new();
    let raftctl = completions::command_line();
    for name in raftctl.get_subcommands().map(|command| command.get_name()) {
        writeln!(text, "\n### {name}\n\n```text\n{}\n```", help::text(Some(name)).trim_end()).unwrap();
    }
    text
}

#[test]
fn the_reference_lists_every_command() {
    check_page("docs/reference/commands.md", &index());
}

#[test]
fn the_help_of_every_command_is_as_recorded() {
    check_page("tests/e2e/cli/help_texts/commands.md", &help_of_each_command());
}

fn check_page(page: &str, generated: &str) {
    let path = workspace_root().join(page);
    let shown = std::fs::read_to_string(&path).unwrap();
    let (introduction, _) = shown.split_once(MARKER).expect("the page marks where its generated part starts");
    let current = [introduction, MARKER, generated].concat();

    if std::env::var_os("UPDATE_GOLDENFILES").is_some() {
        std::fs::write(&path, current).unwrap();
    } else {
        let same = current.lines().zip(shown.lines()).take_while(|(current, shown)| current == shown).count();
        assert!(current == shown, "{page}:{} is out of date; UPDATE_GOLDENFILES=1 updates the page", same + 1);
    }
}
