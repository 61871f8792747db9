//! The sources of scripts. What `SCRIPT LOAD` brings is stored in the map, so `EVALSHA` works after a failover. What `EVAL`
//! brings is only cached, because some programs make a new script for each call.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use redis_script::Digest;

use crate::db::{Db, SCRIPTS};

const MAX_CACHED_BYTES: usize = 32 << 20;
/// Loading a script needs no right, so it must not be a way to fill the store.
const MAX_STORED_BYTES: usize = 32 << 20;
const BYTES_PER_SCRIPT: usize = 128;

#[derive(Debug, Default)]
pub(crate) struct Sources {
    cached: BTreeMap<Digest, Bytes>,
    /// The oldest first.
    order: VecDeque<Digest>,
    cached_bytes: usize,
    /// Includes those whose transaction was undone.
    stored_bytes: usize,
}

fn key(digest: Digest) -> Vec<u8> {
    [&[SCRIPTS][..], &digest.0].concat()
}

impl Sources {
    pub(crate) fn new(db: &Db) -> Self {
        let stored_bytes =
            db.tree().pairs(db.ranks_of(SCRIPTS)).map(|(_, source)| source.len() + BYTES_PER_SCRIPT).sum();
        Self { stored_bytes, ..Self::default() }
    }

    pub(crate) fn get<'a>(&'a self, db: &'a Db, digest: Digest) -> Option<&'a [u8]> {
        self.cached.get(&digest).map(|source| &**source).or_else(|| db.tree().get(&key(digest)))
    }

    pub(crate) fn len(&self, db: &Db) -> usize {
        let only_cached = self.order.iter().filter(|digest| db.tree().get(&key(**digest)).is_none());
        db.ranks_of(SCRIPTS).len() + only_cached.count()
    }

    pub(crate) fn cache(&mut self, digest: Digest, source: &[u8]) {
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
