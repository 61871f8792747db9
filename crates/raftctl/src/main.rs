//! `raftctl`: see the library.

use std::process::ExitCode;

fn main() -> ExitCode {
    raftctl::tooling::run_as_program()
}
