//! Reads for `raftctl` and the HTTP API: the history of keys, the age of revisions, and the state of many leases.

use std::time::Duration;

use kv_store::api::Consistency;
use kv_store::ops::Read;
use kv_store::protocol::{History, HistoryPage, ImportedLease, MAX_LISTED_SPANS, Survey, Surveyed, disguise};
use kv_store::{LeaseId, Revision};

use super::lease::ttl_ms;
use crate::call::request::CallRequest;
use crate::client::{Client, unexpected};
use crate::error::Error;

impl Client {
    /// Returns a page of changes, and the store's revision.
    pub async fn history(&self, wanted: History, consistency: Consistency) -> Result<(HistoryPage, Revision), Error> {
        match self.read_survey(Survey::History(wanted), consistency).await? {
            (Surveyed::History(page), revision) => Ok((page, revision)),
            (other, _) => Err(unexpected(&other)),
        }
    }

    /// Returns the revision that was the latest so long ago; `None` if the store does not know the times that far back.
    pub async fn revision_ago(&self, age: Duration) -> Result<Option<Revision>, Error> {
        match self.read_survey(Survey::RevisionAgo(ttl_ms(age)), Consistency::Linearizable).await? {
            (Surveyed::RevisionAgo(revision), _) => Ok(revision),
            (other, _) => Err(unexpected(&other)),
        }
    }

    /// Returns the state of each lease; `None` for one that has ended.
    pub async fn lease_states(
        &self,
        ids: &[LeaseId],
        consistency: Consistency,
    ) -> Result<Vec<Option<ImportedLease>>, Error> {
        let mut all = Vec::with_capacity(ids.len());
        for ids in ids.chunks(MAX_LISTED_SPANS) {
            match self.read_survey(Survey::Leases(ids.to_vec()), consistency).await? {
                (Surveyed::Leases(leases), _) if leases.len() == ids.len() => all.extend(leases),
                (other, _) => return Err(unexpected(&other)),
            }
        }
        Ok(all)
    }

    async fn read_survey(&self, survey: Survey, consistency: Consistency) -> Result<(Surveyed, Revision), Error> {
        let (body, payload) =
            self.call(CallRequest::ReadOp(Read::Survey(survey), consistency), self.deadline()).await?;
        Surveyed::from_payload(&payload).zip(disguise::acknowledged_at(&body)).ok_or_else(|| unexpected(&body))
    }
}
