//! The table: a dozen neighbouring keys that clients change and read many at a time.
//!
//! Its transactions write keys in any order, write a key twice, delete ranges and read in between. No other request writes these
//! keys, so [`crate::checkers::table_model`] can follow them without the store's code.

use bytes::Bytes;
use kv_store::Keys;
use kv_store::ops::{Get, Op};

use crate::random::Random;

/// Every key of the table begins with this, and no other key does.
pub(crate) const PREFIX: &str = "t";
/// The keys, in order: several times as many as a small slice takes.
pub(crate) const KEYS: [&str; 12] = ["ta", "tb", "tc", "td", "te", "tf", "tg", "th", "ti", "tj", "tk", "tl"];

/// Whether `op` is about the table. If so, it is about nothing else.
pub(crate) fn is_about(op: &Op) -> bool {
    op.parts().any(|part| match part {
        Op::Get(Get { keys, .. }) | Op::GetAt(Get { keys, .. }, _) | Op::Delete(keys) => has(keys.start()),
        Op::Put(put) => has(&put.key),
        _ => false,
    })
}

/// Whether `key` is in the table.
pub(crate) fn has(key: &[u8]) -> bool {
    key.starts_with(PREFIX.as_bytes())
}

/// Whether `key` is one of `keys`. It does not use [`Keys::contains`], as the servers do.
pub(crate) fn is_among(key: &Bytes, keys: &Keys) -> bool {
    match keys {
        Keys::Key(only) => key == only,
        Keys::Prefix(prefix) => key.starts_with(prefix),
        Keys::Range { from, to } => key >= from && to.as_ref().is_none_or(|to| key < to),
        other => unreachable!("no client sends {other:?}"),
    }
}

/// Cuts `keys` into two neighbouring parts at a key of the table, or leaves them whole if that is outside them.
pub(crate) fn cut(keys: Keys, random: &mut Random) -> Vec<Keys> {
    let at = Bytes::from(random.pick(&KEYS));
    if at == keys.start() || !is_among(&at, &keys) {
        return vec![keys];
    }
    vec![Keys::Range { from: keys.start().clone(), to: Some(at.clone()) }, keys.resumed_at(at)]
}
