//! `WholeSnapshots` between a leader and a follower that has missed its log.

use bytes::Bytes;
use raft_core::*;

const DATA: [u8; 5_000] = [7; 5_000];

struct Server {
    raft: Raft,
    snapshots: WholeSnapshots,
}

/// Runs three servers, of which the third hears nothing until the leader has a snapshot. Returns what that one receives, and how
/// many transfers have begun. `damage` sees each chunk on its way.
fn catch_up(mut damage: impl FnMut(&mut Bytes)) -> (Bytes, usize) {
    let ids = [1, 2, 3].map(|id| NodeId::new(id).unwrap());
    let disk = DiskId(1);
    let initial = Configuration::of_voters(ids.map(|id| (id, Member { disk, address: String::new() })));
    let mut servers = ids.map(|id| {
        let config = Config::new(id, disk, Incarnation(1), id.as_u64());
        let config = Config { snapshot_chunk_bytes: 1_024, log_tail_bytes: 0, ..config };
        let raft = Raft::new(config, Restored { initial: initial.clone(), ..Restored::default() }, Instant(0));
        Server { raft: raft.unwrap(), snapshots: WholeSnapshots::default() }
    });

    let (mut is_compacted, mut transfers) = (false, 0);
    for now in (0..60_000).step_by(10).map(|ms| Instant(ms * 1_000_000)) {
        let mut inputs = std::collections::VecDeque::from(ids.map(|id| (id, Input::Tick)));

        while let Some((id, input)) = inputs.pop_front() {
            let Server { raft, snapshots } = &mut servers[id.as_u64() as usize - 1];
            let mut effects = Vec::new();
            if let Some((snapshot, data)) = snapshots.step(raft, now, input, &mut effects) {
                assert_eq!((id, snapshot.configuration), (ids[2], initial));
                return (data, transfers);
            }

            for effect in effects {
                match effect {
                    Effect::Write(write) => inputs.push_back((id, Input::Persisted(write.number))),
                    Effect::Committed { index } => {
                        let snapshot = raft.describe_snapshot(index).unwrap();
                        snapshots.offer(&snapshot, &DATA);
                        inputs.push_back((id, Input::SnapshotTaken(snapshot)));
                    }
                    Effect::Compacted { .. } => is_compacted = true,
                    Effect::Send { to, mut message } if is_compacted || (to != ids[2] && id != ids[2]) => {
                        if let Body::InstallSnapshot { offset, data, .. } = &mut message.body {
                            transfers += usize::from(*offset == 0);
                            damage(data);
                        }
                        inputs.push_back((to, Input::Message { from: id, disk, incarnation: Incarnation(1), message }));
                    }
                    Effect::SendSnapshot { .. } | Effect::StoreChunk { .. } => panic!("the driver has got {effect}"),
                    _ => {}
                }
            }
        }
    }
    panic!("no snapshot has arrived");
}

#[test]
fn a_snapshot_of_several_chunks_arrives_whole() {
    let mut chunks = 0;
    assert_eq!(catch_up(|_| chunks += 1), (Bytes::from_static(&DATA), 1));
    assert_eq!(chunks, 5);
}

#[test]
#[should_panic(expected = "call `offer` for the snapshot at 5@1")]
fn a_restart_without_an_offer_is_noticed_at_once() {
    let (id, disk) = (NodeId::new(1).unwrap(), DiskId(1));
    let configuration = Configuration::of_voters([(id, Member { disk, address: String::new() })]);
    let hard_state = HardState { term: Term(1), ..HardState::default() };
    let mut restored = Restored { initial: configuration.clone(), hard_state, ..Restored::default() };

    let last = LogPosition { term: Term(1), index: LogIndex(5) };
    restored.add_snapshot(Snapshot { last, stamp: ClusterTime(0), configuration, configuration_index: LogIndex(0) });
    let mut raft = Raft::new(Config::new(id, disk, Incarnation(1), 1), restored, Instant(0)).unwrap();

    _ = WholeSnapshots::default().step(&mut raft, Instant(0), Input::Tick, &mut Vec::new());
}

#[test]
fn a_corrupt_snapshot_is_sent_again() {
    let mut chunks = 0;
    let (data, transfers) = catch_up(|chunk| {
        chunks += 1;
        if chunks == 3 {
            *chunk = vec![8; chunk.len()].into();
        }
    });
    assert_eq!((data, transfers), (Bytes::from_static(&DATA), 2));
}
