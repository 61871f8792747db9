//! Numbers on the command line. Their errors say what is expected, which those of the standard library do not.

use std::fmt::Display;
use std::ops::RangeInclusive;
use std::str::FromStr;

/// Returns a parser of the numbers in `range`.
pub fn within<N>(range: RangeInclusive<N>) -> impl Fn(&str) -> Result<N, String> + Clone
where
    N: FromStr + PartialOrd + Display + Clone,
{
    move |text| {
        let number = text.parse().ok().filter(|number| range.contains(number));
        number.ok_or_else(|| format!("expected a number from {} to {}", range.start(), range.end()))
    }
}

/// Parses `1`, or `n1` as the prompt and the logs name that node.
pub fn node_id(text: &str) -> Result<u64, &'static str> {
    let digits = text.strip_prefix(['n', 'N']).unwrap_or(text);
    digits.parse().map_err(|_| "expected a node ID, such as 1 or n1")
}
