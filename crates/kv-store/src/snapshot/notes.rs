//! The beginning of a snapshot's head in versions 4 to 6. All numbers are little-endian.

use std::collections::VecDeque;
use std::ops::RangeInclusive;

use bytes::BufMut;

use super::fields::{Stop, array, bounded, content};
use super::{Damage, LONG_KEYS_VERSION, OPS_VERSION, SNAPSHOT_VERSION};
use crate::encoding::Reader;
use crate::model::{LeaseEnd, MAX_ROSTER_BYTES, Revision, Roster};
use crate::store::{Extras, LeaseEnds, Notes};

/// | bytes | field |
/// |---|---|
/// | 1 | format version 6, only if there is a roster or anything was ever imported |
/// | 1 | 1 if anything was, else 0; only in version 6 |
/// | 4 | r, the size of the roster; only in version 6 |
/// | r | the roster, in postcard; only in version 6 |
/// | 1 | format version 5, only if a key was ever longer than 4 KiB; version 4 follows |
/// | 1 | format version 4, only if an operation was ever applied |
/// | 4 | e, the number of revisions in the history that have ended leases; only from version 4 on |
/// | 9 e | each revision (8), increasing, and the cause (1): 0 expired, 1 revoked |
pub(super) struct HeadNotes(pub(super) Extras);

/// The same before they are checked, which takes the rest of the head.
pub(super) struct EncodedNotes<'a> {
    /// Whether anything was imported, and the roster.
    of_version_6: Option<(u8, &'a [u8])>,
    has_had_long_keys: bool,
    lease_ends: Option<&'a [u8]>,
}

impl HeadNotes {
    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        let Extras { lease_ends, has_had_long_keys, has_imported, roster } = &self.0;
        if *has_imported || *roster != Roster::default() {
            let roster = roster.encode();
            out.put_slice(&[SNAPSHOT_VERSION, u8::from(*has_imported)]);
            out.put_u32_le(u32::try_from(roster.len()).expect("at most MAX_ROSTER_BYTES"));
            out.put_slice(&roster);
        }
        if *has_had_long_keys {
            out.put_u8(LONG_KEYS_VERSION);
        }
        if let Some(Notes(ends)) = lease_ends {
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
        let mut notes = Self { of_version_6: None, has_had_long_keys: false, lease_ends: None };
        if begins_with(reader, SNAPSHOT_VERSION) {
            let ([has_imported], size) = (array(reader)?, array(reader).map(u32::from_le_bytes)?);
            let roster = content(reader, bounded(size, MAX_ROSTER_BYTES).ok_or(Damage::Roster)?)?;
            notes.of_version_6 = Some((has_imported, roster));
        }
        notes.has_had_long_keys = begins_with(reader, LONG_KEYS_VERSION);
        if begins_with(reader, OPS_VERSION) {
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
        let (has_imported, roster) = match self.of_version_6.map(|(flag, roster)| (flag, Roster::decode(roster))) {
            None => (false, Roster::default()),
            Some((0, Some(roster))) if roster != Roster::default() => (false, roster),
            Some((1, Some(roster))) => (true, roster),
            Some(_) => return Err(Damage::Roster),
        };
        Ok(HeadNotes(Extras { lease_ends, has_had_long_keys: self.has_had_long_keys, has_imported, roster }))
    }
}

/// Takes the next byte if it is `version`.
fn begins_with(reader: &mut Reader<'_>, version: u8) -> bool {
    reader.rest.strip_prefix(&[version]).map(|rest| reader.rest = rest).is_some()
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
