//! The `raftd` binary: see the library.

mod allocator;

use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: allocator::Allocator = allocator::Allocator;

fn main() -> ExitCode {
    raftd::main_with(std::env::args_os(), std::env::vars_os()).into()
}
