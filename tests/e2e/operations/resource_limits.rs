//! The environment does not stop or block a server: signals, readers of its output, limits on files and threads.

use std::collections::BTreeSet;
use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{ErrorKind, Write};
use std::net::TcpStream;
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};

use raftd_local::Ports;
use raftd_local::skips::{PTRACE, skip};
use raftd_tests::node::raftd;
use raftd_tests::programs::{folder, programs};
use raftd_tests::{Cluster, Ctl, Started};
use rustix::fs::{CWD, FileType, Mode, OFlags, mknodat};
use rustix::process::{Pid, Signal, kill_process};

/// Only to fail instead of hanging: how often a request is repeated until it succeeds.
const TRIES: usize = 2_000;

/// Creates a full pipe without a reader.
fn stalled_pipe(path: &Path) -> File {
    mknodat(CWD, path, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0).unwrap();
    let nonblocking = i32::try_from(OFlags::NONBLOCK.bits()).unwrap();
    let mut pipe = OpenOptions::new().read(true).write(true).custom_flags(nonblocking).open(path).unwrap();
    for piece in [vec![b'x'; 4_096], vec![b'x']] {
        while pipe.write_all(&piece).is_ok() {}
    }
    assert_eq!(pipe.write(b"x").unwrap_err().kind(), ErrorKind::WouldBlock);
    pipe
}

#[test]
fn a_stalled_reader_of_the_log_blocks_no_server() {
    let mut cluster = Cluster::new(3, &[]);
    let path = cluster.folder().join("pipe");
    let _pipe = stalled_pipe(&path);
    let into_pipe = format!("exec env RUST_LOG=debug \"$0\" \"$@\" 2>{}", path.display());
    for id in cluster.ids() {
        cluster.node(id).run_under(&["sh", "-c", &into_pipe]);
    }
    cluster.start_all();
    let first = cluster.leader();
    cluster.ctl().run(&["set", "color", "green"]).done();
    cluster.ctl().transfer_leadership(None);
    assert_eq!(cluster.ctl().run(&["get", "color"]).done()["value"], "green");
    assert_eq!(cluster.node(first).terminate().code(), Some(0));
    assert_eq!(cluster.ctl().run(&["get", "color"]).done()["value"], "green");
}

/// As with a log file on a full disk.
#[test]
fn a_server_that_cannot_write_its_output_starts_and_serves() {
    let (ports, folder) = (Ports::reserve().unwrap(), folder());
    let full = || File::options().write(true).open("/dev/full").unwrap();
    let address = ports.address(1);
    let arguments = ["--id", "1", "--listen", &address, "--cluster", &format!("1={address}"), "--data-dir"];
    let mut command = raftd();
    command.args(arguments).arg(folder.path()).stdin(Stdio::null()).stdout(full()).stderr(full());
    let mut server = command.spawn().unwrap();
    let written = Ctl::new(&address).run(&["set", "color", "green"]);
    kill_process(Pid::from_child(&server), Signal::TERM).unwrap();
    let ended = server.wait().unwrap();
    written.done();
    assert_eq!(ended.code(), Some(0));
}

#[test]
fn meaningless_signals_are_ignored() {
    let mut cluster = Cluster::start(1);
    let signals = [Signal::HUP, Signal::USR1, Signal::USR2, Signal::ALARM, Signal::VTALARM, Signal::PROF, Signal::XFSZ];
    for signal in signals {
        cluster.node(1).signal(signal);
        cluster.ctl().run(&["set", "last-signal", &format!("{signal:?}")]).done();
    }
    assert_eq!(cluster.node(1).terminate().code(), Some(0));
}

#[test]
fn sighup_reloads_the_log_filter_and_names_what_needs_a_restart() {
    let mut cluster = Cluster::new(1, &[]);
    let (file, new_file) = (cluster.folder().join("raftd.toml"), cluster.folder().join("raftd.toml.new"));
    fs::write(&file, "log-filter = \"info\"\n").unwrap();
    let (address, list) = (cluster.address(1), cluster.list().to_owned());
    cluster.node(1).set_flags(&["--listen", &address, "--cluster", &list, "--config", file.to_str().unwrap()]);
    cluster.start_all();
    let mut reload = |text: &str, expected: &[&str]| {
        fs::write(&new_file, text).unwrap();
        fs::rename(&new_file, &file).unwrap();
        cluster.node(1).signal(Signal::HUP);
        for _ in 0..TRIES {
            // An aborted handshake is logged at the level `debug`.
            drop(TcpStream::connect(&address).unwrap());
            let log = cluster.node(1).log_text();
            if expected.iter().all(|line| log.contains(line)) {
                return;
            }
        }
        panic!("{expected:?} is not in the log:\n{}", cluster.node(1).log_text());
    };
    let restart = "restart the server to apply the changed settings: max-connections";
    reload("log-filter = \"debug\"\nmax-connections = 5\n", &["log filter debug", restart, "DEBUG"]);
    reload("log-filter = \"raftd=loud\"\n", &["keeping the current configuration"]);
    // The response to the signal is always logged.
    reload("log-filter = \"off\"\n", &["log filter off"]);
    cluster.ctl().run(&["set", "color", "green"]).done();
}

/// The signal for it (SIGXFSZ) would end the server without a message.
#[test]
fn a_limit_on_the_size_of_files_is_reported() {
    let mut cluster = Cluster::new(1, &[]);
    cluster.node(1).run_under(&["sh", "-c", "ulimit -f 256 && exec \"$0\" \"$@\""]);
    let Started::Ended(status) = cluster.node(1).try_start() else { panic!("its log is larger than that") };
    assert_eq!(status.code(), Some(1));
    let log = cluster.node(1).log_text();
    assert!(log.contains("File too large"), "{log}");
}

#[test]
fn connections_do_not_exhaust_the_files_for_the_log() {
    const CONNECTIONS: usize = 300;
    // Each segment of the log is a new file.
    let mut cluster = Cluster::new(1, &["--segment-size", "4KiB"]);
    cluster.node(1).run_under(&["sh", "-c", "ulimit -n 200 && exec \"$0\" \"$@\""]);
    cluster.start_all();
    let address = cluster.address(1);
    let _silent: Vec<TcpStream> = (0..CONNECTIONS).map(|_| TcpStream::connect(&address).unwrap()).collect();
    let mut script = cluster.ctl().script();
    for number in 0..100 {
        assert_eq!(script.ask(&format!("set key{number} value{number}"))["ok"], true);
    }
    assert_eq!(script.finish(), 0);
    assert_eq!(cluster.node(1).terminate().code(), Some(0));
}

/// Other users of file descriptors, in this process or others, release them again.
#[test]
fn writes_resume_when_the_log_can_open_files_again() {
    let mut cluster = Cluster::start_with(1, &["--segment-size", "4KiB"]);
    // On an open connection.
    let mut script = cluster.ctl().with("--timeout", "1s").with_switch("--keep-going").script();
    assert_eq!(script.ask("set color green")["ok"], true);
    let before = cluster.node(1).limit_open_files(Some(0));
    // The write that needs the next segment waits for it; later ones are rejected.
    assert!((0..TRIES).any(|_| script.ask("set color blue")["error"] == "no_space"));
    assert_eq!(script.ask("get color")["ok"], true);
    cluster.node(1).limit_open_files(before);
    assert!((0..TRIES).any(|_| cluster.ctl().run(&["set", "color", "red"]).code == 0));
    cluster.node(1).wait_for_log("Too many open files");
    script.finish();
}

/// A process at its limit of threads cannot start another one, so it must not need one.
#[test]
fn all_threads_are_started_at_startup() {
    let ports = Ports::reserve().unwrap();
    let named = |id| ports.address(id).replace("127.0.0.1", "localhost");
    let (ours, theirs) = (ports.address(1), named(2));
    let folder = folder();
    let arguments = ["--id", "1", "--listen", &ours, "--cluster", &format!("1={ours},2={theirs}"), "--data-dir"];
    let mut command = raftd();
    command.args(arguments).arg(folder.path()).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    // The node resolves the name to reach its peer.
    let peer = std::net::TcpListener::bind(ports.address(2)).unwrap();
    let mut server = command.spawn().unwrap();
    drop(peer.accept().unwrap());
    let names = || -> BTreeSet<String> {
        let threads = fs::read_dir(format!("/proc/{}/task", server.id())).unwrap();
        threads
            .filter_map(|thread| Some(fs::read_to_string(thread.ok()?.path().join("comm")).ok()?.trim().to_owned()))
            .collect()
    };
    let known = [
        "raft-accept",
        "raft-disk",
        "raft-node",
        "raft-resolver",
        "raft-snapshots",
        "raftd",
        "raftd-gateway",
        "raftd-log",
        "raftd-passwords",
        "raftd-reload",
        "raftd-space",
    ];
    // The node dials before its startup is complete.
    let names =
        crate::operations::probes_and_metrics::until(names, |names| known.iter().all(|name| names.contains(*name)));
    server.kill().unwrap();
    server.wait().unwrap();
    // These end after the startup.
    let temporary = ["raftd-ready", "raftd-start"];
    let others: Vec<&String> = names.iter().filter(|name| !temporary.contains(&name.as_str())).collect();
    assert_eq!(others, known);
}

/// After disk errors a file system is mounted read-only, or the disk is in another machine.
#[test]
fn read_only_tools_need_no_write_permission() {
    let mut cluster = Cluster::start_with(1, &["--segment-size", "64KiB"]);
    cluster.ctl().run(&["set", "color", "green"]).done();
    cluster.node(1).terminate();
    // Root may write everything, so then the tools run as user nobody, who may not enter the folder of the build.
    let public = tempfile::tempdir().unwrap();
    let (program, data) = (public.path().join("raftd"), public.path().join("data"));
    fs::copy(&programs().raftd, &program).unwrap();
    fs::create_dir(&data).unwrap();
    let allow = |path: &Path, mode| fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
    for file in fs::read_dir(cluster.node(1).data()).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), data.join(file.file_name())).unwrap();
        allow(&data.join(file.file_name()), 0o444);
    }
    allow(public.path(), 0o755);
    allow(&data, 0o555);
    for tool in ["verify", "log", "replay", "recover"] {
        let mut command = Command::new(&program);
        command.args([tool, "--data-dir"]).arg(&data);
        if rustix::process::getuid().is_root() {
            command.uid(65_534).gid(65_534);
        }
        let output = command.output().unwrap();
        assert!(output.status.success(), "{tool}: {}", String::from_utf8_lossy(&output.stderr));
    }
    allow(&data, 0o755);
}

/// Their man pages allow these errors, and none of them means that data is lost.
#[test]
fn harmless_errors_of_system_calls_do_not_stop_a_server() {
    let can_inject = Command::new("strace").args(["-D", "-f", "-o", "/dev/null", "true"]).output();
    if !can_inject.is_ok_and(|output| output.status.success()) {
        return skip(PTRACE, "strace is not installed, or not allowed to trace");
    }
    for (call, error) in [("fallocate", "EINTR:when=1"), ("accept4", "EPERM:when=1"), ("fsync", "EINVAL")] {
        let mut cluster = Cluster::new(1, &[]);
        let (trace, data) = (cluster.folder().join("trace"), cluster.node(1).data().display().to_string());
        let (traced, inject) = (format!("trace={call}"), format!("inject={call}:error={error}"));
        let mut strace = vec!["strace", "-D", "-f", "-o", trace.to_str().unwrap(), "-e", &traced, "-e", &inject];
        if call == "fsync" {
            // Only that of the directory.
            strace.extend(["-P", &data]);
        }
        cluster.node(1).run_under(&strace);
        cluster.start_all();
        cluster.ctl().with("--timeout", "60s").run(&["set", "a", "1"]).done();
        assert!(fs::read_to_string(&trace).unwrap().contains("(INJECTED)"), "{call}");
    }
}
