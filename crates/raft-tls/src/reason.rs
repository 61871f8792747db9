//! The errors of rustls, in words that say what to check.

use std::io;

use rustls::{AlertDescription, CertificateError, Error, InvalidMessage};

use crate::files::LoadError;
use crate::problem::{Problem, SUPPORTED_KEYS};

/// Replaces an error of rustls by its explanation.
pub(crate) fn explained(error: io::Error) -> io::Error {
    match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(inner) => invalid(inner),
        None => error,
    }
}

pub(crate) fn invalid(error: &Error) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, explain(error))
}

/// Adds to a rejection that newer files exist and are not used, which is its likely cause.
pub(crate) fn with_unused_renewal(error: io::Error, renewal: Option<&LoadError>) -> io::Error {
    match renewal.filter(|_| error.kind() == io::ErrorKind::InvalidData) {
        Some(why) => io::Error::new(error.kind(), format!("{error} (our renewed files are not used: {why})")),
        None => error,
    }
}

/// "It" is the other side.
#[expect(clippy::wildcard_enum_match_arm, reason = "the rare errors keep the words of rustls")]
pub(crate) fn explain(error: &Error) -> String {
    match error {
        Error::InvalidCertificate(CertificateError::BadSignature) => {
            "it did not sign the handshake with the key of its certificate".to_owned()
        }
        Error::InvalidCertificate(error) => match Problem::of(error) {
            Some(problem) => format!("its certificate {problem}"),
            None => format!("its certificate is invalid: {error}"),
        },
        Error::NoCertificatesPresented => "it presented no certificate".to_owned(),
        Error::AlertReceived(alert) => match alert {
            AlertDescription::CertificateExpired => "it rejected our certificate as expired or not valid yet",
            AlertDescription::UnknownCA | AlertDescription::DecryptError => {
                "it does not trust the CA of our certificate"
            }
            AlertDescription::CertificateRequired => "it requires a certificate",
            AlertDescription::UnsupportedCertificate => "it rejected the extended key usage of our certificate",
            AlertDescription::BadCertificate | AlertDescription::CertificateUnknown => {
                "it rejected our certificate, and its log says why; check the names in it, and its CAs"
            }
            AlertDescription::HandshakeFailure => {
                return format!("it shares no cipher or type of key with us; its key must be {SUPPORTED_KEYS}");
            }
            AlertDescription::NoApplicationProtocol => {
                "it has no certificate for this kind of connection; configure one there, or connect without TLS"
            }
            _ => return error.to_string(),
        }
        .to_owned(),
        Error::InvalidMessage(InvalidMessage::InvalidContentType | InvalidMessage::UnknownProtocolVersion) => {
            "it does not speak TLS; configure a certificate there, or connect without TLS".to_owned()
        }
        Error::PeerIncompatible(why) => format!("it supports neither TLS 1.2 nor 1.3 with a modern cipher ({why:?})"),
        _ => error.to_string(),
    }
}
