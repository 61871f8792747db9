//! Logins and rights.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use redis_engine::{Bench, ClientEvent, ClientId, Event, Login, Right, Standing, User};

use crate::support::{Talk, stored, strings};

const DENIED: &str = "-NOPERM No permissions to access a key";

/// It may change what begins with `own`, and also read what begins with `shared`, among channels and in database 0. It may do
/// everything in database 1, and with the key `STREAMS`.
#[derive(Debug)]
pub(crate) struct Worker {
    standing: Standing,
    pub(crate) is_revoked: AtomicBool,
}

pub(crate) fn user(standing: Standing) -> Arc<Worker> {
    Arc::new(Worker { standing, is_revoked: false.into() })
}

impl User for Worker {
    fn name(&self) -> &str {
        if self.standing == Standing::Anonymous { "default" } else { "worker" }
    }

    fn standing(&self) -> Standing {
        self.standing
    }

    fn rights_version(&self) -> u64 {
        self.is_revoked.load(Ordering::Relaxed).into()
    }

    fn has(&self, right: Right<'_>) -> bool {
        let (Right::Read(name) | Right::Write(name) | Right::WritePrefix(name)) = right;
        let is_in = |prefixes: &[&str]| prefixes.iter().any(|prefix| name.starts_with(prefix.as_bytes()));
        let is_shared = matches!(right, Right::Read(_)) && is_in(&["redis/0/shared", "redis/channel/shared"]);
        !self.is_revoked.load(Ordering::Relaxed)
            && (is_shared || is_in(&["redis/0/own", "redis/0/STREAMS", "redis/channel/own", "redis/1/"]))
    }
}

fn restricted() -> (Bench, ClientId, Arc<Worker>) {
    let (mut bench, user) = (Bench::default(), user(Standing::Restricted));
    bench.run("MSET own 1 shared 2 secret 3; RPUSH own:list secret; SADD shared:set a; XADD secret:log 1 a 1");
    let id = bench.connect_as(user.clone());
    (bench, id, user)
}

#[test]
fn a_user_works_within_its_rights() {
    let (mut bench, id, _) = restricted();
    let replies = bench.ask(id, "INCR own; GET shared; COPY shared own:2; SUNIONSTORE own:3 shared:set; MOVE own 1");
    assert_eq!(replies, ":2 2 :1 :1 :1");
    assert_eq!(bench.ask(id, "SELECT 1; SET secret 1; FLUSHDB"), "+OK +OK +OK");
}

#[test]
fn a_request_beyond_the_rights_is_refused_whole() {
    let (mut bench, id, _) = restricted();
    let before = stored(&bench);
    for request in [
        "GET secret",
        "EXISTS secret:missing",
        "MGET own secret",
        "SET shared 1",
        "DEL own shared",
        "RENAME own shared",
        "RENAME shared own",
        "COPY own shared REPLACE",
        "COPY own own DB 2",
        "MOVE own 2",
        "SUNIONSTORE shared:2 shared:set",
        "ZUNIONSTORE own 1 secret",
        "BLPOP own:list secret:list 0",
        "LMOVE own:list shared:list LEFT LEFT",
        "XREAD STREAMS secret:log 0",
        "WATCH secret",
        "MEMORY USAGE secret",
        "EVAL 'return 1' 1 secret",
        "FLUSHDB",
        "FLUSHALL",
    ] {
        assert_eq!(bench.ask(id, request), DENIED, "{request}");
    }
    assert_eq!(stored(&bench), before);
}

/// Redis' rule for finding the keys takes the name of this group for the keyword, and so finds only keys that the user may change.
#[test]
fn a_group_named_streams_hides_no_key_from_the_rights() {
    let (mut bench, id, _) = restricted();
    for key in ["secret:log", "shared:log"] {
        assert_eq!(bench.run(&format!("XADD {key} 1-1 a b; XGROUP CREATE {key} streams 0")), "1-1 +OK");
        let (before, request) = (stored(&bench), format!("XREADGROUP COUNT 1 GROUP streams own STREAMS {key} >"));
        assert_eq!(bench.ask(id, &format!("COMMAND GETKEYS {request}")), "*2 own STREAMS");
        assert_eq!((bench.ask(id, &request), stored(&bench)), (DENIED.to_owned(), before), "{key}");
    }
}

/// A command that fails for lack of the right to write must not take effect first, and must not reveal what it may not read.
#[test]
fn no_command_reaches_a_key_without_the_right() {
    let (mut bench, id, _) = restricted();
    let (before, names) = (stored(&bench), strings(&bench.reply(id, "COMMAND LIST")));
    for name in names.iter().filter(|name| !matches!(name.as_str(), "quit" | "reset" | "multi" | "client|reply")) {
        for arguments in ["KEY", "KEY 1", "KEY 0 1", "KEY KEY", "1 KEY", "KEY 1 KEY", "KEY a 1 b", "KEY KEY 1"] {
            for key in ["secret", "shared", "shared:set"] {
                let id = bench.connect_as(user(Standing::Restricted));
                let request = format!("{} {}", name.replace('|', " "), arguments.replace("KEY", key));
                let reply = bench.ask(id, &request);
                assert!(key != "secret" || (reply != "3" && !reply.contains("WRONGTYPE")), "{request}: {reply}");
                assert!(name == "script|load" || stored(&bench) == before, "{request}");
            }
        }
    }
}

#[test]
fn a_script_has_the_rights_of_its_caller_also_for_undeclared_keys() {
    let (mut bench, id, _) = restricted();
    let mut call = |arguments| bench.ask(id, &format!("EVAL 'return redis.pcall(unpack(ARGV))' 0 {arguments}"));
    assert_eq!(call("GET shared"), "2");
    for request in ["GET secret", "SET shared 1", "COPY own shared REPLACE", "FLUSHALL", "PUBLISH shared 1"] {
        assert!(call(request).contains("No permissions to access a"), "{request}");
    }
    let script = "redis.call('select', 2) return redis.call('get', 'own')";
    assert!(bench.ask(id, &format!("EVAL \"{script}\" 0")).contains("No permissions to access a key"));
    assert_eq!(bench.run("MGET own shared"), "*2 1 2");
}

#[test]
fn listings_show_only_what_the_user_may_read() {
    let (mut bench, id, _) = restricted();
    let readable = ["own", "own:list", "shared", "shared:set"];
    assert_eq!(strings(&bench.reply(id, "KEYS *")), readable);
    assert_eq!(strings(&bench.reply(id, "SCAN 0"))[1..], readable);
    assert!((0..50).all(|_| readable.contains(&&*bench.ask(id, "RANDOMKEY"))));
    bench.run("SUBSCRIBE secret shared");
    assert_eq!(bench.ask(id, "PUBSUB CHANNELS"), "*1 shared");
    assert_eq!(bench.ask(id, "CLIENT LIST").matches("user=").count(), 1);
}

#[test]
fn a_name_cannot_forge_a_line_of_the_list_of_clients() {
    let mut bench = Bench::default();
    let id = bench.connect();
    assert_eq!(bench.ask(id, r#"CLIENT SETNAME "a\x00\nid=9"; CLIENT GETNAME"#), "+OK a\0\nid=9");
    assert!(bench.ask(id, "CLIENT LIST").contains(" name=a age="));
}

#[test]
fn channels_have_rights_and_a_pattern_receives_only_what_is_allowed() {
    let (mut bench, id, _) = restricted();
    for request in ["PUBLISH shared 1", "SPUBLISH shared 1", "SUBSCRIBE own secret", "SSUBSCRIBE secret"] {
        assert_eq!(bench.ask(id, request), "-NOPERM No permissions to access a channel", "{request}");
    }
    assert_eq!(bench.ask(id, "PUBLISH own 1; PSUBSCRIBE *"), ":0 *3 psubscribe * :1");
    let replies = bench.run("CONFIG SET notify-keyspace-events KEA; SET secret 1; PUBLISH secret 1; PUBLISH shared 2");
    assert_eq!((replies, bench.ask(id, "")), ("+OK +OK :0 :1".into(), "*4 pmessage * shared 2".into()));
}

#[test]
fn a_revoked_right_ends_what_was_queued_blocked_or_subscribed() {
    let (mut bench, queuing, user) = restricted();
    let [blocked, subscriber] = [bench.connect_as(user.clone()), bench.connect_as(user.clone())];
    bench.ask(queuing, "MULTI; INCR own");
    bench.ask(blocked, "BLPOP own:jobs 0");
    bench.ask(subscriber, "SUBSCRIBE own");
    user.is_revoked.store(true, Ordering::Relaxed);
    assert_eq!(bench.ask(queuing, "EXEC"), format!("*1 {DENIED}"));
    assert_eq!(bench.run("RPUSH own:jobs a; LLEN own:jobs; PUBLISH own 1; GET own"), ":1 :1 :0 1");
    assert_eq!((bench.ask(blocked, ""), bench.ask(subscriber, "")), (DENIED.into(), String::new()));
    assert_eq!(crate::support::closures(&mut bench), [("revoked", 1)]);
}

#[test]
fn commands_for_the_whole_server_need_root() {
    let (mut bench, id, _) = restricted();
    for request in ["CONFIG SET save ''", "SCRIPT FLUSH", "CLIENT KILL ID 99", "CLIENT UNBLOCK 99"] {
        assert!(bench.ask(id, request).starts_with("-NOPERM User worker has no permissions to run"), "{request}");
        let root = bench.connect_as(user(Standing::Root));
        assert!(!bench.ask(root, request).starts_with('-'), "{request}");
    }
}

/// Answers the login that waits, and returns its name and password.
fn verify(bench: &mut Bench, is_right: bool) -> [bytes::Bytes; 2] {
    let Login { client, user: name, password } = bench.logins.pop().unwrap();
    let result = if is_right { Ok(user(Standing::Restricted) as _) } else { Err(Login::WRONG_PASSWORD.into()) };
    bench.executor.step(Event::Client(client, ClientEvent::LoggedIn(result)));
    [name, password]
}

#[test]
fn a_pipeline_waits_for_its_login_and_reset_logs_out() {
    let mut bench = Bench::default();
    let id = bench.connect_as(user(Standing::Anonymous));
    assert_eq!(
        bench.ask(id, "PING; AUTH wrong; PING; AUTH worker right; INCR own"),
        "-NOAUTH Authentication required."
    );
    assert_eq!(verify(&mut bench, false), ["default", "wrong"]);
    assert_eq!(bench.ask(id, ""), format!("-{} -NOAUTH Authentication required.", Login::WRONG_PASSWORD));
    assert_eq!(verify(&mut bench, true), ["worker", "right"]);
    assert_eq!(bench.ask(id, "RESET; GET own"), "+OK :1 +RESET -NOAUTH Authentication required.");
}

#[test]
fn hello_changes_nothing_unless_its_login_succeeds() {
    let mut bench = Bench::default();
    let id = bench.connect_as(user(Standing::Anonymous));
    assert!(bench.ask(id, "HELLO 3").starts_with("-NOAUTH"));
    bench.ask(id, "HELLO 3 AUTH worker right SETNAME first; HELLO 2 AUTH worker wrong SETNAME second");
    verify(&mut bench, true);
    assert!(bench.ask(id, "").starts_with("%7 server redis"));
    verify(&mut bench, false);
    assert_eq!(bench.ask(id, "CLIENT GETNAME; GET own"), format!("-{} first _", Login::WRONG_PASSWORD));
}

#[test]
fn a_login_may_outlast_its_connection_and_cannot_be_queued() {
    let (mut bench, id, _) = restricted();
    assert!(bench.ask(id, "MULTI; AUTH a b; EXEC").ends_with("cannot be verified inside MULTI; log in first"));
    assert!(bench.logins.is_empty());
    bench.ask(id, "AUTH a b; INCR own");
    bench.executor.step(Event::Client(id, ClientEvent::Closed));
    verify(&mut bench, true);
    assert_eq!(bench.run("GET own"), "1");
}

#[test]
fn a_stranger_cannot_send_a_large_request() {
    let mut bench = Bench::default();
    let id = bench.connect_as(user(Standing::Anonymous));
    assert_eq!(bench.ask(id, "*2; $20000"), "-ERR Protocol error: unauthenticated bulk length");
    assert!(bench.closed.contains(&id));
}
