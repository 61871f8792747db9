//! Which commands a machine searches for dropped fields, and what it has found (ADR 0073).
//!
//! A search may encode and decode a command several times. So it is made where another version is expected, and otherwise only if
//! the command has another length than this version would give it. That shows a version whose author has forgotten the new level.

use raft_core::LogIndex;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::dropped_fields::{self, Wanted};
use super::format;
use crate::machine::panics::caught;

/// The most dropped fields that are reported. The keys of a map can give one field many paths.
const MAX_DROPPED_FIELDS: usize = 32;
/// Some sound commands never keep their length. After so many that have shown nothing new, only one in so many is searched.
const MAX_FALSE_LEADS: u64 = 256;

/// This is no part of the replicated state.
#[derive(Debug, Default)]
pub(super) struct Losses {
    /// The end of the log at the start.
    pub(super) replay_end: LogIndex,
    /// Whether a peer has announced a higher level. Its commands have new fields, at their defaults.
    pub(super) has_later_peer: bool,
    /// A field that only one of this version and its snapshot has.
    pub(super) unshared_field: Option<String>,
    paths: Vec<String>,
    reported: usize,
    false_leads: u64,
}

impl Losses {
    /// What `state` has lost of the snapshot that it is decoded from.
    pub(super) fn of_snapshot<T: Serialize + DeserializeOwned>(bytes: &[u8], state: &T) -> Self {
        let search = || {
            let difference = dropped_fields::compare(bytes, state)?;
            let paths = difference.dropped(Wanted::WithData);
            Some(Self { paths, unshared_field: difference.unshared(), ..Self::default() })
        };
        caught(search).ok().flatten().unwrap_or_default()
    }

    /// Notes what `command` has lost of the `body` of the entry at `index`.
    #[inline]
    pub(super) fn check_command<T: Serialize + DeserializeOwned>(
        &mut self,
        index: LogIndex,
        is_upgrade: bool,
        body: &[u8],
        command: &T,
    ) {
        if is_upgrade || index <= self.replay_end || body.ends_with(&format::UNVETTED) {
            self.search(body, command);
        } else if !self.has_later_peer && caught(|| format::has_other_length(body, command)) == Ok(true) {
            self.follow_lead(body, command);
        }
    }

    #[cold]
    fn follow_lead<T: Serialize + DeserializeOwned>(&mut self, body: &[u8], command: &T) {
        let is_due = self.false_leads < MAX_FALSE_LEADS || self.false_leads.is_multiple_of(MAX_FALSE_LEADS);

        // An unknown field may be empty in thousands of commands, and have data in the next.
        let has_new_field = || {
            let unknown = caught(|| dropped_fields::find(body, command, Wanted::Any)).unwrap_or_default();
            unknown.iter().any(|path| !self.paths.contains(path))
        };

        if is_due && has_new_field() {
            self.search(body, command);
        } else {
            self.false_leads += 1;
        }
    }

    #[cold]
    fn search<T: Serialize + DeserializeOwned>(&mut self, body: &[u8], command: &T) {
        for path in caught(|| dropped_fields::find(body, command, Wanted::WithData)).unwrap_or_default() {
            if self.paths.len() < MAX_DROPPED_FIELDS && !self.paths.contains(&path) {
                self.paths.push(path);
            }
        }
    }

    /// Returns each path once.
    pub(super) fn take_paths(&mut self) -> Vec<String> {
        let reported = std::mem::replace(&mut self.reported, self.paths.len());
        self.paths.iter().skip(reported).cloned().collect()
    }
}
