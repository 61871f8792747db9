//! From words to a command: looks it up in the table and parses its arguments.
//!
//! Flags may follow the command in any position; `--` ends them. The value of a flag follows `=` or is the next word, even if
//! that begins with a dash.

pub use crate::arguments::Arguments;
use crate::build;
use crate::command::Command;
use crate::failure::{Failure, FailureKind};
use crate::flags::Flags;
use crate::import;
use crate::ops::OpsRequest;
use crate::request::Request;
use crate::table::{self, COMMANDS, CommandSpec, FlagSpec};
use crate::users::UsersRequest;
use crate::words::{MAX_PRINTED, printable};

/// Parses a command; the first word is its name.
///
/// # Errors
/// A [`Failure`] of kind `usage` that names the correct form.
pub fn command(words: &[Vec<u8>]) -> Result<Command, Failure> {
    request(words)?.into_released()
}

/// Parses a request; the first word is the name of its command.
///
/// # Errors
/// As [`command`].
pub(crate) fn request(words: &[Vec<u8>]) -> Result<Request, Failure> {
    let Some((name, rest)) = words.split_first() else {
        return Err(Failure::unsent("", false, FailureKind::Usage, "no command given; `help` lists them"));
    };
    let name = String::from_utf8_lossy(name);
    let Some(spec) = table::find(&name) else {
        return Err(unknown_command(&name));
    };
    let usage = |message: String| Failure::unsent(spec.name, spec.writes, FailureKind::Usage, message);
    let arguments = arguments(spec, rest).map_err(usage)?;
    if arguments.has("--help") {
        return Ok(Request::Command(Command::Help { topic: Some(spec.name.to_owned()) }));
    }
    check_count(spec, arguments.words.len()).map_err(usage)?;
    if let Some(request) = UsersRequest::parse(spec.name, &arguments) {
        return request.map(Request::Users).map_err(usage);
    }
    if let Some(request) = OpsRequest::parse(spec.name, &arguments).map_err(usage)? {
        return Ok(Request::Ops(request));
    }
    if spec.name == "import" {
        return import::Plan::parse(&arguments).map(|plan| Request::Import(Box::new(plan))).map_err(usage);
    }
    match build::newer(spec.name, &arguments) {
        Some(request) => Ok(request),
        None => (spec.build)(&arguments).map(Request::Command).map_err(usage),
    }
}

fn unknown_command(name: &str) -> Failure {
    let hint = match nearest(&name.to_lowercase(), COMMANDS.iter().map(|command| command.name)) {
        Some(near) => format!("did you mean `{near}`?"),
        None => "`help` lists the commands".to_owned(),
    };
    let message = format!("unknown command {}; {hint}", printable(name.as_bytes()));
    // A line of binary data may begin with a word of megabytes.
    let op: String = name.chars().take(MAX_PRINTED).collect();
    Failure::unsent(&op, false, FailureKind::Usage, message)
}

/// Separates flags from positional arguments.
fn arguments(spec: &CommandSpec, words: &[Vec<u8>]) -> Result<Arguments, String> {
    let mut arguments = Arguments::default();
    let mut words = words.iter();
    while let Some(word) = words.next() {
        if arguments.literal_from.is_some() || word == b"-" || !word.starts_with(b"-") {
            arguments.words.push(word.clone());
        } else if word == b"--" {
            arguments.literal_from = Some(arguments.words.len());
        } else if word == b"--help" || word == b"-h" {
            arguments.flags.insert("--help", Vec::new());
        } else {
            let (flag, attached) = find_flag(spec, word)?;
            let value = match (flag.value, attached) {
                (None, None) => Vec::new(),
                (None, Some(_)) => return Err(format!("{} takes no value", flag.name)),
                (Some(_), Some(attached)) => attached,
                (Some(name), None) => {
                    words.next().cloned().ok_or_else(|| format!("{} needs a value: {} {name}", flag.name, flag.name))?
                }
            };
            if arguments.flags.insert(flag.name, value).is_some() {
                return Err(format!("{} is given more than once", flag.name));
            }
        }
    }
    Ok(arguments)
}

/// Returns the flag that `word` names, and the value after its `=`.
fn find_flag(spec: &CommandSpec, word: &[u8]) -> Result<(&'static FlagSpec, Option<Vec<u8>>), String> {
    let mut parts = word.splitn(2, |byte| *byte == b'=');
    let name = parts.next().unwrap_or_default();
    let flag = spec.flags.iter().find(|flag| flag.name.as_bytes() == name);
    let flag = flag.ok_or_else(|| unknown_flag(spec, &String::from_utf8_lossy(name)))?;
    Ok((flag, parts.next().map(<[u8]>::to_vec)))
}

fn unknown_flag(spec: &CommandSpec, name: &str) -> String {
    if Flags::all()
        .get_arguments()
        .filter_map(clap::Arg::get_long)
        .any(|global| name.strip_prefix("--") == Some(global))
    {
        return format!("{name} is a global flag; put it before the command: raftctl {name} .. {}", spec.name);
    }
    let hint = match nearest(name, spec.flags.iter().map(|flag| flag.name)) {
        Some(near) => format!("did you mean {near}?"),
        None => "put `--` before a value that begins with a dash".to_owned(),
    };
    format!("`{}` has no flag {}; {hint}", spec.name, printable(name.as_bytes()))
}

/// Returns the name most similar to `typed`, unless none is similar.
fn nearest<'a>(typed: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let farthest = (typed.chars().count() / 2).clamp(1, 2);
    names
        .map(|name| (strsim::osa_distance(typed, name), name))
        .filter(|(distance, _)| *distance <= farthest)
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, name)| name)
}

fn check_count(spec: &CommandSpec, given: usize) -> Result<(), String> {
    let (fewest, most) = spec.words;
    if (fewest..=most).contains(&given) {
        return Ok(());
    }
    let what = if given < fewest { "missing argument" } else { "too many arguments (quote one that contains spaces)" };
    Err(format!("{what}; expected {}", spec.usage_line()))
}

#[cfg(test)]
mod tests {
    use kv_client::{LeaseChoice, LeaseId, MemberChange, Revision, WatchRequest, WatchTarget};

    use super::*;
    use crate::command::ValueSource;
    use crate::words::split;

    fn parse(line: &str) -> Result<Command, Failure> {
        command(&split(line.as_bytes()).unwrap())
    }

    #[track_caller]
    fn usage(line: &str, wanted: &str) {
        let failure = parse(line).unwrap_err();
        assert_eq!(failure.kind, FailureKind::Usage, "{line}");
        assert!(failure.message.contains(wanted), "{line}: {:?} does not say {wanted:?}", failure.message);
    }

    #[test]
    fn every_example_of_the_help_is_valid() {
        for line in COMMANDS.iter().flat_map(|command| command.examples) {
            let parsed = request(&split(line.as_bytes()).unwrap());
            assert!(parsed.is_ok(), "{line}: {parsed:?}");
        }
    }

    #[test]
    fn flags_may_stand_anywhere_until_two_dashes() {
        let wanted =
            Command::Set { key: b"k".into(), value: ValueSource::Given(b"v".into()), if_absent: true, lease: None };
        for line in ["set --if-absent k v", "set k --if-absent v", "set k v --if-absent", "set --if-absent -- k v"] {
            assert_eq!(parse(line), Ok(wanted.clone()), "{line}");
        }
        assert_eq!(
            parse("set k -- --if-absent"),
            Ok(Command::Set {
                key: b"k".into(),
                value: ValueSource::Given(b"--if-absent".into()),
                if_absent: false,
                lease: None
            })
        );
    }

    #[test]
    fn a_flags_value_is_the_next_word_or_follows_equals() {
        let wanted = Command::Scan {
            prefix: b"p".into(),
            from: Some(b"--x=1".into()),
            limit: 7,
            keys_only: false,
            revision: Some(3),
        };
        assert_eq!(parse("scan p --limit 7 --from --x=1 --rev 3"), Ok(wanted.clone()));
        assert_eq!(parse("scan --from=--x=1 --limit=7 --rev=3 p"), Ok(wanted));
    }

    #[test]
    fn a_global_flag_after_the_command_is_explained() {
        usage("get k --read lease", "before the command: raftctl --read .. get");
    }

    #[test]
    fn a_command_explains_itself() {
        for line in ["get --help", "get k -h", "get --help --raw a b c"] {
            assert_eq!(parse(line), Ok(Command::Help { topic: Some("get".to_owned()) }), "{line}");
        }
        let from = |line| matches!(parse(line), Ok(Command::Scan { from: Some(from), .. }) if from == b"--help");
        assert!(from("scan --from --help"), "a flag's value");
    }

    #[test]
    fn a_dash_is_standard_input_unless_behind_two_dashes() {
        let set = |value| Command::Set { key: b"k".into(), value, if_absent: false, lease: None };
        assert_eq!(parse("set k -"), Ok(set(ValueSource::StandardInput)));
        assert_eq!(parse("set k -- -"), Ok(set(ValueSource::Given(b"-".into()))));
    }

    #[test]
    fn numbers_are_read_whole_and_within_limits() {
        assert_eq!(parse("incr n"), Ok(Command::Increment { key: b"n".into(), by: 1 }));
        assert_eq!(parse("incr n -- -5"), Ok(Command::Increment { key: b"n".into(), by: -5 }));
        assert_eq!(parse("incr n -- -9223372036854775808"), Ok(Command::Increment { key: b"n".into(), by: i64::MIN }));
        usage("incr n 9223372036854775808", "64-bit");
        usage("incr n 1.5", "64-bit");
        usage("incr n -5", "put `--` before");
        usage("scan --limit 0", "from 1 to");
        usage("scan --limit x", "from 1 to");
        usage("hash --rev -1", "from 0 to");
        usage("get k --rev now", "from 0 to");
        usage("scan --rev", "--rev");
    }

    #[test]
    fn newer_requests_convert_to_the_nearest_released_command() {
        let newer = |line: &str| request(&split(line.as_bytes()).unwrap());
        assert_eq!(newer("del --all"), Ok(Request::DeleteAll));
        assert_eq!(parse("del --all"), Ok(Command::DeletePrefix { prefix: Vec::new() }));
        assert_eq!(newer("backup -"), Ok(Request::BackupToOutput));
        assert_eq!(parse("backup -"), Ok(Command::Backup { file: "-".into() }));
        assert_eq!(newer("backup -- -"), Ok(Request::Command(Command::Backup { file: "-".into() })));
        assert_eq!(newer("health"), Ok(Request::Health));
        usage("del --all a", "expected del KEY | --prefix P | --all");
        usage("del --all --prefix a", "expected del KEY | --prefix P | --all");
    }

    #[test]
    fn a_leader_may_be_named() {
        assert_eq!(parse("leader transfer"), Ok(Command::TransferLeadership { to: None }));
        assert_eq!(parse("leader transfer 3"), Ok(Command::TransferLeadership { to: Some(3) }));
    }

    #[test]
    fn members_are_listed_and_changed() {
        let change = |line, change| assert_eq!(parse(line), Ok(Command::ChangeMembers { change }), "{line}");
        let add = |becomes_voter| MemberChange::Add { id: 4, address: "[::1]:7004".into(), becomes_voter };
        assert_eq!(parse("member list"), Ok(Command::Members));
        change("member add 4=[::1]:7004", add(false));
        change("member add 4=[::1]:7004 --wait", add(true));
        change("member promote 4", MemberChange::Promote { id: 4 });
        change("member remove 1", MemberChange::Remove { id: 1 });
        for line in ["member", "member add", "member promote", "member list 1", "member adopt 1"] {
            usage(line, "expected member list | add ID=HOST:PORT [--wait] | promote ID | remove ID");
        }
        for line in ["member add 4", "member add 4=host", "member add 4=:1", "member add 4=h:0", "member add 4=h:x"] {
            usage(line, "expected ID=HOST:PORT, as in");
        }
        usage("member add 0=h:1", "invalid node ID 0");
        usage("member remove n3", "invalid node ID n3");
        usage("member remove 3 --wait", "--wait is a flag of `member add`");
    }

    #[test]
    fn aliases_are_the_same_command() {
        for (alias, name) in [("put k v", "set k v"), ("rm k", "del k"), ("ls p", "scan p")] {
            assert_eq!(parse(alias), parse(name));
        }
    }

    #[test]
    fn times_to_live_and_leases() {
        let lease = |line: &str| match parse(line) {
            Ok(Command::Set { lease, .. }) => lease,
            other => panic!("{line}: {other:?}"),
        };
        assert_eq!(lease("set k v --ttl 10s"), Some(LeaseChoice::Own { ttl_ms: 10_000 }));
        assert_eq!(lease("set k v --ttl 5m --if-absent"), Some(LeaseChoice::Own { ttl_ms: 300_000 }));
        let id = LeaseId(std::num::NonZeroU64::new(0x7f).unwrap());
        assert_eq!(lease("set k v --lease 000000000000007f"), Some(LeaseChoice::Granted(id)));
        assert_eq!(parse("lease keep-alive 7f"), Ok(Command::KeepAlive { id }));
        for line in ["set k v --ttl 0s", "set k v --ttl 5", "lease grant 1.5s", "lease grant 99999h", "lease grant 1d"]
        {
            usage(line, "invalid TTL");
        }
        usage("set k v --ttl 1s --lease 7f", "either --ttl or --lease, not both");
        for line in ["lease revoke 0", "lease revoke xyz", "set k v --lease -"] {
            usage(line, "invalid lease ID");
        }
        for line in ["lease", "lease grant", "lease list 7f", "lease keep"] {
            usage(line, "expected lease grant TTL [--id ID] | keep-alive ID | revoke ID | list");
        }
    }

    #[test]
    fn watches_and_transactions() {
        let request = |target, from, previous| WatchRequest { target, from, previous };
        let key = WatchTarget::Key("k".into());
        let watch = |request, count| Ok(Command::Watch { request, count });
        assert_eq!(parse("watch k"), watch(request(key, None, false), None));
        let prefix = request(WatchTarget::Prefix("p/".into()), Some(Revision(7)), true);
        assert_eq!(parse("watch --prefix p/ --from 7 --count 2 --prev"), watch(prefix, Some(2)));
        for line in ["watch", "watch k --prefix p"] {
            usage(line, "expected watch KEY | --prefix P");
        }
        usage("watch k --count 0", "invalid --count 0: expected a number from 1");
        usage("watch k --from x", "invalid --from x: expected a number");
        assert!(matches!(parse("txn 'then get a'"), Ok(Command::Transact(_))));
        usage("txn 'get a'", "column 1: expected `if` or `then`");
    }
}
