//! What only raftd's own crates need: requests, responses and log entries as bytes. A server sees only the decoded types.
//!
//! It is public for the other crates of this workspace, whose `match` over a request then needs no catch-all arm. What is public
//! only here may change in any release.
//!
//! | file | content |
//! |---|---|
//! | `call` | [`ApiCall`], a decoded request, with its right and its size limits |
//! | `entry`, `entry_text`, `peek` | [`LogEntry`], a decoded entry; its words; its key and session without the rest |
//! | `any` | [`AnyWrite`] and [`AnyRead`], which are in those |
//! | [`disguise`] | the requests that travel under the name of another one |
//! | `response`, `reply` | responses and watch messages in each version; the store's reply to an entry |
//! | `wire`, `envelope`, `read_request`, `auth_request`, `details`, `statistics`, `inquiry`, `annex`, `log_copy`, `transfer` | the stable formats |
//! | `op_decoder` | reading nested operations within limits |
//! | `compat` | the released types for decoded entries |

mod annex;
mod any;
mod auth_request;
mod call;
mod command_envelope;
mod details;
pub mod disguise;
mod entry;
mod entry_text;
mod envelope;
mod inquiry;
mod log_copy;
mod op_decoder;
mod peek;
mod read_request;
mod reply;
mod response;
mod statistics;
mod transfer;
mod wire;

pub use self::annex::{AnnexCursor, AnnexHash, AnnexListing, AnnexPage, AnnexPosition, AnnexStatus};
pub use self::any::{AnyRead, AnyWrite};
pub use self::auth_request::{AuthRequest, AuthResponse, AuthStatus, Token};
pub use self::call::{ApiCall, UserCall};
pub use self::command_envelope::Envelope;
pub use self::details::{
    CatchingUp, ClusterNotes, Details, Expiry, Leaderless, LevelBlocker, LevelStatus, MemberAddresses, OwnData,
    ReadOptions, SlowReplication,
};
pub use self::entry::LogEntry;
pub use self::entry_text::EntryText;
pub use self::envelope::{AnyEnvelope, ENVELOPE_VERSION, EnvelopeError, MAX_ENVELOPE_BYTES, Principal, SessionHeader};
pub use self::inquiry::{ClientInfo, ClientList, Findings, Inquiry};
pub use self::log_copy::{BackupLabel, CopiedEntry, EntryContent, EntryMark, FoundLog, LogPage, LogReply, LogRequest};
pub(crate) use self::peek::only_key;
pub use self::peek::{Intent, session_of_write, subjects};
pub use self::read_request::{OpRequest, WatchPush};
pub use self::reply::Reply;
pub use self::response::{ReadResponse, WatchFormat, WatchMessage};
pub use self::statistics::{NodeMemory, NodeStatistics};
pub use self::transfer::{KeysPart, MAX_TRANSFER_KEY_BYTES, TransferPart, TransferRequest};
pub use self::wire::{
    Backup, BackupPart, BackupPlace, Consistency, LeaderChange, Leadership, MemberAddress, MemberChange, Members,
    NodeAddress, NodeStatus, Push, PushBody, Request, RequestBody, RequestError, RequestErrorKind, Response,
    ResponseBody,
};
pub use crate::encoding::Unreadable;
pub use crate::model::EVENT_ORDER_LEVEL;
pub use crate::model::{
    ANY_SIZE_LEVEL, AgedChange, At, Direction, EventOrder, History, HistoryPage, HistoryPlace, Import, ImportedLease,
    ImportedValue, LISTED_BYTES, Listed, ListedItem, Listing, MAX_LARGE_OP_DEPTH, MAX_LARGE_OP_PARTS, MAX_LISTED_SPANS,
    MAX_LONG_KEY_BYTES, MemberRecord, Order, Outline, PinId, Profile, Quoted, Rejection, Roster, RosterChange,
    Shortened, SizeLimits, Span, Summary, Survey, Surveyed, Trail, Wanted,
};
pub use crate::snapshot::preface_bytes;
pub use crate::snapshot::{SnapshotReader, SnapshotRest};
pub use crate::store::Footprint;
