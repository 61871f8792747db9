//! The documentation refers only to what exists: links and their anchors, pages named in the sources, and the code, traces
//! and symbols that the tour of Raft quotes.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use raftd_local::cargo::workspace_root;
use raftd_tests::workspace::{crate_folders, sources};

const TOUR: &str = "docs/internals/reading-raft.md";
const LIST_OF_CRATES: &str = "crates/README.md";
const CORE: &str = "crates/raft-core/src";
const SCRIPTS: &str = "crates/raft-core/tests/scripts";

/// Build output, installed packages, and the frozen files of earlier releases.
const SKIPPED: &[&str] = &[".git", "target", "node_modules", "tests/compat/releases"];

fn read(path: impl AsRef<Path>) -> String {
    let path = workspace_root().join(path);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The files of the project below `folder`.
pub(crate) fn files(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap().map(Result::unwrap) {
        let (path, kind) = (entry.path(), entry.file_type().unwrap());
        if kind.is_file() {
            found.push(path);
        } else if kind.is_dir() && !SKIPPED.iter().any(|skipped| path.ends_with(skipped)) {
            found.extend(files(&path));
        }
    }
    found.sort();
    found
}

fn is_markdown(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "md")
}

pub(crate) fn assert_none(problems: &[String]) {
    assert!(problems.is_empty(), "\n{}", problems.join("\n"));
}

// --- Markdown --------------------------------------------------------------------------------------------------------

/// A page, split into its fenced blocks and the text around them.
struct Page {
    prose: String,
    /// The language and the lines of each block.
    blocks: Vec<(String, Vec<String>)>,
}

impl Page {
    fn read(path: impl AsRef<Path>) -> Self {
        let (mut prose, mut blocks) = (String::new(), Vec::new());
        let mut open: Option<(String, Vec<String>)> = None;
        for line in read(&path).lines() {
            match (line.trim_start().strip_prefix("```"), &mut open) {
                (Some(language), None) => open = Some((language.to_owned(), Vec::new())),
                (Some(_), Some(_)) => blocks.extend(open.take()),
                (None, Some((_, lines))) => lines.push(line.to_owned()),
                (None, None) => prose.extend([line, "\n"]),
            }
        }
        assert!(open.is_none(), "{}: a block is not closed", path.as_ref().display());
        Self { prose, blocks }
    }

    /// The texts between backticks.
    fn code_spans(&self) -> impl Iterator<Item = &str> {
        self.prose.split("\n\n").flat_map(|paragraph| paragraph.split('`').skip(1).step_by(2))
    }

    /// The targets of inline links, of link definitions, and of HTML attributes.
    fn links(&self) -> Vec<String> {
        let text: String = self.prose.split("\n\n").flat_map(|paragraph| paragraph.split('`').step_by(2)).collect();
        let mut targets: Vec<&str> = Vec::new();
        for (before, after) in [("](", ')'), ("href=\"", '"'), ("src=\"", '"'), ("srcset=\"", '"')] {
            targets.extend(text.split(before).skip(1).filter_map(|rest| rest.split(after).next()));
        }
        targets.extend(self.prose.lines().filter_map(|line| Some(line.strip_prefix('[')?.split_once("]: ")?.1)));
        // A title may follow the target.
        targets.into_iter().filter_map(|target| target.split_whitespace().next()).map(str::to_owned).collect()
    }

    /// The anchors that GitHub derives from the headings. A repeated heading gets a number.
    fn anchors(&self) -> BTreeSet<String> {
        let mut anchors = BTreeSet::new();
        for heading in self.prose.lines().filter_map(|line| line.strip_prefix('#')) {
            let Some(title) = heading.trim_start_matches('#').strip_prefix(' ') else { continue };
            let mut name = title.trim().to_lowercase().replace(' ', "-");
            name.retain(|letter| letter.is_alphanumeric() || letter == '-' || letter == '_');
            let (mut anchor, mut repeats) = (name.clone(), 0);
            while !anchors.insert(anchor) {
                repeats += 1;
                anchor = format!("{name}-{repeats}");
            }
        }
        anchors
    }
}

// --- links -----------------------------------------------------------------------------------------------------------

/// Whether the file exists, and has the heading that `anchor` names if it is a page.
fn resolves(file: &Path, anchor: &str) -> bool {
    file.exists() && (anchor.is_empty() || !is_markdown(file) || Page::read(file).anchors().contains(anchor))
}

/// The broken links of all pages below `root`, as `PAGE: TARGET`.
fn broken_links(root: &Path) -> Vec<String> {
    let mut broken = Vec::new();
    for page in files(root).into_iter().filter(|file| is_markdown(file)) {
        for target in Page::read(&page).links().into_iter().filter(|target| !target.contains("://")) {
            let (file, anchor) = target.split_once('#').unwrap_or((target.as_str(), ""));
            let file = if file.is_empty() { page.clone() } else { page.parent().unwrap().join(file) };
            if !resolves(&file, anchor) {
                broken.push(format!("{}: {target}", page.strip_prefix(root).unwrap().display()));
            }
        }
    }
    broken
}

/// The missing pages that files below `root` name by their path from there, as `FILE: PATH`.
fn missing_pages(root: &Path) -> Vec<String> {
    let mut missing = Vec::new();
    for file in files(root) {
        // Binary files name no pages.
        let Ok(text) = fs::read_to_string(&file) else { continue };
        let lines = text.lines().filter(|line| line.contains("docs/"));
        for word in lines.flat_map(|line| line.split(|c: char| !c.is_ascii_alphanumeric() && !"/._-#".contains(c))) {
            let word = word.trim_start_matches("../").trim_end_matches('.');
            let (path, anchor) = word.split_once('#').unwrap_or((word, ""));
            if path.starts_with("docs/") && is_markdown(Path::new(path)) && !resolves(&root.join(path), anchor) {
                missing.push(format!("{}: {word}", file.strip_prefix(root).unwrap().display()));
            }
        }
    }
    missing
}

#[test]
fn every_link_and_anchor_resolves() {
    assert_none(&broken_links(workspace_root()));
}

#[test]
fn every_page_named_in_the_sources_exists() {
    assert_none(&missing_pages(workspace_root()));
}

#[test]
fn planted_broken_links_are_found() {
    let folder = tempfile::tempdir().unwrap();
    let (root, docs) = (folder.path(), "docs");
    let write = |path: &str, text: &str| {
        fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
        fs::write(root.join(path), text).unwrap();
    };
    write(&format!("{docs}/a.md"), "# The `log`, again\n## Limits\n## Limits\n```sh\n# Comment\n[x](quoted.md)\n```\n");
    let valid = format!("# Top\n[x](#top) [x]({docs}/a.md#the-log-again) [x]({docs}/a.md#limits-1) `[x](quoted.md)`\n");
    let planted = format!("[x](#bottom) [`x`]({docs}/a.md#comment) [x](b.md) <img src=\"c.png\">\n\n[x]: d.md\n");
    write("README.md", &(valid + &planted));
    write("tests/compat/releases/README.md", "[x](frozen.md)\n");
    let expected = ["#bottom", &format!("{docs}/a.md#comment"), "b.md", "c.png", "d.md"];
    assert_eq!(broken_links(root), expected.map(|target| format!("README.md: {target}")));

    write("README.md", "");
    write("lib.rs", &format!("//! See `{docs}/a.md#limits`, ({docs}/a.md#bounds) and {docs}/b.md.\n"));
    assert_eq!(missing_pages(root), [format!("lib.rs: {docs}/a.md#bounds"), format!("lib.rs: {docs}/b.md")]);
}

// --- quotations and symbols ------------------------------------------------------------------------------------------

/// Whether `text` has the quoted lines in this order, with gaps only where the quotation has an ellipsis. Indentation
/// does not count.
fn is_quoted_from(quotation: &[impl AsRef<str>], text: &str) -> bool {
    let quotation: Vec<&str> = quotation.iter().map(|line| line.as_ref().trim()).collect();
    let lines: Vec<&str> = text.lines().map(str::trim).collect();
    let mut rest = lines.as_slice();
    for passage in quotation.split(|line| ["…", "// …"].contains(line)).filter(|passage| !passage.is_empty()) {
        let Some(start) = rest.windows(passage.len()).position(|window| window == passage) else { return false };
        rest = &rest[start + passage.len()..];
    }
    true
}

fn is_in_a_name(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

/// The lines of a source file that are not comments.
fn code(text: &str) -> impl Iterator<Item = &str> {
    text.lines().map(str::trim).filter(|line| !line.starts_with("//"))
}

/// Whether the line declares `name`: as an item, a field or a variant.
fn declares(line: &str, name: &str) -> bool {
    let keywords = ["pub", "crate", "super", "const", "fn", "struct", "enum", "impl"];
    line.split(|letter| !is_in_a_name(letter)).find(|word| !word.is_empty() && !keywords.contains(word)) == Some(name)
}

/// Whether the sources have the symbol. In `owner::name`, the owner is a module or a type, and its file declares the name.
fn has_symbol(sources: &[(PathBuf, String)], symbol: &str) -> bool {
    let Some((owner, name)) = symbol.split_once("::") else {
        let mut lines = sources.iter().flat_map(|(_, text)| code(text));
        return lines.any(|line| line.split(|letter| !is_in_a_name(letter)).any(|word| word == symbol));
    };
    let opens_the_type =
        |line: &str| ["struct", "enum", "impl"].iter().any(|kind| line.contains(&format!("{kind} {owner} ")));
    sources.iter().any(|(path, text)| {
        let is_owner = path.file_stem().is_some_and(|stem| stem == owner) || code(text).any(opens_the_type);
        is_owner && code(text).any(|line| declares(line, name))
    })
}

fn is_symbol(span: &str) -> bool {
    span.split("::").all(|part| part.starts_with(char::is_alphabetic) && part.chars().all(is_in_a_name))
}

fn read_sources(folder: &str) -> Vec<(PathBuf, String)> {
    sources(&workspace_root().join(folder)).into_iter().map(|path| (path.clone(), read(path))).collect()
}

/// The first line of a quotation names its source: `// election.rs`, or `# paper/one_vote_per_term`.
#[test]
fn the_tour_quotes_the_real_code_and_traces() {
    let tour = Page::read(TOUR);
    let quotations: Vec<_> = tour.blocks.iter().filter(|(language, _)| language != "sh").collect();
    assert!(quotations.len() > 15, "the tour has {} quotations", quotations.len());
    for (language, lines) in quotations {
        let (source, quotation) = lines.split_first().unwrap();
        let file = match (language.as_str(), source.split_once(' ')) {
            ("rust", Some(("//", file))) => format!("{CORE}/{file}"),
            ("text", Some(("#", script))) => format!("{SCRIPTS}/{script}.script"),
            _ => panic!("{TOUR}: a block starts with {source:?}, which names no source"),
        };
        assert!(is_quoted_from(quotation, &read(&file)), "{TOUR} misquotes {file}:\n{}", quotation.join("\n"));
    }
}

#[test]
fn the_tour_plants_a_mutant_of_the_catalogue() {
    let tour = read(TOUR);
    let name = tour.lines().find_map(|line| line.strip_prefix("cargo xtask sim --mutants ")).unwrap();
    assert!(read("tests/sim/mutants.toml").contains(&format!("name = \"{name}\"")), "unknown mutant {name}");
}

#[test]
fn the_tour_and_the_protocol_page_name_only_symbols_that_exist() {
    let mut unknown = Vec::new();
    let protocol = ("docs/internals/protocol.md", "crates/raft-core", 50);
    for (name, folder, at_least) in
        [(TOUR, CORE, 50), protocol, ("docs/internals/deviations.md", "crates/raft-core", 5)]
    {
        let (page, sources) = (Page::read(name), read_sources(folder));
        let symbols: BTreeSet<&str> = page.code_spans().filter(|span| is_symbol(span)).collect();
        assert!(symbols.len() > at_least, "{name} names {symbols:?}");
        let missing = symbols.into_iter().filter(|symbol| !has_symbol(&sources, symbol));
        unknown.extend(missing.map(|symbol| format!("{name}: {symbol}")));
    }
    assert_none(&unknown);
}

#[test]
fn the_pages_for_contributors_name_only_source_files_that_exist() {
    let root = workspace_root();
    let files = files(root);
    let mut unknown = Vec::new();
    let is_for_contributors =
        |path: &Path| path.starts_with(root.join("docs/internals")) || path == root.join(LIST_OF_CRATES);
    for path in files.iter().filter(|path| is_for_contributors(path) && is_markdown(path)) {
        let page = Page::read(path);
        let named = page.code_spans().filter(|span| span.ends_with(".rs") && !span.contains(' '));
        let missing = named.filter(|name| !files.iter().any(|file| file.ends_with(name)));
        unknown.extend(missing.map(|name| format!("{}: {name}", path.display())));
    }
    assert_none(&unknown);
}

#[test]
fn the_list_of_crates_links_every_crate() {
    let links = Page::read(LIST_OF_CRATES).links();
    for folder in crate_folders() {
        assert!(links.iter().any(|link| folder.ends_with(link)), "{LIST_OF_CRATES} lacks {}", folder.display());
    }
}

#[test]
fn planted_misquotations_and_unknown_symbols_are_found() {
    let text = "impl Log {\n    // Not `compact`.\n    pub(crate) fn append() {\n        store::write();\n    }\n}\n";
    assert!(is_quoted_from(&["impl Log {", "// …", "store::write();", "}"], text));
    assert!(!is_quoted_from(&["impl Log {", "store::write();"], text), "a gap without an ellipsis");
    assert!(!is_quoted_from(&["store::write();", "…", "impl Log {"], text), "the wrong order");
    assert!(!is_quoted_from(&["store::read();"], text), "a changed line");

    let sources = [(PathBuf::from("log.rs"), text.to_owned())];
    for symbol in ["Log", "Log::append", "log::append"] {
        assert!(has_symbol(&sources, symbol), "{symbol}");
    }
    for symbol in ["Lo", "compact", "Log::compact", "Log::write", "Raft::append"] {
        assert!(!has_symbol(&sources, symbol), "{symbol}");
    }
}
