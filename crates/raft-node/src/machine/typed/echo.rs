//! Whether an earlier version of the program understands all of a command (ADR 0073).
//!
//! That version decodes the command and encodes it again. If this *echo* means the same to the later version, nothing was lost.

use raft_replica::machine::field_sums::FieldSums;
use raft_replica::machine::panics::caught;
use raft_replica::machine::unchecked::{Unchecked, in_words};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{format, state_hash};

/// Some types are encoded differently each time, such as a `HashMap` within a text. So a difference counts only if it is the same
/// for so many decodings of both sides. For a map of two entries, the chance of that is one in two thousand million.
const SAMPLES: usize = 16;

/// # Errors
/// If this version cannot decode the command.
pub(crate) fn of<T: Serialize + DeserializeOwned>(command: &[u8]) -> Result<Vec<u8>, String> {
    let decoded: T = caught(|| format::decode(command)).flatten()?;

    // A variant that is only read, and never written, shows no loss.
    Ok(caught(|| format::encode(&decoded)).flatten().unwrap_or_else(|_| command.to_vec()))
}

/// Names what `echo` has lost of `command`, if anything.
pub(crate) fn loss<T: Serialize + DeserializeOwned>(command: &[u8], echo: &[u8]) -> Option<String> {
    loss_by::<T>(|value| state_hash::by_field(value, Unchecked::default()), command, echo)
}

/// The same for tests, where the order of a list counts too.
#[cfg(feature = "testing")]
pub(crate) fn loss_with_list_order<T: Serialize + DeserializeOwned>(
    command: &[u8],
    echo: &[u8],
    unchecked: Unchecked,
) -> Option<String> {
    loss_by::<T>(|value| state_hash::by_field_with_list_order(value, unchecked), command, echo)
}

fn loss_by<T: DeserializeOwned>(sums: impl Fn(&T) -> Option<FieldSums>, command: &[u8], echo: &[u8]) -> Option<String> {
    if command == echo {
        return None;
    }

    let meaning = |bytes| format::decode::<T>(bytes).map(|value| sums(&value).unwrap_or_default());
    let fields = match meaning(echo) {
        Ok(understood) => meaning(command).ok()?.differences(&understood),
        Err(error) => return Some(format!("a value ({error})")),
    };

    let samples = |bytes| (0..SAMPLES).filter_map(move |_| meaning(bytes).ok());
    let is_lost = !fields.is_empty() && FieldSums::always_differ(samples(command), samples(echo));
    is_lost.then(|| in_words(&fields))
}

#[cfg(test)]
mod tests {
    use std::collections::HashMap;

    use serde::Deserialize;

    use super::*;

    #[derive(Serialize, Deserialize)]
    struct Order<I, P> {
        customer: Noted,
        item: I,
        plan: P,
        #[serde(default, serialize_with = "in_any_order", skip_deserializing)]
        text: (),
    }

    fn in_any_order<S: serde::Serializer>((): &(), to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&format!("{:?}", HashMap::from([(1, 1), (2, 2)])))
    }

    #[derive(Serialize, Deserialize)]
    struct Bare {}

    #[derive(Serialize, Deserialize)]
    struct Noted {
        #[serde(default)]
        note: u8,
    }

    #[derive(Serialize, Deserialize)]
    enum OldPlan {
        #[serde(other)]
        Unknown,
    }

    #[derive(Serialize, Deserialize)]
    enum Plan {
        Gold,
        Unknown,
    }

    fn lost(note: u8, plan: Plan) -> Option<String> {
        let command =
            format::encode(&Order { customer: Noted { note: 1 }, item: Noted { note }, plan, text: () }).unwrap();
        loss::<Order<Noted, Plan>>(&command, &of::<Order<Bare, OldPlan>>(&command).unwrap())
    }

    #[test]
    fn only_what_the_earlier_version_loses_counts() {
        for _ in 0..50 {
            assert_eq!(lost(0, Plan::Unknown), None);
            assert!(lost(1, Plan::Unknown).unwrap().contains("`item.note`"));
            assert!(lost(0, Plan::Gold).unwrap().contains("`plan`"));
        }
    }
}
