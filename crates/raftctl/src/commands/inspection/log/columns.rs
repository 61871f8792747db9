//! The text form of `log`: a row for each index, and a column for each node.

use std::collections::BTreeSet;

use raft_view::State;
use unicode_width::UnicodeWidthStr;

use super::{Entry, Logs, last_indexes};
use crate::output::escape::{escape, harmless};
use crate::output::text::table;
use crate::words::quote;

/// A narrower column would show too little of a command. Nodes that do not fit are shown below the others.
const MIN_COLUMN_WIDTH: usize = 24;
/// What [`table`] puts between two columns.
const GAP_WIDTH: usize = 2;

const LEGEND: &str = "? not known to be committed\n";

/// `width` is that of the terminal, if there is one.
pub(super) fn side_by_side(logs: &Logs, width: Option<usize>) -> String {
    let states: Vec<(u64, &State)> =
        logs.nodes.iter().filter_map(|node| Some((node.id, node.state.as_ref().ok()?))).collect();

    // A node may be far behind, so the rows are the end of each log, and not only of the longest.
    let indexes: BTreeSet<u64> = states.iter().flat_map(|(_, state)| last_indexes(state, logs.limit)).collect();
    let rows = with_gaps(&indexes);
    let labels = index_column(&rows);

    let label_width = labels.iter().map(String::len).max().unwrap_or(0);
    let room = width.map_or(usize::MAX, |width| width.saturating_sub(label_width));
    let per_table = (room / MIN_COLUMN_WIDTH).clamp(1, states.len().max(1));
    let cell_width = (room / per_table).saturating_sub(GAP_WIDTH);

    let mut tables = Vec::new();
    for group in states.chunks(per_table) {
        let mut lines: Vec<Vec<String>> = labels.iter().map(|label| vec![label.clone()]).collect();
        for (id, state) in group {
            for (line, cell) in lines.iter_mut().zip(node_column(*id, state, &rows)) {
                line.push(shortened(cell, cell_width));
            }
        }
        tables.push(table(&lines));
    }

    let has_uncommitted = states.iter().any(|(_, state)| state.commit < state.last_index());
    tables.join("\n") + if has_uncommitted { LEGEND } else { "" }
}

/// The indexes, with `None` where some are left out.
fn with_gaps(indexes: &BTreeSet<u64>) -> Vec<Option<u64>> {
    let mut rows = Vec::new();
    for &index in indexes {
        if !rows.is_empty() && !indexes.contains(&(index - 1)) {
            rows.push(None);
        }
        rows.push(Some(index));
    }
    rows
}

fn index_column(rows: &[Option<u64>]) -> Vec<String> {
    let mut column = vec![String::new(), String::new(), "index".to_owned()];
    column.extend(rows.iter().map(|row| row.map_or_else(|| "..".to_owned(), |index| index.to_string())));
    column
}

fn node_column(id: u64, state: &State, rows: &[Option<u64>]) -> Vec<String> {
    let mut column = vec![
        format!("n{id}, {}", state.role),
        format!("term {}, commit {}", state.term, state.commit),
        "term command".to_owned(),
    ];
    column.extend(rows.iter().map(|row| row.map(|index| cell(state, index)).unwrap_or_default()));
    column
}

fn cell(state: &State, index: u64) -> String {
    if index > state.last_index() {
        return String::new();
    }
    if index <= state.base.index {
        return "(in its snapshot)".to_owned();
    }

    let Some(entry) = Entry::at(state, index) else { return "..".to_owned() };
    let term = format!("{}{}", entry.term, if entry.is_committed { "" } else { "?" });
    let command = entry.command.map_or_else(|| "..".to_owned(), words);
    format!("{term:4} {command}")
}

fn words(command: &raft_view::Command) -> String {
    let mut words = vec![harmless(&command.operation)];

    let arguments = command.key.iter().chain(&command.other_keys).chain(&command.value);
    words.extend(arguments.map(|argument| quoted(argument)));
    if command.more {
        words.push("..".to_owned());
    }

    words.join(" ")
}

/// A node replaces the bytes that are not UTF-8. `quote` could spell the replacement out as if it were the real bytes.
fn quoted(argument: &str) -> String {
    if argument.contains(char::REPLACEMENT_CHARACTER) {
        return format!("'{}'", escape(argument.as_bytes()));
    }
    quote(argument.as_bytes())
}

fn shortened(mut cell: String, width: usize) -> String {
    if cell.width() <= width {
        return cell;
    }

    while cell.width() > width.saturating_sub(2) {
        cell.pop();
    }
    cell + ".."
}
