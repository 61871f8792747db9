//! A node gives no data to another host that has not proven who it is, unless `insecure` is set.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;

use raft_node::{Node, NodeConfig, StartError, Typed};
use raftd_hosts::{Host, address};
use raftd_local::certificates::Authority;
use raftd_tests::http::{get, post};
use raftd_tests::node::raftd;
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::programs::folder;
use raftd_tests::shorthand::{done, ended, text};
use raftd_tests::sites::{Sites, ctl, endpoint, member};
use raftd_tests::{Cluster, Ctl, Redis};

use super::library::Counter;

const DENIED: i32 = 5;

/// The flags for a certificate that is valid for all nodes. `side` is empty for clients, or `peer-`.
fn certificate_flags(sites: &Sites, side: &str) -> Vec<String> {
    let authority = Authority::new(sites.folder(), &format!("{side}ca")).unwrap();
    authority.issue_for(&format!("{side}node"), (1..=3).map(|id| (*address(id, 0).ip()).into())).unwrap();

    let mut files = vec![("cert-file", "node"), ("key-file", "node-key")];
    files.extend((!side.is_empty()).then_some(("trusted-ca-file", "ca")));
    let flag = |(flag, name)| format!("--{side}{flag}={}/{side}{name}.pem", sites.folder().display());
    files.into_iter().map(flag).collect()
}

fn start(sites: &mut Sites, id: Host, members: &[Host], flags: &[String]) {
    let members = Vec::from_iter(members.iter().copied().map(member)).join(",");
    let own = [format!("--listen={}", endpoint(id)), format!("--cluster={members}")];
    sites.start_closed_node(id, &Vec::from_iter(own.iter().chain(flags).map(String::as_str)));
}

#[test]
fn a_node_that_any_host_could_join_does_not_start() {
    let folder = folder();
    for more in [&[][..], &["--check-config"]] {
        let flags = ["--id=1", "--data-dir=data", "--listen=0.0.0.0:0", "--cluster=1=192.0.2.1:1", "--protocols=kv"];
        let output = raftd().current_dir(folder.path()).args(flags).args(more).output().unwrap();

        let said = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{said}");
        assert!(said.contains("raftd init") && said.contains("--insecure"), "{said}");
        assert!(!folder.path().join("data").exists());
    }
}

#[test]
fn without_users_other_hosts_get_no_data_in_any_protocol_and_learn_the_cure() {
    Sites::run(2, |sites| {
        let mut flags = certificate_flags(sites, "peer-");
        flags.extend(["--protocols=view,etcd,kv,redis", "--redis-listen=0.0.0.0:6379"].map(str::to_owned));
        [1, 2].into_iter().for_each(|id| start(sites, id, &[1, 2], &flags));

        // One of the two is a follower, and the leader refuses its host.
        for id in [1, 2] {
            let mut script = sites.hosts().on(id, || ctl(&[id]).with("--timeout", "60s").script());
            for line in ["set secret 1", "incr secret", "get secret"] {
                assert_eq!(script.ask(line)["ok"], true, "{line} on host {id}");
            }
            sites.node(id).wait_for_log("serves only its own host");
        }

        let stranger = ctl(&[1]);
        let backup = format!("backup {}/copy", sites.folder().display());
        for line in ["get secret", "del --all", "watch secret", "member list", "user list", "health", &backup] {
            let refusal = ended(&stranger, line, DENIED);
            assert!(refusal["message"].as_str().unwrap().contains("--insecure"), "{line}: {refusal}");
        }
        assert!(text(&stranger, "status").contains("--insecure"));

        let node = endpoint(1);
        let json = ["Content-Type: application/json"];
        for (status, body) in [
            get(&node, "/kv/secret").unwrap(),
            post(&node, "/v3/kv/range", &json, r#"{"key":"c2VjcmV0"}"#).unwrap(),
            post(&node, "/view/events", &json, "{}").unwrap(),
        ] {
            assert!(status == 403 && body.contains("--insecure"), "{status} {body}");
        }
        for port in [node.clone(), address(1, 6379).to_string()] {
            until(|| Redis::connect(&port).unwrap().try_ask("FLUSHALL").unwrap(), |reply| reply.contains("--insecure"));
        }
        for path in ["/livez", "/metrics"] {
            assert_eq!(get(&node, path).unwrap().0, 200, "{path}");
        }

        let password = sites.folder().join("password");
        fs::write(&password, "a good password").unwrap();
        sites.hosts().on(1, || done(&ctl(&[1]), &format!("auth enable --new-password-file {}", password.display())));
        until(|| text(&stranger, "status"), |status| !status.contains("--insecure"));
    });
}

#[test]
fn a_listed_proxy_that_does_not_name_a_local_client_is_another_host() {
    let mut cluster = Cluster::new(1, &["--trusted-proxies=127.0.0.1", "--protocols=redis"]);
    cluster.start_all();
    let ask = |header: &str| {
        let mut stream = TcpStream::connect(cluster.address(1)).unwrap();
        stream.write_all(format!("{header}SET secret 1\r\n").as_bytes()).unwrap();
        BufReader::new(stream).lines().next().unwrap().unwrap()
    };

    until(|| ask("PROXY TCP4 127.0.0.1 127.0.0.1 1234 7001\r\n"), |reply| reply == "+OK");
    for header in ["", "PROXY UNKNOWN\r\n", "PROXY TCP4 192.0.2.1 127.0.0.1 1234 7001\r\n"] {
        assert!(ask(header).contains("--insecure"), "{header}");
    }
    assert!(ended(&cluster.ctl_of(1), "get secret", DENIED)["message"].as_str().unwrap().contains("--insecure"));
}

#[test]
fn a_sole_member_with_tls_serves_its_users_and_admits_no_peer_on_another_host() {
    Sites::run(2, |sites| {
        let password = sites.folder().join("password").display().to_string();
        fs::write(&password, "a good password").unwrap();
        let flags = certificate_flags(sites, "");
        start(sites, 1, &[1], &flags);

        let anonymous = ctl(&[1]).with("--cacert", &format!("{}/ca.pem", sites.folder().display()));
        let root: Ctl = anonymous.clone().with("--user", "root").with("--password-file", &password);
        let enable = format!("auth enable --new-password-file {password}");
        sites.hosts().on(1, || until(|| anonymous.run(&Vec::from_iter(enable.split(' '))).code, |code| *code == 0));
        done(&root, "set secret 1");

        sites.start_joining(2, &[]);
        sites.node(1).wait_for_log("it serves other hosts only with TLS certificates");
        assert_ne!(root.clone().with("--timeout", "1s").run(&["member", "add", &member(2)]).code, 0);

        done(&root, "auth disable");
        assert!(ended(&root, "get secret", DENIED)["message"].as_str().unwrap().contains("--insecure"));
    });
}

#[test]
fn a_node_that_is_not_told_of_its_peers_finds_them_in_its_directory_and_does_not_start() {
    Sites::run(2, |sites| {
        sites.start_voters(&[1, 2], &[]);
        let mut flags = certificate_flags(sites, "");
        flags.push(format!("--listen={}", endpoint(1)));

        let hosts = sites.hosts().clone();
        let node = sites.node(1);
        node.kill();
        node.set_flags(&flags);
        hosts.on(1, || node.spawn());

        assert_eq!(node.wait().code(), Some(2));
        node.wait_for_log("--insecure");
    });
}

#[test]
fn programs_on_the_library_trust_other_hosts_only_if_they_say_so() {
    Sites::run(2, |sites| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let start = |id: Host, members: &[String], name: &str, insecure| {
            let mut config =
                NodeConfig::member(id.into(), members, sites.folder().join(format!("{name}{id}"))).unwrap();
            config.insecure = insecure;
            sites.hosts().on(id, || Node::start(config, Typed::new(Counter::default())))
        };
        let both = [1, 2].map(endpoint);
        assert!(matches!(start(1, &both, "refused", false), Err(StartError::OpenToPeers)));

        let alone = start(1, &both[..1], "alone", false).unwrap();
        assert_eq!(runtime.block_on(alone.handle().call((), PATIENCE)), Ok(1));
        assert!(ctl(&[1]).run(&["status"]).text().contains("`insecure`"));
        drop(alone);

        let nodes = [1, 2].map(|id| start(id, &both, "open", true).unwrap());
        assert_eq!(runtime.block_on(nodes[1].handle().call((), PATIENCE)), Ok(1));
    });
}
