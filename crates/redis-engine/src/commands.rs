//! The commands, one file for each family. To add one, write its row and its function there.

mod algebra;
mod bits;
mod client;
mod config;
mod connection;
mod diagnostics;
mod expiry;
mod hashes;
mod info;
mod introspection;
mod keys;
mod lcs;
mod lists;
mod pubsub;
mod random;
mod scan;
mod scripts;
mod sentinel;
mod sets;
mod sort;
mod sorted_sets;
mod sorted_sets_pops;
mod sorted_sets_ranges;
mod streams;
mod streams_groups;
mod streams_info;
mod streams_pending;
mod streams_read;
mod strings;
mod transactions;

use std::sync::LazyLock;

use crate::command::Table;
use crate::server::{Command, Server};

const FAMILIES: &[&[Command]] = &[
    algebra::COMMANDS,
    bits::COMMANDS,
    client::COMMANDS,
    config::COMMANDS,
    connection::COMMANDS,
    diagnostics::COMMANDS,
    expiry::COMMANDS,
    hashes::COMMANDS,
    info::COMMANDS,
    introspection::COMMANDS,
    keys::COMMANDS,
    lcs::COMMANDS,
    lists::COMMANDS,
    pubsub::COMMANDS,
    random::COMMANDS,
    scan::COMMANDS,
    scripts::COMMANDS,
    sentinel::COMMANDS,
    sets::COMMANDS,
    sorted_sets::COMMANDS,
    sorted_sets_pops::COMMANDS,
    sorted_sets_ranges::COMMANDS,
    sort::COMMANDS,
    streams::COMMANDS,
    streams_groups::COMMANDS,
    streams_info::COMMANDS,
    streams_pending::COMMANDS,
    streams_read::COMMANDS,
    strings::COMMANDS,
    transactions::COMMANDS,
];

pub(crate) fn table() -> &'static Table<Server> {
    static TABLE: LazyLock<Table<Server>> = LazyLock::new(|| Table::new(FAMILIES.iter().copied().flatten()));
    &TABLE
}
