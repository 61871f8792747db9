//! Who may use the controls. Every user of this machine can connect, and so can every page that a browser on it has open.
//!
//! | a stranger can | guard |
//! |---|---|
//! | point a name at this port (DNS rebinding) | `Host` must be `127.0.0.1` or `localhost` |
//! | send a request from a page | `Origin`, if there is one, must be a node of this cluster |
//! | send a request from a program | the token, which only the control socket reveals |

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, PoisonError};

use anyhow::{Result, anyhow};
use hyper::{HeaderMap, Method, StatusCode};
use subtle::ConstantTimeEq;

use crate::cluster::control::Controls;

/// What a request must match.
pub(crate) struct Guards {
    pub(crate) controls: Controls,
    scheme: &'static str,
    origins: Mutex<BTreeSet<String>>,
}

/// An error response. Its message says what to do.
pub(super) struct Refusal {
    pub(super) status: StatusCode,
    pub(super) message: String,
}

impl Refusal {
    pub(super) fn new(status: StatusCode, message: impl ToString) -> Self {
        Self { status, message: message.to_string() }
    }
}

impl Guards {
    /// Creates the guards of the gateway on `port`, with a new token. No page is allowed yet.
    ///
    /// # Errors
    /// If the system has no random bytes.
    pub(super) fn new(port: u16, uses_tls: bool) -> Result<Self> {
        let mut random = [0; 16];
        getrandom::fill(&mut random).map_err(|error| anyhow!("no random bytes for a token: {error}"))?;
        let controls = Controls { port, token: format!("{:032x}", u128::from_be_bytes(random)) };
        Ok(Self { controls, scheme: if uses_tls { "https" } else { "http" }, origins: Mutex::default() })
    }

    /// Accepts the page of the node at `address` from now on, also after its removal: the page stays open.
    pub(crate) fn allow_page_of(&self, address: &str) {
        self.origins().extend(spellings(address).map(|address| format!("{}://{address}", self.scheme)));
    }

    fn origins(&self) -> MutexGuard<'_, BTreeSet<String>> {
        self.origins.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the page that may read the response, also an error.
    pub(super) fn check_origin(&self, headers: &HeaderMap) -> Result<Option<String>, Refusal> {
        let own = format!("127.0.0.1:{}", self.controls.port);
        let host = header(headers, "host").unwrap_or_default();
        if !spellings(&own).iter().any(|own| own.eq_ignore_ascii_case(&host)) {
            return Err(Refusal::new(StatusCode::FORBIDDEN, format!("unknown Host; send the request to {own}")));
        }
        let origin = header(headers, "origin");
        if origin.as_ref().is_some_and(|origin| !self.origins().contains(origin)) {
            let message = "foreign Origin; open the address that `cargo xtask cluster status` prints";
            return Err(Refusal::new(StatusCode::FORBIDDEN, message));
        }
        Ok(origin)
    }

    pub(super) fn check_post(&self, method: &Method, headers: &HeaderMap) -> Result<(), Refusal> {
        if method != Method::POST {
            return Err(Refusal::new(StatusCode::METHOD_NOT_ALLOWED, "unsupported method; send POST /control"));
        }
        if !self.has_token(headers) {
            let message = "the token is missing or wrong; each start of a cluster has a new one: open the address that \
                           `cargo xtask cluster status` prints";
            return Err(Refusal::new(StatusCode::UNAUTHORIZED, message));
        }
        let content_type = header(headers, "content-type").unwrap_or_default();
        let media_type = content_type.split(';').next().unwrap_or_default();
        if !media_type.trim().eq_ignore_ascii_case("application/json") {
            return Err(Refusal::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "send Content-Type: application/json"));
        }
        Ok(())
    }

    fn has_token(&self, headers: &HeaderMap) -> bool {
        header(headers, "authorization").unwrap_or_default().split_once(' ').is_some_and(|(scheme, token)| {
            scheme.eq_ignore_ascii_case("bearer") && token.as_bytes().ct_eq(self.controls.token.as_bytes()).into()
        })
    }
}

/// The two ways to write an address on this machine.
fn spellings(address: &str) -> [String; 2] {
    [address.to_owned(), address.replace("127.0.0.1:", "localhost:")]
}

/// Repeated headers are joined with commas (RFC 9110, 5.3), so that no guard accepts them.
fn header(headers: &HeaderMap, name: &str) -> Option<String> {
    let values = headers.get_all(name).iter().map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned());
    values.reduce(|all, value| format!("{all}, {value}"))
}
