//! Recordings of a Raft cluster, and the page that plays them.
//!
//! ```
//! use raft_view::{Event, Kind};
//!
//! let event = Event { t: 1_500, node: 2, kind: Kind::Commit { index: 7 } };
//! assert_eq!(raft_view::to_lines([&event]), "{\"t\":1500,\"node\":2,\"type\":\"commit\",\"index\":7}\n");
//! ```

mod event;
mod follow;
mod log;
mod message;
mod page;
mod request;

pub use event::{Event, FORMAT, Fault, Gap, Header, Kind, Role, State, from_lines, to_lines};
pub use log::{Command, Members, Position, Run};
pub use message::{Body, Message};
pub use page::{STYLE, live_page_with_link, playground_page};
pub use page::{content_security_policy, live_page, recording_page};
pub use request::{Cursor, Detail, Request};

/// A word of the format, such as the cause of a role change. Later versions may have more of each kind.
pub type Word = std::borrow::Cow<'static, str>;

#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
