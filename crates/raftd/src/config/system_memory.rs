//! How much memory the system lets this process use.
//!
//! | limit | set by | read from |
//! |---|---|---|
//! | the machine | | `/proc/meminfo` |
//! | cgroup v2 | `MemoryMax=`, `MemoryHigh=`, containers | `memory.max` and `memory.high` of the group and of those above it |
//! | cgroup v1 | `MemoryLimit=`, containers | `memory.limit_in_bytes` of the same groups, and `memory.stat` for hidden ones |
//! | resource limits | `LimitAS=`, `LimitDATA=`, `ulimit` | `/proc/self/limits` |
//!
//! `memory.min`, `memory.low` and the soft limit of v1 are reservations, which a process may exceed freely. Swap adds nothing,
//! because a node that swaps misses its heartbeats.

use std::fs;
use std::path::{Component, Path, PathBuf};

/// Returns the lowest of all limits; `None` if the system reports none. `root` has `proc` and the mounts.
pub(super) fn available_bytes(root: &Path) -> Option<u64> {
    let resource_limits =
        ["Max address space", "Max data size"].map(|name| number_after(name, &root.join("proc/self/limits")));
    let group_limits = [Version::V1, Version::V2].map(|version| cgroup_limit(root, version));
    resource_limits.into_iter().chain(group_limits).chain([machine_bytes(root)]).flatten().min()
}

/// The memory of the whole machine.
pub(crate) fn machine_bytes(root: &Path) -> Option<u64> {
    let reported_kib = number_after("MemTotal:", &root.join("proc/meminfo"));
    reported_kib.map_or_else(crate::platform::memory_without_proc, |kib| kib.checked_mul(1_024))
}

/// The lowest limit in one hierarchy. A system may have both at once.
fn cgroup_limit(root: &Path, version: Version) -> Option<u64> {
    let groups = read(&root.join("proc/self/cgroup"));
    let group = groups.lines().find_map(|line| version.group_in(line))?;

    let mount_table = read(&root.join("proc/self/mountinfo"));
    let mut mounts: Vec<Mount> = mount_table.lines().filter_map(|line| version.mount_in(line)).collect();
    if mounts.is_empty() {
        mounts.push(version.usual_mount());
    }
    let folders = mounts.iter().flat_map(|mount| mount.folders_of(group));
    folders.flat_map(|folder| version.limits_in(&root.join(folder))).flatten().min()
}

/// A version of cgroups.
#[derive(Clone, Copy)]
enum Version {
    V1,
    V2,
}

impl Version {
    /// The group in a line of `/proc/self/cgroup`, if that is about this version's memory controller.
    fn group_in(self, line: &str) -> Option<&Path> {
        let (_number, rest) = line.split_once(':')?;
        let (controllers, group) = rest.split_once(':')?;
        let limits_memory = match self {
            Self::V1 => lists_memory(controllers),
            Self::V2 => controllers.is_empty(),
        };
        limits_memory.then_some(Path::new(group))
    }

    /// The mount in a line of `/proc/self/mountinfo`, if that has this version's memory controller.
    fn mount_in(self, line: &str) -> Option<Mount> {
        let (mount, file_system) = line.split_once(" - ")?;
        let kind = file_system.split(' ').next()?;
        let options = file_system.rsplit(' ').next()?;
        let limits_memory = match self {
            Self::V1 => kind == "cgroup" && lists_memory(options),
            Self::V2 => kind == "cgroup2",
        };
        let mut paths = mount.split(' ').skip(3);
        let top_group = unescape(paths.next()?);
        let folder = unescape(paths.next()?.trim_start_matches('/'));
        limits_memory.then_some(Mount { top_group, folder })
    }

    /// For sandboxes that do not list their mounts.
    fn usual_mount(self) -> Mount {
        let folder = match self {
            Self::V1 => "sys/fs/cgroup/memory",
            Self::V2 => "sys/fs/cgroup",
        };
        Mount { top_group: "/".into(), folder: folder.into() }
    }

    fn limits_in(self, folder: &Path) -> [Option<u64>; 2] {
        let number_in = |file| limit_in(read(&folder.join(file)).trim());
        match self {
            Self::V1 => {
                let inherited = number_after("hierarchical_memory_limit", &folder.join("memory.stat"));
                [number_in("memory.limit_in_bytes"), inherited]
            }
            // Above `memory.high` the kernel kills nothing, but throttles the process until it is of no use.
            Self::V2 => [number_in("memory.max"), number_in("memory.high")],
        }
    }
}

/// A mount of a hierarchy of cgroups, or of a part of one.
struct Mount {
    /// The group that is mounted. A container without a cgroup namespace gets its own group, under the host's name for it.
    top_group: PathBuf,
    /// Relative to the root of the file system.
    folder: PathBuf,
}

impl Mount {
    /// The folders of `group` and of the groups above it, as far as this mount shows them.
    fn folders_of(&self, group: &Path) -> Vec<PathBuf> {
        let is_parent = |component| component == Component::ParentDir;
        // A mount from outside the process's cgroup namespace reads `/../..`. The way down from that ancestor is hidden.
        let is_above_namespace = self.top_group.components().next_back().is_some_and(is_parent);
        match group.strip_prefix(&self.top_group) {
            Ok(below) if !below.components().any(is_parent) => {
                below.ancestors().map(|group| self.folder.join(group)).collect()
            }
            Err(_) if is_above_namespace => vec![self.folder.clone()],
            Ok(_) | Err(_) => Vec::new(),
        }
    }
}

fn lists_memory(controllers: &str) -> bool {
    controllers.split(',').any(|name| name == "memory")
}

/// The kernel writes four characters in octal. systemd's names of units often have the backslash.
fn unescape(path: &str) -> PathBuf {
    path.replace(r"\040", " ").replace(r"\011", "\t").replace(r"\012", "\n").replace(r"\134", r"\").into()
}

/// The number that follows `label` at the start of a line; `None` also for a word such as `unlimited`.
fn number_after(label: &str, file: &Path) -> Option<u64> {
    let text = read(file);
    let rest = text.lines().find_map(|line| line.strip_prefix(label))?;
    limit_in(rest.split_whitespace().next()?)
}

/// No process runs without memory, so a zero comes from a sandbox that has no figure.
fn limit_in(word: &str) -> Option<u64> {
    word.parse().ok().filter(|limit| *limit > 0)
}

/// A missing file is empty. One mount whose name is not UTF-8 must not hide the others.
fn read(file: &Path) -> String {
    String::from_utf8_lossy(&fs::read(file).unwrap_or_default()).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    const MACHINE: (&str, &str) = ("proc/meminfo", "MemTotal:           8 kB\nMemFree: 1 kB\n");
    const IN_V1: (&str, &str) = ("proc/self/cgroup", "5:cpu:/x\n4:memory:/a/b\n0::/\n");
    const IN_V2: (&str, &str) = ("proc/self/cgroup", "0::/a/b\n");

    fn available(files: &[(&str, &str)]) -> Option<u64> {
        let root = tempfile::tempdir().unwrap();
        for (path, content) in files {
            fs::create_dir_all(root.path().join(path).parent().unwrap()).unwrap();
            fs::write(root.path().join(path), content).unwrap();
        }
        available_bytes(root.path())
    }

    #[test]
    fn the_machine_counts_unless_a_limit_is_lower() {
        assert_eq!(available(&[]), None);
        assert_eq!(available(&[MACHINE, IN_V2, ("sys/fs/cgroup/a/b/memory.max", "max\n")]), Some(8_192));
        assert_eq!(available(&[MACHINE, IN_V2, ("sys/fs/cgroup/a/b/memory.low", "5\n")]), Some(8_192));
        let unlimited = ("sys/fs/cgroup/memory/a/b/memory.limit_in_bytes", "9223372036854771712\n");
        assert_eq!(available(&[MACHINE, IN_V1, unlimited]), Some(8_192));
    }

    #[test]
    fn a_zero_is_no_limit_and_hides_no_other() {
        let no_machine = ("proc/meminfo", "MemTotal: 0 kB\n");
        let no_group = ("sys/fs/cgroup/a/b/memory.max", "0\n");
        assert_eq!(available(&[no_machine, IN_V2, no_group, ("sys/fs/cgroup/a/memory.max", "500\n")]), Some(500));
    }

    #[test]
    fn the_lowest_limit_of_a_group_and_its_slices_counts() {
        let own = ("sys/fs/cgroup/a/b/memory.max", "700\n");
        assert_eq!(available(&[MACHINE, IN_V2, own]), Some(700));
        for file in ["a/b/memory.high", "a/memory.max", "a/memory.high", "memory.max"] {
            assert_eq!(available(&[MACHINE, IN_V2, own, (&format!("sys/fs/cgroup/{file}"), "500\n")]), Some(500));
        }
        assert_eq!(available(&[MACHINE, IN_V1, ("sys/fs/cgroup/memory/memory.limit_in_bytes", "600\n")]), Some(600));
        let hidden = ("sys/fs/cgroup/memory/memory.stat", "cache 1\nhierarchical_memory_limit 400\n");
        assert_eq!(available(&[MACHINE, IN_V1, hidden]), Some(400));
    }

    #[test]
    fn a_group_is_found_wherever_and_however_it_is_mounted() {
        let limit = |group, top_group, file| {
            let mounts = format!("30 1 0:9 {top_group} /my\\040groups rw shared:4 - cgroup2 none rw\n");
            let groups = format!("0::{group}\n");
            let file = format!("my groups/{file}");
            available(&[("proc/self/mountinfo", &mounts), ("proc/self/cgroup", &groups), (&file, "500\n")])
        };
        assert_eq!(limit("/", "/", "memory.max"), Some(500), "in a namespace");
        assert_eq!(limit(r"/a\x2db/c:d", r"/a\134x2db", "c:d/memory.max"), Some(500), "a unit in a container");
        assert_eq!(limit("/", "/../..", "memory.max"), Some(500), "mounted outside the namespace");
        assert_eq!(limit("/a", "/other", "memory.max"), None, "the group of another process");
        assert_eq!(limit("/../a", "/", "memory.max"), None, "moved out of the namespace");

        let mounts = ("proc/self/mountinfo", "30 1 0:9 /a /groups rw - cgroup cgroup rw,cpu,memory\n");
        assert_eq!(available(&[IN_V1, mounts, ("groups/b/memory.limit_in_bytes", "600\n")]), Some(600));
    }

    #[test]
    fn soft_resource_limits_count() {
        let limits = "Max data size  unlimited  unlimited  bytes\nMax address space  900  1000  bytes\n";
        assert_eq!(available(&[MACHINE, ("proc/self/limits", limits)]), Some(900));
        assert_eq!(available(&[MACHINE, ("proc/self/limits", "Max data size  800  unlimited  bytes\n")]), Some(800));
    }
}
