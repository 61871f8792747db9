//! Guards against browsers, which send requests into the operator's network on behalf of any web page.
//!
//! | a page can | guard |
//! |---|---|
//! | point its own name at this server (DNS rebinding) | `Host` must be an address, a known name, or one that TLS has proven |
//! | send a request to another origin | `Origin` must be this server or another member |
//! | submit a form without asking the server first | with an `Origin`, a change of state must be JSON |
//!
//! A proxy may replace the `Host`, and then the origin of this server's own page looks foreign. The browser vouches for such
//! a page ([`Known::is_own_page`]).

use std::net::{Ipv4Addr, Ipv6Addr};
use std::sync::Arc;

use hyper::StatusCode;
use hyper::header::{CONTENT_TYPE, HOST, HeaderMap, HeaderValue, ORIGIN};
use hyper::http::request::Parts;
use hyper::http::uri::Authority;
use raft_node::Caller;
use raft_tls::{Certificates, Context};

use super::rejection_log::RejectionLog;
use crate::clients::Cluster;
use crate::config::Config;
use crate::net::Tls;

/// The guards of one server.
pub(crate) struct Guards {
    /// The names of this server, with or without a port.
    hosts: Vec<String>,
    /// The certificates for clients.
    tls: Option<Context>,
    cluster: Arc<Cluster>,
    rejections: RejectionLog,
}

impl Guards {
    pub(crate) fn new(config: &Config, tls: &Tls, cluster: &Arc<Cluster>) -> Self {
        let network = config.network();
        let advertised = config.client_address(0);
        let listed = config.settings().own_cluster_address();
        let own =
            [Some(&advertised), Some(config.listen()), network.http_listen.as_ref(), config.advertise_peer(), listed];
        let addresses = own.into_iter().flatten().chain(&network.also_listen);
        let hosts = addresses.map(ToString::to_string).chain(network.allowed_hosts.clone()).collect();
        Self { hosts, tls: tls.clients.clone(), cluster: Arc::clone(cluster), rejections: RejectionLog::default() }
    }

    /// Checks a request, and logs a rejection. Returns its origin, which may read the response.
    pub(crate) fn validate<'r>(
        &self,
        request: &'r Parts,
        caller: &Caller,
    ) -> Result<Option<&'r HeaderValue>, Rejection> {
        let members = self.cluster.members();
        let certificates = self.tls.as_ref().filter(|_| caller.is_encrypted).map(Context::certificates);
        let known = Known { hosts: &self.hosts, members: &members.addresses, certificates: certificates.as_deref() };
        validate(request, caller.is_encrypted, &known).inspect_err(|why| self.rejections.log(caller.address, why))
    }
}

/// Why a request is rejected.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Rejection {
    #[error("invalid Host header: expected one HOST or HOST:PORT")]
    InvalidHost,
    #[error("unknown host name {0}; use the server's address, or add the name to its --allowed-hosts")]
    UnknownHost(String),
    #[error(
        "foreign Origin: only pages of this cluster's members may send requests; behind a proxy, add its name to --allowed-hosts"
    )]
    ForeignOrigin,
    #[error("a request with an Origin that changes state needs Content-Type: application/json")]
    NotJson,
}

impl Rejection {
    pub(crate) const fn status(&self) -> StatusCode {
        match self {
            Self::InvalidHost => StatusCode::BAD_REQUEST,
            Self::UnknownHost(_) | Self::ForeignOrigin => StatusCode::FORBIDDEN,
            Self::NotJson => StatusCode::UNSUPPORTED_MEDIA_TYPE,
        }
    }
}

/// The names by which the cluster is reached.
struct Known<'a> {
    /// This server's names, with or without a port; `*` allows any.
    hosts: &'a [String],
    /// The members' addresses for clients.
    members: &'a [String],
    /// This server's certificates, if the connection uses TLS.
    certificates: Option<&'a Certificates>,
}

fn validate<'r>(
    request: &'r Parts,
    is_encrypted: bool,
    known: &Known<'_>,
) -> Result<Option<&'r HeaderValue>, Rejection> {
    let target = target(request)?;
    if let Some(unknown) = target.as_ref().map(Authority::host).filter(|host| !known.has_host(host)) {
        return Err(Rejection::UnknownHost(unknown.to_owned()));
    }
    let Some(origin) = request.headers.get(ORIGIN) else { return Ok(None) };
    let is_known =
        |origin| known.has_origin(origin, target.as_ref(), is_encrypted) || known.is_own_page(origin, &request.headers);
    if !request.headers.get_all(ORIGIN).iter().all(is_known) {
        return Err(Rejection::ForeignOrigin);
    }
    let media_type = request.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()?.split(';').next());
    let is_json = media_type.is_some_and(|media_type| media_type.trim().eq_ignore_ascii_case("application/json"));
    if request.method.is_safe() || is_json { Ok(Some(origin)) } else { Err(Rejection::NotJson) }
}

/// The host and port that the client has asked for. A proxy or HTTP/1.0 may name none; browsers always do.
fn target(request: &Parts) -> Result<Option<Authority>, Rejection> {
    let mut hosts = request.headers.get_all(HOST).iter().filter(|host| !host.is_empty());
    match (request.uri.authority(), hosts.next(), hosts.next()) {
        (_, _, Some(_)) => Err(Rejection::InvalidHost),
        (None, Some(host), None) => Authority::try_from(host.as_bytes()).map(Some).map_err(|_| Rejection::InvalidHost),
        (authority, _, None) => Ok(authority.cloned()),
    }
}

impl Known<'_> {
    fn has_host(&self, host: &str) -> bool {
        // An IPv6 address may be followed by its zone.
        let in_brackets = host.strip_prefix('[').and_then(|rest| rest.split([']', '%']).next());
        let is_host = |name: &str| name.trim_end_matches('.').eq_ignore_ascii_case(host.trim_end_matches('.'));
        host.parse::<Ipv4Addr>().is_ok()
            || in_brackets.is_some_and(|address| address.parse::<Ipv6Addr>().is_ok())
            || is_host("localhost")
            || self.hosts.iter().any(|name| name == "*")
            || self.hosts.iter().chain(self.members).filter_map(|name| name.split(':').next()).any(is_host)
            || self.certificates.is_some_and(|certificates| certificates.is_for_host(host))
    }

    /// Whether the browser has sent the request to the origin of its page.
    ///
    /// It says so itself over HTTPS and on localhost, where no other name can be pointed at this server. Elsewhere a page
    /// shows it by a header that it could send to another origin only with a permission, which this server never gives. That
    /// leaves DNS rebinding, so the name must be known.
    fn is_own_page(&self, origin: &HeaderValue, headers: &HeaderMap) -> bool {
        if let Some(site) = headers.get("sec-fetch-site") {
            return site == "same-origin";
        }
        let authority = origin.to_str().ok().and_then(|origin| Authority::try_from(origin.split_once("://")?.1).ok());
        headers.contains_key("x-requested-with") && authority.is_some_and(|authority| self.has_host(authority.host()))
    }

    fn has_origin(&self, origin: &HeaderValue, target: Option<&Authority>, is_encrypted: bool) -> bool {
        let (authority, default_port) = match origin.to_str().ok().and_then(|origin| origin.split_once("://")) {
            Some(("https", authority)) => (authority, ":443"),
            // Anybody on the path can forge a page that came without TLS.
            Some(("http", authority)) if !is_encrypted => (authority, ":80"),
            Some(_) | None => return false,
        };
        let mut own = self.members.iter().map(String::as_str).chain(target.map(Authority::as_str));
        // People type `localhost` for a member that advertises 127.0.0.1.
        let alias = authority.strip_prefix("localhost:").map(|port| format!("127.0.0.1:{port}"));
        own.any(|own| {
            own.strip_suffix(default_port).unwrap_or(own).eq_ignore_ascii_case(authority)
                || alias.as_deref() == Some(own)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn validated(method: &str, headers: &[(&str, &str)], is_encrypted: bool, host: &str) -> Result<(), Rejection> {
        let request = hyper::Request::builder().method(method);
        let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
        let members = ["n2.example:7001".to_owned(), "n3.example:443".to_owned()];
        let known = Known { hosts: &[host.to_owned()], members: &members, certificates: None };
        validate(&request.body(()).unwrap().into_parts().0, is_encrypted, &known).map(drop)
    }

    #[test]
    fn a_host_is_an_address_or_a_known_name() {
        let get = |host| validated("GET", &[("host", host)], false, "db.example");
        for host in ["10.0.0.1:7001", "[::1]:7001", "[fe80::1%25eth0]", "LocalHost:1", "DB.example.", "n2.example"] {
            assert_eq!(get(host), Ok(()), "{host}");
        }
        for host in ["other.example", "10.0.0.1.other.example", "localhost.other.example", "a.db.example", "example"] {
            assert_eq!(get(host), Err(Rejection::UnknownHost(host.to_owned())));
            assert_eq!(validated("GET", &[("host", host)], false, "*"), Ok(()));
        }
        assert_eq!(get("a b"), Err(Rejection::InvalidHost));
        assert_eq!(validated("GET", &[("host", "localhost"), ("host", "a")], false, "a"), Err(Rejection::InvalidHost));
        assert_eq!(validated("GET", &[], false, "db.example"), Ok(()));
    }

    #[test]
    fn an_origin_is_this_server_or_a_member() {
        let get = |origin, is_encrypted| {
            validated("GET", &[("host", "localhost:7001"), ("origin", origin)], is_encrypted, "*")
        };
        for origin in ["http://localhost:7001", "http://n2.example:7001", "https://n3.example"] {
            assert_eq!(get(origin, false), Ok(()), "{origin}");
        }
        for origin in ["null", "", "http://localhost:3000", "http://n2.example", "http://n3.example", "http://10.0.0.9"]
        {
            assert_eq!(get(origin, false), Err(Rejection::ForeignOrigin), "{origin}");
        }
        assert_eq!(get("https://n2.example:7001", true), Ok(()));
        assert_eq!(get("http://n2.example:7001", true), Err(Rejection::ForeignOrigin));
    }

    #[test]
    fn behind_a_proxy_the_browser_vouches_for_the_own_page() {
        let get = |origin, signs: &[(&str, &str)]| {
            validated("GET", &[&[("host", "127.0.0.1:7001"), ("origin", origin)], signs].concat(), false, "db.example")
        };
        let (marked, same, other) =
            (("x-requested-with", "fetch"), ("sec-fetch-site", "same-origin"), ("sec-fetch-site", "same-site"));
        assert_eq!(get("https://proxy.example", &[same]), Ok(()));
        assert_eq!(get("http://db.example:8080", &[marked]), Ok(()));
        assert_eq!(get("http://10.0.0.9", &[marked]), Ok(()));
        assert_eq!(get("http://db.example:8080", &[]), Err(Rejection::ForeignOrigin));
        assert_eq!(get("https://db.example:8443", &[marked, other]), Err(Rejection::ForeignOrigin));
        assert_eq!(get("http://rebound.example", &[marked]), Err(Rejection::ForeignOrigin));
    }

    #[test]
    fn a_page_changes_state_only_with_json() {
        let origin = ("origin", "http://n2.example:7001");
        let post = |headers: &[(&str, &str)]| validated("POST", headers, false, "db.example");
        assert_eq!(post(&[origin]), Err(Rejection::NotJson));
        assert_eq!(post(&[origin, ("content-type", "text/plain; application/json")]), Err(Rejection::NotJson));
        assert_eq!(post(&[origin, ("content-type", "Application/JSON; charset=utf-8")]), Ok(()));
        assert_eq!(post(&[("content-type", "application/x-www-form-urlencoded")]), Ok(()), "curl -d has no origin");
    }
}
