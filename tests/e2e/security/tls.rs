//! TLS with real servers: who may connect, the reasons for rejections, reload and migration.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use bytes::{Bytes, BytesMut};
use kv_client::Tls;
use kv_store::api::{Request, RequestBody};
use raft_net::{
    Announcement, Dialer, Encryption, Frame, FrameKind, Hello, LinkKind, PROTOCOL_VERSIONS, PeerHello, Role, Stream,
};
use raft_tls::{Certificates, Context, Files, Purpose};
use raftd_local::certificates::{self, Authority};
use raftd_tests::http::scrape;
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::{Cluster, Ctl, Load, Started};
use rcgen::{CertificateParams, ExtendedKeyUsagePurpose, SanType, date_time_ymd};
use rustix::process::Signal;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// A cluster that requires certificates. Its nodes are not running yet.
pub(crate) struct Secured {
    pub(crate) cluster: Cluster,
    pub(crate) ca: Authority,
    pub(crate) peer_ca: Authority,
}

impl Secured {
    pub(crate) fn new(size: u64) -> Self {
        let cluster = Cluster::new(size, &[]);
        let (ca, peer_ca) = certificates::create(cluster.folder()).unwrap();
        let mut secured = Self { cluster, ca, peer_ca };
        secured.set_flags(&[]);
        secured
    }

    pub(crate) fn set_flags(&mut self, more: &[&str]) {
        let mut flags = certificates::server_flags(self.cluster.folder());
        flags.extend(more.iter().map(|flag| (*flag).to_owned()));
        self.cluster.set_flags(&flags);
    }

    pub(crate) fn file(&self, name: &str) -> PathBuf {
        self.cluster.folder().join(format!("{name}.pem"))
    }

    pub(crate) fn ctl(&self) -> Ctl {
        let flags = certificates::client_flags(self.cluster.folder(), "root");
        flags.chunks(2).fold(self.cluster.ctl(), |ctl, flag| ctl.with(&flag[0], &flag[1]))
    }

    /// Trusts the CA `ca`, and presents the certificate `name`.
    pub(crate) fn context(&self, purpose: Purpose, ca: &str, name: Option<&str>) -> Option<Context> {
        let mut files = Files::default().with_trusted_ca(self.file(ca));
        if let Some(name) = name {
            files = files.with_identity(self.file(name), self.file(&format!("{name}-key")));
        }
        Some(Context::new(Certificates::load(&files, purpose).unwrap()))
    }

    /// One attempt to connect to node 1.
    async fn dial(&self, tls: Option<Context>, role: Role) -> Result<Stream, String> {
        let hello = Hello { versions: PROTOCOL_VERSIONS, cluster: None, role };
        let (dialer, encryption) =
            (Dialer::new(self.cluster.address(1)), tls.as_ref().map(|tls| tls as &dyn Encryption));
        let mut announcement = Announcement::of_level(u32::MAX);
        announcement.link_version = 4;

        let opened = dialer.open(encryption, &hello, &announcement, PATIENCE, 1 << 20).await;
        opened.map(|(connection, ..)| connection.into_inner()).map_err(|error| error.to_string())
    }

    async fn dial_as_client(&self, name: &str) -> Result<Stream, String> {
        self.dial(self.context(Purpose::Clients, "ca", Some(name)), Role::Client).await
    }

    async fn dial_as_peer(&self, name: &str) -> Result<Stream, String> {
        self.dial(self.context(Purpose::Peers, "peer-ca", Some(name)), peer()).await
    }

    pub(crate) fn reload(&mut self, logged: &str) {
        self.cluster.node(1).signal(Signal::HUP);
        self.cluster.node(1).wait_for_log(logged);
    }
}

fn peer() -> Role {
    Role::Peer(PeerHello {
        link: LinkKind::Control,
        id: 9,
        to: 1,
        disk: 9,
        incarnation: 1,
        client_address: String::new(),
    })
}

pub(crate) fn expired(certificate: &mut CertificateParams) {
    certificate.not_after = date_time_ymd(2001, 2, 3);
}

#[track_caller]
fn assert_rejected(result: Result<Stream, String>, reason: &str) {
    assert!(result.as_ref().is_err_and(|error| error.contains(reason)), "expected {reason:?}: {result:?}");
}

/// Whether the server responds to a request on this connection.
async fn is_served(stream: &mut Stream) -> bool {
    let (request, mut bytes) = (Request { id: 1, timeout_ms: 30_000, body: RequestBody::NodeStatus }, BytesMut::new());
    Frame::new(FrameKind::Request, &request, Bytes::new()).encode(&mut bytes, 1 << 20).unwrap();
    stream.write_all(&bytes).await.is_ok() && stream.read_u8().await.is_ok()
}

#[test]
fn a_cluster_replicates_large_values_and_grows_over_tls() {
    let mut secured = Secured::new(2);
    secured.cluster.start_all();
    let value = vec![b'v'; 1 << 20];
    secured.ctl().run_with_input(&["set", "large", "-"], &value).done();

    let (seed, address) = (secured.cluster.address(1), secured.cluster.address(3));
    let tls = certificates::server_flags(secured.cluster.folder());
    let flags: Vec<&str> = tls.iter().map(String::as_str).chain(["--listen", &address, "--join", &seed]).collect();
    secured.cluster.add_node(3, &flags).start();
    secured.ctl().with("--timeout", "60s").run(&["member", "add", &secured.cluster.member(3), "--wait"]).done();
    secured.cluster.node(1).kill();
    assert!(secured.ctl().run(&["get", "large", "--raw"]).stdout == value);
    assert!(!secured.cluster.node(2).log_text().contains("anyone who can reach"));
}

#[tokio::test]
async fn both_sides_name_the_reason_why_a_client_is_rejected() {
    let mut secured = Secured::new(1);
    secured.ca.issue_changed("expired", expired).unwrap();
    secured.ca.issue_changed("early", |certificate| certificate.not_before = date_time_ymd(3000, 1, 1)).unwrap();
    secured
        .ca
        .issue_changed("web", |certificate| certificate.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth])
        .unwrap();
    secured.cluster.start_all();
    for (name, told, logged) in [
        ("expired", "rejected our certificate as expired", "its certificate expired at 2001-02-03T00:00:00Z"),
        ("early", "not valid yet", "is not valid before 3000-01-01"),
        ("web", "extended key usage", "lacks the extended key usage for client authentication"),
        ("peer", "does not trust the CA of our certificate", "is not issued by a trusted CA"),
    ] {
        assert_rejected(secured.dial_as_client(name).await, told);
        secured.cluster.node(1).wait_for_log(logged);
    }
    let anonymous = secured.context(Purpose::Clients, "ca", None);
    for (tls, reason) in [(None, "TLS is required"), (anonymous.clone(), "a client certificate is required")] {
        assert_rejected(secured.dial(tls, Role::Client).await, reason);
        secured.cluster.node(1).wait_for_log(reason);
    }
    assert!(is_served(&mut secured.dial_as_client("root").await.unwrap()).await);

    secured.cluster.kill_all();
    secured.set_flags(&["--client-cert-auth=false"]);
    secured.cluster.start_all();
    assert!(is_served(&mut secured.dial(anonymous, Role::Client).await.unwrap()).await);
}

#[tokio::test]
async fn a_client_names_the_reason_why_it_rejects_a_server() {
    let mut secured = Secured::new(1);
    secured.ca.issue_changed("server", expired).unwrap();
    secured.cluster.start_all();
    secured.cluster.node(1).wait_for_log("server.pem expired at 2001-02-03");
    assert_rejected(secured.dial_as_client("root").await, "its certificate expired at 2001-02-03");

    let elsewhere = SanType::DnsName("elsewhere.test".try_into().unwrap());
    secured.ca.issue_changed("server", |certificate| certificate.subject_alt_names = vec![elsewhere]).unwrap();
    secured.reload("reloaded the certificates for clients");
    assert_rejected(secured.dial_as_client("root").await, "is not valid for 127.0.0.1; its subject alternative names");
    let trusts_another = secured.context(Purpose::Clients, "peer-ca", None);
    assert_rejected(secured.dial(trusts_another, Role::Client).await, "is not issued by a trusted CA");

    secured.cluster.kill_all();
    secured.cluster.set_flags(&[""; 0]);
    secured.cluster.start_all();
    assert_rejected(secured.dial_as_client("root").await, "it has no certificate for this kind of connection");
}

#[tokio::test]
async fn only_a_certificate_of_the_peer_ca_makes_a_peer() {
    let mut secured = Secured::new(1);
    secured.peer_ca.issue_changed("expired", expired).unwrap();
    secured.cluster.start_all();
    secured.ctl().run(&["health"]).done();
    for (tls, reason) in [
        (None, "peers must connect with TLS and a peer certificate"),
        (secured.context(Purpose::Clients, "ca", Some("root")), "peers must connect with TLS and a peer certificate"),
        (secured.context(Purpose::Peers, "peer-ca", Some("root")), "does not trust the CA of our certificate"),
        (secured.context(Purpose::Peers, "peer-ca", Some("expired")), "expired"),
        (secured.context(Purpose::Peers, "peer-ca", None), "it requires a certificate"),
    ] {
        assert_rejected(secured.dial(tls, peer()).await, reason);
    }
    secured.dial_as_peer("peer").await.unwrap();
}

#[tokio::test]
async fn a_shared_ca_needs_allowed_names_and_removing_one_revokes_it() {
    let mut secured = Secured::new(1);
    fs::copy(secured.file("ca"), secured.file("peer-ca")).unwrap();
    secured.ca.issue("peer").unwrap();
    secured.ca.issue("retired").unwrap();
    assert!(matches!(secured.cluster.node(1).try_start(), Started::Ended(status) if status.code() == Some(2)));
    secured.cluster.node(1).wait_for_log("any client could act as a peer; set --peer-cert-allowed-name");

    let config = secured.cluster.folder().join("raftd.toml");
    fs::write(&config, "peer-cert-allowed-name = ['peer', 'retired']").unwrap();
    secured.set_flags(&["--config", config.to_str().unwrap()]);
    secured.cluster.start_all();
    secured.ctl().run(&["health"]).done();
    assert_rejected(secured.dial_as_peer("root").await, "check the names in it");
    secured
        .cluster
        .node(1)
        .wait_for_log("neither its common name \"root\" nor an alternative name is among the allowed");
    let mut link = secured.dial_as_peer("retired").await.unwrap();

    fs::write(&config, "").unwrap();
    secured.reload("keeping the current certificates: clients and peers have a CA in common");
    fs::write(&config, "peer-cert-allowed-name = 'peer'").unwrap();
    secured.reload("closing untrusted connections of peers, 1 in all");
    assert!(tokio::time::timeout(PATIENCE, link.read_u8()).await.unwrap().is_err());
    assert_rejected(secured.dial_as_peer("retired").await, "check the names in it");

    // The side that dials checks the name too.
    let files = Files::default().with_trusted_ca(secured.file("ca")).with_allowed_names(vec!["another".to_owned()]);
    let strict = Context::new(Certificates::load(&files, Purpose::Peers).unwrap());
    assert_rejected(secured.dial(Some(strict), peer()).await, "neither its common name \"peer\"");
}

#[tokio::test]
async fn a_reload_takes_a_matching_set_and_closes_only_untrusted_connections() {
    let mut secured = Secured::new(1);
    Authority::new(secured.cluster.folder(), "old-ca").unwrap().issue("former").unwrap();
    let [ca, old_ca] = ["ca", "old-ca"].map(|name| fs::read_to_string(secured.file(name)).unwrap());
    fs::write(secured.file("ca"), old_ca + &ca).unwrap();
    secured.cluster.start_all();
    let mut stays = secured.dial_as_client("root").await.unwrap();

    fs::copy(secured.file("root-key"), secured.file("server-key")).unwrap();
    fs::write(secured.file("ca"), ca).unwrap();
    secured.reload("server-key.pem is not the key of the first certificate");
    secured.ca.issue_changed("server", expired).unwrap();
    secured.reload("server.pem expired at");
    let mut untrusted = Vec::new();
    for _ in 0..5 {
        untrusted.push(secured.dial_as_client("former").await.expect("nothing of an invalid set is taken"));
    }

    // Without a signal, as in Kubernetes.
    secured.ca.issue("server").unwrap();
    secured.cluster.node(1).wait_for_log("reloaded the certificates for clients");
    assert!(is_served(&mut stays).await);
    for connection in &mut untrusted {
        assert!(!is_served(connection).await);
    }
    assert_rejected(secured.dial_as_client("former").await, "does not trust the CA of our certificate");
}

#[test]
fn a_running_cluster_migrates_to_tls_under_load() {
    let mut secured = Secured::new(3);
    secured.cluster.set_flags(&[""; 0]);
    secured.cluster.start_all();
    let endpoints = secured.cluster.endpoints();
    let restart_each = |secured: &mut Secured, flags: &[&str], load: &Load| {
        secured.set_flags(flags);
        for id in 1..=3 {
            secured.cluster.node(id).terminate();
            // While node 2 is down, these need nodes of two steps.
            load.wait_for(50);
            secured.cluster.node(id).start();
        }
    };
    let load = Load::start(&endpoints, PATIENCE);
    load.wait_for(1);
    let plaintext_peers = |secured: &Secured| scrape(&secured.cluster.address(1))[r#"raftd_network_connections{protocol="peer",transport="plaintext"}"#];
    until(|| plaintext_peers(&secured), |count| *count > 0.0);
    restart_each(&mut secured, &["--client-tls", "accept", "--peer-tls", "accept"], &load);
    restart_each(&mut secured, &["--client-tls", "accept", "--peer-tls", "dial"], &load);
    load.finish();
    until(|| plaintext_peers(&secured), |count| *count == 0.0);

    secured.ctl().run(&["del", "--all"]).done();
    let tls = Tls::from_files(&secured.file("ca"), Some((&secured.file("root"), &secured.file("root-key")))).unwrap();
    let load = Load::start_with(&endpoints, PATIENCE, |builder| builder.tls(tls.clone()));
    restart_each(&mut secured, &[], &load);
    load.finish();
}

#[test]
fn openssl_gets_tls_1_2_or_1_3_with_a_modern_cipher_and_nothing_else() {
    if !raftd_local::skips::has_or_skips("openssl") {
        return;
    }
    let mut secured = Secured::new(1);
    secured.cluster.start_all();
    let handshake = |flags: &str| {
        let mut openssl = Command::new("openssl");
        openssl.args(["s_client", "-verify_return_error", "-connect", &secured.cluster.address(1), "-CAfile"]);
        let output = openssl.arg(secured.file("ca")).args(flags.split(' ')).stdin(Stdio::null()).output().unwrap();
        (output.status.success(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
    };
    for (flags, shown) in [("-tls1_2 -reconnect", "New, TLSv1.2"), ("-tls1_3 -alpn h2", "ALPN protocol: h2")] {
        let (is_connected, text) = handshake(flags);
        assert!(is_connected && text.contains(shown) && !text.contains("Reused"), "{flags}: {text}");
    }
    for flags in [
        "-tls1 -cipher ALL:@SECLEVEL=0",
        "-tls1_1 -cipher ALL:@SECLEVEL=0",
        "-tls1_2 -cipher ALL:eNULL:!AESGCM:!CHACHA20:@SECLEVEL=0",
    ] {
        let (is_connected, text) = handshake(flags);
        assert!(!is_connected, "{flags}: {text}");
    }
    secured.cluster.node(1).wait_for_log("it supports neither TLS 1.2 nor 1.3 with a modern cipher");
}

#[test]
fn pem_files_as_people_save_them_work_or_the_cause_is_named() {
    let secured = Secured::new(1);
    let [certificate, key] = ["root", "root-key"].map(|name| fs::read_to_string(secured.file(name)).unwrap());
    let load = |key: &[u8]| {
        fs::write(secured.file("saved"), key).unwrap();
        Tls::from_files(&secured.file("ca"), Some((&secured.file("root"), &secured.file("saved"))))
    };
    let works = [
        format!("\u{feff}{key}"),
        key.replace('\n', "\r\n"),
        key.replace('\n', "\r"),
        key.replace('\n', " \n  "),
        key.trim().to_owned(),
        format!("a note\n{certificate}{key}"),
    ];
    for text in works {
        load(text.as_bytes()).unwrap();
    }
    load(&Vec::from_iter(format!("\u{feff}{key}").encode_utf16().flat_map(u16::to_le_bytes))).unwrap();
    for (bytes, cause) in [
        (
            key.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            "contains no private key (BEGIN PRIVATE KEY): line 1 is binary or in UTF-16",
        ),
        (rcgen::KeyPair::generate().unwrap().serialize_der(), "is binary"),
        (key.replace("PRIVATE", "ENCRYPTED PRIVATE").into_bytes(), "is encrypted"),
        (key.as_bytes()[..100].to_vec(), "is not valid PEM"),
        (certificate.into_bytes(), "contains no private key"),
        (vec![b'x'; 2 << 20], "is larger than 1 MiB"),
    ] {
        let error = load(&bytes).unwrap_err().to_string();
        assert!(error.contains(&format!("saved.pem {cause}")), "{error}");
    }
}

#[tokio::test]
async fn an_etcd_client_needs_a_certificate_and_acts_as_its_user() {
    use etcd_api::{Client, Empty, MemberListResponse, Method, PutRequest, PutResponse};

    let mut secured = Secured::new(1);
    secured.ca.issue("app").unwrap();
    secured.cluster.start_all();
    let script = "auth enable --no-password\nuser add app --no-password\nrole add app\nrole grant app write a\nuser grant app app";
    let answer = secured.ctl().run_with_input(&[], script.as_bytes());
    assert_eq!(answer.code, 0, "{}", answer.text());
    let address = secured.cluster.address(1);
    let connect = async |name| {
        let plain = Stream::tcp(tokio::net::TcpStream::connect(&address).await.unwrap()).unwrap();
        let stream = secured.context(Purpose::Clients, "ca", name).unwrap().connect(plain, "127.0.0.1").await.unwrap();
        Client::over(stream, &address, true).await.unwrap()
    };
    for (name, key, reason) in [
        (Some("app"), "a", None),
        (Some("app"), "b", Some("etcdserver: permission denied")),
        (Some("root"), "b", None),
        (None, "a", Some("a client certificate is required")),
    ] {
        let put = PutRequest { key: key.into(), ..PutRequest::default() };
        let failure = connect(name).await.call::<PutResponse>(Method::Put, &put).await.err();
        assert_eq!(failure.as_ref().map(|failure| &*failure.message), reason, "{name:?} writes {key}");
    }
    let list: MemberListResponse = connect(Some("app")).await.call(Method::MemberList, &Empty {}).await.unwrap();
    assert_eq!(list.members[0].client_urls, [format!("https://{address}")]);
}
