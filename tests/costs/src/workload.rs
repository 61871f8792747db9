//! What every path is given: the same keys and values, in batches.

use bytes::Bytes;

/// `cargo xtask costs` divides by this.
const REQUESTS: usize = 1_024;
/// How many requests are in flight at once, each from a client of its own.
pub(crate) const IN_FLIGHT: usize = 32;

pub(crate) const VALUE: Bytes = Bytes::from_static(&[b'v'; 128]);

pub(crate) fn keys() -> Vec<Bytes> {
    // An odd factor scatters the keys over the index.
    (0..REQUESTS).map(|number| format!("key/{:012}", number * 389 % REQUESTS).into()).collect()
}
