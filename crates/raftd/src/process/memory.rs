//! Returns unused memory to the system.
//!
//! The allocators keep freed memory for later use, and give it back only while they are being used. That is right under load.
//! When writes pause, or memory is short, it is returned at once.

use std::time::Duration;

use kv_service::{ClientService, KvMachine};
use raft_node::Handle;

use crate::platform::{resident_bytes, trim_system_allocator};

/// Writes pause if this time brings only a few: lease renewals and compactions never end.
const PAUSE: Duration = Duration::from_secs(1);
const FEW_ENTRIES: u64 = 100;
/// Less than this is not worth stopping the event loop for.
const WORTHWHILE_BYTES: u64 = 4 << 20;

/// Returns memory whenever the part of the process that holds no data has grown. Ends with the node.
pub(crate) async fn trim_when_idle(handle: Handle<KvMachine, ClientService>) {
    let (mut applied, mut least_spare_bytes) = (0, 0);
    loop {
        tokio::time::sleep(PAUSE).await;
        let observed = handle.with_service(|service, replica| (replica.applied_index().0, service.memory()));
        let Some((index, memory)) = observed.await else { return };
        let is_paused = index.saturating_sub(std::mem::replace(&mut applied, index)) <= FEW_ENTRIES;
        let Some(memory) = memory.filter(|memory| is_paused || memory.is_short) else { continue };
        least_spare_bytes = least_spare_bytes.min(memory.other_bytes());
        if memory.other_bytes() > least_spare_bytes + WORTHWHILE_BYTES {
            // mimalloc collects only the pages of the calling thread, and the node's thread has allocated nearly all.
            handle.with_service(|_, _| collect()).await;
            collect();
            let returned_bytes = memory.resident_bytes.saturating_sub(resident_bytes().unwrap_or(0));
            least_spare_bytes = memory.other_bytes().saturating_sub(returned_bytes);
        }
    }
}

/// Takes some ten milliseconds for half a gigabyte. Other threads that allocate may have to wait.
#[expect(unsafe_code, reason = "a call of C without a safe wrapper; it takes no pointer and moves nothing in use")]
fn collect() {
    // SAFETY: it may be called at any time, from any thread.
    unsafe { libmimalloc_sys::mi_collect(true) };
    // That allocator has the large blocks, and all those of a program that embeds the server.
    trim_system_allocator();
}
