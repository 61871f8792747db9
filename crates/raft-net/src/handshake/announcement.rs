//! What a process announces after the last field of its Hello or Welcome.
//!
//! The first release sends no such bytes, and ignores them. Later releases only append fields. A receiver takes the
//! defaults for fields that the sender did not know, and ignores those that it does not know itself. Invalid bytes
//! announce nothing, so every handshake that the first release accepts stays valid.

use bytes::Bytes;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::frame::{Frame, FrameKind};

/// What a process supports, and other fields that the handshake has gained since the first release. That release
/// announces the [`Default`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Announcement {
    /// The highest feature level that the process supports.
    pub feature_level: u32,
    /// The disk that the sender expects at the other end, if it knows it.
    pub to_disk: Option<u128>,
    /// The server's limit for the cluster's feature level, whatever the members support.
    pub raise_to: Option<u32>,
    /// Whether the server accepts peers without TLS on an address other than loopback.
    pub accepts_plaintext: bool,
    /// How much the server is preferred as the leader, if its operator has said so.
    pub leader_priority: Option<u8>,
    /// Whether the dialling leader has been asked to add the server that it dials.
    pub is_invitation: bool,
    /// What the server accepts on its links beside the messages of the first release: 1 if it keeps the chunks of a snapshot
    /// that arrive while it stores an earlier one.
    pub link_version: u32,
    /// A random number of the process. Two processes on copies of one disk can have the same incarnation.
    pub process: Option<u64>,
    /// What the sender has heard from the disk in `to_disk`.
    pub promises: Promises,
}

/// What a peer has heard from a disk. A disk that has less has been rolled back, or is a copy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Promises {
    /// Its latest start.
    pub incarnation: u64,
    /// Its latest term.
    pub term: u64,
    /// Its vote in that term, if the peer knows it.
    pub vote: Option<u64>,
    /// The term and the index of the last committed entry that it has stored.
    pub stored: (u64, u64),
}

/// The last fields are omitted while they have their defaults, so the bytes of earlier releases stay the same.
impl Serialize for Announcement {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let first = (self.feature_level, self.to_disk, self.raise_to);
        let later = (self.accepts_plaintext, self.leader_priority, self.is_invitation, self.link_version);
        if self.process.is_some() {
            return (first, later, self.process, self.promises).serialize(serializer);
        }

        match later {
            (false, None, false, 0) => first.serialize(serializer),
            (true, None, false, 0) => (first, true).serialize(serializer),
            (accepts_plaintext, priority, false, 0) => (first, accepts_plaintext, priority).serialize(serializer),
            (accepts_plaintext, priority, true, 0) => (first, accepts_plaintext, priority, true).serialize(serializer),
            all => (first, all).serialize(serializer),
        }
    }
}

impl Announcement {
    /// Announces support for all feature levels up to `feature_level`.
    #[must_use]
    pub const fn of_level(feature_level: u32) -> Self {
        Self {
            feature_level,
            to_disk: None,
            raise_to: None,
            accepts_plaintext: false,
            leader_priority: None,
            is_invitation: false,
            link_version: 0,
            process: None,
            promises: Promises { incarnation: 0, term: 0, vote: None, stored: (0, 0) },
        }
    }

    /// Adds the disk that the sender expects.
    #[must_use]
    pub const fn with_to_disk(self, to_disk: Option<u128>) -> Self {
        Self { to_disk, ..self }
    }

    /// Adds the limit for the cluster's feature level.
    #[must_use]
    pub const fn with_raise_to(self, raise_to: Option<u32>) -> Self {
        Self { raise_to, ..self }
    }

    /// Returns the frame of a Hello or Welcome, followed by this announcement. Without one, it is the first release's
    /// frame.
    pub(super) fn frame_with(&self, kind: FrameKind, fields: &impl Serialize) -> Frame {
        if *self == Self::default() {
            Frame::new(kind, fields, Bytes::new())
        } else {
            Frame::new(kind, &(fields, self), Bytes::new())
        }
    }

    /// Decodes the bytes after the last field of a Hello or Welcome.
    pub(super) fn read(mut bytes: &[u8]) -> Self {
        // In the order of the struct, in which they are written.
        Self {
            feature_level: next_field(&mut bytes),
            to_disk: next_field(&mut bytes),
            raise_to: next_field(&mut bytes),
            accepts_plaintext: next_field(&mut bytes),
            leader_priority: next_field(&mut bytes),
            is_invitation: next_field(&mut bytes),
            link_version: next_field(&mut bytes),
            process: next_field(&mut bytes),
            promises: next_field(&mut bytes),
        }
    }
}

/// Reads the next field. If it is missing, returns the default, and no field follows.
fn next_field<T: DeserializeOwned + Default>(bytes: &mut &[u8]) -> T {
    let (field, rest) = postcard::take_from_bytes(bytes).unwrap_or_default();
    *bytes = rest;
    field
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_fields_have_defaults_and_later_ones_are_ignored() {
        let whole = Announcement::of_level(300).with_to_disk(Some(7)).with_raise_to(Some(2));
        let bytes = postcard::to_vec(&whole).unwrap();
        assert_eq!(bytes, [0xAC, 0x02, 1, 7, 1, 2]);
        assert_eq!(Announcement::read(&[]), Announcement::default(), "the first release");
        assert_eq!(Announcement::read(&bytes[..2]), Announcement::of_level(300));
        assert_eq!(Announcement::read(&[&bytes[..], b"later"].concat()), whole);
        let open = Announcement { accepts_plaintext: true, ..whole };
        assert_eq!(postcard::to_vec(&open).unwrap(), [0xAC, 0x02, 1, 7, 1, 2, 1]);
        assert_eq!(Announcement::read(&[0xAC, 0x02, 1, 7, 1, 2, 1]), open);
        let preferred = Announcement { leader_priority: Some(9), ..whole };
        assert_eq!(postcard::to_vec(&preferred).unwrap(), [0xAC, 0x02, 1, 7, 1, 2, 0, 1, 9]);
        assert_eq!(Announcement::read(&[0xAC, 0x02, 1, 7, 1, 2, 0, 1, 9]), preferred);
        let inviting = Announcement { is_invitation: true, ..whole };
        assert_eq!(postcard::to_vec(&inviting).unwrap(), [0xAC, 0x02, 1, 7, 1, 2, 0, 0, 1]);
        assert_eq!(Announcement::read(&[0xAC, 0x02, 1, 7, 1, 2, 0, 0, 1]), inviting);
        let versioned = Announcement { link_version: 1, ..whole };
        assert_eq!(postcard::to_vec(&versioned).unwrap(), [0xAC, 0x02, 1, 7, 1, 2, 0, 0, 0, 1]);
        assert_eq!(Announcement::read(&[0xAC, 0x02, 1, 7, 1, 2, 0, 0, 0, 1]), versioned);

        let promises = Promises { incarnation: 2, term: 3, vote: Some(4), stored: (3, 5) };
        let witnessing = Announcement { process: Some(9), promises, ..versioned };
        let bytes = [0xAC, 0x02, 1, 7, 1, 2, 0, 0, 0, 1, 1, 9, 2, 3, 1, 4, 3, 5];
        assert_eq!(postcard::to_vec(&witnessing).unwrap(), bytes);
        assert_eq!(Announcement::read(&bytes), witnessing);
    }

    #[test]
    fn a_truncated_field_announces_nothing() {
        assert_eq!(Announcement::read(&[0xAC]), Announcement::default());
        assert_eq!(Announcement::read(&[3, 1]), Announcement::of_level(3));
        assert_eq!(Announcement::read(&[0xFF; 40]), Announcement::default());
    }
}
