//! The command `redis` of a session, and the Redis data that is kept of each release.

use serde_json::json;

use crate::Redis;

/// A longer reply is recorded as its length and checksum.
const MAX_RECORDED_BYTES: usize = 1_000;

/// Has no spaces, which separate the words of a command.
pub(super) const LOAD_SCRIPT: &str = "redis SCRIPT LOAD return(redis.call('incrby',KEYS[1],ARGV[1]))";

/// Every type, with deadlines in the year 2100.
pub(super) const WRITE: &str = "
    redis SET text hello ; SET counter 41 ; SET lasting 1 PXAT 4102444800123 ; SETBIT bits 100 1
    redis SET large digits:200000 PXAT 4102444800000
    redis RPUSH list a b c digits:5000 ; LPUSH list first ; LINSERT list BEFORE b between ; EXPIREAT list 4102444801
    redis HSET hash name Ada visits 7 long digits:5000
    redis SADD set red green blue ; SADD numbers 3 1 2
    redis ZADD sorted 1.5 a -inf b 2 c 2 d
    redis XADD stream 1-1 job a ; XADD stream 2-1 job b size 2 ; XADD stream 3-1 job c ; XADD stream 4-1 job d ; XDEL stream 3-1
    redis XGROUP CREATE stream workers 0 ; XGROUP CREATE stream late $ ; XGROUP CREATECONSUMER stream workers idle
    redis XREADGROUP GROUP workers alice COUNT 2 STREAMS stream > ; XACK stream workers 1-1
    redis RPUSH deleted 1 2 ; DEL deleted ; HSET former a 1 ; RENAME former renamed
    redis SELECT 3 ; SET text elsewhere
    redis CONFIG SET notify-keyspace-events Ex
    redis SET expired 1 PX 1
    raftctl set text native
";

/// Reads all of that.
pub(super) const READ: &str = "
    redis MGET text counter lasting expired ; EXISTS deleted former ; PEXPIRETIME lasting ; TTL text ; BITPOS bits 1
    redis GET large ; STRLEN large ; GETRANGE large 65530 65545 ; BITCOUNT large ; PEXPIRETIME large ; TYPE large
    redis LRANGE list 0 3 ; LRANGE list 0 -1 ; EXPIRETIME list
    redis HMGET hash name visits ; HGET hash long ; HLEN hash ; HGETALL renamed
    redis SORT set ALPHA ; SORT numbers ; ZRANGE sorted 0 -1 WITHSCORES ; ZRANK sorted d
    redis XRANGE stream - + ; XPENDING stream workers ; XINFO GROUPS stream
    redis CONFIG GET notify-keyspace-events ; SELECT 3 ; GET text
    raftctl get text | shape
    shaped raftctl du redis/3/
    shaped raftctl hash
";

/// Changes a value of each type.
pub(super) const CHANGE: &str = "
    redis PEXPIREAT large 4102444800999 ; SETRANGE large 65533 changed ; SETBIT large 1500006 1 ; APPEND large end
    redis COPY large copy REPLACE ; PERSIST copy ; SETRANGE copy 250000 far ; GET copy
    redis APPEND text ! ; LPOP list ; RPUSH list last ; HINCRBY hash visits 1 ; SREM set red ; ZINCRBY sorted 1 a
    redis XADD stream 5-* job e ; XREADGROUP GROUP workers bob STREAMS stream > ; XCLAIM stream workers bob 0 2-1
    redis XGROUP CREATECONSUMER stream workers idle
";

/// Fields with deadlines in the year 2100, and with ones that have passed.
pub(super) const WRITE_FIELDS: &str = "
    redis HSET fields lasting 1 early 2 late 3 persisted 4 expired 5 ; HSET emptied only 1
    redis HPEXPIREAT fields 4102444800123 FIELDS 2 early persisted ; HEXPIREAT fields 4102444900 FIELDS 1 late
    redis HPERSIST fields FIELDS 1 persisted ; HPEXPIRE fields 1 FIELDS 1 expired ; HPEXPIRE emptied 1 FIELDS 1 only
";

pub(super) const READ_FIELDS: &str = "
    redis HMGET fields lasting early late persisted expired ; HGET emptied only
    redis HPEXPIRETIME fields FIELDS 5 lasting early late persisted expired
";

pub(super) const CHANGE_FIELDS: &str = "
    redis HINCRBY fields early 1 ; HSET fields late again ; HEXPIREAT fields 4102445000 NX FIELDS 2 lasting early
";

/// Sends `commands` on one connection, and returns a line of JSON for each reply.
pub(super) fn replies(address: &str, commands: &str) -> Vec<String> {
    let mut redis = Redis::ready(address);
    let reply_to = |command: &str| {
        let words: Vec<String> = command.split(' ').map(expand).collect();
        let reply = redis.ask(&words.join(" "));
        assert!(!reply.starts_with("ERR"), "{command}: {reply}");
        if reply.len() > MAX_RECORDED_BYTES {
            json!({"bytes": reply.len(), "crc32c": crc32c::crc32c(reply.as_bytes())}).to_string()
        } else {
            json!({"reply": reply}).to_string()
        }
    };
    commands.split(" ; ").map(reply_to).collect()
}

/// `digits:N` stands for N digits. They count upwards, so that a part in the wrong place shows.
fn expand(word: &str) -> String {
    let Some(length) = word.strip_prefix("digits:") else { return word.to_owned() };
    let digits = (0_u64..).flat_map(|number| number.to_string().into_bytes());
    digits.take(length.parse().expect("a length is a number")).map(char::from).collect()
}
