//! What a replica exchanges with others: the answers to its clients, and the messages of its peers.

pub mod answer;
pub mod peer;
pub mod peer_frames;
pub mod replies;
