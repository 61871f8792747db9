//! One certificate (RFC 5280 §4): what it says, and what can be checked without its issuer.
//!
//! The fields stay encoded until they are needed. `x509_cert::Certificate` decodes all of them, and so rejects
//! certificates for a long serial number or an identifier that is never looked at.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use der::asn1::{Any, AnyRef, BitString, BmpString, ObjectIdentifier as Oid, OctetString, UintRef};
use der::oid::db::{DB, rfc4519, rfc5280};
use der::{Decode, Encode, Sequence, Tag, TagNumber, Tagged};
use rustls::pki_types::{CertificateDer, UnixTime, alg_id};
use x509_cert::ext::pkix::{BasicConstraints, KeyUsage};
use x509_cert::name::Name;
use x509_cert::time::Time;

use crate::algorithms;
use crate::names::HostName;
use crate::problem::{Problem, Usage};

/// X.509 counts its versions from 0.
const VERSION_3: u8 = 2;
/// The lengths of RSA keys that ring verifies with.
const RSA_BITS: std::ops::RangeInclusive<usize> = 2048..=8192;
/// The database of names lacks this one.
const ECDSA_WITH_SHA1: Oid = Oid::new_unwrap("1.2.840.10045.4.1");
/// Twice the longest valid common name. A stranger's certificate may have any length, and its title is logged.
const MAX_TITLE_CHARS: usize = 128;

/// The extensions that webpki understands.
const UNDERSTOOD: [Oid; 6] = [
    rfc5280::ID_CE_BASIC_CONSTRAINTS,
    rfc5280::ID_CE_CRL_DISTRIBUTION_POINTS,
    rfc5280::ID_CE_EXT_KEY_USAGE,
    rfc5280::ID_CE_KEY_USAGE,
    rfc5280::ID_CE_NAME_CONSTRAINTS,
    rfc5280::ID_CE_SUBJECT_ALT_NAME,
];
/// These restrict nothing as long as no policy is required (RFC 5280 §6.1.5). `policyConstraints` can require one, and
/// so is not among them.
const POLICIES: [Oid; 3] =
    [rfc5280::ID_CE_CERTIFICATE_POLICIES, rfc5280::ID_CE_POLICY_MAPPINGS, rfc5280::ID_CE_INHIBIT_ANY_POLICY];

#[derive(Clone, Debug, PartialEq, Eq, Sequence)]
struct Envelope {
    body: Any,
    algorithm: Any,
    signature: BitString,
}

/// `TBSCertificate`: the part that is signed.
#[derive(Clone, Debug, PartialEq, Eq, Sequence)]
struct Body {
    #[asn1(context_specific = "0", optional = "true")]
    version: Option<u8>,
    serial_number: Any,
    algorithm: Any,
    issuer: Any,
    validity: Validity,
    subject: Any,
    key: PublicKey,
    #[asn1(context_specific = "1", tag_mode = "IMPLICIT", optional = "true")]
    issuer_unique_id: Option<BitString>,
    #[asn1(context_specific = "2", tag_mode = "IMPLICIT", optional = "true")]
    subject_unique_id: Option<BitString>,
    #[asn1(context_specific = "3", optional = "true")]
    extensions: Option<Vec<Extension>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Sequence)]
struct Validity {
    not_before: Any,
    not_after: Any,
}

#[derive(Clone, Debug, PartialEq, Eq, Sequence)]
struct PublicKey {
    algorithm: Any,
    bits: BitString,
}

#[derive(Clone, Debug, PartialEq, Eq, Sequence)]
struct Extension {
    id: Any,
    critical: Option<bool>,
    value: OctetString,
}

/// A parsed certificate. Nothing in it is verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Certificate {
    pub(crate) der: CertificateDer<'static>,
    pub(crate) not_after: UnixTime,
    not_before: UnixTime,
    envelope: Envelope,
    body: Body,
}

/// A certificate in the form that webpki takes. See [`Certificate::normalized`].
#[derive(Debug)]
pub(crate) struct Normalized {
    pub(crate) der: CertificateDer<'static>,
    /// The part of `der` whose signature webpki will ask for.
    pub(crate) body: Vec<u8>,
    /// What the issuer has signed in its place.
    pub(crate) signed: Vec<u8>,
}

impl Certificate {
    pub(crate) fn parse(der: &CertificateDer<'_>) -> Result<Self, Problem> {
        let envelope = Envelope::from_der(der)?;
        let body: Body = envelope.body.decode_as()?;
        let mut ids = BTreeSet::new();
        let is_ambiguous = !body.extensions.iter().flatten().all(|extension| ids.insert(extension.id.value()));
        let version = body.version.unwrap_or_default();
        if is_ambiguous || version > VERSION_3 || (version < VERSION_3 && body.extensions.is_some()) {
            return Err(Problem::Malformed);
        }
        let (not_before, not_after) = (time(&body.validity.not_before)?, time(&body.validity.not_after)?);
        Ok(Self { der: der.clone().into_owned(), not_before, not_after, envelope, body })
    }

    /// Returns the certificate with the same meaning, but without what Go accepts and webpki does not. Each change
    /// concerns only the form, or removes something that restricts nothing.
    pub(crate) fn normalized(&self, is_leaf: bool) -> Result<Normalized, Problem> {
        let mut body = self.body.clone();
        (body.version, body.issuer_unique_id, body.subject_unique_id) = (Some(VERSION_3), None, None);
        if self.not_before.as_secs() == 0 {
            body.validity.not_before = Any::new(Tag::UtcTime, *b"700101000000Z")?;
        }
        let has_any_usage = self.usages()?.is_some_and(|usages| has(&usages, rfc5280::ANY_EXTENDED_KEY_USAGE));
        if let Some(extensions) = &mut body.extensions {
            extensions.retain(|extension| {
                let is_irrelevant = (is_leaf && is(&extension.id, rfc5280::ID_CE_BASIC_CONSTRAINTS))
                    || (has_any_usage && is(&extension.id, rfc5280::ID_CE_EXT_KEY_USAGE))
                    || POLICIES.into_iter().any(|id| is(&extension.id, id));
                !is_irrelevant
            });
        }
        let envelope = Envelope { body: Any::encode_from(&body)?, ..self.envelope.clone() };
        let (body, signed) = (envelope.body.to_der()?, self.envelope.body.to_der()?);
        Ok(Normalized { der: envelope.to_der()?.into(), body, signed })
    }

    /// Returns the subject's common name, if it has exactly one: programs disagree on which of several counts.
    pub(crate) fn common_name(&self) -> Option<String> {
        let subject: Name = self.body.subject.decode_as().ok()?;
        let mut names = subject.iter().filter(|attribute| attribute.oid == rfc4519::COMMON_NAME);
        let name = &names.next().filter(|_| names.next().is_none())?.value;
        if matches!(name.tag(), Tag::Utf8String | Tag::PrintableString | Tag::Ia5String | Tag::TeletexString) {
            str::from_utf8(name.value()).ok().map(str::to_owned)
        } else {
            name.decode_as::<BmpString>().ok().map(|name| name.to_string())
        }
    }

    /// Returns what messages call this certificate.
    pub(crate) fn title(&self) -> String {
        let subject = || Some(self.body.subject.decode_as::<Name>().ok()?.to_string());
        self.common_name().or_else(subject).unwrap_or_default().chars().take(MAX_TITLE_CHARS).collect()
    }

    /// Returns the DNS names and IP addresses among the subject alternative names.
    pub(crate) fn hosts(&self) -> Vec<HostName> {
        let tag = |number| Tag::ContextSpecific { constructed: false, number: TagNumber(number) };
        let host = |name: AnyRef<'_>| match name.value() {
            bytes if name.tag() == tag(2) => Some(HostName::Dns(str::from_utf8(bytes).ok()?.to_owned())),
            bytes if name.tag() == tag(7) => {
                let v4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
                v4.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from)).ok().map(HostName::Ip)
            }
            _ => None,
        };
        let names = self.extension::<Vec<AnyRef<'_>>>(rfc5280::ID_CE_SUBJECT_ALT_NAME);
        names.ok().flatten().into_iter().flatten().filter_map(host).collect()
    }

    /// Returns the encoded `SubjectPublicKeyInfo`.
    pub(crate) fn public_key(&self) -> Vec<u8> {
        self.body.key.to_der().expect("it was decoded from DER")
    }

    pub(crate) fn has_key_of(&self, other: &Self) -> bool {
        self.body.key == other.body.key
    }

    pub(crate) fn names_as_issuer(&self, issuer: &Self) -> bool {
        self.body.issuer == issuer.body.subject
    }

    pub(crate) fn is_signed_by(&self, issuer: &Self) -> bool {
        let (key, signature) = (&issuer.body.key, self.envelope.signature.raw_bytes());
        let algorithm = algorithms::supported().all.iter().find(|algorithm| {
            *algorithm.signature_alg_id() == *self.envelope.algorithm.value()
                && *algorithm.public_key_alg_id() == *key.algorithm.value()
        });
        algorithm.zip(self.envelope.body.to_der().ok()).is_some_and(|(algorithm, signed)| {
            algorithm.verify_signature(key.bits.raw_bytes(), &signed, signature).is_ok()
        })
    }

    pub(crate) fn check_dates(&self, now: UnixTime) -> Result<(), Problem> {
        if now > self.not_after {
            Err(Problem::Expired(self.not_after))
        } else if now < self.not_before {
            Err(Problem::NotYetValid(self.not_before))
        } else {
            Ok(())
        }
    }

    pub(crate) fn check_host(&self, host: &str) -> Result<(), Problem> {
        match &self.hosts()[..] {
            [] => Err(Problem::NoNames),
            names if names.iter().any(|name| name.covers(host)) => Ok(()),
            names => Err(Problem::WrongHost {
                host: host.to_owned(),
                names: names.iter().map(ToString::to_string).collect(),
            }),
        }
    }

    /// Checks that the extensions allow `usage`, and that none demands what is not implemented.
    pub(crate) fn check_extensions(&self, usage: Usage) -> Result<(), Problem> {
        let required = match usage {
            Usage::Client => rfc5280::ID_KP_CLIENT_AUTH,
            Usage::Server => rfc5280::ID_KP_SERVER_AUTH,
        };
        if self
            .usages()?
            .is_some_and(|usages| !has(&usages, required) && !has(&usages, rfc5280::ANY_EXTENDED_KEY_USAGE))
        {
            return Err(Problem::Usage(usage));
        }
        let is_known = |id: &Any| UNDERSTOOD.into_iter().chain(POLICIES).any(|known| is(id, known));
        let mut extensions = self.body.extensions.iter().flatten();
        match extensions.find(|extension| extension.critical == Some(true) && !is_known(&extension.id)) {
            Some(unknown) => Err(Problem::CriticalExtension(name_of(unknown.id.to_ref()))),
            None => Ok(()),
        }
    }

    /// Checks that this certificate may sign another, with this many intermediate CAs between it and the leaf.
    pub(crate) fn check_may_issue(&self, intermediates: usize, is_root: bool) -> Result<(), Problem> {
        let constraints: Option<BasicConstraints> = self.extension(rfc5280::ID_CE_BASIC_CONSTRAINTS)?;
        let signs = self.extension::<KeyUsage>(rfc5280::ID_CE_KEY_USAGE)?.map(|usage| usage.key_cert_sign());
        // Old roots have no basic constraints.
        let is_old_root = is_root && (signs == Some(true) || self.body.version != Some(VERSION_3));
        if signs == Some(false) || !constraints.as_ref().map_or(is_old_root, |constraints| constraints.ca) {
            return Err(Problem::NotCa);
        }
        match constraints.and_then(|constraints| constraints.path_len_constraint) {
            Some(limit) if intermediates > usize::from(limit) => Err(Problem::PathLength(limit)),
            Some(_) | None => Ok(()),
        }
    }

    pub(crate) fn check_key(&self) -> Result<(), Problem> {
        let PublicKey { algorithm, bits } = &self.body.key;
        if *algorithm.value() == *alg_id::RSA_ENCRYPTION {
            let numbers = Vec::<UintRef<'_>>::from_der(bits.raw_bytes())?;
            let bits = numbers.first().map_or(0, |modulus| modulus.as_bytes().len() * 8);
            return if RSA_BITS.contains(&bits) { Ok(()) } else { Err(Problem::Key(format!("RSA with {bits} bits"))) };
        }
        let is_supported =
            algorithms::supported().all.iter().any(|known| *known.public_key_alg_id() == *algorithm.value());
        if is_supported { Ok(()) } else { Err(Problem::Key(algorithm_name(algorithm))) }
    }

    pub(crate) fn check_signature_algorithm(&self) -> Result<(), Problem> {
        let algorithm = &self.envelope.algorithm;
        let is_supported =
            algorithms::supported().all.iter().any(|known| *known.signature_alg_id() == *algorithm.value());
        if is_supported { Ok(()) } else { Err(Problem::SignatureAlgorithm(algorithm_name(algorithm))) }
    }

    /// Returns the extended key usages, or `None` if they are not restricted.
    fn usages(&self) -> Result<Option<Vec<Any>>, Problem> {
        self.extension(rfc5280::ID_CE_EXT_KEY_USAGE)
    }

    fn extension<'a, T: Decode<'a, Error = der::Error>>(&'a self, id: Oid) -> Result<Option<T>, Problem> {
        let extension = self.body.extensions.iter().flatten().find(|extension| is(&extension.id, id));
        Ok(extension.map(|extension| T::from_der(extension.value.as_bytes())).transpose()?)
    }
}

fn is(encoded: &Any, id: Oid) -> bool {
    encoded.tag() == Tag::ObjectIdentifier && encoded.value() == id.as_bytes()
}

fn has(encoded: &[Any], id: Oid) -> bool {
    encoded.iter().any(|encoded| is(encoded, id))
}

/// Returns the start of 1970 for an earlier time, such as the year 1 that Go writes if a program sets none.
fn time(encoded: &Any) -> Result<UnixTime, Problem> {
    let digits = encoded.value();
    let is_early = (encoded.tag() == Tag::GeneralizedTime && digits < b"1970".as_slice())
        || (encoded.tag() == Tag::UtcTime && matches!(digits, [b'5' | b'6', ..]));
    let since_1970 = if is_early { Duration::ZERO } else { Time::from_der(&encoded.to_der()?)?.to_unix_duration() };
    Ok(UnixTime::since_unix_epoch(since_1970))
}

/// Names an `AlgorithmIdentifier` by its last identifier, which for ECDSA keys is that of the curve.
fn algorithm_name(algorithm: &Any) -> String {
    let parts: Vec<AnyRef<'_>> = algorithm.decode_as().unwrap_or_default();
    let id = parts.into_iter().rfind(|part| part.tag() == Tag::ObjectIdentifier);
    name_of(id.unwrap_or(AnyRef::NULL))
}

fn name_of(id: AnyRef<'_>) -> String {
    let Ok(id) = id.decode_as::<Oid>() else { return "(unreadable identifier)".to_owned() };
    let name = if id == ECDSA_WITH_SHA1 { Some("ecdsa-with-SHA1") } else { DB.by_oid(&id) };
    name.map_or_else(|| id.to_string(), |name| name.trim_start_matches("id-ce-").to_owned())
}
