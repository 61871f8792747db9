//! Notices that the network under a link has stopped carrying its data.
//!
//! Only the kernel's count of acknowledged bytes shows that. Acknowledgements themselves keep arriving on a path that drops
//! large packets alone. And a paused or slow process does not matter: its host acknowledges for it.

use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::sleep;

use crate::platform::InFlight;
use crate::stream::Socket;

/// The round trips that are added to a link's limit: one for the data, and two to notice a lost packet and resend it.
const ROUND_TRIPS: u32 = 3;

/// Waits until no more data has been acknowledged for `limit` and a few round trips.
pub(super) async fn wait_for_silence(socket: &Socket, written: &Notify, limit: Duration) {
    loop {
        written.notified().await;
        if falls_silent(|| socket.in_flight(), limit).await {
            return;
        }
    }
}

/// Watches the data in flight. Returns false once all of it is acknowledged.
async fn falls_silent(in_flight: impl Fn() -> Option<InFlight>, limit: Duration) -> bool {
    // The first sample with the present count of bytes.
    let mut moved: Option<InFlight> = None;
    loop {
        // The pause comes first, so that a busy link does not ask the system after each write.
        sleep(limit / 8).await;
        let Some(latest) = in_flight() else { return false };

        moved.take_if(|moved| moved.acknowledged_bytes != latest.acknowledged_bytes);
        let silence = latest.at - moved.get_or_insert(latest).at;
        if silence >= limit + ROUND_TRIPS * latest.round_trip {
            return true;
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::Instant;

    use super::*;

    const LIMIT: Duration = Duration::from_millis(320);

    /// Watches a connection for a minute of virtual time. One more byte is acknowledged at each `pace`. Returns after how many
    /// milliseconds it counts as silent.
    async fn silent_after(pace_ms: u64, round_trip_ms: u64) -> Option<u128> {
        let begun = Instant::now();
        let in_flight = || {
            let elapsed_ms = u64::try_from(begun.elapsed().as_millis()).unwrap();
            let (at, round_trip) = (Instant::now().into_std(), Duration::from_millis(round_trip_ms));
            (elapsed_ms < 60_000).then_some(InFlight { at, acknowledged_bytes: elapsed_ms / pace_ms, round_trip })
        };
        falls_silent(in_flight, LIMIT).await.then(|| begun.elapsed().as_millis())
    }

    #[tokio::test(start_paused = true)]
    async fn slow_progress_and_long_round_trips_are_no_silence() {
        assert_eq!(silent_after(200, 0).await, None);
        assert_eq!(silent_after(700, 700).await, None);
    }

    #[tokio::test(start_paused = true)]
    async fn silence_is_noticed_after_the_limit_and_three_round_trips() {
        const FIRST_SAMPLE_MS: u128 = 40;
        assert_eq!(silent_after(u64::MAX, 0).await, Some(FIRST_SAMPLE_MS + 320));
        assert_eq!(silent_after(u64::MAX, 400).await, Some(FIRST_SAMPLE_MS + 320 + 3 * 400));
    }
}
