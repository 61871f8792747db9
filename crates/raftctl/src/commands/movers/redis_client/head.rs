//! What is known of a key before it is read, and the sizes of pages and groups that follow from it.

use bytes::Bytes;
pub(crate) use redis_state::layout::Kind;

use super::link::Request;

/// The largest string, element or key that the cluster holds.
pub(crate) const MAX_VALUE_BYTES: u64 = 16 << 20;
/// The size that a page of a collection aims at.
const PAGE_BYTES: u64 = 1 << 20;
/// The most elements of a page. The source serves nobody else while it collects them.
const PAGE_ELEMENTS: u64 = 1_000;
/// The size of the keys that are read side by side, and repeated together after a failover.
const GROUP_BYTES: u64 = 4 << 20;
/// The assumed size of an element if the source does not answer MEMORY USAGE.
const ASSUMED_ELEMENT_BYTES: u64 = 4 << 10;

/// The kind that TYPE names; `None` for a missing key and for the types of modules.
pub(crate) fn kind_named(name: &[u8]) -> Option<Kind> {
    Kind::ALL.into_iter().find(|kind| kind.name().as_bytes() == name)
}

pub(crate) fn length_request(kind: Kind, key: &Bytes) -> Request {
    let name = match kind {
        Kind::String => "STRLEN",
        Kind::List => "LLEN",
        Kind::Hash => "HLEN",
        Kind::Set => "SCARD",
        Kind::SortedSet => "ZCARD",
        Kind::Stream => "XLEN",
    };
    Request::on(name, key)
}

#[derive(Clone, Debug)]
pub(crate) struct Head {
    pub(crate) key: Bytes,
    pub(crate) kind: Kind,
    /// When it expires, since 1970.
    pub(crate) deadline_ms: Option<i64>,
    /// Whether it is a hash whose fields may have deadlines.
    pub(crate) may_lose_fields: bool,
    /// The bytes of a string, or the elements of a collection.
    pub(crate) length: u64,
    /// The source's estimate.
    pub(crate) memory_bytes: Option<u64>,
}

impl Head {
    fn size_bytes(&self) -> u64 {
        if self.kind == Kind::String {
            return self.length;
        }
        self.memory_bytes.unwrap_or(self.length.saturating_mul(ASSUMED_ELEMENT_BYTES))
    }

    pub(crate) fn page_elements(&self) -> u64 {
        (PAGE_BYTES / (self.size_bytes() / self.length.max(1)).max(1)).clamp(1, PAGE_ELEMENTS)
    }
}

/// Splits keys into groups of a bounded size. A larger key is a group of its own.
pub(crate) fn groups(heads: Vec<Head>) -> Vec<Vec<Head>> {
    let (mut groups, mut size_bytes) = (Vec::<Vec<Head>>::new(), 0_u64);
    for head in heads {
        size_bytes = size_bytes.saturating_add(head.size_bytes());
        match groups.last_mut() {
            Some(group) if size_bytes <= GROUP_BYTES => group.push(head),
            _ => {
                size_bytes = head.size_bytes();
                groups.push(vec![head]);
            }
        }
    }
    groups
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(length: u64, memory_bytes: Option<u64>) -> Head {
        Head { key: "k".into(), kind: Kind::List, deadline_ms: None, may_lose_fields: false, length, memory_bytes }
    }

    #[test]
    fn pages_shrink_as_elements_grow() {
        let heads = [list(0, Some(0)), list(9_000, Some(9_000)), list(64, Some(16 << 20)), list(2, Some(u64::MAX))];
        assert_eq!(heads.map(|head| head.page_elements()), [1_000, 1_000, 4, 1]);
        assert_eq!(list(9_000, None).page_elements(), 256);
    }

    #[test]
    fn a_large_key_is_a_group_of_its_own() {
        let heads = [1, 3, 1, 100, 0, 2].map(|size_mib| list(1, Some(size_mib << 20)));
        assert_eq!(groups(heads.into()).iter().map(Vec::len).collect::<Vec<_>>(), [2, 1, 1, 2]);
    }
}
