//! The time that one request may take.
//!
//! Most commands take time in proportion to their arguments or to the data. A few multiply the two: a pattern that is tried at each
//! byte of a name, a union that names a large set many times, a transaction, a script. One short request could then keep the executor
//! from all clients for days. So these loops count their steps here, and stop when the time is up. What they have computed is wrong
//! then, and the request is undone.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use crate::environment::Clock;
use crate::limits::MAX_REQUEST_TIME;

/// A step is about the work for one byte. Short commands never read the clock.
const STEPS_PER_READING: usize = 1 << 16;

#[derive(Debug)]
pub(crate) struct TimeLimit {
    clock: Rc<dyn Clock>,
    /// Set by the first reading of the clock.
    end: Cell<Option<Duration>>,
    /// Those since the last reading.
    steps: Cell<usize>,
    is_exceeded: Cell<bool>,
}

impl TimeLimit {
    pub(crate) fn new(clock: Rc<dyn Clock>) -> Self {
        Self { clock, end: Cell::default(), steps: Cell::default(), is_exceeded: Cell::default() }
    }

    pub(crate) fn restart(&mut self) {
        (self.end, self.steps, self.is_exceeded) = Default::default();
    }

    /// A separate limit for a part of the request, which ends after `time` from now.
    pub(crate) fn for_part(&self, time: Duration) -> Self {
        Self { end: Cell::new(Some(self.clock.monotonic() + time)), ..Self::new(Rc::clone(&self.clock)) }
    }

    /// Counts steps, and returns whether the work may go on.
    #[inline]
    pub(crate) fn allows(&self, steps: usize) -> bool {
        self.steps.set(self.steps.get() + steps);
        if self.steps.get() >= STEPS_PER_READING {
            self.read_clock();
        }
        !self.is_exceeded()
    }

    /// For work whose steps are not counted.
    pub(crate) fn read_clock(&self) {
        let now = self.clock.monotonic();
        let end = self.end.get().unwrap_or(now + MAX_REQUEST_TIME);
        self.end.set(Some(end));
        self.steps.set(0);
        self.is_exceeded.set(now > end);
    }

    /// As of the last reading of the clock.
    pub(crate) const fn is_exceeded(&self) -> bool {
        self.is_exceeded.get()
    }

    /// One whose clock never moves.
    #[cfg(test)]
    pub(crate) fn endless() -> Self {
        #[derive(Debug)]
        struct Stopped;

        impl Clock for Stopped {
            fn wall(&self) -> Duration {
                Duration::ZERO
            }

            fn monotonic(&self) -> Duration {
                Duration::ZERO
            }
        }
        Self::new(Rc::new(Stopped))
    }
}
