//! What a node does about its memory: it refuses writes that add data while memory is short.
//!
//! That is decided when a write arrives, and never when it is applied: replicas have different memory, and must not differ.

use kv_store::NodeMemory;
use kv_store::api::{RequestError, RequestErrorKind};
use kv_store::protocol::AnyWrite;

use crate::errors::rejection;

/// Checks that a node with this `memory` may take `write`.
pub(crate) fn check_room(memory: Option<&NodeMemory>, write: &AnyWrite) -> Result<(), RequestError> {
    let Some(memory) = memory.filter(|memory| memory.is_short && write.adds_data()) else { return Ok(()) };
    let message = format!(
        "this node is short of memory: it uses {} MiB of {} MiB; delete keys and compact the history, or give the nodes more \
         memory (--memory)",
        memory.resident_bytes >> 20,
        memory.limit_bytes.unwrap_or_default() >> 20
    );
    Err(rejection(RequestErrorKind::NoSpace, message))
}
