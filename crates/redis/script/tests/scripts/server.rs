//! A host with a few fixed commands, and short ways to run a script against it.

use bytes::Bytes;
use redis_resp::{Protocol, Reply};
use redis_script::{Digest, Exhausted, Host, Interpreter, Invocation, STACK_BYTES};

/// Answers as a Redis would that has the hash `hash`, the set `set` and the sorted set `ranks`.
pub(crate) struct Server {
    /// How often it will still deny being exhausted.
    pub(crate) patience: u64,
    pub(crate) calls: usize,
}

impl Server {
    pub(crate) fn with_patience(patience: u64) -> Self {
        Self { patience, calls: 0 }
    }
}

impl Host for Server {
    fn call(&mut self, arguments: Vec<Bytes>, _: Protocol) -> Reply {
        self.calls += 1;
        match &arguments[0][..] {
            b"ping" => Reply::status("PONG"),
            b"echo" => arguments.get(1).into(),
            b"get" => Reply::Null,
            b"hlen" => Reply::Integer(1),
            b"hgetall" => Reply::map([("field", "value")]),
            b"hmget" => Reply::array([None, Some("value")]),
            b"smembers" => Reply::Set(vec!["member".into()]),
            b"zscore" => Reply::Double(1.5),
            _ => Reply::Error("WRONGTYPE Operation against a key holding the wrong kind of value".into()),
        }
    }

    fn may_call(&mut self, arguments: &[Bytes]) -> Result<bool, Bytes> {
        if arguments[0] == "ping" {
            Ok(true)
        } else {
            Err("ERR Invalid command passed to redis.acl_check_cmd()".into())
        }
    }

    fn is_exhausted(&mut self) -> bool {
        self.patience = self.patience.saturating_sub(1);
        self.patience == 0
    }
}

/// Does what `EVAL source 1 key first 2` does.
pub(crate) fn eval(interpreter: &mut Interpreter, server: &mut Server, source: &[u8]) -> Result<Reply, Exhausted> {
    let digest = Digest::of(source);
    if let Err(text) = interpreter.compile(digest, source) {
        return Ok(Reply::Error(text));
    }
    let (keys, arguments) = (&["key".into()], &["first".into(), "2".into()]);
    interpreter.run(&Invocation { digest, keys, arguments, protocol: Protocol::Resp3 }, server)
}

/// The outcome as one line: the name of a budget, or the reply in RESP3 with spaces for line breaks and `SHA` for the
/// digest.
pub(crate) fn outcome(interpreter: &mut Interpreter, patience: u64, source: &str) -> String {
    let mut bytes = Vec::new();
    match eval(interpreter, &mut Server::with_patience(patience), source.as_bytes()) {
        Ok(reply) => reply.encode(Protocol::Resp3, &mut bytes),
        Err(budget) => return format!("{budget:?}"),
    }
    let text = bytes.escape_ascii().to_string().replace("\\r\\n", " ").replace("\\'", "'").replace("\\\"", "\"");
    text.trim_end().replace(&Digest::of(source.as_bytes()).to_string(), "SHA")
}

/// Runs `test` with exactly the stack that the crate asks for.
pub(crate) fn on_script_thread(test: impl FnOnce() + Send + 'static) {
    std::thread::Builder::new().stack_size(STACK_BYTES).spawn(test).unwrap().join().unwrap();
}
