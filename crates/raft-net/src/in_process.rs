//! Connections to a server in the same process.

use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

use crate::stream::{Socket, Stream};

/// How much each direction holds before its writer waits.
const BUFFER_BYTES: usize = 64 << 10;

/// A server in this process, reached through memory.
#[derive(Clone)]
pub struct InProcess(Arc<dyn Fn(Stream) + Send + Sync>);

impl InProcess {
    /// `accept` gets the server's end of each connection, and rejects one by dropping it.
    pub fn new(accept: impl Fn(Stream) + Send + Sync + 'static) -> Self {
        Self(Arc::new(accept))
    }

    pub(crate) fn connect(&self) -> Stream {
        let (ours, theirs) = tokio::io::duplex(BUFFER_BYTES);
        (self.0)(Stream::new(theirs, Socket::default()));
        Stream::new(ours, Socket::default())
    }
}

/// A client that holds one stays unwind-safe, as it was released.
impl RefUnwindSafe for InProcess {}
impl UnwindSafe for InProcess {}

impl fmt::Debug for InProcess {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("InProcess").finish_non_exhaustive()
    }
}
