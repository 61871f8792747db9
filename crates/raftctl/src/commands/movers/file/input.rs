//! A file that is read twice: once to check it, and once to use it. A pipe or a compressed file is copied to a
//! temporary file for that.

use std::fs::File;
use std::io::{self, BufRead, BufReader, IsTerminal, Read, Seek, Write};

use flate2::read::MultiGzDecoder;
use raftd_syntax::file_kinds;

use crate::source::Source;

impl Source {
    /// Opens it. `check_start` sees the first bytes, so that a pipe with something else is not copied to its end.
    pub(super) fn open(&self, check_start: impl FnOnce(&[u8]) -> Result<(), String>) -> io::Result<File> {
        let mut file = match self {
            Self::File(path) => File::open(path)?,
            Self::StandardInput if io::stdin().is_terminal() => {
                return Err(io::Error::other("it is a terminal; pipe a file in"));
            }
            Self::StandardInput => std::os::fd::AsFd::as_fd(&io::stdin()).try_clone_to_owned()?.into(),
        };
        let can_rewind = file.metadata()?.is_file() && file.stream_position()? == 0;
        let check = |start: &[u8]| check_start(start).map_err(|reason| foreign(start, reason));

        let start = first_bytes(&mut file)?;
        if file_kinds::is_gzip(&start) {
            let mut unpacked = Unpacked(MultiGzDecoder::new(start.chain(file)));
            let start = first_bytes(&mut unpacked)?;
            check(&start)?;
            return copied(start.chain(unpacked));
        }
        check(&start)?;
        if !can_rewind {
            return copied(start.chain(file));
        }
        file.rewind().map(|()| file)
    }
}

fn first_bytes(input: impl Read) -> io::Result<Vec<u8>> {
    let mut start = Vec::new();
    input.take(file_kinds::START_BYTES).read_to_end(&mut start)?;
    Ok(start)
}

/// The error for a file that begins wrongly. It names the kind of the file, if that is well known.
fn foreign(start: &[u8], reason: String) -> io::Error {
    // The magic number of bbolt follows the header of the first page.
    let is_of_etcd = start.get(16..20) == Some(&0xED0C_DAED_u32.to_le_bytes());
    let of_etcd = is_of_etcd.then_some("it is a snapshot of etcd; `raftd restore` starts a cluster from it");
    io::Error::other(file_kinds::advice(start).or(of_etcd).map_or(reason, str::to_owned))
}

/// The contents of a gzip file, with errors that say what is wrong.
struct Unpacked<R>(MultiGzDecoder<R>);

impl<R: Read> Read for Unpacked<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let damaged = |error: io::Error| {
            io::Error::new(error.kind(), format!("gzip cannot unpack it ({error}); is the file complete?"))
        };
        self.0.read(buffer).map_err(damaged)
    }
}

fn copied(input: impl Read) -> io::Result<File> {
    let mut input = BufReader::with_capacity(256 << 10, input);
    let mut copy = temporary()?;
    loop {
        let chunk = input.fill_buf()?;
        if chunk.is_empty() {
            return copy.rewind().map(|()| copy);
        }
        copy.write_all(chunk).map_err(no_room)?;
        let length = chunk.len();
        input.consume(length);
    }
}

/// A file without a name, which only this process can read.
pub(crate) fn temporary() -> io::Result<File> {
    tempfile::tempfile().map_err(no_room)
}

pub(crate) fn no_room(error: io::Error) -> io::Error {
    io::Error::other(format!("cannot copy it to a temporary file: {error}; TMPDIR says where that is"))
}
