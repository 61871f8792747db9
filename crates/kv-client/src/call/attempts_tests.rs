//! What each response means for the next attempt and for the doubt about a write. One line per case.

use kv_store::{Effect, NotAnInteger, Part, Revision};

use super::*;

type Body = Result<ResponseBody, RequestError>;

fn server_error(kind: RequestErrorKind, maybe_applied: bool) -> Body {
    Err(RequestError { kind, message: "..".into(), maybe_applied })
}

fn refusal(refusal: Refusal) -> Body {
    Ok(ResponseBody::Written(Err(refusal)))
}

/// A write was sent that was in doubt `before` or not.
fn sent(before: bool) -> Attempts {
    let mut attempts = Attempts { in_doubt: before, ..Attempts::default() };
    attempts.begin(true, false);
    attempts
}

/// A write was sent that was in doubt `before` or not, and this is the response.
fn classified(response: Body, before: bool) -> (Next, Attempts) {
    let mut attempts = sent(before);
    let next = attempts.classify_response(response);
    (next, attempts)
}

#[track_caller]
fn fails(response: Body, before: bool, kind: ErrorKind, maybe_applied: bool) {
    let (next, _) = classified(response.clone(), before);
    let Next::Failed(error) = next else { panic!("{response:?} gives {next:?}") };
    assert_eq!((error.kind(), error.maybe_applied()), (kind, maybe_applied), "{response:?}");
}

#[test]
fn response_ends_the_operation() {
    let outcome = Outcome { revision: Revision(3), effect: Effect::Set { set: true } };
    let body = ResponseBody::Written(Ok(outcome));
    assert_eq!(classified(Ok(body.clone()), true).0, Next::Done(body));
}

#[test]
fn server_that_did_not_apply_leaves_the_doubt_unchanged() {
    for before in [false, true] {
        for (kind, then) in [
            (RequestErrorKind::NoLeader, RetryTarget::Later),
            (RequestErrorKind::LeaderChanged, RetryTarget::Later),
            (RequestErrorKind::Timeout, RetryTarget::Elsewhere),
            (RequestErrorKind::Stopping, RetryTarget::Elsewhere),
        ] {
            let (next, attempts) = classified(server_error(kind, false), before);
            assert_eq!((next, attempts.in_doubt), (Next::Retry(then), before), "{kind:?}");
            let (_, attempts) = classified(server_error(kind, true), before);
            assert!(attempts.in_doubt, "{kind:?}");
        }
    }
}

#[test]
fn permanent_errors_end_the_operation() {
    fails(server_error(RequestErrorKind::Overloaded, false), false, ErrorKind::Overloaded, false);
    fails(server_error(RequestErrorKind::Overloaded, false), true, ErrorKind::Overloaded, true);
    fails(server_error(RequestErrorKind::NoSpace, false), false, ErrorKind::NoSpace, false);
    fails(server_error(RequestErrorKind::NoSpace, false), true, ErrorKind::NoSpace, true);
    fails(server_error(RequestErrorKind::TooLarge, false), false, ErrorKind::TooLarge, false);
    fails(server_error(RequestErrorKind::Invalid, false), false, ErrorKind::Invalid, false);
    fails(server_error(RequestErrorKind::Conflict, false), false, ErrorKind::Conflict, false);
    fails(server_error(RequestErrorKind::NoSuccessor, false), false, ErrorKind::Server, false);
    fails(server_error(RequestErrorKind::NotReady, false), false, ErrorKind::Server, false);
    fails(server_error(RequestErrorKind::NotElected, true), false, ErrorKind::Timeout, true);
}

#[test]
fn reply_of_the_store_settles_the_doubt() {
    for before in [false, true] {
        let too_large = Refusal::TooLarge { what: Part::Key, size_bytes: 5_000, limit_bytes: 4_096 };
        fails(refusal(Refusal::WrongType(NotAnInteger::Value)), before, ErrorKind::WrongType, false);
        fails(refusal(too_large), before, ErrorKind::TooLarge, false);
        fails(refusal(Refusal::EmptyKey), before, ErrorKind::Invalid, false);
        fails(refusal(Refusal::Unreadable), before, ErrorKind::Server, false);
        // Not kept by the store: an earlier attempt may still find room.
        fails(refusal(Refusal::Overloaded { what: Limit::Sessions }), before, ErrorKind::Overloaded, before);
        fails(refusal(Refusal::AlreadyAnswered { sequence: 1 }), before, ErrorKind::Server, true);
    }
}

#[test]
fn expired_session_is_replaced_unless_an_earlier_attempt_may_have_been_applied() {
    let (next, attempts) = classified(refusal(Refusal::SessionExpired), false);
    assert_eq!((next, attempts.in_doubt), (Next::Renew(Renewal::Session), false));
    fails(refusal(Refusal::SessionExpired), true, ErrorKind::SessionExpired, true);
}

/// Other tasks may have received the responses that take the room: the next envelope says so.
#[test]
fn full_session_is_retried_unless_an_earlier_attempt_may_find_room() {
    let full = refusal(Refusal::Overloaded { what: Limit::KeptReplies });
    let (next, attempts) = classified(full.clone(), false);
    assert_eq!((next, attempts.in_doubt), (Next::Renew(Renewal::Envelope), false));
    fails(full, true, ErrorKind::Overloaded, true);
}

#[test]
fn passed_deadline_settles_the_doubt_and_renews_the_clock() {
    for before in [false, true] {
        let (next, attempts) = classified(refusal(Refusal::DeadlinePassed), before);
        assert_eq!((next, attempts.in_doubt), (Next::Renew(Renewal::Clock), false));
    }
}

#[test]
fn renewals_are_bounded() {
    let mut attempts = sent(false);
    for _ in 0..MAX_RENEWALS {
        assert_eq!(attempts.classify_response(refusal(Refusal::SessionExpired)), Next::Renew(Renewal::Session));
        attempts.begin(true, false);
    }
    let Next::Failed(error) = attempts.classify_response(refusal(Refusal::SessionExpired)) else {
        panic!("renewed again")
    };
    assert_eq!((error.kind(), error.maybe_applied()), (ErrorKind::SessionExpired, false));
}

#[test]
fn doubt_without_a_response_depends_on_whether_the_request_was_sent() {
    for before in [false, true] {
        for (why, in_doubt) in [
            (ConnectionError::NotSent, before),
            (ConnectionError::Silent, true),
            (ConnectionError::Lost("reset".into()), true),
        ] {
            let mut attempts = sent(before);
            assert_eq!(attempts.no_response("a:1", &why), Next::Retry(RetryTarget::Elsewhere));
            assert_eq!(attempts.in_doubt, in_doubt, "{why:?}");
        }
    }
}

#[test]
fn last_error_names_the_reason_of_a_timeout() {
    let mut never_reached = Attempts::default();
    never_reached.unreachable("a:1: refused".into());
    assert_eq!(never_reached.timed_out().kind(), ErrorKind::Unavailable);

    let mut silent = sent(false);
    silent.no_response("a:1", &ConnectionError::Silent);
    assert_eq!(silent.timed_out().kind(), ErrorKind::Timeout);

    // Reached once and then gone: it was not simply down.
    let mut gone = sent(false);
    gone.no_response("a:1", &ConnectionError::Lost("reset".into()));
    gone.unreachable("a:1: refused".into());
    assert_eq!(gone.timed_out().kind(), ErrorKind::Timeout);

    let (_, leaderless) = classified(server_error(RequestErrorKind::NoLeader, false), false);
    let error = leaderless.timed_out();
    assert_eq!((error.kind(), error.maybe_applied()), (ErrorKind::NoLeader, false));
}

#[test]
fn reason_of_a_server_outlives_the_silence_after_it() {
    let mut attempts = sent(false);
    attempts.not_done(RequestError {
        kind: RequestErrorKind::Timeout,
        message: "this node is behind".into(),
        maybe_applied: false,
    });
    attempts.no_response("a:1", &ConnectionError::NotSent);
    let error = attempts.timed_out();
    assert_eq!((error.kind(), error.to_string().as_str()), (ErrorKind::Timeout, "this node is behind"));
}

#[test]
fn server_that_had_all_the_time_gets_no_retry() {
    let not_in_time = |maybe_applied| server_error(RequestErrorKind::Timeout, maybe_applied);
    let mut attempts = sent(false);
    assert_eq!(attempts.classify_response(not_in_time(false)), Next::Retry(RetryTarget::Elsewhere));

    attempts.begin(true, true);
    let Next::Failed(error) = attempts.classify_response(not_in_time(false)) else { panic!("it was retried") };
    assert_eq!((error.kind(), error.maybe_applied()), (ErrorKind::Timeout, false));
    // What is in doubt may still be settled.
    attempts.begin(true, true);
    assert_eq!(attempts.classify_response(not_in_time(true)), Next::Retry(RetryTarget::Elsewhere));
}
