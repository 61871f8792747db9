//! Finds the fields that another version of the program has written, and that this one drops (ADR 0073). That may be meant, so
//! a node only warns of them.
//!
//! Serde skips them in silence, and within tagged or flattened types no deserializer sees that. So the decoded value is
//! encoded again. A field that has vanished may still be known, under an alias or as a retired field. It is dropped if the bytes
//! can also be decoded with nonsense in its place.
//!
//! That also holds for a field with `skip_deserializing`, which this version has written itself. It is told apart because the
//! decoded value omits it by name, or because all that surrounds it is ignored too.

use serde::Serialize;
use serde::de::DeserializeOwned;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::message_pack::Value;
use super::{format, state_hash};

/// An extension of MessagePack, from which no ordinary type can be decoded.
const NONSENSE: [u8; 3] = [0xd4, 0x7f, 0];
/// Each suspect costs up to two more decodings.
const MAX_SUSPECTS: usize = 16;

/// Returns the paths of the fields with data that `decoded` has lost from `bytes`.
pub(super) fn find<T: Serialize + DeserializeOwned>(mut bytes: &[u8], decoded: &T) -> Vec<String> {
    if format::begins_with(bytes, decoded) {
        return Vec::new();
    }
    let (Some(stored), Ok(again)) = (Value::take(&mut bytes), format::encode(decoded)) else { return Vec::new() };

    let before = sorted_fields(stored);
    let kept = sorted_fields(Value(&again));
    if before.iter().map(|(place, _)| place).eq(kept.iter().map(|(place, _)| place)) {
        return Vec::new();
    }

    let known = state_hash::by_field(decoded);
    let mut suspects = Vec::new();
    let mut dropped: Vec<Vec<&str>> = Vec::new();
    visit_fields(stored, 0, &mut Vec::new(), &mut |Field { place, path, value, record }| {
        // Another variant may have a field of the same name.
        let has_vanished = !value.is_empty()
            && kept.binary_search(&(place, xxh3_64(value.0))).is_err()
            && count_at(&kept, place) < count_at(&before, place);

        // One record speaks for all of its collection.
        let kind = (path.len(), path.last().copied());
        let is_new = || !suspects.contains(&kind) && !dropped.iter().any(|outer| path.starts_with(outer));

        if has_vanished && suspects.len() < MAX_SUSPECTS && is_new() && !known.omits(path) {
            suspects.push(kind);

            let is_unknown = is_ignored::<T>(stored, value) && !is_ignored::<T>(stored, record);
            dropped.extend(is_unknown.then(|| path.to_vec()));
        }
    });

    dropped.iter().map(|path| format::printable(&path.join("."))).collect()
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
