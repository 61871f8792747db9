//! A file that is given to `raftd restore` as a snapshot of etcd.

use etcd_gateway::snapshot::{Export, restore};
use kv_store::{KvStore, Limits, RestoringStore};
use ring::digest::{SHA256, digest};

use crate::{snapshot, users};

const PAGE_BYTES: usize = 4_096;
/// In an input it stands for the zeros up to the end of a page. Without it, most mutations would hit those.
const PAGE_END: &[u8] = b"\xffend";

/// Whatever is accepted is a store whose own snapshots can be restored.
pub fn etcd_snapshot(bytes: &[u8]) {
    drop(restore(&bytes.to_vec(), |_| Ok(())));
    let (mut file, mut rest) = (Vec::new(), bytes);
    while !rest.is_empty() && file.len() < 64 * PAGE_BYTES {
        let end = rest.windows(PAGE_END.len()).position(|window| window == PAGE_END).unwrap_or(rest.len());
        file.extend(rest.iter().take(end));
        file.resize(file.len().next_multiple_of(PAGE_BYTES), 0);
        rest = rest.get(end + PAGE_END.len()..).unwrap_or_default();
    }
    file.extend(digest(&SHA256, &file).as_ref());
    let Ok(store) = restore(&file, |_| Ok(())) else { return };
    let mut restoring = RestoringStore::new(Limits::default());
    restoring.push(&snapshot::write(&store)).expect("a store writes valid snapshots");
    assert_eq!(restoring.finish().map(|twin| twin.state_hash()), Ok(store.recompute_hash()));
}

pub(crate) fn seeds(keys: &KvStore) -> [(&'static str, Vec<u8>); 2] {
    [("keys", seed(keys)), ("users", seed(&users::store(&users::entries())))]
}

fn seed(store: &KvStore) -> Vec<u8> {
    let (mut export, mut file) = (Export::new(tempfile::tempfile().expect("a temporary file")), Vec::new());
    export.push(&snapshot::write(store)).and_then(|()| export.finish(|_| &mut file)).expect("the store is sound");
    let shortened = file.chunks(PAGE_BYTES).flat_map(|page| {
        let used = page.iter().rposition(|byte| *byte != 0).map_or(1, |last| last + 1);
        page.iter().take(used).chain(PAGE_END).copied()
    });
    shortened.collect()
}
