//! `backup`: copies the state of the cluster to a file, which appears only once it is complete, or to standard output, where
//! only the exit code tells whether it is complete.

use std::io::{self, IsTerminal, Write};
use std::path::Path;

use bytes::Bytes;
use kv_client::{Client, Consistency};
use kv_store::{Limits, SnapshotCheck, SnapshotSummary};

use crate::answer::Answer;
use crate::failure::{CommandError, FailureKind};
use crate::part_file::{PartFile, unwritable};
use crate::progress::Progress;

/// Writes a backup to `file`.
pub(crate) async fn to_file(client: &Client, reads: Consistency, file: &Path) -> Result<Answer, CommandError> {
    let mut part = PartFile::create(file, "backup")?;
    let (summary, bytes) = copy_unless_interrupted(client, reads, Target::File(&mut part)).await?;
    part.finish()?;
    Ok(Answer::BackedUp { file: file.to_string_lossy().into_owned(), revision: summary.revision.0, bytes })
}

/// Writes a backup to standard output.
pub(crate) async fn to_output(client: &Client, reads: Consistency) -> Result<Answer, CommandError> {
    if io::stdout().is_terminal() {
        let message = "a terminal cannot show a backup; name a file, or pipe it: raftctl backup - | gzip > monday.gz";
        return Err(CommandError::Input(FailureKind::Usage, message.to_owned()));
    }
    let (summary, bytes) = copy_unless_interrupted(client, reads, Target::StandardOutput).await?;
    Ok(Answer::BackedUp { file: "-".to_owned(), revision: summary.revision.0, bytes })
}

/// The destination of a backup.
enum Target<'a> {
    File(&'a mut PartFile),
    StandardOutput,
}

impl Target<'_> {
    async fn write(&mut self, bytes: Bytes) -> Result<(), CommandError> {
        if let Self::File(part) = self {
            return part.write(&bytes);
        }
        // The reader may be slow: a thread of its own keeps it from blocking the connection and Ctrl-C.
        let write = move || {
            let mut output = io::stdout().lock();
            output.write_all(&bytes).and_then(|()| output.flush())
        };
        let written = tokio::task::spawn_blocking(write).await.map_err(io::Error::other).flatten();
        written.map_err(|error| unwritable(Path::new("standard output"), "backup", &error))
    }
}

async fn copy_unless_interrupted(
    client: &Client,
    reads: Consistency,
    target: Target<'_>,
) -> Result<(SnapshotSummary, u64), CommandError> {
    tokio::select! {
        copied = copy(client, reads, target) => copied,
        // Returning removes the partial file. If signals cannot be received, this branch is disabled.
        Ok(()) = tokio::signal::ctrl_c() => {
            Err(CommandError::Input(FailureKind::Timeout, "interrupted; no backup was created".to_owned()))
        }
    }
}

/// Copies all chunks, and verifies the checksum and the state hash of the whole.
async fn copy(
    client: &Client,
    reads: Consistency,
    mut target: Target<'_>,
) -> Result<(SnapshotSummary, u64), CommandError> {
    let mut progress = Progress::new();
    progress.show("waiting for a snapshot ..");
    let mut backup = client.backup(reads).await?;
    let mut check = SnapshotCheck::new(Limits::default());
    let mut bytes = 0;
    let address = backup.address().to_owned();
    let corrupt = |error: kv_store::SnapshotError| {
        let message =
            format!("the backup from {address} is corrupt: {error}; retry, and compare the nodes with `raftctl hash`");
        CommandError::Input(FailureKind::Server, message)
    };
    while let Some(chunk) = backup.next().await? {
        check.push(&chunk.data).map_err(&corrupt)?;
        bytes += chunk.data.len() as u64;
        target.write(chunk.data).await?;
        progress.show(&format!("{} of {} MiB from {address}", bytes >> 20, chunk.total_bytes >> 20));
    }
    Ok((check.finish().map_err(&corrupt)?, bytes))
}
