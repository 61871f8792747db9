//! No timeout assumes that a peer or a client is near.

use std::time::Duration;

use raftd_hosts::Link;
use raftd_tests::http::{get, scrape};
use raftd_tests::patience::until;
use raftd_tests::programs::output_of;
use raftd_tests::shorthand::done;
use raftd_tests::sites::{CLIENTS, CONTINENT_TIMERS, WORLD_TIMERS, ctl, endpoint, endpoints, member};
use raftd_tests::{Ctl, Sites, raftd};
use serde_json::json;

const VOTERS: [u8; 3] = [1, 2, 3];

#[test]
fn a_learner_follows_from_further_away_than_the_election_timeout() {
    Sites::run(2, |sites| {
        sites.start_voters(&[1], &[]);
        sites.hosts().set_links(&[1], &[2], Link::with_round_trip(Duration::from_millis(600)));
        sites.start_joining(2, &[]);
        let leader = ctl(&[1]).with("--timeout", "30s");
        done(&leader, &format!("member add {}", member(2)));

        // The scrape sets the pace.
        let read_locally = || (scrape(&endpoint(2)).len(), get(&endpoint(2), "/kv/key?read=local").unwrap().1);
        for value in ["first", "second", "third"] {
            done(&leader, &format!("set key {value}"));
            until(read_locally, |(_, found)| found == value);
        }
        done(&leader, "set key last");
        assert_eq!(get(&endpoint(2), "/kv/key").unwrap(), (200, "last".to_owned()), "it serves linearizable reads");
    });
}

#[test]
fn a_client_reads_at_its_own_site() {
    Sites::run(3, |sites| {
        sites.start_voters(&VOTERS, &CONTINENT_TIMERS);
        sites.hosts().set_links(&[CLIENTS, 2], &[1, 3], Link::with_round_trip(Duration::from_millis(50)));
        let mut client = ctl(&[2]).script();
        // A write goes to the leader, so the client knows both distances.
        for value in ["first", "second"] {
            assert_eq!(client.ask(&format!("set key {value}"))["ok"], true);
        }
        let value = "x".repeat(100_000);
        done(&ctl(&[1]), &format!("set key {value}"));

        let before = sites.hosts().carried_bytes(1, CLIENTS);
        assert_eq!(client.ask("get key")["value"], value);
        let from_leader = sites.hosts().carried_bytes(1, CLIENTS) - before;
        assert!(from_leader < 50_000, "{from_leader} bytes came from the distant leader");
    });
}

/// Starts the voters from the folders of `raftd init`, and returns the administrator's client.
fn start_secured(sites: &mut Sites) -> Ctl {
    let root = sites.folder().join("init");
    output_of(raftd().arg("init").arg(&root).args(["--nodes", &endpoints(&VOTERS)]));
    let file = |name: &str| root.join(name).display().to_string();
    for id in VOTERS {
        sites.start_node(id, &[&["--config", &file(&format!("{id}/raftd.toml"))], &WORLD_TIMERS[..]].concat());
    }
    let with_ca = ctl(&VOTERS).with("--cacert", &file("admin/ca.pem"));
    with_ca.with("--cert", &file("admin/client.pem")).with("--key", &file("admin/client-key.pem"))
}

/// Runs commands of each kind. They run at the same time, because each mostly waits.
fn use_every_kind_of_command(admin: &Ctl, backup: &str) {
    let checks: [&(dyn Fn() + Sync); 7] = [
        &|| {
            for id in VOTERS {
                let of_one_node = admin.clone().with("--endpoints", &endpoint(id));
                assert_eq!(done(&of_one_node, "incr counter")["value"], id);
                assert_eq!(done(&of_one_node, "get counter")["value"], id.to_string());
            }
        },
        &|| {
            let mut watch = admin.script();
            assert_eq!(watch.ask("watch watched --count 1")["ok"], true);
            done(admin, "set watched news --ttl 1h");
            assert_eq!(watch.next()["value"], "news");
        },
        &|| assert_eq!(admin.run(&["lock", "job", "--", "sh", "-c", "exit 7"]).code, 7),
        &|| assert_eq!(done(admin, "member list")["voters"], json!(VOTERS)),
        &|| {
            let status = done(admin, "status");
            let nodes = status["nodes"].as_array().unwrap();
            assert_eq!(nodes.iter().filter(|node| node["applied_index"].is_u64()).count(), VOTERS.len(), "{status}");
        },
        &|| assert_eq!(done(admin, "health")["ok"], true),
        &|| assert_eq!(admin.run(&["backup", backup]).done()["ok"], true),
    ];
    std::thread::scope(|scope| checks.into_iter().for_each(|check| _ = scope.spawn(check)));
    assert_eq!(done(admin, "hash")["equal"], true);
}

#[test]
fn everything_works_between_continents_with_tls() {
    Sites::run(3, |sites| {
        let all = [CLIENTS, 1, 2, 3];
        sites.hosts().set_links(&all, &all, Link::with_round_trip(Duration::from_millis(300)));
        let admin = start_secured(sites);
        let patient = admin.clone().with("--timeout", "60s");
        done(&patient, "set started 1");
        use_every_kind_of_command(&admin, &sites.folder().join("backup").display().to_string());

        let follower = done(&admin, "status")["leader"].as_u64().unwrap() % 3 + 1;
        done(&patient, &format!("leader transfer {follower}"));
        let leader = u8::try_from(follower).unwrap();
        sites.hosts().set_links(&[leader], &all, Link::CUT);
        assert_eq!(done(&patient, "incr counter")["value"], VOTERS.len() + 1, "the others elect a leader");
    });
}
