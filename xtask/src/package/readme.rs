//! A README for a registry, where no relative link leads anywhere.

use std::path::{Component, Path, PathBuf};

/// Rewrites the relative links of the README in `folder`. They lead to the files in `repository`, or else name their path.
pub(super) fn for_registry(readme: &str, folder: &Path, repository: Option<&str>) -> String {
    let mut rewritten = String::new();
    let mut rest = readme;

    while let Some((before, after)) = rest.split_once("](")
        && let Some((lead, text)) = before.rsplit_once('[')
        && let Some((target, after)) = after.split_once(')')
    {
        rewritten += lead;
        rewritten += &match repository {
            _ if target.starts_with('#') || target.contains("://") => format!("[{text}]({target})"),
            Some(repository) => format!("[{text}]({repository}/blob/HEAD/{})", resolve(folder, target)),
            None => format!("{text} (`{}` in the repository)", resolve(folder, target)),
        };
        rest = after;
    }

    rewritten + rest
}

/// The path of `target` from the root of the repository.
fn resolve(folder: &Path, target: &str) -> String {
    let mut path = PathBuf::from(folder);
    for part in Path::new(target).components() {
        if part == Component::ParentDir {
            path.pop();
        } else {
            path.push(part);
        }
    }
    path.display().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_relative_links_change() {
        let readme = "a[0], [guide](../../notes/a.md#b), [`src`](src/lib.rs), [up](#top), [web](https://example.org).";
        let rewritten = |repository| for_registry(readme, "crates/x".as_ref(), repository);

        assert_eq!(
            rewritten(Some("https://example.org/r")),
            "a[0], [guide](https://example.org/r/blob/HEAD/notes/a.md#b), \
             [`src`](https://example.org/r/blob/HEAD/crates/x/src/lib.rs), [up](#top), [web](https://example.org)."
        );
        assert!(rewritten(None).starts_with("a[0], guide (`notes/a.md#b` in the repository), "));
    }
}
