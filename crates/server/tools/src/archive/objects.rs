//! The contents of objects, and how they are written and read. docs/internals/formats-archive.md describes them.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use kv_service::MachineCheck;
use kv_store::protocol::{BackupLabel, EntryMark, LogPage};
use raft_core::ClusterId;
use serde::{Deserialize, Serialize};
use tokio::runtime::Handle;

use super::envelope::{self, Key, MAX_OBJECT_BYTES, Salt, Unopened};
use super::flags::Location;
use super::name::{BaseName, LogName, Name, parse_cluster};
use super::storage::{self, Storage};
use super::time::WallTime;
use crate::error::ToolError;

/// An object ends with the page or the piece that makes its content this large. Neither has more than half of it.
pub(super) const FULL_OBJECT_BYTES: usize = 8 << 20;
/// So many objects are fetched and opened while an earlier one is applied.
const READ_AHEAD: usize = 8;

/// Entries with a reading of both clocks. An object of the log has one or more of these.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct DatedPage {
    /// By the archiver's clock.
    pub(super) received_at: WallTime,
    /// Cluster time had reached this by then.
    pub(super) cluster_time: u64,
    pub(super) page: LogPage,
}

impl DatedPage {
    /// The marks of its entries.
    pub(super) fn marks(&self) -> impl Iterator<Item = EntryMark> {
        let numbered = self.page.entries.iter().zip(self.page.previous.index + 1..);
        numbered.map(|(entry, index)| EntryMark { index, term: entry.term, stamp: entry.stamp })
    }

    /// When the entry with this stamp was written. Cluster time stops without a leader, so the result may be late, but not early.
    pub(super) fn time_of(&self, stamp: u64) -> WallTime {
        self.received_at.before(Duration::from_nanos(self.cluster_time.saturating_sub(stamp)))
    }
}

/// The description of a base.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Base {
    pub(super) label: BackupLabel,
    /// By the archiver's clock. All its entries are earlier.
    pub(super) taken_at: WallTime,
    pub(super) pieces: u64,
    pub(super) size_bytes: u64,
}

pub(super) fn encode(content: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(content).expect("only memory is written to")
}

/// Returns `None` unless the pages follow each other, and are those that the name promises.
fn decode_pages(name: LogName, mut content: &[u8]) -> Option<Vec<DatedPage>> {
    let mut pages: Vec<DatedPage> = Vec::new();
    while !content.is_empty() {
        let (dated, rest): (DatedPage, _) = postcard::take_from_bytes(content).ok()?;
        let follows = match pages.last() {
            Some(before) => before.page.last() == dated.page.previous,
            None => name.first - 1 == dated.page.previous.index,
        };
        pages.push(follows.then_some(dated)?);
        content = rest;
    }
    (pages.last()?.page.last().index == name.last).then_some(pages)
}

/// A storage and its key.
#[derive(Clone)]
pub(super) struct Archive {
    pub(super) storage: Arc<dyn Storage>,
    pub(super) runtime: Handle,
    /// As messages name it.
    pub(super) place: String,
    key: Option<Key>,
}

impl Archive {
    pub(super) fn open(location: &Location, runtime: &Handle) -> Result<Self, ToolError> {
        let Some(place) = &location.archive else {
            return Err(ToolError::Usage(
                "name a directory or s3://BUCKET/PREFIX with --archive or RAFTD_ARCHIVE".to_owned(),
            ));
        };
        Ok(Self {
            storage: storage::open(place, location.cloud_credentials, runtime).map_err(ToolError::Usage)?,
            runtime: runtime.clone(),
            place: place.display().to_string(),
            key: location.key_file.as_deref().map(Key::load).transpose().map_err(ToolError::Usage)?,
        })
    }

    pub(super) fn timeline(&self, cluster: ClusterId) -> Timeline {
        Timeline { archive: self.clone(), cluster }
    }

    /// Returns its clusters, of which there is at least one.
    pub(super) fn clusters(&self) -> Result<Vec<ClusterId>, ToolError> {
        let mut folders = self.storage.folders().map_err(|error| self.failure("list", error))?;
        folders.sort();
        let clusters: Vec<_> = folders.iter().filter_map(|folder| parse_cluster(folder).ok()).collect();
        if clusters.is_empty() {
            return Err(ToolError::Usage(format!(
                "{} holds no archive; name the place that `raftd archive run` writes to",
                self.place
            )));
        }
        Ok(clusters)
    }

    /// Returns the `wanted` cluster, or else the only one.
    pub(super) fn choose(&self, wanted: Option<ClusterId>) -> Result<Timeline, ToolError> {
        match (wanted, &self.clusters()?[..]) {
            (Some(cluster), all) if all.contains(&cluster) => Ok(self.timeline(cluster)),
            (None, &[cluster]) => Ok(self.timeline(cluster)),
            (_, all) => {
                let all = all.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
                Err(ToolError::Usage(format!(
                    "pass --cluster-id with one of {all}; `raftd archive list` shows their periods"
                )))
            }
        }
    }

    pub(super) fn failure(&self, action: &str, error: io::Error) -> ToolError {
        ToolError::failed_at(format!("cannot {action} {}", self.place), error)
    }
}

/// The objects of one cluster. A restore creates a new cluster, so they are all of one history.
#[derive(Clone)]
pub(super) struct Timeline {
    pub(super) archive: Archive,
    pub(super) cluster: ClusterId,
}

impl Timeline {
    pub(super) fn full_name(&self, name: impl fmt::Display) -> String {
        format!("{}/{name}", self.cluster)
    }

    pub(super) fn write(&self, name: Name, content: &[u8]) -> Result<(), ToolError> {
        let name = self.full_name(name);
        let object = envelope::seal(&name, content, self.archive.key.as_ref(), &random()?);
        self.archive.storage.put(&name, &object).map_err(|error| self.archive.failure("write to", error))
    }

    pub(super) fn read(&self, name: Name) -> Result<Vec<u8>, ToolError> {
        let full_name = self.full_name(name);
        let mut object = match self.archive.storage.get(&full_name, MAX_OBJECT_BYTES) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Err(self.damaged(name, "it is missing")),
            read => read.map_err(|error| self.archive.failure(&format!("read {full_name} in"), error))?,
        };
        envelope::open(&full_name, &mut object, self.archive.key.as_ref()).map_err(|why| {
            let message = format!("cannot use {full_name}: {why}");
            match why {
                Unopened::Foreign | Unopened::Corrupt => self.damaged(name, why),
                Unopened::UnknownVersion(_) => ToolError::directory_refused(message),
                Unopened::KeyMissing | Unopened::WrongKey | Unopened::NotEncrypted => ToolError::Usage(message),
            }
        })
    }

    pub(super) fn damaged(&self, name: Name, why: impl fmt::Display) -> ToolError {
        let listed = if let Name::Piece(base, _) = name { Name::Base(base).to_string() } else { "it".to_owned() };
        ToolError::damaged(format!(
            "cannot use {}: {why}; put a sound copy there, or move {listed} away and see what `raftd archive list` still covers",
            self.full_name(name)
        ))
    }

    pub(super) fn base(&self, name: BaseName) -> Result<Base, ToolError> {
        let base: Option<Base> = postcard::from_bytes(&self.read(Name::Base(name))?).ok();
        base.filter(|base| base.label.last.index == name.index)
            .ok_or_else(|| self.damaged(Name::Base(name), "it describes no such base"))
    }

    pub(super) fn pieces(&self, name: BaseName, count: u64) -> impl Iterator<Item = Result<Vec<u8>, ToolError>> {
        self.read_ahead((0..count).map(move |number| Name::Piece(name, number)))
    }

    /// Reads the pieces of a base back, and checks them without building the state.
    pub(super) fn check_base(&self, name: BaseName, base: &Base) -> Result<(), ToolError> {
        let mut check = MachineCheck::default();
        for number in 0..base.pieces {
            check
                .push(&self.read(Name::Piece(name, number))?)
                .map_err(|error| self.damaged(Name::Base(name), error))?;
        }
        check.finish().map(drop).map_err(|error| self.damaged(Name::Base(name), error))
    }

    /// Returns the pages of an object. It has at least one.
    pub(super) fn log(&self, name: LogName) -> Result<Vec<DatedPage>, ToolError> {
        self.logs(&[name]).next().expect("each name has a result")
    }

    /// Returns the pages of each of these objects. Each has at least one.
    pub(super) fn logs(&self, names: &[LogName]) -> impl Iterator<Item = Result<Vec<DatedPage>, ToolError>> {
        let contents = self.read_ahead(names.iter().copied().map(Name::Log));
        contents.zip(names).map(|(content, &name)| {
            decode_pages(name, &content?).ok_or_else(|| self.damaged(Name::Log(name), "it does not have those entries"))
        })
    }

    fn read_ahead(&self, names: impl Iterator<Item = Name>) -> impl Iterator<Item = Result<Vec<u8>, ToolError>> {
        let runtime = &self.archive.runtime;
        let mut reads = names.map(|name| {
            let timeline = self.clone();
            runtime.spawn_blocking(move || timeline.read(name))
        });
        let mut begun = VecDeque::new();
        std::iter::from_fn(move || {
            begun.extend(reads.by_ref().take(READ_AHEAD - begun.len()));
            Some(runtime.block_on(begun.pop_front()?).map_err(ToolError::failed).flatten())
        })
    }
}

/// `None` for an object that is corrupt or missing, where others can stand in for it.
pub(super) fn if_sound<T>(read: Result<T, ToolError>) -> Result<Option<T>, ToolError> {
    match read {
        Err(ToolError::Damaged(_)) => Ok(None),
        read => read.map(Some),
    }
}

pub(super) fn random<const N: usize>() -> Result<[u8; N], ToolError> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(|error| ToolError::failed(format!("cannot get random numbers: {error}")))?;
    Ok(bytes)
}

/// For tests that try any input: reads `bytes` as a name, as an object, and as the content of a sound one.
#[must_use]
pub fn read_any_object(bytes: &[u8]) -> Vec<LogPage> {
    Name::parse(&String::from_utf8_lossy(bytes));
    for key in [None, Key::new(&[b'k'; 32])] {
        let _ = envelope::open("name", &mut bytes.to_vec(), key.as_ref());
        let mut sealed = envelope::seal("name", bytes, key.as_ref(), &Salt::default());
        assert_eq!(envelope::open("name", &mut sealed, key.as_ref()).as_deref(), Ok(bytes));
    }
    let _ = postcard::from_bytes::<Base>(bytes).map(|base| base.taken_at.to_string());
    let pages = decode_pages(LogName { first: 2, last: 4, random: 0 }, bytes).unwrap_or_default();
    pages.into_iter().inspect(|dated| _ = dated.time_of(0).to_string()).map(|dated| dated.page).collect()
}
