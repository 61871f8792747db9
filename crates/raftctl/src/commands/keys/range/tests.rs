use super::*;
use crate::shell::parser::tests::{assert_same, assert_usage, parse};

fn range(from: &'static str, to: Option<&'static str>) -> Keys {
    Keys::Range { from: from.into(), to: to.map(Bytes::from) }
}

#[test]
fn every_command_takes_a_prefix_and_a_range_in_the_same_spelling() {
    for form in [
        "scan KEYS",
        "count KEYS",
        "del KEYS",
        "watch KEYS",
        "role grant app read KEYS",
        "role revoke app KEYS",
        "txn 'if absent(KEYS) then'",
        "txn 'then del KEYS'",
        "txn 'then scan KEYS'",
        "txn 'then count KEYS'",
    ] {
        let parsed = |keys| format!("{:?}", parse(&form.replace("KEYS", keys)).command);
        let all = ["--prefix a", "--prefix b", "--from-key a", "--from-key a --to-key n", "--from-key a --to-key m"];
        let distinct: std::collections::BTreeSet<_> = all.map(parsed).into();
        assert_eq!(distinct.len(), all.len(), "{form}: {distinct:?}");

        assert_eq!(parsed("--from-key a --to n"), parsed("--from-key a --to-key n"), "{form}");
        if !form.starts_with("watch") {
            assert_eq!(parsed("--from a --to n"), parsed("--from-key a --to-key n"), "{form}");
        }
    }
}

#[test]
fn the_prefix_of_a_listing_needs_no_flag() {
    assert_same("scan p", "scan --prefix p");
    assert_same("count p --from q", "count --prefix p --from-key q");
    assert_same("txn 'then scan p; count p'", "txn 'then scan --prefix p; count --prefix p'");
}

#[test]
fn a_range_is_cut_to_the_prefix() {
    for (line, keys) in [
        ("count", Keys::Prefix("".into())),
        ("count p --from-key a --to-key z", Keys::Prefix("p".into())),
        ("count p --from-key p5", range("p5", Some("q"))),
        ("count p --to-key p5", range("p", Some("p5"))),
        ("count --from-key a", range("a", None)),
    ] {
        assert_eq!(parse(line).downcast::<Count>().unwrap().keys, keys, "{line}");
    }
}

#[test]
fn no_command_deletes_overwrites_or_grants_keys_with_an_empty_start() {
    for form in [
        "del KEYS",
        "revert KEYS --ago 1m",
        "role grant app read KEYS",
        "txn 'then del KEYS'",
        "txn 'then else (then del KEYS)'",
    ] {
        for keys in [r#"--prefix """#, r#"--from-key """#] {
            assert_usage(&form.replace("KEYS", keys), "matches every key; write --all");
        }
        assert_usage(&form.replace("KEYS", r#"--from-key "" --to-key n"#), "name its first key");

        let all = format!("{:?}", parse(&form.replace("KEYS", "--all")).command);
        assert!(all.contains(&format!("{:?}", Keys::Prefix(Bytes::new()))), "{all}");
    }
    assert_same("role revoke app --all", "role revoke app --prefix ''");
}

#[test]
fn mistakes_are_explained() {
    for keys in ["", "--to b", "k --from a", "--prefix p --from a", "--all a", "--all --prefix a", "--all --to b"] {
        assert_usage(&format!("del {keys}"), "expected del KEY | --prefix P");
    }
    assert_usage("del ''", "the key is empty");
    assert_usage("del --from a --to ''", "the range is empty");
    assert_usage("scan --from b --to a", "the range is empty");
    assert_usage("scan p --prefix q", "either PREFIX or --prefix");
    assert_usage("scan --from a --from-key b", "--from-key is given more than once");
    assert_usage("get --prefix p", "use `scan`");
}

#[test]
fn expiries_follow_the_other_fields() {
    let items = vec![Entry { key: b"a".into(), value: None, mod_revision: 3 }];
    let page = Page { items, next: None, revision: 11 };
    let scanned = Scanned { page, expiries: vec![Some(Expiry::new(9_200, None))] };
    assert_eq!(
        scanned.json().to_string(),
        r#"{"ok":true,"op":"scan","items":[{"key":"a","mod_revision":3,"expires_in_ms":9200}],"more":false,"revision":11}"#,
    );
    assert_eq!(scanned.text(true).out, b"a\t(expires in 9.2 s)\n");
    assert_eq!(scanned.text(false).out, b"a\n");
}
