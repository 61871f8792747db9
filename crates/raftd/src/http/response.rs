//! Responses, except those of the etcd API.

use std::convert::Infallible;

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use futures_util::stream::BoxStream;
use http_body_util::combinators::UnsyncBoxBody;
use hyper::header::{self, HeaderMap, HeaderName, HeaderValue};
use hyper::{Response, StatusCode};
use tokio::sync::OwnedSemaphorePermit;

/// In every response that does not set them: no browser may store it, frame it, embed it or run it.
const HEADERS: [(HeaderName, &str); 5] = [
    (header::CACHE_CONTROL, "no-store"),
    (header::CONTENT_SECURITY_POLICY, "default-src 'none'; frame-ancestors 'none'"),
    (header::X_FRAME_OPTIONS, "DENY"),
    (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (HeaderName::from_static("cross-origin-resource-policy"), "same-origin"),
];

pub(crate) fn add_common_headers(headers: &mut HeaderMap) {
    for (name, value) in HEADERS {
        headers.entry(name).or_insert(HeaderValue::from_static(value));
    }
}

/// A [`Content`] on its way to the client.
pub(crate) type PlainBody = UnsyncBoxBody<Bytes, Infallible>;

/// The body of a response.
pub(crate) enum Content {
    Whole(Bytes),
    Stream(BoxStream<'static, Bytes>),
}

/// The same bytes, which keep `permit` until they are written.
pub(crate) fn holding(body: Bytes, permit: OwnedSemaphorePermit) -> Bytes {
    struct Holding {
        body: Bytes,
        _permit: OwnedSemaphorePermit,
    }

    impl AsRef<[u8]> for Holding {
        fn as_ref(&self) -> &[u8] {
            &self.body
        }
    }

    Bytes::from_owner(Holding { body, _permit: permit })
}

/// A page in which only scripts with this response's nonce may run. `write` returns its HTML and its content security policy.
pub(crate) fn page(write: impl FnOnce(&str) -> (String, String)) -> Response<Bytes> {
    let mut random = [0; 18];
    if let Err(error) = getrandom::fill(&mut random) {
        return text(StatusCode::SERVICE_UNAVAILABLE, &format!("cannot get random numbers: {error}"));
    }
    let (document, policy) = write(&BASE64_STANDARD.encode(random));
    let mut page = response(StatusCode::OK, "text/html; charset=utf-8", document.into());
    let policy = HeaderValue::try_from(policy).expect("the policy is ASCII");
    page.headers_mut().insert(header::CONTENT_SECURITY_POLICY, policy);
    page
}

pub(crate) fn text(status: StatusCode, lines: &str) -> Response<Bytes> {
    response(status, "text/plain; charset=utf-8", format!("{lines}\n").into())
}

pub(crate) fn json(status: StatusCode, json: impl std::fmt::Display) -> Response<Bytes> {
    response(status, "application/json", format!("{json}\n").into())
}

pub(crate) fn response(status: StatusCode, content_type: &'static str, body: Bytes) -> Response<Bytes> {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
    response
}
