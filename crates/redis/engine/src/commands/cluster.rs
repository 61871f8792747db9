//! The commands of Redis Cluster. Tools recognize a standalone server by the error that they all get.

use crate::command::{LOCAL, NO_KEYS, NO_SCRIPT, data};
use crate::error::Error;
use crate::server::Command;

pub(super) const COMMANDS: &[Command] = &[
    disabled("asking", 1),
    disabled("readonly", 1),
    disabled("readwrite", 1),
    disabled("cluster|addslots", -3),
    disabled("cluster|addslotsrange", -4),
    disabled("cluster|bumpepoch", 2),
    disabled("cluster|count-failure-reports", 3),
    disabled("cluster|countkeysinslot", 3),
    disabled("cluster|delslots", -3),
    disabled("cluster|delslotsrange", -4),
    disabled("cluster|failover", -2),
    disabled("cluster|flushslots", 2),
    disabled("cluster|forget", 3),
    disabled("cluster|getkeysinslot", 4),
    disabled("cluster|help", 2),
    disabled("cluster|info", 2),
    disabled("cluster|keyslot", 3),
    disabled("cluster|links", 2),
    disabled("cluster|meet", -4),
    disabled("cluster|myid", 2),
    disabled("cluster|myshardid", 2),
    disabled("cluster|nodes", 2),
    disabled("cluster|replicas", 3),
    disabled("cluster|replicate", 3),
    Command { flags: LOCAL | NO_SCRIPT, ..disabled("cluster|reset", -2) },
    disabled("cluster|saveconfig", 2),
    disabled("cluster|set-config-epoch", 3),
    disabled("cluster|setslot", -4),
    disabled("cluster|shards", 2),
    disabled("cluster|slaves", 3),
    disabled("cluster|slots", 2),
];

const fn disabled(name: &'static str, arity: i32) -> Command {
    data(name, arity, LOCAL, NO_KEYS, |_, _| Err(Error::fixed("ERR This instance has cluster support disabled")))
}
