//! Building blocks for the text form of reports.

use unicode_width::UnicodeWidthStr;

use super::escape::escape_unless_json;

/// The text form of a result: the result itself, and a note that explains it.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Text {
    /// For standard output.
    pub out: Vec<u8>,
    /// For standard error; may be empty.
    pub note: String,
}

impl Text {
    pub(crate) fn out(out: impl Into<Vec<u8>>) -> Self {
        Self { out: out.into(), note: String::new() }
    }

    pub(crate) fn line(text: String) -> Self {
        Self::out(text + "\n")
    }

    pub(crate) fn note(note: impl Into<String>) -> Self {
        Self { out: Vec::new(), note: note.into() }
    }
}

/// Joins keys and values to one line, separated by tabs. On a terminal they are escaped, so that stored bytes cannot control
/// it. A pipe gets them unchanged.
pub(crate) fn tabbed<'a>(fields: impl IntoIterator<Item = &'a [u8]>, is_terminal: bool) -> Vec<u8> {
    let shown = |bytes: &[u8]| if is_terminal { escape_unless_json(bytes).into_bytes() } else { bytes.to_vec() };
    let mut line = fields.into_iter().map(shown).collect::<Vec<_>>().join(&b'\t');
    line.push(b'\n');
    line
}

/// Returns `1 key` or `2 keys`.
pub(crate) fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// Aligns rows in columns.
pub(crate) fn table(rows: &[impl AsRef<[String]>]) -> String {
    let mut widths = vec![0; rows.first().map_or(0, |row| row.as_ref().len())];
    for row in rows {
        for (width, cell) in widths.iter_mut().zip(row.as_ref()) {
            *width = (*width).max(cell.width());
        }
    }

    let mut text = String::new();
    for row in rows {
        let padded = |(cell, width): (&String, &usize)| format!("{cell}{}", " ".repeat(width - cell.width()));
        let cells: Vec<String> = row.as_ref().iter().zip(&widths).map(padded).collect();
        text.push_str(cells.join("  ").trim_end());
        text.push('\n');
    }
    text
}
