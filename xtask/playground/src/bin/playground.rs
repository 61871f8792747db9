//! The steps of `cargo xtask playground` that need the workspace's crates, which xtask does not link.

use std::io::{Write, stdout};
use std::{env, fs};

use anyhow::{Context, Result, bail};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::write::GzEncoder;
use raftd_playground::Experiment;
use serde_json::{Map, Value};

fn main() -> Result<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let output = match arguments.as_slice() {
        [command, setup, actions] if command == "record" => record(setup, actions)?,
        [command, module, contents] if command == "page" => page(module, contents)?,
        _ => bail!("usage: playground record SETUP ACTION,ACTION.. | playground page MODULE.wasm CONTENTS.json"),
    };
    Ok(stdout().write_all(output.as_bytes())?)
}

/// Returns the events of an experiment, as JSON.
fn record(setup: &str, actions: &str) -> Result<String> {
    let mut experiment = Experiment::new(setup)?;
    for action in actions.split(',') {
        experiment.act(action).with_context(|| format!("cannot do {action}"))?;
    }
    Ok(serde_json::to_string(&experiment.report().events)?)
}

/// Returns the page with the module and the fields of the JSON object `contents` in it.
fn page(module: &str, contents: &str) -> Result<String> {
    let read = |path| fs::read(path).with_context(|| format!("cannot read {path}"));
    let mut compressed = GzEncoder::new(Vec::new(), Compression::best());
    compressed.write_all(&read(module)?)?;

    let mut cluster: Map<String, Value> = serde_json::from_slice(&read(contents)?)?;
    cluster.insert("module".to_owned(), STANDARD.encode(compressed.finish()?).into());
    Ok(raft_view::playground_page(&cluster.into()))
}
