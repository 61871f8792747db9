//! The applied entries of the log, for `raftd archive`. These requests need the role `root`.

use kv_store::ops::OpRequest;
use kv_store::protocol::{LogReply, LogRequest, disguise};

use crate::call::request::CallRequest;
use crate::client::{Client, unexpected};
use crate::error::{Error, ErrorKind};

#[doc(hidden)]
impl Client {
    /// Asks the leader if it is known, or else any node.
    pub async fn copy_log(&self, request: LogRequest) -> Result<LogReply, Error> {
        match self.call(CallRequest::CopyLog(request), self.deadline()).await {
            Ok((body, payload)) => LogReply::from_payload(&payload).ok_or_else(|| unexpected(&body)),
            Err(error) if error.is_unknown_request() => {
                Err(Error::new(ErrorKind::Server, "the node cannot copy its log; upgrade all nodes to 0.1.3 or later"))
            }
            Err(error) => Err(error),
        }
    }

    /// Asks the node at `address`, without retries.
    pub async fn copy_log_of(&self, address: &str, request: LogRequest) -> Result<LogReply, Error> {
        let payload = self.ask_node(address, disguise::op_request(&OpRequest::CopyLog(request))).await?;
        LogReply::from_payload(&payload).ok_or_else(|| unexpected(&payload.len()))
    }
}
