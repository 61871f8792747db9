//! `cargo xtask bench`: raftd, and etcd and Valkey for comparison, under the same load on this machine.
//!
//! | file | does |
//! |---|---|
//! | `part` | the parts of the benchmark |
//! | `system` | builds each system and knows its flags |
//! | `nodes` | starts a cluster for a measurement |
//! | `measure`, `memory` | measure all systems |
//! | `curves` | measures raftd alone while one quantity grows |
//! | `results`, `setting` | the stored results, with machine and versions |
//! | `page`, `plot`, `why` | `docs/operate/benchmarks.md`, its charts and its explanations |
//!
//! The load comes from the load generators in `tests/bench/load`, which are separate programs: no client is linked here.

mod curves;
mod measure;
mod memory;
mod nodes;
mod page;
mod part;
mod plot;
mod results;
mod setting;
mod system;
mod why;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context, Result};
use measure::{Bench, Effort};
use part::Part;
use raftd_local::cargo::{target_directory, workspace_root};
use results::{Point, Results, Section};
use setting::Setting;
use system::{System, Timers};

/// The exit status if a program is not installed.
const MISSING_PROGRAM: u8 = 3;

/// The arguments of `cargo xtask bench`.
#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Also measure these systems, in alternation with raftd
    #[arg(long, value_delimiter = ',', value_name = "SYSTEM,..")]
    against: Vec<System>,
    /// Measure only these parts, and keep the results of the others
    #[arg(long, value_delimiter = ',', value_name = "PART,..")]
    only: Vec<Part>,
    /// Number of rounds; in each, every system is measured once
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..=20))]
    rounds: u64,
    /// Measure one short round, as a check; the page goes to target/bench
    #[arg(long)]
    quick: bool,
    /// Write the page from the stored results
    #[arg(long)]
    render: bool,
}

/// Measures, and writes the page. A program that is not installed has an exit status of its own.
///
/// # Errors
/// If a system does not build, start or respond.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let folder = target_directory()?.join("bench");
    let pages = if arguments.quick { folder.clone() } else { workspace_root().join("docs/operate") };
    let kept = pages.join(page::FOLDER);
    std::fs::create_dir_all(&kept).with_context(|| format!("cannot create {}", kept.display()))?;
    let file = kept.join("results.json");
    let mut results = Results::read(&file)?;
    if !arguments.render {
        let systems: Vec<System> = arguments.against.iter().copied().chain([System::Raftd]).collect();
        if let Some(missing) = systems.iter().find_map(|system| system.missing()) {
            eprintln!("error: {missing}");
            return Ok(ExitCode::from(MISSING_PROGRAM));
        }
        measure(arguments, &systems, folder, |part, section| {
            results.0.insert(part, section);
            results.write(&file)
        })?;
    }
    page::write(&results, &pages)?;
    eprintln!("written: {}", pages.join("benchmarks.md").display());
    Ok(ExitCode::SUCCESS)
}

/// Measures the chosen parts, and passes each to `keep` when it is done.
fn measure(
    arguments: &Arguments,
    systems: &[System],
    folder: PathBuf,
    mut keep: impl FnMut(Part, Section) -> Result<()>,
) -> Result<()> {
    let programs = systems.iter().map(|system| system.build()).collect::<Result<Vec<_>>>()?;
    let effort = if arguments.quick {
        Effort { rounds: 1, kills: 2, window_ms: 500, warm_up_ms: 200, steps: 2 }
    } else {
        Effort { rounds: arguments.rounds, kills: 10, window_ms: 2_000, warm_up_ms: 500, steps: usize::MAX }
    };
    let usual = Part::ALL.into_iter().filter(|part| !arguments.quick || *part != Part::Memory);
    let parts = if arguments.only.is_empty() { usual.collect() } else { arguments.only.clone() };
    let setting = Setting::of_this_run(&programs, command())?;
    let bench = Bench { programs, folder, effort };
    eprintln!("this takes about {} s", bench.estimate(&parts).as_secs());

    let mut keep = |part: Part, points: Vec<Point>| keep(part, Section { setting: setting.clone(), points });
    let (loads, others): (Vec<Part>, Vec<Part>) = parts.into_iter().partition(|part| part.kind().is_some());
    if !loads.is_empty() {
        let points = bench.load(&loads)?;
        for part in loads {
            let own = points.iter().filter(|(of, _)| *of == part).map(|(_, point)| point.clone()).collect();
            keep(part, own)?;
        }
    }
    for part in others {
        let points = match part {
            Part::Failover => bench.failover(Timers::Default)?,
            Part::FailoverEqual => bench.failover(Timers::Equal)?,
            Part::Million => bench.million()?,
            Part::Memory => bench.memory()?,
            Part::Nodes | Part::Connections | Part::Keys | Part::Values | Part::Followers => bench.curve(part)?,
            Part::Put | Part::Get | Part::Local | Part::Mix => continue,
        };
        keep(part, points)?;
    }
    Ok(())
}

/// The command line that repeats this run.
fn command() -> String {
    std::iter::once("cargo xtask".to_owned()).chain(std::env::args().skip(1)).collect::<Vec<_>>().join(" ")
}
