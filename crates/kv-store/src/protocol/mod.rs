//! Requests and log entries as bytes.

mod attributed;
mod details;
mod envelope;
mod only_key;
mod op_decoder;
mod ops;
mod reader;
mod reply;
mod statistics;
mod users;
mod wire;

pub(crate) use self::attributed::decoded;
pub use self::attributed::{Action, Attributed};
pub use self::details::{Details, Expiry, LevelBlocker, LevelStatus, MemberAddresses, ReadOptions};
pub use self::envelope::{
    ENVELOPE_VERSION, Entry, Envelope, EnvelopeError, MAX_ENVELOPE_BYTES, Principal, SessionHeader,
};
pub(crate) use self::envelope::{command_of, decode_header, encoded};
pub(crate) use self::only_key::only_key;
pub use self::ops::{OpEnvelope, OpRequest, WatchPush};
pub(crate) use self::reader::Reader;
pub use self::reply::Reply;
pub use self::statistics::NodeStatistics;
pub use self::users::{AuthRequest, AuthResponse, AuthStatus, Token};
pub use self::wire::{
    Backup, BackupPart, BackupPlace, Consistency, LeaderChange, Leadership, MemberAddress, MemberChange, Members,
    NodeAddress, NodeStatus, Push, PushBody, Request, RequestBody, RequestError, RequestErrorKind, Response,
    ResponseBody,
};
