//! A serde type that does not survive its encoding is reported, and so is a change of a type that loses data.

use std::collections::{BTreeMap, HashMap};
use std::fmt::Debug;
use std::net::IpAddr;
use std::time::Duration;

use raft_node::testing::{ViolationKind, check, check_upgrade};
use raft_node::{App, Committed, FeatureLevels, LogIndex, StateMachine, Typed};
use serde::de::DeserializeOwned;
use serde::ser::SerializeStruct;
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
    assert!(!upgraded.logged(n(1)).contains("dropping"));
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
        (complaint(plain(Some(None::<u8>))), "`records.value` has a `Some`"),
        (complaint(plain(plain(Some(json!(null))))), "`records.value.value` has a `Some`"),
        (complaint(Untagged::<Defaulted, _>::Second(plain(1))), "the field `records.value` is lost"),
    ] {
        assert!(complaint.as_ref().is_some_and(|complaint| complaint.contains(words)), "{words}: {complaint:?}");
    }
}

/// The change may be meant, and equal values may differ in their encodings.
#[test]
fn a_state_that_comes_back_changed_gets_a_warning_and_its_snapshots() {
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
        (Changing::Cache(Cached { cache: Activity::Busy { job: 1 } }), "cache.job"),
        (Changing::Flat(Flat { inner: Traced { trace: Some(1) } }), ""),
    ] {
        let mut cluster = AppCluster::new(1, table(0, Some(sample.clone())));
        cluster.apply(n(1), &Vec::new());
        assert!(cluster.take_snapshot(n(1)));

        let words = format!("the field `{}` comes back changed", format!("records.{field}").trim_end_matches('.'));
        assert_eq!(cluster.logged(n(1)).matches(&words).count(), 1);

        let upgraded = cluster.restart_as(table(1, Some(sample.clone()))).unwrap();
        assert_eq!(upgraded.rig.replica(n(1)).feature_level(), 1, "{sample:?}");

        // Only the author knows whether the change matters.
        let new_command = |_| Typed::<Table<Changing>>::encode(&Vec::new()).unwrap();
        let violation = check(0..1, move |_| Typed::new(table(0, Some(sample.clone()))()), new_command).unwrap_err();
        violation.recording.iter().for_each(|page| std::fs::remove_file(page).unwrap());
        assert_eq!(violation.kind, ViolationKind::Snapshot);
    }
}

/// Its label is derived, and is written only if there is one.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize)]
struct Labelled {
    id: u8,
    #[serde(skip)]
    label: Option<u8>,
}

impl Serialize for Labelled {
    fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let mut record = to.serialize_struct("Labelled", 1 + usize::from(self.label.is_some()))?;
        record.serialize_field("id", &self.id)?;
        if let Some(label) = &self.label {
            record.serialize_field("label", label)?;
        }
        record.end()
    }
}

#[test]
fn a_snapshot_is_refused_for_a_field_only_if_its_record_comes_back_as_another_type() {
    shapes! {
        enum Record { Alone(Labelled), InVariant(Untagged<u8, Labelled>), Contact(Contact) }
        #[serde(untagged)] enum Contact { Guest { id: u8 }, Member { id: u8, mail: u8 } }
    }
    let labelled = Labelled { id: 1, label: Some(2) };

    for (sample, is_taken) in [
        (Record::Alone(labelled.clone()), true),
        (Record::InVariant(Untagged::Second(labelled)), true),
        (Record::Contact(Contact::Member { id: 1, mail: 2 }), false),
    ] {
        let mut machine = Typed::new(Table { records: vec![sample.clone()], level: 0, sample: None });
        assert_eq!(machine.begin_snapshot().is_ok(), is_taken, "{sample:?}");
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

/// Upgrades a node that has a record in its log, and one that has it in a snapshot. Returns what both make of it, and
/// whether they report a dropped field. A refusal must name `words`, and leave the data to the old version.
fn upgraded<Old: Shape, New: Shape>(record: Old, words: &str) -> Option<(New, bool)> {
    let [from_log, from_snapshot] = [false, true].map(|takes_snapshot| {
        let mut old = AppCluster::new(1, table::<Old>(0, None));
        old.apply(n(1), &vec![record.clone()]);
        assert!(!takes_snapshot || old.take_snapshot(n(1)));

        match old.restart_as(table::<New>(1, None)) {
            Ok(new) => Some((new.app(n(1)).records[0].clone(), new.logged(n(1)).contains("mail`, which this version"))),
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
        ($(($old:expr, $new:expr),)*) => { assert_eq!(upgraded(($($old,)*), ""), Some((($($new,)*), false))) };
    }

    // Alone, since a neighbour that keeps the old name would hide a false warning.
    keeps!((USER, Aliased { id: 300, email: Some(1) }),);
    keeps!(
        (USER, Extended { visits: 0, mail: Some(1), id: 300 }),
        (Tagged::Record(USER), Tagged::Record(Aliased { id: 300, email: Some(1) })),
        (USER, Retired { id: 300, mail: Some(1), email: None }),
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

/// It may be meant, and a rollback looks the same.
#[test]
fn a_field_that_is_removed_or_renamed_gets_a_warning_and_fails_the_rehearsal() {
    shapes! {
        enum Old { A(User), B(User), C(User), D(Tagged<User>), E(Flat<User>), F(Untagged<u8, User>), G(BTreeMap<u8, User>), H(Plain<User>), I(User, User), J(User) }
        enum New { A(Removed), B(Renamed), C(Moved), D(Tagged<Renamed>), E(Flat<Renamed>), F(Untagged<u8, Renamed>), G(BTreeMap<u8, Renamed>), H(Holder), I(User, Renamed), J(AsLong) }
        struct AsLong { id: u16, post: Option<u8> }
    }

    for record in [
        Old::A(USER),
        Old::B(USER),
        Old::C(USER),
        Old::D(Tagged::Record(USER)),
        Old::E(Flat { inner: USER }),
        Old::F(Untagged::Second(USER)),
        Old::G([(1, USER), (2, USER)].into()),
        Old::H(plain(USER)),
        Old::I(User { mail: Some(2), ..USER }, USER),
        Old::J(USER),
    ] {
        assert!(matches!(upgraded::<_, New>(record.clone(), ""), Some((_, true))), "{record:?}");

        let mut old = AppCluster::new(1, table::<Old>(0, None));
        old.apply(n(1), &vec![record.clone()]);
        let at_the_same_level = old.restart_as(table::<New>(0, None)).unwrap();
        assert!(at_the_same_level.logged(n(1)).contains("mail`, which this version"));

        let rehearsed =
            check_upgrade(0..1, table(0, None), table::<New>(1, None), |_| vec![record.clone()], |_| Vec::new());
        assert!(rehearsed.unwrap_err().to_string().contains("mail` of a command"), "{record:?}");
    }
}

#[test]
fn only_proof_halts_an_upgrade_and_a_suspicion_gets_a_warning() {
    shapes! {
        enum Old {
            Struct(User), Variant { mail: u8 }, Tagged(Tagged<User>), InMap(BTreeMap<String, User>),
            Namesake(Vec<Ticket>), InUntagged(Plain<User>), InFlat(Plain<User>),
            RetiredUntagged(User), RetiredFlat(User), AliasFlat(User), FlatCache(User),
        }
        enum New {
            Struct(Renamed), Variant { email: Option<u8> }, Tagged(Tagged<Renamed>), InMap(BTreeMap<String, Renamed>),
            Namesake(Vec<NewTicket>), InUntagged(Untagged<Plain<Renamed>, Defaulted>), InFlat(Flat<Option<Plain<Renamed>>>),
            RetiredUntagged(Alike), RetiredFlat(Flat<Option<Retired>>), AliasFlat(Flat<Option<Aliased>>), FlatCache(Flat<Cache>),
        }

        enum Ticket { Open {}, Closed { mail: u8 } }
        enum NewTicket { Open { #[serde(skip_serializing_if = "Option::is_none")] mail: Option<u8> }, Closed {} }
        #[serde(untagged)] enum Alike { Full { id: u16, #[serde(skip_serializing)] mail: Option<u8> }, Short { id: u16 } }
        struct Cache { id: u16, #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")] mail: Option<u8> }
    }

    for (record, halts) in [
        (Old::Struct(USER), true),
        (Old::Variant { mail: 1 }, true),
        (Old::Tagged(Tagged::Record(USER)), true),
        (Old::InMap([("key".to_owned(), USER)].into()), true),
        // These lose data, but look like the sound ones below.
        (Old::Namesake(vec![Ticket::Open {}, Ticket::Closed { mail: 1 }]), false),
        (Old::InUntagged(plain(USER)), false),
        (Old::InFlat(plain(USER)), false),
        // These are sound.
        (Old::RetiredUntagged(USER), false),
        (Old::RetiredFlat(USER), false),
        (Old::AliasFlat(USER), false),
        (Old::FlatCache(USER), false),
    ] {
        for takes_snapshot in [false, true] {
            let mut old = AppCluster::new(1, table::<Old>(0, None));
            old.apply(n(1), &vec![record.clone()]);
            assert!(!takes_snapshot || old.take_snapshot(n(1)));

            let new = old.restart_as(table::<New>(1, None)).unwrap();
            assert!(new.logged(n(1)).contains("mail`, which this version"), "{record:?}");
            assert_eq!(new.rig.replica(n(1)).feature_level() == 0, halts, "{record:?}");
        }
    }
}

#[test]
fn a_field_that_an_old_node_sends_during_the_upgrade_gets_a_warning_too() {
    let mut upgraded = Typed::new(table::<Renamed>(1, None)());
    upgraded.apply(LogIndex(9), raft_core::ClusterTime(0), &Typed::<Table<User>>::encode(&vec![USER]).unwrap());

    assert_eq!(upgraded.typed().unwrap().take_dropped_fields(), ["mail"]);
}

#[test]
fn a_command_that_its_own_version_misreads_is_found() {
    let patch = |_| vec![plain(Some(None::<u8>))];
    let rehearsed = check_upgrade(0..1, table(0, None), table(1, None), patch, patch);
    assert!(rehearsed.unwrap_err().to_string().contains("the field `value` of a command is changed"));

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
