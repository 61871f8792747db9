//! How long the commands that walk over the whole store take, and the peak memory of `raftctl`:
//! `cargo bench -p raftd-tests --bench export`, or with `-- KEYS` for another number than a million.
//!
//! The keys have 16 bytes and the values 128. They are imported into three nodes, exported, deleted and reverted, and each export
//! must equal the first file.

use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use clap::Parser;
use raftd_local::Process;
use raftd_local::usage::peak_resident_bytes;
use raftd_tests::{Cluster, Ctl, bench};

#[derive(Parser)]
struct Plan {
    #[arg(default_value_t = 1_000_000)]
    keys: u64,
}

fn main() -> Result<()> {
    let Plan { keys } = bench::arguments("2000");

    // The deletion must stay in the history.
    let cluster = Cluster::start_with(3, &["--history-bytes", "8GiB"]);
    let ctl = cluster.ctl().with("--timeout", "60s");
    let [source, output, backup] =
        ["source", "output", "backup"].map(|name| cluster.folder().join(name).display().to_string());

    let mut file = BufWriter::new(File::create(&source)?);
    for number in 0..keys {
        writeln!(file, r#"{{"key":"k/{:03}/{number:010}","value":"{number:0128}"}}"#, number * 100 / keys)?;
    }
    file.flush()?;

    let run = |words: &[&str]| measure(&ctl, words, Path::new(&output));
    let export = |words: &[&str]| {
        run(words)?;
        ensure!(std::fs::read(&source)? == std::fs::read(&output)?, "the export differs from the imported file");
        Ok(())
    };

    run(&["import", "file", &source])?;
    export(&["export"])?;

    let revision = ctl.run(&["backup", &backup]).done().get("revision").cloned().unwrap_or_default();
    export(&["export", "--from-backup", &backup])?;
    run(&["du"])?;

    run(&["del", "--all"])?;
    run(&["revert", "--all", "--to", &revision.to_string()])?;
    export(&["export"])?;

    // As the import, this begins with an empty cluster.
    let empty = Cluster::start_with(3, &["--history-bytes", "8GiB"]);
    measure(&empty.ctl().with("--timeout", "60s"), &["revert", "--from-backup", &backup, "--all"], Path::new(&output))
}

/// Runs a command, and prints its time and its peak memory.
fn measure(ctl: &Ctl, words: &[&str], output: &Path) -> Result<()> {
    let started = Instant::now();
    let mut process = Process::start(ctl.command(words).stdout(File::create(output)?).stderr(Stdio::null()))?;

    let mut peak_bytes = 0;
    let ended = loop {
        peak_bytes = peak_resident_bytes(process.pid()).unwrap_or(peak_bytes);
        if let Some(ended) = process.wait(Duration::from_millis(10))? {
            break ended;
        }
    };

    let name = words.iter().take(2).copied().collect::<Vec<_>>().join(" ");
    ensure!(ended.success(), "{name} has failed");
    println!("{name:21} {:5.1} s {:4} MiB", started.elapsed().as_secs_f64(), peak_bytes >> 20);
    Ok(())
}
