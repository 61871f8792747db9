//! From words to a command: looks the command up in the table, separates its flags from its positional arguments, and hands
//! both to the row's parser.
//!
//! Flags may follow the command in any position; `--` ends them. The value of a flag follows `=` or is the next word, even if
//! that begins with a dash. A negative number is never a flag.

use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;

use clap::ValueEnum;
use kv_client::Consistency;

use crate::arguments::Arguments;
use crate::commands::{self, help};
use crate::error::CommandError;
use crate::extra;
use crate::flags::{Flags, Read};
use crate::hints;
use crate::spec::{Invocation, Spec};
use crate::words::{MAX_PRINTED, is_negative_number, printable};

/// Where the words come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// The arguments of the process. Global flags among them have already been applied.
    CommandLine,
    /// A line of a script or the REPL. Its session is already open, so it can have no global flag but `--read`.
    Session,
}

/// Parses a command; the first word is its name.
///
/// # Errors
/// An error of kind `usage` that names the correct form.
pub(crate) fn parse(words: &[Vec<u8>], origin: Origin) -> Result<Invocation, CommandError> {
    let Some((name, rest)) = words.split_first() else {
        return Err(CommandError::usage("no command given; `help` lists them"));
    };
    let name = String::from_utf8_lossy(name);
    let spec = commands::find(&name).ok_or_else(|| unknown_command(&name))?;
    invocation(spec, rest, origin).map_err(|message| usage(Some(spec), message))
}

/// Returns the global flags that follow the command's name, each as one word. The command need not be valid, because
/// `--output` also applies to its error.
pub(crate) fn global_flags(words: &[Vec<u8>]) -> Vec<OsString> {
    let Some((name, rest)) = words.split_first() else { return Vec::new() };
    let spec = commands::find(&String::from_utf8_lossy(name)).unwrap_or(&Spec::DEFAULT);

    let global = |token| {
        let Ok(Token::GlobalFlag { name, value }) = token else { return None };
        let word = [Some(name.as_bytes()), value].into_iter().flatten().collect::<Vec<_>>().join(&b'=');
        Some(OsString::from_vec(word))
    };

    tokens(spec, rest).into_iter().filter_map(global).collect()
}

/// Creates an error of kind `usage`, for the command `spec` if it is known.
pub(crate) fn usage(spec: Option<&Spec>, message: String) -> CommandError {
    spec.unwrap_or(&Spec::DEFAULT).blame(CommandError::usage(message))
}

fn invocation(spec: &'static Spec, words: &[Vec<u8>], origin: Origin) -> Result<Invocation, String> {
    let (mut arguments, mut wants_help, mut reads) = (Arguments::default(), false, None);
    for token in tokens(spec, words) {
        match token? {
            Token::Word(word) => arguments.words.push(word.to_vec()),
            Token::EndOfFlags => arguments.literal_from = Some(arguments.words.len()),
            Token::Help => wants_help = true,
            Token::Flag { name, value } => {
                if arguments.flags.insert(name, value.unwrap_or_default().to_vec()).is_some() {
                    return Err(format!("{name} is given more than once"));
                }
            }
            Token::GlobalFlag { .. } if origin == Origin::CommandLine => {}
            Token::GlobalFlag { name: "--read", value } => reads = Some(consistency(value.unwrap_or_default())?),
            Token::GlobalFlag { name, .. } => {
                return Err(format!("{name} applies to the whole session; pass it when you start raftctl"));
            }
        }
    }

    if wants_help {
        return Ok(help::about(spec));
    }

    check_count(spec, &arguments.words)?;
    if let Some(word) = arguments.words.first_mut()
        && spec.subcommands().any(|subcommand| word.eq_ignore_ascii_case(subcommand.as_bytes()))
    {
        word.make_ascii_lowercase();
    }

    Ok(Invocation { reads, ..Invocation::new(spec, (spec.parse)(&arguments)?) })
}

fn consistency(text: &[u8]) -> Result<Consistency, String> {
    let read = str::from_utf8(text).ok().and_then(|text| Read::from_str(text, true).ok());
    read.map(Read::consistency)
        .ok_or_else(|| format!("invalid --read {}: expected linearizable, lease or local", printable(text)))
}

/// A positional argument, or a flag with its value.
enum Token<'a> {
    Word(&'a [u8]),
    EndOfFlags,
    Help,
    Flag { name: &'static str, value: Option<&'a [u8]> },
    GlobalFlag { name: &'a str, value: Option<&'a [u8]> },
}

/// Classifies the words after the command's name. It continues after an invalid flag.
fn tokens<'a>(spec: &Spec, words: &'a [Vec<u8>]) -> Vec<Result<Token<'a>, String>> {
    let (mut words, mut tokens) = (words.iter().map(Vec::as_slice), Vec::new());
    while let Some(word) = words.next() {
        match word {
            b"--" => {
                tokens.push(Ok(Token::EndOfFlags));
                tokens.extend(words.by_ref().map(|word| Ok(Token::Word(word))));
            }
            b"--help" | b"-h" => tokens.push(Ok(Token::Help)),
            [b'-', _, ..] if !is_negative_number(word) => tokens.push(flag(spec, word, &mut words)),
            _ => tokens.push(Ok(Token::Word(word))),
        }
    }

    tokens
}

/// Reads the flag `word`, and takes its value from `rest` unless it follows `=`.
fn flag<'a>(spec: &Spec, word: &'a [u8], rest: &mut impl Iterator<Item = &'a [u8]>) -> Result<Token<'a>, String> {
    let mut parts = word.splitn(2, |byte| *byte == b'=');
    let (spelling, attached) = (parts.next().unwrap_or_default(), parts.next());
    let name = str::from_utf8(spelling).unwrap_or_default();
    let mut value = || attached.or_else(|| rest.next()).ok_or_else(|| format!("{name} needs a value"));

    if let Some(flag) = spec.flag(name) {
        let value = match flag.value {
            Some(placeholder) => Some(value().map_err(|error| format!("{error}: {name} {placeholder}"))?),
            None if attached.is_some() => return Err(format!("{name} takes no value")),
            None => None,
        };
        return Ok(Token::Flag { name: flag.name, value });
    }

    match Flags::takes_value(name) {
        Some(true) => Ok(Token::GlobalFlag { name, value: Some(value()?) }),
        Some(false) => Ok(Token::GlobalFlag { name, value: attached }),
        None => Err(unknown_flag(spec, spelling)),
    }
}

fn unknown_command(name: &str) -> CommandError {
    let lower = name.to_lowercase();
    let hint = match (hints::for_command(name), nearest(&lower, commands::all().map(|spec| spec.name))) {
        (Some(hint), _) => hint.to_owned(),
        (None, Some(near)) => format!("did you mean `{near}`?"),
        (None, None) => "`help` lists the commands".to_owned(),
    };
    let hint = extra::hint(name).unwrap_or(&hint);

    let message = format!("unknown command {}; {hint}", printable(name.as_bytes()));
    // A line of binary data may begin with a word of megabytes.
    CommandError { op: name.chars().take(MAX_PRINTED).collect(), ..CommandError::usage(message) }
}

fn unknown_flag(spec: &Spec, spelling: &[u8]) -> String {
    let global: Vec<String> =
        Flags::all().get_arguments().filter_map(|flag| Some(format!("--{}", flag.get_long()?))).collect();
    let names = spec.flags.iter().map(|flag| flag.name).chain(global.iter().map(String::as_str));
    let typed = String::from_utf8_lossy(spelling);

    let hint = match (hints::for_flag(spelling), nearest(&typed, names)) {
        // Users of etcdctl expect `get` to read ranges.
        _ if spec.name == "get" && matches!(spelling, b"--prefix" | b"--from-key" | b"--to-key") => {
            "use `scan` to read several keys, as in `scan config/`".to_owned()
        }
        (Some(hint), _) => hint.to_owned(),
        (None, Some(near)) => format!("did you mean {near}?"),
        (None, None) => "put `--` before a value that begins with a dash".to_owned(),
    };

    format!("`{}` has no flag {}; {hint}", spec.name, printable(spelling))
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

fn check_count(spec: &Spec, words: &[Vec<u8>]) -> Result<(), String> {
    let (fewest, most) = spec.words;
    if words.len() < fewest {
        return Err(format!("missing argument; expected {}", spec.usage_line()));
    }

    if words.len() > most {
        let hint = hints::for_surplus(spec.name, words).map(|hint| format!("; {hint}")).unwrap_or_default();
        return Err(format!(
            "too many arguments (quote one that contains spaces); expected {}{hint}",
            spec.usage_line()
        ));
    }

    Ok(())
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::words::split;

    fn try_parse(line: &str) -> Result<Invocation, CommandError> {
        super::parse(&split(line.as_bytes()).unwrap(), Origin::Session)
    }

    #[track_caller]
    pub(crate) fn parse(line: &str) -> Invocation {
        try_parse(line).unwrap_or_else(|error| panic!("{line}: {}", error.message))
    }

    /// Returns the message with which `line` is rejected.
    #[track_caller]
    pub(crate) fn assert_usage(line: &str, wanted: &str) -> String {
        let error = try_parse(line).expect_err(line);
        assert_eq!(error.name(), "usage", "{line}");
        assert!(error.message.contains(wanted), "{line}: {:?} does not say {wanted:?}", error.message);
        error.message
    }

    #[track_caller]
    pub(crate) fn assert_same(line: &str, other: &str) {
        assert_eq!(format!("{:?}", parse(line).command), format!("{:?}", parse(other).command));
    }

    #[test]
    fn every_example_of_the_help_is_valid() {
        for spec in commands::all() {
            for line in spec.examples {
                assert_eq!(parse(line).spec.name, spec.name);
            }
        }
    }

    #[test]
    fn no_flag_of_a_command_hides_a_global_one() {
        for spec in commands::all() {
            let unlisted = spec.unlisted_flags.iter().map(|(spelling, _)| *spelling);
            for name in spec.flags.iter().map(|flag| flag.name).chain(unlisted) {
                assert_eq!(Flags::takes_value(name), None, "{} {name}", spec.name);
            }
        }
    }

    #[test]
    fn a_line_of_a_session_can_have_no_global_flag_but_read() {
        assert_usage("get k --timeout 1s", "--timeout applies to the whole session; pass it when you start raftctl");
        assert_eq!([parse("get k").reads, parse("get k --read lease").reads], [None, Some(Consistency::Lease)]);
        assert_usage("get k --read fast", "expected linearizable, lease or local");
    }

    #[test]
    fn commands_have_any_letter_case_and_keys_keep_theirs() {
        assert_same("SET Key Value", "set Key Value");
        assert_same("Lease GRANT 10s", "lease grant 10s");
        assert_same("TXN 'IF absent(A) THEN SET A 1'", "txn 'if absent(A) then set A 1'");
        assert_same("? scan", "help scan");
        assert_ne!(format!("{:?}", parse("get A").command), format!("{:?}", parse("get a").command));
    }

    #[test]
    fn the_commands_of_a_local_cluster_point_to_their_place() {
        assert_usage("kill leader", "only at the prompt of a local cluster");
        assert_usage("HEAL", "only at the prompt of a local cluster");
        assert_usage("view", "open a node's address in a browser");
        assert_usage("remove 2", "`member remove`");
    }

    #[test]
    fn a_negative_number_is_never_a_flag() {
        assert_same("incr a -1", "incr -- a -1");
        assert_same("cas -1 -.5 -2e3", "cas -- -1 -.5 -2e3");
        assert_same("set t -5°C --ttl 1s", "set --ttl 1s -- t -5°C");
        assert_usage("set t -x", "put `--` before");
    }

    #[test]
    fn habits_of_redis_cli_and_psql_get_their_hint() {
        for (line, hint) in [
            ("EXISTS a", "`get KEY`"),
            ("help exists", "`get KEY`"),
            ("decr a", "`incr stock -1`"),
            ("hget a b", "a Redis client"),
            ("set a 1 EX 10", "`set KEY VALUE --ttl 10s`"),
            ("set a 1 nx", "`set KEY VALUE --if-absent`"),
            (r#"set j {"a": 1}"#, "put JSON in single quotes"),
            ("del a b", "delete several keys"),
            ("scan 0 match a*", "no cursor"),
            ("BEGIN;", "one transaction"),
            ("status;", "without a semicolon"),
            ("set a 1; get a", "one command per line"),
            ("select * from a;", "no SQL"),
            (r"\dt", "`scan --keys`"),
            ("scan | less", "in your shell"),
            ("raftctl get a", "leave out the name"),
        ] {
            assert_usage(line, hint);
        }
    }

    #[test]
    fn a_path_with_a_tilde_is_refused_since_no_shell_has_expanded_it() {
        for line in [
            "backup ~/monday.raftd",
            "record ~/election.html",
            "import file ~/keys.jsonl",
            "export --from-backup ~/monday.raftd",
            "revert --all --from-backup=~/monday.raftd",
            "user add alice --new-password-file ~/password",
            "import etcd a:1 --etcd-cacert ~/ca.pem",
            "import redis rediss://a --redis-cacert ~/ca.pem",
        ] {
            assert_usage(line, "only a shell expands ~");
        }
    }

    #[test]
    fn mistakes_are_explained() {
        assert_usage("sett k v", "did you mean `set`?");
        assert_usage("snapshot save a.db", "`backup FILE` saves a snapshot");
        assert_usage("get --prefix a", "use `scan`");
        assert_usage("scan --limt 3", "did you mean --limit?");
        assert_usage("get k --ouptut json", "did you mean --output?");
        assert_usage("scan --keys=1", "--keys takes no value");
        assert_usage("scan --from", "--from needs a value: --from KEY");
        assert_usage("get", "missing argument; expected get KEY");
        assert_usage("compact now", "invalid REVISION now");
    }
}
