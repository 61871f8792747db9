//! `check_upgrade` finds mistakes that leave all values and replies as they were, and accepts the same changes at the right level.

use std::collections::{BTreeSet, HashSet};

use raft_node::testing::check_upgrade;
use raft_node::{App, Committed, FeatureLevels};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

trait Jobs: IntoIterator<Item = u8> + FromIterator<u8> + Serialize + DeserializeOwned + Send + 'static {}
impl Jobs for Vec<u8> {}
impl Jobs for BTreeSet<u8> {}

/// What a version does. It is no part of the state.
#[derive(Clone, Copy, Default)]
struct Version {
    supported: u32,
    /// From this level on, the latest job comes first.
    prepends_from: Option<u32>,
}

#[derive(Serialize, Deserialize)]
#[serde(bound = "")]
struct Queue<J, const NEEDED: u32> {
    jobs: Vec<u8>,
    /// Its order differs on each node, which is no mistake.
    seen: HashSet<u8>,
    #[serde(skip)]
    version: Version,
    #[serde(skip)]
    command: std::marker::PhantomData<J>,
}

impl<J: Jobs, const NEEDED: u32> App for Queue<J, NEEDED> {
    type Command = J;
    type Reply = ();

    fn apply(&mut self, jobs: J, entry: Committed) {
        let prepends = self.version.prepends_from.is_some_and(|level| entry.level >= level);

        for job in jobs {
            self.jobs.insert(if prepends { 0 } else { self.jobs.len() }, job);
            self.seen.insert(job);
        }
    }

    fn restored(&mut self, previous: &mut Self) {
        self.version = previous.version;
    }

    fn feature_levels(&self) -> FeatureLevels {
        FeatureLevels::up_to(self.version.supported)
    }

    fn level_of(_: &J) -> u32 {
        NEEDED
    }
}

fn queue<J, const NEEDED: u32>(version: Version) -> impl Fn() -> Queue<J, NEEDED> {
    move || Queue { jobs: Vec::new(), seen: HashSet::new(), version, command: std::marker::PhantomData }
}

fn jobs<J: Jobs>(random: u64) -> J {
    random.to_le_bytes().into_iter().take(2).collect()
}

/// The old version's commands are of the type `Old`, and the new one's need the level `NEEDED`.
fn rehearse<Old: Jobs, const NEEDED: u32>(new: Version) -> Result<(), String> {
    let result = check_upgrade(0..1, queue::<Old, 0>(Version::default()), queue::<Vec<u8>, NEEDED>(new), jobs, jobs);
    result.map_err(|violation| violation.to_string())
}

#[test]
fn a_list_whose_order_changes_too_early_is_found() {
    assert_eq!(rehearse::<Vec<u8>, 0>(Version { supported: 1, prepends_from: Some(1) }), Ok(()));

    let violation = rehearse::<Vec<u8>, 0>(Version { supported: 1, prepends_from: Some(0) }).unwrap_err();
    assert!(violation.contains("differ in the field `jobs`"), "{violation}");
}

#[test]
fn a_command_whose_order_the_old_version_loses_is_found() {
    let new = Version { supported: 1, prepends_from: None };
    assert_eq!(rehearse::<BTreeSet<u8>, 1>(new), Ok(()));

    let violation = rehearse::<BTreeSet<u8>, 0>(new).unwrap_err();
    assert!(violation.contains("which the old version loses"), "{violation}");
}

#[test]
fn a_command_above_the_level_of_its_own_version_is_found() {
    let violation = rehearse::<Vec<u8>, 1>(Version::default()).unwrap_err();
    assert!(violation.contains("would never be applied"), "{violation}");
}
