//! Servers that are started with the flags of etcd. `raftd`'s own tests cover the translation.

use std::fs;
use std::os::unix::fs::symlink;
use std::process::{Command, Stdio};

use raftd_local::System;
use raftd_local::certificates::{Authority, client_flags};
use raftd_local::ports::Ports;
use raftd_local::skips::has_or_skips;
use raftd_tests::patience::until;
use raftd_tests::programs::{folder, programs};
use raftd_tests::{Ctl, Node, http};
use tempfile::TempDir;

use super::run;

/// A machine for the members of a control plane: one CA for all, and a link named `etcd`.
struct ControlPlane {
    folder: TempDir,
    ports: Ports,
}

impl ControlPlane {
    fn new() -> Self {
        let folder = folder();
        let ca = Authority::new(folder.path(), "ca").unwrap();
        ["server", "peer", "client"].into_iter().for_each(|name| ca.issue(name).unwrap());
        symlink(&programs().raftd, folder.path().join("etcd")).unwrap();
        Self { folder, ports: Ports::reserve().unwrap() }
    }

    /// The addresses of a member: two for clients, one for peers and one for metrics.
    fn addresses(&self, member: u64) -> [String; 4] {
        [0, 1, 2, 3].map(|offset| self.ports.address(4 * member + offset))
    }

    /// Starts a member with the flags that kubeadm writes.
    fn start(&self, member: u64, members: &[u64], more: &[&str]) -> Node {
        let [local, public, peers, metrics] = self.addresses(member);
        let listed = members.iter().map(|member| format!("n{member}=https://{}", self.addresses(*member)[2]));
        let flags = format!(
            "--listen-client-urls=https://{local},https://{public} \
             --advertise-client-urls=https://{public} --listen-peer-urls=https://{peers} \
             --initial-advertise-peer-urls=https://{peers} --listen-metrics-urls=http://{metrics} --initial-cluster={} \
             --cert-file=server.pem --key-file=server-key.pem --trusted-ca-file=ca.pem --client-cert-auth=true \
             --peer-cert-file=peer.pem --peer-key-file=peer-key.pem --peer-trusted-ca-file=ca.pem --peer-client-cert-auth=true \
             --snapshot-count=10000 --feature-gates=InitialCorruptCheck=true --watch-progress-notify-interval=5s",
            listed.collect::<Vec<_>>().join(",")
        );
        let flags: Vec<&str> = flags.split_whitespace().collect();
        let mut node = Node::of(System::Etcd, self.folder.path(), member).with(&flags).with(more);
        node.set_program(self.folder.path().join("etcd"));
        node.start();
        node
    }

    fn ctl(&self, address: &str) -> Ctl {
        let flags = client_flags(self.folder.path(), "client");
        flags.iter().fold(Ctl::new(address), |ctl, flag| ctl.with_switch(flag))
    }
}

#[test]
fn a_control_plane_forms_grows_and_restarts_with_the_flags_of_kubeadm() {
    let plane = ControlPlane::new();
    let ([local, public, _, metrics], [second, ..]) = (plane.addresses(1), plane.addresses(2));
    let first = plane.start(1, &[1], &[]);
    let first_id = first.id();
    until(|| http::get(&metrics, "/readyz").unwrap(), |(status, _)| *status == 200);
    plane.ctl(&local).run(&["set", "/registry/a", "1"]).done();
    assert_eq!(plane.ctl(&public).run(&["get", "/registry/a"]).done()["value"], "1");
    for address in [&local, &public, &metrics] {
        let (status, body) = http::post(address, "/v3/kv/range", &[], r#"{"key": "AA=="}"#).unwrap();
        assert_eq!(status, 403, "{address} serves a client without a certificate: {body}");
    }
    let ignored = "no effect here: --feature-gates, --snapshot-count, --watch-progress-notify-interval";
    assert_eq!(until(|| first.log_text(), |log| log.contains(ignored)).matches(ignored).count(), 1);

    let joining = plane.start(2, &[1, 2], &["--initial-cluster-state=existing"]);
    plane
        .ctl(&local)
        .with("--timeout", "60s")
        .run(&["member", "add", &format!("{}={}", joining.id(), plane.addresses(2)[2]), "--wait"])
        .done();
    drop(first);
    let first = plane.start(1, &[1], &["--name=renamed"]);
    assert_eq!(first.id(), first_id);
    let found = until(|| plane.ctl(&second).run(&["get", "/registry/a"]), |answer| answer.code == 0);
    assert_eq!(found.json()["value"], "1");
}

#[test]
fn a_certificate_names_a_user_only_with_client_cert_auth() {
    let plane = ControlPlane::new();
    let password = plane.folder.path().join("password");
    fs::write(&password, "a good password").unwrap();
    let password = password.to_str().unwrap();
    let client = plane.ctl(&plane.addresses(1)[0]).with("--timeout", "60s");

    let member = plane.start(1, &[1], &[]);
    client.run(&["user", "add", "client", "--no-password", "--readwrite", "app/"]).done();
    client.run(&["auth", "enable", "--new-password-file", password]).done();
    client.run(&["set", "app/secret", "1"]).done();
    drop(member);

    let _member = plane.start(1, &[1], &["--client-cert-auth=false"]);
    client.clone().with("--user", "root").with("--password-file", password).run(&["get", "app/secret"]).done();
    assert_eq!(client.run(&["get", "app/secret"]).json()["error"], "denied");
}

#[test]
fn versions_and_cipher_suites_of_tls_are_restricted_for_clients() {
    if !has_or_skips("openssl") {
        return;
    }
    let plane = ControlPlane::new();
    let connects = |member, how: &str| {
        let mut openssl = Command::new("openssl");
        openssl.args(["s_client", "-connect", &plane.addresses(member)[1]]).args(how.split(' '));
        openssl.stdin(Stdio::null()).output().unwrap().status.success()
    };
    let (aes_128, aes_256) =
        ("-tls1_2 -cipher ECDHE-ECDSA-AES128-GCM-SHA256", "-tls1_2 -cipher ECDHE-ECDSA-AES256-GCM-SHA384");
    for (member, flag, expected) in [
        (1, "--tls-min-version=TLS1.2", [true, true, true]),
        (2, "--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", [false, true, true]),
        (3, "--tls-min-version=TLS1.3", [false, false, true]),
    ] {
        let _member = plane.start(member, &[member], &[flag]);
        assert_eq!([aes_128, aes_256, "-tls1_3"].map(|how| connects(member, how)), expected, "{flag}");
    }
}

#[test]
fn a_directory_with_the_data_of_etcd_is_refused_and_left_unchanged() {
    let (folder, ports) = (folder(), Ports::reserve().unwrap());
    fs::create_dir_all(folder.path().join("member/wal")).unwrap();
    let (directory, address) = (folder.path().to_str().unwrap(), ports.address(1));
    let native = ["--id=1", "--data-dir", directory, "--listen", &address, "--cluster", &format!("1={address}")];
    for words in [&native[..], &["etcd", "--data-dir", directory, "--check-config"]] {
        let output = run(words);
        assert!(output.code == 3 && output.stderr.contains("raftctl import etcd"), "{}", output.stderr);
        assert_eq!(fs::read_dir(directory).unwrap().count(), 1);
    }
}
