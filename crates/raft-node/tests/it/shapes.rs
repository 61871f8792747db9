//! A serde type that does not survive its encoding is reported, and so is a change of a type that loses data.

use std::collections::{BTreeMap, HashMap};
use std::fmt::Debug;
use std::net::IpAddr;
use std::time::Duration;

use raft_node::testing::{ViolationKind, check, check_upgrade};
use raft_node::{App, Committed, FeatureLevels, LogIndex, StateMachine, Typed};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::apps::AppCluster;
use crate::cluster::n;

trait Shape: Clone + Debug + PartialEq + Serialize + DeserializeOwned + Send + 'static {}
impl<T: Clone + Debug + PartialEq + Serialize + DeserializeOwned + Send + 'static> Shape for T {}

/// A command adds its own records, or else the sample. The whole node is compiled again for each `T`, in seconds.
#[derive(Serialize, Deserialize)]
struct Table<T> {
    records: Vec<T>,
    #[serde(skip)]
    level: u32,
    #[serde(skip, default = "Option::default")]
    sample: Option<T>,
}

impl<T: Shape> App for Table<T> {
    type Command = Vec<T>;
    type Reply = ();

    fn apply(&mut self, records: Vec<T>, _: Committed) {
        self.records.extend(self.sample.clone().filter(|_| records.is_empty()));
        self.records.extend(records);
    }

    fn restored(&mut self, previous: &mut Self) {
        self.level = previous.level;
        self.sample = previous.sample.take();
    }

    fn feature_levels(&self) -> FeatureLevels {
        FeatureLevels::up_to(self.level)
    }
}

fn table<T: Shape>(level: u32, sample: Option<T>) -> impl Fn() -> Table<T> {
    move || Table { records: Vec::new(), level, sample: sample.clone() }
}

/// Declares types with all that a [`Shape`] needs.
macro_rules! shapes {
    ($($item:item)*) => { $(#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)] $item)* };
}

shapes! {
    struct Plain<T> { value: T }
    struct Newtype(u8);
    enum External<T> { Unit, Pair(u8, u8), Fields { value: T } }
    #[serde(tag = "type")] enum Tagged<T> { Record(T) }
    #[serde(untagged)] enum Untagged<T, U> { First(T), Second(U) }
    struct Flat<T> { #[serde(flatten)] inner: T }
    struct Omitted { #[serde(skip_serializing_if = "Vec::is_empty")] members: Vec<u8> }
    struct Defaulted { #[serde(default, skip_serializing_if = "Vec::is_empty")] members: Vec<u8> }
    struct WrongDefault { #[serde(default = "seven", skip_serializing_if = "Option::is_none")] limit: Option<u8> }
    struct WriteOnly { #[serde(skip_deserializing)] total: Option<String> }
    struct Traced { #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")] trace: Option<u8> }
}

const fn seven() -> Option<u8> {
    Some(7)
}

const fn plain<T>(value: T) -> Plain<T> {
    Plain { value }
}

const IP: IpAddr = IpAddr::V4(std::net::Ipv4Addr::LOCALHOST);

/// Returns the node's complaint. With or without one, the records must be intact.
fn complaint<T: Shape>(sample: T) -> Option<String> {
    let mut cluster = AppCluster::new(1, table(0, Some(sample.clone())));
    cluster.apply(n(1), &Vec::new());
    cluster.rig.run_for(Duration::from_secs(2));
    let complaint = cluster.logged(n(1)).lines().find(|line| line.starts_with("snapshot failed")).map(str::to_owned);

    assert_eq!(cluster.take_snapshot(n(1)), complaint.is_none(), "{sample:?}");
    cluster.apply(n(1), &Vec::new());

    let mut restarted = cluster.restart_as(table(0, Some(sample.clone()))).unwrap();
    let upgraded = restarted.restart_as(table(1, Some(sample.clone()))).unwrap();
    assert_eq!(upgraded.app(n(1)).records, [sample.clone(), sample]);
    complaint
}

#[test]
fn these_shapes_are_reported_before_any_snapshot_is_due() {
    for (complaint, words) in [
        (complaint(Tagged::Record(plain(IP))), "at `records[0]`: invalid type: map, expected IP address"),
        (complaint(plain(Flat { inner: plain(IP) })), "at `records[0].value`"),
        (complaint(Untagged::<u8, _>::Second(IP)), "at `records[0]`"),
        (complaint(Tagged::Record(plain(u128::MAX))), "at `records[0]`"),
        (complaint(plain(Tagged::Record(5))), "at `records[0].value`: cannot serialize tagged newtype"),
        (complaint(Omitted { members: Vec::new() }), "at `records[0]`: missing field `members`"),
        (complaint(plain(Some(None::<u8>))), "`records.value` would come back changed"),
        (complaint(plain(plain(Some(json!(null))))), "`records.value.value` would come back changed"),
        (complaint(Untagged::<Defaulted, _>::Second(plain(1))), "`records.value` would come back changed"),
    ] {
        assert!(complaint.as_ref().is_some_and(|complaint| complaint.contains(words)), "{words}: {complaint:?}");
    }
}

#[test]
fn a_state_that_comes_back_changed_gets_no_snapshot() {
    shapes! {
        enum Changing { Limit(WrongDefault), Total(WriteOnly), Trace(Traced), Cache(Cached), Flat(Flat<Traced>) }
        struct Cached { #[serde(skip_deserializing, default = "idle")] cache: Activity }
        enum Activity { Idle { since: u8 }, Busy { job: u8 } }
    }
    const fn idle() -> Activity {
        Activity::Idle { since: 0 }
    }

    for (sample, field) in [
        (Changing::Limit(WrongDefault { limit: None }), "limit"),
        (Changing::Total(WriteOnly { total: Some(String::new()) }), "total"),
        (Changing::Trace(Traced { trace: Some(1) }), "trace"),
        (Changing::Cache(Cached { cache: Activity::Busy { job: 1 } }), "cache"),
        (Changing::Flat(Flat { inner: Traced { trace: Some(1) } }), "records"),
    ] {
        let complaint = complaint(sample.clone()).unwrap();
        assert!(complaint.contains(field) && complaint.contains("const UNCHECKED_FIELDS"), "{complaint}");

        let new_command = |_| Typed::<Table<Changing>>::encode(&Vec::new()).unwrap();
        let violation = check(0..1, move |_| Typed::new(table(0, Some(sample.clone()))()), new_command).unwrap_err();
        violation.recording.iter().for_each(|page| std::fs::remove_file(page).unwrap());
        assert_eq!(violation.kind, ViolationKind::Snapshot);
    }
}

shapes! {
    struct User { id: u16, mail: Option<u8> }
    struct Extended { #[serde(default)] visits: u8, mail: Option<u8>, id: u64 }
    struct Aliased { id: u16, #[serde(alias = "mail")] email: Option<u8> }
    struct Retired { id: u16, #[serde(default, skip_serializing)] mail: Option<u8>, email: Option<u8> }
    struct Renamed { id: u16, email: Option<u8> }
    struct Moved { id: u16, contact: Option<Plain<u8>> }
    struct Holder { #[serde(alias = "value")] user: Renamed }
    struct Removed { id: u16 }
    struct Required { id: u16, mail: Option<u8>, age: u8 }
    enum Reordered { New, Pair(u8, u8), Unit }
}

const USER: User = User { id: 300, mail: Some(1) };

/// Upgrades a node that has a record in its log, and one that has it in a snapshot. Returns what both make of it. A refusal must
/// name `words`, and leave the data to the old version.
fn upgraded<Old: Shape, New: Shape>(record: Old, words: &str) -> Option<New> {
    let [from_log, from_snapshot] = [false, true].map(|takes_snapshot| {
        let mut old = AppCluster::new(1, table::<Old>(0, None));
        old.apply(n(1), &vec![record.clone()]);
        assert!(!takes_snapshot || old.take_snapshot(n(1)));

        match old.restart_as(table::<New>(1, None)) {
            Ok(new) => Some(new.app(n(1)).records[0].clone()),
            Err(refusal) => {
                assert!(!words.is_empty() && refusal.contains(words), "{words}: {refusal}");
                let rolled_back = old.restart_as(table::<Old>(0, None)).unwrap();
                assert_eq!(rolled_back.app(n(1)).records, std::slice::from_ref(&record));
                None
            }
        }
    });

    assert_eq!(from_log, from_snapshot);
    from_log
}

#[test]
fn these_changes_keep_the_data() {
    macro_rules! keeps {
        ($(($old:expr, $new:expr),)*) => { assert_eq!(upgraded(($($old,)*), ""), Some(($($new,)*))) };
    }

    keeps!(
        (USER, Extended { visits: 0, mail: Some(1), id: 300 }),
        (User { mail: None, ..USER }, Removed { id: 300 }),
        (External::<u8>::Unit, Reordered::Unit),
        (plain(1), plain(Some(Newtype(1)))),
        (HashMap::from([(1, 2), (3, 4)]), BTreeMap::from([(1, 2), (3, 4)])),
    );
}

#[test]
fn these_changes_are_refused() {
    assert_eq!(upgraded::<_, Required>(USER, "missing field `age`"), None);
    assert_eq!(upgraded::<_, Plain<u8>>(plain(300), "[0].value`: invalid value"), None);
    assert_eq!(upgraded::<_, Reordered>(External::Fields { value: 1 }, "unknown variant `Fields`"), None);
}

#[test]
fn a_change_that_would_lose_a_field_is_refused_and_fails_the_rehearsal() {
    shapes! {
        enum Old {
            Removed(User), Renamed(User), Moved(User), Aliased(User), Retired(User), Variant { mail: u8 },
            Tagged(Tagged<User>), Flat(Flat<User>), Untagged(Untagged<u8, User>), InMap(BTreeMap<String, User>),
            BelowAlias(Plain<User>), BesideNamesake(User, User), InList(Vec<Ticket>), InUntagged(Plain<User>), Other { mail: Kind }, Keys { mail: BTreeMap<String, ()> }, Zeros { mail: Vec<u8> },
        }
        enum New {
            Removed(Removed), Renamed(Renamed), Moved(Moved), Aliased(Aliased), Retired(Retired), Variant { email: Option<u8> },
            Tagged(Tagged<Renamed>), Flat(Flat<Renamed>), Untagged(Untagged<u8, Renamed>), InMap(BTreeMap<String, Renamed>),
            BelowAlias(Holder), BesideNamesake(User, Renamed), InList(Vec<NewTicket>),
            InUntagged(Untagged<Plain<Renamed>, Defaulted>), Other { mail: FewerKinds }, Keys {}, Zeros {},
        }

        enum Ticket { Open {}, Closed { mail: u8 } }
        enum NewTicket { Open { #[serde(skip_serializing_if = "Option::is_none")] mail: Option<u8> }, Closed {} }
        enum Kind { Letter, Parcel }
        enum FewerKinds { Letter, #[serde(other)] Unknown }
    }

    for (record, field) in [
        (Old::Removed(USER), "mail"),
        (Old::Renamed(USER), "mail"),
        (Old::Moved(USER), "mail"),
        (Old::Aliased(USER), "mail"),
        (Old::Retired(USER), "mail"),
        (Old::Variant { mail: 1 }, "mail"),
        (Old::Tagged(Tagged::Record(USER)), "mail"),
        (Old::Flat(Flat { inner: USER }), "mail"),
        (Old::Untagged(Untagged::Second(USER)), "mail"),
        (Old::InMap([("key".to_owned(), USER)].into()), "mail"),
        (Old::BelowAlias(plain(USER)), "value"),
        (Old::BesideNamesake(User { mail: Some(2), ..USER }, USER), "mail"),
        (Old::InList(vec![Ticket::Open {}, Ticket::Closed { mail: 1 }]), "mail"),
        (Old::InUntagged(plain(USER)), "mail"),
        (Old::Keys { mail: [("ada".to_owned(), ())].into() }, "mail"),
        (Old::Zeros { mail: vec![0, 0] }, "mail"),
        (Old::Other { mail: Kind::Parcel }, "mail"),
    ] {
        let line = format!(r#"UNCHECKED_FIELDS: &[&str] = &["{field}"];"#);
        assert_eq!(upgraded::<_, New>(record.clone(), &line), None, "{record:?}");

        let rehearsed =
            check_upgrade(0..1, table(0, None), table::<New>(1, None), |_| vec![record.clone()], |_| Vec::new());
        assert!(rehearsed.unwrap_err().to_string().contains(&line), "{record:?}");
    }
}

#[test]
fn a_command_that_its_own_version_misreads_is_found() {
    let patch = |_| vec![plain(Some(None::<u8>))];
    let rehearsed = check_upgrade(0..1, table(0, None), table(1, None), patch, patch);
    assert!(rehearsed.unwrap_err().to_string().contains("the field `value` would come back changed"));

    // It would stop every node.
    let unreadable = vec![Omitted { members: Vec::new() }];
    assert!(Typed::<Table<_>>::encode(&unreadable).is_err_and(|error| !error.maybe_applied()));
}

/// The recipe of the reference.
fn stored_ip<'de, D: serde::Deserializer<'de>>(from: D) -> Result<IpAddr, D::Error> {
    #[derive(Deserialize)]
    enum Stored {
        V4([u8; 4]),
        V6([u8; 16]),
    }

    Ok(match Stored::deserialize(from)? {
        Stored::V4(octets) => octets.into(),
        Stored::V6(octets) => octets.into(),
    })
}

#[test]
fn a_corrected_type_reads_the_unreadable_snapshots_of_release_0_1_4() {
    shapes! { struct Rescued { #[serde(deserialize_with = "stored_ip")] value: IpAddr } }

    fn rescues<Old: Shape, New: Shape>(old: Old, new: New) {
        let state = rmp_serde::to_vec_named(&Table { records: vec![old], level: 0, sample: None }).unwrap();
        let snapshot = || std::iter::once([&b"\xf7\x01\x01\x04\x00"[..], &state].concat().into());
        assert!(Typed::<Table<Old>>::check(&mut snapshot()).unwrap_err().reason.contains("at `records[0]`"));

        let mut rescued = Typed::<Table<New>>::restore(&mut snapshot()).unwrap();
        assert_eq!((&rescued.app().records, rescued.applied_index()), (&vec![new], Some(LogIndex(4))));
        assert!(rescued.begin_snapshot().is_ok());
    }

    rescues(Omitted { members: Vec::new() }, Defaulted { members: Vec::new() });
    for ip in [IP, "::1".parse().unwrap()] {
        rescues(Tagged::Record(plain(ip)), Tagged::Record(Rescued { value: ip }));
    }
}

#[test]
fn a_full_disk_says_so_if_no_snapshot_can_shrink_the_log() {
    let mut cluster = AppCluster::new(1, table(0, Some(Omitted { members: Vec::new() })));
    cluster.apply(n(1), &Vec::new());
    cluster.rig.run_for(Duration::from_secs(2));

    let disk = cluster.rig.server(n(1)).disk.clone();
    disk.set_capacity(Some(disk.used_bytes()));
    let large = Typed::<Table<Omitted>>::encode(&vec![Omitted { members: vec![1; 20_000] }]).unwrap();

    let is_reported = (0..200).any(|_| {
        cluster.submit(n(1), raft_replica::replica::Request::Propose(large.clone()));
        cluster.rig.run_for(Duration::from_millis(100));
        cluster.rig.replica(n(1)).trouble() == Some(raft_node::cluster::Trouble::LogCannotShrink)
    });
    assert!(is_reported, "{}", cluster.logged(n(1)));
}
