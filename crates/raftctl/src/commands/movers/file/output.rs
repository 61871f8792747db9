//! The lines of an export, written so that no part of them passes for the whole.
//!
//! A process that is killed cannot mark its output, and a pipe does not pass the exit status on. So until [`Output::finish`],
//! the output is either empty or ends within an object. `import file` refuses both.

use std::fs::File;
use std::io::{self, IsTerminal, Seek, Write};
use std::os::fd::AsFd;

use rustix::fs::{OFlags, fcntl_getfl};
use rustix::pipe::PIPE_BUF;

use super::record::INCOMPLETE;

/// How every line ends.
const LINE_END: &[u8] = b"}\n";

pub(crate) struct Output {
    /// Not `Stdout`, whose buffer passes on whole lines.
    file: File,
    /// Whether it is a regular file whose length may be set ahead of the writes.
    can_reserve: bool,
    /// The end of the last line so far.
    held_back: &'static [u8],
    is_finished: bool,
}

impl Output {
    pub(crate) fn standard() -> io::Result<Self> {
        Self::new(io::stdout().as_fd().try_clone_to_owned()?.into())
    }

    fn new(file: File) -> io::Result<Self> {
        let can_reserve = file.metadata()?.is_file() && !fcntl_getfl(&file)?.contains(OFlags::APPEND);
        Ok(Self { file, can_reserve, held_back: b"", is_finished: false })
    }

    pub(crate) fn is_terminal(&self) -> bool {
        self.file.is_terminal()
    }

    /// Writes whole lines, except for the end of the last one.
    pub(crate) fn write(&mut self, lines: &[u8]) -> io::Result<()> {
        let Some(open_lines) = lines.strip_suffix(LINE_END) else { return Ok(()) };
        let bytes = [self.held_back, open_lines].concat();
        self.held_back = LINE_END;

        // A kill or a full disk can end a write to a file after any block. The zeros that then follow are no JSON.
        if self.can_reserve {
            let end = self.file.stream_position()? + bytes.len() as u64;
            self.file.set_len(end.max(self.file.metadata()?.len()))?;
        }
        pieces(&bytes).try_for_each(|piece| self.file.write_all(piece))
    }

    pub(crate) fn finish(mut self) -> io::Result<()> {
        self.is_finished = true;
        self.file.write_all(self.held_back)
    }
}

impl Drop for Output {
    /// An export that has failed says so in a line of its own, which also passes through a filter such as `jq`.
    fn drop(&mut self) {
        if self.is_finished {
            return;
        }
        let mark = if self.is_terminal() { String::new() } else { format!("{INCOMPLETE}\n") };
        // The failure itself is reported anyway.
        let _ = self.file.write_all(&[self.held_back, mark.as_bytes()].concat());
    }
}

/// Splits `bytes` into writes that a pipe takes whole or not at all, and of which none ends with a complete object.
fn pieces(mut bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let length = match bytes.get(PIPE_BUF - 1..) {
            Some([b'\n', ..]) => PIPE_BUF - LINE_END.len(),
            Some([_, b'\n', ..]) => PIPE_BUF - 1,
            Some(_) | None => bytes.len().min(PIPE_BUF),
        };
        bytes.split_off(..length).filter(|piece| !piece.is_empty())
    })
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;
    use crate::commands::movers::file::reader::Reader;
    use crate::commands::movers::file::record::Record;

    fn lines(value_bytes: usize, count: usize) -> Vec<u8> {
        let mut lines = Vec::new();
        Record::new("k".into(), vec![b'}'; value_bytes].into(), None).write(&mut lines);
        lines.repeat(count)
    }

    fn is_accepted(file: &[u8]) -> bool {
        let mut reader = Reader::new(file);
        std::iter::from_fn(|| reader.next().transpose()).all(|record| record.is_ok())
    }

    #[test]
    fn no_write_ends_with_a_complete_object() {
        // Among these, lines end at, before and after the limit of a write.
        for value_bytes in (0..80).chain(PIPE_BUF - 30..PIPE_BUF) {
            let lines = lines(value_bytes, 2 + 2 * PIPE_BUF / (value_bytes + 20));
            let open_lines = lines.strip_suffix(LINE_END).unwrap();

            let mut written = Vec::new();
            for piece in pieces(open_lines) {
                written.extend(piece);
                assert!(piece.len() <= PIPE_BUF && !is_accepted(&written), "{value_bytes} {}", written.len());
            }
            assert_eq!(written, open_lines);
        }
    }

    #[test]
    fn only_a_finished_output_is_accepted() {
        let mut file = tempfile::NamedTempFile::new().unwrap();
        let mut output = Output::new(file.reopen().unwrap()).unwrap();
        let mut written = || {
            let mut bytes = Vec::new();
            file.rewind().and_then(|()| file.read_to_end(&mut bytes)).unwrap();
            bytes
        };

        for count in [2, 0, 1] {
            output.write(&lines(5, count)).unwrap();
            assert!(!is_accepted(&written()));
        }
        output.finish().unwrap();
        assert!(written() == lines(5, 3) && is_accepted(&written()));
    }
}
