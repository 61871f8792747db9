//! Returns unused memory to the system.
//!
//! Log compaction frees memory in small pieces, which the allocators keep for later use. That is right under
//! load. When writes pause, the memory is returned: with a million keys, a fifth of the process.

use std::time::Duration;

use kv_service::{ClientService, KvMachine};
use raft_node::{Handle, NodeEvent};
use tokio::sync::broadcast::error::RecvError;

/// Writes pause if this time brings only a few: lease renewals and compactions never end.
const PAUSE: Duration = Duration::from_secs(2);
const FEW_ENTRIES: u64 = 100;

/// Returns memory after each snapshot, once writes pause. Ends with the node.
pub(crate) async fn trim_when_idle(handle: Handle<KvMachine, ClientService>) {
    let mut events = handle.events();
    loop {
        match events.recv().await {
            Ok(NodeEvent::SnapshotTaken { .. }) => {}
            Ok(_) | Err(RecvError::Lagged(_)) => continue,
            Err(RecvError::Closed) => return,
        }
        let mut applied = u64::MAX;
        loop {
            tokio::time::sleep(PAUSE).await;
            let Some(status) = handle.status().await else { return };
            let before = std::mem::replace(&mut applied, status.applied_index.0);
            if applied.checked_sub(before).is_some_and(|new| new <= FEW_ENTRIES) {
                break;
            }
        }
        // Snapshots taken meanwhile are covered.
        events = handle.events();
        trim();
    }
}

/// Takes some ten milliseconds for half a gigabyte. Other threads that allocate may have to wait.
#[expect(unsafe_code, reason = "calls of C without a safe wrapper; they take no pointer and move nothing in use")]
fn trim() {
    // SAFETY: both may be called at any time, from any thread.
    unsafe {
        libmimalloc_sys::mi_collect(true);
        // It has the large blocks, and all those of a program that embeds the server.
        #[cfg(target_env = "gnu")]
        libc::malloc_trim(0);
    }
}
