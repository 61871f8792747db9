//! The arguments of random requests. There are few of each sort, so that requests meet, and many lie at an edge.

use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;
use redis_script::Digest;

use crate::frame::Word;

/// Scripts that run their arguments as a command, and return its reply.
pub(crate) const FORWARDERS: [&str; 5] = [
    "return redis.call(unpack(ARGV))",
    "return redis.pcall(unpack(ARGV))",
    "redis.setresp(3) return redis.call(unpack(ARGV))",
    "#!lua\nreturn redis.call(unpack(ARGV))",
    "#!lua flags=no-writes\nreturn redis.call(unpack(ARGV))",
];

/// The keys that mostly have one type.
const KEYS: [(&str, &str); 7] = [
    ("COUNTER", "p1|p2|p3"),
    ("STRING", "s1|s2|s3|w_a|w_b|w_1"),
    ("LIST", "l1|l2|l3"),
    ("HASH", "h1|h2|h_a|h_1"),
    ("SET", "t1|t2|t3"),
    ("ZSET", "z1|z2|z3"),
    ("STREAM", "x1|x2"),
];
const ODD_KEYS: &str = "|k\0\u{7f}\r\n|\u{e9}|k*";

const INTEGER_EDGES: &str = "0|-1|1|2147483647|2147483648|-2147483649|4294967296|9223372036854775807|9223372036854775806|\
    -9223372036854775808|-9223372036854775807|9223372036854775808|4611686018427387904|18446744073709551615|+1|01|-0| 1|1 |1.0|";
const FLOAT_EDGES: &str = "inf|-inf|+inf|Infinity|nan|-0|1e308|-1e308|1e400|1e-400|5e-324|1e17|1e21|1e-7|.5|5.|0x10|1e|1_0|\
    9007199254740993|0.30000000000000004|123456789.123456789| 1|1 |";
const ID_EDGES: &str = "0|0-0|0-1|-|+|$|>|*|1-*|0-*|1-|-1|1-1-1|18446744073709551615|18446744073709551615-18446744073709551615|\
    18446744073709551615-*|3-18446744073709551615|18446744073709551616|(0-0|(-|1700000000000-1|";
const KEYWORDS: &str =
    "nx|xx|gt|lt|ch|get|count|limit|withscores|left|match|block|streams|rev|byscore|store|maxlen|~|=|(|[|x";

/// Each name has its usual values, and those that one in twelve takes.
const POOLS: [(&str, &str, &str); 25] = [
    ("VALUE", "a|b|c|1|2|10|-3|1.5|hello world", "|\0|\u{ff}\r\n|9223372036854775807|-9223372036854775808|007|1e3| 1"),
    ("MEMBER", "a|b|c|d|e|ab|1|2|10|-3", "|\0|a\0|\u{ff}|B|1.5|01"),
    ("FIELD", "a|b|c|1", "|\0|fields"),
    ("INDEX", "0|0|1|2|3|5|-1|-1|-2|-3|-7|100|-100", INTEGER_EDGES),
    ("COUNT", "0|1|1|2|2|3|5|100", INTEGER_EDGES),
    ("INTEGER", "0|1|-1|2|7|-5|100|127|128|255|-128|1000", INTEGER_EDGES),
    ("OFFSET", "0|1|2|5|7|8|9|15|16|31|63|64|100", "-1|134217728|4294967296|9223372036854775807|x|#1"),
    ("FLOAT", "0|1|1|2|3|-1|1.5|0.1|0.2|-2.25|10|3e3", FLOAT_EDGES),
    ("BOUND", "-inf|-inf|+inf|+inf|0|1|2|3|(1|(2|(0|1.5|-1|10", "(|(inf|(-inf|((1|[1|nan|1e400|-0|(-0| 1|1 |"),
    ("LEX", "-|-|+|+|[a|(a|[b|(b|[c|(d|[e|[1|[ab", "[|(|a|-a|+a|[\0|(a\0|"),
    (
        "SECONDS",
        "1|2|60|100|100000",
        "0|-1|9223372036854775|9223370336854775|9223372036854775807|-9223372036854775808|x",
    ),
    ("MILLISECONDS", "50|51|52|102|499|500|1003|1500|100000", INTEGER_EDGES),
    ("UNIX_SECONDS", "1700000001|1700000060|1700100000|1700100000|1800000000", "0|1|-1|1700000000|9223372036854776|x"),
    ("UNIX_MILLISECONDS", "1700000000051|1700000001500|1700100000000|1800000000499", INTEGER_EDGES),
    ("TIMEOUT", "0|0|0.025|0.5|30", "-1|-0.0001|1e-9|inf|nan|1e18|9223372036854775|0x1|x| 1|"),
    ("BLOCK", "0|0|25|500|30000", INTEGER_EDGES),
    ("DATABASE", "0|0|0|1|1|15", "16|-1|2147483648|x|"),
    (
        "PATTERN",
        "*|*|?|??|a*|*1|[a-c]|[^a]*|[lst][12]|*b",
        "|**|\\a|[|[]|[a-|[^|a\\|k\\*|*\0*|[\u{e9}-\u{ff}]*|[a-\u{ff}]*|?*",
    ),
    ("NAME", "a|worker-1|1.5", "|a b|\u{e9}|a\n|a\0 b|\0"),
    ("CHANNEL", "a|b|c1|ab", "|*|\0"),
    ("ID", "1|2|3|5|1-1|2-0|2-1|3-5|4-0|7-0|9-9|1700000000000-0|1700000000000-1|1700000000051-0", ID_EDGES),
    ("GROUP", "g1|g1|g2", "|streams"),
    ("CONSUMER", "c1|c2|c3", "|streams"),
    ("FIELD_TYPE", "u1|u4|u8|i1|i5|i8|i16|u31|i32|u63|i64", "u64|i65|u0|I8|U8|x8|i|"),
    ("CLASSES", "KEA|KEAn|KEgn|EA|KA|Egx|K$lsh|Eztn|Em", "|A|KE|Q|AKEd|Kg$lshzxetdn"),
];

#[derive(Debug)]
pub(crate) struct Random(Pcg64Mcg);

impl Random {
    pub(crate) fn new(seed: u64) -> Self {
        Self(Pcg64Mcg::seed_from_u64(seed))
    }

    pub(crate) fn below(&mut self, bound: usize) -> usize {
        (self.0.next_u64() % bound as u64) as usize
    }

    pub(crate) fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    pub(crate) fn pick<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        items.get(self.below(items.len())).expect("the index is below the length")
    }

    fn among(&mut self, pool: &str) -> Word {
        Word::from(*self.pick(&pool.split('|').collect::<Vec<_>>()))
    }

    fn any_key(&mut self) -> Word {
        let pool = if self.one_in(10) { ODD_KEYS } else { self.pick(&KEYS).1 };
        self.among(pool)
    }

    /// A word that is probably wrong wherever it stands.
    pub(crate) fn junk(&mut self) -> Word {
        let pool = *self.pick(&[INTEGER_EDGES, FLOAT_EDGES, ID_EDGES, KEYWORDS, KEYWORDS]);
        self.among(pool)
    }

    /// A value for a name of `commands.txt`.
    pub(crate) fn value(&mut self, name: &str) -> Word {
        if let Some((_, keys)) = KEYS.iter().find(|(known, _)| *known == name) {
            return if self.one_in(14) { self.any_key() } else { self.among(keys) };
        }
        match name {
            "KEY" => self.any_key(),
            "FORWARDER" => Word::from(*self.pick(&FORWARDERS)),
            "DIGEST" => digest(self.pick::<&str>(&FORWARDERS)),
            // Beyond these sizes Redis changes its encodings, and the map stores values outside its leaves.
            "VALUE" | "MEMBER" if self.one_in(40) => self.among("a|b").repeat(*self.pick(&[65, 300, 1_000])),
            // Elements of every length, and so many that their registers become neighbours.
            "VISITOR" => format!("{:01$}", self.below(100_000), self.below(20)).into(),
            "MANY" => self.below(400).to_string().into(),
            _ => {
                let pool = POOLS.iter().find(|(known, ..)| *known == name);
                let (_, usual, edges) = pool.unwrap_or_else(|| panic!("commands.txt has the unknown name {name}"));
                let pool = if self.one_in(12) { edges } else { usual };
                self.among(pool)
            }
        }
    }
}

pub(crate) fn digest(source: &str) -> Word {
    Digest::of(source.as_bytes()).to_string().into()
}
