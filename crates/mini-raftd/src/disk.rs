//! The persistent state (§3.8): term, vote, log and snapshot, in the one file `log`.
//!
//! The first record of the file has the whole state, and each later record is one [`Write`]. A record is a frame of
//! `raft-net`, which has a checksum. Its length comes first, twice, so that a corrupt length is not taken for a torn write.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{self, Path, PathBuf};
use std::time::UNIX_EPOCH;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use raft_core::{DiskId, Incarnation, NodeId, PeerIdentity, Restored, Snapshot, Write, WriteNumber};
use raft_net::{Frame, FrameKind};

use crate::{Result, log, random};

const CURE: &str = "leave this node stopped, since it may have lost what it has acknowledged";

pub(crate) struct Disk {
    folder: PathBuf,
    /// The open folder. Its lock keeps a second process out.
    lock: File,
    pub(crate) identity: PeerIdentity,
    /// What a restart finds after the next sync. Its log begins after `state.base`, the snapshot's last included entry.
    pub(crate) state: Restored,
    /// The data of `state.snapshot`.
    pub(crate) snapshot: Bytes,
    /// The size of the file without that data.
    pub(crate) log_bytes: usize,
    /// The records that wait for the next sync, and the number of the last one.
    unsynced: BytesMut,
    last_unsynced: Option<WriteNumber>,
}

impl Disk {
    /// Reads the file, or creates it.
    pub(crate) fn open(folder: PathBuf, id: NodeId) -> Result<Self> {
        let lock =
            open_folder(&folder).map_err(|error| format!("cannot use the folder {}: {error}", folder.display()))?;
        lock.try_lock()
            .map_err(|_| format!("another process uses {}; give each node its own folder", folder.display()))?;

        // By its random ID, the other servers notice a disk that was emptied, and has forgotten its votes.
        let identity = PeerIdentity { id, disk: DiskId(random().into()), incarnation: Incarnation(0) };
        let (state, snapshot, unsynced) = Default::default();
        let mut disk = Self { folder, lock, identity, state, snapshot, log_bytes: 0, unsynced, last_unsynced: None };

        let path = disk.folder.join("log");
        match fs::read(&path) {
            Ok(bytes) => {
                disk.replay(&bytes).map_err(|error| format!("{} is corrupt: {error}; {CURE}", path.display()))?
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(disk.failed("read", error).into()),
        }
        if disk.identity.id != id {
            return Err(format!("{} belongs to {}; give {id} its own folder", path.display(), disk.identity.id).into());
        }

        // By a higher incarnation, the other servers notice a restart. With the clock, it also rises on a copy of this folder.
        let now_ms = UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64;
        disk.identity.incarnation.0 = now_ms.max(disk.identity.incarnation.0 + 1);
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
                log(format!("{} cut a torn record of {left_bytes} bytes off its log", self.identity.id));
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
            let file = File::options().append(true).open(self.folder.join("log"));
            write_durably(file, &self.unsynced).map_err(|error| self.failed("write", error))?;

            self.log_bytes += self.unsynced.len();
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
        let file = File::options().write(true).create(true).truncate(true).mode(0o600).open(&new);
        write_durably(file, &record)
            .and_then(|()| fs::rename(new, self.folder.join("log")))
            .and_then(|()| self.lock.sync_all())
            .map_err(|error| self.failed("replace", error))?;

        self.log_bytes = record.len() - self.snapshot.len();
        self.unsynced.clear();
        Ok(())
    }

    pub(crate) fn failed(&self, action: &str, error: impl std::fmt::Display) -> String {
        format!("{} cannot {action} {}: {error}", self.identity.id, self.folder.join("log").display())
    }
}

/// Creates the folder if it is missing. The name of a new folder is durable only once its parent is synced.
fn open_folder(folder: &Path) -> io::Result<File> {
    let folder = path::absolute(folder)?;
    let missing = folder.ancestors().take_while(|ancestor| !ancestor.exists()).count();

    fs::create_dir_all(&folder)?;
    folder.ancestors().skip(1).take(missing).try_for_each(|parent| File::open(parent)?.sync_all())?;
    File::open(folder)
}

fn write_durably(file: io::Result<File>, bytes: &[u8]) -> io::Result<()> {
    file.and_then(|mut file| file.write_all(bytes).and_then(|()| file.sync_data()))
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
    // After a power loss, some file systems show zeros where the data was not written, with or without the length.
    if rest.iter().skip(8).all(|byte| *byte == 0) {
        return Ok(None);
    }

    let length = rest.get_u32();
    if rest.get_u32() != !length {
        return Err("the length of a record is invalid".into());
    }

    let Some(record) = rest.split_off(..length as usize) else { return Ok(None) };
    let frame = Frame::decode(&mut record.into(), usize::MAX).ok().flatten();
    Ok(Some(frame.ok_or("a record does not match its checksum")?))
}
