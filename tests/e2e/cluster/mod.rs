//! Replication under faults: crashes, failing disks, and changes of leader and members.

mod disk_faults;
mod durability;
mod embedded;
mod failover;
mod feature_level;
mod full_disk;
mod leader_transfer;
mod membership;
mod snapshots;
mod stalled_disk;
