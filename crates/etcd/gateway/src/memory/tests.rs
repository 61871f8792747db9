//! Greedy connections beside modest ones, on a node with 512 MiB.

use futures_util::FutureExt;

use super::*;

const POOL_BYTES: usize = 64 << 20;

fn pool() -> Arc<Pool> {
    Arc::new(Pool::new(POOL_BYTES))
}

fn message(account: &Arc<Account>, size_bytes: usize) -> Result<Charge, Status> {
    let mut charge = account.charge();
    charge.add(size_bytes).map(|()| charge)
}

/// Takes messages of this size until one is refused.
fn fill(account: &Arc<Account>, size_bytes: usize) -> Vec<Charge> {
    std::iter::from_fn(|| message(account, size_bytes).ok()).collect()
}

#[test]
fn a_connection_takes_only_its_share_and_returns_it() {
    let pool = pool();
    let greedy = Account::new(&pool);
    let held = fill(&greedy, 1 << 20);
    assert_eq!(held.len() << 20, max_connection_bytes(POOL_BYTES));
    assert!(
        message(&greedy, 1 << 20).unwrap_err().message.starts_with("the messages of this connection exceed 32 MiB")
    );

    drop(held);
    assert_eq!(pool.held_bytes(), 0);
}

#[test]
fn greedy_connections_leave_room_for_the_largest_request_of_a_modest_one() {
    let pool = pool();
    let greedy: Vec<_> = (0..6).map(|_| Account::new(&pool)).collect();
    let _held: Vec<_> = greedy.iter().map(|account| fill(account, 500_000)).collect();

    assert!(message(&Account::new(&pool), crate::MAX_REQUEST_BYTES).is_ok());
    assert_eq!(message(&greedy[1], 500_000).unwrap_err(), errors::TOO_MANY_REQUESTS);
}

#[test]
fn a_burst_of_a_few_connections_may_take_most_of_the_pool() {
    let pool = pool();
    let accounts = [(); 2].map(|()| Account::new(&pool));

    let burst: Result<Vec<_>, _> = accounts.iter().cycle().take(56).map(|account| message(account, 1 << 20)).collect();
    assert!(burst.is_ok());
}

#[test]
fn small_messages_and_open_streams_pass_in_a_full_pool_even_on_a_greedy_connection() {
    let pool = pool();
    let greedy = Account::new(&pool);
    let mut held = fill(&greedy, SMALL_BYTES + 1_000);
    for _ in 0..1_000 {
        held.extend(fill(&Account::new(&pool), 100_000));
    }
    assert!(message(&Account::new(&pool), 100_000).is_err() && pool.held_bytes() <= POOL_BYTES);

    assert!(message(&greedy, SMALL_BYTES).is_ok());
    assert!(greedy.hold(vec![0; SMALL_BYTES]).is_ok());

    let mut renewals = greedy.charge();
    renewals.use_for_stream();
    assert_eq!(renewals.add(STREAM_BYTES), Ok(()));
    assert!(renewals.add(1).is_err(), "a large request is no renewal");
}

#[test]
fn a_flood_of_calls_leaves_room_for_modest_connections_and_for_giving_back() {
    let pool = pool();
    let greedy = Account::new(&pool);
    let flood = |method| std::iter::from_fn(|| greedy.begin_call(method).ok()).collect::<Vec<_>>();
    let puts = flood(Method::Put);
    assert_eq!(puts.len(), POOL_BYTES / CALL_BYTES);

    assert!(Account::new(&pool).begin_call(Method::Put).is_ok());
    for method in [Method::LeaseKeepAlive, Method::LeaseRevoke, Method::Unlock, Method::Resign, Method::DeleteRange] {
        assert!(greedy.begin_call(method).is_ok(), "{method:?}");
    }
    assert!(greedy.begin_call(Method::Status).is_ok() && greedy.begin_call(Method::HealthCheck).is_ok());
    assert_eq!(flood(Method::DeleteRange).len(), puts.len(), "those are bounded too");

    let unread: Vec<_> = puts.into_iter().map(|_| greedy.hold(vec![0]).unwrap()).collect();
    assert!(greedy.begin_call(Method::Put).is_err(), "a call counts until its response is written");
    drop(unread);
    assert_eq!(pool.calls.load(Ordering::Relaxed), 0);
}

#[test]
fn reads_wait_only_for_those_of_their_own_connection_and_kind() {
    let pool = pool();
    let greedy = Account::new(&pool);
    let flood = |kind| (0..=MAX_READS).filter_map(|_| greedy.turn_to_read(kind).now_or_never()).collect::<Vec<_>>();

    let turns = [Consistency::Lease, Consistency::Local].map(flood);
    assert_eq!(turns.each_ref().map(Vec::len), [MAX_READS; 2]);
    assert!(Account::new(&pool).turn_to_read(Consistency::Lease).now_or_never().is_some());
}
