//! Reads another node's wall clock from its response to `/livez`.
//!
//! Releases that know nothing of this comparison take part too, because each HTTP response has a `Date`.

use std::ops::RangeInclusive;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use hyper::Response;
use kv_service::clocks::Answer;
use raft_net::Stream;

use crate::clients::Time;
use crate::net::Livez;

/// The header with the wall clock, in milliseconds since 1970.
const TIME_HEADER: &str = "raftd-time-ms";
/// The header in which a node that serves Redis describes itself to its peers.
const REDIS_HEADER: &str = "raftd-redis";
/// Begins the word of that header with the time that the node has seen a majority for.
const CONFIRMED_PREFIX: &str = "confirmed-time-ms=";
/// A `Date` is rounded down to a second, and the server may reuse it for another.
const MAX_DATE_LAG: Duration = Duration::from_secs(2);

/// Adds this node's wall clock to its response to `/livez`.
pub(crate) fn with_time(mut response: Response<Bytes>) -> Response<Bytes> {
    response.headers_mut().insert(TIME_HEADER, (Time::wall().as_millis() as u64).into());
    response
}

/// Returns `None` if the other end does not say what time it is.
pub(super) async fn ask(stream: Stream, time: &Time) -> Option<Answer> {
    let asked_at = time.read().monotonic;
    let response = Livez::ask(stream).await?;

    Some(Answer {
        during: asked_at..=time.read().monotonic,
        wall: time_in(&response)?,
        confirmed_time: confirmed_time_in(&response),
    })
}

/// What the sender's clock may have shown when it wrote `response`.
fn time_in(response: &Livez) -> Option<RangeInclusive<Duration>> {
    if let Some(time) = response.header(TIME_HEADER).and_then(milliseconds) {
        return Some(time..=time);
    }
    let date = httpdate::parse_http_date(response.header("date")?).ok()?;
    let date = date.duration_since(SystemTime::UNIX_EPOCH).ok()?;
    Some(date..=date + MAX_DATE_LAG)
}

fn confirmed_time_in(response: &Livez) -> Option<Duration> {
    let mut words = response.header(REDIS_HEADER)?.split(' ');
    words.find_map(|word| word.strip_prefix(CONFIRMED_PREFIX)).and_then(milliseconds)
}

fn milliseconds(text: &str) -> Option<Duration> {
    text.parse().ok().map(Duration::from_millis)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_date_stands_in_for_the_exact_time_of_an_earlier_release() {
        let at = Duration::from_millis;
        let time_in = |headers: &[(&str, &str)]| {
            time_in(&Livez(
                headers.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).collect(),
            ))
        };
        let date = ("Date", "Thu, 01 Jan 1970 00:01:00 GMT");
        assert_eq!(time_in(&[date]), Some(at(60_000)..=at(62_000)));
        assert_eq!(time_in(&[date, (TIME_HEADER, "60123")]), Some(at(60_123)..=at(60_123)));
        assert_eq!(time_in(&[("date", "today")]), None);
    }
}
