//! The arguments of the benchmarks in `tests/bench`.

use clap::Parser;

/// Returns the user's arguments under `cargo bench`. Under `cargo test`, which only checks that a benchmark works, it returns
/// `small_share`.
pub fn arguments<A: Parser>(small_share: &str) -> A {
    let is_measuring = |word: &String| word == "--bench";

    if std::env::args().any(|word| is_measuring(&word)) {
        A::parse_from(std::env::args().filter(|word| !is_measuring(word)))
    } else {
        A::parse_from(std::env::args().take(1).chain(small_share.split(' ').map(str::to_owned)))
    }
}
