//! `GET`, `PUT` and `DELETE` of one key, and `DELETE` of a prefix.

use bytes::Bytes;
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::{Response, StatusCode};
use kv_client::{Client, Get, KeyValue, Keys, Op, OpResponse, OpResult, Put, PutLease, Revision};

use super::call::When;
use super::failure::Failure;
use super::fields::Fields;
use super::preconditions::{Preconditions, entity_tag};
use crate::http::response::{json, response};

pub(super) async fn get(
    client: &Client,
    key: Bytes,
    when: When,
    preconditions: &Preconditions,
) -> Result<Response<Bytes>, Failure> {
    let mut range = client.range(Get::all(Keys::Key(key)), when.revision, when.consistency).await?;
    let item = range.next().await?.and_then(|mut page| page.pop());
    let KeyValue { value, create_revision, mod_revision, version, lease, .. } = item.ok_or_else(Failure::not_found)?;
    if preconditions.is_other_than_wanted(mod_revision) {
        return Err(Failure::precondition());
    }
    // The history has no expiries.
    let lease = lease.filter(|_| when.revision.is_none());
    let states = client.lease_states(lease.as_slice(), when.consistency).await?;
    let ttl_ms = states.first().map(|state| state.map_or(0, |state| state.left_ms));
    // No type that a browser would run or render, whatever the value is.
    let media_type =
        if str::from_utf8(&value).is_ok() { "text/plain; charset=utf-8" } else { "application/octet-stream" };
    let mut found = response(StatusCode::OK, media_type, value);
    if preconditions.is_known(mod_revision) {
        (*found.status_mut(), *found.body_mut()) = (StatusCode::NOT_MODIFIED, Bytes::new());
    }
    let numbers = [
        ("raftd-revision", Some(when.revision.unwrap_or(range.revision()).0)),
        ("raftd-create-revision", Some(create_revision.0)),
        ("raftd-version", Some(version)),
        ("raftd-ttl-ms", ttl_ms),
    ];
    let header = |(name, number): (_, Option<u64>)| Some((HeaderName::from_static(name), HeaderValue::from(number?)));
    found.headers_mut().extend(numbers.into_iter().filter_map(header));
    found.headers_mut().insert(header::ETAG, entity_tag(mod_revision));
    Ok(found)
}

pub(super) async fn put(
    client: &Client,
    key: Bytes,
    value: Bytes,
    lease: PutLease,
    preconditions: Preconditions,
) -> Result<Response<Bytes>, Failure> {
    let put = Op::Put(Put { key: key.clone(), value: Some(value), lease });
    let revision = write(client, &Keys::Key(key), put, &preconditions).await?;
    let mut written = written(revision);
    written.headers_mut().insert(header::ETAG, entity_tag(revision));
    Ok(written)
}

pub(super) async fn delete(
    client: &Client,
    key: Bytes,
    preconditions: Preconditions,
) -> Result<Response<Bytes>, Failure> {
    let key = Keys::Key(key);
    write(client, &key, Op::Delete(key.clone()), &preconditions).await.map(written)
}

pub(super) async fn delete_prefix(
    client: &Client,
    prefix: Bytes,
    preconditions: &Preconditions,
) -> Result<Response<Bytes>, Failure> {
    if !preconditions.is_empty() {
        return Err(Failure::usage("a prefix has no ETag; omit If-Match and If-None-Match"));
    }
    let deleted = client.delete_prefix(prefix).await?;
    Ok(json(StatusCode::OK, Fields::default().with("deleted", deleted.result).with("revision", deleted.revision.0)))
}

/// Runs a put or a deletion of `key`, and returns the revision that it has made.
async fn write(client: &Client, key: &Keys, op: Op, preconditions: &Preconditions) -> Result<Revision, Failure> {
    let op = if preconditions.is_empty() { op } else { Op::Txn(preconditions.guard(key, op)) };
    let OpResponse { results, revision, .. } = client.execute(op).await?;
    match results.last() {
        Some(OpResult::Put | OpResult::Deleted { keys: 1.., .. }) => Ok(revision),
        Some(OpResult::Deleted { .. }) => Err(Failure::not_found()),
        Some(_) | None => Err(Failure::precondition()),
    }
}

fn written(revision: Revision) -> Response<Bytes> {
    json(StatusCode::OK, Fields::default().with("revision", revision.0))
}
