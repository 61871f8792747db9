//! What a side finds in its own files, which renewals it takes, and when they expire.

use std::fs;

use raft_tls::internal::Side;
use raft_tls::{Certificates, Context, Files, Purpose};

use crate::support::{HOST, assert_fails, connect, context, files, fixture, load, text};

const SERVER: Side<'_> = Side::Server(Some(HOST));

/// A server that does not know the CA of its own certificate.
fn server(name: &str) -> Certificates {
    load(&Files::default().with_identity(fixture(name), fixture(name)))
}

#[test]
fn what_no_client_accepts_is_a_warning_at_startup_and_is_not_taken_as_a_renewal() {
    for (name, reason) in [
        ("version-1", "version-1.pem has no subject alternative names"),
        ("other-host", "is not valid for db.test"),
        ("for-clients", "lacks the extended key usage for server authentication"),
        ("expired", "expired.pem expired at 2020-01-02"),
        ("below-expired-intermediate", r#"depends on the CA "expired-intermediate", whose certificate expired"#),
        ("below-mail-ca", "whose certificate lacks the extended key usage"),
        ("below-plain", "may not sign certificates"),
        ("outside-intermediate", "violates the name constraints"),
        ("broken-chain", "is not signed by the CA whose certificate follows it"),
        ("sha1", "is signed with ecdsa-with-SHA1"),
        ("critical-unknown", "has the critical extension 1.2.3.4"),
    ] {
        let renewal = server(name).check_renewal(&server("plain"), SERVER);
        assert_eq!(server(name).warnings(SERVER), Vec::from_iter(renewal.clone().err()), "{name}");
        assert_fails(renewal, reason);
    }
}

#[test]
fn a_renewal_keeps_the_intermediate_ca_and_a_usable_trusted_one() {
    let renewal = server("without-intermediate").check_renewal(&server("below-policies"), SERVER);
    assert_fails(renewal, r#"lacks the certificate of the intermediate CA "policies-ca""#);
    assert_eq!(server("plain").check_renewal(&server("below-policies"), SERVER), Ok(()));

    for (ca, reason) in [("expired-ca", r#""expired-ca", which expired at"#), ("weak-ca", "RSA with 1024 bits")] {
        let new = load(&files("plain", ca));
        let renewal = new.check_renewal(&load(&files("plain", "ca")), SERVER);
        assert_eq!(new.warnings(SERVER), Vec::from_iter(renewal.clone().err()));
        assert_fails(renewal, reason);
    }
}

#[test]
fn a_defect_blocks_only_a_renewal_that_makes_things_worse() {
    let from_best_to_worst = ["plain", "other-host", "version-1", "for-clients", "expired"].map(server);
    for (old, current) in from_best_to_worst.iter().enumerate() {
        for (new, renewal) in from_best_to_worst.iter().enumerate() {
            assert_eq!(renewal.check_renewal(current, SERVER).is_ok(), new <= old, "from {old} to {new}");
        }
    }
}

#[test]
fn a_peer_needs_both_usages_and_a_client_only_its_own() {
    for (name, lacking) in [("for-clients", "server authentication"), ("for-servers", "client authentication")] {
        assert_fails(Certificates::load(&files(name, "ca"), Purpose::Peers).unwrap().check_own(), lacking);
        assert_eq!(load(&files(name, "ca")).check_own(), Ok(()));
    }
    assert_eq!(load(&files("version-1", "ca")).warnings(Side::Client), []);
    assert_eq!(load(&files("for-servers", "ca")).warnings(Side::Client).len(), 1);
}

#[test]
fn a_certificate_expires_with_the_first_ca_above_it() {
    let after_days = |days: u64| Some(1_577_836_800 + days * 86_400);
    for (name, ca, own_days, ca_days) in [
        ("plain", "ca", 36_500, 36_500),
        ("below-short-lived", "ca", 30_000, 36_500),
        ("below-expired-ca", "expired-ca", 1, 1),
        ("plain", "expired-ca", 36_500, 1),
    ] {
        let certificates = load(&files(name, ca));
        assert_eq!(certificates.expires_at(), after_days(own_days), "{name}");
        assert_eq!(certificates.ca_expires_at(), after_days(ca_days), "{name}");
    }
}

#[tokio::test]
async fn a_client_takes_renewed_files_for_its_next_connection_unless_they_are_worse() {
    let folder = tempfile::tempdir().unwrap();
    let [own, ca] = ["own.pem", "ca.pem"].map(|name| folder.path().join(name));
    fs::write(&own, text("plain")).unwrap();
    fs::write(&ca, text("ca")).unwrap();
    let client = Context::renewing(load(&Files::default().with_identity(&own, &own).with_trusted_ca(&ca)));
    let server = context("plain", "ca");
    for (written, presented) in [
        (text("for-clients"), "for-clients"),
        (text("plain")[..100].to_owned(), "for-clients"),
        (text("for-servers"), "for-clients"),
        (text("expired"), "for-clients"),
    ] {
        fs::write(&own, written).unwrap();
        assert_eq!(connect(&client, &server, HOST).await, (Ok(()), Ok(Some(presented.to_owned()))));
    }

    // Whichever side rejects the old certificates, the error says why they are still in use.
    for server in [context("plain", "p384-ca"), context("p384-sha512", "ca")] {
        assert_fails(connect(&client, &server, HOST).await.0, "our renewed files are not used");
    }
    fs::write(&own, text("p384-sha512")).unwrap();
    fs::write(&ca, text("p384-ca")).unwrap();
    assert_eq!(connect(&client, &context("p384-sha512", "p384-ca"), HOST).await.0, Ok(()));
}
