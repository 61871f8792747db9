//! `backup`: copies the state of the cluster to a file, which appears only once it is complete, or to standard output, where
//! only the exit code says whether it is complete.

use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};

use bytes::Bytes;
use kv_store::protocol::AnnexStatus;
use kv_store::{Limits, SnapshotCheck};
use raftd_syntax::file_kinds::index_of_snapshot_file;
use raftd_syntax::progress::Progress;

use crate::arguments::Arguments;
use crate::error::{CommandError, FailureKind};
use crate::output::json::{Json, joined, json, optional};
use crate::output::text::Text;
use crate::output::{Form, Report, Sink};
use crate::part_file::{PartFile, unwritable};
use crate::redis_data::{self, BackupCheck};
use crate::session::Session;
use crate::spec::{Command, Mode, Parsed, Spec};
use crate::words::quote;

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "backup",
    usage: "FILE | -",
    summary: "back up the running cluster to FILE, or to standard output",
    words: (1, 1),
    notes: "The backup has every write acknowledged before the command, and is read from a\n\
                follower if there is one. With --read local it is the state of the first endpoint,\n\
                and needs no leader. FILE must not exist; it is created once the backup is complete,\n\
                verified and synced. `raftd restore --from FILE` starts a new cluster from it.\n\
                `raftctl backup - | gzip > monday.raftd.gz` writes it to standard output, and the\n\
                result to standard error; it is complete only if the exit code is 0.",
    examples: &["backup monday.raftd"],
    parse: Backup::parse,
    ..Spec::DEFAULT
}];

#[derive(Debug)]
pub(crate) struct Backup {
    /// `None` stands for standard output.
    pub(crate) file: Option<PathBuf>,
}

impl Backup {
    fn parse(arguments: &Arguments) -> Parsed {
        Ok(Box::new(Self { file: if arguments.is_dash(0) { None } else { Some(arguments.new_file()?) } }))
    }
}

impl Command for Backup {
    type Report = BackedUp;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<BackedUp, CommandError> {
        match &self.file {
            Some(file) => to_file(session, sink.form(), file).await,
            None => to_output(session, sink.form()).await,
        }
    }

    fn mode(&self) -> Mode {
        let reason =
            "`backup -` writes to standard output, which carries the results here; run `raftctl backup -` on its own";
        if self.file.is_some() { Mode::Ordinary } else { Mode::WritesData(reason) }
    }
}

pub(crate) struct BackedUp {
    pub(crate) file: String,
    /// The revision of the state in the backup; `None` for the state machine of another program.
    pub(crate) revision: Option<u64>,
    pub(crate) bytes: u64,
    /// The log index of its last command. Unlike the revision, that also rises with the writes of Redis clients.
    pub(crate) index: Option<u64>,
    /// `None` if the cluster has never had a Redis client.
    pub(crate) redis: Option<AnnexStatus>,
}

impl Report for BackedUp {
    fn text(&self, _: bool) -> Text {
        let Self { file, revision, bytes, index, redis } = self;
        let of_redis =
            index.zip(*redis).map(|(index, redis)| format!(", index {index}; Redis: {}", redis_data::text(&redis)));
        let file = quote(file.as_bytes());
        let of_index = || format!("index {}", index.unwrap_or_default());
        let moment = revision.map_or_else(of_index, |revision| format!("revision {revision}"));
        Text::line(format!("backed up to {file}: {moment}, {bytes} bytes{}", of_redis.unwrap_or_default()))
    }

    fn json(&self) -> Json {
        joined([
            json!({"ok": true, "op": "backup", "file": self.file, "revision": self.revision, "bytes": self.bytes}),
            optional("index", self.index),
            optional("redis", self.redis.as_ref().map(redis_data::json)),
        ])
    }
}

/// Writes a backup to `file`.
async fn to_file(session: &Session, form: Form, file: &Path) -> Result<BackedUp, CommandError> {
    let mut part = PartFile::create(file, "backup")?;
    let copied = copy_unless_interrupted(session, form, Target::File(&mut part)).await?;
    part.finish()?;
    Ok(BackedUp { file: file.to_string_lossy().into_owned(), ..copied })
}

/// Writes a backup to standard output.
async fn to_output(session: &Session, form: Form) -> Result<BackedUp, CommandError> {
    if io::stdout().is_terminal() {
        let message = "a terminal cannot show a backup; name a file, or pipe it: raftctl backup - | gzip > monday.gz";
        return Err(CommandError::usage(message));
    }
    copy_unless_interrupted(session, form, Target::StandardOutput).await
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

async fn copy_unless_interrupted(session: &Session, form: Form, target: Target<'_>) -> Result<BackedUp, CommandError> {
    tokio::select! {
        copied = copy(session, form, target) => copied,
        // Returning removes the partial file. If signals cannot be received, this branch is disabled.
        Ok(()) = tokio::signal::ctrl_c() => {
            Err(CommandError::new(FailureKind::Timeout, "interrupted; no backup was created".to_owned()))
        }
    }
}

/// Copies all chunks, and verifies the checksum and the hashes of the whole. The result names `-` as its file.
async fn copy(session: &Session, form: Form, mut target: Target<'_>) -> Result<BackedUp, CommandError> {
    let mut progress = Progress::begin();
    progress.show("waiting for a snapshot ..");
    let mut backup = session.client().backup(session.reads()).await?;
    let mut check = SnapshotCheck::new(Limits::default());
    let mut redis = BackupCheck::new();
    let mut bytes = 0;
    let address = backup.address().to_owned();
    let corrupt = |error: &dyn std::error::Error| {
        let message =
            format!("the backup from {address} is corrupt: {error}; retry, and compare the nodes with `raftctl hash`");
        CommandError::new(FailureKind::Server, message)
    };

    // The node of another program sends its snapshot file, and verifies each piece of that itself.
    let mut file_index = None;
    while let Some(chunk) = backup.next().await? {
        if bytes == 0 {
            file_index = index_of_snapshot_file(&chunk.data);
        }
        if file_index.is_none() {
            check.push_with_annex(&chunk.data, &mut |block| redis.push(block)).map_err(|error| corrupt(&error))?;
        }

        bytes += chunk.data.len() as u64;
        target.write(chunk.data).await?;
        let line = format!("{} of {} MiB from {address}", bytes >> 20, chunk.total_bytes >> 20);
        // A program may read the JSON result from standard error.
        if form == Form::Text { progress.report(&line) } else { progress.show(&line) }
    }

    if file_index.is_some() {
        return Ok(BackedUp { file: "-".to_owned(), revision: None, bytes, index: file_index, redis: None });
    }

    let index = check.applied_index();
    let revision = check.finish().map_err(|error| corrupt(&error))?.revision.0;
    let redis = match redis.finish() {
        Ok(redis) => Some(redis).filter(AnnexStatus::is_used),
        // A later server's data is still backed up, and the checksum has covered it.
        Err(redis_state::SnapshotError::UnknownVersion(_)) => None,
        Err(error @ redis_state::SnapshotError::Damaged(_)) => return Err(corrupt(&error)),
    };
    Ok(BackedUp { file: "-".to_owned(), revision: Some(revision), bytes, index, redis })
}
