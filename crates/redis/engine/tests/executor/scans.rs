//! Orders under many changes: the promise of `SCAN`, and the positions of a list.

use std::collections::BTreeSet;

use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;
use redis_engine::{Bench, ClientId};

use crate::support::{Talk, strings};

/// How to scan, how many strings an element has in the reply, and how to add and to remove one.
const SCANS: [(&str, usize, &str, &str); 4] = [
    ("SCAN", 1, "SET NAME 1", "DEL NAME"),
    ("SSCAN key", 1, "SADD key NAME", "SREM key NAME"),
    ("HSCAN key", 2, "HSET key NAME 1", "HDEL key NAME"),
    ("ZSCAN key", 2, "ZADD key SCORE NAME", "ZREM key NAME"),
];

#[test]
fn a_scan_returns_all_that_stays_and_nothing_that_never_was() {
    for (seed, (scan, width, add, remove)) in (0..12).zip(SCANS.into_iter().cycle()) {
        let (mut bench, mut random) = (Bench::default(), Pcg64Mcg::seed_from_u64(seed));
        let request = |form: &str, name: u32, score: u32| {
            form.replace("NAME", &name.to_string()).replace("SCORE", &score.to_string())
        };
        let mut stays: BTreeSet<u32> = (0..600).step_by(2).collect();
        bench.run(&stays.iter().map(|name| request(add, *name, *name)).collect::<Vec<_>>().join("; "));
        let (mut ever, mut found, mut cursor) = (stays.clone(), BTreeSet::new(), "0".to_owned());
        for step in 0.. {
            // A new leader does not know the cursor.
            if step == 10 && seed >= 8 {
                bench.fail_over();
            }
            let id = bench.connect();
            let mut reply = strings(&bench.reply(id, &format!("{scan} {cursor} COUNT 7")));
            cursor = reply.remove(0);
            found.extend(reply.iter().step_by(width).map(|name| name.parse::<u32>().unwrap()));
            if cursor == "0" {
                assert!(step > 10, "{scan} has come in few steps");
                break;
            }
            for _ in 0..6 {
                let (name, adds) = (random.next_u32() % 600, random.next_u32() % 2 == 0);
                // Adding a member again changes its score.
                bench.ask(id, &request(if adds { add } else { remove }, name, random.next_u32() % 600));
                let _ = if adds { ever.insert(name) } else { stays.remove(&name) };
            }
        }
        assert!(stays.is_subset(&found) && found.is_subset(&ever), "{scan}, seed {seed}: {:?}", &stays - &found);
    }
}

/// The requests that add or remove these elements.
fn requests(form: &str, names: &[String]) -> String {
    let each: Vec<_> = names.iter().map(|name| form.replace("NAME", name).replace("SCORE", "1")).collect();
    each.join("; ")
}

/// Adds 300 elements, and checks that a scan finds them within twice the steps that it takes alone. Between two steps, `disturb`
/// gets the last element that was returned. Returns how many the scan has returned in all.
fn check_scan_ends(scan: &str, width: usize, add: &str, mut disturb: impl FnMut(&mut Bench, &str)) -> usize {
    let mut bench = Bench::default();
    let names: Vec<_> = (100..400).map(|number| number.to_string()).collect();
    bench.run(&requests(add, &names));
    let mut found = Vec::new();
    let mut cursor = "0".to_owned();
    for _ in 0..60 {
        let id = bench.connect();
        let mut reply = strings(&bench.reply(id, &format!("{scan} {cursor}")));
        cursor = reply.remove(0);
        found.extend(reply.into_iter().step_by(width));
        if cursor == "0" {
            assert!(names.iter().all(|name| found.contains(name)), "{scan} has missed an element");
            return found.len();
        }
        disturb(&mut bench, found.last().unwrap());
    }
    panic!("{scan} does not end");
}

#[test]
fn a_scan_ends_although_elements_are_inserted_ahead_of_it() {
    for (scan, width, add, remove) in SCANS {
        let mut inserted = Vec::new();
        check_scan_ends(scan, width, add, |bench, last| {
            // What the scan has passed is removed, so the collection stays bounded.
            let passed: Vec<_> = inserted.extract_if(.., |name: &mut String| name.as_str() <= last).collect();
            bench.run(&requests(remove, &passed));
            // These follow the next element, whether that is an old one or one of the last round.
            let next_old = (last[..3].parse::<u32>().unwrap() + 1).to_string();
            let next = inserted.iter().min().unwrap_or(&next_old).clone();
            inserted.extend((inserted.len()..25).map(|number| format!("{next}:{number:02}")));
            bench.run(&requests(add, &inserted));
        });
    }
}

#[test]
fn a_scan_ends_although_each_of_its_cursors_is_forgotten() {
    for (scan, width, add, _) in SCANS {
        check_scan_ends(scan, width, add, |bench, _| bench.fail_over());
    }
}

/// Starts a scan whose position takes 60 kB, so that 70 of them fill the table of cursors. Returns its cursor.
fn start_long_scan(bench: &mut Bench, id: ClientId) -> String {
    if bench.ask(id, "SELECT 1; DBSIZE") == "+OK :0" {
        let prefix = "x".repeat(60_000);
        bench.ask(id, &format!("SET {prefix}a 1; SET {prefix}b 1"));
    }
    strings(&bench.reply(id, "SCAN 0 COUNT 1")).remove(0)
}

#[test]
fn a_scan_ends_although_abandoned_scans_evict_its_cursors() {
    let returned = check_scan_ends("SCAN", 1, "SET NAME 1", |bench, last| {
        let id = bench.connect();
        let abandoned = if last < "150" { 80 } else { 0 };
        (0..abandoned).for_each(|_| _ = start_long_scan(bench, id));
    });
    assert!(returned > 300, "no cursor was evicted");
}

#[test]
fn scans_that_continue_evict_no_cursor_of_another_and_can_repeat_a_step() {
    let mut others = 0..80;
    let returned = check_scan_ends("SCAN", 1, "SET NAME 1", |bench, _| {
        let id = bench.connect();
        for _ in &mut others {
            let step = format!("SCAN {}", start_long_scan(bench, id));
            assert!(bench.reply(id, &step) == bench.reply(id, &step));
        }
    });
    assert_eq!(returned, 300);
}

/// Takes a new element and a random number. Returns the pivot, and whether the element goes after it.
type Place = fn(usize, u32) -> (usize, bool);

#[test]
fn a_list_keeps_its_order_when_thousands_are_inserted_at_one_place() {
    // Beside a fixed element, beside the latest, in turn on both sides of the latest, and anywhere.
    let places: [Place; 5] = [
        |_, _| (1, true),
        |_, _| (1, false),
        |new, _| (new - 1, true),
        |new, _| (new - 1, new % 2 == 0),
        |new, random| (random as usize % new, random >> 31 == 0),
    ];
    for (number, place) in places.into_iter().enumerate() {
        let (mut bench, mut random) = (Bench::default(), Pcg64Mcg::seed_from_u64(1));
        let (id, mut model) = (bench.connect(), vec![0, 1, 3, 2]);
        let mut requests = vec!["RPUSH list 0 1 3 2".to_owned()];
        for new in 4..2_000 {
            let (pivot, is_after) = place(new, random.next_u32());
            requests.push(format!("LINSERT list {} {pivot} {new}", if is_after { "AFTER" } else { "BEFORE" }));
            model.insert(model.iter().position(|old| *old == pivot).unwrap() + usize::from(is_after), new);
        }
        bench.ask(id, &format!("{}; LPUSH list 9000; RPUSH list 9001", requests.join("; ")));
        let expected: Vec<_> = [9_000].iter().chain(&model).chain(&[9_001]).map(usize::to_string).collect();
        assert!(strings(&bench.reply(id, "LRANGE list 0 -1")) == expected, "place {number}");
    }
}
