//! The Redis databases for the data browser, under `/data/redis/`. These routes are no API: they change with the page.
//!
//! A read works on a copy of this node's map. So it needs no epoch, writes nothing, and does not occupy the executor.
//!
//! | file | content |
//! |---|---|
//! | `call` | the routes and their parameters |
//! | `access` | who is calling, and the copy of the map as that user may see it |
//! | `account` | the counts and the log lines of requests |
//! | `json` | the responses |
//! | `absent` | stands in for this module without the cargo feature `redis` |

mod access;
mod account;
mod call;
mod json;

use bytes::Bytes;
use hyper::StatusCode;
use hyper::http::request::Parts;
use kv_client::Keys;
use kv_store::auth::Denial;
use redis_engine::inspect::Batch;
use redis_gateway::Caller;
use redis_state::layout::{DATABASES, full_name};

use self::access::{Access, denied};
use self::account::Account;
use self::call::Call;
use super::failure::Failure;
use super::fields::Fields;
use crate::clients::requests::RequestLog;
use crate::clients::{Clients, Connection};
use crate::gateways::redis::{DeletionError, Redis};

/// What is left to do once the copy of the map is read.
enum Next {
    Respond(Fields),
    Delete { caller: Caller, database: u8, batch: Batch },
}

pub(super) async fn serve(
    request: &Parts,
    connection: &Connection,
    clients: &Clients,
    redis: &Redis,
    requests: &RequestLog,
) -> Result<Fields, Failure> {
    let call = Call::parse(&request.method, &request.uri)?;
    let mut account = Account::open(&call, connection.caller());
    let next = Access::open(&request.headers, connection.caller(), clients).await.and_then(|access| {
        account.user.clone_from(&access.user);
        connection.usage().user.clone_from(&access.user);
        read(call, access, redis.check(connection))
    });
    match next.inspect_err(|failure| account.close(Err(failure), requests))? {
        Next::Respond(fields) => {
            account.close(Ok(()), requests);
            Ok(fields)
        }
        // The executor counts and logs it, like any command.
        Next::Delete { caller, database, batch } => {
            let deleted = redis.delete(caller, database, batch.keys).await?;
            Ok(Fields::default().with("deleted", deleted).with_bytes("next", batch.next.as_deref()))
        }
    }
}

/// `admitted` is how a Redis client would fare on the same connection.
fn read(call: Call, access: Access<'_>, admitted: Result<Caller, &str>) -> Result<Next, Failure> {
    // An operator who keeps Redis clients from this port does not expect their data on it.
    let caller = match admitted {
        Ok(caller) => Caller { user: access.user.clone(), ..caller },
        Err(error) => return refuse(&call, access, error).map(Next::Respond),
    };
    Ok(Next::Respond(match call {
        Call::Databases => Fields::default().with("position", access.position()).with("counts", key_counts(access)),
        Call::List { database, prefix, cursor, limit } => {
            json::listing(&access.inspect().database(database).list(&prefix, &cursor, limit))
        }
        Call::Search { database, text, cursor, limit } => {
            json::listing(&access.inspect().database(database).search(&text, &cursor, limit))
        }
        Call::Read { database, key, part, offset } => {
            access.check_read(&full_name(database, &key))?;
            let now = access.now;
            let mut inspector = access.inspect();
            let mut database = inspector.database(database);
            let found = database.summary(&key).zip(database.contents(&key, &part, offset));
            let (summary, contents) = found.ok_or_else(Failure::not_found)?;
            json::contents(&summary, &contents, now)
        }
        Call::DeleteKey { database, key } => {
            access.check_read(&full_name(database, &key))?;
            access.inspect().database(database).summary(&key).ok_or_else(Failure::not_found)?;
            return Ok(Next::Delete { caller, database, batch: Batch { keys: vec![key], next: None } });
        }
        Call::DeleteFolder { database, prefix, from } => {
            return Ok(Next::Delete { caller, database, batch: next_batch(access, database, &prefix, from)? });
        }
    }))
}

fn key_counts(access: Access<'_>) -> Vec<usize> {
    let mut inspector = access.inspect();
    (0..DATABASES).map(|number| inspector.database(number).key_count()).collect()
}

/// The user must be allowed to write the whole prefix, as in the store. Otherwise a deletion could fail halfway.
fn next_batch(access: Access<'_>, database: u8, prefix: &[u8], from: Bytes) -> Result<Batch, Failure> {
    access.check_write(&Keys::Prefix(full_name(database, prefix).into()))?;
    Ok(access.inspect().database(database).batch(prefix, from))
}

/// Responds on a connection on which a Redis client would get `error`. The page mentions that only if there are keys to miss.
fn refuse(call: &Call, access: Access<'_>, error: &str) -> Result<Fields, Failure> {
    let (_code, reason) = error.split_once(' ').unwrap_or_default();
    if *call != Call::Databases {
        return Err(Failure::new(StatusCode::FORBIDDEN, "denied", reason));
    }
    let has_keys = key_counts(access).iter().any(|count| *count > 0);
    Ok(Fields::default().with("unavailable", has_keys.then_some(reason)))
}

impl From<DeletionError> for Failure {
    fn from(error: DeletionError) -> Self {
        let mut unavailable = Self::unavailable(error.to_string());
        match error {
            DeletionError::Refused(reply) => match reply.split_once(' ') {
                Some(("NOPERM", _)) => denied(Denial::Write),
                Some(("NOAUTH", _)) => denied(Denial::Unauthenticated),
                Some(("MISCONF", _)) => {
                    Self::new(StatusCode::INSUFFICIENT_STORAGE, "no_space", "the disk is full; free some space first")
                }
                Some(_) | None => unavailable,
            },
            DeletionError::NotSent(_) => unavailable,
            DeletionError::InDoubt(_) => {
                unavailable.maybe_applied = true;
                unavailable
            }
        }
    }
}
