//! The members of the cluster, and the status of this node.

use bytes::Bytes;
use kv_store::api::ResponseBody;
use kv_store::protocol::ClusterNotes;
use kv_store::{NodeMemory, NodeStatistics, ReadOptions};
use raft_core::NodeId;

use crate::catch_up::CatchUp;
use crate::cluster::{details, node_status, status_details};
use crate::context::{Context, Node};
use crate::redis_data;
use crate::request::{PendingRequest, RequestId};

/// Replies with the members' addresses and feature levels if the client asked for details.
pub(crate) fn reply(request: &PendingRequest, body: ResponseBody, context: &mut Context<'_, '_>) {
    let details = if request.options.details { details(context.node).to_payload() } else { Bytes::new() };
    context.reply_with(request.id, Ok(body), details);
}

/// Replies with this node's status. Its details also have `statistics` and `memory`.
pub(crate) fn reply_status(
    id: RequestId,
    options: ReadOptions,
    statistics: Option<&NodeStatistics>,
    memory: Option<NodeMemory>,
    catch_up: CatchUp,
    refuses_other_hosts: bool,
    context: &mut Context<'_, '_>,
) {
    let details = options.details.then(|| {
        let mut details = status_details(context.node);
        details.statistics = statistics.cloned().map(Box::new);
        if let Some(statistics) = &mut details.statistics {
            // An import decides by these whether its data fits, so a sample from before the last writes will not do.
            statistics.live_bytes = context.store().live_bytes();
            statistics.quota_bytes = context.store().quota_bytes();
        }
        details.memory = memory.map(Box::new);
        details.notes = Some(Box::new(notes(memory, context.node)));
        details.annex = Some(Box::new(redis_data::status(context.node.machine().redis())));
        details.refuses_other_hosts = refuses_other_hosts;

        let own_data = details.own_data.get_or_insert_default();
        own_data.later_entries = catch_up.later_entries(context.node);
        own_data.has_users = context.store().is_auth_enabled();

        details.to_payload()
    });
    context.reply_with(id, Ok(ResponseBody::NodeStatus(node_status(context.node))), details.unwrap_or_default());
}

fn notes(memory: Option<NodeMemory>, node: &Node<'_>) -> ClusterNotes {
    let store = node.machine().store();
    ClusterNotes {
        roster: store.roster().clone(),
        learners: node.members().learners.into_iter().map(NodeId::as_u64).collect(),
        is_full: store.is_full() || node.is_disk_full() || memory.is_some_and(|memory| memory.is_short),
    }
}
