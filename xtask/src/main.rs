//! `cargo xtask`: local clusters and the CI gate. It forwards to the simulator, the benchmark and other programs in `tests`.
//!
//! It runs `raftd` and `raftctl` as programs and links neither, so that it compiles quickly and shows what any operator would see.

mod ci;
mod cluster;
mod costs;
mod fuzz;
mod mutants;
mod node;
mod package;
mod platform;
mod playground;
mod program;
mod sim;
mod upgrade;

use std::process::ExitCode;

use clap::{Parser, Subcommand};

#[derive(Parser)]
#[command(
    name = "cargo xtask",
    bin_name = "cargo xtask",
    about = "Local clusters, benchmarks and the CI gate of raftd"
)]
struct Arguments {
    #[command(subcommand)]
    task: Task,
}

#[derive(Subcommand)]
enum Task {
    /// Start and control a cluster of real servers on this machine [default subcommand: up]
    Cluster(cluster::Arguments),
    /// Run a tier of the gate: quick, full or long
    Ci(ci::Arguments),
    /// Count the instructions of the servers' main paths, and compare them with tests/bench/costs/counts.txt; needs valgrind
    Costs(costs::Arguments),
    /// Simulate whole clusters under faults; `--mutants` checks that it finds known bugs
    Sim(sim::Arguments),
    /// Check every order of events in three servers, within bounds
    Model(sim::Forwarded),
    /// Compare raft-core with the crate raft on random scripts
    Differential(sim::Forwarded),
    /// Test real servers on failing disks: power failures, flipped bits, fdatasync errors
    Disks(sim::Forwarded),
    /// Upgrade a cluster of each earlier release node by node, under load
    Upgrade(upgrade::Arguments),
    /// Fuzz everything that reads untrusted bytes; needs cargo-fuzz
    Fuzz(fuzz::Arguments),
    /// Measure raftd, and etcd for comparison, under the same load
    Bench(sim::Forwarded),
    /// Build a .deb, a .tar.gz and the crates for a registry, in target/package; publishes nothing
    Package(package::Arguments),
    /// Build docs/playground.html: the live view with a cluster in WebAssembly
    Playground(playground::Arguments),
    /// Internal: runs one server for the scripts in `tests`
    #[command(hide = true)]
    Node(node::Arguments),
    /// Internal: runs the supervisor of a cluster
    #[command(name = cluster::SUPERVISE, hide = true)]
    Supervise(cluster::SuperviseArguments),
    /// Internal: executes a line that was typed at the prompt of a cluster
    #[command(name = cluster::PROMPT, hide = true)]
    Prompt(cluster::PromptArguments),
}

fn main() -> ExitCode {
    let outcome = match Arguments::parse().task {
        Task::Cluster(arguments) => cluster::run(&arguments),
        Task::Ci(arguments) => ci::run(&arguments),
        Task::Costs(arguments) => costs::run(&arguments),
        Task::Sim(arguments) => sim::run(&arguments),
        Task::Model(arguments) => sim::run_model(&arguments),
        Task::Differential(arguments) => sim::run_differential(&arguments),
        Task::Disks(arguments) => sim::run_disks(&arguments),
        Task::Upgrade(arguments) => upgrade::run(&arguments),
        Task::Fuzz(arguments) => fuzz::run(&arguments),
        Task::Bench(arguments) => sim::run_bench(&arguments),
        Task::Package(arguments) => package::run(&arguments),
        Task::Playground(arguments) => playground::run(&arguments),
        Task::Node(arguments) => node::run(arguments),
        Task::Supervise(arguments) => cluster::supervise(&arguments),
        Task::Prompt(arguments) => cluster::run_line(&arguments),
    };
    match outcome {
        Ok(code) => code,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::{Arg, Command, CommandFactory};

    use super::*;

    /// The errors for a word that is no number, of all arguments that a user can see.
    fn errors(command: &Command) -> Vec<String> {
        let error = |argument: &Arg| {
            let alone = Arg::new("value").value_parser(argument.get_value_parser().clone());
            let error = Command::new("test").arg(alone).try_get_matches_from(["test", "x"]).err()?;
            Some(format!("{} {}: {error}", command.get_name(), argument.get_id()))
        };
        let visible = command.get_subcommands().filter(|subcommand| !subcommand.is_hide_set());
        command.get_arguments().filter_map(error).chain(visible.flat_map(errors)).collect()
    }

    #[test]
    fn an_invalid_number_is_told_what_is_expected() {
        let mut errors = errors(&Arguments::command());
        assert!(errors.iter().any(|error| error.starts_with("resume id: ") && error.contains("such as 1 or n1")));

        errors.retain(|error| error.contains("invalid digit") || error.contains("invalid float"));
        assert_eq!(errors, [""; 0]);
    }
}
