//! The members of the cluster (§4): their addresses, and how the membership changes.
//!
//! A configuration names its members by node ID, disk and address. This module has what a server knows besides: which
//! servers have introduced themselves, which respond at an address, which disks request to join, and which feature
//! levels they support.

mod addresses;
mod change;
mod copied_cluster;
mod feature_level;
mod inquiry;
mod join;
mod peers;

use std::collections::BTreeMap;

use raft_core::{Instant, Member, NodeId};

use self::addresses::Addresses;
use self::change::MemberChanges;
pub use self::change::MemberRequest;
use self::copied_cluster::CopyCheck;
use self::feature_level::Levels;
pub use self::feature_level::{LevelBlocked, LevelBlockedReason};
use self::inquiry::Inquiries;
pub use self::inquiry::Inquiry;
use self::join::Joining;
pub(super) use self::join::is_unconfigured;
use self::peers::Peers;

/// What this server knows of the members besides the configuration.
#[derive(Debug)]
pub(crate) struct Membership {
    peers: Peers,
    addresses: Addresses,
    inquiries: Inquiries,
    copy_check: CopyCheck,
    joining: Joining,
    changes: MemberChanges,
    levels: Levels,
    /// Until when this leader expects to replace a silent disk.
    replacing_until: Instant,
    /// Where followers have reported new disks to this leader, while it checks those addresses.
    reported: BTreeMap<NodeId, String>,
    /// The disks that may replace a silent one, while it checks theirs.
    applicants: BTreeMap<NodeId, Member>,
}

impl Membership {
    pub(super) fn new(now: Instant) -> Self {
        Self {
            peers: Peers::new(now),
            addresses: Addresses::default(),
            inquiries: Inquiries::default(),
            copy_check: CopyCheck::default(),
            joining: Joining::default(),
            changes: MemberChanges::default(),
            levels: Levels::default(),
            replacing_until: now,
            reported: BTreeMap::new(),
            applicants: BTreeMap::new(),
        }
    }

    pub(super) fn is_about_to_replace_a_disk(&self, now: Instant) -> bool {
        now < self.replacing_until
    }
}
