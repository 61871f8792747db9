//! `cargo xtask playground`: builds one file with the live view, a cluster in WebAssembly, the recordings of three mutants,
//! and excerpts of `raft-core`.
//!
//! The file is committed, so that readers need no compiler. The mutants are recordings, because a switch in `raft-core` would
//! put their bugs into every server, and a module for each would triple the size of the file.

mod excerpts;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::{env, fs};

use anyhow::{Context, Result, ensure};
use raftd_local::cargo::{cargo, target_directory, workspace_root};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::mutants::{Mutant, TreeCopy};

const TARGET: &str = "wasm32-unknown-unknown";
const PACKAGE: &str = "raftd-playground";
const EXPERIMENTS: &str = include_str!("../playground/rules.toml");
/// The file is committed, and is to open quickly on a phone.
const MAX_PAGE_BYTES: usize = 2_000_000;

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Write the page to FILE [default: docs/playground.html]
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// The compiler that has the target wasm32-unknown-unknown
    #[arg(long, value_name = "PROGRAM", default_value = "rustc")]
    rustc: PathBuf,
}

/// What is done to the cluster of a mutant, in the words of a link.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Experiment {
    setup: String,
    actions: Vec<String>,
}

/// # Errors
/// If the compiler lacks the target, a build fails, the source lacks an excerpt, or the page is too large.
pub(crate) fn run(Arguments { output, rustc }: &Arguments) -> Result<ExitCode> {
    // This fails soonest, so it comes first.
    let excerpts = excerpts::collect()?;

    let folder = target_directory()?.join("playground");
    let module = build_module(rustc, &folder.join("module"))?;
    let copy = TreeCopy::update(&folder)?;
    let contents = folder.join("contents.json");
    write(&contents, &json!({ "mutants": record_mutants(&copy)?, "excerpts": excerpts }).to_string())?;

    let page = output_of(helper(&copy).arg("page").args([module, contents]))?;
    let size_bytes = page.len();
    ensure!(size_bytes <= MAX_PAGE_BYTES, "the page has {size_bytes} bytes, and may have {MAX_PAGE_BYTES}");
    let output = output.clone().unwrap_or_else(|| workspace_root().join("docs/playground.html"));
    write(&output, &page)?;
    println!("wrote {} ({} kB)", output.display(), size_bytes / 1_000);
    Ok(ExitCode::SUCCESS)
}

/// Builds the WebAssembly module in `folder`, and returns its path.
fn build_module(rustc: &Path, folder: &Path) -> Result<PathBuf> {
    let libraries = output_of(Command::new(rustc).args(["--print", "target-libdir", "--target", TARGET]))?;
    ensure!(
        Path::new(libraries.trim()).is_dir(),
        "{} cannot compile to WebAssembly; run `rustup target add {TARGET}`, or name another compiler with --rustc",
        rustc.display()
    );
    let mut build = cargo();
    build.args(["rustc", "-p", PACKAGE, "--lib", "--crate-type=cdylib", "--profile=playground", "--target", TARGET]);
    // A compiler that has the target may be older than the default one, as that of `.ci/run` is.
    build.arg("--ignore-rust-version");
    build.arg("--config").arg(format!("target.{TARGET}.rustflags={}", json!(path_remappings())));
    // The variable would replace those flags, and the one in .cargo/config.toml.
    build.env_remove("RUSTFLAGS").env("RUSTC", rustc).env("CARGO_TARGET_DIR", folder);
    output_of(&mut build)?;

    let module = folder.join(TARGET).join("playground/raftd_playground.wasm");
    let bytes = fs::read(&module).with_context(|| format!("cannot read {}", module.display()))?;
    let names_local_paths = String::from_utf8_lossy(&bytes).contains("/registry/src/");
    ensure!(!names_local_paths, "{} has paths of this machine; set CARGO_HOME to cargo's folder", module.display());
    Ok(module)
}

/// The messages of panics name source files. Where this machine keeps its libraries does not belong in a published file.
fn path_remappings() -> Vec<String> {
    // Cargo sets the variable, but `.ci/run` starts this program without it.
    let home = env::var_os("CARGO_HOME").map(PathBuf::from).or_else(|| Some(env::home_dir()?.join(".cargo")));
    let sources = home.unwrap_or_default().join("registry/src");
    let registries = fs::read_dir(sources).into_iter().flatten().flatten();
    registries.map(|registry| format!("--remap-path-prefix={}=libraries", registry.path().display())).collect()
}

/// Runs each experiment on its mutant. Returns the links and the events, by the names of the mutants.
fn record_mutants(copy: &TreeCopy) -> Result<Value> {
    let experiments: BTreeMap<String, Experiment> = toml::from_str(EXPERIMENTS)?;
    let mut recordings = Map::new();
    for (name, Experiment { setup, actions }) in experiments {
        eprintln!("recording the mutant {name}");
        let actions = actions.join(",");
        let events =
            copy.with(&Mutant::named(&name)?, || output_of(helper(copy).args(["record", &setup, &actions])))?;
        let events: Value = serde_json::from_str(&events)?;
        recordings.insert(name, json!({ "link": format!("#{setup}&do={actions}"), "events": events }));
    }
    Ok(recordings.into())
}

/// The program of the playground's package, built from the copy as it is then.
fn helper(copy: &TreeCopy) -> Command {
    let mut command = copy.cargo();
    // A mutant may leave a variable unused.
    command.env("CARGO_INCREMENTAL", "1").env("RUSTFLAGS", "-A warnings");
    command.args(["run", "--quiet", "-p", PACKAGE, "--"]);
    command
}

fn output_of(command: &mut Command) -> Result<String> {
    let program = command.get_program().display().to_string();
    let output = command.stderr(Stdio::inherit()).output().with_context(|| format!("cannot run {program}"))?;
    ensure!(output.status.success(), "{program} has failed with {}", output.status);
    Ok(String::from_utf8(output.stdout)?)
}

fn write(path: &Path, text: &str) -> Result<()> {
    fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))
}
