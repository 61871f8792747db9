use kv_client::{Comparison, Operation, Transaction};

use super::*;

/// Parses a text that the plain form can express.
fn parse(text: &[u8]) -> Result<Transaction, String> {
    Ok(super::parse(text)?.txn.to_plain().expect("it has the plain form"))
}

fn set(key: &str, value: &str) -> Operation {
    Operation::Set { key: key.to_owned().into(), value: value.to_owned().into() }
}

fn get(key: &str) -> Operation {
    Operation::Get { key: key.to_owned().into() }
}

#[test]
fn the_example_of_the_help() {
    let transaction = parse(b"if value(a) == \"1\" && mod(b) < 7 then set b 2; get c else get a").unwrap();
    let comparison = |key: &str, test| Comparison { key: key.to_owned().into(), test };
    let comparisons = vec![
        comparison("a", Test::Value(Relation::Equal, "1".into())),
        comparison("b", Test::ModRevision(Relation::Less, Revision(7))),
    ];
    let expected = Transaction { comparisons, then: vec![set("b", "2"), get("c")], otherwise: vec![get("a")] };
    assert_eq!(transaction, expected);
}

#[test]
fn blanks_quotes_and_missing_parts() {
    let then = |text: &str| parse(text.as_bytes()).unwrap().then;
    assert_eq!(then("then set 'a b' \"then;\"; set k 'it'\\''s'"), [set("a b", "then;"), set("k", "it's")]);
    assert_eq!(then("then set k $'a\\'\\x41'"), [set("k", "a'A")]);
    assert_eq!(then("then"), []);
    assert_eq!(then("if absent(k)then set k v;"), [set("k", "v")]);
    assert_eq!(then("then set if then"), [set("if", "then")]);
    let scan = |prefix: &str, limit, keys_only| Operation::Scan { prefix: prefix.to_owned().into(), limit, keys_only };
    assert_eq!(
        then("then scan; scan p --keys --limit 3; scan --limit 2"),
        [scan("", u32::MAX, false), scan("p", 3, true), scan("", 2, false)]
    );
    let prefix = |prefix: &str| Operation::DeletePrefix { prefix: prefix.to_owned().into() };
    assert_eq!(
        then("then del --prefix a/; del \"--prefix\""),
        [prefix("a/"), Operation::Delete { key: "--prefix".into() }]
    );
    let transaction = parse(b"if exists(a) then else get a").unwrap();
    assert_eq!((transaction.then, transaction.otherwise), (vec![], vec![get("a")]));
}

#[test]
fn every_relation() {
    for (sign, relation) in [
        ("==", Relation::Equal),
        ("!=", Relation::NotEqual),
        ("<", Relation::Less),
        ("<=", Relation::LessOrEqual),
        (">", Relation::Greater),
        (">=", Relation::GreaterOrEqual),
    ] {
        let text = format!("if version(k){sign}5 && create(k) {sign} 6 then");
        let tests: Vec<Test> = parse(text.as_bytes()).unwrap().comparisons.into_iter().map(|one| one.test).collect();
        assert_eq!(tests, [Test::Version(relation, 5), Test::CreateRevision(relation, Revision(6))]);
    }
}

/// Invalid texts and their errors.
const REFUSED: &[(&str, &str)] = &[
    ("", "column 1: expected `if` or `then`, found the end of the text"),
    ("get a", "column 1: expected `if` or `then`, found `get`"),
    ("if value(a) == 1", "column 17: expected `&&` or `then`, found the end of the text"),
    ("if value(a) = 1 then", "column 13: unexpected `=`; write == or !="),
    ("if value(a) == 1 & exists(b) then", "column 18: unexpected `&`; write &&"),
    ("if value a == 1 then", "column 10: expected `(`, found `a`"),
    ("if value() == 1 then", "column 10: expected a key, found `)`"),
    ("if value('') == 1 then", "column 10: the key is empty"),
    ("if value(a == 1 then", "column 12: expected `)`, found `==`"),
    ("if value(a) then", "column 13: expected one of == != < <= > >=, found `then`"),
    ("if mod(a) < x then", "column 13: expected a revision, found `x`"),
    ("if version(a) == -1 then", "column 18: expected a number, found `-1`"),
    (
        "if colour(a) == 1 then",
        "column 4: expected value(KEY), version(KEY), create(KEY), mod(KEY), lease(KEY), exists(KEY) or absent(KEY), found `colour`",
    ),
    ("then set a", "column 11: expected a value, found the end of the text"),
    ("then put a 1", "column 6: expected get, set, touch, del, incr, scan, count or `(`, found `put`"),
    ("then get a get b", "column 12: expected `;`, `else` or the end of the text, found `get`"),
    ("then get a else get b else get c", "column 23: expected `;`, `else` or the end of the text, found `else`"),
    ("then scan a --limit x", "column 21: expected a number of keys, found `x`"),
    ("then del --prefix", "column 18: expected a prefix, found the end of the text"),
    ("then (then get a", "column 17: expected `;`, `else` or `)`, found the end of the text"),
    ("then get a)", "column 11: expected `;`, `else` or the end of the text, found `)`"),
    ("then incr a x", "column 13: expected a 64-bit integer, found `x`"),
    ("then set a 1 --ttl", "column 19: expected a TTL, found the end of the text"),
    ("then touch a --no-lease --ttl 1s", "column 25: expected `;`, `else` or the end of the text, found `--ttl`"),
    ("then del --from b --to a", "column 10: the range is empty: its end a must sort after its start"),
    ("if lease(a) == 0 then", "column 16: invalid lease ID 0: expected one that `lease grant` printed"),
    ("then ;", "column 6: expected get, set, touch, del, incr, scan, count or `(`, found `;`"),
];

#[test]
fn errors_name_the_column() {
    for (text, expected) in REFUSED {
        assert_eq!(parse(text.as_bytes()).unwrap_err(), *expected, "{text}");
    }
    let unclosed = parse(b"then set a 'b").unwrap_err();
    assert!(unclosed.starts_with("the ' at column 12 is not closed"), "{unclosed}");
}

#[test]
fn a_word_that_would_lose_quotes_is_refused_and_the_advice_works() {
    for text in
        [r#"then set k {"a":1}"#, r"then set k C:\temp", "then set k 'O''Brien'", r#"if value(k) == ["a"] then"#]
    {
        assert!(parse(text.as_bytes()).unwrap_err().ends_with(LOST_QUOTES), "{text}");
    }

    let advised = parse(br#"then set a "{\"a\":1}"; set b "C:\\temp""#).unwrap();
    assert_eq!(advised.then, [set("a", r#"{"a":1}"#), set("b", r"C:\temp")]);
}

/// Several escaped quotes in a word, and a literal dollar before a quote.
#[test]
fn words_are_quoted_as_in_a_line() {
    for word in [&b"a'b'c\n d"[..], b"\0'' ; then", b"$'"] {
        let text = format!("then set k {}", words::quote(word));
        let value = Operation::Set { key: "k".into(), value: word.to_vec().into() };
        assert_eq!(parse(text.as_bytes()).map(|transaction| transaction.then), Ok(vec![value]), "{text}");
    }
    assert_eq!(parse(br"then set k \$'a\'; get b").unwrap().then, [set("k", r"$a\"), get("b")]);
}

/// With a quadratic parser this text takes minutes.
#[test]
fn long_words_are_read_in_one_pass() {
    let value = vec![b'\\'; 1 << 20];
    let text = [b"then set k '", &value[..], b"'"].concat();
    assert_eq!(parse(&text).unwrap().then, [Operation::Set { key: "k".into(), value: value.into() }]);
}

#[test]
fn no_input_panics() {
    let parts: [&[u8]; 12] = [b"if", b"then", b"value(", b")", b"'", b"\"", b"\\", b"$'", b"\xff", b" ", b"==", b";"];
    for one in parts {
        for two in parts {
            for three in parts {
                let _ = parse(&[one, two, three, one].concat());
            }
        }
    }
}

fn general(text: &str) -> Txn {
    let transact = super::parse(text.as_bytes()).unwrap();
    assert_eq!(transact.txn.to_plain(), None, "{text}");
    transact.txn
}

#[test]
fn newer_operations_and_conditions() {
    let id = lease_id(b"7f").unwrap();
    let range = Keys::Range { from: "a".into(), to: Some("c".into()) };
    let put =
        |value: Option<&'static str>, lease| Op::Put(Put { key: "k".into(), value: value.map(Bytes::from), lease });
    let increment = |by| Op::Increment { key: "n".into(), by };
    for (text, op) in [
        ("set k v --ttl 2s", put(Some("v"), PutLease::Own { ttl_ms: 2_000 })),
        ("set k v --large --lease 7f", put(Some("v"), PutLease::Granted(id))),
        ("set k v --keep-lease", put(Some("v"), PutLease::Keep)),
        ("set k v --ttl 2s --large", put(Some("v"), PutLease::Own { ttl_ms: 2_000 })),
        ("touch k", put(None, PutLease::Keep)),
        ("touch k --no-lease", put(None, PutLease::None)),
        ("incr n else", increment(1)),
        ("incr n -3", increment(-3)),
        ("del --from a --to c", Op::Delete(range.clone())),
        ("scan --to c --limit 2 --from a", Op::Get(Get { limit: 2, ..Get::all(range.clone()) })),
        ("count p", Op::Get(Get { keys: Keys::Prefix("p".into()), limit: 0, keys_only: true, count: true })),
        ("(then else incr n;)", Op::Txn(Txn { otherwise: vec![increment(1)], ..Txn::default() })),
    ] {
        assert_eq!(general(&format!("then {text}")).then, [op], "{text}");
    }
    let compares = [
        Compare { keys: Keys::Key("k".into()), condition: Condition::Lease(Relation::Equal, Some(id)) },
        Compare { keys: range, condition: Condition::Lease(Relation::NotEqual, None) },
        Compare::new(Keys::Prefix("p".into()), Test::Absent),
    ];
    let text = "if lease(k) == 7f && lease(--from a --to c) != none && absent(--prefix p) then";
    assert_eq!(general(text).compares, compares);
}

#[test]
fn newer_flags_are_still_words_where_the_first_release_took_them_as_such() {
    let text = b"if exists(--prefix) then set k --ttl; scan --to --keys; scan --from; del --from else del --to";
    let transaction = parse(text).unwrap();
    assert_eq!(transaction.comparisons[0].key, "--prefix");
    let scan = |prefix: &'static str, keys_only| Operation::Scan { prefix: prefix.into(), limit: u32::MAX, keys_only };
    let delete = Operation::Delete { key: "--from".into() };
    assert_eq!(transaction.then, [set("k", "--ttl"), scan("--to", true), scan("--from", false), delete]);
    let then = parse(b"then scan --prefix --keys; scan --from-key").unwrap().then;
    assert_eq!(then, [scan("--prefix", true), scan("--from-key", false)]);
    assert_eq!(general("then scan --prefix --to --prefix5"), general("then scan '--prefix' --to-key --prefix5"));
}

#[test]
fn nesting_has_the_limit_of_the_store() {
    let nested = |depth: usize| format!("{}then{}", "then (".repeat(depth - 1), ")".repeat(depth - 1));
    assert_eq!(Op::Txn(general(&nested(MAX_LARGE_OP_DEPTH))).validate(), Ok(()));
    assert!(parse(nested(100_000).as_bytes()).unwrap_err().ends_with("transactions nest at most 160 deep"));
}
