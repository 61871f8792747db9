//! The model of a key for Porcupine, and its verdicts. The search for a linearization is all its own.

use std::collections::BTreeMap;
use std::path::Path;

use porcupine_rs::{CheckResult, Model, Operation};
use raftd_tests::patience::PATIENCE;

use super::history::{Call, Failure, Outcome, Protocol, Reply, Request, Value};

/// One key.
#[derive(Clone)]
struct Register;

impl Model for Register {
    type State = Option<Value>;
    /// The reply is `None` if it is unknown.
    type Op = (Request, Option<Reply>);
    type Metadata = String;

    fn init() -> Self::State {
        None
    }

    fn step(&state: &Self::State, &(request, reply): &Self::Op) -> (bool, Self::State) {
        let (correct, next) = match request {
            Request::Read | Request::LocalRead => (Reply::Found(state), state),
            Request::Write(value) => (Reply::Written, Some(value)),
            Request::Swap { expected, new } if state == Some(expected) => (Reply::Swapped, Some(new)),
            Request::Swap { .. } => (Reply::NotSwapped, state),
        };

        (reply.is_none_or(|reply| reply == correct), next)
    }
}

/// `None` for a call that has neither an effect nor a reply.
fn operation(call: &Call) -> Option<Operation<Register>> {
    let is_read = matches!(call.request, Request::Read | Request::LocalRead);
    let (reply, return_time) = match call.outcome {
        Ok(reply) => (Some(reply), call.ended_us),
        // If the promise is broken, a read finds a value that nobody has written.
        Err(Failure::NotApplied(_)) => return None,
        Err(Failure::Unknown(_)) if is_read => return None,
        // It stays open. To take effect after all other calls is the same as never.
        Err(Failure::Unknown(_)) => (None, i64::MAX),
    };

    Some(Operation {
        client_id: Some(call.client),
        call_time: call.began_us,
        return_time,
        op: (call.request, reply),
        metadata: Some(call.to_string()),
    })
}

fn operations(calls: &[Call]) -> Vec<Operation<Register>> {
    calls.iter().filter_map(operation).collect()
}

/// Judges the calls of one key. The verdict is `Unknown` if the search takes too long.
pub(super) fn verdict(calls: &[Call]) -> CheckResult {
    // The variant with `info` would report a timeout as `Illegal`.
    porcupine_rs::check_operations_timeout(&operations(calls), PATIENCE)
}

/// Panics unless Porcupine finds a linearization for each key. It then leaves that key's calls in `folder`.
pub(super) fn check_linearizable(mut calls: Vec<Call>, folder: &Path) {
    calls.sort_by_key(|call| call.began_us);
    let mut by_key: BTreeMap<String, Vec<Call>> = BTreeMap::new();
    for call in calls {
        by_key.entry(call.key.clone()).or_default().push(call);
    }

    for (key, calls) in by_key {
        let verdict = verdict(&calls);
        if verdict != CheckResult::Ok {
            let path = folder.join(&key);
            write_report(&calls, &path);
            panic!("Porcupine's verdict on {key} is {verdict:?}; see {}.txt and .html", path.display());
        }
    }
}

/// Writes the calls as text, and Porcupine's drawing of how far they can be linearized.
fn write_report(calls: &[Call], path: &Path) {
    let lines: Vec<String> = calls.iter().map(Call::to_string).collect();
    std::fs::write(path.with_extension("txt"), lines.join("\n")).unwrap();

    // The drawing has a row for each number up to the highest, and those of earlier rounds would be empty.
    let first_client = calls.iter().map(|call| call.client).min().unwrap();
    let mut operations = operations(calls);
    for operation in &mut operations {
        operation.client_id = operation.client_id.map(|client| client - first_client);
    }

    let (_, attempts) = porcupine_rs::check_operations_info_timeout(&operations, PATIENCE);
    porcupine_rs::visualize_path(&attempts, &path.with_extension("html")).unwrap();
}

#[test]
fn a_write_with_an_unknown_outcome_takes_effect_once_at_any_later_time_or_never() {
    let write = |value| (Request::Write(value), Ok(Reply::Written));
    let read = |value| (Request::Read, Ok(Reply::Found(Some(value))));
    let unknown = |request| (request, Err(Failure::Unknown(String::new())));
    let lost_write = || unknown(Request::Write(2));
    let lost_swap = || unknown(Request::Swap { expected: 1, new: 2 });
    let refused_write = (Request::Write(2), Err(Failure::NotApplied(String::new())));

    assert_eq!(verdict_in_sequence(&[write(1), lost_write(), read(1)]), CheckResult::Ok);
    assert_eq!(verdict_in_sequence(&[lost_write(), write(1), read(1), read(2)]), CheckResult::Ok);
    assert_eq!(verdict_in_sequence(&[write(1), lost_swap(), read(1), read(2)]), CheckResult::Ok);

    assert_eq!(verdict_in_sequence(&[read(2), lost_write()]), CheckResult::Illegal);
    assert_eq!(verdict_in_sequence(&[lost_write(), read(2), write(1), read(2)]), CheckResult::Illegal);
    assert_eq!(verdict_in_sequence(&[write(3), lost_swap(), read(2)]), CheckResult::Illegal);
    assert_eq!(verdict_in_sequence(&[refused_write, read(2)]), CheckResult::Illegal);
}

/// Judges calls of which each has ended before the next begins.
fn verdict_in_sequence(steps: &[(Request, Outcome)]) -> CheckResult {
    let calls = steps.iter().cloned().zip(0..).map(|((request, outcome), time_us)| Call {
        client: 0,
        protocol: Protocol::Native,
        node: 1,
        key: String::new(),
        request,
        outcome,
        began_us: time_us,
        ended_us: time_us,
    });

    verdict(&Vec::from_iter(calls))
}
