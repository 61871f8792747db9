//! Decides whether a certificate is trusted: by its CA, and by its name.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerifier};
use rustls::client::{WebPkiServerVerifier, verify_server_name};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{CertificateError, DigitallySignedStruct, DistinguishedName, Error, OtherError, SignatureScheme};
use x509_cert::Certificate;
use x509_cert::der::oid::ObjectIdentifier;
use x509_cert::der::{Decode, Tag, Tagged};

const COMMON_NAME: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.4.3");

#[derive(Debug)]
pub(crate) struct Verifier {
    pub(crate) of_dialers: Arc<dyn ClientCertVerifier>,
    pub(crate) of_acceptors: Arc<WebPkiServerVerifier>,
    pub(crate) allowed_names: Vec<String>,
    /// Whether a dialer needs a certificate.
    pub(crate) is_mandatory: bool,
}

#[derive(Debug, thiserror::Error)]
#[error("neither its common name {0:?} nor an alternative name is among the allowed names")]
struct NameNotAllowed(String);

impl Verifier {
    /// Verifies the certificates of a dialer, or of the server that was dialled as `host`.
    pub(crate) fn verify(&self, chain: &[CertificateDer<'_>], host: Option<&ServerName<'_>>) -> Result<(), Error> {
        let (certificate, intermediates) = chain.split_first().ok_or(Error::NoCertificatesPresented)?;
        let Some(host) = host else {
            return self.verify_client_cert(certificate, intermediates, UnixTime::now()).map(drop);
        };
        self.of_acceptors.verify_server_cert(certificate, intermediates, host, &[], UnixTime::now())?;
        self.verify_name(certificate)
    }

    fn verify_name(&self, certificate: &CertificateDer<'_>) -> Result<(), Error> {
        if self.allowed_names.is_empty() {
            return Ok(());
        }
        let (common_name, parsed) = (common_name(certificate), ParsedCertificate::try_from(certificate)?);
        let has_name = |name: &String| {
            common_name.as_ref() == Some(name)
                || ServerName::try_from(name.as_str()).is_ok_and(|name| verify_server_name(&parsed, &name).is_ok())
        };
        if self.allowed_names.iter().any(has_name) {
            return Ok(());
        }
        Err(CertificateError::Other(OtherError(Arc::new(NameNotAllowed(common_name.unwrap_or_default())))).into())
    }
}

impl ClientCertVerifier for Verifier {
    fn client_auth_mandatory(&self) -> bool {
        self.is_mandatory
    }

    fn verify_client_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let verified = self.of_dialers.verify_client_cert(certificate, intermediates, now)?;
        self.verify_name(certificate).map(|()| verified)
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.of_dialers.root_hint_subjects()
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.of_dialers.verify_tls12_signature(message, certificate, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.of_dialers.verify_tls13_signature(message, certificate, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.of_dialers.supported_verify_schemes()
    }
}

/// Returns the subject's common name, if it has exactly one: programs disagree on which of several counts.
pub(crate) fn common_name(certificate: &CertificateDer<'_>) -> Option<String> {
    let subject = Certificate::from_der(certificate).ok()?.tbs_certificate.subject;
    let mut names = subject.0.iter().flat_map(|part| part.0.iter()).filter(|attribute| attribute.oid == COMMON_NAME);
    let name = &names.next()?.value;
    let is_text = matches!(name.tag(), Tag::Utf8String | Tag::PrintableString | Tag::Ia5String | Tag::TeletexString);
    str::from_utf8(name.value()).ok().filter(|_| is_text && names.next().is_none()).map(str::to_owned)
}
