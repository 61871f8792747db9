//! Lets the data browser detect changes of its user's permissions. This route is internal: it changes with the page.
//!
//! The page reloads what it shows when the store's revision changes, but granting or revoking a permission makes no revision.

use std::hash::{DefaultHasher, Hash, Hasher};

use bytes::Bytes;
use hyper::{Response, StatusCode};
use kv_client::Client;

use super::failure::Failure;
use super::fields::Fields;
use crate::http::response::json;

pub(super) const PATH: &str = "/data/rights";

/// Responds with a digest of the ranges that the user may read. They include those of the Redis databases.
pub(super) async fn respond(client: &Client) -> Result<Response<Bytes>, Failure> {
    let readable = client.readable_keys().await?;

    // The page asks a few times per second, and a user may have thousands of ranges.
    let mut digest = DefaultHasher::new();
    for keys in &readable {
        keys.start().hash(&mut digest);
        keys.end().hash(&mut digest);
    }
    Ok(json(StatusCode::OK, Fields::default().with("digest", format!("{:x}", digest.finish()))))
}
