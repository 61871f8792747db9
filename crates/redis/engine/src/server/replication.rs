//! The clients that wait for [replicas](crate::replicas).

use redis_resp::Reply;
use redis_state::Progress;

use super::Server;
use crate::environment::ClientId;

impl Server {
    /// How many replicas have the writes of a client. Those of earlier epochs come before any part of this one.
    pub(crate) fn replicas_of(&self, id: ClientId) -> usize {
        let parts = self.clients.all.get(&id).map_or(0, |client| client.written_part);
        self.replicas.count(Progress { epoch: self.db.draft.sealed().epoch, parts })
    }

    /// Answers the clients whose writes have reached enough replicas.
    pub(crate) fn serve_demands(&mut self) {
        let demands = self.waiters.demands().map(|(id, demand)| (id, demand, self.replicas_of(id)));
        let met = Vec::from_iter(demands.filter(|(_, demand, replicas)| *replicas >= demand.replicas));

        for (id, demand, replicas) in met {
            self.unblock(id, demand.reply(replicas).into());
        }
    }

    /// What a blocked client gets when its time is up.
    pub(crate) fn reply_after_timeout(&self, id: ClientId) -> Reply {
        let demand = self.waiters.get(id).and_then(|waiter| waiter.demand);
        demand.map_or(Reply::NullArray, |demand| demand.reply(self.replicas_of(id)))
    }
}
