//! Finds the fields that another version of the program has written, and that this one drops (ADR 0073). That may be meant, so
//! a node only warns of them.
//!
//! Serde skips them in silence, and within tagged or flattened types no deserializer sees that. So the decoded value is
//! encoded again. A field that has vanished may still be known, under an alias or as a retired field. It is dropped if the bytes
//! can also be decoded with nonsense in its place.
//!
//! That also holds for a field with `skip_deserializing`, which this version has written itself. It is told apart because the
//! decoded value omits it by name, or because all that surrounds it is ignored too.

use std::marker::PhantomData;

use serde::Serialize;
use serde::de::DeserializeOwned;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::field_sums::FieldSums;
use super::message_pack::Value;
use super::{format, state_hash};

/// An extension of MessagePack, from which no ordinary type can be decoded.
const NONSENSE: [u8; 3] = [0xd4, 0x7f, 0];
/// Each suspect costs up to two more decodings.
const MAX_SUSPECTS: usize = 16;

/// Which of the unknown fields are searched for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Wanted {
    WithData,
    Any,
}

/// A value that has other fields than the bytes which it is decoded from.
pub(super) struct Difference<'a, T> {
    decoded: PhantomData<T>,
    stored: Value<'a>,
    again: Vec<u8>,
    /// The sorted fields of `stored`.
    before: Vec<(u64, u64)>,
    /// Those of `again`.
    kept: Vec<(u64, u64)>,
    known: FieldSums,
}

/// Returns the paths of the fields that `decoded` has lost from `bytes`.
pub(super) fn find<T: Serialize + DeserializeOwned>(bytes: &[u8], decoded: &T, wanted: Wanted) -> Vec<String> {
    compare(bytes, decoded).map(|difference| difference.dropped(wanted)).unwrap_or_default()
}

/// `None` if `decoded` has the same fields as `bytes`.
pub(super) fn compare<'a, T: Serialize>(mut bytes: &'a [u8], decoded: &T) -> Option<Difference<'a, T>> {
    if format::begins_with(bytes, decoded) {
        return None;
    }
    let stored = Value::take(&mut bytes)?;
    let again = format::encode(decoded).ok()?;

    let before = sorted_fields(stored);
    let kept = sorted_fields(Value(&again));
    if before.iter().map(|(place, _)| place).eq(kept.iter().map(|(place, _)| place)) {
        return None;
    }

    Some(Difference { decoded: PhantomData, stored, again, before, kept, known: state_hash::by_field(decoded) })
}

impl<T: DeserializeOwned> Difference<'_, T> {
    /// The paths of the stored fields that the type does not know.
    pub(super) fn dropped(&self, wanted: Wanted) -> Vec<String> {
        let Self { stored, before, kept, known, .. } = self;
        let mut suspects = Vec::new();
        let mut dropped: Vec<Vec<&str>> = Vec::new();
        let mut unread: Vec<Vec<&str>> = Vec::new();

        visit_fields(*stored, 0, &mut Vec::new(), &mut |Field { place, path, value, record }| {
            // Another variant may have a field of the same name.
            let has_vanished = (wanted == Wanted::Any || !value.is_empty())
                && kept.binary_search(&(place, xxh3_64(value.0))).is_err()
                && count_at(kept, place) < count_at(before, place);
            if !has_vanished || suspects.len() == MAX_SUSPECTS {
                return;
            }

            // One record speaks for all of its collection.
            let kind = (path.len(), path.last().copied());
            let is_decided = dropped.iter().chain(&unread).any(|outer| path.starts_with(outer));
            if is_decided || suspects.contains(&kind) || known.omits(path) {
                return;
            }
            suspects.push(kind);

            if !is_ignored::<T>(*stored, value) {
                return;
            }
            if is_ignored::<T>(*stored, record) {
                unread.extend(path.split_last().map(|(_, outer)| outer.to_vec()));
            } else {
                dropped.push(path.to_vec());
            }
        });

        dropped.iter().map(|path| format::printable(&path.join("."))).collect()
    }

    /// The path of a field that is only stored, or only in the value. It may be empty, an alias or retired.
    pub(super) fn unshared(&self) -> Option<String> {
        let mut found = None;

        for (whole, other) in [(Value(&self.again), &self.before), (self.stored, &self.kept)] {
            visit_fields(whole, 0, &mut Vec::new(), &mut |Field { place, path, .. }| {
                if found.is_none() && count_at(other, place) == 0 && !self.known.omits(path) {
                    found = Some(format::printable(&path.join(".")));
                }
            });
        }
        found
    }
}

/// Hashes of the place and the value of each field.
fn sorted_fields(whole: Value<'_>) -> Vec<(u64, u64)> {
    let mut fields = Vec::new();
    visit_fields(whole, 0, &mut Vec::new(), &mut |field| fields.push((field.place, xxh3_64(field.value.0))));

    fields.sort_unstable();
    fields
}

fn count_at(fields: &[(u64, u64)], place: u64) -> usize {
    fields.partition_point(|field| field.0 <= place) - fields.partition_point(|field| field.0 < place)
}

/// A field of a struct, or an entry of a map whose key is a text.
struct Field<'a, 'p> {
    /// A hash of its path. All items of a list have one place, as it may be a set.
    place: u64,
    path: &'p [&'a str],
    value: Value<'a>,
    /// The struct or the map.
    record: Value<'a>,
}

fn visit_fields<'a>(outer: Value<'a>, place: u64, path: &mut Vec<&'a str>, visit: &mut dyn FnMut(Field<'a, '_>)) {
    for item in outer.items() {
        visit_fields(item, place, path, visit);
    }

    for (key, value) in outer.entries() {
        let Some(name) = key.as_text() else {
            visit_fields(value, place, path, visit);
            continue;
        };

        let place = xxh3_64_with_seed(name.as_bytes(), place);
        path.push(name);
        visit(Field { place, path, value, record: outer });
        visit_fields(value, place, path, visit);
        path.pop();
    }
}

fn is_ignored<T: DeserializeOwned>(whole: Value<'_>, part: Value<'_>) -> bool {
    let mut changed = whole.0.to_vec();
    changed.splice(whole.place_of(part.0), NONSENSE);

    rmp_serde::from_slice::<T>(&changed).is_ok()
}
