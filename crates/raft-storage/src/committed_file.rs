//! The file `committed`: an entry that the server has known to be committed.
//!
//! Raft forgets the commit index at a restart, and then lets a leader replace any entry after the snapshot. That destroys
//! acknowledged writes if the leader's majority was rolled back. This record lets the server notice.
//!
//! Every version of the file stays true, and no acknowledgement depends on it. So it is never synced, and a failure to
//! read or write it is ignored. Body: identity (24 bytes), term (8), index (8).

use std::io;

use raft_core::{LogIndex, LogPosition, Term};

use crate::codec::Fields;
use crate::disk::{Disk, DiskFile};
use crate::identity::Identity;
use crate::small_file::SmallFile;

const FILE: SmallFile = SmallFile { name: "committed", magic: *b"raftd-cm", version: 1 };

pub(crate) fn read<D: Disk>(disk: &mut D, identity: Identity) -> Option<LogPosition> {
    let body = FILE.read(disk).ok()??;
    let mut fields = Fields::new(&body);

    let is_own = Identity::take(&mut fields)? == identity;
    let position = LogPosition::new(Term(fields.take_u64()?), LogIndex(fields.take_u64()?));
    is_own.then_some(position)
}

pub(crate) fn write<D: Disk>(disk: &mut D, identity: Identity, position: LogPosition) -> io::Result<()> {
    let body = [&identity.encode()[..], &position.term.0.to_le_bytes(), &position.index.0.to_le_bytes()].concat();

    let mut file = match disk.open(FILE.name)? {
        Some(file) => file,
        None => disk.create(FILE.name)?,
    };
    file.write_at(0, &FILE.encode(&body))
}
