//! Each file covers one kind of crash or fault.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test that fails may panic")]

mod changed_files;
mod compaction;
mod crash_loop;
mod directory_owner;
mod failed_calls;
mod feature_level;
mod first_start;
mod flipped_byte;
mod full_disk;
mod golden;
mod helpers;
mod later_format;
mod lost_names;
mod missing_batch;
mod reading_back;
mod repaired;
mod reused_segments;
mod reusing;
mod scrubbing;
#[path = "../../../../tests/harness/share.rs"]
mod share;
mod sizes;
mod snapshot_helpers;
mod snapshots;
mod spares;
mod stale_tail;
mod stopping;
mod streaming;
mod torn_block;
mod torn_last_batch;
mod truncated_file;
mod verification;
mod voted_disk;
