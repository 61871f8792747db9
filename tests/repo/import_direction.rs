//! The modules of a crate import each other in one direction, so that it can be read from the bottom up.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use raftd_local::cargo::workspace_root;
use raftd_tests::workspace::{crate_folders, sources};

/// Each module in a folder, and those beside it that it uses.
type Imports = BTreeMap<String, BTreeSet<String>>;

#[test]
fn modules_import_each_other_in_one_direction() {
    let root = workspace_root();
    let others = ["xtask", "tests/sim", "tests/bench/compare", "tests/bench/load", "tests/protocol/model"]
        .map(|path| root.join(path));
    for package in crate_folders().into_iter().chain(others) {
        let source = package.join("src");
        assert!(!imports(&source).is_empty(), "{} has modules", package.display());
        let files = sources(&source);
        for folder in files.iter().filter_map(|file| file.parent()).collect::<BTreeSet<_>>() {
            let found = circle(&imports(folder));
            assert_eq!(found, None, "{}: move what is shared below those that use it", folder.display());
        }
    }
}

#[test]
fn only_the_server_of_raftd_imports_its_gateways() {
    let imports = imports(&workspace_root().join("crates/raftd/src"));
    let importers: Vec<_> = imports.keys().filter(|module| imports[*module].contains("gateways")).collect();
    assert_eq!(importers, ["server"]);
}

#[test]
fn the_layers_below_the_gateways_import_nothing_of_etcd_or_redis() {
    let source = workspace_root().join("crates/raftd/src");
    for layer in ["clients", "net", "http", "metrics"].map(|name| source.join(name)) {
        for file in sources(&layer).into_iter().chain([layer.with_extension("rs")]) {
            let code = without_tests(&std::fs::read_to_string(&file).unwrap());
            for name in ["etcd_api::", "etcd_gateway::", "redis_engine::", "redis_gateway::", "redis_state::"] {
                assert!(!code.contains(name), "{} uses {name}; move that to gateways/", file.display());
            }
        }
    }
}

#[test]
fn the_code_after_an_item_for_tests_is_read() {
    let text = "#[cfg(test)]\nmod tests;\nuse crate::a;\n#[cfg(test)]\nmod more {\n    fn f() {}\n    use crate::b;\n}\nuse crate::c;";
    assert_eq!(used(&without_tests(text)), ["a", "c"]);
}

#[test]
fn imports_within_a_folder_are_read() {
    let code = "use super::a; use super::super::x; use crate::config::{b, c::C}; use crate::y; use self::z;";
    let code = with_folder_as_crate(code, Path::new("src/config"), Path::new("src/config/file.rs"));
    assert_eq!(used(&code), ["a", "b", "c"]);
}

#[test]
fn a_circle_is_found() {
    let imports = |edges: &[(&str, &str)]| {
        let mut imports = Imports::new();
        for (from, to) in edges {
            imports.entry((*from).to_owned()).or_default().insert((*to).to_owned());
        }
        imports
    };
    assert_eq!(circle(&imports(&[("a", "b"), ("a", "c"), ("b", "d"), ("c", "d")])), None);
    let found = circle(&imports(&[("a", "b"), ("b", "c"), ("c", "d"), ("d", "b")])).unwrap();
    assert_eq!(found, ["b", "c", "d", "b"]);
    assert_eq!(used("use crate::{a::B, c::{D, e::F}}; fn f(_: crate::g::H) {}"), ["a", "c", "g"]);
}

fn imports(folder: &Path) -> Imports {
    let files = sources(folder);
    let module = |file: &Path| {
        let name = file.strip_prefix(folder).unwrap().components().next().unwrap().as_os_str().to_str().unwrap();
        name.trim_end_matches(".rs").to_owned()
    };
    let modules: BTreeSet<String> = files.iter().map(|file| module(file)).collect();
    let root =
        ["lib.rs", "main.rs"].map(|name| std::fs::read_to_string(folder.join(name)).unwrap_or_default()).concat();
    let mut imports = Imports::new();
    for file in files.iter().filter(|file| !file.to_str().unwrap().ends_with("tests.rs")) {
        let name = module(file);
        // The root knows all of them.
        if ["lib", "main", "mod", "tests"].contains(&name.as_str()) {
            continue;
        }
        let text = std::fs::read_to_string(file).unwrap();
        let code = with_folder_as_crate(&without_exports(&without_tests(&text)), folder, file);
        let used = used(&code).into_iter().map(|used| exported_from(&root, used).unwrap_or_else(|| used.to_owned()));
        let others = used.filter(|used| *used != name && modules.contains(used));
        imports.entry(name.clone()).or_default().extend(others);
    }
    imports
}

/// Rewrites the paths in the `code` of `file`, so that just those that lead to the modules in `folder` begin with `crate::`.
fn with_folder_as_crate(code: &str, folder: &Path, file: &Path) -> String {
    let names: Vec<&str> = folder.iter().map(|name| name.to_str().unwrap()).collect();
    let below_source = names.rsplit(|name| *name == "src").next().unwrap();
    let absolute: String = below_source.iter().map(|name| format!("{name}::")).collect();
    let depth = file.strip_prefix(folder).unwrap().iter().filter(|name| *name != "mod.rs").count();
    code.replace("crate::", "root::")
        .replace(&format!("root::{absolute}"), "crate::")
        .replace(&"super::".repeat(depth + 1), "outside::")
        .replace(&"super::".repeat(depth), "crate::")
}

/// The code without comments, and without the items that only tests have. In formatted code, an item ends with the first line of
/// its own indentation that closes something.
fn without_tests(text: &str) -> String {
    let mut code = String::new();
    let mut lines = text.lines().map(|line| without_comment(line).trim_end());
    while let Some(line) = lines.next() {
        let Some(indentation) = line.strip_suffix("#[cfg(test)]") else {
            code.push_str(line);
            continue;
        };
        let is_last = |rest: &str| !rest.starts_with(' ') && rest.ends_with([';', ',', '}']);
        lines.find(|line| line.strip_prefix(indentation).is_some_and(is_last));
    }
    code
}

fn without_comment(line: &str) -> &str {
    line.split("//").next().unwrap_or_default()
}

/// A path of a release can stay as an export of what has moved; nothing is used by that.
fn without_exports(code: &str) -> String {
    let mut parts = code.split("pub use ");
    let first = parts.next().unwrap_or_default();
    std::iter::once(first).chain(parts.filter_map(|part| part.split_once(';')).map(|(_, rest)| rest)).collect()
}

/// The names that stand right behind `crate::`.
fn used(code: &str) -> Vec<&str> {
    let mut names = Vec::new();
    for rest in code.split("crate::").skip(1) {
        let Some(list) = rest.strip_prefix('{') else {
            names.push(first_word(rest));
            continue;
        };
        let (mut depth, mut begins) = (0, true);
        for (at, symbol) in list.char_indices() {
            match symbol {
                '{' => depth += 1,
                '}' if depth == 0 => break,
                '}' => depth -= 1,
                ',' if depth == 0 => begins = true,
                symbol if begins && !symbol.is_whitespace() => {
                    names.push(first_word(&list[at..]));
                    begins = false;
                }
                _ => {}
            }
        }
    }
    names
}

fn first_word(text: &str) -> &str {
    text.split(|symbol: char| !symbol.is_alphanumeric() && symbol != '_').next().unwrap_or_default()
}

/// The module that the crate's root exports `name` from.
fn exported_from(root: &str, name: &str) -> Option<String> {
    let exports = root.split("pub use ").skip(1).filter_map(|export| export.split(';').next());
    let exports = exports.filter_map(|export| export.split_once("::"));
    let is_name = |word: &str| word == name;
    exports
        .filter(|(_, names)| names.split(|symbol: char| !symbol.is_alphanumeric() && symbol != '_').any(is_name))
        .map(|(module, _)| module.to_owned())
        .next()
}

/// A way from a module back to itself.
fn circle(imports: &Imports) -> Option<Vec<String>> {
    fn follow<'a>(imports: &'a Imports, path: &mut Vec<&'a str>, done: &mut BTreeSet<&'a str>) -> Option<Vec<String>> {
        let here = *path.last()?;
        for next in imports.get(here).into_iter().flatten() {
            if let Some(start) = path.iter().position(|module| module == next) {
                return Some(path[start..].iter().chain([&next.as_str()]).map(|name| (*name).to_owned()).collect());
            }
            if !done.contains(next.as_str()) {
                path.push(next);
                let found = follow(imports, path, done);
                path.pop();
                if found.is_some() {
                    return found;
                }
            }
        }
        done.insert(here);
        None
    }
    let mut done = BTreeSet::new();
    imports.keys().find_map(|module| follow(imports, &mut vec![module], &mut done))
}
