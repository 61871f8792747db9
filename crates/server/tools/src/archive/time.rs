//! Times and periods as people write them. A time that could mean two moments is refused.

use std::fmt;
use std::str::FromStr;
use std::time::{Duration, SystemTime};

use jiff::Timestamp;
use jiff::civil::{DateTime, Time};
use jiff::fmt::rfc2822;
use jiff::fmt::temporal::{Pieces, PiecesOffset};
use jiff::tz::TimeZone;
use raftd_syntax::units::parse_duration;
use serde::{Deserialize, Serialize};

const UNKNOWN_ZONE: &str = "this machine does not know that zone; use an offset such as +01:00";

/// Milliseconds since 1970.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct WallTime(pub(super) i64);

impl WallTime {
    pub(super) fn now() -> Self {
        Self(Timestamp::now().as_millisecond())
    }

    pub(super) fn before(self, period: Duration) -> Self {
        Self(self.0.saturating_sub(period.as_millis().try_into().unwrap_or(i64::MAX)))
    }

    /// The time that has passed since `earlier`; `None` if that is later.
    pub(super) fn since(self, earlier: Self) -> Option<Duration> {
        self.0.saturating_sub(earlier.0).try_into().ok().map(Duration::from_millis)
    }
}

impl From<SystemTime> for WallTime {
    fn from(time: SystemTime) -> Self {
        Self(Timestamp::try_from(time).unwrap_or_default().as_millisecond())
    }
}

impl fmt::Display for WallTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.3}", Timestamp::from_millisecond(self.0).unwrap_or_default())
    }
}

impl FromStr for WallTime {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        let could_be_time_of_day = text.contains(':');
        match parse_period(text.strip_suffix(" ago").unwrap_or(text)) {
            Ok(_) if text.starts_with('+') => Err("a period counts back from now; write it as 10m ago".to_owned()),
            Ok(period) if !could_be_time_of_day => Ok(Self::now().before(period)),
            Ok(_) | Err(_) => parse_moment(text).map(|moment| Self(moment.as_millisecond())),
        }
    }
}

/// Parses a period such as `90s`, `1h30m` or `7 days`.
pub(super) fn parse_period(text: &str) -> Result<Duration, &'static str> {
    let period =
        parse_duration(text).map_err(|_| "expected a period in days or shorter units, such as 90s, 12h or 7d")?;
    if period.is_zero() { Err("the period must be longer than zero") } else { Ok(period) }
}

fn parse_moment(text: &str) -> Result<Timestamp, String> {
    let (local, zone) = text.rsplit_once(' ').unwrap_or((text, ""));
    let unix = || Timestamp::from_second(text.strip_prefix('@')?.parse().ok()?).ok();
    let of_date_command = || TimeZone::UTC.to_timestamp(DateTime::strptime("%a %b %e %T UTC %Y", text).ok()?).ok();
    // That format would take any word for a zone.
    let of_mail =
        || rfc2822::parse(text).ok().filter(|_| zone == "GMT" || zone.starts_with(['+', '-'])).map(Timestamp::from);
    if let Some(moment) = unix().or_else(of_date_command).or_else(of_mail) {
        return Ok(moment);
    }

    if text.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err("a number is ambiguous; write 10m for minutes ago, or @1772460391 for a Unix time".to_owned());
    }
    // An offset may follow a space.
    let joined = if zone.starts_with(['+', '-', '[']) { &format!("{local}{zone}") } else { text };
    if let Ok(pieces) = Pieces::parse(joined) {
        return resolve(&pieces, None);
    }
    match Pieces::parse(local) {
        Ok(pieces) => resolve(&pieces, Some(zone)),
        Err(_) if local.parse::<Time>().is_ok() => Err("it has no date; write it as 2026-03-02 14:06 UTC".to_owned()),
        Err(_) => {
            Err("expected a time with the year first, such as 2026-03-02 14:06 UTC, or such as 10m ago".to_owned())
        }
    }
}

/// Finds the moment on which the offset, the zone in brackets and the zone behind the time agree. Parsing a `DateTime` or a
/// `Timestamp` would drop some of them.
fn resolve(pieces: &Pieces<'_>, zone_name: Option<&str>) -> Result<Timestamp, String> {
    let local = pieces.date().to_datetime(pieces.time().unwrap_or(Time::midnight()));
    // In RFC 9557, `Z[Europe/Berlin]` is a time in UTC that is only to be shown in that zone.
    let is_zulu = pieces.offset() == Some(PiecesOffset::Zulu);
    let bracketed = match pieces.to_time_zone() {
        Ok(zone) => zone.filter(|_| !is_zulu),
        // A container may have no database of zones, and the offset is enough.
        Err(_) if pieces.offset().is_some() => None,
        Err(_) => return Err(UNKNOWN_ZONE.to_owned()),
    };
    let named = zone_name.map(zone_named).transpose()?;
    let fixed = pieces.to_numeric_offset().map(TimeZone::fixed);

    let mut zones = [fixed, bracketed, named].into_iter().flatten();
    let first = zones
        .next()
        .ok_or("it has no time zone; add UTC, an offset such as +01:00, or a name such as Europe/Berlin")?;
    let candidates = first.to_ambiguous_timestamp(local);
    if candidates.is_ambiguous() {
        return Err(
            "the clocks of that zone have repeated or skipped that time; use an offset such as +01:00".to_owned()
        );
    }

    let moment = candidates.unambiguous().map_err(|_| "the year is out of range")?;
    if zones.any(|zone| zone.to_datetime(moment) != local) {
        return Err("its offset and zones disagree; give only one of them".to_owned());
    }
    Ok(moment)
}

fn zone_named(name: &str) -> Result<TimeZone, &'static str> {
    match &*name.to_ascii_uppercase() {
        "UTC" | "GMT" | "Z" => Ok(TimeZone::UTC),
        _ if name.contains('/') => TimeZone::get(name).map_err(|_| UNKNOWN_ZONE),
        _ => {
            Err("abbreviations of zones are ambiguous; use one offset such as +01:00, or a name such as Europe/Berlin")
        }
    }
}
