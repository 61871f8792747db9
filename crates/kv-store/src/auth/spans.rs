//! Sets of keys as ranges in key order, so that a permission is found by a binary search.

use crate::model::Keys;

/// The end of a range, exclusive.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum End {
    Before(Vec<u8>),
    /// Above every key.
    Open,
}

impl End {
    pub(super) fn of(keys: &Keys) -> Self {
        keys.end().map_or(Self::Open, |end| Self::Before(end.into()))
    }

    pub(super) fn is_above(&self, key: &[u8]) -> bool {
        match self {
            Self::Before(end) => key < end.as_slice(),
            Self::Open => true,
        }
    }
}

/// Ranges by their first key. They neither overlap nor touch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Spans(Vec<(Vec<u8>, End)>);

impl Spans {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The union of these keys.
    pub(super) fn of<'a>(keys: impl Iterator<Item = &'a Keys>) -> Self {
        let mut spans: Vec<_> = keys.map(|keys| (keys.start().to_vec(), End::of(keys))).collect();
        spans.sort();
        spans.dedup_by(|(start, end), (_, earlier_end)| {
            let is_joined = !matches!(earlier_end, End::Before(gap) if gap < start);
            if is_joined && end > earlier_end {
                std::mem::swap(end, earlier_end);
            }
            is_joined
        });
        Self(spans)
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = Keys> {
        self.0.iter().map(|(start, end)| {
            let end = if let End::Before(end) = end { Some(end.clone().into()) } else { None };
            Keys::range(start.clone().into(), end)
        })
    }

    /// The end of the range that contains `key`.
    pub(super) fn reach(&self, key: &[u8]) -> Option<&End> {
        let after = self.0.partition_point(|(start, _)| start.as_slice() <= key);
        let (_, end) = self.0.get(after.checked_sub(1)?)?;
        end.is_above(key).then_some(end)
    }
}
