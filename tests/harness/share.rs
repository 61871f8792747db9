//! How much a test with many seeds or cases tries: a share under `cargo test`, and all if `ALL_CASES` is set, as by `cargo xtask ci long`.
//!
//! Test programs include this file by its path, so that no crate depends on another for it.

const STRIDE: usize = 23;

/// The distance between the cases to try, for `step_by`.
pub(crate) fn stride() -> usize {
    if std::env::var_os("ALL_CASES").is_some() { 1 } else { STRIDE }
}

/// How many of `all` cases to try; at least one.
pub(crate) fn share(all: u32) -> u32 {
    all.div_ceil(stride() as u32)
}
