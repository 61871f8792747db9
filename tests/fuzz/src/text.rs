//! Text that people write: configurations, lines of the REPL, transactions.

use std::ffi::OsString;

use kv_client::{Comparison, Operation, Relation, Test, Transaction};
use raftctl::tooling::{Typed, check_command, parse_txn};
use raftctl::words;
use raftd::config::Loaded;
use raftd::fuzzing::load_text;

/// The words of `raftd`'s command line on the first line, and behind it the file that `--config` names.
///
/// # Panics
/// If something does not hold that must.
pub fn configuration(bytes: &[u8]) {
    let (line, file) = bytes.split_at(bytes.iter().position(|byte| *byte == b'\n').unwrap_or(bytes.len()));
    let Ok(mut words) = words::split(line) else { return };
    let file = file.get(1..).unwrap_or_default();
    words.insert(0, b"raftd".to_vec());
    let Some(loaded) = load(words, file) else { return };
    // Such a line would make a default explicit.
    let is_kept = |line: &&str| !line.ends_with("  # default for this memory\n");
    let printed: String = loaded.to_toml().split_inclusive('\n').filter(is_kept).collect();
    let again = load(vec![b"raftd".to_vec()], printed.as_bytes());
    let again = again.unwrap_or_else(|| panic!("what --check-config prints is no configuration:\n{printed}"));
    assert_eq!(again.config, loaded.config, "what --check-config prints is another configuration:\n{printed}");
}

fn load(words: Vec<Vec<u8>>, file: &[u8]) -> Option<Loaded> {
    use std::os::unix::ffi::OsStringExt;
    let words = words.into_iter().map(OsString::from_vec);
    match load_text(words, file) {
        Ok(loaded) => Some(loaded),
        Err(error) => {
            assert!(!error.to_string().is_empty(), "an error says what is wrong");
            None
        }
    }
}

/// A line of the REPL, as it is typed, and then entered.
///
/// # Panics
/// If something does not hold that must.
pub fn repl_line(bytes: &[u8]) {
    if let Ok(line) = std::str::from_utf8(bytes) {
        for cursor in (0..=line.len()).filter(|cursor| line.is_char_boundary(*cursor)) {
            let Typed { start, parts, .. } = Typed::new(line, cursor);
            assert!(start <= cursor && line.is_char_boundary(start), "Tab would replace {start}..{cursor} of {line:?}");
            assert_eq!(parts.concat(), line, "the colours are of the line that is there");
        }
    }
    let Ok(split) = words::split(bytes) else { return };
    if let Some(line) = std::str::from_utf8(bytes).ok().filter(|line| !line.contains('\n')) {
        let parts = Typed::new(line, line.len()).parts;
        let shown = parts.iter().filter(|part| !part.bytes().all(|byte| b" \t".contains(&byte))).count();
        assert_eq!(shown, split.len(), "the words that are shown are those that count: {line:?}");
    }
    let quoted: Vec<String> = split.iter().map(|word| words::quote(word)).collect();
    assert_eq!(words::split(quoted.join(" ").as_bytes()).as_ref(), Ok(&split), "words are read as they are quoted");
    if let Err(message) = check_command(&split) {
        assert!(!message.is_empty(), "an error says what is wrong");
    }
}

/// The text of a transaction.
///
/// # Panics
/// If something does not hold that must.
pub fn transaction(bytes: &[u8]) {
    let parse = |text: &[u8]| parse_txn(text).ok()?.to_plain();
    let Some(transaction) = parse(bytes) else { return };
    let written = written(&transaction);
    assert_eq!(parse(written.as_bytes()), Some(transaction), "it is read as it is written: {written}");
}

/// The transaction in its own language.
fn written(transaction: &Transaction) -> String {
    let Transaction { comparisons, then, otherwise } = transaction;
    let conditions: Vec<String> = comparisons.iter().map(condition).collect();
    let when = if conditions.is_empty() { String::new() } else { format!("if {} ", conditions.join(" && ")) };
    let list = |operations: &[Operation]| operations.iter().map(operation).collect::<Vec<_>>().join("; ");
    format!("{when}then {} else {}", list(then), list(otherwise))
}

fn condition(comparison: &Comparison) -> String {
    let key = word(&comparison.key);
    match &comparison.test {
        Test::Present => format!("exists({key})"),
        Test::Absent => format!("absent({key})"),
        Test::Value(relation, value) => format!("value({key}) {} {}", sign(*relation), word(value)),
        Test::Version(relation, version) => format!("version({key}) {} {version}", sign(*relation)),
        Test::CreateRevision(relation, revision) => format!("create({key}) {} {}", sign(*relation), revision.0),
        Test::ModRevision(relation, revision) => format!("mod({key}) {} {}", sign(*relation), revision.0),
    }
}

const fn sign(relation: Relation) -> &'static str {
    match relation {
        Relation::Equal => "==",
        Relation::NotEqual => "!=",
        Relation::Less => "<",
        Relation::LessOrEqual => "<=",
        Relation::Greater => ">",
        Relation::GreaterOrEqual => ">=",
    }
}

fn operation(operation: &Operation) -> String {
    match operation {
        Operation::Get { key } => format!("get {}", word(key)),
        Operation::Set { key, value } => format!("set {} {}", word(key), word(value)),
        Operation::Delete { key } => format!("del {}", word(key)),
        Operation::DeletePrefix { prefix } => format!("del --prefix {}", word(prefix)),
        Operation::Scan { prefix, limit, keys_only } => {
            format!("scan {} --limit {limit}{}", word(prefix), if *keys_only { " --keys" } else { "" })
        }
    }
}

/// In quotes whatever it is: bare, it could be a word of the grammar.
fn word(word: &[u8]) -> String {
    let quoted = words::quote(word);
    if quoted.contains('\'') { quoted } else { format!("'{quoted}'") }
}
