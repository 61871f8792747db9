//! An HTTP service whose state is in redb, replicated on three nodes.
//!
//! ```text
//! cargo run -p raft-node --example redb_http
//! curl -X PUT -d green localhost:8101/color
//! curl localhost:8102/color
//! ```
//!
//! `POST` appends to a value, and `DELETE` removes it. The data stays in the directory `redb-data`. To run each node in a process of
//! its own, pass its ID, its directory, its HTTP address, and the peer addresses of all nodes:
//!
//! ```text
//! cargo run -p raft-node --example redb_http -- 1 redb-data/1 127.0.0.1:8101 127.0.0.1:7101 127.0.0.1:7102 127.0.0.1:7103
//! ```

mod store;

use std::time::Duration;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use bytes::Bytes;
use raft_node::{Durable, Handle, MachineError, Node, NodeConfig};
use redb::{Database, ReadableTable};
use tokio::net::TcpListener;

use self::store::{Command, Store};

const TIMEOUT: Duration = Duration::from_secs(5);

type Raft = State<Handle<Durable<Store>>>;
type Response = Result<Bytes, (StatusCode, String)>;

async fn get(State(raft): Raft, Path(key): Path<String>) -> Response {
    let values = raft.view(TIMEOUT).await.map_err(unavailable)?;
    let value = values.get(&*key).map_err(unavailable)?;
    value.map(|value| value.value().to_vec().into()).ok_or((StatusCode::NOT_FOUND, "absent\n".to_owned()))
}

async fn write(State(raft): Raft, command: Command) -> Response {
    let command = postcard::to_vec(&command).map_err(unavailable)?;
    raft.propose(command.into(), TIMEOUT).await.map_err(|failure| match failure.maybe_applied() {
        // The client must not simply send it again.
        true => (StatusCode::GATEWAY_TIMEOUT, format!("{failure}\n")),
        false => unavailable(failure),
    })
}

fn unavailable(error: impl std::fmt::Display) -> (StatusCode, String) {
    (StatusCode::SERVICE_UNAVAILABLE, format!("{error}\n"))
}

/// Runs one node, until it fails.
async fn serve(id: u64, directory: &str, http_address: &str, peers: &[&str]) -> Result<(), MachineError> {
    let config = NodeConfig::member(id, peers, format!("{directory}/raft"))?;
    std::fs::create_dir_all(directory)?;
    let store = Store::new(Database::create(format!("{directory}/state.redb"))?)?;
    let mut node = Node::start(config, Durable::new(store))?;

    let methods = axum::routing::get(get)
        .put(|raft, Path(key), value| write(raft, Command::Set(key, value)))
        .post(|raft, Path(key), more| write(raft, Command::Append(key, more)))
        .delete(|raft, Path(key)| write(raft, Command::Delete(key)));
    let routes = Router::new().route("/{*key}", methods).with_state(node.handle());
    let listener = TcpListener::bind(http_address).await?;
    println!("node {id} serves http://{http_address}");
    tokio::select! {
        served = axum::serve(listener, routes) => Ok(served?),
        ended = node.ended() => Ok(ended?),
    }
}

async fn run(arguments: &[&str]) -> Result<(), MachineError> {
    match arguments {
        [id, directory, http_address, peers @ ..] => serve(id.parse()?, directory, http_address, peers).await,
        [] => {
            let peers = ["127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103"];
            let node = async |id| serve(id, &format!("redb-data/{id}"), &format!("127.0.0.1:810{id}"), &peers).await;
            tokio::try_join!(node(1), node(2), node(3)).map(drop)
        }
        _ => Err("expected no arguments, or: ID DIRECTORY HTTP_ADDRESS PEER_ADDRESS..".into()),
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let Err(error) = run(&arguments.iter().map(String::as_str).collect::<Vec<_>>()).await {
        eprintln!("error: {error}");
        std::process::exit(1);
    }
}
