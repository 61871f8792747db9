//! What each spelling of the first release parses to.

use kv_client::{LeaseChoice, LeaseId, MemberChange, Revision, WatchRequest, WatchTarget};

use super::command::{Command, ValueSource};
use super::failure::{Failure, FailureKind};
use super::parse::{Arguments, command};
use super::table;
use crate::words::split;

fn parse(line: &str) -> Result<Command, Failure> {
    command(&split(line.as_bytes()).unwrap())
}

#[track_caller]
fn usage(line: &str, wanted: &str) {
    let failure = parse(line).unwrap_err();
    assert_eq!(failure.kind, FailureKind::Usage, "{line}");
    assert!(failure.message.contains(wanted), "{line}: {:?} does not say {wanted:?}", failure.message);
}

#[test]
fn flags_may_stand_anywhere_until_two_dashes() {
    let wanted =
        Command::Set { key: b"k".into(), value: ValueSource::Given(b"v".into()), if_absent: true, lease: None };
    for line in ["set --if-absent k v", "set k --if-absent v", "set k v --if-absent", "set --if-absent -- k v"] {
        assert_eq!(parse(line), Ok(wanted.clone()), "{line}");
    }
    assert_eq!(
        parse("set k -- --if-absent"),
        Ok(Command::Set {
            key: b"k".into(),
            value: ValueSource::Given(b"--if-absent".into()),
            if_absent: false,
            lease: None
        })
    );
}

#[test]
fn a_flags_value_is_the_next_word_or_follows_equals() {
    let wanted = Command::Scan {
        prefix: b"p".into(),
        from: Some(b"--x=1".into()),
        limit: 7,
        keys_only: false,
        revision: Some(3),
    };
    assert_eq!(parse("scan p --limit 7 --from --x=1 --rev 3"), Ok(wanted.clone()));
    assert_eq!(parse("scan --from=--x=1 --limit=7 --rev=3 p"), Ok(wanted));
}

#[test]
fn a_command_explains_itself() {
    for line in ["get --help", "get k -h", "get --help --raw a b c"] {
        assert_eq!(parse(line), Ok(Command::Help { topic: Some("get".to_owned()) }), "{line}");
    }
    let from = |line| matches!(parse(line), Ok(Command::Scan { from: Some(from), .. }) if from == b"--help");
    assert!(from("scan --from --help"), "a flag's value");
}

#[test]
fn a_dash_is_standard_input_unless_behind_two_dashes() {
    let set = |value| Command::Set { key: b"k".into(), value, if_absent: false, lease: None };
    assert_eq!(parse("set k -"), Ok(set(ValueSource::StandardInput)));
    assert_eq!(parse("set k -- -"), Ok(set(ValueSource::Given(b"-".into()))));
}

#[test]
fn numbers_are_read_whole_and_within_limits() {
    assert_eq!(parse("incr n"), Ok(Command::Increment { key: b"n".into(), by: 1 }));
    assert_eq!(parse("incr n -- -5"), Ok(Command::Increment { key: b"n".into(), by: -5 }));
    assert_eq!(parse("incr n -- -9223372036854775808"), Ok(Command::Increment { key: b"n".into(), by: i64::MIN }));
    usage("incr n 9223372036854775808", "64-bit");
    usage("incr n 1.5", "64-bit");
    assert_eq!(parse("incr n -5"), parse("incr n -- -5"));
    usage("scan --limit 0", "from 1 to");
    usage("scan --limit x", "from 1 to");
    usage("hash --rev -1", "from 0 to");
    usage("get k --rev now", "from 0 to");
    usage("scan --rev", "--rev");
}

#[test]
fn newer_requests_convert_to_the_nearest_released_command() {
    assert_eq!(parse("del --all"), Ok(Command::DeletePrefix { prefix: Vec::new() }));
    assert_eq!(parse("backup -"), Ok(Command::Backup { file: "-".into() }));
    assert_eq!(parse("top"), Ok(Command::Status));
    assert!(matches!(parse("health"), Ok(Command::Scan { limit: 1, .. })));
    for line in ["count", "set k v --keep-lease", "scan --to z", "watch k --full", "lease show 7f", "user list"] {
        usage(line, "only `raftctl::run` executes this command");
    }
}

#[test]
fn a_leader_may_be_named() {
    assert_eq!(parse("leader transfer"), Ok(Command::TransferLeadership { to: None }));
    assert_eq!(parse("leader transfer 3"), Ok(Command::TransferLeadership { to: Some(3) }));
}

#[test]
fn members_are_listed_and_changed() {
    let change = |line, change| assert_eq!(parse(line), Ok(Command::ChangeMembers { change }), "{line}");
    let add = |becomes_voter| MemberChange::Add { id: 4, address: "[::1]:7004".into(), becomes_voter };
    assert_eq!(parse("member list"), Ok(Command::Members));
    change("member add 4=[::1]:7004", add(false));
    change("member add 4=[::1]:7004 --wait", add(true));
    change("member promote 4", MemberChange::Promote { id: 4 });
    change("member remove 1", MemberChange::Remove { id: 1 });
    for line in ["member", "member add", "member promote", "member list 1", "member adopt 1"] {
        usage(line, "expected member list | add ID=HOST:PORT [--wait] | promote ID | remove ID");
    }
    for line in ["member add 4", "member add 4=host", "member add 4=:1", "member add 4=h:0", "member add 4=h:x"] {
        usage(line, "expected ID=HOST:PORT, as in");
    }
    usage("member add 0=h:1", "invalid node ID 0");
    usage("member remove nn3", "invalid node ID nn3");
    usage("member remove 3 --wait", "--wait is a flag of `member add`");
}

#[test]
fn aliases_are_the_same_command() {
    for (alias, name) in [("put k v", "set k v"), ("rm k", "del k"), ("ls p", "scan p")] {
        assert_eq!(parse(alias), parse(name));
    }
}

#[test]
fn times_to_live_and_leases() {
    let lease = |line: &str| match parse(line) {
        Ok(Command::Set { lease, .. }) => lease,
        other => panic!("{line}: {other:?}"),
    };
    assert_eq!(lease("set k v --ttl 10s"), Some(LeaseChoice::Own { ttl_ms: 10_000 }));
    assert_eq!(lease("set k v --ttl 5m --if-absent"), Some(LeaseChoice::Own { ttl_ms: 300_000 }));
    let id = LeaseId(std::num::NonZeroU64::new(0x7f).unwrap());
    assert_eq!(lease("set k v --lease 000000000000007f"), Some(LeaseChoice::Granted(id)));
    assert_eq!(parse("lease keep-alive 7f"), Ok(Command::KeepAlive { id }));
    for line in ["set k v --ttl 0s", "set k v --ttl 5", "lease grant 1x", "lease grant 99999h", "lease grant 1y"] {
        usage(line, "invalid TTL");
    }
    usage("set k v --ttl 1s --lease 7f", "either --ttl or --lease, not both");
    for line in ["lease revoke 0", "lease revoke xyz", "set k v --lease -"] {
        usage(line, "invalid lease ID");
    }
    for line in ["lease", "lease grant", "lease list 7f", "lease keep"] {
        usage(line, "expected lease grant TTL [--id ID] | keep-alive ID | revoke ID | list");
    }
}

#[test]
fn watches_and_transactions() {
    let request = |target, from, previous| WatchRequest { target, from, previous };
    let key = WatchTarget::Key("k".into());
    let watch = |request, count| Ok(Command::Watch { request, count });
    assert_eq!(parse("watch k"), watch(request(key, None, false), None));
    let prefix = request(WatchTarget::Prefix("p/".into()), Some(Revision(7)), true);
    assert_eq!(parse("watch --prefix p/ --from 7 --count 2 --prev"), watch(prefix, Some(2)));
    for line in ["watch", "watch k --prefix p"] {
        usage(line, "expected watch KEY | --prefix P");
    }
    usage("watch k --count 0", "invalid --count 0: expected a number from 1");
    usage("watch k --from x", "invalid --from x: expected a number");
    assert!(matches!(parse("txn 'then get a'"), Ok(Command::Transact(_))));
    usage("txn 'get a'", "column 1: expected `if` or `then`");
}

#[test]
fn a_released_row_builds_its_own_command() {
    let build = |name| (table::find(name).unwrap().build)(&Arguments::default());
    assert_eq!(build("status"), Ok(Command::Status));
    assert_eq!(build("hash"), Ok(Command::Hash { revision: None }));
    assert_eq!(build("put"), Err("the key is empty".to_owned()));
}

#[test]
fn released_flags_end_where_the_command_begins() {
    let flags =
        crate::flags::Flags::read(["raftctl", "--timeout", "1s", "scan", "--limit", "3"].map(Into::into)).unwrap();
    assert_eq!((&*flags.timeout, flags.command), ("1s", ["scan", "--limit", "3"].map(Into::into).to_vec()));
}
