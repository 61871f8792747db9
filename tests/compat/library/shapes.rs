//! Generates the types of a program from the usual attributes and containers of serde, and values of them.
//!
//! A real type for each seed would compile the whole node again. So one recursive type has a variant for each attribute and
//! container, and a seed decides how they are nested.

use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};
use std::hash::{Hash, Hasher};
use std::net::IpAddr;

use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

macro_rules! types {
    ($($item:item)*) => { $(#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)] $item)* };
}

type Inner = Box<Shape>;

types! {
    pub(crate) enum Shape {
        Unit,
        Number(i64),
        Wide(u128),
        Text(String),
        Address(IpAddr),
        Optional(Option<Inner>),
        Pair(Inner, Inner),
        List(VecDeque<Shape>),
        Set(HashSet<Shape>),
        Map(HashMap<String, Shape>),
        Keyed(HashMap<Shape, u8>),
        Tagged(Tagged),
        Adjacent(Adjacent),
        Untagged(Untagged),
        Grant(Grant),
        Open(Open),
        Record(Record),
        Json { json: JsonText },
    }

    #[serde(tag = "type")]
    pub(crate) enum Tagged { Empty, Full { value: Inner }, #[serde(other)] Unknown }
    #[serde(tag = "type", content = "data")]
    pub(crate) enum Adjacent { Empty, Full(Inner) }
    #[serde(untagged)]
    pub(crate) enum Untagged { Left { left: Inner }, Right { right: Inner } }

    pub(crate) struct Grant { user: u8, #[serde(flatten)] scope: Option<Scope> }
    pub(crate) enum Scope { Team(Inner), Project(Inner) }
    pub(crate) struct Open { id: u8, #[serde(flatten)] rest: HashMap<String, Shape> }

    #[serde(rename_all = "camelCase", deny_unknown_fields)]
    pub(crate) struct Record {
        #[serde(alias = "former")]
        main_value: Inner,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        tags: Vec<u8>,
        #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
        patch: Option<Option<u8>>,
        #[serde(default, skip_serializing)]
        retired: u8,
    }

    #[serde(transparent)]
    pub(crate) struct JsonText(#[serde(serialize_with = "to_text", deserialize_with = "from_text")] pub(crate) HashMap<u8, u8>);
}

/// Enough to give each set an order of its own.
impl Hash for Shape {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        rmp_serde::to_vec(self).map_or(0, |encoded| encoded.len()).hash(hasher);
    }
}

/// The usual way to keep `Some(None)`.
fn present<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Option<u8>>, D::Error> {
    Option::deserialize(from).map(Some)
}

fn to_text<S: Serializer>(map: &HashMap<u8, u8>, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_str(&serde_json::to_string(map).map_err(serde::ser::Error::custom)?)
}

fn from_text<'de, D: Deserializer<'de>>(from: D) -> Result<HashMap<u8, u8>, D::Error> {
    serde_json::from_str(&String::deserialize(from)?).map_err(serde::de::Error::custom)
}

/// Values of the type that `seed` stands for, each with a key. Those that do not survive their encoding are left out.
pub(crate) fn values(seed: u64) -> BTreeMap<u64, Shape> {
    let mut random = Pcg64Mcg::seed_from_u64(seed);
    // Small seeds go through all outermost kinds.
    let layers = [seed, random.next_u64(), random.next_u64(), random.next_u64()];

    let survives = |value: &Shape| {
        let encoded = rmp_serde::to_vec_named(value).unwrap_or_default();
        rmp_serde::from_slice(&encoded).is_ok_and(|copy: Shape| copy == *value)
    };
    (0..6).map(|key| (key, draw(&layers, &mut random))).filter(|(_, value)| survives(value)).collect()
}

/// `layers` has the kind of the value, then that of its parts, and so on.
fn draw(layers: &[u64], random: &mut Pcg64Mcg) -> Shape {
    let choice = random.next_u64();
    let [small, size, coin, ..] = choice.to_le_bytes();
    let is_first = coin % 2 == 0;
    let items = 0..size % 5;

    let [kind, inner @ ..] = layers else { return Shape::Unit };
    if inner.is_empty() {
        return match kind % 8 {
            0 => Shape::Unit,
            1 => Shape::Wide(u128::from(choice) << 60),
            2 => Shape::Address(IpAddr::from([127, 0, 0, small])),
            3..=5 => Shape::Number(choice.cast_signed() >> (small % 64)),
            _ => Shape::Text("é".repeat(items.len())),
        };
    }

    let mut part = || Box::new(draw(inner, random));
    match kind % 13 {
        0 => Shape::Optional(is_first.then(part)),
        1 => Shape::Pair(part(), part()),
        2 => Shape::List(items.map(|_| *part()).collect()),
        3 => Shape::Set(items.map(|_| *part()).collect()),
        4 => Shape::Map(items.map(|key| (key.to_string(), *part())).collect()),
        5 => Shape::Keyed(items.map(|value| (*part(), value)).collect()),
        6 => Shape::Tagged(if is_first { Tagged::Full { value: part() } } else { Tagged::Empty }),
        7 => Shape::Adjacent(if is_first { Adjacent::Full(part()) } else { Adjacent::Empty }),
        8 => {
            Shape::Untagged(if is_first { Untagged::Left { left: part() } } else { Untagged::Right { right: part() } })
        }
        9 => {
            let scope = if is_first { Scope::Team(part()) } else { Scope::Project(part()) };
            Shape::Grant(Grant { user: small, scope: (!items.is_empty()).then_some(scope) })
        }
        10 => Shape::Open(Open { id: small, rest: items.map(|key| (key.to_string(), *part())).collect() }),
        11 => {
            let patch = is_first.then_some((small % 2 == 0).then_some(small));
            Shape::Record(Record { main_value: part(), tags: items.collect(), patch, retired: 0 })
        }
        _ => Shape::Json { json: JsonText(items.map(|key| (key, small)).collect()) },
    }
}
