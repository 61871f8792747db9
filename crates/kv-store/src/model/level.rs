//! Feature levels: nothing is proposed until every member can apply it.

/// The feature level that brings users.
pub const AUTH_LEVEL: u32 = 2;

/// The feature level that brings operations.
pub const OPS_LEVEL: u32 = 3;

/// The feature level from which a request is one revision, however many keys it deletes or compares. It also brings imports
/// and the roster.
pub const ANY_SIZE_LEVEL: u32 = 4;

/// The feature level from which snapshots keep the order in which each revision wrote its keys.
pub const EVENT_ORDER_LEVEL: u32 = 6;

/// The highest [feature level](crate::replicated#feature-levels) that this crate knows.
pub const FEATURE_LEVEL: u32 = 8;
