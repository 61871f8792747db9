//! `raftctl import`, from a real etcd.

use std::io::{BufRead, BufReader};
use std::process::{ChildStdout, Command, Stdio};

use raftd_local::certificates;
use raftd_local::ports::Ports;
use raftd_local::process::Process;
use raftd_local::skips::has_or_skips;
use raftd_tests::etcd::spawn_member;
use raftd_tests::etcdctl::Etcdctl;
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::programs::{folder, programs};
use raftd_tests::shorthand::{done, ended, text};
use raftd_tests::{Cluster, Node};
use rustix::process::Signal;
use serde_json::{Value, json};
use tempfile::TempDir;

/// One etcd on the loopback interface.
struct Etcd {
    node: Option<Node>,
    folder: TempDir,
    ports: Ports,
    has_tls: bool,
}

impl Etcd {
    /// `None` if etcd is not installed.
    fn start(has_tls: bool) -> Option<Self> {
        if !(has_or_skips("etcd") && has_or_skips("etcdctl")) {
            return None;
        }
        let mut etcd = Self { node: None, folder: folder(), ports: Ports::reserve().unwrap(), has_tls };
        certificates::create(etcd.folder.path()).unwrap();
        etcd.restart();
        Some(etcd)
    }

    fn url(&self) -> String {
        format!("{}://{}", if self.has_tls { "https" } else { "http" }, self.ports.address(1))
    }

    fn restart(&mut self) {
        self.node = None;
        let mut flags = vec!["--max-txn-ops=5000", "--max-request-bytes=4000000"];
        if self.has_tls {
            flags.extend(["--cert-file=server.pem", "--key-file=server-key.pem", "--trusted-ca-file=ca.pem"]);
        }
        self.node = Some(spawn_member("etcd", self.folder.path(), &self.url(), &self.ports.peers([1], 10), &flags));
        // etcdctl waits for the server.
        self.ctl("get ready");
    }

    #[track_caller]
    fn ctl(&self, line: &str) -> Value {
        self.ctl_with_input(line, "")
    }

    #[track_caller]
    fn ctl_with_input(&self, line: &str, input: &str) -> Value {
        let ctl = Etcdctl::new(&self.url(), self.folder.path());
        let ctl = if self.has_tls { ctl.with("--cacert=ca.pem --cert=root.pem --key=root-key.pem") } else { ctl };
        ctl.done_with_input(line, input)
    }

    /// Writes so many keys in one revision.
    fn fill(&self, prefix: &str, count: usize) {
        let puts: String = (0..count).map(|number| format!("put {prefix}{number:04} {number}\n")).collect();
        self.ctl_with_input("txn", &format!("\n{puts}\n\n"));
    }

    /// Returns the lease, as `etcdctl` names it.
    fn put_leased(&self, key: &str) -> String {
        let id = self.ctl("lease grant 3600")["ID"].as_i64().unwrap();
        self.ctl(&format!("put {key} leased --lease={id:x}"));
        format!("{id:x}")
    }

    fn revision(&self) -> Value {
        self.ctl("get any")["header"]["revision"].clone()
    }
}

/// An import that follows etcd.
struct Following {
    process: Process,
    output: BufReader<ChildStdout>,
}

impl Following {
    /// Returns after the copy.
    fn start(cluster: &Cluster, etcd: &Etcd, flags: &[&str]) -> Self {
        let mut command = Command::new(&programs().raftctl);
        command.args(["--endpoints", &cluster.address(1), "--output=json", "--timeout=30s"]);
        command.args(["import", "etcd", &etcd.url()]).args(flags).env_clear().stdout(Stdio::piped());
        let mut process = Process::start(&mut command).unwrap();
        let mut import = Self { output: BufReader::new(process.take_stdout().unwrap()), process };
        let copied = import.answer();
        assert_eq!(copied["following"], true, "{copied}");
        import
    }

    fn answer(&mut self) -> Value {
        let mut line = String::new();
        self.output.read_line(&mut line).unwrap();
        serde_json::from_str(&line).unwrap()
    }

    fn signal(&self, signal: Signal) {
        self.process.signal(signal).unwrap();
    }

    fn end(mut self, signal: Signal, code: i32) -> Value {
        self.signal(signal);
        self.signal(Signal::CONT);
        let status = self.process.wait(PATIENCE).unwrap().expect("it catches up");
        let answer = self.answer();
        assert_eq!(status.code(), Some(code), "{answer}");
        answer
    }

    fn interrupt(self) -> Value {
        self.end(Signal::INT, 0)
    }
}

#[test]
fn an_import_copies_keys_into_an_empty_prefix() {
    let Some(etcd) = Etcd::start(false) else { return };
    let cluster = Cluster::start(1);
    let (ctl, import) = (cluster.ctl(), format!("import etcd {} --once", etcd.url()));
    etcd.fill("app/", 3_000);
    etcd.put_leased("app/lock");
    etcd.ctl("put other 1");
    for key in ["big/1", "big/2"] {
        etcd.ctl_with_input(&format!("put {key}"), &"x".repeat(3 << 19));
    }
    done(&ctl, "set mine 1");

    let copied = done(&ctl, &format!("{import} --prefix app/"));
    assert_eq!([&copied["keys"], &copied["leased"]], [3_001, 0]);
    assert_eq!(copied["etcd_revision"], etcd.revision());
    assert_eq!(text(&ctl, "count\nget app/2999"), "3002\n2999\n");
    let refused = ended(&ctl, &import, 6);
    assert_eq!((&refused["error"], &refused["maybe_applied"]), (&json!("conflict"), &json!(false)));
    done(&ctl, &format!("{import} --merge"));
    assert_eq!(text(&ctl, "count\nget mine"), "3005\n1\n");
    done(&ctl, &format!("{import} --replace"));
    assert_eq!(text(&ctl, "count\ncount mine"), "3004\n0\n");

    etcd.ctl_with_input("put big/3", &"x".repeat((3 << 19) + 1));
    etcd.ctl(&format!("put long/{} 1", "k".repeat(4_096)));
    let failed = ended(&ctl, &format!("{import} --prefix big/3"), 2);
    assert!(failed["message"].as_str().unwrap().contains("key big/3: "), "{failed}");
    assert_eq!(done(&ctl, &format!("{import} --prefix long/"))["keys"], 1, "a key may be as long as etcd allows");
}

#[test]
fn an_import_follows_etcd_through_a_restart_and_catches_up_at_ctrl_c() {
    let Some(mut etcd) = Etcd::start(false) else { return };
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    etcd.ctl("put old 1");
    let import = Following::start(&cluster, &etcd, &[]);
    let next = done(&ctl, "get old")["revision"].as_u64().unwrap() + 1;
    etcd.fill("pair/", 2);
    let pair = text(&ctl, &format!("watch --prefix pair/ --from {next} --count 2"));
    let revisions: Vec<_> = pair.lines().map(|event| event.split(' ').next()).collect();
    assert_eq!(revisions[0], revisions[1], "one revision there is one here");

    etcd.restart();
    etcd.ctl("put after 1");
    text(&ctl, &format!("watch after --from {next} --count 1"));
    // These changes are still to be applied at Ctrl-C.
    import.signal(Signal::STOP);
    etcd.fill("many/", 2_000);
    etcd.put_leased("old");
    etcd.ctl("del pair/0000");
    // The deletion of these is a revision that no request has room for.
    for number in 0..3 {
        etcd.ctl_with_input("txn", &format!("\nput long/{number}{} 1\n\n\n", "k".repeat(800_000)));
    }
    etcd.ctl("del --prefix long/");
    let last = import.interrupt();
    assert_eq!(last["etcd_revision"], etcd.revision());
    assert_eq!([&last["changes"], &last["leased"], &last["split_revisions"]], [2_011, 0, 2]);
    assert_eq!(text(&ctl, "count many/\nscan --from n --keys"), "2000\nold\npair/0001\n");
}

#[test]
fn an_import_keeps_revisions_and_leases_and_the_cluster_continues_above_etcd() {
    let Some(etcd) = Etcd::start(false) else { return };
    let cluster = Cluster::start(1);
    let ours = Etcdctl::new(&cluster.address(1), cluster.folder());
    ["put job/z 1", "put job/a 1", "put job/z 2"].into_iter().for_each(|line| _ = etcd.ctl(line));
    let (lease, revoked) = (etcd.put_leased("lock"), etcd.put_leased("gone"));
    let without_keys = format!("{:x}", etcd.ctl("lease grant 3600")["ID"].as_i64().unwrap());
    let import = Following::start(&cluster, &etcd, &[]);
    let left = |lease: &str| ours.done(&format!("lease timetolive {lease}"))["ttl"].as_i64().unwrap();
    assert!(left(&lease) > 3_600, "its owner renews it only at etcd");
    etcd.ctl("put job/a 2");
    etcd.ctl(&format!("lease revoke {revoked}"));
    let later = etcd.put_leased("later");
    assert_eq!(import.interrupt()["exact"], true);

    assert_eq!(ours.done("get a --from-key")["kvs"], etcd.ctl("get a --from-key")["kvs"]);
    assert!(
        [&lease, &later, &without_keys].iter().all(|lease| (3_000..=3_600).contains(&left(lease)))
            && left(&revoked) <= 0
    );
    let seen = etcd.revision().as_u64().unwrap();
    assert!(done(&cluster.ctl(), "set new 1")["revision"].as_u64() > Some(seen));
    assert_eq!(ended(&cluster.ctl(), &format!("watch new --from {}", seen + 1), 6)["error"], "compacted");
}

#[test]
fn an_import_without_feature_level_4_or_the_role_root_copies_only_keys_without_a_lease() {
    let Some(etcd) = Etcd::start(false) else { return };
    etcd.ctl("put a 1");
    etcd.put_leased("lock");
    let (held, with_users) = (Cluster::start_with(1, &["--max-feature-level", "3"]), Cluster::start(1));
    let admin = Etcdctl::new(&with_users.address(1), with_users.folder());
    for line in [
        "user add root:secret",
        "user grant-role root root",
        "user add app:secret",
        "role add app",
        "role grant-permission app readwrite a --from-key",
        "user grant-role app app",
        "auth enable",
    ] {
        admin.done(line);
    }
    let password = with_users.folder().join("password");
    std::fs::write(&password, "secret").unwrap();
    let app = with_users.ctl().with("--user", "app").with("--password-file", password.to_str().unwrap());
    for ctl in [held.ctl(), app] {
        for (prefix, expected, code) in [("a", [1, 0], 0), ("l", [0, 1], 1)] {
            let copied = ended(&ctl, &format!("import etcd {} --once --prefix {prefix}", etcd.url()), code);
            assert!(copied["exact"] == false && [&copied["keys"], &copied["leased"]] == expected, "{copied}");
        }

        // Nothing would take the place of this key.
        done(&ctl, "set l/old 1");
        ended(&ctl, &format!("import etcd {} --once --prefix l --replace", etcd.url()), 2);
        done(&ctl, "get l/old");
    }
}

#[test]
fn an_import_passes_over_a_learner() {
    let Some(etcd) = Etcd::start(false) else { return };
    let cluster = Cluster::start(1);
    etcd.ctl("put a 1");
    let (url, peers) = (format!("http://{}", etcd.ports.address(2)), etcd.ports.peers([1, 2], 10));
    etcd.ctl(&format!("member add n2 --learner --peer-urls=http://{}", peers[&2]));
    let _learner = spawn_member("etcd", etcd.folder.path(), &url, &peers, &["--initial-cluster-state=existing"]);
    Etcdctl::new(&url, etcd.folder.path()).done("endpoint status");
    assert_eq!(done(&cluster.ctl(), &format!("import etcd {url},{} --once", etcd.url()))["keys"], 1);
}

#[test]
fn an_import_of_a_prefix_resumes_unless_etcd_has_compacted_its_changes() {
    let Some(mut etcd) = Etcd::start(false) else { return };
    let cluster = Cluster::start(1);
    let (ctl, resume) = (cluster.ctl(), format!("import etcd {} --prefix p/ --once --from", etcd.url()));
    etcd.fill("p/", 3);
    let import = Following::start(&cluster, &etcd, &["--prefix", "p/"]);
    // A compaction of changes to other keys is no loss.
    import.signal(Signal::STOP);
    for _ in 0..3 {
        etcd.ctl("put other 1");
    }
    etcd.ctl(&format!("compact {}", etcd.revision()));
    etcd.restart();
    let stopped_at = import.interrupt()["etcd_revision"].clone();
    assert_eq!(stopped_at, etcd.revision());

    for line in ["put p/new 1", "del p/0001", "put other 2"] {
        etcd.ctl(line);
    }
    let resume = format!("{resume} {}", stopped_at.as_u64().unwrap() + 1);
    assert_eq!(done(&ctl, &resume)["etcd_revision"], etcd.revision());
    assert_eq!(text(&ctl, "scan --keys"), "p/0000\np/0002\np/new\n");

    etcd.ctl(&format!("compact {}", etcd.revision()));
    let failed = ended(&ctl, &resume, 6);
    assert!(failed["error"] == "compacted" && failed["message"].as_str().unwrap().contains("--replace"), "{failed}");
    etcd.node = None;
    assert_eq!(ended(&ctl, &resume, 3)["error"], "unavailable");
}

#[test]
fn an_import_succeeds_only_if_the_copy_equals_etcd() {
    let Some(etcd) = Etcd::start(false) else { return };
    let cluster = Cluster::start(1);
    // The first page has 16 keys.
    etcd.fill("k", 20);
    for (change, error) in [
        ("del k0003", "the key k0003 is missing here"),
        ("del k0015", "the key k0015 is missing here"),
        ("set k0019 other", "the key k0019 has another value here"),
        ("set k0015a 1", "the key k0015a is only here"),
        ("set z 1", "the key z is only here"),
    ] {
        let import = Following::start(&cluster, &etcd, &["--replace"]);
        done(&cluster.ctl(), change);
        let failed = import.end(Signal::INT, 6);
        assert!(failed["error"] == "conflict" && failed["message"].as_str().unwrap().contains(error), "{failed}");
    }
}

/// Before 3.5.18, etcd sends neither an event nor an error for that deletion.
#[test]
fn an_import_does_not_keep_a_key_that_was_deleted_at_the_compacted_revision() {
    let Some(mut etcd) = Etcd::start(false) else { return };
    let cluster = Cluster::start(1);
    etcd.ctl("put doomed 1");
    let mut import = Following::start(&cluster, &etcd, &["--merge"]);
    import.signal(Signal::STOP);
    etcd.restart();
    for line in ["del doomed", "compact --physical 3", "put later 1"] {
        etcd.ctl(line);
    }
    import.signal(Signal::INT);
    import.signal(Signal::CONT);
    let answer = import.answer();
    if answer["ok"] == true {
        assert_eq!(text(&cluster.ctl(), "scan --keys"), "later\n");
    } else {
        assert!(answer["message"].as_str().unwrap().contains("in etcd is 1, but its changes lead to 2"), "{answer}");
    }
}

#[test]
fn an_import_as_a_service_has_a_user_that_etcd_does_not_need_and_is_ended_by_sigterm() {
    let Some(etcd) = Etcd::start(false) else { return };
    let (cluster, password) = (Cluster::start(1), etcd.folder.path().join("password"));
    std::fs::write(&password, "unused\n").unwrap();
    let flags = ["--etcd-user", "app", "--etcd-password-file", password.to_str().unwrap()];
    let import = Following::start(&cluster, &etcd, &flags);
    etcd.ctl("put a 1");
    assert_eq!(import.end(Signal::TERM, 0)["changes"], 1);
}

#[test]
fn an_import_reaches_etcd_with_tls_and_a_password() {
    let Some(etcd) = Etcd::start(true) else { return };
    let cluster = Cluster::start(1);
    for line in [
        "put p/1 1",
        "user add root --no-password",
        "user grant-role root root",
        "user add app:secret",
        "role add app",
        "role grant-permission app readwrite p/ --prefix",
        "user grant-role app app",
        "auth enable",
    ] {
        etcd.ctl(line);
    }
    let file = |name: &str| etcd.folder.path().join(name).to_str().unwrap().to_owned();
    let flags = format!(
        "--etcd-cacert {} --etcd-cert {} --etcd-key {} --etcd-user app --etcd-password-file {}",
        file("ca.pem"),
        file("server.pem"),
        file("server-key.pem"),
        file("password")
    );
    let import = format!("import etcd {} {flags}", etcd.url());
    std::fs::write(file("password"), "wrong\n").unwrap();
    assert_eq!(ended(&cluster.ctl(), &format!("{import} --prefix p/"), 5)["error"], "denied");
    std::fs::write(file("password"), "secret\n").unwrap();
    assert_eq!(ended(&cluster.ctl(), &import, 5)["error"], "denied", "the user may read only the prefix");

    let import = Following::start(&cluster, &etcd, &flags.split(' ').chain(["--prefix", "p/"]).collect::<Vec<_>>());
    etcd.ctl("put p/2 2 --user=app:secret");
    import.interrupt();
    assert_eq!(text(&cluster.ctl(), "scan"), "p/1\t1\np/2\t2\n");
}

#[test]
fn an_import_trusts_the_certificate_that_etcd_has_made_for_itself() {
    if !has_or_skips("etcd") {
        return;
    }
    let (cluster, ports) = (Cluster::start(1), Ports::reserve().unwrap());
    let url = format!("https://{}", ports.address(1));
    let etcd = spawn_member("etcd", cluster.folder(), &url, &ports.peers([2], 0), &["--auto-tls"]);
    let certificate = etcd.data().join("fixtures/client/cert.pem");
    let import = ["import", "etcd", &url, "--once", "--etcd-cacert", certificate.to_str().unwrap()];
    // It fails until etcd has written the file and listens.
    until(|| cluster.ctl().run(&import), |answer| answer.code == 0).done();
}
