//! What the interpreter keeps between runs, and what it must not.

use redis_script::{Digest, Exhausted, Flags, Interpreter};

use crate::server::{Server, eval, outcome};

fn run(interpreter: &mut Interpreter, source: &str) -> String {
    outcome(interpreter, u64::MAX, source)
}

#[test]
fn a_digest_is_read_in_either_case_and_written_in_lowercase() {
    let hex = "da39a3ee5e6b4b0d3255bfef95601890afd80709";
    assert_eq!(Digest::of(b"").to_string(), hex);
    assert_eq!(Digest::parse(hex.to_uppercase().as_bytes()), Some(Digest::of(b"")));
    assert_eq!(Digest::parse(&hex.as_bytes()[1..]), None);
    assert_eq!(Digest::parse(hex.replace('d', "+").as_bytes()), None);
}

#[test]
fn flags_are_known_once_a_script_is_compiled() {
    let source = b"#!lua flags=allow-oom,no-cluster flags=no-writes\nreturn 1";
    let (mut interpreter, digest) = (Interpreter::default(), Digest::of(source));
    let flags = Flags { has_shebang: true, no_writes: true, allow_oom: true };
    assert_eq!(interpreter.flags(digest), None);
    assert_eq!(interpreter.compile(digest, source), Ok(flags));
    assert_eq!(interpreter.flags(digest), Some(flags));
}

#[test]
fn the_number_of_compiled_scripts_is_bounded() {
    let mut interpreter = Interpreter::default();
    for number in 0..5000 {
        assert_eq!(run(&mut interpreter, &format!("return {number}")), format!(":{number}"));
    }
    assert_eq!(interpreter.flags(Digest::of(b"return 0")), None);
}

#[test]
fn nothing_that_a_script_changes_reaches_the_next() {
    let mut interpreter = Interpreter::default();
    let script = "
        local seen = {cjson.encode_max_depth(), redis.call('get', 'x') == false, #KEYS, rawget(string, 'x') == nil}
        cjson.encode_max_depth(1) redis.setresp(3) KEYS[2] = 'more'
        pcall(function() getmetatable('').__index.x = 1 end)
        pcall(function() select(2, pairs(string)).x = 1 end)
        redis.setresp(2) pcall(function() _G = {} end)
        return seen";
    for _ in 0..2 {
        assert_eq!(run(&mut interpreter, script), "*4 :1000 :1 :1 :1");
    }
    let numbers = [(); 2].map(|()| {
        run(&mut interpreter, "math.randomseed(1)");
        run(&mut interpreter, "return math.random(1e9)")
    });
    assert_ne!(numbers[0], numbers[1]);
}

#[test]
fn server_is_another_name_of_redis() {
    assert_eq!(run(&mut Interpreter::default(), "return server == redis and server.call('ping')"), "+PONG");
}

#[test]
fn no_command_follows_the_one_that_exhausts_the_host() {
    let (mut interpreter, mut server) = (Interpreter::default(), Server::with_patience(1));
    let script = b"xpcall(function() redis.pcall('ping') end, redis.call) redis.call('ping')";
    assert_eq!(eval(&mut interpreter, &mut server, script), Err(Exhausted::Host));
    assert!(server.calls <= 1);
    assert_eq!(run(&mut interpreter, "return 1"), ":1");
}

#[test]
fn garbage_does_not_count_against_the_budget_and_does_not_pile_up() {
    let mut interpreter = Interpreter::default();
    let script = "local s = ('x'):rep(2e7) for i = 1, 10 do local t = s .. i end return 1";
    assert_eq!(run(&mut interpreter, script), ":1");
    for _ in 0..2000 {
        assert_eq!(run(&mut interpreter, "local s = ('x'):rep(1e4) return gcinfo() < 4000"), ":1");
    }
}
