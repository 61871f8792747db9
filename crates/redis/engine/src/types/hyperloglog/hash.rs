//! Austin Appleby's `MurmurHash64A`. It is a part of the stored format: with any other, a counter would count its elements again.

const SEED: u64 = 0xadc8_3b19;
const MULTIPLIER: u64 = 0xc6a4_a793_5bd1_e995;

pub(super) fn murmur_64a(bytes: &[u8]) -> u64 {
    let multiplied = |word: u64| word.wrapping_mul(MULTIPLIER);
    let folded = |word: u64| word ^ (word >> 47);

    let (words, tail) = bytes.as_chunks();
    let mut hash = SEED ^ multiplied(bytes.len() as u64);
    for word in words {
        let mixed = multiplied(folded(multiplied(u64::from_le_bytes(*word))));
        hash = multiplied(hash ^ mixed);
    }
    if !tail.is_empty() {
        let word = tail.iter().rfold(0, |word, byte| word << 8 | u64::from(*byte));
        hash = multiplied(hash ^ word);
    }
    folded(multiplied(folded(hash)))
}
