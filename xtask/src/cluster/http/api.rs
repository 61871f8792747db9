//! The JSON of `POST /control` (`xtask/README.md`), translated to and from the messages of the control socket.

use hyper::StatusCode;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::sync::{mpsc, oneshot};

use super::guards::Refusal;
use crate::cluster::control::{NodeReport, ProcessState, Reply, Report, Request};
use crate::cluster::links::{Link, Selection};
use crate::cluster::sieve::MessageKind;

/// A request for the supervisor, and the way back for its reply.
pub(crate) type Call = (Request, oneshot::Sender<Reply>);

/// The body of a request. Unknown fields are errors: with a misspelt `links`, `heal` and `delay` would apply to all links.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case", tag = "do", deny_unknown_fields)]
enum Action {
    Status {},
    Kill { id: u64 },
    Restart { id: u64 },
    Pause { id: u64 },
    Resume { id: u64 },
    Add {},
    Remove { id: u64 },
    Cut { links: Vec<(u64, u64)> },
    Heal { links: Option<Vec<(u64, u64)>> },
    Delay { ms: u32, links: Option<Vec<(u64, u64)>> },
    Drop { message: MessageKind, link: (u64, u64) },
}

impl From<Action> for Request {
    fn from(action: Action) -> Self {
        let select = |links: Vec<_>| Selection::Links(links.into_iter().map(|(from, to)| Link { from, to }).collect());
        match action {
            Action::Status {} => Self::Status,
            Action::Kill { id } => Self::Kill { id },
            Action::Restart { id } => Self::Restart { id },
            Action::Pause { id } => Self::Pause { id },
            Action::Resume { id } => Self::Resume { id },
            Action::Add {} => Self::Add,
            Action::Remove { id } => Self::Remove { id },
            Action::Cut { links } => Self::Cut { cut: select(links) },
            Action::Heal { links } => Self::Heal { links: links.map(select) },
            Action::Delay { ms, links } => Self::Delay { ms, links: links.map(select) },
            Action::Drop { message, link: (from, to) } => Self::Drop { message, link: Link { from, to } },
        }
    }
}

/// Carries out a request, and returns the state of the cluster after it.
pub(super) async fn execute(body: &[u8], supervisor: &mpsc::Sender<Call>) -> Result<Value, Refusal> {
    let action: Action = serde_json::from_slice(body).map_err(|error| {
        let message = format!(r#"invalid request: {error}; send an object such as {{"do":"kill","id":2}}"#);
        Refusal::new(StatusCode::BAD_REQUEST, message)
    })?;
    let mut request = Request::from(action);
    let mut added = None;
    loop {
        let (caller, reply) = oneshot::channel();
        // A failure drops the caller, which the reply shows.
        let _ = supervisor.send((request, caller)).await;
        match reply.await {
            Ok(Reply::Status(report)) => return Ok(state(&report, added)),
            Ok(Reply::Done { .. }) => {}
            Ok(Reply::Added { id, .. }) => added = Some(id),
            Ok(Reply::Failed { message }) => return Err(Refusal::new(StatusCode::CONFLICT, message)),
            Err(_) => return Err(Refusal::new(StatusCode::SERVICE_UNAVAILABLE, "the cluster is stopping")),
        }
        request = Request::Status;
    }
}

fn state(report: &Report, added: Option<u64>) -> Value {
    let node = |node: &NodeReport| {
        let process = match node.process {
            ProcessState::Running { .. } => "running",
            ProcessState::Paused { .. } => "paused",
            ProcessState::Ended { .. } => "down",
        };
        json!({ "id": node.id, "address": node.address, "process": process })
    };
    let fields = [
        ("nodes", report.nodes.iter().map(node).collect()),
        ("cut", report.cut.iter().map(|link| json!([link.from, link.to])).collect()),
        ("delayed", report.delayed.iter().map(|(link, ms)| json!([link.from, link.to, ms])).collect()),
        ("dropping", report.dropping.iter().map(|(link, message)| json!([link.from, link.to, message])).collect()),
        ("faults", json!(report.faults)),
    ];
    fields.into_iter().chain(added.map(|id| ("added", json!(id)))).collect()
}
