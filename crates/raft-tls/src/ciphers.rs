//! The cipher suites of TLS 1.2, which an operator may restrict. Those of TLS 1.3 are always allowed.

use std::sync::Arc;

use rustls::SupportedCipherSuite;
use rustls::crypto::CryptoProvider;

use crate::algorithms::provider;

/// Their names in the registry of IANA.
pub const TLS12_CIPHERS: [&str; 6] = [
    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
    "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
    "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
    "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
];

/// The algorithms, with only these suites for TLS 1.2; `None` allows all.
pub(crate) fn provider_with(allowed: Option<&[&str]>) -> Arc<CryptoProvider> {
    let mut provider = provider();
    if let Some(allowed) = allowed {
        Arc::make_mut(&mut provider)
            .cipher_suites
            .retain(|suite| name_if_old(suite).is_none_or(|name| allowed.contains(&name)));
    }
    provider
}

/// The name of a suite of TLS 1.2.
fn name_if_old(suite: &SupportedCipherSuite) -> Option<&'static str> {
    suite.tls13().is_none().then(|| suite.suite().as_str().unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_names_are_those_of_the_library() {
        let mut names: Vec<&str> = provider().cipher_suites.iter().filter_map(name_if_old).collect();
        names.sort_unstable();
        assert_eq!(names, TLS12_CIPHERS);
    }
}
