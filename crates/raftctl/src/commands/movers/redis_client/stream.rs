//! The parts of a stream, and the commands that write them.
//!
//! An entry stays pending after it is deleted or trimmed, but XCLAIM makes only an existing entry pending. So groups come
//! first, while the stream is empty: each pending ID gets a placeholder, which is claimed and trimmed. Then come the real
//! entries, and at last the counters, which the placeholders have disturbed.

use bytes::Bytes;
use redis_resp::Reply;

use super::link::{Request, array, field, integer, string, strings};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Group {
    pub(crate) name: Bytes,
    pub(crate) last_delivered: Bytes,
    pub(crate) entries_read: Option<i64>,
}

impl Group {
    pub(crate) fn parse(reply: &Reply) -> Option<Self> {
        Some(Self {
            name: name(reply)?,
            last_delivered: string(field(reply, "last-delivered-id")?)?,
            entries_read: field(reply, "entries-read").and_then(integer),
        })
    }

    pub(crate) fn write(&self, key: &Bytes) -> Request {
        let create = Request::new("XGROUP").text("CREATE").all([key, &self.name, &self.last_delivered]);
        create.text("ENTRIESREAD").text(self.entries_read.unwrap_or(-1))
    }
}

/// An entry that a consumer has not acknowledged.
#[derive(Clone, Debug)]
pub(crate) struct Pending {
    pub(crate) id: Bytes,
    pub(crate) consumer: Bytes,
    pub(crate) idle_ms: i64,
    pub(crate) deliveries: i64,
}

/// The idle time is left out, as it grows between two readings.
impl PartialEq for Pending {
    fn eq(&self, other: &Self) -> bool {
        (&self.id, &self.consumer, self.deliveries) == (&other.id, &other.consumer, other.deliveries)
    }
}

impl Pending {
    pub(crate) fn parse(reply: &Reply) -> Option<Self> {
        let [id, consumer, idle_ms, deliveries] = array(reply)? else { return None };
        let (id, consumer) = (string(id)?, string(consumer)?);
        Some(Self { id, consumer, idle_ms: integer(idle_ms)?, deliveries: integer(deliveries)? })
    }

    pub(crate) fn write(&self, key: &Bytes, group: &Bytes) -> [Request; 2] {
        let claim = Request::on("XCLAIM", key).all([group, &self.consumer]).text(0).bytes(&self.id);
        let claim = claim.text("IDLE").text(self.idle_ms).text("RETRYCOUNT").text(self.deliveries);
        [placeholder(key, &self.id), claim.text("FORCE").text("JUSTID")]
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) id: Bytes,
    /// Each field, followed by its value.
    pub(crate) fields: Vec<Bytes>,
}

impl Entry {
    pub(crate) fn parse(reply: &Reply) -> Option<Self> {
        let [id, fields] = array(reply)? else { return None };
        Some(Self { id: string(id)?, fields: strings(fields)? })
    }

    pub(crate) fn write(&self, key: &Bytes) -> Request {
        Request::on("XADD", key).bytes(&self.id).all(&self.fields)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Counters {
    pub(crate) last_id: Bytes,
    pub(crate) entries_added: i64,
    pub(crate) max_deleted_id: Bytes,
}

impl Counters {
    /// Redis 6.2 has only the last ID. The others get the values that they would get in an upgrade.
    pub(crate) fn parse(reply: &Reply) -> Option<Self> {
        Some(Self {
            last_id: string(field(reply, "last-generated-id")?)?,
            entries_added: integer(field(reply, "entries-added").or_else(|| field(reply, "length"))?)?,
            max_deleted_id: field(reply, "max-deleted-entry-id").and_then(string).unwrap_or_else(|| "0-0".into()),
        })
    }

    pub(crate) fn write(&self, key: &Bytes) -> Request {
        let set = Request::on("XSETID", key).bytes(&self.last_id).text("ENTRIESADDED").text(self.entries_added);
        set.text("MAXDELETEDID").bytes(&self.max_deleted_id)
    }
}

/// Creates an empty stream with these groups.
pub(super) fn create(key: &Bytes, groups: &[Group]) -> Vec<Request> {
    // Newer versions of Redis let no group have read more entries than its stream has had.
    let most_read = groups.iter().filter_map(|group| group.entries_read).max();
    let count = most_read.map(|read| Request::on("XSETID", key).text("0-0").text("ENTRIESADDED").text(read));
    let empty = [placeholder(key, &"0-1".into())].into_iter().chain(rewind(key));
    empty.chain(count).chain(groups.iter().map(|group| group.write(key))).collect()
}

/// Removes the placeholders, and lets the stream accept every ID again.
pub(super) fn rewind(key: &Bytes) -> [Request; 2] {
    [Request::on("XTRIM", key).text("MAXLEN").text(0), Request::on("XSETID", key).text("0-0")]
}

fn placeholder(key: &Bytes, id: &Bytes) -> Request {
    Request::on("XADD", key).bytes(id).text("-").text("-")
}

/// The name of a group or a consumer.
pub(crate) fn name(reply: &Reply) -> Option<Bytes> {
    string(field(reply, "name")?)
}
