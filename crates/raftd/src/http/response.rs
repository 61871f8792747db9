//! Responses, except those of the etcd API.

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use futures_util::stream::BoxStream;
use hyper::header::{self, HeaderValue};
use hyper::{Response, StatusCode};
use tokio::sync::OwnedSemaphorePermit;

/// The body of a response.
pub(super) enum Content {
    Whole(Bytes),
    Stream(BoxStream<'static, Bytes>),
}

/// The same bytes, which keep `permit` until they are written.
pub(super) fn holding(body: Bytes, permit: OwnedSemaphorePermit) -> Bytes {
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
pub(super) fn page(write: impl FnOnce(&str) -> (String, String)) -> Response<Bytes> {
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

pub(super) fn text(status: StatusCode, lines: &str) -> Response<Bytes> {
    response(status, "text/plain; charset=utf-8", format!("{lines}\n").into())
}

pub(super) fn json(status: StatusCode, json: impl std::fmt::Display) -> Response<Bytes> {
    response(status, "application/json", format!("{json}\n").into())
}

pub(super) fn response(status: StatusCode, content_type: &'static str, body: Bytes) -> Response<Bytes> {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
    response
}
