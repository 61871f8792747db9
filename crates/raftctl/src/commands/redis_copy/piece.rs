//! What one read of a key returns, and the commands that write it.

use bytes::Bytes;
use redis_resp::{Reply, format_double};

use super::link::Request;
use super::stream::{self, Counters, Entry, Group, Pending};

/// The size at which a command ends, well below the limit of a transaction.
const COMMAND_BYTES: usize = 1 << 20;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Piece {
    /// The key has expired or changed its type.
    Gone,
    Value(Bytes),
    Elements(Vec<Bytes>),
    Fields(Vec<[Bytes; 2]>),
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
    pub(super) fn sizes_bytes(&self) -> Vec<u64> {
        let size_bytes = |bytes: &Bytes| bytes.len() as u64;
        match self {
            Self::Value(value) => vec![size_bytes(value)],
            Self::Elements(strings) | Self::Members(strings) => strings.iter().map(size_bytes).collect(),
            Self::Fields(fields) => fields.iter().flatten().map(size_bytes).collect(),
            Self::Scores(scores) => scores.iter().map(|(member, _)| size_bytes(member)).collect(),
            Self::Entries(entries) => entries.iter().flat_map(|entry| &entry.fields).map(size_bytes).collect(),
            Self::Gone | Self::Groups(_) | Self::Consumers { .. } | Self::Pending { .. } | Self::Counters(_) => vec![],
        }
    }

    /// The commands that add it to the pieces before it.
    pub(super) fn writes(&self, key: &Bytes) -> Vec<Request> {
        match self {
            Self::Gone => vec![Request::on("DEL", key)],
            Self::Value(value) => vec![Request::on("SET", key).bytes(value)],
            Self::Elements(elements) => chunked("RPUSH", key, elements.iter().map(|element| [element.clone()])),
            Self::Fields(fields) => chunked("HSET", key, fields.iter().cloned()),
            Self::Members(members) => chunked("SADD", key, members.iter().map(|member| [member.clone()])),
            Self::Scores(scores) => chunked(
                "ZADD",
                key,
                scores.iter().map(|(member, score)| [format_double(*score).into(), member.clone()]),
            ),
            Self::Groups(groups) => stream::create(key).chain(groups.iter().map(|group| group.write(key))).collect(),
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

    /// For a piece in an order of the server's own: a request that looks it up in another, and the right reply.
    pub(super) fn lookup(&self, key: &Bytes) -> Option<(Request, Reply)> {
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

fn chunked<const WORDS: usize>(
    name: &'static str,
    key: &Bytes,
    elements: impl Iterator<Item = [Bytes; WORDS]>,
) -> Vec<Request> {
    let (mut requests, mut elements) = (Vec::new(), elements.peekable());
    while elements.peek().is_some() {
        let (mut request, mut size_bytes) = (Request::on(name, key), 0);
        while let Some(element) = elements.next_if(|_| size_bytes < COMMAND_BYTES) {
            size_bytes += element.iter().map(Bytes::len).sum::<usize>();
            request = request.all(&element);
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
