//! The relay: a follower passes the bytes of all its Redis clients to the leader, over one link.
//!
//! The link carries the events of connections one way and deliveries the other, so the executor cannot tell a relayed connection
//! from its own. In particular, a receipt is deleted only when the follower reports that the reply has reached the client's host.
//!
//! | file | content |
//! |---|---|
//! | `follower` | the link as an upstream |
//! | `leader` | the other end, which acts as many connections |
//! | `outbox` | whose input goes next, and whose is dropped |
//! | `gauge` | how much the link holds, which sizes the windows |
//! | `silence` | when it counts as lost |
//! | `frames` | the bytes on the link |

pub(crate) mod follower;
mod frames;
mod gauge;
pub(crate) mod leader;
mod outbox;
mod silence;
#[cfg(test)]
mod tests;

pub use self::frames::RELAY_MAGIC;
