//! Random requests on long strings, mostly near the places where raftd cuts them into chunks.

use anyhow::{Result, ensure};

use crate::frame::{Word, words};
use crate::twins::Twins;
use crate::values::Random;

const STEPS: usize = 1_000;
const KEYS: [&str; 3] = ["a", "b", "c"];
/// The size of raftd's chunks, and that of the longest string without them.
const CHUNK_BYTES: usize = 8_176;
const MAX_WHOLE_BYTES: usize = 16 << 10;

/// [`Draw::word`] replaces the words in capitals.
const FORMS: &[&str] = &[
    "set KEY LONG",
    "set KEY PART keepttl get",
    "append KEY PART",
    "append KEY PART",
    "setrange KEY BYTE PART",
    "setrange KEY BYTE PART",
    "getrange KEY INDEX INDEX",
    "strlen KEY",
    "setbit KEY BIT FLAG",
    "getbit KEY BIT",
    "bitcount KEY INDEX INDEX",
    "bitcount KEY BIT BIT bit",
    "bitpos KEY FLAG INDEX",
    "bitpos KEY FLAG BIT BIT bit",
    "bitfield KEY set TYPE BIT INDEX get TYPE BIT incrby TYPE BIT INDEX get TYPE BIT",
    "bitfield KEY overflow fail incrby TYPE BIT INDEX get TYPE BIT",
    "bitfield_ro KEY get TYPE BIT get TYPE BIT",
    "bitop OPERATOR KEY KEY KEY",
    "bitop not KEY KEY",
    "expire KEY 100",
    "persist KEY",
    "ttl KEY",
    "getex KEY ex 50",
    "getdel KEY",
    "rename KEY KEY",
    "copy KEY KEY replace",
    "move KEY 1",
    "swapdb 0 1",
    "type KEY",
    "incr KEY",
    "llen KEY",
];

/// Compares strings of up to about `size_bytes`, in this version of the protocol.
pub(crate) fn play(twins: &mut Twins<'_>, size_bytes: usize, protocol: u8) -> Result<()> {
    let mut draw = Draw { random: Random::new(size_bytes as u64 + u64::from(protocol)), size_bytes };
    twins.compare_large(&[words(&format!("hello {protocol}"))])?;
    let mut errors = 0;
    for step in 1..=STEPS {
        let form = *draw.random.pick(FORMS);
        errors += twins.compare_large(&[form.split(' ').map(|word| draw.word(word)).collect()])?;
        if step.is_multiple_of(10) {
            twins.compare_large(&[words(&format!("mget {}", KEYS.join(" ")))])?;
        }
    }
    ensure!(errors < STEPS / 5, "{errors} requests fail on both servers");
    Ok(())
}

struct Draw {
    random: Random,
    size_bytes: usize,
}

impl Draw {
    fn word(&mut self, name: &str) -> Word {
        let offset = self.offset();
        let random = &mut self.random;
        match name {
            "KEY" => (*random.pick(&KEYS)).into(),
            "FLAG" => (*random.pick(&["0", "1"])).into(),
            "TYPE" => (*random.pick(&["u1", "i8", "u17", "u63", "i64"])).into(),
            "OPERATOR" => (*random.pick(&["and", "or", "xor"])).into(),
            "INDEX" if random.one_in(3) => format!("-{}", offset + 1).into(),
            "INDEX" | "BYTE" => offset.to_string().into(),
            "BIT" => (8 * offset + random.below(8)).to_string().into(),
            "LONG" => self.bytes(offset),
            "PART" => {
                let len = *random.pick(&[0, 1, 2, 7, CHUNK_BYTES, 2 * CHUNK_BYTES + 1]);
                self.bytes(len)
            }
            literal => literal.into(),
        }
    }

    fn offset(&mut self) -> usize {
        let anywhere = self.random.below(self.size_bytes);
        let start_of_chunk = anywhere - anywhere % CHUNK_BYTES;
        let near = *self.random.pick(&[anywhere, start_of_chunk, start_of_chunk, MAX_WHOLE_BYTES]);
        (near + self.random.below(7)).saturating_sub(4)
    }

    /// The length of the pattern is a prime, so neighbouring chunks differ.
    fn bytes(&mut self, len: usize) -> Word {
        let pattern: Vec<_> = (0..251).map(|_| self.random.below(256) as u8).collect();
        let mut bytes = pattern.repeat(len.div_ceil(pattern.len()));
        bytes.truncate(len);
        bytes
    }
}
