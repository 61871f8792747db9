//! Power failures of one node or all: what was not synced is lost, and no acknowledged write with it.

use super::file_system::{FileSystem, cut_power};
use super::trial::{NODES, Trial};
use super::{Report, Skipped};

/// The most acknowledged writes between two power failures.
const MOST_WRITES: u64 = 600;
/// Why a later failure is not due to a missing feature of the system.
const WORKED: &str = "it worked when the file system was created";

/// Simulates power failures, alternately of one node and of all. Each node has a file system of its own, which is recovered from its
/// journal. After each failure the cluster must resume by itself, with every acknowledged write.
///
/// # Errors
/// If this system cannot mount and shut down an ext4. Needs [`super::with_own_mounts`].
///
/// # Panics
/// If an acknowledged write is lost, the cluster does not resume, or a file system cannot be mounted.
pub fn power_cuts(cuts: u64, seed: u64) -> Result<Report, Skipped> {
    let mut cluster = Trial::cluster();
    let mut disks = Vec::new();
    for id in NODES {
        disks.push((id, FileSystem::create(cluster.node(id).data())?));
    }
    let mut trial = Trial::start(cluster, seed);
    let mut of_all = 0;
    for cut in 0..cuts {
        let chosen = trial.any_node();
        let is_of_all = cut % 2 == 1;
        of_all += u64::from(is_of_all);
        let victims: Vec<_> = disks.iter().filter(|(id, _)| is_of_all || *id == chosen).collect();
        let writes = trial.below(MOST_WRITES);
        trial.load.wait_for(writes);
        cut_power(victims.iter().map(|(_, disk)| disk)).expect(WORKED);
        for (id, disk) in &victims {
            // The server may have stopped already, because its disk fails.
            trial.cluster.node(*id).kill();
            disk.unmount().expect(WORKED);
            disk.mount().expect(WORKED);
        }
        trial.cluster.start_all();
        trial.load.wait_for(1);
        trial.load.check();
    }
    let corrupt = trial.count_in_logs("is corrupt");
    assert_eq!(corrupt, 0, "a power failure corrupts nothing");
    let (writes, cluster) = trial.finish();
    for (_, disk) in &disks {
        disk.unmount().expect(WORKED);
    }
    drop(cluster);
    Ok(Report(vec![
        (cuts - of_all, "power failures of one node"),
        (of_all, "power failures of all nodes at once, after which they elected a leader"),
        (writes, "acknowledged writes, none lost or applied twice"),
    ]))
}
