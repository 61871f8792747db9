//! The load generator for raftd.

use anyhow::Result;
use raftd_load::Raftd;

fn main() -> Result<()> {
    raftd_load::main::<Raftd>()
}
