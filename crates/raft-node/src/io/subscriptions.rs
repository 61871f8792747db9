//! The node's events, for its program.
//!
//! A node finds out what its types lose while it starts, before a program can subscribe. Those warnings come only once, so if
//! nobody gets them, they are kept for the next subscriber. No code of the library may subscribe, or it would take them.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::broadcast;
use tokio::sync::broadcast::error::SendError;

use crate::observe::event::NodeEvent;

/// How many events a slow subscriber may lag behind before it misses the oldest.
const EVENTS_KEPT: usize = 256;
/// How many warnings are kept. They must leave room for other events.
const MAX_UNHEARD: usize = 64;

/// The end of the event loop. The subscribers' streams end when it is dropped.
#[derive(Debug)]
pub(crate) struct Publisher {
    sender: broadcast::Sender<NodeEvent>,
    unheard: Unheard,
    /// Whether `unheard` may have the warning of a halted upgrade. It saves a lock in each round of the loop.
    has_kept_halt: bool,
}

/// The end of the handles.
#[derive(Clone, Debug)]
pub(crate) struct Subscriptions {
    sender: broadcast::WeakSender<NodeEvent>,
    unheard: Unheard,
}

/// The warnings that were sent while nobody subscribed. It is empty while there is a subscriber.
#[derive(Clone, Debug, Default)]
struct Unheard(Arc<Mutex<Vec<NodeEvent>>>);

impl Unheard {
    fn lock(&self) -> MutexGuard<'_, Vec<NodeEvent>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Publisher {
    pub(crate) fn new() -> Self {
        Self { sender: broadcast::Sender::new(EVENTS_KEPT), unheard: Unheard::default(), has_kept_halt: false }
    }

    pub(crate) fn subscriptions(&self) -> Subscriptions {
        Subscriptions { sender: self.sender.downgrade(), unheard: self.unheard.clone() }
    }

    pub(crate) fn publish(&mut self, event: NodeEvent) {
        // Locked first, so that no subscriber comes between the sending and the keeping.
        let mut unheard = self.unheard.lock();
        let Err(SendError(event)) = self.sender.send(event) else { return };

        let is_about_types = matches!(event, NodeEvent::FieldDropped { .. } | NodeEvent::StateChanges { .. });
        if is_about_types && unheard.len() < MAX_UNHEARD && !unheard.contains(&event) {
            self.has_kept_halt |= is_halt(&event);
            unheard.push(event);
        }
    }

    /// Drops the kept warnings of a halted upgrade, which are no longer true.
    pub(crate) fn forget_halt(&mut self) {
        if std::mem::take(&mut self.has_kept_halt) {
            self.unheard.lock().retain(|event| !is_halt(event));
        }
    }
}

const fn is_halt(event: &NodeEvent) -> bool {
    matches!(event, NodeEvent::FieldDropped { halts_upgrade: true, .. })
}

impl Subscriptions {
    /// The stream of a node that has stopped has ended.
    pub(crate) fn subscribe(&self) -> broadcast::Receiver<NodeEvent> {
        let Some(sender) = self.sender.upgrade() else { return broadcast::channel(1).1 };

        let mut unheard = self.unheard.lock();
        let receiver = sender.subscribe();
        for event in unheard.drain(..) {
            let _ = sender.send(event);
        }
        receiver
    }
}
