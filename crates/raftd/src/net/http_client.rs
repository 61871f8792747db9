//! One HTTP request to another member, on a connection that the caller has made.

use std::io;

use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::client::conn::http1;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use raft_net::Stream;

/// Sends `request`, and returns the whole response.
///
/// # Errors
/// If the response is not HTTP, is cut off, or has a body of more than `max_body_bytes`.
pub(crate) async fn exchange(
    stream: Stream,
    request: Request<Bytes>,
    max_body_bytes: usize,
) -> io::Result<Response<Bytes>> {
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await.map_err(io::Error::other)?;

    let ask = async move {
        let (head, body) = sender.send_request(request.map(Full::new)).await.map_err(io::Error::other)?.into_parts();
        let body = Limited::new(body, max_body_bytes).collect().await.map_err(io::Error::other)?;
        Ok(Response::from_parts(head, body.to_bytes()))
    };

    // The connection ends with the sender. An error of the connection also fails the request.
    tokio::join!(ask, connection).0
}
