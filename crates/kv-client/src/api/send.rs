//! Sending a read or a write in either form, and unwrapping its response.

use std::time::Instant;

use bytes::Bytes;
use kv_store::api::{Consistency, ResponseBody};
use kv_store::ops::{OpResult, Read, Write};
use kv_store::protocol::disguise;
use kv_store::{Answer, Command, Details, Effect, OperationResult, Outcome, Query, ReadOptions, Transaction};

use super::WriteResponse;
use super::txn::OpResponse;
use crate::call::request::{CallRequest, When};
use crate::client::{Client, unexpected};
use crate::error::Error;

/// The plain form.
impl Client {
    pub(super) async fn write(&self, command: Command, deadline: Instant) -> Result<Outcome, Error> {
        match self.call(CallRequest::write(command), deadline).await? {
            (ResponseBody::Written(Ok(outcome)), _) => Ok(outcome),
            (other, _) => Err(unexpected(&other).in_doubt(true)),
        }
    }

    /// Writes a command, and converts its effect with `result`, which hands back an effect that it does not expect.
    pub(super) async fn write_for<T>(
        &self,
        command: Command,
        result: impl FnOnce(Effect) -> Result<T, Effect>,
    ) -> Result<WriteResponse<T>, Error> {
        let outcome = self.write(command, self.deadline()).await?;
        // The effect belongs to another command only if client and server do not understand each other.
        let result = result(outcome.effect).map_err(|other| unexpected(&other).in_doubt(true))?;
        Ok(WriteResponse { result, revision: outcome.revision })
    }

    /// Runs a transaction in the plain form. Returns whether its comparisons held, and its results.
    pub(crate) async fn send_plain_txn(
        &self,
        transaction: Transaction,
    ) -> Result<WriteResponse<(bool, Vec<OperationResult>)>, Error> {
        self.write_for(Command::Transact(transaction), |effect| {
            if let Effect::Transacted { succeeded, results } = effect { Ok((succeeded, results)) } else { Err(effect) }
        })
        .await
    }

    /// Sends a command that deletes keys. Below feature level 4 it is repeated until none are left, within one timeout.
    pub(super) async fn delete_in_batches(&self, command: Command) -> Result<WriteResponse<u64>, Error> {
        let deadline = self.deadline();
        let mut result = 0;

        loop {
            let batch = self.write(command.clone(), deadline).await;
            let Outcome { revision, effect } = batch.map_err(|error| error.in_doubt_if(result > 0))?;
            let (Effect::Deleted { keys, more } | Effect::Revoked { keys, more }) = effect else {
                return Err(unexpected(&effect).in_doubt(true));
            };

            result += keys;
            if !more {
                return Ok(WriteResponse { result, revision });
            }
        }
    }

    /// Reads the current state or a past one.
    pub(super) async fn read(&self, query: Query, when: When) -> Result<Answer, Error> {
        Ok(self.read_with(query, when, ReadOptions::default()).await?.0)
    }

    /// Reads with the details that `options` request. mini-raftd sends none.
    pub(super) async fn read_with(
        &self,
        query: Query,
        when: When,
        options: ReadOptions,
    ) -> Result<(Answer, Option<Details>), Error> {
        match self.call(CallRequest::Read { query, when, options }, self.deadline()).await? {
            (ResponseBody::Answer(answer), payload) => Ok((answer, Details::from_payload(&payload))),
            (other, _) => Err(unexpected(&other)),
        }
    }
}

/// The general form.
impl Client {
    /// Sends a write whose outcome is all that it returns.
    pub(crate) async fn write_op(&self, write: Write) -> Result<Outcome, Error> {
        match self.call(CallRequest::write_op(write), self.deadline()).await? {
            (ResponseBody::Written(Ok(outcome)), _) => Ok(outcome),
            (other, _) => Err(unexpected(&other).in_doubt(true)),
        }
    }

    pub(super) async fn read_op(&self, read: Read, consistency: Consistency) -> Result<OpResponse, Error> {
        op_response(self.call(CallRequest::ReadOp(read, consistency), self.deadline()).await?)
    }
}

/// Decodes the response to an operation.
fn op_response((body, payload): (ResponseBody, Bytes)) -> Result<OpResponse, Error> {
    match (disguise::acknowledged_at(&body), OpResult::from_payload(&payload)) {
        (Some(revision), Some(results)) => Ok(OpResponse { results, revision }),
        (None, _) | (_, None) => Err(unexpected(&body)),
    }
}
