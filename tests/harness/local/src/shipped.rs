//! The build of the programs that are shipped: once with counters, and after a training again with what those have counted.
//!
//! A request's time is spread over hundreds of small functions, so profile-guided optimisation gains more than tuning them one
//! by one. The profile is not in the repository, because it fits only one compiler and platform, and a changed function
//! silently loses its part. The price is twice the build time, and two builds that differ in their bytes.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};

use crate::cargo::{Profile, build, build_programs, cargo, target_directory, workspace_root};
use crate::child::bound_to_us;
use crate::tools::{remove_folder, succeed};

/// The programs that are shipped.
pub const PROGRAMS: [&str; 2] = ["raftd", "raftctl"];
/// The load generator. It is a plain release build, so that it favours no system.
pub const LOADER: &str = "raftd-load";
/// The file beside the programs that says how they were built.
const METHOD_FILE: &str = "build-method";
const PROFDATA: &str = "llvm-profdata";
/// What separates the flags in `CARGO_ENCODED_RUSTFLAGS`. Unlike `RUSTFLAGS`, it allows spaces in a path.
const FLAG_SEPARATOR: &str = "\x1f";

/// Builds [`PROGRAMS`], and returns the directory that has them.
pub fn build_shipped() -> Result<PathBuf> {
    let directory = target_directory()?.join("package/bin");
    let compiler = Compiler::find()?;
    let (built, method) = match compiler.profdata() {
        Some(profdata) => (compiler.build_guided(&profdata)?, "link-time and profile-guided optimisation"),
        None => {
            eprintln!(
                "warning: building without profile-guided optimisation, because {PROFDATA} of LLVM {} was not found; \
                 for faster programs, run `rustup component add llvm-tools`",
                compiler.llvm_major
            );
            (compiler.build(&[])?, "link-time optimisation and no profile")
        }
    };

    remove_folder(&directory)?;
    fs::create_dir_all(&directory).with_context(|| format!("cannot create {}", directory.display()))?;
    for name in PROGRAMS {
        fs::copy(built.join(name), directory.join(name)).with_context(|| format!("cannot copy {name}"))?;
    }
    fs::write(directory.join(METHOD_FILE), format!("built as for the packages, with {method}\n"))?;
    Ok(directory)
}

/// How the programs in `directory` were built, if they are from [`build_shipped`].
pub fn method_of(directory: &Path) -> Option<String> {
    fs::read_to_string(directory.join(METHOD_FILE)).ok().map(|line| line.trim().to_owned())
}

struct Compiler {
    host: String,
    llvm_major: u32,
    /// Where rustup installs the component `llvm-tools`.
    tools: PathBuf,
}

impl Compiler {
    fn find() -> Result<Self> {
        let rustc = std::env::var_os("RUSTC").unwrap_or_else(|| OsString::from("rustc"));
        let ask = |flag| answer_of(Path::new(&rustc), flag).context("cannot run rustc");
        Ok(Self {
            host: ask("--print=host-tuple")?,
            llvm_major: llvm_major_in(&ask("-vV")?).context("rustc names no version of LLVM")?,
            tools: Path::new(&ask("--print=target-libdir")?).with_file_name("bin"),
        })
    }

    /// The format of profiles changes with LLVM's major version, so a tool of another one would fail after the whole training.
    fn profdata(&self) -> Option<PathBuf> {
        let candidates = [self.tools.join(PROFDATA), format!("{PROFDATA}-{}", self.llvm_major).into(), PROFDATA.into()];
        let major_of = |tool: &Path| llvm_major_in(&answer_of(tool, "--version")?);
        candidates.into_iter().find(|tool| major_of(tool) == Some(self.llvm_major))
    }

    fn build_guided(&self, profdata: &Path) -> Result<PathBuf> {
        let work = target_directory()?.join("training");
        let [counts, nodes, profile] = ["counts", "nodes", "raftd.profdata"].map(|name| work.join(name));
        remove_folder(&work)?;

        eprintln!("step 1 of 3: building the programs with counters");
        let counting = self.build(&[format!("-Cprofile-generate={}", counts.display())])?;

        eprintln!("step 2 of 3: training them on local clusters");
        let loader = build_programs(&[LOADER], Profile::Release)?.find(LOADER)?;
        succeed(bound_to_us(&loader).arg("train").args([&counting, &nodes]))?;
        remove_folder(&nodes)?;
        let recorded = fs::read_dir(&counts).map_or(0, Iterator::count);
        ensure!(recorded >= PROGRAMS.len(), "not every program has written its counters to {}", counts.display());
        // `--sparse` leaves out the functions that have never run, so that they are optimised as usual and not as cold ones.
        succeed(Command::new(profdata).args(["merge", "--sparse", "--output"]).args([&profile, &counts]))?;

        eprintln!("step 3 of 3: building them with the profile");
        // By default, LLVM would optimise rare branches for size.
        self.build(&[format!("-Cprofile-use={}", profile.display()), "-Cllvm-args=-pgso=false".to_owned()])
    }

    /// Returns the directory of the programs. A profile fits only a build that differs in nothing but these flags.
    fn build(&self, flags: &[String]) -> Result<PathBuf> {
        let mut command = cargo();
        // With a target, build scripts and macros do not get the flags.
        command.args(["build", "--locked", "--profile=dist", "--features=raftd/s3", "--target", &self.host]);
        command.args(PROGRAMS.iter().flat_map(|name| ["-p", name]));
        if !flags.is_empty() {
            command.env("CARGO_ENCODED_RUSTFLAGS", [&users_flags(), flags].concat().join(FLAG_SEPARATOR));
        }
        Ok(build(&mut command)?.find("raftd")?.with_file_name(""))
    }
}

/// The compiler's flags in the environment.
fn users_flags() -> Vec<String> {
    match std::env::var("CARGO_ENCODED_RUSTFLAGS") {
        Ok(encoded) => encoded.split_terminator(FLAG_SEPARATOR).map(str::to_owned).collect(),
        Err(_) => std::env::var("RUSTFLAGS").unwrap_or_default().split_whitespace().map(str::to_owned).collect(),
    }
}

/// What a program prints for this flag; `None` if it is missing or fails.
fn answer_of(program: &Path, flag: &str) -> Option<String> {
    let output = Command::new(program).arg(flag).current_dir(workspace_root()).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

fn llvm_major_in(version_text: &str) -> Option<u32> {
    let (_, version) = version_text.split_once("LLVM version")?;
    let (major, _) = version.trim_start_matches([':', ' ']).split_once('.')?;
    major.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_of_llvm_is_read_from_the_compiler_and_from_its_tools() {
        assert_eq!(llvm_major_in("release: 1.95.0\nLLVM version: 22.1.2"), Some(22));
        assert_eq!(llvm_major_in("LLVM:\n  LLVM version 22.1.2-rust-1.95.0-stable\n  Optimized build."), Some(22));
        assert_eq!(llvm_major_in("Debian LLVM version 19.1.7"), Some(19));
        assert_eq!(llvm_major_in("llvm-profdata: Unknown command!"), None);
    }

    #[test]
    fn only_a_tool_of_the_compilers_version_is_used() {
        let tools = tempfile::tempdir().unwrap();
        let tool = tools.path().join(PROFDATA);
        // A file that this process had open for writing could be busy in the child of another test.
        let script = r#"printf '#!/bin/sh\necho LLVM version 998.1.0' > "$0" && chmod +x "$0""#;
        succeed(Command::new("sh").args(["-c", script]).arg(&tool)).unwrap();
        let compiler = |llvm_major| Compiler { llvm_major, tools: tools.path().into(), ..Compiler::find().unwrap() };
        assert_eq!(compiler(998).profdata(), Some(tool));
        assert_eq!(compiler(999).profdata(), None);
    }
}
