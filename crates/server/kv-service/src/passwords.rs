//! Password hashes and tokens, after SCRAM (RFC 5802, section 3).
//!
//! Argon2id derives a *client key* from a password, and only a hash of it is stored: the *stored key*. A token is the
//! client key, masked by a MAC of its expiry under the stored key. Every node can unmask and verify it. Its holder lacks
//! the stored key, so it cannot change the expiry. The reader of a backup lacks the client key, so it cannot make a
//! token. A new password or a new user has another salt, which ends all tokens.
//!
//! A password from etcd's snapshot keeps its hash of bcrypt, so that it can go back. Its client key follows from what is stored, so
//! the reader of a backup of raftd can make a token for it. The reader of etcd's snapshot cannot: it lacks the random bytes.

use std::fmt;

use argon2::{Algorithm, Argon2, Block, Params, Version};
use blake2::Blake2sMac256;
use blake2::digest::{KeyInit, Mac};
use kv_store::Stamp;
use kv_store::auth::{Password, PasswordHash, Token};

const BCRYPT_COSTS: std::ops::Range<u32> = 4..32;
/// bcrypt ignores the rest.
const BCRYPT_PASSWORD_BYTES: usize = 72;

const STORED_KEY_LABEL: &[u8] = b"raftd stored key";
/// Marks the hash of [`no_password`].
const SALT_OF_NO_PASSWORD: [u8; 16] = *b"no root password";

/// glibc returns a freed allocation to the system only above a threshold, which it raises up to 32 MiB. It keeps smaller ones, and
/// rarely uses an aligned one again. The part that no hash touches costs no memory.
const RESERVED_BLOCKS: usize = (33 << 20) / Block::SIZE;

/// The memory in which hashes are computed, one at a time. Dropping it returns it to the system.
#[derive(Default)]
pub struct HashMemory(Vec<Block>);

impl fmt::Debug for HashMemory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("HashMemory(..)")
    }
}

impl HashMemory {
    fn blocks(&mut self, count: usize) -> Result<&mut [Block], argon2::Error> {
        let missing = count.max(RESERVED_BLOCKS).saturating_sub(self.0.len());
        self.0.try_reserve_exact(missing).map_err(|_| argon2::Error::OutOfMemory)?;

        self.0.resize(count, Block::new());
        Ok(&mut self.0)
    }
}

/// A password to hash. That takes too long for the event loop.
#[derive(Debug)]
pub struct PasswordJob {
    pub(crate) password: Password,
    /// The hash to compare with. `None` for a new password, and for an unknown user, which takes as long as a known one.
    pub(crate) stored: Option<PasswordHash>,
}

/// The result of a [`PasswordJob`].
pub struct DerivedKey {
    pub(crate) hash: PasswordHash,
    client_key: [u8; 32],
}

impl PasswordJob {
    /// Hashes the password; a new one with the salt and the cost of `fresh`.
    ///
    /// # Errors
    /// If the cost is invalid.
    pub fn run_with(self, fresh: PasswordHash) -> Result<DerivedKey, String> {
        self.derive(fresh, &mut HashMemory::default())
    }

    /// The same with a random salt, 19 MiB and two passes.
    ///
    /// # Errors
    /// If the system gives no random numbers.
    pub fn run_in(self, memory: &mut HashMemory) -> Result<DerivedKey, String> {
        self.derive(fresh_hash()?, memory)
    }

    fn derive(self, fresh: PasswordHash, memory: &mut HashMemory) -> Result<DerivedKey, String> {
        let (mut hash, mut client_key) = (self.stored.unwrap_or(fresh), [0; 32]);
        if hash.is_of_bcrypt() {
            return derive_with_bcrypt(&self.password, hash);
        }

        let failed = |error| format!("cannot hash the password: {error}");
        let cost = Params::new(hash.memory_kib, hash.passes, 1, None).map_err(failed)?;
        let blocks = memory.blocks(cost.block_count()).map_err(failed)?;
        Argon2::new(Algorithm::Argon2id, Version::V0x13, cost)
            .hash_password_into_with_memory(self.password.expose(), &hash.salt, &mut client_key, blocks)
            .map_err(failed)?;

        hash.stored_key = mac(&client_key, STORED_KEY_LABEL).finalize().into_bytes().into();
        Ok(DerivedKey { hash, client_key })
    }
}

fn derive_with_bcrypt(password: &Password, mut hash: PasswordHash) -> Result<DerivedKey, String> {
    if !BCRYPT_COSTS.contains(&hash.passes) {
        return Err(format!("cannot hash the password: bcrypt has no cost {}", hash.passes));
    }
    let terminated: Vec<u8> = password.expose().iter().copied().chain([0]).take(BCRYPT_PASSWORD_BYTES).collect();
    let derived = bcrypt::bcrypt(hash.passes, hash.salt, &terminated);
    hash.stored_key.iter_mut().zip(derived).take(PasswordHash::BCRYPT_BYTES).for_each(|(stored, byte)| *stored = byte);
    Ok(DerivedKey { client_key: hash.stored_key, hash })
}

impl DerivedKey {
    /// Issues a token if this is the key of the `stored` password.
    pub(crate) fn token(&self, stored: &PasswordHash, expires: Stamp) -> Option<Token> {
        is_key_of(&self.client_key, stored).then(|| Token::new(expires, masked(self.client_key, expires, stored)))
    }
}

impl fmt::Debug for DerivedKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DerivedKey(..)")
    }
}

/// Hashes a new password on this thread.
///
/// # Errors
/// As [`PasswordJob::run_in`].
pub fn hash_password(password: Password) -> Result<PasswordHash, String> {
    Ok(PasswordJob { password, stored: None }.run_in(&mut HashMemory::default())?.hash)
}

/// A hash that no password matches. It stands in for that of root where users are enabled without one.
///
/// # Errors
/// If the system gives no random numbers.
pub fn no_password() -> Result<PasswordHash, String> {
    let mut hash = fresh_hash()?;
    hash.salt = SALT_OF_NO_PASSWORD;
    getrandom::fill(&mut hash.stored_key).map_err(no_random_numbers)?;
    Ok(hash)
}

/// Whether [`no_password`] has returned this hash.
#[must_use]
pub fn is_no_password(hash: &PasswordHash) -> bool {
    hash.salt == SALT_OF_NO_PASSWORD
}

/// The cost and the salt of a new password.
fn fresh_hash() -> Result<PasswordHash, String> {
    let mut fresh = PasswordHash::default();
    fresh.memory_kib = Params::DEFAULT_M_COST;
    fresh.passes = Params::DEFAULT_T_COST;
    getrandom::fill(&mut fresh.salt).map_err(no_random_numbers)?;
    Ok(fresh)
}

fn no_random_numbers(error: getrandom::Error) -> String {
    format!("cannot get random numbers for a password's hash: {error}")
}

/// Whether a token was issued for the `stored` password, with this expiry.
pub(crate) fn is_genuine(token: &Token, stored: &PasswordHash) -> bool {
    is_key_of(&masked(token.proof, token.expires, stored), stored)
}

/// Recognizes an attempt to log in when it is repeated against the same `stored` password. It is quick to compute, so it is
/// kept only of wrong passwords.
pub(crate) fn fingerprint(user: &str, given: &Password, stored: Option<&PasswordHash>) -> [u8; 32] {
    let of_user = mac(&stored.map_or([0; 32], |stored| stored.stored_key), user.as_bytes()).finalize().into_bytes();
    mac(&of_user.into(), given.expose()).finalize().into_bytes().into()
}

/// Compares in constant time.
fn is_key_of(client_key: &[u8; 32], stored: &PasswordHash) -> bool {
    let of_key = |key| mac(key, STORED_KEY_LABEL);
    let expected = if stored.is_of_bcrypt() {
        of_key(&stored.stored_key).finalize().into_bytes().into()
    } else {
        stored.stored_key
    };
    of_key(client_key).verify_slice(&expected).is_ok()
}

fn masked(mut key: [u8; 32], expires: Stamp, stored: &PasswordHash) -> [u8; 32] {
    let mask = mac(&stored.stored_key, &expires.0.to_le_bytes()).finalize().into_bytes();
    key.iter_mut().zip(mask).for_each(|(byte, mask)| *byte ^= mask);
    key
}

fn mac(key: &[u8; 32], message: &[u8]) -> Blake2sMac256 {
    Blake2sMac256::new(key.into()).chain_update(message)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn derived(password: &str, salt: u8, stored: Option<&PasswordHash>) -> DerivedKey {
        let mut fresh = PasswordHash::default();
        (fresh.memory_kib, fresh.passes, fresh.salt) = (8, 1, [salt; 16]);
        PasswordJob { password: Password::new(password).unwrap(), stored: stored.cloned() }.run_with(fresh).unwrap()
    }

    /// Stored passwords must verify in every later version. The value is that of Python's argon2-cffi and hashlib.
    #[test]
    fn the_stored_key_is_a_format() {
        let hex = derived("secret", 1, None).hash.stored_key.map(|byte| format!("{byte:02x}")).concat();
        assert_eq!(hex, "65cd0a27fa020426c05f5b8c80a03be26f9a336adaf1a3c823198a867e01610f");
    }

    #[test]
    fn only_the_right_password_gets_a_token() {
        let stored = derived("secret", 1, None).hash;
        assert!(derived("secret", 2, Some(&stored)).token(&stored, Stamp(0)).is_some());
        assert!(derived("Secret", 2, Some(&stored)).token(&stored, Stamp(0)).is_none());
    }

    #[test]
    fn a_token_is_bound_to_its_expiry_and_its_password() {
        let key = derived("secret", 1, None);
        let token = key.token(&key.hash, Stamp(5)).unwrap();
        assert!(is_genuine(&token, &key.hash) && token.expires == Stamp(5));
        assert!(!is_genuine(&token, &derived("secret", 2, None).hash), "the password was set again");
        assert!(!is_genuine(&Token::new(token.expires.plus_ns(1), token.proof), &key.hash), "another expiry");
        let from_backup = masked(key.hash.stored_key, token.expires, &key.hash);
        assert!(!is_genuine(&Token::new(token.expires, from_backup), &key.hash));
    }
}
