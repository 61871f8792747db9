//! One test for each security advisory of Redis and Valkey that concerns scripts, the newest first.
//!
//! Some of these flaws corrupt memory silently. The README says how to run the tests under Valgrind.

use bytes::Bytes;
use redis_resp::{Protocol, Reply};
use redis_script::{Digest, Host, Interpreter, Invocation};

use crate::hostile;
use crate::server::{Server, eval, on_script_thread, outcome};

const READONLY: &str = "Attempt to modify a readonly table";
const UNKNOWN: &str = "nonexistent global";

fn check(cases: &'static [(&str, &str)]) {
    hostile::check(u64::MAX, cases);
}

/// There, a replica frees the interpreter while a slow script is paused. Here a run borrows the interpreter, and is
/// never paused: it cannot yield, and a slow one is ended.
#[test]
fn cve_2026_23631_a_script_is_never_paused() {
    hostile::check(10, &[("coroutine.yield()", "attempt to yield across"), ("while true do end", "Host")]);
}

#[test]
fn cve_2025_67733_an_error_cannot_inject_a_reply() {
    for script in [
        r"return redis.error_reply('A\r\n+OK b\r\n+OK')",
        r"error(redis.error_reply('A b\r\n+OK'))",
        r"error('a\r\n+OK')",
        r"error({err = 'a\r\n+OK'})",
        r"loadstring('error()', 'a\r\n+OK')()",
        r"return redis.status_reply('a\r\n+OK')",
        r"return {big_number = '1\r\n+OK'}",
        "return 1 [[a\r\n+OK]]",
        "#!lua \"flags=a\\r\\n+OK\"\nreturn 1",
    ] {
        let reply = eval(&mut Interpreter::default(), &mut Server::with_patience(10), script.as_bytes()).unwrap();
        let mut bytes = Vec::new();
        reply.encode(Protocol::Resp3, &mut bytes);
        let line = bytes.strip_suffix(b"\r\n").unwrap();
        assert!(!line.contains(&b'\r') && !line.contains(&b'\n'), "{script}: {}", line.escape_ascii());
    }
}

/// Lua's parser calls a reader that has nothing to read once more, before it has anchored the name of the code. A
/// collection in that call frees the name.
#[test]
fn cve_2025_49844_no_reader_runs_within_the_parser() {
    const SCRIPT: &str = "
        local calls = 0
        local code = load(function()
            calls = calls + 1
            collectgarbage()
        end)
        return {calls, string.dump(code):match('=%(%a+%)')}";
    check(&[(SCRIPT, "*2 :1 $7 =(load)")]);
}

/// The lexer's counter overflows at a delimiter of a gigabyte.
#[test]
fn cve_2025_46819_a_long_delimiter_does_not_reach_the_lexer() {
    check(&[
        ("local s = ('='):rep(5e5) return loadstring('return [' .. s .. '[a]' .. s .. ']')()", "$1 a"),
        ("assert(loadstring('return [' .. ('='):rep(2^20) .. '['))", "the script is longer than"),
        ("local s = ('='):rep(2^24) load(function() return s end)", "Memory"),
    ]);
}

#[test]
fn cve_2025_46818_no_environment_or_metatable_of_a_basic_type_can_be_changed() {
    check(&[
        ("return getfenv", UNKNOWN),
        ("return setfenv", UNKNOWN),
        ("getmetatable('').__index = {}", READONLY),
        ("rawset(getmetatable(''), '__add', type)", READONLY),
        ("setmetatable(1, {})", "table expected"),
        ("setmetatable(cjson.null, {})", "table expected"),
        ("local m = getmetatable return type(m(nil) or m(1) or m(true) or m(m) or m(cjson.null))", "$3 nil"),
        ("return type(getmetatable(coroutine.create(function() end)))", "$3 nil"),
    ]);
}

#[test]
fn cve_2025_46817_the_range_of_unpack_does_not_overflow() {
    check(&[
        ("return unpack({1}, 0, 2^31 - 1)", "too many results to unpack"),
        ("return unpack({1}, -2, 2^31 - 1)", "too many results to unpack"),
        ("return unpack({1}, -2^31, 2^31 - 1)", "too many results to unpack"),
        ("return unpack({[2^31 - 1] = 'last'}, 2^31 - 1, 2^31 - 1)", "$4 last"),
        ("return unpack({1, [-2^31] = 'first'}, -2^31, -2^31)", "$5 first"),
    ]);
}

#[test]
fn cve_2024_46981_no_finalizer_or_setting_of_the_collector_outlives_a_script() {
    check(&[
        ("return newproxy", UNKNOWN),
        ("local n = 0 setmetatable({}, {__gc = function() n = 7 end}) collectgarbage() return {n}", "*1 :0"),
        ("collectgarbage('stop') collectgarbage('setpause', 1e9) collectgarbage('setstepmul', 1) return {}", "*0"),
        ("for i = 1, 1e5 do local garbage = {} end return {gcinfo() < 1000}", "*1 :1"),
    ]);
}

#[test]
fn cve_2024_31449_tohex_takes_the_lowest_width() {
    check(&[("return bit.tohex(65535, -2^31)", "$8 0000FFFF")]);
}

/// Their buffers overflow at sizes that the memory budget rules out.
#[test]
fn cve_2022_24834_the_sizes_in_cjson_and_cmsgpack_do_not_overflow() {
    check(&[
        ("return cjson.encode(('a'):rep(2^32 / 6))", "Memory"),
        ("local held = ('a'):rep(6.6e7) return cjson.encode(('\\0'):rep(3e5))", "Memory"),
        ("local s = ('a'):rep(2^24) return cmsgpack.pack({s, s, s, s, s, s})", "Memory"),
        (r"return cmsgpack.unpack('\219\255\255\255\255a')", "Missing bytes"),
        (r"return cmsgpack.unpack('\221\255\255\255\255a')", "Missing bytes"),
    ]);
}

#[test]
fn cve_2022_24736_a_script_cannot_remove_what_the_next_one_is_loaded_with() {
    check(&[
        ("rawset(_G, 'redis', nil)", READONLY),
        ("tostring = nil", READONLY),
        ("setmetatable(_G, nil)", READONLY),
        // The body of a script is not pasted into a function, so it cannot close that and run while it is loaded.
        ("end redis.call('ping') function f()", "Error compiling script"),
    ]);
}

#[test]
fn cve_2022_24735_every_table_that_scripts_share_is_read_only() {
    const SCRIPT: &str = "
        local seen, count = {[KEYS] = true, [ARGV] = true}, 0
        local function assign(t, key) t[key] = 1 end
        local function visit(t)
            if type(t) ~= 'table' or seen[t] then return end
            seen[t] = true
            count = count + 1
            assert(not pcall(assign, t, 'new') and not pcall(assign, t, next(t)))
            assert(not pcall(assign, setmetatable({}, {__newindex = t}), 'new'))
            assert(not pcall(rawset, t, 'new', 1) and not pcall(setmetatable, t, {}))
            assert(not pcall(table.insert, t, 1) and not pcall(table.insert, t, -1, 1))
            visit(getmetatable(t))
            for _, value in pairs(t) do visit(value) end
        end
        visit(_G)
        visit(getmetatable(''))
        return {count}";
    check(&[(SCRIPT, "*1 :13")]);
}

/// Debian's build left `package` among the globals.
#[test]
fn cve_2022_0543_the_globals_are_exactly_these() {
    let script =
        "local t = {} for name in pairs(_G) do t[#t + 1] = name end table.sort(t) return {ok = table.concat(t, ' ')}";
    assert_eq!(
        outcome(&mut Interpreter::default(), u64::MAX, script),
        "+ARGV KEYS _G _VERSION assert bit cjson cmsgpack collectgarbage coroutine error gcinfo getmetatable ipairs \
         load loadstring math next os pairs pcall rawequal rawget rawset redis select server setmetatable string struct \
         table tonumber tostring type unpack xpcall"
    );
}

#[test]
fn cve_2021_32672_there_is_no_debugger() {
    check(&[("return {redis.breakpoint(), select('#', redis.debug(1))}", "*2 _ :0"), ("return debug", UNKNOWN)]);
}

/// Answers every command with a thousand arrays within each other.
struct Nesting;

impl Host for Nesting {
    fn call(&mut self, _: Vec<Bytes>, _: Protocol) -> Reply {
        (0..1000).fold(Reply::Null, |inner, _| Reply::Array(vec![inner]))
    }

    fn may_call(&mut self, _: &[Bytes]) -> Result<bool, Bytes> {
        Ok(true)
    }

    fn is_exhausted(&mut self) -> bool {
        false
    }
}

#[test]
fn cve_2021_32626_deep_replies_do_not_overflow_the_stack_of_lua() {
    check(&[("local t = {} for i = 1, 1e4 do t = {t} end return t", "reached lua stack limit")]);
    on_script_thread(|| {
        let source =
            b"local t, n = redis.call(('x'):rep(7990):byte(1, -1)), 0 while t do t = t[1] n = n + 1 end return n";
        let digest = Digest::of(source);
        let mut interpreter = Interpreter::default();
        interpreter.compile(digest, source).unwrap();
        let invocation = Invocation { digest, keys: &[], arguments: &[], protocol: Protocol::Resp2 };
        assert_eq!(interpreter.run(&invocation, &mut Nesting), Ok(Reply::Integer(1000)));
    });
}

#[test]
fn cve_2020_14147_a_size_for_struct_unpack_does_not_overflow() {
    check(&[
        ("return struct.unpack('c4294967297', 'a')", "integral size overflow"),
        ("return struct.unpack('!2147483648i', 'a')", "integral size overflow"),
    ]);
}

#[test]
fn cve_2018_11219_an_offset_for_struct_stays_within_the_data() {
    check(&[
        ("return struct.unpack('b', 'a', 0)", "offset must be 1 or greater"),
        ("return struct.unpack('i4', 'abcd', -2)", "data string too short"),
        (r"return struct.unpack('bc0', '\255a')", "data string too short"),
    ]);
}

#[test]
fn cve_2018_11218_many_values_in_cmsgpack_do_not_overflow_the_stack_of_lua() {
    check(&[
        ("return #cmsgpack.pack(('a'):rep(3000):byte(1, -1))", ":3000"),
        ("return cmsgpack.unpack(('a'):rep(1e4))", "too many return values"),
    ]);
}

#[test]
fn cve_2015_8080_a_size_for_struct_pack_does_not_overflow() {
    check(&[
        ("return struct.pack('>I2147483648', 10)", "integral size overflow"),
        ("return struct.pack('>I33', 10)", "larger than limit"),
    ]);
}

#[test]
fn cve_2015_4335_bytecode_is_not_loaded() {
    check(&[
        ("\x1bLuaQ", "unexpected symbol"),
        ("assert(loadstring(string.dump(function() end)))", "unexpected symbol"),
        ("assert(load(string.dump(function() end):gmatch('.')))", "unexpected symbol"),
    ]);
}

#[test]
fn cve_2014_5461_many_missing_arguments_do_not_overflow_the_stack_of_lua() {
    const SCRIPT: &str = "
        local make = loadstring('return function(' .. ('a, '):rep(190) .. '...) return {7, ...} end')
        return coroutine.wrap(make())()";
    check(&[(SCRIPT, "*1 :7")]);
}
