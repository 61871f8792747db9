//! `?history`: a page of the changes of one key, the latest first.

use bytes::Bytes;
use hyper::{Response, StatusCode};
use kv_client::{Client, Consistency};
use kv_store::protocol::{AgedChange, History, HistoryPage};

use super::failure::Failure;
use super::fields::Fields;
use crate::http::response::json;

pub(super) async fn respond(
    client: &Client,
    wanted: History,
    consistency: Consistency,
) -> Result<Response<Bytes>, Failure> {
    let (HistoryPage { changes, next, oldest }, revision) = client.history(wanted, consistency).await?;
    let fields = |AgedChange { change, age_ms }: &AgedChange| {
        let was_to_expire = change.current.as_ref().is_some_and(|item| item.lease.is_some());
        Fields::of_change(change).with("age_ms", *age_ms).with("expiring", was_to_expire.then_some(true))
    };
    let page = Fields::default()
        .with("changes", changes.iter().map(fields).collect::<Vec<_>>())
        .with("more", next.is_some())
        .with("next", next.map(|next| next.revision.0))
        .with("oldest", oldest.0)
        .with("revision", revision.0);
    Ok(json(StatusCode::OK, page))
}
