//! A command with many writes slows down under overload. To fail would leave it half done.

use std::time::Duration;

use kv_client::Error;
use tokio::time::{Instant, sleep};

const PAUSE: Duration = Duration::from_secs(1);
/// A cluster that refuses one write for so long is more than busy.
const PATIENCE: Duration = Duration::from_secs(300);

/// Repeats a write while it is refused because of overload, and certainly not applied.
pub(crate) async fn outlast<T, F: Future<Output = Result<T, Error>>>(write: impl Fn() -> F) -> Result<T, Error> {
    let began = Instant::now();

    loop {
        match write().await {
            Err(error) if error.is_shed() && began.elapsed() < PATIENCE => sleep(PAUSE).await,
            result => return result,
        }
    }
}
