//! The node's events, for its program.
//!
//! A node finds out what its types lose while it starts, before a program can subscribe. Those warnings come only once and stay
//! true, so they are sent again for each new subscriber.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::broadcast;

use crate::observe::event::NodeEvent;

/// How many events a slow subscriber may lag behind before it misses the oldest.
const EVENTS_KEPT: usize = 256;
/// How many warnings are repeated. They must leave room for other events.
const MAX_LASTING: usize = 64;

/// The end of the event loop. The subscribers' streams end when it is dropped.
#[derive(Debug)]
pub(crate) struct Publisher {
    sender: broadcast::Sender<NodeEvent>,
    lasting: Lasting,
}

/// The end of the handles.
#[derive(Clone, Debug)]
pub(crate) struct Subscriptions {
    sender: broadcast::WeakSender<NodeEvent>,
    lasting: Lasting,
}

#[derive(Clone, Debug, Default)]
struct Lasting(Arc<Mutex<Vec<NodeEvent>>>);

impl Lasting {
    fn lock(&self) -> MutexGuard<'_, Vec<NodeEvent>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Publisher {
    pub(crate) fn new() -> Self {
        Self { sender: broadcast::Sender::new(EVENTS_KEPT), lasting: Lasting::default() }
    }

    pub(crate) fn subscriptions(&self) -> Subscriptions {
        Subscriptions { sender: self.sender.downgrade(), lasting: self.lasting.clone() }
    }

    pub(crate) fn publish(&self, event: NodeEvent) {
        // First, so that a subscriber who comes in between gets it twice rather than never.
        if matches!(event, NodeEvent::FieldDropped { .. } | NodeEvent::StateChanges { .. }) {
            let mut lasting = self.lasting.lock();
            if lasting.len() < MAX_LASTING && !lasting.contains(&event) {
                lasting.push(event.clone());
            }
        }

        // There may be no subscriber.
        let _ = self.sender.send(event);
    }
}

impl Subscriptions {
    /// The stream of a node that has stopped has ended.
    pub(crate) fn subscribe(&self) -> broadcast::Receiver<NodeEvent> {
        let Some(sender) = self.sender.upgrade() else { return broadcast::channel(1).1 };
        let receiver = sender.subscribe();

        // The channel cannot address one receiver, so the others get these too.
        for event in self.lasting.lock().iter() {
            let _ = sender.send(event.clone());
        }
        receiver
    }
}
