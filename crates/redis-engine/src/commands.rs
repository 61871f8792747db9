//! The commands, one file for each family. To add one, write its row and its function there.

mod client;
mod config;
mod connection;
mod expiry;
mod info;
mod introspection;
mod keys;
mod lists;
mod pubsub;
mod scan;
mod scripts;
mod sentinel;
mod strings;
mod transactions;

use std::sync::LazyLock;

use crate::command::Table;
use crate::server::{Command, Server};

const FAMILIES: &[&[Command]] = &[
    client::COMMANDS,
    config::COMMANDS,
    connection::COMMANDS,
    expiry::COMMANDS,
    info::COMMANDS,
    introspection::COMMANDS,
    keys::COMMANDS,
    lists::COMMANDS,
    pubsub::COMMANDS,
    scan::COMMANDS,
    scripts::COMMANDS,
    sentinel::COMMANDS,
    strings::COMMANDS,
    transactions::COMMANDS,
];

pub(crate) fn table() -> &'static Table<Server> {
    static TABLE: LazyLock<Table<Server>> = LazyLock::new(|| Table::new(FAMILIES.iter().copied().flatten()));
    &TABLE
}
