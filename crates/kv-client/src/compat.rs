//! Names of earlier releases, for the programs that use them.
#![allow(missing_docs, reason = "each is described under its name of today")]

use crate::{GetResponse, TransactionResponse, WriteResponse};

#[deprecated(note = "renamed to `GetResponse`")]
pub type Got = GetResponse;
#[deprecated(note = "renamed to `WriteResponse`")]
pub type Written<T> = WriteResponse<T>;
#[deprecated(note = "renamed to `TransactionResponse`")]
pub type Transacted = TransactionResponse;
