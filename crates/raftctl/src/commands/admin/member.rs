//! The commands that change who is in the cluster and who leads it: `member` and `leader`.

use kv_client::{Leadership, MemberAddresses, MemberChange, Members};

use crate::arguments::{Arguments, node_id};
use crate::error::CommandError;
use crate::output::escape::harmless;
use crate::output::json::{Json, joined, json, optional};
use crate::output::text::{Text, table};
use crate::output::{Report, Sink};
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Parsed, Spec};
use crate::words::printable;

const MEMBER_USAGE: &str = "list | add ID=HOST:PORT [--wait] | promote ID | remove ID";

pub(crate) const COMMANDS: &[Spec] = &[
    Spec {
        name: "member",
        usage: MEMBER_USAGE,
        summary: "list or change the cluster members",
        words: (1, 2),
        flags: &[FlagSpec::switch("--wait", "with `add`: wait until the node has caught up and is a voter")],
        notes: "Before you add a node, start it with `--join` and the address of a member;\n\
                HOST:PORT is where its peers reach it. It is a learner until it is promoted or,\n\
                with --wait, has caught up. The leader can be removed too; it transfers\n\
                leadership first. Changes are made one at a time: a second one fails with `conflict`.",
        examples: &["member list", "member add 4=127.0.0.1:7004 --wait", "member promote 4", "member remove 1"],
        writes: true,
        parse: Member::parse,
        ..Spec::DEFAULT
    },
    Spec {
        name: "leader",
        usage: "transfer [ID]",
        summary: "transfer leadership to node ID or to the most up-to-date follower",
        words: (1, 2),
        notes: "Writes are delayed briefly, not rejected. The command ends when the new leader is\n\
                known. After `timeout` the transfer may still succeed; `status` shows the leader.",
        examples: &["leader transfer", "leader transfer 3"],
        writes: true,
        parse: TransferLeadership::parse,
        ..Spec::DEFAULT
    },
];

// --- member ----------------------------------------------------------------------------------------------------------

#[derive(Debug)]
pub(crate) enum Member {
    List,
    Change(MemberChange),
}

impl Member {
    fn parse(arguments: &Arguments) -> Parsed {
        let member = match *arguments.positional() {
            [b"list"] => Self::List,
            [b"add", member] => {
                let (id, address) = new_member(member)?;
                Self::Change(MemberChange::Add { id, address, becomes_voter: arguments.has("--wait") })
            }
            [b"promote", id] => Self::Change(MemberChange::Promote { id: node_id(id)? }),
            [b"remove", id] => Self::Change(MemberChange::Remove { id: node_id(id)? }),
            _ => return Err(format!("expected member {MEMBER_USAGE}")),
        };
        if arguments.has("--wait") && !matches!(member, Self::Change(MemberChange::Add { .. })) {
            return Err("--wait is a flag of `member add`".to_owned());
        }
        Ok(Box::new(member))
    }
}

/// Parses `ID=HOST:PORT`.
fn new_member(text: &[u8]) -> Result<(u64, String), String> {
    let wrong = || format!("invalid member {}: expected ID=HOST:PORT, as in 4=10.0.0.4:7001", printable(text));
    let (id, address) = std::str::from_utf8(text).ok().and_then(|text| text.split_once('=')).ok_or_else(wrong)?;
    kv_client::internal::host_of(address).ok_or_else(wrong)?;
    Ok((node_id(id.as_bytes())?, address.to_owned()))
}

impl Command for Member {
    type Report = Membership;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Membership, CommandError> {
        let members = match self {
            Self::List => session.client().members_with_addresses().await?,
            Self::Change(change) => session.client().change_members_with_addresses(change.clone()).await?,
        };
        Ok(Membership { members: members.found, addresses: members.details.unwrap_or_default().members })
    }
}

pub(crate) struct Membership {
    pub(crate) members: Members,
    /// Empty if the servers are too old to report them.
    pub(crate) addresses: Vec<MemberAddresses>,
}

impl Report for Membership {
    fn text(&self, _: bool) -> Text {
        let Members { voters, learners, .. } = &self.members;
        let list = |ids: &[u64]| ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        let learners = if learners.is_empty() { "none".to_owned() } else { list(learners) };
        let mut text = Text::line(format!("voters {}; learners {learners}", list(voters)));
        if !self.addresses.is_empty() {
            let mut rows = vec![["node", "peer address", "client address"].map(str::to_owned)];
            rows.extend(self.addresses.iter().map(|MemberAddresses { id, peers, clients, .. }| {
                [id.to_string(), harmless(peers), harmless(clients.as_deref().unwrap_or("unknown"))]
            }));
            text.out.extend(table(&rows).into_bytes());
        }
        text
    }

    fn json(&self) -> Json {
        let Members { voters, learners, revision } = &self.members;
        let object = |node: &MemberAddresses| json!({"id": node.id, "addr": node.clients, "peer_addr": node.peers});
        let addresses: Vec<Json> = self.addresses.iter().map(object).collect();
        joined([
            json!({"ok": true, "op": "member", "voters": voters, "learners": learners}),
            optional("members", (!addresses.is_empty()).then_some(addresses)),
            json!({"revision": revision.0}),
        ])
    }
}

// --- leader ----------------------------------------------------------------------------------------------------------

#[derive(Debug)]
pub(crate) struct TransferLeadership {
    /// `None` stands for the most up-to-date follower.
    pub(crate) to: Option<u64>,
}

impl TransferLeadership {
    fn parse(arguments: &Arguments) -> Parsed {
        if arguments.required(0) != b"transfer" {
            return Err("expected leader transfer [ID]".to_owned());
        }
        Ok(Box::new(Self { to: arguments.word(1).map(node_id).transpose()? }))
    }
}

impl Command for TransferLeadership {
    type Report = Leadership;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Leadership, CommandError> {
        Ok(session.client().transfer_leadership(self.to).await?)
    }
}

impl Report for Leadership {
    fn text(&self, _: bool) -> Text {
        Text::line(format!("node {} is the leader, term {}", self.leader, self.term))
    }

    fn json(&self) -> Json {
        json!({"ok": true, "op": "leader", "leader": self.leader, "term": self.term})
    }
}

#[cfg(test)]
mod tests {
    use kv_client::Revision;

    use super::*;

    fn membership(addresses: Vec<MemberAddresses>) -> Membership {
        Membership { members: Members { voters: vec![1, 2, 3], learners: vec![4], revision: Revision(12) }, addresses }
    }

    #[test]
    fn addresses_are_escaped() {
        let address = MemberAddresses::new(1, "a\u{1b}:1".to_owned(), Some("b\u{202e}:1".to_owned()));
        let out = String::from_utf8(membership(vec![address]).text(false).out).unwrap();
        assert!(out.ends_with("1     a\\u{1b}:1     b\\u{202e}:1\n"), "{out}");
    }

    #[test]
    fn an_unknown_address_is_null() {
        let address = |id, clients: Option<&str>| MemberAddresses::new(id, format!("p:{id}"), clients.map(Into::into));
        assert_eq!(
            membership(vec![address(1, Some("c:1")), address(2, None)]).json().to_string(),
            concat!(
                r#"{"ok":true,"op":"member","voters":[1,2,3],"learners":[4],"#,
                r#""members":[{"id":1,"addr":"c:1","peer_addr":"p:1"},{"id":2,"addr":null,"peer_addr":"p:2"}],"revision":12}"#
            ),
        );
    }
}
