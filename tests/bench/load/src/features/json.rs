//! The etcd API in JSON, on one connection of HTTP/1.1.

use anyhow::{Result, ensure};
use bytes::Bytes;
use etcd_api::{Message, Method, RangeRequest};
use http_body_util::{BodyExt, Full};
use hyper::client::conn::http1;
use hyper::header::HOST;
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;

use super::keys::{VALUE_BYTES, all, filled, put_of};
use super::stage::{Feature, Stage, drawn, in_turn, key};

pub(super) const FEATURES: &[Feature] = &[
    ("put in JSON", |stage| Box::pin(calls(stage, Method::Put, 600, |key| put_of(key, 0)))),
    ("get in JSON", |stage| {
        Box::pin(calls(stage, Method::Range, 600, |key| RangeRequest { key, ..Default::default() }))
    }),
    ("range in JSON", |stage| Box::pin(calls(stage, Method::Range, 2, |_| all()))),
];

async fn calls<M: Message>(stage: &Stage, method: Method, repeats: usize, request: fn(Bytes) -> M) -> Result<u64> {
    let (_, count) = filled(stage, VALUE_BYTES).await?;
    let stream = TcpStream::connect(&stage.endpoint).await?;
    stream.set_nodelay(true)?;
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection);

    let call = async |call| {
        let body = Full::new(Bytes::from(request(key(drawn(call, count))).to_json()));
        let request =
            hyper::Request::post(format!("/v3/{}", method.json_path())).header(HOST, &stage.endpoint).body(body)?;
        sender.ready().await?;
        let response = sender.send_request(request).await?;
        ensure!(response.status().is_success(), "the server responds {}", response.status());
        Ok(response.into_body().collect().await?)
    };
    stage.measure(in_turn(stage.repeats(repeats), call)).await
}
