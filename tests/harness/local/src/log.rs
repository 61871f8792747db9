//! The logs of servers.

use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::Path;

/// So many bytes are read for each line that is wanted; lines are shorter on average.
const LINE_BYTES: usize = 400;

/// The last lines of a file, at most `count`.
///
/// # Errors
/// If it cannot be read.
pub fn last_lines(path: &Path, count: usize) -> io::Result<String> {
    let mut file = File::open(path)?;
    let wanted = (count * LINE_BYTES) as u64;
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(wanted)))?;
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes)?;
    let text = String::from_utf8_lossy(&bytes);
    let lines: Vec<&str> = text.lines().collect();
    Ok(lines.iter().skip(lines.len().saturating_sub(count)).map(|line| format!("{line}\n")).collect())
}
