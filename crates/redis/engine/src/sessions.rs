//! Connections that outlive their executor (ADR 0076).
//!
//! The node that has a socket keeps a [`Session`]: the input that is not answered, and the connection's state as of the last reply.
//! Each round of replies is a numbered *step*, and comes with a checkpoint for the session. A step that has changed data also
//! leaves a *record* in its batch. The next executor gets the session's [`Ticket`], sends the replies of the recorded steps
//! that the session lacks, and runs the rest of the input.
//!
//! | file | content |
//! |---|---|
//! | `session` | the side of the node that has the socket; start here |
//! | `presence` | whether its client may have left |
//! | `exchange` | what it exchanges with executors |
//! | `trail` | the executor's side of one session |
//! | `records` | steps in the log, and how the missing ones are found |

mod exchange;
mod presence;
mod records;
mod session;
mod trail;

pub(crate) use self::exchange::{Blocked, Edit, Farewell, Point, Saved};
pub use self::exchange::{Notice, SessionId, Ticket};
pub(crate) use self::presence::MIN_TIMEOUT;
pub use self::presence::{Contact, Doubt, Presence};
pub(crate) use self::records::{FREE_RECORDED_BYTES, History, MAX_RECORDED_BYTES, Record};
pub use self::session::{InputBudget, Session};
pub(crate) use self::trail::{SessionTrail, Step};
