//! Reads the corpus of a fuzz target, for the tests and for `cargo xtask fuzz`.
//!
//! `corpus/TARGET.hex` has one input per line, in hex. A line that starts with `#` names the next input.

use std::path::Path;
use std::{fs, io};

/// The inputs in a file, each with the number of its line.
pub(crate) fn read(path: &Path) -> io::Result<Vec<(usize, Vec<u8>)>> {
    let text = fs::read_to_string(path)?;

    let mut inputs = Vec::new();
    for (number, line) in (1..).zip(text.lines()).filter(|(_, line)| !line.starts_with('#')) {
        let bytes = from_hex(line).ok_or_else(|| io::Error::other(format!("line {number} is not hex")))?;
        inputs.push((number, bytes));
    }
    Ok(inputs)
}

fn from_hex(line: &str) -> Option<Vec<u8>> {
    let byte_at = |at: usize| u8::from_str_radix(line.get(at..at + 2)?, 16).ok();
    (0..line.len()).step_by(2).map(byte_at).collect()
}
