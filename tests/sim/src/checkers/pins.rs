//! A reader or a watch loses its revision only if that is compacted, and no server has promised to keep it.
//!
//! A pin lives in the memory of one store. So it is lost when the reader moves to another server, when the process ends, and when a
//! snapshot replaces the store. A pin that holds more than its allowance is dropped, so runs with a small allowance promise nothing.

use kv_store::Revision;

use super::Verdict;

pub(crate) const PROPERTY: &str = "A pinned revision stays readable";

/// One store in the memory of one process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct StoreId {
    pub(crate) node: usize,
    pub(crate) process: u64,
    /// How many snapshots that process had restored.
    pub(crate) restores: u64,
}

/// What a reader can rely on.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) enum Promise {
    /// Nothing yet.
    #[default]
    None,
    /// This store keeps the revision, and all later ones.
    Keeps(StoreId, Revision),
    /// Nothing any more: a request was sent twice, and its other copy may release the pin at any time.
    Void,
}

impl Promise {
    /// `store` has pinned `revision`.
    pub(crate) fn renew(&mut self, store: StoreId, revision: Revision) {
        *self = match *self {
            Self::Void => Self::Void,
            Self::Keeps(same, earlier) if same == store => Self::Keeps(store, earlier.min(revision)),
            Self::Keeps(..) | Self::None => Self::Keeps(store, revision),
        };
    }

    /// `store` says that it no longer has `revision`.
    pub(crate) fn check_lost(self, store: StoreId, revision: Revision) -> Verdict {
        match self {
            Self::Keeps(same, pinned) if same == store && pinned <= revision => {
                Err(format!("n{} has freed revision {revision}, though it had pinned {pinned}", store.node + 1))
            }
            Self::Keeps(..) | Self::None | Self::Void => Ok(()),
        }
    }
}
