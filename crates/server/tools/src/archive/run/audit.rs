//! Checks again and again that the storage still has what was stored, and nothing of a clone. Then prunes it.

use std::sync::Arc;
use std::time::{Duration, Instant};

use tracing::{info, warn};

use super::coverage::SharedCoverage;
use super::outage::Outage;
use crate::archive::catalog::Catalog;
use crate::archive::forks::{self, Fork};
use crate::archive::name::{BaseName, Writer};
use crate::archive::objects::{Timeline, if_sound};
use crate::archive::prune::Pruning;
use crate::error::{ToolError, error_line};

/// Operators filter by this name.
const LOG_TARGET: &str = "raftd::archive::run::audit";

/// The pause between two checks is so many times `--interval`, which keeps their requests few beside the writes.
const INTERVALS_PER_CHECK: u32 = 10;
const LONGEST_PAUSE: Duration = Duration::from_secs(60);
/// A large archive is listed less often: in S3, this makes one request in five seconds.
const PAUSE_PER_OBJECT: Duration = Duration::from_millis(5);
/// Each attempt downloads a base.
const PAUSE_AFTER_FAILED_PRUNING: Duration = Duration::from_secs(3_600);

pub(super) struct Auditor {
    timeline: Timeline,
    coverage: Arc<SharedCoverage>,
    writer: Writer,
    keep: Option<Duration>,
    /// The base on which the latest state depends. Until the next listing, it stands for the whole archive.
    witness: Option<BaseName>,
    next_listing: Instant,
    next_pruning: Instant,
}

impl Auditor {
    pub(super) fn new(
        timeline: Timeline,
        coverage: Arc<SharedCoverage>,
        writer: Writer,
        keep: Option<Duration>,
    ) -> Self {
        Self {
            timeline,
            coverage,
            writer,
            keep,
            witness: None,
            next_listing: Instant::now(),
            next_pruning: Instant::now(),
        }
    }

    /// Returns only if this archiver must leave the archive to another one.
    pub(super) fn run(mut self, interval: Duration) -> ToolError {
        let mut outage = Outage::of("checking the archive", LONGEST_PAUSE);
        loop {
            std::thread::sleep(interval.saturating_mul(INTERVALS_PER_CHECK).min(LONGEST_PAUSE));
            if self.can_skip_listing() {
                continue;
            }
            match self.check() {
                Ok(None) => outage.end(),
                Ok(Some(fork)) => return ToolError::directory_refused(fork),
                Err(error) => outage.pause_after(&error),
            }
        }
    }

    fn can_skip_listing(&self) -> bool {
        Instant::now() < self.next_listing && self.witness.is_some_and(|witness| self.timeline.base(witness).is_ok())
    }

    /// Returns a fork if this archiver has come later than the other one.
    fn check(&mut self) -> Result<Option<Fork>, ToolError> {
        // In this order, the listing must have all that is claimed.
        let claimed = self.coverage.get();
        let catalog = Catalog::read(&self.timeline)?;
        self.next_listing = Instant::now() + PAUSE_PER_OBJECT * catalog.logs.len() as u32;

        let fork = forks::find(&self.timeline, &catalog, u64::MAX)?;
        self.coverage.update(|coverage| coverage.is_forked = fork.is_some());
        if let Some(fork) = fork {
            return if self.is_newcomer(&catalog, fork) { Ok(Some(fork)) } else { Err(ToolError::damaged(fork)) };
        }

        self.witness = complete_base(&self.timeline, &catalog, claimed.stored)?;
        if self.witness.is_none() && claimed.has_base() {
            warn!(target: LOG_TARGET, "objects have vanished, and index {} cannot be restored; taking a new base", claimed.stored);
            self.coverage.update(|coverage| coverage.forget_base());
        }
        self.prune(&catalog, claimed.cluster_time);
        Ok(None)
    }

    /// The archiver that was there first goes on, so that a clone costs production no entry.
    fn is_newcomer(&self, catalog: &Catalog, fork: Fork) -> bool {
        let first_index = |writer| {
            let logs = catalog.logs.iter().map(|log| (log.first, log.random));
            let all = logs.chain(catalog.bases.iter().map(|base| (base.index, base.random)));
            all.filter(|(_, random)| Writer::of(*random) == writer).map(|(index, _)| index).min()
        };
        let writers = [fork.one.writer(), fork.other.writer()];
        writers.contains(&self.writer) && writers.into_iter().any(|other| first_index(other) < first_index(self.writer))
    }

    pub(super) fn prune(&mut self, catalog: &Catalog, cluster_time: u64) {
        let Some(keep) = self.keep.filter(|_| self.next_pruning <= Instant::now()) else { return };
        match Pruning::plan(&self.timeline, catalog, cluster_time, keep).and_then(|plan| plan.carry_out(&self.timeline))
        {
            Ok(0) => {}
            Ok(objects) => info!(target: LOG_TARGET, objects, "deleted what is older than --keep"),
            Err(error) => {
                warn!(target: LOG_TARGET, "old objects stay for an hour: {}", error_line(&error));
                self.next_pruning = Instant::now() + PAUSE_AFTER_FAILED_PRUNING;
            }
        }
    }
}

/// The base from which `index` or a later one is restored, if all its pieces and the log since then are listed.
pub(super) fn complete_base(timeline: &Timeline, catalog: &Catalog, index: u64) -> Result<Option<BaseName>, ToolError> {
    // Another archiver may be ahead, and may have pruned `index`.
    let index = catalog.bases.last().map_or(index, |newest| newest.index.max(index));
    let Some(name) = catalog.base_reaching(index) else { return Ok(None) };
    let listed = catalog.pieces.iter().filter(|(base, _)| *base == name).count() as u64;
    Ok(if_sound(timeline.base(name))?.filter(|base| base.pieces == listed).map(|_| name))
}
