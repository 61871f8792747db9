//! What a node does about its memory: it refuses writes that add data while memory is short, or an alarm is raised.
//!
//! That is decided when a write arrives, and never when it is applied: replicas have different memory, and must not differ.

use kv_store::api::{RequestError, RequestErrorKind};
use kv_store::protocol::AnyWrite;
use kv_store::{KvStore, NodeMemory};

use crate::errors::rejection;

/// Whether a node with this `memory` refuses the writes that add data.
pub(crate) fn is_full(memory: Option<&NodeMemory>, store: &KvStore) -> bool {
    !store.roster().alarms.is_empty() || memory.is_some_and(|memory| memory.is_short)
}

/// Checks that a node with this `memory` may take `write`.
pub(crate) fn check_room(memory: Option<&NodeMemory>, store: &KvStore, write: &AnyWrite) -> Result<(), RequestError> {
    if !store.roster().alarms.is_empty() && write.adds_data() {
        let message = "an operator has raised the alarm NOSPACE; clear it with `etcdctl alarm disarm`";
        return Err(rejection(RequestErrorKind::NoSpace, message.to_owned()));
    }
    let Some(memory) = memory.filter(|memory| memory.is_short && write.adds_data()) else { return Ok(()) };
    let message = format!(
        "this node is short of memory: it uses {} MiB of {} MiB; delete keys and compact the history, or give the nodes more \
         memory (--memory)",
        memory.resident_bytes >> 20,
        memory.limit_bytes.unwrap_or_default() >> 20
    );
    Err(rejection(RequestErrorKind::NoSpace, message))
}
