//! What `raftctl` learns about the data of Redis clients, which the native protocol calls the annex.
//!
//! The answers come from this node's replica. So they need no executor, and the node need not serve Redis clients.

use kv_store::protocol::{AnnexCursor, AnnexHash, AnnexListing, AnnexPage, AnnexPosition, AnnexStatus};
use kv_store::{MAX_KEY_BYTES, StateHash};
use redis_state::usage::{Cursor, MAX_LISTED_NAME_BYTES};
use redis_state::{Progress, State};

/// A page has at most so many keys, and about 300 KiB.
const MAX_PAGE_EFFORT: usize = 4_096;

// A cursor that is shorter than the prefix would start the listing again.
const _: () = assert!(MAX_KEY_BYTES <= MAX_LISTED_NAME_BYTES);

pub(crate) fn status(redis: &State) -> AnnexStatus {
    let summary = redis.summary().unwrap_or_default();
    AnnexStatus { position: position(redis), keys: summary.keys, size_bytes: summary.size_bytes }
}

pub(crate) fn hash(redis: &State, at: AnnexPosition) -> AnnexHash {
    let hash = redis.tree_hash_at(Progress { epoch: at.epoch, parts: at.part });
    AnnexHash { reached: position(redis), hash: hash.map(StateHash) }
}

/// Returns the next page of a listing, and its effort.
pub(crate) fn page(redis: &State, listing: AnnexListing) -> (AnnexPage, usize) {
    let cursor = Cursor { from: listing.cursor.from.into(), skipped: listing.cursor.skipped };
    let page = redis.tree().key_sizes(&listing.prefix, &cursor, MAX_PAGE_EFFORT);
    let keys = page.keys.into_iter().map(|(name, size_bytes)| (name.into(), size_bytes)).collect();
    let next = page.next.map(|Cursor { from, skipped }| AnnexCursor { from: from.into(), skipped });
    (AnnexPage { keys, next }, page.effort.max(1))
}

const fn position(redis: &State) -> AnnexPosition {
    let Progress { epoch, parts } = redis.progress();
    AnnexPosition { epoch, part: parts }
}
