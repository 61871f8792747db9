//! The memory that one request may use for its reply and for what it computes.
//!
//! Redis has no such limit, so programs do not expect one command of a transaction to fail for it. If the read in `SUNION a b;
//! DEL a b` failed alone, the members would be lost. So a request that exceeds a limit of size fails as a whole.

use std::cell::{Cell, RefCell};

use crate::error::{Error, Result};

/// Up to this size a copy takes less memory than a listing.
const MIN_COPIED_BYTES: usize = 1 << 10;

#[derive(Debug, Default)]
pub(crate) struct Room {
    max_bytes: Cell<usize>,
    /// How much of the map the reply copies before it refers to the rest.
    max_copied_bytes: Cell<usize>,
    used_bytes: Cell<usize>,
    failure: RefCell<Option<Error>>,
}

impl Room {
    pub(crate) fn restart(&self, max_bytes: usize, max_copied_bytes: usize) {
        self.max_bytes.set(max_bytes);
        self.max_copied_bytes.set(max_copied_bytes);
        self.used_bytes.set(0);
        self.failure.take();
    }

    /// Counts memory that the command needs until it ends.
    pub(crate) fn take(&self, bytes: usize) -> Result<()> {
        self.check_for(bytes)?;
        self.used_bytes.update(|used_bytes| used_bytes + bytes);
        Ok(())
    }

    /// Collects values that own no further memory.
    pub(crate) fn collect<T: Copy>(&self, values: impl Iterator<Item = T>) -> Result<Vec<T>> {
        values.map(|value| self.take(size_of::<T>()).map(|()| value)).collect()
    }

    /// Checks that so much more would fit.
    pub(crate) fn check_for(&self, bytes: usize) -> Result<()> {
        if bytes <= self.max_bytes.get() - self.used_bytes.get() {
            return Ok(());
        }
        let limit = self.max_bytes.get() >> 20;
        Err(self.fail(Error::new(format_args!(
            "the request needs more than {limit} MiB of memory and was undone; ask for less"
        ))))
    }

    /// Fails the whole request with `error`, and returns that.
    pub(crate) fn fail(&self, error: Error) -> Error {
        self.failure.borrow_mut().get_or_insert(error).clone()
    }

    /// Checks that no part of the request has failed it.
    pub(crate) fn check(&self) -> Result<()> {
        self.failure.borrow().clone().map_or(Ok(()), Err)
    }

    pub(crate) const fn used_bytes(&self) -> usize {
        self.used_bytes.get()
    }

    /// Gives back what was taken since [`Self::used_bytes`] had this value.
    pub(crate) fn free_to(&self, used_bytes: usize) {
        self.used_bytes.set(used_bytes);
    }

    /// How much the next range of a collection copies.
    pub(crate) fn copied_bytes(&self) -> usize {
        self.max_copied_bytes.get().saturating_sub(self.used_bytes.get()).max(MIN_COPIED_BYTES)
    }
}
