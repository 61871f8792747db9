//! Where Redis' own answer depends on how it has encoded a collection.
//!
//! raftd has one encoding for all sizes. So a seed may differ from the usual Redis, if a Redis with other encodings gives all of
//! raftd's answers. No reply is excused for that.

use anyhow::Result;

use crate::game::Tally;
use crate::side::Side;
use crate::theirs::Theirs;
use crate::twins::Twins;

/// Plays one seed.
pub(crate) type Play = fn(&mut Twins<'_>, u64, &mut Tally) -> Result<()>;

/// `SORT` fails on a subnormal score while it converts a listpack.
pub(crate) const SKIP_LISTS: [&str; 2] = ["--zset-max-listpack-entries", "0"];
/// In its last millisecond a field has a deadline in a hash table, and none in a listpack.
pub(crate) const PACKED_HASHES: [&str; 2] = ["--hash-max-listpack-value", "100000"];

/// Returns the setting with which Redis gives all of raftd's answers to a seed, if there is one.
pub(crate) fn find_agreeing(ours: &mut dyn Side, play: Play, seed: u64) -> Result<Option<[&'static str; 2]>> {
    for setting in [SKIP_LISTS, PACKED_HASHES] {
        let mut theirs = Theirs::start_with(&setting)?;
        let mut twins = Twins::new(ours, &mut theirs)?;

        if play(&mut twins, seed, &mut Tally::new()).is_ok() {
            return Ok(Some(setting));
        }
    }
    Ok(None)
}
