//! The CI gate (`.ci/run`): runs its steps until one fails, and exits with the status of that one. Its last lines list the
//! tests that were skipped.

mod background;
mod skipped;
mod steps;

use std::path::Path;
use std::process::{ExitCode, ExitStatus};
use std::time::{Duration, Instant};
use std::{fs, io};

use anyhow::{Context, Result};
use raftd_local::cargo::target_directory;
use raftd_local::skips::{self, Skip};

use self::background::Background;
use self::skipped::Skipped;
use self::steps::{STEPS, Step};
use crate::program::exit_code;

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Allow tests to be skipped for lack of NEED, such as etcd or ptrace; any other skip fails the gate
    #[arg(long, value_name = "NEED")]
    unavailable: Vec<String>,
}

/// Runs the steps. Returns the exit status of the first that fails, or a failure if a test was skipped without an excuse.
///
/// # Errors
/// If a program cannot be started.
pub(crate) fn run(Arguments { unavailable }: &Arguments) -> Result<ExitCode> {
    let folder = target_directory()?;
    let record = folder.join("skipped-tests");
    let emptied = fs::create_dir_all(&folder).and_then(|()| fs::write(&record, ""));
    emptied.with_context(|| format!("cannot write {}", record.display()))?;
    let mut times = Vec::new();
    let failure = run_steps(&record, &mut times)?;
    eprintln!();
    for (name, time) in times {
        eprintln!("{:>8.1} s  {name}", time.as_secs_f64());
    }
    match failure {
        Some((name, status)) => eprintln!("\nFAILED at {name}: {status}"),
        None => eprintln!("\nall steps passed"),
    }
    let skips = Skip::read_all(&record).with_context(|| format!("cannot read {}", record.display()))?;
    let skipped = Skipped::classify(skips, unavailable);
    eprint!("{skipped}");
    Ok(match failure {
        Some((_, status)) => exit_code(status),
        None if skipped.are_excused() => ExitCode::SUCCESS,
        None => ExitCode::FAILURE,
    })
}

/// Runs the steps until one fails, and returns its name and status. Skipped tests are appended to the file `record`.
fn run_steps(record: &Path, times: &mut Vec<(String, Duration)>) -> Result<Option<(&'static str, ExitStatus)>> {
    let mut background = Vec::new();
    for &(name, ref step) in STEPS {
        if let Some(program) = step.missing_program() {
            let skip = Skip { need: program.into(), test: name.into(), reason: skips::NOT_INSTALLED.into() };
            skip.append_to(record).with_context(|| format!("cannot write {}", record.display()))?;
            continue;
        }
        let mut command = step.command()?;
        command.env(skips::RECORD, record);
        let words: Vec<_> = command.get_args().map(|word| word.to_string_lossy()).collect();
        eprintln!("\n==> {name}: {} {}", command.get_program().display(), words.join(" "));
        let cannot_start = || format!("cannot start step {name}");
        match step {
            Step::Background(program, _) => {
                let log = record.with_file_name(format!("{program}.log"));
                let running = Background::start(&mut command, log).with_context(cannot_start)?;
                background.push((name, running));
            }
            Step::Cargo(_) | Step::Npm(_) | Step::Playground => {
                let begin = Instant::now();
                let status = command.status().with_context(cannot_start)?;
                times.push((name.to_owned(), begin.elapsed()));
                if !status.success() {
                    return Ok(Some((name, status)));
                }
            }
        }
    }

    for (name, running) in background {
        let title = format!("waiting for the {name}");
        eprintln!("\n==> {title}");
        let begin = Instant::now();
        let status = running.finish(&mut io::stdout()).with_context(|| format!("cannot wait for step {name}"))?;
        times.push((title, begin.elapsed()));
        if !status.success() {
            return Ok(Some((name, status)));
        }
    }
    Ok(None)
}
