//! TLS for the connections of `raft-net`.
