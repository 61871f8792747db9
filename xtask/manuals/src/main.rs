//! Writes the man pages and shell completions of `raftd` and `raftctl` below a folder such as `usr/share`. It links
//! both, which `xtask` must not: that would compile them before each task.

use std::fs::{self, File};
use std::path::PathBuf;

use anyhow::{Context, Result};
use clap_complete::Shell;
use raftctl::tooling::completions;

fn main() -> Result<()> {
    let share = PathBuf::from(std::env::args_os().nth(1).context("usage: raftd-manuals FOLDER")?);
    let folder = |name| fs::create_dir_all(share.join(name)).map(|()| share.join(name));
    for command in [raftd::cli::command_line(), completions::command_line()] {
        clap_mangen::generate_to(command, folder("man/man1")?)?;
    }
    for (shell, shell_of_raftctl, place, file) in [
        (Shell::Bash, completions::Shell::Bash, "bash-completion/completions", "NAME"),
        (Shell::Zsh, completions::Shell::Zsh, "zsh/vendor-completions", "_NAME"),
        (Shell::Fish, completions::Shell::Fish, "fish/vendor_completions.d", "NAME.fish"),
    ] {
        let mut of_raftd = File::create(folder(place)?.join(file.replace("NAME", "raftd")))?;
        clap_complete::generate(shell, &mut raftd::cli::command_line(), "raftd", &mut of_raftd);
        fs::write(folder(place)?.join(file.replace("NAME", "raftctl")), completions::script(shell_of_raftctl))?;
    }
    Ok(())
}
