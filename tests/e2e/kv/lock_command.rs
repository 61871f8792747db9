//! `raftctl lock`.

use std::io::{BufRead, BufReader, Read};
use std::process::{Child, ChildStdout};

use raftd_local::IS_PORTABLE;
use raftd_tests::patience::until;
use raftd_tests::shorthand::done;
use raftd_tests::{Cluster, Ctl};
use rustix::process::{Pid, Signal, kill_process};

/// A holder whose command has started. The command prints its token and key, and then runs `rest`.
struct Holder {
    child: Child,
    output: BufReader<ChildStdout>,
    token: u64,
    key: String,
}

impl Holder {
    fn start(ctl: &Ctl, ttl: &str, prelude: &str, rest: &str) -> Self {
        Self::start_under(&[], ctl, ttl, prelude, rest)
    }

    /// `parent` is a command line that executes its further arguments.
    fn start_under(parent: &[&str], ctl: &Ctl, ttl: &str, prelude: &str, rest: &str) -> Self {
        let script = format!("{prelude} echo $RAFTCTL_LOCK_TOKEN $RAFTCTL_LOCK_KEY; {rest}");
        let mut child =
            ctl.command_under(parent, &["lock", "job", "--ttl", ttl, "--", "sh", "-c", &script]).spawn().unwrap();
        let (mut output, mut line) = (BufReader::new(child.stdout.take().unwrap()), String::new());
        output.read_line(&mut line).unwrap();
        let (token, key) = line
            .trim()
            .split_once(' ')
            .unwrap_or_else(|| panic!("{:?}", std::io::read_to_string(child.stderr.take().unwrap())));
        Self { child, output, token: token.parse().unwrap(), key: key.to_owned() }
    }

    /// Returns the exit status and the further output, once no process has the output open. Its input stays open until then.
    fn end(mut self) -> (Option<i32>, String) {
        let mut rest = String::new();
        self.output.read_to_string(&mut rest).unwrap();
        (self.child.wait().unwrap().code(), rest)
    }
}

#[test]
fn commands_take_turns_with_rising_tokens_and_keep_their_exit_status() {
    let cluster = Cluster::start(3);
    let ctl = cluster.ctl();
    let mut first = Holder::start(&ctl, "1h", "", "read line; exit 7");
    let refused = ctl.run(&["lock", "job", "--wait", "0s", "--", "echo", "ran"]);
    assert!(
        refused.code == 4 && refused.stdout.is_empty() && refused.stderr.contains("held by another client"),
        "{refused:?}"
    );
    assert_eq!(done(&ctl, "count job/")["count"], 1, "it has left the queue");
    let second = std::thread::scope(|scope| {
        let second = scope.spawn(|| Holder::start(&ctl, "1h", "", "kill -9 $$"));
        until(|| done(&ctl, "count job/")["count"].clone(), |count| *count == 2);
        assert!(!second.is_finished());
        drop(first.child.stdin.take());
        second.join().unwrap()
    });
    assert!(second.token > first.token);
    assert_eq!([first.end().0, second.end().0], [Some(7), Some(137)]);
    assert_eq!(ctl.run(&["lock", "job", "--wait", "0s", "--", "no-such-program"]).code, 127);
    assert_eq!(done(&ctl, "count")["count"], 0);
}

#[test]
fn a_signal_reaches_the_command_and_the_lock_is_released() {
    let cluster = Cluster::start(1);
    let holder = Holder::start(&cluster.ctl(), "1h", "trap 'echo cleaned up; exit 3' TERM;", "read line");
    kill_process(Pid::from_child(&holder.child), Signal::TERM).unwrap();
    assert_eq!(holder.end(), (Some(3), "cleaned up\n".to_owned()));
    assert_eq!(done(&cluster.ctl(), "count")["count"], 0);
}

/// The inner shell stands for a worker of a daemon, which the signal would kill.
#[test]
fn user_signals_reach_only_the_command_and_the_lock_is_kept() {
    let cluster = Cluster::start(1);
    let prelude = "trap 'echo first' USR1; trap 'echo second' USR2; exec 3<&0; sh -c 'read line; echo worked' <&3 &";
    let mut holder = Holder::start(&cluster.ctl(), "1h", prelude, "until wait; do :; done");
    for (signal, wanted) in [(Signal::USR1, "first\n"), (Signal::USR2, "second\n")] {
        kill_process(Pid::from_child(&holder.child), signal).unwrap();
        let mut line = String::new();
        holder.output.read_line(&mut line).unwrap();
        assert_eq!(line, wanted);
    }
    assert_eq!(done(&cluster.ctl(), "count")["count"], 1);

    drop(holder.child.stdin.take());
    assert_eq!(holder.end(), (Some(0), "worked\n".to_owned()));
}

/// Starts a `cat` that keeps the output open for as long as it lives. It loses its parent, if the system can follow orphans.
const START_CAT: &str = if IS_PORTABLE { "exec 3<&0; cat <&3 &" } else { "exec 3<&0; (cat <&3 &);" };

#[test]
fn no_process_outlives_a_holder_that_is_killed() {
    let cluster = Cluster::start(1);
    let prelude = &format!("trap '' TERM HUP; {START_CAT}");
    for signal in [Signal::KILL, Signal::ALARM] {
        let holder = Holder::start(&cluster.ctl(), "1h", prelude, "read line");
        kill_process(Pid::from_child(&holder.child), signal).unwrap();
        let key = holder.key.clone();
        assert_eq!(holder.end(), (None, String::new()));
        done(&cluster.ctl(), &format!("del {key}"));
    }

    // A command whose guard has died is an orphan.
    if IS_PORTABLE {
        return;
    }
    let without_guard = Holder::start(&cluster.ctl(), "1h", prelude, "kill -9 $PPID; read line");
    assert_eq!(without_guard.end(), (Some(137), String::new()));
    assert_eq!(done(&cluster.ctl(), "count")["count"], 0);
}

#[test]
fn the_command_is_asked_to_stop_when_its_key_is_deleted() {
    let cluster = Cluster::start(1);
    let holder = Holder::start(&cluster.ctl(), "1h", "trap 'echo cleaned up; exit' TERM;", "read line");
    done(&cluster.ctl(), &format!("del {}", holder.key));
    assert_eq!(holder.end(), (Some(6), "cleaned up\n".to_owned()));
}

#[test]
fn all_its_processes_are_killed_when_the_cluster_is_out_of_reach() {
    let mut cluster = Cluster::start(1);
    let holder =
        Holder::start(&cluster.ctl().with("--timeout", "3s"), "5s", &format!("trap '' TERM; {START_CAT}"), "read line");
    cluster.node(1).kill();
    assert_eq!(holder.end(), (Some(6), String::new()));
}

#[test]
fn a_signal_that_the_parent_ignores_stays_ignored() {
    let cluster = Cluster::start(1);
    let rest = "read line; kill -HUP $$ $PPID; kill -INT $$ $PPID; echo finished";
    let mut holder = Holder::start_under(&["env", "--ignore-signal=HUP,INT"], &cluster.ctl(), "1h", "", rest);
    for signal in [Signal::HUP, Signal::INT] {
        kill_process(Pid::from_child(&holder.child), signal).unwrap();
    }
    drop(holder.child.stdin.take());
    assert_eq!(holder.end(), (Some(0), "finished\n".to_owned()));
}

#[test]
fn the_exit_status_and_the_guard_depend_on_no_inherited_signal() {
    let cluster = Cluster::start(1);
    for parent in [["env", "--ignore-signal"], ["env", "--block-signal"]] {
        let ending = Holder::start_under(&parent, &cluster.ctl(), "1h", "", "exit 7");
        assert_eq!(ending.end().0, Some(7), "{parent:?}");

        let killed = Holder::start_under(&parent, &cluster.ctl(), "1h", START_CAT, "read line");
        kill_process(Pid::from_child(&killed.child), Signal::KILL).unwrap();
        let key = killed.key.clone();
        assert_eq!(killed.end(), (None, String::new()), "{parent:?}");
        done(&cluster.ctl(), &format!("del {key}"));
    }
}

#[test]
fn a_child_from_before_the_lock_outlives_its_loss() {
    let cluster = Cluster::start(1);
    let parent = ["sh", "-c", "exec 3<&0; (read line <&3; echo lived) & exec \"$0\" \"$@\""];
    let mut holder = Holder::start_under(&parent, &cluster.ctl(), "10s", "", "exec tail -f /dev/null");
    let input = holder.child.stdin.take();
    done(&cluster.ctl(), &format!("del {}", holder.key));
    holder.child.wait().unwrap();
    drop(input);
    assert_eq!(holder.end(), (Some(6), "lived\n".to_owned()));
}
