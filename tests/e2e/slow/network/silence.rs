//! Links that fail without an error: the other side has to notice that nothing arrives any more.

use raftd_hosts::Link;
use raftd_local::Process;
use raftd_tests::http::{get, scrape};
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::shorthand::done;
use raftd_tests::sites::{CLIENTS, CONTINENT_TIMERS, ctl, endpoint};
use raftd_tests::{Redis, Sites};
use serde_json::Value;

#[test]
fn a_leader_whose_large_packets_are_dropped_is_replaced() {
    Sites::run(3, |sites| {
        sites.start_voters(&[1, 2, 3], &CONTINENT_TIMERS);
        sites.hosts().set_links(&[1], &[2, 3], Link { largest_packet_bytes: Some(1_400), ..Link::PERFECT });

        // Heartbeats are small, but this entry is not. Only another leader can commit it.
        let large = "x".repeat(2_000);
        let _stuck =
            Process::start(&mut ctl(&[1]).with("--timeout", "60s").command(&["set", "stuck", &large])).unwrap();
        let is_leader = |id| scrape(&endpoint(id)).remove("raftd_server_is_leader") == Some(1.0);
        until(|| [2, 3].map(is_leader), |leads| leads.contains(&true));

        let others = ctl(&[2, 3]).with("--timeout", "60s");
        done(&others, &format!("set key {large}"));
        assert_eq!(done(&others, "get key")["value"], large);
    });
}

/// One follower is no majority of two voters, so this leader stays, and serves reads.
#[test]
fn health_checks_fail_while_writes_cannot_commit() {
    Sites::run(2, |sites| {
        sites.start_voters(&[1, 2], &CONTINENT_TIMERS);
        let leader = ctl(&[1]);
        done(&leader, "health");
        sites.hosts().set_links(&[1], &[2], Link { largest_packet_bytes: Some(1_400), ..Link::PERFECT });
        let large = "x".repeat(2_000);
        let _stuck = Process::start(&mut leader.command(&["set", "stuck", &large])).unwrap();

        let status = until(|| done(&leader, "status"), |status| status["stalled_ms"]["1"].is_u64());
        assert_eq!(status["leader"], 1);
        assert_eq!(leader.run(&["health"]).code, 4);
        assert_eq!(get(&endpoint(1), "/readyz").unwrap().0, 503);

        sites.hosts().set_links(&[1], &[2], Link::PERFECT);
        until(|| leader.run(&["health"]).code, |code| *code == 0);
    });
}

#[test]
fn a_follower_replaces_a_forgotten_relay_connection() {
    Sites::run(3, |sites| {
        sites.start_voters(&[1, 2, 3], &CONTINENT_TIMERS);
        done(&ctl(&[2]), "get started");
        let of_raft = sites.hosts().connections(2, 1);
        let mut old_client = Redis::ready(&endpoint(2));
        // A job queue's lock, which its worker has to reach again before it expires.
        assert_eq!(old_client.ask("SET lock held EX 40"), "OK");
        let mut of_relay = sites.hosts().connections(2, 1);
        of_relay.retain(|connection| !of_raft.contains(connection));
        assert_ne!(of_relay, [], "the follower relays over a connection of its own");

        of_relay.into_iter().for_each(|connection| sites.hosts().forget(connection));
        // It gets a reply, or is disconnected.
        let _ = old_client.try_ask("GET lock");
        assert_eq!(Redis::ready(&endpoint(2)).ask("GET lock"), "held");
    });
}

#[test]
fn a_watch_leaves_a_node_that_has_vanished() {
    Sites::run(3, |sites| {
        sites.start_voters(&[1, 2, 3], &CONTINENT_TIMERS);
        // The watch can start only at node 3.
        sites.hosts().set_links(&[CLIENTS], &[1, 2], Link::CUT);
        let mut command = ctl(&[3, 2, 1]).with("--timeout", "30s").command(&["watch", "key", "--count", "1"]);
        let mut watch = Process::start(&mut command).unwrap();
        let mut next_line = || -> Value {
            let line = watch.first_line(PATIENCE).unwrap().expect("the watch prints a line");
            serde_json::from_str(&line).unwrap()
        };
        assert_eq!(next_line()["op"], "watch");

        sites.hosts().set_links(&[3], &[CLIENTS, 1, 2], Link::CUT);
        sites.hosts().set_links(&[CLIENTS], &[1, 2], Link::PERFECT);
        let writer = ctl(&[1, 2]).with("--timeout", "30s");
        done(&writer, "set key news --ttl 24s");
        assert_eq!(next_line()["value"], "news");
        assert_eq!(writer.run(&["get", "key"]).json()["found"], true, "the event is of use only until its key expires");
    });
}

#[test]
fn the_job_of_a_vanished_worker_goes_to_another() {
    Sites::run(1, |sites| {
        sites.start_voters(&[1], &[]);
        let mut vanishing = Redis::ready(&endpoint(1));
        vanishing.send(&["BLPOP", "jobs", "0"]).unwrap();
        let mut other = sites.hosts().on(1, || Redis::ready(&endpoint(1)));
        other.wait_for_info("blocked_clients:1");

        sites.hosts().set_links(&[CLIENTS], &[1], Link::CUT);
        assert_eq!(other.ask("RPUSH jobs one"), "1");
        assert_eq!(other.ask("BLPOP jobs 55"), "jobs one");
        assert_eq!(other.ask("LLEN jobs"), "0", "it has returned only once");
    });
}
