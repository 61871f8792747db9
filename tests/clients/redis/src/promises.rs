//! Where Redis leaves a reply open, and what it promises instead. Every other reply is compared byte for byte.

use crate::frame::{Frame, Word, has_keyword, keyword};
use crate::values::{FORWARDERS, digest};

/// The fields of maps that describe the server or its data structures.
const OWN_FIELDS: [&[u8]; 4] = [b"version", b"id", b"radix-tree-keys", b"radix-tree-nodes"];

/// The command that a request runs, and the script that forwards it if there is one.
pub(crate) fn forwarded(request: &[Word]) -> (&[Word], Option<&'static str>) {
    let [_, script, keys, rest @ ..] = request else { return (request, None) };
    let is_named = |source: &&str| source.as_bytes() == script || digest(source).eq_ignore_ascii_case(script);
    let command = str::from_utf8(keys).ok().and_then(|keys| rest.get(keys.parse::<usize>().ok()?..));
    match (keyword(request, 0).starts_with("eval").then(|| FORWARDERS.into_iter().find(is_named)).flatten(), command) {
        (Some(script), Some(command)) => (command, Some(script)),
        _ => (request, None),
    }
}

/// Removes from a reply what the server may choose.
pub(crate) fn normalize(request: &[Word], reply: &mut Frame) {
    if reply.kind == b'-' {
        return;
    }
    let (command, script) = forwarded(request);
    match (&*keyword(command, 0), &*keyword(command, 1)) {
        ("keys" | "smembers" | "sinter" | "sunion" | "sdiff" | "hkeys" | "hvals", _)
        | ("pubsub", "channels" | "shardchannels") => reply.items.sort(),
        ("hgetall", _) => sort_pairs(reply),
        // `Game` checks what these return, by asking further.
        ("spop" | "srandmember" | "hrandfield" | "zrandmember" | "randomkey", _) => keep_shape(reply),
        ("scan" | "sscan" | "hscan" | "zscan", _) => reply.items.iter_mut().for_each(keep_kind),
        (name, _) if name.starts_with('z') || name.starts_with("bz") => drop_sign_of_zero(reply),
        ("object" | "memory", _) => keep_shape(reply),
        ("hello", _) | ("xinfo", "stream") => {
            for [name, value] in reply.items.as_chunks_mut().0 {
                if OWN_FIELDS.contains(&&*name.string) {
                    keep_kind(value);
                }
            }
        }
        // A set has no order to keep, and strings that are equal as weights have none among them.
        ("sort" | "sort_ro", _) if is_sorted_by_chance(command) && has_keyword(command, "limit") => keep_kind(reply),
        ("sort" | "sort_ro", _) if is_sorted_by_chance(command) => reply.items.sort(),
        // Redis compares these strings only up to a zero byte.
        ("sort" | "sort_ro", _) if has_keyword(command, "alpha") => reply.items.iter_mut().for_each(cut_at_zero),
        _ => {}
    }
    // A map has passed through a table of Lua.
    if script.is_some_and(|script| script.contains("setresp")) && keyword(command, 0).starts_with('x') {
        let mut leaves: Vec<_> = reply.leaves().into_iter().cloned().collect();
        leaves.sort();
        reply.items = leaves;
    }
}

fn is_sorted_by_chance(command: &[Word]) -> bool {
    let has_pattern = |pair: &[Word]| keyword(pair, 0) == "by" && keyword(pair, 1).contains('*');
    let is_by_constant = command.windows(2).any(|pair| keyword(pair, 0) == "by" && !has_pattern(pair));
    let may_be_set = !keyword(command, 1).starts_with("ordered_");
    if is_by_constant { may_be_set } else { has_keyword(command, "by") && has_keyword(command, "alpha") }
}

fn cut_at_zero(frame: &mut Frame) {
    if frame.is_string() {
        frame.string.truncate(frame.string.iter().take_while(|byte| **byte != 0).count());
        frame.line.clear();
    }
}

fn sort_pairs(reply: &mut Frame) {
    reply.items.as_chunks_mut::<2>().0.sort();
}

/// Whether a score of zero keeps its sign depends on the encodings that it has passed through.
pub(crate) fn drop_sign_of_zero(frame: &mut Frame) {
    match (frame.kind, &*frame.line, &*frame.string) {
        (b',', b"-0", _) => frame.line = "0".into(),
        (b'$', _, b"-0") => (frame.line, frame.string) = ("1".into(), "0".into()),
        _ => frame.items.iter_mut().for_each(drop_sign_of_zero),
    }
}

fn keep_kind(frame: &mut Frame) {
    *frame = Frame { kind: frame.kind, ..Frame::default() };
}

fn keep_shape(frame: &mut Frame) {
    if frame.is_string() || matches!(frame.kind, b':' | b',') {
        keep_kind(frame);
    }
    frame.items.iter_mut().for_each(keep_shape);
}

/// Orders the messages that Redis sends in the order of a hash table.
pub(crate) fn normalize_messages(request: &[Word], frames: &mut [Frame]) {
    let is_same_message = |a: &Frame, b: &Frame| {
        a.begins_with("pmessage") && b.begins_with("pmessage") && a.items.get(2..) == b.items.get(2..)
    };
    frames.chunk_by_mut(is_same_message).for_each(<[Frame]>::sort);
    // The counts fall in order, whichever name goes first.
    if request.len() == 1 && keyword(request, 0).ends_with("unsubscribe") {
        let mut names: Vec<_> = frames.iter_mut().filter_map(|frame| frame.items.get_mut(1)).collect();
        let mut sorted: Vec<_> = names.iter().map(|name| (**name).clone()).collect();
        sorted.sort();
        names.iter_mut().zip(sorted).for_each(|(name, next)| **name = next);
    }
}

/// An invalidation has its place among the replies. Its order among the other pushes that one request causes is open.
pub(crate) fn normalize_invalidations(frames: &mut [Frame]) {
    for pushes in frames.chunk_by_mut(|a, b| a.kind == b'>' && b.kind == b'>') {
        pushes.sort_by_key(|push| push.begins_with("invalidate").then(|| push.clone()));
    }
}

/// If chance picks the elements of a `SORT`, it also picks the keys that its `GET` looks up.
pub(crate) fn reads_by_chance(request: &[Word]) -> bool {
    let (command, _) = forwarded(request);
    let picks_some = is_sorted_by_chance(command) && has_keyword(command, "limit");
    keyword(command, 0).starts_with("sort") && picks_some && has_keyword(command, "get")
}

/// `SORT` looks its patterns up in the order of a hash table.
pub(crate) fn normalize_misses(request: &[Word], frames: &mut Vec<Frame>) {
    let (command, _) = forwarded(request);
    if !keyword(command, 0).starts_with("sort") {
        return;
    }
    let is_miss = |frame: &Frame| frame.items.iter().any(|item| item.string.ends_with(b"keymiss"));
    if reads_by_chance(request) {
        frames.retain(|frame| !is_miss(frame));
    }
    frames.chunk_by_mut(|a, b| is_miss(a) && is_miss(b)).for_each(<[Frame]>::sort);
}

/// Whether the two servers can be expected to agree on a request at all.
pub(crate) fn is_comparable(request: &[Word], is_queued: bool) -> bool {
    let (command, script) = forwarded(request);
    match &*keyword(command, 0) {
        // Redis writes such a reply until its memory is exhausted.
        "srandmember" | "hrandfield" | "zrandmember" => {
            !keyword(command, 2).parse::<i64>().is_ok_and(|count| (-i64::MAX..-100_000).contains(&count))
        }
        // What follows would see different sets before the test can make them equal again.
        "spop" => !(is_queued || script.is_some()) || keyword(command, 2) == "2147483647",
        "sort" => !(has_keyword(command, "store") && has_keyword(command, "by") && has_keyword(command, "alpha")),
        // Redis puts several confirmations in the place of one reply, so that no client can read the reply of `EXEC`.
        name if name.ends_with("subscribe") => !is_queued || command.len() == 2,
        // Redis leaves a refused login out of the reply of `EXEC`, with the same result.
        "auth" => !is_queued,
        // Redis changes the version of the protocol in the middle of that reply.
        "hello" => !is_queued || command.len() == 1,
        // Ranges of members are defined only where all scores are equal.
        "zadd" if keyword(command, 1) == "by_name" => command.iter().skip(2).step_by(2).all(|score| score == b"0"),
        // Redis cuts this index to 32 bits, and so replaces an element that was not meant.
        "lset" => !keyword(command, 2).parse::<i64>().is_ok_and(|index| i32::try_from(index).is_err()),
        // Redis' own arithmetic overflows, so that the lowest integers saturate to the highest value.
        "bitfield" => {
            !(has_keyword(command, "sat") && command.iter().any(|word| word.starts_with(b"-922337203685477580")))
        }
        // Redis sends both an error and `OK` if two prefixes after the first overlap.
        "client" => command.iter().filter(|word| word.eq_ignore_ascii_case(b"prefix")).count() <= 2,
        // The tables of commands and of settings differ. A test compares the commands that both have.
        "command" => command.len() > 1,
        "config" => !has_keyword(command, "*"),
        _ => true,
    }
}
