//! What an application would miss after the move, although all its keys are copied.

use std::collections::BTreeSet;

use bytes::Bytes;

use crate::commands::movers::preflight::Forecast;
use crate::commands::movers::redis_client::endpoint::Endpoint;
use crate::commands::movers::redis_client::error::CopyError;
use crate::commands::movers::redis_client::info::Info;
use crate::commands::movers::redis_client::link::{Request, strings};
use crate::output::text::counted;
use crate::output::units;
use crate::words::printable;

/// Replicas send the first two. `redis-cli` sends the last, and works without it.
const NOT_OF_APPLICATIONS: [&str; 3] = ["psync", "replconf", "command|docs"];
const NOTIFICATIONS: &str = "notify-keyspace-events";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Concern {
    /// For programs.
    pub(super) kind: &'static str,
    pub(super) text: String,
}

impl Concern {
    pub(super) fn new(kind: &'static str, text: impl ToString) -> Self {
        Self { kind, text: text.to_string() }
    }

    /// Whether the copy may lack keys or writes, although it equals what was read.
    pub(super) fn leaves_doubt(&self) -> bool {
        matches!(self.kind, "replica" | "databases")
    }
}

pub(super) async fn of_source(
    source: &mut Endpoint<'_>,
    info: &Info,
    cluster: &mut Endpoint<'_>,
) -> Result<Vec<Concern>, CopyError> {
    let served = cluster.ask(Request::new("COMMAND").text("LIST"), strings).await?;
    let mut concerns = in_info(info, &served.into_iter().collect());

    let wanted = notifications(source).await?;
    if !wanted.is_empty() && wanted != notifications(cluster).await? {
        let cure = format!("CONFIG SET {NOTIFICATIONS} {}", printable(&wanted));
        let text = format!("the source publishes keyspace notifications; send `{cure}` to the cluster once");
        concerns.push(Concern::new("notifications", text));
    }
    Ok(concerns)
}

/// Hosted servers and users that only read have no `CONFIG`.
async fn notifications(server: &mut Endpoint<'_>) -> Result<Bytes, CopyError> {
    let pair = server.ask_if_allowed(Request::new("CONFIG").text("GET").text(NOTIFICATIONS), strings).await?;
    Ok(pair.and_then(|mut pair| pair.pop()).unwrap_or_default())
}

fn in_info(info: &Info, served: &BTreeSet<Bytes>) -> Vec<Concern> {
    if !info.is_complete() {
        let text = "the source does not allow INFO, so its commands, functions and eviction policy are not checked, and \
                    hash fields keep their deadlines only if it allows HPEXPIRETIME; grant +info for that";
        return vec![Concern::new("unchecked", text)];
    }
    let mut concerns = Vec::new();
    for (command, calls) in info.calls() {
        if !served.contains(command.as_bytes()) && !NOT_OF_APPLICATIONS.contains(&command) {
            let words = Vec::from_iter(command.split('|').map(|word| printable(word.to_uppercase().as_bytes())));
            let text =
                format!("the source has run {} ({}), which the cluster lacks", words.join(" "), counted(calls, "call"));
            concerns.push(Concern::new("command", text));
        }
    }
    if let Some(functions @ 1..) = info.number("number_of_functions") {
        let functions = counted(functions, "function");
        let text =
            format!("the source has {functions}; functions are not copied, and the cluster runs Lua only with EVAL");
        concerns.push(Concern::new("functions", text));
    }
    if let Some(policy) = info.eviction_policy() {
        let text = format!(
            "the source has the eviction policy {policy}; the cluster evicts nothing and refuses writes when it is full, so keep \
             a cache elsewhere"
        );
        concerns.push(Concern::new("eviction", text));
    }
    concerns
}

/// By itself it is no obstacle, because the primary may be lost and the replica all that is left.
pub(super) fn of_replica(info: &Info) -> Option<Concern> {
    let text = "the source is a replica without a link to its primary, so it may lack writes";
    info.is_cut_off().then(|| Concern::new("replica", text))
}

/// For data that may or may not fit.
pub(super) fn of_size(forecast: &Forecast) -> Option<Concern> {
    let [needed, room] = [*forecast.needed_bytes.end(), forecast.room_bytes].map(units::size);
    let text = format!("the data needs up to {needed}, and the quota leaves {room}; raise {}", forecast.quota_setting);
    (*forecast.needed_bytes.end() > forecast.room_bytes).then(|| Concern::new("quota", text))
}

pub(super) fn of_target(info: &Info) -> Option<Concern> {
    let text =
        format!("the target has the eviction policy {}, so it drops keys when it is full", info.eviction_policy()?);
    Some(Concern::new("eviction", text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_commands_that_applications_have_run_are_named() {
        let info = Info::parse(
            b"cmdstat_get:calls=9\ncmdstat_psync:calls=1\ncmdstat_geoadd:calls=0,rejected_calls=1\n\
              cmdstat_object|freq:calls=2,usec=1\nnumber_of_functions:0\nmaxmemory_policy:noeviction",
        );
        let expected = Concern::new("command", "the source has run OBJECT FREQ (2 calls), which the cluster lacks");
        assert_eq!(in_info(&info, &["get".into(), "object".into()].into()), [expected]);
    }
}
