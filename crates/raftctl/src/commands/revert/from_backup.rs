//! `revert --from-backup`: brings back the keys of a backup, in both keyspaces, while the application keeps writing.
//!
//! The selected keys wait in temporary files. The plan is one decision for each, and nothing is written that it has not shown.
//!
//! | file | content |
//! |---|---|
//! | `options` | the flags |
//! | `contents`, `spool` | the selected keys of the backup, and their files |
//! | `ledger` | the decisions, their lines and their counts |
//! | `store` | plans and writes the keys of the store |
//! | `redis_key`, `redis_plan`, `redis_write` | reads, plans and writes the Redis keys |

mod contents;
mod ledger;
mod options;
mod redis_key;
mod redis_plan;
mod redis_write;
mod spool;
mod store;

use std::sync::Arc;

use kv_client::Keys;

use self::contents::Contents;
use self::ledger::{Counts, Decision, Ledger};
use self::options::Options;
use self::store::StorePlan;
use super::{Omitted, SHOWN_STEPS};
use crate::arguments::Arguments;
use crate::commands::transfer::input::{Source, off_thread};
use crate::error::CommandError;
use crate::output::json::{Json, json};
use crate::output::text::{Text, counted};
use crate::output::{Form, Note, Report, Sink};
use crate::session::Session;
use crate::spec::{Command, Mode, Proposal};

#[derive(Clone, Debug)]
pub(super) struct FromBackup(Options);

impl FromBackup {
    pub(super) fn parse(keys: Keys, file: &[u8], arguments: &Arguments) -> Result<Self, String> {
        Options::parse(keys, file, arguments).map(Self)
    }
}

impl Command for FromBackup {
    type Report = Reverted;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Reverted, CommandError> {
        let Self(options) = self.clone();
        let (contents, options) = off_thread(move || (Contents::read(&options), options)).await;
        let contents = contents?;
        if contents.omits_redis {
            sink.send(&Note(
                "the Redis keys of the backup are not selected; --all and --prefix redis/DB/ cover them".to_owned(),
            ));
        }
        let shown_writes = match sink.form() {
            _ if options.is_dry_run => u64::MAX,
            Form::Text => SHOWN_STEPS,
            Form::Json => 0,
        };
        let mut ledger = Ledger::new(sink, Counts::default(), shown_writes);
        let store = store::plan(session.client(), &options, &contents, &mut ledger).await?;
        let redis = redis_plan::plan(session, &options, &contents, &mut ledger).await?;
        let (counts, is_read) = ledger.finish();
        if shown_writes > 0 && counts.writes() > shown_writes {
            sink.send(&Omitted(counts.writes() - shown_writes));
        }

        // If nobody reads the plan, as in `revert .. | head`, it is not carried out.
        let is_dry_run = options.is_dry_run || !is_read;
        let has_work = !is_dry_run && counts.writes() > 0;
        let rest = has_work.then(|| Apply(Arc::new(Plan { options, contents, store, redis, counts })));
        Ok(Reverted { counts, is_dry_run, rest })
    }

    fn proposal(planned: &Reverted) -> Option<Proposal> {
        let apply = planned.rest.clone()?;
        let Counts { set, merged, .. } = planned.counts;
        let question = apply.0.options.asks.then(|| format!("Set {set} and merge {merged} from the backup? [y/N] "));
        Some(Proposal { question, declined: "nothing was reverted", command: Box::new(apply) })
    }

    fn mode(&self) -> Mode {
        let reason = "`--from-backup -` reads standard input, which carries the commands here; run it on its own";
        if self.0.source == Source::StandardInput { Mode::Alone(reason) } else { Mode::Ordinary }
    }
}

#[derive(Debug)]
struct Plan {
    options: Options,
    contents: Contents,
    store: StorePlan,
    redis: Vec<Decision>,
    counts: Counts,
}

/// The second half of the command.
#[derive(Clone, Debug)]
struct Apply(Arc<Plan>);

impl Command for Apply {
    type Report = Reverted;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Reverted, CommandError> {
        let Plan { options, contents, store, redis, counts } = &*self.0;
        let mut ledger = Ledger::new(sink, Counts { set: 0, merged: 0, ..*counts }, 0);
        let writing = async {
            store::write(session.client(), options, contents, store, &mut ledger).await?;
            redis_write::write(session, options, contents, redis, &mut ledger).await
        };
        let written = writing.await;
        let (counts, _) = ledger.finish();
        written.map(|()| Reverted { counts, is_dry_run: false, rest: None }).map_err(|error| {
            let done = counted(counts.writes(), "key");
            let message =
                format!("{}; at least {done} reverted before that; repeat the command for the rest", error.message);
            CommandError { message, maybe_applied: true, ..error }
        })
    }
}

/// What was done, or would be.
pub(super) struct Reverted {
    counts: Counts,
    is_dry_run: bool,
    rest: Option<Apply>,
}

impl Report for Reverted {
    fn text(&self, _: bool) -> Text {
        let Counts { set, merged, kept, expired, equal } = self.counts;
        let line = if self.is_dry_run {
            format!("would set {set} and merge {merged} from the backup; {equal} unchanged")
        } else {
            format!("set {set} and merged {merged} from the backup; {equal} unchanged")
        };
        let kept = (kept > 0)
            .then(|| format!("kept the newer contents of {}; see --merge and --overwrite", counted(kept, "key")));
        let expired = (expired > 0).then(|| {
            format!("skipped {} whose TTL or lease has ended; --ttl TIME restores such keys", counted(expired, "key"))
        });
        Text { note: Vec::from_iter(kept.into_iter().chain(expired)).join("\n"), ..Text::line(line) }
    }

    fn json(&self) -> Json {
        let Counts { set, merged, kept, expired, equal } = self.counts;
        json!({
            "ok": true, "op": "revert", "dry_run": self.is_dry_run, "set": set, "merged": merged, "kept": kept,
            "expired": expired, "unchanged": equal,
        })
    }
}
