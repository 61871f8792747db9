//! A temporary file of records with `N` fields each, which is written once and then read in any order.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::ops::Range;
use std::os::unix::fs::FileExt;

use bytes::{Buf, Bytes};

use crate::commands::movers::file::input::{no_room, temporary};
use crate::error::CommandError;

const BUFFER_BYTES: usize = 64 << 10;

#[derive(Debug)]
pub(super) struct Spool<const N: usize> {
    file: BufWriter<File>,
    pub(super) size_bytes: u64,
    /// The first failure of a write.
    written: io::Result<()>,
}

impl<const N: usize> Spool<N> {
    pub(super) fn new() -> Result<Self, CommandError> {
        let file = temporary().map_err(failure)?;
        Ok(Self { file: BufWriter::with_capacity(BUFFER_BYTES, file), size_bytes: 0, written: Ok(()) })
    }

    pub(super) fn push(&mut self, fields: [&[u8]; N]) {
        for field in fields {
            let length = (field.len() as u32).to_le_bytes();
            self.size_bytes += (length.len() + field.len()) as u64;
            if self.written.is_ok() {
                self.written = self.file.write_all(&length).and_then(|()| self.file.write_all(field));
            }
        }
    }

    /// Makes it readable.
    pub(super) fn finish(mut self) -> Result<Self, CommandError> {
        self.written.and_then(|()| self.file.flush()).map_err(|error| failure(no_room(error)))?;
        Ok(Self { written: Ok(()), ..self })
    }

    pub(super) fn all(&self) -> Records<'_, N> {
        self.records(0..self.size_bytes)
    }

    pub(super) fn records(&self, unread: Range<u64>) -> Records<'_, N> {
        Records { file: self.file.get_ref(), unread, buffer: Bytes::new() }
    }
}

#[derive(Clone)]
pub(super) struct Records<'a, const N: usize> {
    file: &'a File,
    pub(super) unread: Range<u64>,
    /// The first of the unread bytes.
    buffer: Bytes,
}

impl<const N: usize> Records<'_, N> {
    pub(super) fn next(&mut self) -> Result<Option<[Bytes; N]>, CommandError> {
        if self.unread.is_empty() {
            return Ok(None);
        }
        let mut fields = [const { Bytes::new() }; N];
        for field in &mut fields {
            let length = self.take(size_of::<u32>())?.get_u32_le();
            *field = self.take(length as usize)?;
        }
        Ok(Some(fields))
    }

    /// Takes the next record if it is wanted.
    pub(super) fn next_if(
        &mut self,
        is_wanted: impl FnOnce(&[Bytes; N]) -> bool,
    ) -> Result<Option<[Bytes; N]>, CommandError> {
        let mut ahead = self.clone();
        let record = ahead.next()?.filter(is_wanted);
        if record.is_some() {
            *self = ahead;
        } else {
            // Else each call would read it from the file again.
            self.fill((ahead.unread.start - self.unread.start) as usize)?;
        }
        Ok(record)
    }

    /// The same place without the memory of the buffer.
    pub(super) fn bookmark(&self) -> Self {
        Self { buffer: Bytes::new(), ..self.clone() }
    }

    fn take(&mut self, length: usize) -> Result<Bytes, CommandError> {
        self.fill(length)?;
        self.unread.start += length as u64;
        Ok(self.buffer.split_to(length))
    }

    fn fill(&mut self, length: usize) -> Result<(), CommandError> {
        if self.buffer.len() < length {
            let left_bytes = (self.unread.end - self.unread.start).min(BUFFER_BYTES as u64);
            let mut buffer = vec![0; length.max(left_bytes as usize)];
            self.file.read_exact_at(&mut buffer, self.unread.start).map_err(failure)?;
            self.buffer = buffer.into();
        }
        Ok(())
    }
}

fn failure(error: io::Error) -> CommandError {
    CommandError::usage(format!("the backup: {error}"))
}
