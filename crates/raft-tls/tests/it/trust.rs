//! Who gets in. Go's `crypto/x509` gives the same verdict on each certificate, except where a comment says otherwise.

use std::sync::Arc;

use raft_net::Encryption;
use raft_tls::Context;
use raft_tls::internal::Side;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::version::{TLS12, TLS13};
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio_rustls::{TlsAcceptor, TlsConnector};

use crate::support::{HOST, accept, assert_fails, connect, context, files, fixture, load, pipe};

/// A certificate and the file that trusts it.
const ACCEPTED: [(&str, &str); 20] = [
    ("plain", "ca"),
    ("ca-true", "ca"),
    ("any-usage", "ca"),
    ("critical-policies", "ca"),
    ("below-policies", "ca"),
    ("long-serial", "ca"),
    ("short-wildcard", "ca"),
    ("self-signed", "self-signed"),
    ("self-signed-no-ca", "self-signed-no-ca"),
    ("plain", "plain"),
    ("below-old-ca", "old-ca"),
    ("sha512", "ca"),
    ("p384-sha512", "p384-ca"),
    ("p521-sha256", "p521-ca"),
    ("p521-sha384", "p521-ca"),
    ("p521-sha512", "p521-ca"),
    ("like-auto-tls", "like-auto-tls"),
    ("within-limits", "limited-ca"),
    ("keytool", "keytool"),
    ("cfssl", "p521-ca"),
];

/// The same, and the reason for the rejection.
const REJECTED: [(&str, &str, &str); 20] = [
    ("forged", "ca", "is not issued by a trusted CA"),
    ("self-signed", "ca", "is not issued by a trusted CA"),
    ("plain", "self-signed", "is not issued by a trusted CA"),
    ("without-intermediate", "ca", "that the certificates of intermediate CAs follow it"),
    ("broken-chain", "ca", "is not issued by a trusted CA"),
    ("below-plain", "ca", r#"the CA "plain", whose certificate may not sign certificates"#),
    ("below-version-1", "ca", r#"the CA "version-1", whose certificate may not sign certificates"#),
    ("below-self-signed-no-ca", "self-signed-no-ca", "may not sign certificates"),
    ("below-no-signing", "ca", r#"the CA "no-signing", whose certificate may not sign certificates"#),
    ("below-too-deep", "last-ca", r#"the CA "last-ca", whose certificate allows only 0 intermediate CAs"#),
    ("below-mail-ca", "ca", r#"the CA "mail-ca", whose certificate lacks the extended key usage"#),
    ("outside-limits", "limited-ca", "violates the name constraints"),
    ("outside-intermediate", "ca", "violates the name constraints"),
    ("expired", "ca", "its certificate expired at 2020-01-02T00:00:00Z"),
    ("expired-self-signed", "expired-self-signed", "its certificate expired at 2020-01-02"),
    ("below-expired-intermediate", "ca", r#"the CA "expired-intermediate", whose certificate expired at 2020"#),
    ("below-expired-ca", "expired-ca", r#"the CA "expired-ca", whose certificate expired at 2020"#),
    ("sha1", "ca", "is signed with ecdsa-with-SHA1, which is not supported; issue it again with SHA-256"),
    ("critical-unknown", "ca", "has the critical extension 1.2.3.4"),
    ("below-explicit-policy", "ca", "whose certificate has the critical extension policyConstraints"),
];

#[tokio::test]
async fn what_etcd_accepts_is_accepted_at_both_ends_without_a_warning() {
    for (name, ca) in ACCEPTED {
        let both = context(name, ca);
        assert_eq!(connect(&both, &both, HOST).await, (Ok(()), Ok(Some(name.to_owned()))), "{name}");
        assert_eq!(both.certificates().warnings(Side::Server(Some(HOST))), [], "{name}");
    }
}

#[tokio::test]
async fn version_1_identifies_a_client_but_has_no_name_for_a_server() {
    let (old, plain) = (context("version-1", "ca"), context("plain", "ca"));
    assert_eq!(connect(&old, &plain, HOST).await, (Ok(()), Ok(Some("version-1".to_owned()))));
    assert_fails(connect(&plain, &old, "version-1").await.0, "has no subject alternative names");
}

#[tokio::test]
async fn nothing_forged_expired_or_beyond_the_rights_of_its_ca_is_accepted_at_either_end() {
    // Go takes RSA with 1024 bits, which is too weak.
    let weak = ("below-weak-ca", "weak-ca", "has an unsupported key (RSA with 1024 bits)");
    for (name, ca, reason) in REJECTED.into_iter().chain([weak]) {
        let (suspect, judge) = (context(name, "ca"), context("plain", ca));
        assert_fails(connect(&suspect, &judge, HOST).await.1, reason);
        assert_fails(connect(&judge, &suspect, HOST).await.0, reason);
    }
}

#[tokio::test]
async fn host_and_usage_count_also_for_a_certificate_that_is_in_the_ca_file() {
    for (ca_of_clients, ca_of_servers) in [("ca", "ca"), ("for-clients", "for-servers")] {
        let dialed = connect(&context("plain", ca_of_clients), &context("for-clients", "ca"), HOST).await.0;
        assert_fails(dialed, "lacks the extended key usage for server authentication");
        let accepted = connect(&context("for-servers", "ca"), &context("plain", ca_of_servers), HOST).await.1;
        assert_fails(accepted, "lacks the extended key usage for client authentication");
    }
    for (name, ca) in [("ca-true", "ca"), ("self-signed", "self-signed")] {
        let both = context(name, ca);
        let reason = r#"is not valid for other.test; its subject alternative names are ["DNS:db.test"]"#;
        assert_fails(connect(&both, &both, "other.test").await.0, reason);
    }
}

#[tokio::test]
async fn an_allowed_name_may_be_a_wildcard() {
    for (allowed, name, is_allowed) in [
        ("*.test", "short-wildcard", true),
        ("*.test", "plain", true),
        ("*.db.test", "plain", false),
        ("*.db.test", "short-wildcard", false),
        ("*", "version-1", false),
        ("version-1", "version-1", true),
        ("CN=version-1", "version-1", true),
        ("SAN=version-1", "version-1", false),
        ("CN=*.test", "plain", false),
        ("SAN=*.test", "plain", true),
    ] {
        let server = Context::new(load(&files("plain", "ca").with_allowed_names(vec![allowed.to_owned()])));
        let accepted = connect(&context(name, "ca"), &server, HOST).await.1;
        if is_allowed {
            assert_eq!(accepted, Ok(Some(name.to_owned())), "{allowed}");
        } else {
            assert_fails(accepted, "among the allowed names");
        }
    }
}

/// Certificates are public. Only the signature of the handshake shows who owns one.
#[tokio::test]
async fn a_certificate_is_useless_without_its_key_in_tls_1_2_and_1_3() {
    #[allow(deprecated, reason = "the other side need not be post-quantum")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(fixture("ca")).unwrap()).unwrap();
    let honest = context("plain", "ca");
    for version in [&TLS12, &TLS13] {
        for key in ["ca-true", "plain"] {
            let identity = identity(&provider, "ca-true", key);
            let client = ClientConfig::builder_with_provider(Arc::clone(&provider)).with_protocol_versions(&[version]);
            let client =
                client.unwrap().with_root_certificates(roots.clone()).with_client_cert_resolver(identity.clone());
            let (near, far) = pipe();
            let dialing = TlsConnector::from(Arc::new(client)).connect(HOST.try_into().unwrap(), near);
            let accepted = tokio::join!(dialing, accept(&honest, far)).1.map(drop);

            let server = ServerConfig::builder_with_provider(Arc::clone(&provider)).with_protocol_versions(&[version]);
            let server = server.unwrap().with_no_client_auth().with_cert_resolver(identity);
            let (near, far) = pipe();
            let dialed = tokio::join!(honest.connect(near, HOST), TlsAcceptor::from(Arc::new(server)).accept(far)).0;

            let stolen = "it did not sign the handshake with the key of its certificate";
            let expected = if key == "ca-true" { Ok(()) } else { Err(stolen.to_owned()) };
            assert_eq!(accepted, expected, "{version:?}");
            assert_eq!(dialed.map(drop).map_err(|error| error.to_string()), expected, "{version:?}");
        }
    }
}

fn identity(provider: &CryptoProvider, certificate: &str, key: &str) -> Arc<SingleCertAndKey> {
    let key = provider.key_provider.load_private_key(PrivateKeyDer::from_pem_file(fixture(key)).unwrap()).unwrap();
    Arc::new(CertifiedKey::new(vec![CertificateDer::from_pem_file(fixture(certificate)).unwrap()], key).into())
}
