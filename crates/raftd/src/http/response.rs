//! Responses whose body is in memory.

use bytes::Bytes;
use hyper::header::{self, HeaderValue};
use hyper::{Response, StatusCode};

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
