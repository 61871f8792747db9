//! An object of an archive, and its content.

/// A page with an entry of each kind.
pub(crate) const SEED: [u8; 20] = [20, 8, 1, 2, 3, 3, 4, 5, 0, 4, 5, 1, 1, b'c', 4, 5, 2, 6, 1, 7];

/// Reads `bytes` as the object with the entries 2 to 4.
///
/// # Panics
/// If other entries are accepted.
pub fn archive(bytes: &[u8]) {
    let pages = raftd::fuzzing::read_archived(bytes);
    let indices = pages.iter().flat_map(|page| (page.previous.index + 1..).take(page.entries.len()));
    assert!(indices.eq(2..=4) || (pages.is_empty() && bytes != SEED));
}
