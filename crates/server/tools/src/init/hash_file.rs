//! The file with which a node sets root's first password without knowing it.
//!
//! It has several lines, which no file with a password may have. So no release mistakes it for a password.

use kv_store::auth::{Password, PasswordHash};
use pem::{EncodeConfig, LineEnding, Pem};

use crate::error::ToolError;

const LABEL: &str = "RAFTD PASSWORD HASH";

pub(super) fn of(password: &Password) -> Result<String, ToolError> {
    let hash = kv_service::hash_password(password.clone()).map_err(ToolError::failed)?;
    let bytes = postcard::to_vec(&hash).map_err(|error| ToolError::failed(error.to_string()))?;
    Ok(pem::encode_config(&Pem::new(LABEL, bytes), EncodeConfig::new().set_line_ending(LineEnding::LF)))
}

/// Returns `None` for a file with any other content.
pub fn parse(content: &[u8]) -> Option<PasswordHash> {
    let (text, ..) = encoding_rs::UTF_8.decode(content);
    let block = pem::parse(text.as_bytes()).ok().filter(|block| block.tag() == LABEL)?;
    postcard::from_bytes(block.contents()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const STORED: &str = "-----BEGIN RAFTD PASSWORD HASH-----
gJgBAo9lrac8yr2jAc4yUmnRxsoIrz4Xh+9qIL9RqbmA7KYxQx3vYDuKPBLQaMWO
hEXqIQ==
-----END RAFTD PASSWORD HASH-----
";

    #[test]
    fn a_stored_file_is_a_hash_and_a_damaged_one_is_no_password() {
        for text in [STORED.to_owned(), format!("\u{feff}{}", STORED.trim().replace('\n', "\r\n"))] {
            assert_eq!(parse(text.as_bytes()).map(|hash| (hash.memory_kib, hash.passes)), Some((19_456, 2)));
        }
        let damaged = STORED.replace("hEXqIQ==\n", "");
        assert!(parse(damaged.as_bytes()).is_none() && Password::read(damaged.as_bytes()).is_err());
    }

    #[test]
    fn utf_16_is_read_too() {
        let saved = Vec::from_iter(format!("\u{feff}{STORED}").encode_utf16().flat_map(u16::to_le_bytes));
        assert_eq!(parse(&saved), Some(parse(STORED.as_bytes()).unwrap()));
    }
}
