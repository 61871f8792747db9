//! The programs that are written for a release do not compile any more once something breaks them, and do otherwise.

use std::path::Path;
use std::process::Command;

use raftd_local::skips::skip;
use raftd_tests::releases::api::{additions, format_version};
use rustdoc_types::FORMAT_VERSION;

/// A library as it was released.
const RELEASED: &str = r#"
pub struct Entry { pub index: u64, pub term: u64 }
#[derive(Clone, Debug)]
pub struct Log<T> { entries: Vec<T> }
impl<T: Clone> Log<T> {
    pub const fn new() -> Self { Self { entries: Vec::new() } }
    pub fn range(&self, from: usize, _name: &str) -> impl Iterator<Item = &T> { let _ = from; self.entries.iter() }
    pub async fn sync(&mut self, _name: impl Into<String>) -> usize { self.entries.len() }
}
pub enum Role { Leader, Follower { term: u64 } }
#[non_exhaustive]
pub enum Problem { Full(String), #[non_exhaustive] Late { by_ms: u32 } }
pub trait Disk { type File; fn open(&self, name: &str) -> Option<&Self::File>; fn describe(&self) -> String { String::new() } }
pub trait Codec: std::fmt::Debug { fn hint<'a>(&self, _names: impl Iterator<Item = &'a str>) {} }
pub struct Empty {}
impl From<&Entry> for Empty { fn from(_: &Entry) -> Self { Self {} } }
pub fn open(path: &str) -> Option<Log<u8>> { let _ = path; None }
pub fn restore<D: Disk>(_path: impl AsRef<str>) {}
pub mod limits { pub const MOST: u64 = 7; }
pub use limits::MOST;
"#;

/// What is changed, and what it becomes.
const BREAKS: &[(&str, &str)] = &[
    ("pub fn open(", "pub fn open_log("),
    ("pub fn open(path: &str)", "pub fn open(path: &str, _: u8)"),
    ("pub fn range(&self, from: usize", "pub fn range(&self, from: u32"),
    ("restore<D: Disk>", "restore"),
    ("pub const fn new", "pub fn new"),
    ("pub term: u64 }", "pub term: u64, pub size: u64 }"),
    ("Leader,", "Leader, Candidate,"),
    ("Follower { term: u64 }", "Follower { term: u64, leader: u64 }"),
    ("Full(String)", "Full(u8)"),
    ("by_ms: u32", "by_ms: u64"),
    ("type File;", "type File; fn create(&self);"),
    ("fn describe(&self) -> String {", "fn describe(&self, _: u8) -> String {"),
    ("derive(Clone, Debug)", "derive(Debug)"),
    ("Full(String)", "Full(String), Shared(std::rc::Rc<()>)"),
    ("pub use limits::MOST;", ""),
    ("Codec: std::fmt::Debug", "Codec: std::fmt::Debug + Clone"),
];

/// Changes that break nobody, all at once.
const KEPT: &[(&str, &str)] = &[
    ("pub fn open(", "pub fn open_log() {}\n#[deprecated]\npub fn open("),
    (
        "pub struct Log<T> { entries: Vec<T> }",
        "pub struct Journal<T> { entries: Vec<T>, _size: usize }\npub type Log<T> = Journal<T>;",
    ),
    ("Self { entries: Vec::new() }", "Self { entries: Vec::new(), _size: 0 }"),
    ("Full(String)", "Full(String), Slow"),
    ("by_ms: u32", "by_ms: u32, attempts: u32"),
    ("type File;", "type File; fn create(&self) {}"),
];

/// Compiles `source` as a library, and returns what the compiler says about it.
fn compile(folder: &Path, name: &str, source: &str) -> Result<(), String> {
    let path = folder.join(name).with_extension("rs");
    std::fs::write(&path, source).unwrap();
    let mut rustc = Command::new("rustc");
    rustc.args(["--edition", "2024", "--crate-type", "lib", "--emit", "metadata", "-L", ".", "--out-dir", "."]);
    let output = rustc.arg(path).current_dir(folder).output().unwrap();
    if output.status.success() { Ok(()) } else { Err(String::from_utf8_lossy(&output.stderr).into_owned()) }
}

/// The lines that `program` lacks for a `library`; `None` if this toolchain's rustdoc writes another format.
fn additions_for(folder: &Path, program: &str, library: &str) -> Option<String> {
    compile(folder, "released", library).unwrap();
    let mut rustdoc = Command::new("rustdoc");
    rustdoc.args(["--edition", "2024", "-Z", "unstable-options", "--output-format", "json", "-o", ".", "released.rs"]);
    let output = rustdoc.env("RUSTC_BOOTSTRAP", "1").current_dir(folder).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let version = std::fs::read(folder.join("released.json")).ok().and_then(|json| format_version(&json));
    if version != Some(FORMAT_VERSION) {
        let reason = format!("rustdoc writes format {version:?}, not {FORMAT_VERSION}; update the crate rustdoc-types");
        skip("rustdoc-json", reason);
        return None;
    }
    Some(additions(program, folder))
}

#[test]
fn a_break_is_named_by_the_compiler_and_nothing_else_is() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let Some(lines) = additions_for(folder, "", RELEASED) else { return };
    let program = lines + "extern crate released;";
    let check = |changes: &[(&str, &str)]| {
        let changed = changes.iter().fold(RELEASED.to_owned(), |source, (old, new)| {
            assert!(source.contains(old), "{old}");
            source.replacen(old, new, 1)
        });
        compile(folder, "released", &changed).unwrap();
        compile(folder, "program", &program)
    };
    assert_eq!(check(&[]), Ok(()), "{program}");
    assert_eq!(check(KEPT), Ok(()), "{program}");
    for change in BREAKS {
        assert!(check(&[*change]).is_err(), "{change:?} breaks programs");
    }
}

#[test]
fn a_release_adds_only_the_lines_for_its_new_items() {
    let folder = tempfile::tempdir().unwrap();
    let Some(program) = additions_for(folder.path(), "", RELEASED) else { return };

    let next_release = format!("pub fn close() {{}}{RELEASED}");
    let added = additions_for(folder.path(), &program, &next_release).unwrap();
    assert_eq!(added.lines().count(), 1, "{added}");
    assert!(added.contains("released::close()"), "{added}");
}
