//! Building blocks for the text form of reports.

use unicode_width::UnicodeWidthStr;

use super::escape::escape_unless_json;
use super::units;

/// For a terminal that does not report its width.
const USUAL_WIDTH: usize = 80;
const TAB_WIDTH: usize = 8;
/// How much of a value is shown even beside a long key.
const LEAST_VALUE_WIDTH: usize = 16;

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

/// A line of a listing: some text at its `start`, a key and its value. A terminal gets only the beginning of a long value.
pub(crate) fn listed(start: &str, key: &[u8], value: Option<&[u8]>, is_terminal: bool) -> Vec<u8> {
    let (Some(value), true) = (value, is_terminal) else {
        return [start.into(), tabbed([key].into_iter().chain(value), is_terminal)].concat();
    };

    let start = format!("{start}{}", escape_unless_json(key));
    format!("{start}\t{}\n", fitted(&start, value, terminal_width().unwrap_or(USUAL_WIDTH))).into()
}

/// Cuts a value that is wider than the terminal, so that it fits on the line behind `start` and a tab.
fn fitted(start: &str, value: &[u8], width: usize) -> String {
    let mut shown = escape_unless_json(value);
    let mark = format!("… (cut, {})", units::size(value.len() as u64));
    let room =
        width.saturating_sub((start.width() + 1).next_multiple_of(TAB_WIDTH) + mark.width()).max(LEAST_VALUE_WIDTH);
    if shown.width() <= width.max(room + mark.width()) {
        return shown;
    }

    cut(&mut shown, room);
    shown + &mark
}

/// Removes what lies beyond `width` columns.
pub(crate) fn cut(text: &mut String, width: usize) {
    // No character has more than four bytes.
    text.truncate(text.floor_char_boundary(width.saturating_mul(4)));
    while text.width() > width {
        text.pop();
    }
}

/// The columns of standard output, if it is a terminal that reports its size.
pub(crate) fn terminal_width() -> Option<usize> {
    rustix::termios::tcgetwinsize(std::io::stdout()).ok().map(|size| size.ws_col.into()).filter(|width| *width > 0)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_value_that_is_wider_than_the_terminal_is_cut() {
        assert_eq!(fitted("config/url", &[b'x'; 40], 40), "x".repeat(40));
        assert_eq!(fitted("key", &[b'x'; 2_048], 40), "x".repeat(17) + "… (cut, 2.0KiB)");
        assert_eq!(fitted(&"k".repeat(99), "日".repeat(30).as_bytes(), 40), "日".repeat(8) + "… (cut, 90B)");
    }
}
