//! The applied entries of the log, for `raftd archive`. These requests need the role `root`.

use kv_store::ops::OpRequest;
use kv_store::protocol::{FoundLog, LogReply, LogRequest, TransferPart, disguise};

use crate::api::read_ahead::ReadAhead;
use crate::call::request::CallRequest;
use crate::client::{Client, unexpected};
use crate::error::Error;

/// Reads the log page after page. While it is behind, it reads many pages ahead.
#[derive(Debug)]
pub struct LogReader {
    client: Client,
    ahead: ReadAhead,
    /// The index at which the last page ended, if the node had more.
    continues_after: Option<u64>,
}

impl LogReader {
    /// Returns a page like [`Client::copy_log`]. One that reaches the end of a node's log may be outdated if it was read ahead.
    pub async fn read(&mut self, request: LogRequest) -> Result<LogReply, Error> {
        let reply = match self.read_ahead(request).await {
            Some(reply) => reply,
            None => {
                self.stop_reading_ahead();
                self.client.copy_log(request).await?
            }
        };
        let last = if let FoundLog::Page(page) = &reply.found { Some(page.last().index) } else { None };
        self.continues_after = last.filter(|last| *last < reply.applied);
        Ok(reply)
    }

    /// Drops the pages that were read ahead, so that the next one has the cluster's present time.
    pub fn stop_reading_ahead(&mut self) {
        self.ahead.stop();
        self.continues_after = None;
    }

    async fn read_ahead(&mut self, request: LogRequest) -> Option<LogReply> {
        self.continues_after.filter(|last| request.after == Some(*last))?;
        let (address, deadline) = (self.client.address(), self.client.deadline().into());
        let (_, payload) = self.ahead.next(&self.client, &address, TransferPart::Log(request), deadline).await?;
        // No read index has confirmed it, so anything but a page may only mean that the node is behind.
        LogReply::from_payload(&payload).filter(|reply| matches!(reply.found, FoundLog::Page(_)))
    }
}

impl Client {
    /// Prepares to read many pages.
    #[must_use]
    pub fn log_reader(&self) -> LogReader {
        LogReader { client: self.clone(), ahead: ReadAhead::default(), continues_after: None }
    }

    /// Asks the leader if it is known, or else any node.
    pub async fn copy_log(&self, request: LogRequest) -> Result<LogReply, Error> {
        let (body, payload) = self.call(CallRequest::CopyLog(request), self.deadline()).await?;
        LogReply::from_payload(&payload).ok_or_else(|| unexpected(&body))
    }

    /// Asks the node at `address`, without retries.
    pub async fn copy_log_of(&self, address: &str, request: LogRequest) -> Result<LogReply, Error> {
        let payload = self.ask_node(address, disguise::op_request(&OpRequest::CopyLog(request))).await?;
        LogReply::from_payload(&payload).ok_or_else(|| unexpected(&payload.len()))
    }
}
