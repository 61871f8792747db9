//! Taking a snapshot, piece by piece.

use std::ops::Bound;
use std::panic::{RefUnwindSafe, UnwindSafe};

use bytes::{BufMut, Bytes};
use xxhash_rust::xxh3::Xxh3;

use super::annex::Annex;
use super::layout::{Head, KEY_OVERHEAD_BYTES, KeyItem, encode_lease, encode_reply, encode_session, encode_version};
use super::notes::HeadNotes;
use super::preface;
use crate::auth::Auth;
use crate::compaction::Timeline;
use crate::machine::KvStore;
use crate::model::{Revision, Stamp};
use crate::session::Sessions;
use crate::store::{Key, Store, Versions, View};

/// How many keys are loaded ahead, and for how many bytes of a piece one of their versions is.
const KEYS_AHEAD: usize = 32;
const BYTES_A_VERSION_AHEAD: usize = 64;
/// A piece is allocated at once: for its budget up to this size, and for a small version beyond it.
const MAX_RESERVED_BYTES: usize = 1 << 20;
const OVERSHOOT_BYTES: usize = 1 << 10;

/// The progress of a snapshot. Belongs to the store that began it, which removes none of its versions as long as the
/// cursor exists: drop one that is not needed any more.
pub struct SnapshotCursor {
    _view: View,
    revision: Revision,
    /// The revision before the oldest readable one.
    base: Revision,
    /// Comes first, and is not in the checksum.
    preface: Option<preface::Writing>,
    annex: Option<Annex>,
    stage: Stage,
    /// Of all bytes so far.
    checksum: Xxh3,
}

/// What comes next.
enum Stage {
    /// The rest of what was captured at the beginning.
    Captured {
        rest: Bytes,
        keys: u64,
    },
    Keys {
        place: Position,
        /// How many keys of the snapshot are not complete. It ends with the last, however many newer
        /// keys follow.
        left: u64,
    },
    Nothing,
}

/// The position among the keys.
enum Position {
    Start,
    /// After this key.
    Behind(Key),
    /// Within this key, after so many of its versions.
    Within {
        key: Key,
        given: u64,
        versions: u64,
    },
}

/// A piece in progress.
struct Piece {
    bytes: Vec<u8>,
    /// The size that skipped keys would have had.
    passed_bytes: usize,
    budget_bytes: usize,
}

impl Piece {
    fn is_full(&self) -> bool {
        self.bytes.len().saturating_add(self.passed_bytes) >= self.budget_bytes
    }

    /// Skips a key that is newer than the snapshot.
    fn pass_over(&mut self, key: &[u8]) {
        self.passed_bytes += KEY_OVERHEAD_BYTES + key.len();
    }

    /// Adds versions from number `given` on until it is full, and returns the next number.
    fn versions(&mut self, versions: Versions<'_>, mut given: u64) -> u64 {
        for version in versions.skip(given) {
            if self.is_full() {
                break;
            }
            encode_version(version, &mut self.bytes);
            given += 1;
        }
        given
    }
}

impl KvStore {
    /// Returns a whole snapshot of the present state, for [`Self::restore`]. It takes time in proportion to the store;
    /// [`Self::begin_snapshot`] gives the same bytes in pieces.
    ///
    /// # Panics
    /// Between two slices of an entry.
    pub fn snapshot(&self) -> Bytes {
        const PIECE_BYTES: usize = 1 << 20;

        let mut cursor = self.begin_snapshot();
        let mut whole = Vec::new();
        while let Some(piece) = self.snapshot_chunk(&mut cursor, PIECE_BYTES) {
            whole.extend_from_slice(&piece);
        }

        whole.into()
    }

    /// Begins a snapshot of the present state, whatever is applied afterwards. Sessions, times and hashes are
    /// captured now, in time in proportion to the session table, which is bounded; the keys follow in pieces.
    ///
    /// # Panics
    /// Between two slices of an entry.
    pub fn begin_snapshot(&self) -> SnapshotCursor {
        assert!(!self.is_applying(), "a snapshot begins between two entries");
        SnapshotCursor::begin(
            self.store(),
            self.sessions(),
            self.auth(),
            self.timeline(),
            self.applied_index(),
            self.latest_stamp(),
        )
    }

    /// Returns the next piece of a snapshot, or `None` after the last. A piece ends once it has `budget_bytes` or more, so
    /// it exceeds them by less than one key or version; with a budget of 0, it is one of these. It may be empty: skipped
    /// keys that are newer than the snapshot count, too.
    ///
    /// Takes time in proportion to the budget, and to the logarithm of the store. The pieces are one stream, which depends neither on
    /// their borders nor on what was applied meanwhile.
    ///
    /// # Panics
    /// If the cursor belongs to another store whose keys are not here.
    pub fn snapshot_chunk(&self, cursor: &mut SnapshotCursor, budget_bytes: usize) -> Option<Bytes> {
        cursor.next_piece(self.store(), budget_bytes)
    }
}

impl SnapshotCursor {
    /// Fixes the view and captures what changes in place.
    pub(crate) fn begin(
        store: &Store,
        sessions: &Sessions,
        auth: &Auth,
        timeline: &Timeline,
        applied_index: u64,
        latest_stamp: Stamp,
    ) -> Self {
        let keys = store.history_count() as u64;
        let head = Head {
            notes: HeadNotes(store.extras()),
            auth: auth.clone(),
            applied_index,
            latest_stamp,
            revision: store.revision(),
            state_hash: store.hash(),
            limits: *sessions.limits(),
            sessions: sessions.len() as u64,
            keys,
            recent_hashes: store.recent_hashes().clone(),
            oldest: store.oldest(),
            first_change: store.first_change(),
            timeline: timeline.clone(),
            quota_bytes: store.quota_bytes(),
            granted: store.leases().granted(),
            leases: store.leases().len() as u64,
        };
        let mut captured = Vec::new();
        head.encode(&mut captured);
        for (client, session) in sessions.iter() {
            encode_session(client, session, auth, &mut captured);
            for (sequence, kept) in session.replies() {
                encode_reply(*sequence, kept, &mut captured);
            }
        }
        for (id, lease) in store.leases().iter() {
            encode_lease(id, lease, &mut captured);
        }
        let stage = Stage::Captured { rest: captured.into(), keys };
        let (revision, base) = (store.revision(), store.base());
        let preface = preface::Writing::begin(store);
        Self { _view: store.open_view(), revision, base, preface, annex: None, stage, checksum: Xxh3::new() }
    }

    /// Puts the rest of a larger state machine before the store. `blocks` returns its next block, of about so many bytes.
    #[must_use]
    pub fn with_annex(
        self,
        blocks: impl FnMut(usize) -> Option<Vec<u8>> + Send + Sync + UnwindSafe + RefUnwindSafe + 'static,
    ) -> Self {
        Self { annex: Some(Annex { blocks: Box::new(blocks), rest: Bytes::new() }), ..self }
    }

    /// See [`crate::KvStore::snapshot_chunk`].
    pub(crate) fn next_piece(&mut self, store: &Store, budget_bytes: usize) -> Option<Bytes> {
        let budget_bytes = budget_bytes.max(1);
        if let Some(piece) = self.preface.as_mut().and_then(|preface| preface.next_piece(store, budget_bytes)) {
            return Some(piece);
        }
        if let Some(piece) = self.annex.as_mut().and_then(|annex| annex.next_piece(budget_bytes)) {
            self.checksum.update(&piece);
            return Some(piece);
        }
        self.annex = None;
        match &mut self.stage {
            Stage::Captured { rest, keys } => {
                let piece = rest.split_to(budget_bytes.min(rest.len()));
                self.checksum.update(&piece);
                if rest.is_empty() {
                    self.stage = Stage::Keys { place: Position::Start, left: *keys };
                }
                Some(piece)
            }
            Stage::Keys { place, left } => {
                let bytes = Vec::with_capacity(budget_bytes.min(MAX_RESERVED_BYTES) + OVERSHOOT_BYTES);
                let mut piece = Piece { bytes, passed_bytes: 0, budget_bytes };
                place.walk(store, (self.base, self.revision), left, &mut piece);
                self.checksum.update(&piece.bytes);
                if *left == 0 {
                    piece.bytes.put_u128_le(self.checksum.digest128());
                    self.stage = Stage::Nothing;
                }
                Some(piece.bytes.into())
            }
            Stage::Nothing => None,
        }
    }
}

impl Position {
    /// The position, and how many versions of the key were returned, of how many.
    fn resume(&self) -> (Bound<&[u8]>, Option<(u64, u64)>) {
        match self {
            Self::Start => (Bound::Unbounded, None),
            Self::Behind(key) => (Bound::Excluded(key.bytes()), None),
            Self::Within { key, given, versions } => (Bound::Included(key.bytes()), Some((*given, *versions))),
        }
    }

    /// Continues until the piece is full or no key is left.
    fn walk(&mut self, store: &Store, (base, revision): (Revision, Revision), left: &mut u64, piece: &mut Piece) {
        let (start, mut begun) = self.resume();
        let mut histories = store.histories(start, base).enumerate();
        let mut reached = None;
        while *left > 0 && !piece.is_full() {
            let (walked, history) = histories.next().expect("no key leaves while a snapshot is in progress");
            let key = history.key();
            if walked % KEYS_AHEAD == 0 {
                store.prefetch_histories(key, base, KEYS_AHEAD, piece.budget_bytes / BYTES_A_VERSION_AHEAD);
            }
            let versions = history.versions(base, revision);
            let given = match begun.take() {
                Some((given, before)) => {
                    assert_eq!(versions.len(), before, "no version leaves while a snapshot is in progress");
                    piece.versions(versions, given)
                }
                None if versions.len() == 0 => {
                    piece.pass_over(key);
                    reached = Some((key, None));
                    continue;
                }
                None => {
                    KeyItem { key, versions: versions.len() }.encode(&mut piece.bytes);
                    piece.versions(versions, 0)
                }
            };
            let is_whole = given == versions.len();
            *left -= u64::from(is_whole);
            reached = Some((key, (!is_whole).then_some((given, versions.len()))));
        }
        match reached.map(|(key, open)| (Key::from(key), open)) {
            Some((key, None)) => *self = Self::Behind(key),
            Some((key, Some((given, versions)))) => *self = Self::Within { key, given, versions },
            None => {}
        }
    }
}
