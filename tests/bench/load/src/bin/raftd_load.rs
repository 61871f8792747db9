//! The load generator.

fn main() -> anyhow::Result<()> {
    raftd_load::main()
}
