//! A Redis client that changes a value of each type during the upgrade, and knows what they must be.
//!
//! A restart closes its connection, and leaves open whether the last command was applied. So each round is a script that does
//! nothing when it is repeated.

use std::io;

use crate::Redis;
use crate::patience::until;

/// Large enough that feature levels store it differently.
const STRING_BYTES: usize = 200_000;
/// Writing all of the string fills the log of an earlier release quickly, so only every so many rounds touch it.
const ROUNDS_PER_STRING_CHANGE: usize = 10;

/// Returns what each type has counted.
const COUNT: &str = "
    local prefix, round = ARGV[1], tonumber(ARGV[2])
    if redis.call('incrby', prefix .. 'counter', 0) == round - 1 then
        redis.call('incr', prefix .. 'counter')
        redis.call('expire', prefix .. 'counter', 3600)
        redis.call('rpush', prefix .. 'list', round)
        redis.call('hset', prefix .. 'hash', round, 1)
        redis.call('sadd', prefix .. 'set', round)
        redis.call('zadd', prefix .. 'sorted', round, round)
        redis.call('xadd', prefix .. 'stream', '*', 'round', round)
    end
    return {
        redis.call('get', prefix .. 'counter'), redis.call('llen', prefix .. 'list'), redis.call('hlen', prefix .. 'hash'),
        redis.call('scard', prefix .. 'set'), redis.call('zcard', prefix .. 'sorted'), redis.call('xlen', prefix .. 'stream')
    }";

pub(super) struct RedisWriter {
    /// The first one is in use.
    addresses: Vec<String>,
    round: usize,
    /// What the large string must be.
    string: String,
}

impl RedisWriter {
    pub(super) const fn new(addresses: Vec<String>) -> Self {
        Self { addresses, round: 0, string: String::new() }
    }

    /// Plays one round. Each starts at the next node, so that both releases relay to both.
    ///
    /// # Panics
    /// If an acknowledged write is missing, or no node serves.
    pub(super) fn advance(&mut self) {
        self.round += 1;
        until(|| self.try_round(), Result::is_ok).expect("a node serves Redis clients");
    }

    fn try_round(&mut self) -> io::Result<()> {
        self.addresses.rotate_left(1);
        let mut redis = Redis::connect(self.addresses.first().expect("a cluster has a node"))?;
        let round = self.round.to_string();
        let counts = ask(&mut redis, &["EVAL", COUNT, "0", "load:", &round])?;
        assert_eq!(counts, [round.as_str(); 6].join(" "), "each type has counted every round once");
        if self.round % ROUNDS_PER_STRING_CHANGE == 1 { self.change_string(&mut redis) } else { Ok(()) }
    }

    fn change_string(&mut self, redis: &mut Redis) -> io::Result<()> {
        if self.string.is_empty() {
            let initial = "-".repeat(STRING_BYTES);
            ask(redis, &["SETNX", "load:string", &initial])?;
            self.string = initial;
        }
        let mark = self.round.to_string();
        // A prime spreads the marks over the whole string.
        let offset = self.round * 7_919 % (STRING_BYTES - mark.len());
        self.string.replace_range(offset..offset + mark.len(), &mark);
        assert_eq!(ask(redis, &["SETRANGE", "load:string", &offset.to_string(), &mark])?, STRING_BYTES.to_string());
        assert!(ask(redis, &["GET", "load:string"])? == self.string, "the large string is wrong in round {mark}");
        Ok(())
    }
}

/// A node that is not ready yet counts as one that is down.
fn ask(redis: &mut Redis, request: &[&str]) -> io::Result<String> {
    redis.send(request)?;
    let reply = redis.receive()?;
    if reply.starts_with("LOADING") { Err(io::Error::other(reply)) } else { Ok(reply) }
}
