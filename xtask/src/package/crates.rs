//! Packages the crates for a registry, and publishes nothing.
//!
//! In the public registry some of their names belong to other projects. So each crate is packaged under a free name, and its library
//! keeps the name that programs use.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, anyhow};
use raftd_local::cargo::{cargo, target_directory, workspace_root};
use raftd_local::tools::{remove_folder, succeed};
use toml::{Table, Value};

use super::readme;

/// The crates, and their names in a registry.
const NAMES: [(&str, &str); 22] = [
    ("raft-core", "raftd-core"),
    ("raft-storage", "raftd-storage"),
    ("raft-net", "raftd-net"),
    ("raft-tls", "raftd-tls"),
    ("raft-view", "raftd-view"),
    ("raft-replica", "raftd-replica"),
    ("raft-node", "raftd-node"),
    ("kv-store", "raftd-store"),
    ("kv-service", "raftd-service"),
    ("kv-client", "raftd-client"),
    ("etcd-api", "raftd-etcd-api"),
    ("etcd-gateway", "raftd-etcd-gateway"),
    ("redis-resp", "raftd-redis-resp"),
    ("redis-state", "raftd-redis-state"),
    ("redis-script", "raftd-redis-script"),
    ("redis-engine", "raftd-redis-engine"),
    ("redis-gateway", "raftd-redis-gateway"),
    ("raftd-admin", "raftd-admin"),
    ("raftd-syntax", "raftd-syntax"),
    ("raftd-tools", "raftd-tools"),
    ("raftd", "raftd"),
    ("raftctl", "raftctl"),
];

/// Writes all packages to `target/package`.
///
/// # Errors
/// If a file cannot be written, or a manifest has not the expected structure.
pub(super) fn package(verify: bool, repository: Option<&str>) -> Result<()> {
    let repository = repository.map(|url| url.trim_end_matches('/').trim_end_matches(".git"));
    let target = target_directory()?;
    let copy = target.join("package-source");
    remove_folder(&copy)?;
    fs::create_dir_all(&copy).with_context(|| format!("cannot create {}", copy.display()))?;
    // Copies the licences, which are links in the workspace.
    succeed(Command::new("cp").arg("-rL").arg(workspace_root().join("crates")).arg(&copy))?;
    // It is for reading and copying, and no package depends on it.
    remove_folder(&copy.join("crates/mini-raftd"))?;
    fs::copy(workspace_root().join("Cargo.lock"), copy.join("Cargo.lock")).context("cannot copy Cargo.lock")?;
    rewrite(&workspace_root().join("Cargo.toml"), &copy.join("Cargo.toml"), rename_dependencies)?;

    let workspace = read(&copy.join("Cargo.toml"))?;
    for (name, registry_name) in NAMES {
        let place = Path::new(folder_of(&workspace, name).with_context(|| format!("the workspace lacks {name}"))?);
        let folder = copy.join(place);
        // These depend on other parts of the workspace.
        for left_out in ["benches", "examples", "tests"].map(|part| folder.join(part)) {
            remove_folder(&left_out)?;
        }
        let manifest = folder.join("Cargo.toml");
        rewrite(&manifest, &manifest, |parts| rename_package(parts, name, registry_name, repository))?;

        let file = folder.join("README.md");
        fs::read_to_string(&file)
            .and_then(|text| fs::write(&file, readme::for_registry(&text, place, repository)))
            .with_context(|| format!("cannot rewrite {}", file.display()))?;
    }

    if verify {
        let mut documenting = cargo();
        documenting.current_dir(&copy).args(["doc", "--workspace", "--no-deps", "--target-dir"]).arg(&target);
        succeed(documenting.env("RUSTDOCFLAGS", "-Dwarnings"))?;
    }

    let mut packaging = cargo();
    packaging.current_dir(&copy).args(["package", "--workspace", "--allow-dirty", "--target-dir"]).arg(&target);
    if !verify {
        packaging.arg("--no-verify");
    }
    succeed(&mut packaging)
}

fn read(manifest: &Path) -> Result<Table> {
    let text = fs::read_to_string(manifest).with_context(|| format!("cannot read {}", manifest.display()))?;
    text.parse().with_context(|| format!("{} is not TOML", manifest.display()))
}

fn folder_of<'a>(workspace: &'a Table, name: &str) -> Option<&'a str> {
    workspace.get("workspace")?.get("dependencies")?.get(name)?.get("path")?.as_str()
}

fn rewrite(from: &Path, to: &Path, change: impl FnOnce(&mut Table) -> Option<()>) -> Result<()> {
    let mut manifest = read(from)?;
    change(&mut manifest).ok_or_else(|| anyhow!("{} does not have the expected structure", from.display()))?;
    fs::write(to, manifest.to_string()).with_context(|| format!("cannot write {}", to.display()))
}

/// Reduces the workspace to the packages, which depend on each other by their names in a registry.
fn rename_dependencies(manifest: &mut Table) -> Option<()> {
    let folders = NAMES.iter().map(|(name, _)| folder_of(manifest, name).map(Value::from)).collect::<Option<_>>()?;

    let workspace = manifest.get_mut("workspace")?.as_table_mut()?;
    workspace.insert("members".to_owned(), Value::Array(folders));
    workspace.retain(|key, _| !["default-members", "exclude"].contains(&key));
    workspace.get_mut("package")?.as_table_mut()?.remove("publish");
    let dependencies = workspace.get_mut("dependencies")?.as_table_mut()?;
    for (name, registry_name) in NAMES {
        if let Some(dependency) = dependencies.get_mut(name) {
            dependency.as_table_mut()?.insert("package".to_owned(), registry_name.into());
        }
    }
    Some(())
}

/// Gives the package its name in a registry, and removes the targets that were left out.
fn rename_package(manifest: &mut Table, name: &str, registry_name: &str, repository: Option<&str>) -> Option<()> {
    manifest.retain(|key, _| !["dev-dependencies", "bench", "test", "example"].contains(&key));
    let package = manifest.get_mut("package")?.as_table_mut()?;
    package.remove("publish");
    package.insert("name".to_owned(), registry_name.into());
    package.extend(repository.map(|url| ("repository".to_owned(), url.into())));
    let library = manifest.entry("lib").or_insert_with(|| Table::new().into()).as_table_mut()?;
    library.insert("name".to_owned(), name.replace('-', "_").into());
    Some(())
}
