//! `del` in the REPL, which asks first if the deleted keys would not fit into the history.

use kv_client::{Error, Keys};
use kv_store::VERSION_OVERHEAD_BYTES;
use kv_store::protocol::{Direction, Wanted};

use super::Delete;
use crate::error::CommandError;
use crate::output::json::Json;
use crate::output::text::Text;
use crate::output::{Report, Sink, units};
use crate::session::Session;
use crate::spec::{Command, Invocation, Proposal};

/// Weighs a deletion, and then proposes it.
#[derive(Debug)]
pub(crate) struct ConfirmDelete(Delete);

impl ConfirmDelete {
    /// What the REPL runs instead of `invocation`, if that deletes a range.
    pub(crate) fn instead_of(invocation: &Invocation) -> Option<Invocation> {
        let delete = invocation.downcast::<Delete>().filter(|delete| !matches!(delete.keys, Keys::Key(_)))?;
        Some(Invocation { command: Box::new(Self(delete.clone())), note: invocation.note.clone(), ..*invocation })
    }

    /// Returns the limit of the history if the keys exceed it. No value is transferred, and no key beyond that limit.
    async fn exceeded_limit(&self, session: &Session) -> Result<Option<u64>, Error> {
        let statistics = session.client().node_details().await.and_then(|details| details.statistics);
        let Some(limit_bytes) = statistics.map(|statistics| statistics.max_history_bytes) else { return Ok(None) };
        // A full history is compacted to 15/16 of its limit. That compaction would discard any larger deletion, even
        // one that is within the limit.
        let room_bytes = limit_bytes - limit_bytes / 16;

        let wanted =
            Wanted { limit: u64::MAX, count: false, direction: Direction::Ascending, value_part: Wanted::NO_VALUES };
        let mut pages = session.client().pages(self.0.keys.clone(), None, wanted, session.reads()).reading_ahead();
        let mut size_bytes = 0;
        while size_bytes <= room_bytes
            && let Some(page) = pages.next().await?
        {
            for listed in page {
                size_bytes += (VERSION_OVERHEAD_BYTES + listed.item.key.len()) as u64 + u64::from(listed.value_bytes);
            }
        }
        Ok((size_bytes > room_bytes).then_some(limit_bytes))
    }
}

impl Command for ConfirmDelete {
    type Report = Weighed;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Weighed, CommandError> {
        let exceeded_limit = match self.exceeded_limit(session).await {
            // A user may delete keys that it cannot read.
            Err(error) if error.is_denied() => None,
            weighed => weighed?,
        };
        Ok(Weighed { delete: self.0.clone(), exceeded_limit })
    }

    fn proposal(Weighed { delete, exceeded_limit }: &Weighed) -> Option<Proposal> {
        let question = exceeded_limit.map(|limit_bytes| {
            let limit = units::size(limit_bytes);
            format!("These keys do not fit into the history of {limit}, so `revert` cannot bring them back. Delete them? [y/N] ")
        });
        Some(Proposal { question, declined: "nothing was deleted", command: Box::new(delete.clone()) })
    }
}

pub(crate) struct Weighed {
    delete: Delete,
    exceeded_limit: Option<u64>,
}

/// The report of the deletion always replaces it.
impl Report for Weighed {
    fn text(&self, _: bool) -> Text {
        Text::default()
    }

    fn json(&self) -> Json {
        Json::Null
    }
}
