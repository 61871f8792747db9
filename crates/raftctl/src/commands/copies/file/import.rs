//! `import file`: checks a whole file, and then writes its keys.

use std::fs::File;
use std::io::{BufReader, Seek};

use bytes::Bytes;
use kv_client::{Client, Test};
use raftd_syntax::progress::Progress;
use tokio::sync::mpsc;

use super::input::{Source, in_utf8, off_thread};
use super::reader::{EXPECTED, Reader, is_filler};
use super::record::{Lease, Record};
use super::writer::Writer;
use crate::arguments::Arguments;
use crate::error::CommandError;
use crate::output::json::{Json, json};
use crate::output::text::{Text, counted};
use crate::output::{Report, Sink, units};
use crate::session::Session;
use crate::spec::{Command, Mode, Parsed};

/// The flags of `import` that apply to a file.
const FLAGS: [&str; 5] = ["--keep-existing", "--prefix", "--replace", "--merge", "--dry-run"];
/// How many records the reading thread passes on at once, and how many bytes end such a chunk early.
const CHUNK: (usize, usize) = (1_000, 256 << 10);

#[derive(Clone, Debug)]
pub(crate) struct ImportFile {
    source: Source,
    prefix: Bytes,
    replaces: bool,
    keeps_existing: bool,
    is_dry_run: bool,
}

impl ImportFile {
    pub(crate) fn parse(arguments: &Arguments) -> Parsed {
        if let Some(flag) = arguments.flags.keys().find(|flag| !FLAGS.contains(flag)) {
            return Err(format!("{flag} applies only to `import etcd`"));
        }
        arguments.at_most_one_of(&["--replace", "--merge", "--keep-existing"])?;
        if arguments.has("--replace") && arguments.value("--prefix") == Some(b"") {
            // As in `--prefix "$APP"` with APP unset.
            return Err(
                "with an empty --prefix, --replace deletes every key; omit --prefix if you mean that".to_owned()
            );
        }
        Ok(Box::new(Self {
            source: if arguments.is_dash(1) { Source::StandardInput } else { Source::file(arguments.required(1)) },
            prefix: Bytes::copy_from_slice(arguments.value("--prefix").unwrap_or_default()),
            replaces: arguments.has("--replace"),
            keeps_existing: arguments.has("--keep-existing"),
            is_dry_run: arguments.has("--dry-run"),
        }))
    }

    /// Reads the whole file. Returns it with what it holds.
    fn check(&self) -> Result<(File, Imported), CommandError> {
        let file = self.source.open(check_start).and_then(in_utf8).map_err(|error| self.source.error(error))?;
        let (mut reader, mut progress) = (Reader::new(BufReader::new(&file)), Progress::begin());
        let mut found = Imported { is_dry_run: self.is_dry_run, ..Imported::default() };
        let mut tenant = None;
        while let Some(record) = reader.next().map_err(|reason| self.source.error(reason))? {
            if *tenant.get_or_insert_with(|| record.tenant.clone()) != record.tenant {
                return Err(self.source.error(
                    "it has several namespaces or partitions of Consul, whose keys would mix; export one at a time",
                ));
            }
            found.count(&record, self.reason_to_skip(&record));
            progress.update(|| format!("checked {}", counted(found.keys, "key")));
        }
        if found.keys > 1 && found.without_value == found.keys {
            return Err(self.source.error("no key has a value; repeat `etcdctl get` without --keys-only"));
        }
        if self.replaces && found.keys == 0 {
            // As when the command before the pipe has failed.
            return Err(self
                .source
                .error("it has no keys to import, so --replace would only delete; use `del` for that"));
        }
        Ok((file, found))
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

    /// Reads the file again, and passes its records on until nobody receives them.
    fn read(&self, mut file: File, chunks: &mpsc::Sender<Vec<Record>>) -> Result<(), CommandError> {
        file.rewind().map_err(|error| self.source.error(error))?;
        let (mut reader, mut chunk, mut size_bytes) = (Reader::new(BufReader::new(file)), Vec::new(), 0);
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
        // The writer reports its own failure.
        let _ = chunks.blocking_send(chunk);
        Ok(())
    }

    async fn write(&self, file: File, total: u64, writer: &mut Writer) -> Result<(), CommandError> {
        let ((sender, mut chunks), this, mut progress) =
            (mpsc::channel::<Vec<Record>>(8), self.clone(), Progress::begin());
        let write = async {
            while let Some(chunk) = chunks.recv().await {
                for record in chunk {
                    writer.push(record.put()).await?;
                }
                progress.update(|| format!("imported {} of {}", writer.keys, counted(total, "key")));
            }
            Ok(writer.flush().await?)
        };
        tokio::try_join!(off_thread(move || this.read(file, &sender)), write).map(drop)
    }

    async fn delete_old(&self, client: &Client) -> Result<Option<u64>, CommandError> {
        Ok(if self.replaces { Some(client.delete_prefix(self.prefix.clone()).await?.result) } else { None })
    }
}

/// Refuses what cannot be JSON in UTF-8 or UTF-16.
fn check_start(start: &[u8]) -> Result<(), String> {
    let first = start.iter().find(|byte| !is_filler(**byte) && !matches!(byte, 0 | 0xFE | 0xFF));
    if matches!(first, Some(b'{' | b'[')) || start.iter().all(|byte| is_filler(*byte) || *byte >= 0xFE) {
        return Ok(());
    }
    let hint = if start.contains(&0) { "; if this is a backup, pipe `export --from-backup FILE` in" } else { "" };
    Err(format!("line 1: {EXPECTED}{hint}"))
}

impl Command for ImportFile {
    type Report = Imported;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Imported, CommandError> {
        let this = self.clone();
        let checked = off_thread(move || this.check()).await;
        let (file, found) =
            checked.map_err(|error| CommandError { message: error.message + "; nothing was imported", ..error })?;
        if self.is_dry_run {
            return Ok(found);
        }
        let deleted = self.delete_old(session.client()).await?;
        let mut writer = Writer::new(session.client(), self.keeps_existing.then_some(Test::Absent));
        match self.write(file, found.keys, &mut writer).await {
            Ok(()) => Ok(Imported {
                keys: writer.keys,
                kept: found.keys.saturating_sub(writer.keys),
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
        let deleted = self.deleted.map(|deleted| format!("deleted {deleted}, ")).unwrap_or_default();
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
        })
    }
}
