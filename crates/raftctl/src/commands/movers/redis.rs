//! `import redis` and `export redis`: copy the data between the cluster and a Redis with ordinary commands, while its writers are
//! stopped, and compare the result. Both directions run the same code, from a *source* to a *target*.
//!
//! | file | content |
//! |---|---|
//! | `plan`, `url` | the arguments |
//! | `job` | the steps of a copy; start here |
//! | `check`, `concerns` | what would not work in the cluster: of the keys, and beside them |
//! | `copy`, `compare`, `batch` | the passes over a database, and what each reads |
//! | `connect` | how the Redis is reached |
//! | `source`, `pages` | what is read only from the source, and the reads of each type |
//! | `report` | the result |
//!
//! `redis_client/` talks to both sides.

mod batch;
mod check;
mod compare;
mod concerns;
mod connect;
mod copy;
mod job;
mod pages;
mod plan;
mod report;
mod source;
mod url;

use self::job::Job;
pub(super) use self::plan::{CA, CERTIFICATE, Direction, FLAGS, INTO_DATABASE, KEY, PASSWORD_FILE, Plan};
use self::report::Outcome;
use crate::commands::movers::redis_client::endpoint::Endpoint;
use crate::commands::movers::redis_client::error::CopyError;
use crate::commands::movers::redis_client::tally::{self, SharedTally};
use crate::error::CommandError;
use crate::output::Sink;
use crate::session::Session;
use crate::spec::{Command, Mode};

/// How many databases the cluster has.
const DATABASES: u32 = 16;

impl Command for Plan {
    type Report = Outcome;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Outcome, CommandError> {
        let tally = SharedTally::default();
        let result = async {
            // Before Ctrl-C is caught, as it may prompt for a password.
            let redis = Endpoint::of_redis(connect::to_redis(self, session.config().timeout).await?, &tally);
            let copying = async {
                let cluster = Endpoint::of_cluster(session, &tally).await?;
                let job = match self.direction {
                    Direction::Import => Job::prepare(self, session.client(), redis, cluster, &tally).await?,
                    Direction::Export => Job::prepare(self, session.client(), cluster, redis, &tally).await?,
                };
                if self.is_dry_run { job.dry_run().await } else { job.run().await }
            };
            tokio::select! {
                biased;
                () = tally::supervise(&tally) => Err(CopyError::Interrupted),
                done = copying => done,
            }
        };
        result.await.map_err(|error| error.into_command_error(tally.read().has_written))
    }

    fn mode(&self) -> Mode {
        Mode::Alone(match self.direction {
            Direction::Import => "`import` takes over Ctrl-C; run `raftctl import` on its own",
            Direction::Export => "`export redis` takes over Ctrl-C; run `raftctl export redis` on its own",
        })
    }
}
