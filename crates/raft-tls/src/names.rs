//! The hosts that a certificate is for, and how names are compared with them.

use std::fmt;
use std::net::IpAddr;

/// A subject alternative name of a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum HostName {
    /// May be a wildcard.
    Dns(String),
    Ip(IpAddr),
}

impl HostName {
    /// Whether a server that is dialled as `host` may present this name.
    pub(crate) fn covers(&self, host: &str) -> bool {
        match (self, host.parse::<IpAddr>()) {
            (Self::Dns(pattern), Err(_)) => matches(pattern, host.strip_suffix('.').unwrap_or(host)),
            (Self::Ip(own), Ok(address)) => *own == address,
            (Self::Dns(_), Ok(_)) | (Self::Ip(_), Err(_)) => false,
        }
    }

    /// Whether this name satisfies an allowed name, which may be a wildcard too.
    pub(crate) fn is_allowed_by(&self, allowed: &str) -> bool {
        self.covers(allowed) || matches!(self, Self::Dns(name) if matches(allowed, name))
    }
}

impl fmt::Display for HostName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Dns(name) => write!(f, "DNS:{name}"),
            Self::Ip(address) => write!(f, "IP:{address}"),
        }
    }
}

/// A leading `*` stands for exactly one label (RFC 9525 §6.3). Unlike webpki, and like Go, this takes `*.etcd`, which
/// names the pods of a service in Kubernetes.
fn matches(pattern: &str, name: &str) -> bool {
    match (pattern.strip_prefix("*."), name.split_once('.')) {
        (Some(domain), Some((label, rest))) => !label.is_empty() && domain.eq_ignore_ascii_case(rest),
        (Some(_), None) => false,
        (None, _) => pattern.eq_ignore_ascii_case(name),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dns(name: &str) -> HostName {
        HostName::Dns(name.to_owned())
    }

    #[test]
    fn a_wildcard_covers_exactly_one_label() {
        for host in ["a.db.test", "A.DB.test", "a.db.test."] {
            assert!(dns("*.db.test").covers(host), "{host}");
        }
        for host in ["db.test", ".db.test", "a.b.db.test", "a.db.test.other", "adb.test", "a.db.test.."] {
            assert!(!dns("*.db.test").covers(host), "{host}");
        }
        assert!(dns("*.etcd").covers("etcd-0.etcd"));
        assert!(!dns("*").covers("db") && !dns("a*.db.test").covers("ab.db.test"));
    }

    #[test]
    fn an_address_is_covered_only_by_an_address() {
        assert!(HostName::Ip([10, 0, 0, 1].into()).covers("10.0.0.1"));
        assert!(!HostName::Ip([10, 0, 0, 1].into()).covers("10.0.0.2"));
        assert!(!dns("10.0.0.1").covers("10.0.0.1") && !dns("*.0.0.1").covers("10.0.0.1"));
    }

    #[test]
    fn an_allowed_wildcard_admits_itself_and_the_names_that_it_covers() {
        for name in ["*.db.test", "n1.db.test"] {
            assert!(dns(name).is_allowed_by("*.db.test") && dns(name).is_allowed_by("n1.db.test"), "{name}");
        }
        for name in ["db.test", "*.test", "a.n1.db.test", "n1.web.test", "*"] {
            assert!(!dns(name).is_allowed_by("*.db.test"), "{name}");
        }
        assert!(!dns("n1").is_allowed_by("*"));
    }
}
