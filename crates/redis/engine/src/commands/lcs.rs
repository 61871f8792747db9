//! `LCS`: the longest common subsequence of two strings.
//!
//! The usual table has a length for each pair of prefixes. Those of one row rise by zero or one, so a bit for each is enough, and
//! an addition computes 64 of them.

use redis_resp::Reply;

use crate::args::Args;
use crate::command::{FIRST_TWO, READ, data};
use crate::db::Db;
use crate::error::{Error, Result, SYNTAX, WRONG_TYPE};
use crate::server::Command;

pub(super) const COMMANDS: &[Command] = &[data("lcs", -3, READ, FIRST_TWO, lcs)];

/// Redis' default allows as many: two strings of 11 kB. The table then takes 16 MiB, and some milliseconds.
const MAX_CELLS: usize = 1 << 27;

/// Has a row for each prefix of the shorter string, so that rounding rows up to words wastes little.
struct Table {
    /// A bit is zero where the length rises.
    words: Vec<u64>,
    row_words: usize,
}

impl Table {
    fn new(short: &[u8], long: &[u8]) -> Self {
        let row_words = long.len().div_ceil(64);
        // For each byte of the shorter string, where the longer one has it.
        let mut places = vec![Vec::new(); 256];
        for byte in short {
            places.get_mut(usize::from(*byte)).into_iter().for_each(|row| row.resize(row_words, 0_u64));
        }
        for (index, byte) in long.iter().enumerate() {
            if let Some(word) = places.get_mut(usize::from(*byte)).and_then(|row| row.get_mut(index / 64)) {
                *word |= 1 << (index % 64);
            }
        }
        let mut row = vec![u64::MAX; row_words];
        let mut words = Vec::with_capacity(row_words * (short.len() + 1));
        words.extend_from_slice(&row);
        for places in short.iter().filter_map(|byte| places.get(usize::from(*byte))) {
            let mut carry = 0;
            for (word, places) in row.iter_mut().zip(places) {
                let sum = u128::from(*word) + u128::from(*word & places) + carry;
                (*word, carry) = (sum as u64 | *word & !places, sum >> 64);
            }
            words.extend_from_slice(&row);
        }
        Self { words, row_words }
    }

    fn row(&self, row: usize) -> &[u64] {
        self.words.get(row * self.row_words..(row + 1) * self.row_words).unwrap_or_default()
    }

    /// Whether the length at `column`, which is not the first, exceeds that before it.
    fn rises(&self, row: usize, column: usize) -> bool {
        self.row(row).get((column - 1) / 64).is_some_and(|word| word >> ((column - 1) % 64) & 1 == 0)
    }

    fn length(&self, row: usize, column: usize) -> usize {
        let whole: u32 = self.row(row).iter().take(column / 64).map(|word| word.count_zeros()).sum();
        whole as usize + (column / 64 * 64 + 1..=column).filter(|column| self.rises(row, *column)).count()
    }
}

/// Bytes that follow each other in both strings.
struct Run {
    /// Where it begins in each string.
    starts: [usize; 2],
    len: usize,
}

/// The runs of a longest common subsequence, with the last first. Where there is a choice, it is that of Redis: the second string
/// loses its last byte rather than the first.
fn runs(first: &[u8], second: &[u8]) -> Vec<Run> {
    let is_first_short = first.len() <= second.len();
    let (short, long) = if is_first_short { (first, second) } else { (second, first) };
    let (table, mut row, mut column) = (Table::new(short, long), short.len(), long.len());
    let (mut runs, mut length) = (Vec::<Run>::new(), table.length(row, column));
    // The length in the row before, which is counted once for each row.
    let mut known_above = None;
    while length > 0 {
        if short.get(row - 1) == long.get(column - 1) {
            (row, column, length, known_above) = (row - 1, column - 1, length - 1, None);
            let starts = if is_first_short { [row, column] } else { [column, row] };
            match runs.last_mut() {
                Some(run) if run.starts == starts.map(|start| start + 1) => *run = Run { starts, len: run.len + 1 },
                _ => runs.push(Run { starts, len: 1 }),
            }
            continue;
        }
        let above = known_above.unwrap_or_else(|| table.length(row - 1, column));
        if if is_first_short { table.rises(row, column) } else { above == length } {
            (row, known_above) = (row - 1, None);
        } else {
            (known_above, column) = (Some(above - usize::from(table.rises(row - 1, column))), column - 1);
        }
    }
    runs
}

fn take_string(db: &mut Db, args: &mut Args<'_>) -> Result<Vec<u8>> {
    match db.string(args.bytes()?) {
        Err(error) if error == WRONG_TYPE => Err(Error::fixed("ERR The specified keys must contain string values")),
        result => Ok(result?.unwrap_or_default().read_all().into_owned()),
    }
}

fn lcs(db: &mut Db, args: &mut Args<'_>) -> Result {
    // Redis looks both keys up before it checks their types.
    let (first, second) = (take_string(db, args), take_string(db, args));
    let (first, second) = (first?, second?);
    let (mut wants_indices, mut wants_length, mut wants_run_lengths, mut min_run) = (false, false, false, 0);
    while let Some(word) = args.keyword() {
        match &*word {
            "idx" => wants_indices = true,
            "len" => wants_length = true,
            "withmatchlen" => wants_run_lengths = true,
            "minmatchlen" => min_run = args.integer()?.try_into().unwrap_or(0),
            _ => return Err(SYNTAX),
        }
    }
    if wants_indices && wants_length {
        return Err(Error::fixed("ERR If you want both the length and indexes, please just use IDX."));
    }
    if (first.len() + 1).saturating_mul(second.len() + 1) > MAX_CELLS {
        return Err(Error::fixed("ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len"));
    }
    let runs = runs(&first, &second);
    let length: usize = runs.iter().map(|run| run.len).sum();
    if wants_indices {
        let describe = |run: &Run| {
            let ranges = run.starts.map(|start| Reply::array([start, start + run.len - 1]));
            Reply::array(ranges.into_iter().chain(wants_run_lengths.then(|| run.len.into())))
        };
        let matches = Reply::array(runs.iter().filter(|run| run.len >= min_run).map(describe));
        return Ok(Reply::map([("matches", matches), ("len", length.into())]));
    }
    if wants_length {
        return Ok(length.into());
    }
    let parts = runs.iter().rev().filter_map(|&Run { starts: [start, _], len }| first.get(start..start + len));
    Ok(parts.flatten().copied().collect::<Vec<_>>().into())
}
