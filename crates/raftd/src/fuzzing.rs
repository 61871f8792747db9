//! The decoders behind the server's port, without a socket or a node: for tests that try any input.

use std::io::{self, Cursor};
use std::path::Path;
use std::sync::{Arc, LazyLock};

use raft_net::{Socket, Stream};
use raft_node::Caller;
use raft_tls::ClientHello;
use tokio::io::AsyncReadExt;
use tokio_util::sync::CancellationToken;

use crate::http::{self, Routes};
use crate::metrics::{Clocks, MemoryWatch, Monitor};
use crate::net::{HttpConnection, Protocol, Tls, read_proxy_header};

static ROUTES: LazyLock<Arc<Routes>> = LazyLock::new(|| {
    let monitor = Monitor::start(
        Path::new(""),
        MemoryWatch::default(),
        Clocks::default(),
        Arc::default(),
        Tls::default(),
        http::limits,
    );
    Arc::new(Routes::without_node(monitor.expect("a test can start a thread")))
});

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
    if Protocol::detect(&mut stream).await? == Protocol::Proxy {
        read_proxy_header(&mut stream).await?;
    }
    match Protocol::detect(&mut stream).await? {
        Protocol::Tls => ClientHello::read(stream).await?.reject().await,
        protocol @ (Protocol::Http1 | Protocol::Http2) => {
            let (is_http2, caller, stopping) =
                (protocol == Protocol::Http2, Caller::default(), CancellationToken::new());
            http::serve(
                Arc::clone(&ROUTES),
                HttpConnection {
                    stream,
                    is_http2,
                    caller,
                    probes_only: None,
                    serves: raft_node::Serves { clients: true, peers: true },
                    stopping,
                },
            )
            .await;
        }
        Protocol::Native | Protocol::Redis | Protocol::Relay | Protocol::Proxy => {}
    }
    Ok(())
}
