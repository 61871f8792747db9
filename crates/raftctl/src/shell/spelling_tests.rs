//! What the spellings of the basic commands parse to.

use std::fmt::Debug;

use kv_client::{KeysWatchRequest, LeaseChoice, LeaseId, MemberChange, Revision};

use super::parser::tests::{assert_same, assert_usage as usage, parse};
use crate::commands::admin::member::{Member, TransferLeadership};
use crate::commands::coordination::lease::Lease;
use crate::commands::coordination::watch::Watch;
use crate::commands::help::Help;
use crate::commands::keys::kv::{Increment, Set, ValueSource};
use crate::commands::keys::range::Scan;
use crate::commands::keys::txn::Transact;
use crate::source::Source;

#[track_caller]
fn parses(line: &str, wanted: &impl Debug) {
    assert_eq!(format!("{:?}", parse(line).command), format!("{wanted:?}"), "{line}");
}

fn set(value: ValueSource) -> Set {
    Set { key: b"k".into(), value, if_absent: false, lease: None, keeps_lease: false }
}

fn given(value: &str) -> Set {
    set(ValueSource::Given(value.into()))
}

#[test]
fn flags_may_stand_anywhere_until_two_dashes() {
    for line in ["set --if-absent k v", "set k --if-absent v", "set k v --if-absent", "set --if-absent -- k v"] {
        parses(line, &Set { if_absent: true, ..given("v") });
    }
    parses("set k -- --if-absent", &given("--if-absent"));
}

#[test]
fn a_flags_value_is_the_next_word_or_follows_equals() {
    let from = Some(b"--x=1".into());
    let wanted = Scan { prefix: b"p".into(), from, to: None, limit: Some(7), keys_only: false, revision: Some(3) };

    parses("scan p --limit 7 --from --x=1 --rev 3", &wanted);
    parses("scan --from=--x=1 --limit=7 --rev=3 p", &wanted);
}

#[test]
fn a_command_explains_itself() {
    for line in ["get --help", "get k -h", "get --help --raw a b c"] {
        parses(line, &Help { topic: Some("get".to_owned()) });
    }
    parses("help import etcd", &Help { topic: Some("import".to_owned()) });
    assert_eq!(parse("scan --from --help").downcast::<Scan>().unwrap().from, Some(b"--help".into()));
}

#[test]
fn a_dash_is_standard_input_unless_behind_two_dashes() {
    parses("set k -", &set(ValueSource::Read(Source::StandardInput)));
    parses("set k -- -", &given("-"));
}

#[test]
fn numbers_are_read_whole_and_within_limits() {
    for (line, by) in
        [("incr n", 1), ("incr n -- -5", -5), ("incr n -5", -5), ("incr n -- -9223372036854775808", i64::MIN)]
    {
        parses(line, &Increment { key: b"n".into(), by });
    }
    usage("incr n 9223372036854775808", "64-bit");
    usage("incr n 1.5", "64-bit");
    usage("scan --limit 0", "from 1 to");
    usage("scan --limit x", "from 1 to");
    usage("hash --rev -1", "from 0 to");
    usage("get k --rev now", "from 0 to");
    usage("scan --rev", "--rev");
}

#[test]
fn a_leader_may_be_named() {
    parses("leader transfer", &TransferLeadership { to: None });
    parses("leader transfer 3", &TransferLeadership { to: Some(3) });
}

#[test]
fn members_are_listed_and_changed() {
    let change = |line, change| parses(line, &Member::Change(change));
    let add = |becomes_voter| MemberChange::Add { id: 4, address: "[::1]:7004".into(), becomes_voter };
    parses("member list", &Member::List);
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
        assert_same(alias, name);
    }
}

#[test]
fn times_to_live_and_leases() {
    let lease = |line| parse(line).downcast::<Set>().unwrap().lease;
    assert_eq!(lease("set k v --ttl 10s"), Some(LeaseChoice::Own { ttl_ms: 10_000 }));
    assert_eq!(lease("set k v --ttl 5m --if-absent"), Some(LeaseChoice::Own { ttl_ms: 300_000 }));
    let id = LeaseId(std::num::NonZeroU64::new(0x7f).unwrap());
    assert_eq!(lease("set k v --lease 000000000000007f"), Some(LeaseChoice::Granted(id)));
    parses("lease keep-alive 7f", &Lease::KeepAlive(id));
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
    parses("watch k", &Watch { request: KeysWatchRequest::key("k"), count: None, is_full: false });
    let request = KeysWatchRequest::prefix("p/").starting_at(Revision(7)).with_previous();
    parses("watch --prefix p/ --from 7 --count 2 --prev", &Watch { request, count: Some(2), is_full: false });
    for line in ["watch", "watch k --prefix p"] {
        usage(line, "expected watch KEY | --prefix P");
    }
    usage("watch k --count 0", "invalid --count 0: expected a number from 1");
    usage("watch k --from x", "invalid --from x: expected a number");
    assert!(parse("txn 'then get a'").downcast::<Transact>().is_some());
    usage("txn 'get a'", "column 1: expected `if` or `then`");
}
