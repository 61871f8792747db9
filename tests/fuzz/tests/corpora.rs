//! The corpora of the fuzz targets, and mutations of them, on any toolchain.

#![allow(clippy::unwrap_used, reason = "a test that fails may panic")]

#[path = "../corpus_file.rs"]
mod corpus_file;
#[path = "../../harness/share.rs"]
mod share;

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use raftd_fuzz::{TARGETS, seeds};
use rand_core::Rng;
use rand_pcg::Pcg64;

/// How many mutated inputs each target gets.
const MUTATIONS: u32 = 1_000;
/// Longer inputs are left to the fuzzer.
const MAX_MUTATED_BYTES: usize = 6 << 10;

fn corpus(target: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus").join(target).with_extension("hex")
}

/// The inputs of a target, each named by its file and line.
fn inputs(target: &str) -> Vec<(String, Vec<u8>)> {
    let path = corpus(target);
    let inputs = corpus_file::read(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    inputs.into_iter().map(|(line, bytes)| (format!("{}:{line}", path.display()), bytes)).collect()
}

/// Says which input it was if one makes the target panic.
struct Playing<'a>(&'a str, &'a [u8]);

impl Drop for Playing<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let path = std::env::temp_dir().join("raftd-fuzz-failed");
            let kept = fs::write(&path, self.1).map_or_else(|error| error.to_string(), |()| path.display().to_string());
            eprintln!("the input was {}; kept as {kept}", self.0);
        }
    }
}

#[test]
fn every_input_of_the_corpora() {
    for (target, body) in TARGETS {
        let inputs = inputs(target);
        assert!(!inputs.is_empty(), "{target} has no corpus");
        for (name, bytes) in inputs {
            let _playing = Playing(&name, &bytes);
            body(&bytes);
        }
    }
}

/// As a fuzzer does, but blindly: bits, bytes, pieces of another input.
#[test]
fn mutations_of_the_corpora() {
    for (target, body) in TARGETS {
        let inputs = inputs(target);
        let mut random = Pcg64::new(1, 1);
        for number in 0..share::share(MUTATIONS) {
            let mut below = |limit: usize| usize::try_from(random.next_u64() % limit.max(1) as u64).unwrap();
            let mut bytes = inputs[below(inputs.len())].1.clone();
            bytes.truncate(MAX_MUTATED_BYTES);
            for _ in 0..=below(4) {
                let at = below(bytes.len());
                match below(5) {
                    0 if !bytes.is_empty() => bytes[at] ^= 1 << below(8),
                    1 if !bytes.is_empty() => bytes[at] = [0, 1, 0x7f, 0x80, 0xff][below(5)],
                    2 => bytes.truncate(at),
                    3 => drop(bytes.drain(at..bytes.len().min(at + 1 + below(8)))),
                    _ => {
                        let other = &inputs[below(inputs.len())].1;
                        let from = below(other.len());
                        let piece = other[from..other.len().min(from + 1 + below(40))].to_vec();
                        bytes.splice(at..at, piece);
                    }
                }
            }
            let name = format!("mutation {number} of {target}");
            let _playing = Playing(&name, &bytes);
            body(&bytes);
        }
    }
}

/// `UPDATE_GOLDENFILES=1` appends the seeds whose format has changed. Their former bytes stay, because earlier releases send and store them.
#[test]
fn the_seeds_are_what_is_written_today() {
    let update = std::env::var_os("UPDATE_GOLDENFILES").is_some();
    for seed in seeds::all() {
        let path = corpus(seed.target);
        let is_in_corpus = || path.exists() && inputs(seed.target).iter().any(|(_, bytes)| *bytes == seed.bytes);

        if update && !is_in_corpus() {
            let mut file = fs::File::options().create(true).append(true).open(&path).unwrap();
            writeln!(file, "# seed-{}", seed.name).unwrap();
            seed.bytes.iter().for_each(|byte| write!(file, "{byte:02x}").unwrap());
            writeln!(file).unwrap();
        }
        assert!(is_in_corpus(), "{} lacks today's seed-{}; UPDATE_GOLDENFILES=1 appends it", path.display(), seed.name);
    }
}
