//! A share of the scripts.

use crate::script::make_up;

#[test]
fn both_do_the_same() {
    for seed in 0..crate::share::share(10_000).into() {
        let (script, outcome) = make_up(seed);
        match outcome {
            Ok(tally) => assert!(tally.leader_changes > 0 && tally.truncations > 0, "seed {seed}: {tally:?}"),
            Err(difference) => panic!(
                "seed {seed}: of {} events, after \"{}\" they differ at {}\n\
                 cargo xtask differential --seed {seed} makes it smaller",
                script.events.len(),
                difference.event,
                difference.what
            ),
        }
    }
}
