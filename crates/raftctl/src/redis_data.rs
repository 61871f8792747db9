//! The data of Redis clients: how commands show it, and what those say that cover only the key-value store.

use kv_client::Keys;
use kv_store::protocol::{AnnexPosition, AnnexStatus};
use redis_state::{FEATURE_LEVEL, Restoring, SnapshotError};

use crate::output::json::{Json, json};
use crate::output::text::counted;
use crate::output::{Note, Sink, units};
use crate::session::Session;

/// What roles and tools put before the database and the name of a Redis key.
pub(crate) const NAMESPACE: &[u8] = b"redis/";

/// `2 keys, 80B, position 7@1`
pub(crate) fn text(redis: &AnnexStatus) -> String {
    format!("{}, {}, position {}", counted(redis.keys, "key"), units::size(redis.size_bytes), redis.position)
}

pub(crate) fn json(redis: &AnnexStatus) -> Json {
    json!({"keys": redis.keys, "bytes": redis.size_bytes, "position": redis.position})
}

/// The Redis keys that a command has not covered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Omitted {
    Nothing,
    Keys(u64),
    /// Their number is unknown.
    Unknown,
}

impl Omitted {
    pub(crate) const fn of(redis: &AnnexStatus) -> Self {
        if redis.keys == 0 { Self::Nothing } else { Self::Keys(redis.keys) }
    }

    /// Asks one node. A note is not worth a retry or a failure.
    pub(crate) async fn in_cluster(session: &Session) -> Self {
        let Some(details) = session.client().node_details().await else { return Self::Nothing };
        match details.annex {
            Some(redis) => Self::of(&redis),
            None if details.feature_level.is_some_and(|status| status.level >= FEATURE_LEVEL) => Self::Unknown,
            None => Self::Nothing,
        }
    }

    pub(crate) fn note(self, command: &str, advice: &str) -> Option<String> {
        let keys = match self {
            Self::Nothing => return None,
            Self::Keys(count) => format!("the {}", counted(count, "Redis key")),
            Self::Unknown => "any Redis keys".to_owned(),
        };
        Some(format!("`{command}` covers only the key-value store, not {keys}; {advice}"))
    }
}

/// Whether a user who selects these keys may well mean those of Redis too.
pub(crate) fn may_be_meant(keys: &Keys) -> bool {
    let is_everything = keys.start().is_empty() && keys.end().is_none();
    is_everything || keys.start().starts_with(NAMESPACE)
}

/// Says that `command` has not covered the Redis keys, if the cluster is known to have some.
pub(crate) async fn note_omitted(session: &Session, sink: &mut dyn Sink, command: &str, advice: &str) {
    let omitted = Omitted::in_cluster(session).await;
    if let Some(note) = omitted.note(command, advice).filter(|_| omitted != Omitted::Unknown) {
        sink.send(&Note(note));
    }
}

/// The same for a command about the past. That is also for keys which are gone, as after a `FLUSHALL`.
pub(crate) async fn note_no_history(session: &Session, sink: &mut dyn Sink, command: &str, advice: &str) {
    let redis = session.client().node_details().await.and_then(|details| details.annex);
    let Some(redis) = redis.filter(|redis| redis.is_used()) else { return };

    let omitted = if redis.keys == 0 { Omitted::Unknown } else { Omitted::of(&redis) };
    if let Some(note) = omitted.note(command, advice) {
        sink.send(&Note(note));
    }
}

/// The same for a command that has found nothing. That is common, so it is said once in a session.
pub(crate) async fn note_empty(session: &Session, sink: &mut dyn Sink, command: &str) {
    if session.should_check_redis() {
        note_omitted(session, sink, command, "see `du redis/`, or use a Redis client").await;
    }
}

/// Verifies the Redis data in a backup, without keeping it.
pub(crate) struct BackupCheck(Result<Restoring, SnapshotError>);

impl BackupCheck {
    pub(crate) fn new() -> Self {
        Self(Ok(Restoring::checking()))
    }

    /// Adds the next block of the backup's annex.
    pub(crate) fn push(&mut self, block: &[u8]) {
        if let Ok(restoring) = &mut self.0
            && let Err(error) = restoring.push(block)
        {
            self.0 = Err(error);
        }
    }

    pub(crate) fn finish(self) -> Result<AnnexStatus, SnapshotError> {
        let restoring = self.0?;
        let summary = restoring.summary().unwrap_or_default();
        restoring.finish()?;
        let position = AnnexPosition { epoch: summary.progress.epoch, part: summary.progress.parts };
        Ok(AnnexStatus { position, keys: summary.keys, size_bytes: summary.size_bytes })
    }
}
