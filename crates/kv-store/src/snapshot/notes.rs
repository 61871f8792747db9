//! The beginning of a snapshot's head in versions 4 and 5. All numbers are little-endian.

use std::collections::VecDeque;
use std::ops::RangeInclusive;

use bytes::BufMut;

use super::fields::{Stop, array, bounded, content};
use super::{Damage, OPS_VERSION, SNAPSHOT_VERSION};
use crate::encoding::Reader;
use crate::model::{LeaseEnd, Revision};
use crate::store::{LeaseEnds, Notes};

/// | bytes | field |
/// |---|---|
/// | 1 | format version 5, only if a key was ever longer than 4 KiB; version 4 follows |
/// | 1 | format version 4, only if an operation was ever applied |
/// | 4 | e, the number of revisions in the history that have ended leases; only from version 4 on |
/// | 9 e | each revision (8), increasing, and the cause (1): 0 expired, 1 revoked |
pub(super) struct HeadNotes {
    pub(super) has_had_long_keys: bool,
    pub(super) lease_ends: Option<LeaseEnds>,
}

/// The same before they are checked, which takes the rest of the head.
pub(super) struct EncodedNotes<'a> {
    has_had_long_keys: bool,
    lease_ends: Option<&'a [u8]>,
}

impl HeadNotes {
    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        if self.has_had_long_keys {
            out.put_u8(SNAPSHOT_VERSION);
        }
        if let Some(Notes(ends)) = &self.lease_ends {
            out.put_u8(OPS_VERSION);
            out.put_u32_le(u32::try_from(ends.len()).expect("so many changes take more than 64 GiB"));
            for (revision, end) in ends {
                out.put_u64_le(revision.0);
                out.put_u8((*end == LeaseEnd::Revoked).into());
            }
        }
    }
}

impl<'a> EncodedNotes<'a> {
    pub(super) fn take(reader: &mut Reader<'a>) -> Result<Self, Stop> {
        let mut begins_with =
            |version: u8| reader.rest.strip_prefix(&[version]).map(|rest| reader.rest = rest).is_some();
        let mut notes = Self { has_had_long_keys: begins_with(SNAPSHOT_VERSION), lease_ends: None };
        if begins_with(OPS_VERSION) {
            let count = array(reader).map(u32::from_le_bytes)?;
            notes.lease_ends = Some(content(reader, bounded(count, usize::MAX / 9).ok_or(Damage::LeaseEnds)? * 9)?);
        }
        Ok(notes)
    }

    /// Checks them against the revisions that the snapshot has the changes of.
    pub(super) fn decode(self, history: RangeInclusive<Revision>) -> Result<HeadNotes, Damage> {
        let lease_ends = match self.lease_ends {
            // Only operations write long keys.
            None if self.has_had_long_keys => return Err(Damage::LeaseEnds),
            None => None,
            Some(bytes) => Some(lease_ends(bytes, &history).ok_or(Damage::LeaseEnds)?),
        };
        Ok(HeadNotes { has_had_long_keys: self.has_had_long_keys, lease_ends })
    }
}

/// `None` unless their revisions increase within `history`.
fn lease_ends(bytes: &[u8], history: &RangeInclusive<Revision>) -> Option<LeaseEnds> {
    let decode = |&[revision @ .., cause]: &[u8; 9]| {
        let revision = Some(Revision(u64::from_le_bytes(revision))).filter(|revision| history.contains(revision))?;
        Some((revision, *[LeaseEnd::Expired, LeaseEnd::Revoked].get(usize::from(cause))?))
    };
    let ends: VecDeque<_> = bytes.as_chunks().0.iter().map(decode).collect::<Option<_>>()?;
    ends.iter().is_sorted_by(|one, next| one.0 < next.0).then_some(Notes(ends))
}
