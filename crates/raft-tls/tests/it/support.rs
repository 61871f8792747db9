use std::path::{Path, PathBuf};

use raft_net::{Encryption, Socket, Stream};
use raft_tls::{Accepted, Certificates, ClientHello, Context, Files, Purpose};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// The host that the fixtures are for.
pub(crate) const HOST: &str = "db.test";

pub(crate) fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/fixtures/{name}.pem"))
}

pub(crate) fn text(name: &str) -> String {
    std::fs::read_to_string(fixture(name)).unwrap()
}

pub(crate) fn files(identity: &str, ca: &str) -> Files {
    Files::default().with_identity(fixture(identity), fixture(identity)).with_trusted_ca(fixture(ca))
}

pub(crate) fn load(files: &Files) -> Certificates {
    Certificates::load(files, Purpose::Clients).unwrap()
}

pub(crate) fn context(identity: &str, ca: &str) -> Context {
    Context::new(load(&files(identity, ca)))
}

pub(crate) fn pipe() -> (Stream, Stream) {
    let (one, other) = tokio::io::duplex(1 << 16);
    (Stream::new(one, Socket::default()), Stream::new(other, Socket::default()))
}

/// Returns the common name of the client.
pub(crate) async fn accept(server: &Context, stream: Stream) -> Result<Option<String>, String> {
    let accepted = async {
        let Accepted { mut stream, common_name, .. } = server.accept(ClientHello::read(stream).await?).await?;
        stream.write_all(b"!").await?;
        stream.flush().await.map(|()| common_name)
    };
    accepted.await.map_err(|error| error.to_string())
}

/// Returns what the client and the server make of a connection between them.
pub(crate) async fn connect(
    client: &Context,
    server: &Context,
    host: &str,
) -> (Result<(), String>, Result<Option<String>, String>) {
    let (near, far) = pipe();
    let dialed = async { client.connect(near, host).await?.read_u8().await };
    let (dialed, accepted) = tokio::join!(dialed, accept(server, far));
    (dialed.map(drop).map_err(|error| error.to_string()), accepted)
}

#[track_caller]
pub(crate) fn assert_fails<T: std::fmt::Debug>(result: Result<T, impl ToString>, reason: &str) {
    let result = result.map_err(|error| error.to_string());
    assert!(result.as_ref().is_err_and(|error| error.contains(reason)), "expected {reason:?}: {result:?}");
}
