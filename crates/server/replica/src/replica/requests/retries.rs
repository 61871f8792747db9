//! A retry adds no work: a copy of a command that is in the log waits for the answer to that command (§6.3).
//!
//! A command that still waits is no original, because its refusal would be for its own deadline and not for that of a copy.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::hash::{BuildHasherDefault, Hasher};

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::ticket::{QueuedCommand, Ticket};
use crate::machine::label::Label;
use crate::replica::shared::pending::RequestId;

#[derive(Debug)]
pub(super) struct Retries {
    /// The commands in the log, by a hash of session and sequence. Nothing depends on their order.
    originals: HashMap<u64, Original, BuildHasherDefault<Hashed>>,
    /// Clients choose their sessions, and must not be able to make the hashes collide.
    seed: u64,
}

/// Passes on a key that is a hash already. The default hasher would cost each command more than all of its admission.
#[derive(Default)]
struct Hashed(u64);

impl Hasher for Hashed {
    fn write_u64(&mut self, hash: u64) {
        self.0 = hash;
    }

    fn write(&mut self, _: &[u8]) {
        unreachable!("the keys are numbers of 64 bits");
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

#[derive(Debug)]
struct Original {
    request: RequestId,
    command: Bytes,
    copies: Vec<RequestId>,
}

impl Retries {
    pub(super) fn new(seed: u64) -> Self {
        Self { originals: HashMap::default(), seed }
    }

    fn key_of(&self, label: Label) -> Option<u64> {
        let both = u128::from(label.session) << 64 | u128::from(label.sequence?);
        Some(xxh3_64_with_seed(&both.to_le_bytes(), self.seed))
    }

    /// Whether `command` would join an original.
    pub(super) fn has_original_of(&self, command: &QueuedCommand) -> bool {
        let original = self.key_of(command.ticket.label).and_then(|key| self.originals.get(&key));
        original.is_some_and(|original| original.command == command.command)
    }

    /// Returns whether `command` has joined its original. Otherwise it may be the original of later copies.
    pub(super) fn join(&mut self, command: &QueuedCommand) -> bool {
        let Ticket { request, label, .. } = command.ticket;
        let Some(key) = self.key_of(label) else { return false };

        match self.originals.entry(key) {
            Entry::Vacant(vacant) => {
                vacant.insert(Original { request, command: command.command.clone(), copies: Vec::new() });
                false
            }
            // With other bytes it may be from another user, who must not get this reply.
            Entry::Occupied(original) if original.get().command != command.command => false,
            Entry::Occupied(original) => {
                original.into_mut().copies.push(request);
                true
            }
        }
    }

    /// Forgets a command that is answered, and returns its copies.
    pub(super) fn take_copies(&mut self, ticket: &Ticket) -> Vec<RequestId> {
        let Some(key) = self.key_of(ticket.label) else { return Vec::new() };

        match self.originals.entry(key) {
            Entry::Occupied(original) if original.get().request == ticket.request => original.remove().copies,
            Entry::Occupied(_) | Entry::Vacant(_) => Vec::new(),
        }
    }

    pub(super) fn drop_answered(&mut self, is_pending: impl Fn(RequestId) -> bool) {
        for original in self.originals.values_mut() {
            original.copies.retain(|copy| is_pending(*copy));
        }
    }
}
