//! What the corpora begin with: real encodings, appended again whenever a format changes.

use bytes::{Bytes, BytesMut};
use kv_store::api::{Consistency, MemberChange, Request, RequestBody, WatchTarget};
use kv_store::{
    ClientId, ClusterCommand, Command, Comparison, Envelope, KvStore, LeaseChoice, LeaseId, Limits, Operation,
    Principal, Query, Relation, Revision, SessionHeader, Stamp, Test, Transaction,
};
use raft_core::{ClusterTime, Configuration, DiskId, LogIndex, LogPosition, Snapshot, Term};
use raft_net::{Frame, FrameKind};
use raft_node::ConnectionId;
use raft_storage::{Identity, MemDisk, Snapshots, Storage};

use crate::log::{FIRST_SEGMENT, command, directory, options, write};
use crate::server::{LoneServer, identity as peer, node};
use crate::{snapshot, users};

/// An input, the target it is for, and what it is called.
pub struct Seed {
    /// One of [`crate::TARGETS`].
    pub target: &'static str,
    /// Says what is in it.
    pub name: &'static str,
    /// The input.
    pub bytes: Vec<u8>,
}

/// All of them.
#[must_use]
pub fn all() -> Vec<Seed> {
    let seed = |target, name, bytes| Seed { target, name, bytes };
    let mut seeds = vec![
        seed("client_frames", "every-request", requests()),
        seed("client_frames", "answers", answers()),
        seed("archive", "page", crate::archive::SEED.into()),
        seed("log", "entries", segment()),
        seed("snapshot", "file", snapshot_file()),
        seed("state", "store", snapshot::write(&store())),
        seed("state", "users", snapshot::write(&users::store(&users::entries()))),
        seed("users", "entries", users::entries()),
        seed("users", "messages", users::messages()),
        seed("client_frames", "users", requests_about_users()),
    ];
    let [elected, led, replaced] = elections();
    seeds.extend([
        seed("peer_frames", "elected", elected),
        seed("peer_frames", "follows", led),
        seed("peer_frames", "snapshot", replaced),
    ]);
    seeds.extend(TEXTS.iter().map(|(target, name, text)| seed(target, name, text.as_bytes().to_vec())));
    seeds.extend(crate::redis::SEEDS.map(|(target, name, text)| seed(target, name, text.into())));
    seeds.extend(crate::foreign::SEEDS.map(|(name, bytes)| seed("foreign", name, bytes.to_vec())));
    seeds.extend(crate::etcd::seeds().map(|(name, bytes)| seed("etcd", name, bytes)));
    seeds.extend(crate::etcd_snapshot::seeds(&store()).map(|(name, bytes)| seed("etcd_snapshot", name, bytes)));
    seeds.extend(DAMAGES.iter().map(|(name, bytes)| seed("damage", name, bytes.to_vec())));
    seeds
}

const TEXTS: &[(&str, &str, &str)] = &[
    (
        "configuration",
        "flags",
        "--id 1 --data-dir d --listen 127.0.0.1:7001 --cluster 1=a:1,2=b:1,3=c:1 --dial 2=x:9\n",
    ),
    (
        "configuration",
        "file",
        "--id 2\ndata-dir = \"/var/lib/raftd\"\nlisten = \"[::]:7001\"\npeer_listen = \"0.0.0.0:7002\"\n\
         advertise = \"a.example:7001\"\ncluster = [\"1=h1:7002\", \"2=h2:7002\"]\nelection-timeout = \"150ms..2s\"\n\
         heartbeat_interval = \"30ms\"\nsegment-size = 0x100_0000\nsnapshot-threshold = \"64MiB\"\nlog-format = 'json'\n\
         quota-bytes = 0\nmax-connections = 10\nhandshake-timeout = \"1s\"\n",
    ),
    ("repl_line", "quotes", r#"set 'a "b' "c \"d\" $'" $'\x00\n\'\101' e\ f --ttl 10s"#),
    ("repl_line", "flags", "scan ü --limit 5 --from=a --keys --rev 7 -- -x"),
    ("repl_line", "subcommand", "member add 4=[::1]:7004 --wait"),
    ("repl_line", "role", "role grant app readwrite --from a --to b"),
    ("repl_line", "nested", r#"txn 'if value(a) == "1" then set b 2; get c else get a'"#),
    ("repl_line", "watch", "watch --prefix p/ --from 7 --count 2 --prev"),
    ("transaction", "all", r#"if value(a) == "1" && mod(b) < 7 && absent(c) then set b 2; get c; else get a"#),
    ("transaction", "scan", r"if version(k)!=5&&create(k)>=6 then scan p --keys --limit 3; del --prefix 'a b'; del k"),
    ("transaction", "quotes", r"then set $'a\'\x41\n' 'it''s'; set k \;"),
];

const DAMAGES: &[(&str, &[u8])] = &[
    ("a-bit-of-the-log", &[0, 4, 0, 3, 1, 0]),
    ("noise-and-a-lost-file", &[1, 5, 2, 0, 9, 0, 5, 6, 0, 0, 0, 0]),
    ("hard-state-and-a-crash", &[2, 1, 0, 0, 0, 0, 7, 0, 20, 0, 1, 0, 3, 4, 3, 0, 2, 0]),
    ("a-snapshot-cut", &[6, 9, 0, 4, 0, 0, 4, 5, 1, 0, 2, 4]),
];

/// Whose snapshots these are.
pub(crate) fn identity() -> Identity {
    Identity { node: node(1), disk: DiskId(1) }
}

/// Commands of every kind, as they stand in the log.
pub(crate) fn commands() -> Vec<Bytes> {
    let key = |name: &'static str| Bytes::from_static(name.as_bytes());
    let lease = LeaseId(std::num::NonZeroU64::MIN);
    let commands = [
        Command::Set { key: key("a"), value: key("1"), if_absent: false },
        Command::GrantLease { ttl_ms: 10_000 },
        Command::SetLeased { key: key("b"), value: key("x"), if_absent: true, lease: LeaseChoice::Granted(lease) },
        Command::SetLeased { key: key("c"), value: key("y"), if_absent: false, lease: LeaseChoice::Own { ttl_ms: 5 } },
        Command::Increment { key: key("a"), by: 41 },
        Command::CompareAndSwap { key: key("a"), expected: key("42"), new: key("43") },
        Command::Transact(transaction()),
        Command::KeepAlive { id: lease },
        Command::Delete { key: key("a") },
        Command::RevokeLease { id: lease },
        Command::DeletePrefix { prefix: key("d") },
        Command::Set { key: key("e"), value: key(""), if_absent: true },
    ];
    let envelope = |(sequence, command)| {
        let session = SessionHeader {
            client: ClientId(5),
            birth: Stamp(0),
            sequence,
            lowest_unanswered: sequence.saturating_sub(2).max(1),
            deadline: Stamp(60_000_000_000),
        };
        Envelope { session, principal: Principal::nobody(), command }.encode()
    };
    let of_cluster = [
        ClusterCommand::Compact { aged: Revision(3), history_bytes: 100 },
        ClusterCommand::Expire,
        ClusterCommand::SetQuota { quota_bytes: Some(1 << 20) },
    ];
    let mut all: Vec<Bytes> = (1..).zip(commands).map(envelope).collect();
    all.extend(of_cluster.iter().map(ClusterCommand::encode));
    all
}

fn transaction() -> Transaction {
    let key = Bytes::from_static(b"a");
    let set = Operation::Set { key: "d".into(), value: "4".into() };
    let scan = Operation::Scan { prefix: Bytes::new(), limit: 2, keys_only: false };
    Transaction {
        comparisons: vec![Comparison { key: key.clone(), test: Test::Value(Relation::GreaterOrEqual, "4".into()) }],
        then: vec![set, Operation::Get { key: key.clone() }, scan],
        otherwise: vec![Operation::Delete { key }, Operation::DeletePrefix { prefix: "b".into() }],
    }
}

fn store() -> KvStore {
    let mut store = KvStore::new(Limits::default());
    for (index, command) in (1..).zip(commands().into_iter().take(9)) {
        let _ = store.apply(index, Stamp(index * 1_000_000), &command);
    }
    store
}

// --- files -------------------------------------------------------------------------------------------------------

fn segment() -> Vec<u8> {
    let disk = directory();
    let (mut storage, _) = Storage::open(disk.clone(), options(20)).expect("it is in order");
    let entries: Vec<_> = (1..=4).map(|index| command(1 + index / 3, index, 20)).collect();
    storage.append(&[write(&entries)]).expect("the disk works");
    let truncated = raft_core::Write { truncate_from: Some(LogIndex(4)), ..write(&[command(3, 4, 30)]) };
    storage.append(&[truncated]).expect("the disk works");
    storage.mark_idle().expect("the disk works");
    disk.contents(FIRST_SEGMENT).expect("it is there")
}

fn snapshot_file() -> Vec<u8> {
    let last = LogPosition::new(Term(2), LogIndex(9));
    let configuration = Configuration::default();
    let snapshot = Snapshot { last, stamp: ClusterTime(5), configuration, configuration_index: LogIndex(1) };
    let mut snapshots = Snapshots::new(MemDisk::new(), identity());
    let mut writer = snapshots.begin(&snapshot).expect("the disk works");
    for chunk in [&b"one"[..], b"and two"] {
        writer.append(chunk).expect("the disk works");
    }
    snapshots.finish(writer).expect("the disk works");
    snapshots.read_body(last, 0, usize::MAX).expect("it was just written").0.to_vec()
}

// --- frames ------------------------------------------------------------------------------------------------------

/// A frame that stands for something that happens.
fn sign(kind: FrameKind) -> Frame {
    Frame { kind, group: 0, header: Bytes::new(), payload: Bytes::new() }
}

fn stream(frames: &[Frame]) -> Vec<u8> {
    let mut bytes = BytesMut::new();
    frames.iter().for_each(|frame| frame.encode(&mut bytes, usize::MAX).expect("without a limit"));
    bytes.to_vec()
}

fn request(id: u64, body: RequestBody, payload: Bytes) -> Frame {
    let request = Request { id, timeout_ms: 1_000, body };
    let header = postcard::to_vec(&request).expect("only memory is written to").into();
    Frame { kind: FrameKind::Request, group: 0, header, payload }
}

fn request_frames() -> Vec<Frame> {
    let query = || Query::Get { key: "a".into() };
    let add = MemberChange::Add { id: 4, address: "h4:7001".into(), becomes_voter: true };
    let watch = |target, from, previous| RequestBody::Watch { target, from, previous };
    let bodies = [
        watch(WatchTarget::Prefix(Bytes::new()), Some(Revision(1)), true),
        watch(WatchTarget::Key("e".into()), None, false),
        RequestBody::Read { query: query(), consistency: Consistency::Linearizable },
        RequestBody::Read { query: query(), consistency: Consistency::LocalFrom { revision: Revision(2) } },
        RequestBody::ReadAt { query: query(), revision: Revision(1) },
        RequestBody::NodeStatus,
        RequestBody::StateHash { revision: Some(Revision(1)) },
        RequestBody::TransferLeadership { to: Some(1) },
        RequestBody::Members,
        RequestBody::ChangeMembers { change: add },
        RequestBody::ChangeMembers { change: MemberChange::Promote { id: 4 } },
        RequestBody::ChangeMembers { change: MemberChange::Remove { id: 4 } },
        RequestBody::Unwatch { id: 100 },
    ];
    let writes = (1..).zip(commands()).map(|(id, envelope)| request(id, RequestBody::Write, envelope));
    writes.chain((100..).zip(bodies).map(|(id, body)| request(id, body, Bytes::new()))).collect()
}

fn requests() -> Vec<u8> {
    let mut frames = request_frames();
    frames.extend([sign(FrameKind::Welcome), sign(FrameKind::Hello), sign(FrameKind::Refused)]);
    stream(&frames)
}

fn requests_about_users() -> Vec<u8> {
    let frames = (1..).zip(users::requests()).map(|(id, wanted)| request(id, RequestBody::Write, wanted.to_payload()));
    stream(&frames.collect::<Vec<_>>())
}

fn answers() -> Vec<u8> {
    let mut server = LoneServer::start(1, 1);
    while !server.is_leader() {
        server.wait();
    }
    let asked = request_frames().into_iter().flat_map(|frame| server.ask(ConnectionId(0), frame).replies);
    stream(&asked.map(|(_, frame)| frame).collect::<Vec<_>>())
}

/// What server 1 hears when it is elected; when it follows server 2, which writes; and when it comes so late that it is sent
/// a snapshot.
fn elections() -> [Vec<u8>; 3] {
    [play(1, false), play(2, false), play(2, true)]
}

/// How many requests or pauses a played cluster has, and from which on it is heard by who comes late.
const TURNS: usize = 44;
const LATE: usize = 34;

/// Plays a cluster in which server `leader` stands first, and gives what server 1 heard, in the order of its target.
fn play(leader: usize, is_late: bool) -> Vec<u8> {
    let mut servers = [1, 2, 3].map(|id| LoneServer::start(id, 3));
    let mut heard = Heard { frames: Vec::new(), speaker: 2 };
    let mut requests = request_frames().into_iter().filter(|frame| !frame.payload.is_empty());
    for turn in 0..TURNS {
        let server = servers.get_mut(leader - 1).expect("one of three");
        if is_late && turn == LATE {
            server.lose_links(node(1));
        }
        let request = if server.is_leader() && turn % 2 == 0 { requests.next() } else { None };
        heard.frames.extend((leader == 1).then(|| request.clone().unwrap_or_else(|| sign(FrameKind::Hello))));
        let mut sent = match request {
            Some(request) => server.ask(ConnectionId(0), request),
            None => server.wait(),
        };
        let mut from = leader;
        let mut waiting = std::collections::VecDeque::new();
        loop {
            waiting.extend(std::mem::take(&mut sent.messages).into_iter().map(|(to, message)| (from, to, message)));
            let Some((speaker, to, message)) = waiting.pop_front() else { break };
            let to = usize::try_from(to.as_u64()).expect("one of three");
            if to == 1 {
                if is_late && turn < LATE {
                    continue;
                }
                heard.note(speaker, message.to_frame());
            }
            let receiver = servers.get_mut(to - 1).expect("one of three");
            sent = receiver.hear(peer(speaker as u64), message);
            from = to;
        }
    }
    stream(&heard.frames)
}

/// What server 1 hears, as [`crate::peer_frames`] takes it.
struct Heard {
    frames: Vec<Frame>,
    speaker: usize,
}

impl Heard {
    fn note(&mut self, speaker: usize, frame: Frame) {
        if self.speaker != speaker {
            self.speaker = speaker;
            self.frames.push(sign(FrameKind::Welcome));
        }
        self.frames.push(frame);
    }
}
