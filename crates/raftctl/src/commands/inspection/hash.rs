//! `hash`: whether the replicas have the same keys, and the same Redis data.

use std::fmt::Write as _;

use kv_client::Revision;
use kv_client::internal::RedisHashes;
use kv_store::StateHash;
use kv_store::protocol::AnnexPosition;

use crate::error::CommandError;
use crate::output::json::{Json, joined, json, optional};
use crate::output::text::Text;
use crate::output::{Report, Sink};
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Spec};

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "hash",
    usage: "[--rev R]",
    summary: "compare the state hashes of all nodes at one revision",
    flags: &[FlagSpec::valued("--rev", "R", "compare at revision R, a recent one, instead of the current one")],
    notes: "Exit code 1 unless all hashes are equal. A member that does not answer in time has\n\
            the hash null. Redis data has no revisions: it is compared at its latest position.",
    examples: &["hash", "hash --rev 1200"],
    parse: |arguments| Ok(Box::new(CompareHashes { revision: arguments.revision()? })),
    ..Spec::DEFAULT
}];

#[derive(Debug)]
pub(crate) struct CompareHashes {
    pub(crate) revision: Option<u64>,
}

impl Command for CompareHashes {
    type Report = Compared;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Compared, CommandError> {
        let store = session.client().state_hash(self.revision.map(Revision)).await?;
        // The others have used up one timeout already.
        let answered = store.hashes.iter().filter(|(_, hash)| hash.is_some()).map(|(id, _)| *id).collect();
        let RedisHashes { position, hashes } = session.client().redis_hashes(answered).await?;

        let redis = in_hexadecimal(hashes);
        let equal = store.is_equal() && is_equal(&redis);
        Ok(Compared {
            all: Hashes { revision: store.revision.0, hashes: in_hexadecimal(store.hashes), equal },
            redis: (!redis.is_empty()).then_some((position, redis)),
        })
    }
}

/// The answer of `hash`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Hashes {
    /// The revision at which the hashes were computed.
    pub revision: u64,
    /// By node ID: 32 hexadecimal digits, or `None` if the member did not answer in time.
    pub hashes: Vec<(u64, Option<String>)>,
    /// Whether all members answered with the same hash, also of any Redis data that they report.
    pub equal: bool,
}

/// A node and its hash, as in [`Hashes::hashes`].
type NodeHash = (u64, Option<String>);

fn in_hexadecimal(hashes: impl IntoIterator<Item = (u64, Option<StateHash>)>) -> Vec<NodeHash> {
    hashes.into_iter().map(|(id, hash)| (id, hash.map(|hash| hash.to_string()))).collect()
}

fn has_difference(hashes: &[NodeHash]) -> bool {
    let mut known = hashes.iter().filter_map(|(_, hash)| hash.as_ref());
    known.next().is_some_and(|first| known.any(|hash| hash != first))
}

fn is_equal(hashes: &[NodeHash]) -> bool {
    hashes.iter().all(|(_, hash)| hash.is_some()) && !has_difference(hashes)
}

pub(crate) struct Compared {
    pub(crate) all: Hashes,
    /// `None` if the cluster has never had a Redis client.
    pub(crate) redis: Option<(AnnexPosition, Vec<NodeHash>)>,
}

impl Report for Compared {
    fn text(&self, _: bool) -> Text {
        let mut sections = vec![(format!("revision {}", self.all.revision), &self.all.hashes)];
        sections.extend(self.redis.iter().map(|(position, hashes)| (format!("Redis position {position}"), hashes)));
        let mut out = String::new();
        for (title, hashes) in &sections {
            let _ = writeln!(out, "{title}");
            for (id, hash) in *hashes {
                let _ = writeln!(out, "node {id}  {}", hash.as_deref().unwrap_or("timed out"));
            }
        }
        let verdict = if self.all.equal {
            "equal"
        } else if sections.iter().any(|(_, hashes)| has_difference(hashes)) {
            "NOT EQUAL"
        } else {
            "not known to be equal"
        };
        Text::line(out + verdict)
    }

    fn json(&self) -> Json {
        let by_node =
            |hashes: &[NodeHash]| hashes.iter().map(|(id, hash)| (id.to_string(), json!(hash))).collect::<Json>();
        let Hashes { revision, hashes, equal } = &self.all;
        let redis =
            self.redis.as_ref().map(|(position, hashes)| json!({"position": position, "hashes": by_node(hashes)}));
        joined([
            json!({"ok": true, "op": "hash", "revision": revision, "hashes": by_node(hashes), "equal": equal}),
            optional("redis", redis),
        ])
    }

    fn is_negative(&self) -> bool {
        !self.all.equal
    }
}
