//! How strictly a port demands TLS.

use std::fmt;

/// The steps from plaintext to TLS. Nodes at neighbouring steps can talk to each other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TlsMode {
    /// There is no certificate.
    #[default]
    Off,
    /// Accepts both.
    Accept,
    /// Accepts both, and dials with TLS.
    Dial,
    /// TLS only.
    Require,
}

impl fmt::Display for TlsMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Off => "off",
            Self::Accept => "accept",
            Self::Dial => "dial",
            Self::Require => "require",
        })
    }
}
