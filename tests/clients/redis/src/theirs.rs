//! A real Redis 7.4, on a Unix socket in a temporary folder.
//!
//! Its wall clock is replaced by a file (`clock.c`). So deadlines, timeouts, idle times and the IDs of streams can be compared
//! exactly, and a seed repeats however busy the machine is.

use std::fs::File;
use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::net::Shutdown;
use std::os::unix::fs::FileExt;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use raftd_local::Process;
use tempfile::TempDir;

use crate::frame::Frame;
use crate::side::{CLOSED, CONNECTIONS, DATABASES, Event, START_MS, Side};

pub(crate) const PROGRAM: &str = "redis-server";

/// Only a server that hangs takes this long.
const PATIENCE: Duration = Duration::from_secs(60);
/// Redis writes 64 KiB to a connection in one turn of its loop, so after this much there may be more.
const LARGE_BYTES: usize = 16 << 10;
/// Redis reads so much from a connection in one turn of its loop.
const READ_BYTES: usize = 16 << 10;

const SETTINGS: [(&str, &str); 10] = [
    ("--port", "0"),
    ("--unixsocket", "socket"),
    ("--save", ""),
    ("--enable-debug-command", "local"),
    ("--locale-collate", "C"),
    // That thread sleeps until a time of the replaced clock, which has long passed. So it would keep a core busy.
    ("--jemalloc-bg-thread", "no"),
    // The limit of raftd.
    ("--proto-max-bulk-len", "16mb"),
    // The other encoding of sorted sets keeps the sign of zero.
    ("--zset-max-listpack-entries", "10000"),
    ("--zset-max-listpack-value", "10000"),
    // Trimming with `~` removes whole nodes. raftd counts their entries, but not their bytes.
    ("--stream-node-max-bytes", "0"),
];

/// Fails unless the program on the path is the Redis that raftd follows.
pub(crate) fn check_version() -> Result<()> {
    let output = Command::new(PROGRAM).arg("--version").output().context("redis-server is not on the path")?;
    let version = String::from_utf8_lossy(&output.stdout);
    ensure!(version.starts_with("Redis server v=7.4."), "Redis 7.4 is needed, but the path has {}", version.trim());
    Ok(())
}

#[derive(Debug)]
pub(crate) struct Theirs {
    _process: Process,
    folder: TempDir,
    clock: File,
    /// For the test's own commands.
    control: BufReader<UnixStream>,
    connections: Vec<UnixStream>,
}

impl Theirs {
    pub(crate) fn start() -> Result<Self> {
        Self::start_with(&[])
    }

    /// Each of `changes` replaces a usual setting.
    pub(crate) fn start_with(changes: &[&str]) -> Result<Self> {
        check_version()?;

        let folder = tempfile::tempdir()?;
        let path = folder.path();
        std::fs::write(path.join("clock.c"), include_str!("clock.c"))?;
        let compiled =
            Command::new("cc").args(["-shared", "-fPIC", "-o", "clock.so", "clock.c"]).current_dir(path).status();
        ensure!(compiled.context("cannot run cc")?.success(), "cannot compile the clock");
        let clock = File::create(path.join("clock"))?;
        clock.write_all_at(&START_MS.to_ne_bytes(), 0)?;

        let mut command = Command::new(PROGRAM);
        command.args(SETTINGS.into_iter().flat_map(<[_; 2]>::from)).args(changes);
        command.current_dir(path).stdout(Stdio::piped());
        command.env("LD_PRELOAD", path.join("clock.so")).env("CLOCK_FILE", path.join("clock"));
        let mut process = Process::start(&mut command)?;
        let mut log = BufReader::new(process.take_stdout().context("the log is piped")?).lines().map_while(Result::ok);
        ensure!(log.any(|line| line.contains("Ready to accept connections")), "redis-server has not started");

        let control = UnixStream::connect(path.join("socket"))?;
        control.set_read_timeout(Some(PATIENCE))?;
        let mut theirs =
            Self { _process: process, folder, clock, control: BufReader::new(control), connections: Vec::new() };
        theirs.command("DEBUG SET-ACTIVE-EXPIRE 0")?;
        Ok(theirs)
    }

    /// Runs commands, one a line, and ignores their replies unless one is an error.
    fn command(&mut self, lines: &str) -> Result<()> {
        self.ask(lines).map(drop)
    }

    fn ask(&mut self, lines: &str) -> Result<Vec<Frame>> {
        self.control.get_mut().write_all(format!("{lines}\nPING\n").as_bytes())?;
        let mut replies = Vec::new();
        loop {
            let mut line = Vec::new();
            ensure!(self.control.read_until(b'\n', &mut line).context("Redis hangs")? > 0, "Redis has ended");
            if line == b"+PONG\r\n" {
                return Frame::parse_all(&replies).context("Redis does not send RESP");
            }
            ensure!(!line.starts_with(b"-ERR "), "{lines}: {}", line.escape_ascii());
            replies.extend(line);
        }
    }

    /// Does at a known moment what Redis would do in the background.
    fn expire(&mut self) -> Result<()> {
        // The waits that have timed out end first. A jump of the clock leaves that order open.
        self.settle()?;

        // A scan deletes the expired keys that it meets, and picking a field deletes all expired ones of that hash.
        let script = "for _, hash in ipairs(redis.call('SCAN', 0, 'COUNT', 99999, 'TYPE', 'hash')[2]) do \
                      redis.call('HRANDFIELD', hash) end";
        let sweeps = (0..DATABASES).map(|database| format!("SELECT {database}\nEVAL_RO \"{script}\" 0\n"));
        self.command(&sweeps.collect::<String>())
    }

    /// Gives Redis time to read each piece of a long request, so that [`Self::settle`] holds for the last.
    fn send(&mut self, index: usize, bytes: &[u8]) -> Result<()> {
        for (number, piece) in bytes.chunks(READ_BYTES).enumerate() {
            if number > 0 {
                self.settle()?;
            }
            self.connections.get(index).context("no such connection")?.write_all(piece)?;
        }

        if bytes.windows(5).any(|word| word.eq_ignore_ascii_case(b"flush")) {
            self.await_flushes()?;
        }
        Ok(())
    }

    /// Redis blocks the client of a flush until another thread has freed the memory.
    fn await_flushes(&mut self) -> Result<()> {
        let is_blocked = |field: &str| field.starts_with("flags=") && field.contains('b');
        let is_flushing = |client: &str| client.contains(" cmd=flush") && client.split(' ').any(is_blocked);
        loop {
            self.settle()?;
            let clients = self.ask("CLIENT LIST")?.pop().context("Redis lists no clients")?;
            if !String::from_utf8_lossy(&clients.string).lines().any(is_flushing) {
                return Ok(());
            }
        }
    }

    /// Redis reads all connections in one turn of its loop, and then writes to all. So what was sent before has run when the
    /// first command is answered, and its replies are written when the second is.
    fn settle(&mut self) -> Result<()> {
        self.command("")?;

        // `SORT` fails if any earlier command has left `ERANGE` in `errno`. Redis clears that when it parses a cursor with a leading
        // zero. A scan looks no key up, which would be a `keymiss`.
        self.command("SCAN 00 MATCH no-such-key COUNT 1")
    }
}

fn connect(folder: &Path) -> Result<UnixStream> {
    let connection = UnixStream::connect(folder.join("socket"))?;
    connection.set_nonblocking(true)?;
    Ok(connection)
}

/// Dropping a socket does not close it while a process that another test has just forked has a copy. Redis would then serve
/// the blocked pop of a client that has left.
fn hang_up(connection: &UnixStream) -> Result<()> {
    Ok(connection.shutdown(Shutdown::Both)?)
}

impl Side for Theirs {
    fn reset(&mut self) -> Result<()> {
        self.connections.iter().try_for_each(hang_up)?;
        self.connections = (0..CONNECTIONS).map(|_| connect(self.folder.path())).collect::<Result<_>>()?;
        self.clock.write_all_at(&START_MS.to_ne_bytes(), 0)?;
        self.settle()?;
        self.command("FLUSHALL\nSCRIPT FLUSH\nCONFIG SET notify-keyspace-events ''")
    }

    fn handle(&mut self, event: &Event) -> Result<Vec<Vec<u8>>> {
        match event {
            Event::Send(index, bytes) => self.send(*index, bytes)?,
            Event::Reconnect(index) => {
                let connection = self.connections.get_mut(*index).context("no such connection")?;
                hang_up(connection)?;
                *connection = connect(self.folder.path())?;
            }
            Event::SetTime(now_ms) => {
                self.clock.write_all_at(&now_ms.to_ne_bytes(), 0)?;
                self.expire()?;
            }
        }
        let mut received = vec![Vec::new(); CONNECTIONS];
        loop {
            self.settle()?;
            let mut has_more = false;
            for (connection, bytes) in self.connections.iter_mut().zip(&mut received) {
                let before = bytes.len();
                match connection.read_to_end(bytes).map_err(|error| error.kind()) {
                    Err(ErrorKind::WouldBlock) => has_more |= bytes.len() - before > LARGE_BYTES,
                    Ok(_) | Err(ErrorKind::ConnectionReset) => {
                        bytes.extend(CLOSED);
                        (*connection, has_more) = (connect(self.folder.path())?, true);
                    }
                    Err(kind) => bail!("cannot read from Redis: {kind}"),
                }
            }
            if !has_more {
                return Ok(received);
            }
        }
    }
}
