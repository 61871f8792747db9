//! Every driver of a server names each kind of work, so that the compiler shows it the new ones.

use raftd_local::cargo::workspace_root;
use raftd_tests::workspace::sources;

const DRIVERS: [&str; 3] = ["crates/raft-node/src/io", "crates/raft-node/src/testing/rig", "tests/sim/src"];

/// The fields in the pattern with which `code` takes the work apart.
fn fields_of_work(code: &str) -> Option<Vec<&str>> {
    let (_, rest) = code.split_once("let Work {")?;
    let (pattern, _) = rest.split_once('}')?;

    Some(pattern.split(',').map(str::trim).collect())
}

fn is_skipped(field: &&str) -> bool {
    *field == ".." || field.contains(": _")
}

#[test]
fn no_driver_skips_a_kind_of_work() {
    for driver in DRIVERS {
        let files = sources(&workspace_root().join(driver));
        let code: String = files.iter().map(|file| std::fs::read_to_string(file).unwrap()).collect();

        let fields = fields_of_work(&code).unwrap_or_else(|| panic!("{driver} does not take the work apart"));
        assert_eq!(fields.into_iter().find(is_skipped), None, "{driver}");
    }
}

#[test]
fn a_skipped_field_is_found() {
    for code in ["let Work { links, .. } = work;", "let Work { links: _, next } = work;"] {
        assert!(fields_of_work(code).unwrap().iter().any(is_skipped), "{code}");
    }
}
