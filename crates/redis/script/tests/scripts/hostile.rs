//! Scripts that try to hang the node, to overflow its stack or to use up its memory.

use redis_script::Interpreter;

use crate::server::{on_script_thread, outcome};

/// Each script must end with an outcome that contains its text.
pub(crate) fn check(patience: u64, cases: &'static [(&str, &str)]) {
    on_script_thread(move || {
        let mut interpreter = Interpreter::default();
        let mut failures = String::new();
        for (script, expected) in cases {
            let actual = outcome(&mut interpreter, patience, script);
            if !actual.contains(expected) {
                failures += &format!("{script}\n    {actual:.300}\n");
            }
            assert_eq!(outcome(&mut interpreter, u64::MAX, "return 1"), ":1", "after {script}");
        }
        assert!(failures.is_empty(), "\n{failures}");
    });
}

#[test]
fn the_host_ends_every_endless_script() {
    const CASES: &[(&str, &str)] = &[
        ("while true do end", "Host"),
        ("repeat until false", "Host"),
        ("for i = 1, math.huge do end", "Host"),
        ("for _ in type do end", "Host"),
        ("local function f() return f() end f()", "Host"),
        ("while true do pcall(function() while true do end end) end", "Host"),
        ("local function f() while true do end end while true do xpcall(f, f) end", "Host"),
        ("while true do load(function() while true do end end) end", "Host"),
        ("load(math.random)", "Host"),
        ("error(setmetatable({}, {__index = function() while true do end end}))", "Host"),
        ("return ('a'):rep(300):find(('.-'):rep(20) .. 'b')", "Host"),
        ("return ('a'):rep(1e5):gsub('a*b', '')", "Host"),
        ("for _ in ('('):rep(1e5):gmatch('%b()') do end", "Host"),
        ("cjson.encode_sparse_array(false, 0) return cjson.encode({[2^30] = 1})", "Host"),
        ("table.insert({}, -2^31, 1)", "Host"),
        ("table.sort(cmsgpack.unpack('\\220\\80\\0' .. ('x'):rep(20480)))", "Host"),
        ("local t = {} for i = 1, 16 do t[i] = t end return cmsgpack.pack(t)", "Host"),
    ];
    check(500, CASES);
}

#[test]
fn no_coroutine_or_handler_outlasts_the_budget() {
    const CASES: &[(&str, &str)] = &[
        ("coroutine.wrap(function() while true do end end)()", "Host"),
        ("while true do coroutine.resume(coroutine.create(function() while true do end end)) end", "Host"),
        ("for _ in coroutine.wrap(function() while true do coroutine.yield(1) end end) do end", "Host"),
        ("local w = coroutine.wrap local function f(n) if n > 0 then w(f)(n - 1) w(f)(n - 1) end end f(17)", "Host"),
        ("return xpcall(error, function() while true do end end)", "Host"),
        ("local function f() xpcall(f, f) xpcall(f, f) end f()", "Host"),
        ("local function f() while true do end end table.sort({f, f, f, f}, xpcall)", "Host"),
    ];
    check(500, CASES);
}

#[test]
fn the_host_is_asked_after_each_slow_step_with_a_long_string() {
    const CASES: &[(&str, &str)] = &[
        ("local s = ('x'):rep(1e6) for i = 1, 30 do local _ = s < s end", "Host"),
        ("local s = ('\\0'):rep(1e6) return s < s", "Host"),
        ("local s = ('x'):rep(1e6) for i = 1, 30 do local _ = s .. 'x' end", "Host"),
        ("local s = ('x'):rep(1e6) for i = 1, 30 do s:sub(2) end", "Host"),
        ("local s = ('x'):rep(1e6) for i = 1, 30 do ('y'):match(s) end", "Host"),
        ("local s = ('x'):rep(1e6) for i = 1, 30 do tonumber(s, 36) end", "Host"),
        ("local s = ('1'):rep(1e6) for i = 1, 30 do local _ = s + 1 end", "Host"),
        ("local s, t = ('1'):rep(1e6), {} for i = 1, 30 do t[i] = s end math.max(unpack(t))", "Host"),
        ("local s = ('x'):rep(1e7) for i = 1, 200 do end return 1", ":1"),
    ];
    check(20, CASES);
}

#[test]
fn the_host_is_asked_while_a_table_is_resized() {
    // Filling the table takes 96 questions, and the resizing so far 32. One more key moves all entries again.
    const CASES: &[(&str, &str)] = &[
        ("local t = {} for i = 1, 2^14 do t[-i] = 1 end return 1", ":1"),
        ("local t = {} for i = 0, 2^14 do t[-i] = 1 end return 1", "Host"),
    ];
    check(145, CASES);
}

/// The heap exceeds its limit in `sub`, so the hook collects while the results of that call are the top of the stack.
#[test]
fn a_collection_between_instructions_keeps_the_registers() {
    const SCRIPT: &str = "
        local code = 'local s = ... for i = 2, 12 do type(s:sub(i)) end return math.max(' .. ('1, '):rep(240) .. '2)'
        local held = ('y'):rep(4e7)
        return coroutine.wrap(loadstring(code))(('x'):rep(8e6))";
    check(u64::MAX, &[(SCRIPT, ":2")]);
}

#[test]
fn work_in_the_library_counts_as_instructions() {
    check(u64::MAX, &[("local s = (' '):rep(2e6) while true do loadstring(s) end", "Instructions")]);
}

#[test]
fn memory_is_bounded() {
    const CASES: &[(&str, &str)] = &[
        ("return ('x'):rep(2e9)", "Memory"),
        ("return pcall(string.rep, 'x', 1e9)", "Memory"),
        ("return (''):rep(2e9)", "$0"),
        ("local s = 'x' while true do s = s .. s .. s .. s .. s .. s .. s .. s end", "Memory"),
        ("return loadstring('local s = ... ' .. ('s = s .. s '):rep(60))('x')", "Memory"),
        ("return loadstring('local s = ... return s' .. ('.. s'):rep(150))(('x'):rep(3e7))", "Memory"),
        ("local t = {} for i = 1, 1e9 do t[i] = ('x'):rep(1e6 + i) end", "Memory"),
        ("local s, t = ('x'):rep(1e7), {} for i = 1, 1000 do t[i] = s end return t", "Memory"),
        ("local s, t = ('x'):rep(1e7), {} for i = 1, 1000 do t[i] = s end return table.concat(t)", "Memory"),
        ("local s, t = ('x'):rep(1e7), {} for i = 1, 1000 do t[i] = s end return cmsgpack.pack(t)", "Memory"),
        ("local s, t = ('x'):rep(1e7), {} for i = 1, 1000 do t[i] = s end redis.call(unpack(t))", "Memory"),
        ("local s = ('x'):rep(1e7) return s:format():rep(1):gsub('x', function() return s end)", "Memory"),
        ("local s = ('x'):rep(1e7) return ('%s'):rep(8):format(s, s, s, s, s, s, s, s)", "Memory"),
        ("local t = {('x'):rep(1000)} t[2], t[3] = t, t return t", "Memory"),
        ("return ('%99999999999999999999d'):format(1)", "too long"),
        ("return loadstring((' '):rep(2e6))()", "attempt to call a nil value"),
    ];
    check(u64::MAX, CASES);
}

#[test]
fn recursion_is_bounded() {
    const CASES: &[(&str, &str)] = &[
        ("local function f() return 1 + f() end return f()", "stack overflow"),
        ("local function f() assert(pcall(f)) end f()", "stack overflow"),
        ("local function f() return xpcall(f, f) end f() return 1", ":1"),
        ("local function f() ('x'):gsub('x', f) end f()", "stack overflow"),
        ("local function f() table.sort({1, 2}, f) end f()", "stack overflow"),
        ("return setmetatable({}, {__index = function(t, k) return t[k] .. 'x' end}).x", "stack overflow"),
        ("return tostring(setmetatable({}, {__tostring = tostring}))", "stack overflow"),
        ("local t = {} setmetatable(t, {__index = t}) return t.x", "loop"),
        ("local t = {} setmetatable(t, {__call = t}) return t()", "attempt to call"),
        ("local function f() coroutine.wrap(f)() end return select(2, pcall(f)):sub(-16)", "C stack overflow"),
        ("local t = {__call = type} setmetatable(t, t) for k in pairs(t) do t[k] = t end return t()", "table"),
        ("return assert(loadstring('return ' .. ('('):rep(1e5)))", "levels"),
        ("return assert(loadstring('return ' .. ('{'):rep(1e5)))", "levels"),
        ("return assert(loadstring(('function f() '):rep(1e4)))", "levels"),
        ("return assert(loadstring('local a ' .. ('a, '):rep(1e4) .. 'a = 1'))", "variables in assignment"),
        ("return ('a'):rep(1e5):find(('a?'):rep(1e5))", "too complex"),
        ("local t = {} t[1] = t return t", "reached lua stack limit"),
        ("local t = {} t.map = {[t] = 1} return t", "reached lua stack limit"),
        ("local t = {} t.t = t cjson.encode_max_depth(1e9) return cjson.encode(t)", "excessive nesting"),
        ("cjson.decode_max_depth(1e9) return cjson.decode(('['):rep(1e5))", "too many nested"),
        ("return cmsgpack.unpack(('\\145'):rep(1e5))", "stack overflow"),
        ("local t for i = 1, 1e5 do t = {t} end collectgarbage() return 1", ":1"),
        (
            "local function f(n)
                 if n > 0 then return (('x'):gsub('x', function() return f(n - 1) end)) end
                 pcall(cjson.decode, ('['):rep(2000))
                 loadstring(('function f() '):rep(300))
                 return 'deep'
             end
             return f(190)",
            "deep",
        ),
    ];
    check(u64::MAX, CASES);
}

#[test]
fn no_counter_of_the_machine_overflows() {
    const CASES: &[(&str, &str)] = &[
        ("return assert(loadstring(('do local a end '):rep(4e4)))", "words"),
        ("return type(loadstring(('for _ in _ do end '):rep(4990)))", "function"),
        ("return assert(loadstring('local a return a' .. (' or a'):rep(2e5)))", "words"),
        ("loadstring('return 0x1p99999999999999999999') return 1", ":1"),
        ("pcall(function() return '0x1p99999999999999999999' + 0 end) return 1", ":1"),
    ];
    check(u64::MAX, CASES);
}

#[test]
fn the_parser_is_not_given_what_would_take_it_minutes() {
    const CASES: &[(&str, &str)] = &[
        ("return assert(loadstring('local a if a then' .. (' elseif a then'):rep(7e4) .. ' end'))", "words"),
        ("return type(loadstring('return ...' .. ('<...'):rep(1e5)))", "function"),
    ];
    check(u64::MAX, CASES);
}

#[test]
fn nothing_leads_outside() {
    const CASES: &[(&str, &str)] = &[
        ("local n = 0 for _ in pairs(os) do n = n + 1 end error(n .. ' ' .. next(os))", "1 clock"),
        ("return io", "nonexistent global"),
        ("return debug", "nonexistent global"),
        ("return require", "nonexistent global"),
        ("return loadstring('return dofile')()", "nonexistent global"),
        ("return loadstring('x = 1')()", "readonly table"),
        ("return loadstring(string.dump(function() end))()", "attempt to call a nil value"),
    ];
    check(u64::MAX, CASES);
}
