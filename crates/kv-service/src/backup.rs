//! Backups: this node's state in pieces.

use kv_store::api::{Backup, BackupPart, BackupPlace};
use raft_core::{LogIndex, LogPosition, Term};
use raft_node::{CopyCursor, StateCopy};
use raft_storage::SnapshotPlace;

use crate::context::Context;
use crate::reads::request_read;
use crate::request::{ClientRequest, PendingRead, Waiting};

/// Asks the node for a piece.
pub(crate) fn request_part(mut request: ClientRequest, part: BackupPart, context: &mut Context<'_, '_>) {
    let Context { now, node, .. } = context;
    match part {
        BackupPart::Begin { consistency } => {
            request.read = Some(PendingRead::Backup);
            request_read(request, consistency, node);
        }
        BackupPart::First { covers } => node.copy_state(*now, Waiting::Client(request), Some(LogIndex(covers))),
        BackupPart::Next(BackupPlace { term, index, offset, checksum, chunks, data_bytes }) => {
            let last = LogPosition::new(Term(term), LogIndex(index));
            let within = SnapshotPlace { offset, checksum, chunks, data_bytes };
            node.continue_copy(*now, Waiting::Client(request), CopyCursor { last, within });
        }
    }
}

/// The node's answer as the client receives it.
pub(crate) fn body(copy: StateCopy) -> Backup {
    match copy {
        StateCopy::Pending { covers } => Backup::Pending { covers: covers.0 },
        StateCopy::Piece { data, total_bytes, next } => {
            let place = |CopyCursor { last, within }: CopyCursor| {
                let SnapshotPlace { offset, checksum, chunks, data_bytes } = within;
                BackupPlace { term: last.term.0, index: last.index.0, offset, checksum, chunks, data_bytes }
            };
            Backup::Piece { data, total_bytes, next: next.map(place) }
        }
    }
}
