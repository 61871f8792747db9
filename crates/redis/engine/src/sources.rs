//! The sources of scripts. What `SCRIPT LOAD` brings is stored in the map, so `EVALSHA` works after a failover. What `EVAL`
//! brings is cached, and only the latest of those are stored, because some programs make a new script for each call.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use redis_script::Digest;

use crate::db::{Db, SCRIPTS};

const MAX_CACHED_BYTES: usize = 32 << 20;
/// Loading a script needs no right, so it must not be a way to fill the store.
const MAX_STORED_BYTES: usize = 32 << 20;
/// Redis evicts the scripts of `EVAL` at the same number.
const MAX_RECENT: usize = 500;
const MAX_RECENT_BYTES: usize = 4 << 20;
const BYTES_PER_SCRIPT: usize = 128;

#[derive(Debug, Default)]
pub(crate) struct Sources {
    cached: BTreeMap<Digest, Bytes>,
    /// The oldest first.
    order: VecDeque<Digest>,
    cached_bytes: usize,
    /// Includes those whose transaction was undone.
    stored_bytes: usize,
    /// Those of `EVAL` that are stored, the oldest first, with their sizes.
    recent: VecDeque<(Digest, usize)>,
    /// Those that the present request has brought.
    new: Vec<Digest>,
}

fn key(digest: Digest) -> Vec<u8> {
    [&[SCRIPTS][..], &digest.0].concat()
}

fn recent_key(digest: Digest) -> Vec<u8> {
    [&[SCRIPTS][..], &digest.0, &[0]].concat()
}

fn digest_in_recent_key(key: &[u8]) -> Option<Digest> {
    let [_, digest @ .., _] = key else { return None };
    digest.try_into().ok().map(Digest)
}

impl Sources {
    pub(crate) fn new(db: &Db) -> Self {
        let mut sources = Self::default();
        for (key, source) in db.tree().pairs(db.ranks_of(SCRIPTS)) {
            if let Some(digest) = digest_in_recent_key(key) {
                sources.cache(digest, source);
                sources.recent.push_back((digest, source.len()));
            } else {
                sources.stored_bytes += source.len() + BYTES_PER_SCRIPT;
            }
        }

        sources.new.clear();
        sources
    }

    pub(crate) fn get<'a>(&'a self, db: &'a Db, digest: Digest) -> Option<&'a [u8]> {
        self.cached.get(&digest).map(|source| &**source).or_else(|| db.tree().get(&key(digest)))
    }

    pub(crate) fn len(&self, db: &Db) -> usize {
        let only_cached = self.order.iter().filter(|digest| db.tree().get(&key(**digest)).is_none());
        db.ranks_of(SCRIPTS).len().saturating_sub(self.recent.len()) + only_cached.count()
    }

    pub(crate) fn cache(&mut self, digest: Digest, source: &[u8]) {
        self.new.push(digest);
        if self.cached.contains_key(&digest) {
            return;
        }
        self.cached_bytes += source.len() + BYTES_PER_SCRIPT;
        while self.cached_bytes > MAX_CACHED_BYTES
            && let Some(oldest) = self.order.pop_front().and_then(|oldest| self.cached.remove(&oldest))
        {
            self.cached_bytes -= oldest.len() + BYTES_PER_SCRIPT;
        }
        self.cached.insert(digest, Bytes::copy_from_slice(source));
        self.order.push_back(digest);
    }

    pub(crate) fn take_new(&mut self) -> Option<Digest> {
        self.new.pop()
    }

    /// Stores a cached script, in place of the oldest such ones. Returns whether that has changed anything.
    pub(crate) fn store_for_a_while(&mut self, db: &mut Db, digest: Digest) -> bool {
        let is_stored = [recent_key, key].iter().any(|key_of| db.tree().get(&key_of(digest)).is_some());
        let source = self.cached.get(&digest).filter(|source| !is_stored && source.len() <= MAX_RECENT_BYTES);
        let Some(source) = source else { return false };

        db.draft.put(&recent_key(digest), source);
        self.recent.push_back((digest, source.len()));

        let mut total_bytes: usize = self.recent.iter().map(|(_, size_bytes)| size_bytes).sum();
        while (self.recent.len() > MAX_RECENT || total_bytes > MAX_RECENT_BYTES)
            && let Some((oldest, size_bytes)) = self.recent.pop_front()
        {
            db.draft.delete(&recent_key(oldest));
            total_bytes -= size_bytes;
        }
        true
    }

    /// Stores a script if there is room, and otherwise caches it.
    pub(crate) fn store(&mut self, db: &mut Db, digest: Digest, source: &[u8]) {
        if db.tree().get(&key(digest)).is_some() {
            return;
        }
        let stored_bytes = self.stored_bytes + source.len() + BYTES_PER_SCRIPT;
        if stored_bytes > MAX_STORED_BYTES {
            return self.cache(digest, source);
        }
        self.stored_bytes = stored_bytes;
        db.draft.put(&key(digest), source);
    }

    pub(crate) fn clear(&mut self, db: &mut Db) {
        *self = Self::default();
        db.draft.delete_ranks(db.ranks_of(SCRIPTS));
    }
}
