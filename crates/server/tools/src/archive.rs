//! `raftd archive`: copies the log and periodic backups (*bases*) of a cluster, and rebuilds the state of any moment from them
//! (ADR 0058). It is an ordinary client, so the cluster never waits for it.
//!
//! | file | content |
//! |---|---|
//! | `flags`, `time` | the command lines, and times as people write them |
//! | `storage` | named objects in a directory or in S3 |
//! | `envelope` | an object's compression, and its checksum or encryption |
//! | `name`, `objects` | the names and the contents of one cluster's objects |
//! | `catalog` | which periods those cover |
//! | `clocks`, `locate` | which readings of the archiver's clock to believe, and the index of a time |
//! | `forks` | whether a clone of the cluster has written objects too |
//! | `prune` | deletes what is too old, by cluster time |
//! | `run` | the archiver |
//! | `replay` | the state at an index, from a base and the entries after it |
//! | `removal` | what one entry has removed |
//! | `list`, `log`, `verify`, `extract` | the commands that read an archive |

mod catalog;
mod clocks;
mod envelope;
mod extract;
mod flags;
mod forks;
mod list;
mod locate;
mod log;
mod name;
mod objects;
mod prune;
mod removal;
mod replay;
mod run;
mod storage;
#[cfg(test)]
mod tests;
mod time;
mod verify;

pub use self::flags::ArchiveFlags;
use self::flags::Command;
use self::objects::Archive;
pub use self::objects::read_any_object;
use crate::error::ToolError;

/// Runs `raftd archive`.
pub fn run(ArchiveFlags { location, command }: &ArchiveFlags) -> Result<(), ToolError> {
    // All steps block. The runtime only drives their sockets, and lends threads for reading ahead.
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
    let runtime = runtime.map_err(|error| ToolError::failed_at("cannot start a thread", error))?;
    let archive = Archive::open(location, runtime.handle())?;
    let result = match command {
        Command::Run(flags) => run::run(&archive, flags),
        Command::List => list::run(&archive),
        Command::Log(flags) => log::run(&archive.choose(flags.cluster.id)?, flags),
        Command::Verify(flags) => verify::run(&archive.choose(flags.cluster.id)?, flags),
        Command::Prune(flags) => prune::run(&archive.choose(flags.cluster.id)?, flags),
        Command::Extract(flags) => extract::run(&archive.choose(flags.cluster.id)?, flags),
    };
    // Threads may still wait for a storage that does not respond. They end with the process, and need the runtime until then.
    std::mem::forget(runtime);
    result
}
