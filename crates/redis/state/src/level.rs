//! The feature levels that concern the data of Redis clients. Entries are applied alike at every level.

/// The feature level from which a log may contain these entries.
pub const FEATURE_LEVEL: u32 = 5;

/// The feature level that a writer needs, because it leaves deletions of any size, strings in chunks, deadlines of hash fields and
/// [notes](crate::notes). Redis clients wait for it.
pub const WRITER_LEVEL: u32 = 7;

/// The key of the pair that marks a map with the second version of the layouts.
///
/// The feature level cannot serve as that mark, because a backup is restored into a new cluster, which has a level of its own.
pub(crate) const SECOND_LAYOUTS_KEY: &[u8] = &[0];
