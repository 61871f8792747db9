//! A share of the seeds, what random requests cannot reach, and the proof that the comparison finds bugs.

use std::collections::BTreeSet;

use anyhow::Result;
use raftd_local::skips;

use crate::encodings::{PACKED_HASHES, SKIP_LISTS, find_agreeing};
use crate::frame::{Frame, encode, keyword, show, words};
use crate::game::{Tally, play};
use crate::grammar::Grammar;
use crate::ours::Ours;
use crate::promises::{forwarded, is_comparable, reads_by_chance};
use crate::share::share;
use crate::side::{Event, START_MS, Side};
use crate::theirs::{PROGRAM, Theirs, check_version};
use crate::twins::Twins;
use crate::values::Random;

const SEEDS: u64 = 120;
/// Enough for batches of several entries, and for collections that span several inner nodes of the tree.
const ELEMENTS: usize = 5_000;

/// The commands that describe the server or its connections, so that no two servers answer alike.
const ABOUT_THE_SERVER: [&str; 10] =
    ["client", "command", "config", "function", "info", "role", "sentinel", "slowlog", "wait", "waitaof"];

/// Random requests leave these out too, and `diagnostics` compares them.
const DIAGNOSTICS: [&str; 3] = ["latency", "module", "monitor"];

/// A standalone server answers these with an error.
const ALWAYS_REFUSED: [&str; 4] = ["asking", "cluster", "readonly", "readwrite"];

pub(crate) fn redis() -> Option<Theirs> {
    check_version().inspect_err(|error| skips::skip(PROGRAM, error)).ok().map(|()| Theirs::start().unwrap())
}

fn ask(side: &mut dyn Side, line: &str) -> Frame {
    Frame::parse_all(&side.handle(&Event::Send(0, encode(&words(line)))).unwrap()[0]).unwrap().remove(0)
}

fn our_commands() -> Vec<String> {
    let mut ours = Ours::default();
    ours.reset().unwrap();
    ask(&mut ours, "command list").strings().into_iter().map(|name| String::from_utf8(name).unwrap()).collect()
}

#[test]
fn random_requests_get_the_replies_of_redis_and_use_every_command() {
    let Some(mut theirs) = redis() else { return };
    let (mut ours, mut tally) = (Ours::default(), Tally::new());
    for seed in 0..SEEDS {
        let outcome = play(&mut Twins::new(&mut ours, &mut theirs).unwrap(), seed, &mut tally);
        outcome.unwrap_or_else(|error| {
            panic!("{error:#}\nreplay: cargo run --profile test -p raftd-redis-tests -- --seed {seed}")
        });
    }
    let mut unused = our_commands();
    unused.retain(|name| !ABOUT_THE_SERVER.contains(&name.split('|').next().unwrap()) && !name.ends_with("|help"));
    unused.retain(|name| !DIAGNOSTICS.contains(&name.split('|').next().unwrap()));
    unused.retain(|name| !ALWAYS_REFUSED.contains(&name.split('|').next().unwrap()));
    // There is never a script to kill, and no debugger. `SESSIONS` turns the latter off.
    unused.retain(|name| !tally.contains_key(name) && name != "script|kill" && name != "script|debug");
    assert!(unused.is_empty(), "these have never succeeded; add them to commands.txt: {unused:?}");
}

#[test]
fn large_collections_and_long_strings_get_the_replies_of_redis() {
    let Some(mut theirs) = redis() else { return };
    crate::compare_sizes(&mut theirs, ELEMENTS).unwrap();
}

#[test]
fn where_two_configurations_of_redis_disagree_raftd_answers_as_one_of_them() {
    let Some(mut usual) = redis() else { return };
    let long_value = format!("hset hash field {}", "x".repeat(100));
    let cases = [
        (SKIP_LISTS, &["zadd scores 5e-324 1"][..], "sort scores"),
        (PACKED_HASHES, &[&long_value, "hpexpire hash 51 fields 1 field"], "hpexpiretime hash fields 1 field"),
    ];

    for (setting, writes, question) in cases {
        let answer = |side: &mut dyn Side| {
            side.reset().unwrap();
            writes.iter().for_each(|write| _ = ask(side, write));
            side.handle(&Event::SetTime(START_MS + 51)).unwrap();
            ask(side, question)
        };

        let other = answer(&mut Theirs::start_with(&setting).unwrap());
        assert_ne!(answer(&mut usual), other, "{question}");
        assert_eq!(answer(&mut Ours::default()), other, "{question}");
    }
}

#[test]
fn sort_does_not_see_the_range_error_of_an_earlier_request() {
    let Some(mut theirs) = redis() else { return };
    theirs.reset().unwrap();

    ask(&mut theirs, "rpush list 1.5");
    assert!(ask(&mut theirs, "zadd scores 1e999 member").is_error("ERR"));
    assert_eq!(ask(&mut theirs, "sort list").strings(), words("1.5"));
}

#[test]
fn the_rows_of_commands_are_those_of_redis() {
    let Some(mut theirs) = redis() else { return };
    let (mut ours, mut differences) = (Ours::default(), Vec::new());
    drop(Twins::new(&mut ours, &mut theirs).unwrap());
    for name in our_commands().iter().filter(|name| !ABOUT_THE_SERVER.contains(&name.split('|').next().unwrap())) {
        let [ours, theirs] = [&mut ours as &mut dyn Side, &mut theirs].map(|side| {
            let row = ask(side, &format!("command info {name}")).items.remove(0).items;
            let mut flags: BTreeSet<_> = row[2].items.iter().map(Frame::to_string).collect();
            // Workers must be able to move their jobs while the store is full.
            let is_move = name.contains("lmove") || name.contains("rpoplpush");
            flags.retain(|flag| {
                matches!(&**flag, "+write" | "+noscript" | "+blocking") || (flag == "+denyoom" && !is_move)
            });
            // Redis sees channels of shards as keys, because it routes by them.
            let is_shard = matches!(&**name, "spublish" | "ssubscribe" | "sunsubscribe");
            let keys = row[3..6].iter().filter(|_| !is_shard).map(Frame::to_string).collect::<String>();
            format!("{name}: arity {}, keys {keys}, {flags:?}", row[1])
        });
        differences.extend((ours != theirs).then(|| format!("raftd: {ours}\nRedis: {theirs}")));
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

/// Each is sent in pieces that `|` separates, on a new connection.
const SESSIONS: &[&str] = &[
    "MULTI\r\nPUBLISH a early\r\nSUBSCRIBE a\r\nEXEC\r\nPING\r\n",
    "PING\r\nECHO \"a\\x41\\n\" \r\necho 'a\\'b'\n\r\n\r\nEC|HO \"\"\r|\n",
    "ECHO \"a\r\nPING\r\n",
    "ECHO \"a\"b\r\n",
    "*0\r\n*-1\r\n*1\r|\n$4\r\nPI|NG\r\n",
    "*x\r\n",
    "*01\r\n",
    "*3000000000\r\n",
    "*1\r\n:1\r\n",
    "*1\r\n$-1\r\n",
    "*1\r\n$x\r\n",
    "*1\r\n$16777217\r\n",
    "*1\r\n$0\r\n\r\n",
    "*1\r\n$4\r\nPINGxxPING\r\n",
    "PING\r\nQUIT\r\nSET late 1\r\n|GET late\r\n",
    "CLIENT REPLY OFF\r\nINCR n\r\nnonsense\r\nCLIENT REPLY SKIP\r\nCLIENT REPLY ON\r\nGET n\r\n",
    "CLIENT REPLY SKIP\r\nINCR n\r\nINCR n\r\nCLIENT REPLY SKIP\r\nCLIENT REPLY SKIP\r\nPING\r\nPING\r\n",
    "CLIENT REPLY OFF\r\nSUBSCRIBE a\r\nRESET\r\nPING\r\n",
    "CLIENT REPLY OFF\r\nMULTI\r\nINCR n\r\nEXEC\r\nCLIENT REPLY ON\r\n",
    "CONFIG SET notify-keyspace-events KEAn\r\nCONFIG GET notify-keyspace-events\r\n",
    "CONFIG SET stream-node-max-entries 7 notify-keyspace-events Q\r\nCONFIG GET stream-node-max-entries\r\n",
    "WATCH bits\r\nBITFIELD bits OVERFLOW FAIL SET u1 0 2\r\nBITFIELD bits OVERFLOW FAIL SET u1 9 2\r\nMULTI\r\nGET bits\r\nEXEC\r\n",
    "CONFIG SET proto-max-bulk-len 16mb\r\n",
    "CLIENT KILL USER nobody\r\nCLIENT KILL USER default TYPE master\r\n",
    "COMMAND LIST FILTERBY PATTERN GETR*\r\nCOMMAND LIST FILTERBY PATTERN config?get\r\nCOMMAND LIST FILTERBY MODULE x\r\n",
    "COMMAND LIST x\r\nCOMMAND LIST FILTERBY PATTERN\r\nCOMMAND LIST FILTERBY x y\r\n",
    "FUNCTION FLUSH\r\nFUNCTION FLUSH ASYNC\r\nFUNCTION FLUSH x\r\nFUNCTION FLUSH SYNC x\r\n",
    "FUNCTION LIST LIBRARYNAME a WITHCODE\r\nFUNCTION LIST WITHCODE WITHCODE\r\nFUNCTION LIST LIBRARYNAME\r\n",
    "SCRIPT DEBUG NO\r\n|SCRIPT DEBUG x\r\n|SCRIPT DEBUG\r\n",
    "RPUSH l \"a\\x00b\" a \"a\\x00a\"\r\nSORT l ALPHA\r\nSORT l ALPHA DESC\r\nSORT l ALPHA STORE m\r\nLRANGE m 0 -1\r\n",
    "READONLY\r\nREADWRITE\r\nASKING\r\nCLUSTER\r\nCLUSTER x\r\nCLUSTER SLOTS x\r\nMULTI\r\nCLUSTER INFO\r\nEXEC\r\n",
    "CONFIG SET hll-sparse-max-bytes 24\r\nPFADD p a b\r\nGET p\r\nPFADD p c\r\nGET p\r\nCONFIG SET hll-sparse-max-bytes 3000\r\n",
    "CLIENT KILL MAXAGE 0\r\nCLIENT KILL MAXAGE x\r\nCLIENT KILL MAXAGE 9\r\nSCAN 0 NOVALUES\r\n",
    "HSET h a 1\r\nHPEXPIREAT h 70368744177663 FIELDS 1 a\r\nHPEXPIREAT h 70368744177664 FIELDS 1 a\r\nINFO keyspace\r\n",
    "EVAL \"return {type(os.clock()), next(os), next(os, 'clock')}\" 0\r\nEVAL \"os.clock = 1\" 0\r\n",
    "WAITAOF 2 0 0\r\nWAITAOF 0 -1 0\r\n",
    "BLPOP nothing 0\r\nPING\r\n",
];

#[test]
fn pipelines_and_broken_requests_are_treated_as_in_redis() {
    let Some(mut theirs) = redis() else { return };
    for session in SESSIONS {
        let mut ours = Ours::default();
        let mut twins = Twins::new(&mut ours, &mut theirs).unwrap();
        for piece in session.split('|') {
            twins.compare(format!("{piece:?}"), &Event::Send(0, piece.into()), |_, _| {}).unwrap();
        }
    }
}

/// Each server has its own IDs, so random requests cannot name a connection.
#[test]
fn redirected_invalidations_arrive_as_in_redis() {
    let Some(mut theirs) = redis() else { return };
    let steps = [
        (
            1,
            "CLIENT TRACKING ON REDIRECT 0\r\nCLIENT TRACKING ON REDIRECT # REDIRECT #\r\nCLIENT TRACKING ON REDIRECT x",
        ),
        (1, "CLIENT TRACKING ON REDIRECT #\r\nCLIENT GETREDIR\r\nMGET a b"),
        (2, "SET a 1\r\nSET a 2"),
        (1, "SET b 1\r\nGET a"),
        (0, "QUIT"),
        (2, "SET a 3"),
        (1, "CLIENT TRACKINGINFO"),
    ];
    for receiver in ["PING", "HELLO 3", "SUBSCRIBE __redis__:invalidate"] {
        for tracker in ["HELLO 2", "HELLO 3"] {
            let [ours, theirs] = [&mut Ours::default() as &mut dyn Side, &mut theirs].map(|side| {
                side.reset().unwrap();
                let id = String::from_utf8(ask(side, "client id").line).unwrap();
                let mut send = |(index, lines): (usize, &str)| {
                    let received = side.handle(&Event::Send(index, (lines.replace('#', &id) + "\r\n").into())).unwrap();
                    String::from_utf8(received.join(&b'|')).unwrap().replace(&format!(":{id}\r"), ":#\r")
                };
                send((0, receiver));
                send((1, tracker));
                steps.map(send)
            });
            assert_eq!(ours, theirs, "{receiver}, {tracker}");
            assert_eq!(ours[2].contains("invalidate"), receiver != "PING");
        }
    }
}

#[test]
fn a_counter_has_the_bytes_and_estimates_of_redis_at_every_size() {
    let Some(mut theirs) = redis() else { return };
    let mut ours = Ours::default();
    let mut twins = Twins::new(&mut ours, &mut theirs).unwrap();
    for step in 0..60_u32 {
        let elements: String = (step.pow(3)..(step + 1).pow(3)).map(|number| format!(" visitor:{number}")).collect();
        let requests =
            [&*format!("pfadd p{elements}"), "pfcount p", "get p", "del q", "pfmerge q p", "get q", "pfcount p q"];
        assert_eq!(twins.compare_large(&requests.map(words)).unwrap(), 0);
    }
}

#[test]
fn patterns_with_a_thousand_stars_match_as_in_redis() {
    let Some(mut theirs) = redis() else { return };
    let mut ours = Ours::default();
    let mut twins = Twins::new(&mut ours, &mut theirs).unwrap();
    for count in 999..=1_002 {
        for (part, end) in [("*a", ""), ("*a", "*"), ("a*", ""), ("**?", "**"), ("*", "a"), ("[*a]", "*")] {
            let requests = format!("FLUSHDB\r\nSET {} 1\r\nKEYS {}{end}\r\n", "a".repeat(1_010), part.repeat(count));
            let title = format!("{count} times {part}, then {end:?}");
            twins.compare(title, &Event::Send(0, requests.into()), |_, _| {}).unwrap();
        }
    }
}

#[test]
fn the_count_of_commands_is_that_of_their_list() {
    let mut ours = Ours::default();
    ours.reset().unwrap();
    let count = our_commands().iter().filter(|name| !name.contains('|')).count();
    assert_eq!(ask(&mut ours, "command count").to_string(), format!(":{count}"));
}

#[test]
fn malformed_requests_have_the_keys_that_they_have_in_redis() {
    const COUNTS: &str = "0|1|2|3|9|-1||x|1e|1.5|01|+2| 1|+-1|4294967297|-4294967295|99999999999999999999";
    const OTHERS: &str = "XINFO|XINFO nonsense|XREADGROUP STREAMS GROUP c STREAMS a 0|XREAD GROUP STREAMS a 0|\
        XREADGROUP GROUP streams streams STREAMS a 0|XREADGROUP COUNT 1 GROUP streams c STREAMS a 0";
    let Some(mut theirs) = redis() else { return };
    let mut ours = Ours::default();
    let mut twins = Twins::new(&mut ours, &mut theirs).unwrap();
    let counted = ["SINTERCARD", "ZUNIONSTORE to", "BLMPOP 0", "EVAL script"]
        .map(|start| COUNTS.split('|').map(move |count| format!("{start} '{count}' a b")));
    for request in counted.into_iter().flatten().chain(OTHERS.split('|').map(str::to_owned)) {
        let request = format!("COMMAND GETKEYS {request}\r\n");
        twins.compare(request.clone(), &Event::Send(0, request.into()), |_, _| {}).unwrap();
    }
}

#[test]
fn scores_have_the_digits_that_they_have_in_redis() {
    let Some(mut theirs) = redis() else { return };
    let mut ours = Ours::default();
    let mut twins = Twins::new(&mut ours, &mut theirs).unwrap();
    for step in 1..2_047_u32 {
        let (power, number) = (f64::from_bits(u64::from(step) << 52), f64::from(step));
        let subnormal = f64::from_bits(step.into());
        let scores =
            [power, power.next_down(), power * number.sin(), subnormal, number * -0.15, 1.0 / number, number * 1e19];
        let requests = scores.map(|score| format!("ZADD z {score:e} m\r\nZSCORE z m\r\n")).concat();
        twins.compare(requests.clone(), &Event::Send(0, requests.into()), |_, _| {}).unwrap();
    }
}

#[test]
fn a_refused_setting_leaves_the_notifications_that_it_leaves_in_redis() {
    let Some(mut theirs) = redis() else { return };
    for refused in [
        "notify-keyspace-events Q",
        "notify-keyspace-events Kg stream-node-max-entries x",
        "stream-node-max-entries x notify-keyspace-events Kg",
        "notify-keyspace-events Kg nonsense 1",
    ] {
        let mut ours = Ours::default();
        let mut twins = Twins::new(&mut ours, &mut theirs).unwrap();
        let requests = format!("CONFIG SET notify-keyspace-events KEAn\r\nCONFIG SET {refused}\r\nSET a 1\r\n");
        for event in [Event::Send(1, "PSUBSCRIBE *\r\n".into()), Event::Send(0, requests.into())] {
            twins.compare(refused.to_owned(), &event, |_, _| {}).unwrap();
        }
    }
}

#[test]
fn the_sizes_of_encodings_take_the_values_that_they_take_in_redis() {
    const VALUES: &str = "7|0|-1|-2|4kb|4K|1Gb|3m|2b|kb||007|+1|1.5|4kib|-4kb|2147483648|-2147483649|9223372036854775807|\
        9223372036854775808|99999999999999999999|17179869184gb";
    let Some(mut theirs) = redis() else { return };
    let mut ours = Ours::default();
    ours.reset().unwrap();
    let settings = ask(&mut ours, "config get *-max-*list* *intset* *-depth stream-*").strings();
    let mut twins = Twins::new(&mut ours, &mut theirs).unwrap();
    for name in settings.iter().step_by(2).map(|name| str::from_utf8(name).unwrap()) {
        for value in VALUES.split('|') {
            let requests =
                format!("CONFIG SET {name} '{value}'\r\nCONFIG GET {}\r\n", name.replace("ziplist", "listpack"));
            twins.compare(requests.clone(), &Event::Send(0, requests.into()), |_, _| {}).unwrap();
        }
    }
}

#[test]
fn commands_are_counted_as_in_redis() {
    let Some(mut theirs) = redis() else { return };
    let mut ours = Ours::default();
    let mut twins = Twins::new(&mut ours, &mut theirs).unwrap();
    for (index, requests) in [
        (0, "ECHO forgotten; CONFIG RESETSTAT; SET a x; INCR a; GET; nonsense; CLIENT GETNAME"),
        (0, "MULTI; INCR a; INCR n; BLPOP list 0; EXEC; MULTI; STRLEN a; STRLEN; EXEC"),
        (0, r#"EVAL "redis.pcall('incr', 'a') redis.pcall('ttl') redis.pcall('multi') redis.call('type', 'a')" 0"#),
        (0, r#"EVAL "redis.call('llen', 'a')" 0"#),
        (1, "BRPOP list 0; BZPOPMIN never 0"),
        (2, "BLMOVE never other LEFT LEFT 0.025"),
        (0, "RPUSH list x"),
    ] {
        let event = Event::Send(index, format!("{}\r\n", requests.replace("; ", "\r\n")).into());
        twins.compare(requests.to_owned(), &event, |_, _| {}).unwrap();
    }
    twins.compare("time passes".to_owned(), &Event::SetTime(START_MS + 1_003), |_, _| {}).unwrap();
    let counts = twins.ask_each(0, |ask| {
        let text = String::from_utf8(ask(&words("info commandstats"))?.string)?;
        // The test drives Redis with these on a connection of its own.
        let is_own =
            |line: &&str| ["eval_ro", "ping", "scan", "select"].iter().any(|name| line.contains(&format!("_{name}:")));
        let without_times =
            |line: &str| line.split(',').filter(|field| !field.starts_with("usec")).collect::<Vec<_>>().join(",");
        Ok(text.lines().filter(|line| !is_own(line)).map(without_times).collect::<BTreeSet<_>>())
    });
    let [ours, theirs] = counts.unwrap();
    assert_eq!(ours, theirs);
}

/// The hits, misses and errors that each server has counted.
fn statistics(twins: &mut Twins<'_>) -> [Vec<String>; 2] {
    let is_count = |line: &&[u8]| {
        ["keyspace_", "expired_subkeys", "total_error", "errorstat_"]
            .iter()
            .any(|name| line.starts_with(name.as_bytes()))
    };
    let counts = twins.ask_each(1, |ask| {
        let text = ask(&words("info stats errorstats"))?.string;
        Ok(text.split(|byte| *byte == b'\n').filter(is_count).map(|line| line.escape_ascii().to_string()).collect())
    });
    counts.unwrap()
}

#[test]
fn random_requests_count_the_hits_misses_and_errors_that_they_count_in_redis() {
    let Some(mut theirs) = redis() else { return };
    let (mut ours, mut differences) = (Ours::default(), Vec::new());
    for seed in 0..share(SEEDS as u32 / 3).into() {
        let (mut twins, random) = (Twins::new(&mut ours, &mut theirs).unwrap(), &mut Random::new(seed));
        let grammar = Grammar::new(random);
        // `Game` compares the replies, and makes the sets equal again after an `SPOP`.
        let requests = std::iter::repeat_with(|| grammar.request(random)).take(150);
        for mut request in requests.filter(|request| is_comparable(request, true) && !reads_by_chance(request)) {
            // Redis leaves open which keys a part of a scan visits.
            if keyword(forwarded(&request).0, 0) == "scan" {
                request.extend(words("count 100000"));
            }
            let reset = Event::Send(0, "CONFIG RESETSTAT\r\n".into());
            for event in [reset, Event::Send(0, encode(&request)), Event::Reconnect(0)] {
                twins.compare(show(&request), &event, |_, frames| frames.clear()).unwrap();
            }
            let [ours, theirs] = statistics(&mut twins);
            differences.extend((ours != theirs).then(|| format!("{}\n  {ours:?}\n  {theirs:?}", show(&request))));
        }
    }
    assert!(differences.is_empty(), "raftd, and then Redis:\n{}", differences.join("\n"));
}

#[test]
fn errors_of_transactions_and_scripts_are_counted_as_in_redis() {
    let Some(mut theirs) = redis() else { return };
    let mut ours = Ours::default();
    let mut twins = Twins::new(&mut ours, &mut theirs).unwrap();
    let long = |length| format!("return {{err = '{} x'}}", "A".repeat(length));
    for script in [
        "redis.call('llen', 'a')",
        "return redis.pcall('llen', 'a')",
        "redis.pcall('llen', 'a') redis.pcall('incr', 'a') redis.pcall('nonsense') redis.call('get')",
        "redis.pcall('llen', 'a') error('another')",
        r"return redis.error_reply('\\255a:#b c')",
        "return {err = 'alone'}",
        &long(30),
        &long(31),
    ] {
        let eval = format!("EVAL \"{script}\" 0\r\n");
        let requests = format!("CONFIG RESETSTAT\r\nSET a x\r\n{eval}MULTI\r\nINCR a\r\n{eval}EXEC\r\n");
        twins.compare(script.to_owned(), &Event::Send(0, requests.into()), |_, _| {}).unwrap();
        let [ours, theirs] = statistics(&mut twins);
        assert_eq!(ours, theirs, "{script}");
    }
}

/// An executor that reads one word of requests as another.
struct Buggy(Ours, [&'static str; 2]);

impl Side for Buggy {
    fn reset(&mut self) -> Result<()> {
        self.0.reset()
    }

    fn handle(&mut self, event: &Event) -> Result<Vec<Vec<u8>>> {
        let Event::Send(index, bytes) = event else { return self.0.handle(event) };
        let [right, wrong] = self.1;
        let mut request = Frame::parse_all(bytes).unwrap()[0].strings();
        request.iter_mut().filter(|word| *word == right.as_bytes()).for_each(|word| *word = wrong.into());
        self.0.handle(&Event::Send(*index, encode(&request)))
    }
}

#[test]
fn planted_bugs_are_found() {
    let Some(mut theirs) = redis() else { return };
    // A wrong end, a deadline that is 1 ms late, a missing event, a pop that removes nothing, and a timeout that never comes.
    for bug in [["lpush", "rpush"], ["500", "501"], ["KEg$lshzxtnm", "KEA"], ["spop", "srandmember"], ["0.025", "0"]] {
        let mut ours = Buggy(Ours::default(), bug);
        let differs = |seed| play(&mut Twins::new(&mut ours, &mut theirs).unwrap(), seed, &mut Tally::new()).is_err();
        let seed = (0..SEEDS).position(differs).unwrap_or_else(|| panic!("{bug:?} is not found"));
        assert_eq!(find_agreeing(&mut ours, play, seed as u64).unwrap(), None, "{bug:?} is excused");
    }
}
