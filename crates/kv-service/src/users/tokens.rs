//! The tokens that are in use at this node. As with etcd's simple tokens, each use extends a token's life here, unless that is turned off.

use std::time::Duration;

use kv_store::Stamp;
use kv_store::auth::{Identity, Token};

use super::recent::Recent;

/// A use is recorded if it extends the life by at least this part of it, so most requests and most tokens cost nothing.
const RESOLUTION: u64 = 60;
/// The most tokens with an extended life. Beyond it the one that was idle longest expires.
const MAX_EXTENDED: usize = 65_536;

/// The user's ID and the expiry that a token was issued with. That names it, and is no secret.
type TokenId = (Option<u64>, Stamp);

/// How long the tokens of a node are valid.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TokenLife {
    /// From the login, and from each use if `is_extended`.
    pub ttl: Duration,
    /// Whether each use begins it again.
    pub is_extended: bool,
}

impl Default for TokenLife {
    fn default() -> Self {
        Self { ttl: Duration::from_secs(3_600), is_extended: true }
    }
}

/// The token of a connection.
#[derive(Debug)]
pub(super) struct TokenInUse {
    id: TokenId,
    /// Its end, as last seen by this connection.
    ends: Stamp,
}

#[derive(Debug, Default)]
pub(crate) struct Tokens {
    pub(crate) life: TokenLife,
    last_uses: Recent<TokenId, Stamp, MAX_EXTENDED>,
}

impl Tokens {
    /// When a token ends that is issued, or used, at `now`.
    pub(super) fn end_after(&self, now: Stamp) -> Stamp {
        now.plus_ns(self.ttl_ns())
    }

    fn ttl_ns(&self) -> u64 {
        u64::try_from(self.life.ttl.as_nanos()).unwrap_or(u64::MAX)
    }

    /// Begins to use a genuine token; `None` if it has expired.
    pub(super) fn begin_use(&mut self, identity: Identity, token: &Token, now: Stamp) -> Option<TokenInUse> {
        let mut used = TokenInUse { id: (identity.user_id(), token.expires), ends: token.expires };
        self.note_use(&mut used, now);
        (now < used.ends).then_some(used)
    }

    /// Extends the life of a token, unless it has expired.
    pub(super) fn note_use(&mut self, used: &mut TokenInUse, now: Stamp) {
        let extended = self.end_after(now);
        if !self.life.is_extended || extended < used.ends.plus_ns(self.ttl_ns() / RESOLUTION) {
            return;
        }
        let elsewhere = self.last_uses.get(&used.id).map(|last| self.end_after(last));
        if now < used.ends.max(elsewhere.unwrap_or_default()) {
            self.last_uses.insert(used.id, now);
            used.ends = extended;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_use_extends_a_token_by_the_chosen_time_unless_its_life_is_fixed() {
        let second = |count: u64| Stamp(count * 1_000_000_000);
        for (is_extended, ends) in [(true, second(14)), (false, second(10))] {
            let life = TokenLife { ttl: Duration::from_secs(10), is_extended };
            let mut tokens = Tokens { life, ..Tokens::default() };
            let issued = tokens.end_after(second(0));
            let mut used = TokenInUse { id: (Some(1), issued), ends: issued };

            tokens.note_use(&mut used, second(4));
            assert_eq!(used.ends, ends);
        }
    }
}
