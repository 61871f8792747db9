//! Whether a certificate descends from a trusted one. What Go's `crypto/x509` accepts is the model, since etcd uses it.
//!
//! webpki finds the path, has each signature verified, and applies name constraints. It is made for the public web, and
//! rejects forms that are usual in private CAs. So it reads [normalized](Certificate::normalized) copies, while every
//! signature is verified over the bytes that were presented. Each path that it finds must also pass
//! [`Lineage::check`], because webpki checks neither key usage nor the dates and limits of a trusted certificate.

use rustls::DistinguishedName;
use rustls::pki_types::{
    AlgorithmIdentifier, CertificateDer, InvalidSignature, SignatureVerificationAlgorithm, TrustAnchor, UnixTime,
};
use webpki::{EndEntityCert, Error, KeyUsage, VerifiedPath};

use crate::algorithms::{self, Algorithm};
use crate::lineage::Lineage;
use crate::problem::{Problem, Usage};
use crate::x509::{Certificate, Normalized};

/// The certificates of a CA file.
#[derive(Debug, Default)]
pub(crate) struct Trust {
    certificates: Vec<Certificate>,
    /// One for each certificate.
    anchors: Vec<TrustAnchor<'static>>,
}

impl Trust {
    pub(crate) fn add(&mut self, certificate: Certificate) -> Result<(), Problem> {
        let normalized = certificate.normalized(false)?;
        self.anchors.push(webpki::anchor_from_trusted_cert(&normalized.der).map_err(problem)?.to_owned());
        self.certificates.push(certificate);
        Ok(())
    }

    pub(crate) fn certificates(&self) -> &[Certificate] {
        &self.certificates
    }

    pub(crate) fn subjects(&self) -> Vec<DistinguishedName> {
        self.anchors.iter().map(|anchor| DistinguishedName::in_sequence(&anchor.subject)).collect()
    }

    /// Verifies `leaf`, with any of `presented` as intermediate CAs.
    pub(crate) fn verify(
        &self,
        leaf: &Certificate,
        presented: &[Certificate],
        usage: Usage,
        now: UnixTime,
    ) -> Result<(), Problem> {
        let check_lineage = || Lineage::trace(leaf, presented, &self.certificates, now).check(usage, now);
        // A certificate that is itself in the CA file needs no issuer.
        if self.certificates.contains(leaf) {
            return check_lineage();
        }
        // webpki does not say which certificate is at fault.
        self.find_path(leaf, presented, usage, now).map_err(|vague| check_lineage().err().unwrap_or(vague))
    }

    fn find_path(
        &self,
        leaf: &Certificate,
        presented: &[Certificate],
        usage: Usage,
        now: UnixTime,
    ) -> Result<(), Problem> {
        let mut copies = vec![(leaf, leaf.normalized(true)?)];
        copies.extend(presented.iter().filter_map(|issuer| Some((issuer, issuer.normalized(false).ok()?))));
        let ders: Vec<CertificateDer<'_>> = copies.iter().map(|(_, copy)| CertificateDer::from(&*copy.der)).collect();
        let (end_entity, intermediates) = ders.split_first().expect("the leaf is the first");

        let algorithms: Vec<OverOriginals<'_>> =
            algorithms::supported().all.iter().map(|&algorithm| OverOriginals { algorithm, copies: &copies }).collect();
        let algorithms: Vec<&dyn SignatureVerificationAlgorithm> =
            algorithms.iter().map(|algorithm| algorithm as _).collect();
        let key_usage = match usage {
            Usage::Client => KeyUsage::client_auth(),
            Usage::Server => KeyUsage::server_auth(),
        };
        let check_path = |path: &VerifiedPath<'_>| {
            let original = |der: CertificateDer<'_>| Some(copies.iter().find(|(_, copy)| copy.der == der)?.0);
            // By address: two certificates of one CA have equal anchors, and only one may have expired.
            let root = self.anchors.iter().position(|anchor| std::ptr::eq(anchor, path.anchor()));
            let issuers = path.intermediate_certificates().map(|issuer| original(issuer.der()));
            let issuers: Option<_> = issuers.chain([root.and_then(|root| self.certificates.get(root))]).collect();
            let lineage = Lineage { leaf, issuers: issuers.ok_or(Error::UnknownIssuer)?, is_trusted: true };
            lineage.check(usage, now).map_err(|_| Error::UnknownIssuer)
        };
        EndEntityCert::try_from(end_entity)
            .map_err(problem)?
            .verify_for_usage(&algorithms, &self.anchors, intermediates, now, key_usage, None, Some(&check_path))
            .map(drop)
            .map_err(problem)
    }
}

/// Asked for the signature of a normalized copy, verifies that of its original.
#[derive(Debug)]
struct OverOriginals<'a> {
    algorithm: Algorithm,
    copies: &'a [(&'a Certificate, Normalized)],
}

impl SignatureVerificationAlgorithm for OverOriginals<'_> {
    fn verify_signature(&self, key: &[u8], body: &[u8], signature: &[u8]) -> Result<(), InvalidSignature> {
        // If several have the same copy, the first counts. A forged leaf thus cannot borrow from a genuine one behind it.
        let (_, copy) = self.copies.iter().find(|(_, copy)| copy.body == body).ok_or(InvalidSignature)?;
        self.algorithm.verify_signature(key, &copy.signed, signature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        self.algorithm.public_key_alg_id()
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        self.algorithm.signature_alg_id()
    }
}

/// Translates the errors for which [`Lineage::check`] has no better words.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other errors all mean that no path was found")]
fn problem(error: Error) -> Problem {
    match error {
        Error::NameConstraintViolation
        | Error::MalformedNameConstraint
        | Error::MalformedDnsIdentifier
        | Error::InvalidNetworkMaskConstraint => Problem::NameConstraints,
        Error::MaximumNameConstraintComparisonsExceeded
        | Error::MaximumPathBuildCallsExceeded
        | Error::MaximumPathDepthExceeded
        | Error::MaximumSignatureChecksExceeded => Problem::TooComplex,
        Error::BadDer
        | Error::BadDerTime
        | Error::TrailingData(_)
        | Error::ExtensionValueInvalid
        | Error::MalformedExtensions
        | Error::SignatureAlgorithmMismatch => Problem::Malformed,
        _ => Problem::UnknownIssuer,
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::pem::PemFile;

    fn fixture(name: &str) -> Vec<Certificate> {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/fixtures/{name}.pem"));
        PemFile::read(&path).unwrap().certificates().unwrap()
    }

    /// Normalizing hides parts of a certificate from webpki. The signature must cover those too.
    #[test]
    fn no_changed_byte_goes_unnoticed_even_beside_the_genuine_certificate() {
        let mut trust = Trust::default();
        trust.add(fixture("ca").remove(0)).unwrap();
        let verify = |chain: &[Certificate]| trust.verify(&chain[0], &chain[1..], Usage::Client, UnixTime::now());
        for name in ["version-1", "ca-true", "critical-policies", "any-usage", "below-policies"] {
            let genuine = fixture(name);
            assert_eq!(verify(&genuine), Ok(()), "{name}");
            let (target, others) = genuine.split_last().unwrap();
            for position in 0..target.der.len() {
                let mut bytes = target.der.to_vec();
                bytes[position] ^= 1;
                let Ok(forged) = Certificate::parse(&bytes.into()) else { continue };
                let mut chain = [others, &[forged]].concat();
                if others.is_empty() {
                    chain.push(target.clone());
                }
                assert!(verify(&chain).is_err(), "{name}: byte {position}");
            }
        }
    }

    #[test]
    fn the_added_algorithms_reject_another_message_and_another_key() {
        for (name, ca) in [
            ("sha512", "ca"),
            ("p384-sha512", "p384-ca"),
            ("p521-sha256", "p521-ca"),
            ("p521-sha384", "p521-ca"),
            ("p521-sha512", "p521-ca"),
        ] {
            let (leaf, ca) = (fixture(name).remove(0), fixture(ca).remove(0));
            assert!(leaf.is_signed_by(&ca), "{name}");
            assert!(!leaf.is_signed_by(&leaf), "{name}");
            let mut bytes = leaf.der.to_vec();
            let position = bytes.windows(name.len()).position(|window| window == name.as_bytes()).unwrap();
            bytes[position] = b'x';
            assert!(!Certificate::parse(&bytes.into()).unwrap().is_signed_by(&ca), "{name}");
        }
    }
}
