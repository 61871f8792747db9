//! The forms of earlier releases.

pub(crate) mod former_names;
