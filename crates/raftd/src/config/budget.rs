//! The memory budget of a server, and the limits that follow from it.
//!
//! The shares add up to less than the whole, since the allocator rounds blocks up by as much as a quarter, and a snapshot keeps
//! what is overwritten meanwhile, which is up to a quarter of the state again.

use std::fs;
use std::path::Path;

use kv_store::Policy;

use super::valid::Config;

const MIB: u64 = 1 << 20;
/// What a node needs for its threads, connections and the tail of its log, however little it stores.
const BASE_BYTES: u64 = 128 * MIB;

/// How much memory the process may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Budget {
    pub(crate) memory_bytes: u64,
}

impl Budget {
    /// `--memory`, else the limit of this process's cgroup, else the machine's memory. `None` if the system reports neither.
    pub(crate) fn of(config: &Config) -> Option<Self> {
        config.settings().memory.or_else(|| available_bytes(Path::new("/"))).map(|memory_bytes| Self { memory_bytes })
    }

    /// This budget, if it sets the defaults of quota and history. One that was only detected leaves an operator's own sizing alone.
    pub(crate) fn for_defaults(self, config: &Config) -> Option<Self> {
        (config.settings().memory.is_some() || config.settings().quota_bytes.is_none()).then_some(self)
    }

    /// The quota and the history that fit.
    pub(crate) fn policy(self) -> Policy {
        let quota_bytes = (self.memory_bytes.saturating_sub(BASE_BYTES) / 5 * 2).max(self.memory_bytes / 8) / MIB * MIB;
        Policy { quota_bytes: Some(quota_bytes), history_bytes: (quota_bytes / 4).min(Policy::default().history_bytes) }
    }

    /// The limit of a buffer that gets one of so many `shares` of the memory, at most `usual_bytes`, and enough for a few requests.
    pub(crate) fn buffer_bytes(self, shares: u64, usual_bytes: usize) -> usize {
        usize::try_from((self.memory_bytes / shares).max(8 * MIB)).map_or(usual_bytes, |share| share.min(usual_bytes))
    }

    /// Whether a process of this size must not grow any more.
    pub(crate) const fn is_short(self, resident_bytes: u64) -> bool {
        resident_bytes > self.memory_bytes / 10 * 9
    }
}

/// The lowest of the machine's memory and the limits of this process's cgroups. `root` has `proc` and `sys`.
fn available_bytes(root: &Path) -> Option<u64> {
    let read = |path: &Path| fs::read_to_string(root.join(path)).unwrap_or_default();
    let (machine, groups) = (read(Path::new("proc/meminfo")), read(Path::new("proc/self/cgroup")));
    let total = machine.lines().find_map(|line| line.strip_prefix("MemTotal:")?.strip_suffix("kB"));
    let total_bytes = total.and_then(|total| total.trim().parse::<u64>().ok()?.checked_mul(1_024));
    // A group is limited by those above it too. In a container only the top of the path exists, and is the container's own.
    let limits = groups.lines().filter_map(memory_group).flat_map(|(mount, group, file)| {
        Path::new(group).ancestors().map(move |group| Path::new(mount).join(group).join(file))
    });
    limits.filter_map(|file| read(&file).trim().parse().ok()).chain(total_bytes).min()
}

/// For a line of `/proc/self/cgroup` that can limit memory: where its hierarchy is mounted, the group, and the file with the limit.
fn memory_group(line: &str) -> Option<(&'static str, &str, &'static str)> {
    let (controllers, group) = line.split_once(':')?.1.split_once(":/")?;
    if controllers.is_empty() {
        return Some(("sys/fs/cgroup", group, "memory.max"));
    }
    controllers.split(',').any(|name| name == "memory").then_some((
        "sys/fs/cgroup/memory",
        group,
        "memory.limit_in_bytes",
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn available(files: &[(&str, &str)]) -> Option<u64> {
        let root = tempfile::tempdir().unwrap();
        for (path, content) in files {
            fs::create_dir_all(root.path().join(path).parent().unwrap()).unwrap();
            fs::write(root.path().join(path), content).unwrap();
        }
        available_bytes(root.path())
    }

    #[test]
    fn the_lowest_limit_of_any_cgroup_or_the_machine_counts() {
        let machine = ("proc/meminfo", "MemTotal:           8 kB\nMemFree: 1 kB\n");
        let (unified, separate) =
            (("proc/self/cgroup", "0::/a/b\n"), ("proc/self/cgroup", "5:cpu:/x\n4:memory:/a/b\n"));
        assert_eq!(available(&[]), None);
        assert_eq!(available(&[machine, unified, ("sys/fs/cgroup/a/b/memory.max", "max\n")]), Some(8_192));
        let (own, parent) = (("sys/fs/cgroup/a/b/memory.max", "700\n"), ("sys/fs/cgroup/a/memory.max", "500\n"));
        assert_eq!(available(&[machine, unified, own]), Some(700));
        assert_eq!(available(&[machine, unified, own, parent]), Some(500));
        assert_eq!(available(&[machine, separate, ("sys/fs/cgroup/memory/memory.limit_in_bytes", "600\n")]), Some(600));
        let unlimited = ("sys/fs/cgroup/memory/a/b/memory.limit_in_bytes", "9223372036854771712\n");
        assert_eq!(available(&[machine, separate, unlimited]), Some(8_192));
    }

    #[test]
    fn the_quota_follows_the_sizing_rule() {
        let of = |mebibytes| Budget { memory_bytes: mebibytes * MIB }.policy();
        assert_eq!(of(128 + 2_560), Policy { quota_bytes: Some(1_024 * MIB), history_bytes: 256 * MIB });
        assert_eq!(of(128 + 250), Policy { quota_bytes: Some(100 * MIB), history_bytes: 25 * MIB });
        assert_eq!(of(64).quota_bytes, Some(8 * MIB));
    }
}
