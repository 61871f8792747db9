//! The one way out of every refusal: `App::UNCHECKED_FIELDS`.

use std::collections::BTreeSet;

use xxhash_rust::xxh3::xxh3_64;

use super::printable::printable;

/// The name that stands for all fields.
const ALL: &str = "*";
/// The keys of a map can give one field any number of paths.
const MAX_NAMED: usize = 8;

/// The stored names of the fields that a program exempts.
#[derive(Clone, Copy, Debug, Default)]
pub struct Unchecked(pub &'static [&'static str]);

/// A field that a check has found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// Empty for the value as a whole.
    pub path: Vec<String>,
}

impl Unchecked {
    /// Whether the field with this name is exempt.
    pub fn has(self, name: &str) -> bool {
        self.0.contains(&name)
    }

    /// Whether all fields are exempt.
    pub fn has_all(self) -> bool {
        self.has(ALL)
    }

    /// `hash` is that of a text.
    pub fn has_hashed(self, hash: u64) -> bool {
        self.0.iter().any(|name| xxh3_64(name.as_bytes()) == hash)
    }

    /// The upper half of a state's hash: 0 without names. Only hashes with the same one can be compared.
    pub fn hash_kind(self) -> u64 {
        BTreeSet::from_iter(self.0).into_iter().fold(0, |kind, name| kind ^ xxh3_64(name.as_bytes()))
    }

    /// The line of an app that also exempts these fields.
    pub fn line_with(self, found: &[Finding]) -> String {
        let mut names = Vec::from_iter(self.0.iter().map(|name| (*name).to_owned()));
        for name in found.iter().take(MAX_NAMED).map(|field| field.path.last().map_or(ALL, String::as_str)) {
            if !names.iter().any(|known| known == name) {
                names.push(name.to_owned());
            }
        }
        format!("`const UNCHECKED_FIELDS: &[&str] = &{};`", printable(&format!("{names:?}")))
    }
}

impl Finding {
    /// Its path as a message shows it.
    pub fn dotted(&self) -> String {
        printable(&self.path.join("."))
    }
}

/// Names fields within a sentence.
pub fn in_words(found: &[Finding]) -> String {
    let named = found.iter().filter(|field| !field.path.is_empty()).take(MAX_NAMED);

    match &Vec::from_iter(named.map(Finding::dotted))[..] {
        [] => "a value".to_owned(),
        [path] => format!("the field `{path}`"),
        paths => format!("the fields `{}`", paths.join("`, `")),
    }
}
