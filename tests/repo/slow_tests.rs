//! `cargo test --workspace` stays quick, and `cargo test-slow` runs every test that it leaves out.

use std::fs;

use raftd_local::cargo::workspace_root;
use raftd_tests::workspace::{Target, packages, sources};

/// What makes an end-to-end test slow, and the text by which it is recognised.
const SLOW: &[(&str, &str)] = &[
    ("compiles xtask", "xtask()"),
    ("starts etcd", "Etcd::start"),
    ("starts etcd", r#"Command::new("etcd")"#),
    ("starts Prometheus", r#"Command::new("prometheus")"#),
    ("waits for slow links", "Sites::run"),
    ("makes real disks fail", "raftd_tests::disks"),
];

#[test]
fn expensive_end_to_end_tests_are_in_the_slow_folder() {
    let e2e = workspace_root().join("tests/e2e");
    for (reason, text) in SLOW {
        let mut found = sources(&e2e);
        found.retain(|path| fs::read_to_string(path).unwrap().contains(text));
        assert!(!found.is_empty(), "no test contains {text} any more: update the list");
        for path in found {
            assert!(path.starts_with(e2e.join("slow")), "{} {reason}: move that test to slow/", path.display());
        }
    }
}

fn has_tests(target: &Target) -> bool {
    target.kind == "test" || fs::read_to_string(&target.root).unwrap().contains("#[cfg(test)]")
}

#[test]
fn every_test_that_is_left_out_runs_with_the_slow_ones() {
    let configuration = fs::read_to_string(workspace_root().join(".cargo/config.toml")).unwrap();
    let alias = configuration.lines().find(|line| line.starts_with("test-slow = ")).unwrap();
    let targets = packages().into_iter().flat_map(|package| package.targets);
    let left_out: Vec<Target> = targets.filter(|target| !target.is_tested_by_default && has_tests(target)).collect();
    assert!(left_out.iter().any(|target| target.name == "slow"), "{left_out:?}");
    for Target { kind, name, .. } in left_out {
        assert!(alias.contains(&format!(" --{kind} {name} ")), "add `--{kind} {name}` to the alias test-slow");
    }
}
