//! The steps of a copy. All that can refuse it comes before the first write.

use std::collections::BTreeMap;

use bytes::Bytes;
use kv_client::{Client, Consistency, Get, Keys, Op};
use kv_store::protocol::{AnnexCursor, AnnexListing};

use super::check::{self, Inventory};
use super::concerns::{self, Concern};
use super::plan::{Direction, Plan};
use super::report::{Copied, Outcome};
use super::source::Source;
use super::{DATABASES, compare, copy};
use crate::commands::movers::preflight::{self, Approval, Forecast, Obstacle};
use crate::commands::movers::redis_client::endpoint::Endpoint;
use crate::commands::movers::redis_client::error::{CopyError, Findings};
use crate::commands::movers::redis_client::info::Info;
use crate::commands::movers::redis_client::tally::{Phase, SharedTally};
use crate::error::CommandError;
use crate::flags::security::warn;
use crate::redis_data::NAMESPACE;

/// A difference of the clocks that moves deadlines noticeably.
const MAX_SKEW_MS: u64 = 2_000;

/// Which databases are copied, and under which numbers.
#[derive(Clone, Copy)]
enum Scope {
    All,
    One { from: u32, into: u32 },
}

impl Scope {
    fn of(plan: &Plan, source: &Info) -> Result<Self, CopyError> {
        let filled = Vec::from_iter(source.databases().into_keys());
        let from = match (plan.url.database, plan.into_database, &filled[..]) {
            (Some(named), ..) => named,
            (None, ..) if source.shows_only_first_database() => 0,
            (None, None, _) => return Ok(Self::All),
            (None, Some(_), []) => 0,
            (None, Some(_), [only]) => *only,
            (None, Some(_), _) => {
                let advice = "name one at the end of the URL for --into-database";
                return Err(CopyError::Usage(format!("there are keys in the databases {filled:?}; {advice}")));
            }
        };
        Ok(Self::One { from, into: plan.into_database.unwrap_or(from) })
    }

    fn target_of(self, database: u32) -> Option<u32> {
        match self {
            Self::All => Some(database),
            Self::One { from, into } => (database == from).then_some(into),
        }
    }

    fn source_of(self, database: u32) -> Option<u32> {
        match self {
            Self::All => (database < DATABASES).then_some(database),
            Self::One { from, into } => (database == into).then_some(from),
        }
    }

    /// The databases that have keys in the source, with their numbers in the target.
    fn routes(self, source: &Info) -> BTreeMap<u32, u32> {
        source.databases().into_keys().filter_map(|from| Some((from, self.target_of(from)?))).collect()
    }
}

impl From<Obstacle> for CopyError {
    fn from(obstacle: Obstacle) -> Self {
        let CommandError { kind, message, .. } = obstacle.into();
        Self::Obstacle(kind, message)
    }
}

/// What the steps before the first write have found.
struct Checked {
    inventory: Inventory,
    forecast: Forecast,
    concerns: Vec<Concern>,
}

pub(super) struct Job<'a> {
    plan: &'a Plan,
    /// The cluster once more, for what Redis' protocol cannot ask.
    client: &'a Client,
    is_same_cluster: bool,
    source: Source<'a>,
    target: Endpoint<'a>,
    tally: &'a SharedTally,
    /// Both sides at the start.
    source_info: Info,
    target_info: Info,
    scope: Scope,
    routes: BTreeMap<u32, u32>,
}

impl<'a> Job<'a> {
    pub(super) async fn prepare(
        plan: &'a Plan,
        client: &'a Client,
        mut source: Endpoint<'a>,
        mut target: Endpoint<'a>,
        tally: &'a SharedTally,
    ) -> Result<Self, CopyError> {
        let source_info = source.info().await?;
        let target_info = target.info().await?;
        source_info.check_server(source.side(), (6, 2))?;
        target_info.check_server(target.side(), (7, 0))?;
        // A failover between two readings changes the ID, so the source is read on both sides of the target.
        let is_same_cluster =
            target_info.is_same_server(&source_info) || target_info.is_same_server(&source.info().await?);
        let scope = Scope::of(plan, &source_info)?;
        if let Scope::One { from, .. } = scope {
            // A database that cannot be selected must not pass for an empty one.
            source.select(from).await?;
        }
        let routes = scope.routes(&source_info);
        let source = Source::new(source, &source_info);
        Ok(Self { plan, client, is_same_cluster, source, target, tally, source_info, target_info, scope, routes })
    }

    pub(super) async fn dry_run(mut self) -> Result<Outcome, CopyError> {
        let mut obstacles = self.obstacles();
        let Checked { inventory, forecast, concerns } = self.check(Findings::naming_many()).await?;
        let Inventory { keys, stored_bytes, unfit } = inventory;
        obstacles.extend((!unfit.is_empty()).then_some(CopyError::Unfit(unfit)));

        // A lack of room is among the concerns already.
        let shared = forecast.obstacles().into_iter().filter(|obstacle| !matches!(obstacle, Obstacle::NoRoom { .. }));
        obstacles.extend(shared.map(CopyError::from));

        let obstacles = obstacles.iter().map(|error| Concern::new("obstacle", error));
        let deleted = self.replaced().values().sum();
        Ok(Outcome::Checked { keys, stored_bytes, deleted, concerns: obstacles.chain(concerns).collect() })
    }

    pub(super) async fn run(mut self) -> Result<Outcome, CopyError> {
        if let Some(obstacle) = self.obstacles().into_iter().next() {
            return Err(obstacle);
        }
        let Checked { inventory, forecast, mut concerns } = self.check(Findings::default()).await?;
        if !inventory.unfit.is_empty() {
            return Err(CopyError::Unfit(inventory.unfit));
        }
        let approval = forecast.approve()?;

        concerns.extend(self.left_alone().into_iter().map(|database| {
            Concern::new("untouched", format!("database {database} has keys only in {}; they stay", self.target.side()))
        }));
        warn(concerns.iter().map(|concern| &concern.text));

        let deleted = if self.plan.replaces { self.delete(&approval).await? } else { 0 };
        self.copy().await?;
        self.compare().await?;

        // A replica may have lost its primary meanwhile.
        if !forecast.is_source_cut_off {
            let concern = concerns::of_replica(&self.source.server.info().await?);
            warn(concern.iter().map(|concern| &concern.text));
            concerns.extend(concern);
        }

        let keys = self.filled_now().await?;
        let tally = self.tally.read();
        let direction = self.plan.direction;
        Ok(Outcome::Copied(Copied {
            direction,
            deleted,
            keys,
            size_bytes: tally.size_bytes,
            reconnects: tally.reconnects,
            concerns,
        }))
    }

    /// The databases that are copied into and have keys in `target`, with the number of these.
    fn filled_in(&self, target: &Info) -> BTreeMap<u32, u64> {
        let mut filled = target.databases();
        filled.retain(|database, _| self.routes.values().any(|into| into == database));
        filled
    }

    /// The databases that `--replace` empties, with the number of their keys at the start.
    fn replaced(&self) -> BTreeMap<u32, u64> {
        if self.plan.replaces { self.filled_in(&self.target_info) } else { BTreeMap::new() }
    }

    async fn filled_now(&mut self) -> Result<BTreeMap<u32, u64>, CopyError> {
        let target = self.target.info().await?;
        Ok(self.filled_in(&target))
    }

    /// The databases in the scope that only the target has keys in. They may belong to another application.
    fn left_alone(&self) -> Vec<u32> {
        let has_no_source =
            |into: &u32| self.scope.source_of(*into).is_some_and(|from| !self.routes.contains_key(&from));
        self.target_info.databases().into_keys().filter(has_no_source).collect()
    }

    fn begin(&self, phase: Phase) {
        let sizes = self.source_info.databases();
        self.tally.begin(phase, self.routes.keys().filter_map(|database| sizes.get(database)).sum());
    }

    /// What prevents a copy of Redis keys in particular, as far as that shows without reading them.
    fn obstacles(&self) -> Vec<CopyError> {
        let mut reasons = Vec::new();
        for (from, into) in &self.routes {
            if *into >= DATABASES && self.plan.direction == Direction::Import {
                reasons.push(format!(
                    "the source has keys in database {from}; the cluster has only {DATABASES}, so copy it with --into-database"
                ));
            }
            if self.source_info.has_expiring_fields(*from) && !self.target_info.can_expire_fields() {
                let needed = match self.plan.direction {
                    Direction::Import => "feature level 7",
                    Direction::Export => "Redis 7.4 or Valkey 9",
                };
                reasons.push(format!("database {from} has hash fields that expire, which needs {needed}"));
            }
        }
        if self.target_info.is_replica() {
            reasons.push("the target is a replica; name its primary".to_owned());
        }
        let has_keys = !self.filled_in(&self.target_info).is_empty();
        // It must not advise --replace to somebody who has named the wrong server.
        let would_mix = has_keys && !self.plan.replaces && !self.is_same_cluster;
        reasons
            .into_iter()
            .map(CopyError::Usage)
            .chain(would_mix.then(|| CopyError::NotEmpty(self.target.side())))
            .collect()
    }

    async fn take_inventory(&mut self, unfit: Findings) -> Result<Inventory, CopyError> {
        self.begin(Phase::Checking);
        let mut inventory = Inventory { keys: 0, stored_bytes: 0, unfit };
        for database in self.routes.keys() {
            self.source.server.select(*database).await?;
            inventory.add_database(&mut self.source, self.tally).await?;
        }
        Ok(inventory)
    }

    /// Takes every step before the first write.
    async fn check(&mut self, unfit: Findings) -> Result<Checked, CopyError> {
        let is_import = self.plan.direction == Direction::Import;
        let deletes = !self.replaced().is_empty();
        let mut concerns = if is_import { self.check_import(deletes).await? } else { self.check_export().await? };

        // A Redis can hold every key of the cluster, so an export needs their sizes only to protect the keys of a limited target.
        let quota_bytes = self.target_info.number("maxmemory").filter(|bytes| *bytes > 0);
        let needs_inventory = is_import || (deletes && quota_bytes.is_some());
        let inventory = if needs_inventory && !self.is_same_cluster {
            self.take_inventory(unfit).await?
        } else {
            let sizes = self.source_info.databases();
            Inventory { keys: self.routes.keys().filter_map(|from| sizes.get(from)).sum(), stored_bytes: 0, unfit }
        };

        let forecast = Forecast {
            is_same_cluster: self.is_same_cluster,
            is_source_cut_off: self.source_info.is_cut_off(),
            keys: inventory.keys,
            needed_bytes: inventory.needed_bytes(),
            room_bytes: quota_bytes.unwrap_or(u64::MAX).saturating_sub(self.staying_bytes().await?),
            quota_setting: if is_import { "--memory or --redis-quota" } else { "the target's maxmemory" },
            replaces: self.plan.replaces,
            deletes,
        };
        concerns.extend(concerns::of_size(&forecast));
        concerns.extend(self.clock_skew().await?);
        Ok(Checked { inventory, forecast, concerns })
    }

    /// What the target still holds once `--replace` has done its deletion.
    async fn staying_bytes(&self) -> Result<u64, CopyError> {
        let replaced = self.replaced();
        // A Redis does not say what one database takes, only what it takes without any.
        if self.plan.direction == Direction::Export || replaced == self.target_info.databases() {
            return Ok(self.target_info.number("used_memory_startup").unwrap_or(0));
        }

        let mut staying_bytes = self.target_info.number("used_memory").unwrap_or(0);
        for database in replaced.into_keys() {
            let mut next = Some(AnnexCursor::default());
            while let Some(cursor) = next {
                let listing = AnnexListing { prefix: name_of(database), cursor };
                let page = self.client.redis_keys(listing, Consistency::Linearizable).await?;
                staying_bytes = staying_bytes.saturating_sub(page.keys.iter().map(|(_, size_bytes)| size_bytes).sum());
                next = page.next;
            }
        }
        Ok(staying_bytes)
    }

    async fn check_import(&mut self, deletes: bool) -> Result<Vec<Concern>, CopyError> {
        // The user may be allowed to empty one database, but not to fill the next, or to compare it.
        for into in self.routes.values().filter(|_| deletes) {
            let keys = Keys::Prefix(name_of(*into));
            preflight::rehearse(self.client, Op::Get(Get::all(keys.clone()))).await?;
            preflight::rehearse(self.client, Op::Delete(keys)).await?;
        }

        let mut all = concerns::of_source(&mut self.source.server, &self.source_info, &mut self.target).await?;
        all.extend(concerns::of_replica(&self.source_info));
        if self.source_info.shows_only_first_database() && self.plan.url.database.is_none() {
            let text = "the source allows neither INFO nor SELECT, so only database 0 is read; if it has no other, end the URL in /0";
            all.push(Concern::new("databases", text));
        }
        Ok(all)
    }

    async fn check_export(&mut self) -> Result<Vec<Concern>, CopyError> {
        self.begin(Phase::Checking);
        for (from, into) in &self.routes {
            // The target may have fewer databases.
            self.target.select(*into).await?;
            self.source.server.select(*from).await?;
            check::all_keys_are_visible(&mut self.source.server, self.tally).await?;
        }
        Ok(Vec::from_iter(concerns::of_target(&self.target_info)))
    }

    async fn clock_skew(&mut self) -> Result<Option<Concern>, CopyError> {
        let source_ms = self.source.server.time_ms().await?;
        let target_ms = self.target.time_ms().await?;
        let skew_ms = source_ms.abs_diff(target_ms);

        // Deadlines are copied as times of day, so such a target would delete keys that are still alive.
        let has_deadlines = self.routes.iter().any(|(from, _)| self.source_info.has_deadlines(*from));
        if has_deadlines && target_ms > source_ms.saturating_add_unsigned(MAX_SKEW_MS) {
            return Err(CopyError::Usage(format!(
                "the target's clock is {} s ahead of the source's, so keys would expire early; set the clocks, and try again",
                skew_ms / 1_000
            )));
        }

        let text = format!("the clocks of both sides differ by {} s, and so will times to live", skew_ms / 1_000);
        Ok((skew_ms > MAX_SKEW_MS).then(|| Concern::new("clocks", text)))
    }

    /// Empties the databases that are copied into, and returns how many keys they had.
    async fn delete(&mut self, _: &Approval) -> Result<u64, CopyError> {
        let filled = self.filled_now().await?;
        for database in filled.keys() {
            self.target.flush(*database).await?;
        }
        Ok(filled.values().sum())
    }

    async fn copy(&mut self) -> Result<(), CopyError> {
        self.begin(Phase::Copying);
        for (from, into) in &self.routes {
            self.source.server.select(*from).await?;
            self.target.select(*into).await?;
            copy::copy(&mut self.source, &mut self.target, self.tally).await?;
        }
        Ok(())
    }

    async fn compare(&mut self) -> Result<(), CopyError> {
        self.begin(Phase::Comparing);
        // A writer may have filled another database on either side.
        let mut routes = self.scope.routes(&self.source.server.info().await?);
        let left_alone = self.left_alone();
        let in_target = self.target.info().await?.databases().into_keys().filter(|into| !left_alone.contains(into));
        routes.extend(in_target.filter_map(|into| Some((self.scope.source_of(into)?, into))));

        let mut differences = Findings::default();
        for (from, into) in routes {
            self.source.server.select(from).await?;
            self.target.select(into).await?;
            compare::compare(&mut self.source, &mut self.target, self.tally, &mut differences).await?;
        }
        if !differences.is_empty() {
            return Err(CopyError::Differs(differences));
        }
        // The comparison misses a write to a key that it has passed. The count of writes includes other databases.
        let covers_all = self.plan.url.database.is_none();
        if covers_all && self.source.server.info().await?.has_writes_since(&self.source_info) {
            return Err(CopyError::Written(self.source.server.side()));
        }
        Ok(())
    }
}

/// The prefix by which roles and listings name the keys of a database.
fn name_of(database: u32) -> Bytes {
    [NAMESPACE, format!("{database}/").as_bytes()].concat().into()
}
