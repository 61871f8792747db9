//! The steps of each tier of the gate. Those that fail most often come first.

use super::steps::Action::{
    BuildPlayground, Cargo, Npm, Optimise, Optimised, Script, TestPlayground, TestsExcept, Xtask,
};
use super::steps::Step;

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Tier {
    /// Before a commit: format, lints, and all tests but the end-to-end ones; needs only Rust
    Quick,
    /// What .ci/run runs: also real servers, other programs, the browser, the simulator and the counts of instructions
    Full,
    /// A share of each long run, such as the upgrades and the mutants; goes on after a failure
    Long,
}

impl Tier {
    pub(super) const fn steps(self) -> &'static [Step] {
        match self {
            Self::Quick => QUICK,
            Self::Full => FULL,
            Self::Long => LONG,
        }
    }
}

const FORMAT: Step = Step::new("format", Cargo("fmt --all --check"));
const LINTS: Step = Step::new(
    "lints",
    Cargo("clippy --workspace --all-targets --features raftd/s3,slow,callgrind,whole-runs -- -D warnings"),
);
const PAGE_TOOLS: Step = Step::new("tools for the pages", Npm("ci --no-audit --no-fund"));

const QUICK: &[Step] = &[FORMAT, LINTS, Step::new("tests of the crates", TestsExcept("e2e"))];

const OPTIMISED_BUILD: &str = "optimised build";

const FULL: &[Step] = &[
    Step::new(OPTIMISED_BUILD, Optimise(&["raftd", "raftctl", "sim", "costs"])).in_background(),
    FORMAT,
    LINTS,
    PAGE_TOOLS,
    Step::new("lints and types of the pages", Npm("run check")),
    Step::new("tests", Cargo("test --workspace")),
    Step::new("tests of the pages", Npm("test")),
    // Too few seeds to require every rare event. Each run would otherwise get its memory from the kernel again.
    Step::new("simulator", Optimised("sim", "--seeds 150 --twice 10 --until-failure --quiet"))
        .with("MIMALLOC_PURGE_DELAY=-1")
        .after(OPTIMISED_BUILD)
        .in_background(),
    Step::new("instructions", Xtask("costs")).needing("valgrind").in_background(),
    // Without those that take most of the processor's time.
    Step::new(
        "slow tests",
        Cargo(
            "test-slow -- --skip any_size:: --skip archive_faults:: --skip archive_s3:: --skip crate_packages:: \
             --skip durability:: --skip etcd_differential::sizes --skip responses_of_etcd_3_4 --skip life:: --skip training:: \
             --skip the_next_release_can_be_recorded",
        ),
    ),
];

const LONG: &[Step] = &[
    Step::new("docs", Cargo("doc --workspace --no-deps --features raftd/s3")).with("RUSTDOCFLAGS=-Dwarnings"),
    Step::new("lints of the portable forms", Cargo("clippy --no-default-features --features portable -- -D warnings")),
    Step::new("lints of the portable hosts", Cargo("clippy -p raftd-hosts --features portable -- -D warnings")),
    // In the workspace, the server's crates enable these features for all others.
    Step::new("lints without peer and settings", Cargo("clippy -p raft-net -p raftd-syntax -- -D warnings")),
    Step::new("lints without the test cluster", Cargo("clippy -p raft-node --no-default-features -- -D warnings")),
    Step::new("lints of raft-net with peer", Cargo("clippy -p raft-net --features peer -- -D warnings")),
    Step::new(OPTIMISED_BUILD, Optimise(&["raftd", "raftctl", "sim"])),
    Step::new("simulator", Optimised("sim", "--seeds 2000 --twice 50 --quiet"))
        .with("MIMALLOC_PURGE_DELAY=-1")
        .after(OPTIMISED_BUILD)
        .in_background(),
    Step::new("mutants", Xtask("sim --mutants --sample 3")).in_background(),
    Step::new("model checker", Xtask("model --states 400000")),
    Step::new(
        "all cases",
        Cargo("test --workspace --exclude raftd-tests --profile slow --features whole-runs --tests --no-fail-fast"),
    )
    .with("ALL_CASES=1 DURABLE_SEEDS=200 REDB_SEEDS=10"),
    Step::new("tests of the model checker", Cargo("test --profile slow -p raftd-model --bin model")),
    Step::new("all slow tests", Cargo("test-slow")),
    Step::new("beside Redis", Cargo("run --profile test -p raftd-redis-tests -- --seeds 1000")).needing("redis-server"),
    Step::new("beside etcd", Cargo("test-slow etcd_differential")).with("ETCD_ROUNDS=100").needing("etcd"),
    Step::new("Porcupine", Cargo("test-slow porcupine")).with("PORCUPINE_ROUNDS=20"),
    Step::new(
        "lasting clusters",
        Cargo("test-slow -- life:: archive:: archive_faults:: etcd_locks_under_faults:: durability::"),
    )
    .with("LIFE_SEEDS=1..3 LEADER_KILLS=20 ARCHIVE_SEEDS=3 LOCK_ROUNDS=20 DURABILITY_LINES=30000"),
    Step::new("power cuts", Xtask("disks power-cuts --cuts 20")).checking_for("root and loop devices"),
    Step::new("flipped bits", Xtask("disks flips --flips 100")),
    Step::new("failing syncs", Xtask("disks fsync-errors --errors 5")).checking_for("strace and ptrace"),
    // The slow tests have opened the data of every release, and repeated its commands.
    Step::new("upgrades", Xtask("upgrade --latest 1")),
    Step::new("benchmark", Xtask("bench --quick --only put,failover")),
    Step::new("benchmark of features", Xtask("bench --quick --against etcd,redis --only features")).needing("etcd"),
    // With optimised servers, because an unoptimised one needs some 40 MiB more, and can exceed a small memory budget.
    Step::new("other benchmarks", Cargo("test --workspace --features raftd-tests/slow --bench * --no-fail-fast")),
    Step::new("fuzzing", Xtask("fuzz --seconds 10")).needing("cargo-fuzz"),
    Step::new("forms for macOS", Cargo("test --workspace --features portable --test e2e")),
    PAGE_TOOLS,
    Step::new("build of the playground", BuildPlayground),
    Step::new(
        "tests of the playground",
        TestPlayground("course.long.js lessons.test.js playground.long.js random-play.long.js"),
    )
    .after("build of the playground"),
    Step::new("programs for the pages", Cargo("build -p xtask -p raftd -p raftctl")),
    Step::new("long tests of the pages", Npm("run test-live")),
    Step::new("library in another project", Script("tests/deploy/library.sh")),
    Step::new("installation from git", Script("tests/deploy/install.sh")),
    Step::new("containers", Script("tests/deploy/containers.sh"))
        .with("SECONDS_AT_LIMIT=30")
        .checking_for("root, podman, the programs of Kubernetes and 16 GiB of memory"),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_needs_only_an_earlier_one_and_can_be_named_in_a_list() {
        for steps in [QUICK, FULL, LONG] {
            for (place, step) in steps.iter().enumerate() {
                let has_begun = |name| steps.iter().take(place).any(|step| step.name == name);
                assert!(step.after.is_none_or(has_begun) && !step.name.contains(','), "{}", step.name);
            }
        }
    }

    #[test]
    fn the_quick_tier_needs_no_other_program() {
        assert!(QUICK.iter().all(|step| step.need.is_none()));
    }
}
