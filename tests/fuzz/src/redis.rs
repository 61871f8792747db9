//! What Redis clients send: bytes, commands and scripts.

use std::time::Duration;

use bytes::{Bytes, BytesMut};
use redis_engine::{Bench, Settings};
use redis_resp::{Limits, Protocol, ProtocolError, Reply, RequestDecoder, encode_request};
use redis_script::{Digest, Host, Interpreter, Invocation, STACK_BYTES};

/// The first bytes of keys below this belong to loaded scripts and settings.
const FIRST_DATABASE: u8 = 0x40;
/// A script is stopped when it has asked so often whether it may go on.
const MAX_SCRIPT_CHECKS: u32 = 200;

pub(crate) const SEEDS: [(&str, &str, &str); 10] = [
    (
        "redis_frames",
        "requests",
        "*2\r\n$4\r\nECHO\r\n$3\r\na\r\n\r\n*0\r\nSET \"a\\x41\\n\" 'b\\'c'\r\n*1\r\n$4\r\nPI",
    ),
    (
        "redis_frames",
        "replies",
        ">4\r\n%1\r\n+OK\r\n,1.5\r\n~2\r\n#t\r\n(12\r\n=5\r\ntxt:a\r\n*3\r\n-ERR x\r\n:-1\r\n_\r\n",
    ),
    (
        "redis_commands",
        "queues",
        "1 brpop l m 5\n2 blmove l m left right 0\n0 lpush l a b c\n0 linsert m before c d\n0 lrem l -1 a\n! 1\n0 watch l\n0 multi\n\
         0 lpos m d rank -1 count 2\n0 sort m by w_* get # alpha store s\n0 exec\n1 blmpop 1 2 l m left count 2\n#\n0 expire m 1\n+\n",
    ),
    (
        "redis_commands",
        "types",
        "0 hello 3\n0 set a 10 px 5\n0 incrbyfloat a 1e2\n0 setrange a 3 x\n0 bitfield a overflow sat incrby i5 #1 9\n0 lcs a a idx\n\
         0 hset h a 1 b 2\n0 hrandfield h -3 withvalues\n0 sadd s 1 2 x\n0 spop s 1\n0 zadd z gt 1 a inf b\n0 zunionstore u 2 z s weights 0 2\n\
         0 zrange u (0 +inf byscore limit 0 2\n0 copy z y db 1\n0 rename h s\n0 scan 0 match [a-s]* count 2\n",
    ),
    (
        "redis_commands",
        "streams",
        "0 xgroup create x g $ mkstream\n1 xreadgroup group g c block 0 streams x >\n0 xadd x maxlen ~ 2 5-* a 1\n0 xadd x * b 2\n+\n\
         0 xautoclaim x g d 1 0 count 2\n0 xpending x g - + 9\n0 xdel x 5\n0 xclaim x g c 0 5-0 force\n0 xinfo stream x full\n0 xtrim x minid 9\n",
    ),
    (
        "redis_commands",
        "connections",
        "0 config set notify-keyspace-events KEA\n1 psubscribe *\n2 client reply skip\n2 ssubscribe a\n0 spublish a b\n0 set a 1 ex 1\n+\n\
         0 client list\n0 info\n0 client kill id 2\n2 reset\n2 quit\n",
    ),
    (
        "redis_scripts",
        "language",
        "local t = setmetatable({3, 1, 2}, {__index = function(_, k) return k end}) table.sort(t) \
         for i, v in ipairs(t) do t[i] = ('%5.2f'):format(v / 3) .. t.x end \
         return {t, pcall(error, {err = 'a'}), (string.gsub(ARGV[1], '(%a+)(%d?)', '%2%1')), select('#', unpack(t))}",
    ),
    (
        "redis_scripts",
        "libraries",
        "local v = cjson.decode('{\"a\":[1.5,null,\"\\\\u00e9\"]}') local s = struct.pack('>I2sd', 7, 'x', 0.5) \
         return {cjson.encode(cmsgpack.unpack(cmsgpack.pack(v.a[1], v))), {struct.unpack('>I2sd', s)}, bit.tohex(bit.rol(5, 31))}",
    ),
    (
        "redis_scripts",
        "coroutines",
        "local co = coroutine.wrap(function(...) local weak = setmetatable({{}}, {__mode = 'kv'}) \
         collectgarbage() return xpcall(loadstring(coroutine.yield(#weak, ...)), tostring) end) \
         return {co(1, 2), {co('error(rawset(_G, 1, 2))')}, coroutine.resume(coroutine.create(function() co() end))}",
    ),
    (
        "redis_scripts",
        "calls",
        "#!lua flags=no-writes\nredis.setresp(3) local r = redis.pcall('get', KEYS[1], 1e17) \
         return {map = {a = r, b = {double = 1}, c = redis.status_reply(redis.sha1hex(''))}}",
    ),
];

/// Requests are the same however their bytes are cut. Requests and replies are read again as they were written.
pub fn redis_frames(bytes: &[u8]) {
    let (requests, error) = decode(bytes, bytes.len().max(1));
    for size_bytes in [1, 7] {
        assert_eq!(decode(bytes, size_bytes), (requests.clone(), error), "in pieces of {size_bytes}");
    }
    let mut written = Vec::new();
    requests.iter().for_each(|request| encode_request(request, &mut written));
    assert_eq!(decode(&written, written.len().max(1)), (requests, None));

    if let Ok(Some((reply, _))) = Reply::decode(bytes) {
        check_encodings(&reply);
    }
}

fn decode(bytes: &[u8], piece_bytes: usize) -> (Vec<Vec<Bytes>>, Option<ProtocolError>) {
    let limits =
        Limits { arguments: 1 << 20, argument_bytes: 16 << 20, request_bytes: 64 << 20, is_authenticated: true };
    let (mut decoder, mut input, mut requests) = (RequestDecoder::default(), BytesMut::new(), Vec::new());
    for piece in bytes.chunks(piece_bytes) {
        input.extend_from_slice(piece);
        loop {
            match decoder.decode(&mut input, &limits) {
                Ok(Some(request)) => requests.push(request),
                Ok(None) => break,
                Err(error) => return (requests, Some(error)),
            }
        }
    }
    (requests, None)
}

fn check_encodings(reply: &Reply) {
    for protocol in [Protocol::Resp2, Protocol::Resp3] {
        let (mut first, mut second) = (Vec::new(), Vec::new());
        reply.encode(protocol, &mut first);
        let (read, size_bytes) = Reply::decode(&first).ok().flatten().expect("a reply can be read");
        read.encode(protocol, &mut second);
        assert_eq!((size_bytes, &second), (first.len(), &first));
    }
}

/// Each line is a failover (`#`), a second that passes (`+`), the end of a connection (`! 1`), or a connection's number and its
/// request. Replicas agree after each, which the bench checks. Deleting all keys leaves no part of any.
pub fn redis_commands(bytes: &[u8]) {
    on_script_stack(|| {
        // The default would let one request take a GiB.
        let mut bench = Bench::new(Settings { buffer_bytes: 64 << 20, ..Settings::default() });
        let mut connections = [(); 3].map(|()| bench.connect());
        for line in bytes.split(|byte| *byte == b'\n') {
            match line {
                [b'#'] => {
                    bench.replace_leader();
                    connections = connections.map(|id| if bench.closed.contains(&id) { bench.connect() } else { id });
                }
                [b'+'] => bench.advance(Duration::from_secs(1)),
                [b'!', _, number] => {
                    if let Some(id) = connections.get_mut(usize::from(number % 3)) {
                        bench.disconnect(*id);
                        *id = bench.connect();
                    }
                }
                [number, _, words @ ..] => {
                    let mut request = Vec::new();
                    encode_request(&words.split(|byte| *byte == b' ').collect::<Vec<_>>(), &mut request);
                    connections.get(usize::from(number % 3)).into_iter().for_each(|id| drop(bench.send(*id, &request)));
                }
                _ => {}
            }
        }
        // This ends all waits, and returns all receipts.
        bench.fail_over();
        bench.advance(Duration::from_secs(1));
        let id = bench.connect();
        for database in 0..16 {
            bench.send(id, format!("SELECT {database}\r\n").as_bytes());
            delete_all(&mut bench, id);
        }
        let tree = bench.state().tree();
        assert_eq!(tree.rank(&[FIRST_DATABASE]), tree.len(), "a part of a key has outlasted it");
    });
}

/// Deletes the keys one by one, because a flush would also remove what belongs to none.
fn delete_all(bench: &mut Bench, id: redis_engine::ClientId) {
    let Ok(Some((Reply::Array(keys), _))) = Reply::decode(&bench.send(id, b"KEYS *\r\n")) else {
        panic!("KEYS has failed")
    };
    for key in keys {
        let (Reply::Bulk(key), mut request) = (key, Vec::new()) else { panic!("a key is a string") };
        encode_request(&[&b"DEL"[..], &key], &mut request);
        assert_eq!(bench.send(id, &request), b":1\r\n");
    }
}

/// Answers each command with its arguments.
struct Mirror {
    checks: u32,
}

impl Host for Mirror {
    fn call(&mut self, arguments: Vec<Bytes>, _: Protocol) -> Reply {
        Reply::array(arguments)
    }

    fn may_call(&mut self, _: &[Bytes]) -> Result<bool, Bytes> {
        Ok(true)
    }

    fn is_exhausted(&mut self) -> bool {
        self.checks += 1;
        self.checks > MAX_SCRIPT_CHECKS
    }
}

/// Any source ends within its budgets, and leaves the interpreter as it was for the next script.
pub fn redis_scripts(bytes: &[u8]) {
    on_script_stack(|| {
        let mut interpreter = Interpreter::default();
        let mut run = |source: &[u8]| {
            let (digest, words) = (Digest::of(source), ["key1".into()]);
            interpreter.compile(digest, source).ok()?;
            let invocation = Invocation { digest, keys: &words, arguments: &words, protocol: Protocol::Resp3 };
            interpreter.run(&invocation, &mut Mirror { checks: 0 }).ok()
        };
        run(bytes).into_iter().for_each(|reply| reply.encode(Protocol::Resp3, &mut Vec::new()));
        let next = run(b"return cjson.encode({redis.call('echo', KEYS[1]:upper())[2], math.floor(#ARGV + 0.5)})");
        assert_eq!(next, Some("[\"KEY1\",1]".into()));
    });
}

/// Runs `work` with the stack that the executor's thread has.
fn on_script_stack(work: impl FnOnce() + Send) {
    std::thread::scope(|scope| {
        std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, work).expect("a thread can be started");
    });
}
