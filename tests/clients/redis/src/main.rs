//! redis-engine beside a real Redis 7.4: the same random requests to both, and the same replies, messages and data.
//!
//! | file | what |
//! |---|---|
//! | `game` | one seed: requests, pauses and reconnections, and at the end all data; start here |
//! | `commands.txt`, `grammar`, `values` | the forms of requests, and their arguments |
//! | `lua_programs` | generated scripts, with their grammar and their prelude |
//! | `sizes`, `sizes.txt`, `long_strings` | large collections and strings |
//! | `diagnostics` | `MONITOR` and `SLOWLOG` |
//! | `twins`, `promises` | how replies are compared, and where Redis leaves them open |
//! | `encodings` | where two configurations of Redis disagree |
//! | `side`, `ours`, `theirs`, `clock.c` | the two servers, with one clock |
//! | `frame` | the bytes on the wire |

#[cfg(test)]
mod diagnostics;
mod encodings;
mod frame;
mod game;
mod grammar;
mod long_strings;
mod lua_programs;
mod ours;
mod promises;
#[cfg(test)]
#[path = "../../../harness/share.rs"]
mod share;
mod side;
mod sizes;
#[cfg(test)]
mod tests;
mod theirs;
mod twins;
mod values;

use std::process::ExitCode;

use anyhow::Result;
use clap::Parser;

use crate::game::Tally;
use crate::ours::Ours;
use crate::theirs::Theirs;
use crate::twins::Twins;

/// Sends random requests to redis-engine and to the redis-server on the path, and compares all that they send.
#[derive(Debug, Parser)]
#[command(name = "beside-redis")]
struct Arguments {
    /// How many seeds
    #[arg(long, default_value_t = 1_000)]
    seeds: u64,
    /// The first of them
    #[arg(long, default_value_t = 0)]
    from: u64,
    /// Plays this one alone, and shows its requests and replies
    #[arg(long, conflicts_with_all = ["seeds", "from"])]
    seed: Option<u64>,
    /// Sends generated Lua programs instead of commands
    #[arg(long)]
    lua: bool,
    /// Compares collections of so many elements instead, and strings of ten times as many bytes
    #[arg(long, conflicts_with_all = ["seeds", "from", "seed", "lua"], value_parser = clap::value_parser!(u32).range(1_000..=1_000_000))]
    elements: Option<u32>,
}

/// Compares large values in both versions of the protocol.
fn compare_sizes(theirs: &mut Theirs, elements: usize) -> Result<()> {
    let mut ours = Ours::default();
    for protocol in [2, 3] {
        sizes::play(&mut Twins::new(&mut ours, theirs)?, elements, protocol)?;
        long_strings::play(&mut Twins::new(&mut ours, theirs)?, 10 * elements, protocol)?;
    }
    Ok(())
}

fn main() -> Result<ExitCode> {
    let Arguments { seeds, from, seed: only, lua, elements } = Arguments::parse();
    if let Some(elements) = elements {
        compare_sizes(&mut Theirs::start()?, elements as usize)?;
        println!("{elements} elements: no reply differs");
        return Ok(ExitCode::SUCCESS);
    }

    let play: encodings::Play = if lua { lua_programs::play } else { game::play };
    let seeds = only.map_or(from..from + seeds, |seed| seed..seed + 1);
    let (mut ours, mut theirs, mut tally, mut failures) = (Ours::default(), Theirs::start()?, Tally::new(), 0);
    for seed in seeds.clone() {
        let mut twins = Twins::new(&mut ours, &mut theirs)?;
        let outcome = play(&mut twins, seed, &mut tally);
        if only.is_some() {
            println!("{}", twins.transcript.join("\n"));
        }

        let Err(difference) = outcome else { continue };
        println!("seed {seed}: {difference:#}");
        match encodings::find_agreeing(&mut ours, play, seed)? {
            Some(setting) => println!("  with {}, Redis gives all of raftd's answers", setting.join(" ")),
            None => failures += 1,
        }
    }

    let succeeded: u64 = tally.iter().filter(|(name, _)| !name.contains('|')).map(|(_, count)| count).sum();
    println!("{} seeds, {succeeded} requests without an error: {failures} seeds differ", seeds.count());
    Ok(if failures == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
