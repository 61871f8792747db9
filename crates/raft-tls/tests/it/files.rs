//! Files as they are joined and exported: each part is used, or is reported.

use raft_tls::internal::Side;
use raft_tls::{Certificates, Context, Files, LoadError, Purpose};

use crate::support::{HOST, assert_fails, connect, context, fixture, text};

/// Loads a file with this content as certificate and key, and another as the CAs.
fn load(identity: &str, ca: impl AsRef<[u8]>) -> Result<Certificates, LoadError> {
    let folder = tempfile::tempdir().unwrap();
    let [own, trusted] = ["own.pem", "trusted.pem"].map(|name| folder.path().join(name));
    std::fs::write(&own, identity).unwrap();
    std::fs::write(&trusted, ca).unwrap();
    Certificates::load(&Files::default().with_identity(&own, &own).with_trusted_ca(trusted), Purpose::Clients)
}

fn warnings(certificates: &Certificates) -> Vec<String> {
    certificates.warnings(Side::Server(None)).iter().map(ToString::to_string).collect()
}

#[tokio::test]
async fn every_ca_of_a_bundle_is_trusted_however_the_files_were_joined() {
    let (first, second) = (text("p384-ca"), text("ca"));
    for bundle in [
        format!("{}{}", first.trim_end(), second.trim_end()),
        format!("{} {second}", first.trim_end()),
        format!("\u{feff}{}\u{feff}{}", first.trim_end(), second.replace('\n', "\r\n")),
        format!("subject=CN = p384-ca\n{}subject=CN = ca\n\n{second}\0", first.trim_end()),
    ] {
        let server = Context::new(load(&text("plain"), &bundle).unwrap());
        assert_eq!(warnings(&server.certificates()), [""; 0]);
        for name in ["p384-sha512", "plain"] {
            assert_eq!(connect(&context(name, "ca"), &server, HOST).await.1, Ok(Some(name.to_owned())), "{bundle}");
        }
    }
}

#[tokio::test]
async fn a_ca_that_is_commented_out_or_renewed_needs_no_warning() {
    let retired: String = text("p384-ca").lines().map(|line| format!("# {line}\n")).collect();
    let server = Context::new(load(&text("plain"), retired + &text("expired-ca") + &text("renewed-ca")).unwrap());
    assert_eq!(warnings(&server.certificates()), [""; 0]);
    assert_fails(connect(&context("p384-sha512", "ca"), &server, HOST).await.1, "is not issued by a trusted CA");
    assert_eq!(connect(&context("below-expired-ca", "ca"), &server, HOST).await.0, Ok(()));
}

/// Vault's `pem_bundle` has the key first, and people put the root first.
#[tokio::test]
async fn key_certificate_and_chain_may_come_in_any_order() {
    let own = text("below-policies") + &text("ca");
    let mut sections: Vec<&str> = own.split("-----BEGIN ").skip(1).collect();
    sections.reverse();
    for _ in 0..sections.len() {
        sections.rotate_left(1);
        let joined: String = sections.iter().flat_map(|section| ["-----BEGIN ", section.trim_end()]).collect();
        let server = Context::new(load(&joined, text("ca")).unwrap());
        assert_eq!(warnings(&server.certificates()), [""; 0]);
        assert_eq!(connect(&context("plain", "ca"), &server, HOST).await.0, Ok(()));
    }
}

#[test]
fn a_key_is_recognised_under_the_label_of_another_encoding() {
    let mislabelled = text("keytool").replace(" PRIVATE KEY", " EC PRIVATE KEY");
    assert_eq!(load(&mislabelled, text("ca")).unwrap().check_own(), Ok(()));
}

#[test]
fn a_part_that_is_not_used_is_a_warning_and_an_error_if_it_is_all_there_is() {
    let ca = text("ca");
    let labelled = |label| ca.replace("CERTIFICATE", label).into_bytes();
    for (part, cure) in [
        (
            labelled("TRUSTED CERTIFICATE"),
            "line 1 begins a section TRUSTED CERTIFICATE; convert it with `openssl x509`",
        ),
        (labelled("PKCS7"), "convert it with `openssl pkcs7 -print_certs`"),
        (labelled("NEW CERTIFICATE REQUEST"), "have a CA sign it"),
        (format!("{{\"cert\": {ca:?}}}\n").into_bytes(), "line 1 has PEM inside a JSON string"),
        (format!("issuing_ca    {ca}").into_bytes(), "line 1 has a marker outside a section"),
        ((ca.replace('\n', " ") + "\n").into_bytes(), "BEGIN and END each need a line of their own"),
        (ca.as_bytes()[1..].to_vec(), "line 1 has a marker outside a section"),
        ([b"note\n", &ca.encode_utf16().flat_map(u16::to_be_bytes).collect::<Vec<_>>()[..]].concat(), "in UTF-16"),
    ] {
        assert_fails(load(&text("plain"), &part), "trusted.pem contains no certificate");
        assert_fails(load(&text("plain"), &part), cure);
        let warnings = warnings(&load(&text("plain"), [&part, ca.as_bytes()].concat()).unwrap());
        assert!(matches!(&warnings[..], [only] if only.contains(cure)), "{cure}: {warnings:?}");
    }
}

#[test]
fn a_damaged_or_unsupported_file_is_an_error() {
    let (plain, ca) = (text("plain"), text("ca"));
    let without_line = |skipped| -> String {
        ca.split_inclusive('\n').enumerate().filter(|(line, _)| *line != skipped).map(|(_, text)| text).collect()
    };
    assert_fails(load(&plain, without_line(ca.lines().count() - 1) + &ca), "is not valid PEM from line 1 on");
    assert_fails(load(&plain, without_line(2) + &ca), "has a section on line 1 that is not a well-formed X.509");
    assert_fails(load(&plain, ca.replace("CERTIFICATE", "X509 CRL") + &ca), "has a revocation list on line 1");
    assert_fails(load(&plain, b"\xfe\xed\xfe\xed\0\0\0\x02"), "is a Java keystore");
    assert_fails(load(&text("secp256k1"), &ca), "own.pem has an unsupported key; use ECDSA (P-256, P-384, P-521)");
    let mismatched = Files::default().with_identity(fixture("p521-sha512"), fixture("like-auto-tls"));
    assert_fails(Certificates::load(&mismatched, Purpose::Clients), "is not the key of the first certificate");
}
