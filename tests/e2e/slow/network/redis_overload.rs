//! A crowd of Redis clients writes more than the links between the nodes can carry.

use std::time::Duration;

use raftd_hosts::Link;
use raftd_tests::Sites;
use raftd_tests::noise::noise;
use raftd_tests::patience::until;
use raftd_tests::redis::Redis;
use raftd_tests::shorthand::done;
use raftd_tests::sites::{WORLD_TIMERS, ctl, endpoint};

/// It carries five values a second.
const NARROW: Link = Link { bits_per_second: Some(2_000_000), ..Link::with_round_trip(Duration::from_millis(10)) };
const VALUE_BYTES: usize = 48_000;
/// Their writes would take the link over half a minute.
const WRITERS: usize = 160;
/// What a relay has given to its kernel can be neither overtaken nor dropped. The default limit would hold over half of the writes.
const SEND_BUFFER_BYTES: usize = 3 * VALUE_BYTES;
/// After a timeout, a new write overtakes all others. So it takes several to show that the crowd's writes do not run between them.
const LATER_WRITES: usize = 10;

#[test]
fn a_small_write_passes_a_crowd_and_nothing_runs_for_those_that_leave() {
    Sites::run(2, |sites| {
        for host in [1, 2] {
            sites.hosts().limit_send_buffers(host, SEND_BUFFER_BYTES).unwrap();
        }

        sites.start_voters(&[1, 2], &WORLD_TIMERS);
        let leader = done(&ctl(&[1, 2]), "status")["leader"].as_u64().unwrap();
        let nodes = if leader == 1 { [1, 2] } else { [2, 1] };
        let mut modest = nodes.map(|node| Redis::ready(&endpoint(node)));
        let crowds = nodes.map(|node| Vec::from_iter((0..WRITERS).map(|_| Redis::ready(&endpoint(node)))));
        sites.hosts().set_links(&[1], &[2], NARROW);

        let value = noise(VALUE_BYTES);
        let write = |redis: &mut Redis| redis.send(&[&b"RPUSH"[..], b"large", &value]).unwrap();
        let written = |redis: &mut Redis| redis.ask("LLEN large").parse::<usize>().unwrap();

        // The crowd at the leader waits for the log, and the one at the follower for the relay.
        for (mut crowd, modest) in crowds.into_iter().zip(&mut modest) {
            let before = written(modest);
            crowd.iter_mut().for_each(write);
            until(|| written(modest) - before, |count| *count >= 10);
            assert_eq!(modest.ask("SET small 1"), "OK");

            drop(crowd);
            for _ in 0..LATER_WRITES {
                write(modest);
                modest.receive().unwrap();
            }

            let count = written(modest) - before - LATER_WRITES;
            assert!(count < WRITERS / 2, "{count} writes have run");
        }
    });
}
