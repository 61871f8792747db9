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
use subtle::ConstantTimeEq;

use super::message::{HttpRequest, Response, Status};
use crate::cluster::control::Controls;

/// What a request must match.
pub(super) struct Guards {
    controls: Controls,
    scheme: &'static str,
    origins: Mutex<BTreeSet<String>>,
}

/// What to do with a request.
pub(super) struct Verdict {
    /// The page that may read the response, also an error.
    pub(super) origin: Option<String>,
    /// `None` if the request is to be carried out.
    pub(super) response: Option<Response>,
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

    pub(super) fn controls(&self) -> &Controls {
        &self.controls
    }

    pub(super) fn allow_page_of(&self, address: &str) {
        self.origins().extend(spellings(address).map(|address| format!("{}://{address}", self.scheme)));
    }

    fn origins(&self) -> MutexGuard<'_, BTreeSet<String>> {
        self.origins.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn validate(&self, request: &HttpRequest) -> Verdict {
        let forbidden =
            |message: &str| Verdict { origin: None, response: Some(Response::error(Status::Forbidden, message)) };
        let own = format!("127.0.0.1:{}", self.controls.port);
        let host = request.header("host").unwrap_or_default();
        if !spellings(&own).iter().any(|own| own.eq_ignore_ascii_case(&host)) {
            return forbidden(&format!("unknown Host; send the request to {own}"));
        }
        let origin = request.header("origin");
        if origin.as_ref().is_some_and(|origin| !self.origins().contains(origin)) {
            return forbidden("foreign Origin; open the address that `cargo xtask cluster status` prints");
        }
        Verdict { origin, response: self.response_instead(request) }
    }

    /// The response to a request that is not carried out.
    fn response_instead(&self, request: &HttpRequest) -> Option<Response> {
        let (status, message) = match (request.method.as_str(), request.path == "/control") {
            (_, false) => (Status::NotFound, "unknown path; send POST /control"),
            // A browser sends no token with it.
            ("OPTIONS", true) => return Some(Response::Preflight),
            ("POST", true) if !self.has_token(request) => (
                Status::Unauthorized,
                "the token is missing or wrong; each start of a cluster has a new one: open the address that \
                 `cargo xtask cluster status` prints",
            ),
            ("POST", true) if !is_json(request) => {
                (Status::UnsupportedMediaType, "send Content-Type: application/json")
            }
            ("POST", true) => return None,
            (_, true) => (Status::MethodNotAllowed, "unsupported method; send POST /control"),
        };
        Some(Response::error(status, message))
    }

    fn has_token(&self, request: &HttpRequest) -> bool {
        request.header("authorization").unwrap_or_default().split_once(' ').is_some_and(|(scheme, token)| {
            scheme.eq_ignore_ascii_case("bearer") && token.as_bytes().ct_eq(self.controls.token.as_bytes()).into()
        })
    }
}

/// The two ways to write an address on this machine.
fn spellings(address: &str) -> [String; 2] {
    [address.to_owned(), address.replace("127.0.0.1:", "localhost:")]
}

fn is_json(request: &HttpRequest) -> bool {
    let content_type = request.header("content-type").unwrap_or_default();
    content_type.split(';').next().is_some_and(|media_type| media_type.trim().eq_ignore_ascii_case("application/json"))
}
