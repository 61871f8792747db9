//! The commands, one file for each family. To add one, write its row and its function there.

mod algebra;
mod bits;
mod client;
mod cluster;
mod config;
mod connection;
mod diagnostics;
mod expiry;
mod hashes;
mod hashes_expiry;
mod hyperloglog;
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
mod tracking;
mod transactions;

use std::sync::LazyLock;

use crate::command::Table;
use crate::environment::Mode;
use crate::server::{Command, Server};

/// Those of a standalone server.
const FAMILIES: &[&[Command]] = &[
    algebra::COMMANDS,
    bits::COMMANDS,
    client::COMMANDS,
    cluster::COMMANDS,
    config::COMMANDS,
    connection::COMMANDS,
    diagnostics::COMMANDS,
    expiry::COMMANDS,
    hashes::COMMANDS,
    hashes_expiry::COMMANDS,
    hyperloglog::COMMANDS,
    info::COMMANDS,
    introspection::COMMANDS,
    keys::COMMANDS,
    lcs::COMMANDS,
    lists::COMMANDS,
    pubsub::COMMANDS,
    random::COMMANDS,
    scan::COMMANDS,
    scripts::COMMANDS,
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
    tracking::COMMANDS,
    transactions::COMMANDS,
];

fn standalone() -> impl Iterator<Item = &'static Command> {
    FAMILIES.iter().copied().flatten()
}

pub(crate) fn table(mode: Mode) -> &'static Table<Server> {
    static COMBINED: LazyLock<Table<Server>> = LazyLock::new(|| Table::new(standalone().chain(sentinel::COMMANDS)));
    static STANDALONE: LazyLock<Table<Server>> = LazyLock::new(|| Table::new(standalone()));
    static SENTINEL: LazyLock<Table<Server>> = LazyLock::new(|| {
        let companions = standalone().filter(|row| sentinel::COMPANIONS.contains(&row.name));
        Table::new(companions.chain(sentinel::COMMANDS).chain(sentinel::OF_SENTINEL_ALONE))
    });
    match mode {
        Mode::Combined => &COMBINED,
        Mode::Standalone => &STANDALONE,
        Mode::Sentinel => &SENTINEL,
    }
}
