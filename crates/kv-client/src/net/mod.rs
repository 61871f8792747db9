//! How requests travel.

pub(crate) mod connection;
pub(crate) mod credentials;
pub(crate) mod feed;
mod in_flight;
pub(crate) mod options;
pub(crate) mod pool;
