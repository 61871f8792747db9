//! Which requests wait for a turn while the log is over its budget (ADR 0070).
//!
//! What has run can be neither overtaken nor dropped, so a write waits before it runs. Reads go on. So do small writes that add no data:
//! they release or renew a lock, or take a job, and cannot wait for a crowd.

use bytes::Bytes;

use super::{Command, Server};
use crate::clients::request_bytes;
use crate::command::{GROW, WRITE};

/// What writes that add no data may take beyond the budget. It is enough for some hundred locks.
pub(crate) const SPARE_BYTES: usize = 16 << 10;
/// A client that has sent more is a bulk writer, and gets none of that.
const MAX_SPARE_CLAIM_BYTES: usize = 4 << 10;

/// Whether the request that runs may write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WriteAdmission {
    /// The log has room, or the request has passed with its first write.
    Granted,
    /// The log is over its budget. The *claim* is the size of all that the client has sent and that has not run.
    Pending { claim_bytes: usize },
    /// The request has come to a write that must wait.
    Denied { claim_bytes: usize },
}

/// What a command may do to the data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Demand {
    Nothing,
    Change,
    Growth,
}

impl Demand {
    const fn of(command: &Command) -> Self {
        if command.is(GROW) {
            Self::Growth
        } else if command.is(WRITE) {
            Self::Change
        } else {
            Self::Nothing
        }
    }

    /// A transaction cannot be stopped halfway, so its scripts are not given the benefit of the doubt.
    fn in_transaction(command: &Command) -> Self {
        if matches!(command.name, "eval" | "evalsha") { Self::Growth } else { Self::of(command) }
    }
}

impl Server {
    /// Whether a request may start. A script may, and asks again for each of its commands.
    pub(crate) fn may_start(&mut self, command: &Command, request: &[Bytes]) -> bool {
        if self.admission == WriteAdmission::Granted {
            return true;
        }

        self.admission =
            WriteAdmission::Pending { claim_bytes: self.client().request_bytes() + request_bytes(request) };
        let demand = if command.name == "exec" { self.demand_of_transaction() } else { Demand::of(command) };
        self.decide(demand, &[])
    }

    /// Whether a script may call a command. If not, it must stop, and has written nothing yet.
    pub(crate) fn may_go_on(&mut self, command: &Command, request: &[Bytes]) -> bool {
        self.decide(Demand::of(command), request)
    }

    pub(crate) const fn is_denied(&self) -> bool {
        matches!(self.admission, WriteAdmission::Denied { .. })
    }

    fn demand_of_transaction(&mut self) -> Demand {
        let table = self.table;
        let queued = self.client().transaction.iter().flat_map(|transaction| &transaction.requests);

        let commands = queued.filter_map(|request| table.find(request).ok());
        commands.map(Demand::in_transaction).max().unwrap_or(Demand::Nothing)
    }

    /// `call` is what a script has made of its request, and may be much larger.
    fn decide(&mut self, demand: Demand, call: &[Bytes]) -> bool {
        if let WriteAdmission::Pending { claim_bytes } = self.admission
            && demand != Demand::Nothing
        {
            let claim_bytes = claim_bytes.max(request_bytes(call));
            let has_spare = self.spare_bytes > 0 && claim_bytes <= MAX_SPARE_CLAIM_BYTES;

            let may_pass = demand == Demand::Change && has_spare;
            self.admission = if may_pass { WriteAdmission::Granted } else { WriteAdmission::Denied { claim_bytes } };
        }
        !self.is_denied()
    }

    /// Keeps a request that was denied until its client's turn.
    pub(crate) fn wait_for_turn(&mut self, request: &[Bytes]) {
        let WriteAdmission::Denied { claim_bytes } = self.admission else { return };
        self.admission = WriteAdmission::Granted;

        self.client().postponed = Some(request.to_vec());
        self.turns.add(self.sender, claim_bytes, self.activity.now);
    }
}
