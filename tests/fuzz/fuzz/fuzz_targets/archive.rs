#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| raftd_fuzz::archive(bytes));
