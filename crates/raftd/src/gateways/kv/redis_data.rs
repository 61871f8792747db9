//! The Redis databases for the data browser, under `/data/redis/`. These routes are no API: they change with the page.
//!
//! A read works on a copy of this node's map. So it needs no epoch, writes nothing, and does not occupy the executor.
//!
//! | file | content |
//! |---|---|
//! | `call` | the routes and their parameters |
//! | `access` | who is calling, and the copy of the map as that user may see it |
//! | `json` | the responses |
//! | `absent` | stands in for this module without the cargo feature `redis` |

mod access;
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
use self::call::Call;
use super::failure::Failure;
use super::fields::Fields;
use crate::clients::{Clients, Connection};
use crate::gateways::redis::{DeletionError, Redis};

pub(super) async fn serve(
    request: &Parts,
    connection: &Connection,
    clients: &Clients,
    redis: &Redis,
) -> Result<Fields, Failure> {
    let call = Call::parse(&request.method, &request.uri)?;
    let access = Access::open(&request.headers, connection.caller(), clients).await?;
    // An operator who keeps Redis clients from this port does not expect their data on it.
    let caller = match redis.check(connection) {
        Ok(caller) => Caller { user: access.user.clone(), ..caller },
        Err(error) => return refuse(&call, access, error),
    };
    match call {
        Call::Databases => Ok(Fields::default().with("position", access.position()).with("counts", key_counts(access))),
        Call::List { database, prefix, cursor, limit } => {
            Ok(json::listing(&access.inspect().database(database).list(&prefix, &cursor, limit)))
        }
        Call::Search { database, text, cursor, limit } => {
            Ok(json::listing(&access.inspect().database(database).search(&text, &cursor, limit)))
        }
        Call::Read { database, key, part, offset } => {
            access.check_read(&full_name(database, &key))?;
            let now = access.now;
            let mut inspector = access.inspect();
            let mut database = inspector.database(database);
            let found = database.summary(&key).zip(database.contents(&key, &part, offset));
            let (summary, contents) = found.ok_or_else(Failure::not_found)?;
            Ok(json::contents(&summary, &contents, now))
        }
        Call::DeleteKey { database, key } => {
            access.check_read(&full_name(database, &key))?;
            access.inspect().database(database).summary(&key).ok_or_else(Failure::not_found)?;
            Ok(Fields::default().with("deleted", redis.delete(caller, database, vec![key]).await?))
        }
        Call::DeleteFolder { database, prefix, from } => {
            let Batch { keys, next } = next_batch(access, database, &prefix, from)?;
            let deleted = redis.delete(caller, database, keys).await?;
            Ok(Fields::default().with("deleted", deleted).with_bytes("next", next.as_deref()))
        }
    }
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
