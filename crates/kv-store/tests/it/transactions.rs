//! Transactions, rule by rule; `store_model` has random ones.

use bytes::Bytes;
use kv_store::{
    Command, Comparison, Effect, Envelope, Limit, MAX_ANSWER_BYTES, MAX_KEPT_BYTES, MAX_KEYS_PER_COMMAND,
    MAX_TRANSACTION_OPERATIONS, Operation, OperationResult, Outcome, Principal, Refusal, Relation, Revision, Test,
    Transaction,
};

use crate::support::{Reply, Shop, bytes, header};

fn set(key: &str, value: &str) -> Operation {
    Operation::Set { key: bytes(key), value: bytes(value) }
}

fn transact(shop: &mut Shop, comparisons: &[(&str, Test)], then: Vec<Operation>, otherwise: Vec<Operation>) -> Reply {
    let comparisons =
        comparisons.iter().map(|(key, test)| Comparison { key: bytes(key), test: test.clone() }).collect();
    shop.apply(Command::Transact(Transaction { comparisons, then, otherwise }))
}

fn holds(shop: &mut Shop, key: &str, test: Test) -> bool {
    let reply = transact(shop, &[(key, test)], vec![], vec![]).unwrap();
    let Effect::Transacted { succeeded, .. } = reply.effect else { panic!("no transaction: {reply:?}") };
    succeeded
}

#[test]
fn all_comparisons_must_hold() {
    let mut shop = Shop::new();
    shop.set("a", "1").unwrap();
    let (yes, no) = (("a", Test::Present), ("a", Test::Absent));
    for (tests, expected) in [(vec![], "then"), (vec![yes.clone(), yes.clone()], "then"), (vec![yes, no], "else")] {
        transact(&mut shop, &tests, vec![set("done", "then")], vec![set("done", "else")]).unwrap();
        assert_eq!(shop.value("done").as_deref(), Some(expected));
    }
}

#[test]
fn absent_key_has_version_0_and_no_value() {
    let mut shop = Shop::new();
    use Relation::{Equal, Greater, GreaterOrEqual, Less, LessOrEqual, NotEqual};
    for relation in [Equal, Less, LessOrEqual, Greater, GreaterOrEqual] {
        assert!(!holds(&mut shop, "a", Test::Value(relation, Bytes::new())), "{relation:?}");
    }
    assert!(holds(&mut shop, "a", Test::Value(NotEqual, Bytes::new())));
    assert!(holds(&mut shop, "a", Test::Version(Equal, 0)));
    assert!(holds(&mut shop, "a", Test::CreateRevision(Less, Revision(1))));
    assert!(holds(&mut shop, "a", Test::ModRevision(LessOrEqual, Revision(0))));
}

#[test]
fn transaction_is_one_revision_or_none() {
    let mut shop = Shop::new();
    let reply = transact(&mut shop, &[], vec![set("b", "1"), set("a", "1"), set("b", "2")], vec![]).unwrap();
    assert_eq!(reply.revision, Revision(1));
    let seen: Vec<_> = shop.store.events(Revision(1)).map(|event| (event.key().to_vec(), event.is_last())).collect();
    assert_eq!(seen, [(b"a".to_vec(), false), (b"b".to_vec(), true)]);
    assert_eq!(shop.store.get_at(b"b", Revision(1)).unwrap().version, 1, "written twice, changed once");
    let fleeting = vec![set("c", "1"), Operation::Delete { key: bytes("c") }];
    assert_eq!(transact(&mut shop, &[], fleeting, vec![]).unwrap().revision, Revision(1));
    let reading = vec![Operation::Get { key: bytes("a") }];
    assert_eq!(transact(&mut shop, &[], reading, vec![]).unwrap().revision, Revision(1));
}

#[test]
fn key_deleted_and_written_in_one_transaction_is_created_again() {
    let mut shop = Shop::new();
    shop.set("a", "1").unwrap();
    shop.set("a", "2").unwrap();
    transact(&mut shop, &[], vec![Operation::Delete { key: bytes("a") }, set("a", "3")], vec![]).unwrap();
    let item = shop.store.get_at(b"a", Revision(3)).unwrap();
    assert_eq!((item.create_revision, item.version), (Revision(3), 1));
    assert_eq!(shop.store.state_hash(), shop.store.recompute_hash());
}

#[test]
fn retried_transaction_gets_its_reply_and_does_not_run_again() {
    let mut shop = Shop::new();
    let command = Command::Transact(Transaction {
        comparisons: vec![Comparison { key: bytes("a"), test: Test::Absent }],
        then: vec![set("a", "1"), Operation::Get { key: bytes("a") }],
        otherwise: vec![Operation::Delete { key: bytes("a") }],
    });
    let first = shop.request(1, header(1, 1), command.clone());
    assert!(matches!(first, Ok(Outcome { effect: Effect::Transacted { succeeded: true, .. }, .. })));
    assert_eq!(shop.request(2, header(1, 1), command), first);
    assert_eq!(shop.value("a").as_deref(), Some("1"));
}

#[test]
fn lists_of_a_transaction_are_limited() {
    let mut shop = Shop::new();
    let get = |count| vec![Operation::Get { key: bytes("a") }; count];
    let most = MAX_TRANSACTION_OPERATIONS;
    transact(&mut shop, &vec![("a", Test::Absent); most], get(most), get(most)).unwrap();
    let refused = Err(Refusal::TooManyOperations { operations: most as u64 + 1 });
    assert_eq!(transact(&mut shop, &vec![("a", Test::Absent); most + 1], vec![], vec![]), refused);
    assert_eq!(transact(&mut shop, &[], get(most + 1), vec![]), refused);
    assert_eq!(transact(&mut shop, &[], vec![], get(most + 1)), refused);
    assert_eq!(transact(&mut shop, &[], vec![set("", "v")], vec![]), Err(Refusal::EmptyKey));
}

/// A command touches 10,000 keys, whatever it consists of.
#[test]
fn operations_of_a_transaction_share_the_limit_of_one_command() {
    let mut shop = Shop::new();
    for number in 0..MAX_KEYS_PER_COMMAND + 5 {
        shop.set(&format!("a{number:05}"), "").unwrap();
    }
    shop.set("b", "").unwrap();
    let delete = |prefix: &str| Operation::DeletePrefix { prefix: bytes(prefix) };
    let reply = transact(&mut shop, &[], vec![delete("a"), delete("b")], vec![]).unwrap();
    let results = vec![
        OperationResult::Deleted { keys: MAX_KEYS_PER_COMMAND as u64, more: true },
        OperationResult::Deleted { keys: 0, more: true },
    ];
    assert_eq!(reply.effect, Effect::Transacted { succeeded: true, results });
    assert_eq!(shop.store.key_count(), 6);
}

#[test]
fn reads_of_a_transaction_share_the_limit_of_one_result() {
    let mut shop = Shop::new();
    let large = "v".repeat(MAX_ANSWER_BYTES / 2);
    for key in ["a", "b", "c"] {
        shop.set(key, &large).unwrap();
    }
    let get = |key: &str| Operation::Get { key: bytes(key) };
    let too_much = vec![set("written", "x"), get("a"), get("b")];
    assert_eq!(transact(&mut shop, &[], too_much, vec![]), Err(Refusal::AnswerTooLarge));
    assert_eq!(shop.value("written"), None, "refused, it has changed nothing");
    let scan = Operation::Scan { prefix: Bytes::new(), limit: 10, keys_only: false };
    let reply = transact(&mut shop, &[], vec![get("c"), scan], vec![]).unwrap();
    let Effect::Transacted { results, .. } = reply.effect else { panic!("{reply:?}") };
    assert!(
        matches!(&results[1], OperationResult::Scanned { items, next: Some(next) } if items.is_empty() && next == "a")
    );
}

/// A transaction that only reads runs again for a retry: its reply is not kept, however many there are.
#[test]
fn reply_of_a_read_only_transaction_is_not_kept() {
    let mut shop = Shop::new();
    let read = |otherwise| {
        let then = vec![Operation::Get { key: bytes("k") }];
        Command::Transact(Transaction { then, otherwise, ..Transaction::default() })
    };
    let value = |reply: Reply| {
        let Effect::Transacted { results, .. } = reply.unwrap().effect else { panic!("no transaction") };
        let Some(OperationResult::Got(item)) = results.into_iter().next() else { panic!("it begins with no read") };
        item.map(|item| item.value)
    };
    shop.set("k", "1").unwrap();
    assert_eq!(value(shop.request(1, header(1, 1), read(vec![]))), Some(bytes("1")));
    assert_eq!(value(shop.request(1, header(2, 1), read(vec![set("k", "3")]))), Some(bytes("1")));
    shop.set("k", "2").unwrap();
    assert_eq!(value(shop.request(1, header(1, 1), read(vec![]))), Some(bytes("2")), "read again");
    assert_eq!(
        value(shop.request(1, header(2, 1), read(vec![set("k", "3")]))),
        Some(bytes("1")),
        "it might have written"
    );

    shop.set("k", &"v".repeat(MAX_ANSWER_BYTES - 1)).unwrap();
    for client in 0..2 * (MAX_KEPT_BYTES / MAX_ANSWER_BYTES) as u64 {
        shop.request(1, header(100 + client, 1), read(vec![])).unwrap();
    }
}

/// The cost of a command is known from the keys it visited, also if it has changed nothing, or was refused.
#[test]
fn keys_touched_by_a_command_are_counted() {
    let mut shop = Shop::new();
    for number in 0..1_000 {
        shop.set(&format!("k/{number}"), "v").unwrap();
    }
    assert_eq!(shop.store.touched_keys(), 1);
    let scan = |limit| Operation::Scan { prefix: bytes("k/"), limit, keys_only: true };
    transact(&mut shop, &[], vec![scan(10), scan(5)], vec![]).unwrap();
    assert_eq!(shop.store.touched_keys(), 3 + 17, "each operation, and of each list the key behind it too");
    shop.set("large", &"v".repeat(MAX_ANSWER_BYTES - 5)).unwrap();
    let large = || Operation::Get { key: bytes("large") };
    transact(&mut shop, &[], vec![scan(100), large(), large()], vec![]).unwrap_err();
    assert_eq!(shop.store.touched_keys(), 3 + 102, "single keys count, too");
    transact(&mut shop, &[], vec![large(), scan(1_000)], vec![]).unwrap();
    assert_eq!(shop.store.touched_keys(), 3 + 2, "the list had no room for any");
    let remove = || Operation::DeletePrefix { prefix: bytes("k/") };
    transact(&mut shop, &[], vec![remove(), remove()], vec![]).unwrap();
    assert_eq!(shop.store.touched_keys(), 3 + 3_000, "listed, passed over, removed");
}

/// Before a command is applied it is known to be short, or may be as long as one command can be.
#[test]
fn cost_of_long_commands_is_estimated() {
    let mut shop = Shop::new();
    for number in 0..3_000 {
        shop.set(&format!("k/{number}"), "v").unwrap();
    }
    let expected = |command| {
        let envelope = Envelope { session: header(1, 1), principal: Principal::nobody(), command };
        shop.store.expected_keys(&envelope.encode())
    };
    let expected_of = |then| expected(Command::Transact(Transaction { then, ..Transaction::default() }));
    let scan = |prefix, limit| Operation::Scan { prefix: bytes(prefix), limit, keys_only: true };
    assert_eq!(expected(Command::Delete { key: bytes("k/1") }), 1);
    assert_eq!(expected(Command::DeletePrefix { prefix: bytes("k/100") }), 11);
    assert_eq!(expected(Command::DeletePrefix { prefix: bytes("k/1") }), 1_111);
    assert_eq!(expected_of(vec![scan("k/", 10), set("a", "b"), scan("none", 10_000)]), 11);
    assert_eq!(expected_of(vec![scan("k/10", 1_000); 17]), 16 * 111 + 1_000, "only a few are counted in all");
    assert_eq!(shop.store.expected_keys(&bytes("no envelope")), 1);
}

/// The replies of transactions that read and write are kept for retries: their total size is bounded, and the next request of a
/// session frees some.
#[test]
fn kept_replies_of_all_sessions_are_limited() {
    let mut shop = Shop::new();
    shop.set("large", &"v".repeat(MAX_ANSWER_BYTES - 5)).unwrap();
    let read = || {
        let then = vec![Operation::Get { key: bytes("large") }, set("read", "")];
        Command::Transact(Transaction { then, ..Transaction::default() })
    };
    let most = MAX_KEPT_BYTES / MAX_ANSWER_BYTES;
    let admitted = (0..).find(|client| shop.request(1, header(100 + client, 1), read()).is_err()).unwrap();
    assert!((most as u64 - 1..=most as u64 + 1).contains(&admitted), "{admitted} of {most}");
    let full = Err(Refusal::Overloaded { what: Limit::KeptReplies });
    assert_eq!(shop.request(1, header(1, 1), read()), full);
    // Commands with a short reply continue, above all those that keep a lease alive.
    shop.request(1, header(2, 1), Command::Delete { key: bytes("x") }).unwrap();
    // One that has its reply, and says so.
    shop.request(1, header(100, 2), Command::Delete { key: bytes("x") }).unwrap();
    shop.request(1, header(1, 1), Command::Delete { key: bytes("x") }).unwrap();
}
