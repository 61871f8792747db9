//! CAs and certificates for clusters on this machine.

use std::fs::{self, File};
use std::io::Write;
use std::net::IpAddr;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use rcgen::ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, KeyUsagePurpose, SanType};

/// A CA. Its key is never written, so that trusting it trusts nothing but what it has issued here.
pub struct Authority {
    issuer: CertifiedIssuer<'static, KeyPair>,
    folder: PathBuf,
}

impl Authority {
    /// Creates a CA, and writes its certificate to `NAME.pem` in `folder`.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn new(folder: &Path, name: &str) -> Result<Self> {
        Self::new_changed(folder, name, |_| {})
    }

    /// As [`Authority::new`], with a change to the certificate.
    ///
    /// # Errors
    /// As [`Authority::new`].
    pub fn new_changed(folder: &Path, name: &str, change: impl FnOnce(&mut CertificateParams)) -> Result<Self> {
        let mut parameters = CertificateParams::default();
        parameters.distinguished_name.push(DnType::CommonName, name);
        parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        parameters.key_usages = vec![KeyUsagePurpose::KeyCertSign];
        change(&mut parameters);
        let issuer = CertifiedIssuer::self_signed(parameters, new_key()?)?;
        fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
        write(&folder.join(format!("{name}.pem")), &issuer.pem())?;
        Ok(Self { issuer, folder: folder.to_owned() })
    }

    /// Writes `NAME.pem` and `NAME-key.pem`, for a server or client on this machine with the common name `name`.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub fn issue(&self, name: &str) -> Result<()> {
        self.issue_changed(name, |_| {})
    }

    /// As [`Authority::issue`], for a server at any of these addresses.
    ///
    /// # Errors
    /// As [`Authority::issue`].
    pub fn issue_for(&self, name: &str, addresses: impl Iterator<Item = IpAddr>) -> Result<()> {
        self.issue_changed(name, |parameters| {
            parameters.subject_alt_names = addresses.map(SanType::IpAddress).collect()
        })
    }

    /// As [`Authority::issue`], with a change to the certificate.
    ///
    /// # Errors
    /// As [`Authority::issue`].
    pub fn issue_changed(&self, name: &str, change: impl FnOnce(&mut CertificateParams)) -> Result<()> {
        let mut parameters = CertificateParams::new(["127.0.0.1", "localhost"].map(str::to_owned))?;
        parameters.distinguished_name.push(DnType::CommonName, name);
        parameters.extended_key_usages = vec![ServerAuth, ClientAuth];
        parameters.use_authority_key_identifier_extension = true;
        change(&mut parameters);
        let key = new_key()?;
        write(&self.folder.join(format!("{name}-key.pem")), &key.serialize_pem())?;
        write(&self.folder.join(format!("{name}.pem")), &parameters.signed_by(&key, &self.issuer)?.pem())
    }
}

/// Writes the files that [`server_flags`] and [`client_flags`] name, and a certificate for the user `root`. Returns the
/// CAs of clients and of peers.
///
/// # Errors
/// If a file cannot be written.
pub fn create(folder: &Path) -> Result<(Authority, Authority)> {
    let (of_clients, of_peers) = (Authority::new(folder, "ca")?, Authority::new(folder, "peer-ca")?);
    of_clients.issue("server")?;
    of_clients.issue("root")?;
    of_peers.issue("peer")?;
    Ok((of_clients, of_peers))
}

/// The flags of a `raftd` that requires TLS and a certificate of clients and peers.
pub fn server_flags(folder: &Path) -> Vec<String> {
    let for_clients = [("cert-file", "server"), ("key-file", "server-key"), ("trusted-ca-file", "ca")];
    let for_peers = [("peer-cert-file", "peer"), ("peer-key-file", "peer-key"), ("peer-trusted-ca-file", "peer-ca")];
    flags(folder, &[for_clients, for_peers].concat())
}

/// The flags with which `raftctl` or `curl` connects as `name`.
pub fn client_flags(folder: &Path, name: &str) -> Vec<String> {
    flags(folder, &[("cacert", "ca"), ("cert", name), ("key", &format!("{name}-key"))])
}

/// On the most common curve. rcgen would choose P-384, whose handshakes take several times as long.
fn new_key() -> Result<KeyPair> {
    Ok(KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?)
}

fn flags(folder: &Path, files: &[(&str, &str)]) -> Vec<String> {
    files.iter().flat_map(|(flag, name)| [format!("--{flag}"), format!("{}/{name}.pem", folder.display())]).collect()
}

fn write(path: &Path, text: &str) -> Result<()> {
    let file = File::options().write(true).create(true).truncate(true).mode(0o600).open(path);
    file.and_then(|mut file| file.write_all(text.as_bytes()))
        .with_context(|| format!("cannot write {}", path.display()))
}
