//! Calls driven by hand: which action follows which report.

use kv_store::api::{MemberChange, RequestError, RequestErrorKind};
use kv_store::{Command, Effect, Outcome, Refusal, Revision};

use super::*;
use crate::config::ClientConfig;

const TIMEOUT: Duration = Duration::from_secs(5);

fn client() -> ClientState {
    let config = ClientConfig { timeout: TIMEOUT, ..ClientConfig::new(["a:1", "b:1"]) };
    ClientState::new(config, false, 7).unwrap()
}

fn write() -> CallRequest {
    CallRequest::write(Command::Delete { key: "k".into() })
}

#[track_caller]
fn connects_to(action: Action, expected: &str) {
    let Action::Connect { address, .. } = action else { panic!("{action:?}") };
    assert_eq!(&*address, expected);
}

#[track_caller]
fn sends(action: Action) -> Bytes {
    let Action::Send { payload, .. } = action else { panic!("{action:?}") };
    payload
}

#[track_caller]
fn fails(action: Action) -> Error {
    let Action::Finish(Err(error)) = action else { panic!("{action:?}") };
    error
}

fn response(body: Result<ResponseBody, RequestError>) -> Response {
    Response { id: 0, leader: None, body }
}

#[test]
fn retry_goes_to_another_server_with_the_same_bytes() {
    let (client, now) = (client(), Instant::now());
    let mut call = Call::new(write(), now + TIMEOUT);
    connects_to(call.attempt(&client, now), "a:1");
    let first = sends(call.handle_connected(&client, &Greeting::default(), now));
    connects_to(call.handle_no_response(&client, &ConnectionError::Silent, now), "b:1");
    assert_eq!(sends(call.handle_connected(&client, &Greeting::default(), now)), first);

    let outcome = Outcome { revision: Revision(3), effect: Effect::Deleted { keys: 1, more: false } };
    let written = ResponseBody::Written(Ok(outcome));
    let action = call.handle_response(&client, response(Ok(written.clone())), Bytes::new(), now);
    assert!(matches!(action, Action::Finish(Ok((body, _))) if body == written));
}

#[test]
fn refused_envelope_is_replaced_after_a_new_handshake() {
    let (client, now) = (client(), Instant::now());
    let mut call = Call::new(write(), now + TIMEOUT);
    call.attempt(&client, now);
    let first = sends(call.handle_connected(&client, &Greeting::default(), now));
    let refused = response(Ok(ResponseBody::Written(Err(Refusal::SessionExpired))));
    assert!(matches!(call.handle_response(&client, refused, Bytes::new(), now), Action::Reconnect));
    connects_to(call.attempt(&client, now), "a:1");
    assert_ne!(sends(call.handle_connected(&client, &Greeting::default(), now)), first);
}

#[test]
fn pause_follows_a_round_without_a_server() {
    let (client, now) = (client(), Instant::now());
    let mut call = Call::new(write(), now + TIMEOUT);
    call.attempt(&client, now);
    connects_to(call.handle_unreachable(&client, "refused".into(), now), "b:1");
    let Action::Wait { until } = call.handle_unreachable(&client, "refused".into(), now) else { panic!("no pause") };
    assert!(now < until && until < now + TIMEOUT);
    connects_to(call.attempt(&client, until), "a:1");
}

/// An attempt that is cut off leaves a doubt. One that is there already can only be settled.
#[test]
fn last_moments_are_not_spent_on_creating_a_doubt() {
    let (client, now) = (client(), Instant::now());
    let almost = now + TIMEOUT - Duration::from_millis(1);
    let ended_by = |why: &ConnectionError| {
        let mut call = Call::new(write(), now + TIMEOUT);
        call.attempt(&client, now);
        sends(call.handle_connected(&client, &Greeting::default(), now));
        call.handle_no_response(&client, why, almost)
    };
    assert!(!fails(ended_by(&ConnectionError::NotSent)).maybe_applied());
    assert!(matches!(ended_by(&ConnectionError::Silent), Action::Connect { .. }));
}

/// Another leader of the cluster's choice would be one more change.
#[test]
fn transfer_to_any_follower_is_not_repeated_while_in_doubt() {
    let (client, now) = (client(), Instant::now());
    let ended_by = |maybe_applied| {
        let mut call = Call::new(CallRequest::TransferLeadership { to: None }, now + TIMEOUT);
        call.attempt(&client, now);
        call.handle_connected(&client, &Greeting::default(), now);
        let error = RequestError { kind: RequestErrorKind::LeaderChanged, message: "..".into(), maybe_applied };
        call.handle_response(&client, response(Err(error)), Bytes::new(), now)
    };
    assert!(fails(ended_by(true)).maybe_applied());
    assert!(matches!(ended_by(false), Action::Wait { .. }));
}

#[test]
fn member_change_stays_with_a_leader_that_waits_and_ends_with_its_reason() {
    for delay_ms in (0..4_000).step_by(100) {
        let client = client();
        let begin = Instant::now();
        let change = MemberChange::Add { id: 4, address: "d:1".into(), becomes_voter: false };
        let mut call = Call::new(CallRequest::ChangeMembers { change }, begin + TIMEOUT);

        let mut now = begin + Duration::from_millis(delay_ms);
        client.routing().learn_leader("leader:1", now);

        let error = loop {
            connects_to(call.attempt(&client, now), "leader:1");
            let action = call.handle_connected(&client, &Greeting::default(), now);
            let Action::Send { until, .. } = action else { panic!("{action:?}") };
            assert!(until - now > Duration::from_millis(500), "after a delay of {delay_ms} ms");

            now += (until - now) * 9 / 10;
            let reason =
                RequestError { kind: RequestErrorKind::Timeout, message: "silent".into(), maybe_applied: false };
            let action = call.handle_response(&client, response(Err(reason)), Bytes::new(), now);
            let Action::Wait { until } = action else { break fails(action) };
            now = until;
        };

        assert_eq!(error, Error::new(crate::ErrorKind::Timeout, "silent"));
    }
}
