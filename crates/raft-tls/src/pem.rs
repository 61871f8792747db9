//! PEM files as tools and people write them.
//!
//! The reader of rustls passes over whatever it does not recognise, such as a certificate that `cat` has joined to the
//! line before it. So the sections are found here, and each is used, is harmless, or is reported.

use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::sync::Arc;

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::SigningKey;

use crate::files::LoadError;
use crate::key;
use crate::problem::SUPPORTED_KEYS;
use crate::x509::Certificate;

/// A system's bundle of all public CAs has a quarter of this.
const MAX_FILE_BYTES: u64 = 1 << 20;
const BEGIN: &str = "-----BEGIN ";
const END: &str = "-----END ";
const DASHES: &str = "-----";

/// The sections of a file.
pub(crate) struct PemFile<'a> {
    path: &'a Path,
    sections: Vec<Section>,
    /// What looks as if it was meant to be used and is not, each with its line and the cure.
    unused: Vec<String>,
}

struct Section {
    line: usize,
    label: String,
    /// From its first line to its last.
    text: String,
}

impl<'a> PemFile<'a> {
    pub(crate) fn read(path: &'a Path) -> Result<Self, LoadError> {
        let mut file = Self { path, sections: Vec::new(), unused: Vec::new() };
        let (text, mut open) = (read_text(path)?, None::<Section>);
        for (line, piece) in text.lines().zip(1..).flat_map(|(text, line)| pieces(text).map(move |piece| (line, piece)))
        {
            let label =
                piece.strip_prefix(BEGIN).and_then(|rest| rest.strip_suffix(DASHES)).filter(|rest| is_label(rest));
            match (&mut open, label) {
                (Some(section), Some(_)) => return Err(file.malformed(section)),
                (Some(section), None) => {
                    section.text.extend([piece, "\n"]);
                    if piece.starts_with(END) {
                        open.take().into_iter().try_for_each(|section| file.add(section))?;
                    }
                }
                (None, Some(label)) => {
                    open = Some(Section { line, label: label.to_owned(), text: format!("{piece}\n") })
                }
                (None, None) => file.note_stray(line, piece),
            }
        }
        match open {
            Some(section) => Err(file.malformed(&section)),
            None => Ok(file),
        }
    }

    /// Returns at least one certificate.
    pub(crate) fn certificates(&self) -> Result<Vec<Certificate>, LoadError> {
        let parse = |section: &Section| {
            let der = CertificateDer::from_pem_slice(section.text.as_bytes()).map_err(|_| self.malformed(section))?;
            Certificate::parse(&der)
                .map_err(|problem| self.error(format!("has a section on line {} that {problem}", section.line)))
        };
        let sections = self.sections.iter().filter(|section| section.label == "CERTIFICATE");
        self.at_least_one(sections.map(parse), "certificate (BEGIN CERTIFICATE)")
    }

    /// Returns the first private key.
    pub(crate) fn key(&self) -> Result<Arc<dyn SigningKey>, LoadError> {
        let load = |section: &Section| {
            if section.text.contains("ENCRYPTED") {
                return Err(self.error("is encrypted; remove its passphrase with `openssl pkey`"));
            }
            let der = PrivateKeyDer::from_pem_slice(section.text.as_bytes()).map_err(|_| self.malformed(section))?;
            key::load(der.secret_der())
                .ok_or_else(|| self.error(format!("has an unsupported key; use {SUPPORTED_KEYS}")))
        };
        let first = self.sections.iter().filter(|section| section.label.ends_with("PRIVATE KEY")).take(1);
        Ok(self.at_least_one(first.map(load), "private key (BEGIN PRIVATE KEY)")?.remove(0))
    }

    /// Returns a warning for each part that is not used.
    pub(crate) fn unused(&self) -> impl Iterator<Item = LoadError> {
        self.unused.iter().map(|part| self.error(format!("is used only in part: {part}")))
    }

    fn add(&mut self, section: Section) -> Result<(), LoadError> {
        let cure = match section.label.as_str() {
            // One file may hold a certificate and its key. OpenSSL writes parameters before a key.
            "CERTIFICATE"
            | "PRIVATE KEY"
            | "EC PRIVATE KEY"
            | "RSA PRIVATE KEY"
            | "ENCRYPTED PRIVATE KEY"
            | "EC PARAMETERS"
            | "DH PARAMETERS" => {
                self.sections.push(section);
                return Ok(());
            }
            // To ignore it would admit those whom the operator has locked out.
            "X509 CRL" => {
                let cure =
                    "revocation lists are not read, so remove it, and delete the revoked users or replace the CA";
                return Err(self.error(format!("has a revocation list on line {}; {cure}", section.line)));
            }
            "TRUSTED CERTIFICATE" | "X509 CERTIFICATE" => "convert it with `openssl x509`",
            "PKCS7" | "CMS" | "PKCS #7 SIGNED DATA" => "convert it with `openssl pkcs7 -print_certs`",
            "CERTIFICATE REQUEST" | "NEW CERTIFICATE REQUEST" => "have a CA sign it",
            _ => "only certificates and private keys are read",
        };
        self.unused.push(format!("line {} begins a section {}; {cure}", section.line, section.label));
        Ok(())
    }

    /// Text between sections is a comment, unless it has a marker or most of one. A `#` takes a section out on purpose.
    fn note_stray(&mut self, line: usize, text: &str) {
        let has_marker = !text.starts_with('#') && (text.contains("--BEGIN ") || text.contains("--END "));
        let problem = if text.trim_matches('\0').contains('\0') {
            "is binary or in UTF-16; save it as PEM in UTF-8, and do so before joining files"
        } else if has_marker && text.contains("\\n") {
            "has PEM inside a JSON string; extract it with `jq -r` or `cfssljson`"
        } else if has_marker {
            "has a marker outside a section; BEGIN and END each need a line of their own"
        } else {
            return;
        };
        // Such text spans many lines, and the first is enough to find it.
        if !self.unused.last().is_some_and(|last| last.ends_with(problem)) {
            self.unused.push(format!("line {line} {problem}"));
        }
    }

    fn at_least_one<T>(
        &self,
        items: impl Iterator<Item = Result<T, LoadError>>,
        what: &str,
    ) -> Result<Vec<T>, LoadError> {
        let items: Vec<T> = items.collect::<Result<_, _>>()?;
        match (items.is_empty(), self.unused.first()) {
            (false, _) => Ok(items),
            (true, None) => Err(self.error(format!("contains no {what}"))),
            (true, Some(part)) => Err(self.error(format!("contains no {what}: {part}"))),
        }
    }

    fn malformed(&self, section: &Section) -> LoadError {
        self.error(format!("is not valid PEM from line {} on; check that it was copied whole", section.line))
    }

    fn error(&self, problem: impl Into<String>) -> LoadError {
        LoadError::new(self.path, problem)
    }
}

/// Labels appear in messages, so nothing that may be part of a key counts as one.
fn is_label(text: &str) -> bool {
    text.len() <= 32 && text.bytes().all(|byte| matches!(byte, b'A'..=b'Z' | b'0'..=b'9' | b' ' | b'#'))
}

/// Splits a line after an END marker: `cat` joins two lines there if a file lacks its last line break.
fn pieces(line: &str) -> impl Iterator<Item = &str> {
    let line = line.trim();
    let end = line.strip_prefix(END).and_then(|rest| rest.find(DASHES)).map(|label| END.len() + label + DASHES.len());
    let (first, second) = line.split_at(end.unwrap_or(line.len()));
    [first, second.trim()].into_iter().filter(|piece| !piece.is_empty())
}

/// Returns the text without byte-order marks, and with the line breaks of Unix.
fn read_text(path: &Path) -> Result<String, LoadError> {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes));
    read.map_err(|error| LoadError::new(path, format!("cannot be read: {error}")))?;
    let problem = match bytes[..] {
        _ if bytes.len() as u64 > MAX_FILE_BYTES => "is larger than 1 MiB; expected a PEM file",
        [0x30, 0x80..=0x83, ..] => "is binary (DER or PKCS #12); convert it to PEM with openssl",
        [0xFE, 0xED, 0xFE, 0xED, ..] => {
            "is a Java keystore; convert it with `keytool -importkeystore -deststoretype pkcs12` and `openssl pkcs12`"
        }
        _ => {
            // Files that were joined have a mark where each began.
            let (text, ..) = encoding_rs::UTF_8.decode(&bytes);
            return Ok(text.replace('\u{feff}', "").replace("\r\n", "\n").replace('\r', "\n"));
        }
    };
    Err(LoadError::new(path, problem))
}
