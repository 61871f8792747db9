//! The persistent state (§3.8): term, vote, log and snapshot, in the one file `log`.
//!
//! The first record of the file has the whole state, and each later record is one [`Write`]. A record is a frame of
//! `raft-net`, which has a checksum. Its length comes first, twice, so that a corrupt length is not taken for a torn write.

use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use raft_core::{DiskId, Incarnation, NodeId, PeerIdentity, Restored, Snapshot, Write, WriteNumber};
use raft_net::{Frame, FrameKind};

use crate::{Result, random};

pub(crate) struct Disk {
    folder: PathBuf,
    /// The open folder. Its lock keeps a second process out.
    lock: File,
    pub(crate) identity: PeerIdentity,
    /// What a restart finds after the next sync. Its log begins after `state.base`, the snapshot's last included entry.
    pub(crate) state: Restored,
    /// The data of `state.snapshot`.
    pub(crate) snapshot: Bytes,
    /// The size of all records after the first.
    pub(crate) appended_bytes: usize,
    /// The records that wait for the next sync, and the number of the last one.
    unsynced: BytesMut,
    last_unsynced: Option<WriteNumber>,
}

impl Disk {
    /// Reads the file, or creates it.
    pub(crate) fn open(folder: PathBuf, id: NodeId) -> Result<Self> {
        let lock = fs::create_dir_all(&folder).and_then(|()| File::open(&folder));
        let lock = lock.map_err(|error| format!("cannot use the folder {}: {error}", folder.display()))?;
        lock.try_lock()
            .map_err(|_| format!("another process uses {}; give each node its own folder", folder.display()))?;
        File::open(folder.join(".."))?.sync_all()?;

        // By its random ID, the other servers notice a disk that was emptied, and has forgotten its votes.
        let identity = PeerIdentity { id, disk: DiskId(random().into()), incarnation: Incarnation(0) };
        let (state, snapshot, unsynced) = Default::default();
        let mut disk =
            Self { folder, lock, identity, state, snapshot, appended_bytes: 0, unsynced, last_unsynced: None };

        let path = disk.folder.join("log");
        if path.try_exists()? {
            let cure = "leave this node stopped, since it may have lost what it has acknowledged";
            disk.replay(&fs::read(&path)?)
                .map_err(|error| format!("{} is corrupt: {error}; {cure}", path.display()))?;
        }
        if disk.identity.id != id {
            return Err(format!("{} belongs to {}; give {id} its own folder", path.display(), disk.identity.id).into());
        }

        // By the count of starts, the other servers recognise late messages from before a crash.
        disk.identity.incarnation.0 += 1;
        disk.rewrite()?;
        Ok(disk)
    }

    fn replay(&mut self, mut rest: &[u8]) -> Result<()> {
        let first = read_record(&mut rest)?.ok_or("its first record is incomplete")?;
        (self.identity, self.state) = first.fields()?;
        self.snapshot = first.payload;

        while !rest.is_empty() {
            let left_bytes = rest.len();
            let Some(record) = read_record(&mut rest)? else {
                eprintln!("{} cut a torn record of {left_bytes} bytes off its log", self.identity.id);
                break;
            };
            self.state.replay(record.fields()?);
        }
        Ok(())
    }

    pub(crate) fn append(&mut self, write: Write) -> Result<()> {
        write_record(&Frame::new(FrameKind::Raft, &write, Bytes::new()), &mut self.unsynced)?;
        self.last_unsynced = Some(write.number);
        self.state.replay(write);
        Ok(())
    }

    /// Makes all writes durable. Returns the number of the last one, unless there was none since the last call.
    pub(crate) fn sync(&mut self) -> Result<Option<WriteNumber>> {
        if !self.unsynced.is_empty() {
            let mut file = File::options().append(true).open(self.folder.join("log"))?;
            file.write_all(&self.unsynced)?;
            file.sync_data()?;

            self.appended_bytes += self.unsynced.len();
            self.unsynced.clear();
        }
        Ok(self.last_unsynced.take())
    }

    /// Stores a snapshot in place of the entries that it includes (§5.1).
    pub(crate) fn compact(&mut self, snapshot: Snapshot, data: Bytes) -> Result<()> {
        // This server may have taken a later snapshot while it received the leader's.
        if snapshot.last.index <= self.state.base.index {
            return Ok(());
        }

        self.state.add_snapshot(snapshot);
        self.snapshot = data;
        self.rewrite()
    }

    /// Replaces the file by one record with the whole state. After a crash there is either the old file or the new one.
    pub(crate) fn rewrite(&mut self) -> Result<()> {
        let mut record = BytesMut::new();
        write_record(&Frame::new(FrameKind::Raft, &(self.identity, &self.state), self.snapshot.clone()), &mut record)?;

        let new = self.folder.join("log.new");
        let mut file = File::options().write(true).create(true).truncate(true).mode(0o600).open(&new)?;
        file.write_all(&record)?;
        file.sync_all()?;

        fs::rename(new, self.folder.join("log"))?;
        self.lock.sync_all()?;

        self.appended_bytes = 0;
        self.unsynced.clear();
        Ok(())
    }
}

fn write_record(frame: &Frame, output: &mut BytesMut) -> Result<()> {
    let length = u32::try_from(frame.size_bytes())?;
    output.put_u32(length);
    output.put_u32(!length);
    Ok(frame.encode(output, usize::MAX)?)
}

/// Takes the next record off `rest`. Returns `None` for a last record that a crash has torn: that one was never
/// synced, so it was never acknowledged.
fn read_record(rest: &mut &[u8]) -> Result<Option<Frame>> {
    // After a power loss, some file systems show zeros where the data was not written.
    if rest.len() < 8 || rest.iter().all(|byte| *byte == 0) {
        return Ok(None);
    }

    let length = rest.get_u32();
    if rest.get_u32() != !length {
        return Err("the length of a record is invalid".into());
    }

    let Some(record) = rest.split_off(..length as usize) else { return Ok(None) };
    let frame = Frame::decode(&mut record.into(), usize::MAX)?;
    Ok(Some(frame.ok_or("a record is shorter than its frame")?))
}
