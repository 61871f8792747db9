//! TLS, users, the audit log, and input that cannot be trusted.

mod audit;
mod certificates;
mod ended_access;
mod foreign_connections;
mod library;
mod other_hosts;
mod terminal_escapes;
pub(crate) mod tls;
pub(crate) mod users;
