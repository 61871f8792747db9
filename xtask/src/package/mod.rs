//! `cargo xtask package`: what users install, in `target/package`. The files that are packaged as they are lie in
//! `xtask/package`.

mod crates;
mod programs;
mod readme;

use std::process::ExitCode;

use anyhow::{Result, ensure};

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Build only these packages
    #[arg(long)]
    only: Option<Part>,
    /// Also build each crate as a dependent would, and its documentation
    #[arg(long)]
    verify: bool,
    /// The web address of your repository, for the crates' metadata and the links in their READMEs
    #[arg(long, value_name = "URL")]
    repository: Option<String>,
    /// Package the unoptimised programs of the tests
    #[arg(long)]
    debug: bool,
}

#[derive(Clone, Copy, clap::ValueEnum)]
enum Part {
    /// The .deb and the .tar.gz
    Programs,
    /// Just raftd and raftctl, as those have them, in target/package/bin
    Binaries,
    /// The sources, for a registry
    Crates,
}

/// Writes the packages.
///
/// # Errors
/// If the build or a tool fails.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    match arguments.only {
        Some(Part::Programs) => programs::package(arguments.debug)?,
        Some(Part::Binaries) => {
            ensure!(!arguments.debug, "--only binaries always optimises; `cargo build` makes unoptimised programs");
            println!("{}", raftd_local::shipped::build_shipped()?.display());
        }
        Some(Part::Crates) => crates::package(arguments.verify, arguments.repository.as_deref())?,
        None => {
            crates::package(arguments.verify, arguments.repository.as_deref())?;
            programs::package(arguments.debug)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}
