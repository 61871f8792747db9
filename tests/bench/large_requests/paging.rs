//! A client lists a range page by page, as Kubernetes does: every page is read at the revision of the first one.
//!
//! Each page carries the count of all remaining keys. A node that visits them to count them needs quadratic time, so ten times the
//! keys cost a hundred times as much, not ten. A node that has counts only for its latest revision is fast only while nothing
//! changes. The list is therefore repeated while another client creates and deletes keys in the range.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use etcd_api::{Client, DeleteRangeRequest, Method, RangeRequest, RangeResponse, RequestOp, TxnRequest, TxnResponse};
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_calls::put_of;

use crate::data::{self, Data, SMALL_VALUE_BYTES};
use crate::report::{line, line_with_goal, ms};
use crate::usage::Usage;

/// The page size of Kubernetes' clients.
const PAGE_KEYS: i64 = 500;
/// The large range has this many times the keys of the small one. The small one is listed as many times, because a single list
/// of it is too short for the resolution of the kernel's CPU times.
const SCALE: u32 = 10;
/// How many keys the other client creates, and how many it deletes, between two pages. The changes follow the pages rather than a
/// clock, so that every machine and every version of raftd does the same work.
const CHANGES_PER_PAGE: usize = 10;
/// Multiples of a prime that is larger than the number of keys reach every key once, in a scattered order.
const STRIDE: i64 = 2_654_435_761;
const GOAL_RATIO: f64 = 15.0;

/// The node's CPU time for one list.
struct Cost {
    unchanged: Duration,
    /// This includes the CPU time for the changes themselves.
    changing: Duration,
}

pub(crate) async fn measure(keys: i64) -> Result<()> {
    let fewer_keys = keys / i64::from(SCALE);
    println!("paging: by {PAGE_KEYS} through {fewer_keys} and {keys} keys, on a single node");
    let (small, large) = (cost(fewer_keys, SCALE).await?, cost(keys, 1).await?);
    let rows = [("unchanged", small.unchanged, large.unchanged), ("changing", small.changing, large.changing)];
    for (name, small, large) in rows {
        let ratio = large.div_duration_f64(small);
        let goal = format!("at most {GOAL_RATIO}");
        line_with_goal(&format!("ratio, {name}"), format!("{ratio:.1}"), goal, ratio <= GOAL_RATIO);
    }
    Ok(())
}

/// Measures and prints the mean cost of `lists` lists, on a new node.
async fn cost(keys: i64, lists: u32) -> Result<Cost> {
    let mut cluster = Cluster::start(1);
    let (address, usage) = (cluster.address(1), Usage::of(cluster.node(1)));
    let client = connect(&address).await;
    Data { keys, value_bytes: SMALL_VALUE_BYTES }.load(&client, None).await?;
    let mean_cpu_time = async |name: &str, mut writer: Option<Writer>| -> Result<Duration> {
        usage.wait_until_idle().await?;
        let before = usage.cpu_time()?;
        for _ in 0..lists {
            list(&client, keys, writer.as_mut()).await?;
        }
        let mean = (usage.cpu_time()? - before) / lists;
        line(&format!("CPU time, {keys} keys, {name}"), ms(mean));
        Ok(mean)
    };
    let writer = Writer { client: connect(&address).await, keys, changes: 0 };
    Ok(Cost {
        unchanged: mean_cpu_time("unchanged", None).await?,
        changing: mean_cpu_time("changing", Some(writer)).await?,
    })
}

/// Lists the range, and verifies that the pages together are the `keys` keys of one revision.
async fn list(client: &Client, keys: i64, mut writer: Option<&mut Writer>) -> Result<()> {
    let (mut request, mut remaining) = (RangeRequest { limit: PAGE_KEYS, ..data::range() }, keys);
    while remaining > 0 {
        let page: RangeResponse = client.call(Method::Range, &request).await.context("cannot read a page")?;
        if remaining == keys {
            request.revision = data::revision(page.header.clone())?;
        }
        let last_key = verify_page(&request, &page, remaining)?;
        request.key = [last_key, &[0]].concat().into();
        remaining -= PAGE_KEYS;
        if let Some(writer) = &mut writer {
            writer.change_keys().await?;
        }
    }
    Ok(())
}

/// Verifies a page that `remaining` keys were left for, and returns its last key.
fn verify_page<'a>(request: &RangeRequest, page: &'a RangeResponse, remaining: i64) -> Result<&'a [u8]> {
    let (keys, expected) = (i64::try_from(page.kvs.len())?, remaining.min(PAGE_KEYS));
    ensure!(keys == expected, "expected a page of {expected} keys, but received {keys}");
    ensure!(page.count == remaining, "{remaining} keys remain, but the page counts {}", page.count);
    ensure!(page.more == (remaining > keys), "{remaining} keys remain, but `more` is {}", page.more);
    let (first, last) = page.kvs.first().zip(page.kvs.last()).context("the page is empty")?;
    ensure!(first.key >= request.key, "the page starts before the requested key");
    ensure!(page.kvs.is_sorted_by(|left, right| left.key < right.key), "the keys of a page are not ascending");
    ensure!(page.kvs.iter().all(|kv| kv.mod_revision <= request.revision), "a page has a key of a later revision");
    Ok(&last.key)
}

/// The other client. It keeps the number of keys constant, but not their number after any given key.
struct Writer {
    client: Client,
    keys: i64,
    /// How many keys it has deleted so far, and how many it has created.
    changes: i64,
}

impl Writer {
    async fn change_keys(&mut self) -> Result<()> {
        let mut operations = Vec::new();
        for _ in 0..CHANGES_PER_PAGE {
            self.changes += 1;
            let number = self.changes * STRIDE % self.keys;
            let delete = DeleteRangeRequest { key: data::key(number).into(), ..DeleteRangeRequest::default() };
            let new_key = format!("{}/new", data::key(self.keys - 1 - number));
            let put = put_of(new_key, vec![b'w'; SMALL_VALUE_BYTES]);
            operations.push(RequestOp { request_delete_range: Some(Box::new(delete)), ..RequestOp::default() });
            operations.push(RequestOp { request_put: Some(Box::new(put)), ..RequestOp::default() });
        }
        let request = TxnRequest { success: operations, ..TxnRequest::default() };
        let response: TxnResponse = self.client.call(Method::Txn, &request).await.context("cannot change keys")?;
        let deletions = response.responses.iter().filter_map(|response| response.response_delete_range.as_ref());
        let deleted = deletions.filter(|deletion| deletion.deleted == 1).count();
        ensure!(deleted == CHANGES_PER_PAGE, "expected {CHANGES_PER_PAGE} deleted keys, but there were {deleted}");
        Ok(())
    }
}
