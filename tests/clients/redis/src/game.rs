//! One seed: random requests on several connections while time passes, and at the end all data.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};

use crate::frame::{Frame, Word, encode, has_keyword, keyword, show, words};
use crate::grammar::Grammar;
use crate::promises::{
    drop_sign_of_zero, forwarded, is_comparable, normalize, normalize_invalidations, normalize_messages,
    normalize_misses,
};
use crate::side::{CONNECTIONS, DATABASES, Event, START_MS};
use crate::twins::{Received, Twins};
use crate::values::Random;

const STEPS: usize = 300;
const LISTENER: usize = CONNECTIONS - 1;
/// Each is long enough for raftd to look for expired keys. No sum of a few is a timeout, for which Redis waits 1 ms longer.
const PAUSES_MS: [u64; 5] = [51, 51, 51, 1_003, 60_007];
const SHORTEST_PAUSE_MS: u64 = PAUSES_MS[0];

/// How often each command was answered without an error, by its name in `COMMAND LIST`.
pub(crate) type Tally = BTreeMap<String, u64>;

/// What the replies have shown about a connection.
#[derive(Clone, Debug, Default)]
struct Connection {
    is_blocked: bool,
    /// Present after `MULTI`.
    queued: Option<Vec<Vec<Word>>>,
    /// Whether it has subscriptions in RESP2, and so can do little else.
    only_listens: bool,
}

pub(crate) struct Game<'a, 'b> {
    twins: &'a mut Twins<'b>,
    tally: &'a mut Tally,
    connections: BTreeMap<usize, Connection>,
    now_ms: u64,
}

pub(crate) fn play(twins: &mut Twins<'_>, seed: u64, tally: &mut Tally) -> Result<()> {
    let mut game = Game { twins, tally, connections: BTreeMap::new(), now_ms: START_MS };
    let random = &mut Random::new(seed);
    let grammar = Grammar::new(random);
    for index in (0..CONNECTIONS).filter(|_| random.one_in(2)) {
        game.send(index, &words("hello 3"))?;
    }
    // raftd follows only the first node of a stream exactly. So each entry has a node of its own, or all share one.
    game.send(LISTENER, &words(&format!("config set stream-node-max-entries {}", random.pick(&[1, 1_000]))))?;
    if !random.one_in(4) {
        game.send(LISTENER, &words("config set notify-keyspace-events KEg$lshzxtnm"))?;
        game.send(LISTENER, &words("psubscribe __key*"))?;
    }
    (0..STEPS).try_for_each(|_| game.step(&grammar, random))?;
    game.compare_data()
}

impl Game<'_, '_> {
    fn connection(&mut self, index: usize) -> &mut Connection {
        self.connections.entry(index).or_default()
    }

    fn step(&mut self, grammar: &Grammar, random: &mut Random) -> Result<()> {
        let index = random.below(LISTENER);
        let Connection { is_blocked, queued, only_listens } = self.connection(index).clone();
        if random.one_in(if is_blocked { 10 } else { 40 }) {
            return self.pause(*random.pick(&PAUSES_MS));
        }
        if random.one_in(if is_blocked { 12 } else { 300 }) {
            return self.reconnect(index);
        }
        let request = match &queued {
            _ if is_blocked => return Ok(()),
            _ if only_listens && random.one_in(2) => words("reset"),
            Some(_) if random.one_in(4) => words("exec"),
            Some(_) | None => grammar.request(random),
        };
        // Such a request may store a key that has expired already. It is open which command deletes that, so the clock does.
        let sets_deadline = |request: &[Word]| has_keyword(request, "exat") || has_keyword(request, "pxat");
        let follows_deadline = queued.iter().flatten().any(|request| sets_deadline(request));
        let lists_keys = ["keys", "scan", "randomkey"].into_iter().any(|name| has_keyword(&request, name));
        // Redis loses the invalidations of a swap, which raftd promises not to.
        let outdates_caches = grammar.has_family("caching") && has_keyword(&request, "swapdb");
        if !is_comparable(&request, queued.is_some()) || outdates_caches || (follows_deadline && lists_keys) {
            return Ok(());
        }
        let replies = self.send(index, &request)?;
        let is_plain = queued.is_none() && replies.iter().all(|reply| reply.kind != b'-');
        if is_plain {
            self.check_promise(index, &request, &replies)?;
        }
        let may_have_expired = follows_deadline || sets_deadline(&request);
        if may_have_expired && self.connection(index).queued.is_none() { self.pause(SHORTEST_PAUSE_MS) } else { Ok(()) }
    }

    fn pause(&mut self, time_ms: u64) -> Result<()> {
        self.now_ms += time_ms;
        // Keys expire in no particular order.
        let [_, received] =
            self.twins
                .compare(format!("{time_ms} ms pass"), &Event::SetTime(self.now_ms), |_, frames| frames.sort())?;
        self.note_unblocked(&received);
        Ok(())
    }

    fn reconnect(&mut self, index: usize) -> Result<()> {
        self.connections.remove(&index);
        self.twins.compare(format!("{index} reconnects"), &Event::Reconnect(index), |_, _| {}).map(drop)
    }

    fn note_unblocked(&mut self, received: &Received) {
        for (index, frames) in received.iter().enumerate() {
            self.connection(index).is_blocked &= frames.iter().all(|frame| frame.kind == b'>');
        }
    }

    /// Returns the reply of raftd, and that of Redis.
    fn send(&mut self, index: usize, request: &[Word]) -> Result<[Frame; 2]> {
        let queued = self.connection(index).queued.clone();
        let normalize_all = |receiver, frames: &mut Vec<Frame>| {
            match (frames.first_mut().filter(|_| receiver == index), &queued) {
                (Some(reply), Some(queued)) => queued.iter().zip(&mut reply.items).for_each(|(a, b)| normalize(a, b)),
                (Some(reply), None) => normalize(request, reply),
                (None, _) => {}
            }
            normalize_invalidations(frames);
            normalize_messages(request, frames);
            let executed = queued.iter().flatten().filter(|_| keyword(request, 0) == "exec").map(Vec::as_slice);
            executed.chain([request]).for_each(|request| normalize_misses(request, frames));
        };
        let title = format!("{index}: {}", show(request));
        let both = self.twins.compare(title, &Event::Send(index, encode(request)), normalize_all)?;
        let [_, received] = &both;
        self.note_unblocked(received);
        self.note_reply(index, request, received.get(index).map_or(&[], Vec::as_slice));
        Ok(both.map(|received| received.into_iter().nth(index).into_iter().flatten().next().unwrap_or_default()))
    }

    fn note_reply(&mut self, index: usize, request: &[Word], frames: &[Frame]) {
        let name = keyword(request, 0);
        if frames.first().is_some_and(|reply| reply.kind != b'-' && !reply.is_status("QUEUED")) {
            for name in [format!("{name}|{}", keyword(request, 1)), name.clone()] {
                *self.tally.entry(name).or_default() += 1;
            }
        }
        let connection = self.connection(index);
        match frames {
            [] => connection.is_blocked = true,
            [.., last] if last.is_error("CLOSED") || last.is_status("RESET") => *connection = Connection::default(),
            [reply, ..] if reply.is_error("ERR Can't execute") => connection.only_listens = true,
            [reply, ..] => match (&*name, &mut connection.queued) {
                (_, Some(queued)) if reply.is_status("QUEUED") => queued.push(request.to_vec()),
                ("multi", queued) if reply.is_status("OK") => *queued = Some(Vec::new()),
                ("discard", queued) if reply.is_status("OK") => *queued = None,
                ("exec", queued) => *queued = None,
                _ => {}
            },
        }
    }

    /// Checks a reply that the server may choose, by what else it says.
    fn check_promise(&mut self, index: usize, request: &[Word], replies: &[Frame; 2]) -> Result<()> {
        let (command, _) = forwarded(request);
        let key = command.get(1).cloned().unwrap_or_default();
        let about_key = |name: &str, rest| [vec![name.into(), key.clone()], words(rest)].concat();
        let [ours, _] = replies;
        match &*keyword(command, 0) {
            "scan" => self.compare_scans(index, command, 1, 1),
            "sscan" => self.compare_scans(index, command, 2, 1),
            "hscan" if has_keyword(command, "novalues") => self.compare_scans(index, command, 2, 1),
            "hscan" | "zscan" => self.compare_scans(index, command, 2, 2),
            "randomkey" => self.check_sample(index, command, ours, &words("keys *")),
            "srandmember" => self.check_sample(index, command, ours, &about_key("smembers", "")),
            "hrandfield" if command.len() == 4 => self.check_sample(index, command, ours, &about_key("hgetall", "")),
            "hrandfield" => self.check_sample(index, command, ours, &about_key("hkeys", "")),
            "zrandmember" if command.len() == 4 => {
                self.check_sample(index, command, ours, &about_key("zrange", "0 -1 withscores"))
            }
            "zrandmember" => self.check_sample(index, command, ours, &about_key("zrange", "0 -1")),
            // Both sets become equal again. The counts agree only if raftd has removed what it returned, and that was there.
            "spop" if !ours.strings().is_empty() => {
                let popped: Vec<_> = replies.iter().flat_map(Frame::strings).collect();
                self.send(index, &[about_key("sadd", ""), popped.clone()].concat())?;
                self.send(index, &[about_key("srem", ""), popped].concat()).map(drop)
            }
            _ => Ok(()),
        }
    }

    /// A sample consists of what `whole` returns, and repeats nothing unless its count is negative.
    fn check_sample(&mut self, index: usize, command: &[Word], sample: &Frame, whole: &[Word]) -> Result<()> {
        let width = if has_keyword(command, "withvalues") || has_keyword(command, "withscores") { 2 } else { 1 };
        let items = |frame: &Frame| {
            // A script may have turned scores into strings.
            let mut frame = frame.clone();
            drop_sign_of_zero(&mut frame);
            let leaves = frame.leaves().into_iter().filter(|leaf| leaf.kind == b',' || leaf.is_string());
            let texts: Vec<_> =
                leaves.map(|leaf| if leaf.kind == b',' { &leaf.line } else { &leaf.string }.clone()).collect();
            texts.chunks(width).map(<[_]>::to_vec).collect::<Vec<_>>()
        };
        let [_, all] = self.send(index, whole)?.map(|whole| BTreeSet::from_iter(items(&whole)));
        let distinct = BTreeSet::from_iter(items(sample));
        let may_repeat = keyword(command, 2).starts_with('-');
        ensure!(distinct.is_subset(&all), "{}\n  raftd returns what is not there: {sample}", show(command));
        ensure!(may_repeat || distinct.len() == items(sample).len(), "{}\n  raftd repeats: {sample}", show(command));
        Ok(())
    }

    /// Whole scans return the same, however each server cuts them into steps.
    fn compare_scans(&mut self, index: usize, command: &[Word], cursor_at: usize, width: usize) -> Result<()> {
        let [ours, theirs] = self.twins.ask_each(index, |ask| {
            let (mut request, mut cursor, mut found) = (command.to_vec(), Word::from("0"), BTreeSet::new());
            loop {
                request.splice(cursor_at..=cursor_at, [cursor]);
                let mut strings = ask(&request)?.strings().into_iter();
                cursor = strings.next().unwrap_or_else(|| "0".into());
                let mut strings: Vec<_> = strings.collect();
                // In one of its encodings Redis prints scores with more digits than they need.
                for score in strings.iter_mut().skip(1).step_by(2).filter(|_| keyword(command, 0) == "zscan") {
                    *score = (str::from_utf8(score)?.parse::<f64>()? + 0.0).to_string().into();
                }
                found.extend(strings.chunks(width).map(show));
                if cursor == b"0" {
                    return Ok(found);
                }
            }
        })?;
        let [more, less] = [&ours - &theirs, &theirs - &ours];
        ensure!(ours == theirs, "{}, to its end\n  only raftd: {more:?}\n  only Redis: {less:?}", show(command));
        Ok(())
    }

    fn compare_data(&mut self) -> Result<()> {
        (0..CONNECTIONS).try_for_each(|index| self.reconnect(index))?;
        for database in 0..DATABASES {
            self.send(0, &words(&format!("select {database}")))?;
            let [_, keys] = self.send(0, &words("keys *"))?;
            for key in keys.strings() {
                let about_key = |name, rest| [words(name), vec![key.clone()], words(rest)].concat();
                self.send(0, &about_key("pexpiretime", ""))?;
                let [_, kind] = self.send(0, &about_key("type", ""))?;
                let whole = match &*kind.line {
                    b"string" => about_key("get", ""),
                    b"list" => about_key("lrange", "0 -1"),
                    b"hash" => about_key("hgetall", ""),
                    b"set" => about_key("smembers", ""),
                    b"zset" => about_key("zrange", "0 -1 withscores"),
                    _ => about_key("xinfo stream", "full count 0"),
                };
                let [_, contents] = self.send(0, &whole)?;
                if kind.line == b"hash" {
                    let fields = Vec::from_iter(contents.strings().into_iter().step_by(2));
                    let count = words(&fields.len().to_string());
                    self.send(0, &[about_key("hpexpiretime", "fields"), count, fields].concat())?;
                }
            }
        }
        Ok(())
    }
}
