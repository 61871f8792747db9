//! `cargo xtask sim --mutants`: checks that the simulator finds known bugs.
//!
//! A mutant is a substitution in one file (`tests/sim/mutants.toml`). It is applied to a copy of the tree, so that the product needs no
//! hooks and no build of it can contain a bug. Each mutant is built and run until a seed fails. One that survives shows a gap in the
//! simulator, or is not a bug. For bugs that runs of a cluster show rarely or never, the catalogue names the test that finds them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Output};
use std::time::Instant;
use std::{fs, io};

use anyhow::{Context, Result, bail, ensure};
use raftd_local::cargo::{cargo, target_directory, workspace_root};
use serde::Deserialize;

/// The mutants, from the root of the workspace.
const CATALOGUE: &str = "tests/sim/mutants.toml";

/// How many seeds the copy must pass without a mutant: a checker that fails on correct code finds every mutant.
const CONTROL_SEEDS: u64 = 300;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Catalogue {
    mutant: Vec<Mutant>,
}

/// One known bug.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Mutant {
    name: String,
    /// The known fault that it plants or the rule that it breaks, usually by its name in `docs/internals/rules.md`.
    fault: String,
    /// From the root of the workspace.
    file: PathBuf,
    /// Occurs exactly once in the file.
    find: String,
    replace: String,
    /// The guarantee that it breaks.
    breaks: String,
    /// The test that finds it instead of the simulator.
    test: Option<NamedTest>,
}

/// A test of the workspace, as `cargo test -p PACKAGE NAME` runs it.
#[derive(Clone, Debug, Deserialize, PartialEq, Eq)]
#[serde(deny_unknown_fields)]
struct NamedTest {
    package: String,
    name: String,
}

/// The outcome for a mutant.
#[derive(Debug, PartialEq, Eq)]
enum Fate {
    /// Seed `seed` failed, after `after` others had passed.
    Died {
        seed: u64,
        property: String,
        after: u64,
    },
    /// This test failed.
    Found(NamedTest),
    Survived {
        seeds: u64,
    },
    /// This test passed, or there is no such test.
    Missed(NamedTest),
    /// There was no run: it does not build, or the simulator itself failed.
    Broken(String),
}

impl std::fmt::Display for Fate {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Died { seed, property, after } => write!(f, "dies at seed {seed} by {property} (survived {after})"),
            Self::Found(NamedTest { package, name }) => write!(f, "dies in the test {name} of {package}"),
            Self::Survived { seeds } => write!(f, "SURVIVED {seeds} seeds"),
            Self::Missed(NamedTest { package, name }) => write!(f, "SURVIVED the test {name} of {package}"),
            Self::Broken(why) => write!(f, "NO RUN: {why}"),
        }
    }
}

/// Runs the mutants with these names, or a sample, or all, on at most `seeds` seeds each. The exit status is 1 if one survives or cannot be run.
///
/// # Errors
/// If the catalogue is invalid, the tree cannot be copied, or the copy fails without a mutant.
pub(crate) fn run(names: &[String], sample_size: Option<u16>, seeds: u64, markdown: bool) -> Result<ExitCode> {
    let mut mutants = chosen(read_catalogue()?, names)?;
    if let Some(size) = sample_size {
        mutants = sample(mutants, size.into(), commit_count()?);
    }

    let copy = TreeCopy::update(&target_directory()?.join("mutants"))?;
    eprintln!("control: no mutant, {CONTROL_SEEDS} seeds");
    let control = copy.run(CONTROL_SEEDS)?;
    ensure!(matches!(control, Fate::Survived { .. }), "the tree fails without a mutant: {control}");
    let mut fates = Vec::new();
    for mutant in &mutants {
        let begin = Instant::now();
        let fate = copy.with(mutant, || match &mutant.test {
            Some(test) => copy.test(test),
            None => copy.run(seeds),
        })?;
        println!("{:<42} {:<8} {fate}, {} s", mutant.name, mutant.fault, begin.elapsed().as_secs());
        fates.push(fate);
    }
    print!("{}", if markdown { table(&mutants, &fates) } else { String::new() });
    let died = fates.iter().filter(|fate| matches!(fate, Fate::Died { .. } | Fate::Found(_))).count();
    println!("{died} of {} mutants died, within {seeds} seeds or in the test named for them", mutants.len());
    Ok(if died == mutants.len() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

// --- the catalogue -----------------------------------------------------------------------------------------------

fn read_catalogue() -> Result<Vec<Mutant>> {
    let path = workspace_root().join(CATALOGUE);
    let text = fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?;
    parse(&text).with_context(|| format!("{} is not a valid catalogue of mutants", path.display()))
}

fn parse(text: &str) -> Result<Vec<Mutant>> {
    let Catalogue { mutant: mutants } = toml::from_str(text)?;
    let mut names = BTreeSet::new();
    for mutant in &mutants {
        ensure!(names.insert(&mutant.name), "two mutants are called {}", mutant.name);
        ensure!(mutant.find != mutant.replace, "{} changes nothing", mutant.name);
    }
    Ok(mutants)
}

fn chosen(mutants: Vec<Mutant>, names: &[String]) -> Result<Vec<Mutant>> {
    for name in names {
        if !mutants.iter().any(|mutant| mutant.name == *name) {
            let known: Vec<&str> = mutants.iter().map(|mutant| mutant.name.as_str()).collect();
            bail!("unknown mutant {name}; the mutants are {}", known.join(", "));
        }
    }
    Ok(mutants.into_iter().filter(|mutant| names.is_empty() || names.contains(&mutant.name)).collect())
}

/// At most `size` items at even distances. Consecutive values of `turn` go through all.
fn sample<T>(all: Vec<T>, size: usize, turn: usize) -> Vec<T> {
    let distance = all.len().div_ceil(size).max(1);
    all.into_iter().skip(turn % distance).step_by(distance).collect()
}

fn commit_count() -> Result<usize> {
    let counted = output_of(Command::new("git").current_dir(workspace_root()).args(["rev-list", "--count", "HEAD"]))?;
    String::from_utf8_lossy(&counted.stdout).trim().parse().context("a sample of mutants needs a git checkout")
}

impl Mutant {
    /// Looks a mutant up in the catalogue.
    pub(crate) fn named(name: &str) -> Result<Self> {
        let found = read_catalogue()?.into_iter().find(|mutant| mutant.name == name);
        found.with_context(|| format!("{CATALOGUE} has no mutant {name}"))
    }

    /// Applies the mutant to the text of its file.
    fn apply(&self, text: &str) -> Result<String> {
        let count = text.matches(&self.find).count();
        let (name, file) = (&self.name, self.file.display());
        ensure!(count == 1, "{name}: its `find` occurs {count} times in {file}, not once; update {CATALOGUE}");
        Ok(text.replacen(&self.find, &self.replace, 1))
    }
}

// --- the copy ----------------------------------------------------------------------------------------------------

/// A copy of the tree for the mutants, with a build directory of its own.
pub(crate) struct TreeCopy {
    tree: PathBuf,
    build: PathBuf,
}

impl TreeCopy {
    /// Creates or updates the copy in `directory`. Equal files stay untouched, so that cargo rebuilds only what has changed.
    pub(crate) fn update(directory: &Path) -> Result<Self> {
        let (tree, build) = (directory.join("tree"), directory.join("build"));
        let files = tracked_files()?;
        for file in &files {
            copy_if_different(&workspace_root().join(file), &tree.join(file))?;
        }
        remove_others(&tree, &tree, &files).with_context(|| format!("cannot clean {}", tree.display()))?;
        Ok(Self { tree, build })
    }

    /// Runs `work` while the mutant is in the tree.
    pub(crate) fn with<T>(&self, mutant: &Mutant, work: impl FnOnce() -> Result<T>) -> Result<T> {
        let path = self.tree.join(&mutant.file);
        let text = fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?;
        fs::write(&path, mutant.apply(&text)?)?;
        let result = work();
        // An interrupted run leaves the mutant; the next one copies the file again.
        fs::write(&path, text)?;
        result
    }

    /// Builds and runs a test.
    fn test(&self, test: &NamedTest) -> Result<Fate> {
        let NamedTest { package, name } = test;
        // `--tests` leaves out the model checker, which has `test = false`.
        let arguments = ["test", "--quiet", "--profile=slow", "-p", package, "--tests", "--bins"];
        let built = output_of(self.cargo().args(arguments).arg("--no-run"))?;
        if !built.status.success() {
            return Ok(Fate::Broken(format!("it does not build: {}", first_error(&built))));
        }
        let passed = output_of(self.cargo().args(arguments).arg(name))?.status.success();
        Ok(if passed { Fate::Missed(test.clone()) } else { Fate::Found(test.clone()) })
    }

    pub(crate) fn cargo(&self) -> Command {
        let mut command = cargo();
        command.current_dir(&self.tree).env("CARGO_TARGET_DIR", &self.build).env("ALL_CASES", "1");
        command
    }

    /// Builds and runs the simulator.
    fn run(&self, seeds: u64) -> Result<Fate> {
        let mut build = self.cargo();
        build.args(["build", "--quiet", "--profile", "mutants", "-p", "raftd-sim", "--bin", "sim"]);
        let built = output_of(&mut build)?;
        if !built.status.success() {
            return Ok(Fate::Broken(format!("it does not build: {}", first_error(&built))));
        }
        let mut sim = Command::new(self.build.join("mutants").join("sim"));
        sim.current_dir(&self.tree).args(["--seeds", &seeds.to_string(), "--until-failure", "--quiet"]);
        Ok(fate_of(&output_of(&mut sim)?, seeds))
    }
}

fn output_of(command: &mut Command) -> Result<Output> {
    command.output().with_context(|| format!("cannot run {}", command.get_program().display()))
}

/// The first line on standard error that reports an error, or the last line.
fn first_error(output: &Output) -> String {
    let text = String::from_utf8_lossy(&output.stderr);
    text.lines().find(|line| line.starts_with("error")).or(text.lines().last()).unwrap_or("no reason given").to_owned()
}

/// The outcome, by the simulator's exit status and output.
fn fate_of(output: &Output, seeds: u64) -> Fate {
    let text = String::from_utf8_lossy(&output.stdout);
    let broken = |how: &str| Fate::Broken(format!("the simulator {how}: {}", first_error(output)));
    match output.status.code() {
        Some(0) => Fate::Survived { seeds },
        Some(1) => text.lines().find_map(failure_in).unwrap_or_else(|| broken("failed and named no seed")),
        Some(_) | None => broken(&format!("ended with {}", output.status)),
    }
}

/// Parses `failed seed=S property=NAME after=K`; a name may have spaces.
fn failure_in(line: &str) -> Option<Fate> {
    let (seed, rest) = line.strip_prefix("failed seed=")?.split_once(" property=")?;
    let (property, after) = rest.rsplit_once(" after=")?;
    Some(Fate::Died { seed: seed.parse().ok()?, property: property.to_owned(), after: after.trim_end().parse().ok()? })
}

/// The files of the tree, committed or not, relative to its root.
fn tracked_files() -> Result<BTreeSet<PathBuf>> {
    let mut git = Command::new("git");
    git.current_dir(workspace_root()).args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"]);
    let output = output_of(&mut git)?;
    if !output.status.success() {
        let error = String::from_utf8_lossy(&output.stderr).trim().to_owned();
        bail!("mutants need a git checkout, which lists the files of the tree: {error}");
    }
    let listed = String::from_utf8(output.stdout).context("a file's name is not UTF-8")?;
    let files = listed.split('\0').filter(|name| !name.is_empty()).map(PathBuf::from);
    // Git also lists files whose deletion is not committed.
    Ok(files.filter(|file| workspace_root().join(file).is_file()).collect())
}

fn copy_if_different(from: &Path, to: &Path) -> Result<()> {
    let bytes = fs::read(from).with_context(|| format!("cannot read {}", from.display()))?;
    if fs::read(to).is_ok_and(|there| there == bytes) {
        return Ok(());
    }
    let made = to.parent().map_or(Ok(()), fs::create_dir_all);
    made.and_then(|()| fs::write(to, &bytes)).with_context(|| format!("cannot write {}", to.display()))
}

/// Removes the files that the tree does not have.
fn remove_others(tree: &Path, directory: &Path, files: &BTreeSet<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            remove_others(tree, &path, files)?;
        } else if path.strip_prefix(tree).is_ok_and(|file| !files.contains(file)) {
            fs::remove_file(&path)?;
        }
    }
    Ok(())
}

/// The outcomes as a table.
fn table(mutants: &[Mutant], fates: &[Fate]) -> String {
    let mut text = "\n| mutant | bug | what it breaks | fate |\n|---|---|---|---|\n".to_owned();
    for (Mutant { name, fault, breaks, .. }, fate) in mutants.iter().zip(fates) {
        text += &format!("| `{name}` | {fault} | {breaks} | {fate} |\n");
    }
    text + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: &str = "[[mutant]]\nname = 'a'\nfault = '§3'\nfile = 'f'\nfind = 'x'\nreplace = 'y'\nbreaks = 'it.'\n";

    #[test]
    fn invalid_catalogues_are_rejected() {
        assert_eq!(parse(ONE).unwrap().len(), 1);
        assert!(parse(&ONE.repeat(2)).is_err(), "duplicate name");
        assert!(parse(&ONE.replace("'y'", "'x'")).is_err(), "no change");
        assert!(parse(&ONE.replace("fault", "fauld")).is_err(), "unknown key");
        let one = || parse(ONE).unwrap();
        assert_eq!(chosen(one(), &[]).unwrap().len(), 1);
        assert!(chosen(one(), &["b".to_owned()]).is_err_and(|error| error.to_string().contains("the mutants are a")));
    }

    #[test]
    fn samples_take_turns() {
        let samples = [0, 1, 2, 3].map(|turn| sample((0..7).collect(), 3, turn));
        assert_eq!(samples, [vec![0, 3, 6], vec![1, 4], vec![2, 5], vec![0, 3, 6]]);
    }

    #[test]
    fn a_mutant_applies_only_if_its_text_occurs_once() {
        let mutant = &parse(ONE).unwrap()[0];
        assert_eq!(mutant.apply("1x2").unwrap(), "1y2");
        assert!(mutant.apply("xx").is_err() && mutant.apply("12").is_err());
    }

    #[test]
    fn the_line_of_a_failed_seed_is_parsed() {
        let died = Fate::Died { seed: 7, property: "Election Safety".to_owned(), after: 6 };
        assert_eq!(failure_in("failed seed=7 property=Election Safety after=6"), Some(died));
        assert_eq!(failure_in("failed seed=x property=Election Safety after=6"), None);
        assert_eq!(failure_in("replay: cargo xtask sim --seed 7"), None);
    }

    #[test]
    fn every_mutant_applies_to_the_tree() {
        let mutants = read_catalogue().unwrap();
        assert!(mutants.len() >= 20, "{} mutants are too few", mutants.len());
        for mutant in &mutants {
            let text = fs::read_to_string(workspace_root().join(&mutant.file)).unwrap();
            mutant.apply(&text).unwrap();
        }
    }
}
