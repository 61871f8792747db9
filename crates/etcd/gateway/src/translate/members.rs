//! Members as etcd's clients see them: with names and URLs, and also before they have started.

use etcd_api::{Code, Member, Status};
use kv_client::MemberAddresses;
use kv_store::protocol::{ClusterNotes, MemberRecord, Order, Profile, Rejection};
use xxhash_rust::xxh3::xxh3_64;

use super::errors;

/// The ID that a new member with these URLs for peers is offered first. The founders of a cluster each compute it, and so does a
/// node that its cluster does not dial, so releases must agree on it. It is short enough to be typed.
pub fn member_id<'a>(peer_urls: impl IntoIterator<Item = &'a str>) -> u64 {
    let least = peer_urls.into_iter().filter_map(address_of).min().unwrap_or_default();
    (xxh3_64(least.as_bytes()) >> 32).max(1)
}

/// The ID of a member that is added to `members`. One of them may have had these URLs before it moved.
pub(crate) fn unused_id(peer_urls: &[String], members: &[Member]) -> u64 {
    let offered = member_id(peer_urls.iter().map(String::as_str));
    let is_unused = |id: &u64| members.iter().all(|member| member.id != *id);
    (offered..).find(is_unused).expect("there are few members")
}

/// The `HOST:PORT` of a URL, in lower case.
pub(crate) fn address_of(url: &str) -> Option<String> {
    let rest = ["http://", "https://"].iter().find_map(|scheme| url.trim().strip_prefix(scheme))?;
    let address = rest.strip_suffix('/').unwrap_or(rest);
    let is_plain = address.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.:[]%".contains(&byte));
    (is_plain && address.len() <= MAX_ADDRESS_BYTES && kv_client::internal::host_of(address).is_some())
        .then(|| address.to_ascii_lowercase())
}

/// The longest DNS name, a colon and a port.
const MAX_ADDRESS_BYTES: usize = 253 + 6;
const MAX_URLS: usize = 8;

/// Checks the URLs of member `id`, and returns the address that its peers dial.
pub(crate) fn check_urls(id: Option<u64>, urls: &[String], members: &[Member]) -> Result<String, Status> {
    let addresses: Option<Vec<String>> = urls.iter().map(|url| address_of(url)).collect();
    let addresses = addresses.filter(|all| all.len() <= MAX_URLS).ok_or(errors::BAD_MEMBER_URLS)?;
    let others = members.iter().filter(|member| Some(member.id) != id).flat_map(|member| &member.peer_urls);
    if others.filter_map(|url| address_of(url)).any(|taken| addresses.contains(&taken)) {
        return Err(errors::PEER_URL_EXISTS);
    }
    addresses.into_iter().next().ok_or(errors::BAD_MEMBER_URLS)
}

/// The members of the configuration and the nodes that are expected to join, by ID. `scheme` is for those without a profile.
pub(crate) fn list(configured: &[MemberAddresses], notes: &ClusterNotes, scheme: &str) -> Vec<Member> {
    let url = |address: &String| format!("{scheme}://{address}");
    let or = |listed: Vec<String>, address: Option<&String>| {
        if listed.is_empty() { address.map(url).into_iter().collect() } else { listed }
    };
    let records = &notes.roster.members;
    let expected = records.iter().filter(|(_, record)| matches!(record.order, Some(Order::Join { .. })));
    let mut ids: Vec<u64> = configured.iter().map(|member| member.id).chain(expected.map(|(id, _)| *id)).collect();
    ids.sort_unstable();
    ids.dedup();
    let member = |id| {
        let MemberRecord { profile, order, .. } = records.get(&id).cloned().unwrap_or_default();
        let Profile { name, peer_urls, client_urls } = profile;
        let running = configured.iter().find(|member| member.id == id);
        let peer_urls = match running.filter(|_| order.is_none()) {
            Some(member) => follow_move(peer_urls, &member.peers),
            None => peer_urls,
        };
        Member {
            id,
            // To etcd's clients, a member without a name has not started.
            name: if name.is_empty() && running.is_some() { format!("node-{id}") } else { name },
            peer_urls: or(peer_urls, running.map(|member| &member.peers)),
            client_urls: or(client_urls, running.and_then(|member| member.clients.as_ref())),
            is_learner: match order {
                Some(Order::Join { becomes_voter, .. }) => !becomes_voter,
                Some(Order::Promote | Order::Move { .. } | Order::Leave) | None => notes.learners.contains(&id),
            },
        }
    };
    ids.into_iter().map(member).collect()
}

/// The URLs of a member that its peers dial at `address`. If it has moved without `member update`, the listed ones are outdated.
fn follow_move(listed: Vec<String>, address: &str) -> Vec<String> {
    let port = |address: &str| address.rsplit(':').next().map(str::to_owned);
    let leads_there = |listed: String| {
        let is_wildcard = listed.starts_with("0.0.0.0:") || listed.starts_with("[::]:");
        listed.eq_ignore_ascii_case(address) || (is_wildcard && port(&listed) == port(address))
    };
    if listed.iter().filter_map(|url| address_of(url)).any(leads_there) {
        return listed;
    }
    let scheme = listed.first().and_then(|url| url.split_once("://")).map(|(scheme, _)| scheme);
    scheme.map(|scheme| format!("{scheme}://{address}")).into_iter().collect()
}

pub(crate) fn rejected(rejection: Rejection) -> Status {
    match rejection {
        Rejection::UnknownMember => errors::MEMBER_NOT_FOUND,
        Rejection::NotCaughtUp => errors::LEARNER_NOT_READY,
        Rejection::NoMajority => errors::NOT_ENOUGH_STARTED,
        Rejection::TooManyVoters => too_many_voters(),
    }
}

pub(crate) fn too_many_voters() -> Status {
    Status::new(Code::FailedPrecondition, "the cluster has as many voters as raftd allows; remove one first")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_depends_only_on_the_addresses() {
        let id = member_id(["https://a:2380", "https://b:2380"]);
        assert_eq!(id, member_id(["http://B:2380/", "http://A:2380"]));
        assert_ne!(id, member_id(["https://a:2381"]));
        assert_eq!(id, 2_264_304_407, "members of different releases must agree on it");
    }

    #[test]
    fn a_new_member_does_not_get_the_id_of_one_that_had_its_url() {
        let urls = ["http://a:1".to_owned()];
        let offered = unused_id(&urls, &[]);
        assert_eq!(offered, member_id(["http://a:1"]));
        assert_eq!(unused_id(&urls, &[Member { id: offered, ..Member::default() }]), offered + 1);
    }

    #[test]
    fn the_urls_of_a_member_follow_its_address() {
        let listed = || vec!["https://a:1".to_owned(), "https://0.0.0.0:2".to_owned()];
        assert_eq!(follow_move(listed(), "A:1"), listed());
        assert_eq!(follow_move(listed(), "127.0.0.1:2"), listed());
        assert_eq!(follow_move(listed(), "b:1"), ["https://b:1"]);
    }

    #[test]
    fn urls_are_checked_as_in_etcd() {
        let members = [Member { id: 1, peer_urls: vec!["https://a:1".to_owned()], ..Member::default() }];
        let check = |id, url: &str| check_urls(id, &[url.to_owned()], &members);
        for url in ["", "://a:2", "mailto://a:2", "http://a", "http://a:2/path", "a:2", "http://a:0", "http://a,b:2"] {
            assert_eq!(check(None, url), Err(errors::BAD_MEMBER_URLS), "{url}");
        }
        assert_eq!(check_urls(None, &[], &members), Err(errors::BAD_MEMBER_URLS));
        assert_eq!(check(None, "http://A:1"), Err(errors::PEER_URL_EXISTS));
        assert_eq!(check(Some(1), "http://A:1"), Ok("a:1".to_owned()));
        assert_eq!(check(None, "https://[::1]:1/"), Ok("[::1]:1".to_owned()));
    }
}
