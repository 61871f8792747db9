//! `edit`: opens a value in the user's editor, and writes it back unless the key has changed meanwhile.

mod draft;

use std::time::{Duration, Instant};

use bytes::Bytes;
use kv_client::{Compare, Consistency, Item, Keys, Op, Put, PutLease, Relation, Test, Txn};
use serde::de::IgnoredAny;
use tokio::signal::unix::{SignalKind, signal};

use self::draft::Draft;
use super::kv::read_value;
use crate::arguments::Arguments;
use crate::error::{CommandError, FailureKind};
use crate::output::escape::harmless;
use crate::output::json::{Json, json};
use crate::output::text::Text;
use crate::output::{Note, Report, Sink};
use crate::question::{ask, can_ask};
use crate::session::Session;
use crate::source::Source;
use crate::spec::{Command, FlagSpec, Mode, Parsed, Spec};
use crate::words::quote;

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "edit",
    usage: "KEY [--file FILE]",
    summary: "change or create a value in your editor",
    words: (1, 1),
    flags: &[FlagSpec::valued("--file", "FILE", "begin with this file, such as a draft that was kept")],
    notes: "The editor is $VISUAL, $EDITOR or vi. It must wait until you are done, as `code --wait` does.\n\
            The value is written only if nobody has written the key meanwhile, and keeps its expiry.\n\
            A line end that the editor adds is dropped. If JSON has become invalid, you are asked.\n\
            A draft that is not written stays in the folder of the history, and the error names it.",
    examples: &["edit config/dev"],
    writes: true,
    parse: Edit::parse,
    ..Spec::DEFAULT
}];

/// An editor that ends sooner has most likely passed the file on to a window.
const LEAST_EDITING_TIME: Duration = Duration::from_secs(1);

#[derive(Debug)]
struct Edit {
    key: Bytes,
    file: Option<Source>,
}

impl Edit {
    fn parse(arguments: &Arguments) -> Parsed {
        Ok(Box::new(Self { key: arguments.key()?.into(), file: arguments.path("--file")?.map(Source::File) }))
    }

    /// Writes `value` in place of the `stored` item. Returns the revision.
    async fn write(&self, session: &Session, stored: Option<&Item>, value: Bytes) -> Result<u64, CommandError> {
        let (test, lease) = match stored {
            Some(item) => (Test::ModRevision(Relation::Equal, item.mod_revision), PutLease::Keep),
            None => (Test::Absent, PutLease::None),
        };
        let compares = vec![Compare::new(Keys::Key(self.key.clone()), test)];
        let then = vec![Op::Put(Put { key: self.key.clone(), value: Some(value), lease })];

        let done = session.client().txn(Txn { compares, then, ..Txn::default() }).await?;
        if !done.succeeded {
            let key = quote(&self.key);
            let message =
                format!("nothing was written, since the key has changed or expired meanwhile; see `history {key}`");
            return Err(CommandError::new(FailureKind::Conflict, message));
        }
        Ok(done.revision.0)
    }

    fn keeping(&self, draft: &Draft, error: CommandError) -> CommandError {
        let again = format!("edit {} --file {}", quote(&self.key), draft.quoted_path());
        CommandError { message: format!("{}. Your draft is kept, and `{again}` opens it", error.message), ..error }
    }
}

impl Command for Edit {
    type Report = Edited;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Edited, CommandError> {
        let got = session.client().get(self.key.clone(), Consistency::Linearizable).await?;
        let old = got.item.as_ref().map(|item| item.value.clone()).unwrap_or_default();
        let start = match &self.file {
            Some(file) => read_value(file.clone()).await?,
            None => old.clone(),
        };
        if str::from_utf8(&start).is_err() || start.contains(&0) {
            return Err(CommandError::usage(
                "the value is not text; use `get KEY --file FILE` and `set KEY --file FILE`",
            ));
        }

        // Editors have their own uses for Ctrl-C, which the terminal also sends to this process.
        let _ignored = signal(SignalKind::interrupt());
        let draft = Draft::create(&self.key, &start, is_json_document(&start))?;
        let opened = Instant::now();
        let written = match revised(&draft, &old, &start).await {
            Ok(value) if value == old => {
                if opened.elapsed() < LEAST_EDITING_TIME {
                    sink.send(&Note(
                        "the editor has ended at once; if it is still open, make it wait, as `code --wait` does".into(),
                    ));
                }
                Ok(Edited { is_set: false, revision: got.revision.0 })
            }
            Ok(value) => {
                self.write(session, got.item.as_ref(), value).await.map(|revision| Edited { is_set: true, revision })
            }
            Err(error) if draft.read().await.is_ok_and(|text| text == start) => {
                draft.remove();
                return Err(error);
            }
            Err(error) => Err(error),
        };

        let edited = written.map_err(|error| self.keeping(&draft, error))?;
        draft.remove();
        Ok(edited)
    }

    fn mode(&self) -> Mode {
        Mode::TakesTerminal
    }
}

/// Runs the editor until the user is content. Returns the value that is to replace the `old` one.
async fn revised(draft: &Draft, old: &[u8], start: &[u8]) -> Result<Bytes, CommandError> {
    loop {
        draft.run_editor()?;
        let value = with_end_of(old, draft.read().await?);

        let doubt = doubt(old, &value).or_else(|| doubt(start, &value));
        let Some(doubt) = doubt.filter(|_| can_ask()) else { return Ok(value) };
        let answer = ask(&format!("{doubt}. Edit it again, store it, or cancel? [E/s/c] ")).unwrap_or_default();
        match &*answer.trim().to_lowercase() {
            "s" | "store" => return Ok(value),
            // Ctrl-D gives no line end.
            choice if matches!(choice, "c" | "cancel" | "n" | "no") || !answer.ends_with('\n') => {
                return Err(CommandError::usage("nothing was written").cancelled());
            }
            _ => {}
        }
    }
}

/// Editors add a line end, which would make `green` another value. A new document of several lines keeps it.
fn with_end_of(old: &[u8], mut text: Bytes) -> Bytes {
    let is_new_document = old.is_empty() && text.trim_ascii_end().contains(&b'\n');
    if !is_new_document && !old.ends_with(b"\n") && text.ends_with(b"\n") {
        let end_bytes = if text.ends_with(b"\r\n") && !old.ends_with(b"\r") { 2 } else { 1 };
        text.truncate(text.len() - end_bytes);
    }
    text
}

/// Why the `new` value may be an accident.
fn doubt(old: &[u8], new: &[u8]) -> Option<String> {
    if new.is_empty() && !old.is_empty() {
        return Some("The draft is empty".to_owned());
    }

    let error = serde_json::from_slice::<IgnoredAny>(new).err().filter(|_| is_json_document(old))?;
    Some(harmless(&format!("The draft is not valid JSON: {error}")))
}

fn is_json_document(value: &[u8]) -> bool {
    matches!(value.trim_ascii_start(), [b'{' | b'[', ..]) && serde_json::from_slice::<IgnoredAny>(value).is_ok()
}

struct Edited {
    is_set: bool,
    revision: u64,
}

impl Report for Edited {
    fn text(&self, _: bool) -> Text {
        Text::line(if self.is_set { format!("set, revision {}", self.revision) } else { "not changed".to_owned() })
    }

    fn json(&self) -> Json {
        json!({"ok": true, "op": "edit", "set": self.is_set, "revision": self.revision})
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_ends_with_a_line_end_only_if_it_did_before() {
        for (old, saved, stored) in [
            ("a", "b\n", "b"),
            ("", "b\n", "b"),
            ("", "a\nb\n", "a\nb\n"),
            ("a\n", "b\n", "b\n"),
            ("a\n", "b", "b"),
            ("a\r\nb", "a\r\nc\r\n", "a\r\nc"),
            ("a\r", "a\r\n", "a\r"),
        ] {
            assert_eq!(with_end_of(old.as_bytes(), saved.into()), stored, "{old:?} {saved:?}");
        }
    }

    #[test]
    fn only_broken_json_and_an_emptied_value_are_in_doubt() {
        assert!(doubt(b"{}", b"{,}").unwrap().contains("line 1 column 2") && doubt(b"a", b"").is_some());
        assert_eq!(
            [doubt(b"{}", b"[1]"), doubt(b"1", b"one"), doubt(b"{", b"{{"), doubt(b"", b"")],
            [const { None }; 4]
        );
    }
}
