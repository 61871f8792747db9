//! What the pairs of sorted sets and streams mean, for tools that have no executor. docs/internals/formats-redis.md has the layouts.

use bytes::Bytes;

use crate::encoding::{take_bytes, take_number};

/// The member and the score in an element of a sorted set; `None` for those of its index.
pub fn scored_member(element: &Bytes) -> Option<(Bytes, f64)> {
    const SIGN: u64 = 1 << 63;
    let (score, member) = element.strip_prefix(&[0])?.split_first_chunk()?;
    let sortable = u64::from_be_bytes(*score);
    Some((element.slice_ref(member), f64::from_bits(if sortable & SIGN == 0 { !sortable } else { sortable & !SIGN })))
}

/// One pair of a stream. They are stored in this order, with the consumers and the pending entries group by group. IDs are text.
#[derive(Debug)]
#[expect(missing_docs, reason = "the names are those of `XINFO STREAM FULL`")]
pub enum StreamPart {
    Counters { last_id: Bytes, entries_added: i64, max_deleted_id: Bytes },
    Entry { id: Bytes, fields: Vec<Bytes> },
    Group { number: u64, name: Bytes, last_delivered: Bytes, entries_read: Option<i64> },
    Consumer { group: u64, number: u64, name: Bytes },
    Pending { group: u64, consumer: u64, id: Bytes, delivered_ms: i64, deliveries: i64 },
}

impl StreamPart {
    /// Returns `None` for the pairs that only index others.
    pub fn decode(element: &Bytes, value: &Bytes) -> Option<Self> {
        Some(match element.split_first()? {
            (0, _) => {
                let [_, deleted_ms, deleted_sequence, _, ms, sequence, added] = numbers(value);
                let max_deleted_id = id(deleted_ms, deleted_sequence);
                Self::Counters { last_id: id(ms, sequence), entries_added: added.cast_signed(), max_deleted_id }
            }
            (1, id) => {
                let mut rest = &value[..];
                let fields = std::iter::from_fn(|| take_bytes(&mut rest)).map(|field| value.slice_ref(field));
                Self::Entry { id: stored_id(id)?, fields: fields.collect() }
            }
            (2, name) => {
                let [number, _, ms, sequence, read] = numbers(value);
                let entries_read = read.checked_sub(1).map(u64::cast_signed);
                Self::Group { number, name: element.slice_ref(name), last_delivered: id(ms, sequence), entries_read }
            }
            (_, mut rest) => Self::of_group(take_number(&mut rest)?, rest, value)?,
        })
    }

    fn of_group(group: u64, element: &[u8], value: &Bytes) -> Option<Self> {
        match element.split_first()? {
            (1, mut number) => Some(Self::Consumer { group, number: take_number(&mut number)?, name: value.clone() }),
            (2, id) => {
                let [consumer, delivered_ms, deliveries] = numbers(value);
                let [delivered_ms, deliveries] = [delivered_ms, deliveries].map(u64::cast_signed);
                Some(Self::Pending { group, consumer, id: stored_id(id)?, delivered_ms, deliveries })
            }
            _ => None,
        }
    }
}

fn numbers<const N: usize>(mut bytes: &[u8]) -> [u64; N] {
    std::array::from_fn(|_| take_number(&mut bytes).unwrap_or_default())
}

fn id(ms: u64, sequence: u64) -> Bytes {
    format!("{ms}-{sequence}").into()
}

fn stored_id(bytes: &[u8]) -> Option<Bytes> {
    let both = u128::from_be_bytes(bytes.try_into().ok()?);
    Some(id((both >> 64) as u64, both as u64))
}
