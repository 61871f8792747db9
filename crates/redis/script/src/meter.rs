//! Counts instructions and memory, and ends a script that has used up either or whose host says so.

use std::cell::Cell;

use crate::host::{Exhausted, MAX_INSTRUCTIONS, MAX_MEMORY_BYTES};
use crate::run;

/// The host is asked after so many instructions. The slowest, such as `next` in a huge emptied table, take milliseconds.
pub(crate) const INTERVAL: u16 = 512;

/// Copying or scanning so many bytes counts as one instruction.
const BYTES_PER_INSTRUCTION: usize = 64;

/// Allocators round the size of a block up to a multiple of about this.
const GRANULE_BYTES: usize = 16;

/// How far the heap may exceed its limit within one instruction, where no garbage can be collected. `..` needs twice
/// the size of its result.
const MAX_OVERDRAFT_BYTES: usize = MAX_MEMORY_BYTES;

/// The size of the heap, and what the present run has used.
#[derive(Default)]
pub(crate) struct Meter {
    heap_bytes: Cell<usize>,
    heap_limit_bytes: Cell<usize>,
    instructions: Cell<u64>,
    /// The count of instructions at which the host is asked next.
    next_question: Cell<u64>,
    exhausted: Cell<Option<Exhausted>>,
}

impl Meter {
    /// Grants the full budgets to a run or a compilation.
    pub(crate) fn start(&self) {
        self.heap_limit_bytes.set(self.heap_bytes() + MAX_MEMORY_BYTES);
        self.instructions.set(0);
        self.next_question.set(INTERVAL.into());
        self.exhausted.set(None);
    }

    pub(crate) fn heap_bytes(&self) -> usize {
        self.heap_bytes.get()
    }

    pub(crate) fn exhausted(&self) -> Option<Exhausted> {
        self.exhausted.get()
    }

    /// Ends the script: from now on every instruction fails, so catching the error is of no use.
    pub(crate) fn exhaust(&self, budget: Exhausted) -> Exhausted {
        self.exhausted.set(self.exhausted().or(Some(budget)));
        self.next_question.set(0);
        budget
    }

    #[inline]
    pub(crate) fn spend(&self, instructions: usize) -> Result<(), Exhausted> {
        let total = self.instructions.get().saturating_add(instructions as u64);
        self.instructions.set(total);
        if total < self.next_question.get() { Ok(()) } else { self.ask_host() }
    }

    /// Counts the work of going through `bytes`.
    #[inline]
    pub(crate) fn spend_bytes(&self, bytes: usize) -> Result<(), Exhausted> {
        self.spend(1 + bytes / BYTES_PER_INSTRUCTION)
    }

    #[cold]
    fn ask_host(&self) -> Result<(), Exhausted> {
        if let Some(budget) = self.exhausted() {
            return Err(budget);
        }
        if self.instructions.get() > MAX_INSTRUCTIONS {
            return Err(self.exhaust(Exhausted::Instructions));
        }
        if run::with(|run| run.host.is_exhausted()) {
            return Err(self.exhaust(Exhausted::Host));
        }
        self.next_question.set(self.instructions.get() + u64::from(INTERVAL));
        Ok(())
    }

    pub(crate) fn has_room(&self, bytes: usize) -> bool {
        self.heap_bytes().saturating_add(bytes) <= self.heap_limit_bytes.get()
    }

    /// Makes sure that the heap may grow by `bytes`. If that takes a collection, the script pays for it.
    #[inline]
    pub(crate) fn make_room(&self, bytes: usize, collect: impl FnOnce()) -> Result<(), Exhausted> {
        if self.has_room(bytes) {
            return Ok(());
        }
        self.spend_bytes(self.heap_bytes())?;
        collect();
        if self.has_room(bytes) { Ok(()) } else { Err(self.exhaust(Exhausted::Memory)) }
    }

    /// Decides about the growth of a block for which there is no room, unless a part of the heap turns out to be garbage.
    pub(crate) fn overdraw(&self, old_bytes: usize, new_bytes: usize) -> Result<(), Exhausted> {
        let ceiling_bytes = self.heap_limit_bytes.get() + MAX_OVERDRAFT_BYTES;
        let may_fit = new_bytes <= MAX_MEMORY_BYTES && self.heap_bytes() - old_bytes + new_bytes <= ceiling_bytes;
        if may_fit { Ok(()) } else { Err(self.exhaust(Exhausted::Memory)) }
    }

    #[inline]
    pub(crate) fn note_resize(&self, old_bytes: usize, new_bytes: usize) {
        let other_bytes = self.heap_bytes() - old_bytes.next_multiple_of(GRANULE_BYTES);
        self.heap_bytes.set(other_bytes + new_bytes.next_multiple_of(GRANULE_BYTES));
    }

    /// Counts `bytes` outside of the heap as used while `body` calls Lua, which may build such a string again.
    pub(crate) fn holding<T>(&self, bytes: usize, body: impl FnOnce() -> T) -> T {
        let limit_bytes = self.heap_limit_bytes.get();
        self.heap_limit_bytes.set(limit_bytes.saturating_sub(bytes));
        let result = body();
        self.heap_limit_bytes.set(limit_bytes);
        result
    }
}
