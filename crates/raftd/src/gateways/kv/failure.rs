//! The status and the JSON of an error. Its name is the one that `raftctl` prints.

use bytes::Bytes;
use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::{Response, StatusCode};
use kv_client::{ErrorKind, Refusal, Revision};
use serde_json::{Value, json};

use crate::clients::login::LoginError;
use crate::http::response::json;

#[derive(Debug)]
pub(super) struct Failure {
    pub(super) status: StatusCode,
    name: &'static str,
    pub(super) message: String,
    pub(super) maybe_applied: bool,
    oldest: Option<Revision>,
}

impl Failure {
    pub(super) fn new(status: StatusCode, name: &'static str, message: impl Into<String>) -> Self {
        Self { status, name, message: message.into(), maybe_applied: false, oldest: None }
    }

    pub(super) fn usage(message: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "usage", message)
    }

    pub(super) fn too_large(message: String) -> Self {
        Self::new(StatusCode::PAYLOAD_TOO_LARGE, "too_large", message)
    }

    pub(super) fn not_found() -> Self {
        Self::new(StatusCode::NOT_FOUND, "not_found", "the key does not exist")
    }

    pub(super) fn precondition() -> Self {
        let message = "the key is not as If-Match or If-None-Match requires; read it again";
        Self::new(StatusCode::PRECONDITION_FAILED, "precondition_failed", message)
    }

    pub(super) fn unavailable(message: impl Into<String>) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, "unavailable", message)
    }

    pub(super) fn busy(what: &str) -> Self {
        let message = format!("this node has reached its limit of {what}; retry, or use another node");
        Self::new(StatusCode::SERVICE_UNAVAILABLE, "overloaded", message)
    }

    /// Whether a user lacks a permission.
    pub(super) fn is_forbidden(&self) -> bool {
        self.status == StatusCode::FORBIDDEN
    }

    /// The same for a request whose password has not been accepted.
    pub(super) fn of_failed_login(self) -> Self {
        if self.is_forbidden() { Self { status: StatusCode::UNAUTHORIZED, ..self } } else { self }
    }

    pub(super) fn json(&self) -> Value {
        let oldest = self.oldest.map(|oldest| ("oldest", json!(oldest.0)));
        let fields = [
            ("error", json!(self.name)),
            ("message", json!(self.message)),
            ("maybe_applied", json!(self.maybe_applied)),
        ];
        fields.into_iter().chain(oldest).collect()
    }

    /// The response to a request with these headers.
    pub(super) fn response(&self, request: &HeaderMap) -> Response<Bytes> {
        let mut response = json(self.status, self.json());
        let header = match self.status {
            // A page with a form of its own says so, since the challenge would open the browser's dialog.
            StatusCode::UNAUTHORIZED if !request.contains_key("x-requested-with") => {
                Some((header::WWW_AUTHENTICATE, r#"Basic realm="raftd", charset="UTF-8""#))
            }
            StatusCode::METHOD_NOT_ALLOWED => Some((header::ALLOW, "GET, HEAD, PUT, DELETE")),
            StatusCode::SERVICE_UNAVAILABLE if self.name == "overloaded" => Some((header::RETRY_AFTER, "1")),
            _ => None,
        };
        response.headers_mut().extend(header.map(|(name, value)| (name, HeaderValue::from_static(value))));
        response
    }
}

impl From<kv_client::Error> for Failure {
    fn from(error: kv_client::Error) -> Self {
        let (status, name) = match error.kind() {
            _ if error.is_unauthenticated() => (StatusCode::UNAUTHORIZED, "denied"),
            _ if error.is_denied() => (StatusCode::FORBIDDEN, "denied"),
            _ if error.refusal() == Some(&Refusal::NoSuchKey) => return Self::not_found(),
            ErrorKind::Invalid | ErrorKind::WrongType | ErrorKind::NoSuchLease => (StatusCode::BAD_REQUEST, "usage"),
            ErrorKind::TooLarge => (StatusCode::PAYLOAD_TOO_LARGE, "too_large"),
            ErrorKind::Compacted => (StatusCode::GONE, "compacted"),
            ErrorKind::NoSpace => (StatusCode::INSUFFICIENT_STORAGE, "no_space"),
            ErrorKind::Timeout => (StatusCode::SERVICE_UNAVAILABLE, "timeout"),
            ErrorKind::NoLeader => (StatusCode::SERVICE_UNAVAILABLE, "no_leader"),
            ErrorKind::Unavailable => (StatusCode::SERVICE_UNAVAILABLE, "unavailable"),
            ErrorKind::Overloaded => (StatusCode::SERVICE_UNAVAILABLE, "overloaded"),
            ErrorKind::SessionExpired | ErrorKind::Conflict | ErrorKind::Server => {
                (StatusCode::SERVICE_UNAVAILABLE, "server")
            }
        };
        Self {
            maybe_applied: error.maybe_applied(),
            oldest: error.oldest(),
            ..Self::new(status, name, error.to_string())
        }
    }
}

impl From<LoginError> for Failure {
    fn from(error: LoginError) -> Self {
        match error {
            LoginError::Unavailable(_) => Self::busy("clients"),
            LoginError::Malformed | LoginError::NotConfidential | LoginError::WrongPassword => {
                Self::new(StatusCode::UNAUTHORIZED, "denied", error.to_string())
            }
        }
    }
}
