//! Which commands a machine searches for dropped fields, and what it has found (ADR 0073).
//!
//! A search may encode and decode a command several times. So it is made where another version is expected, and otherwise only if
//! the command has another length than this version would give it. That shows a version whose author has forgotten the new level.
//! Only proof counts then, as the commands of a sound program may differ in their lengths too.

use raft_core::LogIndex;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::dropped_fields::{self, Dropped, Wanted};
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
    /// A field is here twice if proof has followed a suspicion.
    dropped: Vec<Dropped>,
    reported: usize,
    false_leads: u64,
}

impl Losses {
    /// What `state` has lost of the snapshot that it is decoded from.
    pub(super) fn of_snapshot<T: Serialize + DeserializeOwned>(bytes: &[u8], state: &T) -> Self {
        let search = || {
            let difference = dropped_fields::compare(bytes, state)?;
            let dropped = difference.dropped(Wanted::WithData);
            Some(Self { dropped, unshared_field: difference.unshared(), ..Self::default() })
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
            self.note(search(body, command, Wanted::WithData));
        } else if !self.has_later_peer && caught(|| format::has_other_length(body, command)) == Ok(true) {
            self.follow_lead(body, command);
        }
    }

    #[cold]
    fn follow_lead<T: Serialize + DeserializeOwned>(&mut self, body: &[u8], command: &T) {
        let is_due = self.false_leads < MAX_FALSE_LEADS || self.false_leads.is_multiple_of(MAX_FALSE_LEADS);

        // An unknown field may be empty in thousands of commands, and have data in the next.
        let has_new_field =
            || search(body, command, Wanted::Any).iter().any(|field| field.is_proven() && self.is_new(field));

        if is_due && has_new_field() {
            self.note(search(body, command, Wanted::WithData).into_iter().filter(Dropped::is_proven));
        } else {
            self.false_leads += 1;
        }
    }

    fn note(&mut self, fields: impl IntoIterator<Item = Dropped>) {
        for field in fields {
            // Suspicions must leave room for proof.
            let alike = self.dropped.iter().filter(|known| known.is_proven() == field.is_proven());
            if alike.count() < MAX_DROPPED_FIELDS && self.is_new(&field) {
                self.dropped.push(field);
            }
        }
    }

    fn is_new(&self, field: &Dropped) -> bool {
        if field.is_proven() {
            !self.is_proven(&field.path)
        } else {
            self.dropped.iter().all(|known| known.path != field.path)
        }
    }

    pub(super) fn is_proven(&self, path: &str) -> bool {
        self.dropped.iter().any(|known| known.path == path && known.is_proven())
    }

    /// Returns the paths that are new since the last call.
    pub(super) fn take_paths(&mut self) -> Vec<String> {
        let reported = std::mem::replace(&mut self.reported, self.dropped.len());
        self.dropped.iter().skip(reported).map(|field| field.path.clone()).collect()
    }
}

#[cold]
fn search<T: Serialize + DeserializeOwned>(body: &[u8], command: &T, wanted: Wanted) -> Vec<Dropped> {
    caught(|| dropped_fields::find(body, command, wanted)).unwrap_or_default()
}
