//! One watch: its filters, and the rule that a response has whole revisions, as clients resume after the last one.

use bytes::Bytes;
use etcd_api::{Event, KeyValue, WatchCreateRequest, WatchResponse, event_type, watch_filter};
use kv_client::{KeyChange, KeysWatchRequest, Revision};

use super::{item_bytes, key_value, keys, number, revision};

/// The size of a fragment, for a client that accepts them.
const FRAGMENT_BYTES: usize = 1536 << 10;

/// A watch of an etcd client.
#[derive(Debug)]
pub struct Watch {
    /// Its native watch.
    pub request: KeysWatchRequest,
    /// The first revision that the client wants. It may be in the future, which that of a native watch may not.
    start: Revision,
    has_puts: bool,
    has_deletions: bool,
    wants_progress: bool,
    accepts_fragments: bool,
    /// The changes of a revision whose last one has not come yet.
    incomplete: Vec<KeyChange>,
}

impl Watch {
    /// The watch that a client asks for.
    ///
    /// # Errors
    /// The reason, if etcd would cancel it at once.
    pub fn new(request: &WatchCreateRequest) -> Result<Self, &'static str> {
        let key = if request.key.is_empty() { Bytes::from_static(&[0]) } else { request.key.clone() };
        if !matches!(*request.range_end, [] | [0]) && request.range_end <= key {
            return Err("mvcc: watcher range is empty");
        }
        let from = revision(request.start_revision);
        Ok(Self {
            request: KeysWatchRequest { keys: keys(&key, &request.range_end), from, previous: request.prev_kv },
            start: from.unwrap_or_default(),
            has_puts: !request.filters.contains(&watch_filter::NOPUT),
            has_deletions: !request.filters.contains(&watch_filter::NODELETE),
            wants_progress: request.progress_notify,
            accepts_fragments: request.fragment,
            incomplete: Vec::new(),
        })
    }

    /// The first revision that the client wants; 0 for the next.
    pub(crate) const fn start(&self) -> Revision {
        self.start
    }

    /// Whether its client may hear of progress up to `revision`: it would resume after that.
    pub(crate) fn has_reached(&self, revision: Revision) -> bool {
        revision.next() >= self.start
    }

    pub(crate) const fn wants_progress(&self) -> bool {
        self.wants_progress
    }

    /// Takes changes. Returns the responses for the revisions that are complete, with the last revision, and without
    /// header and ID.
    pub(crate) fn push(&mut self, changes: Vec<KeyChange>) -> Option<(Vec<WatchResponse>, Revision)> {
        let rest = changes.iter().rev().take_while(|change| !change.last).count();
        let is_complete = rest < changes.len();
        self.incomplete.extend(changes);
        let whole = is_complete.then(|| self.incomplete.len() - rest)?;
        let (start, has_puts, has_deletions) = (self.start, self.has_puts, self.has_deletions);
        let is_wanted = |change: &KeyChange| {
            change.revision >= start && if change.current.is_some() { has_puts } else { has_deletions }
        };
        let (mut responses, mut size_bytes, mut last) = (Vec::<WatchResponse>::new(), 0, None);
        for change in self.incomplete.drain(..whole).filter(is_wanted) {
            size_bytes += change_bytes(&change);
            if responses.is_empty() || (self.accepts_fragments && size_bytes > FRAGMENT_BYTES) {
                responses.last_mut().into_iter().for_each(|before| before.fragment = true);
                responses.push(WatchResponse::default());
                size_bytes = change_bytes(&change);
            }
            last = Some(change.revision);
            responses.last_mut()?.events.push(event(change));
        }
        // One of thousands, mostly idle.
        self.incomplete.shrink_to(2 * rest);
        Some((responses, last?))
    }

    /// The changes that wait for the rest of their revision.
    pub(crate) fn incomplete(&self) -> &[KeyChange] {
        &self.incomplete
    }
}

/// About the memory of a change.
pub(crate) fn change_bytes(change: &KeyChange) -> usize {
    size_of::<Event>() + change.key.len() + change.current.iter().chain(&change.previous).map(item_bytes).sum::<usize>()
}

fn event(change: KeyChange) -> Event {
    let KeyChange { key, revision, current, previous, .. } = change;
    let kind = if current.is_some() { event_type::PUT } else { event_type::DELETE };
    let deleted = || KeyValue { key, mod_revision: number(revision.0), ..KeyValue::default() };
    Event { kind, kv: Some(current.map_or_else(deleted, key_value)), prev_kv: previous.map(key_value) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn deletion(revision: u64, last: bool, key_bytes: usize) -> KeyChange {
        let key = vec![b'k'; key_bytes].into();
        KeyChange { key, revision: Revision(revision), current: None, previous: None, lease_end: None, last }
    }

    /// The revisions of the events of each response, and whether it is a fragment.
    fn pushed(watch: &mut Watch, changes: &[(u64, bool)], key_bytes: usize) -> Vec<(Vec<i64>, bool)> {
        let changes = changes.iter().map(|(revision, last)| deletion(*revision, *last, key_bytes)).collect();
        let revisions = |events: Vec<Event>| events.into_iter().map(|event| event.kv.unwrap().mod_revision).collect();
        let responses = watch.push(changes).into_iter().flat_map(|(responses, _)| responses);
        responses.map(|response| (revisions(response.events), response.fragment)).collect()
    }

    #[test]
    fn a_response_has_whole_revisions_from_the_start_on() {
        let mut watch = Watch::new(&WatchCreateRequest { start_revision: 3, ..WatchCreateRequest::default() }).unwrap();
        assert_eq!(pushed(&mut watch, &[(2, true)], 1), []);
        assert_eq!(pushed(&mut watch, &[(3, true), (4, false)], 1), [(vec![3], false)]);
        assert_eq!(pushed(&mut watch, &[(4, false)], FRAGMENT_BYTES), []);
        assert_eq!(pushed(&mut watch, &[(4, true), (5, true)], 1), [(vec![4, 4, 4, 5], false)]);
        assert!(watch.incomplete().is_empty() && watch.has_reached(Revision(2)) && !watch.has_reached(Revision(1)));
    }

    #[test]
    fn a_large_revision_is_split_for_a_client_that_accepts_fragments() {
        let mut watch = Watch::new(&WatchCreateRequest { fragment: true, ..WatchCreateRequest::default() }).unwrap();
        let responses = pushed(&mut watch, &[(2, false), (2, false), (2, true)], FRAGMENT_BYTES / 3);
        assert_eq!(responses, [(vec![2, 2], true), (vec![2], false)]);
    }
}
