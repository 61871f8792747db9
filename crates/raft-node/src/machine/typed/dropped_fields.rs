//! Finds the fields that another version of the program has written, and that this one would drop (ADR 0073).
//!
//! Serde skips them in silence, and within tagged or flattened types no deserializer sees that. So the decoded value is
//! encoded again, and each field that has vanished is a suspect. It may still be known, under an alias or as a retired
//! field. It is unknown if the bytes can also be decoded with nonsense in its place.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Range;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::message_pack::Value;
use super::{format, state_hash};

/// An extension of MessagePack, from which no ordinary type can be decoded.
const NONSENSE: [u8; 3] = [0xd4, 0x7f, 0];
/// Each suspect costs one more decoding, and so does each field that is tested for its default.
const MAX_SUSPECTS: usize = 16;
const MAX_TESTED_FIELDS: usize = 128;

/// The depth and the name of a field. They are the same in all records of a collection.
type FieldId<'a> = (usize, &'a str);

/// Returns the paths of the unknown fields that `decoded` has lost from `bytes`, and that may have been removed on purpose.
///
/// # Errors
/// If it has lost a field that looks renamed, or one that a later version [needs](append_defaults).
pub(super) fn check<T: Serialize + DeserializeOwned>(mut bytes: &[u8], decoded: &T) -> Result<Vec<String>, String> {
    if format::begins_with(bytes, decoded) {
        return Ok(Vec::new());
    }
    let (Some(stored), Ok(again)) = (Value::take(&mut bytes), format::encode(decoded)) else { return Ok(Vec::new()) };

    let defaults = postcard::from_bytes(bytes).ok();
    let mut search = Search { defaults, path: Vec::new(), suspects: BTreeMap::new() };
    search.compare(stored, Value(&again));

    let mut dropped = Vec::new();
    for Suspect { path, value, successor } in search.suspects.into_values() {
        if !is_ignored::<T>(stored, value) {
            continue;
        }

        if search.defaults.is_some() {
            return Err(format!("it needs the field `{path}`, which this version does not know"));
        }
        if let Some(successor) = successor {
            return Err(format!(
                "this version would drop the field `{path}`, and has `{successor}` in its place. If it was renamed, keep \
                 its stored name with `#[serde(rename)]`. To drop it, declare it with `#[serde(default, skip_serializing)]`"
            ));
        }
        dropped.push(path);
    }
    Ok(dropped)
}

fn is_ignored<T: DeserializeOwned>(whole: Value<'_>, part: Value<'_>) -> bool {
    let mut changed = whole.0.to_vec();
    changed.splice(whole.place_of(part.0), NONSENSE);

    rmp_serde::from_slice::<T>(&changed).is_ok()
}

struct Search<'a> {
    /// The fields that do not matter, if the writer has listed them. Otherwise those are the empty ones.
    defaults: Option<BTreeSet<FieldId<'a>>>,
    path: Vec<Value<'a>>,
    suspects: BTreeMap<FieldId<'a>, Suspect<'a>>,
}

struct Suspect<'a> {
    path: String,
    value: Value<'a>,
    /// A field that has appeared beside it.
    successor: Option<String>,
}

impl<'a> Search<'a> {
    fn compare(&mut self, stored: Value<'a>, again: Value<'_>) {
        if stored == again {
            return;
        }

        for (stored, again) in stored.items().zip(again.items()) {
            self.compare(stored, again);
        }

        let mut unmatched: HashMap<&[u8], Value<'_>> = again.entries().map(|(key, value)| (key.0, value)).collect();
        let mut vanished = Vec::new();
        for (key, value) in stored.entries() {
            let Some(again) = unmatched.remove(key.0) else {
                vanished.extend(key.as_text().map(|name| (name, value)));
                continue;
            };

            self.path.push(key);
            self.compare(value, again);
            self.path.pop();
        }

        let successor = unmatched.keys().filter_map(|key| Value(key).as_text()).min();
        for (name, value) in vanished {
            self.suspect(name, value, successor);
        }
    }

    fn suspect(&mut self, name: &'a str, value: Value<'a>, successor: Option<&str>) {
        let id = (self.path.len(), name);
        let matters = self.defaults.as_ref().map_or(!value.is_empty(), |defaults| !defaults.contains(&id));
        if !matters || self.suspects.len() == MAX_SUSPECTS || self.suspects.contains_key(&id) {
            return;
        }

        let names: Vec<&str> = self.path.iter().filter_map(|key| key.as_text()).chain([name]).collect();
        let path = format::printable(&names.join("."));
        self.suspects.insert(id, Suspect { path, value, successor: successor.map(format::printable) });
    }
}

/// Appends to an encoded `T` the fields without which it means the same. An earlier version may then drop these, and no
/// others.
pub(crate) fn append_defaults<T: Serialize + DeserializeOwned>(encoded: &[u8]) -> Vec<u8> {
    let meaning = |bytes: &[u8]| rmp_serde::from_slice::<T>(bytes).ok().and_then(|value| state_hash::of(&value));
    let original = meaning(encoded);

    let mut places = BTreeMap::new();
    find_names(Value(encoded), Value(encoded), 0, &mut places);

    // The keys of a map look like fields, but each occurs only once.
    let mut places = Vec::from_iter(places);
    places.sort_by_key(|(_, places)| places.len() == 1);

    let mut defaults = Vec::new();
    for (id, places) in places.into_iter().take(MAX_TESTED_FIELDS) {
        let mut hidden = encoded.to_vec();
        for place in places {
            hidden.get_mut(place).unwrap_or_default().fill(0);
        }

        if meaning(&hidden) == original {
            defaults.push(id);
        }
    }

    postcard::to_extend(&defaults, encoded.to_vec()).expect("names are plain data")
}

fn find_names<'a>(
    whole: Value<'a>,
    part: Value<'a>,
    depth: usize,
    places: &mut BTreeMap<FieldId<'a>, Vec<Range<usize>>>,
) {
    for item in part.items() {
        find_names(whole, item, depth, places);
    }

    for (key, value) in part.entries() {
        if let Some(name) = key.as_text() {
            places.entry((depth, name)).or_default().push(whole.place_of(name.as_bytes()));
        }
        find_names(whole, value, depth + 1, places);
    }
}
