//! A few seeds, and determinism.

use crate::run::play;
use crate::scenario::Scenario;
use crate::trace::Keep;

#[test]
fn some_seeds_pass() {
    for seed in 0..6 {
        let ended = play(&Scenario::of(seed, Some(200)), Keep::Digest);
        assert_eq!(
            ended.violation.map(|violation| violation.to_string()),
            None,
            "seed {seed}; cargo xtask sim --seed {seed} --ops 200"
        );
    }
}

#[test]
fn equal_seeds_give_equal_runs() {
    let play_one = |seed, keep| play(&Scenario::of(seed, Some(300)), keep);
    let (once, again) = (play_one(11, Keep::Lines), play_one(11, Keep::Recording));
    assert_eq!(once.lines, again.lines, "recording changes nothing");
    assert_eq!(once.digest, again.digest);
    assert_eq!(once.digest, play_one(11, Keep::Digest).digest, "keeping the trace changes nothing");
    assert_ne!(once.digest, play_one(12, Keep::Digest).digest);
}

#[test]
fn seeds_with_redis_clients_pass_and_give_equal_runs() {
    let scenarios = (0..).map(|seed| Scenario::of(seed, Some(200)));
    for scenario in scenarios.filter(|scenario| scenario.redis.is_some_and(|plan| plan.large_batches > 0)).take(3) {
        let (seed, ended) = (scenario.seed, play(&scenario, Keep::Lines));
        assert_eq!(ended.violation, None, "cargo xtask sim --seed {seed} --ops 200");
        assert!(!ended.coverage.missing().contains(&"Redis strings whose history is linearizable"), "seed {seed}");
        assert_eq!(ended.lines, play(&scenario, Keep::Lines).lines, "seed {seed}");
    }
}
