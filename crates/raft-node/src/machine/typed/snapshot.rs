//! The snapshots of a typed machine. Serde does not promise that a type can read what it writes, so each is read back.

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::field_sums::FieldSums;
use super::sessions::StoredSession;
use super::{format, state_hash};
use crate::machine::any_typed::{ReadBack, Task};
use crate::machine::panics::caught;

/// The app's state follows it.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct SnapshotHeader {
    pub(super) revision: u64,
    pub(super) applied: u64,
    pub(super) sessions: Vec<StoredSession>,
}

/// Encodes a snapshot. The rest of the work does not need the app.
pub(super) fn encode<A: Serialize + DeserializeOwned + 'static>(header: &SnapshotHeader, app: &A) -> Task<ReadBack> {
    let encoded = format::snapshot(header, app);
    let original = state_hash::by_field(app);

    Task::new(move || {
        let checked = caught(|| read_back::<A>(encoded?, &original)).flatten();
        checked.map_err(|flaw| {
            format!(
                "the state does not survive encoding and decoding: {flaw}. Nothing is lost, but the log grows and backups \
                 fail until you correct that type"
            )
        })
    })
}

fn read_back<A: Serialize + DeserializeOwned>(encoded: Bytes, original: &FieldSums) -> ReadBack {
    let (_, state) = split(&encoded)?;
    let copy: A = format::decode(state)?;

    match original.difference(&state_hash::by_field(&copy)) {
        Some(field) => Err(format!("{field} comes back changed")),
        None => Ok(encoded),
    }
}

pub(super) fn split(snapshot: &[u8]) -> Result<(SnapshotHeader, &[u8]), &'static str> {
    format::split(snapshot).ok_or("it is not from a typed machine")
}
