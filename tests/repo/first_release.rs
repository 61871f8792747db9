//! The request types of the first release stay at the edge. These are all the files of the product that may name them.

use std::collections::BTreeSet;
use std::path::Path;

use raftd_local::cargo::workspace_root;
use raftd_tests::workspace::{crate_folders, sources};

/// The requests in `kv-store`'s `v1/`, and the types for entries of one version in its `protocol/compat.rs`.
const TYPES: [&str; 12] = [
    "Command",
    "Query",
    "Transaction",
    "Operation",
    "Comparison",
    "WatchTarget",
    "WatchEvent",
    "Envelope",
    "OpEnvelope",
    "Entry",
    "Attributed",
    "Action",
];

/// Files and folders below `crates/`.
const IMPORTERS: &[&str] = &[
    // Their home, the exports, and the one place that decodes them.
    "kv-store/src/v1/",
    "kv-store/src/lib.rs",
    "kv-store/src/api.rs",
    "kv-store/src/ops.rs",
    "kv-store/src/auth/mod.rs",
    "kv-store/src/protocol/",
    // The arms that hand them to their executor, and the public methods for queries.
    "kv-store/src/machine/apply.rs",
    "kv-store/src/machine/read.rs",
    "kv-store/src/machine/details.rs",
    // The client sends them wherever they can express a call, since every server understands them.
    "kv-client/src/api/cluster/status.rs",
    "kv-client/src/api/kv.rs",
    "kv-client/src/api/lease.rs",
    "kv-client/src/api/lock.rs",
    "kv-client/src/api/range.rs",
    "kv-client/src/api/send.rs",
    "kv-client/src/call/request.rs",
    "kv-client/src/watch/cursor.rs",
    "kv-client/src/watch/transport.rs",
    "raftctl/src/commands/keys/txn.rs",
    "raftctl/src/commands/coordination/watch.rs",
    // The small database serves only these.
    "mini-raftd/src/",
    // Released items that have them in their signatures.
    "kv-client/src/lib.rs",
    "kv-client/src/compat.rs",
    "raftctl/src/compat",
    // It lists the keys of a stopped node page by page.
    "raftd-tools/src/offline/replay.rs",
];

#[test]
fn only_the_listed_files_name_the_requests_of_the_first_release() {
    let crates = workspace_root().join("crates");
    let files = crate_folders().into_iter().flat_map(|folder| sources(&folder.join("src")));
    let importers: BTreeSet<String> = files
        .filter(|file| !file.to_str().unwrap().ends_with("tests.rs"))
        .filter(|file| imports_them(file, &std::fs::read_to_string(file).unwrap()))
        .map(|file| file.strip_prefix(&crates).unwrap().to_str().unwrap().to_owned())
        .collect();
    let unlisted: Vec<_> = importers.iter().filter(|file| !IMPORTERS.iter().any(|one| file.starts_with(one))).collect();
    assert!(unlisted.is_empty(), "use the model or `kv_store::protocol` in {unlisted:?}");
    for listed in IMPORTERS {
        assert!(importers.iter().any(|file| file.starts_with(listed)), "{listed} no longer needs to be listed");
    }
}

#[test]
fn a_planted_import_is_found() {
    let (in_service, in_store) = (Path::new("kv-service/src/a.rs"), Path::new("kv-store/src/a.rs"));
    assert!(imports_them(in_service, "use kv_store::{\n    Keys, Command,\n};"));
    assert!(imports_them(in_service, "fn f(_: kv_store::ops::OpEnvelope) {}"));
    assert!(!imports_them(in_service, "use kv_store::ClusterCommand;\nuse raft_view::Command; // kv_store::Command"));
    assert!(imports_them(in_store, "use crate::v1::Item;") && imports_them(in_store, "use crate::Query;"));
}

fn imports_them(file: &Path, text: &str) -> bool {
    let lines = text.split("#[cfg(test)]\nmod tests {").next().unwrap().lines();
    let code: Vec<_> = lines.map(|line| line.split("//").next().unwrap()).collect();
    let code = code.join("\n");
    let is_in_store = file.components().any(|part| part.as_os_str() == "kv-store");
    let roots: &[&str] = if is_in_store { &["crate::"] } else { &["kv_store::", "kv_client::"] };
    let mut paths = roots.iter().flat_map(|root| code.split(root).skip(1)).map(path_at_start);
    (is_in_store && words(&code).any(|word| word == "v1"))
        || paths.any(|path| words(path).any(|word| TYPES.contains(&word)))
}

/// The path that `code` starts with, including the list in braces if it is an import.
fn path_at_start(code: &str) -> &str {
    let path = code.split(|symbol: char| !symbol.is_alphanumeric() && !"_:".contains(symbol)).next().unwrap();
    if code[path.len()..].starts_with('{') { code.split(';').next().unwrap() } else { path }
}

fn words(code: &str) -> impl Iterator<Item = &str> {
    code.split(|symbol: char| !symbol.is_alphanumeric() && symbol != '_')
}
