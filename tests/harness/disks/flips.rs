//! Flipped bits in any file of one node at a time, running or stopped.

use std::fs::{File, read_dir};
use std::io;
use std::os::unix::fs::FileExt as _;
use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;

use super::Report;
use super::trial::Trial;
use crate::Started;

/// The most flips of a node before it must recover.
const MOST_AT_ONCE: u64 = 4;
/// The most acknowledged writes between two flips of a running server.
const MOST_WRITES: u64 = 40;
/// The exit status of a server whose directory does not identify its cluster.
const UNRECOVERABLE: i32 = 4;

/// Flips bits of one node after another: some while it is running, and some after it was killed. Then it must recover by itself.
///
/// # Panics
/// If an acknowledged write is lost, or a node does not recover.
pub fn flips(flips: u64, seed: u64) -> Report {
    let mut trial = Trial::start(Trial::cluster(), seed);
    let (mut flipped, mut rounds, mut ended, mut replaced) = (0, 0, 0, 0);
    while flipped < flips {
        let victim = trial.any_node();
        let now = (1 + trial.below(MOST_AT_ONCE)).min(flips - flipped);
        let while_running = trial.below(now + 1);
        for _ in 0..while_running {
            flip_a_bit(&mut trial, victim);
            let writes = trial.below(MOST_WRITES);
            trial.load.wait_for(writes);
        }
        let node = trial.cluster.node(victim);
        node.signal(rustix::process::Signal::KILL);
        let status = node.wait();
        assert!(status.signal() == Some(9) || status.code() == Some(1), "node {victim} ended with {status}");
        ended += u64::from(status.code().is_some());
        for _ in while_running..now {
            flip_a_bit(&mut trial, victim);
        }
        replaced += u64::from(start(&mut trial, victim));
        trial.wait_until_recovered();
        trial.load.check();
        flipped += now;
        rounds += 1;
    }
    let found = trial.count_in_logs("is corrupt");
    let recovering = trial.count_in_logs("; fetching them from peers");
    let (writes, _) = trial.finish();
    Report(vec![
        (flipped, "bits flipped"),
        (rounds, "recoveries of a node that had some"),
        (found, "times corruption was found"),
        (recovering, "times entries were fetched from the other nodes"),
        (ended, "servers that stopped because of it"),
        (replaced, "directories that did not identify their cluster, replaced by empty ones"),
        (writes, "acknowledged writes, none lost or applied twice"),
    ])
}

/// Starts a node. Returns whether its directory is unrecoverable and was replaced by an empty one.
fn start(trial: &mut Trial, victim: u64) -> bool {
    let node = trial.cluster.node(victim);
    match node.try_start() {
        Started::Ready => false,
        Started::Ended(status) => {
            assert_eq!(status.code(), Some(UNRECOVERABLE), "node {victim}\n{}", node.log_text());
            std::fs::remove_dir_all(node.data()).expect("the directory is ours");
            node.start();
            true
        }
    }
}

/// Flips a bit in any of a node's files.
fn flip_a_bit(trial: &mut Trial, victim: u64) {
    let (file, byte, bit) = (trial.below(u64::MAX), trial.below(u64::MAX), trial.below(8));
    let folder = trial.cluster.node(victim).data();
    // A running server may remove the file at the same time; then another one is tried.
    while !flip(folder, file, byte, 1 << bit).unwrap_or(false) {}
}

/// Flips a bit. Returns `false` if the file is empty.
fn flip(folder: &Path, file: u64, byte: u64, bit: u8) -> io::Result<bool> {
    let mut paths = read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    paths.sort();
    let chosen = usize::try_from(file % paths.len() as u64).ok().and_then(|place| paths.get(place));
    let file = File::options().read(true).write(true).open(chosen.ok_or(io::ErrorKind::NotFound)?)?;
    let size = file.metadata()?.len();
    if size == 0 {
        return Ok(false);
    }
    let mut found = [0];
    file.read_exact_at(&mut found, byte % size)?;
    file.write_all_at(&found.map(|found| found ^ bit), byte % size)?;
    Ok(true)
}
