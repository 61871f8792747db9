//! The functions of `raft-core` that the playground shows, with their deciding lines. `playground/excerpts.toml` lists them.
//!
//! The source is formatted by rustfmt, so a function ends at the first closing brace that is indented like its `fn`.

use std::collections::BTreeMap;
use std::fs;
use std::ops::RangeInclusive;

use anyhow::{Context, Result, bail};
use raftd_local::cargo::workspace_root;
use serde::{Deserialize, Serialize};

const SELECTIONS: &str = include_str!("../../playground/excerpts.toml");
const SOURCES: &str = "crates/raft-core/src";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Selection {
    file: String,
    function: String,
    /// The note of each deciding line, by a piece of that line.
    marks: BTreeMap<String, String>,
}

/// A function with its documentation, as `page/playground/excerpts.js` of `raft-view` takes it.
#[derive(Debug, Serialize)]
pub(super) struct Excerpt {
    file: String,
    function: String,
    lines: Vec<Line>,
}

#[derive(Debug, Serialize)]
struct Line {
    number: usize,
    text: String,
    note: Option<String>,
}

/// Returns all excerpts by their names.
///
/// # Errors
/// If the source does not have a function or a mark exactly once.
pub(super) fn collect() -> Result<BTreeMap<String, Excerpt>> {
    let selections: BTreeMap<String, Selection> = toml::from_str(SELECTIONS)?;

    let mut excerpts = BTreeMap::new();
    for (name, selection) in selections {
        let file = format!("{SOURCES}/{}", selection.file);
        let source = fs::read_to_string(workspace_root().join(&file)).with_context(|| format!("cannot read {file}"))?;
        let lines = select(&source, &selection)
            .with_context(|| format!("[{name}] in xtask/playground/excerpts.toml no longer fits {file}"))?;
        excerpts.insert(name, Excerpt { file, function: selection.function, lines });
    }
    Ok(excerpts)
}

fn select(source: &str, Selection { function, marks, .. }: &Selection) -> Result<Vec<Line>> {
    let all: Vec<&str> = source.lines().collect();
    let (range, indentation) = find_function(&all, function)?;

    let numbered = all.iter().zip(1..).filter(|(_, number)| range.contains(number));
    let mut lines: Vec<Line> = numbered
        .map(|(text, number)| {
            let text = text.strip_prefix(indentation).unwrap_or(text).to_owned();
            Line { number, text, note: None }
        })
        .collect();

    for (piece, note) in marks {
        let marked = lines.iter_mut().filter(|line| has_code(&line.text, piece));
        only(marked, piece)?.note = Some(note.clone());
    }
    Ok(lines)
}

/// Returns the numbers of a function's lines, from its documentation on, and its indentation.
fn find_function<'a>(lines: &[&'a str], name: &str) -> Result<(RangeInclusive<usize>, &'a str)> {
    let signature = format!("fn {name}(");
    let signatures = lines.iter().enumerate().filter(|(_, line)| has_code(line, &signature));
    let (place, line) = only(signatures, &signature)?;
    let indentation = line.strip_suffix(line.trim_start()).unwrap_or_default();

    let (before, rest) = lines.split_at(place);
    let is_heading = |line: &&&str| ["///", "#["].iter().any(|start| line.trim_start().starts_with(start));
    let heading_lines = before.iter().rev().take_while(is_heading).count();
    let end = rest.iter().position(|line| line.strip_prefix(indentation) == Some("}"));
    let end = end.with_context(|| format!("`{signature}` has no end"))?;

    let number = place + 1;
    Ok((number - heading_lines..=number + end, indentation))
}

/// A comment may quote the code that it explains.
fn has_code(line: &str, piece: &str) -> bool {
    line.contains(piece) && !line.trim_start().starts_with("//")
}

fn only<T>(mut lines: impl Iterator<Item = T>, piece: &str) -> Result<T> {
    match (lines.next(), lines.next()) {
        (Some(line), None) => Ok(line),
        (Some(_), Some(_)) => bail!("several lines have `{piece}`"),
        (None, _) => bail!("no line has `{piece}`"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOURCE: &str = "\
impl Voter {
    fn revote(&self) {}

    /// Votes.
    fn vote(&self) {
        // Calls grant().
        if self.is_free() {
            self.grant();
        }
    }
}";

    fn select_mark(function: &str, piece: &str) -> Result<Vec<Line>> {
        let marks = [(piece.to_owned(), "the note".to_owned())].into();
        select(SOURCE, &Selection { file: String::new(), function: function.to_owned(), marks })
    }

    #[test]
    fn raft_core_has_every_function_and_mark() {
        for (name, Excerpt { lines, .. }) in collect().unwrap() {
            assert!(lines.iter().any(|line| line.note.is_some()), "{name} has no mark");
        }
    }

    #[test]
    fn an_excerpt_is_a_whole_function_with_its_documentation() {
        let lines = select_mark("vote", "grant()").unwrap();

        let described: Vec<_> =
            lines.iter().map(|line| (line.number, line.text.as_str(), line.note.as_deref())).collect();
        let expected = [
            (4, "/// Votes.", None),
            (5, "fn vote(&self) {", None),
            (6, "    // Calls grant().", None),
            (7, "    if self.is_free() {", None),
            (8, "        self.grant();", Some("the note")),
            (9, "    }", None),
            (10, "}", None),
        ];
        assert_eq!(described, expected);
    }

    #[test]
    fn a_function_or_mark_that_is_gone_or_ambiguous_is_an_error() {
        let error = |function, piece| select_mark(function, piece).unwrap_err().to_string();
        assert_eq!(error("elect", "grant()"), "no line has `fn elect(`");
        assert_eq!(error("vote", "revote"), "no line has `revote`");
        assert_eq!(error("vote", "Calls"), "no line has `Calls`");
        assert_eq!(error("vote", "self."), "several lines have `self.`");
    }
}
