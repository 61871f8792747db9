//! What a process uses, as Linux reports it in `/proc`. Each function fails once the process has ended.

use std::fmt::Display;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};

/// The unit of the times in `stat`: `USER_HZ` is 100 on all common architectures.
const TICK: Duration = Duration::from_millis(10);

/// The memory that it uses now.
pub fn resident_bytes(pid: impl Display) -> Result<u64> {
    Ok(number_after(format!("/proc/{pid}/status"), "VmRSS:")? << 10)
}

/// The most memory that it has used since its start.
pub fn peak_resident_bytes(pid: impl Display) -> Result<u64> {
    Ok(number_after(format!("/proc/{pid}/status"), "VmHWM:")? << 10)
}

/// The CPU time of all its threads so far, in user and in kernel mode.
pub fn cpu_time(pid: impl Display) -> Result<Duration> {
    let stat = read(format!("/proc/{pid}/stat").as_ref())?;
    cpu_time_in(&stat).with_context(|| format!("process {pid} has no times: {stat}"))
}

fn cpu_time_in(stat: &str) -> Option<Duration> {
    // The name, in parentheses, may contain spaces. utime and stime are the 12th and 13th field after it.
    let (_, fields) = stat.rsplit_once(") ")?;
    let mut ticks = fields.split(' ').skip(11).map(str::parse::<u32>);
    Some(TICK * (ticks.next()?.ok()? + ticks.next()?.ok()?))
}

/// The number in the line of a file that starts with `name`.
pub fn number_after(path: impl AsRef<Path>, name: &str) -> Result<u64> {
    let text = read(path.as_ref())?;
    let line = text.lines().find_map(|line| line.strip_prefix(name));
    let number = line.and_then(|rest| rest.split_whitespace().next()?.parse().ok());
    number.with_context(|| format!("{} has no {name}", path.as_ref().display()))
}

fn read(path: &Path) -> Result<String> {
    std::fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))
}

#[test]
fn the_name_of_a_process_may_contain_anything() {
    let stat = "7 (a) (b c) S 1 7 7 0 -1 4194560 100 0 0 0 21 4 0 0 20 0 3 0 100 1 1";
    assert_eq!(cpu_time_in(stat), Some(25 * TICK));
    assert_eq!(cpu_time_in("7 (x) S"), None);
    assert!(cpu_time("self").is_ok());
}
