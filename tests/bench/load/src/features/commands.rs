//! Redis commands in pipelines, as a table.
//!
//! In a command, `{i}` is its number, `{r}` that of a random element, `{b}` a random bit, `{e}` the last bit, and `{v}` a value.

use anyhow::Result;

use super::resp::{Connection, Words, words};
use super::stage::{Stage, drawn, value};

/// The usual number of elements, or of keys.
const ELEMENTS: usize = 6_000;
/// A bitmap has so many bits for each element.
const BITS_PER_ELEMENT: usize = 200;
/// How often a command is sent that touches a few elements. It may remove one each time.
const OFTEN: usize = ELEMENTS;
/// The same for one that touches hundreds.
const SOMETIMES: usize = 300;
/// The same for one that touches all.
const SELDOM: usize = 10;

/// The commands that are sent for each element before the measurement.
type Data = &'static [&'static str];

const STRINGS: Data = &["SET user:{i} {v}"];
const HASH: Data = &["HSET cart field:{i} {v}"];
const LIST: Data = &["RPUSH queue {v}"];
const SETS: Data = &["SADD tags member:{i}", "SADD others member:{r}"];
const SORTED: Data = &["ZADD scores {r} player:{i}"];
const TWO_SORTED: Data = &["ZADD scores {r} player:{i}", "ZADD bonus {i} player:{r}"];
const BITMAPS: Data = &["SETBIT seen {b} 1", "SETBIT last {e} 1"];
const COUNTERS: Data = &["PFADD monday visitor:{i}", "PFADD tuesday visitor:{r}"];
const STREAM: Data = &["XADD events {i}-1 kind click page {v}"];
const GROUP: Data = &[
    "XADD events {i}-1 kind click page {v}",
    "EVAL redis.pcall('XGROUP','CREATE',KEYS[1],'workers','0') 1 events",
    "XREADGROUP GROUP workers worker:1 COUNT 1 STREAMS events >",
];

/// The data, the measured commands, and how often they are sent.
pub(super) struct Command(Data, &'static [&'static str], usize);

pub(super) const COMMANDS: &[Command] = &[
    Command(STRINGS, &["GET user:{r}"], OFTEN),
    Command(STRINGS, &["SET user:{r} {v}"], OFTEN),
    Command(STRINGS, &["SETEX user:{r} 600 {v}"], OFTEN),
    Command(STRINGS, &["MGET user:{r} user:{i} user:1 nobody"], OFTEN),
    Command(STRINGS, &["MSET user:{r} {v} user:{i} {v}"], OFTEN),
    Command(STRINGS, &["INCR visits:{r}"], OFTEN),
    Command(STRINGS, &["APPEND log {v}"], OFTEN),
    Command(STRINGS, &["SETRANGE user:{r} 9 edited"], OFTEN),
    Command(STRINGS, &["DEL user:{i}"], OFTEN),
    Command(STRINGS, &["EXPIRE user:{r} 600"], OFTEN),
    Command(STRINGS, &["RENAME user:{i} former:{i}"], OFTEN),
    Command(STRINGS, &["SCAN 0 COUNT 200"], SOMETIMES),
    Command(STRINGS, &["KEYS user:*7"], SELDOM),
    Command(STRINGS, &["MULTI", "GET user:{r}", "SET user:{i} {v}", "EXEC"], OFTEN),
    Command(STRINGS, &["EVAL redis.call('SET',KEYS[1],ARGV[1]..redis.call('STRLEN',KEYS[1])) 1 user:{r} {v}"], OFTEN),
    Command(STRINGS, &["INFO"], SOMETIMES),
    Command(HASH, &["HSET cart field:{r} {v}"], OFTEN),
    Command(HASH, &["HGET cart field:{r}"], OFTEN),
    Command(HASH, &["HINCRBY cart count:{r} 3"], OFTEN),
    Command(HASH, &["HDEL cart field:{i}"], OFTEN),
    Command(HASH, &["HEXPIRE cart 600 FIELDS 1 field:{r}"], OFTEN),
    Command(HASH, &["HGETALL cart"], SELDOM),
    Command(HASH, &["COPY cart copy:{i}"], SELDOM),
    Command(LIST, &["LPUSH queue {v}"], OFTEN),
    Command(LIST, &["RPOP queue"], OFTEN),
    Command(LIST, &["LMOVE queue active LEFT RIGHT"], OFTEN),
    Command(LIST, &["LINDEX queue {r}"], OFTEN),
    Command(LIST, &["LTRIM queue 1 -1"], OFTEN),
    Command(LIST, &["LRANGE queue 0 199"], SOMETIMES),
    Command(LIST, &["LREM queue 0 nothing"], SELDOM),
    Command(LIST, &["SORT queue ALPHA LIMIT 0 10"], SELDOM),
    Command(SETS, &["SADD tags new:{r}"], OFTEN),
    Command(SETS, &["SISMEMBER tags member:{r}"], OFTEN),
    Command(SETS, &["SPOP tags"], OFTEN),
    Command(SETS, &["SINTER tags others"], SELDOM),
    Command(SETS, &["SUNIONSTORE both tags others"], SELDOM),
    Command(SORTED, &["ZADD scores {i} player:{r}"], OFTEN),
    Command(SORTED, &["ZINCRBY scores 7 player:{r}"], OFTEN),
    Command(SORTED, &["ZRANK scores player:{r}"], OFTEN),
    Command(SORTED, &["ZPOPMIN scores"], OFTEN),
    Command(SORTED, &["ZRANGEBYSCORE scores {r} +inf WITHSCORES LIMIT 0 200"], SOMETIMES),
    Command(SORTED, &["ZREMRANGEBYRANK scores 0 14"], SOMETIMES),
    Command(SORTED, &["ZRANGESTORE best scores 0 -1"], SELDOM),
    Command(TWO_SORTED, &["ZINTERSTORE total 2 scores bonus"], SELDOM),
    Command(BITMAPS, &["SETBIT seen {b} 1"], OFTEN),
    Command(BITMAPS, &["BITFIELD seen INCRBY u8 {b} 1"], OFTEN),
    Command(BITMAPS, &["BITCOUNT seen"], SOMETIMES),
    Command(BITMAPS, &["BITPOS last 1"], SOMETIMES),
    Command(BITMAPS, &["BITOP XOR changed seen last"], SELDOM),
    Command(COUNTERS, &["PFADD monday guest:{i}"], OFTEN),
    Command(COUNTERS, &["PFCOUNT monday tuesday"], SOMETIMES),
    Command(STREAM, &["XADD events MAXLEN ~ 5000 * kind click page {v}"], OFTEN),
    Command(STREAM, &["XRANGE events {r} + COUNT 100"], SOMETIMES),
    Command(GROUP, &["XACK events workers {i}-1"], OFTEN),
    Command(GROUP, &["XPENDING events workers"], OFTEN),
    Command(GROUP, &["XINFO STREAM events"], OFTEN),
    Command(GROUP, &["XAUTOCLAIM events workers worker:2 0 {r} COUNT 20"], SOMETIMES),
];

impl Command {
    /// The name of the first command.
    pub(super) fn title(&self) -> String {
        format!("`{}`", self.1.iter().flat_map(|line| line.split(' ')).next().unwrap_or_default())
    }

    pub(super) async fn run(&self, stage: &Stage) -> Result<u64> {
        let (Self(data, work, repeats), elements) = (self, stage.size(ELEMENTS));
        let mut client = Connection::open(stage).await?;
        client.call(&expanded(data, elements, elements)).await?;

        let commands = expanded(work, stage.repeats(*repeats), elements);
        stage.measure(client.call(&commands)).await
    }
}

fn expanded(lines: &[&str], count: usize, elements: usize) -> Vec<Words> {
    let bits = elements * BITS_PER_ELEMENT;
    let expand = |number: usize, line: &str| {
        let seed = count + number;
        let numbers = [("{i}", number), ("{r}", drawn(seed, elements)), ("{b}", drawn(seed, bits)), ("{e}", bits)];
        let line = line.replace("{v}", &String::from_utf8_lossy(&value(seed, 70)));
        words(&numbers.iter().fold(line, |line, (mark, number)| line.replace(mark, &number.to_string())))
    };
    (0..count).flat_map(|number| lines.iter().map(move |line| expand(number, line))).collect()
}
