//! Limits the rate of TLS handshakes. Each costs a signature, before anything is known about the dialer.

use std::hash::{BuildHasher, RandomState};
use std::net::IpAddr;
use std::time::Duration;

use kv_service::network_of;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep_until};

/// A quarter of a core with ECDSA.
pub(crate) const MAX_HANDSHAKES_PER_SECOND: u32 = 1_000;
/// How far the handshakes may be ahead of that rate.
const BURST: Duration = Duration::from_millis(16);
/// Addresses share this many queues.
const QUEUES: usize = 256;

/// Lets handshakes begin at a steady rate. Addresses take turns, so that a flood from one delays only itself.
pub(super) struct Pacer {
    queues: Vec<Mutex<()>>,
    hasher: RandomState,
    /// When the next handshake is due.
    next: Mutex<Instant>,
}

impl Pacer {
    pub(super) fn new() -> Self {
        let queues = (0..QUEUES).map(|_| Mutex::new(())).collect();
        Self { queues, hasher: RandomState::new(), next: Mutex::new(Instant::now()) }
    }

    pub(super) async fn wait(&self, from: IpAddr) {
        let _head_of_queue = self.queue(from).lock().await;
        let mut next = self.next.lock().await;
        if *next > Instant::now() + BURST {
            sleep_until(*next - BURST).await;
        }
        *next = Instant::now().max(*next) + Duration::from_secs(1) / MAX_HANDSHAKES_PER_SECOND;
    }

    fn queue(&self, from: IpAddr) -> &Mutex<()> {
        self.queues
            .get(self.hasher.hash_one(network_of(from)) as usize % QUEUES)
            .expect("a remainder is below the divisor")
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    #[tokio::test]
    async fn the_addresses_of_one_ipv6_host_share_a_queue() {
        let pacer = Pacer::new();
        let queue = |host| pacer.queue(IpAddr::from([0x2001, 0xdb8, 0, 1, host, 0, 0, host]));
        assert!((1..100).all(|host| std::ptr::eq(queue(host), queue(0))));
    }

    #[tokio::test(start_paused = true)]
    async fn a_flood_is_paced_and_does_not_delay_other_addresses() {
        let (pacer, flooding, begun) = (Arc::new(Pacer::new()), IpAddr::from([192, 0, 2, 0]), Instant::now());
        let mut others = (1..=255).map(|host| IpAddr::from([192, 0, 2, host]));
        let other = others.find(|other| !std::ptr::eq(pacer.queue(*other), pacer.queue(flooding))).unwrap();
        let mut flood = tokio::task::JoinSet::new();
        for pacer in std::iter::repeat_n(Arc::clone(&pacer), 2_017) {
            flood.spawn(async move { pacer.wait(flooding).await });
        }
        sleep_until(begun + Duration::from_millis(100)).await;
        pacer.wait(other).await;
        assert!(begun.elapsed() <= Duration::from_millis(103), "{:?}", begun.elapsed());
        flood.join_all().await;
        assert_eq!(begun.elapsed().as_secs(), 2);
    }
}
