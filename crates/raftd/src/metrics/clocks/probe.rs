//! Reads another node's wall clock from its response to `/livez`.
//!
//! Releases that know nothing of this comparison take part too, because each HTTP response has a `Date`.

use std::ops::RangeInclusive;
use std::time::SystemTime;

use bytes::Bytes;
use hyper::Response;
use raft_net::Stream;

use crate::net::Livez;

/// The header with the wall clock, in milliseconds since 1970.
const TIME_HEADER: &str = "raftd-time-ms";
/// A `Date` is rounded down to a second, and the server may reuse it for another.
const MAX_DATE_LAG_MS: i64 = 2_000;

/// Adds this node's wall clock to its response to `/livez`.
pub(crate) fn with_time(mut response: Response<Bytes>) -> Response<Bytes> {
    response.headers_mut().insert(TIME_HEADER, now_ms().into());
    response
}

/// Returns how far the clock at the other end is ahead of ours, at least; `None` if it does not say.
pub(super) async fn offset_ms(stream: Stream) -> Option<i64> {
    let sent_ms = now_ms();
    let response = Livez::ask(stream).await?;
    let ours = sent_ms..=now_ms();
    let theirs = time_in(&response)?;
    Some(gap_ms(&ours, &theirs))
}

/// What the sender's clock may have shown when it wrote `response`.
fn time_in(response: &Livez) -> Option<RangeInclusive<i64>> {
    if let Some(time) = response.header(TIME_HEADER) {
        let time_ms = time.parse().ok()?;
        return Some(time_ms..=time_ms);
    }
    let date_ms = unix_ms(httpdate::parse_http_date(response.header("date")?).ok()?);
    Some(date_ms..=date_ms + MAX_DATE_LAG_MS)
}

/// Only the gap between the two intervals is certain. So a slow network or a paused process never looks like a wrong clock.
fn gap_ms(ours: &RangeInclusive<i64>, theirs: &RangeInclusive<i64>) -> i64 {
    let ahead_ms = theirs.start().saturating_sub(*ours.end()).max(0);
    let behind_ms = ours.start().saturating_sub(*theirs.end()).max(0);
    ahead_ms - behind_ms
}

#[expect(clippy::disallowed_methods, reason = "the wall clock is what is measured, and no decision depends on it")]
fn now_ms() -> i64 {
    unix_ms(SystemTime::now())
}

fn unix_ms(time: SystemTime) -> i64 {
    time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_millis() as i64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_date_stands_in_for_the_exact_time_of_an_earlier_release() {
        let time_in = |response: &str| time_in(&Livez::parse(response)?);
        let head = "HTTP/1.1 200 OK\r\nDate: Thu, 01 Jan 1970 00:01:00 GMT\r\n";
        assert_eq!(time_in(&format!("{head}\r\nok")), Some(60_000..=62_000));
        assert_eq!(time_in(&format!("{head}raftd-time-ms: 60123\r\n\r\nok")), Some(60_123..=60_123));
        assert_eq!(time_in(&format!("{head}raftd-time-ms: 60")), None, "the response is cut off");
        assert_eq!(time_in("HTTP/1.1 200 OK\r\ndate: today\r\n\r\n"), None);
    }

    #[test]
    fn a_slow_response_is_not_taken_for_a_wrong_clock() {
        let offsets = [10_000, 11_900, 12_000, 9_000, i64::MIN].map(|time| gap_ms(&(10_000..=11_900), &(time..=time)));
        assert_eq!(offsets, [0, 0, 100, -1_000, -i64::MAX]);
    }
}
