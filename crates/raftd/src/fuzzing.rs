//! The decoders behind the server's port, without a socket or a node: for tests that try any input.

use std::io::{self, Cursor};
use std::sync::LazyLock;

use raft_net::{Socket, Stream};
use raft_node::Caller;
use raft_tls::ClientHello;
use tokio::io::AsyncReadExt;
use tokio_util::sync::CancellationToken;

use crate::clients::Protocol;
use crate::clients::admission::{Arrival, Listener};
use crate::config::EmbeddedInputs;
use crate::net::{Detected, Handlers, HttpConnection, Tls, read_proxy_header};
pub use crate::process::load_text;
use crate::server::Parts;

static SERVER: LazyLock<(Parts, Handlers)> = LazyLock::new(server_without_node);

/// The parts of a server whose node never starts.
pub(crate) fn server_without_node() -> (Parts, Handlers) {
    let settings = vec![("data-dir".to_owned(), "no-such-folder".into())];
    let inputs = EmbeddedInputs { settings, config_file: None, is_single_node: true };
    let config = inputs.load().expect("the defaults are valid");
    let (mut parts, handlers) = Parts::start(&config, None, &Tls::default()).expect("a test can start threads");
    parts.arrivals.close();
    (parts, handlers)
}

/// Returns the first 4 KiB that a recovering server responds to a connection from a trusted proxy that sends `bytes`.
///
/// # Errors
/// If the connection is rejected before it is served.
pub fn respond_to(bytes: &[u8]) -> io::Result<Vec<u8>> {
    let ((mut responses, output), mut response) = (tokio::io::duplex(1 << 14), Vec::new());
    let stream = Stream::new(tokio::io::join(Cursor::new(bytes.to_vec()), output), Socket::default());
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build()?;
    let receive = async {
        (&mut responses).take(4 << 10).read_to_end(&mut response).await?;
        tokio::io::copy(&mut responses, &mut tokio::io::sink()).await
    };
    runtime.block_on(async { tokio::try_join!(serve(stream), receive) })?;
    Ok(response)
}

async fn serve(mut stream: Stream) -> io::Result<()> {
    if Detected::in_stream(&mut stream).await? == Detected::Proxy {
        read_proxy_header(&mut stream).await?;
    }
    match Detected::in_stream(&mut stream).await? {
        Detected::Tls => ClientHello::read(stream).await?.reject().await,
        protocol @ (Detected::Http1 | Detected::Http2) => {
            let (parts, handlers) = &*SERVER;
            let arrival =
                Arrival { listener: Listener::Shared, restriction: None, may_be_peer: true, is_stranger: false };
            let connection = parts.clients.registry.open(Protocol::Http, Caller::default(), arrival);
            let is_http2 = protocol == Detected::Http2;
            (handlers.http)(HttpConnection { stream, is_http2, connection, stopping: CancellationToken::new() }).await;
        }
        Detected::Native | Detected::Redis | Detected::Relay | Detected::Proxy => {}
    }
    Ok(())
}

/// Returns the entries 2 to 4 if `bytes` are the content of such an object of an archive. It also tries them as a whole object.
#[must_use]
pub fn read_archived(bytes: &[u8]) -> Vec<kv_store::protocol::LogPage> {
    raftd_tools::archive::read_any_object(bytes)
}
