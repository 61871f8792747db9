//! A retry adds no work: a copy of a command that is queued or in the log waits for the answer to that command (§6.3).

use std::collections::HashMap;
use std::collections::hash_map::Entry;

use bytes::Bytes;

use super::ticket::{QueuedCommand, Ticket};
use crate::machine::label::Label;
use crate::replica::shared::pending::RequestId;

/// The commands in progress, by session and sequence. Nothing depends on their order.
#[derive(Debug, Default)]
pub(super) struct Retries(HashMap<u128, Original>);

#[derive(Debug)]
struct Original {
    request: RequestId,
    command: Bytes,
    copies: Vec<RequestId>,
}

impl Retries {
    /// Returns whether `command` has joined its original. Otherwise it may be the original of later copies.
    pub(super) fn join(&mut self, command: &QueuedCommand) -> bool {
        let Ticket { request, label, .. } = command.ticket;
        let Some(key) = key_of(label) else { return false };

        match self.0.entry(key) {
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
        let Some(key) = key_of(ticket.label) else { return Vec::new() };

        match self.0.entry(key) {
            Entry::Occupied(original) if original.get().request == ticket.request => original.remove().copies,
            Entry::Occupied(_) | Entry::Vacant(_) => Vec::new(),
        }
    }

    pub(super) fn drop_answered(&mut self, is_pending: impl Fn(RequestId) -> bool) {
        for original in self.0.values_mut() {
            original.copies.retain(|copy| is_pending(*copy));
        }
    }
}

/// One number is hashed faster than two.
fn key_of(label: Label) -> Option<u128> {
    Some(u128::from(label.session) << 64 | u128::from(label.sequence?))
}
