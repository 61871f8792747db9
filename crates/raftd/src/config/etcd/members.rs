//! URLs, names and the initial cluster.

use std::fmt;

use etcd_gateway::member_id;
use raft_core::NodeId;

use super::given::{Flag, Given};
use super::{Refusal, Translation};
use crate::config::address::HostPort;
use crate::config::lists::print_list;
use crate::config::table::TABLE;
use crate::units::shorten;

/// Which sides have `https` in their URLs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Schemes {
    pub(super) clients_use_tls: bool,
    pub(super) peers_use_tls: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Url {
    is_tls: bool,
    address: HostPort,
}

/// A list of URLs that have the same scheme.
struct Urls {
    flag: Flag,
    is_tls: bool,
    first: HostPort,
    /// All addresses, each once.
    addresses: Vec<HostPort>,
}

pub(super) fn translate(
    given: &mut Given,
    name: &Flag,
    stored_id: Option<NodeId>,
    settings: &mut Translation,
) -> Result<Schemes, Refusal> {
    let clients_use_tls = clients(given, settings)?;
    metrics(given, settings)?;
    let listen = Urls::parse(given.take_or("listen-peer-urls", "http://localhost:2380"))?;
    let advertised = Urls::parse(given.take_or("initial-advertise-peer-urls", listen.url_of(&listen.first)))?;
    listen.check_scheme(&advertised.flag, advertised.is_tls)?;
    let own = destination(&advertised.first);
    // Peers dial one address, so one socket serves them.
    let address = listen.choose(settings, |address| (address.is_wildcard(), *address == own, !address.is_loopback()));
    settings.set(&TABLE.peer_listen, address.to_string(), &listen.flag.source);
    settings.set(&TABLE.advertise_peer, own.to_string(), &advertised.flag.source);

    let urls: Vec<String> = advertised.addresses.iter().map(|address| advertised.url_of(address)).collect();
    settings.set(&TABLE.etcd_peer_urls, urls.join(","), &advertised.flag.source);

    let alone: Vec<String> = urls.iter().map(|url| format!("{}={url}", name.as_text())).collect();
    let cluster = given.take_or("initial-cluster", alone.join(","));
    let state = given.take_or("initial-cluster-state", "new");
    initial_cluster((&cluster, &state), (name, stored_id), &listen, settings)?;
    Ok(Schemes { clients_use_tls, peers_use_tls: listen.is_tls })
}

/// Returns whether clients use TLS.
fn clients(given: &mut Given, settings: &mut Translation) -> Result<bool, Refusal> {
    let mut listen = Urls::parse(given.take_or("listen-client-urls", "http://localhost:2379"))?;
    // Each socket serves both gRPC and HTTP.
    if let Some(for_http) = given.take("listen-client-http-urls").map(Urls::parse).transpose()? {
        listen.check_scheme(&for_http.flag, for_http.is_tls)?;
        listen.addresses.extend(for_http.addresses);
    }
    settings.set(&TABLE.listen, listen.first.to_string(), &listen.flag.source);
    listen.addresses.retain(|address| *address != listen.first);
    if !listen.addresses.is_empty() {
        settings.set(&TABLE.also_listen, print_list(&listen.addresses), &listen.flag.source);
    }
    let advertised = given.take_or("advertise-client-urls", listen.url_of(&listen.first));
    let urls = advertised.items().iter().map(|url| Url::parse(url, &advertised)).collect::<Result<Vec<_>, _>>()?;
    // A member has one address for clients here, and that should be of use on other machines.
    let best = urls.iter().min_by_key(|url| destination(&url.address).is_loopback());
    let best = best.ok_or_else(|| advertised.refusal("expected a URL"))?;
    settings.set(&TABLE.advertise, destination(&best.address).to_string(), &advertised.source);
    settings.set(&TABLE.etcd_client_urls, print_list(&urls), &advertised.source);
    Ok(listen.is_tls)
}

fn metrics(given: &mut Given, settings: &mut Translation) -> Result<(), Refusal> {
    let Some(urls) = given.take("listen-metrics-urls").map(Urls::parse).transpose()? else { return Ok(()) };
    if urls.is_tls {
        let advice = "raftd's address for metrics does not require TLS; use http://, or scrape an address for clients";
        return Err(urls.flag.refusal(advice));
    }
    let address = urls.choose(settings, HostPort::is_wildcard);
    settings.set(&TABLE.http_listen, address.to_string(), &urls.flag.source);
    Ok(())
}

/// As in etcd, a node that has a data directory is who that says, and needs no list of members.
fn initial_cluster(
    (cluster, state): (&Flag, &Flag),
    (name, stored_id): (&Flag, Option<NodeId>),
    listen: &Urls,
    settings: &mut Translation,
) -> Result<(), Refusal> {
    let (own_name, mut members) = (name.as_text(), Vec::<Listed>::new());
    for item in cluster.items() {
        let (member, url) = item.split_once('=').ok_or_else(|| cluster.refusal("expected NAME=URL,.."))?;
        let Url { is_tls, address } = Url::parse(url, cluster)?;
        listen.check_scheme(cluster, is_tls)?;
        // A member with several URLs is listed once for each.
        match members.iter_mut().find(|known| known.name == member) {
            Some(known) => known.urls.push(url.to_owned()),
            None => members.push(Listed {
                name: member.to_owned(),
                address: destination(&address),
                urls: vec![url.to_owned()],
            }),
        }
    }
    let listed_id = || members.iter().find(|member| member.name == own_name).map(Listed::id);
    let missing = || cluster.refusal(format_args!("this node, \"{}\", is not in the list", shorten(&own_name)));
    let own_id = stored_id.map(NodeId::as_u64).or_else(listed_id).ok_or_else(missing)?;
    settings.set(
        &TABLE.id,
        own_id.to_string(),
        if stored_id.is_some() { "the data directory" } else { &cluster.source },
    );
    let others: Vec<&HostPort> =
        members.iter().filter(|member| member.name != own_name).map(|other| &other.address).collect();
    match state.as_text().as_str() {
        "new" => {
            let id = |member: &Listed| if member.name == own_name { own_id } else { member.id() };
            let items: Vec<String> =
                members.iter().map(|member| format!("{}={}", id(member), member.address)).collect();
            settings.set(&TABLE.cluster, items.join(","), &cluster.source);
        }
        "existing" if others.is_empty() && stored_id.is_none() => {
            return Err(cluster.refusal("the list has no other member, so there is no cluster to join"));
        }
        "existing" if others.is_empty() => {}
        "existing" => settings.set(&TABLE.join, print_list(&others), &cluster.source),
        _ => return Err(state.refusal("expected new or existing")),
    }
    Ok(())
}

/// A member in the initial cluster.
struct Listed {
    name: String,
    address: HostPort,
    urls: Vec<String>,
}

impl Listed {
    /// The one that `etcdctl member add` has returned for it.
    fn id(&self) -> u64 {
        member_id(self.urls.iter().map(String::as_str))
    }
}

impl fmt::Display for Url {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://{}", if self.is_tls { "https" } else { "http" }, self.address)
    }
}

/// Many guides advertise `0.0.0.0`, and a connection to that reaches the same machine.
fn destination(address: &HostPort) -> HostPort {
    if address.is_wildcard() { address.on_loopback() } else { address.clone() }
}

impl Url {
    fn parse(text: &str, flag: &Flag) -> Result<Self, Refusal> {
        let (is_tls, rest) = match text.split_once("://") {
            Some(("http", rest)) => (false, rest),
            Some(("https", rest)) => (true, rest),
            Some(("unix" | "unixs", _)) => return Err(flag.refusal("raftd serves no clients on a Unix socket")),
            _ => return Err(flag.refusal("expected URLs such as https://10.0.0.1:2379")),
        };
        let rest = rest.strip_suffix('/').unwrap_or(rest);
        let host = if rest.starts_with(':') { "0.0.0.0" } else { "" };
        let address = format!("{host}{rest}").parse().map_err(|error| flag.refusal(error))?;
        Ok(Self { is_tls, address })
    }
}

impl Urls {
    fn parse(flag: Flag) -> Result<Self, Refusal> {
        let urls = flag.items().iter().map(|url| Url::parse(url, &flag)).collect::<Result<Vec<_>, _>>()?;
        let Url { is_tls, address: first } = urls.first().cloned().ok_or_else(|| flag.refusal("expected a URL"))?;
        let mut list = Self { flag, is_tls, first, addresses: Vec::new() };
        for Url { is_tls, address } in urls {
            list.check_scheme(&list.flag, is_tls)?;
            if !list.addresses.contains(&address) {
                list.addresses.push(address);
            }
        }
        Ok(list)
    }

    /// TLS is required on all sockets of a side or on none, so a mixture would either open one or close another.
    fn check_scheme(&self, flag: &Flag, is_tls: bool) -> Result<(), Refusal> {
        if is_tls == self.is_tls {
            return Ok(());
        }
        Err(flag.refusal(format_args!(
            "raftd cannot mix http and https; use only the scheme of {}",
            self.url_of(&self.first)
        )))
    }

    fn url_of(&self, address: &HostPort) -> String {
        Url { is_tls: self.is_tls, address: address.clone() }.to_string()
    }

    /// Returns the first of the addresses with the highest rank, and notes that the others are not used.
    fn choose<R: Ord>(&self, settings: &mut Translation, rank: impl Fn(&HostPort) -> R) -> HostPort {
        let chosen = self.addresses.iter().rev().max_by_key(|address| rank(address)).unwrap_or(&self.first);
        if self.addresses.len() > 1 {
            settings.notes.push(format!("{}: of these addresses, raftd listens only on {chosen}", self.flag.source));
        }
        chosen.clone()
    }
}
