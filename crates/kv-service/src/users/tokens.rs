//! The tokens that are in use at this node. As in etcd, each use extends a token's life here.

use kv_store::Stamp;
use kv_store::auth::{Identity, Token};

use super::recent::Recent;
use crate::passwords::TOKEN_LIFETIME_NS;

/// A use is recorded if it extends the life by at least a minute, so most requests and most tokens cost nothing.
const RESOLUTION_NS: u64 = 60_000_000_000;
/// The most tokens with an extended life. Beyond it the one that was idle longest expires.
const MAX_EXTENDED: usize = 65_536;

/// The user's ID and the expiry that a token was issued with. That names it, and is no secret.
type TokenId = (Option<u64>, Stamp);

/// The token of a connection.
#[derive(Debug)]
pub(super) struct TokenInUse {
    id: TokenId,
    /// Its end, as last seen by this connection.
    ends: Stamp,
}

#[derive(Debug, Default)]
pub(super) struct Tokens {
    last_uses: Recent<TokenId, Stamp, MAX_EXTENDED>,
}

impl Tokens {
    /// Begins to use a genuine token; `None` if it has expired.
    pub(super) fn begin_use(&mut self, identity: Identity, token: &Token, now: Stamp) -> Option<TokenInUse> {
        let mut used = TokenInUse { id: (identity.user_id(), token.expires), ends: token.expires };
        self.note_use(&mut used, now);
        (now < used.ends).then_some(used)
    }

    /// Extends the life of a token, unless it has expired.
    pub(super) fn note_use(&mut self, used: &mut TokenInUse, now: Stamp) {
        let extended = now.plus_ns(TOKEN_LIFETIME_NS);
        if extended < used.ends.plus_ns(RESOLUTION_NS) {
            return;
        }
        let elsewhere = self.last_uses.get(&used.id).map(|last| last.plus_ns(TOKEN_LIFETIME_NS));
        if now < used.ends.max(elsewhere.unwrap_or_default()) {
            self.last_uses.insert(used.id, now);
            used.ends = extended;
        }
    }
}
