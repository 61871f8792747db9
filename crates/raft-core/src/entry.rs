//! The entries of the log, and the metadata of a snapshot that replaces them (§3.5, §5.1).

use core::fmt;

use bytes::Bytes;

use crate::membership::configuration::Configuration;
use crate::types::{ClusterTime, LogIndex, LogPosition};

/// One entry of the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Entry {
    /// Its term and index.
    pub position: LogPosition,
    /// The cluster time at which the leader created it; never before the previous entry's.
    pub stamp: ClusterTime,
    /// Its content.
    pub payload: Payload,
}

impl Entry {
    /// Its size for batches and limits: the payload plus a fixed share for the header.
    #[must_use]
    pub fn size_bytes(&self) -> usize {
        Self::HEADER_SHARE_BYTES
            + match &self.payload {
                Payload::Noop => 0,
                Payload::Command(command) => command.len(),
                Payload::Configuration(configuration) => configuration.len() * 64,
            }
    }

    pub(crate) const HEADER_SHARE_BYTES: usize = 32;

    /// Its configuration, if it has one.
    pub(crate) const fn configuration(&self) -> Option<&Configuration> {
        match &self.payload {
            Payload::Configuration(configuration) => Some(configuration),
            Payload::Noop | Payload::Command(_) => None,
        }
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.position, f)
    }
}

/// The content of an entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Payload {
    /// A new leader's first entry, which lets it commit the entries before (§3.6.2, §6.4).
    Noop,
    /// A command for the state machine, opaque to the protocol.
    Command(Bytes),
    /// A configuration (§4.1), in effect as soon as it is in the log.
    Configuration(Configuration),
}

/// The metadata of a snapshot (§5.1; lastIndex, lastTerm and lastConfig of Figure 5.3). The driver owns its data.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Snapshot {
    /// The last included entry.
    pub last: LogPosition,
    /// That entry's stamp: cluster time continues from here if no entry follows.
    pub stamp: ClusterTime,
    /// The latest configuration at or before `last`.
    pub configuration: Configuration,
    /// The index of that configuration's entry; 0 if the cluster was formed with it.
    pub configuration_index: LogIndex,
}

/// Writes entries as `5@2 6@2`.
pub(crate) fn write_spaced(f: &mut fmt::Formatter<'_>, entries: &[Entry]) -> fmt::Result {
    for (place, entry) in entries.iter().enumerate() {
        let space = if place == 0 { "" } else { " " };
        write!(f, "{space}{entry}")?;
    }
    Ok(())
}
