//! Judges this side's own files as the other side will: at startup, and before a renewal replaces what works.

use rustls::pki_types::UnixTime;

use crate::certificates::{Certificates, Purpose, of_trusted};
use crate::files::LoadError;
use crate::lineage::Lineage;
use crate::problem::{Problem, Usage};
use crate::trust::Trust;
use crate::x509::Certificate;

/// Who presents a certificate.
#[derive(Clone, Copy, Debug)]
pub enum Side<'a> {
    /// A client.
    Client,
    /// A server, with the host that it advertises if that is known.
    Server(Option<&'a str>),
}

/// How many connections a defect prevents, from the fewest to the most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Severity {
    /// Those to the advertised host.
    WrongHost,
    /// All but those of old clients, which read the common name.
    NoNames,
    /// All, unless the other side has certificates of CAs that this side does not know.
    Rejected,
    /// All.
    OutOfDate,
}

impl Severity {
    #[expect(clippy::wildcard_enum_match_arm, reason = "every other problem is a rejection")]
    const fn of(problem: &Problem) -> Self {
        match problem {
            Problem::WrongHost { .. } => Self::WrongHost,
            Problem::NoNames => Self::NoNames,
            Problem::Expired(_) | Problem::NotYetValid(_) => Self::OutOfDate,
            _ => Self::Rejected,
        }
    }
}

impl Certificates {
    /// Returns when this side's certificate or one that it depends on expires, in seconds since 1970.
    #[must_use]
    pub fn expires_at(&self) -> Option<u64> {
        self.lineage()?.certificates().map(|certificate| certificate.not_after.as_secs()).min()
    }

    /// Returns when the first trusted CA expires, in seconds since 1970. A CA that is in the file twice counts with its
    /// later date.
    #[must_use]
    pub fn ca_expires_at(&self) -> Option<u64> {
        self.latest_trusted().map(|certificate| certificate.not_after.as_secs()).min()
    }

    /// Checks that others can accept this side's certificate: its chain is valid now, and peers with the same files
    /// trust it.
    ///
    /// # Errors
    /// Why they will reject it.
    pub fn check_own(&self) -> Result<(), LoadError> {
        // These may be the certificates of either side.
        let mut checked = self.check_identity(Side::Client);
        if self.purpose == Purpose::Clients && checked == Err(Problem::Usage(Usage::Client)) {
            checked = self.check_identity(Side::Server(None));
        }
        checked.map_err(|problem| self.blame(&problem))
    }

    /// Returns what the operator should correct.
    #[must_use]
    pub fn warnings(&self, side: Side<'_>) -> Vec<LoadError> {
        let mut warnings = self.unused.clone();
        warnings.extend(self.check_identity(side).err().map(|problem| self.blame(&problem)));
        // A client often trusts the bundle of its system, in which some CA has always expired.
        if let Side::Server(_) = side {
            warnings.extend(self.check_trusted().filter_map(Result::err));
        }
        warnings
    }

    /// Checks that these certificates are no worse than `current`. A defect that both have does not count, or it would
    /// block every renewal and revocation.
    ///
    /// # Errors
    /// Why `current` should be kept.
    pub fn check_renewal(&self, current: &Self, side: Side<'_>) -> Result<(), LoadError> {
        let before = current.check_identity(side).err().map(|problem| Severity::of(&problem));
        for checked in [self.check_identity(side), self.check_keeps_intermediate(current)] {
            if let Err(problem) = checked
                && Some(Severity::of(&problem)) > before
            {
                return Err(self.blame(&problem));
            }
        }
        let trusts_any = |certificates: &Self| certificates.check_trusted().any(|checked| checked.is_ok());
        if trusts_any(current) && !trusts_any(self) { self.check_trusted().collect() } else { Ok(()) }
    }

    fn check_identity(&self, side: Side<'_>) -> Result<(), Problem> {
        let Some(lineage) = self.lineage() else { return Ok(()) };
        let (leaf, now) = (lineage.leaf, UnixTime::now());
        if let (Some(verifier), Purpose::Peers) = (&self.verifier, self.purpose) {
            for usage in [Usage::Client, Usage::Server] {
                verifier.trust.verify(leaf, self.presented(), usage, now)?;
            }
            verifier.check_allowed(leaf)?;
        } else {
            // The other side's CA file is unknown. At best it has the topmost certificate that is known here.
            let usage = if let Side::Client = side { Usage::Client } else { Usage::Server };
            lineage.check(usage, now)?;
            let mut trust = Trust::default();
            trust.add(lineage.top().clone())?;
            trust
                .verify(leaf, self.presented(), usage, now)
                .map_err(|problem| if problem == Problem::UnknownIssuer { Problem::BrokenChain } else { problem })?;
        }
        match side {
            Side::Server(Some(host)) => leaf.check_host(host),
            Side::Server(None) if leaf.hosts().is_empty() => Err(Problem::NoNames),
            Side::Server(None) | Side::Client => Ok(()),
        }
    }

    /// Finds a renewal that delivers only the certificate, where the file held the full chain before.
    fn check_keeps_intermediate(&self, current: &Self) -> Result<(), Problem> {
        let [leaf] = &self.chain[..] else { return Ok(()) };
        // The chain of a peer was verified with the CA file that the other peers have too.
        let is_missing = |issuer: &&Certificate| {
            self.purpose == Purpose::Clients && !issuer.names_as_issuer(issuer) && leaf.is_signed_by(issuer)
        };
        match current.presented().iter().find(is_missing) {
            Some(issuer) => Err(Problem::MissingIntermediate(issuer.title())),
            None => Ok(()),
        }
    }

    /// Returns for each trusted CA whether it can be used.
    fn check_trusted(&self) -> impl Iterator<Item = Result<(), LoadError>> {
        self.files.trusted_ca.iter().flat_map(|path| {
            self.latest_trusted().map(|certificate| {
                let checked = certificate.check_dates(UnixTime::now()).and_then(|()| certificate.check_key());
                checked.map_err(|problem| of_trusted(path, &certificate.title(), &problem))
            })
        })
    }

    /// Returns the trusted certificates except those that were renewed with the same key.
    fn latest_trusted(&self) -> impl Iterator<Item = &Certificate> {
        let is_renewed =
            |old: &Certificate| self.trusted().iter().any(|new| new.not_after > old.not_after && new.has_key_of(old));
        self.trusted().iter().filter(move |certificate| !is_renewed(certificate))
    }

    fn lineage(&self) -> Option<Lineage<'_>> {
        Some(Lineage::trace(self.chain.first()?, self.presented(), self.trusted(), UnixTime::now()))
    }

    fn presented(&self) -> &[Certificate] {
        self.chain.get(1..).unwrap_or_default()
    }

    fn blame(&self, problem: &Problem) -> LoadError {
        let (path, _) = self.files.identity.as_ref().expect("only an identity has problems");
        LoadError::new(path, problem.to_string())
    }
}
