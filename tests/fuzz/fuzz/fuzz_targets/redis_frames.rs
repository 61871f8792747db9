#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| raftd_fuzz::redis_frames(bytes));
