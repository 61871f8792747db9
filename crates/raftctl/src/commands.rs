//! The commands.

pub(crate) mod backup;
pub mod bench;
pub mod completions;
pub mod help;
pub(crate) mod import;
pub(crate) mod record;
pub(crate) mod top;
pub(crate) mod txn {
    pub mod syntax;
}
pub(crate) mod user;
