//! The names that are also in the crate's root, as the manual writes them. Rustdoc lists them by topic.

#[cfg(unix)]
pub use crate::backup::{BackupError, Recovery, recover, restore};
pub use crate::cluster::{
    CatchUp, ChangeRefusal, Counters, Effect, LeaderChange, Leadership, LevelBlocked, LevelBlockedReason,
    MemberRequest, MemberRole, MemberStatus, Members, NodeEvent, NodeId, RoleName, Status, Term,
};
pub use crate::errors::{NodeError, RestoreFailure, StartError};
pub use crate::machines::{
    ClusterTime, FeatureLevels, LogIndex, LogPosition, MAX_COMMAND_BYTES, MachineError, Mark, RequestId, RestoreError,
};
pub use crate::network::{ClientSlot, ClientSlots, Limits, Serves};
#[cfg(unix)]
pub use crate::network::{Gate, Incoming, Listeners, Network, Routed, Router};
pub use crate::service::{
    Access, Answer, Caller, ConnectionId, CopyCursor, IMMEDIATELY, LogRead, LogReadDone, NoClients, Replica, Replies,
    Service, StateCopy,
};
