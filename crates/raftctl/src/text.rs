//! The text form of answers. The answer itself goes to standard output, a note that explains it to standard error.
//!
//! On a terminal keys and values are escaped, so that stored bytes cannot control it. A pipe gets them unchanged.

mod ops;
mod users;

use std::fmt::Write as _;

use bytes::Bytes;
use kv_client::{Details, Expiry, LeaseInfo, LevelBlocker, LevelStatus, MemberAddresses, Members};

use crate::answer::{Answer, DURABILITY, Entry, Event, Hashes, Measured, Node, Page, Status, Step};
pub use crate::escape::escape;
use crate::escape::harmless;
use crate::import::Imported;
use crate::record::Recorded;
use crate::reply::Reply;
use crate::units;
use crate::words::quote;

/// A rendered answer.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Text {
    /// For standard output.
    pub out: Vec<u8>,
    /// For standard error; may be empty.
    pub note: String,
}

impl Text {
    fn out(out: impl Into<Vec<u8>>) -> Self {
        Self { out: out.into(), note: String::new() }
    }

    fn line(text: String) -> Self {
        Self::out(text + "\n")
    }

    fn note(note: impl Into<String>) -> Self {
        Self { out: Vec::new(), note: note.into() }
    }
}

/// Renders `answer`; `is_terminal` says whether standard output is one.
#[must_use]
pub fn render(answer: &Answer, is_terminal: bool) -> Text {
    render_detailed(answer, &Details::default(), is_terminal)
}

/// Renders the answer to any request.
pub(crate) fn render_reply(reply: &Reply, is_terminal: bool) -> Text {
    match reply {
        Reply::Answer(answer, details) => render_detailed(answer, details, is_terminal),
        Reply::Users(reply) => users::render(reply),
        Reply::Healthy { revision } => Text::line(format!("healthy, revision {revision}")),
        Reply::Recorded(recorded) => render_recorded(recorded),
        Reply::Ops(reply) => ops::render(reply, is_terminal),
        Reply::Imported(imported) => render_imported(imported),
    }
}

fn render_imported(imported: &Imported) -> Text {
    let Imported { is_following, keys, size_bytes, leased, changes, split_revisions, etcd_revision, .. } = *imported;
    let copied = format!("copied {keys} keys ({})", units::size(size_bytes));
    if is_following {
        return Text::note(format!(
            "{copied}, skipped {leased} with a lease; following etcd after its revision {etcd_revision}\n\
             to switch over, stop the clients of etcd, then press Ctrl-C"
        ));
    }
    let text = Text::line(format!(
        "{copied} and {changes} changes, skipped {leased} with a lease; etcd revision {etcd_revision}"
    ));
    let split = format!("revisions of etcd that were too large to apply atomically: {split_revisions}");
    Text { note: if split_revisions > 0 { split } else { String::new() }, ..text }
}

fn render_recorded(Recorded { file, length, events, missing, .. }: &Recorded) -> Text {
    let missing: String = missing.iter().map(|id| format!("; node {id} has sent none")).collect();
    let (seconds, file) = (length.as_secs_f64(), quote(file.as_bytes()));
    Text::line(format!("recorded {events} events in {seconds:.1} s{missing}; open {file} in a browser"))
}

fn render_detailed(answer: &Answer, details: &Details, is_terminal: bool) -> Text {
    match answer {
        Answer::Get { found: Some(found), raw: true, .. } => Text::out(found.value.clone()),
        Answer::Get { found: None, raw: true, .. } => Text::default(),
        Answer::Get { found: Some(found), .. } => {
            let mut out = shown(&found.value, is_terminal);
            out.push(b'\n');
            // A pipe gets only the value.
            let note = details.expiries.first().and_then(Option::as_ref).filter(|_| is_terminal).map(expiry);
            Text { out, note: note.unwrap_or_default() }
        }
        Answer::Get { key, found: None, .. } => Text::note(format!("not found: {}", quote(key))),
        Answer::Set { set: true, revision } => Text::line(format!("set, revision {revision}")),
        Answer::Set { set: false, revision } => Text::line(format!("not set: the key exists; revision {revision}")),
        Answer::Deleted { deleted, revision } => Text::line(format!("deleted {deleted}, revision {revision}")),
        Answer::Swapped { swapped: true, revision } => Text::line(format!("swapped, revision {revision}")),
        Answer::Swapped { swapped: false, revision } => {
            Text::line(format!("not swapped: the value differs; revision {revision}"))
        }
        Answer::Incremented { value, .. } => Text::line(value.to_string()),
        Answer::Scanned(page) => render_page(page, &details.expiries, is_terminal),
        Answer::Transacted { succeeded, results, revision } => {
            render_transaction(*succeeded, results, *revision, is_terminal)
        }
        Answer::Watching { revision } => Text::note(format!("watching, current revision {revision}")),
        Answer::Event(event) => render_event(event, is_terminal),
        Answer::Told => Text::default(),
        Answer::Leased { id, ttl_ms, .. } => Text::line(format!("lease {id}, TTL {ttl_ms} ms")),
        Answer::Revoked { deleted, revision, .. } => {
            Text::line(format!("revoked, {deleted} keys deleted, revision {revision}"))
        }
        Answer::Leases { leases, .. } => render_leases(leases, &details.lease_keys),
        Answer::Status(status) => render_status(status, details.feature_level.as_ref()),
        Answer::Leader { leader, term } => Text::line(format!("node {leader} is the leader, term {term}")),
        Answer::Members(members) => render_members(members, &details.members),
        Answer::Hashes(hashes) => render_hashes(hashes),
        Answer::BackedUp { file, revision, bytes } => {
            Text::line(format!("backed up to {}: revision {revision}, {bytes} bytes", quote(file.as_bytes())))
        }
        Answer::Bench(measured) => render_bench(measured),
        Answer::Help(text) => Text::out(text.clone()),
    }
}

fn render_transaction(succeeded: bool, results: &[Step], revision: u64, is_terminal: bool) -> Text {
    let mut text = Text::default();
    results.iter().for_each(|step| push_step(&mut text.out, step, is_terminal));
    text.out.extend(format!("{}, revision {revision}\n", outcome(succeeded)).into_bytes());
    text
}

const fn outcome(succeeded: bool) -> &'static str {
    if succeeded { "done" } else { "conditions not met, ran `else`" }
}

fn push_step(out: &mut Vec<u8>, step: &Step, is_terminal: bool) {
    match step {
        Step::Get { found: Some(found), .. } => {
            out.extend(shown(&found.value, is_terminal));
            out.push(b'\n');
        }
        Step::Get { key, found: None } => out.extend(format!("not found: {}\n", quote(key)).into_bytes()),
        Step::Set => out.extend(b"set\n"),
        Step::Deleted { deleted, more } => {
            let left = if *more { ", more remain" } else { "" };
            out.extend(format!("deleted {deleted}{left}\n").into_bytes());
        }
        Step::Scanned { items, .. } => items.iter().for_each(|item| push_entry(out, item, None, is_terminal)),
    }
}

/// Renders `13 set a<TAB>1`, followed by the previous value if requested.
fn render_event(event: &Event, is_terminal: bool) -> Text {
    let mut out = format!("{} {} ", event.revision, if event.value.is_some() { "set" } else { "del" }).into_bytes();
    out.extend(shown(&event.key, is_terminal));
    for value in [&event.value, &event.previous].into_iter().flatten() {
        out.push(b'\t');
        out.extend(shown(value, is_terminal));
    }
    out.push(b'\n');
    Text::out(out)
}

fn render_leases(leases: &[LeaseInfo], keys: &[Vec<Bytes>]) -> Text {
    if leases.is_empty() {
        return Text::note("no leases");
    }
    let mut rows = vec![["lease", "TTL ms", "remaining ms", "keys", ""].map(str::to_owned)];
    rows.extend(leases.iter().enumerate().map(|(place, LeaseInfo { id, ttl_ms, left_ms, keys: count })| {
        let names = keys.get(place).map(Vec::as_slice).unwrap_or_default();
        let mut named = names.iter().map(|key| quote(key)).collect::<Vec<_>>().join(" ");
        if !names.is_empty() && (names.len() as u64) < *count {
            named.push_str(" ..");
        }
        [id.to_string(), ttl_ms.to_string(), left_ms.to_string(), count.to_string(), named]
    }));
    Text::out(table(&rows))
}

/// `expires in 9.2 s`
fn expiry(expiry: &Expiry) -> String {
    let left = match expiry.left_ms {
        ms @ 0..1_000 => format!("{ms} ms"),
        ms @ 1_000..60_000 => format!("{}.{} s", ms / 1_000, ms % 1_000 / 100),
        ms @ 60_000..3_600_000 => format!("{} min {} s", ms / 60_000, ms % 60_000 / 1_000),
        ms => format!("{} h {} min", ms / 3_600_000, ms % 3_600_000 / 60_000),
    };
    let lease = expiry.lease.map_or_else(String::new, |id| format!(" with lease {id}"));
    format!("expires in {left}{lease}")
}

fn render_members(members: &Members, addresses: &[MemberAddresses]) -> Text {
    let list = |ids: &[u64]| ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    let learners = if members.learners.is_empty() { "none".to_owned() } else { list(&members.learners) };
    let mut text = Text::line(format!("voters {}; learners {learners}", list(&members.voters)));
    if !addresses.is_empty() {
        let mut rows = vec![["node", "peer address", "client address"].map(str::to_owned)];
        rows.extend(addresses.iter().map(|MemberAddresses { id, peers, clients, .. }| {
            [id.to_string(), harmless(peers), harmless(clients.as_deref().unwrap_or("unknown"))]
        }));
        text.out.extend(table(&rows).into_bytes());
    }
    text
}

fn shown(bytes: &[u8], is_terminal: bool) -> Vec<u8> {
    if is_terminal { escape(bytes).into_bytes() } else { bytes.to_vec() }
}

fn push_entry(out: &mut Vec<u8>, item: &Entry, expires: Option<&Expiry>, is_terminal: bool) {
    out.extend(shown(&item.key, is_terminal));
    if let Some(value) = &item.value {
        out.push(b'\t');
        out.extend(shown(value, is_terminal));
    }
    if let Some(expires) = expires.filter(|_| is_terminal) {
        out.extend(format!("\t({})", expiry(expires)).into_bytes());
    }
    out.push(b'\n');
}

fn render_page(page: &Page, expiries: &[Option<Expiry>], is_terminal: bool) -> Text {
    let mut text = Text::default();
    for (place, item) in page.items.iter().enumerate() {
        push_entry(&mut text.out, item, expiries.get(place).and_then(Option::as_ref), is_terminal);
    }
    if let Some(next) = &page.next {
        text.note = format!("more keys: repeat with --from {}", quote(next));
    }
    text
}

fn render_status(status: &Status, level: Option<&LevelStatus>) -> Text {
    let or_none = |text: Option<&String>| harmless(text.map_or("none", String::as_str));
    let mut out = format!("cluster  {}\n", or_none(status.cluster.as_ref()));
    let leader = status.leader.map_or_else(|| "none".to_owned(), |id| format!("node {id}"));
    let _ = writeln!(out, "leader   {leader}, term {}", status.term);
    if let Some((term, reason)) = &status.last_change {
        let _ = writeln!(out, "changed  in term {term}: {}", harmless(reason));
    }
    if let Some(level) = level {
        let _ = writeln!(out, "features {}", feature_level(level));
    }
    let mut rows = vec![["node", "address", "role", "term", "commit", "applied", "revision"].map(str::to_owned)];
    rows.extend(status.nodes.iter().map(status_row));
    out.push_str(&table(&rows));
    Text::out(out)
}

/// `level 0; level 1 is waiting for node 3 (held)`
fn feature_level(status: &LevelStatus) -> String {
    let LevelStatus { level, supported, blocked_by, .. } = status;
    if level >= supported {
        return format!("level {level}");
    }
    let blocker = |LevelBlocker { id, reason, .. }: &LevelBlocker| format!("node {id} ({})", reason.replace('_', " "));
    let blockers = match blocked_by.as_slice() {
        [] => "the next state comparison".to_owned(),
        blocked_by => harmless(&blocked_by.iter().map(blocker).collect::<Vec<_>>().join(", ")),
    };
    format!("level {level}; level {supported} is waiting for {blockers}")
}

fn status_row(node: &Node) -> [String; 7] {
    let address = node.address.as_deref().map_or_else(|| "unknown".to_owned(), harmless);
    let id = node.id.to_string();
    let Some(state) = &node.state else {
        return [id, address, "unreachable".into(), String::new(), String::new(), String::new(), String::new()];
    };
    [
        id,
        address,
        harmless(&state.role),
        state.term.to_string(),
        state.commit_index.to_string(),
        state.applied_index.to_string(),
        state.revision.to_string(),
    ]
}

/// Aligns rows in columns.
fn table<const COLUMNS: usize>(rows: &[[String; COLUMNS]]) -> String {
    let mut widths = [0; COLUMNS];
    for row in rows {
        for (width, cell) in widths.iter_mut().zip(row) {
            *width = (*width).max(cell.chars().count());
        }
    }
    let mut text = String::new();
    for row in rows {
        let cells: Vec<String> = row.iter().zip(widths).map(|(cell, width)| format!("{cell:width$}")).collect();
        text.push_str(cells.join("  ").trim_end());
        text.push('\n');
    }
    text
}

fn render_hashes(hashes: &Hashes) -> Text {
    let mut out = format!("revision {}\n", hashes.revision);
    for (id, hash) in &hashes.hashes {
        let _ = writeln!(out, "node {id}  {}", hash.as_deref().unwrap_or("timed out"));
    }
    let unanswered = hashes.hashes.iter().any(|(_, hash)| hash.is_none());
    out.push_str(match (hashes.equal, unanswered) {
        (true, _) => "equal\n",
        (false, true) => "not known to be equal\n",
        (false, false) => "NOT EQUAL\n",
    });
    Text::out(out)
}

fn render_bench(measured: &Measured) -> Text {
    let Measured { ops_per_s, p50_us, p90_us, p99_us, p999_us, max_us, errors, first_error } = measured;
    let text = Text::line(format!(
        "{ops_per_s} operations/s, {errors} errors\n\
         latency in µs: p50 {p50_us}, p90 {p90_us}, p99 {p99_us}, p99.9 {p999_us}, max {max_us}\n\
         writes are acknowledged after {DURABILITY}"
    ));
    let note = first_error.as_ref().map(|error| format!("first error: {}", harmless(error)));
    Text { note: note.unwrap_or_default(), ..text }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::answer::{NodeState, Value};

    fn got(value: &[u8], raw: bool) -> Answer {
        let found = Value { value: value.into(), create_revision: 1, mod_revision: 1, version: 1 };
        Answer::Get { key: b"k".into(), found: Some(found), revision: 1, raw }
    }

    #[test]
    fn values_are_escaped_on_a_terminal_only() {
        let value = "\u{1b}[2Jä\u{202e}\\\n\u{9b}".as_bytes();
        let text = render(&got(value, false), true);
        assert_eq!(String::from_utf8(text.out).unwrap(), "\\u{1b}[2Jä\\u{202e}\\\\\\n\\u{9b}\n");
        assert_eq!(render(&got(value, false), false).out, [value, b"\n"].concat());
        assert_eq!(render(&got(b"\xff\x00", false), true).out, b"\\xff\\u{0}\n");
    }

    #[test]
    fn a_terminal_shows_when_a_key_expires() {
        let found = Value { value: b"v".into(), create_revision: 1, mod_revision: 1, version: 1 };
        let mut details = Details::default();
        details.expiries = vec![Some(Expiry::new(9_250, None))];
        let reply =
            Reply::Answer(Answer::Get { key: b"k".into(), found: Some(found), revision: 1, raw: false }, details);
        assert_eq!(render_reply(&reply, true), Text { out: b"v\n".into(), note: "expires in 9.2 s".into() });
        assert_eq!(render_reply(&reply, false).note, "");
        for (left_ms, text) in [(999, "999 ms"), (61_500, "1 min 1 s"), (90_000_000, "25 h 0 min")] {
            assert_eq!(expiry(&Expiry::new(left_ms, None)), format!("expires in {text}"));
        }
    }

    #[test]
    fn raw_is_the_value_and_nothing_else() {
        assert_eq!(render(&got(b"\x1b\xff", true), true).out, b"\x1b\xff");
        let absent = Answer::Get { key: b"k".into(), found: None, revision: 1, raw: true };
        assert_eq!(render(&absent, true), Text::default());
    }

    #[test]
    fn an_absent_key_leaves_standard_output_empty() {
        let absent = Answer::Get { key: b"a b".into(), found: None, revision: 1, raw: false };
        assert_eq!(render(&absent, false), Text { out: vec![], note: "not found: 'a b'".into() });
    }

    #[test]
    fn a_page_names_the_start_of_the_next() {
        let items = vec![Entry { key: b"a".into(), value: Some(b"1".into()), mod_revision: 1 }];
        let text = render(&Answer::Scanned(Page { items, next: Some(b"b c".into()), revision: 1 }), false);
        assert_eq!((text.out.as_slice(), text.note.as_str()), (&b"a\t1\n"[..], "more keys: repeat with --from 'b c'"));
    }

    #[test]
    fn addresses_of_members_are_escaped() {
        let members = Members { voters: vec![1], learners: Vec::new(), revision: kv_store::Revision(1) };
        let addresses = [MemberAddresses::new(1, "a\u{1b}:1".to_owned(), Some("b\u{202e}:1".to_owned()))];
        let out = String::from_utf8(render_members(&members, &addresses).out).unwrap();
        assert!(out.ends_with("1     a\\u{1b}:1     b\\u{202e}:1\n"), "{out}");
    }

    #[test]
    fn status_is_a_table() {
        let state = NodeState { role: "leader".into(), term: 7, commit_index: 90, applied_index: 90, revision: 80 };
        let nodes = vec![
            Node { id: 1, address: Some("127.0.0.1:7001".into()), state: Some(state) },
            Node { id: 2, address: None, state: None },
        ];
        let status = Status {
            cluster: Some("ab".into()),
            leader: Some(1),
            term: 7,
            last_change: Some((7, "first election".into())),
            nodes,
        };
        let expected = "\
cluster  ab
leader   node 1, term 7
changed  in term 7: first election
node  address         role         term  commit  applied  revision
1     127.0.0.1:7001  leader       7     90      90       80
2     unknown         unreachable
";
        assert_eq!(String::from_utf8(render(&Answer::Status(status), true).out).unwrap(), expected);
    }

    #[test]
    fn status_names_the_members_that_block_a_feature_level() {
        let shown = |level, blocked_by| feature_level(&LevelStatus::new(level, 1, blocked_by));
        let blocked_by = vec![LevelBlocker::new(2, "held"), LevelBlocker::new(3, "old_version")];
        assert_eq!(shown(0, blocked_by), "level 0; level 1 is waiting for node 2 (held), node 3 (old version)");
        assert_eq!(shown(0, Vec::new()), "level 0; level 1 is waiting for the next state comparison");
        assert_eq!(shown(1, Vec::new()), "level 1");
    }
}
