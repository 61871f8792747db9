//! What the data browser reads from a follower's map.

use std::time::Duration;

use bytes::Bytes;
use redis_engine::Bench;
use redis_engine::inspect::{Cell, Cursor, Excerpt, Grant, Inspector, Item, Listing, MAX_NAME_BYTES, Part};

use crate::support::{MIB, Talk, ending_in, fill};

/// The time at which a bench starts.
const START: Duration = Duration::from_secs(1_700_000_000);

fn inspector(bench: &Bench) -> Inspector {
    Inspector::new(bench.state().read_only_draft(), vec![Grant::default()], START)
}

fn shown(excerpt: &Excerpt) -> String {
    String::from_utf8(excerpt.bytes.to_vec()).unwrap()
}

/// The items of all pages.
fn items(mut read: impl FnMut(&Cursor) -> Listing) -> Vec<String> {
    let mut lines = Vec::new();
    let mut next = Some(Cursor::default());
    while let Some(cursor) = next {
        assert!(cursor.from.len() <= MAX_NAME_BYTES);
        let listing = read(&cursor);
        lines.extend(listing.items.iter().map(|item| match item {
            Item::Folder(prefix, keys) => format!("{} {keys}", prefix.escape_ascii()),
            Item::Key(name, summary) => format!("{} {} {}", shown(name), summary.kind, summary.length),
        }));
        next = listing.next;
    }
    lines
}

/// The rows of each page of a key in database 0.
fn pages(bench: &Bench, key: &'static str, part: &Part) -> Vec<Vec<String>> {
    let text = |cell: &Cell| match cell {
        Cell::Data(excerpt) => shown(excerpt),
        Cell::Text(text) => text.clone(),
        Cell::Time(time_ms) => format!("@{}", time_ms - START.as_millis() as i64),
        Cell::Fields { pairs, has_more } => {
            Vec::from_iter(pairs.iter().flatten().map(shown)).join(",") + if *has_more { ",…" } else { "" }
        }
    };
    let mut pages = Vec::new();
    let mut offset = 0;
    loop {
        let contents = inspector(bench).database(0).contents(&key.into(), part, offset).unwrap();
        pages.push(contents.rows.iter().map(|row| Vec::from_iter(row.iter().map(text)).join(" ")).collect());
        if contents.end == contents.total {
            return pages;
        }
        offset = contents.end as u32;
    }
}

fn send(bench: &mut Bench, words: &[impl AsRef<[u8]>]) {
    let mut request = Vec::new();
    redis_resp::encode_request(words, &mut request);
    let id = bench.connect();
    assert!(!bench.send(id, &request).starts_with(b"-"));
}

#[test]
fn keys_form_folders_at_each_colon_whatever_the_size_of_a_page() {
    let mut bench = Bench::default();
    bench.run(r#"MSET "" 1 a 22 a: 1 a::x 1 a:b:1 1 a:B:2 1 "\xff:\xff" 1; ZADD a:z 1 m 2 n; SELECT 15; SADD s 1"#);
    let mut inspector = inspector(&bench);
    for limit in [1, 2, 100] {
        let mut database = inspector.database(0);
        assert_eq!(items(|at| database.list(b"", at, limit)), [" string 1", "a string 2", "a: 5", "\\xff: 1"]);
        assert_eq!(
            items(|at| database.list(b"a:", at, limit)),
            ["a: string 1", "a:: 1", "a:B: 1", "a:b: 1", "a:z zset 2"]
        );
        assert_eq!(items(|at| database.search(b"A:b", at, limit)), ["a:B:2 string 1", "a:b:1 string 1"]);
    }
    assert_eq!([0, 1, 15].map(|number| inspector.database(number).key_count()), [8, 0, 1]);
}

#[test]
fn names_counts_and_cursors_reveal_only_what_is_granted() {
    let mut bench = Bench::default();
    bench.run("MSET a:1 v a:2 v a:3 v b:1 v c:1 v; SELECT 1; SET a v; SELECT 10; SET a v; SELECT 2; SET a v");
    let ranges = [("app/", "app0"), ("redis/0/a:2", "redis/0/a:2\0"), ("redis/0/c", "redis/10")];
    let grants = ranges.map(|(start, end)| Grant { start: start.into(), end: Some(end.into()) });
    let mut inspector = Inspector::new(bench.state().read_only_draft(), grants.into(), START);
    assert_eq!([0, 1, 2, 10].map(|number| inspector.database(number).key_count()), [2, 1, 0, 0]);

    let mut database = inspector.database(0);
    assert_eq!(items(|at| database.list(b"", at, 1)), ["a: 1", "c: 1"]);
    assert_eq!(items(|at| database.search(b"1", at, 1)), ["c:1 string 1"]);
    assert_eq!(database.list(b"", &Cursor::default(), 1).next, Some(Cursor { from: "c:1".into(), skip: 0 }));
    assert_eq!(database.batch(b"a:", Bytes::new()).keys, ["a:2"]);
    for hidden in ["a:1", "a:3", "b:1"].map(Bytes::from) {
        assert_eq!(database.summary(&hidden), None);
        assert_eq!(database.contents(&hidden, &Part::Elements, 0), None);
    }
}

#[test]
fn a_key_is_hidden_once_it_has_expired() {
    let mut bench = Bench::default();
    bench.run("SET a v EX 1; SET b v EX 5; SET c v");
    let later = START + Duration::from_secs(2);
    let mut inspector = Inspector::new(bench.state().read_only_draft(), vec![Grant::default()], later);
    let mut database = inspector.database(0);
    assert_eq!(database.contents(&"a".into(), &Part::Elements, 0), None);
    assert_eq!(items(|at| database.list(b"", at, 9)), ["b string 1", "c string 1"]);
    assert_eq!(database.summary(&"b".into()).unwrap().ttl_ms, Some(3_000));
}

#[test]
fn long_names_are_cut_and_each_is_listed_once() {
    let mut bench = Bench::default();
    for length in 1..=5 {
        send(&mut bench, &["SET", &format!("{}:{length}", "x".repeat(MIB)), &"v".repeat(length)]);
    }
    let mut inspector = inspector(&bench);
    let mut database = inspector.database(0);
    let wanted = Vec::from_iter((1..=5).map(|length| format!("{} string {length}", "x".repeat(MAX_NAME_BYTES))));
    assert_eq!(items(|at| database.list(b"", at, 2)), wanted);
    assert_eq!(database.search(b"y", &Cursor::default(), 100).next.unwrap().skip, 4, "a search pauses after 4 MiB");
    assert_eq!(database.batch(b"x", Bytes::new()).keys.len(), 1);
    assert_eq!(database.list(b"", &Cursor { from: "x".into(), skip: usize::MAX }, 2).items, []);
}

#[test]
fn every_table_has_pages() {
    let mut bench = Bench::default();
    for request in
        ["RPUSH l e#", "HSET h f# v#", "SADD s m#", "ZADD z #.5 m#", "XADD x #-0 f #", "XGROUP CREATE x g# 0"]
    {
        fill(&mut bench, 60, request);
    }
    bench.advance(Duration::from_millis(7));
    fill(&mut bench, 60, "XREADGROUP GROUP g9 c# COUNT 1 STREAMS x >");
    for (key, part, first, last) in [
        ("l", Part::Elements, "0 e1", "59 e60"),
        ("h", Part::Elements, "f1 v1", "f9 v9"),
        ("s", Part::Elements, "m1", "m9"),
        ("z", Part::Elements, "1.5 m1", "60.5 m60"),
        ("x", Part::Elements, "1-0 f,1", "60-0 f,60"),
        ("x", Part::Groups, "g1 0 0 60 0-0", "g9 60 60 0 60-0"),
        ("x", Part::Consumers("g9".into()), "c1 1 @7", "c9 1 @7"),
        ("x", Part::Pending("g9".into()), "1-0 c1 1 @7", "60-0 c60 1 @7"),
    ] {
        let pages = pages(&bench, key, &part);
        assert_eq!(Vec::from_iter(pages.iter().map(Vec::len)), [50, 10], "{key} {part:?}");
        assert_eq!([&pages[0][0], &pages[1][9]], [first, last]);
        let beyond = inspector(&bench).database(0).contents(&key.into(), &part, u32::MAX).unwrap();
        assert_eq!((beyond.rows.len(), beyond.total), (0, 60));
    }
    assert!(pages(&bench, "l", &Part::Groups).concat().is_empty());
    assert!(pages(&bench, "x", &Part::Pending("unknown".into())).concat().is_empty());
}

#[test]
fn a_long_string_is_divided_between_characters() {
    let mut bench = Bench::default();
    let string = "€".repeat(200_000);
    send(&mut bench, &["SET", "s", &string]);
    let pieces = pages(&bench, "s", &Part::Elements).concat();
    assert_eq!(pieces.len(), 3);
    assert!(pieces.concat() == string);
    let within = inspector(&bench).database(0).contents(&"s".into(), &Part::Elements, 599_999).unwrap();
    assert_eq!(within.start..within.end, 599_997..600_000);
}

#[test]
fn large_elements_are_cut_and_end_their_page_early() {
    let mut bench = Bench::default();
    let id = bench.connect();
    for _ in 0..5 {
        bench.send(id, &ending_in(&["RPUSH", "l"], 100_000));
    }
    let list = pages(&bench, "l", &Part::Elements);
    assert_eq!(Vec::from_iter(list.iter().map(Vec::len)), [4, 1]);
    assert_eq!(list[1][0].len(), "4 ".len() + (64 << 10));

    bench.run(&format!("XADD x 1-0{}", " f v".repeat(101)));
    assert_eq!(pages(&bench, "x", &Part::Elements), [[format!("1-0 {}…", "f,v,".repeat(100))]]);
}

#[test]
fn a_hash_shows_the_deadlines_of_its_fields() {
    let mut bench = Bench::default();
    bench.run("HSET h a 1 b 2; HEXPIRE h 9 FIELDS 1 a");
    assert_eq!(pages(&bench, "h", &Part::Elements), [["a 1 @9000", "b 2 never"]]);
}
