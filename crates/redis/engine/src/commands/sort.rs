//! `SORT`, which may look up other keys for each element. Their rights are checked as they are read.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::ops::Range;

use bytes::Bytes;
use redis_resp::parse_double;

use crate::args::Args;
use crate::command::{FIRST, GROW, Keys, QUIET, SOURCES, large};
use crate::db::{Class, CommandMark, Db, End, Kind, Version};
use crate::error::{Error, Result, SYNTAX, WRONG_TYPE};
use crate::response::{Response, Shape};
use crate::server::Command;
use crate::types::list::List;
use crate::types::sorted_set::{SortedSet, split_order_key};

pub(super) const COMMANDS: &[Command] = &[
    large("sort", -2, GROW | SOURCES, Keys::Sorted, |db, args| sort(db, args, true)),
    large("sort_ro", -2, QUIET, FIRST, |db, args| sort(db, args, false)),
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

/// What a pattern has found for an element.
type Found<'a> = Option<Cow<'a, [u8]>>;

/// The lookups of one command. Patterns multiply elements, so a short request could otherwise take hours and all memory.
struct Lookups {
    /// The moment before the first. The notifications of misses since then wait in memory.
    mark: CommandMark,
}

impl Lookups {
    fn find<'a>(&self, db: &mut Db, pattern: Pattern<'_>, element: &'a [u8]) -> Result<Found<'a>> {
        let value = match pattern {
            Pattern::Element => Some(element.into()),
            Pattern::Nothing => None,
            Pattern::Key { before, after, field } => {
                let key = Bytes::from([before, element, after].concat());
                db.room.take(key.len() + field.map_or(0, <[u8]>::len))?;
                let found = match field {
                    Some(field) => {
                        let hash = db.reading(|db| db.collection(&key, Kind::Hash));
                        hash.map(|hash| db.field(&hash, field).map(<[u8]>::to_vec))
                    }
                    None => db.read_string(&key).map(|found| found.map(|string| string.read_all().into_owned())),
                };
                found.or_else(|error| if error == WRONG_TYPE { Ok(None) } else { Err(error) })?.map(Cow::Owned)
            }
        };
        let copied_bytes = if let Some(Cow::Owned(copy)) = &value { copy.len() } else { 0 };
        db.room.take(size_of_val(&value) + copied_bytes)?;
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

/// The collection that is sorted.
#[derive(Default)]
struct Source {
    kind: Option<Kind>,
    version: Version,
}

impl Source {
    /// Takes the elements that have these ranks in the collection's own order, or in its reverse.
    fn find(db: &mut Db, key: &Bytes, ranks: Range<usize>, is_reverse: bool) -> Result<Self> {
        let kind = db.reading(|db| db.head(key))?.map(|head| head.kind);
        let collection = match kind {
            None => return Ok(Self::default()),
            Some(kind @ (Kind::List | Kind::Set | Kind::SortedSet)) => db.collection(key, kind)?,
            Some(Kind::String | Kind::Hash | Kind::Stream) => return Err(WRONG_TYPE),
        };
        let len =
            if kind == Some(Kind::SortedSet) { SortedSet(collection.clone()).len(db) } else { db.len(&collection) };
        let ranks = ranks.start.min(len)..ranks.end.min(len);
        db.room.take(ranks.len() * size_of::<&[u8]>())?;
        let from_start = if is_reverse { len - ranks.end..len - ranks.start } else { ranks };
        Ok(Self { kind, version: db.version(&collection, from_start) })
    }

    fn elements(&self) -> impl DoubleEndedIterator<Item = &[u8]> {
        self.version.pairs().map(|(element, value)| match self.kind {
            Some(Kind::List) => value,
            Some(Kind::SortedSet) => split_order_key(element).0,
            _ => element,
        })
    }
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
fn sorted<'a>(db: &mut Db, source: &'a Source, options: &Options<'_>, lookups: &Lookups) -> Result<Vec<&'a [u8]>> {
    let by = options.by.unwrap_or(Pattern::Element);
    let weighed = source.elements().map(|element| Ok((lookups.find(db, by, element)?, element)));
    // Redis looks all weights up, even after one that is no number.
    let mut all = weighed.collect::<Result<Vec<_>>>()?;
    if options.is_alphabetic {
        // Unless it stores the result, Redis compares them as strings of C, which end at a zero byte.
        if options.destination.is_none() {
            for weight in all.iter_mut().filter_map(|(weight, _)| weight.as_mut()) {
                let length = weight.iter().take_while(|byte| **byte != 0).count();
                match weight {
                    Cow::Borrowed(bytes) => *bytes = bytes.split_at(length).0,
                    Cow::Owned(bytes) => bytes.truncate(length),
                }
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

fn sort(db: &mut Db, args: &mut Args<'_>, may_store: bool) -> Result<Response> {
    let key = args.bytes()?;
    let options = Options::parse(args, may_store)?;
    let lookups = Lookups { mark: db.mark() };
    let ranks = options.limit.clone().unwrap_or(0..usize::MAX);
    let needed = if options.keeps_order { ranks.clone() } else { 0..usize::MAX };
    let source = Source::find(db, key, needed, options.is_descending)?;
    let chosen: Vec<_> = match (options.keeps_order, options.is_descending) {
        (true, false) => source.elements().collect(),
        (true, true) => source.elements().rev().collect(),
        (false, _) => {
            sorted(db, &source, &options, &lookups)?.into_iter().skip(ranks.start).take(ranks.len()).collect()
        }
    };
    let gets = if options.gets.is_empty() { &[Pattern::Element] } else { &*options.gets };
    let mut values = Vec::new();
    for element in chosen {
        for pattern in gets {
            values.push(lookups.find(db, *pattern, element)?);
        }
    }
    match options.destination {
        Some(destination) => store(db, destination, &values),
        None => db.build(Shape::Array, values.iter().map(Option::as_deref)),
    }
}

fn store(db: &mut Db, key: &Bytes, values: &[Found<'_>]) -> Result<Response> {
    if !values.is_empty() {
        let (mark, mut list) = (db.mark(), List(db.replace_with_collection(key, Kind::List)?));
        for value in values {
            list.extend(db, End::Right, [value.as_deref().unwrap_or_default()]);
            db.check_changes(mark)?;
        }
        db.notify(Class::List, "sortstore", key);
    } else if db.delete_key(key)? {
        db.notify(Class::Generic, "del", key);
    }
    Ok(values.len().into())
}
