//! How long tokens are valid. As with etcd's simple tokens, each use extends a token's life at this node, unless that is turned off.
//!
//! A token ends as soon as either of two clocks says so, since each can go back. Cluster time stops while the cluster is down, and
//! returns to its last entry after a restart, an election or a restore. The wall clock can be set. A node reads both when a
//! connection logs in, and counts the rest of the life on its monotonic clock.

use std::time::Duration;

use kv_store::Stamp;
use kv_store::auth::{Identity, Token};
use raft_core::Instant;

use super::recent::Recent;

/// A use is recorded if it extends the life by at least this part of it, so most requests and most tokens cost nothing.
const RESOLUTION: u32 = 60;
/// The most tokens with an extended life. Beyond it the one that was idle longest expires.
const MAX_EXTENDED: usize = 65_536;
/// The start of 2026 in Unix time. No token has an earlier date: its issuer had no clock that was set, or wrote no dates.
const EARLIEST_DATE: Duration = Duration::from_secs(1_767_225_600);

/// The user's ID and the expiry that a token was issued with. That names it, and is no secret.
type TokenId = (Option<u64>, Stamp);

/// How long the tokens of a node are valid.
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

/// One moment, on each of a node's clocks.
#[derive(Clone, Copy, Debug)]
pub(super) struct Clocks {
    pub(super) monotonic: Instant,
    pub(super) cluster: Stamp,
    /// The time since 1970.
    pub(super) wall: Duration,
}

/// The token of a connection.
#[derive(Debug)]
pub(super) struct TokenInUse {
    id: TokenId,
    /// Its end, as last seen by this connection.
    ends: Instant,
}

impl TokenInUse {
    pub(super) fn has_expired(&self, now: Instant) -> bool {
        now >= self.ends
    }

    /// Keeps it valid on its connection at least until `ends`.
    pub(super) fn keep_until(&mut self, ends: Instant) {
        self.ends = self.ends.max(ends);
    }
}

#[derive(Debug, Default)]
pub(crate) struct Tokens {
    pub(crate) life: TokenLife,
    last_uses: Recent<TokenId, Instant, MAX_EXTENDED>,
}

impl Tokens {
    /// The expiry of a token that is issued `now`: its end in cluster time, rounded up by less than five seconds, so that the
    /// lower 32 bits are its end in Unix seconds. A token's proof covers only this one number, and all releases must agree on that.
    pub(super) fn expiry(&self, now: Clocks) -> Stamp {
        let date_seconds = (now.wall + self.life.ttl).as_nanos().div_ceil(1_000_000_000) as u32;
        let end = now.cluster.plus_ns(u64::try_from(self.life.ttl.as_nanos()).unwrap_or(u64::MAX));

        end.plus_ns(date_seconds.wrapping_sub(end.0 as u32).into())
    }

    /// Begins to use a genuine token; `None` if it has expired.
    pub(super) fn begin_use(&mut self, identity: Identity, token: &Token, now: Clocks) -> Option<TokenInUse> {
        let ends = now.monotonic.after(time_left(token.expires, now));
        let mut used = TokenInUse { id: (identity.user_id(), token.expires), ends };

        self.note_use(&mut used, now.monotonic);
        (!used.has_expired(now.monotonic)).then_some(used)
    }

    /// Extends the life of a token, unless it has expired.
    pub(super) fn note_use(&mut self, used: &mut TokenInUse, now: Instant) {
        let TokenLife { ttl, is_extended } = self.life;
        let extended = now.after(ttl);
        if !is_extended || extended < used.ends.after(ttl / RESOLUTION) {
            return;
        }

        let is_used_elsewhere = self.last_uses.get(&used.id).is_some_and(|last| now < last.after(ttl));
        if is_used_elsewhere || !used.has_expired(now) {
            self.last_uses.insert(used.id, now);
            used.ends = extended;
        }
    }
}

/// The life that is left to a token with this [expiry](Tokens::expiry), without extensions.
fn time_left(expiry: Stamp, now: Clocks) -> Duration {
    let by_cluster = Duration::from_nanos(expiry.0.saturating_sub(now.cluster.0));
    let date = Duration::from_secs((expiry.0 as u32).into());

    if date < EARLIEST_DATE { by_cluster } else { by_cluster.min(date.saturating_sub(now.wall)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    /// So many seconds after some start, on the cluster's clock and on the wall.
    fn clocks(cluster: u32, wall: u32) -> Clocks {
        Clocks {
            monotonic: Instant(0).after(cluster * SECOND),
            cluster: Stamp(u64::from(cluster) * 1_000_000_000),
            wall: EARLIEST_DATE + wall * SECOND,
        }
    }

    fn tokens(is_extended: bool) -> Tokens {
        Tokens { life: TokenLife { ttl: 10 * SECOND, is_extended }, ..Tokens::default() }
    }

    #[test]
    fn a_use_extends_a_token_by_the_chosen_time_unless_its_life_is_fixed() {
        for (is_extended, ends) in [(true, 14), (false, 10)] {
            let mut tokens = tokens(is_extended);
            let token = Token::new(tokens.expiry(clocks(0, 0)), [0; 32]);

            let used = tokens.begin_use(Identity::OWNER, &token, clocks(4, 4)).unwrap();
            assert_eq!(used.ends, Instant(0).after(ends * SECOND));
        }
    }

    #[test]
    fn a_token_ends_by_either_clock() {
        for issued in 100..110 {
            let expiry = tokens(false).expiry(clocks(issued, issued));
            let left = |cluster, wall| time_left(expiry, clocks(cluster, wall));

            assert_eq!(left(issued + 9, issued + 9), SECOND);
            assert_eq!(left(0, issued + 10), Duration::ZERO, "cluster time went back");
            assert_eq!(left(issued + 15, 0), Duration::ZERO, "the wall clock went back");
        }
    }

    #[test]
    fn a_token_without_a_date_ends_by_cluster_time() {
        let expiry = tokens(false).expiry(Clocks { wall: Duration::ZERO, ..clocks(0, 0) });

        assert!(time_left(expiry, clocks(9, 1_000)) >= SECOND);
        assert_eq!(time_left(expiry, clocks(15, 1_000)), Duration::ZERO);
    }
}
