//! Keeps equal responses of many streams once.
//!
//! A message that has begun cannot be taken back, so a stream whose client stops reading holds on to it. Usually it is the same large
//! event for all the watchers that are stuck.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;

/// A smaller response is not worth the lock.
const MIN_SHARED_BYTES: usize = 32 << 10;

/// The large responses that are not written yet, each with the number of its streams.
#[derive(Default)]
pub(super) struct SharedResponses(Mutex<BTreeMap<Bytes, usize>>);

/// One stream's claim to a response.
struct Share {
    bytes: Bytes,
    responses: Arc<SharedResponses>,
}

impl SharedResponses {
    /// Returns bytes that equal `bytes`.
    pub(super) fn share(self: &Arc<Self>, bytes: Vec<u8>) -> Bytes {
        if bytes.len() < MIN_SHARED_BYTES {
            return bytes.into();
        }

        let own = Bytes::from(bytes.into_boxed_slice());
        let mut responses = self.lock();
        let entry = responses.entry(own);
        let bytes = entry.key().clone();
        *entry.or_default() += 1;

        Bytes::from_owner(Share { bytes, responses: Arc::clone(self) })
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<Bytes, usize>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Without the responses: they have the values of keys.
impl std::fmt::Debug for SharedResponses {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SharedResponses").finish_non_exhaustive()
    }
}

impl AsRef<[u8]> for Share {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        let mut responses = self.responses.lock();
        let Entry::Occupied(mut streams) = responses.entry(self.bytes.clone()) else { return };

        *streams.get_mut() -= 1;
        if *streams.get() == 0 {
            streams.remove();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_responses_are_kept_once_until_the_last_is_written() {
        let responses = Arc::new(SharedResponses::default());
        let share = |byte| responses.share(vec![byte; MIN_SHARED_BYTES]);
        let [first, second, other] = [1, 1, 2].map(share);
        assert_eq!(first.as_ptr(), second.as_ptr());
        assert_eq!(other, vec![2; MIN_SHARED_BYTES]);

        drop(first);
        assert_eq!(share(1).as_ptr(), second.as_ptr());

        drop((second, other));
        assert!(responses.lock().is_empty());
    }
}
