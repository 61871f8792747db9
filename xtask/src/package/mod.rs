//! `cargo xtask package`: what users install, in `target/package`. The files that are packaged as they are lie in
//! `xtask/package`.

mod crates;
mod programs;

use std::process::ExitCode;

use anyhow::Result;

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Build only these packages
    #[arg(long)]
    only: Option<Part>,
    /// Also build each crate as a dependent would
    #[arg(long)]
    verify: bool,
    /// Package the unoptimised programs of the tests
    #[arg(long)]
    debug: bool,
}

#[derive(Clone, Copy, PartialEq, clap::ValueEnum)]
enum Part {
    /// The .deb and the .tar.gz
    Programs,
    /// The sources, for a registry
    Crates,
}

/// Writes the packages.
///
/// # Errors
/// If the build or a tool fails.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    if arguments.only != Some(Part::Programs) {
        crates::package(arguments.verify)?;
    }
    if arguments.only != Some(Part::Crates) {
        programs::package(arguments.debug)?;
    }
    Ok(ExitCode::SUCCESS)
}
