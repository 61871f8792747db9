//! `cargo xtask ci`: runs the steps of a tier of the gate, and exits with the status of the first that fails. Its last lines are a
//! table of the steps, and the tests that were skipped.

mod background;
mod skipped;
mod steps;
mod table;
mod tiers;

use std::path::PathBuf;
use std::process::{ExitCode, ExitStatus};
use std::time::{Duration, Instant};
use std::{fs, io};

use anyhow::{Context, Result, bail};
use raftd_local::cargo::target_directory;
use raftd_local::skips::{self, Skip, is_installed};

use self::background::Background;
use self::skipped::Skipped;
use self::steps::Step;
use self::table::{Outcome, Table};
use self::tiers::Tier;
use crate::program::exit_code;

/// The exit status with which a step says that this machine cannot run it.
const UNSUPPORTED: i32 = 3;

#[derive(clap::Args)]
pub(crate) struct Arguments {
    #[arg(value_enum, default_value_t = Tier::Full)]
    tier: Tier,
    /// Run only the steps with these names, separated by commas
    #[arg(long, value_name = "STEP", value_delimiter = ',')]
    only: Vec<String>,
    /// Allow tests to be skipped for lack of NEED, such as etcd or ptrace; any other skip fails the full tier
    #[arg(long, value_name = "NEED")]
    unavailable: Vec<String>,
}

/// A run of some steps.
struct Gate {
    /// The file in which tests note that they are skipped.
    record: PathBuf,
    background: Vec<(Step, Background)>,
    table: Table,
}

/// Runs the steps. Returns the exit status of the first that fails, or a failure if a test was skipped without an excuse.
///
/// # Errors
/// If a step is unknown, or its program cannot be started.
pub(crate) fn run(Arguments { tier, only, unavailable }: &Arguments) -> Result<ExitCode> {
    let steps = chosen(tier.steps(), only)?;
    let mut gate = Gate::new()?;
    gate.run(&steps, *tier)?;

    let skips = Skip::read_all(&gate.record).with_context(|| format!("cannot read {}", gate.record.display()))?;
    // Only `.ci/run` promises to provide what the tests need.
    let skipped = Skipped::classify(skips, |need| *tier != Tier::Full || unavailable.iter().any(|it| it == need));
    eprint!("\n{}\n{skipped}", gate.table);

    Ok(match gate.table.first_failure() {
        Some(status) => exit_code(status),
        None if skipped.are_excused() => ExitCode::SUCCESS,
        None => ExitCode::FAILURE,
    })
}

fn chosen(steps: &[Step], names: &[String]) -> Result<Vec<Step>> {
    let known: Vec<&str> = steps.iter().map(|step| step.name).collect();
    if let Some(unknown) = names.iter().find(|name| !known.contains(&name.as_str())) {
        bail!("this tier has no step {unknown:?}; its steps are {known:?}");
    }

    let is_named = |step: &Step| names.is_empty() || names.iter().any(|name| name == step.name);
    let is_needed = |name| steps.iter().any(|step| is_named(step) && step.after == Some(name));
    let is_chosen = |step: &&Step| is_named(step) || is_needed(step.name);

    Ok(steps.iter().filter(is_chosen).copied().collect())
}

impl Gate {
    fn new() -> Result<Self> {
        let folder = target_directory()?;
        let record = folder.join("skipped-tests");

        let emptied = fs::create_dir_all(&folder).and_then(|()| fs::write(&record, ""));
        emptied.with_context(|| format!("cannot write {}", record.display()))?;
        Ok(Self { record, background: Vec::new(), table: Table::default() })
    }

    fn run(&mut self, steps: &[Step], tier: Tier) -> Result<()> {
        let must_stop = |gate: &Self| tier != Tier::Long && gate.table.first_failure().is_some();

        for step in steps {
            self.wait_for(|running| Some(running.name) == step.after)?;
            if must_stop(self) {
                return Ok(());
            }
            self.begin(step).with_context(|| format!("cannot run the step {}", step.name))?;
        }

        if must_stop(self) { Ok(()) } else { self.wait_for(|_| true) }
    }

    /// Returns when the step has ended, unless it runs in the background.
    fn begin(&mut self, step: &Step) -> Result<()> {
        if let Some(program) = step.need.filter(|program| !is_installed(program)) {
            let skip = Skip { need: program.into(), test: step.name.into(), reason: skips::NOT_INSTALLED.into() };
            self.table.add(step.name, Duration::ZERO, Outcome::Skipped(program));
            return Ok(skip.append_to(&self.record)?);
        }

        let mut command = step.command()?;
        command.env(skips::RECORD, &self.record);
        eprintln!("\n==> {}: {}", step.name, step.line(&command));

        if step.is_background {
            let log = self.record.with_file_name(format!("{}.log", step.name.replace(' ', "-")));
            self.background.push((*step, Background::start(&mut command, log)?));
        } else {
            let began = Instant::now();
            let status = command.status()?;
            self.table.add(step.name, began.elapsed(), outcome(step, status));
        }
        Ok(())
    }

    fn wait_for(&mut self, is_due: impl Fn(&Step) -> bool) -> Result<()> {
        for (step, running) in self.background.extract_if(.., |(step, _)| is_due(step)) {
            eprintln!("\n==> waiting for: {}", step.name);

            let began = Instant::now();
            let status = running.finish(&mut io::stdout()).with_context(|| format!("cannot wait for {}", step.name))?;
            self.table.add(step.name, began.elapsed(), outcome(&step, status));
        }
        Ok(())
    }
}

fn outcome(step: &Step, status: ExitStatus) -> Outcome {
    if status.success() {
        Outcome::Passed
    } else if let Some(need) = step.checked_need.filter(|_| status.code() == Some(UNSUPPORTED)) {
        Outcome::Skipped(need)
    } else {
        Outcome::Failed(status)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chosen_step_brings_the_build_that_it_runs() {
        let steps = chosen(Tier::Full.steps(), &["simulator".to_owned()]).unwrap();
        assert_eq!(Vec::from_iter(steps.iter().map(|step| step.name)), ["optimised build", "simulator"]);

        assert!(chosen(Tier::Quick.steps(), &["simulator".to_owned()]).is_err());
    }
}
