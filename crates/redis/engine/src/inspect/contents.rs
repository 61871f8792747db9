//! The contents of a key as the pages of a table. A page is found by its rank, so the last one costs no more than the first.

use bytes::Bytes;
use redis_resp::format_double;

use super::{Database, Excerpt};
use crate::db::{Collection, Db, Kind, StoredString};
use crate::types::sorted_set::SortedSet;
use crate::types::stream::{Group, Stream};

const MAX_ROWS: usize = 50;
/// A page ends once it has so much data.
const PAGE_BYTES: usize = 256 << 10;
/// An element is cut here. Most jobs and cached documents are smaller.
const MAX_ELEMENT_BYTES: usize = 64 << 10;
/// So many fields of a stream's entry are shown.
const MAX_FIELDS: usize = 100;

/// Which table of a key is wanted. Only a stream has rows in any but the first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Part {
    /// What the key holds.
    ///
    /// | type | columns |
    /// |---|---|
    /// | string | a piece of it, in a single row; offsets count bytes |
    /// | list | index, element |
    /// | hash | field, value; and the deadline, if any field has one |
    /// | set | member |
    /// | sorted set | score, member |
    /// | stream | ID, fields |
    Elements,
    /// A stream's groups: name, consumers, pending entries, lag, last delivered ID.
    Groups,
    /// The consumers of this group: name, pending entries, when it was last seen.
    Consumers(Bytes),
    /// The pending entries of this group: ID, consumer, deliveries, the time of the last one.
    Pending(Bytes),
}

/// A cell of a table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cell {
    /// What a client has stored.
    Data(Excerpt),
    /// A number or an ID, as Redis writes it.
    Text(String),
    /// A time, in milliseconds since 1970.
    Time(i64),
    /// The fields of a stream's entry.
    Fields {
        /// The first names, each with its value.
        pairs: Vec<[Excerpt; 2]>,
        /// Whether the entry has further fields.
        has_more: bool,
    },
}

/// A page of a table.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Contents {
    /// The rows, whose columns [`Part`] names.
    pub rows: Vec<Vec<Cell>>,
    /// The offset of this page.
    pub start: usize,
    /// The offset after this page.
    pub end: usize,
    /// The offset after the last page.
    pub total: usize,
}

impl Database<'_> {
    /// Reads a page from `offset` on; `None` if the key does not exist, or if the user may not read it.
    pub fn contents(&mut self, key: &Bytes, part: &Part, offset: u32) -> Option<Contents> {
        let kind = self.kind_of(key)?;
        let db = &mut *self.db;
        let offset = offset as usize;
        let ranks = offset..usize::MAX;
        Some(match kind {
            Kind::Stream => {
                let stream = Stream::find(db, key).ok()?;
                of_stream(db, &stream, part, offset).unwrap_or_default()
            }
            _ if *part != Part::Elements => Contents::default(),
            Kind::String => of_string(db.string(key).ok()??, offset),
            Kind::List => {
                let list = db.collection(key, kind).ok()?;
                let elements = ranks.clone().zip(db.pairs(&list, ranks));
                page(offset, db.len(&list), elements.map(|(index, (_, element))| vec![text(index), data(element)]))
            }
            Kind::Hash => {
                let hash = db.collection(key, kind).ok()?;
                of_hash(db, &hash, offset)
            }
            Kind::Set => {
                let set = db.collection(key, kind).ok()?;
                page(offset, db.len(&set), db.pairs(&set, ranks).map(|(member, _)| vec![data(member)]))
            }
            Kind::SortedSet => {
                let set = SortedSet::find(db, key).ok()?;
                let rows = set.members(db, ranks).map(|(member, score)| vec![text(format_double(score)), data(member)]);
                page(offset, set.len(db), rows)
            }
        })
    }
}

/// An expired field is listed with its deadline until the leader has deleted it.
fn of_hash(db: &Db, hash: &Collection, offset: usize) -> Contents {
    let has_deadlines = db.has_field_deadlines(hash);
    let rows = db.pairs(hash, offset..usize::MAX).map(|(field, value)| {
        let mut row = vec![data(field), data(value)];
        if has_deadlines {
            row.push(db.field_deadline_ms(hash, field).map_or_else(|| text("never"), Cell::Time));
        }
        row
    });
    page(offset, db.len(hash), rows)
}

/// Text is divided between characters, so that each piece is shown as text.
fn of_string(string: StoredString<'_>, offset: usize) -> Contents {
    let start = start_of_character(string, offset.min(string.len()));
    let end = start_of_character(string, (offset + PAGE_BYTES).min(string.len()));
    let bytes = string.read(start..end).into_owned().into();
    let piece = Excerpt { bytes, size_bytes: string.len() };
    Contents { rows: vec![vec![Cell::Data(piece)]], start, end, total: string.len() }
}

/// Moves an offset back to the start of the UTF-8 character that it lies in, if any.
fn start_of_character(string: StoredString<'_>, offset: usize) -> usize {
    const MAX_CHARACTER_BYTES: usize = 4;
    let reaches_offset = |start: &usize| {
        let bytes = string.read(*start..start + MAX_CHARACTER_BYTES);
        let first = bytes.utf8_chunks().next().and_then(|chunk| chunk.valid().chars().next());
        first.is_some_and(|character| start + character.len_utf8() > offset)
    };
    (offset.saturating_sub(MAX_CHARACTER_BYTES - 1)..offset).find(reaches_offset).unwrap_or(offset)
}

/// Returns `None` if the group does not exist.
fn of_stream(db: &Db, stream: &Stream, part: &Part, offset: usize) -> Option<Contents> {
    Some(match part {
        Part::Elements => {
            let rows = stream.entries_from(db, offset).map(|entry| vec![text(entry.id.text()), fields(entry.words())]);
            page(offset, stream.len(db), rows)
        }
        Part::Groups => {
            let history = stream.history(db);
            let rows = Group::all_from(db, stream, offset).map(|group| {
                vec![
                    data(&group.name),
                    text(group.consumers(db).len()),
                    text(group.pending_count(db, None)),
                    history.lag(&group.state).map_or_else(|| text("unknown"), text),
                    text(group.state.last_id.text()),
                ]
            });
            page(offset, Group::all(db, stream).len(), rows)
        }
        Part::Consumers(name) => {
            let group = Group::find(db, stream, name)?;
            let rows = group.consumers_from(db, offset).map(|consumer| {
                let pending = group.pending_count(db, Some(&consumer));
                vec![data(&consumer.name), text(pending), Cell::Time(group.seen_ms(db, &consumer))]
            });
            page(offset, group.consumers(db).len(), rows)
        }
        Part::Pending(name) => {
            let group = Group::find(db, stream, name)?;
            let rows = group.pending_from(db, offset).map(|(id, pending)| {
                let owner = group.owner(db, pending);
                vec![text(id.text()), data(owner), text(pending.deliveries), Cell::Time(pending.delivered_ms)]
            });
            page(offset, group.pending_count(db, None), rows)
        }
    })
}

/// Takes rows until the page is full. `rest` are those from `offset` on.
fn page(offset: usize, total: usize, rest: impl Iterator<Item = Vec<Cell>>) -> Contents {
    let mut rows = Vec::new();
    let mut size_bytes = 0;
    for row in rest.take(MAX_ROWS) {
        size_bytes += row.iter().map(data_bytes).sum::<usize>();
        rows.push(row);
        if size_bytes >= PAGE_BYTES {
            break;
        }
    }
    Contents { start: offset.min(total), end: (offset + rows.len()).min(total), rows, total }
}

fn data_bytes(cell: &Cell) -> usize {
    match cell {
        Cell::Data(excerpt) => excerpt.bytes.len(),
        Cell::Fields { pairs, .. } => pairs.iter().flatten().map(|excerpt| excerpt.bytes.len()).sum(),
        Cell::Text(_) | Cell::Time(_) => 0,
    }
}

fn data(bytes: &[u8]) -> Cell {
    Cell::Data(Excerpt::of(bytes, MAX_ELEMENT_BYTES))
}

fn text(value: impl ToString) -> Cell {
    Cell::Text(value.to_string())
}

/// `words` are the names and the values in turn.
fn fields<'a>(mut words: impl Iterator<Item = &'a [u8]>) -> Cell {
    let mut pairs = Vec::new();
    let mut size_bytes = 0;
    while let Some((name, value)) = words.next().zip(words.next()) {
        if pairs.len() >= MAX_FIELDS || size_bytes >= PAGE_BYTES {
            return Cell::Fields { pairs, has_more: true };
        }
        let pair = [name, value].map(|word| Excerpt::of(word, MAX_ELEMENT_BYTES));
        size_bytes += pair.iter().map(|excerpt| excerpt.bytes.len()).sum::<usize>();
        pairs.push(pair);
    }
    Cell::Fields { pairs, has_more: false }
}
