//! Transactions, and the single operations of which they consist.

use kv_store::api::Consistency;
use kv_store::ops::{Op, OpResult, Read, Txn};
use kv_store::{OperationResult, Revision};

use super::WriteResponse;
use crate::client::{Client, unexpected};
use crate::error::{Error, ErrorKind};
use kv_store::Transaction;

/// The result of [`Client::txn`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TxnResponse {
    /// Whether all comparisons held, so that `then` ran instead of `otherwise`.
    pub succeeded: bool,
    /// The results of the operations that ran, in order. The result of a nested transaction is followed by those of its branch.
    pub results: Vec<OpResult>,
    /// The store's revision after the transaction.
    pub revision: Revision,
}

/// The result of [`Client::execute`] and [`Client::query`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OpResponse {
    /// The results, in the order in which the operations ran. The result of a transaction is followed by those of its branch.
    pub results: Vec<OpResult>,
    /// The store's revision after the operation.
    pub revision: Revision,
}

/// # Transactions
impl Client {
    /// Runs a transaction atomically and exactly once: it compares keys, and then runs one of two lists of operations.
    ///
    /// ```no_run
    /// # async fn example(client: kv_client::Client) -> Result<(), kv_client::Error> {
    /// use kv_client::{Compare, Op, Txn};
    ///
    /// let order = Txn::if_all([Compare::value_is("shop", "open")])
    ///     .then([Op::increment("orders", 1), Op::set("last-order", "tea")])
    ///     .otherwise([Op::get("opening-hours")]);
    /// let response = client.txn(order).await?;
    /// println!("{}: {:?}", response.succeeded, response.results);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// A transaction is one revision however many keys it deletes or compares, and each read returns all its keys.
    ///
    /// # Errors
    /// [`ErrorKind::TooLarge`] if the transaction exceeds a limit. If the store refuses one operation, none is applied, and
    /// [`Error::refusal`] has the reason.
    pub async fn txn(&self, txn: Txn) -> Result<TxnResponse, Error> {
        if let Some(transaction) = txn.to_equivalent_plain() {
            let WriteResponse { result: (succeeded, results), revision } = self.send_plain_txn(transaction).await?;
            let converted = results.iter().map(OperationResult::to_model).collect::<Option<_>>();
            let results = converted.ok_or_else(|| unexpected(&results).in_doubt(true))?;
            return Ok(TxnResponse { succeeded, results, revision });
        }
        let op = Op::Txn(txn);
        let writes = !op.only_reads();
        let OpResponse { mut results, revision } = self.run(&op, Consistency::Linearizable).await?.complete().await?;
        let Some(&OpResult::Txn { succeeded }) = results.first() else {
            return Err(unexpected(&results).in_doubt(writes));
        };
        results.remove(0);
        Ok(TxnResponse { succeeded, results, revision })
    }

    /// Runs one operation exactly as given, which needs feature level 3. Use it for what the other calls cannot express, such
    /// as changing a key's lease without its value. For a transaction, use [`Client::txn`].
    ///
    /// # Errors
    /// As [`Client::txn`].
    pub async fn execute(&self, op: Op) -> Result<OpResponse, Error> {
        op.validate().map_err(|refusal| Error::refused(&refusal))?;
        self.run_in_log(&op).await?.complete().await
    }

    /// Runs an operation that only reads, with the given consistency and without an entry in the log. Each read returns one
    /// page; [`Client::range`] reads any number of keys.
    pub async fn query(&self, op: Op, consistency: Consistency) -> Result<OpResponse, Error> {
        op.validate().map_err(|refusal| Error::refused(&refusal))?;
        if !op.only_reads() {
            return Err(Error::new(ErrorKind::Invalid, "the operation may write; use `execute`"));
        }
        self.read_op(Read::Op(op), consistency).await
    }
}

/// The result of [`Client::transact`]. That of [`Client::txn`] is a [`TxnResponse`](crate::TxnResponse).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionResponse {
    /// Whether all comparisons held, so that `then` ran instead of `otherwise`.
    pub succeeded: bool,
    /// The results of the operations that ran, in order.
    pub results: Vec<OperationResult>,
}

impl Client {
    /// Runs a transaction on single keys and prefixes, as one command. Unlike [`Client::txn`], it never needs a second round trip, and
    /// works with mini-raftd if it reads.
    ///
    /// # Errors
    /// [`TooLarge`](crate::ErrorKind::TooLarge) if a list has more than 128 entries, a value has more than 1 MiB, or the
    /// transaction reads more than 1 MiB.
    pub async fn transact(&self, transaction: Transaction) -> Result<WriteResponse<TransactionResponse>, Error> {
        let WriteResponse { result: (succeeded, results), revision } = self.send_plain_txn(transaction).await?;
        Ok(WriteResponse { result: TransactionResponse { succeeded, results }, revision })
    }
}
