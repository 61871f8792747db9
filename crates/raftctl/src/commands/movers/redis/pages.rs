//! The reads of a key, a page at a time and without I/O, so that many keys share a pipeline.

use std::collections::VecDeque;

use bytes::Bytes;
use redis_resp::{Reply, parse_double};

use crate::commands::movers::redis_client::error::{CopyError, Side};
use crate::commands::movers::redis_client::fields::{deadlines_request, with_deadlines};
use crate::commands::movers::redis_client::head::{Head, Kind};
use crate::commands::movers::redis_client::link::{Request, array, is_gone, scanned, string, strings};
use crate::commands::movers::redis_client::piece::Piece;
use crate::commands::movers::redis_client::stream::{self, Counters, Entry, Group, Pending};

/// How many pending entries are read at once. They are small, whatever the size of the entries.
const PENDING_PAGE: usize = 1_000;

/// One read.
#[derive(Clone, Debug)]
enum Step {
    Value,
    Elements { from: u64 },
    Scores { from: u64 },
    Fields { cursor: Bytes },
    FieldDeadlines { pairs: Vec<[Bytes; 2]> },
    Members { cursor: Bytes },
    Groups,
    Consumers { group: Bytes },
    Pending { group: Bytes, from: Bytes },
    Entries { from: Bytes },
    Counters,
}

/// The reads that are left of a key.
pub(super) struct Pages<'a> {
    pub(super) head: &'a Head,
    steps: VecDeque<Step>,
}

/// A read with its request. It understands the reply of either side.
pub(super) struct Page {
    step: Step,
    pub(super) request: Request,
}

impl<'a> Pages<'a> {
    pub(super) fn new(head: &'a Head) -> Self {
        let steps = match head.kind {
            Kind::String => vec![Step::Value],
            Kind::List => vec![Step::Elements { from: 0 }],
            Kind::SortedSet => vec![Step::Scores { from: 0 }],
            Kind::Hash => vec![Step::Fields { cursor: "0".into() }],
            Kind::Set => vec![Step::Members { cursor: "0".into() }],
            Kind::Stream => vec![Step::Groups, Step::Entries { from: "-".into() }, Step::Counters],
        };
        Self { head, steps: steps.into() }
    }

    pub(super) fn is_done(&self) -> bool {
        self.steps.is_empty()
    }

    pub(super) fn next(&mut self) -> Option<Page> {
        let (step, key, count) = (self.steps.pop_front()?, &self.head.key, self.head.page_elements());
        let ranks = |name, from: u64| Request::on(name, key).text(from).text(from + count - 1);
        let scan = |name, cursor| Request::on(name, key).bytes(cursor).text("COUNT").text(count);
        let about = |part| Request::new("XINFO").text(part).bytes(key);
        let request = match &step {
            Step::Value => Request::on("GET", key),
            Step::Elements { from } => ranks("LRANGE", *from),
            Step::Scores { from } => ranks("ZRANGE", *from).text("WITHSCORES"),
            Step::Fields { cursor } => scan("HSCAN", cursor),
            Step::FieldDeadlines { pairs } => deadlines_request(key, pairs.iter().map(|[name, _]| name)),
            Step::Members { cursor } => scan("SSCAN", cursor),
            Step::Groups => about("GROUPS"),
            Step::Consumers { group } => about("CONSUMERS").bytes(group),
            Step::Pending { group, from } => {
                Request::on("XPENDING", key).all([group, from]).text("+").text(PENDING_PAGE)
            }
            Step::Entries { from } => Request::on("XRANGE", key).bytes(from).text("+").text("COUNT").text(count),
            Step::Counters => about("STREAM"),
        };
        Some(Page { step, request })
    }

    /// Reads the source's reply to `page`, and plans the reads that follow from it.
    pub(super) fn advance(&mut self, side: Side, page: &Page, reply: Reply) -> Result<Piece, CopyError> {
        let (mut piece, cursor) = page.read_with_cursor(side, reply)?;
        let count = self.head.page_elements();
        let further = |from: u64| Some(from + count).filter(|next| *next < self.head.length);
        let next = match (&page.step, &piece) {
            (_, Piece::Gone) => {
                self.steps.clear();
                None
            }
            (Step::Elements { from }, _) => further(*from).map(|from| Step::Elements { from }),
            (Step::Scores { from }, _) => further(*from).map(|from| Step::Scores { from }),
            (Step::Fields { .. }, _) => cursor.map(|cursor| Step::Fields { cursor }),
            (Step::Members { .. }, _) => cursor.map(|cursor| Step::Members { cursor }),
            (_, Piece::Groups(groups)) => {
                for Group { name, .. } in groups {
                    self.steps.push_front(Step::Pending { group: name.clone(), from: "-".into() });
                    self.steps.push_front(Step::Consumers { group: name.clone() });
                }
                None
            }
            (_, Piece::Pending { group, entries }) => {
                let from = entries.get(PENDING_PAGE - 1).and_then(|last| after(&last.id));
                from.map(|from| Step::Pending { group: group.clone(), from })
            }
            (_, Piece::Entries(entries)) => {
                let last = entries.last().filter(|_| entries.len() as u64 == count);
                last.and_then(|last| after(&last.id)).map(|from| Step::Entries { from })
            }
            _ => None,
        };
        next.into_iter().for_each(|next| self.steps.push_front(next));

        // Fields wait for their deadlines, so that both are written and compared together.
        if let Piece::Fields(pairs) = &mut piece
            && self.head.may_lose_fields
            && !pairs.is_empty()
        {
            self.steps.push_front(Step::FieldDeadlines { pairs: std::mem::take(pairs) });
        }
        Ok(piece)
    }
}

impl Page {
    pub(super) fn read(&self, side: Side, reply: Reply) -> Result<Piece, CopyError> {
        Ok(self.read_with_cursor(side, reply)?.0)
    }

    fn read_with_cursor(&self, side: Side, reply: Reply) -> Result<(Piece, Option<Bytes>), CopyError> {
        if is_gone(&reply) {
            return Ok((Piece::Gone, None));
        }
        self.parse(&self.request.checked(side, reply)?).ok_or(CopyError::Unexpected(side))
    }

    fn parse(&self, reply: &Reply) -> Option<(Piece, Option<Bytes>)> {
        let piece = match &self.step {
            Step::Fields { .. } => {
                return scanned(reply).map(|(cursor, found)| (Piece::Fields(found.as_chunks().0.to_vec()), cursor));
            }
            Step::Members { .. } => return scanned(reply).map(|(cursor, found)| (Piece::Members(found), cursor)),
            Step::FieldDeadlines { pairs } => Piece::ExpiringFields(with_deadlines(pairs, reply)?),
            Step::Value => Piece::Value(string(reply)?),
            Step::Elements { .. } => Piece::Elements(strings(reply)?),
            Step::Scores { .. } => {
                let scored = |[member, score]: &[Bytes; 2]| Some((member.clone(), parse_double(score)?));
                Piece::Scores(strings(reply)?.as_chunks().0.iter().map(scored).collect::<Option<_>>()?)
            }
            Step::Groups => Piece::Groups(each(reply, Group::parse)?),
            Step::Consumers { group } => Piece::Consumers { group: group.clone(), names: each(reply, stream::name)? },
            Step::Pending { group, .. } => {
                Piece::Pending { group: group.clone(), entries: each(reply, Pending::parse)? }
            }
            Step::Entries { .. } => Piece::Entries(each(reply, Entry::parse)?),
            Step::Counters => Piece::Counters(Counters::parse(reply)?),
        };
        Some((piece, None))
    }
}

fn each<T>(reply: &Reply, parse: impl Fn(&Reply) -> Option<T>) -> Option<Vec<T>> {
    array(reply)?.iter().map(parse).collect()
}

/// The start of a range after an ID of a stream, unless it is the highest.
fn after(id: &Bytes) -> Option<Bytes> {
    (*id != format!("{0}-{0}", u64::MAX)).then(|| [b"(", &id[..]].concat().into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::movers::redis_client::link::tests::lines;

    /// Returns the reads of a key whose pages have two elements, each followed by the writes for its reply.
    fn copy(kind: Kind, length: u64, replies: impl IntoIterator<Item = Reply>) -> Vec<String> {
        let head = Head {
            key: "k".into(),
            kind,
            deadline_ms: None,
            may_lose_fields: false,
            length,
            memory_bytes: Some(length << 19),
        };
        let (mut pages, mut requests) = (Pages::new(&head), Vec::new());
        for reply in replies {
            let page = pages.next().unwrap();
            let writes = pages.advance(Side::Source, &page, reply).unwrap().writes(&head.key);
            requests.extend([page.request].into_iter().chain(writes));
        }
        assert!(pages.is_done());
        lines(&requests)
    }

    fn one(fields: impl IntoIterator<Item = Reply>) -> Reply {
        Reply::array([Reply::array(fields)])
    }

    #[test]
    fn scores_are_read_by_rank_and_keep_their_values() {
        let replies = [Reply::array(["a", "-inf", "b", "0.10000000000000001"]), Reply::array(["c", "1e+100"])];
        let expected = ["ZRANGE k 0 1 WITHSCORES", "ZADD k -inf a 0.1 b", "ZRANGE k 2 3 WITHSCORES", "ZADD k 1e+100 c"];
        assert_eq!(copy(Kind::SortedSet, 3, replies), expected);
    }

    #[test]
    fn a_scan_goes_on_after_an_empty_step() {
        let step =
            |cursor: &'static str, found: &[&'static str]| Reply::array([cursor.into(), Reply::array(found.to_vec())]);
        let expected = ["HSCAN k 0 COUNT 2", "HSCAN k 9 COUNT 2", "HSET k f v"];
        assert_eq!(copy(Kind::Hash, 1, [step("9", &[]), step("0", &["f", "v"])]), expected);
    }

    #[test]
    fn a_key_that_expires_while_it_is_read_is_deleted() {
        assert_eq!(copy(Kind::Stream, 1, [Reply::Error("ERR no such key".into())]), ["XINFO GROUPS k", "DEL k"]);
    }

    #[test]
    fn a_stream_has_had_as_many_entries_as_a_group_has_read_before_that_is_created() {
        let group = Group { name: "g".into(), last_delivered: "5-0".into(), entries_read: Some(20) };
        let writes = lines(&Piece::Groups(vec![group]).writes(&"k".into()));
        assert_eq!(writes[3..], ["XSETID k 0-0 ENTRIESADDED 20", "XGROUP CREATE k g 5-0 ENTRIESREAD 20"]);
    }

    #[test]
    fn a_stream_of_redis_6_keeps_a_pending_entry_that_was_deleted() {
        let replies = [
            one(["name".into(), "g".into(), "last-delivered-id".into(), "5-0".into()]),
            one(["name".into(), "c".into()]),
            one(["5-0".into(), "c".into(), 70_i64.into(), 2_i64.into()]),
            one(["3-0".into(), Reply::array(["f", "v"])]),
            Reply::array(["length".into(), Reply::Integer(1), "last-generated-id".into(), "5-0".into()]),
        ];
        let expected = "XINFO GROUPS k; XADD k 0-1 - -; XTRIM k MAXLEN 0; XSETID k 0-0; \
            XGROUP CREATE k g 5-0 ENTRIESREAD -1; XINFO CONSUMERS k g; XGROUP CREATECONSUMER k g c; \
            XPENDING k g - + 1000; XADD k 5-0 - -; XCLAIM k g c 0 5-0 IDLE 70 RETRYCOUNT 2 FORCE JUSTID; \
            XTRIM k MAXLEN 0; XSETID k 0-0; XRANGE k - + COUNT 2; XADD k 3-0 f v; \
            XINFO STREAM k; XSETID k 5-0 ENTRIESADDED 1 MAXDELETEDID 0-0";
        assert_eq!(copy(Kind::Stream, 1, replies).join("; "), expected);
    }
}
