//! The links between the nodes, and which of them are cut, delayed or about to drop a message.
//!
//! A server dials each of its peers and sends only on links that it dialled. With `--dial`, each of these directed
//! links goes through a proxy of its own ([`super::proxy`]), so that each direction can be cut by itself, without root.
//! Clients reach the nodes directly.
//!
//! A running server cannot change whom it dials, so the proxies exist from the start, also those of nodes that may be added later.
//! They and their conditions outlast restarts of the servers.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use raftd_local::numbers::node_id;
use serde::{Deserialize, Serialize};

use super::formation::Formation;
use super::proxy::{Condition, Proxy};
use super::sieve::MessageKind;

/// Far beyond an election timeout; a longer delay would show nothing new.
pub(crate) const MAX_DELAY_MS: u32 = 1000;

/// The direction from one node to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Link {
    pub(crate) from: u64,
    pub(crate) to: u64,
}

impl Link {
    fn reversed(self) -> Self {
        Self { from: self.to, to: self.from }
    }
}

/// The links that one command changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Selection {
    /// Both directions between two nodes, `A-B`.
    Between(u64, u64),
    /// One direction, `A>B`: what A sends to B.
    OneWay(Link),
    /// Both directions between a node and all others.
    Around(u64),
    /// Any directions.
    Links(BTreeSet<Link>),
}

impl Selection {
    /// The selected links between the nodes of `formation`; all of them without a selection.
    ///
    /// # Errors
    /// If it names an unknown node, or a link from a node to itself.
    pub(crate) fn resolve(selection: Option<&Self>, formation: &Formation) -> Result<BTreeSet<Link>> {
        let ids = || formation.nodes.keys().copied();
        let all = ids().flat_map(|from| ids().map(move |to| Link { from, to })).filter(|link| link.from != link.to);
        let links = match selection {
            None => all.collect(),
            Some(&Self::Between(from, to)) => BTreeSet::from([Link { from, to }, Link { from, to }.reversed()]),
            Some(&Self::OneWay(link)) => BTreeSet::from([link]),
            Some(&Self::Around(id)) => {
                formation.address(id)?;
                all.filter(|link| link.from == id || link.to == id).collect()
            }
            Some(Self::Links(links)) => links.clone(),
        };
        for &Link { from, to } in &links {
            formation.address(from).and(formation.address(to))?;
            ensure!(from != to, no_link_to_itself(from));
        }
        Ok(links)
    }

    /// The effect of cutting them, in words.
    pub(crate) fn effect_of_cut(&self) -> String {
        match self {
            Self::Between(one, other) => format!("nodes {one} and {other} cannot reach each other"),
            Self::OneWay(Link { from, to }) => format!("messages from node {from} to node {to} are lost"),
            Self::Around(id) => format!("node {id} and its peers cannot reach each other; clients reach all nodes"),
            Self::Links(links) => format!("messages on {} links are lost", links.len()),
        }
    }
}

fn no_link_to_itself(id: u64) -> String {
    format!("node {id} has no link to itself; name two different nodes")
}

impl FromStr for Selection {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let expected = || "expected two node IDs: `1-2` for both directions, `'1>2'` (in quotes) for what 1 sends to 2";
        let middle = text.find(['-', '>']).ok_or_else(expected)?;
        let (from, rest) = text.split_at(middle);
        let (way, to) = rest.split_at(1);
        let id = |text: &str| node_id(text).map_err(|_| expected());
        let (from, to): (u64, u64) = (id(from)?, id(to)?);
        if from == to {
            return Err(no_link_to_itself(from));
        }
        Ok(if way == ">" { Self::OneWay(Link { from, to }) } else { Self::Between(from, to) })
    }
}

impl FromStr for Link {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let Selection::OneWay(link) = text.parse()? else {
            return Err("expected one direction: `'1>2'` (in quotes) for what 1 sends to 2".to_owned());
        };
        Ok(link)
    }
}

/// Links as arguments of `cut`; `None` if there are none.
pub(crate) fn in_words(links: &BTreeSet<Link>) -> Option<String> {
    let word = |link: &Link| {
        let Link { from, to } = link;
        match links.contains(&link.reversed()) {
            true if from < to => Some(format!("{from}-{to}")),
            true => None,
            false => Some(format!("{from}>{to}")),
        }
    };
    let words: Vec<String> = links.iter().filter_map(word).collect();
    (!words.is_empty()).then(|| words.join(", "))
}

/// What a command does to links.
#[derive(Clone, Copy)]
pub(crate) enum LinkChange {
    Cut,
    /// Ends a cut and a delay, and cancels a pending drop.
    Heal,
    Delay {
        ms: u32,
    },
}

/// The proxies for all links of a cluster.
pub(crate) struct Links {
    proxies: BTreeMap<Link, Arc<Proxy>>,
}

impl Links {
    /// Opens a proxy for each link that the cluster can ever have.
    ///
    /// # Errors
    /// If the system is out of ports or file descriptors.
    pub(crate) async fn open(formation: &Formation) -> Result<Self> {
        let mut proxies = BTreeMap::new();
        let nodes = formation.possible_nodes();
        for (&to, address) in &nodes {
            let target: SocketAddr =
                address.parse().with_context(|| format!("invalid address of node {to}: {address}"))?;
            for &from in nodes.keys().filter(|from| **from != to) {
                let proxy = Proxy::open(target)
                    .await
                    .with_context(|| format!("cannot open the link from node {from} to node {to}"))?;
                proxies.insert(Link { from, to }, proxy);
            }
        }
        Ok(Self { proxies })
    }

    /// The address that node `id` dials for each possible peer.
    pub(crate) fn dialled_by(&self, id: u64) -> impl Iterator<Item = (u64, SocketAddr)> {
        let own = self.proxies.iter().filter(move |(link, _)| link.from == id);
        own.map(|(link, proxy)| (link.to, proxy.address))
    }

    /// Changes links at the same time, and returns those that were different before. When this returns, the change is in force.
    ///
    /// # Errors
    /// If a delay is too long.
    pub(crate) fn change(&self, links: &BTreeSet<Link>, change: LinkChange) -> Result<Vec<Link>> {
        if let LinkChange::Delay { ms } = change {
            ensure!(ms <= MAX_DELAY_MS, "invalid delay of {ms} ms: expected at most {MAX_DELAY_MS}");
        }
        let mut changed = Vec::new();
        for (link, proxy) in self.proxies.iter().filter(|(link, _)| links.contains(link)) {
            let condition = match change {
                LinkChange::Cut => Condition { is_cut: true, ..proxy.condition() },
                LinkChange::Heal => {
                    proxy.trap().awaited = None;
                    Condition::default()
                }
                LinkChange::Delay { ms } => Condition { delay_ms: ms, ..proxy.condition() },
            };
            if condition != proxy.condition() {
                proxy.set(condition)?;
                changed.push(*link);
            }
        }
        Ok(changed)
    }

    /// Makes a link drop its next message of a kind, instead of any that it was to drop before.
    pub(crate) fn drop_next(&self, link: Link, message: MessageKind) {
        if let Some(proxy) = self.proxies.get(&link) {
            proxy.trap().awaited = Some(message);
        }
    }

    /// The links that wait for a message to drop.
    pub(crate) fn all_dropping(&self) -> Vec<(Link, MessageKind)> {
        self.proxies.iter().filter_map(|(link, proxy)| Some((*link, proxy.trap().awaited?))).collect()
    }

    /// Returns the messages that were dropped since the last call.
    pub(crate) fn take_dropped(&self) -> Vec<(Link, (MessageKind, Instant))> {
        self.proxies.iter().filter_map(|(link, proxy)| Some((*link, proxy.trap().caught.take()?))).collect()
    }

    /// The links that are cut.
    pub(crate) fn all_cut(&self) -> BTreeSet<Link> {
        self.proxies.iter().filter(|(_, proxy)| proxy.condition().is_cut).map(|(link, _)| *link).collect()
    }

    /// The links that are delayed, each with its milliseconds.
    pub(crate) fn all_delayed(&self) -> Vec<(Link, u32)> {
        self.proxies.iter().map(|(link, proxy)| (*link, proxy.condition().delay_ms)).filter(|(_, ms)| *ms > 0).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Three nodes, which are never dialled.
    fn three() -> Formation {
        Formation::at(7000, 3)
    }

    fn resolve(selection: &Selection) -> Result<BTreeSet<Link>> {
        Selection::resolve(Some(selection), &three())
    }

    #[test]
    fn invalid_selections_are_rejected() {
        assert_eq!("1-3".parse(), Ok(Selection::Between(1, 3)));
        assert_eq!("3>1".parse(), Ok(Selection::OneWay(Link { from: 3, to: 1 })));
        assert_eq!("n1-N3".parse(), Ok(Selection::Between(1, 3)));
        assert_eq!("n3>n1".parse(), Ok(Selection::OneWay(Link { from: 3, to: 1 })));
        for bad in ["", "1", "n-n", "1-", "-2", ">", "1-2-3", "1->2", "1>>2", "1<2", "a-b", "leader-2", "1 - 2", "1,2"]
        {
            assert!(bad.parse::<Selection>().unwrap_err().contains("expected two node IDs"), "{bad:?}");
        }
        assert!("1-3".parse::<Link>().unwrap_err().contains("expected one direction"));
        for same in ["2-2", "2>2"] {
            assert!(same.parse::<Selection>().unwrap_err().contains("no link to itself"), "{same:?}");
        }
        let with = |from, to| Selection::Links([Link { from: 1, to: 2 }, Link { from, to }].into());
        for (bad, why) in [
            (with(2, 2), "no link to itself"),
            (with(3, 4), "unknown node 4"),
            (Selection::Around(0), "unknown node 0"),
        ] {
            assert!(resolve(&bad).unwrap_err().to_string().contains(why), "{bad:?}");
        }
    }

    #[test]
    fn each_selection_has_exactly_its_links() {
        let parsed = [("1-2", "1-2"), ("2-1", "1-2"), ("2>1", "2>1"), ("1>3", "1>3")];
        let parsed = parsed.map(|(text, words)| (text.parse().unwrap(), words));
        let around = [(Selection::Around(2), "1-2, 2-3"), (Selection::Around(3), "1-3, 2-3")];
        for (selection, words) in parsed.into_iter().chain(around) {
            assert_eq!(in_words(&resolve(&selection).unwrap()).as_deref(), Some(words), "{selection:?}");
        }
        assert_eq!(in_words(&Selection::resolve(None, &three()).unwrap()).as_deref(), Some("1-2, 1-3, 2-3"));
        assert_eq!(in_words(&Selection::resolve(None, &Formation::at(7000, 1)).unwrap()), None);
    }

    #[tokio::test]
    async fn cuts_and_delays_add_up_until_they_are_healed() {
        let links = Links::open(&three()).await.unwrap();
        let select = |text: &str| resolve(&text.parse().unwrap()).unwrap();
        for (cut, words) in [("3>1", "3>1"), ("1>2", "1>2, 3>1"), ("1-3", "1>2, 1-3"), ("2>1", "1-2, 1-3")] {
            assert_eq!(links.change(&select(cut), LinkChange::Cut).unwrap().len(), 1, "only changes are returned");
            assert_eq!(in_words(&links.all_cut()).as_deref(), Some(words));
        }
        links.change(&select("1-2"), LinkChange::Delay { ms: MAX_DELAY_MS }).unwrap();
        assert!(links.change(&select("1-2"), LinkChange::Delay { ms: MAX_DELAY_MS + 1 }).is_err());
        links.change(&select("2>1"), LinkChange::Heal).unwrap();
        assert_eq!(in_words(&links.all_cut()).as_deref(), Some("1>2, 1-3"));
        assert_eq!(links.all_delayed(), [(Link { from: 1, to: 2 }, MAX_DELAY_MS)]);
    }

    #[tokio::test]
    async fn each_node_dials_each_possible_peer_at_an_address_of_its_own() {
        let links = Links::open(&three()).await.unwrap();
        assert!(links.dialled_by(2).map(|(peer, _)| peer).eq([1, 3, 4, 5, 6, 7, 8, 9]));
        let addresses: BTreeSet<SocketAddr> = links.proxies.values().map(|proxy| proxy.address).collect();
        assert_eq!(addresses.len(), 9 * 8);
    }
}
