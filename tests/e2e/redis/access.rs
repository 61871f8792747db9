//! Who is served: protocols, users, TLS and relays.

use std::io::Write;
use std::net::TcpStream;

use raft_net::{Dialer, Encryption};
use raft_tls::Purpose;
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::{Cluster, Redis};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

use super::{STEADY, roles};
use crate::security::tls::Secured;
use crate::security::users::{SECRET, password_file, user};

#[test]
fn a_port_that_is_not_local_needs_users_or_the_operators_consent() {
    let mut cluster = Cluster::new(1, &[]);
    let (shared, own) = (cluster.address(1), cluster.address(7));
    for (flags, refusal) in [
        (["--trusted-proxies", "192.0.2.1"], "DENIED Redis clients need a loopback address"),
        (["--protocols", "etcd"], "DENIED Redis is not among this node's --protocols"),
    ] {
        cluster.set_flags(&[&flags[..], &["--redis-listen", &own, "--handshake-timeout", "1s"]].concat());
        cluster.start_all();
        let (mut pooled, mut silent) = (Redis::connect(&own).unwrap(), Redis::connect(&shared).unwrap());
        assert_eq!(Redis::ready(&own).ask("SENTINEL get-master-addr-by-name mymaster").replace(' ', ":"), own);
        assert!(Redis::connect(&shared).unwrap().ask("PING").starts_with(refusal));
        // On Redis' own port a client may wait longer than a handshake may take, and `GET` is not HTTP.
        assert!(silent.receive().is_err());
        assert!(pooled.try_ask("GET key").is_ok_and(|reply| reply == "nil" || reply.starts_with("LOADING")));
        cluster.kill_all();
    }
}

#[test]
fn no_client_is_served_until_the_initial_root_password_is_set() {
    let mut cluster = Cluster::new(1, &[]);
    let (own, root) = (cluster.address(7), password_file(&cluster, "root"));
    // Users cannot be enabled while peers without TLS may come through a proxy.
    let exposed = ["--trusted-proxies", "192.0.2.1", "--protocols", "redis"];
    cluster.set_flags(&[exposed, ["--redis-listen", &own, "--initial-root-password-file", &root]].concat());
    cluster.start_all();
    cluster.node(1).wait_for_log("cannot set the initial root password yet");
    for address in [cluster.address(1), own] {
        let reply = Redis::connect(&address).unwrap().ask("SET a 1");
        assert!(reply.starts_with("LOADING") && reply.contains("initial root password"), "{reply}");
    }
}

#[test]
fn a_user_has_the_rights_of_its_roles_at_every_node() {
    let mut cluster = Cluster::new(3, &[]);
    cluster.set_flags(&[STEADY, ["--initial-root-password-file", &password_file(&cluster, "root")]].concat());
    cluster.start_all();
    let root = user(&cluster, "root");
    root.run(&["user", "add", "alice", "--new-password-file", &password_file(&cluster, "alice")]).done();
    for command in ["role add app", "role grant app readwrite --prefix redis/0/app:", "user grant alice app"] {
        root.run(&command.split(' ').collect::<Vec<_>>()).done();
    }
    let mut redis = Redis::ready(&cluster.address(1));
    for id in cluster.ids() {
        redis = Redis::ready(&cluster.address(id));
        assert_eq!(redis.ask("GET app:a"), "NOAUTH Authentication required.");
        assert!(redis.ask(&format!("AUTH alice {SECRET}-root")).starts_with("WRONGPASS"));
        assert!(redis.ask("AUTH nobody x").starts_with("WRONGPASS"));
        assert!(redis.ask(&format!("HELLO 3 AUTH alice {SECRET}-alice")).contains("proto 3"));
        assert_eq!(redis.ask("INCR app:a"), id.to_string());
        for request in ["GET other", "MSET app:a 0 other 0", "FLUSHALL", "PUBLISH news a", "CLIENT KILL ID 1"] {
            assert!(redis.ask(request).starts_with("NOPERM"), "{request}");
        }
        assert!(redis.eval("return redis.call('GET', 'other')").contains("No permissions"));
    }

    let mut admin = Redis::ready(&cluster.address(1));
    assert_eq!(admin.ask(&format!("AUTH root {SECRET}-root")), "OK");
    assert_eq!(admin.ask("CLIENT KILL USER alise"), "ERR No such user 'alise'");
    assert_eq!(admin.ask("CLIENT KILL USER alice TYPE pubsub"), "0");

    // A new password ends the old one, also for open connections and though it was remembered.
    root.run(&["user", "passwd", "alice", "--new-password-file", &password_file(&cluster, "new")]).done();
    assert!(redis.ask("GET app:a").starts_with("NOAUTH"));
    assert!(redis.ask(&format!("AUTH alice {SECRET}-alice")).starts_with("WRONGPASS"));
    assert_eq!([redis.ask(&format!("AUTH alice {SECRET}-new")), redis.ask("GET app:a")], ["OK", "3"]);
    assert!(cluster.ids().into_iter().all(|id| !cluster.node(id).log_text().contains(SECRET)));
}

/// Sends `request` over TLS with the certificate `name`, and returns the first line of the reply.
fn ask_over_tls(secured: &Secured, id: u64, name: Option<&str>, request: &[u8]) -> String {
    let context = secured.context(Purpose::Clients, "ca", name).unwrap();
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let dialer = Dialer::new(secured.cluster.address(id));
        let mut stream = dialer.stream(Some(&context as &dyn Encryption), PATIENCE).await.unwrap();
        let mut line = String::new();
        if stream.write_all(request).await.is_ok() && stream.flush().await.is_ok() {
            let _ = BufReader::new(stream).read_line(&mut line).await;
        }
        line.trim().to_owned()
    })
}

#[test]
fn a_certificate_names_the_user_and_only_a_peer_may_relay() {
    let mut secured = Secured::new(3);
    let root = password_file(&secured.cluster, "root");
    secured.set_flags(&[STEADY, ["--initial-root-password-file", &root]].concat());
    secured.ca.issue("stranger").unwrap();
    secured.cluster.start_all();
    secured.ctl().with("--timeout", "60s").run(&["set", "formed", "1"]).done();
    let set = b"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n";
    for id in secured.cluster.ids() {
        until(|| ask_over_tls(&secured, id, Some("root"), set), |reply| reply == "+OK");
        until(|| ask_over_tls(&secured, id, Some("stranger"), set), |reply| reply.starts_with("-NOAUTH"));
        assert_eq!(ask_over_tls(&secured, id, None, set), "-ERR a client certificate is required");
        assert!(Redis::connect(&secured.cluster.address(id)).unwrap().ask("PING").starts_with("ERR TLS is required"));
    }
    assert_eq!(ask_over_tls(&secured, 1, Some("root"), b"RELAY 2\n"), "");
    secured.cluster.node(1).wait_for_log("it wants to relay Redis clients, and is not a peer");
}

#[test]
fn a_sentinel_needs_tls_like_the_other_ports_and_reaches_its_peers_with_it() {
    let mut secured = Secured::new(3);
    for id in secured.cluster.ids() {
        secured.set_flags(&["--sentinel-listen", &secured.cluster.address(id + 3)]);
        secured.cluster.node(id).start();
    }
    let ask = |name| ask_over_tls(&secured, 4, name, b"SENTINEL ckquorum mymaster\r\n");
    until(|| ask(Some("root")), |reply| reply.starts_with("+OK 3 usable"));
    assert_eq!(ask(None), "-ERR a client certificate is required");
    assert!(Redis::connect(&secured.cluster.address(4)).unwrap().ask("PING").starts_with("ERR TLS is required"));
}

#[test]
fn a_relay_of_another_cluster_is_closed() {
    let mut cluster = Cluster::start_with(3, &STEADY);
    let (leader, _) = roles(&cluster);
    let mut link = TcpStream::connect(cluster.address(leader)).unwrap();
    link.write_all(b"RELAY 2\n\x03\0\0\0\0\x01\x02").unwrap();
    cluster.node(leader).wait_for_log("closed a relay of Redis clients: it belongs to another cluster");
}
