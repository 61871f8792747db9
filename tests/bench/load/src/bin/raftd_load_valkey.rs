//! The load generator for Valkey.

fn main() -> anyhow::Result<()> {
    raftd_load::main::<raftd_load::Valkey>()
}
