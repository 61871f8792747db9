//! Random numbers from the operating system.

pub(crate) fn draw() -> u128 {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).expect("the operating system has random numbers once it has booted");
    u128::from_le_bytes(bytes)
}

pub(crate) fn draw_seed() -> u64 {
    u64::try_from(draw() >> 64).expect("64 bits are left")
}
