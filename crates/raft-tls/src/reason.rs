//! The errors of rustls, in words that say what to check.

use std::io;
use std::time::Duration;

use rustls::pki_types::UnixTime;
use rustls::{AlertDescription, CertificateError, Error, InvalidMessage};
use x509_cert::der::DateTime;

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

/// "It" is the other side.
#[expect(clippy::wildcard_enum_match_arm, reason = "the rare errors keep the words of rustls")]
pub(crate) fn explain(error: &Error) -> String {
    match error {
        Error::InvalidCertificate(error) => format!("its certificate {}", certificate_problem(error)),
        Error::NoCertificatesPresented => "it presented no certificate".to_owned(),
        Error::AlertReceived(alert) => match alert {
            AlertDescription::CertificateExpired => "it rejected our certificate as expired or not valid yet",
            AlertDescription::UnknownCA | AlertDescription::DecryptError => {
                "it does not trust the CA of our certificate"
            }
            AlertDescription::CertificateRequired => "it requires a certificate",
            AlertDescription::UnsupportedCertificate => "it rejected the extended key usage of our certificate",
            AlertDescription::BadCertificate | AlertDescription::CertificateUnknown => {
                "it rejected our certificate; check the names in it"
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

#[expect(clippy::wildcard_enum_match_arm, reason = "the rare errors keep the words of rustls")]
pub(crate) fn certificate_problem(error: &CertificateError) -> String {
    match error {
        CertificateError::ExpiredContext { not_after, .. } => format!("expired at {}; renew it", date(*not_after)),
        CertificateError::NotValidYetContext { not_before, .. } => {
            format!("is not valid before {}; check the clocks", date(*not_before))
        }
        // Two CAs may have the same name.
        CertificateError::UnknownIssuer | CertificateError::BadSignature => {
            "is not issued by a trusted CA; check the CA file".to_owned()
        }
        CertificateError::NotValidForNameContext { expected, presented } => format!(
            "is not valid for {}; its subject alternative names are [{}]",
            expected.to_str(),
            presented.join(", ").replace(char::is_control, " ")
        ),
        CertificateError::InvalidPurposeContext { required, .. } => {
            format!("lacks the extended key usage for {required}")
        }
        CertificateError::Other(other) => format!("is not acceptable: {other}"),
        _ => format!("is invalid: {error}"),
    }
}

fn date(time: UnixTime) -> String {
    let seconds = time.as_secs();
    DateTime::from_unix_duration(Duration::from_secs(seconds))
        .map_or_else(|_| seconds.to_string(), |date| date.to_string())
}
