//! A user's program in two versions. It runs one node, and answers each line of its input with one line.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_node::{App, Committed, FeatureLevels, Handle, Node, NodeConfig, Typed};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::shapes::{Shape, values};

const TIMEOUT: Duration = Duration::from_secs(30);

/// The fields that a version adds to the commands and the state.
pub(crate) trait Version: Default + Serialize + DeserializeOwned + Send + 'static {
    fn levels() -> FeatureLevels;
}

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct First {}

impl Version for First {
    fn levels() -> FeatureLevels {
        FeatureLevels::default()
    }
}

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Second {
    #[serde(default)]
    note: String,
}

impl Version for Second {
    fn levels() -> FeatureLevels {
        FeatureLevels::up_to(1).held_at(std::env::args().any(|word| word == "held").then_some(0))
    }
}

#[derive(Default, Serialize, Deserialize)]
struct Store<V> {
    by_seed: BTreeMap<u64, BTreeMap<u64, Shape>>,
    added: V,
}

#[derive(Serialize, Deserialize)]
struct Put<V> {
    seed: u64,
    /// If they are missing, each replica generates them.
    values: Option<BTreeMap<u64, Shape>>,
    level: u32,
    added: V,
}

impl<V: Version> App for Store<V> {
    type Command = Put<V>;
    type Reply = ();

    fn apply(&mut self, put: Put<V>, _: Committed) {
        self.by_seed.insert(put.seed, put.values.unwrap_or_else(|| values(put.seed)));
    }

    fn feature_levels(&self) -> FeatureLevels {
        V::levels()
    }

    fn level_of(put: &Put<V>) -> u32 {
        put.level
    }
}

/// Ends with its input.
pub(crate) async fn run<V: Version>(id: u64, directory: &str, addresses: &[&str]) {
    let mut config = NodeConfig::member(id, addresses, directory).unwrap();
    config.segment_size_bytes = 256 << 10;
    config.state_check_interval = Duration::from_millis(300);
    let node = Node::start(config, Typed::new(Store::<V>::default())).unwrap();

    for line in std::io::stdin().lines() {
        let answer = serve(&node.handle(), &line.unwrap(), directory).await;
        println!("{}", answer.unwrap_or_else(|error| format!("error: {error}")));
    }
}

async fn serve<V: Version>(
    node: &Handle<Typed<Store<V>>>,
    line: &str,
    directory: &str,
) -> Result<String, Box<dyn std::error::Error>> {
    let (verb, seed) = line.split_once(' ').unwrap_or((line, "0"));
    let seed = seed.parse()?;
    let put = |values, level| node.call(Put { seed, values, level, added: V::default() }, TIMEOUT);

    match verb {
        "put" => put(Some(values(seed)), 0).await?,
        "generate" => put(None, 0).await?,
        "put-at-new-level" => put(Some(values(seed)), 1).await?,
        "backup" => _ = node.backup(format!("{directory}.backup"), TIMEOUT).await?,
        "intact" => {
            let mut stored = node.read(TIMEOUT, |machine| machine.app().by_seed.clone()).await?;
            stored.retain(|seed, stored| *stored == values(*seed));
            return Ok(format!("{:?}", stored.keys()));
        }
        _ => return Err("unknown request".into()),
    }
    Ok("ok".to_owned())
}
