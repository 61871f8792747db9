//! Runs the target that `FUZZ_TARGET` names under libFuzzer.
#![no_main]

use std::sync::LazyLock;

static BODY: LazyLock<raftd_fuzz::Body> = LazyLock::new(|| {
    let wanted = std::env::var("FUZZ_TARGET").unwrap_or_default();
    let target = raftd_fuzz::TARGETS.into_iter().find(|(name, _)| *name == wanted);
    target.expect("FUZZ_TARGET names one of raftd_fuzz::TARGETS").1
});

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| BODY(bytes));
