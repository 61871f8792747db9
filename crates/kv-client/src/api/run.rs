//! Running an operation with a small reply, and reading its results from the history afterwards.

use std::sync::Arc;

use kv_store::api::Consistency;
use kv_store::ops::{Op, OpResult, Read, Write};
use kv_store::protocol::{At, Outline, Trail, Wanted, disguise};
use kv_store::{Keys, Refusal, Revision};

use super::pages::{Pages, Pin, View};
use super::txn::OpResponse;
use crate::call::request::CallRequest;
use crate::client::{Client, unexpected};
use crate::error::Error;

/// An operation that has run, and whose reads are still to be done. For the other crates of this workspace.
#[derive(Debug)]
pub struct Ran<'o> {
    /// Its parts that ran, in order, with their results. Those of reads are empty.
    pub steps: Vec<(&'o Op, OpResult)>,
    /// The store's revision after it.
    pub revision: Revision,
    /// Whether it has made that revision.
    pub has_changed: bool,
    /// The results with the first page of each read, if it ran in the form of a cluster below feature level 4.
    bounded: Option<Vec<OpResult>>,
    /// `None` if no read ran.
    reads: Option<(Arc<Pin>, Arc<Trail>)>,
}

impl Client {
    /// Runs an operation without its reads. One that only reads has this consistency.
    pub async fn run<'o>(&self, op: &'o Op, consistency: Consistency) -> Result<Ran<'o>, Error> {
        op.validate().map_err(|refusal| Error::refused(&refusal))?;

        if op.only_reads() {
            let pin = Pin::new(self, consistency);
            let read = CallRequest::ReadOp(Read::Outlined(op.clone(), pin.id), consistency);
            match self.run_as(read, op, pin).await {
                // Its comparisons take more than one slice, and only the entries of the log are run in slices.
                Err(error) if error.refusal() == Some(&Refusal::TooManyKeys) => {}
                ran => return ran,
            }
        }

        self.run_in_log(op).await
    }

    pub(super) async fn run_in_log<'o>(&self, op: &'o Op) -> Result<Ran<'o>, Error> {
        let pin = Pin::new(self, Consistency::Lease);
        let write = if op.returns_keys() { Write::Outlined(op.clone(), pin.id) } else { Write::Op(op.clone()) };
        self.run_as(CallRequest::write_op(write), op, pin).await
    }

    async fn run_as<'o>(&self, request: CallRequest, op: &'o Op, pin: Arc<Pin>) -> Result<Ran<'o>, Error> {
        let is_change = request.is_change();
        let (body, payload) = self.call(request, self.deadline()).await?;

        let foreign = || unexpected(&body).in_doubt(is_change);
        let revision = disguise::acknowledged_at(&body).ok_or_else(foreign)?;

        let (outline, bounded) = match Outline::from_payload(&payload) {
            Some(outline) => (outline, None),
            None => {
                let results = OpResult::from_payload(&payload).ok_or_else(foreign)?;
                (Outline::of_results(&results), Some(results))
            }
        };
        let (steps, has_changed) = (outline.steps(op).ok_or_else(foreign)?, outline.has_changed);

        pin.set_held(outline.has_reads && bounded.is_none());
        let reads = outline.has_reads.then(|| (pin, Arc::new(Trail::new(&steps, outline, revision))));
        Ok(Ran { steps, revision, has_changed, bounded, reads })
    }
}

impl Ran<'_> {
    /// Prepares to read `keys` as the step at `place` saw them. `None` if no read ran.
    pub fn pages(&self, place: usize, keys: Keys, wanted: Wanted) -> Option<Pages> {
        let (pin, trail) = self.reads.clone()?;
        Some(match self.steps.get(place)? {
            (Op::GetAt(_, revision), _) => Pages::new(pin, View::At(At::Pinned(*revision)), keys, wanted).named(),
            (_, _) => Pages::new(pin, View::Within(trail, place), keys, wanted),
        })
    }

    /// Does its reads, and returns all results.
    pub(super) async fn complete(mut self) -> Result<OpResponse, Error> {
        let revision = self.revision;
        if let Some(results) = self.bounded.take() {
            return Ok(OpResponse { results, revision });
        }

        let pages_of = |(place, (op, _)): (usize, &(&Op, _))| {
            let (Op::Get(get) | Op::GetAt(get, _)) = op else { return None };
            self.pages(place, get.keys.clone(), Wanted::of(get))
        };
        let mut reads: Vec<Pages> = self.steps.iter().enumerate().filter_map(pages_of).collect();
        let mut results: Vec<OpResult> = self.steps.into_iter().map(|(_, result)| result).collect();

        let failed = |error: Error| if self.has_changed { error.after_write() } else { error };
        Pages::begin(&mut reads).await.map_err(failed)?;

        let empty =
            results.iter_mut().filter_map(|result| if let OpResult::Got(page) = result { Some(page) } else { None });
        let mut rest = &mut *reads;
        for page in empty {
            while let Some(more) = Pages::next_of_first(rest).await.map_err(failed)? {
                page.items.extend(more.into_iter().map(|listed| listed.item));
            }

            let Some(pages) = rest.split_off_first_mut() else { break };
            (page.counted, page.next) = (pages.count() - page.items.len() as u64, pages.beyond().cloned());
        }

        Ok(OpResponse { results, revision })
    }
}
