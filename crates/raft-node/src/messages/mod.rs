//! What a replica exchanges with others: the answers to its clients, and the messages of its peers.

pub(crate) mod answer;
pub(crate) mod peer;
pub(crate) mod peer_frames;
pub(crate) mod replies;
