//! The names of the files of one side, and the error that blames one of them.

use std::path::{self, Path, PathBuf};

/// Where the certificates of one side are, and whom it trusts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Files {
    pub(crate) identity: Option<(PathBuf, PathBuf)>,
    pub(crate) trusted_ca: Option<PathBuf>,
    pub(crate) allowed_names: Vec<String>,
    /// `None` allows all.
    pub(crate) tls12_ciphers: Option<Vec<&'static str>>,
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
    /// `*.db.example` stands for itself and for each alternative name that it covers. After `CN=` a
    /// name must be the common name, and after `SAN=` an alternative name.
    #[must_use]
    pub fn with_allowed_names(self, allowed_names: Vec<String>) -> Self {
        Self { allowed_names, ..self }
    }

    /// Allows only those of [`TLS12_CIPHERS`](crate::internal::TLS12_CIPHERS) that are named here. Without any, only TLS 1.3 is spoken.
    #[must_use]
    pub fn with_tls12_ciphers(self, allowed: &[&'static str]) -> Self {
        Self { tls12_ciphers: Some(allowed.to_vec()), ..self }
    }

    /// Returns the same files by paths that survive a change of directory, or `None` if one of them cannot be read
    /// twice, such as a pipe.
    pub(crate) fn rereadable(&self) -> Option<Self> {
        let mut files = self.clone();
        let identity = files.identity.iter_mut().flat_map(|(certificate, key)| [certificate, key]);
        for file in identity.chain(&mut files.trusted_ca) {
            *file = path::absolute(&*file).ok().filter(|file| file.is_file())?;
        }
        Some(files)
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
