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
//! | `redis_key`, `redis_fields`, `redis_plan`, `redis_write` | reads, plans and writes the Redis keys |
//! | `redis_journal` | applies each Redis transaction exactly once |
//! | `references` | holds back a queue whose jobs would lack their data |

mod contents;
mod ledger;
mod options;
mod redis_comparison;
mod redis_fields;
mod redis_journal;
mod redis_key;
mod redis_plan;
mod redis_write;
mod references;
mod spool;
mod store;

use std::sync::Arc;

use kv_client::Keys;

use self::contents::{Contents, Extent};
use self::ledger::{Counts, Ledger};
use self::options::Options;
use self::redis_plan::RedisPlan;
use self::store::StorePlan;
use super::risks::{self, Risk};
use super::{Omitted, SHOWN_STEPS, journal, locks};
use crate::arguments::Arguments;
use crate::commands::movers::redis_client::endpoint::Endpoint;
use crate::commands::movers::redis_client::tally::SharedTally;
use crate::error::CommandError;
use crate::output::json::{Json, json};
use crate::output::text::{Text, counted};
use crate::output::{Form, Note, Report, Sink};
use crate::session::Session;
use crate::source::{Source, off_thread};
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
        let mut risks = std::mem::take(&mut ledger.risks);
        let (counts, is_read) = ledger.finish();
        if shown_writes > 0 && counts.writes() > shown_writes {
            sink.send(&Omitted(counts.writes() - shown_writes));
        }

        let of_store = store.journals().filter_map(|journal| journal.found().map(|name| name.to_vec()));
        let journals = Vec::from_iter(of_store.chain(redis.journal.found()));
        for name in &journals {
            sink.send(&Note(journal::found_note(name)));
        }
        if counts.writes() > 0 {
            risks.extend(match contents.extent {
                Extent::WholeBackup => Some(Risk::WholeBackup),
                Extent::SharedEntry => Some(Risk::SharedEntry),
                Extent::Request => None,
            });
        }
        risks::announce(&risks, sink);

        // If nobody reads the plan, as in `revert .. | head`, it is not carried out.
        let is_dry_run = options.is_dry_run || !is_read;
        // An earlier run may have left nothing to do but to delete its journals.
        let has_work = !is_dry_run && (counts.writes() > 0 || !journals.is_empty());
        let can_resume = !risks.contains(&Risk::NoJournal);
        let rest = has_work.then(|| Apply(Arc::new(Plan { options, contents, store, redis, counts, can_resume })));
        Ok(Reverted { counts, is_dry_run, rest })
    }

    fn proposal(planned: &Reverted) -> Option<Proposal> {
        let apply = planned.rest.clone()?;
        let Counts { set, merged, .. } = planned.counts;
        let asks = apply.0.options.asks && set + merged > 0;
        let question = asks.then(|| format!("Set {set} and merge {merged} from the backup? [y/N] "));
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
    redis: RedisPlan,
    counts: Counts,
    can_resume: bool,
}

impl Plan {
    async fn delete_journals(&self, session: &Session) {
        let tally = SharedTally::default();
        if self.redis.journal.is_kept()
            && !self.redis.shares_journal
            && let Ok(mut cluster) = Endpoint::of_cluster(session, &tally).await
        {
            self.redis.journal.delete(&mut cluster).await;
        }
        for journal in self.store.journals() {
            journal.delete(session.client()).await;
        }
    }
}

/// The second half of the command.
#[derive(Clone, Debug)]
struct Apply(Arc<Plan>);

impl Command for Apply {
    type Report = Reverted;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Reverted, CommandError> {
        let Plan { options, contents, store, redis, counts, can_resume } = &*self.0;
        let mut ledger = Ledger::new(sink, Counts { set: 0, merged: 0, ..*counts }, 0);
        let writing = async {
            store::write(session.client(), options, contents, store, &mut ledger).await?;
            redis_write::write(session, options, contents, redis, &mut ledger).await
        };
        let written = writing.await;
        let (counts, _) = ledger.finish();
        if let Err(error) = written {
            let done = counted(counts.writes(), "key");
            let advice = if *can_resume {
                "repeat the command for the rest"
            } else {
                "there is no journal, so repeating the command also brings back what workers have consumed since"
            };
            let message = format!("{}; at least {done} reverted before that; {advice}", error.message);
            return Err(CommandError { message, maybe_applied: true, ..error });
        }

        // One mistake is undone only once, but a backup may be needed again for the next mistake.
        if contents.extent == Extent::WholeBackup && counts.held == 0 {
            self.0.delete_journals(session).await;
        }
        Ok(Reverted { counts, is_dry_run: false, rest: None })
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
        let Counts { set, merged, kept, expired, equal, locks, held, earlier } = self.counts;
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
        let held = (held > 0).then(|| {
            let keys = counted(held, "key");
            format!("incomplete: the old elements of {keys} marked `hold` are missing; see --merge and --into-database")
        });
        let notes = [kept, expired, locks::note(locks), journal::resumed_note(earlier), held];
        Text { note: Vec::from_iter(notes.into_iter().flatten()).join("\n"), ..Text::line(line) }
    }

    fn json(&self) -> Json {
        let Counts { set, merged, kept, expired, equal, locks, held, earlier } = self.counts;
        json!({
            "ok": true, "op": "revert", "dry_run": self.is_dry_run, "set": set, "merged": merged, "kept": kept,
            "expired": expired, "unchanged": equal, "locks": locks, "held": held, "earlier": earlier,
        })
    }

    fn is_negative(&self) -> bool {
        let Counts { kept, expired, locks, held, .. } = self.counts;
        kept + expired + locks + held > 0
    }
}
