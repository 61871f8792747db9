//! The snapshots of a typed machine. Serde does not promise that a type can read what it writes, so each is read back.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::dropped_fields::{self, Dropped, Evidence, Wanted};
use super::field_sums::{FieldSums, Narrowed};
use super::sessions::StoredSession;
use super::state_hash::MAX_DEPTH;
use super::{format, state_hash};
use crate::machine::any_typed::{Product, ReadBack, Readable, Task};
use crate::machine::panics::caught;

/// A type that is encoded differently each time may come back unchanged by chance: a map of two entries does so every other time.
/// So a state is decoded this often, as far as that is within the bytes below.
const COPIES: RangeInclusive<usize> = 2..=24;
const COPIED_BYTES: usize = 8 << 20;

/// The app's state follows it.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct SnapshotHeader {
    pub(super) revision: u64,
    pub(super) applied: u64,
    pub(super) sessions: Vec<StoredSession>,
}

/// Encodes a snapshot. The rest of the work does not need the app.
pub(super) fn encode<A: Serialize + DeserializeOwned + 'static>(header: &SnapshotHeader, app: &A) -> Task<ReadBack> {
    // First, because the encoder would overflow the stack.
    let original =
        state_hash::by_field_unless_too_deep(app).ok_or_else(|| format!("it has more than {MAX_DEPTH} nested values"));
    let encoded = original.and_then(|original| Ok((format::snapshot(header, app)?, original)));

    Task::new(move || {
        let checked = encoded.and_then(|(bytes, original)| caught(|| read_back::<A>(bytes, &original)).flatten());
        checked.map_err(|flaw| {
            format!(
                "the state does not survive encoding and decoding: {flaw}. Nothing is lost, but the log grows and backups \
                 fail until you correct that type"
            )
        })
    })
}

/// Fails if the copy has lost data. Any other change may be meant, or may be none: equal values can have different encodings.
fn read_back<A: Serialize + DeserializeOwned>(bytes: Bytes, original: &FieldSums) -> ReadBack {
    let (_, state) = split(&bytes)?;
    let app = format::decode::<A>(state)?;
    let copy = state_hash::by_field(&app);

    if let Some(path) = lost_to_another_variant(state, &app, &original.narrowed_in(&copy)) {
        return Err(format!(
            "the field `{path}` is lost, as its record comes back as another type, an earlier variant of an untagged enum"
        ));
    }

    match original.lost_some(&copy) {
        Some(field) => Err(format!("{field} has a `Some` that comes back as `None`")),
        None => Ok(Readable { bytes, changed: original.difference(&copy) }),
    }
}

/// The path of a field of `state` that `copy` lacks, because an untagged enum has chosen another variant.
fn lost_to_another_variant<A: Serialize + DeserializeOwned>(
    state: &[u8],
    copy: &A,
    narrowed: &[Narrowed],
) -> Option<String> {
    // The search takes long, and a state that survives hardly ever needs it.
    if narrowed.is_empty() {
        return None;
    }

    // A hand-written `Serialize` may leave out a field too. But its record keeps its name, and is not the enum itself.
    let is_lost = |dropped: &Dropped| match &dropped.evidence {
        Evidence::Untagged(name) => narrowed.iter().any(|record| record.is_replaced || record.name == name),
        Evidence::Suspicion | Evidence::Proof => false,
    };
    dropped_fields::find(state, copy, Wanted::WithData).into_iter().find(is_lost).map(|dropped| dropped.path)
}

/// Hashes `app` and some copies of it. If those differ from it, two sound replicas may differ too.
pub(super) fn checked_hash<A: Serialize + DeserializeOwned>(revision: u64, app: &A) -> Product {
    let hash_of = |app: &A| state_hash::of(&(revision, app));
    let original = hash_of(app);
    let Some(encoded) = original.and_then(|_| format::encode(app).ok()) else { return Product::Hash(original) };

    let mut hashes = BTreeSet::new();
    let mut changed = None;
    for _ in 0..(COPIED_BYTES / encoded.len().max(1)).clamp(*COPIES.start(), *COPIES.end()) {
        let Ok(copy) = caught(|| format::decode(&encoded)).flatten() else { break };

        let hash = hash_of(&copy);
        if hash != original && changed.is_none() {
            changed = state_hash::by_field(app).difference(&state_hash::by_field(&copy)).or(Some("a value".to_owned()));
        }
        hashes.extend(hash);
    }

    match changed {
        Some(what) => Product::Changing { what, hash: hashes.pop_first().filter(|_| hashes.is_empty()) },
        None => Product::Hash(original),
    }
}

pub(super) fn split(snapshot: &[u8]) -> Result<(SnapshotHeader, &[u8]), &'static str> {
    format::split(snapshot).ok_or("it is not from a typed machine")
}
