//! Generated Lua programs: each must compute the same values and errors on both servers.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};

use crate::frame::{Word, encode};
use crate::game::Tally;
use crate::side::Event;
use crate::twins::Twins;
use crate::values::Random;

const GRAMMAR: &str = include_str!("lua_programs.txt");
const PRELUDE: &str = include_str!("lua_prelude.lua");

/// The programs of one seed share an interpreter, so one that disturbs the next is noticed.
const PROGRAMS_PER_SEED: usize = 20;

/// From this depth on, a rule uses only its first line. That gives programs of a few kilobytes.
const MAX_DEPTH: usize = 7;

struct Generator {
    /// For each name, the forms on each of its lines.
    rules: BTreeMap<&'static str, Vec<Vec<&'static str>>>,
    random: Random,
}

impl Generator {
    fn new(seed: u64) -> Self {
        let mut rules: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let mut name = "";
        for line in GRAMMAR.lines().filter(|line| !line.is_empty() && !line.starts_with("--")) {
            match line.strip_prefix("    ") {
                Some(forms) => rules.entry(name).or_default().push(forms.split(" ¦ ").collect()),
                None => name = line,
            }
        }
        Self { rules, random: Random::new(seed) }
    }

    fn expand(&mut self, name: &str, depth: usize, program: &mut String) {
        if name == "many_constants" {
            let count = 230 + self.random.below(40);
            program.extend((0..count).map(|number| format!("{number}.25,")));
            return;
        }
        if name == "statement" || name == "part" {
            // Errors name their line, which is compared too.
            program.push('\n');
        }
        let lines = self.rules.get(name).unwrap_or_else(|| panic!("the grammar has no rule {name}"));
        let usable_lines = if depth < MAX_DEPTH { lines.len() } else { 1 };
        let forms: Vec<&str> = lines.iter().take(usable_lines).flatten().copied().collect();
        let mut rest = *self.random.pick(&forms);
        while let Some((before, after)) = rest.split_once('<') {
            program.push_str(before);
            let is_operator = !after.starts_with(char::is_alphabetic);
            match after.split_once('>').filter(|_| !is_operator) {
                Some((name, after_name)) => {
                    self.expand(name, depth + 1, program);
                    rest = after_name;
                }
                None => {
                    program.push('<');
                    rest = after;
                }
            }
        }
        program.push_str(rest);
    }
}

/// Compares the programs of one seed, and counts those that end without an error.
pub(crate) fn play(twins: &mut Twins<'_>, seed: u64, tally: &mut Tally) -> Result<()> {
    let mut generator = Generator::new(seed);
    for _ in 0..PROGRAMS_PER_SEED {
        let mut program = String::new();
        generator.expand("program", 0, &mut program);
        let request = ["EVAL", &format!("{PRELUDE}{program}"), "0"].map(Word::from);
        let [_, theirs] = twins.compare(program.clone(), &Event::Send(0, encode(&request)), |_, _| {})?;
        for reply in theirs.iter().flatten() {
            let is_invalid = reply.line.starts_with(b"ERR Error compiling");
            ensure!(!is_invalid, "the grammar is wrong: {}\n{program}", reply.line.escape_ascii());
            *tally.entry("eval".to_owned()).or_default() += u64::from(reply.kind != b'-');
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ours::Ours;
    use crate::side::Side;
    use crate::tests::redis;

    const SEEDS: u64 = 50;

    #[test]
    fn generated_programs_compute_what_they_do_in_redis() {
        let Some(mut theirs) = redis() else { return };
        let mut ours = Ours::default();
        let mut tally = Tally::new();
        for seed in 0..SEEDS {
            if let Err(error) = play(&mut Twins::new(&mut ours, &mut theirs).unwrap(), seed, &mut tally) {
                panic!("{error:#}\nreplay: cargo run --profile test -p raftd-redis-tests -- --lua --seed {seed}");
            }
        }
        let programs = SEEDS * PROGRAMS_PER_SEED as u64;
        assert!(tally["eval"] > programs * 3 / 4, "too few programs reach their end: {tally:?}");
    }

    /// A server that takes one piece of Lua for another of the same length.
    struct Miscompiling {
        ours: Ours,
        right: &'static str,
        wrong: &'static str,
    }

    impl Side for Miscompiling {
        fn reset(&mut self) -> Result<()> {
            self.ours.reset()
        }

        fn handle(&mut self, event: &Event) -> Result<Vec<Vec<u8>>> {
            let Event::Send(connection, request) = event else { return self.ours.handle(event) };
            // An error names the digest of its script, which would give the change away.
            let honest = self.ours.handle(event)?;
            if honest[*connection].starts_with(b"-") {
                return Ok(honest);
            }
            let request = str::from_utf8(request)?.replace(self.right, self.wrong);
            self.ours.handle(&Event::Send(*connection, request.into()))
        }
    }

    #[test]
    fn planted_miscompilations_are_found() {
        let Some(mut theirs) = redis() else { return };
        let bugs =
            [("1000 >= (", "1000 <  ("), (" <= ", " <  "), ("break", "     "), ("-0 ", " 0 "), ("v = co", "    co")];
        for (right, wrong) in bugs {
            let mut ours = Miscompiling { ours: Ours::default(), right, wrong };
            let differs =
                |seed| play(&mut Twins::new(&mut ours, &mut theirs).unwrap(), seed, &mut Tally::new()).is_err();
            assert!((0..SEEDS).any(differs), "{right:?} was taken for {wrong:?} unnoticed");
        }
    }
}
