//! A password as Redis has it, and passwords without TLS.

use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};

use raftd_tests::http::post;
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::shorthand::{done, ended};
use raftd_tests::{Cluster, Ctl, Redis};
use serde_json::Value;

use super::STEADY;
use crate::security::users::{SECRET, basic, password_file, user};

/// Makes a connection on loopback count as one from another machine.
const FROM_AFAR: &str = "PROXY TCP4 192.0.2.1 192.0.2.2 1234 7001\r\n";

#[test]
fn one_setting_guards_every_protocol_and_a_restart_changes_the_password() {
    let mut cluster = Cluster::new(3, &[]);
    for (right, wrong) in [("old", "new"), ("new", "old")] {
        let password = password_file(&cluster, right);
        cluster.set_flags(&[STEADY, ["--redis-password-file", &password]].concat());
        cluster.start_all();
        for id in cluster.ids() {
            let mut redis = Redis::ready(&cluster.address(id));
            assert_eq!(redis.ask("GET key"), "NOAUTH Authentication required.");
            assert!(redis.ask(&format!("AUTH {SECRET}-{wrong}")).starts_with("WRONGPASS"));
            assert!(redis.ask(&format!("AUTH root {SECRET}-old")).starts_with("WRONGPASS"));
            assert_eq!([redis.ask(&format!("AUTH {SECRET}-{right}")), redis.ask("FLUSHALL")], ["OK", "OK"]);
        }
        ended(&cluster.ctl(), "set key 1", 5);
        done(&cluster.ctl().with("--user", "default").with("--password-file", &password), "user list");
        cluster.kill_all();
    }
    assert!(cluster.ids().into_iter().all(|id| !cluster.node(id).log_text().contains(SECRET)));
}

#[test]
fn a_variable_closes_an_open_cluster_and_a_narrower_role_stays() {
    let mut cluster = Cluster::start(1);
    Redis::ready(&cluster.address(1));
    for line in [
        "role add app",
        "role grant app read --prefix redis/",
        "user add default --no-password",
        "user grant default app",
    ] {
        done(&cluster.ctl(), line);
    }
    cluster.kill_all();
    cluster.node(1).run_under(&["env", "RAFTD_REDIS_PASSWORD=secret"]);
    cluster.start_all();
    let mut redis = Redis::ready(&cluster.address(1));
    assert!(redis.ask("GET key").starts_with("NOAUTH"));
    assert_eq!([redis.ask("AUTH secret"), redis.ask("GET key")], ["OK", "nil"]);
    assert!(redis.ask("SET key 1").starts_with("NOPERM"));
}

#[test]
fn removing_the_roles_of_the_default_user_never_makes_it_root() {
    let mut cluster = Cluster::new(1, &[]);
    let password = password_file(&cluster, "own");
    cluster.set_flags(&["--redis-password-file", &password]);
    cluster.start_all();
    Redis::ready(&cluster.address(1));
    let ctl = cluster.ctl().with("--user", "default").with("--password-file", &password);
    assert!(ended(&ctl, "user delete default", 2)["message"].to_string().contains("revoke its roles"));
    done(&ctl, "user revoke default root");
    cluster.kill_all();
    cluster.start_all();
    let mut redis = Redis::ready(&cluster.address(1));
    assert_eq!(redis.ask(&format!("AUTH {SECRET}-own")), "OK");
    assert!(redis.ask("GET key").starts_with("NOPERM"));
}

#[test]
fn no_protocol_makes_a_change_that_the_next_leader_would_undo() {
    let mut cluster = Cluster::new(1, &[]);
    let password = password_file(&cluster, "default");
    cluster.set_flags(&["--redis-password-file", &password]);
    cluster.start_all();
    let address = cluster.address(1);
    let mut redis = Redis::ready(&address);

    let socket = Ctl::new(&format!("unix:{}", cluster.node(1).data().join("raftd.sock").display()));
    until(|| socket.run(&["user", "list"]).code, |code| *code == 0);
    let passwd = format!("user passwd default --new-password-file {}", password_file(&cluster, "new"));
    for ctl in [user(&cluster, "default"), socket] {
        for line in [&passwd, "user delete default", "auth disable"] {
            assert!(ended(&ctl, line, 2)["message"].to_string().contains("--redis-password-file"), "{line}");
        }
    }

    let login = format!(r#"{{"name":"default","password":"{SECRET}-default"}}"#);
    let (_, answer) = post(&address, "/v3/auth/authenticate", &[], &login).unwrap();
    let token =
        format!("Authorization: {}", serde_json::from_str::<Value>(&answer).unwrap()["token"].as_str().unwrap());
    let (_, refusal) =
        post(&address, "/v3/auth/user/changepw", &[&token], r#"{"name":"default","password":"new"}"#).unwrap();
    assert!(refusal.contains("--redis-password-file"), "{refusal}");
    assert_eq!(redis.ask(&format!("AUTH {SECRET}-default")), "OK");
}

#[test]
fn in_a_cluster_that_had_users_the_password_opens_all_of_redis_and_nothing_else() {
    for setup in ["auth enable", "user add root"] {
        let mut cluster = Cluster::start(1);
        Redis::ready(&cluster.address(1));
        done(&cluster.ctl(), &format!("{setup} --new-password-file {}", password_file(&cluster, "root")));

        cluster.kill_all();
        let password = password_file(&cluster, "default");
        cluster.set_flags(&["--redis-password-file", &password]);
        cluster.start_all();

        let mut redis = Redis::ready(&cluster.address(1));
        let login = format!("AUTH {SECRET}-default");
        for line in [&login, "SET key 1", "CONFIG SET notify-keyspace-events KEA", "SCRIPT FLUSH", "FLUSHALL"] {
            assert_eq!(redis.ask(line), "OK", "{line}");
        }
        for line in ["get key", "set key 1", "user list"] {
            ended(&user(&cluster, "default"), line, 5);
        }
        done(&user(&cluster, "root"), "user list");
    }
}

fn connect_from_afar(address: &str) -> TcpStream {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream.write_all(FROM_AFAR.as_bytes()).unwrap();
    stream
}

fn first_line_from_afar(address: &str, request: &str) -> String {
    let mut stream = connect_from_afar(address);
    stream.write_all(request.as_bytes()).unwrap();
    BufReader::new(stream).lines().next().unwrap().unwrap()
}

/// Returns an address whose first connection reaches the node from afar.
fn proxy_once(address: &str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let own = listener.local_addr().unwrap().to_string();
    let address = address.to_owned();
    std::thread::spawn(move || {
        let (client, _) = listener.accept().unwrap();
        let node = connect_from_afar(&address);
        std::thread::scope(|scope| {
            scope.spawn(|| io::copy(&mut &client, &mut &node));
            io::copy(&mut &node, &mut &client)
        })
    });
    own
}

#[test]
fn every_protocol_takes_a_password_without_tls_only_if_that_is_allowed() {
    let mut cluster = Cluster::new(1, &[]);
    let address = cluster.address(1);
    let password = password_file(&cluster, "default");
    let login = format!(r#"{{"name":"default","password":"{SECRET}-default"}}"#);
    let requests = [
        // A line, as HAProxy's check sends it.
        format!("auth {SECRET}-default\r\n"),
        format!("GET /kv/?list HTTP/1.0\r\n{}\r\n\r\n", basic("default", "default")),
        format!("POST /v3/auth/authenticate HTTP/1.0\r\nContent-Length: {}\r\n\r\n{login}", login.len()),
    ];
    // Only the first can enable users, because peers without TLS may come through the proxy.
    for is_allowed in [true, false] {
        let allowing = format!("--allow-plaintext-passwords={is_allowed}");
        cluster.set_flags(&["--trusted-proxies", "127.0.0.1", "--redis-password-file", &password, &allowing]);
        cluster.start_all();
        until(|| first_line_from_afar(&address, "ping\r\n"), |reply| reply.starts_with("-NOAUTH"));
        for request in &requests {
            let reply = first_line_from_afar(&address, request);
            assert_eq!(reply.ends_with("OK"), is_allowed, "{request}: {reply}");
        }
        let native = Ctl::new(&proxy_once(&address)).with("--user", "default").with("--password-file", &password);
        ended(&native, "set key 1", if is_allowed { 0 } else { 5 });
        cluster.kill_all();
    }
    assert_eq!(cluster.node(1).log_text().matches("anyone who can read this network").count(), 1);
}
