//! The deadline of a gRPC call.

use std::time::Duration;

use hyper::header::HeaderValue;

/// Clients expect their own error at their deadline, so the gateway gives up a little later.
const GRACE: Duration = Duration::from_millis(100);

/// How long the node may take for a call with this `grpc-timeout`; without limit if its client names none.
pub(crate) fn timeout_of(header: Option<&HeaderValue>) -> Duration {
    let named = header.and_then(|value| parse(value.to_str().ok()?));
    named.map_or(Duration::MAX, |timeout| timeout + GRACE)
}

fn parse(text: &str) -> Option<Duration> {
    let (count, unit) = text.split_at_checked(text.len().checked_sub(1)?)?;

    let unit = match unit {
        "H" => Duration::from_secs(3_600),
        "M" => Duration::from_secs(60),
        "S" => Duration::from_secs(1),
        "m" => Duration::from_millis(1),
        "u" => Duration::from_micros(1),
        "n" => Duration::from_nanos(1),
        _ => return None,
    };
    unit.checked_mul(count.parse().ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timeout_is_a_number_and_a_unit() {
        let valid = ["1H", "60M", "3600S", "3600000m"].map(parse);
        assert_eq!(valid, [Some(Duration::from_secs(3_600)); 4]);
        assert_eq!(["5000u", "5000000n"].map(parse), [Some(Duration::from_millis(5)); 2]);
        assert_eq!(["", "S", "5", "-5S", "5s", "99999999999H"].map(parse), [None; 6]);
    }
}
