//! A real archiver under clock jumps, lost and full storage, pruning beside readers, and a clone. Each `extract` must give exactly
//! the state that was asked for, or an error. `ARCHIVE_SEEDS=20 cargo test-slow archive_faults` is the long run.
#![cfg(target_os = "linux")]

use std::fs;
use std::process::Command;

use raftd_local::Process;
use raftd_local::cargo::workspace_root;
use raftd_tests::archive::{Archive, field};
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::programs::output_of;
use raftd_tests::shorthand::{done, text};
use raftd_tests::{Cluster, Ctl, Node};
use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;

const FLAGS: &str = "--interval 20ms --base-interval 1s --keep 1h";

#[derive(Clone, Copy, Debug)]
enum Fault {
    Clock(i64),
    Full,
    Unmounted,
    LostObject,
    Restart,
    Pruning,
}

/// The store counts up. This is what is known of one of its values.
struct Count {
    value: u64,
    index: u64,
    /// By the true clock, after its entry was dated and before the next was written.
    time: String,
}

struct Trial {
    archiver: Process,
    cluster: Cluster,
    archive: Archive,
    faulty: Archive,
    random: Pcg64Mcg,
    counts: Vec<Count>,
    /// How many extracts have succeeded, by index and by time.
    successes: [u32; 2],
}

impl Trial {
    fn start(seed: u64) -> Self {
        let cluster = Cluster::start_with(1, &["--keep-log", "1GiB", "--segment-size", "1MiB"]);
        let library = cluster.folder().join("faults.so");
        let source = workspace_root().join("tests/e2e/slow/archive_faults.c");
        output_of(
            Command::new("cc")
                .args(["-shared", "-fPIC", "-Wall", "-Wextra", "-Werror", "-o"])
                .args([&library, &source]),
        );
        let archive = Archive::of(&cluster);
        let faulty = archive.clone().with("LD_PRELOAD", library.to_str().unwrap());
        let archiver = faulty.start(FLAGS);
        archive.wait_for(&cluster);
        Self {
            archiver,
            cluster,
            archive,
            faulty,
            random: Pcg64Mcg::seed_from_u64(seed),
            counts: Vec::new(),
            successes: [0; 2],
        }
    }

    fn below(&mut self, bound: usize) -> usize {
        self.random.next_u64() as usize % bound
    }

    /// Writes the next value. `heal` runs before it must be in the archive.
    fn count(&mut self, heal: impl FnOnce(&Self)) {
        let value = done(&self.cluster.ctl(), "incr n")["value"].as_u64().unwrap();
        let index = self.cluster.ctl().node_status(1)["applied_index"].as_u64().unwrap();
        heal(self);
        let last_of = |name: &str| name.split('-').nth(1)?.parse::<u64>().ok();
        let is_stored = |file: &std::path::PathBuf| last_of(file.file_name().unwrap().to_str().unwrap()) >= Some(index);
        until(
            || (self.archive.files("log").iter().any(is_stored), self.archive.log_text()),
            |(is_stored, _)| *is_stored,
        );
        let time = output_of(Command::new("date").args(["-u", "+%FT%T.%3NZ"])).trim().to_owned();
        self.counts.push(Count { value, index, time });
    }

    fn count_through_outage(&mut self, heal: impl FnOnce()) {
        let failures = |trial: &Self| trial.archive.log_text().matches("storing the log fails").count();
        let recoveries = self.archive.log_text().matches("storing the log works again").count();
        self.count(|trial| {
            until(|| failures(trial), |failures| *failures > recoveries);
            heal();
        });
    }

    fn inject(&mut self, fault: Fault) {
        let [offset, full, folder, away] =
            ["offset", "full", "archive", "away"].map(|name| self.cluster.folder().join(name));
        match fault {
            Fault::Clock(seconds) => {
                fs::write(&offset, seconds.to_string()).unwrap();
                self.count(|_| {});
                // Its own entry is dated by the readings around it, which are only as exact as their delays.
                self.counts.pop();
                self.extract_some();
                fs::remove_file(offset).unwrap();
            }
            Fault::Full => {
                fs::write(&full, "").unwrap();
                self.count_through_outage(|| fs::remove_file(full).unwrap());
            }
            Fault::Unmounted => {
                fs::rename(&folder, &away).unwrap();
                self.count_through_outage(|| fs::rename(away, folder).unwrap());
            }
            Fault::LostObject => {
                let files = self.archive.files("log");
                // It may have been a temporary file.
                let _ = fs::remove_file(&files[self.below(files.len())]);
            }
            Fault::Restart => {
                self.archiver.kill().unwrap();
                self.archiver = self.faulty.start(FLAGS);
            }
            Fault::Pruning => {
                let archive = self.archive.clone();
                let pruning = std::thread::spawn(move || archive.done("prune --keep 1s"));
                self.extract_some();
                pruning.join().unwrap();
            }
        }
    }

    /// Returns whether it has succeeded.
    fn extract(&self, moment: &str, value: u64) -> bool {
        let answer = self.archive.run(&format!("extract {moment} out"));
        let file = self.cluster.folder().join("out");
        assert!(matches!(answer.code, 0 | 2 | 4) && file.exists() == (answer.code == 0), "{answer:?}");
        if answer.code == 0 {
            let exported = self.cluster.ctl().run(&["export", "--from-backup", file.to_str().unwrap()]);
            assert_eq!(exported.json()["value"], value.to_string(), "{moment}: {}", self.archive.run("log").text());
            fs::remove_file(file).unwrap();
        }
        answer.code == 0
    }

    fn extract_some(&mut self) {
        for _ in 0..3 {
            let chosen = self.below(self.counts.len());
            let Count { value, index, time } = &self.counts[chosen];
            self.successes[0] += u32::from(self.extract(&format!("--index {index}"), *value));
            self.successes[1] += u32::from(self.extract(&format!("--at {time}"), *value));
        }
    }

    /// The clone's archiver must exit, and production's state must be back once the clone's objects are gone.
    fn meet_clone(&mut self) {
        let folder = self.cluster.folder().join("clone");
        fs::create_dir(&folder).unwrap();
        self.cluster.node(1).pause();
        output_of(Command::new("cp").arg("-r").args([self.cluster.node(1).data(), &folder]));
        self.cluster.node(1).resume();
        let address = self.cluster.address(2);
        let mut clone = Node::new(&folder, 1, &["--listen", &address, "--cluster", &format!("1={address}")]);
        clone.start();
        text(&Ctl::new(&address), &"set n staging\n".repeat(5));
        let starts = self.archive.log_text().matches("writer=").count();
        let mut archiver = self.archive.start(&format!("{FLAGS} --endpoints {address}"));
        let log = until(|| self.archive.log_text(), |log| log.matches("writer=").count() > starts);
        let writer = format!("-{}", field(&log[log.rfind("writer=").unwrap()..], "writer"));

        self.count(|_| {});
        assert_eq!(archiver.wait(PATIENCE).unwrap().unwrap().code(), Some(3));
        self.counts
            .iter()
            .rev()
            .take(2)
            .for_each(|count| _ = self.extract(&format!("--index {}", count.index), count.value));
        let value = self.counts.last().unwrap().value;
        self.extract("--latest", value);
        let all = ["base", "log"].into_iter().flat_map(|kind| self.archive.files(kind));
        all.filter(|file| file.to_str().unwrap().contains(&writer)).for_each(|file| fs::remove_file(file).unwrap());
        self.count(|_| {});
        until(|| self.extract("--latest", value + 1), |has_succeeded| *has_succeeded);
    }
}

#[test]
fn every_extract_gives_the_state_that_was_asked_for_or_an_error() {
    for seed in 0..std::env::var("ARCHIVE_SEEDS").map_or(1, |seeds| seeds.parse().unwrap()) {
        let mut trial = Trial::start(seed);
        (0..6).for_each(|_| trial.count(|_| {}));
        let mut faults = vec![Fault::Full, Fault::Unmounted, Fault::LostObject, Fault::Restart, Fault::Pruning];
        faults.extend([-31_536_000, -10, 10, 31_536_000].map(Fault::Clock));
        while !faults.is_empty() {
            trial.extract_some();
            let fault = faults.swap_remove(trial.below(faults.len()));
            eprintln!("seed {seed}: {fault:?}");
            trial.inject(fault);
            (0..3).for_each(|_| trial.count(|_| {}));
        }
        trial.meet_clone();
        assert!(!trial.successes.contains(&0), "{:?}", trial.successes);

        // The full disk ends this start, but not before it has made room.
        until(|| trial.archive.run("list").text(), |list| list.contains("bases=") && field(list, "bases") != "1");
        trial.count(|_| {});
        trial.archiver.kill().unwrap();
        let before = trial.archive.files("base").len();
        fs::write(trial.cluster.folder().join("full"), "").unwrap();
        trial.faulty.refuses("run --keep 1ms", 1, "No space");
        assert!(trial.archive.files("base").len() < before);
    }
}
