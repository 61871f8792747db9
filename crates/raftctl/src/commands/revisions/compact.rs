//! `compact`: discards old history.

use kv_client::Revision;

use crate::arguments::{Arguments, number};
use crate::error::CommandError;
use crate::output::json::{Json, json};
use crate::output::text::Text;
use crate::output::{Report, Sink};
use crate::session::Session;
use crate::spec::{Command, Parsed, Spec};
use crate::words::printable;

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "compact",
    usage: "REVISION",
    summary: "discard the history before a revision",
    words: (1, 1),
    notes: "Afterwards reads and watches of earlier revisions fail with `compacted`. The cluster\n\
                also compacts automatically, after 24 hours. With users it needs the role root.",
    examples: &["compact 1200"],
    writes: true,
    parse: Compact::parse,
    ..Spec::DEFAULT
}];

#[derive(Debug)]
struct Compact {
    oldest: u64,
}

impl Compact {
    fn parse(arguments: &Arguments) -> Parsed {
        let word = arguments.required(0);
        let invalid = || format!("invalid REVISION {}: expected a positive number", printable(word));
        Ok(Box::new(Self { oldest: number(word).filter(|oldest| *oldest > 0).ok_or_else(invalid)? }))
    }
}

impl Command for Compact {
    type Report = Compacted;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Compacted, CommandError> {
        let revision = session.client().compact(Revision(self.oldest)).await?;
        Ok(Compacted { oldest: self.oldest, revision: revision.0 })
    }
}

struct Compacted {
    oldest: u64,
    revision: u64,
}

impl Report for Compacted {
    fn text(&self, _: bool) -> Text {
        Text::line(format!("compacted the history before {}, revision {}", self.oldest, self.revision))
    }

    fn json(&self) -> Json {
        json!({"ok": true, "op": "compact", "oldest": self.oldest, "revision": self.revision})
    }
}
