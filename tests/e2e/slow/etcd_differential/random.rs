//! Rounds of random requests. After each round, watches replay its revisions, and the history is compacted.

use etcd_api::*;
use raftd_tests::etcd_bulk::batches;
use raftd_tests::etcd_calls::{all_keys, put_of};

use super::generator::Generator;
use super::pair::{Pair, Version};
use super::server::Protocol;
use super::setting;
use super::watches::Watch;

/// What a test's rounds consist of.
struct Rounds {
    seed: u64,
    /// How many there are for every ten that `ETCD_ROUNDS` asks for.
    share: usize,
    requests: usize,
    /// The length of the prefix that all keys have in common.
    prefix_bytes: usize,
    /// How many keys each round writes first, between those that the requests name.
    filler_keys: usize,
}

const SMALL: Rounds = Rounds { seed: 27, share: 10, requests: 200, prefix_bytes: 0, filler_keys: 0 };

#[tokio::test]
async fn random_requests_get_the_responses_of_etcd_3_4() {
    run(Version::V3_4, Rounds { seed: 34, ..SMALL }).await;
}

#[tokio::test]
async fn random_requests_get_the_responses_of_etcd_3_5() {
    run(Version::V3_5, SMALL).await;
}

#[tokio::test]
async fn random_requests_with_long_keys_get_the_responses_of_etcd() {
    run(Version::V3_5, Rounds { seed: 1, share: 2, requests: 100, prefix_bytes: 4_095, ..SMALL }).await;
}

#[tokio::test]
async fn random_requests_over_many_keys_get_the_responses_of_etcd() {
    run(Version::V3_5, Rounds { seed: 2, share: 3, requests: 30, filler_keys: 1_500, ..SMALL }).await;
}

async fn run(version: Version, rounds: Rounds) {
    let Some(mut pair) = Pair::start(version).await else { return };
    let mut generator = Generator::new(rounds.seed, &vec![b'p'; rounds.prefix_bytes]);
    let filler = |number| put_of(format!("{}-{number}", ["a/1", "a/2", "b"][number % 3]), ["x", "y"][number % 2]);
    let filler: Vec<_> = (0..rounds.filler_keys).map(filler).collect();
    let (mut succeeded, mut failed, mut events) = (0, 0, 0);
    pair.range(all_keys()).await.unwrap();
    for _ in 0..(setting("ETCD_ROUNDS").unwrap_or(10) * rounds.share).div_ceil(10) {
        for txn in batches(&filler) {
            pair.txn(txn).await.unwrap();
        }
        let first = pair.revision + 1;
        for _ in 0..rounds.requests {
            prepare(&mut pair, &mut generator);
            *(if request(&mut pair, &mut generator).await { &mut succeeded } else { &mut failed }) += 1;
        }
        for _ in 0..3 {
            prepare(&mut pair, &mut generator);
            if let Some(watch) = Watch::open(&mut pair, generator.watch(first)).await {
                events += watch.compare_events(&mut pair).await;
            }
        }
        // A revision that is compacted already, or in the future, must get the same error.
        let _ = pair.compact(generator.compaction()).await;
        pair.assert_no_difference();
    }
    eprintln!("{succeeded} equal responses, {failed} equal errors, {events} equal events, {} revisions", pair.revision);
    assert!(succeeded > 2 * failed && failed > succeeded / 20, "the requests are neither all valid nor mostly invalid");
    assert!(events > 0, "the watches have compared nothing");
}

fn prepare(pair: &mut Pair, generator: &mut Generator) {
    generator.revision = pair.revision;
    pair.protocol = if generator.chance(3) { Protocol::Json } else { Protocol::Grpc };
}

/// Sends one request to both servers, and returns whether it has succeeded.
async fn request(pair: &mut Pair, generator: &mut Generator) -> bool {
    let id = generator.lease();
    match generator.below(20) {
        0..5 => pair.put(generator.put()).await.is_ok(),
        5..9 => pair.range(generator.range()).await.is_ok(),
        9 => pair.delete(generator.delete()).await.is_ok(),
        10..16 => pair.txn(generator.txn()).await.is_ok(),
        16 | 17 => {
            let ttl = if generator.chance(10) { 9_000_000_001 } else { 3_600 + generator.below(9) };
            pair.call::<LeaseResponse>(Method::LeaseGrant, LeaseGrantRequest { ttl, id }).await.is_ok()
        }
        18 if generator.chance(2) => pair.call::<HeaderResponse>(Method::LeaseRevoke, LeaseId { id }).await.is_ok(),
        18 => pair.call::<LeaseLeasesResponse>(Method::LeaseLeases, Empty {}).await.is_ok(),
        _ => {
            let request = LeaseTimeToLiveRequest { id, keys: generator.chance(2) };
            pair.call::<LeaseTimeToLiveResponse>(Method::LeaseTimeToLive, request).await.is_ok()
        }
    }
}
