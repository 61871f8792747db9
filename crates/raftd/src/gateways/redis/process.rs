//! What `INFO` says about the process.

use std::cell::Cell;
use std::time::{Duration, Instant};

use redis_engine::Process;

use crate::config::machine_bytes;
use crate::platform::resident_bytes;

/// Reading the figures of memory takes longer than all the rest of `INFO`. Redis samples them as often.
const MEMORY_AGE: Duration = Duration::from_millis(100);

/// The resident size and the machine's memory, with the time at which they were read.
#[derive(Default)]
pub(super) struct Figures(Cell<Option<(u64, u64, Instant)>>);

impl Figures {
    /// Returns `None` if the system does not report them.
    pub(super) fn read(&self) -> Option<Process> {
        let recent = self.0.get().filter(|(.., at)| at.elapsed() < MEMORY_AGE);
        self.0.set(recent.or_else(|| Some((resident_bytes()?, machine_bytes("/".as_ref())?, Instant::now()))));

        let ((resident_bytes, system_memory_bytes, _), (user_time, system_time)) = self.0.get().zip(cpu_times())?;
        Some(Process { id: std::process::id(), resident_bytes, system_memory_bytes, user_time, system_time })
    }
}

/// The CPU time in user mode, and in the kernel.
#[expect(unsafe_code, reason = "a call of the C library without a safe wrapper")]
fn cpu_times() -> Option<(Duration, Duration)> {
    // SAFETY: `rusage` has only integers, and the call writes nothing but that value.
    let usage = unsafe {
        let mut usage: libc::rusage = std::mem::zeroed();
        (libc::getrusage(libc::RUSAGE_SELF, &raw mut usage) == 0).then_some(usage)?
    };
    let duration =
        |time: libc::timeval| Duration::from_secs(time.tv_sec as u64) + Duration::from_micros(time.tv_usec as u64);
    Some((duration(usage.ru_utime), duration(usage.ru_stime)))
}
