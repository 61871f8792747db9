//! Numbers with a unit, short enough for a column.

pub(crate) fn count(number: f64) -> String {
    // Less than one per second is not none.
    if 0.0 < number && number < 0.95 { format!("{number:.1}") } else { scaled(number, 1e3, &["", "k", "M", "G"]) }
}

pub(crate) fn latency(duration_us: f64) -> String {
    scaled(duration_us, 1e3, &["us", "ms", "s"])
}

pub(crate) fn size(size_bytes: u64) -> String {
    scaled(size_bytes as f64, 1_024.0, &["B", "KiB", "MiB", "GiB", "TiB", "PiB"])
}

pub(crate) fn uptime(uptime_ms: u64) -> String {
    match uptime_ms / 1_000 {
        seconds @ ..120 => format!("{seconds}s"),
        seconds @ 120..7_200 => format!("{}m", seconds / 60),
        seconds @ 7_200..172_800 => format!("{}h", seconds / 3_600),
        seconds => format!("{}d", seconds / 86_400),
    }
}

/// Uses the first unit in which the number has at most three digits.
fn scaled(mut number: f64, step: f64, units: &[&str]) -> String {
    let mut place = 0;
    while number >= 999.5 && place + 1 < units.len() {
        (number, place) = (number / step, place + 1);
    }
    let decimals = usize::from(place > 0 && number < 9.95);
    format!("{number:.decimals$}{}", units.get(place).unwrap_or(&""))
}
