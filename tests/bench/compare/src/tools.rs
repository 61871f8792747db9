//! The programs of others that a run needs. They are looked for before anything is built or measured.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use raftd_local::cargo::workspace_root;

use crate::part::Part;
use crate::system::System;

/// The versions that `tests/clients/redis/bullmq.sh` tests.
const BULLMQ: [&str; 2] = ["bullmq@6.9.0", "ioredis@6.2.0"];

/// A program on the `PATH`.
pub(crate) struct Tool {
    program: &'static str,
    /// An option that its `--help` must name, because earlier versions lack it.
    option: Option<&'static str>,
    /// Where to get it.
    source: &'static str,
}

const ETCD: Tool = Tool { program: "etcd", option: None, source: "on Debian: apt install etcd-server" };
const ETCDCTL: Tool = Tool { program: "etcdctl", option: None, source: "on Debian: apt install etcd-client" };
const IP: Tool = Tool { program: "ip", option: None, source: "on Debian: apt install iproute2" };
const MKFS: Tool = Tool { program: "mkfs.ext4", option: None, source: "on Debian: apt install e2fsprogs" };
const VALKEY: Tool = Tool { program: "valkey-server", option: None, source: "conda-forge has valkey-server" };
const REDIS: Tool = Tool { program: "redis-server", option: None, source: "conda-forge has redis-server" };
const CLI: Tool = Tool { program: "valkey-cli", ..VALKEY };
const BENCHMARK: Tool =
    Tool { program: "valkey-benchmark", option: Some("--duration"), source: "one with --duration, as in Valkey 9.1" };
const NODE: Tool = Tool { program: "node", option: None, source: "on Debian: apt install nodejs" };
const NPM: Tool = Tool { program: "npm", option: None, source: "on Debian: apt install npm" };
const PYTHON: Tool = Tool { program: "python3", option: None, source: "on Debian: apt install python3" };

impl Tool {
    fn is_installed(&self) -> bool {
        let Ok(help) = Command::new(self.program).arg("--help").output() else { return false };
        self.option.is_none_or(|option| String::from_utf8_lossy(&help.stdout).contains(option))
    }
}

/// The clients that a part needs beside our load generator.
pub(crate) const fn of_part(part: Part) -> &'static [Tool] {
    match part {
        Part::Redis => &[BENCHMARK, CLI, NODE, NPM],
        Part::RedisReplicated | Part::RedisMemory => &[BENCHMARK],
        Part::Lua => &[PYTHON],
        Part::RoundTrips => &[ETCDCTL, IP],
        Part::Overload => &[IP, MKFS],
        Part::OverloadProtocols => &[IP],
        Part::Put | Part::LargeValues | Part::Get | Part::Local | Part::Mix | Part::EtcdApi => &[],
        Part::Failover | Part::FailoverEqual | Part::Million | Part::Memory | Part::Features | Part::Reconnect => &[],
        Part::Nodes | Part::Connections | Part::Keys | Part::Values | Part::Followers => &[],
    }
}

/// The programs that are needed and not installed, each with where to get it.
pub(crate) fn missing(systems: &[System], parts: &[Part]) -> Vec<String> {
    let servers = systems.iter().filter_map(|system| match system {
        System::Raftd => None,
        System::Etcd => Some(&ETCD),
        System::Valkey => Some(&VALKEY),
        System::Redis => Some(&REDIS),
    });
    let clients = parts.iter().flat_map(|part| of_part(*part));
    let absent = servers.chain(clients).filter(|tool| !tool.is_installed());
    let distinct: BTreeSet<String> = absent.map(|tool| format!("{} ({})", tool.program, tool.source)).collect();
    distinct.into_iter().collect()
}

/// Installs BullMQ in `folder`, and copies `bullmq.mjs` there, so that its imports find it.
pub(crate) fn install_bullmq(folder: &Path) -> Result<()> {
    std::fs::create_dir_all(folder)?;
    let mut npm = Command::new("npm");
    npm.args(["install", "--prefer-offline", "--no-audit", "--no-fund", "--ignore-scripts"]);
    output_of(npm.arg("--prefix").arg(folder).args(BULLMQ))?;
    std::fs::copy(redis_program("bullmq.mjs"), folder.join("bullmq.mjs"))?;
    Ok(())
}

/// One of our programs for Redis clients.
pub(crate) fn redis_program(name: &str) -> PathBuf {
    workspace_root().join("tests/clients/redis/programs").join(name)
}

/// Runs a program, which must succeed, and returns what it has printed.
pub(crate) fn output_of(command: &mut Command) -> Result<String> {
    let output = command.output().with_context(|| format!("cannot run {command:?}"))?;
    let text = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{command:?} has failed ({}): {text}{errors}", output.status);
    Ok(text.into_owned())
}
