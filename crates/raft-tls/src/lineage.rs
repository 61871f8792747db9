//! A certificate with the CAs above it, and the rules for them that need no signature.

use std::iter::once;

use rustls::pki_types::UnixTime;

use crate::problem::{Problem, Usage};
use crate::x509::Certificate;

/// webpki follows six intermediate CAs to a root.
const MAX_ISSUERS: usize = 7;

pub(crate) struct Lineage<'a> {
    pub(crate) leaf: &'a Certificate,
    /// From the issuer of the leaf upwards.
    pub(crate) issuers: Vec<&'a Certificate>,
    /// Whether the topmost certificate is in the CA file.
    pub(crate) is_trusted: bool,
}

impl<'a> Lineage<'a> {
    /// Follows the issuers' names as far as they lead, to explain a rejection or to judge this side's own files. It
    /// proves nothing: the signatures of `presented` are not verified, as a stranger could make that expensive.
    pub(crate) fn trace(
        leaf: &'a Certificate,
        presented: &'a [Certificate],
        trusted: &'a [Certificate],
        now: UnixTime,
    ) -> Self {
        let mut lineage = Self { leaf, issuers: Vec::new(), is_trusted: trusted.contains(leaf) };
        while !lineage.is_trusted && lineage.issuers.len() < MAX_ISSUERS {
            let child = lineage.top();
            let is_next = |issuer: &&Certificate| {
                child.names_as_issuer(issuer) && !lineage.certificates().any(|known| known.has_key_of(issuer))
            };
            // Two CAs may have the same name.
            let may_have_signed = |issuer: &&Certificate| issuer.check_key().is_err() || child.is_signed_by(issuer);
            let anchors = trusted.iter().filter(is_next).filter(may_have_signed).map(|issuer| (issuer, true));
            let best = anchors
                .chain(presented.iter().filter(is_next).map(|issuer| (issuer, false)))
                .max_by_key(|(issuer, is_trusted)| (issuer.check_dates(now).is_ok(), *is_trusted, issuer.not_after));
            let Some((issuer, is_trusted)) = best else { break };
            lineage.issuers.push(issuer);
            lineage.is_trusted = is_trusted;
        }
        lineage
    }

    pub(crate) fn top(&self) -> &'a Certificate {
        self.issuers.last().unwrap_or(&self.leaf)
    }

    pub(crate) fn certificates(&self) -> impl Iterator<Item = &'a Certificate> {
        once(self.leaf).chain(self.issuers.iter().copied())
    }

    /// Returns the problem of the lowest certificate that has one.
    pub(crate) fn check(&self, usage: Usage, now: UnixTime) -> Result<(), Problem> {
        self.leaf.check_dates(now)?;
        self.leaf.check_extensions(usage)?;
        self.check_algorithms(self.leaf)?;
        for (intermediates, issuer) in self.issuers.iter().enumerate() {
            let check = || {
                issuer.check_dates(now)?;
                issuer.check_may_issue(intermediates, self.is_root(issuer))?;
                if !self.is_root(issuer) {
                    issuer.check_extensions(usage)?;
                }
                self.check_algorithms(issuer)
            };
            check().map_err(|problem| Problem::OfCa(issuer.title(), Box::new(problem)))?;
        }
        Ok(())
    }

    fn check_algorithms(&self, certificate: &Certificate) -> Result<(), Problem> {
        certificate.check_key()?;
        // Nobody verifies the signature of a root, so an old one may use SHA-1.
        if self.is_root(certificate) { Ok(()) } else { certificate.check_signature_algorithm() }
    }

    fn is_root(&self, certificate: &Certificate) -> bool {
        certificate == self.top() && (self.is_trusted || certificate.names_as_issuer(certificate))
    }
}
