//! `history`: the retained changes of keys, the latest first.

use kv_client::{Keys, Revision};
use kv_store::protocol::{AgedChange, History, HistoryPlace};

use crate::arguments::Arguments;
use crate::commands::keys::range::{FROM_KEY, PREFIX, TO_KEY, checked_selection};
use crate::error::CommandError;
use crate::output::json::{Json, bytes_field, joined, json, optional, optional_bytes};
use crate::output::text::{Text, listed};
use crate::output::{Report, Sink, units};
use crate::redis_data;
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Parsed, Spec};

/// The default `--limit` on a terminal.
const SCREEN_LIMIT: u64 = 100;

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "history",
    usage: "KEY | --prefix P | --from-key KEY [--to-key END] [--limit N] [--rev R] [--keys]",
    summary: "list changes with their revision and age, the latest first",
    words: (0, 1),
    flags: &[
        PREFIX,
        FROM_KEY,
        TO_KEY,
        FlagSpec::valued("--limit", "N", "at most N changes (default: all; 100 on a terminal)"),
        FlagSpec::valued("--rev", "R", "start at revision R instead of the latest"),
        FlagSpec::switch("--keys", "print no values"),
    ],
    notes: "Exit code 1 if there are no changes. The history reaches back 24 hours by default.\n\
            For a single key, the list ends with the value that it had before that.\n\
            Ages may be too high by a second or a few percent, and do not count the time\n\
            in which the cluster had no leader. `revert` puts keys back as they were.",
    examples: &["history config/color", "history --prefix config/ --limit 10"],
    parse: ListChanges::parse,
    ..Spec::DEFAULT
}];

#[derive(Debug)]
struct ListChanges {
    keys: Keys,
    start: HistoryPlace,
    limit: Option<u64>,
    keys_only: bool,
}

impl ListChanges {
    fn parse(arguments: &Arguments) -> Parsed {
        let keys =
            checked_selection(arguments)?.ok_or("expected history KEY | --prefix P | --from-key KEY [--to-key END]")?;
        Ok(Box::new(Self {
            keys,
            start: arguments.revision()?.map(Revision).map_or(HistoryPlace::LATEST, HistoryPlace::at),
            limit: arguments.optional_number("--limit", 1, u64::MAX)?,
            keys_only: arguments.has("--keys"),
        }))
    }
}

impl Command for ListChanges {
    type Report = Listed;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Listed, CommandError> {
        let limit = self.limit.unwrap_or(if sink.is_screen() { SCREEN_LIMIT } else { u64::MAX });
        let (mut start, mut changes, mut first_revision) = (self.start, 0, None);
        loop {
            let wanted = History { keys: self.keys.clone(), start, limit: limit - changes };
            let (page, revision) = session.client().history(wanted, session.reads()).await?;
            let revision = first_revision.get_or_insert(revision).0;
            // A page without room ends at a change. Any other may end before revisions that have none of these keys.
            let more = changes == limit && page.next.is_some_and(|next| next == start);
            changes += page.changes.len() as u64;
            let is_read =
                page.changes.into_iter().all(|change| sink.send(&Change { change, keys_only: self.keys_only }));
            match page.next {
                Some(next) if is_read && !more => start = next,
                Some(_) | None => {
                    if changes == 0 || redis_data::may_be_meant(&self.keys) {
                        redis_data::note_no_history(session, sink, "history", "those have no history").await;
                    }
                    return Ok(Listed { changes, more, oldest: page.oldest.0, revision });
                }
            }
        }
    }
}

struct Change {
    change: AgedChange,
    keys_only: bool,
}

impl Change {
    const fn kind(&self) -> &'static str {
        if self.change.change.current.is_some() { "set" } else { "del" }
    }

    fn value(&self) -> Option<&[u8]> {
        self.change.change.current.as_ref().filter(|_| !self.keys_only).map(|item| &*item.value)
    }
}

impl Report for Change {
    /// Renders `13 (5m ago) set a<TAB>1`.
    fn text(&self, is_terminal: bool) -> Text {
        let AgedChange { change, age_ms } = &self.change;
        let age = age_ms.map_or_else(|| "earlier".to_owned(), |age_ms| format!("{} ago", units::uptime(age_ms)));
        let start = format!("{} ({age}) {} ", change.revision, self.kind());
        Text::out(listed(&start, &change.key, self.value(), is_terminal))
    }

    fn json(&self) -> Json {
        let AgedChange { change, age_ms } = &self.change;
        joined([
            json!({"event": self.kind()}),
            bytes_field("key", &change.key),
            optional_bytes("value", self.value()),
            json!({"revision": change.revision.0}),
            optional("age_ms", *age_ms),
        ])
    }
}

/// The end of the list.
struct Listed {
    changes: u64,
    more: bool,
    oldest: u64,
    revision: u64,
}

impl Report for Listed {
    fn text(&self, _: bool) -> Text {
        match self {
            Self { more: true, .. } => Text::note("there are earlier changes; raise --limit"),
            Self { changes: 0, oldest, .. } => Text::note(format!("no changes since revision {}", oldest.max(&1))),
            Self { .. } => Text::default(),
        }
    }

    fn json(&self) -> Json {
        let Self { changes, more, oldest, revision } = self;
        json!({"ok": true, "op": "history", "changes": changes, "more": more, "oldest": oldest, "revision": revision})
    }

    fn is_negative(&self) -> bool {
        self.changes == 0
    }
}
