//! mdBook builds the manual as a book that has every page, and whose links and anchors resolve.

use std::fs;
use std::path::{Component, Path, PathBuf};
use std::process::Command;

use raftd_local::cargo::workspace_root;
use raftd_local::skips::{has_or_skips, skip};
use raftd_tests::programs::output_of;
use raftd_tests::workspace::files_ending_in;

/// The file that a relative link leads to, as a path within the book. `None` if the link leaves the book.
fn destination(page: &Path, link: &str) -> Option<PathBuf> {
    if link.is_empty() {
        return Some(page.to_owned());
    }

    let mut path = page.parent()?.to_owned();
    for component in Path::new(link).components() {
        if component != Component::ParentDir {
            path.push(component);
        } else if !path.pop() {
            return None;
        }
    }
    Some(path)
}

fn resolves(book: &Path, page: &Path, target: &str) -> bool {
    let (link, anchor) = target.split_once('#').unwrap_or((target, ""));
    let Some(file) = destination(page, link).map(|path| book.join(path)) else { return false };

    // The playground's fragments are instructions for it.
    if anchor.is_empty() || file.ends_with("playground.html") {
        return file.is_file();
    }
    fs::read_to_string(file).is_ok_and(|html| html.contains(&format!(" id=\"{anchor}\"")))
}

/// The pages below `docs` that the book lacks, and the broken links of those that it has.
fn problems(docs: &Path, book: &Path) -> Vec<String> {
    let mut problems = Vec::new();
    for source in files_ending_in(docs, "md") {
        let source = source.strip_prefix(docs).unwrap();
        let page = source.with_extension("html");
        let Ok(html) = fs::read_to_string(book.join(&page)) else {
            problems.push(format!("{}: not in SUMMARY.md", source.display()));
            continue;
        };

        let attributes = [" href=\"", " src=\""].into_iter().flat_map(|name| html.split(name).skip(1));
        let targets = attributes.filter_map(|rest| rest.split('"').next());
        for target in targets.filter(|target| !target.contains("://")) {
            if !resolves(book, &page, target) {
                problems.push(format!("{}: {target}", source.display()));
            }
        }
    }
    problems.sort();
    problems
}

#[test]
fn the_book_has_every_page_and_no_broken_link() {
    if !has_or_skips("mdbook") || !has_or_skips("python3") {
        return;
    }
    if output_of(Command::new("mdbook").arg("--version")).contains("v0.4.") {
        return skip("mdbook", "the book needs version 0.5");
    }

    let docs = workspace_root().join("docs");
    let book = tempfile::tempdir().unwrap();

    // mdBook only warns of text that it takes for HTML, and that a reader of the book then misses.
    let mut build = Command::new("mdbook");
    build.arg("build").arg(&docs).arg("--dest-dir").arg(book.path()).env("MDBOOK_LOG", "warn");
    assert_eq!(output_of(&mut build), "");

    let problems = problems(&docs, book.path());
    assert!(problems.is_empty(), "\n{}", problems.join("\n"));
}

#[test]
fn a_planted_missing_page_and_broken_links_are_found() {
    let root = tempfile::tempdir().unwrap();
    let (sources, book) = (root.path().join("sources"), root.path().join("book"));
    let valid = r##"<h1 id="top"><a href="#top"><a href="../book.css"><a href="../guide/a.html#top">"##;
    let planted = r##"<a href="#bottom"><a href="../../outside.txt"><img src="c.png">"##;
    for (path, text) in [
        (sources.join("guide/a.md"), String::new()),
        (sources.join("guide/b.md"), String::new()),
        (root.path().join("outside.txt"), String::new()),
        (book.join("book.css"), String::new()),
        (book.join("guide/a.html"), [valid, planted].concat()),
    ] {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    let expected =
        ["guide/a.md: #bottom", "guide/a.md: ../../outside.txt", "guide/a.md: c.png", "guide/b.md: not in SUMMARY.md"];
    assert_eq!(problems(&sources, &book), expected);
}
