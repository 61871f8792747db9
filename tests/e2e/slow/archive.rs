//! The archive under faults: of the cluster, of the archiver, and of a real S3 server.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;

use raftd_local::skips::has_or_skips;
use raftd_local::{Ports, Process};
use raftd_tests::archive::{Archive, field};
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::programs::output_of;
use raftd_tests::shorthand::done;
use raftd_tests::{Cluster, Load, Redis, http, raftd};
use rustix::process::Signal;

/// `LEADER_KILLS=100 cargo test-slow archive::` is the long run.
fn leader_kills() -> u64 {
    std::env::var("LEADER_KILLS").map_or(8, |kills| kills.parse().unwrap())
}

/// Writes for as long as the result is kept. Some batches have several parts, and some are signed.
fn write_to_redis(endpoints: Vec<String>) -> Arc<()> {
    const LARGE: &str = "for i = 1, 2500 do redis.call('rpush', 'queue', i) end";
    let guard = Arc::new(());
    let alive = Arc::downgrade(&guard);
    let write = |address: &str| {
        let mut redis = Redis::connect(address)?;
        redis.send(&["EVAL", LARGE, "0"])?;
        (0..50).try_for_each(|_| redis.try_ask("INCR n").map(drop))?;
        redis.try_ask("DEL queue")
    };
    std::thread::spawn(move || {
        endpoints.iter().cycle().take_while(|_| alive.strong_count() > 0).for_each(|address| drop(write(address)))
    });
    guard
}

#[test]
fn killed_leaders_and_killed_or_doubled_archivers_leave_no_gap() {
    let flags =
        ["--keep-log", "32MiB", "--segment-size", "1MiB", "--snapshot-threshold", "256KiB", "--history-bytes", "64KiB"];
    let mut cluster = Cluster::start_with(3, &flags);
    let archive = Archive::of(&cluster).with_key("k");
    let start = || archive.start("--base-interval 20s");
    let mut archivers = vec![start()];
    Redis::ready(&cluster.address(1));
    archive.wait_for(&cluster);
    let load = Load::start(&cluster.endpoints(), PATIENCE);
    let redis_load = write_to_redis(cluster.endpoints());

    let mut backups = Vec::new();
    for round in 0..leader_kills() {
        match round % 4 {
            0 => archivers.push(start()),
            2 => archivers.clear(),
            _ => {}
        }
        let leader = cluster.leader();
        cluster.node(leader).kill();
        load.wait_for(50);
        cluster.node(leader).start();
        if archivers.is_empty() {
            archivers.push(start());
            archive.wait_for(&cluster);
        }
        // The writers decide which index this is.
        let file = cluster.folder().join(format!("backup-{round}"));
        let ctl = cluster.ctl_of(leader);
        ctl.run(&["get", "caught-up"]);
        let backup =
            until(|| ctl.run(&["--read", "local", "backup", file.to_str().unwrap()]), |answer| answer.code == 0);
        backups.push((backup.json()["index"].clone(), file));
    }
    drop(redis_load);
    load.finish();
    archive.wait_for(&cluster);
    drop(archivers);

    assert_ne!(field(&archive.done("verify"), "hashes"), "0");
    assert!(archive.done("log --deletions").contains("op=del user="));
    for (index, file) in backups {
        archive.done(&format!("extract --index {index} extracted"));
        let extracted = cluster.folder().join("extracted");
        assert!(fs::read(&extracted).unwrap() == fs::read(file).unwrap(), "the states at index {index} differ");
        fs::remove_file(extracted).unwrap();
    }
}

const S3_SECRET: &str = "only-for-this-test";

fn spawn_minio(folder: &Path, address: &str) -> Process {
    fs::create_dir_all(folder.join("minio/backups")).unwrap();
    let mut minio = Command::new("minio");
    minio.args(["server", "minio", "--quiet", "--address", address]).current_dir(folder).env("HOME", folder);
    minio.envs([
        ("MINIO_UPDATE", "off"),
        ("MINIO_BROWSER", "off"),
        ("MINIO_ROOT_USER", "test"),
        ("MINIO_ROOT_PASSWORD", S3_SECRET),
    ]);
    Process::start(minio.stdout(Stdio::null()).stderr(Stdio::null())).unwrap()
}

fn start_minio(folder: &Path, address: &str) -> Process {
    let process = spawn_minio(folder, address);
    until(|| http::get(address, "/minio/health/cluster").ok(), |response| matches!(response, Some((200, _))));
    process
}

#[test]
fn outages_of_s3_cost_no_entry_and_old_objects_are_deleted() {
    if !has_or_skips("minio") {
        return;
    }
    let cluster = Cluster::start(1);
    let ports = Ports::reserve().unwrap();
    let address = ports.address(1);
    let mut minio = start_minio(cluster.folder(), &address);
    let url = format!("http://{address}");
    // Even if the guard below failed, nothing but this server would be asked.
    let archive = Archive::of(&cluster).with("AWS_ENDPOINT_URL", &url).with("AWS_METADATA_ENDPOINT", &url);
    let archive = archive.with_key("k").with("RAFTD_ARCHIVE", "s3://backups/prod/");
    archive.refuses("run", 2, "pass --cloud-credentials");
    let archive = archive.with("AWS_ACCESS_KEY_ID", "test").with("AWS_SECRET_ACCESS_KEY", S3_SECRET);
    archive.clone().with("AWS_SECRET_ACCESS_KEY", "wrong").refuses("run", 1, "403");
    archive.clone().with("AWS_ACCESS_KEY_ID", "test\r").refuses("run", 2, "invisible character");
    archive.refuses("run --archive s3://absent", 1, "NoSuchBucket");

    let archiver = archive.start("--interval 50ms");
    archive.wait_for(&cluster);
    let write = || done(&cluster.ctl(), "incr n");
    minio.signal(Signal::STOP).unwrap();
    (0..20).for_each(|_| drop(write()));
    minio.kill().unwrap();
    until(|| (write(), archive.log_text()), |(_, log)| log.contains("storing the log fails"));
    archive.refuses("list", 1, "cannot list s3://backups/prod");
    let _minio = start_minio(cluster.folder(), &address);
    let revision = write()["revision"].to_string();
    archive.wait_for(&cluster);
    archive.stop(archiver);
    archive.done("verify");
    assert_eq!(archive.done("log").lines().count().to_string(), revision);

    let first = field(&archive.done("list"), "first").to_owned();
    let archiver = archive.start("--interval 50ms --base-interval 100ms --keep 1ms");
    until(|| (archive.wait_for(&cluster), archive.log_text()), |(_, log)| log.contains("deleted what is older"));
    // The first deletion may have covered only the log before the first base.
    until(|| archive.run("list"), |list| list.code == 0 && field(&list.text(), "first") != first);
    drop(archiver);
    archive.refuses(&format!("extract --index {first} first"), 2, "before the first complete base");
    assert_eq!(field(&archive.done("extract --latest latest"), "revision"), revision);
    assert!(!archive.log_text().contains(S3_SECRET));
}

#[test]
fn the_certificate_of_a_private_ca_is_asked_for_and_then_trusted() {
    if !has_or_skips("minio") {
        return;
    }
    let cluster = Cluster::new(1, &[]);
    let folder = cluster.folder();
    output_of(raftd().args(["init", "pki", "--nodes", "127.0.0.1"]).current_dir(folder));
    fs::create_dir_all(folder.join(".minio/certs")).unwrap();
    for (ours, theirs) in [("server.pem", "public.crt"), ("server-key.pem", "private.key")] {
        fs::copy(folder.join("pki/1").join(ours), folder.join(".minio/certs").join(theirs)).unwrap();
    }
    output_of(raftd().args(["init", "other", "--nodes", "127.0.0.1"]).current_dir(folder));
    let _minio = spawn_minio(folder, &cluster.address(2));
    let archive = Archive::of(&cluster).with("AWS_ENDPOINT_URL", &format!("https://{}", cluster.address(2)));
    let archive = archive.with("AWS_ACCESS_KEY_ID", "test").with("AWS_SECRET_ACCESS_KEY", S3_SECRET);
    let archive = archive.with("RAFTD_ARCHIVE", "s3://backups").with("SSL_CERT_FILE", "other/1/ca.pem");
    let trusting = archive.clone().with("AWS_CA_BUNDLE", "pki/1/ca.pem");
    until(|| trusting.run("list"), |answer| answer.stderr.contains("holds no archive"));
    archive.refuses("list", 1, "AWS_CA_BUNDLE");
}
