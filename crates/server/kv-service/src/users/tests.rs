//! Users on a server without sockets and with a manual clock.

use std::cell::Cell;
use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use kv_store::api::RequestErrorKind::{Denied, Invalid, NoLeader, NotReady, Unauthenticated};
use kv_store::api::{
    BackupPart, BackupPlace, Consistency, MemberChange, Request, RequestBody, Response, ResponseBody, WatchTarget,
};
use kv_store::auth::{AUTH_LEVEL, AuthRequest, Identity, Keys, Permission};
use kv_store::ops::OpRequest;
use kv_store::{ClientId, Command, Principal, Query, Revision, Stamp};
use raft_core::{ClusterId, Configuration, Member, NodeId};
use raft_net::{Frame, FrameKind};
use raft_node::{Caller, ConnectionId, NodeConfig, StateMachine};
use raft_replica::disk::data_dir::{DataDir, LogPlace};
use raft_replica::disk::queue::DiskQueue;
use raft_replica::replica::work::Next;
use raft_replica::replica::{Completion, Settings};
use raft_replica::server::Server;
use raft_replica::server::event::{ClientEvent, Event};
use raft_replica::server::start::{Randomness, RecoveredServer};
use raft_storage::{Formation, MemDisk, Options, Storage};

use super::*;
use crate::machine::KvMachine;
use crate::{ClientService, ServiceSettings};

type Verdict = Result<Option<AuthResponse>, RequestErrorKind>;

/// Node 1 of a cluster, without peers to reach.
struct Lone {
    server: Server<KvMachine, ClientService>,
    storage: Storage<MemDisk>,
    disk: MemDisk,
    jobs: Receiver<PasswordJob>,
    hashes: usize,
    now: Instant,
    last_id: u64,
    frames: VecDeque<Frame>,
}

const ADMIN: ConnectionId = ConnectionId(0);

thread_local! {
    /// The wall clock, which goes on from one server of a test to the next.
    static WALL: Cell<Duration> = const { Cell::new(Duration::from_secs(1_800_000_000)) };
}

fn cheap() -> PasswordHash {
    let mut fresh = PasswordHash::default();
    (fresh.memory_kib, fresh.passes) = (8, 1);
    fresh
}

fn password(text: &str) -> Password {
    Password::new(text).unwrap()
}

fn get(consistency: Consistency) -> RequestBody {
    RequestBody::Read { query: Query::Get { key: "k".into() }, consistency }
}

/// The disk of node 1 in a cluster of so many voters.
fn formed(voters: u64) -> MemDisk {
    let (disk, node) = (MemDisk::new(), |id| NodeId::new(id).unwrap());
    let (mut storage, _) = Storage::open(disk.clone(), Options::new(node(1))).unwrap();
    let member = |id| (node(id), Member { disk: storage.identity().disk, address: format!("a:{id}") });
    let configuration = Configuration::of_voters((1..=voters).map(member));
    storage.write_formation(Formation { cluster: ClusterId(7), configuration, formed: true }).unwrap();
    disk
}

impl Lone {
    fn start(disk: MemDisk, machine: KvMachine, initial_root: Option<PasswordHash>) -> Self {
        Self::start_with(disk, machine, initial_root, false)
    }

    fn start_with(
        disk: MemDisk,
        machine: KvMachine,
        initial_root: Option<PasswordHash>,
        accepts_plaintext: bool,
    ) -> Self {
        let id = NodeId::new(1).unwrap();
        let settings = ServiceSettings { initial_root, wall_clock: Some(|| WALL.get()), ..ServiceSettings::default() };
        let mut service = ClientService::new(settings);
        let (jobs, config) = (service.password_jobs(), NodeConfig::new(id, "", "a:1".to_owned()));
        let randomness = Randomness { seed: 1, ids: Options::new(id).random };

        let directory = DataDir::open(&config, &disk, Options::new(id).random, machine, LogPlace::Memory).unwrap();
        let settings = Settings { accepts_plaintext, ..Settings::of(config) };
        let RecoveredServer { storage, mut server, .. } =
            Server::start(settings, directory, service, randomness, Instant(0)).unwrap();

        let mut owner = Caller::default();
        owner.user = Some("root".to_owned());
        server.step(Instant(0), Event::Client(ADMIN, ClientEvent::Connected(owner)));
        Self { server, storage, disk, jobs, hashes: 0, now: Instant(0), last_id: 0, frames: VecDeque::new() }
    }

    /// Users are enabled, and `app` with the password `pw` may read and write `k`.
    fn secured() -> Self {
        let mut lone = Self::start(formed(1), KvMachine::new(), Some(cheap()));
        lone.wait(3);
        assert!(lone.server.replica().machine().store().is_auth_enabled(), "before the first regular comparison");
        for change in [
            Change::AddUser { user: "app".into(), password: Some(password("pw")) },
            Change::AddRole { role: "app".into() },
            Change::GrantPermission {
                role: "app".into(),
                keys: Keys::Key("k".into()),
                permission: Permission::ReadWrite,
            },
            Change::GrantRole { user: "app".into(), role: "app".into() },
        ] {
            lone.change(ADMIN, change).unwrap();
        }
        lone
    }

    fn connect(&mut self, caller: Caller) -> ConnectionId {
        self.last_id += 1;
        self.server.step(self.now, Event::Client(ConnectionId(self.last_id), ClientEvent::Connected(caller)));
        ConnectionId(self.last_id)
    }

    fn connect_as_app(&mut self) -> ConnectionId {
        let connection = self.connect(Caller::default());
        self.log_in(connection, "app", "pw").unwrap();
        connection
    }

    fn step(&mut self, time: Duration) {
        self.now = self.now.after(time);
        WALL.set(WALL.get() + time);
        self.server.step(self.now, Event::Tick);

        loop {
            let work = self.server.drain(self.now);
            if !matches!(work.next, Next::Drain) {
                break;
            }

            self.frames.extend(work.replies.frames.into_iter().map(|(_, frame)| frame));
            for done in DiskQueue::new(&self.storage).run(&mut self.storage, work.disk_jobs).unwrap() {
                self.server.step(self.now, Completion::Disk { done, took: None }.into());
            }
        }

        if let Ok(job) = self.jobs.try_recv() {
            self.hashes += 1;
            self.server.with_service(|service, _| service.handle_derived(job.run_with(cheap())));
        }
    }

    fn wait(&mut self, seconds: u64) {
        (0..20 * seconds).for_each(|_| self.step(Duration::from_millis(50)));
    }

    fn send(&mut self, connection: ConnectionId, body: RequestBody, payload: Bytes) {
        self.last_id += 1;
        let request = Request { id: self.last_id, timeout_ms: 5_000, body };
        let frame = Frame::new(FrameKind::Request, &request, payload);
        self.server.step(self.now, Event::Client(connection, ClientEvent::Frame(frame)));
    }

    /// The next response or push.
    fn receive(&mut self) -> Verdict {
        let frame = (0..10_000).find_map(|_| {
            self.step(Duration::from_millis(1));
            self.frames.pop_front()
        });
        let Frame { kind: FrameKind::Response, header, payload, .. } = frame.unwrap() else { return Ok(None) };
        let for_first_release = postcard::from_bytes::<Response>(&header).unwrap().body.map_err(|error| error.kind);
        assert!(!matches!(for_first_release, Err(Denied | Unauthenticated) | Ok(ResponseBody::Written(Err(_)))));
        let body = Response::decode(&header, &payload).unwrap().body;
        body.map(|_| AuthResponse::from_payload(&payload)).map_err(|error| error.kind)
    }

    fn ask(&mut self, connection: ConnectionId, body: RequestBody) -> Verdict {
        self.send(connection, body, Bytes::new());
        self.receive()
    }

    fn write(&mut self, connection: ConnectionId, payload: Bytes) -> Verdict {
        self.send(connection, RequestBody::Write, payload);
        self.receive()
    }

    fn log_in(&mut self, connection: ConnectionId, user: &str, given: &str) -> Verdict {
        self.write(connection, AuthRequest::Password { user: user.into(), password: password(given) }.to_payload())
    }

    /// A login by a new token of `app`.
    fn token_login(&mut self) -> Bytes {
        let connection = self.connect(Caller::default());
        let Ok(Some(AuthResponse::Authenticated(token))) = self.log_in(connection, "app", "pw") else { panic!("none") };
        AuthRequest::Token { user: "app".into(), token }.to_payload()
    }

    fn session(&self) -> SessionHeader {
        SessionHeader::only(ClientId(self.last_id), Stamp(0), Stamp(u64::MAX))
    }

    fn change(&mut self, connection: ConnectionId, change: Change) -> Verdict {
        self.write(connection, AuthRequest::Change { session: self.session(), change }.to_payload())
    }

    fn envelope(&self, principal: &'static str) -> Bytes {
        self.session().seal(&Principal::new(principal.into()).unwrap(), &Command::Increment { key: "k".into(), by: 1 })
    }
}

/// Requests that `app` has no right to.
fn forbidden() -> Vec<RequestBody> {
    let (query, target) = (Query::Get { key: "other".into() }, WatchTarget::Prefix("k".into()));
    let place = BackupPlace { term: 1, index: 1, offset: 0, checksum: 0, chunks: 0, data_bytes: 0 };
    let mut requests = vec![
        RequestBody::ReadAt { query: query.clone(), revision: Revision(0) },
        RequestBody::Watch { target: target.clone(), from: None, previous: false },
        RequestBody::Watch { target, from: Some(Revision(1)), previous: false },
        RequestBody::StateHash { revision: None },
        RequestBody::TransferLeadership { to: None },
        RequestBody::Members,
        RequestBody::ChangeMembers { change: MemberChange::Remove { id: 1 } },
        RequestBody::Backup { part: BackupPart::First { covers: 0 } },
        RequestBody::Backup { part: BackupPart::Next(place) },
    ];
    for consistency in [Consistency::Linearizable, Consistency::Lease, Consistency::Local] {
        requests.push(RequestBody::Read { query: query.clone(), consistency });
        requests.push(RequestBody::Read { query: Query::Leases { from: None }, consistency });
        requests.push(RequestBody::Backup { part: BackupPart::Begin { consistency } });
    }
    requests
}

#[test]
fn every_request_but_the_status_needs_its_right() {
    let mut lone = Lone::secured();
    let (app, anonymous) = (lone.connect_as_app(), lone.connect(Caller::default()));
    let hashes = lone.hashes;
    for (connection, kind) in [(app, Denied), (anonymous, Unauthenticated)] {
        for body in forbidden() {
            assert_eq!(lone.ask(connection, body.clone()), Err(kind), "{body:?}");
        }
        assert_eq!(lone.write(connection, AuthRequest::List.to_payload()), Err(kind));
        assert_eq!(lone.change(connection, Change::Disable), Err(kind));
        assert_eq!(
            lone.change(connection, Change::SetPassword { user: "root".into(), password: Some(password("x")) }),
            Err(kind)
        );
        assert_eq!(lone.ask(connection, RequestBody::NodeStatus), Ok(None));
    }
    assert_eq!(lone.write(anonymous, lone.envelope("")), Err(Unauthenticated));
    assert_eq!(lone.write(app, lone.envelope("")), Ok(None));
    assert_eq!(lone.ask(app, get(Consistency::Local)), Ok(None));
    assert_eq!(lone.hashes, hashes, "no request costs a hash");
}

#[test]
fn a_client_cannot_name_another_sender() {
    let mut lone = Lone::secured();
    let app = lone.connect_as_app();
    assert_eq!(lone.write(app, lone.envelope("app")), Ok(None));
    assert_eq!(lone.write(app, lone.envelope("root")), Err(Denied));
    assert_eq!(lone.write(app, Identity::OWNER.attribute(&lone.envelope(""))), Err(Invalid));
}

/// Its state is that of its snapshot, from before there were users.
#[test]
fn a_restarted_node_is_not_open_while_it_replays_its_log() {
    let disk = Lone::secured().disk;
    for body in forbidden() {
        let mut lone = Lone::start(disk.copy(), KvMachine::new(), None);
        assert!(!lone.server.replica().machine().store().is_auth_enabled());
        let anonymous = lone.connect(Caller::default());
        let verdict = lone.ask(anonymous, body.clone());
        assert!(matches!(verdict, Err(NoLeader | Unauthenticated)), "{body:?}: {verdict:?}");
    }
}

#[test]
fn a_revocation_reaches_reads_and_watches_in_progress() {
    let mut lone = Lone::secured();
    let app = lone.connect_as_app();
    lone.ask(app, RequestBody::Watch { target: WatchTarget::Key("k".into()), from: None, previous: false }).unwrap();
    lone.send(app, get(Consistency::LocalFrom { revision: Revision(1) }), Bytes::new());
    assert_eq!(lone.change(ADMIN, Change::DeleteRole { role: "app".into() }), Ok(None));
    assert_eq!(lone.receive(), Err(Denied), "the watch");
    assert_eq!(lone.write(ADMIN, lone.envelope("")), Ok(None));
    assert_eq!(lone.receive(), Err(Denied), "the read");
    assert!(lone.frames.is_empty());
}

#[test]
fn passwords_are_rejected_over_plaintext_from_another_machine() {
    let mut lone = Lone::secured();
    let mut caller = Caller::at(([192, 0, 2, 1], 1).into());
    let plaintext = lone.connect(caller.clone());
    assert_eq!(lone.log_in(plaintext, "app", "pw"), Err(Denied));
    caller.is_encrypted = true;
    let encrypted = lone.connect(caller);
    assert!(lone.log_in(encrypted, "app", "pw").is_ok());
    lone.change(ADMIN, Change::Disable).unwrap();
    assert_eq!(lone.change(plaintext, Change::Enable { password: Some(password("pw")) }), Err(Denied));
}

#[test]
fn wrong_passwords_and_unknown_users_cost_a_hash_and_a_delay() {
    let mut lone = Lone::secured();
    let connection = lone.connect(Caller::default());
    for user in ["app", "nobody"] {
        let (hashes, begun) = (lone.hashes, lone.now);
        (0..7).for_each(|guess| assert_eq!(lone.log_in(connection, user, &guess.to_string()), Err(Denied)));
        assert_eq!((lone.hashes - hashes, lone.now.since(begun).as_secs()), (7, 1));
    }
    assert_eq!(lone.ask(connection, get(Consistency::Local)), Err(Unauthenticated));
}

#[test]
fn clients_that_repeat_an_old_password_delay_nobody() {
    let mut lone = Lone::secured();
    let neighbour = lone.connect(Caller::at(([127, 0, 0, 1], 1).into()));
    for user in ["app", "nobody"] {
        let (hashes, begun) = (lone.hashes, lone.now);
        (0..100).for_each(|_| assert_eq!(lone.log_in(neighbour, user, "old"), Err(Denied)));
        assert!(lone.log_in(neighbour, "app", "pw").is_ok());
        assert_eq!((lone.hashes - hashes, lone.now.since(begun).as_secs()), (2, 0));
    }
    lone.change(ADMIN, Change::SetPassword { user: "app".into(), password: Some(password("old")) }).unwrap();
    assert!(lone.log_in(neighbour, "app", "old").is_ok(), "it is not wrong any more");
}

/// Else a guesser could ask at full speed which passwords others have mistyped.
#[test]
fn a_repeated_wrong_password_waits_for_the_delay_like_a_new_one() {
    let mut lone = Lone::secured();
    let connection = lone.connect(Caller::default());
    (0..8).for_each(|guess| assert_eq!(lone.log_in(connection, "app", &guess.to_string()), Err(Denied)));
    let begun = lone.now;
    assert_eq!(lone.log_in(connection, "app", "0"), Err(Denied));
    assert!(lone.now.since(begun) > Duration::from_millis(900));
}

#[test]
fn a_token_lives_for_an_hour_after_its_last_use() {
    let mut lone = Lone::secured();
    let ([busy, later], login) = ([(); 2].map(|()| lone.connect(Caller::default())), lone.token_login());
    lone.write(busy, login.clone()).unwrap();
    for _ in 0..5 {
        lone.step(Duration::from_secs(3_000));
        lone.ask(busy, get(Consistency::Local)).unwrap();
    }
    assert!(lone.write(later, login.clone()).is_ok());
    lone.step(Duration::from_secs(3_600));
    assert_eq!(lone.ask(busy, get(Consistency::Local)), Err(Unauthenticated));
    assert_eq!(lone.write(busy, AuthRequest::Status.to_payload()), Err(Unauthenticated));
    assert_eq!(lone.write(later, login), Err(Unauthenticated), "an open connection does not revive it");
}

#[test]
fn a_token_expires_while_the_cluster_is_down() {
    let mut lone = Lone::secured();
    let login = lone.token_login();

    for (minutes_down, is_valid) in [(50, true), (11, false)] {
        WALL.set(WALL.get() + Duration::from_mins(minutes_down));
        let mut restarted = Lone::start(lone.disk.copy(), KvMachine::new(), None);
        restarted.wait(3);

        let connection = restarted.connect(Caller::default());
        assert_eq!(restarted.write(connection, login.clone()).err(), (!is_valid).then_some(Unauthenticated));
    }
}

#[test]
fn a_token_in_use_outlasts_a_step_of_the_wall_clock() {
    let mut lone = Lone::secured();
    let ([busy, later], login) = ([(); 2].map(|()| lone.connect(Caller::default())), lone.token_login());
    lone.step(Duration::from_secs(100));
    lone.write(busy, login.clone()).unwrap();

    WALL.set(WALL.get() + Duration::from_hours(48));
    assert!(lone.ask(busy, get(Consistency::Local)).is_ok() && lone.write(later, login).is_ok());
}

#[test]
fn a_token_ends_with_its_password_and_is_ignored_without_users() {
    let mut lone = Lone::secured();
    let (connection, login) = (lone.connect(Caller::default()), lone.token_login());
    lone.change(ADMIN, Change::SetPassword { user: "app".into(), password: Some(password("new")) }).unwrap();
    assert_eq!(lone.write(connection, login.clone()), Err(Unauthenticated));
    lone.change(ADMIN, Change::Disable).unwrap();
    assert_eq!(lone.write(connection, login), Ok(Some(AuthResponse::NotEnabled)));
}

#[test]
fn only_a_watch_of_an_etcd_client_outlasts_the_password() {
    let keys = Keys::Key("k".into());
    let plain = OpRequest::Watch { keys: keys.clone(), from: None, previous: false }.to_payload();
    let of_etcd = OpRequest::RelayedWatch { keys, from: None, previous: false, previews: false }.to_payload();

    for (is_relayed, watch, outlasts) in
        [(false, &plain, false), (false, &of_etcd, false), (true, &plain, false), (true, &of_etcd, true)]
    {
        let (mut lone, mut caller) = (Lone::secured(), Caller::default());
        caller.is_relayed = is_relayed;
        let app = lone.connect(caller);
        lone.log_in(app, "app", "pw").unwrap();
        lone.write(app, watch.clone()).unwrap();
        lone.change(ADMIN, Change::SetPassword { user: "app".into(), password: Some(password("new")) }).unwrap();
        lone.wait(1);
        assert_eq!(lone.frames.drain(..).count(), usize::from(!outlasts));
        assert_eq!(lone.write(app, watch.clone()), Err(Unauthenticated), "a new watch needs the new password");
        lone.change(ADMIN, Change::DeleteUser { user: "app".into() }).unwrap();
        lone.wait(1);
        assert_eq!(lone.frames.len(), usize::from(outlasts));
    }
}

#[test]
fn a_token_costs_no_hash_and_expires_in_an_idle_cluster() {
    let mut lone = Lone::secured();
    let [first, second] = [(); 2].map(|()| lone.connect(Caller::default()));
    let Ok(Some(AuthResponse::Authenticated(token))) = lone.log_in(first, "app", "pw") else { panic!("no token") };
    let (hashes, login) =
        (lone.hashes, |user: &str| AuthRequest::Token { user: user.into(), token: token.clone() }.to_payload());
    assert_eq!(lone.write(second, login("root")), Err(Unauthenticated));
    lone.write(second, login("app")).unwrap();
    assert_eq!((lone.ask(second, get(Consistency::Local)), lone.hashes), (Ok(None), hashes));
    // Its date is rounded up to a second.
    lone.step(Duration::from_secs(3_601));
    assert_eq!(lone.write(second, login("app")), Err(Unauthenticated));
}

#[test]
fn users_are_not_enabled_below_their_level_or_with_plaintext_peers() {
    for (held_at, accepts_plaintext) in [(Some(AUTH_LEVEL - 1), false), (None, true)] {
        for (initial_root, kind) in [(None, NotReady), (Some(cheap()), NoLeader)] {
            let mut lone =
                Lone::start_with(formed(1), KvMachine::new().held_at(held_at), initial_root, accepts_plaintext);
            lone.wait(12);
            let anonymous = lone.connect(Caller::default());
            assert_eq!(lone.change(anonymous, Change::Enable { password: None }), Err(kind));
            assert!(!lone.server.replica().machine().store().is_auth_enabled());
            assert_eq!(
                lone.write(anonymous, lone.envelope("")).is_ok(),
                kind == NotReady,
                "closed with an initial password"
            );
        }
    }
}

/// A follower may have missed a revocation, or that users were enabled.
#[test]
fn reads_of_the_past_and_forwarded_transfers_wait_for_a_read_index() {
    let read_indexes = |lone: &mut Lone, connection, body| {
        let before = lone.server.replica().counters().reads;
        (lone.ask(connection, body), lone.server.replica().counters().reads - before)
    };
    let mut lone = Lone::secured();
    let app = lone.connect_as_app();
    assert_eq!(read_indexes(&mut lone, app, get(Consistency::Local)), (Ok(None), 0));
    for body in [
        RequestBody::ReadAt { query: Query::Get { key: "k".into() }, revision: Revision(0) },
        RequestBody::Watch { target: WatchTarget::Key("k".into()), from: Some(Revision(1)), previous: false },
    ] {
        assert_eq!(read_indexes(&mut lone, app, body), (Ok(None), 1));
    }
    let mut follower = Lone::start(formed(3), KvMachine::new(), None);
    let anonymous = follower.connect(Caller::default());
    assert_eq!(
        read_indexes(&mut follower, anonymous, RequestBody::TransferLeadership { to: None }),
        (Err(NoLeader), 1)
    );
}

#[test]
fn replicas_compare_their_users_too() {
    let mut lone = Lone::secured();
    let before = lone.server.replica().machine().state_hash();
    lone.change(ADMIN, Change::AddRole { role: "other".into() }).unwrap();
    assert_ne!(lone.server.replica().machine().state_hash(), before);
}
