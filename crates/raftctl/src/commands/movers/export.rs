//! `export`: writes the keys of one revision, or of a backup, to standard output or a file. `export redis` shares its row, and is in `redis/`.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;

use bytes::Bytes;
use kv_client::{Get, KeyValue, Keys, LeaseId, Revision};
use kv_store::protocol::SnapshotRest;
use raftd_syntax::progress::Progress;

use super::file::backup_file::{open_backup, read_backup};
use super::file::output::Output;
use super::file::record::Record;
use super::redis::{self, Direction};
use crate::arguments::Arguments;
use crate::commands::keys::kv::REVISION;
use crate::commands::keys::range::PREFIX;
use crate::error::CommandError;
use crate::output::escape::harmless_json;
use crate::output::json::{Json, joined, json};
use crate::output::text::{Text, counted};
use crate::output::{Report, Sink, units};
use crate::part_file::PartFile;
use crate::redis_data::{self, BackupCheck, Omitted};
use crate::session::Session;
use crate::source::{Source, off_thread};
use crate::spec::{Command, FlagSpec, Mode, Parsed, Spec};

const RUNS_ALONE: &str = "`export` writes to standard output, which carries the results here; pass --file FILE, or run `raftctl export` on its own";
const READS_ALONE: &str = "`--from-backup -` reads standard input, which carries the commands here; name a file";

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "export",
    usage: "[--prefix P] [--rev R] [--file FILE] [--from-backup FILE] | redis TARGET [--replace]",
    summary: "write keys as JSON lines, for `import file`; or copy the Redis keys to a Redis",
    words: (0, 2),
    flags: &[
        PREFIX,
        REVISION,
        FlagSpec::valued("--file", "FILE", "write this new file instead of standard output"),
        FlagSpec::valued("--from-backup", "FILE", "read this backup instead of the cluster; - for standard input"),
        FlagSpec::switch("--replace", "first empty those databases of TARGET that are copied into"),
        redis::INTO_DATABASE,
        redis::PASSWORD_FILE,
        redis::CA,
        redis::CERTIFICATE,
        redis::KEY,
    ],
    notes: "All keys are from one revision. A line is {\"key\":\"a\",\"value\":\"1\"}. Bytes that are not\n\
            UTF-8 are in base64, under key_b64 or value_b64. A key that expires has ttl_ms, the time\n\
            that it has left; that is 0 if its expiry has ended since the revision.\n\
            Without --file, the result goes to standard error, and the export is complete only if the exit\n\
            code is 0. If it fails or is killed, `import file` refuses what it has written.\n\n\
            Redis keys are not among those lines. `export redis` copies them to TARGET, which is\n\
            redis://[[USER:]PASSWORD@]HOST[:PORT][/DB], or rediss:// for TLS, of Redis 7.0 or later or\n\
            of Valkey. Stop the writers first. All databases that have keys are copied, or only the one named;\n\
            then both sides are compared. These databases must be empty there, unless --replace empties them.",
    examples: &[
        "export --prefix config/ --file config.jsonl",
        "export --from-backup monday.raftd --prefix config/",
        "export redis redis://127.0.0.1:6379",
    ],
    parse: Export::parse,
    ..Spec::DEFAULT
}];

#[derive(Clone, Debug)]
struct Export {
    prefix: Bytes,
    revision: Option<u64>,
    backup: Option<Source>,
    file: Option<PathBuf>,
}

impl Export {
    fn parse(arguments: &Arguments) -> Parsed {
        match arguments.positional()[..] {
            [] => {}
            [b"redis", _] if arguments.has("--file") => {
                return Err("--file does not apply to `export redis`".to_owned());
            }
            [b"redis", _] => return Ok(Box::new(redis::Plan::parse(Direction::Export, arguments)?)),
            _ => {
                return Err(
                    "expected `export` with only flags, such as --prefix P and --file FILE, or `export redis redis://HOST:PORT`"
                        .to_owned(),
                );
            }
        }
        if let Some(flag) = redis::FLAGS.into_iter().chain(["--replace"]).find(|flag| arguments.has(flag)) {
            return Err(format!("{flag} applies only to `export redis`"));
        }
        Ok(Box::new(Self {
            prefix: Bytes::copy_from_slice(arguments.value(PREFIX.name).unwrap_or_default()),
            revision: arguments.revision()?,
            backup: arguments
                .value("--from-backup")
                .map(|name| if name == b"-" { Ok(Source::StandardInput) } else { Source::file(name) })
                .transpose()?,
            file: arguments.path("--file")?.filter(|file| file.as_os_str() != "-"),
        }))
    }

    async fn of_cluster(&self, session: &Session, output: Target) -> Result<Exported, CommandError> {
        let all = Get::all(Keys::Prefix(self.prefix.clone()));
        let mut range = session.client().range(all, self.revision.map(Revision), session.reads()).await?;
        let mut out = Writer::new(output, self.revision.unwrap_or(range.revision().0));
        while out.exported.is_read
            && let Some(page) = range.next().await?
        {
            let records = with_expiries(page, session).await?;
            out = off_thread(move || out.write(records).map(|()| out)).await?;
        }

        let mut exported = out.finish()?;
        if self.may_mislead(&exported) {
            exported.redis = Omitted::in_cluster(session).await;
        }
        Ok(exported)
    }

    /// Whether the user may believe that the export has the Redis keys too.
    fn may_mislead(&self, exported: &Exported) -> bool {
        exported.keys == 0 || redis_data::may_be_meant(&Keys::Prefix(self.prefix.clone()))
    }

    /// Reads the backup twice: its checksum and its leases follow its keys.
    fn of_backup(&self, source: &Source, output: Target) -> Result<Exported, CommandError> {
        let mut file = open_backup(source)?;
        let (mut progress, mut checked) = (Progress::begin(), 0);
        let mut redis = BackupCheck::new();
        let rest = read_backup(&mut file, 0, source, None, &mut |block| redis.push(block), |keys| {
            checked += keys.len() as u64;
            progress.update(|| format!("checked {}", counted(checked, "key")));
            Ok(true)
        })?;
        drop(progress);
        let (SnapshotRest { revision, leases, .. }, oldest, _) = rest.expect("it was read to its end");
        let past = self.revision.map(Revision);
        if let Some(past) = past.filter(|past| !(oldest..=revision).contains(past)) {
            return Err(source
                .error(format!("it has the revisions {oldest} to {revision}, and not {past}; use another backup")));
        }
        let mut out = Writer::new(output, past.unwrap_or(revision).0);
        let record = |KeyValue { key, value, lease, .. }| {
            Record::new(key, value, lease.map(|id| leases.get(&id).map_or(0, |lease| lease.left_ms)))
        };
        let end = Keys::Prefix(self.prefix.clone()).end();
        read_backup(&mut file, 0, source, past, &mut |_| {}, |keys| {
            let is_past_the_end = keys.last().zip(end.as_ref()).is_some_and(|(last, end)| last.key >= end);
            let records =
                Vec::from_iter(keys.into_iter().filter(|item| item.key.starts_with(&self.prefix)).map(record));
            out.exported.expiring +=
                records.iter().filter(|record| record.ttl_ms.is_some_and(|ms| ms > 0)).count() as u64;
            out.write(records)?;
            Ok(out.exported.is_read && !is_past_the_end)
        })?;

        let mut exported = out.finish()?;
        if self.may_mislead(&exported) {
            exported.redis = redis.finish().map_or(Omitted::Unknown, |redis| Omitted::of(&redis));
        }
        Ok(exported)
    }
}

impl Command for Export {
    type Report = Exported;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Exported, CommandError> {
        let output = match &self.file {
            Some(file) => Target::File(PartFile::create(file, "export")?),
            None => Target::Standard(Output::standard().map_err(|error| CommandError::unwritable(&error))?),
        };

        match (self.backup.clone(), self.clone()) {
            (Some(source), this) => off_thread(move || this.of_backup(&source, output)).await,
            (None, _) => self.of_cluster(session, output).await,
        }
    }

    fn mode(&self) -> Mode {
        match (&self.backup, &self.file) {
            (None, None) => Mode::WritesData(RUNS_ALONE),
            (None, Some(_)) => Mode::Ordinary,
            (Some(_), None) => Mode::Converts(RUNS_ALONE),
            (Some(Source::StandardInput), Some(_)) => Mode::Converts(READS_ALONE),
            (Some(Source::File(_)), Some(_)) => Mode::Offline,
        }
    }
}

/// Adds to each key the time that it has left now: leases have no history.
async fn with_expiries(page: Vec<KeyValue>, session: &Session) -> Result<Vec<Record>, CommandError> {
    let mut left_ms = times_left(&page, session).await?;
    let mut ended = page
        .iter()
        .filter(|item| item.lease.is_some() && !left_ms.contains_key(&item.key))
        .map(|item| item.key.clone());
    if let Some(from) = ended.next() {
        // Each write with a TTL replaces the key's lease, so the present one stands in for it.
        let keys = Keys::range(from.clone(), Keys::Key(ended.next_back().unwrap_or(from)).end());
        let mut now = session.client().range(Get { keys_only: true, ..Get::all(keys) }, None, session.reads()).await?;
        while let Some(mut later) = now.next().await? {
            later.retain(|item| {
                !left_ms.contains_key(&item.key) && page.binary_search_by_key(&&item.key, |old| &old.key).is_ok()
            });
            left_ms.extend(times_left(&later, session).await?);
        }
    }
    let ttl_ms = |key: &Bytes| left_ms.get(key).copied().unwrap_or(0);
    Ok(page
        .into_iter()
        .map(|item| Record::new(item.key.clone(), item.value, item.lease.map(|_| ttl_ms(&item.key))))
        .collect())
}

/// The time left for those of `items` whose leases still exist.
async fn times_left(items: &[KeyValue], session: &Session) -> Result<BTreeMap<Bytes, u64>, CommandError> {
    let (keys, ids): (Vec<&Bytes>, Vec<LeaseId>) =
        items.iter().filter_map(|item| Some((&item.key, item.lease?))).unzip();
    let states = session.client().lease_states(&ids, session.reads()).await?;
    Ok(keys.into_iter().zip(states).filter_map(|(key, state)| Some((key.clone(), state?.left_ms))).collect())
}

enum Target {
    Standard(Output),
    File(PartFile),
}

struct Writer {
    output: Target,
    exported: Exported,
    progress: Progress,
}

impl Writer {
    fn new(output: Target, revision: u64) -> Self {
        Self {
            output,
            exported: Exported {
                keys: 0,
                expiring: 0,
                size_bytes: 0,
                revision,
                is_read: true,
                redis: Omitted::Nothing,
            },
            progress: Progress::begin(),
        }
    }

    fn write(&mut self, records: impl IntoIterator<Item = Record>) -> Result<(), CommandError> {
        let mut lines = Vec::new();
        for record in records {
            record.write(&mut lines);
            self.exported.keys += 1;
            self.exported.size_bytes += record.size_bytes() as u64;
        }
        if matches!(&self.output, Target::Standard(output) if output.is_terminal()) {
            lines = String::from_utf8_lossy(&lines)
                .lines()
                .flat_map(|line| (harmless_json(line) + "\n").into_bytes())
                .collect();
        } else {
            self.progress.update(|| format!("exported {}", counted(self.exported.keys, "key")));
        }

        match &mut self.output {
            Target::Standard(output) => self.exported.is_read &= is_read(output.write(&lines))?,
            Target::File(file) => file.write(&lines)?,
        }
        Ok(())
    }

    fn finish(mut self) -> Result<Exported, CommandError> {
        match self.output {
            Target::Standard(output) => self.exported.is_read &= is_read(output.finish())?,
            Target::File(file) => file.finish()?,
        }
        Ok(self.exported)
    }
}

/// Whether the reader was still there for a write.
fn is_read(written: io::Result<()>) -> Result<bool, CommandError> {
    match written {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(false),
        Err(error) => Err(CommandError::unwritable(&error)),
    }
}

#[derive(Clone, Copy)]
struct Exported {
    keys: u64,
    /// Those from a backup that have time left.
    expiring: u64,
    size_bytes: u64,
    revision: u64,
    /// `false` once the reader is gone, as in `raftctl export | head`.
    is_read: bool,
    /// It is a part of the report and no separate note, because programs read the JSON form from standard error.
    redis: Omitted,
}

impl Report for Exported {
    fn text(&self, _: bool) -> Text {
        let Self { keys, expiring, size_bytes, revision, is_read, redis } = *self;
        if !is_read {
            return Text::line("the reader has closed the pipe before the end".to_owned());
        }
        let line = format!("exported {} ({}) of revision {revision}", counted(keys, "key"), units::size(size_bytes));
        let note = redis
            .note("export", "`backup` and `raftd restore` cover both, and `export redis` copies the latter")
            .map(|note| format!("note: {note}"));
        let revived = (expiring > 0).then(|| {
            let keys = counted(expiring, "key");
            format!("note: an import gives {keys} the TTL that was left at the backup; `revert --from-backup` lets them expire in time")
        });
        Text { note: Vec::from_iter(note.into_iter().chain(revived)).join("\n"), ..Text::line(line) }
    }

    fn json(&self) -> Json {
        let omitted = match self.redis {
            Omitted::Nothing => Json::Null,
            Omitted::Keys(keys) => json!({"redis_keys_omitted": keys}),
            Omitted::Unknown => json!({"redis_keys_omitted": null}),
        };
        let result = json!({"ok": true, "op": "export", "keys": self.keys, "bytes": self.size_bytes, "revision": self.revision, "complete": self.is_read});
        joined([result, omitted])
    }

    fn is_negative(&self) -> bool {
        !self.is_read
    }
}
