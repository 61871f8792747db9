//! What one read of a key returns, and the commands that write it.

use bytes::Bytes;
use redis_resp::{Reply, format_double};

use super::fields::{Field, pairs};
use super::link::Request;
use super::stream::{self, Counters, Entry, Group, Pending};

/// The size at which a command ends, well below the limit of a transaction.
const COMMAND_BYTES: usize = 1 << 20;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Piece {
    /// The key has expired or changed its type.
    Gone,
    Value(Bytes),
    Elements(Vec<Bytes>),
    Fields(Vec<[Bytes; 2]>),
    /// Fields of a hash that may have deadlines.
    ExpiringFields(Vec<Field>),
    Members(Vec<Bytes>),
    Scores(Vec<(Bytes, f64)>),
    Groups(Vec<Group>),
    Consumers {
        group: Bytes,
        names: Vec<Bytes>,
    },
    Pending {
        group: Bytes,
        entries: Vec<Pending>,
    },
    Entries(Vec<Entry>),
    Counters(Counters),
}

impl Piece {
    /// The sizes of the strings that a user has stored.
    pub(crate) fn sizes_bytes(&self) -> Vec<u64> {
        let size_bytes = |bytes: &Bytes| bytes.len() as u64;
        match self {
            Self::Value(value) => vec![size_bytes(value)],
            Self::Elements(strings) | Self::Members(strings) => strings.iter().map(size_bytes).collect(),
            Self::Fields(fields) => fields.iter().flatten().map(size_bytes).collect(),
            Self::ExpiringFields(fields) => Self::Fields(pairs(fields)).sizes_bytes(),
            Self::Scores(scores) => scores.iter().map(|(member, _)| size_bytes(member)).collect(),
            Self::Entries(entries) => entries.iter().flat_map(|entry| &entry.fields).map(size_bytes).collect(),
            Self::Gone | Self::Groups(_) | Self::Consumers { .. } | Self::Pending { .. } | Self::Counters(_) => vec![],
        }
    }

    /// The commands that add it to the pieces before it.
    pub(crate) fn writes(&self, key: &Bytes) -> Vec<Request> {
        match self {
            Self::Gone => vec![Request::on("DEL", key)],
            Self::Value(value) => vec![Request::on("SET", key).bytes(value)],
            Self::Elements(elements) => chunked(&Request::on("RPUSH", key), elements.iter().map(|element| [element])),
            Self::Fields(fields) => chunked(&Request::on("HSET", key), fields.iter().map(<[Bytes; 2]>::each_ref)),
            Self::ExpiringFields(fields) => {
                let mut writes = Self::Fields(pairs(fields)).writes(key);
                writes.extend(fields.iter().filter_map(|field| field.write_deadline(key)));
                writes
            }
            Self::Members(members) => chunked(&Request::on("SADD", key), members.iter().map(|member| [member])),
            Self::Scores(scores) => {
                let pairs = scores.iter().map(|(member, score)| [format_double(*score).into(), member.clone()]);
                chunked(&Request::on("ZADD", key), pairs)
            }
            Self::Groups(groups) => stream::create(key, groups),
            Self::Consumers { group, names } => {
                names.iter().map(|name| Request::new("XGROUP").text("CREATECONSUMER").all([key, group, name])).collect()
            }
            Self::Pending { group, entries } => {
                entries.iter().flat_map(|entry| entry.write(key, group)).chain(stream::rewind(key)).collect()
            }
            Self::Entries(entries) => entries.iter().map(|entry| entry.write(key)).collect(),
            Self::Counters(counters) => vec![counters.write(key)],
        }
    }

    /// The same piece, for a caller that compares only contents.
    pub(crate) fn without_deadlines(self) -> Self {
        if let Self::ExpiringFields(fields) = &self { Self::Fields(pairs(fields)) } else { self }
    }

    /// For a piece in an order of the server's own: a request that looks it up in another, and the right reply.
    pub(crate) fn lookup(&self, key: &Bytes) -> Option<(Request, Reply)> {
        // These commands need an argument, and a step of a scan may find nothing.
        let nothing = || (Request::new("PING"), Reply::status("PONG"));
        if let Self::Fields(fields) = self {
            let request = Request::on("HMGET", key).all(fields.iter().map(|[field, _]| field));
            let values = Reply::array(fields.iter().map(|[_, value]| value));
            Some(if fields.is_empty() { nothing() } else { (request, values) })
        } else if let Self::Members(members) = self {
            let (request, ones) = (Request::on("SMISMEMBER", key).all(members), members.iter().map(|_| true));
            Some(if members.is_empty() { nothing() } else { (request, Reply::array(ones)) })
        } else {
            None
        }
    }
}

/// As many commands that begin with `start` as the elements need.
pub(crate) fn chunked<const WORDS: usize>(
    start: &Request,
    elements: impl Iterator<Item = [impl AsRef<[u8]>; WORDS]>,
) -> Vec<Request> {
    let mut requests = Vec::new();
    let mut elements = elements.peekable();
    while let Some(first) = elements.next() {
        let mut request = start.clone().all(first);
        while let Some(element) = elements.next_if(|_| request.size_bytes() < COMMAND_BYTES) {
            request = request.all(element);
        }
        requests.push(request);
    }
    requests
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_elements_are_spread_over_commands_and_none_needs_no_command() {
        let (key, large) = (Bytes::from("k"), Bytes::from(vec![0; COMMAND_BYTES]));
        let writes = Piece::Elements(vec![key.clone(), large.clone(), large, key.clone()]).writes(&key);
        assert_eq!(writes.iter().map(|request| request.words().len() - 2).collect::<Vec<_>>(), [2, 1, 1]);
        assert_eq!(Piece::Members(Vec::new()).writes(&key), []);
    }
}
