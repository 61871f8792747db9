//! The interface between a [`Server`] and the I/O around it, for the drivers in this workspace. It is internal.

pub use crate::disk::data_dir::{DataDir, LogPlace};
pub use crate::disk::jobs::{MachineDone, MachineJob};
pub use crate::machine::label::{Class, Label};
pub use crate::machine::typed::format::typed_command_words;
pub use crate::replica::work::{Next, Search, Work, may_keep_links};
pub use crate::replica::{ClientName, Completion, PeerEvent, Request, Settings};
pub use crate::server::Server;
pub use crate::server::event::{ClientEvent, Event};
pub use crate::server::handshake_rules::SharedView;
