//! One direction between two hosts: a queue, a sender with a rate, and the distance. The time is an argument.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use rand_core::{Rng as _, SeedableRng as _};
use rand_pcg::Pcg64Mcg;

/// The properties of the link between two hosts. Each direction has the whole rate, and a queue of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Link {
    /// Each direction delays a packet by half of this.
    pub round_trip: Duration,
    /// The share of packets that are lost, at random.
    pub loss_percent: u32,
    /// The rate in bits per second, if it is limited.
    pub bits_per_second: Option<u64>,
    /// A packet that would wait longer than this for the rate is dropped.
    pub queue: Duration,
    /// Larger packets are dropped without notice, as by a tunnel with a wrong MTU. The hosts send up to 1,500 bytes.
    pub largest_packet_bytes: Option<usize>,
}

impl Link {
    /// Delivers every packet at once.
    pub const PERFECT: Self = Self {
        round_trip: Duration::ZERO,
        loss_percent: 0,
        bits_per_second: None,
        queue: Duration::from_millis(100),
        largest_packet_bytes: None,
    };

    /// Delivers nothing, and reports no error, as if a machine had vanished.
    pub const CUT: Self = Self { loss_percent: 100, ..Self::PERFECT };

    /// Delivers every packet, with this round trip.
    pub const fn with_round_trip(round_trip: Duration) -> Self {
        Self { round_trip, ..Self::PERFECT }
    }

    /// How long a packet occupies the link.
    fn time_to_send(&self, bytes: usize) -> Duration {
        let bits = bytes as u64 * 8;
        self.bits_per_second.map_or(Duration::ZERO, |rate| Duration::from_nanos(bits * 1_000_000_000 / rate))
    }
}

/// The packets in flight in one direction. They arrive in order.
#[derive(Debug)]
pub(super) struct Direction {
    pub(super) link: Link,
    /// Each with the time of its arrival. TCP's windows limit their number.
    in_flight: VecDeque<(Instant, Vec<u8>)>,
    /// When the last packet will have left the queue.
    busy_until: Option<Instant>,
    carried_bytes: u64,
    random: Pcg64Mcg,
}

impl Direction {
    /// Creates a perfect one. The seed decides which packets are lost.
    pub(super) fn new(seed: u64) -> Self {
        let random = Pcg64Mcg::seed_from_u64(seed);
        Self { link: Link::PERFECT, in_flight: VecDeque::new(), busy_until: None, carried_bytes: 0, random }
    }

    /// Accepts a packet, or drops it.
    pub(super) fn send(&mut self, packet: &[u8], now: Instant) {
        let departure = self.busy_until.map_or(now, |busy_until| busy_until.max(now));
        let is_queue_full = departure - now > self.link.queue;
        let is_too_large = self.link.largest_packet_bytes.is_some_and(|largest| packet.len() > largest);
        let is_lost = self.random.next_u32() % 100 < self.link.loss_percent;
        if is_queue_full || is_too_large || is_lost {
            return;
        }
        let sent = departure + self.link.time_to_send(packet.len());
        self.busy_until = Some(sent);
        self.in_flight.push_back((sent + self.link.round_trip / 2, packet.to_vec()));
    }

    pub(super) fn next_arrival(&self) -> Option<Instant> {
        self.in_flight.front().map(|(arrival, _)| *arrival)
    }

    /// Returns the next packet, if it has arrived.
    pub(super) fn receive(&mut self, now: Instant) -> Option<Vec<u8>> {
        let (_, packet) = self.in_flight.pop_front_if(|(arrival, _)| *arrival <= now)?;
        self.carried_bytes += packet.len() as u64;
        Some(packet)
    }

    pub(super) const fn carried_bytes(&self) -> u64 {
        self.carried_bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends packets of these sizes at the same time, and returns after how many ms each of the survivors arrives.
    fn arrivals_ms(link: Link, sizes: &[usize]) -> Vec<u128> {
        let start = Instant::now();
        let mut direction = Direction { link, ..Direction::new(1) };
        sizes.iter().for_each(|size| direction.send(&vec![0; *size], start));
        let mut arrivals = Vec::new();
        while let Some(arrival) = direction.next_arrival() {
            assert_eq!(direction.receive(arrival - Duration::from_nanos(1)), None);
            assert!(direction.receive(arrival).is_some());
            arrivals.push((arrival - start).as_millis());
        }
        arrivals
    }

    #[test]
    fn a_packet_takes_half_a_round_trip() {
        assert_eq!(arrivals_ms(Link::with_round_trip(Duration::from_millis(120)), &[1, 1_500]), [60, 60]);
    }

    #[test]
    fn packets_wait_for_the_rate_until_the_queue_is_full() {
        let link = Link { bits_per_second: Some(800_000), queue: Duration::from_millis(25), ..Link::PERFECT };
        assert_eq!(arrivals_ms(link, &[1_000; 5]), [10, 20, 30]);
    }

    #[test]
    fn the_stated_share_is_lost() {
        let survivors = |loss_percent| arrivals_ms(Link { loss_percent, ..Link::PERFECT }, &[1; 10_000]).len();
        assert_eq!(survivors(0), 10_000);
        assert!((9_400..9_600).contains(&survivors(5)), "{}", survivors(5));
        assert_eq!(survivors(100), 0);
    }
}
