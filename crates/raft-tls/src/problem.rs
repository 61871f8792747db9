//! What can be wrong with a certificate, and the cure for each.

use std::sync::Arc;
use std::time::Duration;

use der::DateTime;
use rustls::pki_types::UnixTime;
use rustls::{CertificateError, ExtendedKeyPurpose, OtherError};

/// The types of keys that can be verified, as a phrase.
pub(crate) const SUPPORTED_KEYS: &str = "ECDSA (P-256, P-384, P-521), Ed25519, or RSA with 2048 to 4096 bits";

/// The end of a connection at which a certificate is presented. A peer is at both.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Usage {
    Client,
    Server,
}

/// Why a certificate is rejected. Each text continues a sentence whose subject is the certificate or its file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Problem {
    #[error("is not a well-formed X.509 certificate; issue it again")]
    Malformed,
    #[error("expired at {}; renew it", date(*.0))]
    Expired(UnixTime),
    #[error("is not valid before {}; check the clocks", date(*.0))]
    NotYetValid(UnixTime),
    #[error(
        "is not issued by a trusted CA; check the CA file, and that the certificates of intermediate CAs follow it"
    )]
    UnknownIssuer,
    #[error("is not signed by the CA whose certificate follows it; append the certificate of the CA that issued it")]
    BrokenChain,
    #[error("lacks the certificate of the intermediate CA {0:?}, which the current one came with; append it")]
    MissingIntermediate(String),
    #[error("lacks the extended key usage for {}", match .0 {
        Usage::Client => "client authentication; issue it again with clientAuth",
        Usage::Server => "server authentication; issue it again with serverAuth",
    })]
    Usage(Usage),
    #[error("has no subject alternative names, and the common name does not count; issue it again with its hosts")]
    NoNames,
    #[error("is not valid for {host}; its subject alternative names are {names:?}")]
    WrongHost { host: String, names: Vec<String> },
    #[error(
        "is not acceptable: neither its common name {common_name:?} nor an alternative name is among the allowed \
         names; its alternative names are {names:?}"
    )]
    NameNotAllowed { common_name: String, names: Vec<String> },
    #[error("is signed with {0}, which is not supported; issue it again with SHA-256, SHA-384 or SHA-512")]
    SignatureAlgorithm(String),
    #[error("has an unsupported key ({0}); issue it again for a key of {SUPPORTED_KEYS}")]
    Key(String),
    #[error("has the critical extension {0}, which is not supported; issue it again with that extension not critical")]
    CriticalExtension(String),
    #[error("may not sign certificates; issue it again with basicConstraints=CA:TRUE and keyUsage=keyCertSign")]
    NotCa,
    #[error("allows only {0} intermediate CAs below it (pathlen); use a shorter chain")]
    PathLength(u8),
    #[error(
        "violates the name constraints of its CA; issue it again with permitted names only (constraints on other than \
         DNS names and IP addresses are not supported)"
    )]
    NameConstraints,
    #[error("comes with too many certificates of CAs; remove those that have not issued it")]
    TooComplex,
    #[error("depends on the CA {0:?}, whose certificate {1}")]
    OfCa(String, Box<Self>),
}

/// rustls chooses the alert by the variant, and the alert is all that the other side learns.
impl From<Problem> for rustls::Error {
    #[expect(clippy::wildcard_enum_match_arm, reason = "TLS has no alert of its own for the other problems")]
    fn from(problem: Problem) -> Self {
        let time = UnixTime::now();
        Self::InvalidCertificate(match problem {
            Problem::Expired(not_after) => CertificateError::ExpiredContext { time, not_after },
            Problem::NotYetValid(not_before) => CertificateError::NotValidYetContext { time, not_before },
            Problem::UnknownIssuer => CertificateError::UnknownIssuer,
            Problem::Usage(usage) => {
                let required = match usage {
                    Usage::Client => ExtendedKeyPurpose::ClientAuth,
                    Usage::Server => ExtendedKeyPurpose::ServerAuth,
                };
                CertificateError::InvalidPurposeContext { required, presented: Vec::new() }
            }
            other => CertificateError::Other(OtherError(Arc::new(other))),
        })
    }
}

impl Problem {
    /// Recovers a problem from the error of a handshake. Returns `None` for an error that rustls itself has raised.
    #[expect(clippy::wildcard_enum_match_arm, reason = "no problem is converted to the other variants")]
    pub(crate) fn of(error: &CertificateError) -> Option<Self> {
        match error {
            CertificateError::ExpiredContext { not_after, .. } => Some(Self::Expired(*not_after)),
            CertificateError::NotValidYetContext { not_before, .. } => Some(Self::NotYetValid(*not_before)),
            CertificateError::UnknownIssuer => Some(Self::UnknownIssuer),
            CertificateError::InvalidPurposeContext { required, .. } => {
                Some(Self::Usage(if *required == ExtendedKeyPurpose::ClientAuth {
                    Usage::Client
                } else {
                    Usage::Server
                }))
            }
            CertificateError::Other(OtherError(other)) => other.downcast_ref().cloned(),
            _ => None,
        }
    }
}

impl From<der::Error> for Problem {
    fn from(_: der::Error) -> Self {
        Self::Malformed
    }
}

fn date(time: UnixTime) -> String {
    let seconds = time.as_secs();
    DateTime::from_unix_duration(Duration::from_secs(seconds))
        .map_or_else(|_| seconds.to_string(), |date| date.to_string())
}
