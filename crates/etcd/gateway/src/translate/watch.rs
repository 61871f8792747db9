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
    waiting: Vec<KeyChange>,
    waiting_bytes: usize,
}

impl Watch {
    /// The watch that a client asks for.
    ///
    /// # Errors
    /// The reason, if etcd would cancel it at once.
    pub fn new(request: &WatchCreateRequest) -> Result<Self, &'static str> {
        if request.start_revision < 0 {
            return Err("etcdserver: mvcc: required revision has been compacted");
        }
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
            waiting: Vec::new(),
            waiting_bytes: 0,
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

    pub(crate) const fn accepts_fragments(&self) -> bool {
        self.accepts_fragments
    }

    /// The events of those `changes` that its client wants.
    pub(crate) fn events(&self, changes: Vec<KeyChange>) -> impl Iterator<Item = Event> {
        changes.into_iter().filter(|change| self.wants(change)).map(event)
    }

    /// Takes changes. Returns the responses that are ready, each with its last revision, and without header and ID. They have
    /// whole revisions, or are fragments if the client accepts those.
    pub(crate) fn push(&mut self, changes: Vec<KeyChange>) -> Vec<(WatchResponse, Revision)> {
        let (mut responses, mut whole) = (Vec::new(), 0);
        for change in changes {
            let is_last = change.last;
            if self.wants(&change) {
                if self.accepts_fragments && self.waiting_bytes + change_bytes(&change) > FRAGMENT_BYTES {
                    responses.extend(self.take(self.waiting.len(), whole < self.waiting.len()));
                    whole = 0;
                }
                self.waiting_bytes += change_bytes(&change);
                self.waiting.push(change);
            }
            whole = if is_last { self.waiting.len() } else { whole };
        }
        responses.extend(self.take(whole, false));
        responses
    }

    fn wants(&self, change: &KeyChange) -> bool {
        change.revision >= self.start && if change.current.is_some() { self.has_puts } else { self.has_deletions }
    }

    /// A response with the first waiting changes, unless that is none.
    fn take(&mut self, count: usize, fragment: bool) -> Option<(WatchResponse, Revision)> {
        let revision = self.waiting.get(count.checked_sub(1)?)?.revision;
        // The rest gets a new vector: this is one of thousands of watches, which are mostly idle.
        let rest = self.waiting.split_off(count);
        self.waiting_bytes = rest.iter().map(change_bytes).sum();
        let events = std::mem::replace(&mut self.waiting, rest).into_iter().map(event).collect();
        Some((WatchResponse { events, fragment, ..WatchResponse::default() }, revision))
    }
}

/// About the memory of a change.
fn change_bytes(change: &KeyChange) -> usize {
    size_of::<Event>() + change.key.len() + change.current.iter().chain(&change.previous).map(item_bytes).sum::<usize>()
}

fn event(change: KeyChange) -> Event {
    let KeyChange { key, revision, current, previous, .. } = change;
    let kind = if current.is_some() { event_type::PUT } else { event_type::DELETE };
    // A transaction may delete a key and create it again. For etcd that key has no past.
    let previous = previous.filter(|_| current.as_ref().is_none_or(|current| current.version > 1));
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
        let responses = watch.push(changes).into_iter();
        responses.map(|(response, _)| (revisions(response.events), response.fragment)).collect()
    }

    #[test]
    fn a_response_has_whole_revisions_from_the_start_on() {
        let mut watch = Watch::new(&WatchCreateRequest { start_revision: 3, ..WatchCreateRequest::default() }).unwrap();
        assert_eq!(pushed(&mut watch, &[(2, true)], 1), []);
        assert_eq!(pushed(&mut watch, &[(3, true), (4, false)], 1), [(vec![3], false)]);
        assert_eq!(pushed(&mut watch, &[(4, false)], FRAGMENT_BYTES), []);
        assert_eq!(pushed(&mut watch, &[(4, true), (5, true)], 1), [(vec![4, 4, 4, 5], false)]);
        assert!(watch.waiting_bytes == 0 && watch.has_reached(Revision(2)) && !watch.has_reached(Revision(1)));
    }

    #[test]
    fn a_large_revision_is_split_for_a_client_that_accepts_fragments() {
        let mut watch = Watch::new(&WatchCreateRequest { fragment: true, ..WatchCreateRequest::default() }).unwrap();
        assert_eq!(pushed(&mut watch, &[(2, false); 3], FRAGMENT_BYTES / 3), [(vec![2, 2], true)]);
        assert_eq!(
            pushed(&mut watch, &[(2, true), (3, true)], FRAGMENT_BYTES / 3),
            [(vec![2, 2], false), (vec![3], false)]
        );
    }
}
