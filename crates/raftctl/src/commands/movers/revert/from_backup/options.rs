//! The flags of `revert --from-backup`.

use kv_client::Keys;
use redis_state::layout::DATABASES;

use crate::arguments::{Arguments, time_to_live};
use crate::source::Source;

/// An end of a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    Left,
    Right,
}

#[derive(Clone, Debug)]
pub(super) struct Options {
    pub(super) keys: Keys,
    pub(super) source: Source,
    pub(super) overwrites: bool,
    /// Where the old elements of a list go, if collections are merged.
    pub(super) merge_at: Option<End>,
    pub(super) into_database: Option<u8>,
    /// For keys whose expiry has ended.
    pub(super) ttl_ms: Option<u64>,
    pub(super) with_locks: bool,
    pub(super) is_dry_run: bool,
    pub(super) asks: bool,
}

impl Options {
    pub(super) fn parse(keys: Keys, file: &[u8], arguments: &Arguments) -> Result<Self, String> {
        for pair in [["--from-backup", "--to"], ["--from-backup", "--ago"], ["--overwrite", "--merge"]] {
            arguments.at_most_one_of(&pair)?;
        }
        let merge_at = match arguments.value("--merge") {
            None => None,
            Some(b"left") => Some(End::Left),
            Some(b"right") => Some(End::Right),
            Some(_) => {
                return Err("--merge takes left or right: the end of a list from which its workers pop".to_owned());
            }
        };
        let into_database = arguments.optional_number("--into-database", 0, (DATABASES - 1).into())?;
        Ok(Self {
            keys,
            source: if file == b"-" { Source::StandardInput } else { Source::file(file)? },
            overwrites: arguments.has("--overwrite"),
            merge_at,
            into_database: into_database.map(|database| database as u8),
            ttl_ms: arguments.value("--ttl").map(time_to_live).transpose()?,
            with_locks: arguments.has("--with-locks"),
            is_dry_run: arguments.has("--dry-run"),
            asks: !arguments.has("--yes"),
        })
    }
}
