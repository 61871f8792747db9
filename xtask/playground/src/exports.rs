//! The functions that the page calls. Text passes through one buffer in the module's memory, in both directions.
#![expect(unsafe_code, reason = "an export needs a fixed name; nothing else in the module has these names")]

use std::cell::RefCell;

use anyhow::{Context, Result};

use crate::experiment::Experiment;
use crate::report::Report;

thread_local! {
    static BUFFER: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    static EXPERIMENT: RefCell<Option<Experiment>> = const { RefCell::new(None) };
}

/// Gives the buffer this size, and returns its address.
#[unsafe(no_mangle)]
extern "C" fn buffer(size_bytes: usize) -> *mut u8 {
    BUFFER.with_borrow_mut(|buffer| {
        buffer.resize(size_bytes, 0);
        buffer.as_mut_ptr()
    })
}

/// Begins an experiment with the setup in the buffer.
#[unsafe(no_mangle)]
extern "C" fn start() -> usize {
    respond(|setup, experiment| Ok(experiment.insert(Experiment::new(setup)?).report()))
}

/// Executes the action in the buffer.
#[unsafe(no_mangle)]
extern "C" fn act() -> usize {
    respond(|action, experiment| {
        let experiment = experiment.as_mut().context("no cluster is started")?;
        experiment.act(action)?;
        Ok(experiment.report())
    })
}

/// Leaves `{"Ok": report}` or `{"Err": message}` in the buffer, and returns its size.
fn respond(call: impl FnOnce(&str, &mut Option<Experiment>) -> Result<Report>) -> usize {
    let input = BUFFER.take();
    let result = EXPERIMENT.with_borrow_mut(|experiment| call(&String::from_utf8_lossy(&input), experiment));
    let output = serde_json::to_vec(&result.map_err(|error| error.to_string())).expect("only memory is written to");
    let size_bytes = output.len();
    BUFFER.set(output);
    size_bytes
}
