//! `health`: whether a node is ready, and whether the cluster can do without one. A node is ready if its `/readyz` passes.

use std::time::Duration;

use kv_client::ScanRequest;
use kv_client::internal::Overview;
use tokio::time::{Instant, sleep};

use crate::arguments::node_id;
use crate::error::{CommandError, FailureKind};
use crate::output::json::{Json, json};
use crate::output::text::Text;
use crate::output::{Report, Sink};
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Spec};

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "health",
    usage: "[--without ID]",
    summary: "check that the node is ready, or that another one may be stopped",
    flags: &[FlagSpec::valued("--without", "ID", "check that a majority of the voters is ready without node ID")],
    notes: "Exit code 0 if, within --timeout, a linearizable read succeeds and one of the endpoints is\n\
            ready, as by its /readyz; else the code of the failure. It writes nothing. Between two\n\
            restarts, use --without. For health probes: `status` also succeeds without a leader.",
    examples: &["health", "health --without 2"],
    parse: |arguments| Ok(Box::new(CheckHealth { without: arguments.value("--without").map(node_id).transpose()? })),
    ..Spec::DEFAULT
}];

const RETRY_PAUSE: Duration = Duration::from_millis(50);

#[derive(Debug)]
pub(crate) struct CheckHealth {
    pub(crate) without: Option<u64>,
}

impl Command for CheckHealth {
    type Report = Healthy;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Healthy, CommandError> {
        let client = session.client();
        let deadline = Instant::now() + session.config().timeout;

        // A read of an empty range needs no user.
        let no_key = ScanRequest { from: Some("b".into()), ..ScanRequest::new("a").limit(1) };
        let revision = client.scan(no_key).await?.revision.0;

        loop {
            let objection = match self.without {
                Some(id) => objection_to_stopping(id, &client.overview().await?)?,
                None => client.why_not_ready().await,
            };

            match objection {
                None => return Ok(Healthy { revision }),
                Some(why) if Instant::now() >= deadline => return Err(CommandError::new(FailureKind::Timeout, why)),
                Some(_) => sleep(RETRY_PAUSE).await,
            }
        }
    }
}

/// Why the other voters would not go on without node `stopped`, if they would not.
fn objection_to_stopping(stopped: u64, overview: &Overview) -> Result<Option<String>, CommandError> {
    let status_of = |id| overview.cluster.nodes.iter().find(|node| node.id == id)?.status.as_ref();
    let Some(leader) = overview.cluster.leader.and_then(status_of) else {
        return Ok(Some("the leader does not respond; see `status`".to_owned()));
    };

    let members = Vec::from_iter(leader.members.iter().map(|member| member.id));
    if !members.contains(&stopped) {
        return Err(CommandError::usage(format!("node {stopped} is not a member; see `member list`")));
    }

    // Not every release lists its learners, but each of those names its role.
    let learners = overview.conditions.get(&leader.id).and_then(|condition| condition.learners.as_deref());
    let is_learner = |id| match learners {
        Some(learners) => learners.contains(&id),
        None => status_of(id).is_some_and(|status| status.role == "learner"),
    };
    let voters = Vec::from_iter(members.iter().copied().filter(|id| !is_learner(*id)));
    let others = Vec::from_iter(voters.iter().filter(|id| **id != stopped));

    let majority = voters.len() / 2 + 1;
    if others.len() < majority && members.len() > voters.len() {
        return Ok(Some(format!("a majority needs node {stopped} until a learner has become a voter; see `status`")));
    }
    if others.len() < majority {
        let why = format!(
            "a majority of {} voters needs node {stopped}, so expect an outage, or add a voter first",
            voters.len()
        );
        return Err(CommandError::new(FailureKind::Timeout, why));
    }

    let problem = |id: &&u64| match overview.conditions.get(id) {
        Some(condition) => Some(format!("; node {id} is not ready: {}", condition.not_ready.as_ref()?)),
        None => Some(format!("; node {id} does not respond")),
    };
    let problems = Vec::from_iter(others.iter().filter_map(problem));

    let ready = others.len() - problems.len();
    let shortage = format!("without node {stopped}, {ready} of {} voters would be ready", voters.len());
    Ok((ready < majority).then(|| format!("{shortage}, but a majority needs {majority}{}", problems.concat())))
}

pub(crate) struct Healthy {
    revision: u64,
}

impl Report for Healthy {
    fn text(&self, _: bool) -> Text {
        Text::line(format!("healthy, revision {}", self.revision))
    }

    fn json(&self) -> Json {
        json!({"ok": true, "op": "health", "revision": self.revision})
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn health_reports_the_revision() {
        assert_eq!(Healthy { revision: 80 }.json().to_string(), r#"{"ok":true,"op":"health","revision":80}"#);
    }
}
