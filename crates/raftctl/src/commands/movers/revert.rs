//! `revert`: puts keys back as they were, as a new change.
//!
//! It compares two revisions twice: once to show what it will do, and once to do it. So it needs little memory for any number
//! of keys. Each write is conditional on the key's state at the second of those revisions, the one that the user has seen.
//!
//! It is an ordinary client. A command in the log would be atomic at any size, but it would need a feature level, and the user
//! could not see its plan first.

mod from_backup;
mod journal;
mod locks;
mod risks;
mod steps;

use std::collections::BTreeSet;
use std::time::Duration;

use kv_client::{Client, Keys, PutLease, Revision};
use raftd_syntax::progress::Progress;

use self::from_backup::FromBackup;
use self::journal::StoreJournal;
use self::risks::Risk;
use self::steps::{Action, Scope, Step, Steps};
use crate::arguments::{Arguments, duration, time_to_live};
use crate::commands::keys::range::{ALL, FROM_KEY, PREFIX, TO_KEY, selection_to_change};
use crate::commands::movers::batches::{Done, MAX_BYTES, MAX_OPS};
use crate::error::{CommandError, FailureKind};
use crate::output::json::{Json, bytes_field, joined, json, optional_bytes};
use crate::output::text::{Text, counted, tabbed};
use crate::output::{Form, Note, Report, Sink};
use crate::redis_data;
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Parsed, Proposal, Spec};
use crate::words::printable;

/// How many steps are shown before the question.
const SHOWN_STEPS: u64 = 20;
/// How much of a value such a step shows.
const SHOWN_VALUE_BYTES: usize = 200;

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "revert",
    usage: "KEY | --prefix P | --from-key KEY [--to-key END] | --all (--to REV | --ago TIME | --from-backup FILE) [--dry-run] [--yes] [--ttl TIME]",
    summary: "put keys back as they were, as a new change",
    words: (0, 1),
    flags: &[
        PREFIX,
        FROM_KEY,
        TO_KEY,
        ALL,
        FlagSpec::valued("--to", "REV", "as they were at revision REV"),
        FlagSpec::valued("--ago", "TIME", "as they were that long ago (30s, 10m, 2h)"),
        FlagSpec::valued(
            "--from-backup",
            "FILE",
            "bring back the keys of this backup that are missing, Redis keys too",
        ),
        FlagSpec::switch("--overwrite", "with a backup: also replace the keys that differ now"),
        FlagSpec::valued(
            "--merge",
            "left|right",
            "with a backup: add old elements to Redis collections; to lists at this end",
        ),
        FlagSpec::valued("--into-database", "N", "with a backup: put the keys of one Redis database into this one"),
        FlagSpec::switch("--with-locks", "also revert the keys that look like locks"),
        FlagSpec::switch("--dry-run", "list every step, and change nothing"),
        FlagSpec::switch("--yes", "do not ask on a terminal"),
        FlagSpec::valued("--ttl", "TIME", "also restore keys whose expiry has ended since, with this TTL"),
    ],
    notes: "It sets the keys that were changed or deleted since, and deletes those that are new.\n\
            It shows its first steps, and asks on a terminal. A key that changes after that is\n\
            left alone. So is a lock, and a key whose TTL or lease has ended since.\n\
            The exit code is 1 if it leaves a key alone. Up to 10,000 keys and 1 MiB are one revision.\n\
            To undo the change of revision 13, revert to 12; `history` shows the revisions.\n\
            If it is interrupted, repeat it: it continues where it stopped.\n\n\
            With --from-backup it deletes nothing. It names each key that it leaves alone: `keep` if\n\
            it differs now, `skip` if it has expired, `hold` for a queue whose old jobs are still\n\
            missing. A Redis key is named redis/DB/KEY. For a queue with new jobs, give --merge\n\
            the end from which workers pop.\n\
            To undo one mistake exactly, take FILE from `raftd archive extract --removed-by INDEX`.",
    examples: &[
        "revert config/color --to 12",
        "revert --prefix config/ --ago 10m --dry-run",
        "revert --all --from-backup good.raftd",
        "revert --prefix redis/0/queue: --from-backup good.raftd --merge right",
    ],
    writes: true,
    parse: Revert::parse,
    ..Spec::DEFAULT
}];

#[derive(Debug)]
struct Revert {
    keys: Keys,
    to: Moment,
    ttl_ms: Option<u64>,
    with_locks: bool,
    is_dry_run: bool,
    asks: bool,
}

#[derive(Clone, Copy, Debug)]
enum Moment {
    Revision(Revision),
    Ago(Duration),
}

impl Revert {
    fn parse(arguments: &Arguments) -> Parsed {
        let keys = selection_to_change(arguments)?;
        let keys = keys.ok_or("expected revert KEY | --prefix P | --from-key KEY [--to-key END] | --all")?;
        arguments.at_most_one_of(&["--to", "--ago"])?;
        if let Some(file) = arguments.value("--from-backup") {
            return Ok(Box::new(FromBackup::parse(keys, file, arguments)?));
        }
        if let Some(flag) = ["--overwrite", "--merge", "--into-database"].into_iter().find(|flag| arguments.has(flag)) {
            return Err(format!("{flag} needs --from-backup FILE"));
        }
        let to = match (arguments.optional_number("--to", 0, u64::MAX)?, arguments.value("--ago")) {
            (Some(revision), _) => Moment::Revision(Revision(revision)),
            (None, Some(text)) => {
                let invalid = || format!("invalid --ago {}: expected a time such as 30s, 10m or 2h", printable(text));
                Moment::Ago(duration(text).ok_or_else(invalid)?)
            }
            (None, None) => return Err("pass --to REV or --ago TIME; `history` shows revisions and ages".to_owned()),
        };
        let ttl_ms = arguments.value("--ttl").map(time_to_live).transpose()?;
        Ok(Box::new(Self {
            keys,
            to,
            ttl_ms,
            with_locks: arguments.has("--with-locks"),
            is_dry_run: arguments.has("--dry-run"),
            asks: !arguments.has("--yes"),
        }))
    }

    async fn target(&self, client: &Client) -> Result<Revision, CommandError> {
        match self.to {
            Moment::Revision(revision) => Ok(revision),
            Moment::Ago(age) => client.revision_ago(age).await?.ok_or_else(|| {
                let message = "the history does not reach back that far; `history` shows what it has";
                CommandError::new(FailureKind::Compacted, message)
            }),
        }
    }
}

impl Command for Revert {
    type Report = Reverted;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Reverted, CommandError> {
        let to = self.target(session.client()).await?;
        let scope = Scope { keys: self.keys.clone(), to, seen: None, ttl_ms: self.ttl_ms, with_locks: self.with_locks };
        let flags = [self.ttl_ms.is_some(), self.with_locks];
        let mut journal = StoreJournal::read(session.client(), &to.0.to_le_bytes(), &self.keys, &flags).await?;
        let mut steps = Steps::start(session.client(), &scope).await?;
        let seen = steps.seen();
        let done = Done { revision: Some(seen.0), ..Done::default() };
        let mut plan = Reverted { to, is_dry_run: self.is_dry_run, done, left: LeftAlone::default(), rest: None };

        let mut risks = BTreeSet::new();
        let mut count = 0;
        let mut size_bytes = 0;
        let mut longest_key_bytes = 0;
        while let Some(step) = plan.left.next(&mut steps, &journal).await? {
            count += 1;
            longest_key_bytes = step.key.len().max(longest_key_bytes);
            size_bytes += if step.writes() { step.size_bytes() } else { 0 };
            match &step.action {
                Action::Set(put) => {
                    plan.done.set += 1;
                    risks.extend((!matches!(put.lease, PutLease::None | PutLease::Keep)).then_some(Risk::UnknownLocks));
                }
                Action::Delete => plan.done.deleted += 1,
                Action::Skip | Action::LeaveLock => {}
            }
            let is_shown = self.is_dry_run || (count <= SHOWN_STEPS && sink.form() == Form::Text);
            // If nobody reads the plan, as in `revert .. | head`, it is not carried out.
            if is_shown && !sink.send(&Shown { step, is_whole: self.is_dry_run }) {
                return Ok(plan);
            }
        }
        if !self.is_dry_run && count > SHOWN_STEPS && sink.form() == Form::Text {
            sink.send(&Omitted(count - SHOWN_STEPS));
        }
        if count == 0 || redis_data::may_be_meant(&self.keys) {
            redis_data::note_no_history(
                session,
                sink,
                "revert",
                "only a backup has their earlier values; see --from-backup",
            )
            .await;
        }

        let writes = plan.done.set + plan.done.deleted;
        if writes > MAX_OPS as u64 || (writes > 1 && size_bytes > MAX_BYTES) {
            if !self.is_dry_run {
                journal.check_writable(session.client(), longest_key_bytes).await?;
            }
            risks.insert(Risk::SeveralRevisions);
            risks.extend((!journal.is_kept()).then_some(Risk::NoJournal));
            if matches!(self.to, Moment::Ago(_)) {
                sink.send(&Note(format!("if the revert is interrupted, repeat it with --to {to} instead of --ago")));
            }
        } else if journal.found().is_none() {
            journal = StoreJournal::default();
        }
        if let Some(name) = journal.found() {
            sink.send(&Note(journal::found_note(name)));
        }
        risks::announce(&risks, sink);

        // An earlier run may have left nothing to do but to delete its journal.
        if !self.is_dry_run && (writes > 0 || journal.found().is_some()) {
            plan.rest = Some((Apply { scope: Scope { seen: Some(seen), ..scope }, journal }, self.asks && writes > 0));
        }
        Ok(plan)
    }

    fn proposal(plan: &Reverted) -> Option<Proposal> {
        let ((apply, asks), Done { set, deleted, .. }) = (plan.rest.as_ref()?, &plan.done);
        let question = format!("Set {set} and delete {deleted}, as at revision {}? [y/N] ", plan.to);
        Some(Proposal {
            question: asks.then_some(question),
            declined: "nothing was reverted",
            command: Box::new(apply.clone()),
        })
    }
}

/// The second half of a `revert`.
#[derive(Clone, Debug)]
struct Apply {
    scope: Scope,
    journal: StoreJournal,
}

impl Command for Apply {
    type Report = Reverted;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Reverted, CommandError> {
        let mut batches = self.journal.batches(session.client());
        batches.done.revision = self.scope.seen.map(|seen| seen.0);
        let mut left = LeftAlone::default();
        let mut progress = Progress::begin();
        let applied = async {
            let mut steps = Steps::start(session.client(), &self.scope).await?;
            while let Some(step) = left.next(&mut steps, &self.journal).await? {
                let size_bytes = step.size_bytes();
                if let Some(op) = step.conditional_write() {
                    batches.push(op, size_bytes).await?;
                }
                progress.update(|| format!("reverted {}", counted(batches.done.set + batches.done.deleted, "key")));
            }
            batches.flush().await?;
            if batches.done.is_overtaken {
                return Err(journal::overtaken());
            }
            self.journal.delete(session.client()).await;
            Ok(())
        };

        match (applied.await, batches.done.set + batches.done.deleted) {
            (Ok(()), _) => Ok(Reverted { to: self.scope.to, is_dry_run: false, done: batches.done, left, rest: None }),
            (Err(error), 0) => Err(error),
            (Err(error), count) => {
                let message = format!("{}; {} reverted before that", error.message, counted(count, "key"));
                Err(CommandError { message, maybe_applied: true, ..error })
            }
        }
    }
}

/// The numbers of the keys that differ, but are not written.
#[derive(Clone, Copy, Default)]
struct LeftAlone {
    expired: u64,
    locks: u64,
    /// An earlier run has reverted them, and they have changed again.
    earlier: u64,
}

impl LeftAlone {
    /// Returns the next step that no earlier run has taken, and counts what is left alone.
    async fn next(&mut self, steps: &mut Steps<'_>, journal: &StoreJournal) -> Result<Option<Step>, CommandError> {
        while let Some(step) = steps.next().await? {
            match step.action {
                Action::Set(_) | Action::Delete if journal.covers(&step.key) => {
                    self.earlier += 1;
                    continue;
                }
                Action::Set(_) | Action::Delete => {}
                Action::Skip => self.expired += 1,
                Action::LeaveLock => self.locks += 1,
            }
            return Ok(Some(step));
        }
        Ok(None)
    }
}

/// A step of the plan.
struct Shown {
    step: Step,
    is_whole: bool,
}

impl Shown {
    fn kind_and_value(&self) -> (&'static str, Option<&[u8]>) {
        match &self.step.action {
            Action::Set(put) => ("set", put.value.as_deref()),
            Action::Delete => ("del", None),
            Action::Skip => ("skip", None),
            Action::LeaveLock => ("lock", None),
        }
    }
}

impl Report for Shown {
    fn text(&self, is_terminal: bool) -> Text {
        let (kind, value) = self.kind_and_value();
        let beginning = value.and_then(|value| value.get(..SHOWN_VALUE_BYTES)).filter(|_| !self.is_whole);
        let beginning = beginning.map(|bytes| [bytes, b".."].concat());
        let fields = [&*self.step.key].into_iter().chain(beginning.as_deref().or(value));
        Text::out([format!("{kind} ").into_bytes(), tabbed(fields, is_terminal)].concat())
    }

    fn json(&self) -> Json {
        let (kind, value) = self.kind_and_value();
        joined([json!({"event": kind}), bytes_field("key", &self.step.key), optional_bytes("value", value)])
    }
}

/// The number of steps that are not shown.
struct Omitted(u64);

impl Report for Omitted {
    fn text(&self, _: bool) -> Text {
        Text::line(format!("and {} more; --dry-run lists all", self.0))
    }

    fn json(&self) -> Json {
        Json::Null
    }
}

/// What was done, or would be.
struct Reverted {
    to: Revision,
    is_dry_run: bool,
    done: Done,
    left: LeftAlone,
    /// What carries the plan out, and whether the user is asked first.
    rest: Option<(Apply, bool)>,
}

impl Report for Reverted {
    fn text(&self, _: bool) -> Text {
        let Self {
            to,
            done: Done { set, deleted, unmet, revision, .. },
            left: LeftAlone { expired, locks, earlier },
            ..
        } = self;
        let line = match (set + deleted, self.is_dry_run) {
            (0, _) => format!("nothing to revert to revision {to}"),
            (_, true) => format!("would set {set} and delete {deleted}, as at revision {to}"),
            (_, false) => format!(
                "set {set} and deleted {deleted}, as at revision {to}; revision {}",
                revision.unwrap_or_default()
            ),
        };
        let changed = unmet.first().map(|key| {
            format!(
                "left {} alone that changed meanwhile, starting with {}",
                counted(unmet.len() as u64, "key"),
                printable(key)
            )
        });
        let expired = (*expired > 0).then(|| {
            format!("skipped {} whose TTL or lease has ended; --ttl TIME restores such keys", counted(*expired, "key"))
        });
        let notes = [changed, expired, locks::note(*locks), journal::resumed_note(*earlier)];
        Text { note: notes.into_iter().flatten().collect::<Vec<_>>().join("\n"), ..Text::line(line) }
    }

    fn json(&self) -> Json {
        let Done { set, deleted, unmet, revision, .. } = &self.done;
        json!({
            "ok": true, "op": "revert", "dry_run": self.is_dry_run, "to": self.to.0, "set": set, "deleted": deleted,
            "changed": unmet.len(), "expired": self.left.expired, "revision": revision.unwrap_or_default(),
            "locks": self.left.locks, "earlier": self.left.earlier,
        })
    }

    fn is_negative(&self) -> bool {
        !self.done.unmet.is_empty() || self.left.expired > 0 || self.left.locks > 0
    }
}

#[cfg(test)]
mod tests {
    use crate::shell::parser::tests::assert_usage;

    #[test]
    fn it_needs_some_keys_and_one_moment() {
        assert_usage("revert k", "pass --to REV or --ago TIME");
        assert_usage("revert k --to 1 --ago 1m", "not both");
        assert_usage("revert k --to 1 --merge left", "needs --from-backup");
        assert_usage("revert k --to 1 --from-backup f", "not both");
        assert_usage("revert k --from-backup f --merge up", "left or right");
        assert_usage("revert k --ago 10", "invalid --ago 10");
        for line in ["revert --to 1", "revert k --all --to 1", "revert --all --to-key a --to 1"] {
            assert_usage(line, "expected revert KEY");
        }
    }
}
