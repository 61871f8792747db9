//! The relay: a follower passes the bytes of all its Redis clients to the leader, over one link.
//!
//! The link carries the events of connections one way and deliveries the other, so the executor cannot tell a relayed connection
//! from its own. In particular, a receipt is deleted only when the follower has written the reply to the client's socket.
//!
//! | file | content |
//! |---|---|
//! | `follower` | the link as an upstream |
//! | `leader` | the other end, which acts as many connections |
//! | `frames` | the bytes on the link |

pub(crate) mod follower;
mod frames;
pub(crate) mod leader;

pub use self::frames::RELAY_MAGIC;
