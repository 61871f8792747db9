//! `xtask node`: the launcher of `raftd_local`, for scripts. The server replaces this process, so a script signals it directly.

use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, ExitCode};

use anyhow::{Context, Result};
use raftd_local::{Peers, Server, System};

#[derive(clap::Args)]
pub(crate) struct Arguments {
    system: System,
    /// The server's program
    program: PathBuf,
    /// The number of this node; its data is in the folder `nID`
    id: u64,
    /// The addresses of nodes 1, 2 and so on, as HOST:PORT, or as HOST:PORT/HOST:PORT with a second one for peers
    nodes: Vec<String>,
    /// Further flags of the server
    #[arg(last = true)]
    flags: Vec<String>,
}

pub(crate) fn run(Arguments { system, program, id, nodes, flags }: Arguments) -> Result<ExitCode> {
    let mut addresses = (1..).zip(nodes.iter().map(|node| node.split_once('/').unwrap_or((node, node))));
    let peers: Peers = addresses.clone().map(|(id, (_, peer))| (id, peer.to_owned())).collect();
    let (_, (client, _)) = addresses.find(|(other, _)| *other == id).context("the ID is not that of a listed node")?;
    let mut command = Command::new(&program);
    system.identify(&mut command, id, &Server::new(system, ".".as_ref(), id).data);
    let error = command.args(system.flags(id, client, &peers)).args(flags).exec();
    Err(error).with_context(|| format!("cannot run {}", program.display()))
}
