//! `clients`: who is connected to the nodes, and what they have asked of them.

use std::cmp::Reverse;

use kv_store::protocol::ClientInfo;
use tokio::task::JoinSet;

use crate::error::CommandError;
use crate::output::escape::{escape, harmless};
use crate::output::json::{Json, json};
use crate::output::text::{Text, table};
use crate::output::{Report, Sink, units};
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Spec};

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "clients",
    usage: "[--limit N]",
    summary: "list the connections of all nodes, the busiest first",
    flags: &[FlagSpec::valued("--limit", "N", "at most N connections (default 50)")],
    notes: "The numbers count from the start of each connection. KEYS READ are those that its\n\
            reads have visited. The reads and writes of etcd clients are summed up for each user,\n\
            under the protocol `gateway`. With users it needs the role root.",
    examples: &["clients", "clients --limit 5"],
    parse: |arguments| Ok(Box::new(ListClients { limit: arguments.number("--limit", 50, 1, 1_000)? })),
    ..Spec::DEFAULT
}];

#[derive(Debug)]
struct ListClients {
    limit: u64,
}

impl Command for ListClients {
    type Report = Clients;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Clients, CommandError> {
        let (mut requests, mut clients) = (JoinSet::new(), Clients::default());
        for node in session.client().status_for_dialing().await?.nodes {
            match (node.status.and(node.address), session.client().clone()) {
                (Some(address), client) => {
                    _ = requests.spawn(async move { (node.id, client.node_clients(&address).await) })
                }
                (None, _) => clients.missing.push((node.id, "it is unreachable".to_owned())),
            }
        }
        let mut answers = requests.join_all().await;
        answers.sort_by_key(|(node, _)| *node);
        if let Some((_, Err(error))) = answers.first().filter(|_| answers.iter().all(|(_, answer)| answer.is_err())) {
            return Err(error.clone().into());
        }
        for (node, answer) in answers {
            match answer {
                Ok(list) => {
                    clients.count += list.count;
                    clients.busiest.extend(list.busiest.into_iter().map(|info| (node, info)));
                }
                Err(error) => clients.missing.push((node, error.to_string())),
            }
        }
        clients.busiest.sort_by_key(|(_, info)| Reverse(info.requests));
        clients.busiest.truncate(usize::try_from(self.limit).unwrap_or(usize::MAX));
        Ok(clients)
    }
}

#[derive(Default)]
struct Clients {
    /// Each with its node.
    busiest: Vec<(u64, ClientInfo)>,
    count: u64,
    /// The nodes whose clients are unknown, and why.
    missing: Vec<(u64, String)>,
}

impl Report for Clients {
    fn text(&self, _: bool) -> Text {
        let head =
            ["NODE", "ADDRESS", "PROTOCOL", "USER", "AGE", "IDLE", "REQUESTS", "KEYS READ", "WRITTEN", "WATCHES"];
        let name = |name: &Option<String>| name.as_ref().map_or_else(|| "-".to_owned(), |name| escape(name.as_bytes()));
        let row = |(node, info): &(u64, ClientInfo)| {
            [
                node.to_string(),
                name(&info.address),
                escape(info.protocol.as_bytes()) + if info.is_encrypted { "+tls" } else { "" },
                name(&info.user),
                units::uptime(info.age_ms),
                units::uptime(info.idle_ms),
                units::count(info.requests as f64),
                units::count(info.keys_visited as f64),
                units::size(info.written_bytes),
                info.watches.to_string(),
            ]
        };
        let rows: Vec<_> = [head.map(str::to_owned)].into_iter().chain(self.busiest.iter().map(row)).collect();
        let omitted = self.count.saturating_sub(self.busiest.len() as u64);
        let notes = self.missing.iter().map(|(node, why)| format!("node {node} is missing: {}", harmless(why)));
        let notes: Vec<_> = notes.chain((omitted > 0).then(|| format!("{omitted} more; raise --limit"))).collect();
        Text { note: notes.join("\n"), ..Text::out(table(&rows)) }
    }

    fn json(&self) -> Json {
        let client = |(node, info): &(u64, ClientInfo)| {
            json!({
                "node": node, "addr": info.address, "protocol": info.protocol, "tls": info.is_encrypted, "user": info.user,
                "age_ms": info.age_ms, "idle_ms": info.idle_ms, "requests": info.requests, "keys_read": info.keys_visited,
                "written_bytes": info.written_bytes, "watches": info.watches,
            })
        };
        json!({
            "ok": true, "op": "clients", "clients": self.busiest.iter().map(client).collect::<Vec<_>>(), "count": self.count,
            "missing": self.missing.iter().map(|(node, _)| node).collect::<Vec<_>>(),
        })
    }
}
