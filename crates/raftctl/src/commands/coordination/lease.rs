//! `lease` and its subcommands.

use std::time::Duration;

use bytes::Bytes;
use kv_client::{LeaseDetails, LeaseId, LeaseInfo, Refusal, WriteResponse};

use crate::arguments::{Arguments, lease_id, time_to_live};
use crate::error::{CommandError, FailureKind};
use crate::output::json::{Json, bytes_field, joined, json, optional};
use crate::output::text::{Text, counted, tabbed, table};
use crate::output::{Report, Sink};
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Parsed, Spec};
use crate::words::{printable, quote};

const USAGE: &str = "grant TTL [--id ID] | keep-alive ID | revoke ID | list | show ID [--keys]";

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "lease",
    usage: USAGE,
    summary: "manage leases: their keys expire unless kept alive",
    words: (1, 2),
    flags: &[
        FlagSpec::valued("--id", "ID", "with `grant`: this hexadecimal ID; `conflict` if it is taken"),
        FlagSpec::switch("--keys", "with `show`: list the lease's keys; with users, only root may"),
    ],
    notes: "`set KEY VALUE --lease ID` attaches a key to a lease. When the lease is revoked,\n\
                or not kept alive for TTL, its keys are deleted.\n\
                The TTL does not run while there is no leader.",
    examples: &[
        "lease grant 10s",
        "lease keep-alive 5692161d100b05e5",
        "lease list",
        "lease grant 1m --id 7f",
        "lease show 7f --keys",
    ],
    writes: true,
    parse: Lease::parse,
    ..Spec::DEFAULT
}];

#[derive(Debug)]
pub(crate) enum Lease {
    Grant { ttl: Duration, id: Option<LeaseId> },
    KeepAlive(LeaseId),
    Revoke(LeaseId),
    List,
    Show { id: LeaseId, with_keys: bool },
}

impl Lease {
    fn parse(arguments: &Arguments) -> Parsed {
        let chosen_id = |id| {
            lease_id(id)
                .map_err(|_| format!("invalid --id {}: expected up to 16 hexadecimal digits, not 0", printable(id)))
        };
        Ok(Box::new(match (&*arguments.positional(), arguments.value("--id"), arguments.has("--keys")) {
            ([b"grant", ttl], id, false) => {
                Self::Grant { ttl: Duration::from_millis(time_to_live(ttl)?), id: id.map(chosen_id).transpose()? }
            }
            ([b"keep-alive", id], None, false) => Self::KeepAlive(lease_id(id)?),
            ([b"revoke", id], None, false) => Self::Revoke(lease_id(id)?),
            ([b"list"], None, false) => Self::List,
            ([b"show", id], None, with_keys) => Self::Show { id: lease_id(id)?, with_keys },
            _ => return Err(format!("expected lease {USAGE}")),
        }))
    }
}

impl Command for Lease {
    type Report = LeaseReport;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<LeaseReport, CommandError> {
        let client = session.client();
        Ok(match *self {
            Self::Grant { ttl, id: None } => alive(&client.grant_lease(ttl).await?),
            Self::Grant { ttl, id } => match client.grant_lease_with_id(id, ttl).await {
                Err(error) if matches!(error.refusal(), Some(Refusal::LeaseExists { .. })) => {
                    return Err(CommandError::new(FailureKind::Conflict, error.to_string()));
                }
                granted => alive(&granted?),
            },
            Self::KeepAlive(id) => alive(&client.keep_alive(id).await?),
            Self::Revoke(id) => {
                let written = client.revoke_lease(id).await?;
                LeaseReport::Revoked { id, deleted: written.result, revision: written.revision.0 }
            }
            Self::List => {
                let listed = client.leases_with_keys().await?;
                let keys = listed.details.unwrap_or_default().lease_keys;
                LeaseReport::Listed { leases: listed.found.leases, keys, revision: listed.found.revision.0 }
            }
            Self::Show { id, with_keys } => {
                let LeaseDetails { lease, keys, revision, .. } = client.lease(id, with_keys).await?;
                LeaseReport::Shown { lease, keys: with_keys.then_some(keys), revision: revision.0 }
            }
        })
    }
}

fn alive(WriteResponse { result: lease, revision }: &WriteResponse<kv_client::Lease>) -> LeaseReport {
    let ttl_ms = u64::try_from(lease.ttl.as_millis()).unwrap_or(u64::MAX);
    LeaseReport::Alive { id: lease.id, ttl_ms, revision: revision.0 }
}

pub(crate) enum LeaseReport {
    /// The lease was granted or kept alive.
    Alive { id: LeaseId, ttl_ms: u64, revision: u64 },
    /// The lease was revoked, and its keys were deleted.
    Revoked { id: LeaseId, deleted: u64, revision: u64 },
    /// `keys` holds the first keys of each lease, or nothing if the server has not sent them.
    Listed { leases: Vec<LeaseInfo>, keys: Vec<Vec<Bytes>>, revision: u64 },
    /// `keys` holds all keys of the lease, if they were requested.
    Shown { lease: LeaseInfo, keys: Option<Vec<Bytes>>, revision: u64 },
}

impl Report for LeaseReport {
    fn text(&self, is_terminal: bool) -> Text {
        match self {
            Self::Alive { id, ttl_ms, .. } => Text::line(format!("lease {id}, TTL {ttl_ms} ms")),
            Self::Revoked { deleted, revision, .. } => {
                Text::line(format!("revoked, {} deleted, revision {revision}", counted(*deleted, "key")))
            }
            Self::Listed { leases, keys, .. } => render_leases(leases, keys),
            Self::Shown { lease: LeaseInfo { id, ttl_ms, left_ms, keys: count }, keys, .. } => {
                let count = counted(*count, "key");
                let mut text = Text::line(format!("lease {id}, TTL {ttl_ms} ms, {left_ms} ms left, {count}"));
                text.out.extend(keys.iter().flatten().flat_map(|key| tabbed([&**key], is_terminal)));
                text
            }
        }
    }

    fn json(&self) -> Json {
        let (fields, revision) = match self {
            Self::Alive { id, ttl_ms, revision } => (json!({"id": id.to_string(), "ttl_ms": ttl_ms}), revision),
            Self::Revoked { id, deleted, revision } => (json!({"id": id.to_string(), "deleted": deleted}), revision),
            Self::Listed { leases, keys, revision } => {
                let leases = leases.iter().enumerate().map(|(place, lease)| lease_object(lease, keys.get(place)));
                (json!({"leases": leases.collect::<Json>()}), revision)
            }
            Self::Shown { lease, keys, revision } => (lease_object(lease, keys.as_ref()), revision),
        };
        joined([json!({"ok": true, "op": "lease"}), fields, json!({"revision": revision})])
    }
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

fn lease_object(lease: &LeaseInfo, keys: Option<&Vec<Bytes>>) -> Json {
    let LeaseInfo { id, ttl_ms, left_ms, keys: count } = lease;
    let attached = keys.map(|keys| keys.iter().map(|key| bytes_field("key", key)).collect::<Vec<_>>());
    joined([
        json!({"id": id.to_string(), "ttl_ms": ttl_ms, "left_ms": left_ms, "keys": count}),
        optional("attached", attached),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::parser::tests::assert_usage;

    fn lease(keys: u64) -> LeaseInfo {
        LeaseInfo { id: lease_id(b"7f").unwrap(), ttl_ms: 10_000, left_ms: 300, keys }
    }

    #[test]
    fn mistakes_are_explained() {
        assert_usage("lease show", "show ID [--keys]");
        assert_usage("lease list --keys", "show ID [--keys]");
        assert_usage("lease grant 1s --id 0", "invalid --id 0");
    }

    #[test]
    fn one_key_is_singular() {
        let text = |report: LeaseReport| String::from_utf8(report.text(false).out).unwrap();
        let revoked = |deleted| text(LeaseReport::Revoked { id: lease(0).id, deleted, revision: 3 });
        assert_eq!(revoked(1), "revoked, 1 key deleted, revision 3\n");
        assert_eq!(revoked(0), "revoked, 0 keys deleted, revision 3\n");
        assert!(text(LeaseReport::Shown { lease: lease(1), keys: None, revision: 3 }).ends_with(" left, 1 key\n"));
    }

    #[test]
    fn a_list_names_the_attached_keys() {
        let keys = vec![vec!["a".into(), Bytes::from_static(b"\xff")]];
        assert_eq!(
            LeaseReport::Listed { leases: vec![lease(2)], keys, revision: 13 }.json().to_string(),
            r#"{"ok":true,"op":"lease","leases":[{"id":"000000000000007f","ttl_ms":10000,"left_ms":300,"keys":2,"attached":[{"key":"a"},{"key_b64":"/w=="}]}],"revision":13}"#,
        );
    }
}
