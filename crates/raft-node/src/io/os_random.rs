//! Random numbers from the operating system.

pub(crate) fn draw() -> u128 {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).expect("the operating system has random numbers once it has booted");
    u128::from_le_bytes(bytes)
}
