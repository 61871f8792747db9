//! The types whose elements need a layout of their own. A hash or a set is a [`Collection`](crate::db::Collection) as it is.

pub(crate) mod hyperloglog;
pub(crate) mod list;
pub(crate) mod sorted_set;
pub(crate) mod stream;
