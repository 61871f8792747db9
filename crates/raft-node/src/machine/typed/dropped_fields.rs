//! Finds the fields that another version of the program has written, and that this one drops (ADR 0073).
//!
//! Serde skips them in silence, and within tagged or flattened types no deserializer sees that. So the decoded value is
//! encoded again. A field that has vanished may still be known, under an alias or as a retired field. It is *suspected* if the
//! bytes can also be decoded with nonsense in its place.
//!
//! That proves nothing yet. The type may have written the field itself and never read it, or an untagged enum or a flattened
//! `Option` may have swallowed the error. [`Evidence`] says what rules that out.

use std::marker::PhantomData;

use serde::Serialize;
use serde::de::DeserializeOwned;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::field_sums::FieldSums;
use super::message_pack::Value;
use super::{format, state_hash};

/// An extension of MessagePack, from which no ordinary type can be decoded.
const NONSENSE: [u8; 3] = [0xd4, 0x7f, 0];
/// How serde's derived code refuses nonsense in the place of a struct, or of a variant with fields.
const STRUCT_ERRORS: [&str; 2] = ["expected struct ", "expected internally tagged enum "];
/// How it refuses nonsense within an untagged enum. The name of the enum follows.
const UNTAGGED_ERROR: &str = "did not match any variant of untagged enum ";
/// Each suspect costs up to two more decodings.
const MAX_SUSPECTS: usize = 16;

/// Which of the unknown fields are searched for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Wanted {
    WithData,
    Any,
}

/// A stored field that the decoded value lacks.
#[derive(Debug)]
pub(super) struct Dropped {
    pub(super) path: String,
    pub(super) evidence: Evidence,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Evidence {
    /// The type may know the field.
    Suspicion,
    /// A suspicion too: the field's record is within the untagged enum of this name. Variants may serialise alike, so an equal
    /// value does not show that the same one has accepted the nonsense.
    Untagged(String),
    /// The type does not know the field: the nonsense changes nothing, the record is a struct whose errors nothing swallows,
    /// and the type has not merely omitted the field.
    Proof,
}

impl Dropped {
    pub(super) fn is_proven(&self) -> bool {
        self.evidence == Evidence::Proof
    }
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

/// Returns the fields that `decoded` has lost from `bytes`.
pub(super) fn find<T: Serialize + DeserializeOwned>(bytes: &[u8], decoded: &T, wanted: Wanted) -> Vec<Dropped> {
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

impl<T: Serialize + DeserializeOwned> Difference<'_, T> {
    /// The stored fields that the type seems not to know.
    pub(super) fn dropped(&self, wanted: Wanted) -> Vec<Dropped> {
        let Self { stored, before, kept, .. } = self;
        let mut suspects = Vec::new();
        let mut dropped: Vec<(Vec<&str>, Evidence)> = Vec::new();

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
            if suspects.contains(&kind) || dropped.iter().any(|(outer, _)| path.starts_with(outer)) {
                return;
            }
            suspects.push(kind);

            if let Ok(probed) = with_nonsense::<T>(*stored, value) {
                dropped.push((path.to_vec(), self.weigh(path, record, probed)));
            }
        });

        let named = |(path, evidence): (Vec<&str>, _)| Dropped { path: format::printable(&path.join(".")), evidence };
        dropped.into_iter().map(named).collect()
    }

    /// `probed` is decoded with nonsense in the field at `path`, which is one of `record`.
    fn weigh(&self, path: &[&str], record: Value<'_>, probed: T) -> Evidence {
        if self.known.omits(path) {
            return Evidence::Suspicion;
        }

        let is_unchanged = state_hash::by_field(&probed).difference(&self.known).is_none();
        // A state may be too large for one more copy.
        drop(probed);

        // Without an error, the whole record is never read, or something around it has a fallback.
        let Err(error) = with_nonsense::<T>(self.stored, record) else { return Evidence::Suspicion };
        let error = error.to_string();
        if let Some((_, name)) = error.split_once(UNTAGGED_ERROR) {
            return Evidence::Untagged(name.to_owned());
        }

        let is_read_as_struct = STRUCT_ERRORS.iter().any(|words| error.contains(words));
        if is_unchanged && is_read_as_struct && self.known.is_in_struct(path) {
            Evidence::Proof
        } else {
            Evidence::Suspicion
        }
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

/// Decodes `whole` with nonsense in the place of `part`.
fn with_nonsense<T: DeserializeOwned>(whole: Value<'_>, part: Value<'_>) -> Result<T, rmp_serde::decode::Error> {
    let mut changed = whole.0.to_vec();
    changed.splice(whole.place_of(part.0), NONSENSE);

    rmp_serde::from_slice(&changed)
}
