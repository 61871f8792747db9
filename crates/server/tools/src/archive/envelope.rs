//! What surrounds the content of an object. docs/internals/formats-archive.md has the layout.
//!
//! The content is compressed, and then either encrypted or followed by a checksum. Both cover the object's name, so that no object can
//! take the place of another.

use std::fs::File;
use std::io::{Read, Write};
use std::path::Path;

use flate2::Compression;
use flate2::bufread::DeflateDecoder;
use flate2::write::DeflateEncoder;
use kv_store::auth::{Password, PasswordError};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce};
use ring::{digest, hkdf, hmac};

const MAGIC: &[u8] = b"raftdarc";
const VERSION: u8 = 1;
const PLAIN: u8 = 0;
const ENCRYPTED: u8 = 1;
const KEY_ID_BYTES: usize = 8;
/// As many hexadecimal digits hold 128 bits. The key is not stretched, so it must not be a password.
const MIN_KEY_BYTES: usize = 32;

/// No object is larger, and neither is its content.
pub(super) const MAX_OBJECT_BYTES: u64 = 16 << 20;

/// Random, and new for each object.
pub(super) type Salt = [u8; 32];

/// Why an object cannot be opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Unopened {
    #[error("it is not an object of an archive")]
    Foreign,
    #[error("it is truncated, altered, or was written under another name")]
    Corrupt,
    #[error("it has version {0}, and this program reads version {VERSION}; upgrade it")]
    UnknownVersion(u8),
    #[error("it is encrypted; pass the key with --key-file")]
    KeyMissing,
    #[error("it is encrypted with another key than that in --key-file")]
    WrongKey,
    #[error("it is not encrypted, so anybody may have written it; omit --key-file if this archive has no key")]
    NotEncrypted,
}

/// The secret from which each object gets a key of its own.
#[derive(Clone)]
pub(super) struct Key(Password);

impl Key {
    /// The error leaves out the name of the file, which may be the key, given by mistake.
    pub(super) fn load(path: &Path) -> Result<Self, String> {
        let read = File::open(path).map_err(PasswordError::Unreadable).and_then(Password::read);
        let key = match read {
            Err(PasswordError::Unreadable(error)) => return Err(format!("cannot read --key-file: {error}")),
            read => read.ok().and_then(|line| Self::new(line.expose().trim_ascii())),
        };
        key.ok_or_else(|| {
            format!("--key-file must have one line of at least {MIN_KEY_BYTES} random characters in UTF-8; create it with `openssl rand -hex 32`")
        })
    }

    pub(super) fn new(secret: &[u8]) -> Option<Self> {
        Password::new(secret).ok().filter(|_| secret.len() >= MIN_KEY_BYTES).map(Self)
    }

    /// Distinguishes a wrong key from a corrupt object.
    fn id(&self) -> [u8; KEY_ID_BYTES] {
        let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, self.0.expose()), b"raftd archive key ID");
        *tag.as_ref().first_chunk().expect("a tag has 32 bytes")
    }

    /// The key encrypts one object only, so its nonce can be fixed.
    fn of_object(&self, salt: &Salt) -> (LessSafeKey, Nonce) {
        let secret = hkdf::Salt::new(hkdf::HKDF_SHA256, salt).extract(self.0.expose());
        let key = secret.expand(&[b"raftd archive object 1"], &CHACHA20_POLY1305).expect("a key is short");
        (LessSafeKey::new(key.into()), Nonce::assume_unique_for_key([0; NONCE_LEN]))
    }
}

pub(super) fn seal(name: &str, content: &[u8], key: Option<&Key>, salt: &Salt) -> Vec<u8> {
    let mut encoder = DeflateEncoder::new(Vec::new(), Compression::fast());
    let mut body = encoder.write_all(content).and_then(|()| encoder.finish()).expect("only memory is written to");
    let Some(key) = key else { return [MAGIC, &[VERSION, PLAIN], &body, checksum(name, &body).as_ref()].concat() };
    let (cipher, nonce) = key.of_object(salt);
    let tag = cipher
        .seal_in_place_separate_tag(nonce, Aad::from(name), &mut body)
        .expect("an object is far below the cipher's limit");
    [MAGIC, &[VERSION, ENCRYPTED], &key.id(), salt, &body, tag.as_ref()].concat()
}

/// Returns the content. The object is decrypted in place.
pub(super) fn open(name: &str, object: &mut [u8], key: Option<&Key>) -> Result<Vec<u8>, Unopened> {
    let (magic, rest) = object.split_at_mut_checked(MAGIC.len()).ok_or(Unopened::Corrupt)?;
    if magic != MAGIC {
        return Err(Unopened::Foreign);
    }
    let body = match (rest, key) {
        ([VERSION, PLAIN, rest @ ..], None) => check(name, rest)?,
        ([VERSION, ENCRYPTED, rest @ ..], Some(key)) => decrypt(name, rest, key)?,
        ([VERSION, PLAIN, ..], Some(_)) => return Err(Unopened::NotEncrypted),
        ([VERSION, ENCRYPTED, ..], None) => return Err(Unopened::KeyMissing),
        ([version, ..], _) if *version > VERSION => return Err(Unopened::UnknownVersion(*version)),
        (_, _) => return Err(Unopened::Corrupt),
    };
    let mut content = Vec::new();
    match DeflateDecoder::new(body).take(MAX_OBJECT_BYTES + 1).read_to_end(&mut content) {
        Ok(size_bytes) if size_bytes as u64 <= MAX_OBJECT_BYTES => Ok(content),
        Ok(_) | Err(_) => Err(Unopened::Corrupt),
    }
}

fn check<'a>(name: &str, rest: &'a [u8]) -> Result<&'a [u8], Unopened> {
    let (body, stated) = rest.split_last_chunk::<{ digest::SHA256_OUTPUT_LEN }>().ok_or(Unopened::Corrupt)?;
    if checksum(name, body).as_ref() == stated { Ok(body) } else { Err(Unopened::Corrupt) }
}

fn decrypt<'a>(name: &str, rest: &'a mut [u8], key: &Key) -> Result<&'a [u8], Unopened> {
    let (id, rest) = rest.split_first_chunk_mut().ok_or(Unopened::Corrupt)?;
    let (salt, sealed) = rest.split_first_chunk_mut().ok_or(Unopened::Corrupt)?;
    let (cipher, nonce) = key.of_object(salt);
    let names_key = *id == key.id();
    match cipher.open_in_place(nonce, Aad::from(name), sealed) {
        Ok(body) if names_key => Ok(body),
        Err(_) if !names_key => Err(Unopened::WrongKey),
        Ok(_) | Err(_) => Err(Unopened::Corrupt),
    }
}

fn checksum(name: &str, body: &[u8]) -> digest::Digest {
    let mut context = digest::Context::new(&digest::SHA256);
    [name.as_bytes(), b"\0", body].into_iter().for_each(|part| context.update(part));
    context.finish()
}
