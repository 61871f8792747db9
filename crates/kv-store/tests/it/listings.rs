//! Listings: any number of keys, page by page, at any revision.

use bytes::Bytes;
use kv_store::ops::{Get, KeyValue, Op, Page, Read, Write};
use kv_store::protocol::{At, Direction, LISTED_BYTES, Listed, Listing, PinId, Span, Wanted};
use kv_store::{Command, Keys, KvStore, Refusal, Revision, Stamp};

use crate::ops::{all_of, put, restored};
use crate::support::{Shop, bytes};

/// What a listing has returned, and what that took.
#[derive(Debug, Default)]
pub(crate) struct Whole {
    pub(crate) page: Page,
    requests: usize,
    visited: usize,
}

fn one_page(store: &KvStore, listing: &Listing) -> Result<(Listed, usize), Refusal> {
    let (payload, visited) =
        store.read(&Read::List { listings: vec![listing.clone()], pin: PinId(1), keeps_pin: false }, Stamp(0));
    Ok((Listed::from_payload(&payload?).unwrap().remove(0), visited))
}

/// Reads all pages, as a client does.
pub(crate) fn list(store: &KvStore, spans: Vec<Span>, wanted: Wanted) -> Result<Whole, Refusal> {
    let (mut listing, mut whole) = (Listing { spans, wanted }, Whole::default());
    while !listing.spans.is_empty() && whole.page.next.is_none() {
        let (Listed { items, counted, beyond, spans, rest }, visited) = one_page(store, &listing)?;
        (whole.requests, whole.visited) = (whole.requests + 1, whole.visited + visited);
        listing.wanted.limit -= items.len() as u64;
        whole.page.items.extend(items.into_iter().map(|listed| listed.item));
        (whole.page.counted, whole.page.next) = (whole.page.counted + counted, beyond);
        listing.spans.drain(..spans);
        if let (Some(Span::Stored(keys, _)), Some(rest)) = (listing.spans.first_mut(), rest) {
            *keys = rest;
        }
    }
    Ok(whole)
}

fn everything(at: At) -> Vec<Span> {
    vec![Span::Stored(Keys::Prefix(Bytes::new()), at)]
}

fn wanted(limit: u64, count: bool, direction: Direction) -> Wanted {
    Wanted { limit, count, direction, value_part: Wanted::WHOLE_VALUES }
}

fn name(number: u64) -> String {
    format!("{number:05}")
}

#[test]
fn pages_and_counts_of_the_past_are_those_of_its_time() {
    let mut shop = Shop::of_any_size();
    let mut states: Vec<(Revision, Vec<KeyValue>)> = Vec::new();
    for round in 1..=6_u64 {
        let puts = (0..2_500).map(|step| put(&name((step * (round + 1) + round) % 6_000), &name(round)));
        let range = Keys::range(bytes(&name(round * 700)), Some(bytes(&name(round * 700 + 1_500))));
        for op in [all_of(puts), Op::Delete(range)] {
            shop.write(&Write::Op(op)).unwrap();
            let now = shop.store.read(&Read::Op(Op::Get(Get::all(Keys::Prefix(Bytes::new())))), Stamp(0)).0.unwrap();
            let [kv_store::ops::OpResult::Got(page)] = &*kv_store::ops::OpResult::from_payload(&now).unwrap() else {
                panic!()
            };
            states.push((shop.store.revision(), page.items.clone()));
        }
    }
    let middle = Keys::range(bytes(&name(1_000)), Some(bytes(&name(5_000))));
    for store in [&shop.store, &restored(&shop.store)] {
        for (revision, state) in &states {
            for (direction, limit) in
                [(Direction::Ascending, 1_100), (Direction::Descending, u64::MAX), (Direction::Descending, 3)]
            {
                let mut expected: Vec<_> = state.iter().filter(|item| middle.contains(&item.key)).cloned().collect();
                if direction == Direction::Descending {
                    expected.reverse();
                }
                let beyond = expected.split_off(expected.len().min(limit as usize));
                let read = |count| {
                    list(
                        store,
                        vec![Span::Stored(middle.clone(), At::Named(*revision))],
                        wanted(limit, count, direction),
                    )
                };
                let counted = Page { items: expected, counted: beyond.len() as u64, next: None };
                assert_eq!(read(true).unwrap().page, counted, "{direction:?} at {revision}");
                let next = beyond.first().map(|item| item.key.clone());
                assert_eq!(read(false).unwrap().page, Page { counted: 0, next, ..counted });
            }
        }
    }
}

/// So paging with a count on each page takes linear time.
#[test]
fn a_count_visits_only_the_keys_that_were_created_or_deleted_since() {
    let mut shop = Shop::of_any_size();
    shop.fill("", 20_000);
    let revision = shop.store.revision();
    shop.fill("", 20_000);
    shop.set("new", "").unwrap();
    shop.delete("0019999").unwrap();
    let Whole { page, requests, visited } =
        list(&shop.store, everything(At::Named(revision)), wanted(10, true, Direction::Ascending)).unwrap();
    assert_eq!((page.items.len(), page.counted, requests), (10, 19_990, 1));
    assert!(visited < 40, "{visited} visits");
}

#[test]
fn keys_that_were_deleted_before_a_revision_cost_its_readers_nothing() {
    let mut shop = Shop::of_any_size();
    shop.fill("gone/", 20_000);
    shop.apply(Command::DeletePrefix { prefix: "gone/".into() }).unwrap();
    let revision = shop.set("kept", "").unwrap().revision;
    let whole =
        list(&shop.store, everything(At::Named(revision)), wanted(u64::MAX, true, Direction::Ascending)).unwrap();
    assert_eq!((whole.page.items.len(), whole.visited), (1, 1));
}

#[test]
fn a_page_is_small_and_a_value_can_be_read_in_parts() {
    let mut shop = Shop::of_any_size();
    let value: String = (0..150_000_u32).map(|place| char::from(b'a' + (place % 23) as u8)).collect();
    ["a", "b"].into_iter().for_each(|key| drop(shop.set(key, &value).unwrap()));
    let read = |value_part| {
        let wanted = Wanted { value_part, ..wanted(u64::MAX, false, Direction::Ascending) };
        let items = one_page(&shop.store, &Listing { spans: everything(At::Now), wanted }).unwrap().0.items;
        assert!(items.iter().all(|listed| listed.value_bytes == 150_000));
        items.into_iter().map(|listed| listed.item.value).collect::<Vec<_>>()
    };
    let (first, second) = value.split_at(LISTED_BYTES as usize);
    assert_eq!(read(Wanted::WHOLE_VALUES), [&*value]);
    assert_eq!(read(0..LISTED_BYTES), [first]);
    assert_eq!(read(LISTED_BYTES..2 * LISTED_BYTES), [second]);
    assert_eq!(read(Wanted::NO_VALUES), ["", ""]);
}

#[test]
fn only_a_read_that_has_begun_sees_a_compacted_revision_and_only_while_it_is_pinned() {
    let mut shop = Shop::of_any_size();
    shop.fill("", 3_000);
    let revision = shop.store.revision();
    shop.store.pin(Some(revision));
    shop.apply(Command::DeletePrefix { prefix: Bytes::new() }).unwrap();
    let oldest = shop.set("later", "").unwrap().revision;
    shop.write(&Write::Compact(oldest)).unwrap();
    let count = |shop: &Shop, at| {
        list(&shop.store, everything(at), wanted(u64::MAX, true, Direction::Ascending))
            .map(|whole| whole.page.items.len())
    };
    (0..30).for_each(|_| drop(shop.set("later", "")));
    assert_eq!(count(&shop, At::Named(revision)), Err(Refusal::Compacted { oldest }));
    assert_eq!(count(&shop, At::Pinned(revision)), Ok(3_000));
    assert_eq!(restored(&shop.store), shop.store, "a pin is no state");

    shop.store.pin(None);
    // It frees only a part of the deletion, and that is enough.
    shop.set("later", "").unwrap();
    assert_eq!(count(&shop, At::Pinned(revision)), Err(Refusal::Compacted { oldest }));
}

#[test]
fn a_read_that_began_in_the_empty_store_outlasts_the_first_operation() {
    let mut shop = Shop::of_any_size();
    shop.write(&Write::Op(put("a", "1"))).unwrap();
    let keys = Keys::Prefix(Bytes::new());
    let read = |at| list(&shop.store, vec![Span::Stored(keys.clone(), at)], Wanted::of(&Get::all(keys.clone())));
    assert_eq!(read(At::Pinned(Revision(0))).unwrap().page, Page::default());
    assert!(matches!(read(At::Named(Revision(0))), Err(Refusal::Compacted { .. })));
}
