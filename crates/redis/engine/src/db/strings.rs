//! Finding and writing strings.
//!
//! Every replica copies and hashes the whole value of a pair that changes. So a long string lies in chunks, which are stored like
//! the elements of a collection: a small write changes one of them, and a new name or deadline changes none.
//!
//! Chunks need a feature level. A long string that was stored below that level stays in its head until it is changed.

use bytes::Bytes;
use redis_state::names::Action;

use super::core::Db;
use super::layout::{CHUNK_BYTES, Head, Kind, Number};
use super::stored_string::StoredString;
use crate::error::{Result, STRING_TOO_LONG};
use crate::limits::MAX_VALUE_BYTES;

/// Copying a string of this size takes about as long as the rest of a command, so chunks would gain nothing.
const MAX_WHOLE_BYTES: usize = 16 << 10;
/// Splitting an old string puts all of it into the log. A batch of this size splits no more, so that a transaction that changes
/// a little of many long strings stays within its limit.
const MAX_SPLITTING_BATCH_BYTES: usize = 1 << 20;

/// Bytes that replace those of a string from an offset on.
#[derive(Debug)]
pub(crate) struct Patch<B> {
    pub(crate) start: usize,
    pub(crate) bytes: B,
}

impl<B: AsRef<[u8]>> Patch<B> {
    fn end(&self) -> usize {
        self.start + self.bytes.as_ref().len()
    }

    /// Writes what overlaps with `window`, which is the part of the string from `window_start` on.
    fn apply(&self, window: &mut [u8], window_start: usize) {
        let source = self.bytes.as_ref().get(window_start.saturating_sub(self.start)..).unwrap_or_default();
        let target = window.get_mut(self.start.saturating_sub(window_start)..).unwrap_or_default();
        let overlap = source.len().min(target.len());
        target.split_at_mut(overlap).0.copy_from_slice(source.split_at(overlap).0);
    }
}

impl Db {
    pub(crate) fn string(&mut self, key: &Bytes) -> Result<Option<StoredString<'_>>> {
        let head = self.head_of_kind(key, Kind::String)?;
        Ok(head.map(|head| self.string_of(key, head)))
    }

    /// Finds a string for a writing command that also returns it or uses it as a source.
    pub(crate) fn read_string(&mut self, key: &Bytes) -> Result<Option<StoredString<'_>>> {
        let head = self.reading(|db| db.head_of_kind(key, Kind::String))?;
        Ok(head.map(|head| self.string_of(key, head)))
    }

    fn string_of(&self, key: &[u8], head: Head) -> StoredString<'_> {
        match head.number {
            Some(number) => StoredString::chunked(self.tree(), self.elements(number)),
            None => StoredString::Whole(self.stored(key).map_or(&[], |(_, string)| string)),
        }
    }

    /// Stores a string in place of whatever the key has, with this deadline.
    pub(crate) fn set_string(&mut self, key: &Bytes, string: &[u8], deadline_ms: Option<i64>) -> Result<()> {
        let old = self.head(key)?;
        self.replace_with_string(key, old, string, deadline_ms)
    }

    /// Stores a string in place of whatever the key has, and keeps its deadline.
    pub(crate) fn change_string(&mut self, key: &Bytes, string: &[u8]) -> Result<()> {
        let old = self.head(key)?;
        self.replace_with_string(key, old, string, old.and_then(|old| old.deadline_ms))
    }

    fn replace_with_string(
        &mut self,
        key: &Bytes,
        old: Option<Head>,
        string: &[u8],
        deadline_ms: Option<i64>,
    ) -> Result<()> {
        if string.len() > MAX_VALUE_BYTES {
            return Err(STRING_TOO_LONG);
        }
        if let Some(old) = old {
            self.remove_elements(old);
        }
        let number = self.split_if_long(key, string);
        self.store(key, old, Head { kind: Kind::String, deadline_ms, number }, string);
        Ok(())
    }

    /// Stores a head in place of `old`, with the `string` that a head has held so far. This is where an old string gets its chunks.
    pub(super) fn store_again(&mut self, key: &Bytes, old: Option<Head>, mut head: Head, string: &[u8]) {
        // Without an old value to splice, the whole string enters the log in either layout.
        let is_affordable = old.is_none() || self.draft.open_bytes() < MAX_SPLITTING_BATCH_BYTES;
        if head.number.is_none() && is_affordable {
            head.number = self.split_if_long(key, string);
        }
        self.store(key, old, head, string);
    }

    /// Stores the chunks of a string and returns their number, unless the string belongs in its head.
    fn split_if_long(&mut self, key: &[u8], string: &[u8]) -> Option<Number> {
        if string.len() <= MAX_WHOLE_BYTES {
            return None;
        }

        self.draft.use_second_layouts();
        // The head follows the chunks, and may be in a later entry.
        self.draft.label(Action::Changed, self.database, key);
        let number = self.next_number();
        for (index, chunk) in string.chunks(CHUNK_BYTES).enumerate() {
            self.draft.put(&number.chunk_key(self.database, index), chunk);
        }
        Some(number)
    }

    /// Changes parts of a string, which is created or padded with zeros as far as they need. The caller has just looked the key
    /// up with [`Self::string`], so it is no other type and has not expired.
    pub(crate) fn patch_string(&mut self, key: &Bytes, patches: &[Patch<impl AsRef<[u8]>>]) -> Result<()> {
        let end = patches.iter().map(Patch::end).max().unwrap_or(0);
        if end > MAX_VALUE_BYTES {
            return Err(STRING_TOO_LONG);
        }
        let (old, whole) = self.stored(key).unzip();
        if let Some(number) = old.and_then(|old| old.number) {
            patches.iter().for_each(|patch| self.patch_chunks(key, number, patch));
            self.touch(key);
            return Ok(());
        }
        let whole = StoredString::Whole(whole.unwrap_or_default());
        let mut string = whole.read_padded(0..end.max(whole.len()));
        patches.iter().for_each(|patch| patch.apply(&mut string, 0));
        let head = old.unwrap_or(Head { kind: Kind::String, deadline_ms: None, number: None });
        self.store_again(key, old, head, &string);
        Ok(())
    }

    fn patch_chunks(&mut self, name: &[u8], number: Number, patch: &Patch<impl AsRef<[u8]>>) {
        let old_len = StoredString::chunked(self.tree(), self.elements(number)).len();
        let new_len = old_len.max(patch.end());
        // A gap between the old end and the patch is filled, because a reader finds a chunk by its rank.
        let first_changed = patch.start.min(old_len);
        let mut chunk = Vec::with_capacity(CHUNK_BYTES);
        for index in first_changed / CHUNK_BYTES..patch.end().div_ceil(CHUNK_BYTES) {
            let key = number.chunk_key(self.database, index);
            let start = index * CHUNK_BYTES;
            chunk.clear();
            chunk.extend_from_slice(self.tree().get(&key).unwrap_or_default());
            chunk.resize(CHUNK_BYTES.min(new_len - start), 0);
            patch.apply(&mut chunk, start);
            self.draft.label(Action::Changed, self.database, name);
            self.draft.put(&key, &chunk);
        }
    }
}
