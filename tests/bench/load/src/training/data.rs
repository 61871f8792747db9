//! Keys and values like those of an application: paths of many lengths, and mostly small values.

use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;

const KINDS: [&str; 5] = ["carts", "sessions", "inventory/warehouse-north", "u", "orders/open"];
/// A fifth of all keys.
pub(super) const WATCHED_PREFIX: &str = "/shop/carts/";

/// The random choices of one client.
pub(super) struct Data(Pcg64Mcg);

impl Data {
    pub(super) fn new(seed: u64) -> Self {
        Self(Pcg64Mcg::seed_from_u64(seed))
    }

    pub(super) fn below(&mut self, end: usize) -> usize {
        self.0.next_u32() as usize % end
    }

    pub(super) fn one_of<'a>(&mut self, choices: &[&'a str]) -> &'a str {
        choices.get(self.below(choices.len())).expect("the place is below the length")
    }

    /// The prefix of up to twenty keys.
    pub(super) fn folder(&mut self) -> String {
        format!("/shop/{}/{:x}/", self.one_of(&KINDS), self.below(120))
    }

    pub(super) fn key(&mut self) -> String {
        format!("{}{}", self.folder(), self.below(20))
    }

    /// Half of the values have the same size, like the records of one table.
    pub(super) fn value(&mut self) -> String {
        let size_bytes = match self.below(1_000) {
            0..500 => 180,
            500..980 => 1 + self.below(400),
            980..999 => 1_000 + self.below(5_000),
            _ => 70_000,
        };
        self.one_of(&["a", "b", "c"]).repeat(size_bytes)
    }
}
