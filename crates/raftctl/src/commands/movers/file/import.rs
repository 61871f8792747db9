//! `import file`: checks a whole file, compares it with the cluster, and then writes its keys.

use std::fs::File;
use std::io::Seek;

use bytes::Bytes;
use kv_client::{Client, Keys, Op, Test};
use raftd_syntax::progress::Progress;
use tokio::sync::mpsc;

use super::overlap::{Lookup, Overlap};
use super::reader::{EXPECTED, Reader, is_filler};
use super::record::{Lease, Record};
use super::writer::Writer;
use crate::arguments::Arguments;
use crate::commands::movers::batches::Batches;
use crate::commands::movers::overload::outlast;
use crate::commands::movers::preflight::{self, Amount, Approval, Forecast, Largest};
use crate::error::{CommandError, FailureKind};
use crate::output::json::{Json, json};
use crate::output::text::{Text, counted};
use crate::output::{Report, Sink, units};
use crate::session::Session;
use crate::source::{Source, off_thread};
use crate::spec::{Command, Mode, Parsed};
use crate::text_input::decoded;
use crate::words::printable;

/// The flags of `import` that apply to a file.
const FLAGS: [&str; 5] = ["--keep-existing", "--prefix", "--replace", "--merge", "--dry-run"];
/// How many records the reading thread passes on at once, and how many bytes end such a chunk early.
const CHUNK: (usize, usize) = (1_000, 256 << 10);

#[derive(Clone, Debug)]
pub(crate) struct ImportFile {
    source: Source,
    prefix: Bytes,
    existing: Existing,
    is_dry_run: bool,
}

/// What happens to the keys that are here already.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Existing {
    /// Those that the file has too must not differ from it.
    Guarded,
    Overwritten,
    Kept,
    Deleted,
}

/// A file that was read to its end.
struct Checked {
    file: File,
    /// The report of an import into an empty cluster.
    found: Imported,
    amount: Amount,
    largest: Largest,
    /// Its lowest key and its highest.
    ends: Option<(Bytes, Bytes)>,
}

impl Checked {
    fn add(&mut self, record: &Record) {
        self.amount.add(record.size_bytes());
        self.largest.note(&record.key, &record.value);

        let (lowest, highest) = self.ends.get_or_insert_with(|| (record.key.clone(), record.key.clone()));
        if record.key < *lowest {
            *lowest = record.key.clone();
        } else if record.key > *highest {
            *highest = record.key.clone();
        }
    }

    /// The smallest range that has all its keys.
    fn span(&self) -> Option<Keys> {
        let (lowest, highest) = self.ends.clone()?;
        Some(Keys::Range { from: lowest, to: Keys::Key(highest).end() })
    }
}

impl ImportFile {
    pub(crate) fn parse(arguments: &Arguments) -> Parsed {
        if let Some(flag) = arguments.flags.keys().find(|flag| !FLAGS.contains(flag)) {
            return Err(format!("{flag} applies only to `import etcd`"));
        }

        let choices =
            [("--replace", Existing::Deleted), ("--merge", Existing::Overwritten), ("--keep-existing", Existing::Kept)];
        arguments.at_most_one_of(&choices.map(|(flag, _)| flag))?;
        let chosen = choices.into_iter().find(|(flag, _)| arguments.has(flag));

        Ok(Box::new(Self {
            source: if arguments.is_dash(1) { Source::StandardInput } else { Source::file(arguments.required(1))? },
            prefix: preflight::prefix(arguments)?,
            existing: chosen.map_or(Existing::Guarded, |(_, existing)| existing),
            is_dry_run: arguments.has("--dry-run"),
        }))
    }

    /// Reads the whole file.
    fn check_file(&self) -> Result<Checked, CommandError> {
        let file = self.source.open(check_start).map_err(|error| self.source.error(error))?;
        let mut reader = Reader::new(decoded(self.rewound(&file)?));
        let found = Imported { is_dry_run: self.is_dry_run, ..Imported::default() };
        let mut checked = Checked { file, found, amount: Amount::default(), largest: Largest::default(), ends: None };

        let mut progress = Progress::begin();
        let mut tenant = None;
        while let Some(record) = reader.next().map_err(|reason| self.source.error(reason))? {
            if *tenant.get_or_insert_with(|| record.tenant.clone()) != record.tenant {
                return Err(self.source.error(
                    "it has several namespaces or partitions of Consul, whose keys would mix; export one at a time",
                ));
            }

            let skip = self.reason_to_skip(&record);
            checked.found.count(&record, skip);
            if skip.is_none() {
                checked.add(&record);
            }
            progress.update(|| format!("checked {}", counted(checked.found.keys, "key")));
        }

        // etcd writes an empty value like a missing one. A single key may well be empty, but must not blank a value on that guess.
        let least_keys = if matches!(self.existing, Existing::Deleted | Existing::Overwritten) { 1 } else { 2 };
        if checked.found.keys >= least_keys && checked.found.without_value == checked.found.keys {
            return Err(self.source.error(
                "no key has a value; repeat `etcdctl get` without --keys-only, or use `import etcd` if the values are empty",
            ));
        }
        Ok(checked)
    }

    /// Takes every step before the first write, and leaves in `found` what the import will do.
    async fn check(&self, client: &Client) -> Result<(Checked, Approval), CommandError> {
        let this = self.clone();
        let mut checked = off_thread(move || this.check_file()).await?;
        self.rehearse(client, &checked).await?;

        let approval = if self.existing == Existing::Deleted {
            self.check_replacement(client, &mut checked).await?
        } else {
            self.check_addition(client, &mut checked).await?
        };
        Ok((checked, approval))
    }

    /// Tries the user's rights and the servers' limits. A deletion needs the same right as a write, and carries no value.
    async fn rehearse(&self, client: &Client, checked: &Checked) -> Result<(), CommandError> {
        checked.largest.rehearse(client).await?;
        if self.existing == Existing::Deleted {
            return Ok(preflight::rehearse(client, Op::Delete(Keys::Prefix(self.prefix.clone()))).await?);
        }

        let Some(span) = checked.span() else { return Ok(()) };
        match preflight::rehearse(client, Op::Delete(span)).await {
            // A user may have rights to these keys, but not to those between them.
            Err(error) if error.is_denied() => {}
            rehearsed => return Ok(rehearsed?),
        }
        self.read_again(&checked.file, |mut chunks| async move {
            let mut batches = Batches::new(client);
            while let Some(chunk) = chunks.recv().await {
                for Record { key, .. } in chunk {
                    batches.push(preflight::rehearsal(Op::delete(key.clone())), key.len()).await?;
                }
            }
            Ok(batches.flush().await?)
        })
        .await
    }

    async fn check_replacement(&self, client: &Client, checked: &mut Checked) -> Result<Approval, CommandError> {
        let replaced = match outlast(|| Amount::in_store(client, &self.prefix)).await {
            // A user may write keys that it cannot read. The new keys must then fit beside the old ones.
            Err(error) if error.is_denied() && !self.is_dry_run => Amount::default(),
            replaced => replaced?,
        };
        checked.found.deleted = Some(replaced.keys);

        let Amount { keys, cost_bytes } = checked.amount;
        Ok(Forecast::of_store(client, keys, cost_bytes, Some(replaced)).await.approve()?)
    }

    async fn check_addition(&self, client: &Client, checked: &mut Checked) -> Result<Approval, CommandError> {
        let overlap = match self.overlap(client, checked).await {
            // To overwrite keys, a user need not read them.
            Err(error) if error.is_denied && self.existing == Existing::Overwritten && !self.is_dry_run => {
                Overlap::default()
            }
            Err(error) if error.is_denied && self.existing == Existing::Guarded => {
                let message = format!("{}; without the right to read the keys, pass --merge", error.message);
                return Err(CommandError { message, ..error });
            }
            overlap => overlap?,
        };
        if let Some(key) = overlap.first_differing.as_ref().filter(|_| self.existing == Existing::Guarded) {
            let message = format!(
                "the cluster has another value or expiry for {}, starting with {}; pass --merge to overwrite those, or \
                 --keep-existing to keep them",
                counted(overlap.differing, "key"),
                printable(key)
            );
            return Err(CommandError::new(FailureKind::Conflict, message));
        }

        let found = &mut checked.found;
        let saved_bytes = if self.existing == Existing::Kept {
            found.kept = overlap.in_file.keys;
            found.keys = found.keys.saturating_sub(found.kept);
            found.size_bytes = found.size_bytes.saturating_sub(overlap.size_bytes);
            overlap.in_file.cost_bytes
        } else {
            found.overwritten = overlap.differing;
            overlap.here.cost_bytes
        };
        let needed_bytes = checked.amount.cost_bytes.saturating_sub(saved_bytes);
        Ok(Forecast::of_store(client, found.keys, needed_bytes, None).await.approve()?)
    }

    async fn overlap(&self, client: &Client, checked: &Checked) -> Result<Overlap, CommandError> {
        let Some(span) = checked.span() else { return Ok(Overlap::default()) };
        let Some(mut lookup) = outlast(|| Lookup::start(client, &span)).await? else { return Ok(Overlap::default()) };

        self.read_again(&checked.file, |mut chunks| async move {
            let mut progress = Progress::begin();
            let mut compared = 0;
            while let Some(chunk) = chunks.recv().await {
                lookup.add(&chunk).await?;
                compared += chunk.len() as u64;
                progress.update(|| format!("compared {}", counted(compared, "key")));
            }
            Ok(lookup.overlap)
        })
        .await
    }

    fn reason_to_skip(&self, record: &Record) -> Option<Skip> {
        if !record.key.starts_with(&self.prefix) {
            return Some(Skip::OutsidePrefix);
        }
        if record.ttl_ms == Some(0) {
            return Some(Skip::Expired);
        }
        (record.lease == Lease::OfEtcd).then_some(Skip::Leased)
    }

    /// Another handle of the file, at its start.
    fn rewound(&self, file: &File) -> Result<File, CommandError> {
        let mut file = file.try_clone().map_err(|error| self.source.error(error))?;
        file.rewind().map_err(|error| self.source.error(error))?;
        Ok(file)
    }

    /// Reads the file on another thread, while `pass` takes the records to import.
    async fn read_again<T, Pass: Future<Output = Result<T, CommandError>>>(
        &self,
        file: &File,
        pass: impl FnOnce(mpsc::Receiver<Vec<Record>>) -> Pass,
    ) -> Result<T, CommandError> {
        let (sender, chunks) = mpsc::channel(8);
        let this = self.clone();
        let file = self.rewound(file)?;

        // All handles share one position, so the reader must have ended before the next pass begins.
        let (read, result) = tokio::join!(off_thread(move || this.read(file, &sender)), pass(chunks));
        read.and(result)
    }

    /// Passes the records on until nobody receives them.
    fn read(&self, file: File, chunks: &mpsc::Sender<Vec<Record>>) -> Result<(), CommandError> {
        let (mut reader, mut chunk, mut size_bytes) = (Reader::new(decoded(file)), Vec::new(), 0);
        while let Some(record) = reader.next().map_err(|reason| self.source.error(reason))? {
            size_bytes += record.size_bytes();
            chunk.extend(self.reason_to_skip(&record).is_none().then_some(record));
            if chunk.len() >= CHUNK.0 || size_bytes >= CHUNK.1 {
                size_bytes = 0;
                if chunks.blocking_send(std::mem::take(&mut chunk)).is_err() {
                    break;
                }
            }
        }
        // The pass reports its own failure.
        let _ = chunks.blocking_send(chunk);
        Ok(())
    }

    async fn write(&self, file: &File, total: u64, writer: &mut Writer) -> Result<(), CommandError> {
        self.read_again(file, |mut chunks| async move {
            let mut progress = Progress::begin();
            while let Some(chunk) = chunks.recv().await {
                for record in chunk {
                    writer.push(record.put()).await?;
                }
                progress.update(|| format!("imported {} of {}", writer.keys, counted(total, "key")));
            }
            Ok(writer.flush().await?)
        })
        .await
    }
}

/// Refuses what cannot be JSON.
fn check_start(start: &[u8]) -> Result<(), String> {
    let (text, ..) = encoding_rs::UTF_8.decode(start);
    let is_binary = text.contains('\0');
    if !is_binary && matches!(text.bytes().find(|byte| !is_filler(*byte)), Some(b'{' | b'[') | None) {
        return Ok(());
    }

    let cures = "; if this is text, save it as UTF-8; if this is a backup, pipe `export --from-backup FILE` in";
    let hint = if is_binary { cures } else { "" };
    Err(format!("line 1: {EXPECTED}{hint}"))
}

impl Command for ImportFile {
    type Report = Imported;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Imported, CommandError> {
        let client = session.client();
        let (Checked { file, found, amount, .. }, approval) = self.check(client).await.map_err(|error| {
            CommandError { message: error.message + "; nothing was imported", maybe_applied: false, ..error }
        })?;
        if self.is_dry_run {
            return Ok(found);
        }

        let deleted = match self.existing {
            Existing::Deleted => Some(preflight::delete(client, &self.prefix, &approval).await?.result),
            Existing::Guarded | Existing::Overwritten | Existing::Kept => None,
        };
        let mut writer = Writer::new(client, (self.existing == Existing::Kept).then_some(Test::Absent));
        match self.write(&file, found.keys, &mut writer).await {
            Ok(()) => Ok(Imported {
                keys: writer.keys,
                kept: amount.keys.saturating_sub(writer.keys),
                deleted,
                revision: writer.revision,
                ..found
            }),
            Err(error) => {
                let is_in_doubt = writer.wait_for_all().await.is_err_and(|later| later.maybe_applied());
                let message = format!(
                    "{}; {} of {} imported before that",
                    error.message,
                    writer.keys,
                    counted(found.keys, "key")
                );
                let maybe_applied = error.maybe_applied || is_in_doubt || writer.keys > 0 || deleted.is_some();
                Err(CommandError { message, maybe_applied, ..error })
            }
        }
    }

    fn mode(&self) -> Mode {
        let reason = "`import file -` reads standard input, which carries the commands here; run it on its own";
        if self.source == Source::StandardInput { Mode::Alone(reason) } else { Mode::Ordinary }
    }
}

#[derive(Clone, Copy)]
enum Skip {
    OutsidePrefix,
    Expired,
    Leased,
}

#[derive(Default)]
pub(crate) struct Imported {
    is_dry_run: bool,
    keys: u64,
    size_bytes: u64,
    /// The keys that are skipped because they had no time left.
    expired: u64,
    /// The keys that are skipped because they belong to a lease of etcd.
    leased: u64,
    /// The keys that `--keep-existing` has left alone.
    kept: u64,
    /// The keys to which `--merge` has given another value or expiry.
    overwritten: u64,
    outside_prefix: u64,
    with_flags: u64,
    /// The keys that are imported without their lease or session.
    made_permanent: u64,
    without_value: u64,
    /// The keys that `--replace` has deleted.
    deleted: Option<u64>,
    /// The revision of the last write.
    revision: Option<u64>,
}

impl Imported {
    fn count(&mut self, record: &Record, skip: Option<Skip>) {
        match skip {
            Some(Skip::OutsidePrefix) => self.outside_prefix += 1,
            Some(Skip::Expired) => self.expired += 1,
            Some(Skip::Leased) => self.leased += 1,
            None => {
                self.keys += 1;
                self.size_bytes += record.size_bytes() as u64;
                self.with_flags += u64::from(record.has_flags);
                self.made_permanent += u64::from(record.lease == Lease::Dropped);
                self.without_value += u64::from(record.lacks_value);
            }
        }
    }

    /// What the import leaves out, and why.
    fn notes(&self) -> String {
        let notes = [
            ("kept the present values of", self.kept, "(--keep-existing)"),
            (if self.is_dry_run { "would overwrite" } else { "overwrote" }, self.overwritten, "(--merge)"),
            ("skipped", self.outside_prefix, "outside --prefix"),
            ("skipped", self.expired, "with \"ttl_ms\":0"),
            ("skipped", self.leased, "with a lease: the file does not say when it ends; `import etcd` copies leases"),
            ("Consul's flags of", self.with_flags, "are not kept"),
            ("the sessions or leases of", self.made_permanent, "are not kept, so these do not expire"),
            ("etcd gave no value for", self.without_value, "(it is empty, or --keys-only was used); it is empty here"),
        ];
        let applying = notes.into_iter().filter(|(_, keys, _)| *keys > 0);
        let lines: Vec<_> =
            applying.map(|(start, keys, end)| format!("{start} {} {end}", counted(keys, "key"))).collect();
        lines.join("\n")
    }
}

impl Report for Imported {
    fn text(&self, _: bool) -> Text {
        let verb = if self.is_dry_run { "would import" } else { "imported" };
        let deletion = if self.is_dry_run { "would delete" } else { "deleted" };
        let deleted = self.deleted.map(|deleted| format!("{deletion} {deleted}, ")).unwrap_or_default();
        let revision = self.revision.map(|revision| format!(", revision {revision}")).unwrap_or_default();
        let line =
            format!("{deleted}{verb} {} ({}){revision}", counted(self.keys, "key"), units::size(self.size_bytes));
        Text { note: self.notes(), ..Text::line(line) }
    }

    fn json(&self) -> Json {
        json!({
            "ok": true, "op": "import", "dry_run": self.is_dry_run, "keys": self.keys, "bytes": self.size_bytes,
            "expired": self.expired, "deleted": self.deleted.unwrap_or(0), "revision": self.revision,
            "kept": self.kept, "leased": self.leased, "outside_prefix": self.outside_prefix, "made_permanent": self.made_permanent,
            "overwritten": self.overwritten,
        })
    }

    /// Unlike the other keys that are skipped, these are alive in the source, and nobody has asked to leave them out.
    fn is_negative(&self) -> bool {
        self.leased > 0
    }
}
