//! `get`, and how a value is shown.

use std::path::PathBuf;

use kv_client::{Expiry, Item, Revision, ScanRequest};

use super::kv::REVISION;
use super::range::is_separator;
use crate::arguments::Arguments;
use crate::error::CommandError;
use crate::output::escape::escape_document;
use crate::output::expiry::{expiry_fields, expiry_text};
use crate::output::json::{Json, bytes_field, joined, json};
use crate::output::text::Text;
use crate::output::{Report, Sink, units};
use crate::part_file::PartFile;
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Mode, Parsed, Spec};
use crate::words::quote;
use crate::{hints, redis_data};

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "get",
    usage: "KEY [--rev R] [--full] [--raw] [--file FILE]",
    summary: "print a key's value",
    words: (1, 1),
    flags: &[
        FlagSpec::switch("--full", "also print its revision, version, size and expiry"),
        FlagSpec::switch("--raw", "print the raw value, without a newline"),
        FlagSpec::valued("--file", "FILE", "save the value in this new file"),
        REVISION,
    ],
    notes: "Exit code 1 if the key does not exist, or did not exist at revision R.",
    examples: &["get config/color", "get config/color --full", "get config/color --rev 12", "get image --raw"],
    parse: Get::parse,
    ..Spec::DEFAULT
}];

const RAW_RUNS_ALONE: &str = "--raw prints no newline before the next result; run `raftctl get KEY --raw` on its own";

#[derive(Clone, Debug)]
pub(crate) struct Get {
    pub(crate) key: Vec<u8>,
    pub(crate) revision: Option<u64>,
    pub(crate) shape: Shape,
}

/// What becomes of the value.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Shape {
    #[default]
    Value,
    Full,
    Raw,
    File(PathBuf),
}

impl Get {
    fn parse(arguments: &Arguments) -> Parsed {
        arguments.at_most_one_of(&["--full", "--raw", "--file"])?;
        let shape = match arguments.path("--file")? {
            Some(file) if file.as_os_str() == "-" => Shape::Raw,
            Some(file) => Shape::File(file),
            None if arguments.has("--full") => Shape::Full,
            None if arguments.has("--raw") => Shape::Raw,
            None => Shape::Value,
        };

        Ok(Box::new(Self { key: arguments.key()?, revision: arguments.revision()?, shape }))
    }

    /// A note is not worth a failure, as for a user who may read only this key.
    async fn has_keys_below(&self, session: &Session) -> bool {
        let (prefix, revision) = (self.key.clone().into(), self.revision.map(Revision));
        let request =
            ScanRequest { prefix, from: None, limit: 1, keys_only: true, consistency: session.reads(), revision };
        session.client().scan(request).await.is_ok_and(|page| !page.items.is_empty())
    }
}

impl Command for Get {
    type Report = Got;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Got, CommandError> {
        let (client, key) = (session.client(), self.key.clone());
        let (got, details) = match self.revision {
            // The history has no expiries.
            Some(revision) => (client.get_at(key.clone(), Revision(revision)).await?, None),
            None => client.get_with_expiry(key.clone(), session.reads()).await.map(|got| (got.found, got.details))?,
        };
        let expiry = details.and_then(|details| details.expiries.first().copied());

        if let (Some(item), Shape::File(path)) = (&got.item, &self.shape) {
            let mut file = PartFile::create(path, "file")?;
            file.write(&item.value)?;
            file.finish()?;
        }

        let mut has_keys_below = false;
        if got.item.is_none() {
            // A script that tests for keys should not pay a second request for each.
            let is_worth_asking = sink.is_screen() || key.last().is_some_and(is_separator);
            has_keys_below = is_worth_asking && self.has_keys_below(session).await;
            hints::note_pattern(sink, "scan", &key);
            redis_data::note_empty(session, sink, "get").await;
        }

        let (found, revision, shape) = (got.item.map(Value::of), got.revision.0, self.shape.clone());
        Ok(Got {
            key,
            found,
            expiry: expiry.flatten(),
            never_expires: expiry == Some(None),
            has_keys_below,
            revision,
            shape,
        })
    }

    fn mode(&self) -> Mode {
        if self.shape == Shape::Raw { Mode::Alone(RAW_RUNS_ALONE) } else { Mode::Ordinary }
    }
}

/// A value and its metadata.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Value {
    /// The bytes.
    pub value: Vec<u8>,
    /// The revision that created the key.
    pub create_revision: u64,
    /// The revision that last changed it.
    pub mod_revision: u64,
    /// The number of writes since it was created, that one included.
    pub version: u64,
}

impl Value {
    pub(super) fn of(Item { value, create_revision, mod_revision, version, .. }: Item) -> Self {
        Self { value: value.into(), create_revision: create_revision.0, mod_revision: mod_revision.0, version }
    }
}

#[derive(Default)]
pub(crate) struct Got {
    pub(crate) key: Vec<u8>,
    pub(crate) found: Option<Value>,
    pub(crate) expiry: Option<Expiry>,
    /// Without this or an `expiry`, the node has not said.
    pub(crate) never_expires: bool,
    pub(crate) has_keys_below: bool,
    pub(crate) revision: u64,
    pub(crate) shape: Shape,
}

impl Got {
    /// `(revision 7, version 2, created 3, 120B, no expiry)`
    fn metadata(&self, Value { value, create_revision, mod_revision, version }: &Value) -> String {
        let expiry = self.expiry.map(expiry_text).or_else(|| self.never_expires.then(|| "no expiry".to_owned()));
        let (size, expiry) =
            (units::size(value.len() as u64), expiry.map(|text| format!(", {text}")).unwrap_or_default());
        format!("(revision {mod_revision}, version {version}, created {create_revision}, {size}{expiry})\n")
    }

    fn absence(&self) -> String {
        let key = quote(&self.key);
        if self.has_keys_below {
            return format!("not found: {key}; keys lie below it, which `scan {key}` lists");
        }
        format!("not found: {key}")
    }
}

/// A pipe gets only the value and a line end.
pub(super) fn shown(value: &[u8], is_terminal: bool) -> Text {
    if !is_terminal {
        return Text::out([value, b"\n"].concat());
    }

    let text = escape_document(value);
    let note =
        if text.as_bytes() == value { "" } else { "shown with escapes; `get KEY --file FILE` saves it as stored" };
    Text { note: note.to_owned(), ..Text::line(text.strip_suffix('\n').unwrap_or(&text).to_owned()) }
}

impl Report for Got {
    fn text(&self, is_terminal: bool) -> Text {
        match (&self.found, &self.shape) {
            (None, Shape::Raw) => Text::default(),
            (None, _) => Text::note(self.absence()),
            (Some(found), Shape::Raw) => Text::out(found.value.clone()),
            (Some(found), Shape::File(_)) => Text::line(format!(
                "saved {} of revision {}",
                units::size(found.value.len() as u64),
                found.mod_revision
            )),
            (Some(found), Shape::Full) => {
                let Text { out, note } = shown(&found.value, is_terminal);
                Text { out: [out, self.metadata(found).into()].concat(), note }
            }
            (Some(found), Shape::Value) => {
                let Text { out, note } = shown(&found.value, is_terminal);
                let expiry = self.expiry.filter(|_| is_terminal).map(expiry_text);
                let notes = Vec::from_iter(expiry.into_iter().chain(Some(note).filter(|note| !note.is_empty())));
                Text { out, note: notes.join("\n") }
            }
        }
    }

    fn json(&self) -> Json {
        joined([
            json!({"ok": true, "op": "get"}),
            found_fields(&self.key, self.found.as_ref()),
            json!({"revision": self.revision}),
            expiry_fields(self.expiry),
        ])
    }

    fn is_negative(&self) -> bool {
        self.found.is_none()
    }

    fn is_always_text(&self) -> bool {
        self.shape == Shape::Raw
    }
}

pub(super) fn found_fields(key: &[u8], found: Option<&Value>) -> Json {
    let value = found.map_or(Json::Null, |found| {
        let Value { value, create_revision, mod_revision, version } = found;
        let revisions = json!({"create_revision": create_revision, "mod_revision": mod_revision, "version": version});
        joined([bytes_field("value", value), revisions])
    });
    joined([json!({"found": found.is_some()}), bytes_field("key", key), value])
}
