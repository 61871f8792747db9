//! `raftctl`: see the library.

use std::process::ExitCode;

fn main() -> ExitCode {
    raftctl::run_as_program()
}
