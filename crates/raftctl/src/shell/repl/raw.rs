//! `get --raw` in the REPL. A prompt follows the value, so it needs a line end, and must not control the terminal.

use crate::commands::keys::kv::{Get, Got};
use crate::error::CommandError;
use crate::output::escape::escape_controls;
use crate::output::json::Json;
use crate::output::text::Text;
use crate::output::{Report, Sink};
use crate::session::Session;
use crate::spec::{Command, Invocation};

/// Replaces `get --raw` by its form for the REPL, and returns any other command as it is.
pub(super) fn adapt(invocation: Invocation) -> Invocation {
    let Some(get) = invocation.downcast::<Get>().filter(|get| get.raw) else { return invocation };
    let command = Box::new(GetAsStored(Get { raw: false, ..get.clone() }));
    Invocation { command, ..invocation }
}

#[derive(Debug)]
struct GetAsStored(Get);

impl Command for GetAsStored {
    type Report = AsStored;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<AsStored, CommandError> {
        self.0.run(session, sink).await.map(AsStored)
    }
}

struct AsStored(Got);

impl Report for AsStored {
    fn text(&self, is_terminal: bool) -> Text {
        match &self.0.found {
            Some(found) if is_terminal => Text::line(escape_controls(&found.value)),
            Some(_) | None => self.0.text(is_terminal),
        }
    }

    /// With `--output json`, every result of a session stays one line of JSON.
    fn json(&self) -> Json {
        self.0.json()
    }
}
