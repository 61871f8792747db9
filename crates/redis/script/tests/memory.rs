//! What scripts really allocate. This is a program of its own, because it counts the memory of the whole process.

#![cfg(test)]

#[path = "scripts/server.rs"]
mod server;

use peak_alloc::PeakAlloc;
use redis_script::{Digest, Interpreter, MAX_MEMORY_BYTES};

use crate::server::{on_script_thread, outcome};

#[global_allocator]
static MEMORY: PeakAlloc = PeakAlloc;

/// The data of a script and one copy of it, and the interpreter itself.
const MAX_PEAK_BYTES: usize = 2 * MAX_MEMORY_BYTES + MAX_IDLE_BYTES;
const MAX_IDLE_BYTES: usize = 5 << 20;
const MAX_COMPILED_BYTES: usize = 16 << 20;

const CASES: &[(&str, &str)] = &[
    ("local t = {} for i = 1, 1e9 do t[i] = i end", "Memory"),
    ("local t = {} for i = 1, 1e9 do t[-i] = i end", "Memory"),
    ("local t while true do t = {t} end", "Memory"),
    ("local s = 'x' while true do s = s .. s end", "Memory"),
    ("local s = ('x'):rep(6e7) xpcall(function() return s .. 'x' end, type) return 1", "Memory"),
    ("local s = ('x'):rep(6e7) error(s)", "Memory"),
    ("local t, f = {}, function() end for i = 1, 1e9 do t[i] = coroutine.create(f) end", "Memory"),
    ("local function f(...) return 1 + f(...) end f(('x'):rep(7000):byte(1, -1))", "Memory"),
    ("local t = {} for i = 1, 60 do t[i] = ('x'):rep(1e6 + i) end return {t, t}", "Memory"),
    (
        "local s = ('x'):rep(1e7) local function f() ('ab'):gsub('.', function(c) return c == 'a' and s or f() end) end f()",
        "Memory",
    ),
    ("local s = ('x'):rep(3e7) return #(s .. 'x')", ":30000001"),
    ("local s = ('x'):rep(3e7) return #redis.call('echo', s)", ":30000000"),
    ("for i = 1, 3e5 do KEYS[i] = 'key' .. i end return 1", ":1"),
    (
        "local function f(n, ...) return n > 0 and 1 + f(n - 1, ...) or 0 end return f(200, ('x'):rep(7000):byte(1, -1))",
        ":200",
    ),
];

#[test]
fn a_run_stays_near_its_budget_and_frees_it() {
    on_script_thread(|| {
        let mut interpreter = Interpreter::default();
        for (script, expected) in CASES {
            MEMORY.reset_peak_usage();
            assert_eq!(outcome(&mut interpreter, u64::MAX, script), *expected, "{script}");
            assert!(MEMORY.peak_usage() < MAX_PEAK_BYTES, "{script}: {} bytes at the peak", MEMORY.peak_usage());
            assert!(MEMORY.current_usage() < MAX_IDLE_BYTES, "{script}: {} bytes remain", MEMORY.current_usage());
        }

        let filler = "x".repeat(250_000);
        for number in 0..100 {
            let source = format!("return '{number}{filler}'");
            interpreter.compile(Digest([number; 20]), source.as_bytes()).unwrap();
            assert!(MEMORY.current_usage() < MAX_COMPILED_BYTES + MAX_IDLE_BYTES, "after {number} scripts");
        }
    });
}
