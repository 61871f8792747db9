//! The rules of the workspace (docs/internals/architecture.md): allowed dependencies, and banned constructs.

use std::collections::BTreeMap;
use std::path::PathBuf;

use raftd_local::cargo::workspace_root;
use raftd_tests::workspace::{Package, built_with, crate_folders, packages, sources};

/// Packages that may depend on every other.
const TESTS: &[&str] = &[
    "raftd-tests",
    "raftd-sim",
    "raftd-model",
    "raftd-differential",
    "raftd-fuzz",
    "raftd-load",
    "raftd-redis-tests",
    "raftd-costs",
];

/// The allowed dependencies between packages.
const ALLOWED: &[(&str, &[&str])] = &[
    ("raft-core", &[]),
    ("kv-store", &[]),
    ("raft-storage", &["raft-core"]),
    ("raft-net", &["raft-core"]),
    ("mini-raftd", &["kv-store", "raft-core", "raft-net"]),
    ("raft-view", &[]),
    ("raft-replica", &["raft-core", "raft-storage", "raft-net", "raft-view"]),
    ("raft-node", &["raft-core", "raft-replica", "raft-storage", "raft-net", "raft-view"]),
    ("raft-tls", &["raft-net"]),
    (
        "kv-service",
        &["kv-store", "raft-core", "raft-net", "raft-node", "raft-replica", "raft-storage", "raft-view", "redis-state"],
    ),
    ("kv-client", &["kv-store", "raft-net", "raft-tls", "raft-view"]),
    ("etcd-api", &[]),
    ("etcd-gateway", &["etcd-api", "kv-client", "kv-store", "raft-net"]),
    ("redis-resp", &[]),
    ("redis-state", &[]),
    ("redis-gateway", &["raft-net", "redis-engine", "redis-script", "redis-state"]),
    ("redis-engine", &["redis-resp", "redis-script", "redis-state"]),
    ("redis-script", &["redis-resp"]),
    ("raftd-admin", &["kv-service", "kv-store", "raft-core", "raft-net", "raft-node"]),
    ("raftd-syntax", &["raft-core"]),
    (
        "raftd-tools",
        &[
            "etcd-api",
            "etcd-gateway",
            "kv-client",
            "kv-service",
            "kv-store",
            "raft-core",
            "raft-node",
            "raft-replica",
            "raft-storage",
            "raftd-syntax",
            "redis-state",
        ],
    ),
    (
        "raftd",
        &[
            "raft-node",
            "raft-replica",
            "kv-store",
            "kv-service",
            "kv-client",
            "raft-net",
            "raft-tls",
            "raft-view",
            "raft-storage",
            "raft-core",
            "etcd-api",
            "etcd-gateway",
            "redis-engine",
            "redis-gateway",
            "redis-resp",
            "redis-state",
            "raftd-admin",
            "raftd-syntax",
            "raftd-tools",
        ],
    ),
    (
        "raftctl",
        &[
            "kv-client",
            "kv-store",
            "raft-view",
            "etcd-api",
            "raft-net",
            "raft-tls",
            "raftd-syntax",
            "redis-resp",
            "redis-state",
        ],
    ),
    ("raftd-local", &[]),
    ("raftd-hosts", &["raftd-local"]),
    ("raftd-bench", &["raftd-hosts", "raftd-local"]),
    ("raftd-manuals", &["raftd", "raftctl"]),
    (
        "raftd-playground",
        &["kv-service", "kv-store", "raft-core", "raft-net", "raft-node", "raft-replica", "raft-view"],
    ),
    ("xtask", &["raft-core", "raftd-local"]),
];

#[test]
fn only_allowed_dependencies_between_packages_exist() {
    let allowed: BTreeMap<&str, &[&str]> = ALLOWED.iter().copied().collect();
    let packages = packages();
    let ours: Vec<&str> = packages.iter().map(|package| package.name.as_str()).collect();
    for package in packages.iter().filter(|package| !TESTS.contains(&package.name.as_str())) {
        let name = package.name.as_str();
        let allowed = allowed.get(name).unwrap_or_else(|| panic!("{name} is new: add its allowed dependencies here"));
        for dependency in package.dependencies.iter().filter(|dependency| ours.contains(&dependency.name.as_str())) {
            let other = dependency.name.as_str();
            // A crate may be its own dev-dependency, to enable a feature for its tests.
            let serves_tests = dependency.is_for_tests && other == name;
            assert!(serves_tests || allowed.contains(&other), "{name} must not depend on {other}");
        }
    }
    for name in allowed.keys() {
        assert!(ours.contains(name), "{name} does not exist");
    }
}

/// Clients must not depend on the protocol: raft-net needs raft-core only with its feature `peer`.
#[test]
fn clients_are_built_without_the_protocol() {
    let packages = packages();
    let find = |name: &str| packages.iter().find(|package| package.name == name).unwrap();
    let core = find("raft-net").dependencies.iter().find(|dependency| dependency.name == "raft-core").unwrap();
    assert!(core.is_optional, "raft-net needs raft-core only with feature `peer`");
    let net = find("kv-client").dependencies.iter().find(|dependency| dependency.name == "raft-net").unwrap();
    assert!(!net.features.iter().any(|feature| feature == "peer"), "kv-client must not enable `peer`");

    for client in ["kv-client", "raftctl"] {
        let built: Vec<String> = built_with(client, "").into_iter().map(|(name, _)| name).collect();
        assert!(built.iter().any(|name| name == "raft-net"), "{client}: {built:?}");
        assert!(!built.iter().any(|name| name == "raft-core"), "{client} is built with raft-core");
    }
    let with_peer: Vec<String> = built_with("raft-net", "peer").into_iter().map(|(name, _)| name).collect();
    assert!(with_peer.iter().any(|name| name == "raft-core"), "feature `peer` brings raft-core: {with_peer:?}");
}

/// Without `std` raft-core has no access to I/O, clocks, threads and randomness.
#[test]
fn the_core_and_its_dependencies_are_no_std() {
    let library = std::fs::read_to_string(workspace_root().join("crates/raft-core/src/lib.rs")).unwrap();
    assert!(library.lines().any(|line| line == "#![no_std]"), "raft-core is #![no_std]");
    for source in sources(&workspace_root().join("crates/raft-core/src")) {
        let text = std::fs::read_to_string(&source).unwrap();
        let before_tests = text.split("#[cfg(test)]").next().unwrap_or_default();
        let is_test_file = source.ends_with("tests.rs") || source.components().any(|part| part.as_os_str() == "tests");
        assert!(is_test_file || !before_tests.contains("extern crate std"), "{} uses std", source.display());
    }
    assert!(built_with("raft-core", "").iter().all(|(name, _)| !name.starts_with("serde")), "serde is optional");
    for (name, features) in built_with("raft-core", "serde") {
        assert!(
            !features.iter().any(|feature| feature == "std"),
            "raft-core is built with the feature `std` of {name}"
        );
    }
}

#[test]
fn no_package_is_published_and_all_share_the_lints() {
    for Package { name, manifest, is_published, .. } in packages() {
        assert!(!is_published, "{name}: names like raft-core belong to other projects in the public registry");
        let text = std::fs::read_to_string(&manifest).unwrap();
        assert!(text.contains("[lints]\nworkspace = true"), "{name} does not use the workspace's lints");
    }
}

/// A `clippy.toml` in a crate replaces that of the workspace, so it must repeat its keys.
#[test]
fn deterministic_crates_ban_clocks_and_random_order() {
    for name in ["raft-core", "kv-store"] {
        let path = workspace_root().join("crates").join(name).join("clippy.toml");
        let text = std::fs::read_to_string(path).unwrap();
        for banned in ["std::time::SystemTime::now", "std::time::Instant::now", "std::collections::HashMap"] {
            assert!(text.contains(&format!("path = \"{banned}\"")), "{name} does not ban {banned}");
        }
    }
    let root = std::fs::read_to_string(workspace_root().join("clippy.toml")).unwrap();
    assert!(root.contains("std::time::SystemTime::now"), "the wall clock is banned everywhere");
}

#[test]
fn the_replica_bans_sockets_threads_files_and_clocks() {
    let text = std::fs::read_to_string(workspace_root().join("crates/server/replica/clippy.toml")).unwrap();

    for banned in
        ["std::net::TcpStream", "raft_net::Dialer", "std::thread::spawn", "std::fs::File", "std::time::Instant::now"]
    {
        assert!(text.contains(&format!("path = \"{banned}\"")), "the replica does not ban {banned}");
    }
}

#[test]
fn nothing_is_left_undone_and_no_test_waits_for_a_fixed_time() {
    for folder in ["crates", "tests", "xtask"] {
        for source in sources(&workspace_root().join(folder)) {
            let text = std::fs::read_to_string(&source).unwrap();
            // In parts, so that this file does not contain them.
            for banned in [
                concat!("#[", "ignore"),
                concat!("allow(", "unsafe_code"),
                concat!("to", "do!("),
                concat!("unimplemented", "!("),
            ] {
                assert!(!text.contains(banned), "{} contains {banned}", source.display());
            }
            let is_test = folder == "tests" || source.components().any(|part| part.as_os_str() == "tests");
            let sleeps = concat!("thread::", "sleep");
            let is_measurement = source.starts_with(workspace_root().join("tests/bench/compare"));
            let may_sleep = !is_test || is_measurement || source.ends_with("local/src/patience.rs");
            assert!(may_sleep || !text.contains(sleeps), "{} sleeps; use `patience::until`", source.display());
        }
    }
}

/// tokio would start a thread for these, and panics if the system refuses one.
#[test]
fn nothing_in_a_server_uses_the_blocking_threads_of_tokio() {
    let is_tool = |package: &Package| ["raftctl", "raftd-tools"].contains(&package.name.as_str());
    let is_product = |package: &Package| package.manifest.starts_with(workspace_root().join("crates"));
    for package in packages().iter().filter(|package| is_product(package) && !is_tool(package)) {
        for source in sources(&package.manifest.with_file_name("src")) {
            let text = std::fs::read_to_string(&source).unwrap();
            for banned in ["spawn_blocking", "block_in_place", "lookup_host", "tokio::fs", "tokio::io::std"] {
                assert!(!text.contains(banned), "{} uses {banned}; use raft_net::internal::Workers", source.display());
            }
        }
    }
}

/// The gate knows only of the skips that `raftd_local::skips` records.
#[test]
fn no_test_is_skipped_by_a_mere_message() {
    let root = workspace_root();
    for source in ["crates", "tests", "xtask"].into_iter().flat_map(|folder| sources(&root.join(folder))) {
        let text = std::fs::read_to_string(&source).unwrap().to_lowercase();
        let prints_a_skip = text.contains(concat!("println!(\"", "skip")) && !source.ends_with("local/src/skips.rs");
        assert!(!prints_a_skip, "{}: use raftd_local::skips", source.display());
    }
}

/// The folders of all crates but `mini-raftd`, which is only a program. Its README has tests of its own.
fn libraries() -> impl Iterator<Item = PathBuf> {
    crate_folders().into_iter().filter(|folder| !folder.ends_with("mini-raftd"))
}

/// The crate itself compiles them, or `tests` if they need a crate that it may not depend on.
#[test]
fn the_examples_in_every_readme_are_compiled() {
    let root = workspace_root();
    let tests = std::fs::read_to_string(root.join("tests/harness/lib.rs")).unwrap();
    let has_examples = |folder: &PathBuf| std::fs::read_to_string(folder.join("README.md")).unwrap().contains("```");
    for folder in libraries().filter(has_examples) {
        let library = std::fs::read_to_string(folder.join("src/lib.rs")).unwrap();
        let name = folder.file_name().unwrap().to_string_lossy();
        let is_tested = library.contains("#[doc = include_str!(\"../README.md\")]")
            || tests.contains(&format!("#[doc = include_str!(\"../../crates/{name}/README.md\")]"));
        assert!(is_tested, "the examples in the README of {name} are not compiled");
    }
}

/// The internal crates are one folder deeper.
#[test]
fn the_documentation_of_every_crate_for_users_starts_with_an_example() {
    for folder in libraries().filter(|folder| folder.parent().is_some_and(|parent| parent.ends_with("crates"))) {
        let library = std::fs::read_to_string(folder.join("src/lib.rs")).unwrap();
        let front_page = library.lines().take_while(|line| line.starts_with("//!"));
        assert!(front_page.take(12).any(|line| line.starts_with("//! ```")), "{} has no example", folder.display());
    }
}
