//! The `.deb` and the `.tar.gz`, which hold the same files. They are made with tar, gzip and binutils, on any Linux.

use std::env::consts::ARCH;
use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};
use raftd_local::cargo::{Built, Profile, build_programs, target_directory, workspace_root};
use raftd_local::shipped::{PROGRAMS, build_shipped};
use raftd_local::tools::{remove_folder, succeed};

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The program that writes man pages and completions.
const MANUALS: &str = "raftd-manuals";

/// Files and folders of the workspace, and where they are installed.
const FILES: [(&str, &str); 11] = [
    ("xtask/package/archive.env", "etc/raftd/archive.env"),
    ("xtask/package/raftd.toml", "etc/raftd/raftd.toml"),
    ("xtask/package/backup.env", "etc/raftd/backup.env"),
    ("xtask/package/systemd", "usr/lib/systemd/system"),
    ("xtask/package/sysusers.conf", "usr/lib/sysusers.d/raftd.conf"),
    ("docs/monitoring", "usr/share/raftd/monitoring"),
    ("docs", "usr/share/doc/raftd/docs"),
    ("README.md", "usr/share/doc/raftd/README.md"),
    ("CHANGELOG.md", "usr/share/doc/raftd/changelog"),
    ("LICENSE-MIT", "usr/share/doc/raftd/copyright"),
    ("xtask/package/notices/THIRD-PARTY-NOTICES", "usr/share/doc/raftd/THIRD-PARTY-NOTICES"),
];

/// The files into which operators write secrets. systemd reads them as root.
const PRIVATE: [&str; 2] = ["etc/raftd/archive.env", "etc/raftd/backup.env"];

/// Writes both packages, and prints their paths.
pub(super) fn package(is_debug: bool) -> Result<()> {
    // Apart, so that the tests replace no package that was meant for users.
    let target = if is_debug { target_directory()?.join("debug") } else { target_directory()? };
    let (work, packages) = (target.join("package-programs"), target.join("package"));
    remove_folder(&work)?;
    create_folder(&packages)?;
    let root = work.join("root");
    install(&root, is_debug)?;
    archive(&root, &work.join("data.tar.gz"), is_debug)?;

    let control = work.join("control");
    copy(&workspace_root().join("xtask/package/debian"), &control)?;
    let fields = fs::read_to_string(control.join("control"))?;
    let fields = fields.replace("@VERSION@", VERSION).replace("@ARCHITECTURE@", debian_architecture());
    fs::write(control.join("control"), fields.replace("@GLIBC@", &needed_glibc(&root.join("usr/bin"))?))?;
    archive(&control, &work.join("control.tar.gz"), is_debug)?;
    fs::write(work.join("debian-binary"), "2.0\n")?;
    succeed(Command::new("ar").current_dir(&work).args([
        "rcD",
        "deb",
        "debian-binary",
        "control.tar.gz",
        "data.tar.gz",
    ]))?;

    let deb = ("deb", format!("raftd_{VERSION}_{}.deb", debian_architecture()));
    for (file, name) in [deb, ("data.tar.gz", format!("raftd-{VERSION}-{ARCH}-linux.tar.gz"))] {
        fs::rename(work.join(file), packages.join(&name)).with_context(|| format!("cannot write {name}"))?;
        println!("{}", packages.join(name).display());
    }
    Ok(())
}

/// Builds the programs, and installs all files below `root`.
fn install(root: &Path, is_debug: bool) -> Result<()> {
    let built = match is_debug {
        true => build_programs(&PROGRAMS, Profile::Test)?,
        false => Built::in_directory(&build_shipped()?, &PROGRAMS)?,
    };
    let manuals = build_programs(&[MANUALS], if is_debug { Profile::Test } else { Profile::Dev })?;
    create_folder(&root.join("usr/bin"))?;
    for name in PROGRAMS {
        succeed(Command::new("strip").arg(built.find(name)?).arg("-o").arg(root.join("usr/bin").join(name)))?;
    }
    for (source, place) in FILES {
        copy(&workspace_root().join(source), &root.join(place))?;
    }
    let share = root.join("usr/share");
    succeed(Command::new(manuals.find(MANUALS)?).arg(&share))?;
    succeed(Command::new("gzip").current_dir(share).args(["-9nr", "man", "doc/raftd/changelog"]))
}

fn create_folder(path: &Path) -> Result<()> {
    fs::create_dir_all(path).with_context(|| format!("cannot create {}", path.display()))
}

fn copy(from: &Path, to: &Path) -> Result<()> {
    to.parent().map_or(Ok(()), create_folder)?;
    succeed(Command::new("cp").arg("-r").args([from, to]))
}

/// Owners and modes do not depend on the user who builds.
fn archive(folder: &Path, to: &Path, is_debug: bool) -> Result<()> {
    succeed(Command::new("chmod").args(["-R", "u=rwX,go=rX,a-s"]).arg(folder))?;
    for file in PRIVATE.map(|file| folder.join(file)).iter().filter(|file| file.exists()) {
        succeed(Command::new("chmod").arg("600").arg(file))?;
    }

    let mut tar = Command::new("tar");
    tar.args(["--create", "--format=gnu", "--sort=name", "--owner=root:0", "--group=root:0"]);
    tar.args(["--use-compress-program", if is_debug { "gzip -1n" } else { "gzip -9n" }]);
    succeed(tar.arg("--file").arg(to).arg("--directory").arg(folder).arg("."))
}

fn debian_architecture() -> &'static str {
    match ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        "powerpc64" => "ppc64el",
        "x86" => "i386",
        "arm" => "armhf",
        same => same,
    }
}

/// The newest version of the C library that a symbol of the programs in `folder` asks for.
fn needed_glibc(folder: &Path) -> Result<String> {
    let output = Command::new("readelf").current_dir(folder).arg("--version-info").args(PROGRAMS).output();
    let text = String::from_utf8_lossy(&output.context("cannot run readelf; is it installed?")?.stdout).into_owned();
    let minor = |word: &str| word.strip_prefix("GLIBC_2.")?.parse::<u32>().ok();
    Ok(format!("2.{}", text.split_whitespace().filter_map(minor).max().unwrap_or(0)))
}
