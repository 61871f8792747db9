//! The body of a request, in either version of HTTP.

use http_body_util::Either;
use hyper::body::Incoming;

use super::abandonment::Upload;
use super::http2::Gathered;

pub(crate) type RequestBody = Either<Upload<Incoming>, Gathered>;
