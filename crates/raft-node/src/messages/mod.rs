//! What a replica exchanges with others: the answers to its clients, and the messages of its peers.

pub(crate) mod answer;
pub(crate) mod node;
pub(crate) mod peer;
pub(crate) mod replies;
