//! Users and roles with real servers.

use std::process::Command;

use base64::prelude::{BASE64_STANDARD, Engine};
use expectrl::{Expect, Session};
use kv_client::{Change, Client, Consistency, Credentials, KeysNotice, KeysWatchRequest, Password};
use kv_store::auth::Identity;
use kv_store::{ClientId, Principal, SessionHeader, Stamp};
use raftd_local::certificates;
use raftd_tests::node::raftd;
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::programs::{folder, programs};
use raftd_tests::{Cluster, Ctl};
use serde_json::json;

/// Every password contains it.
pub(crate) const SECRET: &str = "s3cr3t";

/// A file with the password `SECRET-name`, as Notepad saves it.
pub(crate) fn password_file(cluster: &Cluster, name: &str) -> String {
    let path = cluster.folder().join(format!("{name}.password"));
    std::fs::write(&path, format!("\u{feff}{SECRET}-{name}\r\n")).unwrap();
    path.display().to_string()
}

/// The header with which `user` logs in by the password of `password_of`.
pub(crate) fn basic(user: &str, password_of: &str) -> String {
    format!("Authorization: Basic {}", BASE64_STANDARD.encode(format!("{user}:{SECRET}-{password_of}")))
}

fn anonymous(cluster: &Cluster) -> Ctl {
    cluster.ctl().with("--timeout", "60s")
}

pub(crate) fn user(cluster: &Cluster, name: &str) -> Ctl {
    anonymous(cluster).with("--user", name).with("--password-file", &password_file(cluster, name))
}

/// Runs commands that must succeed.
#[track_caller]
fn done(ctl: &Ctl, script: &str) {
    let answer = ctl.run_with_input(&[], script.as_bytes());
    assert_eq!(answer.code, 0, "{}", answer.text());
}

#[track_caller]
fn denied(ctl: &Ctl, command: &str) -> String {
    let answer = ctl.run(&command.split(' ').collect::<Vec<_>>());
    assert_eq!((answer.code, &answer.json()["error"]), (5, &json!("denied")), "{command}: {}", answer.text());
    answer.text()
}

/// A cluster that formed with a root password. The user `alice` may read and write `app/`.
pub(crate) fn secured(size: u64) -> Cluster {
    let mut cluster = Cluster::new(size, &[]);
    let root = password_file(&cluster, "root");
    cluster.set_flags(&["--initial-root-password-file", &root, "--audit-log"]);
    cluster.node(1).run_under(&["env", "RUST_LOG=debug"]);
    cluster.start_all();
    denied(&anonymous(&cluster), "set first 1");
    let add = format!("user add alice --new-password-file {}\n", password_file(&cluster, "alice"));
    done(
        &user(&cluster, "root"),
        &(add + "role add app\nrole grant app readwrite --prefix app/\nuser grant alice app"),
    );
    cluster
}

fn logs(cluster: &mut Cluster) -> String {
    let logs: String = cluster.ids().into_iter().map(|id| cluster.node(id).log_text()).collect();
    assert!(!logs.contains(SECRET), "{logs}");
    logs
}

#[test]
fn commands_are_allowed_or_denied_and_audited() {
    let mut cluster = secured(1);
    let (root, alice) = (user(&cluster, "root"), user(&cluster, "alice"));
    done(&anonymous(&cluster), "status\nhealth\nauth status");
    done(&alice, &format!("set app/a {SECRET}\nscan app/\nget app/a --rev 1\nwatch app/a --from 1 --count 1"));
    let backup = format!("backup {}/denied", cluster.folder().display());
    for command in ["scan", "watch b", "log", "hash", "user list", "bench", &backup] {
        denied(&alice, command);
    }
    assert!(denied(&alice, "set b 1").ends_with("\"maybe_applied\":false}\n"));
    denied(&anonymous(&cluster), "watch b");
    assert!(denied(&alice.clone().with("--user", "root"), "get b").contains("wrong user name or password"));
    done(&root, "role grant app read --from a --to $'\\xff'\nbench --ops 4 --clients 2 --connections 2\nhash");

    assert_eq!(
        alice.run(&["auth", "status"]).done(),
        json!({"ok": true, "op": "auth", "enabled": true, "user": "alice"})
    );
    assert_eq!(
        root.run(&["user", "list"]).done()["users"][0],
        json!({"name": "alice", "id": 2, "has_password": true, "roles": ["app"]})
    );
    let permissions = [
        json!({"permission": "readwrite", "prefix": "app/"}),
        json!({"permission": "read", "from": "a", "to_b64": "/w=="}),
    ];
    assert_eq!(root.run(&["role", "list"]).done()["roles"], json!([{"name": "app", "permissions": permissions}]));
    let text = root.with("--output", "text").run_with_input(&[], b"user list\nrole list\nauth disable").text();
    assert_eq!(
        text,
        "alice (ID 2): app\nroot (ID 1): root\napp\n  readwrite --prefix app/\n  read --from a --to $'\\xff'\ndone\n"
    );

    cluster.node(1).terminate();
    let logs = logs(&mut cluster);
    for parts in [
        ["audit: op=set key=\"app/a\"", "user=\"alice\" address=127.0.0.1:", "result=\"ok\" revision=1"],
        ["audit: op=set key=\"b\"", "user=\"alice\"", "result=\"rejected\""],
        ["audit: op=user_grant name=\"alice\" role=\"app\"", "user=\"root\"", "result=\"ok\""],
        ["audit: op=login name=\"root\" by=password", "address=", "result=\"rejected\""],
    ] {
        assert!(logs.lines().any(|line| parts.iter().all(|part| line.contains(part))), "{parts:?} in {logs}");
    }
    cluster.start_all();
    done(&anonymous(&cluster), "set open again");
}

#[test]
fn root_sees_the_log_without_a_majority_and_no_password_in_it() {
    let mut cluster = secured(3);
    let root = user(&cluster, "root");
    done(&root, "set app/a visible\nhash");
    cluster.node(2).kill();
    cluster.node(3).kill();

    let log = root.run(&["log"]).done();
    let commands: Vec<_> =
        log["nodes"][0]["entries"].as_array().unwrap().iter().map(|entry| &entry["command"]).collect();
    assert!(commands.contains(&&json!({"operation": "set", "key": "app/a", "value": "visible"})), "{log}");

    let of_users: Vec<_> = commands.into_iter().filter(|command| command["operation"] == "users").collect();
    assert!(of_users.len() >= 4 && of_users.iter().all(|command| **command == json!({"operation": "users"})), "{log}");

    assert!(denied(&user(&cluster, "alice"), "log").contains("needs the role root"));
    denied(&anonymous(&cluster), "log");
}

#[test]
fn tokens_work_on_every_node_and_connections_end_with_their_password_or_user() {
    let mut cluster = secured(3);
    let (root, alice) = (user(&cluster, "root"), user(&cluster, "alice").with_switch("--keep-going"));
    let mut open = alice.script();
    assert_eq!(open.ask("incr app/n")["value"], 1);
    // That need not be the leader: a follower forwards the write.
    let has_login = |id: &u64| {
        let log = std::fs::read_to_string(cluster.folder().join(format!("n{id}.log"))).unwrap();
        log.contains("name=\"alice\" by=password")
    };
    let issuer = until(|| (1..=3).find(has_login), Option::is_some).unwrap();
    cluster.node(issuer).terminate();
    assert_eq!(open.ask("incr app/n")["value"], 2);

    let mut watch = alice.script();
    assert_eq!(watch.ask("watch app/n")["ok"], true);
    let new = password_file(&cluster, "new");
    done(&alice, &format!("user passwd alice --new-password-file {new}\nincr app/n"));
    assert_eq!(watch.next()["error"], "denied", "and no event");
    assert_eq!(open.ask("incr app/n")["error"], "denied");

    let mut open = alice.with("--password-file", &new).script();
    assert_eq!(open.ask("get app/n")["value"], "3");
    done(&root, "user delete alice\nuser add alice --no-password\nuser grant alice app");
    assert_eq!(open.ask("get app/n")["error"], "denied");
    let is_by_token = |line: &&str| line.contains("name=\"alice\" by=token") && line.contains("result=\"ok\"");
    assert!(logs(&mut cluster).lines().filter(is_by_token).count() >= 1);
}

#[test]
fn users_survive_backup_restore_and_recover_and_the_log_shows_no_secret() {
    let mut cluster = secured(1);
    let (alice, backup) = (user(&cluster, "alice"), format!("{}/backup", cluster.folder().display()));
    done(&alice, "set app/a 1");
    done(&user(&cluster, "root"), &format!("backup {backup}"));
    cluster.node(1).terminate();
    let (data, old) = (cluster.node(1).data().to_owned(), format!("{}/old", cluster.folder().display()));
    let log = String::from_utf8(raftd().args(["log", "--data-dir"]).arg(&data).output().unwrap().stdout).unwrap();
    for part in ["user=owner op=auth_initialize\n", "op=user_add name=\"alice\" has_password=true\n", "user=2 client="]
    {
        assert!(log.contains(part), "{part} in {log}");
    }
    let files = std::fs::read_dir(&data).unwrap().map(|entry| entry.unwrap().path());
    let found = Command::new("grep").args(["-D", "skip", "-l", SECRET, &backup]).args(files).output().unwrap();
    assert_eq!(found.status.code(), Some(1), "{found:?}");

    std::fs::rename(&data, &old).unwrap();
    cluster.set_flags(&[] as &[String]);
    for tool in [&["restore", "--from", &backup, "--data-dir"][..], &["recover", "--yes", "--data-dir", &old, "--into"]]
    {
        let output = raftd().args(tool).arg(&data).args(["--id", "1", "--cluster", cluster.list()]).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        cluster.start_all();
        denied(&anonymous(&cluster), "get app/a");
        assert_eq!(alice.run(&["incr", "app/a"]).done()["value"], 2);
        cluster.node(1).terminate();
        std::fs::remove_dir_all(&data).unwrap();
    }
}

#[test]
fn a_node_that_restarts_alone_says_why_it_cannot_show_its_log() {
    let mut cluster = secured(2);
    cluster.kill_all();
    cluster.node(1).start();

    let root = user(&cluster, "root").with("--timeout", "1s");
    until(|| root.run(&["log"]).text(), |error| error.contains("cannot confirm its users until it has a leader"));
}

#[test]
fn the_common_name_of_a_certificate_is_a_user() {
    let mut cluster = Cluster::new(1, &[]);
    certificates::create(cluster.folder()).unwrap().0.issue("web").unwrap();
    cluster.set_flags(&certificates::server_flags(cluster.folder()));
    cluster.start_all();
    let holder = |ctl: Ctl, name| {
        certificates::client_flags(cluster.folder(), name).chunks(2).fold(ctl, |ctl, flag| ctl.with(&flag[0], &flag[1]))
    };
    let (root, web) = (holder(anonymous(&cluster), "root"), holder(anonymous(&cluster), "web"));
    done(&root, "auth enable --no-password\nrole add web\nrole grant web write page");
    assert!(denied(&web, "set page 1").contains("client certificate is not a user"));
    done(&root, &format!("user add web --new-password-file {}\nuser grant web web", password_file(&cluster, "web")));
    let mut open = web.script();
    assert_eq!(open.ask("set page 1")["ok"], true);
    // A named user goes before the certificate.
    denied(&holder(user(&cluster, "web"), "root"), "user list");
    done(&root, "user delete web");
    assert_eq!(open.ask("set page 2")["error"], "denied");
}

#[test]
fn passwords_come_from_a_prompt_or_the_environment_and_stay_out_of_the_history() {
    let cluster = secured(1);
    let raftctl = |user| {
        let mut command = Command::new(&programs().raftctl);
        command.args(["--endpoints", &cluster.address(1), "--timeout", "60s", "--user", user]);
        command.env("XDG_STATE_HOME", cluster.folder()).env("NO_COLOR", "1").env("TERM", "xterm");
        command
    };
    let mut terminal = Session::spawn(raftctl("root")).unwrap();
    terminal.set_expect_timeout(Some(PATIENCE));
    for (shown, typed) in [
        ("Password of root: ", format!("{SECRET}-root\n")),
        ("raftctl> ", "user add bob\r".to_owned()),
        ("New password of bob: ", format!("{SECRET}\n")),
        ("Repeat it: ", format!("{SECRET}\n")),
        ("done", String::new()),
        ("raftctl> ", format!("user add carol {SECRET}\r")),
    ] {
        terminal.expect(shown).unwrap();
        terminal.send(typed).unwrap();
    }
    terminal.expect("a password is never an argument").unwrap();
    let history = std::fs::read_to_string(cluster.folder().join("raftctl/history")).unwrap();
    assert!(history.ends_with("user add bob\n") && !history.contains(SECRET), "{history}");
    let status = raftctl("bob").args(["auth", "status"]).env("RAFTCTL_PASSWORD", SECRET).output().unwrap();
    assert_eq!(status.stdout, b"users are enabled; authenticated as bob\n");
}

#[tokio::test]
async fn clients_with_credentials_continue_when_an_embedded_database_enables_users() {
    let folder = folder();
    let node = raftd::start(raftd::NodeConfig::alone(folder.path()), raftd::ServiceLimits::default()).unwrap();
    let builder = Client::builder([node.address().to_string()]).timeout(PATIENCE);
    let password = Password::new(SECRET).unwrap();
    let root = builder.clone().credentials(Credentials::new("root", password.clone())).build().unwrap();
    let anonymous = builder.build().unwrap();
    root.increment("n", 1).await.unwrap();
    let mut watch = root.watch_keys(KeysWatchRequest::key("n")).await.unwrap();

    anonymous.change_auth(Change::Enable { password: Some(password) }).await.unwrap();
    assert!(anonymous.get("n", Consistency::Local).await.unwrap_err().is_denied());
    assert_eq!(root.increment("n", 1).await.unwrap().result, 2);
    let event = loop {
        if let KeysNotice::Change(event) = watch.next().await.unwrap() {
            break event;
        }
    };
    assert_eq!(event.current.unwrap().value, "2");

    // The program itself is anonymous unless it names a sender.
    let session = SessionHeader::only(ClientId(1), Stamp(0), Stamp(u64::MAX));
    let envelope = session.seal(&Principal::nobody(), &kv_store::Command::Delete { key: "n".into() });
    for (entry, exists) in [(envelope.clone(), true), (Identity::OWNER.attribute(&envelope), false)] {
        node.handle().propose(entry, PATIENCE).await.unwrap();
        assert_eq!(root.get("n", Consistency::Linearizable).await.unwrap().item.is_some(), exists);
    }
    node.shutdown().await.unwrap();
}

#[test]
fn metrics_count_logins_and_denials_and_top_works_with_users() {
    let cluster = Cluster::start(1);
    anonymous(&cluster).run(&["auth", "enable", "--new-password-file", &password_file(&cluster, "root")]).done();
    done(&user(&cluster, "root"), "set a 1\n");
    denied(&user(&cluster, "unknown"), "get a");
    denied(&anonymous(&cluster), "set a 2");
    let metrics = raftd_tests::http::scrape(&cluster.address(1));
    for (operation, outcome) in [("write", "ok"), ("write", "denied"), ("auth", "denied")] {
        let labels = format!(r#"{{operation="{operation}",outcome="{outcome}"}}"#);
        assert_eq!(
            metrics.get(&format!("raftd_server_request_duration_seconds_count{labels}")),
            Some(&1.0),
            "{labels}"
        );
    }
    let top = || user(&cluster, "root").run(&["top", "--interval", "500ms"]).json();
    until(top, |report| report["nodes"][0]["keys"] == 1);
}

#[test]
fn the_socket_in_a_data_directory_resets_a_lost_password_also_after_a_crash() {
    let mut cluster = secured(3);
    let leader = user(&cluster, "root").run(&["status"]).done()["leader"].as_u64();
    let follower = if leader == Some(1) { 2 } else { 1 };
    let socket = cluster.node(follower).data().join("raftd.sock");
    let owner = Ctl::new(&format!("unix:{}", socket.display())).with("--timeout", "60s");
    done(&owner, "set a 1\nset b 2\nuser list");
    cluster.node(follower).kill();
    cluster.node(follower).start();

    let new = password_file(&cluster, "new");
    done(&owner, &format!("user passwd root --new-password-file {new}"));
    done(&user(&cluster, "root").with("--password-file", &new), "user list");
    cluster.node(follower).terminate();
    assert!(!socket.exists());
}

#[test]
fn users_are_not_enabled_while_a_proxy_can_bring_plaintext_peers() {
    let cluster = Cluster::start_with(1, &["--trusted-proxies", "127.0.0.9"]);
    let enable = anonymous(&cluster).run(&["auth", "enable", "--new-password-file", &password_file(&cluster, "root")]);
    assert!(enable.code != 0 && enable.text().contains("through a proxy"), "{enable:?}");
}
