//! Where the members serve Redis clients. The links between nodes carry only the address of the shared port. So a node with further
//! ports asks the others for theirs, and finds them in a header of `/livez`.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use raft_core::NodeId;
use redis_engine::topology::Addresses;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use crate::clients::Time;
use crate::net::{Livez, PeerDialer};

pub(super) const HEADER: &str = "raftd-redis";
/// Stands in the header for what a node does not have.
const ABSENT: &str = "-";
/// As often as a Sentinel pings.
const INTERVAL: Duration = Duration::from_secs(1);
/// A member that does not answer may be starting, and its addresses are needed as soon as it leads.
const RETRY_INTERVAL: Duration = Duration::from_millis(200);
/// A question takes three round trips with TLS. It gets twice the time of the one before, within these bounds.
const MIN_TIMEOUT: Duration = Duration::from_secs(2);
const MAX_TIMEOUT: Duration = Duration::from_secs(8);

/// What a node says about itself. The IDs show that the process at an address is the member that was meant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Listing {
    pub(super) cluster_id: u128,
    pub(super) id: u64,
    pub(super) addresses: Addresses,
}

impl Listing {
    fn to_header(&self) -> String {
        let Addresses { shared, dedicated, sentinel } = &self.addresses;
        let addresses = [shared, dedicated, sentinel].map(|address| address.as_deref().unwrap_or(ABSENT));
        format!("{:x} {} {}", self.cluster_id, self.id, addresses.join(" "))
    }

    /// A later release may append words.
    fn parse(header: &str) -> Option<Self> {
        let [cluster_id, id, addresses @ ..] = *Vec::from_iter(header.split(' ')).first_chunk::<5>()?;
        let [shared, dedicated, sentinel] = addresses.map(|address| (address != ABSENT).then(|| address.to_owned()));
        Some(Self {
            cluster_id: u128::from_str_radix(cluster_id, 16).ok()?,
            id: id.parse().ok()?,
            addresses: Addresses { shared, dedicated, sentinel },
        })
    }
}

/// The last answer of a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Answer {
    /// `None` from a release that does not say.
    pub(super) addresses: Option<Addresses>,
    /// Whether a later question has failed.
    pub(super) is_outdated: bool,
}

#[derive(Debug, Default)]
pub(super) struct Directory {
    own: Mutex<Option<Listing>>,
    /// The header also has the time of the deadlines, for a member that starts while too few clocks can be heard.
    pub(super) time: OnceLock<Arc<Time>>,
    /// Whom to ask, at which address for peers.
    others: watch::Sender<BTreeMap<NodeId, String>>,
    answers: Mutex<BTreeMap<NodeId, Answer>>,
    /// Counts the changes of the answers, so that the event loop notices them without a lock.
    version: AtomicU64,
}

impl Directory {
    pub(super) fn set_members(&self, own: Listing, others: BTreeMap<NodeId, String>) {
        *lock(&self.own) = Some(own);
        lock(&self.answers).retain(|id, _| others.contains_key(id));
        if *self.others.borrow() != others {
            self.others.send_replace(others);
        }
    }

    /// The value of [`HEADER`]. A node that still recovers sends one too, or it would look like an earlier release.
    pub(super) fn header(&self) -> String {
        let Some(listing) = lock(&self.own).as_ref().map(Listing::to_header) else { return ABSENT.to_owned() };

        match self.time.get().and_then(|time| time.confirmed()) {
            Some(time) => format!("{listing} confirmed-time-ms={}", time.as_millis()),
            None => listing,
        }
    }

    pub(super) fn version(&self) -> u64 {
        self.version.load(Ordering::Acquire)
    }

    pub(super) fn answer_of(&self, id: NodeId) -> Option<Answer> {
        lock(&self.answers).get(&id).cloned()
    }

    /// Each member has its own task, so that one which hangs delays no other.
    pub(super) async fn keep_asking(self: Arc<Self>, peers: PeerDialer) {
        let peers = Arc::new(peers);
        let mut others = self.others.subscribe();
        loop {
            let mut tasks = JoinSet::new();
            for (id, address) in others.borrow_and_update().clone() {
                tasks.spawn(Arc::clone(&self).keep_asking_one(Arc::clone(&peers), id, address));
            }
            others.changed().await.expect("the directory holds the sender");
        }
    }

    async fn keep_asking_one(self: Arc<Self>, peers: Arc<PeerDialer>, id: NodeId, address: String) {
        let mut limit = MIN_TIMEOUT;
        loop {
            let asked_at = Instant::now();
            let fresh = timeout(limit, self.ask(&peers, id, address.clone())).await.ok().flatten();
            limit = (2 * asked_at.elapsed()).clamp(MIN_TIMEOUT, MAX_TIMEOUT);
            let pause = if fresh.is_some() { INTERVAL } else { RETRY_INTERVAL };
            let outdated = || self.answer_of(id).map(|last| Answer { is_outdated: true, ..last });
            if let Some(answer) = fresh.or_else(outdated) {
                lock(&self.answers).insert(id, answer);
                self.version.fetch_add(1, Ordering::Release);
            }
            sleep(pause).await;
        }
    }

    async fn ask(&self, peers: &PeerDialer, id: NodeId, address: String) -> Option<Answer> {
        let response = Livez::ask(peers.connect(id, address, MAX_TIMEOUT).await.ok()?).await?;
        let Some(header) = response.header(HEADER) else { return Some(Answer { addresses: None, is_outdated: false }) };
        let listing = Listing::parse(header)?;
        let is_member = listing.id == id.as_u64() && listing.cluster_id == lock(&self.own).as_ref()?.cluster_id;
        is_member.then_some(Answer { addresses: Some(listing.addresses), is_outdated: false })
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Nodes of different releases exchange this text.
    #[test]
    fn a_listing_is_frozen_and_read_back() {
        let addresses =
            Addresses { shared: None, dedicated: Some("[::1]:6379".into()), sentinel: Some("a:26379".into()) };
        let listing = Listing { cluster_id: 255, id: 2, addresses };
        assert_eq!(listing.to_header(), "ff 2 - [::1]:6379 a:26379");
        assert_eq!(Listing::parse("ff 2 - [::1]:6379 a:26379 later"), Some(listing));
        assert_eq!(Listing::parse(&Directory::default().header()), None);
    }
}
