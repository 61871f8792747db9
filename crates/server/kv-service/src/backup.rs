//! Backups: this node's state in pieces, without the preface of its snapshot, which only replicas need.

use bytes::{Buf, Bytes};
use kv_store::api::BackupPart;
use raft_core::LogIndex;
use raft_node::StateCopy;

use crate::cluster::cursor;
use crate::context::Context;
use crate::log_copy;
use crate::reads::request_read;
use crate::request::{Continuation, PendingRequest, Waiting};

/// Asks the node for a piece.
pub(crate) fn request_part(mut request: Box<PendingRequest>, part: BackupPart, context: &mut Context<'_, '_>) {
    match part {
        BackupPart::Begin { consistency } => {
            request.read = Some(Continuation::Backup);
            request_read(request, consistency, context.node);
        }
        BackupPart::First { covers } => request_start(request, Some(LogIndex(covers)), context),
        BackupPart::Next(place) => context.node.continue_copy(context.now, Waiting::client(request), cursor(place)),
    }
}

/// Asks the node for the first piece.
pub(crate) fn request_start(mut request: Box<PendingRequest>, covers: Option<LogIndex>, context: &mut Context<'_, '_>) {
    // If the answer is a piece, it is of the snapshot that is the latest now.
    let label = context.node.snapshot().map(log_copy::label).map(Box::new);
    request.read = Some(Continuation::BackupStart { preface_bytes: None, label });
    context.node.copy_state(context.now, Waiting::client(request), covers);
}

/// Removes from `copy` what belongs to the preface. If nothing else is in it, this asks for the next piece and returns `None`.
pub(crate) fn skip_preface(
    mut request: Box<PendingRequest>,
    copy: &mut StateCopy,
    context: &mut Context<'_, '_>,
) -> Option<Box<PendingRequest>> {
    let (Some(Continuation::BackupStart { preface_bytes, .. }), StateCopy::Piece { data, next, .. }) =
        (&mut request.read, copy)
    else {
        return Some(request);
    };
    let left_bytes = preface_bytes.get_or_insert_with(|| kv_store::protocol::preface_bytes(data));
    let skipped_bytes = data.len().min(usize::try_from(*left_bytes).unwrap_or(usize::MAX));
    data.advance(skipped_bytes);
    *left_bytes -= skipped_bytes as u64;
    let Some(next) = next.filter(|_| data.is_empty()) else { return Some(request) };
    context.node.continue_copy(context.now, Waiting::client(request), next);
    None
}

/// The payload of the response: the first piece comes with the backup's label.
pub(crate) fn payload(request: &PendingRequest, copy: &StateCopy) -> Bytes {
    match (&request.read, copy) {
        (Some(Continuation::BackupStart { label: Some(label), .. }), StateCopy::Piece { .. }) => label.to_payload(),
        (_, _) => Bytes::new(),
    }
}
