//! Stands in for the module `redis_data` in a program that is built without the feature `redis`.

use hyper::StatusCode;
use hyper::http::request::Parts;

use super::failure::Failure;
use super::fields::Fields;
use crate::clients::requests::RequestLog;
use crate::clients::{Clients, Connection};
use crate::gateways::redis::Redis;

/// The page then shows the store alone.
pub(super) async fn serve(
    _: &Parts,
    _: &Connection,
    _: &Clients,
    _: &Redis,
    _: &RequestLog,
) -> Result<Fields, Failure> {
    Err(Failure::new(StatusCode::NOT_FOUND, "not_found", "this raftd is built without the feature `redis`"))
}
