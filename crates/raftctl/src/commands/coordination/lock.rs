//! `lock`: runs a program while it holds a lock.

pub(crate) mod guard;
mod program;
mod signals;

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::time::Duration;

use kv_client::Lock;
use raftd_syntax::progress::Progress;

use self::program::{Program, cannot_run};
use self::signals::Signals;
use crate::arguments::{Arguments, duration, time_to_live};
use crate::error::{CommandError, Exit, FailureKind};
use crate::output::json::{Json, json};
use crate::output::text::Text;
use crate::output::{Report, Sink};
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Mode, Parsed, Spec};
use crate::words::printable;

/// The part of the TTL that a program has to stop. Renewals are a third of it apart, so one may fail without harm.
const GRACE_SHARE: u32 = 5;

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "lock",
    usage: "NAME [--ttl TIME] [--wait TIME] -- COMMAND [ARGUMENT..]",
    summary: "run a command under a lock, and stop it if the lock is lost (not in the REPL)",
    words: (1, usize::MAX),
    flags: &[
        FlagSpec::valued("--ttl", "TIME", "how long the lock outlasts a holder that is cut off (default 10s)"),
        FlagSpec::valued("--wait", "TIME", "give up after TIME, with exit code 4; 0s tries once"),
    ],
    notes: "The exit code is that of COMMAND. It gets the fencing token, which is higher than that\n\
            of every earlier holder, in RAFTCTL_LOCK_TOKEN, and the lock's key in RAFTCTL_LOCK_KEY.\n\
            If the lock is about to be lost, COMMAND and its children get SIGTERM, and a fifth of\n\
            the TTL later SIGKILL; then the exit code is 6. If raftctl is killed, they are killed too.\n\
            SIGUSR1 and SIGUSR2 are passed on to COMMAND. The lock also excludes `etcdctl lock`.",
    examples: &["lock nightly -- ./report.sh", "lock deploy --wait 0s -- make install"],
    writes: true,
    parse: Locked::parse,
    ..Spec::DEFAULT
}];

#[derive(Debug)]
struct Locked {
    name: Vec<u8>,
    ttl: Duration,
    wait: Option<Duration>,
    program: OsString,
    arguments: Vec<OsString>,
}

impl Locked {
    fn parse(arguments: &Arguments) -> Parsed {
        let (Some(1), [name, program, rest @ ..]) = (arguments.literal_from, &*arguments.words) else {
            return Err("expected lock NAME -- COMMAND; the command follows `--`".to_owned());
        };
        if name.is_empty() {
            return Err("the name of the lock is empty".to_owned());
        }
        let ttl = Duration::from_millis(arguments.value("--ttl").map_or(Ok(10_000), time_to_live)?);
        if ttl < Duration::from_secs(1) {
            return Err("--ttl must be at least 1s, so that the lock outlasts an election".to_owned());
        }
        let wait = arguments.value("--wait").map(|text| {
            let invalid = || format!("invalid --wait {}: expected a time such as 0s, 30s or 5m", printable(text));
            duration(text).ok_or_else(invalid)
        });
        let (program, arguments) =
            (OsString::from_vec(program.clone()), rest.iter().cloned().map(OsString::from_vec).collect());
        Ok(Box::new(Self { name: name.clone(), ttl, wait: wait.transpose()?, program, arguments }))
    }

    async fn acquire(&self, session: &Session, signals: &mut Signals) -> Result<Lock, CommandError> {
        let mut reason = format!("the lock {} is held by another client", printable(&self.name));
        // It is polled only while another client is ahead, or the cluster is overloaded.
        let give_up = async {
            let mut progress = Progress::begin();
            progress.show(&format!("waiting for the lock {}", printable(&self.name)));
            tokio::select! {
                () = tokio::time::sleep(self.wait.unwrap_or(Duration::MAX)) => {}
                () = signals.interruption() => "interrupted while waiting for the lock".clone_into(&mut reason),
            }
        };
        let host = crate::platform::host_name();
        let holder = format!("process {} on {}", std::process::id(), host.trim());
        let lock = session.client().lock_unless(&self.name, holder.into(), self.ttl, give_up).await?;
        lock.ok_or_else(|| CommandError::new(FailureKind::Timeout, format!("{reason}; the command did not run")))
    }

    async fn run_locked(&self, session: &Session, signals: &mut Signals) -> Result<Ended, CommandError> {
        let lock = self.acquire(session, signals).await?;
        let ended = self.supervise(&lock, signals).await;

        // If this fails, it is repeated in the background.
        let _ = lock.release().await;
        ended
    }

    async fn supervise(&self, lock: &Lock, signals: &mut Signals) -> Result<Ended, CommandError> {
        let mut command = guard::guarded(&self.program, &self.arguments);
        command.env("RAFTCTL_LOCK_TOKEN", lock.token().to_string());
        command.env("RAFTCTL_LOCK_KEY", OsStr::from_bytes(&lock.guard().key));
        let ended = |status, note| Ended { token: lock.token().0, status, note };
        let mut program = match Program::start(&mut command) {
            Ok(program) => program,
            Err(error) => {
                let (status, message) = cannot_run(&self.program, &error);
                return Ok(ended(status, message));
            }
        };
        let grace = self.ttl / GRACE_SHARE;
        let end = tokio::select! {
            // If this process was suspended, the program may have ended without the lock.
            biased;
            () = lock.endangered(grace) => None,
            end = program.wait(signals) => Some(end),
        };

        if let Some(end) = end.filter(|_| !lock.is_lost()) {
            if end.was_killed {
                // That was the guard. What it has guarded must be gone before the lock is released.
                program.stop(Duration::ZERO).await;
            }
            return Ok(ended(end.status, String::new()));
        }
        program.stop(if lock.is_lost() { Duration::ZERO } else { grace }).await;
        let message = format!("the lock {} was lost, and the command was stopped", printable(&self.name));
        Err(CommandError { maybe_applied: true, ..CommandError::new(FailureKind::NoSuchLease, message) })
    }
}

impl Command for Locked {
    type Report = Ended;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Ended, CommandError> {
        let failed = |error| CommandError::new(FailureKind::Server, format!("cannot receive signals: {error}"));
        let mut signals = Signals::listen().map_err(failed)?;
        let ended = self.run_locked(session, &mut signals).await;

        if signals.was_interrupted {
            return ended;
        }

        // Otherwise the next client would wait for the whole TTL.
        let mut progress = Progress::begin();
        progress.show(&format!("giving back the lock {}", printable(&self.name)));
        tokio::select! {
            biased;
            () = session.client().finish_clean_ups() => {}
            () = signals.interruption() => {}
        }
        ended
    }

    fn mode(&self) -> Mode {
        Mode::WritesData("`lock` gives standard input and output to its command; run `raftctl lock` on its own")
    }
}

struct Ended {
    token: u64,
    status: u8,
    note: String,
}

impl Report for Ended {
    fn text(&self, _: bool) -> Text {
        Text::note(self.note.clone())
    }

    fn json(&self) -> Json {
        json!({"ok": true, "op": "lock", "token": self.token, "status": self.status})
    }

    fn exit(&self) -> Exit {
        Exit(self.status)
    }
}

#[cfg(test)]
mod tests {
    use crate::shell::parser::tests::{assert_usage, parse};

    #[test]
    fn the_command_follows_two_dashes_and_keeps_its_flags() {
        for line in ["lock a", "lock a true", "lock a --", "lock -- true", "lock a b -- true"] {
            assert_usage(line, "the command follows `--`");
        }
        let invocation = parse("lock a --wait 0s -- ls --ttl -- --help");
        assert_eq!(invocation.downcast::<super::Locked>().unwrap().arguments, ["--ttl", "--", "--help"]);
    }
}
