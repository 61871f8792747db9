//! The text form of the answers of operations.

use kv_client::{KeyChange, KeyValue, LeaseEnd, LeaseInfo};

use super::{Text, outcome, push_step, shown};
use crate::ops::{OpStep, OpsReply};
use crate::words::quote;

pub(super) fn render(reply: &OpsReply, is_terminal: bool) -> Text {
    match reply {
        OpsReply::Kept { set: true, revision, .. } => Text::line(format!("set, revision {revision}")),
        OpsReply::Kept { set: false, revision, .. } => {
            Text::line(format!("not set: the key does not exist; revision {revision}"))
        }
        OpsReply::Counted { count, .. } => Text::line(count.to_string()),
        OpsReply::Transacted { succeeded, results, revision } => {
            let mut out = Vec::new();
            push_steps(&mut out, results, is_terminal);
            out.extend(format!("{}, revision {revision}\n", outcome(*succeeded)).into_bytes());
            Text::out(out)
        }
        OpsReply::Change(change) => render_change(change, is_terminal),
        OpsReply::Lease { lease: LeaseInfo { id, ttl_ms, left_ms, keys: count }, keys, .. } => {
            let mut text = Text::line(format!("lease {id}, TTL {ttl_ms} ms, {left_ms} ms left, {count} keys"));
            for key in keys.iter().flatten() {
                text.out.extend(shown(key, is_terminal));
                text.out.push(b'\n');
            }
            text
        }
        OpsReply::Compacted { oldest, revision } => {
            Text::line(format!("compacted the history before {oldest}, revision {revision}"))
        }
    }
}

fn push_steps(out: &mut Vec<u8>, steps: &[OpStep], is_terminal: bool) {
    for step in steps {
        let line = match step {
            OpStep::Released(step) => {
                push_step(out, step, is_terminal);
                continue;
            }
            OpStep::Unread { key } => format!("not read, the transaction reads too much: {}", quote(key)),
            OpStep::Touched => "set".to_owned(),
            OpStep::Incremented(value) => value.to_string(),
            OpStep::Counted { count, more } => format!("{}{count}", if *more { "at least " } else { "" }),
            OpStep::Nested { succeeded, results } => {
                push_steps(out, results, is_terminal);
                format!("({})", outcome(*succeeded))
            }
        };
        out.extend(format!("{line}\n").into_bytes());
    }
}

/// Renders a plain event, and after another tab `(version 2, created 3; was version 1, created 3)`.
fn render_change(change: &KeyChange, is_terminal: bool) -> Text {
    let KeyChange { key, revision, current, previous, lease_end, .. } = change;
    let mut out = format!("{revision} {} ", if current.is_some() { "set" } else { "del" }).into_bytes();
    out.extend(shown(key, is_terminal));
    for item in [current, previous].into_iter().flatten() {
        out.push(b'\t');
        out.extend(shown(&item.value, is_terminal));
    }
    let now = match (current, lease_end) {
        (Some(item), _) => metadata(item),
        (None, Some(LeaseEnd::Expired)) => "expired".to_owned(),
        (None, Some(LeaseEnd::Revoked)) => "revoked".to_owned(),
        (None, None) => "deleted".to_owned(),
    };
    let was = previous.as_ref().map(|item| format!("; was {}", metadata(item))).unwrap_or_default();
    out.extend(format!("\t({now}{was})\n").into_bytes());
    Text::out(out)
}

fn metadata(item: &KeyValue) -> String {
    let lease = item.lease.map(|id| format!(", lease {id}")).unwrap_or_default();
    format!("version {}, created {}{lease}", item.version, item.create_revision)
}
