//! Certificates in real programs: renewals, warnings, expiry, and the names in them. `raft-tls` tests which are trusted.

use std::fs;

use raft_net::{Encryption, Stream};
use raft_tls::Purpose;
use raftd_local::certificates::{self, Authority};
use raftd_tests::http::scrape;
use raftd_tests::node::raftd;
use rcgen::ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
use rcgen::{CertificateParams, SanType, date_time_ymd};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::security::tls::{Secured, expired};

fn dns(name: &str) -> SanType {
    SanType::DnsName(name.try_into().unwrap())
}

/// Returns the warnings of `--check-config`.
fn check_config(secured: &Secured, flags: &[&str]) -> Vec<String> {
    let mut command = raftd();
    command.args(["--check-config", "--id=1", "--data-dir=data", "--listen=127.0.0.1:7001"]).args(flags);
    let output = command.args(certificates::server_flags(secured.cluster.folder())).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8(output.stdout).unwrap();
    text.lines().filter_map(|line| line.strip_prefix("# warning: ")).map(str::to_owned).collect()
}

#[test]
fn a_renewal_that_nobody_accepts_is_not_taken_and_check_config_gives_the_same_reason() {
    type Change = fn(&mut CertificateParams);
    let mut secured = Secured::new(1);
    secured.cluster.start_all();
    let renewals: [(Change, &str); 3] = [
        (|new| new.subject_alt_names.clear(), "has no subject alternative names"),
        (|new| new.subject_alt_names = vec![dns("other.test")], "is not valid for 127.0.0.1"),
        (|new| new.extended_key_usages = vec![ClientAuth], "lacks the extended key usage for server authentication"),
    ];
    for name in ["server", "peer"] {
        let issue = |secured: &Secured, change| {
            let ca = if name == "server" { &secured.ca } else { &secured.peer_ca };
            ca.issue_changed(name, change).unwrap();
        };
        for (change, reason) in renewals {
            issue(&secured, change);
            let warnings = check_config(&secured, &[]);
            assert!(matches!(&warnings[..], [only] if only.contains(&format!("{name}.pem {reason}"))), "{warnings:?}");
            secured.reload(&format!("keeping the current certificates: {}", warnings[0]));
            secured.ctl().run(&["set", "a", "1"]).done();
        }
        issue(&secured, |_| {});
    }
    assert_eq!(check_config(&secured, &[]), [""; 0]);
}

#[test]
fn an_unused_part_of_a_file_is_reported_by_the_server_and_by_raftctl() {
    let mut secured = Secured::new(1);
    secured.cluster.start_all();
    let ca = fs::read_to_string(secured.file("ca")).unwrap();
    fs::write(secured.file("ca"), ca.replace("CERTIFICATE", "PKCS7") + &ca).unwrap();
    let warning = "ca.pem is used only in part: line 1 begins a section PKCS7; convert it";
    secured.reload(warning);
    assert!(check_config(&secured, &[])[0].contains(warning));
    let answer = secured.ctl().run(&["set", "a", "1"]);
    assert!(answer.code == 0 && answer.stderr.contains(warning), "{answer:?}");
}

#[test]
fn peers_with_a_wildcard_as_their_allowed_name_form_a_cluster() {
    let mut secured = Secured::new(2);
    secured.peer_ca.issue_changed("peer", |new| new.subject_alt_names.push(dns("*.db.test"))).unwrap();
    let warnings = check_config(&secured, &["--peer-cert-allowed-name", "*.web.test"]);
    assert!(warnings[0].contains("among the allowed names") && warnings[0].contains("DNS:*.db.test"), "{warnings:?}");
    secured.set_flags(&["--peer-cert-allowed-name", "*.db.test"]);
    secured.cluster.start_all();
    secured.ctl().run(&["set", "a", "1"]).done();
}

#[test]
fn the_expiry_of_a_ca_shows_in_the_metrics() {
    let mut secured = Secured::new(1);
    let (folder, ends) = (secured.cluster.folder(), date_time_ymd(3000, 1, 1));
    let ca = Authority::new_changed(folder, "ca", |ca| ca.not_after = ends).unwrap();
    ca.issue("server").unwrap();
    secured.set_flags(&["--client-tls", "accept"]);
    secured.cluster.start_all();
    let metrics = scrape(&secured.cluster.address(1));
    for what in ["certificate", "ca"] {
        let of = |protocol| metrics[&format!("raftd_tls_{what}_expiry_timestamp_seconds{{protocol=\"{protocol}\"}}")];
        assert_eq!(of("client") as i64, ends.unix_timestamp(), "{what}");
        assert!(of("peer") > of("client"), "{what}");
    }
}

#[test]
fn a_running_raftctl_follows_the_replacement_of_all_certificates() {
    let mut secured = Secured::new(1);
    secured.cluster.start_all();
    let mut script = secured.ctl().script();
    script.ask("set a 1");

    let ca = Authority::new(secured.cluster.folder(), "ca").unwrap();
    ca.issue("server").unwrap();
    ca.issue("root").unwrap();
    secured.reload("reloaded the certificates for clients");
    assert!(secured.cluster.node(1).log_text().contains("closing untrusted connections of clients"));
    assert_eq!(script.ask("get a")["value"], "1");
    assert_eq!(script.finish(), 0);
}

#[test]
fn raftctl_names_the_fault_of_its_own_certificate() {
    let secured = Secured::new(1);
    secured.ca.issue_changed("root", |new| new.extended_key_usages = vec![ServerAuth]).unwrap();
    let warning = |secured: &Secured| secured.ctl().with("--timeout", "1ms").run(&["get", "a"]).stderr;
    assert!(warning(&secured).contains("root.pem lacks the extended key usage for client authentication"));
    secured.ca.issue_changed("root", expired).unwrap();
    assert!(warning(&secured).contains("root.pem expired at 2001-02-03"));
}

#[tokio::test]
async fn http_over_tls_may_use_any_name_in_the_certificate_and_another_name_is_logged() {
    let mut secured = Secured::new(1);
    let names = [dns("store.test"), dns("*.db.test")];
    secured.ca.issue_changed("server", |new| new.subject_alt_names.extend(names)).unwrap();
    secured.set_flags(&["--client-tls", "accept"]);
    secured.cluster.start_all();
    for (host, is_encrypted, status) in [
        ("other.test", true, 403),
        ("store.test:7001", true, 200),
        ("N1.db.test", true, 200),
        ("a.n1.db.test", true, 403),
        ("store.test", false, 403),
    ] {
        for request in ["POST /v3/kv/range", "GET /version"] {
            let mut stream = Stream::tcp(TcpStream::connect(secured.cluster.address(1)).await.unwrap()).unwrap();
            if let Some(tls) = secured.context(Purpose::Clients, "ca", Some("root")).filter(|_| is_encrypted) {
                stream = tls.connect(stream, "127.0.0.1").await.unwrap();
            }
            let request =
                format!("{request} HTTP/1.0\r\nHost: {host}\r\nContent-Length: 14\r\n\r\n{{\"key\":\"YQ==\"}}");
            stream.write_all(request.as_bytes()).await.unwrap();
            let mut response = [0; 12];
            stream.read_exact(&mut response).await.unwrap();
            assert_eq!(String::from_utf8_lossy(&response), format!("HTTP/1.0 {status}"), "{request}");
        }
    }
    secured.cluster.node(1).wait_for_log("rejected an HTTP request from 127.0.0.1:");
    secured.cluster.node(1).wait_for_log("unknown host name other.test; use the server's address, or add the name");
}
