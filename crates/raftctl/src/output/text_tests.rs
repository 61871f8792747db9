//! The text of the main reports.

use super::Report;
use super::text::Text;
use crate::commands::inspection::status::{Node, NodeState, Status, StatusReport};
use crate::commands::keys::get::{Got, Shape, Value};
use crate::commands::keys::range::{Entry, Page, Scanned};

fn got(value: &[u8], raw: bool) -> Got {
    let found = Value { value: value.into(), create_revision: 1, mod_revision: 1, version: 1 };
    Got { key: b"k".into(), found: Some(found), shape: if raw { Shape::Raw } else { Shape::Value }, ..Got::default() }
}

#[test]
fn values_are_escaped_on_a_terminal_only() {
    let value = "\u{1b}[2Jä\u{202e}\\\n\u{9b}".as_bytes();
    let text = got(value, false).text(true);
    assert_eq!(String::from_utf8(text.out).unwrap(), "\\u{1b}[2Jä\\u{202e}\\\\\n\\u{9b}\n");
    assert_eq!(got(value, false).text(false).out, [value, b"\n"].concat());
    assert_eq!(got(b"\xff\x00", false).text(true).out, b"\\xff\\u{0}\n");
}

#[test]
fn a_document_is_shown_as_its_lines() {
    let document = "{\n\t\"path\": \"C:\\\\temp\"\n}\n";
    assert_eq!(got(document.as_bytes(), false).text(true), Text::out(document));

    for (value, shown) in [("a\r\nb\r\n", "a\\r\nb\\r\n"), ("green\n", "green\\n\n")] {
        let text = got(value.as_bytes(), false).text(true);
        assert!(text.out == shown.as_bytes() && text.note.starts_with("shown with escapes"), "{text:?}");
    }
}

#[test]
fn raw_is_the_value_and_nothing_else() {
    assert_eq!(got(b"\x1b\xff", true).text(true).out, b"\x1b\xff");
    let absent = Got { key: b"k".into(), shape: Shape::Raw, ..Got::default() };
    assert_eq!(absent.text(true), Text::default());
}

#[test]
fn an_absent_key_leaves_standard_output_empty() {
    let absent = Got { key: b"a b".into(), ..Got::default() };
    assert_eq!(absent.text(false), Text { out: vec![], note: "not found: 'a b'".into() });
}

#[test]
fn a_page_names_the_start_of_the_next() {
    let items = vec![Entry { key: b"a".into(), value: Some(b"1".into()), mod_revision: 1 }];
    let text =
        Scanned { page: Page { items, next: Some(b"b c".into()), revision: 1 }, expiries: Vec::new() }.text(false);
    assert_eq!((text.out.as_slice(), text.note.as_str()), (&b"a\t1\n"[..], "more keys: repeat with --from 'b c'"));
}

#[test]
fn status_is_a_table() {
    let state = NodeState { role: "leader".into(), term: 7, commit_index: 90, applied_index: 90, revision: 80 };
    let nodes = vec![
        Node { id: 1, address: Some("127.0.0.1:7001".into()), state: Some(state) },
        Node { id: 2, address: None, state: None },
    ];
    let status = Status {
        cluster: Some("ab".into()),
        leader: Some(1),
        term: 7,
        last_change: Some((7, "first election".into())),
        nodes,
    };
    let expected = "\
cluster  ab
leader   node 1, term 7
changed  in term 7: first election
node  address         role         term  commit  applied  revision
1     127.0.0.1:7001  leader       7     90      90       80
2     unknown         unreachable
";
    assert_eq!(String::from_utf8(StatusReport::from(status).text(true).out).unwrap(), expected);
}
