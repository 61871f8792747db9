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
        self.give(id, &lines(requests));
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

/// The same without the scripts, which are stored even if they fail.
pub(crate) fn stored_data(bench: &Bench) -> Vec<(Vec<u8>, Vec<u8>)> {
    const SCRIPTS: u8 = 1;
    stored(bench).into_iter().filter(|(key, _)| key[0] != SCRIPTS).collect()
}

pub(crate) const MIB: usize = 1 << 20;

/// A request whose last argument has so many bytes.
pub(crate) fn ending_in(words: &[&str], size_bytes: usize) -> Vec<u8> {
    let start: String = words.iter().map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
    format!("*{}\r\n{start}${size_bytes}\r\n{}\r\n", words.len() + 1, "x".repeat(size_bytes)).into()
}

/// Runs `request` for each number from 1 to `count`, with that in place of `#`, and padded to a kilobyte in place of `$`.
pub(crate) fn fill(bench: &mut Bench, count: usize, request: &str) {
    let id = bench.connect();
    for number in 1..=count {
        let expand = |word: &str| word.replace('#', &number.to_string()).replace('$', &format!("{number:01000}"));
        let mut bytes = Vec::new();
        redis_resp::encode_request(&Vec::from_iter(request.split(' ').map(expand)), &mut bytes);
        assert!(!bench.send(id, &bytes).starts_with(b"-"));
    }
}

/// The memory of all connections, as `INFO` reports it.
pub(crate) fn client_bytes(bench: &mut Bench) -> usize {
    let info = bench.run("INFO memory");
    info.split(' ').find_map(|field| field.strip_prefix("mem_clients_normal:")).unwrap().parse().unwrap()
}

/// How many connections the server has ended since the last call, by reason.
pub(crate) fn closures(bench: &mut Bench) -> Vec<(&'static str, u64)> {
    std::mem::take(&mut bench.closures).into_iter().map(|(reason, count)| (reason.cause.label(), count)).collect()
}
