//! The hashes of a value's fields, which show where two values differ. All records of a collection add to the same sums,
//! so their number depends on the type, and not on the data.

use std::collections::BTreeMap;

use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Only a recursive type has more. Its deeper fields count for the ones above them.
const MAX_FIELDS: usize = 4_096;

/// A field in [`FieldSums`].
#[derive(Clone, Copy)]
pub(super) struct FieldNumber(usize);

/// The value itself.
pub(super) const ROOT: FieldNumber = FieldNumber(0);

pub(crate) struct FieldSums(Vec<Field>);

#[derive(Default)]
struct Field {
    /// A hash of its path, which is the same in all values.
    place: u64,
    sum: u64,
    /// How many `Some` within it are encoded like `None`.
    empty_somes: u64,
    /// How many structs of each name are in it, apart from those in its children.
    records: BTreeMap<&'static str, u64>,
    /// Whether a record with `flatten` is in it. That is written as a map, which does not say what it omits.
    is_flattened: bool,
    /// How many records have this field, whether they write it or not.
    owners: u64,
    /// Whether `skip_serializing_if` has left it out of some record.
    is_omitted: bool,
    children: Vec<(&'static str, FieldNumber)>,
}

impl Field {
    fn record_count(&self) -> u64 {
        self.records.values().sum()
    }
}

/// A type of the records in some field, of which a copy has as many, but with fewer fields.
pub(super) struct Narrowed {
    pub(super) name: &'static str,
    /// Whether some of them have another name in the copy.
    pub(super) is_replaced: bool,
}

impl FieldSums {
    pub(super) fn new() -> Self {
        Self(vec![Field::default()])
    }

    /// Finds or adds the field `name` of `parent`.
    pub(super) fn enter(&mut self, parent: FieldNumber, name: &'static str) -> Option<FieldNumber> {
        let known = self.child(parent, name);
        if known.is_some() || self.0.len() == MAX_FIELDS {
            return known;
        }

        let new = FieldNumber(self.0.len());
        let parent = self.0.get_mut(parent.0)?;
        parent.children.push((name, new));

        let place = xxh3_64_with_seed(name.as_bytes(), parent.place);
        self.0.push(Field { place, ..Field::default() });
        Some(new)
    }

    pub(super) fn add(&mut self, field: FieldNumber, hash: u64, empty_somes: u64) {
        if let Some(field) = self.0.get_mut(field.0) {
            field.sum = field.sum.wrapping_add(hash);
            field.empty_somes += empty_somes;
            field.owners += 1;
        }
    }

    pub(super) fn note_record(&mut self, field: FieldNumber, name: &'static str) {
        if let Some(field) = self.0.get_mut(field.0) {
            *field.records.entry(name).or_default() += 1;
        }
    }

    pub(super) fn note_flattened(&mut self, field: FieldNumber) {
        if let Some(field) = self.0.get_mut(field.0) {
            field.is_flattened = true;
        }
    }

    pub(super) fn note_omitted(&mut self, parent: FieldNumber, name: &'static str) {
        if let Some(field) = self.enter(parent, name).and_then(|field| self.0.get_mut(field.0)) {
            field.owners += 1;
            field.is_omitted = true;
        }
    }

    /// Whether the value may have the field at `path`, and have left it out. Any field of that name counts, since the path may
    /// have aliases.
    pub(super) fn omits(&self, path: &[&str]) -> bool {
        let namesake = |parent| self.field(FieldNumber(parent), path.last()?);
        (0..self.0.len()).filter_map(namesake).any(|field| field.is_omitted)
    }

    /// Whether the record around `path` is written as a struct, outside any flattened type. The path may also have variants and
    /// the keys of maps.
    pub(super) fn is_in_struct(&self, path: &[&str]) -> bool {
        let Some((_, outer)) = path.split_last() else { return false };
        let is_flattened = |field: FieldNumber| self.0.get(field.0).is_some_and(|field| field.is_flattened);

        let mut parent = ROOT;
        for name in outer {
            if is_flattened(parent) {
                return false;
            }
            parent = self.child(parent, name).unwrap_or(parent);
        }

        self.0.get(parent.0).is_some_and(|parent| !parent.is_flattened && parent.record_count() > 0)
    }

    /// The types in those fields of which `copy` has all records, while fewer of them have one of their fields.
    pub(super) fn narrowed_in(&self, copy: &Self) -> Vec<Narrowed> {
        let copied: BTreeMap<u64, &Field> = copy.0.iter().map(|field| (field.place, field)).collect();
        let has_lost_owners = |field: &Field| copied.get(&field.place).map_or(0, |copy| copy.owners) < field.owners;

        let mut narrowed = Vec::new();
        for parent in &self.0 {
            let Some(copy) = copied.get(&parent.place) else { continue };
            let mut children = parent.children.iter().filter_map(|(_, child)| self.0.get(child.0));
            if copy.record_count() < parent.record_count() || !children.any(has_lost_owners) {
                continue;
            }

            for (&name, count) in &parent.records {
                let is_replaced = copy.records.get(name).is_none_or(|copied| copied < count);
                narrowed.push(Narrowed { name, is_replaced });
            }
        }
        narrowed
    }

    /// Names the innermost field in which the two values differ, if they do.
    pub(crate) fn difference(&self, other: &Self) -> Option<String> {
        let sum = |field: Option<&Field>| field.map_or(0, |field| field.sum);
        self.innermost(other, |ours, theirs| sum(ours) != sum(theirs))
    }

    /// Names the innermost field that has a `Some` which is `None` in `copy`, if there is one.
    pub(crate) fn lost_some(&self, copy: &Self) -> Option<String> {
        let count = |field: Option<&Field>| field.map_or(0, |field| field.empty_somes);
        self.innermost(copy, |ours, theirs| count(ours) > count(theirs))
    }

    /// Whether some field has one sum in all of `ours`, and another one or none in all of `theirs`.
    pub(super) fn always_differ(ours: impl Iterator<Item = Self>, theirs: impl Iterator<Item = Self>) -> bool {
        let ours = steady_sums(ours);
        let theirs = steady_sums(theirs);

        ours.keys().chain(theirs.keys()).any(|place| match (ours.get(place), theirs.get(place)) {
            (Some(None), Some(_)) | (Some(_), Some(None)) => false,
            (ours, theirs) => ours != theirs,
        })
    }

    fn innermost(&self, other: &Self, differ: impl Fn(Option<&Field>, Option<&Field>) -> bool) -> Option<String> {
        if !differ(self.0.first(), other.0.first()) {
            return None;
        }

        let mut path = Vec::new();
        let mut parents = Some((ROOT, ROOT));
        while let Some((ours, theirs)) = parents {
            let mut names = self.children(ours).iter().chain(other.children(theirs)).map(|(name, _)| *name);
            let differs = |name: &&str| differ(self.field(ours, name), other.field(theirs, name));
            let Some(name) = names.find(differs) else { break };

            path.push(name);
            parents = self.child(ours, name).zip(other.child(theirs, name));
        }

        Some(if path.is_empty() { "a value".to_owned() } else { format!("the field `{}`", path.join(".")) })
    }

    fn children(&self, parent: FieldNumber) -> &[(&'static str, FieldNumber)] {
        self.0.get(parent.0).map_or(&[], |parent| &parent.children)
    }

    fn child(&self, parent: FieldNumber, name: &str) -> Option<FieldNumber> {
        self.children(parent).iter().find(|(known, _)| *known == name).map(|(_, child)| *child)
    }

    fn field(&self, parent: FieldNumber, name: &str) -> Option<&Field> {
        self.0.get(self.child(parent, name)?.0)
    }
}

/// The sum of each field by its place; `None` if it varies.
fn steady_sums(samples: impl Iterator<Item = FieldSums>) -> BTreeMap<u64, Option<u64>> {
    let mut sums = BTreeMap::new();

    // A field that is always omitted counts as missing.
    for field in samples.flat_map(|sample| sample.0).filter(|field| field.sum != 0) {
        sums.entry(field.place).or_insert(Some(field.sum)).take_if(|sum| *sum != field.sum);
    }
    sums
}
