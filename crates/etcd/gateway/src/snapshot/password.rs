//! The hash of a password as the text that etcd stores.
//!
//! etcd knows only bcrypt. It keeps any other text, and no password matches that.

use base64::Engine;
use base64::alphabet::BCRYPT;
use base64::engine::GeneralPurpose;
use base64::engine::general_purpose::NO_PAD;
use kv_store::auth::PasswordHash;
use ring::rand::{SecureRandom, SystemRandom};

const BASE64: GeneralPurpose = GeneralPurpose::new(&BCRYPT, NO_PAD);
/// The length of a salt in base64.
const SALT_CHARACTERS: usize = 22;
/// Each login would take minutes beyond this, and all others would wait for it.
const BCRYPT_COSTS: std::ops::RangeInclusive<u32> = 4..=20;
const MAX_MEMORY_KIB: u32 = 1 << 20;
const MAX_PASSES: u32 = 64;

pub(super) fn to_text(hash: &PasswordHash) -> String {
    let (salt, PasswordHash { memory_kib, passes, stored_key, .. }) = (BASE64.encode(hash.salt), hash);
    if hash.is_of_bcrypt() {
        format!("$2a${passes:02}${salt}{}", BASE64.encode(stored_key.split_at(PasswordHash::BCRYPT_BYTES).0))
    } else {
        format!("$raftd${memory_kib}${passes}${salt}{}", BASE64.encode(stored_key))
    }
}

/// `None` if it is neither kind of hash.
pub(super) fn from_text(text: &[u8]) -> Option<PasswordHash> {
    let mut hash = PasswordHash::default();
    let (rest, key_bytes) = match *str::from_utf8(text).ok()?.split('$').collect::<Vec<_>>() {
        ["", "2a" | "2b" | "2y", cost, rest] => {
            hash.passes = cost.parse().ok().filter(|cost| BCRYPT_COSTS.contains(cost))?;
            SystemRandom::new().fill(&mut hash.stored_key).ok()?;
            (rest, PasswordHash::BCRYPT_BYTES)
        }
        ["", "raftd", memory_kib, passes, rest] => {
            hash.memory_kib = memory_kib.parse().ok().filter(|kib| (1..=MAX_MEMORY_KIB).contains(kib))?;
            hash.passes = passes.parse().ok().filter(|passes| (1..=MAX_PASSES).contains(passes))?;
            (rest, hash.stored_key.len())
        }
        _ => return None,
    };
    let (salt, key) = rest.split_at_checked(SALT_CHARACTERS)?;
    hash.salt = BASE64.decode(salt).ok()?.try_into().ok()?;
    let key = BASE64.decode(key).ok().filter(|key| key.len() == key_bytes)?;
    hash.stored_key.split_at_mut(key_bytes).0.copy_from_slice(&key);
    Some(hash)
}
