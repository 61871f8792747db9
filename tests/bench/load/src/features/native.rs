//! raftd's own protocol, through `kv-client`. etcd does the same work through its API.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use kv_client::{Client, Compare, Consistency, Get, Keys, KeysNotice, KeysWatch, KeysWatchRequest, Op, Revision, Txn};

use super::keys::{self, CALLS, VALUE_BYTES, filled};
use super::stage::{PREFIX, Run, Stage, drawn, in_turn, key, many, value};
use super::upkeep::{self, LEASES};
use super::watches::{self, WATCHES, history_with_quiet_keys, quiet_key};

/// Each has raftd's work, and then etcd's.
pub(super) const FEATURES: &[(&str, Run, Run)] = &[
    ("native set", |stage| Box::pin(sets(stage)), |stage| Box::pin(keys::puts(stage, false))),
    ("native get", |stage| Box::pin(gets(stage)), |stage| Box::pin(keys::gets(stage, false))),
    ("native transaction", |stage| Box::pin(transactions(stage)), |stage| Box::pin(keys::transactions(stage))),
    ("native range", |stage| Box::pin(ranges(stage)), |stage| Box::pin(keys::ranges(stage, VALUE_BYTES, keys::all()))),
    ("native deletion", |stage| Box::pin(deletion(stage)), |stage| Box::pin(keys::deletion(stage, false))),
    ("native keep-alive", |stage| Box::pin(keep_alives(stage)), |stage| Box::pin(upkeep::keep_alives(stage))),
    ("native watches start", |stage| Box::pin(starts(stage)), |stage| Box::pin(watches::starts(stage))),
    (
        "native watches resume",
        |stage| Box::pin(resumptions(stage)),
        |stage| Box::pin(watches::resumptions(stage, false)),
    ),
    ("native events", |stage| Box::pin(one_prefix(stage)), |stage| Box::pin(watches::one_prefix(stage))),
];

async fn connect(stage: &Stage) -> Result<Client> {
    let client = Client::builder([&stage.endpoint]).build()?;
    client.set("session", "open").await?;
    Ok(client)
}

/// The client of a server with the keys of the stage, and their number.
async fn with_keys(stage: &Stage) -> Result<(Client, usize)> {
    let (_, count) = filled(stage, VALUE_BYTES).await?;
    Ok((connect(stage).await?, count))
}

async fn sets(stage: &Stage) -> Result<u64> {
    let (client, count) = with_keys(stage).await?;
    let set = async |call| Ok(client.set(key(drawn(call, count)), value(call, VALUE_BYTES)).await?);
    stage.measure(many(stage.repeats(CALLS), set)).await
}

async fn gets(stage: &Stage) -> Result<u64> {
    let (client, count) = with_keys(stage).await?;
    let get = async |call| client.get(key(drawn(call, count)), Consistency::Linearizable).await?.item.context("no key");
    stage.measure(many(stage.repeats(CALLS), get)).await
}

async fn transactions(stage: &Stage) -> Result<u64> {
    let (client, count) = with_keys(stage).await?;
    let transact = async |call| {
        let written = key(drawn(call, count));
        let ops = [Op::set(written.clone(), value(call, VALUE_BYTES)), Op::get(key(call % count))];
        Ok(client.txn(Txn::if_all([Compare::exists(written)]).then(ops)).await?)
    };
    stage.measure(many(stage.repeats(CALLS), transact)).await
}

async fn ranges(stage: &Stage) -> Result<u64> {
    let (client, count) = with_keys(stage).await?;
    let read_all = async |_| {
        let get = Get { keys: Keys::Prefix(PREFIX.into()), limit: u64::MAX, keys_only: false, count: false };
        let (mut range, mut found) = (client.range(get, None, Consistency::Linearizable).await?, 0);
        while let Some(page) = range.next().await? {
            found += page.len();
        }
        ensure!(found == count, "a range has {found} of {count} keys");
        Ok(())
    };
    stage.measure(in_turn(4, read_all)).await
}

async fn deletion(stage: &Stage) -> Result<u64> {
    let (client, _) = with_keys(stage).await?;
    stage.measure(async { Ok(client.delete_prefix(PREFIX).await?) }).await
}

async fn keep_alives(stage: &Stage) -> Result<u64> {
    let client = connect(stage).await?;
    let grant = async |_| Ok(client.grant_lease(Duration::from_secs(600)).await?.result.id);
    let leases = many(stage.size(LEASES), grant).await?;
    let renew =
        async |call: usize| Ok(client.keep_alive(*leases.get(call % leases.len()).context("no lease")?).await?);
    stage.measure(many(4 * leases.len(), renew)).await
}

async fn starts(stage: &Stage) -> Result<u64> {
    let (client, _) = with_keys(stage).await?;
    let watch = async |number| Ok(client.watch_keys(KeysWatchRequest::key(key(number))).await?);
    stage.measure(many(stage.size(WATCHES), watch)).await
}

async fn receive_changes(watch: &mut KeysWatch, mut wanted: usize) -> Result<()> {
    while wanted > 0 {
        wanted -= usize::from(matches!(watch.next().await?, KeysNotice::Change(_)));
    }
    Ok(())
}

async fn resumptions(stage: &Stage) -> Result<u64> {
    let (_, first) = history_with_quiet_keys(stage).await?;
    let client = connect(stage).await?;
    let resume = async |number| {
        let request = KeysWatchRequest::key(quiet_key(number)).starting_at(Revision(first.try_into()?));
        let mut watch = client.watch_keys(request).await?;
        receive_changes(&mut watch, 1).await.map(|()| watch)
    };
    stage.measure(many(stage.size(WATCHES / 2), resume)).await
}

async fn one_prefix(stage: &Stage) -> Result<u64> {
    let (client, count) = (connect(stage).await?, stage.size(1_000));
    let mut watch = client.watch_keys(KeysWatchRequest::prefix(PREFIX)).await?;
    let writes = many(count, async |call| Ok(client.set(key(call), value(call, VALUE_BYTES)).await?));
    stage.measure(async { tokio::try_join!(writes, receive_changes(&mut watch, count)) }).await
}
