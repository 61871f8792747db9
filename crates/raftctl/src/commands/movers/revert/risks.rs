//! What a revert cannot guarantee beside a running application. The plan says so before it asks.

use std::collections::BTreeSet;

use crate::output::json::Json;
use crate::output::text::Text;
use crate::output::{Report, Sink};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Risk {
    WholeBackup,
    SharedEntry,
    Queues,
    UnmergedQueues,
    OverwrittenCollections,
    SeveralRevisions,
    UnknownLocks,
    NoJournal,
}

impl Risk {
    const fn explanation(self) -> &'static str {
        match self {
            Self::WholeBackup => {
                "a backup does not say why a key is missing, so jobs that have finished since come back too, and again if you repeat \
                 a finished revert; `raftd archive extract --removed-by INDEX` selects only what one mistake has removed"
            }
            Self::SharedEntry => {
                "this entry may also hold the requests of other clients, such as a worker's pop; check the keys with --dry-run"
            }
            Self::Queues => {
                "queues appear after the selected strings and hashes; stop the workers if jobs need other keys, or if their IDs \
                 were reused; a job that a worker had already taken may run again, or not at all"
            }
            Self::UnmergedQueues => {
                "a queue that gets a new job meanwhile does not get its old jobs back, unless you pass --merge"
            }
            Self::OverwrittenCollections => {
                "--overwrite drops all that was added to a collection since, including new jobs"
            }
            Self::SeveralRevisions => {
                "the keys of the store appear in several revisions, in the order of their names; stop any client that follows \
                 references between them"
            }
            Self::UnknownLocks => {
                "keys that expire come back; if one is a lock, it blocks others until its TTL or lease ends"
            }
            Self::NoJournal => {
                "no journal can be kept, for lack of space or of permission for keys that start with raftctl:reverting:; if the \
                 revert is interrupted, repeating it brings back what workers have consumed meanwhile"
            }
        }
    }
}

pub(super) fn announce(risks: &BTreeSet<Risk>, sink: &mut dyn Sink) {
    for risk in risks {
        sink.send(risk);
    }
}

impl Report for Risk {
    fn text(&self, _: bool) -> Text {
        Text::note(format!("warning: {}", self.explanation()))
    }

    fn json(&self) -> Json {
        Json::Null
    }

    fn is_always_text(&self) -> bool {
        true
    }
}
