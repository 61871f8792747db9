//! `watch`: streams the changes of keys.

use kv_client::{Error, KeyChange, KeyValue, KeysNotice, KeysWatchRequest, LeaseEnd, Revision};

use crate::arguments::Arguments;
use crate::commands::keys::range::{FROM_KEY, PREFIX, TO_KEY, checked_selection};
use crate::error::CommandError;
use crate::hints;
use crate::output::json::{Json, bytes_field, joined, json, optional, optional_bytes};
use crate::output::text::{Text, tabbed};
use crate::output::{Finished, Report, Sink};
use crate::redis_data;
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Mode, Parsed, Spec};

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "watch",
    usage: "KEY | --prefix P | --from-key KEY [--to-key END] [--from REV] [--count N] [--prev] [--full]",
    summary: "stream changes, from now or from a revision",
    words: (0, 1),
    flags: &[
        PREFIX,
        FROM_KEY,
        TO_KEY,
        FlagSpec::valued("--from", "REV", "start at revision REV, which must not be compacted"),
        FlagSpec::valued("--count", "N", "end after N events"),
        FlagSpec::switch("--prev", "include the previous value"),
        FlagSpec::switch(
            "--full",
            "include version, creation, lease, and whether a deleted key expired or was revoked",
        ),
    ],
    unlisted_flags: &[("--to", TO_KEY)],
    notes: "Runs until Ctrl-C. In the REPL it runs in the background, until `unwatch` or\n\
            Ctrl-C on an empty line. If its node fails, the watch resumes on another one\n\
            without a gap. If it cannot, it reports the revision to resume from.",
    examples: &[
        "watch config/color",
        "watch --prefix config/ --prev",
        "watch lock --from 120 --count 1",
        "watch --from-key a --to-key n --full",
    ],
    parse: Watch::parse,
    ..Spec::DEFAULT
}];

#[derive(Debug)]
pub(crate) struct Watch {
    pub(crate) request: KeysWatchRequest,
    /// The number of events after which it ends.
    pub(crate) count: Option<u64>,
    pub(crate) is_full: bool,
}

impl Watch {
    fn parse(arguments: &Arguments) -> Parsed {
        let keys = checked_selection(arguments)?;
        let hint = if arguments.has("--from") { "; --from is a revision, not a key" } else { "" };
        let keys =
            keys.ok_or_else(|| format!("expected watch KEY | --prefix P | --from-key KEY [--to-key END]{hint}"))?;
        let from = arguments.optional_number("--from", 0, u64::MAX)?.map(Revision);
        Ok(Box::new(Self {
            request: KeysWatchRequest { keys, from, previous: arguments.has("--prev") },
            count: arguments.optional_number("--count", 1, u64::MAX)?,
            is_full: arguments.has("--full"),
        }))
    }
}

impl Command for Watch {
    type Report = Finished;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Finished, CommandError> {
        let ended =
            |resume: Option<Revision>, error: Error| CommandError { resume: resume.map(|at| at.0), ..error.into() };
        let subscribed = session.client().watch_keys(self.request.clone()).await;
        let mut subscription = subscribed.map_err(|error| ended(error.oldest().or(self.request.from), error))?;
        if self.request.keys.start().starts_with(redis_data::NAMESPACE) {
            redis_data::note_omitted(session, sink, "watch", "subscribe to their keyspace notifications").await;
        }
        hints::note_pattern(sink, "watch", self.request.keys.start());
        let mut left = self.count.unwrap_or(u64::MAX);
        let mut is_read = sink.send(&Watching { revision: subscription.began_at().0 });
        while left > 0 && is_read {
            let next = subscription.next().await;
            if let KeysNotice::Change(change) = next.map_err(|error| ended(Some(subscription.resume()), error))? {
                left -= 1;
                is_read = if self.is_full { sink.send(&FullEvent(*change)) } else { sink.send(&Event::of(*change)) };
            }
        }
        Ok(Finished)
    }

    fn mode(&self) -> Mode {
        Mode::Stream
    }
}

/// The first report of a watch.
pub(crate) struct Watching {
    /// The revision of the store when the watch started.
    pub(crate) revision: u64,
}

impl Report for Watching {
    fn text(&self, _: bool) -> Text {
        Text::note(format!("watching, current revision {}", self.revision))
    }

    fn json(&self) -> Json {
        json!({"ok": true, "op": "watch", "revision": self.revision})
    }
}

/// An event of `watch`: one changed key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Event {
    /// The key.
    pub key: Vec<u8>,
    /// The new value; `None` if the key was deleted.
    pub value: Option<Vec<u8>>,
    /// The previous value, if requested and there was one.
    pub previous: Option<Vec<u8>>,
    /// The revision.
    pub revision: u64,
    /// Whether it is the last event of its revision.
    pub last: bool,
}

impl Event {
    fn of(KeyChange { key, revision, current, previous, last, .. }: KeyChange) -> Self {
        let [value, previous] = [current, previous].map(|item| item.map(|item| item.value.into()));
        Self { key: key.into(), value, previous, revision: revision.0, last }
    }

    /// Renders `13 set a<TAB>1`, followed by the previous value and the `metadata` if there are any.
    fn line(&self, metadata: Option<&[u8]>, is_terminal: bool) -> Text {
        let start = format!("{} {} ", self.revision, kind(self.value.is_some())).into_bytes();
        let fields = [Some(&*self.key), self.value.as_deref(), self.previous.as_deref(), metadata];
        Text::out([start, tabbed(fields.into_iter().flatten(), is_terminal)].concat())
    }
}

const fn kind(has_value: bool) -> &'static str {
    if has_value { "set" } else { "del" }
}

impl Report for Event {
    fn text(&self, is_terminal: bool) -> Text {
        self.line(None, is_terminal)
    }

    fn json(&self) -> Json {
        joined([
            json!({"event": kind(self.value.is_some())}),
            bytes_field("key", &self.key),
            optional_bytes("value", self.value.as_deref()),
            optional_bytes("prev", self.previous.as_deref()),
            json!({"revision": self.revision, "last": self.last}),
        ])
    }
}

/// An event of `watch --full`: a plain one with the metadata of its values.
struct FullEvent(KeyChange);

impl FullEvent {
    /// Why the key was deleted, if it was deleted with its lease.
    fn cause(&self) -> Option<&'static str> {
        self.0.lease_end.as_ref().map(|end| match end {
            LeaseEnd::Expired => "expired",
            LeaseEnd::Revoked => "revoked",
        })
    }
}

impl Report for FullEvent {
    /// The metadata looks like `(version 2, created 3; was version 1, created 3)`.
    fn text(&self, is_terminal: bool) -> Text {
        let now = self.0.current.as_ref().map_or_else(|| self.cause().unwrap_or("deleted").to_owned(), metadata);
        let was = self.0.previous.as_ref().map(|item| format!("; was {}", metadata(item))).unwrap_or_default();
        Event::of(self.0.clone()).line(Some(format!("({now}{was})").as_bytes()), is_terminal)
    }

    fn json(&self) -> Json {
        let KeyChange { key, revision, current, previous, last, .. } = &self.0;
        joined([
            json!({"event": kind(current.is_some())}),
            bytes_field("key", key),
            current.as_ref().map_or(Json::Null, |item| item_fields("value", "", item)),
            previous.as_ref().map_or(Json::Null, |item| item_fields("prev", "prev_", item)),
            optional("cause", self.cause()),
            json!({"revision": revision.0, "last": last}),
        ])
    }
}

fn metadata(item: &KeyValue) -> String {
    let lease = item.lease.map(|id| format!(", lease {id}")).unwrap_or_default();
    format!("version {}, created {}{lease}", item.version, item.create_revision)
}

fn item_fields(value_name: &str, prefix: &str, item: &KeyValue) -> Json {
    joined([
        bytes_field(value_name, &item.value),
        json!({
            format!("{prefix}create_revision"): item.create_revision.0,
            format!("{prefix}mod_revision"): item.mod_revision.0,
            format!("{prefix}version"): item.version,
        }),
        optional(&format!("{prefix}lease"), item.lease.map(|id| id.to_string())),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::parser::tests::assert_usage;

    #[test]
    fn a_watch_needs_exactly_one_selection_of_keys() {
        assert_usage("watch --from a --to n", "--from is a revision, not a key");
        for line in ["watch k --to z", "watch --full", "watch --from 5", "watch --from a --to n"] {
            assert_usage(line, "expected watch KEY | --prefix P | --from-key KEY [--to-key END]");
        }
    }

    #[test]
    fn a_full_event_has_the_fields_of_a_plain_one_and_more() {
        let previous = KeyValue {
            key: "k".into(),
            value: vec![0xff].into(),
            create_revision: Revision(2),
            mod_revision: Revision(3),
            version: 2,
            lease: crate::arguments::lease_id(b"7f").ok(),
        };
        let change = KeyChange {
            key: "k".into(),
            revision: Revision(4),
            current: None,
            previous: Some(previous),
            lease_end: Some(LeaseEnd::Expired),
            last: true,
        };
        let line = r#"{"event":"del","key":"k","prev_b64":"/w==","prev_create_revision":2,"prev_mod_revision":3,"prev_version":2,"prev_lease":"000000000000007f","cause":"expired","revision":4,"last":true}"#;
        assert_eq!(FullEvent(change).json().to_string(), line);
    }
}
