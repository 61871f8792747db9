//! Values that are too large for a plain command are written by the same calls as any other.

use std::time::Duration;

use bytes::Bytes;
use kv_client::{Client, Consistency, ErrorKind, LeaseId, Op, OpResult, SetOptions};
use kv_store::MAX_VALUE_BYTES;
use kv_store::ops::MAX_PUT_BYTES;

use crate::fake::{Cluster, patient};

fn value(size_bytes: usize) -> Bytes {
    vec![b'v'; size_bytes].into()
}

/// Returns the size of the key's value, and its lease.
async fn stored(client: &Client, key: &'static str) -> (usize, Option<LeaseId>) {
    let results = client.query(Op::get(key), Consistency::Linearizable).await.unwrap().results;
    let [OpResult::Got(page)] = &results[..] else { panic!("no page") };
    (page.items[0].value.len(), page.items[0].lease)
}

#[tokio::test]
async fn set_takes_the_largest_value_with_every_option() {
    let server = Cluster::with_operations(1).server(1).await;
    let client = patient([server.address.as_str()]);
    let (smallest, largest) = (value(MAX_VALUE_BYTES + 1), value(MAX_PUT_BYTES));
    assert!(client.set_if_absent("k", smallest.clone()).await.unwrap().result);
    assert!(!client.set_if_absent("k", largest.clone()).await.unwrap().result);
    assert_eq!(stored(&client, "k").await, (smallest.len(), None));

    let ttl = Duration::from_secs(60);
    let lease = client.grant_lease(ttl).await.unwrap().result.id;
    client.set_with("k", largest.clone(), SetOptions::on_lease(lease)).await.unwrap();
    assert_eq!(stored(&client, "k").await, (largest.len(), Some(lease)));
    client.set_with("k", largest.clone(), SetOptions::expiring_after(ttl)).await.unwrap();
    assert!(stored(&client, "k").await.1.is_some_and(|own| own != lease));
    assert!(client.set("k", largest.clone()).await.unwrap().result);
    assert_eq!(stored(&client, "k").await, (largest.len(), None));

    let error = client.set("k", value(MAX_PUT_BYTES + 1)).await.unwrap_err();
    assert_eq!((error.kind(), error.maybe_applied()), (ErrorKind::TooLarge, false));
}

#[tokio::test]
async fn compare_and_swap_takes_a_large_value_and_keeps_the_lease() {
    let server = Cluster::with_operations(1).server(1).await;
    let client = patient([server.address.as_str()]);
    let (lease, large) = (client.grant_lease(Duration::from_secs(60)).await.unwrap().result.id, value(MAX_PUT_BYTES));
    assert!(!client.compare_and_swap("k", "old", large.clone()).await.unwrap().result, "the key is absent");
    client.set_with("k", "old", SetOptions::on_lease(lease)).await.unwrap();
    assert!(!client.compare_and_swap("k", "other", large.clone()).await.unwrap().result);
    assert!(client.compare_and_swap("k", "old", large.clone()).await.unwrap().result);
    assert_eq!(stored(&client, "k").await, (large.len(), Some(lease)));
    assert!(client.compare_and_swap("k", large, "new").await.unwrap().result);
    assert_eq!(stored(&client, "k").await, (3, Some(lease)));
}
