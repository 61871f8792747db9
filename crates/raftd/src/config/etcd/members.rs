//! The addresses, the names and the initial cluster.

use etcd_gateway::member_id;
use raftd_syntax::HostPort;
use raftd_syntax::lists::print_list;

use super::given::{Flag, Given};
use super::urls::{Url, Urls, destination};
use super::{Refusal, Stored, Translation};
use crate::config::row::Row;
use crate::config::table::TABLE;
use crate::units::shorten;

/// Which sides have `https` in their URLs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Schemes {
    pub(super) clients_use_tls: bool,
    pub(super) peers_use_tls: bool,
}

pub(super) fn translate(
    given: &mut Given,
    name: &Flag,
    stored: Option<Stored>,
    settings: &mut Translation,
) -> Result<Schemes, Refusal> {
    let clients_use_tls = clients(given, settings)?;
    metrics(given, settings)?;
    let peers_use_tls = peers(given, &name.as_text(), stored, settings)?;
    Ok(Schemes { clients_use_tls, peers_use_tls })
}

/// Sets the `first` address to listen on, and the `further` ones.
fn listen_on(urls: &Urls, (first, further): (&Row, &Row), settings: &mut Translation) {
    let (address, others) = urls.sockets();
    settings.set(first, address.to_string(), &urls.flag.source);
    if !others.is_empty() {
        settings.set(further, print_list(&others), &urls.flag.source);
    }
}

/// Returns whether clients use TLS.
fn clients(given: &mut Given, settings: &mut Translation) -> Result<bool, Refusal> {
    let mut listen = Urls::parse(given.take_or("listen-client-urls", "http://localhost:2379"))?;
    // Each socket serves both gRPC and HTTP.
    if let Some(for_http) = given.take("listen-client-http-urls").map(Urls::parse).transpose()? {
        listen.check_scheme(&for_http.flag, for_http.is_tls)?;
        listen.addresses.extend(for_http.addresses);
    }
    listen_on(&listen, (&TABLE.listen, &TABLE.also_listen), settings);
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
    listen_on(&urls, (&TABLE.http_listen, &TABLE.http_also_listen), settings);
    Ok(())
}

/// Returns whether peers use TLS.
fn peers(given: &mut Given, name: &str, stored: Option<Stored>, settings: &mut Translation) -> Result<bool, Refusal> {
    let listen = Urls::parse(given.take_or("listen-peer-urls", "http://localhost:2380"))?;
    listen_on(&listen, (&TABLE.peer_listen, &TABLE.peer_also_listen), settings);

    let cluster = given.take("initial-cluster");
    let members = cluster.as_ref().map(|cluster| listed_in(cluster, &listen)).transpose()?;
    // k3s names the URLs of a joining member only in the list.
    let own = members.iter().flatten().find(|member| member.name == name);
    let listed =
        own.zip(cluster.as_ref()).map(|(own, cluster)| Flag { text: own.urls.join(",").into(), ..cluster.clone() });
    let stated = given.take("initial-advertise-peer-urls").or(listed);
    // Without these flags, a member stays at the address that its cluster knows.
    let is_member = stored.is_some_and(|stored| stored.is_formed);
    let is_advertised = stated.is_some() || !is_member;
    let by_default = || Flag::default_of("initial-advertise-peer-urls", listen.url_of(&listen.first));
    let advertised = Urls::parse(stated.unwrap_or_else(by_default))?;
    listen.check_scheme(&advertised.flag, advertised.is_tls)?;
    let address = destination(&advertised.first);
    if is_advertised {
        settings.set(&TABLE.advertise_peer, address.to_string(), &advertised.flag.source);
    }
    let urls: Vec<String> = advertised.addresses.iter().map(|address| advertised.url_of(address)).collect();
    settings.set(&TABLE.etcd_peer_urls, urls.join(","), &advertised.flag.source);

    let cluster = cluster.unwrap_or_else(|| Flag::default_of("initial-cluster", format!("{name}={}", urls.join(","))));
    let members = members.unwrap_or_else(|| vec![Listed { name: name.to_owned(), address, urls }]);
    let state = given.take_or("initial-cluster-state", "new");
    initial_cluster((&cluster, &state), &members, (name, stored), settings)?;
    Ok(listen.is_tls)
}

/// Reads `--initial-cluster`.
fn listed_in(cluster: &Flag, listen: &Urls) -> Result<Vec<Listed>, Refusal> {
    let mut members = Vec::<Listed>::new();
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
    Ok(members)
}

/// As in etcd, a node that has a data directory is who that says, and needs no list of members.
fn initial_cluster(
    (cluster, state): (&Flag, &Flag),
    members: &[Listed],
    (name, stored): (&str, Option<Stored>),
    settings: &mut Translation,
) -> Result<(), Refusal> {
    let listed_id = || members.iter().find(|member| member.name == name).map(Listed::id);
    let missing = || cluster.refusal(format_args!("this node, \"{}\", is not in the list", shorten(name)));
    let own_id = stored.map(|stored| stored.id.as_u64()).or_else(listed_id).ok_or_else(missing)?;
    settings.set(&TABLE.id, own_id.to_string(), if stored.is_some() { "the data directory" } else { &cluster.source });
    settings.is_id_a_guess = stored.is_none();

    let is_new = match state.as_text().as_str() {
        "new" => true,
        "existing" => false,
        _ => return Err(state.refusal("expected new or existing")),
    };
    let others: Vec<&HostPort> =
        members.iter().filter(|member| member.name != name).map(|other| &other.address).collect();
    let can_be_found = settings.values.contains_key(TABLE.advertise_peer.name);
    if is_new && !stored.is_some_and(|stored| stored.is_formed) {
        let id = |member: &Listed| if member.name == name { own_id } else { member.id() };
        let items: Vec<String> = members.iter().map(|member| format!("{}={}", id(member), member.address)).collect();
        settings.set(&TABLE.cluster, items.join(","), &cluster.source);
    } else if !others.is_empty() && can_be_found {
        // Only a founder's ID follows from its URLs, and only until it moves. So the list merely says where to ask.
        settings.set(&TABLE.join, print_list(&others), &cluster.source);
    } else if stored.is_none() {
        return Err(cluster.refusal("the list has no other member, so there is no cluster to join"));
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
    /// The one that it has as a founder, and that `etcdctl member add` offers it first.
    fn id(&self) -> u64 {
        member_id(self.urls.iter().map(String::as_str))
    }
}
