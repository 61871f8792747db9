//! The packages and files of the workspace, for the tests that check them.

use std::path::{Path, PathBuf};

use raftd_local::cargo::{cargo, workspace_root};
use serde_json::Value;

/// A package, as its manifest declares it.
#[derive(Debug)]
pub struct Package {
    /// Its name.
    pub name: String,
    /// Its manifest.
    pub manifest: PathBuf,
    /// Whether it may be published in the public registry.
    pub is_published: bool,
    /// Its declared dependencies of all kinds.
    pub dependencies: Vec<Dependency>,
}

/// A declared dependency.
#[derive(Clone, Debug)]
pub struct Dependency {
    /// The name of the package.
    pub name: String,
    /// Whether it is a dev-dependency.
    pub is_for_tests: bool,
    /// Whether a feature enables it.
    pub is_optional: bool,
    /// The enabled features.
    pub features: Vec<String>,
    /// Whether the default features are enabled.
    pub with_default_features: bool,
}

/// The packages of the workspace.
///
/// # Panics
/// If cargo fails.
pub fn packages() -> Vec<Package> {
    let output =
        cargo().args(["metadata", "--no-deps", "--format-version", "1"]).output().expect("cargo runs these tests");
    assert!(output.status.success(), "cargo metadata: {}", String::from_utf8_lossy(&output.stderr));
    let metadata: Value = serde_json::from_slice(&output.stdout).expect("cargo metadata is JSON");
    list(&metadata, "packages").map(package).collect()
}

/// The packages that a package is built with, and their features, which are resolved for it alone.
///
/// # Panics
/// If cargo fails.
pub fn built_with(package: &str, features: &str) -> Vec<(String, Vec<String>)> {
    let output = cargo()
        .args(["tree", "-p", package, "--features", features, "--edges", "normal,no-proc-macro", "--prefix", "none"])
        .args(["--no-dedupe", "--format", "{p}|{f}"])
        .output()
        .expect("cargo runs these tests");
    assert!(output.status.success(), "cargo tree: {}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let line = |line: &str| {
        let (name, features) = line.split_once('|')?;
        let name = name.split(' ').next()?.to_owned();
        Some((name, features.split(',').filter(|feature| !feature.is_empty()).map(str::to_owned).collect()))
    };
    text.lines().filter_map(line).filter(|(name, _)| name != package).collect()
}

/// The text of a file in `docs`.
///
/// # Panics
/// If it cannot be read.
pub fn document(name: &str) -> String {
    let path = workspace_root().join("docs").join(name);
    std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The folder of each crate in `crates`, sorted.
pub fn crate_folders() -> Vec<PathBuf> {
    let crates = workspace_root().join("crates");
    let folders = packages().into_iter().filter_map(|package| Some(package.manifest.parent()?.to_owned()));

    let mut folders = Vec::from_iter(folders.filter(|folder| folder.starts_with(&crates)));
    folders.sort();
    folders
}

/// All Rust sources below `folder`.
///
/// # Panics
/// If the folder cannot be read.
pub fn sources(folder: &Path) -> Vec<PathBuf> {
    files_ending_in(folder, "rs")
}

/// The project's files below `folder` with this extension, sorted.
///
/// # Panics
/// If the folder cannot be read.
pub fn files_ending_in(folder: &Path, wanted: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut folders = vec![folder.to_path_buf()];
    while let Some(folder) = folders.pop() {
        let entries = std::fs::read_dir(&folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
        for path in entries.map_while(Result::ok).map(|entry| entry.path()) {
            if path.is_dir() && !path.ends_with("node_modules") {
                folders.push(path);
            } else if path.extension().is_some_and(|extension| extension == wanted) {
                found.push(path);
            }
        }
    }
    found.sort();
    found
}

fn package(value: &Value) -> Package {
    Package {
        name: text(value, "name"),
        manifest: PathBuf::from(text(value, "manifest_path")),
        // `null` allows every registry; an empty list is `publish = false`.
        is_published: value.get("publish").and_then(Value::as_array).is_none_or(|registries| !registries.is_empty()),
        dependencies: list(value, "dependencies").map(dependency).collect(),
    }
}

fn dependency(value: &Value) -> Dependency {
    Dependency {
        name: text(value, "name"),
        is_for_tests: value.get("kind").and_then(Value::as_str) == Some("dev"),
        is_optional: value.get("optional").and_then(Value::as_bool) == Some(true),
        features: list(value, "features").filter_map(Value::as_str).map(str::to_owned).collect(),
        with_default_features: value.get("uses_default_features").and_then(Value::as_bool) == Some(true),
    }
}

fn text(value: &Value, key: &str) -> String {
    value.get(key).and_then(Value::as_str).unwrap_or_else(|| panic!("cargo metadata has no {key} here")).to_owned()
}

fn list<'a>(value: &'a Value, key: &str) -> impl Iterator<Item = &'a Value> {
    value.get(key).and_then(Value::as_array).into_iter().flatten()
}
