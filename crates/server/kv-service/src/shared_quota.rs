//! The quota of a store that shares it with the data of Redis clients.
//!
//! The store does not know that data. The leader lowers the store's replicated quota by its size instead, with the command that
//! every release applies. So all replicas refuse the same writes, whatever their version and their settings.

use kv_store::DEFAULT_QUOTA_BYTES;

/// Each change is an entry of the log, so the quota moves in so many steps instead of with each Redis command.
const STEPS: u64 = 256;

/// Returns the quota that the store should have while Redis clients use `redis_bytes` of `shared_bytes`.
pub(crate) fn left_for_store(shared_bytes: u64, redis_bytes: u64, current_bytes: Option<u64>) -> u64 {
    let step_bytes = (shared_bytes / STEPS).max(1);
    let left_beside = |used_bytes: u64| lowered(shared_bytes, used_bytes / step_bytes * step_bytes);

    // A queue whose size swings around a step must not move the quota each time, so the quota rises half a step late.
    let lagging_bytes = left_beside(redis_bytes + step_bytes / 2);
    if current_bytes == Some(lagging_bytes) { lagging_bytes } else { left_beside(redis_bytes) }
}

fn lowered(shared_bytes: u64, taken_bytes: u64) -> u64 {
    match shared_bytes.saturating_sub(taken_bytes) {
        // Operators and their tools read 0 as unlimited.
        0 => 1,
        // A leader would take exactly this for the quota of an earlier release, and keep it forever.
        DEFAULT_QUOTA_BYTES if taken_bytes > 0 => DEFAULT_QUOTA_BYTES - 1,
        left_bytes => left_bytes,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_quota_follows_the_redis_data_in_steps_and_ignores_small_swings() {
        let mut current = None;
        let quotas = [0, 99, 100, 99, 101, 50, 49, 12_345, 25_600, 99_999, 0].map(|redis_bytes| {
            let quota_bytes = left_for_store(25_600, redis_bytes, current);
            current = Some(quota_bytes);
            quota_bytes
        });
        assert_eq!(quotas, [25_600, 25_600, 25_500, 25_500, 25_500, 25_500, 25_600, 13_300, 1, 1, 25_600]);
    }

    #[test]
    fn a_lowered_quota_never_looks_like_that_of_an_earlier_release() {
        assert_eq!(left_for_store(2 * DEFAULT_QUOTA_BYTES, DEFAULT_QUOTA_BYTES, None), DEFAULT_QUOTA_BYTES - 1);
    }
}
