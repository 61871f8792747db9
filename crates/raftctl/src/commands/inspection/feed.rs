//! The protocol events of all nodes, as they happen.
//!
//! Each node is polled on its own: one that does not respond must not delay the others, whose recorders would stop.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use kv_client::Client;
use raft_view::{Cursor, Detail, Event, Kind, Request};
use tokio::task::JoinSet;

use crate::error::{CommandError, FailureKind};

/// The pause between two polls of a node. Its buffer holds several seconds.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// More than a cluster has members. Nodes beyond it are not followed.
const MAX_NODES: usize = 64;

/// The result of one poll. Its events begin with a header.
pub(crate) struct Polled {
    pub(crate) node: u64,
    pub(crate) events: Result<Vec<Event>, CommandError>,
}

/// Follows the members of a cluster, also those that join later.
pub(crate) struct Feed {
    client: Client,
    detail: Detail,
    nodes: BTreeMap<u64, Followed>,
    /// One for each node.
    polls: JoinSet<Polled>,
}

struct Followed {
    address: String,
    cursor: Option<Cursor>,
    /// Whether a poll has ended, with or without success.
    is_tried: bool,
}

impl Feed {
    pub(crate) async fn start(client: &Client, detail: Detail) -> Result<Self, kv_client::Error> {
        let cluster = client.status_for_dialing().await?;
        let mut feed = Self { client: client.clone(), detail, nodes: BTreeMap::new(), polls: JoinSet::new() };
        for (id, address) in cluster.nodes.iter().filter_map(|node| Some((node.id, node.address.as_ref()?))) {
            feed.follow(id, address);
        }
        Ok(feed)
    }

    pub(crate) fn nodes(&self) -> impl Iterator<Item = u64> {
        self.nodes.keys().copied()
    }

    /// Waits for the next poll of any node. Cancelling it loses nothing.
    pub(crate) async fn next(&mut self) -> Polled {
        let Some(joined) = self.polls.join_next().await else { return std::future::pending().await };
        let polled = joined.expect("polls neither panic nor are they aborted");
        self.nodes.entry(polled.node).and_modify(|node| node.is_tried = true);
        let mut pause = POLL_INTERVAL;
        if let Ok([Event { kind: Kind::Header(header), .. }, ..]) = polled.events.as_deref() {
            self.nodes.entry(polled.node).and_modify(|node| node.cursor = Some(header.cursor));
            for (id, address) in header.addresses.iter().filter_map(|(id, address)| Some((id.parse().ok()?, address))) {
                self.follow(id, address);
            }
            if header.more {
                pause = Duration::ZERO;
            }
        }
        self.poll(polled.node, pause);
        polled
    }

    fn follow(&mut self, id: u64, address: &str) {
        if let Some(node) = self.nodes.get_mut(&id) {
            // A node that has not met a member names its address for peers, so a working address is kept.
            if node.is_tried && node.cursor.is_none() {
                address.clone_into(&mut node.address);
            }
        } else if self.nodes.len() < MAX_NODES {
            self.nodes.insert(id, Followed { address: address.to_owned(), cursor: None, is_tried: false });
            self.poll(id, Duration::ZERO);
        }
    }

    fn poll(&mut self, node: u64, pause: Duration) {
        let Some(Followed { address, cursor, .. }) = self.nodes.get(&node) else { return };
        let (client, address, request) = (self.client.clone(), address.clone(), Request::new(*cursor, self.detail));
        self.polls.spawn(async move {
            tokio::time::sleep(pause).await;
            Polled { node, events: read(&client, &address, request).await }
        });
    }
}

/// Polls one node once.
pub(crate) async fn read(client: &Client, address: &str, request: Request) -> Result<Vec<Event>, CommandError> {
    let unreadable = |error: io::Error| {
        let message = format!("cannot read the events of {address}: {error}; use the raftctl of its release");
        CommandError::new(FailureKind::Server, message)
    };
    raft_view::from_lines(&client.protocol_events(address, request).await?).map_err(unreadable)
}
