//! Cuts a script into commands. Lines end in LF or CR LF, which the last one may lack. A quoted CR LF is part of its value, unless
//! the script's own lines end so.

use std::cell::Cell;
use std::fs::File;
use std::io::{self, BufRead, Read};
use std::rc::Rc;

use rustix::event::{PollFd, PollFlags, Timespec, poll};

use crate::text_input;
use crate::words::ends::Place;

/// The longest command, without its end: enough for the largest value with quoting.
pub(crate) const MAX_COMMAND_BYTES: usize = 3 << 20;

/// A program that sends one line and waits for its answer must get an error for a stray quote. So a first line that is incomplete
/// is the whole command, unless more follows within this time.
const SECOND_LINE_WAIT: Timespec = Timespec { tv_sec: 2, tv_nsec: 0 };

/// Where a script comes from. It has no buffer of its own.
pub(crate) trait Input: Read {
    /// Whether there is more to read, at the latest after [`SECOND_LINE_WAIT`].
    fn continues_soon(&self) -> io::Result<bool>;
}

impl Input for File {
    fn continues_soon(&self) -> io::Result<bool> {
        let wait = || poll(&mut [PollFd::new(self, PollFlags::IN)], Some(&SECOND_LINE_WAIT));
        Ok(rustix::io::retry_on_intr(wait)? > 0)
    }
}

/// Sits below all buffers, so it waits only if they are empty.
struct Impatient<I> {
    input: I,
    awaits_second_line: Rc<Cell<bool>>,
}

impl<I: Input> Read for Impatient<I> {
    fn read(&mut self, output: &mut [u8]) -> io::Result<usize> {
        if self.awaits_second_line.get() && !self.input.continues_soon()? {
            return Err(io::ErrorKind::TimedOut.into());
        }
        self.input.read(output)
    }
}

pub(super) struct Reader {
    text: Box<dyn BufRead>,
    /// Whether the last line end outside quotes was CR LF.
    has_crlf: bool,
    awaits_second_line: Rc<Cell<bool>>,
}

impl Reader {
    pub(super) fn new(input: impl Input + 'static) -> Self {
        let awaits_second_line = Rc::default();
        let text = text_input::decoded(Impatient { input, awaits_second_line: Rc::clone(&awaits_second_line) });
        Self { text: Box::new(text), has_crlf: false, awaits_second_line }
    }

    pub(super) fn is_at_end(&mut self) -> bool {
        self.text.fill_buf().is_ok_and(<[u8]>::is_empty)
    }

    /// Reads the next command without its end, but keeps only one byte beyond the limit; `None` at the end of the input.
    pub(super) fn next_command(&mut self) -> io::Result<Option<Vec<u8>>> {
        let (mut command, mut place, mut is_first_line) = (Vec::new(), Place::Start, true);
        let mut follows_cr = false;

        loop {
            let Some(byte) = self.text.fill_buf()?.first().copied() else {
                return Ok((!command.is_empty()).then(|| self.finished(command)));
            };
            self.text.consume(1);

            let is_quoted = matches!(place, Place::Quoted(_) | Place::Escaped(Some(_)));
            if byte == b'\r' && !is_quoted && matches!(self.text.fill_buf()?, [] | [b'\n', ..]) {
                follows_cr = true;
                continue;
            }

            let Some(next) = place.after(byte) else {
                self.has_crlf = follows_cr;
                return Ok(Some(self.finished(command)));
            };
            if byte == b'\n' && std::mem::take(&mut is_first_line) && !self.has_second_line()? {
                return Ok(Some(command));
            }

            place = next;
            if command.len() <= MAX_COMMAND_BYTES {
                command.push(byte);
            }
        }
    }

    /// What is too long must stay so.
    fn finished(&self, command: Vec<u8>) -> Vec<u8> {
        if !self.has_crlf || command.len() > MAX_COMMAND_BYTES {
            return command;
        }

        let lines = command.split_inclusive(|byte| *byte == b'\n');
        let with_lf = lines.flat_map(|line| line.strip_suffix(b"\r\n").map_or([line, b""], |text| [text, b"\n"]));
        with_lf.flatten().copied().collect()
    }

    fn has_second_line(&mut self) -> io::Result<bool> {
        self.awaits_second_line.set(true);
        let has_more = self.text.fill_buf().map(|more| !more.is_empty());
        self.awaits_second_line.set(false);

        has_more.or_else(|error| if error.kind() == io::ErrorKind::TimedOut { Ok(false) } else { Err(error) })
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use std::collections::VecDeque;

    use super::*;

    /// Input in pieces, with a long pause before each.
    pub(crate) struct Pieces(VecDeque<VecDeque<u8>>);

    impl Pieces {
        pub(crate) fn of(pieces: &[&[u8]]) -> Self {
            Self(pieces.iter().map(|piece| piece.iter().copied().collect()).collect())
        }
    }

    impl Read for Pieces {
        fn read(&mut self, output: &mut [u8]) -> io::Result<usize> {
            self.0.pop_front_if(|piece| piece.is_empty());
            // Few bytes, so that lines come in parts.
            self.0.front_mut().map_or(Ok(0), |piece| piece.take(7).read(output))
        }
    }

    impl Input for Pieces {
        fn continues_soon(&self) -> io::Result<bool> {
            Ok(self.0.front().is_some_and(|piece| !piece.is_empty()))
        }
    }

    fn commands(pieces: &[&[u8]]) -> Vec<Vec<u8>> {
        let mut reader = Reader::new(Pieces::of(pieces));
        std::iter::from_fn(|| reader.next_command().unwrap()).collect()
    }

    #[test]
    fn only_a_pause_after_the_first_line_ends_an_incomplete_command() {
        assert_eq!(commands(&[b"set a 'b\n", b"get a\n"]), [&b"set a 'b"[..], b"get a"]);
        assert_eq!(commands(&[b"set a", b" 'b\nc\n", b"del a\n", b"'\n"]), [b"set a 'b\nc\ndel a\n'"]);
    }

    #[test]
    fn only_the_beginning_of_an_endless_line_is_kept() {
        let kept = commands(&[&vec![b'y'; MAX_COMMAND_BYTES + 100]]);
        assert_eq!(Vec::from_iter(kept.iter().map(Vec::len)), [MAX_COMMAND_BYTES + 1]);
    }
}
