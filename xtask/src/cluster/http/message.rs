//! HTTP/1 requests and responses, as far as the controls need them: a body has a `Content-Length`, and each response closes its
//! connection.

use serde_json::{Value, json};

/// Browsers send under 2 KiB, plus the cookies of other programs on this host if a page asks for that.
const MAX_HEAD_BYTES: usize = 16 * 1024;
const MAX_HEADERS: usize = 64;
/// The longest request names 72 links, in under 1 KiB.
const MAX_BODY_BYTES: usize = 8 * 1024;
/// How long a browser may reuse the response to a preflight. Chromium allows no more.
const PREFLIGHT_MAX_AGE_SECONDS: u32 = 7200;

/// A complete request. It has no `Debug`, as it contains the token.
pub(super) struct HttpRequest {
    pub(super) method: String,
    pub(super) path: String,
    headers: Vec<(String, String)>,
    pub(super) body: Vec<u8>,
}

impl HttpRequest {
    /// Parses the bytes received so far; `None` if more are needed.
    ///
    /// # Errors
    /// The response, if the request is invalid or too large.
    pub(super) fn parse(received: &[u8]) -> Result<Option<Self>, Response> {
        let mut headers = [httparse::EMPTY_HEADER; MAX_HEADERS];
        let mut head = httparse::Request::new(&mut headers);
        let head_bytes = match head.parse(received) {
            Ok(httparse::Status::Complete(length)) if length <= MAX_HEAD_BYTES => length,
            Ok(httparse::Status::Partial) if received.len() <= MAX_HEAD_BYTES => return Ok(None),
            Ok(_) | Err(httparse::Error::TooManyHeaders) => {
                let message = format!("send at most {MAX_HEADERS} headers, in at most {MAX_HEAD_BYTES} bytes");
                return Err(Response::error(Status::HeadersTooLarge, &message));
            }
            Err(error) => return Err(Response::error(Status::BadRequest, &format!("{error}; send plain HTTP/1.1"))),
        };
        let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
        let request = Self {
            method: head.method.unwrap_or_default().to_owned(),
            path: head.path.unwrap_or_default().to_owned(),
            headers: head.headers.iter().map(|header| (header.name.to_ascii_lowercase(), text(header.value))).collect(),
            body: Vec::new(),
        };
        let body = received.get(head_bytes..head_bytes + request.body_bytes()?);
        Ok(body.map(|body| Self { body: body.to_vec(), ..request }))
    }

    /// The value of a header, by its name in lower case. Repeated headers are joined with commas (RFC 9110, 5.3), so that no guard
    /// accepts them.
    pub(super) fn header(&self, name: &str) -> Option<String> {
        let own = self.headers.iter().filter(|(known, _)| known == name);
        own.map(|(_, value)| value.clone()).reduce(|all, value| format!("{all}, {value}"))
    }

    fn body_bytes(&self) -> Result<usize, Response> {
        if self.header("transfer-encoding").is_some() {
            return Err(Response::error(Status::LengthRequired, "send the body with a Content-Length, not in chunks"));
        }
        match self.header("content-length").map_or(Ok(0), |length| length.parse()) {
            Ok(length) if length <= MAX_BODY_BYTES => Ok(length),
            Ok(_) => Err(Response::error(Status::TooLarge, &format!("send a body of at most {MAX_BODY_BYTES} bytes"))),
            Err(_) => Err(Response::error(Status::BadRequest, "invalid Content-Length: expected one number")),
        }
    }
}

/// The status of an error.
#[derive(Clone, Copy)]
pub(super) enum Status {
    BadRequest,
    Unauthorized,
    Forbidden,
    NotFound,
    MethodNotAllowed,
    Conflict,
    LengthRequired,
    TooLarge,
    UnsupportedMediaType,
    HeadersTooLarge,
    Unavailable,
}

impl Status {
    /// The code and the reason, and the header that HTTP requires with it.
    fn head(self) -> &'static str {
        match self {
            Self::BadRequest => "400 Bad Request",
            Self::Unauthorized => "401 Unauthorized\r\nWWW-Authenticate: Bearer",
            Self::Forbidden => "403 Forbidden",
            Self::NotFound => "404 Not Found",
            Self::MethodNotAllowed => "405 Method Not Allowed\r\nAllow: POST, OPTIONS",
            Self::Conflict => "409 Conflict",
            Self::LengthRequired => "411 Length Required",
            Self::TooLarge => "413 Content Too Large",
            Self::UnsupportedMediaType => "415 Unsupported Media Type",
            Self::HeadersTooLarge => "431 Request Header Fields Too Large",
            Self::Unavailable => "503 Service Unavailable",
        }
    }
}

/// A response.
pub(super) enum Response {
    Ok(Value),
    /// Permits a page to send its request.
    Preflight,
    Error(Status, String),
}

impl Response {
    /// An error; `message` says what to do.
    pub(super) fn error(status: Status, message: &str) -> Self {
        Self::Error(status, message.to_owned())
    }

    /// Encodes it. A page of `origin` may read it.
    pub(super) fn to_bytes(&self, origin: Option<&str>) -> Vec<u8> {
        let json = |body: &Value| {
            let body = format!("{body}\n");
            format!("Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}", body.len())
        };
        let (status, rest) = match self {
            Self::Ok(body) => ("200 OK", json(body)),
            Self::Error(status, message) => (status.head(), json(&json!({ "error": message }))),
            Self::Preflight => (
                "204 No Content",
                format!(
                    "Access-Control-Allow-Methods: POST\r\nAccess-Control-Allow-Headers: Authorization, Content-Type\r\n\
                     Access-Control-Max-Age: {PREFLIGHT_MAX_AGE_SECONDS}\r\n\r\n"
                ),
            ),
        };
        let allowed = origin.map(|origin| format!("Access-Control-Allow-Origin: {origin}\r\n")).unwrap_or_default();
        format!(
            "HTTP/1.1 {status}\r\nConnection: close\r\nVary: Origin\r\nX-Content-Type-Options: nosniff\r\n{allowed}{rest}"
        )
        .into_bytes()
    }
}
