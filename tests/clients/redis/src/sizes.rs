//! Large collections: they are read whole, in ranges and by scans, combined, sorted and drained. `sizes.txt` has the requests.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};

use crate::frame::{Word, words};
use crate::twins::Twins;

const ELEMENTS_PER_PIPELINE: usize = 1_000;
/// Multiplying by this prime shuffles the numbers below any smaller bound.
const SHUFFLE: usize = 1_000_000_007;

/// The arguments that add the element with this number.
type Element = fn(usize) -> String;

const COLLECTIONS: [(&str, Element); 7] = [
    ("rpush list", |number| number.to_string()),
    // A few values are too long for a leaf of the tree.
    ("hset hash", |number| format!("field:{number} {}", "v".repeat(if number % 97 == 0 { 900 } else { 9 }))),
    ("sadd set", |number| number.to_string()),
    ("sadd evens", |number| (2 * number).to_string()),
    // Three members share each score.
    ("zadd zset", |number| format!("{}.5 {number}", number / 3 * 3)),
    ("zadd names", |number| format!("0 {number}")),
    ("mset", |number| format!("weight:{number} -{number}")),
];

/// Each with the number of strings that an element has in its replies.
const SCANS: [(&str, usize); 4] = [("scan", 1), ("sscan set", 1), ("hscan hash", 2), ("zscan zset", 2)];

/// Compares collections that have so many elements each, in this version of the protocol.
pub(crate) fn play(twins: &mut Twins<'_>, elements: usize, protocol: u8) -> Result<()> {
    twins.compare_large(&[words(&format!("hello {protocol}"))])?;
    // This is Redis' default. With the setting of the other tests, it would take seconds to fill a sorted set.
    twins.compare_large(&[words("config set zset-max-listpack-entries 128")])?;
    fill(twins, elements)?;
    for (scan, width) in SCANS {
        compare_scans(twins, scan, width)?;
    }
    let mut script = include_str!("sizes.txt").to_owned();
    for (name, number) in [("ALL", elements), ("HALF", elements / 2), ("THIRD", elements / 3)] {
        script = script.replace(name, &number.to_string());
    }
    for line in script.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let pipeline: Vec<_> = line.split(';').map(words).collect();
        let errors = twins.compare_large(&pipeline)?;
        ensure!(errors == 0, "{line} fails on both servers");
    }
    Ok(())
}

fn fill(twins: &mut Twins<'_>, elements: usize) -> Result<()> {
    for first in (0..elements).step_by(ELEMENTS_PER_PIPELINE) {
        let numbers = first..elements.min(first + ELEMENTS_PER_PIPELINE);
        let mut pipeline = Vec::new();
        for (command, element) in COLLECTIONS {
            let arguments = numbers.clone().flat_map(|number| words(&element(number * SHUFFLE % elements)));
            pipeline.push(words(command).into_iter().chain(arguments).collect());
        }
        pipeline.extend(numbers.map(|number| words(&format!("xadd stream {number}-1 job {number}"))));
        let errors = twins.compare_large(&pipeline)?;
        ensure!(errors == 0, "both servers refuse the elements from {first} on");
    }
    Ok(())
}

fn compare_scans(twins: &mut Twins<'_>, scan: &str, width: usize) -> Result<()> {
    let [ours, theirs] = twins.ask_each(0, |ask| {
        let mut cursor = Word::from("0");
        let mut found = BTreeSet::new();
        loop {
            let strings = ask(&[words(scan), vec![cursor], words("count 500")].concat())?.strings();
            let (next, items) = strings.split_first().context("a step of a scan has no cursor")?;
            found.extend(items.chunks(width).map(<[Word]>::to_vec));
            if next == b"0" {
                return Ok(found);
            }
            cursor = next.clone();
        }
    })?;
    ensure!(ours == theirs, "{scan}: only one server returns {:?}", ours.symmetric_difference(&theirs).next());
    Ok(())
}
