//! All that a driver must do for a server.

use std::collections::BTreeMap;

use raft_core::NodeId;
use raft_storage::internal::Mark;

use super::{Inquiry, LogRead};
use crate::disk::jobs::{DiskJob, MachineJob, SnapshotJob};
use crate::error::NodeError;
use crate::messages::peer::PeerMessage;
use crate::messages::replies::Replies;
use crate::observe::event::NodeEvent;

/// One round of work. Each kind is done in its order, and the kinds are independent of each other. Messages should
/// leave before the jobs begin, so that they travel while the disk works (§10.2.1).
///
/// A driver takes this apart without `..`, so a new kind of work does not compile until every driver handles it.
#[derive(Debug)]
#[must_use]
pub struct Work<M> {
    /// The servers to have links to, if that has changed, each with addresses that are separated by commas and tried
    /// in turn. A link that is closed for this is reported as `LinkDown`.
    pub links: Option<BTreeMap<NodeId, String>>,
    /// Messages for those links. They may be lost; one that cannot be sent at all is reported as `SendFailed`.
    pub messages: Vec<(NodeId, PeerMessage)>,
    /// Addresses at which to ask who is there. Each is reported as `Inquired`.
    pub inquiries: Vec<Inquiry>,
    /// A change of the search for members.
    pub search: Option<Search>,

    /// Jobs for the log's writer.
    pub disk_jobs: Vec<DiskJob>,
    /// Jobs for the snapshots' files.
    pub snapshot_jobs: Vec<SnapshotJob<M>>,
    /// Jobs for a durable or a typed machine.
    pub machine_jobs: Vec<MachineJob>,
    /// Reads of evicted entries, which may finish in any order.
    pub log_reads: Vec<LogRead>,
    /// A mark to put on the disk at once. It must not queue behind jobs that wait for space.
    pub mark: Option<Mark>,

    /// Frames for clients, and connections to close.
    pub replies: Replies,
    /// Events for the log.
    pub events: Vec<NodeEvent>,

    /// What follows this round.
    pub next: Next,
}

/// The search for members at the addresses that a node was given to join.
#[derive(Debug)]
pub enum Search {
    /// Ask at these addresses about once a second, and report each server as `Found`.
    Begin(Vec<String>),
    /// The server has a leader, and needs no more addresses.
    End,
}

/// What a driver does after a round of work.
#[derive(Debug)]
pub enum Next {
    /// Drain the server again.
    Drain,
    /// The iteration is over. Wait for an event, or for the server's next wakeup.
    Wait,
    /// The server has stopped on request, and has answered every request.
    Exit,
    /// The server cannot go on. After [`NodeError::DiskOutdated`], its driver calls [`raft_storage::internal::discard_identity`].
    Fail(NodeError),
}

impl<M> Work<M> {
    pub(crate) fn none() -> Self {
        Self {
            links: None,
            messages: Vec::new(),
            inquiries: Vec::new(),
            search: None,
            disk_jobs: Vec::new(),
            snapshot_jobs: Vec::new(),
            machine_jobs: Vec::new(),
            log_reads: Vec::new(),
            mark: None,
            replies: Replies::default(),
            events: Vec::new(),
            next: Next::Drain,
        }
    }

    /// Whether this round has nothing to do.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        let Self {
            links,
            messages,
            inquiries,
            search,
            disk_jobs,
            snapshot_jobs,
            machine_jobs,
            log_reads,
            mark,
            replies,
            events,
            next: _,
        } = self;

        let has_nothing_for_peers = links.is_none() && messages.is_empty() && inquiries.is_empty() && search.is_none();
        let has_no_jobs = disk_jobs.is_empty() && snapshot_jobs.is_empty() && machine_jobs.is_empty();
        let has_no_replies = replies.frames.is_empty() && replies.closed.is_empty();
        let has_nothing_for_disk = has_no_jobs && log_reads.is_empty() && mark.is_none();

        has_nothing_for_peers && has_nothing_for_disk && has_no_replies && events.is_empty()
    }
}

/// Whether links that dial `dialled` may stay when [`Work::links`] asks for `wanted`. Otherwise they are replaced.
///
/// Links that work are not replaced for having an address to spare. The peer would drop this server's introduction, and
/// with it an address, and replace its own links in turn; the two could go on forever.
#[must_use]
pub fn may_keep_links(dialled: &str, wanted: &str, is_control_link_up: bool) -> bool {
    let is_dialled = |address| dialled.split(',').any(|dialled| dialled == address);

    dialled == wanted || (is_control_link_up && wanted.split(',').all(is_dialled))
}
