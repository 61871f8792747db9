//! Lua scripts. One that fails keeps its earlier writes, as in Redis. One that exhausts a budget loses them all, so there is
//! never a script to kill and no `BUSY` state.

use std::time::Duration;

use bytes::Bytes;
use redis_resp::{Protocol, Reply};
use redis_script::{Digest, Exhausted, Flags, Host, Interpreter, Invocation, MAX_INSTRUCTIONS, MAX_MEMORY_BYTES};

use super::introspection::help;
use crate::args::Args;
use crate::command::{ADMIN, AUDITED, Keys, NO_KEYS, NO_SCRIPT, WRITE, data, server};
use crate::db::{CommandMark, Db};
use crate::error::{DISK_FULL, Error, OUT_OF_MEMORY, Result};
use crate::limits::MAX_SCRIPT_TIME;
use crate::server::{Command, Server};

pub(super) const COMMANDS: &[Command] = &[
    server("eval", -3, NO_SCRIPT, Keys::Counted(2), eval),
    server("eval_ro", -3, NO_SCRIPT, Keys::Counted(2), eval),
    server("evalsha", -3, NO_SCRIPT, Keys::Counted(2), evalsha),
    server("evalsha_ro", -3, NO_SCRIPT, Keys::Counted(2), evalsha),
    server("script|load", 3, NO_SCRIPT | AUDITED, NO_KEYS, load),
    server("script|exists", -3, NO_SCRIPT, NO_KEYS, exists),
    server("script|flush", -2, ADMIN | AUDITED, NO_KEYS, flush),
    data("script|kill", 2, NO_SCRIPT, NO_KEYS, |_, _| Err(Error::fixed("NOTBUSY No scripts in execution right now."))),
    data("script|debug", 3, NO_SCRIPT, NO_KEYS, debug),
    server("script|help", 2, 0, NO_KEYS, help),
    // There are no functions, so there are none to list or to delete.
    data("function|list", -2, NO_SCRIPT, NO_KEYS, list_functions),
    data("function|flush", -2, NO_SCRIPT, NO_KEYS, flush_functions),
    server("function|help", 2, 0, NO_KEYS, help),
];

const WRONG_ARITY: Error = Error::fixed("ERR Wrong number of args calling Redis command from script");
const NO_SUCH_SCRIPT: Error = Error::fixed("NOSCRIPT No matching script. Please use EVAL.");

fn compile(interpreter: &mut Option<Interpreter>, digest: Digest, source: &[u8]) -> Result<Flags> {
    let interpreter = interpreter.get_or_insert_default();
    interpreter.flags(digest).map_or_else(|| interpreter.compile(digest, source).map_err(Error), Ok)
}

fn eval(server: &mut Server, args: &mut Args<'_>) -> Result {
    let source = args.bytes()?;
    let invocation = invocation(server, Digest::of(source), args)?;
    let flags = compile(&mut server.interpreter, invocation.digest, source)?;
    let result = run(server, &invocation, flags, args);

    // A new source goes to the log, so it waits with its script.
    if !server.is_denied() {
        server.sources.cache(invocation.digest, source);
    }
    result
}

fn evalsha(server: &mut Server, args: &mut Args<'_>) -> Result {
    let invocation = invocation(server, Digest::parse(args.bytes()?).ok_or(NO_SUCH_SCRIPT)?, args)?;
    let source = server.sources.get(&server.db, invocation.digest).ok_or(NO_SUCH_SCRIPT)?;
    let flags = compile(&mut server.interpreter, invocation.digest, source)?;
    run(server, &invocation, flags, args)
}

fn invocation<'a>(server: &Server, digest: Digest, args: &mut Args<'a>) -> Result<Invocation<'a>> {
    let count = usize::try_from(args.integer()?).map_err(|_| Error::fixed("ERR Number of keys can't be negative"))?;
    let too_many = Error::fixed("ERR Number of keys can't be greater than number of args");
    let (keys, arguments) = args.rest().split_at_checked(count).ok_or(too_many)?;
    Ok(Invocation { digest, keys, arguments, protocol: server.db.protocol })
}

fn run(server: &mut Server, invocation: &Invocation<'_>, flags: Flags, args: &Args<'_>) -> Result {
    let is_read_only = args.command.ends_with("_ro");
    if flags.has_shebang && !flags.no_writes {
        if is_read_only {
            return Err(Error::fixed("ERR Can not execute a script with write flag using *_ro command."));
        }
        if server.db.is_disk_full {
            return Err(DISK_FULL);
        }
        if server.is_full() && !flags.allow_oom {
            return Err(OUT_OF_MEMORY);
        }
    }
    let (mut interpreter, database) = (server.interpreter.take().unwrap_or_default(), server.db.database);
    let own_limit = server.db.time_limit.for_part(MAX_SCRIPT_TIME);
    let outer_limit = std::mem::replace(&mut server.db.time_limit, own_limit);
    let mut script = Script {
        is_read_only: is_read_only || flags.no_writes,
        may_grow: flags.has_shebang,
        mark: server.db.mark(),
        last_error: None,
        ignores_denial: false,
        server,
    };
    script.server.set_in_script(true);
    let result = interpreter.run(invocation, &mut script);
    // An error that the script passes on is counted once, as its reply.
    script.last_error.take_if(|last| matches!(&result, Ok(Reply::Error(text)) if text.starts_with(last)));
    script.count_last_error();
    script.server.set_in_script(false);
    script.server.db.time_limit = outer_limit;
    let checked = script.server.db.check_changes(script.mark);
    (server.interpreter, server.db.database, server.db.protocol) = (Some(interpreter), database, invocation.protocol);
    checked?;
    result.map_err(|exhausted| {
        let budget = match exhausted {
            Exhausted::Instructions => format!("{MAX_INSTRUCTIONS} instructions"),
            Exhausted::Memory => format!("{} MiB of memory", MAX_MEMORY_BYTES >> 20),
            Exhausted::Host => format!("{} seconds", MAX_SCRIPT_TIME.as_secs()),
        };
        Error::new(format_args!("the script exceeded {budget}, and its writes were undone; split its work"))
    })
}

/// A script that runs.
struct Script<'a> {
    server: &'a mut Server,
    is_read_only: bool,
    /// A script that has begun to write may finish, even if that fills the store.
    may_grow: bool,
    mark: CommandMark,
    /// The last error of a command, if it is not counted yet.
    last_error: Option<Bytes>,
    /// Whether it has caught the error of a write that must wait, and has called another command.
    ignores_denial: bool,
}

impl Script<'_> {
    fn count_last_error(&mut self) {
        if let Some(text) = self.last_error.take() {
            self.server.counters.note_error(&text);
        }
    }

    fn admit(&mut self, request: &[Bytes]) -> Result<&'static Command> {
        let table = self.server.table;
        let command = match (table.find(request), request) {
            (Ok(command), _) => command,
            // It lacks its subcommand.
            (Err(_), [name]) if table.family(name).is_some() => return Err(WRONG_ARITY),
            (Err(_), _) => {
                self.server.report_unknown(request);
                return Err(Error::fixed("ERR Unknown Redis command called from script"));
            }
        };
        self.check(command, request).map(|()| command).inspect_err(|error| {
            self.server.counters.note_rejection(command);
            self.server.audit_refusal(command, request, error);
        })
    }

    fn check(&mut self, command: &Command, request: &[Bytes]) -> Result<()> {
        if !command.takes(request.len()) {
            return Err(WRONG_ARITY);
        }
        if command.is(NO_SCRIPT) {
            return Err(Error::fixed("ERR This Redis command is not allowed from script"));
        }
        let denied = Error::fixed("ERR ACL failure in script: No permissions to access a key");
        self.server.check_rights(command, request).map_err(|_| denied)?;
        let has_effects = command.is(WRITE) || matches!(command.name, "publish" | "spublish" | "pfcount");
        if self.is_read_only && has_effects {
            return Err(Error::fixed("ERR Write commands are not allowed from read-only scripts."));
        }
        if !self.may_grow {
            self.server.check_room(command)?;
        }
        self.may_grow |= command.is(WRITE);
        Ok(())
    }
}

impl Host for Script<'_> {
    fn call(&mut self, arguments: Vec<Bytes>, protocol: Protocol) -> Reply {
        self.server.db.protocol = protocol;
        self.ignores_denial = self.server.is_denied();

        let admitted = self.admit(&arguments);
        if admitted.as_ref().is_ok_and(|command| !self.server.may_go_on(command, &arguments)) {
            // An error ends nearly every script, and keeps the interpreter. No client sees it, since the script runs again.
            return Error::fixed("ERR the script must wait for its turn").into();
        }

        let response = admitted.map(|command| self.server.call_nested(command, &arguments));
        let reply = response.and_then(|response| response.into_value(&self.server.db.room)).unwrap_or_else(Reply::from);
        if let Reply::Error(text) = &reply {
            self.count_last_error();
            self.last_error = Some(text.clone());
        }
        reply
    }

    fn may_call(&mut self, arguments: &[Bytes]) -> std::result::Result<bool, Bytes> {
        let command =
            self.server.table.find(arguments).map_err(|_| "ERR Invalid command passed to redis.acl_check_cmd()")?;
        Ok(self.server.check_rights(command, arguments).is_ok())
    }

    fn clock(&mut self) -> Duration {
        self.server.clock.monotonic().saturating_sub(self.server.counters.started_at)
    }

    fn is_exhausted(&mut self) -> bool {
        self.server.db.time_limit.read_clock();
        self.ignores_denial || self.server.db.check_changes(self.mark).is_err()
    }
}

/// A full store only caches the script: workers load theirs before they can empty it.
fn load(server: &mut Server, args: &mut Args<'_>) -> Result {
    let source = args.bytes()?;
    let digest = Digest::of(source);
    compile(&mut server.interpreter, digest, source)?;
    if server.is_full() {
        server.sources.cache(digest, source);
    } else {
        server.sources.store(&mut server.db, digest, source);
    }
    Ok(digest.to_string().into())
}

fn exists(server: &mut Server, args: &mut Args<'_>) -> Result {
    let is_known = |digest| server.sources.get(&server.db, digest).is_some();
    Ok(Reply::array(args.rest().iter().map(|digest| Digest::parse(digest).is_some_and(is_known))))
}

fn flush(server: &mut Server, args: &mut Args<'_>) -> Result {
    let _ = args.flag("sync") || args.flag("async");
    args.end().map_err(|_| Error::fixed("ERR SCRIPT FLUSH only support SYNC|ASYNC option"))?;
    server.sources.clear(&mut server.db);
    server.interpreter = None;
    Ok(Reply::OK)
}

fn debug(_: &mut Db, args: &mut Args<'_>) -> Result {
    match args.keyword().as_deref() {
        Some("no") => Ok(Reply::OK),
        Some("yes" | "sync") => Err(Error::fixed("ERR raftd has no debugger for scripts; debug them with a Redis")),
        _ => Err(Error::fixed("ERR Use SCRIPT DEBUG YES/SYNC/NO")),
    }
}

fn list_functions(_: &mut Db, args: &mut Args<'_>) -> Result {
    let (mut has_code, mut has_name) = (false, false);
    while let Some(word) = args.optional() {
        if !has_code && word.eq_ignore_ascii_case(b"withcode") {
            has_code = true;
        } else if !has_name && word.eq_ignore_ascii_case(b"libraryname") {
            args.optional().ok_or(Error::fixed("ERR library name argument was not given"))?;
            has_name = true;
        } else {
            return Err(Error::of_parts(&[b"ERR Unknown argument ", word]));
        }
    }
    Ok(Reply::Array(Vec::new()))
}

fn flush_functions(_: &mut Db, args: &mut Args<'_>) -> Result {
    if args.len() > 1 {
        return Err(args.bad_options());
    }
    let _ = args.flag("sync") || args.flag("async");
    args.end().map(|()| Reply::OK).map_err(|_| Error::fixed("ERR FUNCTION FLUSH only supports SYNC|ASYNC option"))
}
