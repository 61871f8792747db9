//! `txn`: compares keys, and then runs one of two lists of operations. `syntax.rs` parses its text.

pub(crate) mod syntax;

use kv_client::{
    ErrorKind, Get, Keys, Op, OpPage, OpResponse, OpResult, Operation, OperationResult, Put, Refusal, Transaction, Txn,
};
use kv_store::protocol::ANY_SIZE_LEVEL;

use super::get::{Value, found_fields, shown};
use super::kv::{increment_fields, is_large, is_unsupported, write_error};
use super::range::{Entry, page_fields};
use crate::error::{CommandError, Exit, FailureKind};
use crate::output::json::{Json, bytes_field, joined, json, optional};
use crate::output::text::Text;
use crate::output::{Report, Sink};
use crate::server_texts::{Meaning, says};
use crate::session::Session;
use crate::spec::{Command, Spec};
use crate::words::quote;

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "txn",
    usage: "'if COND && .. then OP; .. else OP; ..'",
    summary: "compare keys, then run one of two lists of operations, atomically",
    words: (1, 1),
    notes: "Conditions:\n  \
              value(KEYS), version(KEYS), create(KEYS), mod(KEYS) or lease(KEYS), compared\n  \
              with == != < <= > >=; exists(KEYS); absent(KEYS)\n\
            Operations:\n  \
              get KEY\n  \
              set KEY VALUE [--ttl TIME | --lease ID | --keep-lease]\n  \
              touch KEY [--ttl TIME | --lease ID | --no-lease]\n  \
              incr KEY [BY]\n  \
              del KEYS, or del --all\n  \
              scan [PREFIX] [--from-key KEY] [--to-key END] [--limit N] [--keys]\n  \
              count [PREFIX] [--from-key KEY] [--to-key END]\n  \
              a transaction in parentheses\n\n\
            KEYS is KEY, --prefix P, or --from-key KEY [--to-key END]. Every selected key must\n\
            meet the condition. If there is none, the condition is tested on an absent key,\n\
            which has version 0, the lease `none`, and a value that equals no other.\n\
            An operation sees the effects of earlier ones; a condition, even a nested one, does not.\n\
            Words are quoted as at the prompt. Within single quotes, write JSON as \"{\\\"a\\\":1}\".\n\
            `if` and `else` are optional. There may be 65,536 conditions and operations in all.\n\
            Exit code 1 if the outermost conditions do not hold.",
    examples: &[
        "txn 'if value(a) == \"1\" && mod(b) < 7 then set b 2; get c else get a'",
        "txn 'if absent(lock) then set lock me'",
        "txn 'then set a 1; set b 2'",
        "txn 'if absent(--prefix job/) then set job/1 me --ttl 10s; incr jobs'",
        "txn 'then (if lease(a) == none then del a else touch b); count --from-key a --to-key n'",
    ],
    writes: true,
    parse: |arguments| Ok(Box::new(syntax::parse(arguments.required(0))?)),
    ..Spec::DEFAULT
}];

#[derive(Debug)]
pub(crate) struct Transact {
    pub(crate) txn: Txn,
}

impl Command for Transact {
    type Report = Transacted;

    /// The plain form takes one round trip. The general form takes over if that one has
    /// refused the transaction for a limit of its own.
    ///
    /// With a scan, the order is reversed: the plain form would cut its answer short, and still apply the writes.
    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Transacted, CommandError> {
        let plain_form = self.txn.to_plain();
        let mut refusal = None;
        if let Some(transaction) = plain_form.as_ref().filter(|transaction| !has_scan(transaction)) {
            match run_plain_form(session, transaction).await {
                Err(error) if is_limit_of_plain_form(&error) => refusal = Some(error),
                done => return Ok(done?),
            }
        }

        let op = Op::Txn(self.txn.clone());
        match (session.client().execute(op.clone()).await, refusal, plain_form) {
            (Ok(done), ..) => general_results(&op, done),
            (Err(error), Some(refusal), _) if is_unsupported(&error) => Err(refusal.into()),
            (Err(error), None, Some(transaction)) if is_unsupported(&error) => {
                Ok(run_plain_form(session, &transaction).await?)
            }
            (Err(error), ..) => Err(write_error(error, has_large_value(&op))),
        }
    }
}

fn general_results(op: &Op, done: OpResponse) -> Result<Transacted, CommandError> {
    let Some(Step::Nested { succeeded, results }) = step(op, &mut done.results.into_iter()) else {
        let message = "the transaction ran, but this raftctl cannot read its results; upgrade raftctl";
        return Err(CommandError { maybe_applied: true, ..CommandError::new(FailureKind::Server, message) });
    };
    Ok(Transacted { succeeded, results, revision: done.revision.0 })
}

fn has_large_value(op: &Op) -> bool {
    matches!(op, Op::Put(Put { value: Some(value), .. }) if is_large(value))
        || matches!(op, Op::Txn(txn) if txn.then.iter().chain(&txn.otherwise).any(has_large_value))
}

/// Takes the results of `op` from the flat list; `None` if they do not fit it.
fn step(op: &Op, results: &mut impl Iterator<Item = OpResult>) -> Option<Step> {
    Some(match (op, results.next()?) {
        (Op::Get(get), OpResult::Got(page)) => read_step(get, page),
        (Op::Put(Put { value: None, .. }), OpResult::Put) => Step::Touched,
        (Op::Put(_), OpResult::Put) => Step::Set,
        (Op::Delete(_), OpResult::Deleted { keys, more }) => Step::Deleted { deleted: keys, more },
        (Op::Increment { .. }, OpResult::Incremented(value)) => Step::Incremented(value),
        (Op::Txn(txn), OpResult::Txn { succeeded }) => {
            let branch = if succeeded { &txn.then } else { &txn.otherwise };
            Step::Nested { succeeded, results: branch.iter().map(|op| step(op, results)).collect::<Option<_>>()? }
        }
        _mismatched => return None,
    })
}

fn read_step(get: &Get, OpPage { mut items, counted, next }: OpPage) -> Step {
    if get.count {
        return Step::Counted { count: counted, more: next.is_some() };
    }
    let Keys::Key(key) = &get.keys else {
        let is_cut = next.is_some() && (items.len() as u64) < get.limit;
        let items = items.into_iter().map(|item| Entry::of(item.into(), get.keys_only)).collect();
        return Step::Scanned { items, next: next.map(Into::into), is_cut };
    };
    match next {
        Some(key) => Step::Unread { key: key.into() },
        None => Step::Get { key: key.to_vec(), found: items.pop().map(|item| Value::of(item.into())) },
    }
}

// --- the plain form, which every server executes -----------------------------------------------------------

fn has_scan(transaction: &Transaction) -> bool {
    transaction.then.iter().chain(&transaction.otherwise).any(|operation| matches!(operation, Operation::Scan { .. }))
}

/// Nothing was applied then.
fn is_limit_of_plain_form(error: &kv_client::Error) -> bool {
    error.refusal() == Some(&Refusal::AnswerTooLarge)
        || (error.kind() == ErrorKind::TooLarge && says(&error.to_string(), Meaning::TooLongForPlainForm))
}

async fn run_plain_form(session: &Session, transaction: &Transaction) -> Result<Transacted, kv_client::Error> {
    let written = session.client().transact(transaction.clone()).await?;
    let succeeded = written.result.succeeded;
    let operations = if succeeded { &transaction.then } else { &transaction.otherwise };
    let results = operations.iter().zip(written.result.results).map(plain_form_step).collect();
    Ok(Transacted { succeeded, results, revision: written.revision.0 })
}

fn plain_form_step((operation, result): (&Operation, OperationResult)) -> Step {
    match result {
        OperationResult::Got(item) => {
            let key = if let Operation::Get { key } = operation { key.to_vec() } else { Vec::new() };
            Step::Get { key, found: item.map(Value::of) }
        }
        OperationResult::Set => Step::Set,
        OperationResult::Deleted { keys, more } => Step::Deleted { deleted: keys, more },
        OperationResult::Scanned { items, next } => {
            let keys_only = matches!(operation, Operation::Scan { keys_only: true, .. });
            let wants_more = matches!(operation, Operation::Scan { limit, .. } if items.len() < *limit as usize);
            let is_cut = next.is_some() && wants_more;
            let items = items.into_iter().map(|item| Entry::of(item, keys_only)).collect();
            Step::Scanned { items, next: next.map(Into::into), is_cut }
        }
    }
}

// --- results ---------------------------------------------------------------------------------------------------------

pub(crate) struct Transacted {
    /// Whether the conditions held.
    pub(crate) succeeded: bool,
    pub(crate) results: Vec<Step>,
    pub(crate) revision: u64,
}

/// The result of one operation. The variant `Unread` and the fields `more` and `is_cut` say that the transaction reached its limit
/// of bytes or keys before the operation was complete. It has such limits only below [`ANY_SIZE_LEVEL`].
pub(crate) enum Step {
    Get { key: Vec<u8>, found: Option<Value> },
    Unread { key: Vec<u8> },
    Set,
    Touched,
    Incremented(i64),
    Deleted { deleted: u64, more: bool },
    Scanned { items: Vec<Entry>, next: Option<Vec<u8>>, is_cut: bool },
    Counted { count: u64, more: bool },
    Nested { succeeded: bool, results: Vec<Self> },
}

impl Report for Transacted {
    fn text(&self, is_terminal: bool) -> Text {
        let last_line = format!("{}, revision {}", outcome(self.succeeded), self.revision);
        let out = lines(&self.results, &last_line, is_terminal);
        let note = self.results.iter().any(Step::is_cut).then(|| {
            format!(
                "the transaction ran, but an operation stopped early; feature level {ANY_SIZE_LEVEL} has no such limit"
            )
        });
        Text { out, note: note.unwrap_or_default() }
    }

    fn json(&self) -> Json {
        let fields = transaction_fields(self.succeeded, &self.results);
        joined([json!({"ok": true}), fields, json!({"revision": self.revision})])
    }

    fn is_negative(&self) -> bool {
        !self.succeeded
    }

    fn exit(&self) -> Exit {
        if self.results.iter().any(Step::is_cut) {
            Exit::REFUSED
        } else if self.is_negative() {
            Exit::NEGATIVE
        } else {
            Exit::DONE
        }
    }
}

const fn outcome(succeeded: bool) -> &'static str {
    if succeeded { "done" } else { "conditions not met, ran `else`" }
}

fn lines(results: &[Step], last_line: &str, is_terminal: bool) -> Vec<u8> {
    results.iter().flat_map(|step| step.text(is_terminal)).chain(last_line.bytes()).chain(*b"\n").collect()
}

fn transaction_fields(succeeded: bool, results: &[Step]) -> Json {
    json!({"op": "txn", "succeeded": succeeded, "results": results.iter().map(Step::json).collect::<Json>()})
}

impl Step {
    fn is_cut(&self) -> bool {
        match self {
            Self::Get { .. } | Self::Set | Self::Touched | Self::Incremented(_) => false,
            Self::Unread { .. } => true,
            Self::Deleted { more, .. } | Self::Counted { more, .. } => *more,
            Self::Scanned { is_cut, .. } => *is_cut,
            Self::Nested { results, .. } => results.iter().any(Self::is_cut),
        }
    }

    fn text(&self, is_terminal: bool) -> Vec<u8> {
        let line = |text: String| (text + "\n").into_bytes();
        match self {
            Self::Get { found: Some(found), .. } => shown(&found.value, is_terminal).out,
            Self::Get { key, found: None } => line(format!("not found: {}", quote(key))),
            Self::Unread { key } => line(format!("not read, the transaction reads too much: {}", quote(key))),
            Self::Set | Self::Touched => line("set".to_owned()),
            Self::Incremented(value) => line(value.to_string()),
            Self::Deleted { deleted, more } => {
                line(format!("deleted {deleted}{}", if *more { ", more remain" } else { "" }))
            }
            Self::Scanned { items, .. } => items.iter().flat_map(|item| item.line(None, is_terminal)).collect(),
            Self::Counted { count, more } => line(format!("{}{count}", if *more { "at least " } else { "" })),
            Self::Nested { succeeded, results } => lines(results, &format!("({})", outcome(*succeeded)), is_terminal),
        }
    }

    pub(crate) fn json(&self) -> Json {
        let cut_short = |more: bool| optional("more", more.then_some(true));
        match self {
            Self::Get { key, found } => joined([json!({"op": "get"}), found_fields(key, found.as_ref())]),
            Self::Unread { key } => joined([json!({"op": "get"}), bytes_field("key", key), cut_short(true)]),
            Self::Set => json!({"op": "set", "set": true}),
            Self::Touched => json!({"op": "touch", "set": true}),
            Self::Incremented(value) => increment_fields(*value),
            Self::Deleted { deleted, more } => joined([json!({"op": "del", "deleted": deleted}), cut_short(*more)]),
            Self::Scanned { items, next, .. } => {
                page_fields(items.iter().map(|item| item.json(None)).collect(), next.as_deref())
            }
            Self::Counted { count, more } => joined([json!({"op": "count", "count": count}), cut_short(*more)]),
            Self::Nested { succeeded, results } => transaction_fields(*succeeded, results),
        }
    }
}

#[cfg(test)]
mod tests {
    use kv_store::MAX_VALUE_BYTES;

    use super::*;

    #[test]
    fn the_form_follows_from_the_size_of_the_values() {
        for text in ["then set k V", "then else set k V", "if value(k) == V then"] {
            let has_plain_form = |size_bytes| {
                syntax::parse(text.replace('V', &"v".repeat(size_bytes)).as_bytes()).unwrap().txn.to_plain().is_some()
            };
            assert!(has_plain_form(MAX_VALUE_BYTES) && !has_plain_form(MAX_VALUE_BYTES + 1), "{text}");
        }
    }

    #[test]
    fn nested_results_stay_nested_and_incomplete_ones_say_so() {
        let nested = Step::Nested { succeeded: false, results: vec![Step::Counted { count: 7, more: true }] };
        let results = vec![nested, Step::Unread { key: "k".into() }];
        let line = r#"{"ok":true,"op":"txn","succeeded":true,"results":[{"op":"txn","succeeded":false,"results":[{"op":"count","count":7,"more":true}]},{"op":"get","key":"k","more":true}],"revision":3}"#;
        assert_eq!(Transacted { succeeded: true, results, revision: 3 }.json().to_string(), line);
    }
}
