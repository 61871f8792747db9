//! `cargo xtask bench`: raftd, and etcd and Valkey for comparison, under the same load on this machine.
//!
//! | file | does |
//! |---|---|
//! | `part` | the parts of the benchmark |
//! | `system`, `tools` | the systems with their flags, and the other programs that a run needs |
//! | `nodes`, `slow_disk` | start a cluster for a measurement |
//! | `measure` | what all measurements share: their length, and taking turns |
//! | `loads`, `redis`, `recovery`, `memory` | compare the systems |
//! | `features` | compares what each feature costs one server |
//! | `round_trips` | compares them on hosts that are far apart |
//! | `overload` | compares them, and raftd's protocols, under more writes than a link or a disk can carry |
//! | `reconnect` | measures a thousand clients that log in to raftd at once |
//! | `curves` | measures raftd alone while one quantity grows |
//! | `results`, `setting` | the stored results, with machine and versions |
//! | `page`, `sections`, `overload_sections`, `block`, `table`, `plot` | `docs/reference/benchmarks.md`, its tables and its charts |
//! | `readme` | the README's table |
//!
//! The load comes from separate programs, mostly from `tests/bench/load`: no client is linked here.

mod block;
mod curves;
mod features;
mod loads;
mod measure;
mod memory;
mod nodes;
mod overload;
mod overload_sections;
mod page;
mod part;
mod plot;
mod readme;
mod reconnect;
mod recovery;
mod redis;
mod results;
mod round_trips;
mod sections;
mod setting;
mod slow_disk;
mod system;
mod table;
mod tools;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use clap::{Parser, ValueEnum};
use measure::{Bench, Effort};
use nodes::Nodes;
use part::Part;
use raftd_local::cargo::{Built, Profile, build, build_programs, optimised_build, target_directory, workspace_root};
use raftd_local::shipped::{self, LOADER, PROGRAMS};
use results::{Point, Results, Section};
use setting::Setting;
use system::{System, Tuning};

/// The exit status if a program is not installed.
const MISSING_PROGRAM: u8 = 3;

/// Measure raftd, and etcd for comparison, under the same load
#[derive(Parser)]
#[command(name = "cargo xtask bench", bin_name = "cargo xtask bench")]
struct Arguments {
    /// Also measure these systems, in alternation with raftd
    #[arg(long, value_delimiter = ',', value_name = "SYSTEM,..")]
    against: Vec<System>,
    /// Measure only these parts, and keep the results of the others
    #[arg(long, value_delimiter = ',', value_name = "PART,..")]
    only: Vec<Part>,
    /// Number of rounds; in each, every system is measured once
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = raftd_local::numbers::within(1..=20_u64))]
    rounds: u64,
    /// Measure one short round of the programs of the slow tests, as a check; the page goes to target/bench
    #[arg(long)]
    quick: bool,
    /// Measure the raftd and raftctl in this directory, which must be of the present commit; raftd-load is built unless it is there too
    #[arg(long, value_name = "DIR")]
    programs: Option<PathBuf>,
    /// Write the page from the stored results
    #[arg(long)]
    render: bool,
}

impl Arguments {
    /// The parts to measure, in the order of the page.
    fn parts(&self) -> Vec<Part> {
        let is_chosen = |part: &Part| {
            if !self.only.is_empty() {
                return self.only.contains(part);
            }
            if *part == Part::Features {
                return self.against.contains(&System::Etcd) || self.against.contains(&System::Redis);
            }
            // A run without etcd or Valkey must not need their programs.
            let rival = if matches!(part, Part::RoundTrips | Part::Overload | Part::OverloadProtocols) {
                System::Etcd
            } else {
                System::Valkey
            };
            tools::of_part(*part).is_empty() || self.against.contains(&rival)
        };
        Part::value_variants().iter().copied().filter(is_chosen).collect()
    }
}

fn main() -> ExitCode {
    run(&Arguments::parse()).unwrap_or_else(|error| {
        eprintln!("error: {error:#}");
        ExitCode::FAILURE
    })
}

/// Measures, and writes the page. A program that is not installed has an exit status of its own.
///
/// # Errors
/// If a system does not build, start or respond.
fn run(arguments: &Arguments) -> Result<ExitCode> {
    let folder = target_directory()?.join("bench");
    let pages = if arguments.quick { folder.clone() } else { workspace_root().join("docs/reference") };
    let kept = pages.join(page::FOLDER);
    std::fs::create_dir_all(&kept).with_context(|| format!("cannot create {}", kept.display()))?;

    let file = kept.join("results.json");
    let mut results = Results::read(&file)?;

    if arguments.render {
        page::write(&results, &pages)?;
    } else {
        let missing = tools::missing(&arguments.against, &arguments.parts());
        if !missing.is_empty() {
            eprintln!("error: not found on the PATH: {}", missing.join(", "));
            return Ok(ExitCode::from(MISSING_PROGRAM));
        }
        measure(arguments, &folder, |part, section| {
            results.0.insert(part, section);
            results.write(&file)?;
            page::write(&results, &pages)
        })?;
    }

    if !arguments.quick {
        readme::write(&results, &workspace_root().join("README.md"))?;
    }
    eprintln!("written: {}", pages.join("benchmarks.md").display());
    Ok(ExitCode::SUCCESS)
}

/// Measures the chosen parts, and passes each to `keep` when it is done. A part that fails does not stop the others.
fn measure(arguments: &Arguments, folder: &Path, mut keep: impl FnMut(Part, Section) -> Result<()>) -> Result<()> {
    let parts = arguments.parts();
    let bullmq = folder.join("bullmq");
    if parts.contains(&Part::Redis) {
        tools::install_bullmq(&bullmq)?;
    }

    let directory = match &arguments.programs {
        Some(directory) => directory.clone(),
        None if arguments.quick => build(&mut optimised_build(&PROGRAMS))?.find("raftd")?.with_file_name(""),
        None => shipped::build_shipped()?,
    };
    let built = Built::in_directory(&directory, &PROGRAMS)?;

    let loader_profile = if arguments.quick { Profile::Test } else { Profile::Release };
    let given_loader = arguments.programs.as_ref().and_then(|given| Built::in_directory(given, &[LOADER]).ok());
    let loader = given_loader.map_or_else(|| build_programs(&[LOADER], loader_profile), Ok)?.find(LOADER)?;

    // raftd goes last, because it takes a snapshot some seconds after it was filled, which would disturb the next system.
    let systems = arguments.against.iter().copied().chain([System::Raftd]);
    let programs = systems.map(|system| system.programs(&built, &loader)).collect::<Result<Vec<_>>>()?;
    let setting = Setting::of_this_run(&programs, command(), shipped::method_of(&directory))?;
    let effort = if arguments.quick { Effort::QUICK } else { Effort::full(arguments.rounds) };
    let bench = Bench { programs, folder: folder.join("data"), bullmq, effort };

    // An interrupted run leaves its data.
    raftd_local::tools::remove_folder(&bench.folder)?;
    std::fs::create_dir_all(&bench.folder)?;

    let mut filled = Vec::new();
    let mut failed = Vec::new();
    for (number, part) in (1..).zip(&parts) {
        eprintln!("part {number} of {}: {}", parts.len(), part.name());
        let begun = Instant::now();
        match measure_part(&bench, *part, &mut filled) {
            Ok(points) => keep(*part, Section { setting: setting.clone(), points })?,
            Err(error) => {
                eprintln!("error: {error:#}");
                failed.push(part.name());
                filled.clear();
            }
        }
        eprintln!("  took {} s", begun.elapsed().as_secs());
    }

    ensure!(failed.is_empty(), "some parts have failed; repeat them with --only {}", failed.join(","));
    Ok(())
}

/// The command line that repeats this run. It builds the programs, as a folder of them exists on one machine only.
fn command() -> String {
    let mut words = vec!["cargo xtask bench".to_owned()];
    let mut arguments = std::env::args().skip(1);
    while let Some(argument) = arguments.next() {
        if argument == "--programs" {
            arguments.next();
        } else if !argument.starts_with("--programs=") {
            words.push(argument);
        }
    }
    words.join(" ")
}

/// Measures one part. Those with reads hand their clusters on in `filled`, because filling takes as long as measuring.
fn measure_part<'a>(bench: &'a Bench, part: Part, filled: &mut Vec<Nodes<'a>>) -> Result<Vec<Point>> {
    if !matches!(part, Part::Get | Part::Local | Part::Mix) {
        filled.clear();
    }
    match part {
        Part::Put => bench.writes(),
        Part::LargeValues => bench.large_values(),
        Part::Get | Part::Local | Part::Mix => bench.reads(part, filled),
        Part::EtcdApi => bench.etcd_api(),
        Part::Redis => bench.redis(),
        Part::RedisReplicated => bench.redis_replicated(),
        Part::RedisMemory => bench.redis_memory(),
        Part::Lua => bench.lua(),
        Part::Failover => bench.failover(Tuning::Default),
        Part::FailoverEqual => bench.failover(Tuning::EqualTimers),
        Part::Million => bench.million(),
        Part::Memory => bench.memory(),
        Part::Features => bench.features(),
        Part::RoundTrips => bench.round_trips(),
        Part::Overload => bench.overload(),
        Part::OverloadProtocols => bench.overload_protocols(),
        Part::Reconnect => bench.reconnect(),
        Part::Nodes => bench.curve(&curves::MEMBERS),
        Part::Connections => bench.curve(&curves::CONNECTIONS),
        Part::Keys => bench.curve(&curves::KEYS),
        Part::Values => bench.curve(&curves::VALUES),
        Part::Followers => bench.curve(&curves::FOLLOWERS),
    }
}

#[test]
fn an_invalid_number_is_told_what_is_expected() {
    let error = Arguments::try_parse_from(["bench", "--rounds", "x"]).err().unwrap();
    assert!(error.to_string().contains("expected a number from 1 to 20"), "{error}");
}
