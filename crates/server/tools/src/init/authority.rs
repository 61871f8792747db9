//! A CA, and the certificates that it issues. New keys are ECDSA with P-256; those of release 0.1.3 use P-384.

use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use rcgen::ExtendedKeyUsagePurpose::{self, ClientAuth, ServerAuth};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, KeyUsagePurpose, date_time_ymd};
use ring::digest::{SHA256, digest};

use super::files::{self, Files};
use crate::error::ToolError;

const DAY: Duration = Duration::from_hours(24);
/// Apple's systems reject a server's certificate that lasts more than 825 days.
const CERTIFICATE_DAYS: u32 = 730;
const CA_DAYS: u32 = 7_300;
/// Clients use these names on the node itself, and through a forwarded port.
const LOOPBACK_HOSTS: [&str; 3] = ["localhost", "127.0.0.1", "::1"];

/// Whom a certificate is for.
pub(super) struct Subject {
    file_stem: &'static str,
    common_name: String,
    hosts: Vec<String>,
    usages: &'static [ExtendedKeyUsagePurpose],
}

impl Subject {
    pub(super) fn client(user: &str) -> Self {
        Self { file_stem: "client", common_name: user.to_owned(), hosts: Vec::new(), usages: &[ClientAuth] }
    }

    /// For `raftctl` on a node, which asks the other nodes for their status. That needs a certificate, but no user.
    pub(super) fn client_on_node(id: usize) -> Self {
        Self { file_stem: "raftctl", ..Self::client(&format!("node-{id}")) }
    }

    pub(super) fn server(id: usize, hosts: &[String]) -> Self {
        let loopback = LOOPBACK_HOSTS.map(str::to_owned).into_iter().filter(|host| !hosts.contains(host));
        let hosts = hosts.iter().cloned().chain(loopback).collect();
        Self { file_stem: "server", hosts, usages: &[ServerAuth], ..Self::client_on_node(id) }
    }

    pub(super) fn peer(id: usize, hosts: &[String]) -> Self {
        Self { file_stem: "peer", hosts: hosts.to_vec(), usages: &[ServerAuth, ClientAuth], ..Self::client_on_node(id) }
    }

    pub(super) fn certificate_in(&self, folder: &Path) -> PathBuf {
        certificate_file(folder, self.file_stem)
    }
}

pub(super) struct Authority {
    file_stem: &'static str,
    certificate: String,
    issuer: Issuer<'static, KeyPair>,
}

impl Authority {
    pub(super) fn new(file_stem: &'static str) -> Result<Self, ToolError> {
        let key = new_key()?;
        let parameters = ca_parameters(file_stem, &key)?;
        let certificate = parameters.self_signed(&key).map_err(ToolError::failed)?.pem();
        Ok(Self { file_stem, certificate, issuer: Issuer::new(parameters, key) })
    }

    pub(super) fn read(folder: &Path, file_stem: &'static str) -> Result<Self, ToolError> {
        let key = files::parse(&key_file(folder, file_stem), KeyPair::from_pem)?;
        let name = ca_name(file_stem, &key);
        // With another CA's files, the new certificates would name an issuer that nobody trusts.
        let certificate = files::parse(&certificate_file(folder, file_stem), |text| {
            let is_ours = pem::parse(text).is_ok_and(|pem| String::from_utf8_lossy(pem.contents()).contains(&name));
            is_ours.then(|| text.to_owned()).ok_or("raftd init did not make it for the key beside it")
        })?;
        Ok(Self { file_stem, certificate, issuer: Issuer::new(ca_parameters(file_stem, &key)?, key) })
    }

    pub(super) fn save(&self, folder: &Path, files: &mut Files) {
        files.add(certificate_file(folder, self.file_stem), &self.certificate);
        files.add(key_file(folder, self.file_stem), self.issuer.key().serialize_pem());
    }

    /// Adds a new key, its certificate, and that of this CA.
    pub(super) fn issue(&self, subject: &Subject, folder: &Path, files: &mut Files) -> Result<(), ToolError> {
        let key = new_key()?;
        files.add(key_file(folder, subject.file_stem), key.serialize_pem());
        files.add(subject.certificate_in(folder), self.sign(subject, &key)?);
        // An existing file may have further CAs.
        let trusted = certificate_file(folder, self.file_stem);
        if !trusted.exists() {
            files.add(trusted, &self.certificate);
        }
        Ok(())
    }

    /// Adds a new certificate for the key in `folder`. The key stays, so that a server never reads a pair that does not match.
    pub(super) fn renew(&self, subject: &Subject, folder: &Path, files: &mut Files) -> Result<(), ToolError> {
        let key = files::parse(&key_file(folder, subject.file_stem), KeyPair::from_pem)?;
        files.add(subject.certificate_in(folder), self.sign(subject, &key)?);
        Ok(())
    }

    fn sign(&self, subject: &Subject, key: &KeyPair) -> Result<String, ToolError> {
        let mut parameters = parameters(&subject.common_name, &subject.hosts, CERTIFICATE_DAYS)?;
        parameters.is_ca = IsCa::ExplicitNoCa;
        parameters.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        parameters.extended_key_usages = subject.usages.to_vec();
        parameters.use_authority_key_identifier_extension = true;
        Ok(parameters.signed_by(key, &self.issuer).map_err(ToolError::failed)?.pem())
    }
}

/// The library's default is P-384, with which a handshake costs more than twice as much.
fn new_key() -> Result<KeyPair, ToolError> {
    KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).map_err(ToolError::failed)
}

fn certificate_file(folder: &Path, stem: &str) -> PathBuf {
    folder.join(format!("{stem}.pem"))
}

fn key_file(folder: &Path, stem: &str) -> PathBuf {
    folder.join(format!("{stem}-key.pem"))
}

/// The name follows from the key, so that a browser can trust the CAs of several clusters.
fn ca_name(file_stem: &str, key: &KeyPair) -> String {
    let fingerprint = BASE64_URL_SAFE_NO_PAD.encode(digest(&SHA256, key.public_key_raw()));
    format!("raftd {file_stem} {fingerprint:.12}")
}

fn ca_parameters(file_stem: &str, key: &KeyPair) -> Result<CertificateParams, ToolError> {
    let mut parameters = parameters(&ca_name(file_stem, key), &[], CA_DAYS)?;
    parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    parameters.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    Ok(parameters)
}

fn parameters(common_name: &str, hosts: &[String], days: u32) -> Result<CertificateParams, ToolError> {
    let now = date_time_ymd(1970, 1, 1) + UNIX_EPOCH.elapsed().unwrap_or_default();
    let mut parameters = CertificateParams::new(hosts).map_err(ToolError::failed)?;
    parameters.distinguished_name.push(DnType::CommonName, common_name);
    // By default it follows from the key, and a renewal would repeat it.
    parameters.serial_number = Some(random_bytes()?.to_vec().into());
    // The clocks of other machines may be behind.
    parameters.not_before = now - DAY;
    parameters.not_after = now + DAY * days;
    Ok(parameters)
}

pub(super) fn random_bytes() -> Result<[u8; 18], ToolError> {
    let mut bytes = [0; 18];
    getrandom::fill(&mut bytes).map_err(|error| ToolError::failed(format!("cannot get random numbers: {error}")))?;
    Ok(bytes)
}
