//! Redis connections outlive a leader that vanishes, over distant and overloaded links with TLS. Their commands do not outlive their clients.

use std::time::Duration;

use raftd_hosts::{Link, address};
use raftd_local::certificates::Authority;
use raftd_tests::sites::{CONTINENT_TIMERS, WORLD_TIMERS, ctl, endpoint};
use raftd_tests::{Redis, Sites};

use crate::redis_sessions::{Counter, wait_for_replies};

const VOTERS: [u8; 3] = [1, 2, 3];
const NARROW: Link = Link { bits_per_second: Some(2_000_000), ..Link::with_round_trip(Duration::from_millis(100)) };
/// The values that one follower has in flight keep its link busy for five round trips.
const WRITERS_PER_FOLLOWER: usize = 4;
const VALUE_BYTES: usize = 32_000;

fn start_with_peer_tls(sites: &mut Sites) {
    let authority = Authority::new(sites.folder(), "peer-ca").unwrap();
    authority.issue_for("peer", VOTERS.into_iter().map(|id| (*address(id, 0).ip()).into())).unwrap();

    let [cert, key, ca] =
        ["peer", "peer-key", "peer-ca"].map(|name| format!("{}/{name}.pem", sites.folder().display()));
    let tls = ["--peer-cert-file", &cert, "--peer-key-file", &key, "--peer-trusted-ca-file", &ca];
    sites.start_voters(&VOTERS, &[&tls[..], &WORLD_TIMERS].concat());
}

#[test]
fn each_command_runs_once_although_the_links_are_full() {
    Sites::run(3, |sites| {
        start_with_peer_tls(sites);
        sites.hosts().set_links(&VOTERS, &VOTERS, NARROW);

        let value = "v".repeat(VALUE_BYTES);
        let mut counters = Vec::new();
        for id in [2, 3] {
            let large = (0..WRITERS_PER_FOLLOWER).map(|writer| format!("RPUSH {id}:{writer} {value}"));
            let requests = large.chain([format!("INCR {id}")]);
            counters.extend(requests.map(|request| Counter::start(id.into(), &endpoint(id), request)));
        }
        wait_for_replies(counters.iter());

        sites.hosts().set_links(&[1], &[2, 3], Link::CUT);
        wait_for_replies(counters.iter());

        let survivors = ctl(&[2, 3]).with("--timeout", "60s");
        survivors.transfer_leadership(None);
        wait_for_replies(counters.iter());

        for id in VOTERS {
            sites.node(id).kill();
        }
        counters.into_iter().for_each(Counter::finish);
    });
}

/// The node sees no end of the connection, as if the network had lost that.
#[test]
fn a_leader_that_was_cut_off_resends_no_write() {
    write_while_cut_off(1, "2.2");
}

/// It needs an election timeout to notice.
#[test]
fn a_follower_that_was_cut_off_resends_no_write() {
    write_while_cut_off(3, "4.5");
}

fn write_while_cut_off(cut_off: u8, seconds: &str) {
    Sites::run(3, |sites| {
        sites.start_voters(&VOTERS, &CONTINENT_TIMERS);
        let others = Vec::from_iter(VOTERS.into_iter().filter(|id| *id != cut_off));
        let mut first = Redis::ready(&endpoint(cut_off));
        let mut second = Redis::ready(&endpoint(2));

        sites.hosts().set_links(&[cut_off], &others, Link::CUT);
        first.send(&["SET", "job", "running"]).unwrap();
        assert_eq!(second.ask("SET job done"), "OK");
        assert_eq!(second.ask(&format!("BLPOP nothing {seconds}")), "nil");
        sites.hosts().set_links(&[cut_off], &others, Link::PERFECT);

        assert!(first.receive().is_err());
        assert_eq!(Redis::ready(&endpoint(cut_off)).ask("GET job"), "done");
    });
}
