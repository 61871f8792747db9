//! Watches: every change once and in order, whichever node serves them.
//!
//! | module | responsible for |
//! |---|---|
//! | `request`, `keys_watch` | the public request and watch |
//! | `resume` | starting a watch at any node, and resuming it at another |
//! | `cursor` | the position from which a watch resumes |
//! | `failure` | which failures end a watch, and which another node may not have |
//! | `stream` | many watches with one reader and no resuming, for proxies such as the etcd gateway |

pub(crate) mod cursor;
mod failure;
pub(crate) mod keys_watch;
pub(crate) mod request;
mod resume;
pub(crate) mod stream;
