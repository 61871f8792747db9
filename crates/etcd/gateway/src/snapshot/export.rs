//! From a backup of raftd to a snapshot of etcd.

use std::fs::File;
use std::io::{self, Write};

use etcd_api::UserAddOptions;
use etcd_api::snapshot::{Contents, Lease, Role, SnapshotWriter, User};
use kv_store::auth::{Auth, Directory, ROOT, RoleInfo, UserInfo};
use kv_store::protocol::ImportedLease;
use kv_store::protocol::{SnapshotReader, SnapshotRest};
use kv_store::{LeaseId, Limits};

use super::password;
use crate::translate::{auth, key_value, lease_number, number};

/// A conversion in progress. It blocks on its file.
pub struct Export {
    reader: SnapshotReader,
    writer: SnapshotWriter,
}

impl Export {
    /// `spool` is an empty file, which grows to the size of the data.
    pub fn new(spool: File) -> Self {
        Self { reader: SnapshotReader::new(Limits::default()), writer: SnapshotWriter::new(spool) }
    }

    /// Adds the next bytes of the backup.
    ///
    /// # Errors
    /// If they are damaged, or the spool cannot be written.
    pub fn push(&mut self, piece: &[u8]) -> io::Result<()> {
        let mut spooled = Ok(());
        let changes = self.reader.push_with_annex(piece, &mut |block| {
            if spooled.is_ok() {
                spooled = self.writer.put_redis_block(block);
            }
        });
        spooled?;

        changes.map_err(io::Error::other)?.into_iter().try_for_each(|change| match change.current {
            Some(item) => self.writer.put(&key_value(item)),
            None => self.writer.delete(change.key, number(change.revision.0)),
        })
    }

    /// Writes the snapshot to what `open` returns for its size. Returns the checksum, which must follow it.
    ///
    /// # Errors
    /// If the backup is incomplete, or the output cannot be written.
    pub fn finish<W: Write>(self, open: impl FnOnce(u64) -> W) -> io::Result<Vec<u8>> {
        let SnapshotRest { revision, leases, auth } = self.reader.finish().map_err(io::Error::other)?;
        let Directory { users, roles, .. } = auth.directory();
        // In etcd it is a role like the others, which must be added.
        let has_root = users.iter().any(|user| user.roles.iter().any(|role| role == ROOT));
        let root = has_root.then(|| Ok(Role { name: ROOT.to_owned(), permissions: Vec::new() }));
        let contents = Contents {
            revision: number(revision.0),
            leases: leases.into_iter().map(|(id, times)| lease(id, times)).collect(),
            is_auth_enabled: auth.is_enabled(),
            users: users.into_iter().map(|info| user(info, &auth)).collect(),
            roles: roles.into_iter().map(role).chain(root).collect::<io::Result<_>>()?,
        };
        self.writer.finish(&contents, open)
    }
}

fn lease(id: LeaseId, ImportedLease { ttl_ms, left_ms, is_of_key }: ImportedLease) -> Lease {
    let seconds = |ms: u64| number(ms.div_ceil(1_000).max(1));
    let milliseconds = vec![ttl_ms, left_ms];
    Lease { id: lease_number(id), ttl: seconds(ttl_ms), remaining_ttl: seconds(left_ms), milliseconds, is_of_key }
}

fn user(UserInfo { name, roles, .. }: UserInfo, auth: &Auth) -> User {
    let password = auth.password(&name).map(|(_, hash)| password::to_text(hash));
    let options = Some(UserAddOptions { no_password: password.is_none() });
    User { name, password: password.unwrap_or_default().into(), roles, options }
}

fn role(RoleInfo { name, permissions, .. }: RoleInfo) -> io::Result<Role> {
    Ok(Role { name, permissions: auth::all_granted(&permissions).map_err(io::Error::other)? })
}
