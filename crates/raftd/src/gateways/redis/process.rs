//! What `INFO` says about the process.

use std::time::Duration;

use redis_engine::Process;

use crate::config::machine_bytes;
use crate::platform::resident_bytes;

/// Returns `None` if the system does not report them.
pub(super) fn figures() -> Option<Process> {
    let (user_time, system_time) = cpu_times()?;
    Some(Process {
        id: std::process::id(),
        resident_bytes: resident_bytes()?,
        system_memory_bytes: machine_bytes("/".as_ref())?,
        user_time,
        system_time,
    })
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
