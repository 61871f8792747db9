//! `SORT`, which may look up other keys for each element. Their rights are checked as they are read.

use std::cmp::Ordering;
use std::ops::Range;

use bytes::Bytes;
use redis_resp::{Reply, parse_double};

use crate::args::Args;
use crate::command::{FIRST, GROW, Keys, QUIET, SOURCES, data};
use crate::db::{Class, Db, End, Kind, Mark};
use crate::error::{Error, Result, SYNTAX, WRONG_TYPE};
use crate::limits::MAX_REPLY_BYTES;
use crate::server::Command;
use crate::types::list::List;
use crate::types::sorted_set::SortedSet;

pub(super) const COMMANDS: &[Command] = &[
    data("sort", -2, GROW | SOURCES, Keys::Sorted, |db, args| sort(db, args, true)),
    data("sort_ro", -2, QUIET, FIRST, |db, args| sort(db, args, false)),
];

/// What `BY` or `GET` makes of an element.
#[derive(Clone, Copy)]
enum Pattern<'a> {
    Element,
    Nothing,
    /// The key that has the element in place of the first `*`: its string, or the field of its hash that follows `->`.
    Key {
        before: &'a [u8],
        after: &'a [u8],
        field: Option<&'a [u8]>,
    },
}

impl<'a> Pattern<'a> {
    fn parse(text: &'a [u8]) -> Self {
        let mut parts = text.splitn(2, |byte| *byte == b'*');
        let (Some(before), Some(after)) = (parts.next(), parts.next()) else {
            return if text == b"#" { Self::Element } else { Self::Nothing };
        };
        // An arrow without a field is part of the key.
        match after.windows(3).position(|window| window.starts_with(b"->")).map(|arrow| after.split_at(arrow)) {
            Some((after, rest)) => Self::Key { before, after, field: rest.strip_prefix(b"->") },
            None => Self::Key { before, after, field: None },
        }
    }
}

/// The lookups of one command. Patterns multiply elements, so a short request could otherwise take hours and all memory.
struct Lookups {
    /// The moment before the first. The notifications of misses since then wait in memory.
    mark: Mark,
    spent_bytes: usize,
}

impl Lookups {
    fn find(&mut self, db: &mut Db, pattern: Pattern<'_>, element: &Bytes) -> Result<Option<Bytes>> {
        let value = match pattern {
            Pattern::Element => Some(element.clone()),
            Pattern::Nothing => None,
            Pattern::Key { before, after, field } => {
                let key = Bytes::from([before, element, after].concat());
                self.spent_bytes += key.len() + field.map_or(0, <[u8]>::len);
                let found = match field {
                    Some(field) => {
                        let hash = db.reading(|db| db.collection(&key, Kind::Hash));
                        hash.map(|hash| db.get(&hash, field).map(<[u8]>::to_vec))
                    }
                    None => db.read_string(&key).map(|found| found.map(|string| string.read_all().into_owned())),
                };
                found.or_else(|error| if error == WRONG_TYPE { Ok(None) } else { Err(error) })?.map(Bytes::from)
            }
        };
        self.spent_bytes += size_of::<Reply>() + value.as_ref().map_or(0, Bytes::len);
        if self.spent_bytes > MAX_REPLY_BYTES {
            let limit = MAX_REPLY_BYTES >> 20;
            return Err(Error::new(format_args!("BY and GET would read more than {limit} MiB; ask for less")));
        }
        db.check_changes(self.mark).map(|()| value)
    }
}

#[derive(Default)]
struct Options<'a> {
    is_descending: bool,
    is_alphabetic: bool,
    /// Set by a `BY` without `*`, for which all elements weigh the same.
    keeps_order: bool,
    by: Option<Pattern<'a>>,
    gets: Vec<Pattern<'a>>,
    limit: Option<Range<usize>>,
    destination: Option<&'a Bytes>,
}

impl<'a> Options<'a> {
    fn parse(args: &mut Args<'a>, may_store: bool) -> Result<Self> {
        let mut options = Self::default();
        while let Some(word) = args.keyword() {
            match &*word {
                "asc" => options.is_descending = false,
                "desc" => options.is_descending = true,
                "alpha" => options.is_alphabetic = true,
                "limit" if args.len() >= 2 => {
                    let start = usize::try_from(args.integer()?).unwrap_or(0);
                    let count = usize::try_from(args.integer()?).unwrap_or(usize::MAX);
                    options.limit = Some(start..start.saturating_add(count));
                }
                "store" if may_store => options.destination = Some(args.bytes()?),
                "by" => match Pattern::parse(args.bytes()?) {
                    pattern @ Pattern::Key { .. } => options.by = Some(pattern),
                    Pattern::Element | Pattern::Nothing => options.keeps_order = true,
                },
                "get" => options.gets.push(Pattern::parse(args.bytes()?)),
                _ => return Err(SYNTAX),
            }
        }
        Ok(options)
    }

    fn directed(&self, ordering: Ordering) -> Ordering {
        if self.is_descending { ordering.reverse() } else { ordering }
    }
}

/// The elements that have these ranks in the collection's own order, or in its reverse.
fn elements(db: &mut Db, key: &Bytes, ranks: Range<usize>, is_reverse: bool) -> Result<Vec<Bytes>> {
    let from_start = |len: usize| {
        let Range { start, end } = ranks;
        if is_reverse { len.saturating_sub(end)..len.saturating_sub(start) } else { start..end }
    };
    let mut elements: Vec<_> = match db.reading(|db| db.head(key))?.map(|head| head.kind) {
        None => Vec::new(),
        Some(Kind::List) => {
            let list = List::find(db, key)?;
            list.elements(db, from_start(list.len(db))).map(Bytes::copy_from_slice).collect()
        }
        Some(Kind::Set) => {
            let set = db.collection(key, Kind::Set)?;
            db.pairs(&set, from_start(db.len(&set))).map(|(member, _)| Bytes::copy_from_slice(member)).collect()
        }
        Some(Kind::SortedSet) => {
            let set = SortedSet::find(db, key)?;
            set.members(db, from_start(set.len(db))).map(|(member, _)| Bytes::copy_from_slice(member)).collect()
        }
        Some(Kind::String | Kind::Hash | Kind::Stream) => return Err(WRONG_TYPE),
    };
    if is_reverse {
        elements.reverse();
    }
    Ok(elements)
}

/// Unlike a score, a weight may be empty or begin with spaces, it ends at a zero byte, and it must not be subnormal.
fn number(weight: &[u8]) -> Result<f64> {
    match weight.split(|byte| *byte == 0).next().unwrap_or_default() {
        [] => Ok(0.0),
        text => parse_double(text.trim_ascii_start())
            .filter(|number| !number.is_subnormal())
            .ok_or(Error::fixed("ERR One or more scores can't be converted into double")),
    }
}

/// All elements of the collection, sorted. A missing weight is zero, or comes before all strings.
fn sorted(db: &mut Db, key: &Bytes, options: &Options<'_>, lookups: &mut Lookups) -> Result<Vec<Bytes>> {
    let weighed = elements(db, key, 0..usize::MAX, false)?.into_iter().map(|element| match options.by {
        Some(pattern) => Ok((lookups.find(db, pattern, &element)?, element)),
        None => Ok((Some(element.clone()), element)),
    });
    // Redis looks all weights up, even after one that is no number.
    let mut all = weighed.collect::<Result<Vec<_>>>()?;
    if options.is_alphabetic {
        // Unless it stores the result, Redis compares them as strings of C, which end at a zero byte.
        if options.destination.is_none() {
            for weight in all.iter_mut().filter_map(|(weight, _)| weight.as_mut()) {
                weight.truncate(weight.iter().take_while(|byte| **byte != 0).count());
            }
        }
        all.sort_by(|(left, _), (right, _)| options.directed(left.cmp(right)));
        return Ok(all.into_iter().map(|(_, element)| element).collect());
    }
    let numbered = all.into_iter().map(|(weight, element)| Ok((number(&weight.unwrap_or_default())?, element)));
    let mut all = numbered.collect::<Result<Vec<_>>>()?;
    // No weight is NaN, and the elements decide between equal ones.
    all.sort_unstable_by(|left, right| options.directed(left.partial_cmp(right).unwrap_or(Ordering::Equal)));
    Ok(all.into_iter().map(|(_, element)| element).collect())
}

fn sort(db: &mut Db, args: &mut Args<'_>, may_store: bool) -> Result {
    let (key, options, mut lookups) =
        (args.bytes()?, Options::parse(args, may_store)?, Lookups { mark: db.mark(), spent_bytes: 0 });
    let ranks = options.limit.clone().unwrap_or(0..usize::MAX);
    let chosen = if options.keeps_order {
        elements(db, key, ranks, options.is_descending)?
    } else {
        sorted(db, key, &options, &mut lookups)?.into_iter().skip(ranks.start).take(ranks.len()).collect()
    };
    let mut values = Vec::new();
    for element in chosen {
        for pattern in &options.gets {
            values.push(lookups.find(db, *pattern, &element)?);
        }
        values.extend(options.gets.is_empty().then_some(Some(element)));
    }
    match options.destination {
        Some(destination) => store(db, destination, values.into_iter().map(Option::unwrap_or_default).collect()),
        None => Ok(Reply::array(values)),
    }
}

fn store(db: &mut Db, key: &Bytes, values: Vec<Bytes>) -> Result {
    if !values.is_empty() {
        let (mark, mut list) = (db.mark(), List(db.replace_with_collection(key, Kind::List)?));
        for some in values.chunks(1_024) {
            list.extend(db, End::Right, some);
            db.check_changes(mark)?;
        }
        db.notify(Class::List, "sortstore", key);
    } else if db.delete_key(key)? {
        db.notify(Class::Generic, "del", key);
    }
    Ok(values.len().into())
}
