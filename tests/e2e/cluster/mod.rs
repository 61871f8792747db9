//! Replication under faults: crashes, failing disks, and changes of leader and members.

mod embedded;
mod failover;
mod feature_level;
mod full_disk;
mod leader_transfer;
mod membership;
mod slow_disks;
mod system_call_errors;
