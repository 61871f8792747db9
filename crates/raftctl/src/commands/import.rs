//! `import etcd`: copies the keys of a running etcd at one revision, then applies its changes until Ctrl-C, and compares
//! the result with etcd. `import redis` and `import file` share its row, and are in `redis_copy/` and `transfer/`.

mod error;
mod leases;
mod plan;
mod source;
mod tally;
mod target;

use std::time::Duration;

use etcd_api::{Event, KeyValue, event_type};
use kv_client::{Client, Keys};
use raftd_syntax::progress::Progress;
use tokio::sync::Notify;

use self::error::ImportError;
use self::leases::Leases;
use self::plan::{Plan, Start};
use self::source::{Goal, Pager, Source};
use self::tally::{Imported, Phase, SharedTally};
use self::target::{Change, Target};
use super::redis_copy::{self, Direction};
use super::transfer::import::ImportFile;
use crate::error::CommandError;
use crate::output::json::{Json, json};
use crate::output::text::{Text, counted};
use crate::output::units;
use crate::output::{Report, Sink};
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Mode, Spec};

pub(super) const COMMANDS: &[Spec] = &[Spec {
    name: "import",
    usage: "etcd ENDPOINT [--prefix P] [--once] [--replace] [--merge] [--from REV] | redis SOURCE [--replace] [--dry-run] | file FILE [--prefix P] [--replace] [--keep-existing] [--dry-run]",
    summary: "copy the keys of a running etcd and follow its changes, or those of a Redis or a file",
    words: (2, 2),
    flags: &[
        FlagSpec::valued("--prefix", "P", "only the keys that begin with P"),
        FlagSpec::switch("--once", "stop after the copy; with --from, after catching up"),
        FlagSpec::switch("--replace", "first delete the keys here that begin with P, or all keys"),
        FlagSpec::switch("--merge", "keep the keys here, unless etcd has the same ones"),
        FlagSpec::switch("--keep-existing", "import only the keys of FILE that do not exist here"),
        FlagSpec::valued("--from", "REV", "resume an import: skip the copy, and follow from etcd's revision REV"),
        FlagSpec::switch("--dry-run", "only check the file, or name what would not work of a Redis"),
        FlagSpec::valued("--etcd-user", "NAME", "authenticate to etcd as this user"),
        FlagSpec::valued("--etcd-password-file", "FILE", "its password; else RAFTCTL_ETCD_PASSWORD, else a prompt"),
        FlagSpec::valued("--etcd-cacert", "FILE", "use TLS, and verify etcd with this CA certificate (PEM)"),
        FlagSpec::valued("--etcd-cert", "FILE", "client certificate for etcd (PEM)"),
        FlagSpec::valued("--etcd-key", "FILE", "private key of that certificate (PEM)"),
        redis_copy::INTO_DATABASE,
        redis_copy::PASSWORD_FILE,
        redis_copy::CA,
        redis_copy::CERTIFICATE,
        redis_copy::KEY,
    ],
    notes: "ENDPOINT is HOST:PORT or a URL; separate several members by commas.\n\
                To switch over, stop the clients of etcd and press Ctrl-C: the import catches up\n\
                and prints etcd's last revision. A second Ctrl-C aborts it. SIGTERM works like Ctrl-C.\n\
                Before it succeeds, it compares every key with etcd.\n\
                Keys keep their revisions, versions and leases, and the cluster continues above etcd's\n\
                revision, which compacts its history. That needs the role root and feature level 4;\n\
                otherwise keys with a lease are skipped. History and users are not copied.\n\
                Each revision of etcd is applied atomically, up to 1,024 keys and 2 MiB.\n\
                Without --replace, --merge or --from, no key here may begin with P.\n\n\
                SOURCE is redis://[[USER:]PASSWORD@]HOST[:PORT][/DB], or rediss:// for TLS, of Redis 6.2\n\
                or later. Stop its writers first. All databases that have keys are copied, or only the one named,\n\
                with deadlines and consumer groups; then both sides are compared. These databases must be empty\n\
                here, unless --replace empties them. Other keys than those of Redis are not touched.\n\n\
                FILE is the output of `export`, `consul kv export` or `etcdctl get -w json`, also\n\
                compressed with gzip; - is standard input.\n\
                The whole file is checked before anything is written. Its keys overwrite those\n\
                here, up to 10,000 keys and 1 MiB in each revision.",
    examples: &[
        "import etcd 127.0.0.1:2379",
        "import etcd https://etcd-1:2379,https://etcd-2:2379 --etcd-cacert ca.pem --prefix app/ --once",
        "import redis redis://127.0.0.1:6379 --dry-run",
        "import redis redis://127.0.0.1:6379",
        "import file config.jsonl",
    ],
    writes: true,
    parse: |arguments| match (arguments.required(0), redis_copy::FLAGS.iter().find(|flag| arguments.has(flag))) {
        (b"redis", _) => Ok(Box::new(redis_copy::Plan::parse(Direction::Import, arguments)?)),
        (_, Some(flag)) => Err(format!("{flag} applies only to `import redis`")),
        (b"file", None) => ImportFile::parse(arguments),
        _ if arguments.has("--keep-existing") => Err("--keep-existing applies only to `import file`".to_owned()),
        _ => Ok(Box::new(Plan::parse(arguments)?)),
    },
    ..Spec::DEFAULT
}];

impl Command for Plan {
    type Report = Imported;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Imported, CommandError> {
        import(session.client(), self, session.config().timeout, |copied| _ = sink.send(&copied)).await
    }

    fn mode(&self) -> Mode {
        Mode::Alone("`import` takes over Ctrl-C; run `raftctl import` on its own")
    }
}

impl Report for Imported {
    fn text(&self, _: bool) -> Text {
        let Self { is_following, keys, size_bytes, leased, changes, split_revisions, etcd_revision, .. } = *self;
        let copied = format!("copied {} ({})", counted(keys, "key"), units::size(size_bytes));
        let skipped = if self.is_exact { String::new() } else { format!(", skipped {leased} with a lease") };
        let split = format!("revisions of etcd that were too large to apply atomically: {split_revisions}");
        let inexact = "revisions and leases are not kept: that needs the role root and feature level 4";
        let mut notes = Vec::from_iter((!self.is_exact).then_some(inexact));
        if is_following {
            let following = format!("{copied}{skipped}; following etcd after its revision {etcd_revision}");
            notes.extend([&following, "to switch over, stop the clients of etcd, then press Ctrl-C"]);
            return Text::note(notes.join("\n"));
        }
        notes.extend((split_revisions > 0).then_some(&*split));
        let text =
            Text::line(format!("{copied} and {}{skipped}; etcd revision {etcd_revision}", counted(changes, "change")));
        Text { note: notes.join("\n"), ..text }
    }

    fn json(&self) -> Json {
        json!({
            "ok": true, "op": "import", "following": self.is_following,
            "keys": self.keys, "bytes": self.size_bytes, "leased": self.leased,
            "changes": self.changes, "split_revisions": self.split_revisions,
            "etcd_revision": self.etcd_revision, "revision": self.revision, "exact": self.is_exact,
        })
    }
}

/// Runs an import. `timeout` is that of a request to etcd; `copied` is called when following begins.
async fn import(
    client: &Client,
    plan: &Plan,
    timeout: Duration,
    copied: impl FnOnce(Imported),
) -> Result<Imported, CommandError> {
    let (tally, stop) = (SharedTally::default(), Notify::new());
    let result = async {
        // Before Ctrl-C is caught, as it may prompt for a password.
        let source = Source::new(plan, timeout, &tally)?;
        let target = Target::new(client, &tally);
        let import = Import { source, target, tally: &tally, etcd_keys: 0, leases: Leases::default() };
        tokio::select! {
            // Ctrl-C is caught before the first key is written.
            biased;
            () = tally::supervise(&tally, &stop) => Err(ImportError::Interrupted),
            done = import.run(plan, &stop, copied) => done,
        }
    };
    match result.await {
        Ok(()) => Ok(Imported { is_following: false, ..tally.read().imported }),
        Err(error) => Err(error.into_command_error(&tally.read())),
    }
}

struct Import<'a> {
    source: Source<'a>,
    target: Target<'a>,
    tally: &'a SharedTally,
    /// How many keys etcd had at the applied revision, those with a lease included.
    etcd_keys: i64,
    leases: Leases,
}

impl Import<'_> {
    async fn run(mut self, plan: &Plan, stop: &Notify, copied: impl FnOnce(Imported)) -> Result<(), ImportError> {
        let keys = Keys::Prefix(plan.prefix.clone());
        if self.target.has_any(&keys).await? && plan.start == Start::Empty {
            return Err(ImportError::NotEmpty);
        }
        let resumed = if let Start::From(next) = plan.start { Some(next - 1) } else { None };
        let (revision, count) = self.source.count(resumed).await?;
        self.etcd_keys = count;
        // Only now that etcd has shown that it can be read.
        self.target.continue_above(revision).await?;
        if plan.start == Start::Replace {
            self.target.delete(keys).await?;
        }
        if resumed.is_none() {
            self.copy(plan, revision).await?;
        }
        self.tally.change(|tally| (tally.phase, tally.imported.etcd_revision) = (Phase::Following, revision));
        match (plan.is_once, resumed) {
            (true, Some(_)) => self.catch_up().await?,
            (true, None) => {}
            (false, _) => {
                Progress::begin().show("");
                copied(Imported { is_following: true, ..self.tally.read().imported });
                self.follow(stop).await?;
            }
        }
        self.compare(plan).await?;
        if self.target.is_exact() {
            if plan.prefix.is_empty() {
                self.leases.note(self.source.lease_ids().await?);
            }
            self.leases.release(&mut self.source, &self.target).await?;
        }
        Ok(())
    }

    async fn copy(&mut self, plan: &Plan, revision: i64) -> Result<(), ImportError> {
        self.tally.change(|tally| (tally.phase, tally.total_keys) = (Phase::Copying, self.etcd_keys));
        let mut pager = Pager::new(plan, revision);
        while let Some((_, items)) = pager.next(&mut self.source).await? {
            self.leases.hold(items.iter().map(|item| item.lease).collect(), &mut self.source, &self.target).await?;
            let taken = items.iter().filter(|item| self.target.takes(item));
            let changes: Vec<_> = taken.map(|item| Change::set(revision, item)).collect::<Result<_, _>>()?;
            self.target.apply(&changes).await?;
            self.tally.change(|tally| {
                tally.imported.keys += changes.len() as u64;
                tally.imported.size_bytes += changes.iter().map(Change::size_bytes).sum::<usize>() as u64;
                tally.imported.leased += (items.len() - changes.len()) as u64;
            });
        }
        Ok(())
    }

    /// Checks that the keys here are those of etcd at the applied revision. A watch is no proof of that: etcd before 3.4.36 and
    /// 3.5.18 is silent about a deletion at exactly the compacted revision.
    async fn compare(&mut self, plan: &Plan) -> Result<(), ImportError> {
        self.tally.change(|tally| (tally.phase, tally.total_keys) = (Phase::Comparing, self.etcd_keys));
        // Keys that were here before the import stay. A resumed one does not know whether there were any.
        let allows_others = matches!(plan.start, Start::Merge | Start::From(_));
        let (mut pager, mut keys) = (Pager::new(plan, self.applied()), 0);
        while let Some((range, items)) = pager.next(&mut self.source).await? {
            let taken: Vec<&KeyValue> = items.iter().filter(|item| self.target.takes(item)).collect();
            self.target.compare(range, taken, allows_others).await?;
            self.leases.note(items.iter().map(|item| item.lease));
            keys += items.len() as i64;
            self.tally.change(|tally| tally.compared_keys = keys);
        }
        // So only the count shows a missed deletion then.
        if keys != self.etcd_keys {
            return Err(ImportError::Differs(format!(
                "the number of keys in etcd is {keys}, but its changes lead to {}",
                self.etcd_keys
            )));
        }
        Ok(())
    }

    async fn follow(&mut self, stop: &Notify) -> Result<(), ImportError> {
        loop {
            let applied = self.applied();
            // Only the wait is cancelled, never a write.
            tokio::select! {
                biased;
                () = stop.notified() => return self.catch_up().await,
                events = self.source.events_after(applied) => self.apply(events).await?,
            }
        }
    }

    /// Applies changes until the keys are as they are in etcd now.
    async fn catch_up(&mut self) -> Result<(), ImportError> {
        self.tally.change(|tally| tally.phase = Phase::CatchingUp);
        let goal = self.source.goal().await?;
        while !self.reach(&goal) {
            let events = self.source.events_after(self.applied()).await;
            self.apply(events).await?;
        }
        Ok(())
    }

    /// Advances to the goal's revision if the keys are already as they were then.
    fn reach(&self, goal: &Goal) -> bool {
        let is_reached = goal.is_reached(self.applied(), self.etcd_keys);
        if is_reached {
            self.tally.change(|tally| tally.imported.etcd_revision = tally.imported.etcd_revision.max(goal.revision));
        }
        is_reached
    }

    /// Applies the events up to a revision, if etcd has sent them.
    async fn apply(&mut self, events: Result<(Vec<Event>, i64), ImportError>) -> Result<(), ImportError> {
        // The compacted revisions may have changed only keys outside the prefix.
        if let Err(ImportError::Compacted) = events {
            let goal = self.source.goal().await?;
            return if self.reach(&goal) { Ok(()) } else { Err(ImportError::Compacted) };
        }
        let (events, revision) = events?;
        let leases = events.iter().filter_map(|event| Some(event.kv.as_ref()?.lease)).collect();
        self.leases.hold(leases, &mut self.source, &self.target).await?;
        let (mut changes, mut leased) = (Vec::new(), 0);
        for Event { kind, kv, .. } in &events {
            let Some(item @ KeyValue { mod_revision, version, .. }) = kv else { continue };
            let is_deleted = *kind == event_type::DELETE;
            self.etcd_keys += if is_deleted { -1 } else { i64::from(*version == 1) };
            leased += u64::from(!self.target.takes(item));
            if is_deleted || !self.target.takes(item) {
                changes.extend(Change::delete(*mod_revision, item));
            } else {
                changes.push(Change::set(*mod_revision, item)?);
            }
        }
        let split_revisions = self.target.apply(&changes).await?;
        self.tally.change(|tally| {
            tally.imported.changes += events.len() as u64 - leased;
            tally.imported.leased += leased;
            tally.imported.split_revisions += split_revisions;
            tally.imported.etcd_revision = revision;
        });
        Ok(())
    }

    fn applied(&self) -> i64 {
        self.tally.read().imported.etcd_revision
    }
}
