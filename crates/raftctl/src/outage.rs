//! Errors that describe the cluster. A failed request shows only what one node said last, so `raftctl` then asks all of them.
//!
//! Only the message changes: the kind of the error, its exit code and `maybe_applied` are facts about the request.

mod diagnosis;
mod problems;
#[cfg(test)]
mod tests;
mod wording;

use std::time::Duration;

use kv_client::{Consistency, ErrorKind};

pub(crate) use self::diagnosis::Outage;
pub(crate) use self::problems::Problems;
use crate::error::{CommandError, FailureKind};
use crate::session::Session;

/// About the longest that silent nodes delay an error.
const SURVEY_TIMEOUT: Duration = Duration::from_secs(1);
/// In less time, a busy node would pass for a dead one.
const LEAST_SURVEY_TIMEOUT: Duration = Duration::from_millis(500);

/// Replaces the symptom in the message of `error` by its cause, if the nodes reveal one.
pub(crate) async fn explain(mut error: CommandError, session: &Session) -> CommandError {
    let Some(symptom) = error.symptom.take() else { return error };

    if let Some(explanation) = explanation(&error, &symptom, session).await {
        error.message = error.message.replacen(&*symptom, &explanation, 1);
    }
    error
}

async fn explanation(error: &CommandError, symptom: &str, session: &Session) -> Option<String> {
    let config = session.config();
    // The rest of the cluster may be serving.
    let limitation = if config.endpoints.len() == 1 { "; --endpoints names no other node" } else { "" };
    // Only `backup` reports this kind although nodes respond: it needs one that has a leader.
    if error.kind == FailureKind::Unavailable && error.op != "backup" {
        return Some(format!("{symptom}{limitation}"));
    }
    if config.timeout < LEAST_SURVEY_TIMEOUT {
        return None;
    }

    let cause = match session.survey(config.timeout.min(SURVEY_TIMEOUT)).await {
        Ok(overview) => {
            let outage = Outage::of(&overview)?;
            // Only `status` has the room to say what a recovery can lose.
            let pointer = if matches!(outage, Outage::LostData(_)) { ", or else see `status`" } else { "" };
            format!("{outage}{pointer}")
        }
        Err(silence) if silence.kind() == ErrorKind::Unavailable => {
            format!("{silence}; check that the servers are running{limitation}")
        }
        Err(_) => return None,
    };

    // A local read is about one node, so that node's own words matter.
    let is_local = session.reads() == Consistency::Local && !error.writes;
    Some(if is_local { format!("{symptom} ({cause})") } else { cause })
}
