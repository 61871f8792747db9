//! The example of `raft-node` with its state in redb, as three processes that are killed under load.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use raftd_local::{Ports, Process};
use raftd_tests::http;
use raftd_tests::patience::{eventually, until};
use raftd_tests::programs::{example, folder};

/// So large that the test fills the log several times, which takes checkpoints and an export.
const BALLAST_BYTES: usize = 1 << 20;

struct Service {
    program: PathBuf,
    ports: Ports,
}

impl Service {
    fn address(&self, id: u64) -> String {
        self.ports.address(10 + id)
    }

    fn start(&self, folder: &Path, id: u64) -> Process {
        let mut command = Command::new(&self.program);
        command.arg(id.to_string()).arg(folder.join(id.to_string())).arg(self.address(id));
        Process::start(command.args([1, 2, 3].map(|id| self.ports.address(id))).stdout(Stdio::null())).unwrap()
    }

    /// Returns the status; `None` if the node is down, or was killed meanwhile.
    fn write(&self, id: u64, method: &str, key: &str, value: &[u8]) -> Option<u16> {
        http::request(&self.address(id), method, key, &[], value).ok().map(|response| response.status)
    }

    fn numbers(&self, id: u64) -> Vec<u64> {
        let text = until(|| http::get(&self.address(id), "/numbers"), |response| matches!(response, Ok((200, _))));
        text.unwrap().1.split_whitespace().map(|number| number.parse().unwrap()).collect()
    }
}

/// Ends the writers, also if the test fails.
struct StopOnDrop<'a>(&'a AtomicBool);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

#[test]
fn appends_survive_kills_once_each() {
    let (folder, service) = (folder(), Service { program: example("redb_http"), ports: Ports::reserve().unwrap() });
    let mut nodes = [1, 2, 3].map(|id| Some(service.start(folder.path(), id)));
    let (next, is_stopped) = (AtomicU64::new(0), AtomicBool::new(false));
    let (acknowledged, refused) = (Mutex::new(BTreeSet::new()), Mutex::new(BTreeSet::new()));
    let append = |id| {
        while !is_stopped.load(Ordering::Relaxed) {
            let number = next.fetch_add(1, Ordering::Relaxed);
            match service.write(id, "POST", "/numbers", format!("{number} ").as_bytes()) {
                Some(200) => _ = acknowledged.lock().unwrap().insert(number),
                Some(503) => _ = refused.lock().unwrap().insert(number),
                Some(_) | None => std::thread::park_timeout(Duration::from_millis(5)),
            }
        }
    };
    let make_progress = || {
        let before = acknowledged.lock().unwrap().len();
        eventually(|| acknowledged.lock().unwrap().len() > before + 20);
    };

    std::thread::scope(|scope| {
        let _stop = StopOnDrop(&is_stopped);
        (1..=3).for_each(|id| _ = scope.spawn(move || append(id)));
        for (round, killed) in [&[1][..], &[2], &[1, 2, 3], &[3], &[2, 3], &[1, 2, 3]].into_iter().enumerate() {
            make_progress();
            killed.iter().for_each(|id| nodes[id - 1] = None);
            // The others compact their logs while node 3 is away.
            for _ in 0..if round == 3 { 130 } else { 0 } {
                eventually(|| service.write(1, "PUT", "/ballast", &vec![0; BALLAST_BYTES]) == Some(200));
            }
            killed.iter().for_each(|id| nodes[id - 1] = Some(service.start(folder.path(), *id as u64)));
            killed.iter().for_each(|id| _ = service.numbers(*id as u64));
        }
        make_progress();
    });

    eventually(|| service.write(1, "POST", "/numbers", b" ") == Some(200));
    let numbers = service.numbers(1);
    assert!(service.numbers(2) == numbers && service.numbers(3) == numbers);
    let distinct = BTreeSet::from_iter(numbers.iter().copied());
    assert_eq!(distinct.len(), numbers.len(), "a number was appended twice");
    assert!(distinct.is_superset(&acknowledged.lock().unwrap()) && distinct.is_disjoint(&refused.lock().unwrap()));
    let is_export = |file: std::io::Result<std::fs::DirEntry>| {
        file.is_ok_and(|file| {
            file.file_name().to_string_lossy().starts_with("snapshot-") && file.metadata().unwrap().len() > 1 << 20
        })
    };
    assert!(std::fs::read_dir(folder.path().join("3/raft")).unwrap().any(is_export), "node 3 has imported");
}
