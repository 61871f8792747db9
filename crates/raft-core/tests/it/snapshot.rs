//! Snapshot transfers (§5) that would be too long for a script.

use std::collections::VecDeque;
use std::time::Duration;

use raft_core::{Body, Config, Effect, Input, LogIndex, LogPosition, RoleName, Term};

use crate::cluster::{Cluster, Event, n};

fn propose(cluster: &mut Cluster, count: u64) {
    for command in 0..count {
        cluster.propose(n(1), &[format!("command {command}")]);
        cluster.stabilize();
    }
}

/// n1 leads, and has compacted entries that n3 misses. Chunks have 8 bytes.
fn cluster_with_n3_behind(commands: u64) -> Cluster {
    let mut cluster = Cluster::new(3, false, |config: &mut Config| {
        config.log_tail_bytes = 0;
        config.snapshot_chunk_bytes = 8;
    });
    cluster.wake(n(1));
    cluster.stabilize();
    assert_eq!(cluster.raft(n(1)).role(), RoleName::Leader);
    cluster.cut(n(1), n(3));
    propose(&mut cluster, commands);
    cluster.take_snapshot(n(1));
    cluster.step(n(1), Input::Unreachable { peer: n(3) });
    cluster.events.clear();
    cluster
}

/// The chunks that were sent since the last call.
fn take_sent_chunks(cluster: &mut Cluster) -> Vec<(LogPosition, u64)> {
    let chunk = |event: Event| {
        if let Effect::SendSnapshot { last, offset, .. } = event.effect { Some((last, offset)) } else { None }
    };
    std::mem::take(&mut cluster.events).into_iter().filter_map(chunk).collect()
}

/// If a snapshot never arrives whole, its file may be corrupt. After eight losses in a row the leader sends its latest
/// one, from the first byte.
#[test]
fn after_many_losses_the_latest_snapshot_is_sent() {
    let mut cluster = cluster_with_n3_behind(3);
    cluster.heal();
    let has_data = |body: &Body| matches!(body, Body::InstallSnapshot { data, .. } if !data.is_empty());
    let mut sent = Vec::new();
    for round in 0..400 {
        cluster.wake_for_heartbeat(n(1));
        while !cluster.busy_links().is_empty() {
            cluster.queue(n(3), n(1)).retain(|packet| !has_data(&packet.message.body));
            cluster.deliver_one(n(3), n(1));
            [(1, 2), (1, 3), (2, 1)].into_iter().for_each(|(to, from)| _ = cluster.deliver_one(n(to), n(from)));
        }
        if round == 10 {
            propose(&mut cluster, 2);
            cluster.take_snapshot(n(1));
        }
        sent.extend(take_sent_chunks(&mut cluster));
    }
    let (first, latest) = (LogPosition::new(Term(1), LogIndex(4)), LogPosition::new(Term(1), LogIndex(6)));
    assert!(sent.len() > 9, "{sent:?}");
    assert_eq!(sent[..8], [(first, 0); 8]);
    assert_eq!(sent[8], (latest, 0));
}

/// A follower that is down costs no chunks, and keeps no old snapshot in use.
#[test]
fn a_silent_follower_gets_the_latest_snapshot_when_it_returns() {
    let mut cluster = cluster_with_n3_behind(3);
    let pass_a_second = |cluster: &mut Cluster| {
        for _ in 0..33 {
            cluster.wake_for_heartbeat(n(1));
            cluster.stabilize();
        }
    };
    pass_a_second(&mut cluster);
    propose(&mut cluster, 2);
    cluster.take_snapshot(n(1));
    pass_a_second(&mut cluster);
    let (first, latest) = (LogPosition::new(Term(1), LogIndex(4)), LogPosition::new(Term(1), LogIndex(6)));
    assert_eq!(take_sent_chunks(&mut cluster), [(first, 0)]);
    assert_eq!(Vec::from_iter(cluster.raft(n(1)).snapshots_in_use()), [latest]);

    cluster.heal();
    pass_a_second(&mut cluster);
    assert_eq!(take_sent_chunks(&mut cluster), [(latest, 0), (latest, 8), (latest, 16)]);
    assert_eq!(cluster.raft(n(3)).commit_index(), latest.index);
}

/// n3 is cut off, and has missed three commands.
fn cluster_without_n3() -> Cluster {
    let mut cluster = Cluster::new(3, false, |config: &mut Config| config.log_tail_bytes = 0);
    cluster.wake(n(1));
    cluster.stabilize();

    cluster.cut(n(1), n(3));
    propose(&mut cluster, 3);
    cluster
}

#[test]
fn a_probe_with_entries_is_not_repeated_as_a_snapshot() {
    let mut cluster = cluster_without_n3();
    cluster.heal();

    // The next entry does not match, and the reply brings a probe with all four.
    cluster.propose(n(1), &["last".to_owned()]);
    while cluster.deliver_one(n(3), n(1)) {}
    while cluster.deliver_one(n(1), n(3)) {}

    cluster.wake_for_heartbeat(n(1));
    cluster.take_snapshot(n(1));
    cluster.wake_for_heartbeat(n(1));
    cluster.stabilize();

    assert_eq!(take_sent_chunks(&mut cluster), []);
    assert_eq!(cluster.raft(n(3)).log().last_index(), LogIndex(5));
}

/// The reply to the first probe reveals the restart, and so causes a second probe.
#[test]
fn a_restarted_follower_gets_its_entries_once() {
    let mut cluster = cluster_without_n3();
    cluster.step(n(1), Input::Unreachable { peer: n(3) });
    cluster.restart(n(3));
    cluster.heal();
    cluster.wake_for_heartbeat(n(1));

    let mut sent_entries = 0;
    while !cluster.queue(n(3), n(1)).is_empty() {
        for packet in cluster.queue(n(3), n(1)) {
            if let Body::AppendEntries { entries, .. } = &packet.message.body {
                sent_entries += entries.len();
            }
        }
        while cluster.deliver_one(n(3), n(1)) {}
        while cluster.deliver_one(n(1), n(3)) {}
    }

    assert_eq!((sent_entries, cluster.raft(n(3)).log().last_index()), (3, LogIndex(4)));
}

#[test]
fn an_empty_probe_does_not_delay_compaction() {
    let mut cluster = cluster_without_n3();
    cluster.step(n(1), Input::Unreachable { peer: n(3) });
    cluster.wake_for_heartbeat(n(1));

    cluster.take_snapshot(n(1));

    assert_eq!(cluster.raft(n(1)).log().base().index, LogIndex(4));
}

/// With a round trip of many election timeouts, replies to the leader's questions are always in flight. None of them
/// may look like a loss.
#[test]
fn a_distant_follower_gets_each_chunk_once_and_sixteen_per_round_trip() {
    const ONE_WAY_HEARTBEATS: usize = 12;
    let mut cluster = cluster_with_n3_behind(200);
    cluster.heal();
    cluster.streams_chunks = true;
    let chunks = cluster.nodes[&n(1)].state.len().div_ceil(8);
    let mut paths =
        [(n(3), n(1)), (n(1), n(3))].map(|link| (link, VecDeque::from(vec![VecDeque::new(); ONE_WAY_HEARTBEATS])));
    let mut heartbeats = 0;
    while cluster.raft(n(3)).commit_index() < LogIndex(201) {
        cluster.wake_for_heartbeat(n(1));
        while cluster.deliver_one(n(2), n(1)) || cluster.deliver_one(n(1), n(2)) {}
        for ((to, from), path) in &mut paths {
            let arriving = path.pop_front().unwrap();
            path.push_back(std::mem::replace(cluster.queue(*to, *from), arriving));
            while cluster.deliver_one(*to, *from) {}
        }
        heartbeats += 1;
        assert!(heartbeats <= (chunks / 16 + 2) * (2 * ONE_WAY_HEARTBEATS + 2), "{chunks} chunks take too long");
    }
    assert!(chunks > 100, "{chunks}");
    assert_eq!(take_sent_chunks(&mut cluster).len(), chunks);
}

/// Questions wait behind the chunks, while heartbeats pass them. So their replies come long after the next confirmed heartbeat.
#[test]
fn a_follower_behind_a_narrow_link_gets_each_chunk_once() {
    // In fifths of a heartbeat interval.
    const CHUNK_TIME: usize = 300;
    const QUESTION_TIME: usize = 1;

    let mut cluster = cluster_with_n3_behind(60);
    cluster.heal();
    cluster.streams_chunks = true;
    let chunks = cluster.nodes[&n(1)].state.len().div_ceil(8);

    let mut link = VecDeque::new();
    let mut free_at = 0;
    let mut now = 0;
    while cluster.raft(n(3)).commit_index() < LogIndex(61) {
        assert!(now < 2 * chunks * CHUNK_TIME, "{chunks} chunks take too long");
        cluster.wake_for_heartbeat(n(1));
        now += 5;

        for packet in std::mem::take(cluster.queue(n(3), n(1))) {
            if let Body::InstallSnapshot { data, .. } = &packet.message.body {
                free_at = free_at.max(now) + if data.is_empty() { QUESTION_TIME } else { CHUNK_TIME };
                link.push_back((free_at, packet));
            } else {
                cluster.queue(n(3), n(1)).push_back(packet);
            }
        }
        while let Some((_, packet)) = link.pop_front_if(|(arrives_at, _)| *arrives_at <= now) {
            cluster.queue(n(3), n(1)).push_back(packet);
        }

        for follower in [n(2), n(3)] {
            while cluster.deliver_one(follower, n(1)) {}
            while cluster.deliver_one(n(1), follower) {}
        }
    }

    assert!(chunks > 32, "{chunks}");
    assert_eq!(take_sent_chunks(&mut cluster).len(), chunks);
}

/// All followers together are sent snapshots at the maximum rate, and not much slower.
#[test]
fn chunks_keep_to_their_rate() {
    const BYTES_PER_SECOND: u64 = 2_000;
    let mut cluster = Cluster::new(5, false, |config: &mut Config| {
        config.log_tail_bytes = 0;
        config.snapshot_chunk_bytes = 10;
        config.snapshot_bytes_per_second = BYTES_PER_SECOND;
    });
    cluster.wake(n(1));
    cluster.stabilize();
    let apart = [n(4), n(5)];
    apart.into_iter().for_each(|id| cluster.cut(n(1), id));
    propose(&mut cluster, 400);
    cluster.take_snapshot(n(1));
    cluster.heal();
    apart.into_iter().for_each(|peer| cluster.step(n(1), Input::Unreachable { peer }));
    let size = cluster.nodes[&n(1)].state.len() as u64;
    let mut time = Duration::ZERO;
    while apart.iter().any(|&id| cluster.raft(id).commit_index() < LogIndex(401)) {
        let slice = Duration::from_millis(1);
        cluster.ids().into_iter().for_each(|id| cluster.pass_time(id, slice));
        cluster.stabilize();
        time += slice;
        assert!(time < Duration::from_secs(60), "the snapshot never arrives");
    }
    let expected = Duration::from_secs_f64(2.0 * size as f64 / BYTES_PER_SECOND as f64);
    assert!(time + Duration::from_millis(200) >= expected, "{size} bytes twice in {time:?}");
    assert!(time <= expected.mul_f64(1.2) + Duration::from_millis(200), "{size} bytes twice in {time:?}");
}
