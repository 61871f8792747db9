//! Watches.

pub(crate) mod cursor;
pub(crate) mod keys_watch;
pub(crate) mod resume;
pub(crate) mod stream;
