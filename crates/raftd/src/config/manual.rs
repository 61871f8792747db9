//! Generates the defaults and the allowed values in the manual's tables of settings. `UPDATE_GOLDENFILES=1` rewrites the page.
//!
//! The page keeps what the table of settings does not know: the grouping, the meanings, defaults that follow from other
//! settings, and remarks on the allowed values, which stand after a semicolon.

use std::fs;

use super::row::{Presence, Row};
use super::table::{ROWS, ranges};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/settings.md");

fn code_list<'a>(words: impl IntoIterator<Item = &'a str>, separator: &str) -> String {
    words.into_iter().map(|word| format!("`{word}`")).collect::<Vec<_>>().join(separator)
}

fn allowed_values(row: &Row) -> String {
    let values = match ranges().get(row.name) {
        Some([least, most]) => format!("`{least}` to `{most}`"),
        None => code_list(row.placeholder.split('|'), ", "),
    };
    match row.needs {
        [] => values,
        needs => format!("{values} (needs {})", code_list(needs.iter().copied(), " and ")),
    }
}

/// The setting that a line of the page describes, if any.
fn name_in(line: &str) -> Option<&str> {
    line.strip_prefix("| `")?.split('`').next()
}

fn regenerate(line: &str) -> String {
    let Some(name) = name_in(line) else { return line.to_owned() };
    let row = ROWS.iter().find(|row| row.name == name).unwrap_or_else(|| panic!("there is no setting {name}"));
    let cells: Vec<&str> = line.split('|').map(str::trim).collect();
    let [_, _, default, values, meaning, _] = cells[..] else { panic!("expected four cells: {line}") };
    let default = match row.presence {
        Presence::Required => "required".to_owned(),
        Presence::Default(text) => format!("`{text}`"),
        Presence::Optional => default.to_owned(),
    };
    let remarks = values.find(';').map_or("", |start| &values[start..]);
    format!("| `{name}` | {default} | {}{remarks} | {meaning} |", allowed_values(row)).replace("|  |", "| |")
}

#[test]
fn the_manual_has_each_setting_once_as_the_table_defines_it() {
    let page = fs::read_to_string(PAGE).unwrap();
    for Row { name, .. } in ROWS {
        let lines = page.lines().filter(|line| name_in(line) == Some(name));
        assert_eq!(lines.count(), 1, "the page needs one line such as: | `{name}` | | | Its meaning. |");
    }
    let current: String = page.lines().map(|line| regenerate(line) + "\n").collect();
    if std::env::var_os("UPDATE_GOLDENFILES").is_some() {
        return fs::write(PAGE, current).unwrap();
    }
    for (shown, current) in page.lines().zip(current.lines()) {
        assert_eq!(shown, current, "UPDATE_GOLDENFILES=1 updates the page");
    }
}

#[test]
fn a_wrong_default_and_a_wrong_range_are_corrected_and_the_prose_is_kept() {
    let corrected = regenerate("| `segment-size` | `1MiB` | anything; a remark | A meaning. |");
    assert_eq!(corrected, "| `segment-size` | `64MiB` | `4KiB` to `1GiB`; a remark | A meaning. |");
}
