//! The messages of clients and servers after the handshake. Frames carry them, postcard-encoded,
//! as their header; a write's `Envelope` is the frame's raw payload and goes to the log unchanged.
//!
//! A wire format: variants are only ever appended.

pub use crate::plain::{WatchEvent, WatchTarget};
pub use crate::protocol::{
    AnyRead, ApiCall, Backup, BackupPart, BackupPlace, Consistency, LeaderChange, Leadership, MemberAddress,
    MemberChange, Members, NodeAddress, NodeStatus, Push, PushBody, ReadResponse, Request, RequestBody, RequestError,
    RequestErrorKind, Response, ResponseBody,
};
