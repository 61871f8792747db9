//! Clients of every protocol write more than the links between the nodes can carry.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use raftd_hosts::Link;
use raftd_tests::Sites;
use raftd_tests::http::{get, post, request, scrape};
use raftd_tests::patience::{eventually, until};
use raftd_tests::redis::Redis;
use raftd_tests::shorthand::done;
use raftd_tests::sites::{WORLD_TIMERS, ctl, endpoint};

/// It carries five values a second.
const NARROW: Link = Link { bits_per_second: Some(2_000_000), ..Link::with_round_trip(Duration::from_millis(10)) };
const VALUE_BYTES: usize = 48_000;
/// Their first writes alone take the link longer than their timeout.
const WRITERS: usize = 80;

/// Ends the load, also if the test fails.
struct Load<'a>(&'a AtomicBool);

impl Drop for Load<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Returns whether the write was refused because of overload.
fn put_over_http(key: &str) -> bool {
    let response = request(&endpoint(1), "PUT", &format!("/kv/{key}"), &[], &[b'v'; VALUE_BYTES]).unwrap();
    if response.status == 200 || response.json()["error"] != "overloaded" {
        return false;
    }

    assert_eq!((response.status, response.header("retry-after")), (503, "1"));
    response.json()["maybe_applied"] == false
}

#[test]
fn the_excess_is_refused_and_the_others_are_served() {
    Sites::run(3, |sites| {
        sites.start_voters(&[1, 2, 3], &WORLD_TIMERS);
        let ctl = ctl(&[1]).with("--timeout", "20s");
        let mut redis = Redis::ready(&endpoint(1));
        let lease = done(&ctl, "lease grant 10m")["id"].as_str().unwrap().to_owned();
        let file = sites.folder().join("large.jsonl");
        std::fs::write(&file, format!(r#"{{"key":"imported","value":"{}"}}"#, "v".repeat(5 * VALUE_BYTES))).unwrap();
        let term = done(&ctl, "status")["term"].take();
        sites.hosts().set_links(&[1], &[2, 3], NARROW);

        let is_over = AtomicBool::new(false);
        let last_refused = Mutex::new(BTreeMap::new());
        let write_until_over = |writer: usize| {
            let keys = (0..).map(|number| format!("{writer}-{number}"));
            let keys = keys.take_while(|_| !is_over.load(Ordering::Relaxed));

            for key in keys.filter(|key| put_over_http(key)) {
                last_refused.lock().unwrap().insert(writer, key);
            }
        };

        thread::scope(|scope| {
            let _load = Load(&is_over);
            for writer in 0..WRITERS {
                scope.spawn(move || write_until_over(writer));
            }
            sites.node(1).wait_for_log("overloaded: refusing");

            scope.spawn(|| done(&ctl.clone().with("--timeout", "8s"), &format!("import file {}", file.display())));

            // With the usual timeout it could be served each time, since large writes have a share of their own.
            let large = format!(r#"{{"key":"aw==","value":"{}"}}"#, "dnZ2".repeat(VALUE_BYTES));
            let put_hastily = || post(&endpoint(1), "/v3/kv/put", &["Grpc-Timeout: 500m"], &large).unwrap();
            let (_, body) = until(put_hastily, |(status, _)| *status == 429);
            assert!(body.contains("etcdserver: too many requests"), "{body}");

            done(&ctl, "set small 1");
            done(&ctl, &format!("lease keep-alive {lease}"));
            assert_eq!(redis.ask(&format!("SET large {}", "v".repeat(3 * VALUE_BYTES))), "OK");
            assert_eq!(get(&endpoint(1), "/readyz").unwrap().0, 200);

            // A round refuses fewer than half of the writers, but not the same ones each time.
            eventually(|| last_refused.lock().unwrap().len() > WRITERS / 2);
        });

        sites.node(1).wait_for_log("no longer overloaded");
        let refused = last_refused.into_inner().unwrap();
        assert!(scrape(&endpoint(1))["raftd_server_proposals_shed_total"] >= refused.len() as f64);
        assert_eq!(done(&ctl, "status")["term"], term);
        for key in refused.into_values() {
            assert_eq!(get(&endpoint(1), &format!("/kv/{key}")).unwrap().0, 404);
        }
    });
}

#[test]
fn a_follower_that_cannot_keep_up_is_not_ready() {
    Sites::run(3, |sites| {
        sites.start_voters(&[1, 2, 3], &WORLD_TIMERS);
        sites.hosts().set_links(&[1, 2], &[3], NARROW);

        for number in 0..200 {
            assert!(!put_over_http(&number.to_string()));
        }
        until(|| get(&endpoint(3), "/readyz").unwrap(), |(_, body)| body.contains("s behind the leader's"));
        assert_eq!(get(&endpoint(2), "/readyz").unwrap().0, 200);

        sites.hosts().set_links(&[1, 2], &[3], Link::with_round_trip(Duration::from_millis(10)));
        until(|| get(&endpoint(3), "/readyz").unwrap(), |(status, _)| *status == 200);
    });
}
