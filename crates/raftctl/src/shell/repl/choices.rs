//! The names that may complete a word, and what Tab inserts for them.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use rustyline::completion::Pair;

use crate::commands::keys::range::is_separator;
use crate::output::escape::escape;
use crate::words::quote;

/// The most that are offered.
const MAX_CHOICES: usize = 200;

/// Names with a common prefix.
#[derive(Debug, Default)]
pub(super) struct Choices {
    /// Each with whether it is whole. Otherwise it is the beginning of longer ones.
    names: BTreeMap<Vec<u8>, bool>,
    /// Whether some are missing.
    pub(super) has_more: bool,
}

impl Choices {
    pub(super) fn of_files(prefix: &[u8]) -> Self {
        let (folder, start) = prefix.split_at(prefix.iter().rposition(|byte| *byte == b'/').map_or(0, |at| at + 1));
        let entries = Path::new(".").join(OsStr::from_bytes(folder)).read_dir();

        let mut choices = Self::default();
        for entry in entries.into_iter().flatten().flatten() {
            let name = entry.file_name();
            let is_hidden = start.is_empty() && name.as_bytes().starts_with(b".");
            if name.as_bytes().starts_with(start) && !is_hidden {
                let end: &[u8] = if entry.path().is_dir() { b"/" } else { b"" };
                choices.add(&[folder, name.as_bytes(), end].concat(), end.is_empty());
            }
        }
        choices
    }

    pub(super) fn add(&mut self, name: &[u8], is_whole: bool) {
        if self.names.len() < MAX_CHOICES || self.names.contains_key(name) {
            self.names.insert(name.to_vec(), is_whole);
        } else {
            self.has_more = true;
        }
    }

    /// The candidates for the line editor, which inserts what their replacements have in common. That would end within a quote or
    /// an escape, so all get the same one.
    pub(super) fn candidates(&self, prefix: &[u8], may_be_flag: bool) -> Vec<Pair> {
        let common = if self.has_more { prefix } else { self.common() };
        let is_done = !self.has_more && self.names.values().eq([&true]);

        let dashes = if may_be_flag && common.starts_with(b"-") { "-- " } else { "" };
        let replacement = match (is_done, common.len() > prefix.len()) {
            (true, _) => format!("{dashes}{} ", quote(common)),
            (false, true) => format!("{dashes}{}", quote(common)),
            (false, false) => String::new(),
        };
        // The editor would replace the word by its only candidate.
        if replacement.is_empty() && self.names.len() + usize::from(self.has_more) < 2 {
            return Vec::new();
        }

        let part_start = prefix.iter().rposition(is_separator).map_or(0, |at| at + 1);
        let part = |name: &Vec<u8>| escape(name.get(part_start..).filter(|part| !part.is_empty()).unwrap_or(name));
        let shown = self.names.keys().map(part).chain(self.has_more.then(|| "…".to_owned()));
        shown.map(|display| Pair { display, replacement: replacement.clone() }).collect()
    }

    /// The beginning that all names share, without a part of a character.
    fn common(&self) -> &[u8] {
        let (Some(first), Some(last)) = (self.names.keys().next(), self.names.keys().next_back()) else { return b"" };
        let shared = first.iter().zip(last).take_while(|(one, other)| one == other).count();

        first.split_at(str::from_utf8(first).map_or(shared, |text| text.floor_char_boundary(shared))).0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What Tab inserts, and what it lists. A name that ends in a slash is not whole.
    fn completed(prefix: &str, names: &[&[u8]]) -> (String, Vec<String>) {
        let mut choices = Choices::default();
        names.iter().for_each(|name| choices.add(name, !name.ends_with(b"/")));

        let pairs = choices.candidates(prefix.as_bytes(), true);
        let inserted = pairs.first().map(|pair| pair.replacement.clone()).unwrap_or_default();
        (inserted, pairs.into_iter().map(|pair| pair.display).collect())
    }

    #[test]
    fn what_is_inserted_is_a_valid_word_for_any_name() {
        let inserted = |names: &[&[u8]]| completed("", names).0;

        assert_eq!(inserted(&[b"config/"]), "config/");
        assert_eq!(inserted(&[b"my app/"]), "'my app/'");
        assert_eq!(inserted(&[b"app one", b"app-two"]), "app");
        assert_eq!(inserted(&["kä".as_bytes(), "kö".as_bytes()]), "k");
        assert_eq!(inserted(&[b"\xff\x01", b"\xff\x02"]), r"$'\xff'");
        assert_eq!(inserted(&[b"it's"]), r"'it'\''s' ");
        assert_eq!(inserted(&[b"-v"]), "-- -v ");
    }

    #[test]
    fn a_list_shows_the_last_parts_and_never_controls_the_terminal() {
        let (inserted, shown) = completed("app/", &[b"app/dev/", b"app/\x1b[2J"]);
        assert_eq!((inserted.as_str(), shown), ("", vec![r"\u{1b}[2J".to_owned(), "dev/".to_owned()]));
        assert_eq!(completed("app/", &[b"app/"]), (String::new(), Vec::new()));
    }

    #[test]
    fn files_are_completed_folder_by_folder() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("dev")).unwrap();
        ["dev.json", ".hidden"].into_iter().for_each(|name| std::fs::write(folder.path().join(name), "").unwrap());

        let prefix = [folder.path().as_os_str().as_bytes(), b"/"].concat();
        let pairs = Choices::of_files(&prefix).candidates(&prefix, false);
        assert_eq!(Vec::from_iter(pairs.iter().map(|pair| &pair.display)), ["dev.json", "dev/"]);
        assert_eq!(pairs[0].replacement, quote(&[&prefix, &b"dev"[..]].concat()));
    }
}
