use kv_client::Expiry;

use super::*;
use crate::commands::keys::get::{Got, Shape, Value};
use crate::shell::parser::tests::{assert_usage, parse};

#[test]
fn touch_keeps_the_lease_unless_told_and_set_only_if_told() {
    for (line, wanted) in [
        ("touch k", PutLease::Keep),
        ("touch k --no-lease", PutLease::None),
        ("touch k --ttl 1s", PutLease::Own { ttl_ms: 1_000 }),
    ] {
        assert_eq!(parse(line).downcast::<Touch>().unwrap().lease, wanted, "{line}");
    }
    for (line, wanted) in [("set k v", false), ("set k v --large", false), ("set k v --keep-lease", true)] {
        assert_eq!(parse(line).downcast::<Set>().unwrap().keeps_lease, wanted, "{line}");
    }
    assert!(parse("set k - --large").mode().only_alone().is_some());
}

#[test]
fn mistakes_are_explained() {
    assert_usage("set k v --keep-lease --ttl 1s", "either --ttl or --keep-lease");
    assert_usage("set k v --keep-lease --if-absent", "either --if-absent or --keep-lease");
    assert_usage("touch k --lease 7f --no-lease", "either --lease or --no-lease");
    assert_usage("set k", "expected set KEY VALUE, or set KEY --file FILE");
    assert_usage("set k v --file f", "either VALUE or --file");
    assert_usage("get k --raw --full", "either --full or --raw");
    assert_usage("touch ''", "the key is empty");
}

#[test]
fn an_expiry_is_shown_on_a_terminal_and_follows_the_other_fields_in_json() {
    let found = Some(Value { value: b"v".into(), create_revision: 3, mod_revision: 7, version: 2 });
    let expiry = Some(Expiry::new(9_250, lease_id(b"7f").ok()));
    let got = Got { key: b"k".into(), found, expiry, revision: 11, ..Got::default() };
    assert_eq!(
        got.text(true),
        Text { out: b"v\n".into(), note: "expires in 9.2 s with lease 000000000000007f".into() }
    );
    assert_eq!(got.text(false).note, "");
    assert_eq!(
        got.json().to_string(),
        r#"{"ok":true,"op":"get","found":true,"key":"k","value":"v","create_revision":3,"mod_revision":7,"version":2,"revision":11,"expires_in_ms":9250,"lease":"000000000000007f"}"#,
    );

    let full = Got { shape: Shape::Full, ..got }.text(false);
    assert_eq!(
        full,
        Text::out("v\n(revision 7, version 2, created 3, 1B, expires in 9.2 s with lease 000000000000007f)\n")
    );
}
