//! The text form of `log`: a row for each index, and a column for each node.

use std::collections::{BTreeMap, BTreeSet};

use raft_view::State;
use unicode_width::UnicodeWidthStr;

use super::{Entry, Logs, last_indexes};
use crate::output::escape::{escape, harmless};
use crate::output::text::{cut, table};
use crate::words::quote;

/// A narrower column would show too little of a command. Nodes that do not fit are shown below the others.
const MIN_COLUMN_WIDTH: usize = 24;
/// What [`table`] puts between two columns.
const GAP_WIDTH: usize = 2;

/// The lines above the first entry.
const HEADING_LINES: usize = 3;

const LEGEND: &str = "? not known to be committed\n";
const AGREEMENT_LEGEND: &str = "= the same on all nodes\n";
const AGREEMENT_MARK: &str = "= ";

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

    let mut columns: Vec<Vec<String>> = states.iter().map(|(id, state)| node_column(*id, state, &rows)).collect();
    let agreed = take_agreed(&mut columns, cell_width);

    let mut tables = Vec::new();
    for group in columns.chunks(per_table) {
        let mut lines: Vec<Vec<String>> = labels.iter().map(|label| vec![label.clone()]).collect();
        for column in group {
            lines.iter_mut().zip(column).for_each(|(line, cell)| line.push(shortened(cell.clone(), cell_width)));
        }

        let mut text = String::new();
        for (place, line) in table(&lines).lines().enumerate() {
            let wide = agreed.get(&place).map(|cell| shortened(cell.clone(), room.saturating_sub(GAP_WIDTH)));
            text += &wide
                .map_or_else(|| format!("{line}\n"), |cell| format!("{line:label_width$}{AGREEMENT_MARK}{cell}\n"));
        }
        tables.push(text);
    }

    let has_uncommitted = states.iter().any(|(_, state)| state.commit < state.last_index());
    tables.join("\n")
        + if agreed.is_empty() { "" } else { AGREEMENT_LEGEND }
        + if has_uncommitted { LEGEND } else { "" }
}

/// Empties the cells that are the same for all nodes, and returns them by line, if that spares one of them from being cut.
fn take_agreed(columns: &mut [Vec<String>], cell_width: usize) -> BTreeMap<usize, String> {
    let [first, others @ ..] = &*columns else { return BTreeMap::new() };
    let is_agreed = |(place, cell): &(usize, String)| {
        !cell.is_empty() && !others.is_empty() && others.iter().all(|column| column.get(*place) == Some(cell))
    };
    let agreed: BTreeMap<_, _> = first.iter().cloned().enumerate().skip(HEADING_LINES).filter(is_agreed).collect();
    if agreed.values().all(|cell| cell.width() <= cell_width) {
        return BTreeMap::new();
    }

    for (place, cell) in columns.iter_mut().flat_map(|column| column.iter_mut().enumerate()) {
        if agreed.contains_key(&place) {
            cell.clear();
        }
    }
    agreed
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

    cut(&mut cell, width.saturating_sub(2));
    cell + ".."
}
