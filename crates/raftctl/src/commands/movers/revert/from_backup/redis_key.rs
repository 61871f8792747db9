//! One Redis key of the backup, a page at a time.

use std::collections::{BTreeMap, VecDeque};

use bytes::{Buf, Bytes};
use redis_state::elements::{StreamPart, scored_member};
use redis_state::layout::{Head, Kind, full_name};

use super::contents::{Contents, Extent};
use super::ledger::Decision;
use super::options::{End, Options};
use super::redis_fields::FieldDeadlines;
use super::spool::Records;
use crate::commands::movers::redis_client::piece::Piece;
use crate::commands::movers::redis_client::stream::{Counters, Entry, Group, Pending};
use crate::error::CommandError;

/// A journal counts pages, so their size is a part of its format.
const PAGE_ELEMENTS: usize = 1_000;
const PAGE_BYTES: u64 = 1 << 20;

pub(super) struct RedisKey<'a> {
    /// Its place among all Redis keys of the backup.
    pub(super) number: usize,
    /// Whether these are only the elements that the mistake has taken from a larger collection.
    pub(super) has_shrunk: bool,
    /// The one that it is written to.
    pub(super) database: u8,
    pub(super) name: Bytes,
    pub(super) kind: Kind,
    /// With `--ttl`, one that had passed is replaced.
    pub(super) deadline_ms: Option<i64>,
    /// A string that is not in chunks.
    short_string: Option<Bytes>,
    elements: Records<'a, 2>,
    field_deadlines: Option<FieldDeadlines<'a>>,
    /// Whether it is a hash whose fields have all expired.
    is_emptied: bool,
}

/// The selected keys, in the order of the backup.
pub(super) struct RedisKeys<'a> {
    pub(super) heads: Records<'a, 3>,
    contents: &'a Contents,
    options: &'a Options,
}

impl<'a> RedisKeys<'a> {
    pub(super) fn new(contents: &'a Contents, options: &'a Options) -> Self {
        Self { heads: contents.redis.heads.all(), contents, options }
    }

    /// There must be another key.
    pub(super) fn next(&mut self, now_ms: i64) -> Result<RedisKey<'a>, CommandError> {
        let Self { heads, contents, options } = self;
        let [mut facts, name, stored] = heads.next()?.expect("the caller knows how many keys there are");
        let database = facts.get_u8();
        let has_shrunk = facts.get_u8() != 0;
        let number = facts.get_u64_le() as usize;

        let unknown = || options.source.error("it has a Redis key of an unknown type; upgrade raftctl");
        let (head, string) = Head::decode(&stored).ok_or_else(unknown)?;
        let renewed_ms = options.ttl_ms.map(|ttl_ms| now_ms.saturating_add_unsigned(ttl_ms));
        let field_deadlines = contents.redis.field_deadlines_of(database, head);
        let mut key = RedisKey {
            number,
            has_shrunk,
            database: options.into_database.unwrap_or(database),
            name,
            kind: head.kind,
            deadline_ms: renewed_ms.filter(|_| head.has_expired(now_ms)).or(head.deadline_ms),
            short_string: head.number.is_none().then(|| stored.slice_ref(string)),
            elements: contents.redis.elements_of(database, head),
            field_deadlines: field_deadlines.map(|records| FieldDeadlines { records, now_ms, renewed_ms }),
            is_emptied: false,
        };

        key.is_emptied = key.has_field_deadlines() && key.length()? == 0;
        Ok(key)
    }
}

impl<'a> RedisKey<'a> {
    /// Whether workers may be waiting for its elements.
    pub(super) const fn may_be_queue(&self) -> bool {
        matches!(self.kind, Kind::List | Kind::SortedSet | Kind::Stream)
    }

    /// The decision if other contents stay in its place. Only an undo file proves that jobs are missing then.
    pub(super) fn kept(&self, extent: Extent) -> Decision {
        let lacks_jobs = extent != Extent::WholeBackup && self.may_be_queue() && self.deadline_ms.is_none();
        if lacks_jobs || self.has_shrunk { Decision::Hold } else { Decision::Keep }
    }

    pub(super) fn full_name(&self) -> Vec<u8> {
        full_name(self.database, &self.name)
    }

    pub(super) fn has_expired(&self, now_ms: i64) -> bool {
        self.is_emptied || self.deadline_ms.is_some_and(|deadline_ms| deadline_ms < now_ms)
    }

    pub(super) const fn has_field_deadlines(&self) -> bool {
        self.field_deadlines.is_some()
    }

    /// How many fields of a hash with deadlines are left after this time.
    pub(super) fn fields_after(&self, time_ms: i64) -> Result<i64, CommandError> {
        let mut count = 0;
        let mut pages = self.pages();
        while let Some(Piece::ExpiringFields(fields)) = pages.next()? {
            count += fields.iter().filter(|field| field.deadline_ms.is_none_or(|at_ms| at_ms > time_ms)).count();
        }
        Ok(count as i64)
    }

    /// `None` unless it is merged. Elements that were to expire would outlast their deadline in another key, and a stream takes no
    /// entry before its last.
    pub(super) fn merge_at(&self, options: &Options) -> Option<End> {
        options.merge_at.filter(|_| self.deadline_ms.is_none() && !matches!(self.kind, Kind::String | Kind::Stream))
    }

    /// The bytes of a string, or the elements of a collection.
    pub(super) fn length(&self) -> Result<i64, CommandError> {
        if let Some(deadlines) = &self.field_deadlines {
            return self.fields_after(deadlines.now_ms);
        }

        let mut length = self.short_string.as_ref().map_or(0, Bytes::len);
        let mut elements = self.elements.clone();
        while let Some([element, value]) = elements.next()? {
            length += match self.kind {
                Kind::String => value.len(),
                Kind::List | Kind::Hash | Kind::Set => 1,
                Kind::SortedSet => scored_member(&element).is_some().into(),
                Kind::Stream => entry(&[element, value]).is_some().into(),
            };
        }
        Ok(length as i64)
    }

    pub(super) fn string(&self) -> Result<Bytes, CommandError> {
        let mut string = Vec::new();
        let mut chunks = self.elements.clone();
        while let Some([_, chunk]) = chunks.next()? {
            string.extend_from_slice(&chunk);
        }
        Ok(self.short_string.clone().unwrap_or_else(|| string.into()))
    }

    /// The elements of a collection; of a stream, only the entries.
    pub(super) fn pages(&self) -> Pages<'a> {
        Pages { kind: self.kind, elements: self.elements.clone(), field_deadlines: self.field_deadlines.clone() }
    }

    /// The rest of a stream.
    pub(super) fn stream_frame(&self, now_ms: i64) -> Result<StreamFrame<'a>, CommandError> {
        let mut frame = StreamFrame {
            ready: VecDeque::new(),
            elements: self.elements.clone(),
            groups: BTreeMap::new(),
            consumers: BTreeMap::new(),
            now_ms,
            counters: None,
        };
        let mut groups = Vec::new();
        let mut elements = self.elements.clone();
        while let Some([element, value]) = elements.next()? {
            match StreamPart::decode(&element, &value) {
                Some(StreamPart::Counters { last_id, entries_added, max_deleted_id }) => {
                    frame.counters = Some(Piece::Counters(Counters { last_id, entries_added, max_deleted_id }));
                }
                Some(StreamPart::Group { number, name, last_delivered, entries_read }) => {
                    frame.groups.insert(number, name.clone());
                    groups.push(Group { name, last_delivered, entries_read });
                }
                Some(StreamPart::Consumer { group, number, name }) => {
                    frame.consumers.insert((group, number), name.clone());
                    frame.ready.push_back(Piece::Consumers { group: frame.name_of(group), names: vec![name] });
                }
                Some(StreamPart::Entry { .. }) => frame.elements = elements.bookmark(),
                Some(StreamPart::Pending { .. }) | None => {}
            }
        }
        frame.ready.push_front(Piece::Groups(groups));
        Ok(frame)
    }
}

pub(super) struct Pages<'a> {
    kind: Kind,
    elements: Records<'a, 2>,
    field_deadlines: Option<FieldDeadlines<'a>>,
}

impl Pages<'_> {
    /// A piece may be empty.
    pub(super) fn next(&mut self) -> Result<Option<Piece>, CommandError> {
        let Some(pairs) = next_page(&mut self.elements)? else { return Ok(None) };
        Ok(Some(match self.kind {
            Kind::String => return Ok(None),
            Kind::List => Piece::Elements(pairs.into_iter().map(|[_, element]| element).collect()),
            Kind::Hash => match &mut self.field_deadlines {
                Some(deadlines) => Piece::ExpiringFields(deadlines.join(pairs)?),
                None => Piece::Fields(pairs),
            },
            Kind::Set => Piece::Members(pairs.into_iter().map(|[member, _]| member).collect()),
            Kind::SortedSet => Piece::Scores(pairs.iter().filter_map(|[element, _]| scored_member(element)).collect()),
            Kind::Stream => Piece::Entries(pairs.iter().filter_map(entry).collect()),
        }))
    }

    /// The start of each page, so that they can be read in another order.
    pub(super) fn starts(mut self) -> Result<Vec<Self>, CommandError> {
        let mut starts = Vec::new();
        while !self.elements.unread.is_empty() {
            let field_deadlines = self.field_deadlines.as_ref().map(FieldDeadlines::bookmark);
            starts.push(Self { kind: self.kind, elements: self.elements.bookmark(), field_deadlines });
            self.next()?;
        }
        Ok(starts)
    }
}

fn next_page(elements: &mut Records<'_, 2>) -> Result<Option<Vec<[Bytes; 2]>>, CommandError> {
    let end = elements.unread.start + PAGE_BYTES;
    let mut pairs = Vec::new();
    while pairs.len() < PAGE_ELEMENTS
        && elements.unread.start < end
        && let Some(pair) = elements.next()?
    {
        pairs.push(pair);
    }
    Ok(Some(pairs).filter(|pairs| !pairs.is_empty()))
}

fn entry([element, value]: &[Bytes; 2]) -> Option<Entry> {
    if let StreamPart::Entry { id, fields } = StreamPart::decode(element, value)? {
        Some(Entry { id, fields })
    } else {
        None
    }
}

/// What is written before the entries of a stream, and after them.
pub(super) struct StreamFrame<'a> {
    ready: VecDeque<Piece>,
    elements: Records<'a, 2>,
    /// Their names, by their numbers.
    groups: BTreeMap<u64, Bytes>,
    consumers: BTreeMap<(u64, u64), Bytes>,
    now_ms: i64,
    pub(super) counters: Option<Piece>,
}

impl StreamFrame<'_> {
    /// Returns the groups, then the consumers, and then the pending entries.
    pub(super) fn next(&mut self) -> Result<Option<Piece>, CommandError> {
        while self.ready.is_empty()
            && let Some(pairs) = next_page(&mut self.elements)?
        {
            let mut by_group: BTreeMap<Bytes, Vec<Pending>> = BTreeMap::new();
            for part in pairs.iter().filter_map(|[element, value]| StreamPart::decode(element, value)) {
                let StreamPart::Pending { group, consumer, id, delivered_ms, deliveries } = part else { continue };
                let consumer = self.consumers.get(&(group, consumer)).cloned().unwrap_or_default();
                let idle_ms = self.now_ms.saturating_sub(delivered_ms).max(0);
                by_group.entry(self.name_of(group)).or_default().push(Pending { id, consumer, idle_ms, deliveries });
            }
            self.ready.extend(by_group.into_iter().map(|(group, entries)| Piece::Pending { group, entries }));
        }
        Ok(self.ready.pop_front())
    }

    fn name_of(&self, group: u64) -> Bytes {
        self.groups.get(&group).cloned().unwrap_or_default()
    }
}
