//! A `FLUSHALL` is undone beside real workers of Dramatiq and Huey, and every job runs once.
//!
//! The leader is killed while the jobs' data is written. While the workers run the restored jobs, `raftctl` is killed, and the
//! leadership is transferred. No leader is killed then, since that makes the libraries repeat or delay jobs even without an undo.
//! `UNDO_JOBS` sets the number of jobs in each queue.

use std::fs;
use std::ops::Range;
use std::process::{Command, Stdio};

use raftd_local::Process;
use raftd_local::cargo::workspace_root;
use raftd_local::skips::has_or_skips;
use raftd_tests::archive::{Archive, field};
use raftd_tests::patience::{PATIENCE, until, within};
use raftd_tests::{Cluster, Redis};
use rustix::process::Signal;

const LIBRARIES: [&str; 2] = ["dramatiq", "huey"];
/// So many jobs are enqueued after the mistake, and as many during the undo.
const NEW_JOBS: usize = 20;
/// Keys that fill a transaction each, so that both phases take many. The strings sort between Dramatiq's queue and its bodies, and the lists
/// after all queues.
const FILLERS: [(&str, &str); 2] = [("set", "dramatiq:default-"), ("rpush", "z")];
const FILLER_KEYS: Range<usize> = 100..160;

fn python(cluster: &Cluster, arguments: &str) -> Process {
    let in_environment = r#"exec "$(dirname "$(realpath "$(command -v dramatiq)")")/python3" -B -m undo_jobs "$@""#;
    let mut command = Command::new("sh");
    command.args(["-c", in_environment, "sh"]).args(arguments.split(' ')).current_dir(cluster.folder());
    command.env("PYTHONPATH", workspace_root().join("tests/clients/redis/programs"));
    Process::start(command.env("REDIS_URL", format!("redis://{}", cluster.address(1)))).unwrap()
}

fn enqueue(cluster: &Cluster, jobs: Range<usize>) -> Process {
    python(cluster, &format!("enqueue {} {}", jobs.start, jobs.end))
}

#[track_caller]
fn succeeds(mut process: Process) {
    let status = process.wait(10 * PATIENCE).unwrap();
    assert!(status.is_some_and(|status| status.success()), "{status:?}");
}

fn ask(cluster: &Cluster, request: &str) -> String {
    until(|| Redis::ready(&cluster.address(1)).try_ask(request), Result::is_ok).unwrap()
}

fn runs(cluster: &Cluster, library: &str) -> Vec<usize> {
    let lines = fs::read_to_string(cluster.folder().join(library)).unwrap_or_default();
    lines.lines().map(|line| line.parse().unwrap()).collect()
}

/// Waits for as long as the workers make progress.
fn wait_for_runs(cluster: &Cluster, wanted: usize) {
    for library in LIBRARIES {
        let mut count = 0;
        while count < wanted {
            count = until(|| (library, runs(cluster, library).len()), |(_, now)| *now > count).1;
        }
    }
}

/// Suspends the revert soon after it has written this filler, and before it has written the last one.
fn suspend_at(cluster: &Cluster, revert: &Process, prefix: &str, number: usize) {
    let step = || {
        revert.signal(Signal::STOP).unwrap();
        let is_written = ask(cluster, &format!("EXISTS {prefix}{number}")) == "1";
        if !is_written {
            revert.signal(Signal::CONT).unwrap();
        }
        is_written
    };
    assert!(within(10 * PATIENCE, step, |is_written| *is_written).is_ok(), "{prefix}{number} was never written");
    assert_eq!(ask(cluster, &format!("EXISTS {prefix}{}", FILLER_KEYS.end - 1)), "0", "the fault comes too late");
}

fn flush_by_mistake(cluster: &Cluster, jobs: usize) {
    succeeds(enqueue(cluster, 0..jobs));
    let mut client = Redis::ready(&cluster.address(1));
    for (command, prefix) in FILLERS {
        for number in FILLER_KEYS {
            client
                .eval(&format!("redis.call('{command}', '{prefix}{number}', string.rep(string.rep('x', 1024), 256))"));
        }
    }

    let archive = Archive::of(cluster);
    let archiver = archive.start("--interval 50ms");
    archive.wait_for(cluster);
    client.ask("FLUSHALL");
    archive.stop(archiver);
    archive.done(&format!("extract --removed-by {} lost.raftd", field(&archive.done("log --deletions"), "index")));
}

#[test]
fn every_job_runs_once() {
    if !has_or_skips("dramatiq") {
        return;
    }
    let jobs = std::env::var("UNDO_JOBS").map_or(300, |jobs| jobs.parse().unwrap());
    let all_jobs = jobs + 2 * NEW_JOBS;
    let mut cluster = Cluster::start_with(3, &["--election-timeout", "2s..4s"]);
    flush_by_mistake(&cluster, jobs);
    let _workers = LIBRARIES.map(|library| python(&cluster, library));
    succeeds(enqueue(&cluster, jobs..jobs + NEW_JOBS));
    wait_for_runs(&cluster, NEW_JOBS);

    let mut command = cluster.ctl().command(&["revert", "--all", "--from-backup", "lost.raftd", "--merge", "left"]);
    command.current_dir(cluster.folder()).stdout(Stdio::inherit()).stderr(Stdio::inherit());
    let [(_, strings), (_, lists)] = FILLERS;
    let mut first = Process::start(&mut command).unwrap();
    suspend_at(&cluster, &first, strings, FILLER_KEYS.start);
    let leader = cluster.leader();
    first.signal(Signal::CONT).unwrap();
    cluster.node(leader).kill();
    first.signal(Signal::STOP).unwrap();
    cluster.node(leader).start();

    suspend_at(&cluster, &first, lists, FILLER_KEYS.start);
    first.kill().unwrap();
    wait_for_runs(&cluster, NEW_JOBS + jobs / 10);

    let producer = enqueue(&cluster, jobs + NEW_JOBS..all_jobs);
    let second = Process::start(&mut command).unwrap();
    suspend_at(&cluster, &second, lists, FILLER_KEYS.start + FILLER_KEYS.len() / 4);
    cluster.ctl().transfer_leadership(None);
    second.signal(Signal::CONT).unwrap();
    succeeds(second);
    succeeds(producer);
    wait_for_runs(&cluster, all_jobs);

    // Even a finished undo can be repeated.
    succeeds(Process::start(&mut command).unwrap());
    let unfinished = "EXISTS dramatiq:default dramatiq:default.msgs huey.redis.jobs";
    until(|| ask(&cluster, unfinished), |count| count == "0");
    for library in LIBRARIES {
        let mut numbers = runs(&cluster, library);
        numbers.sort_unstable();
        assert!(numbers.iter().copied().eq(0..all_jobs), "{library} ran {all_jobs} jobs {} times", numbers.len());
    }
    let elements = format!(
        "local n = 0 for _, key in ipairs(redis.call('keys', '{lists}*')) do n = n + redis.call('llen', key) end return n"
    );
    assert_eq!(Redis::ready(&cluster.address(1)).eval(&elements), FILLER_KEYS.len().to_string());
}
