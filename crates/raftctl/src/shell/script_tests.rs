//! Scripts in, answers out, with a stand-in for the cluster.

use std::collections::BTreeMap;
use std::io::{self, Write};

use super::script::reader::MAX_COMMAND_BYTES;
use super::script::reader::tests::Pieces;
use super::script::run;
use crate::commands::keys::get::{Get, Got, Value};
use crate::commands::keys::kv::{Set, ValueSource, Written};
use crate::error::{CommandError, Exit, FailureKind};
use crate::output::{Form, Outcome, Output, Terminal};
use crate::spec::Invocation;

/// A stand-in that knows `get` and `set`, and fails where the key says so.
#[derive(Default)]
struct Pretend(BTreeMap<Vec<u8>, Vec<u8>>);

impl Pretend {
    fn execute(&mut self, invocation: &Invocation) -> Outcome {
        if let Some(Set { key, value: ValueSource::Given(value), .. }) = invocation.downcast() {
            self.0.insert(key.clone(), value.clone());
            return Ok(Box::new(Written { op: "set", set: true, needs_key: false, revision: 1 }));
        }

        let Get { key, .. } = invocation.downcast().expect("the scripts here have no other command");
        if key == b"broken" {
            return Err(CommandError::new(FailureKind::Timeout, ".."));
        }
        let found = self.0.get(key).map(|value| Value {
            value: value.clone(),
            create_revision: 1,
            mod_revision: 1,
            version: 1,
        });
        Ok(Box::new(Got { key: key.clone(), found, revision: 1, ..Got::default() }))
    }
}

fn answers(script: &[u8], keep_going: bool) -> (Vec<String>, Exit) {
    let mut out = Vec::new();
    let mut output = Output::new(Form::Json, Terminal::default(), &mut out, io::sink());
    let mut pretend = Pretend::default();
    let input = Pieces::of(&[script]);
    let exit = run(input, keep_going, &mut output, |command, _| Ok(pretend.execute(&command))).unwrap();
    (String::from_utf8(out).unwrap().lines().map(str::to_owned).collect(), exit)
}

const SET: &str = r#"{"ok":true,"op":"set","set":true,"revision":1}"#;

fn got(value: &str) -> String {
    format!(
        r#"{{"ok":true,"op":"get","found":true,"key":"a","value":"{value}","create_revision":1,"mod_revision":1,"version":1,"revision":1}}"#
    )
}

#[test]
fn answers_keep_the_order_and_skip_blank_lines_and_comments() {
    let (lines, exit) = answers(b"# a script\n\n  \t\n  # indented\nset a 1\nget a\n", false);
    assert_eq!((lines, exit), (vec![SET.to_owned(), got("1")], Exit::DONE));
}

#[test]
fn lines_end_in_lf_crlf_or_nothing() {
    let (lines, _) = answers(b"set a 1\r\n\r\nget a", false);
    assert_eq!(lines, [SET.to_owned(), got("1")]);
    let (lines, _) = answers(b"set a $'1\\r'\r\nget a\r\n", false);
    assert_eq!(lines, [SET.to_owned(), got("1\\r")]);
    assert_eq!(answers(b"", false), (vec![], Exit::DONE));
}

#[test]
fn lines_that_end_in_cr_alone_are_rejected() {
    for script in
        ["# it's old\rset a 1\r", "\r# old\r\rsett a 1\n", "set a 1\rget a\r", "set a 1\rscan", "set a 1\r#end"]
    {
        let (lines, exit) = answers(script.as_bytes(), false);
        assert_eq!((lines.len(), exit), (1, Exit::USAGE), "{script:?}");
        assert!(lines[0].contains("CR alone"), "{lines:?}");
    }

    for (value, stored) in [("'1\rget a'", r"1\rget a"), ("1\r2", r"1\r2")] {
        let (lines, _) = answers(format!("# a\r# b\r\r\nset a {value}\nget a\r").as_bytes(), false);
        assert_eq!(lines, [SET.to_owned(), got(stored)]);
    }
}

/// As editors on Windows save it.
#[test]
fn a_byte_order_mark_is_skipped_and_announces_utf_16() {
    let (lines, exit) = answers("\u{feff}set a 1\r\nget a\r\n".as_bytes(), false);
    assert_eq!((lines, exit), (vec![SET.to_owned(), got("1")], Exit::DONE));
    let (lines, _) = answers("\u{feff}# a script\nset a \u{feff}1\nget a\n".as_bytes(), false);
    assert_eq!(lines, [SET.to_owned(), got("\u{feff}1")], "only the first one is a mark");

    for bytes in [u16::to_le_bytes, u16::to_be_bytes] {
        let script = Vec::from_iter("\u{feff}set a ä\r\nget a\r\n".encode_utf16().flat_map(bytes));
        assert_eq!(answers(&script, false), (vec![SET.to_owned(), got("ä")], Exit::DONE));

        let (lines, exit) = answers(&script[2..], false);
        assert_eq!((lines.len(), exit), (1, Exit::USAGE), "without the mark, nothing runs");
    }
}

#[test]
fn stops_at_the_first_failure_unless_keep_going() {
    let script = b"get absent\nget broken\nfrob\nset a 1\n";
    let (lines, exit) = answers(script, false);
    assert_eq!((lines.len(), exit), (2, Exit(4)));
    let (lines, exit) = answers(script, true);
    assert_eq!((lines.len(), exit), (4, Exit(4)));
    assert!(lines[2].starts_with(r#"{"ok":false,"op":"frob","error":"usage","message":"unknown command frob"#));
}

#[test]
fn a_quoted_value_may_have_several_lines_and_none_of_them_runs() {
    for end in ["\n", "\r\n"] {
        let script = ["set a 'To clear it:", "", "# not a comment", "get broken'", "get \\", " a"].join(end);
        let stored = got(r"To clear it:\n\n# not a comment\nget broken");
        assert_eq!(answers(script.as_bytes(), false), (vec![SET.to_owned(), stored], Exit::DONE));
    }

    let (lines, _) = answers(b"set a '1\r\n2'\nget a\n", false);
    assert_eq!(lines[1], got(r"1\r\n2"), "a generated script keeps the line ends of its values");

    let (lines, exit) = answers(b"get it's\nset a 1\nget it's\n", false);
    assert!(lines[0].contains("joins 3 lines") && exit == Exit::USAGE, "{lines:?}");
    let (lines, _) = answers(b"set a 1 # don't\nget a\nget b\n", true);
    assert!(lines[0].contains("none of the 3 lines"), "{lines:?}");

    let too_long = format!("set a '{}", "x".repeat(MAX_COMMAND_BYTES));
    for invalid in ["set a b 'c", r"set a $'\q", "frob 'a", &too_long] {
        let (lines, _) = answers(format!("{invalid}\nset a 1\n'\nget a").as_bytes(), true);
        assert!(lines.len() == 2 && lines[1].contains(r#""found":false"#), "{lines:?}");
    }
}

#[test]
fn a_write_that_quoting_would_mangle_is_refused() {
    for command in
        [r#"set a {"b":1}"#, r"set a C:\temp", "set a {", "set a O'Brien\nset b D'Arcy", r#"txn 'then set a ["b"]'"#]
    {
        let (lines, exit) = answers(format!("{command}\nget a").as_bytes(), true);
        assert!(lines[0].contains("nothing was written") && lines[1].contains(r#""found":false"#), "{lines:?}");
        assert_eq!(exit, Exit::USAGE);
    }
}

#[test]
fn a_negative_answer_is_not_a_failure() {
    let (lines, exit) = answers(b"get absent\nset a 1\n", false);
    assert_eq!((lines.len(), exit), (2, Exit::DONE));
}

#[test]
fn commands_that_need_standard_input_or_output_are_rejected() {
    for line in ["set k -", "get k --raw", "backup -", "export", "edit k"] {
        let (lines, exit) = answers(line.as_bytes(), false);
        assert!(lines[0].contains(r#""error":"usage""#), "{lines:?}");
        assert_eq!(exit, Exit::USAGE);
    }
}

#[test]
fn a_line_that_cannot_be_split_names_its_command() {
    let (lines, exit) = answers(b" set a 'b\n", false);
    assert!(lines[0].starts_with(r#"{"ok":false,"op":"set","error":"usage","message":"the ' at column 8"#));
    assert!(lines[0].ends_with(r#""maybe_applied":false}"#));
    assert_eq!(exit, Exit::USAGE);
}

#[test]
fn invalid_utf_8_is_valid_data() {
    let (lines, exit) = answers(b"set a \xff\nget a\n", false);
    assert_eq!(exit, Exit::DONE);
    assert!(lines[1].contains(r#""value_b64":"/w==""#), "{lines:?}");
}

#[test]
fn lines_up_to_the_limit_are_accepted() {
    let line_of = |bytes: usize| [b"set a ".as_slice(), &vec![b'x'; bytes - 6]].concat();
    for end in ["\n", "\r\n", ""] {
        let fits = [&line_of(MAX_COMMAND_BYTES), end.as_bytes()].concat();
        assert_eq!(answers(&fits, false), (vec![SET.to_owned()], Exit::DONE), "{end:?}");
        let too_long = [&line_of(MAX_COMMAND_BYTES + 1), end.as_bytes(), b"\nget absent"].concat();
        let (lines, exit) = answers(&too_long, true);
        assert!(lines[0].starts_with(r#"{"ok":false,"op":"set","error":"too_large""#), "{lines:?}");
        // The rest of the line is skipped, the next line is read.
        assert_eq!((lines.len(), exit), (2, Exit::USAGE));
    }
}

#[test]
fn a_closed_output_ends_the_script() {
    struct Gone;
    impl Write for Gone {
        fn write(&mut self, _: &[u8]) -> io::Result<usize> {
            Err(io::ErrorKind::BrokenPipe.into())
        }
        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }
    let mut output = Output::new(Form::Json, Terminal::default(), Gone, io::sink());
    let mut pretend = Pretend::default();
    let error =
        run(Pieces::of(&[b"set a 1\nset b 2\n"]), true, &mut output, |command, _| Ok(pretend.execute(&command)))
            .unwrap_err();
    assert!(error.to_string().contains("the rest of the script was not run"), "{error}");
    assert_eq!(pretend.0.len(), 1);
}
