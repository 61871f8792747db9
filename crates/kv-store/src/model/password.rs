//! Passwords and their hashes. Neither is ever printed.

use std::fmt;
use std::io::{self, Read};

use serde::{Deserialize, Serialize};

use super::MAX_PASSWORD_BYTES;

/// A password of 1 to [`MAX_PASSWORD_BYTES`] bytes.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Vec<u8>")]
pub struct Password(Vec<u8>);

/// Why there is no password.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum PasswordError {
    /// It has no bytes.
    #[error("the password is empty")]
    Empty,
    /// It is over the limit.
    #[error("the password is longer than {MAX_PASSWORD_BYTES} bytes")]
    TooLong,
    /// The file has more than the password.
    #[error("the file has several lines; expected only the password")]
    SeveralLines,
    /// The same password, typed, would be other bytes.
    #[error("the file is not UTF-8, or UTF-16 with a byte-order mark; save it as UTF-8")]
    Encoding,
    /// The file cannot be read.
    #[error("{0}")]
    Unreadable(io::Error),
}

impl Password {
    /// Takes these bytes as they are.
    ///
    /// # Errors
    /// If there are none, or too many.
    pub fn new(bytes: impl Into<Vec<u8>>) -> Result<Self, PasswordError> {
        let bytes = bytes.into();
        match bytes.len() {
            0 => Err(PasswordError::Empty),
            1..=MAX_PASSWORD_BYTES => Ok(Self(bytes)),
            _ => Err(PasswordError::TooLong),
        }
    }

    /// Reads a file of one line. A byte-order mark and line ends are not part of the password.
    ///
    /// # Errors
    /// If the file cannot be read, or has something else.
    pub fn read(file: impl Read) -> Result<Self, PasswordError> {
        let (mut bytes, limit) = (Vec::new(), 4 * MAX_PASSWORD_BYTES);
        if file.take(limit as u64).read_to_end(&mut bytes).map_err(PasswordError::Unreadable)? == limit {
            return Err(PasswordError::TooLong);
        }

        let (text, _, is_malformed) = encoding_rs::UTF_8.decode(&bytes);
        if is_malformed || text.contains('\0') {
            return Err(PasswordError::Encoding);
        }

        let line = text.trim_start_matches('\u{feff}').trim_end_matches(['\r', '\n']);
        if line.contains(['\r', '\n']) { Err(PasswordError::SeveralLines) } else { Self::new(line) }
    }

    /// The secret itself.
    pub fn expose(&self) -> &[u8] {
        &self.0
    }
}

impl TryFrom<Vec<u8>> for Password {
    type Error = PasswordError;

    fn try_from(bytes: Vec<u8>) -> Result<Self, PasswordError> {
        Self::new(bytes)
    }
}

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Password(..)")
    }
}

/// What is stored of a password. Servers compute it with Argon2id.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PasswordHash {
    /// The memory of the computation, in KiB. It is 0 for a hash of bcrypt, from the backup of another program.
    pub memory_kib: u32,
    /// The passes over that memory, or the cost of bcrypt.
    pub passes: u32,
    /// Random bytes.
    pub salt: [u8; 16],
    /// The hash of the derived key; or the 23 bytes of bcrypt's hash, followed by random ones.
    pub stored_key: [u8; 32],
}

impl PasswordHash {
    /// How many bytes a hash of bcrypt has.
    pub const BCRYPT_BYTES: usize = 23;

    /// Whether it is a bcrypt hash, as etcd makes them.
    pub const fn is_of_bcrypt(&self) -> bool {
        self.memory_kib == 0
    }
}

impl fmt::Debug for PasswordHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PasswordHash(..)")
    }
}
