//! The hashes of a value's fields, which show where two values differ. All records of a collection add to the same sums,
//! so their number depends on the type, and not on the data.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::unchecked::Finding;

/// Only a recursive type has more. Its deeper fields count for the ones above them.
const MAX_FIELDS: usize = 1_024;
const MAX_PATH_LENGTH: usize = 16;

/// A field in [`Summing`].
#[derive(Clone, Copy)]
pub struct FieldNumber(usize);

/// The value itself.
pub const ROOT: FieldNumber = FieldNumber(0);

/// The sums while a value is hashed.
pub struct Summing(Vec<Field>);

#[derive(Default)]
struct Field {
    path: Vec<&'static str>,
    sum: u64,
    children: Vec<(&'static str, FieldNumber)>,
}

/// The sum of each field, by its path. Nodes send it to each other.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FieldSums(BTreeMap<Vec<String>, u64>);

impl Default for Summing {
    fn default() -> Self {
        Self(vec![Field::default()])
    }
}

impl Summing {
    /// Finds or adds the field `name` of `parent`.
    pub fn enter(&mut self, parent: FieldNumber, name: &'static str) -> Option<FieldNumber> {
        let new = FieldNumber(self.0.len());
        let parent = self.0.get_mut(parent.0)?;

        let known = parent.children.iter().find(|(known, _)| *known == name).map(|(_, child)| *child);
        if known.is_some() || new.0 == MAX_FIELDS || parent.path.len() == MAX_PATH_LENGTH {
            return known;
        }

        parent.children.push((name, new));
        let path = [&parent.path[..], &[name]].concat();
        self.0.push(Field { path, ..Field::default() });
        Some(new)
    }

    /// Adds the hash of a value to the sum of its field.
    pub fn add(&mut self, field: FieldNumber, hash: u64) {
        if let Some(field) = self.0.get_mut(field.0) {
            field.sum = field.sum.wrapping_add(hash);
        }
    }

    /// Returns the sums by path.
    pub fn finish(self) -> FieldSums {
        let by_path = |field: Field| (field.path.into_iter().map(str::to_owned).collect(), field.sum);
        FieldSums(self.0.into_iter().map(by_path).collect())
    }
}

impl FieldSums {
    /// The innermost fields in which the two values differ. Without these, they are equal.
    pub fn differences(&self, other: &Self) -> Vec<Finding> {
        let paths = BTreeSet::from_iter(self.0.keys().chain(other.0.keys()));
        let differing = Vec::from_iter(paths.into_iter().filter(|path| self.0.get(*path) != other.0.get(*path)));

        let mut found: Vec<Finding> = Vec::new();
        for path in &differing {
            let is_child = |child: &&&Vec<String>| child.split_last().is_some_and(|(_, parent)| parent == &path[..]);
            let children = Vec::from_iter(differing.iter().filter(is_child));

            // If each has fields that the other lacks, it is another variant.
            let lacks_child = |sums: &Self| children.iter().any(|child| !sums.has(child));
            let is_replaced = !path.is_empty() && lacks_child(self) && lacks_child(other);
            let is_innermost = children.is_empty() || is_replaced || !self.has(path) || !other.has(path);

            if is_innermost && found.last().is_none_or(|outer| !path.starts_with(&outer.path)) {
                found.push(Finding { path: (*path).clone() });
            }
        }
        found
    }

    pub(crate) fn has(&self, path: &[String]) -> bool {
        self.0.contains_key(path)
    }

    /// Whether this is the name of a field, and not only a key of a map or a variant.
    pub fn has_name(&self, name: &str) -> bool {
        self.0.keys().any(|path| path.last().is_some_and(|last| last == name))
    }

    /// Whether some field has one sum in all of `ours`, and another one or none in all of `theirs`.
    pub fn always_differ(ours: impl Iterator<Item = Self>, theirs: impl Iterator<Item = Self>) -> bool {
        let ours = steady_sums(ours);
        let theirs = steady_sums(theirs);

        ours.keys().chain(theirs.keys()).any(|path| match (ours.get(path), theirs.get(path)) {
            (Some(None), Some(_)) | (Some(_), Some(None)) => false,
            (ours, theirs) => ours != theirs,
        })
    }
}

/// The sum of each field; `None` if it varies.
fn steady_sums(samples: impl Iterator<Item = FieldSums>) -> BTreeMap<Vec<String>, Option<u64>> {
    let mut sums = BTreeMap::new();
    for (path, sum) in samples.flat_map(|sample| sample.0) {
        sums.entry(path).or_insert(Some(sum)).take_if(|steady| *steady != sum);
    }
    sums
}
