//! Requests and replies as lines of text.

use redis_engine::{Bench, ClientId, Settings};
use redis_resp::Reply;

/// Replies in one line, without the lengths of strings.
pub(crate) fn text(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(bytes);
    let is_length = |line: &&str| line.strip_prefix('$').is_some_and(|length| length.parse::<usize>().is_ok());
    text.split_terminator("\r\n").filter(|line| !is_length(line)).collect::<Vec<_>>().join(" ")
}

/// Inline requests, which `; ` separates.
pub(crate) fn lines(requests: &str) -> Vec<u8> {
    format!("{}\r\n", requests.replace("; ", "\r\n")).into()
}

pub(crate) trait Talk {
    /// Sends requests, and returns all that the connection has received.
    fn ask(&mut self, id: ClientId, requests: &str) -> String;

    /// The same on a new connection.
    fn run(&mut self, requests: &str) -> String;

    fn reply(&mut self, id: ClientId, request: &str) -> Reply;

    /// Sends requests, and leaves their replies unwritten.
    fn send_unread(&mut self, id: ClientId, requests: &str);
}

impl Talk for Bench {
    fn ask(&mut self, id: ClientId, requests: &str) -> String {
        text(&self.send(id, &lines(requests)))
    }

    fn run(&mut self, requests: &str) -> String {
        let id = self.connect();
        self.ask(id, requests)
    }

    fn reply(&mut self, id: ClientId, request: &str) -> Reply {
        Reply::decode(&self.send(id, &lines(request))).unwrap().unwrap().0
    }

    fn send_unread(&mut self, id: ClientId, requests: &str) {
        self.executor.handle_input(id, lines(requests).as_slice().into());
        self.settle();
    }
}

pub(crate) fn bench_with(change: impl FnOnce(&mut Settings)) -> Bench {
    let mut settings = Settings::default();
    change(&mut settings);
    Bench::new(settings)
}

/// The strings in a reply.
pub(crate) fn strings(reply: &Reply) -> Vec<String> {
    if let Reply::Array(items) = reply {
        return items.iter().flat_map(strings).collect();
    }
    let Reply::Bulk(string) = reply else { panic!("{reply:?} is no string") };
    vec![String::from_utf8(string.to_vec()).unwrap()]
}

/// The pairs of the replicated map.
pub(crate) fn stored(bench: &Bench) -> Vec<(Vec<u8>, Vec<u8>)> {
    let tree = bench.state().tree();
    tree.pairs(0..tree.len()).map(|(key, value)| (key.to_vec(), value.to_vec())).collect()
}
