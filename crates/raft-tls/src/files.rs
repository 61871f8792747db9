//! PEM files, and what can be wrong with them.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

/// A system's bundle of all public CAs has a quarter of this.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// Where the certificates of one side are, and whom it trusts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Files {
    pub(crate) identity: Option<(PathBuf, PathBuf)>,
    pub(crate) trusted_ca: Option<PathBuf>,
    pub(crate) allowed_names: Vec<String>,
}

impl Files {
    /// Adds this side's certificate, followed by those of intermediate CAs, and its private key.
    #[must_use]
    pub fn with_identity(self, certificate: impl Into<PathBuf>, key: impl Into<PathBuf>) -> Self {
        Self { identity: Some((certificate.into(), key.into())), ..self }
    }

    /// Adds the certificates of the CAs that issue those of the other side.
    #[must_use]
    pub fn with_trusted_ca(self, certificates: impl Into<PathBuf>) -> Self {
        Self { trusted_ca: Some(certificates.into()), ..self }
    }

    /// Trusts only certificates with one of these names, as common name or alternative name. None allows any.
    #[must_use]
    pub fn with_allowed_names(self, allowed_names: Vec<String>) -> Self {
        Self { allowed_names, ..self }
    }
}

/// Why a file is unusable. The message contains nothing of the file, which may be a key.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{} {problem}", .path.display())]
pub struct LoadError {
    path: PathBuf,
    problem: String,
}

impl LoadError {
    pub(crate) fn new(path: &Path, problem: impl Into<String>) -> Self {
        Self { path: path.to_owned(), problem: problem.into() }
    }
}

const MALFORMED: &str = "is not valid PEM; check that it was copied whole";

/// Returns at least one certificate.
pub(crate) fn read_certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, LoadError> {
    let certificates: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(read_text(path)?.as_bytes()).collect();
    match certificates {
        Ok(none) if none.is_empty() => Err(LoadError::new(path, "contains no certificate (BEGIN CERTIFICATE)")),
        Ok(certificates) => Ok(certificates),
        Err(_) => Err(LoadError::new(path, MALFORMED)),
    }
}

pub(crate) fn read_key(path: &Path) -> Result<PrivateKeyDer<'static>, LoadError> {
    let text = read_text(path)?;
    let problem = match PrivateKeyDer::from_pem_slice(text.as_bytes()) {
        Ok(key) => return Ok(key),
        Err(_) if text.contains("ENCRYPTED") => "is encrypted; remove its passphrase with `openssl pkey`",
        Err(pem::Error::NoItemsFound) => "contains no private key (BEGIN PRIVATE KEY)",
        Err(_) => MALFORMED,
    };
    Err(LoadError::new(path, problem))
}

/// Returns the lines without what editors add: byte-order marks, carriage returns, indentation.
fn read_text(path: &Path) -> Result<String, LoadError> {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes));
    read.map_err(|error| LoadError::new(path, format!("cannot be read: {error}")))?;
    let problem = match bytes[..] {
        _ if bytes.len() as u64 > MAX_FILE_BYTES => "is larger than 1 MiB; expected a PEM file",
        [0xFF, 0xFE, ..] | [0xFE, 0xFF, ..] | [1..=0xFF, 0, ..] | [0, 1..=0xFF, ..] => "is in UTF-16; save it as UTF-8",
        [0x30, 0x81..=0x83, ..] => "is binary (DER or PKCS #12); convert it to PEM with openssl",
        _ => {
            let text = String::from_utf8_lossy(&bytes).replace('\u{feff}', "");
            return Ok(text.split(['\r', '\n']).flat_map(|line| [line.trim(), "\n"]).collect());
        }
    };
    Err(LoadError::new(path, problem))
}
