//! A server for Redis clients without Raft and without a disk. It builds in seconds, which suits work on the commands.
//!
//! ```text
//! cargo run -p redis-gateway --example alone 127.0.0.1:6379
//! ```

use std::cell::RefCell;
use std::io;
use std::sync::Arc;

use bytes::Bytes;
use raft_net::Stream;
use redis_engine::{Anybody, Cluster, Login, User};
use redis_gateway::{Caller, Gateway, Node, Route, View};
use redis_state::{Draft, Progress, State};
use tokio::sync::watch;

/// A node whose log commits at once.
struct Alone {
    state: RefCell<State>,
    view: watch::Sender<View>,
}

impl Node for Alone {
    fn view(&self) -> watch::Receiver<View> {
        self.view.subscribe()
    }

    async fn propose(&self, entry: Bytes) -> Option<Progress> {
        Some(self.state.borrow_mut().apply(&entry))
    }

    async fn read(&self) -> Option<Progress> {
        Some(self.state.borrow().progress())
    }

    async fn draft(&self, epoch: u64) -> Option<Draft> {
        self.state.borrow().draft(epoch)
    }

    async fn dial(&self, _: u64, _: &str) -> io::Result<Stream> {
        Err(io::ErrorKind::NotFound.into())
    }

    fn user(&self, _: &Caller) -> Arc<dyn User> {
        Arc::new(Anybody)
    }

    async fn log_in(&self, _: Caller, _: Login) -> Result<Arc<dyn User>, Bytes> {
        Err(Login::WRONG_PASSWORD.into())
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> io::Result<()> {
    let address = std::env::args().nth(1).unwrap_or_else(|| "127.0.0.1:6379".to_owned());
    let listener = tokio::net::TcpListener::bind(&address).await?;
    let view =
        View { route: Route::Own { term: 1 }, cluster: Cluster { address, ..Cluster::default() }, ..View::default() };
    let gateway =
        Gateway::start(Alone { state: RefCell::default(), view: watch::Sender::new(view) }, Default::default())?;
    loop {
        let (tcp, address) = listener.accept().await?;
        gateway.serve_client(Stream::tcp(tcp)?, Caller::at(address), ()).await;
    }
}
