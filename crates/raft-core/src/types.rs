//! Terms, indices, positions, times and identities (§3.3, Figure 3.1).
//!
//! Every number has a type of its own, and none has a value that means "none": that is an `Option`. Index 0 and term 0
//! are the paper's origin: the empty log ends at 0@0.

use core::fmt;
use core::num::NonZeroU64;
use core::time::Duration;

/// The ID of a server, chosen by the operator. It names another disk only after a configuration change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct NodeId(NonZeroU64);

impl NodeId {
    /// The ID `id`; `None` for 0, which no server has.
    #[must_use]
    pub const fn new(id: u64) -> Option<Self> {
        match NonZeroU64::new(id) {
            Some(id) => Some(Self(id)),
            None => None,
        }
    }

    /// The ID as a number.
    #[must_use]
    pub const fn as_u64(self) -> u64 {
        self.0.get()
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

impl fmt::Debug for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// 128 random bits, created with a data directory. A member is a [`NodeId`] with its disk: a wiped disk is another
/// member.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct DiskId(pub u128);

/// 128 random bits, created when a cluster is formed. Servers of different clusters never exchange messages.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ClusterId(pub u128);

macro_rules! display_as_hex {
    ($($name:ident),*) => {$(
        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{:032x}", self.0)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(self, f)
            }
        }
    )*};
}

display_as_hex!(DiskId, ClusterId);

/// How often a data directory has been started. It is durable before the server sends anything; a higher one voids the
/// messages of earlier ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Incarnation(pub u64);

/// A term (§3.3): it has at most one leader. Term 0 is before the first election.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Term(pub u64);

impl Term {
    /// The term after this one.
    ///
    /// # Panics
    /// At `u64::MAX`, which no cluster reaches: see [`Term::MAX_ACCEPTED`].
    #[must_use]
    pub fn next(self) -> Self {
        Self(self.0.checked_add(1).expect("terms are bounded by MAX_ACCEPTED"))
    }

    /// The highest term accepted from a message. An election every nanosecond would take 146 years to reach it, so a
    /// higher term is an error of the peer, and accepting it would leave no terms for later elections.
    pub const MAX_ACCEPTED: Self = Self(1 << 62);
}

impl fmt::Display for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// The index of a log entry, starting at 1. Index 0 is before the first entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct LogIndex(pub u64);

impl LogIndex {
    /// The index after this one.
    ///
    /// # Panics
    /// At `u64::MAX`: an index from a message is compared with the log before it is incremented.
    #[must_use]
    pub fn next(self) -> Self {
        self.plus(1)
    }

    /// The index plus `count`.
    ///
    /// # Panics
    /// Beyond `u64::MAX`, as [`LogIndex::next`].
    #[must_use]
    pub fn plus(self, count: u64) -> Self {
        Self(self.0.checked_add(count).expect("indices count entries that exist"))
    }

    /// The index before this one; 0 stays 0.
    #[must_use]
    pub const fn previous(self) -> Self {
        Self(self.0.saturating_sub(1))
    }
}

impl fmt::Display for LogIndex {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// The term and index of an entry. The derived order (term first, then index) *is* the up-to-date rule of §3.6.1.
///
/// Printed as `index@term`: `7@3`.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct LogPosition {
    /// The term of the leader that created the entry.
    pub term: Term,
    /// Its index in the log.
    pub index: LogIndex,
}

impl LogPosition {
    /// The position before the first entry, where all logs agree.
    pub const ORIGIN: Self = Self { term: Term(0), index: LogIndex(0) };

    /// The position `index` in `term`.
    #[must_use]
    pub const fn new(term: Term, index: LogIndex) -> Self {
        Self { term, index }
    }
}

impl fmt::Display for LogPosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.index, self.term)
    }
}

impl fmt::Debug for LogPosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// A point in this server's monotonic time, in nanoseconds since an origin that the caller chooses. Only differences
/// between instants of one server have a meaning.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Instant(pub u64);

impl Instant {
    /// The instant `duration` later; saturates after 584 years.
    #[must_use]
    pub fn after(self, duration: Duration) -> Self {
        Self(self.0.saturating_add(u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)))
    }

    /// The instant `duration` earlier; the origin if that is later.
    #[must_use]
    pub fn before(self, duration: Duration) -> Self {
        Self(self.0.saturating_sub(u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)))
    }

    /// How long it is since `earlier`; zero if `earlier` is later.
    #[must_use]
    pub const fn since(self, earlier: Self) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }
}

/// Cluster time in nanoseconds: the last stamp in the log, plus the monotonic time that has passed at the
/// leader. It never goes backwards, does not depend on wall clocks, and stops while there is no leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ClusterTime(pub u64);

impl ClusterTime {
    /// How long it is since `earlier`; zero if `earlier` is later.
    #[must_use]
    pub const fn since(self, earlier: Self) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }
}

/// A later time, such as a deadline. It saturates.
impl core::ops::Add<Duration> for ClusterTime {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0.saturating_add(duration.as_nanos().try_into().unwrap_or(u64::MAX)))
    }
}

/// The persistent state except the log (Figure 3.1), written as one record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct HardState {
    /// The latest term this server has seen.
    pub term: Term,
    /// The candidate that got this server's vote in that term.
    pub voted_for: Option<NodeId>,
    /// The minimum recovery point, if the disk has lost entries: the last position that this server may have
    /// acknowledged. Until its log is as up-to-date as that, its votes for less up-to-date logs, its own included, are
    /// conditional ([`crate::LostEntries`]; CTRL, FAST'18).
    pub floor: Option<LogPosition>,
}
