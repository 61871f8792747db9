//! Scripts with the replies that Redis 7.2.11 gave to them.
//!
//! In the files, a line with a script is followed by an indented one with its outcome. A `¶` stands for a line break.

use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::RngSeed;
use redis_script::Interpreter;

use crate::server::{Server, eval, on_script_thread, outcome};

const LANGUAGE: &str = include_str!("cases/language.txt");
const REDIS: &str = include_str!("cases/redis.txt");
const STANDARD_LIBRARY: &str = include_str!("cases/standard_library.txt");
const FORMATS: &str = include_str!("cases/formats.txt");

fn cases(file: &str) -> Vec<(String, &str)> {
    let lines: Vec<&str> = file.lines().collect();
    lines.chunks(2).map(|case| (case[0].replace('¶', "\n"), case[1].trim_start())).collect()
}

fn check(file: &'static str) {
    on_script_thread(|| {
        let mut interpreter = Interpreter::default();
        let differences = cases(file).into_iter().filter_map(|(script, expected)| {
            let actual = outcome(&mut interpreter, u64::MAX, &script);
            (actual != expected).then(|| format!("{script}\n  Redis: {expected}\n  ours:  {actual}\n"))
        });
        let differences: String = differences.collect();
        assert!(differences.is_empty(), "\n{differences}");
    });
}

#[test]
fn the_language_and_its_errors() {
    check(LANGUAGE);
}

#[test]
fn commands_replies_and_protected_tables() {
    check(REDIS);
}

#[test]
fn strings_tables_and_mathematics() {
    check(STANDARD_LIBRARY);
}

#[test]
fn json_message_pack_bits_and_structs() {
    check(FORMATS);
}

/// What is put in place of a word: extreme values, and pieces of syntax.
const WORDS: &[&str] = &[
    "0",
    "-1",
    "2^31",
    "2^53",
    "2^63",
    "-2^63",
    "1e308",
    "0/0",
    "1/0",
    "0.5",
    "nil",
    "{}",
    "_G",
    "''",
    "#ARGV",
    "...",
    "error",
    "pcall",
    "cjson.null",
    "%",
    "\\0",
    "[",
    "(",
    "..",
    "end",
    "function",
    " ",
    "99999999999999999999",
];

fn mutate(script: &str, place: Index, word: &str) -> String {
    let mut words: Vec<&[u8]> = script
        .as_bytes()
        .chunk_by(|left, right| left.is_ascii_alphanumeric() && right.is_ascii_alphanumeric())
        .collect();
    *place.get_mut(&mut words) = word.as_bytes();
    String::from_utf8_lossy(&words.concat()).into_owned()
}

#[test]
fn no_mutated_script_panics() {
    on_script_thread(|| {
        let files = [LANGUAGE, REDIS, STANDARD_LIBRARY, FORMATS];
        let scripts: Vec<String> = files.into_iter().flat_map(cases).map(|(script, _)| script).collect();
        let mutations = prop::collection::vec((any::<Index>(), prop::sample::select(WORDS)), 1..3);
        let interpreter = std::cell::RefCell::new(Interpreter::default());
        let config = ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Default::default() };
        proptest!(ProptestConfig { cases: 2000, ..config }, |(script in any::<Index>(), mutations in mutations)| {
            let script = script.get(&scripts).clone();
            let script = mutations.into_iter().fold(script, |script, (place, word)| mutate(&script, place, word));
            let _ = eval(&mut interpreter.borrow_mut(), &mut Server::with_patience(200), script.as_bytes());
        });
    });
}
