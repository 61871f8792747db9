//! Analysis of a partially typed line: completions, hints and colours, all from the table of commands.

use crate::spec::{FlagSpec, Spec};
use crate::words::{self, ends};
use crate::{commands, extra};

/// The only global flag that a line can have.
const READ: FlagSpec = FlagSpec::valued("--read", "CONSISTENCY", "");

/// The kind of a part of the line, for its colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    Command,
    /// An unknown command or flag.
    Unknown,
    Flag,
    Quoted,
    Plain,
}

/// What may complete the word at the cursor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Expected {
    /// One of these words.
    Words(Vec<&'static str>),
    /// A key with this prefix. If `may_be_flag`, one that begins with a dash needs `--` before it.
    Key { prefix: Vec<u8>, may_be_flag: bool },
    /// A path with this prefix.
    File(Vec<u8>),
    /// The ID of a node.
    Node,
    /// Any text.
    Anything,
}

/// The whole analysis of a line, for fuzzing.
#[derive(Debug)]
pub struct Typed<'a> {
    /// Where the completed word begins.
    pub start: usize,
    /// The coloured parts.
    pub parts: Vec<&'a str>,
    /// The hint after the line.
    pub hint: Option<String>,
    /// Whether Enter continues the command on the next line.
    pub is_unfinished: bool,
}

impl<'a> Typed<'a> {
    /// Analyses `line`.
    #[must_use]
    pub fn new(line: &'a str, cursor: usize) -> Self {
        Self {
            start: expected(line.get(..cursor).unwrap_or(line)).0,
            parts: parts(line).into_iter().map(|(text, _)| text).collect(),
            hint: hint(line),
            is_unfinished: ends::open_mark(line.as_bytes()).is_some(),
        }
    }
}

/// Pasted text may have several commands, which line ends separate.
fn commands_in(text: &str) -> impl Iterator<Item = &str> {
    ends::commands(text.as_bytes()).filter_map(|command| str::from_utf8(command).ok())
}

fn last_command(text: &str) -> &str {
    commands_in(text).last().unwrap_or_default()
}

/// Returns where the word at the cursor begins, and what may complete it. `text` ends at the cursor.
pub(super) fn expected(text: &str) -> (usize, Expected) {
    let last = last_command(text);
    let (start, expected) = expected_in_command(last);
    (text.len() - last.len() + start, expected)
}

fn expected_in_command(line: &str) -> (usize, Expected) {
    let spans = words::spans(line.as_bytes());
    let start =
        spans.last().filter(|(_, end)| *end == line.len() && !ends_blank(line)).map_or(line.len(), |(at, _)| *at);
    let word = line.get(start..).unwrap_or_default();
    let earlier: Vec<&str> = spans.iter().filter(|(at, _)| *at < start).filter_map(|&(a, b)| line.get(a..b)).collect();
    let begins = |names: Vec<&'static str>| {
        Expected::Words(names.into_iter().filter(|name| name.starts_with(&word.to_ascii_lowercase())).collect())
    };
    let Some((&command, arguments)) = earlier.split_first() else {
        return (start, begins(command_names().collect()));
    };
    let Some(spec) = commands::find(command) else {
        // The faults of a local cluster are about nodes.
        return (start, if extra::find(command.as_bytes()).is_some() { Expected::Node } else { Expected::Anything });
    };
    if spec.name == "help" && arguments.is_empty() {
        return (start, begins(command_names().collect()));
    }

    let has_flags = !arguments.contains(&"--");
    let expected = match Place::after(spec, arguments) {
        Place::Value(flag) if flag.name == READ.name => begins(vec!["linearizable", "lease", "local"]),
        Place::Value(flag) => named(spec, flag.value.unwrap_or_default(), word, false),
        Place::Word(_) if word.starts_with('-') && has_flags => {
            let own: Vec<_> = spec.flags.iter().map(|flag| flag.name).filter(|name| name.starts_with(word)).collect();
            begins(if own.is_empty() { vec![READ.name] } else { own })
        }
        Place::Word(0) if spec.subcommands().next().is_some() => begins(spec.subcommands().collect()),
        Place::Word(place) => named(spec, placeholder(spec, arguments, place), word, has_flags),
    };
    (start, expected)
}

fn command_names() -> impl Iterator<Item = &'static str> {
    commands::all().map(|spec| spec.name).chain(extra::names())
}

/// Returns the rest of the command's name, or of its usage, to show after the cursor.
pub(super) fn hint(text: &str) -> Option<String> {
    let line = last_command(text);
    let spans = words::spans(line.as_bytes());
    let (&(begin, end), rest) = spans.split_first()?;
    let name = line.get(begin..end)?;
    if !ends_blank(line) && rest.is_empty() {
        let mut longer = command_names().filter(|known| known.starts_with(name));
        return match (longer.next(), longer.next()) {
            (Some(only), None) if only != name => only.get(name.len()..).map(str::to_owned),
            _ => None,
        };
    }
    let spec = commands::find(name)?;
    let arguments: Vec<&str> = rest.iter().filter_map(|&(a, b)| line.get(a..b)).collect();
    if !ends_blank(line) || spec.usage.contains(" | ") && !arguments.is_empty() {
        return None;
    }
    let Place::Word(given) = Place::after(spec, &arguments) else { return None };
    let mut words = given;
    let left: Vec<&str> = usage_parts(spec.usage)
        .into_iter()
        .filter(|part| {
            let flag = part.trim_start_matches('[').split([' ', ']']).next().unwrap_or_default();
            if flag.starts_with("--") {
                return !arguments.iter().any(|given| spec.flag(given).is_some_and(|given| given.name == flag));
            }
            let is_given = words > 0;
            words = words.saturating_sub(1);
            !is_given
        })
        .collect();
    (!left.is_empty()).then(|| left.join(" "))
}

/// Splits the whole text into coloured parts.
pub(super) fn parts(text: &str) -> Vec<(&str, Part)> {
    commands_in(text).map(parts_of_command).collect::<Vec<_>>().join(&("\n", Part::Plain))
}

fn parts_of_command(line: &str) -> Vec<(&str, Part)> {
    let mut parts = Vec::new();
    let mut at = 0;
    let mut spec = None;
    for (place, (begin, end)) in words::spans(line.as_bytes()).into_iter().enumerate() {
        parts.extend(line.get(at..begin).filter(|gap| !gap.is_empty()).map(|gap| (gap, Part::Plain)));
        let word = line.get(begin..end).unwrap_or_default();
        if place == 0 {
            spec = commands::find(word);
        }
        let is_whole = end < line.len();
        parts.push((word, part_of(word, place, spec, is_whole)));
        at = end;
    }
    parts.extend(line.get(at..).filter(|rest| !rest.is_empty()).map(|rest| (rest, Part::Plain)));
    parts
}

fn part_of(word: &str, place: usize, spec: Option<&Spec>, is_whole: bool) -> Part {
    match spec {
        Some(_) if place == 0 => Part::Command,
        None if place == 0 && extra::find(word.as_bytes()).is_some() => Part::Command,
        // Still being typed, it may become a command.
        None if place == 0 && is_whole => Part::Unknown,
        Some(spec) if word.starts_with("--") && word.len() > 2 => {
            let name = word.split('=').next().unwrap_or_default();
            match flag_of(spec, name).is_some() || name == "--help" {
                true => Part::Flag,
                false if is_whole => Part::Unknown,
                false => Part::Plain,
            }
        }
        Some(_) | None if word.starts_with(['\'', '"']) || word.starts_with("$'") => Part::Quoted,
        Some(_) | None => Part::Plain,
    }
}

fn flag_of(spec: &Spec, spelling: &str) -> Option<&'static FlagSpec> {
    spec.flag(spelling).or((spelling == READ.name).then_some(&READ))
}

/// The place of the next word.
enum Place {
    /// It is a positional argument, after this many others.
    Word(usize),
    /// It is the value of this flag.
    Value(&'static FlagSpec),
}

impl Place {
    fn after(spec: &'static Spec, arguments: &[&str]) -> Self {
        let mut words = 0;
        let mut arguments = arguments.iter();
        while let Some(argument) = arguments.next() {
            let flag = flag_of(spec, argument);
            match flag.filter(|flag| flag.value.is_some()) {
                Some(flag) => {
                    if arguments.next().is_none() {
                        return Self::Value(flag);
                    }
                }
                None if flag.is_some() || argument.starts_with("--") => {}
                None => words += 1,
            }
        }
        Self::Word(words)
    }
}

/// Splits a usage such as `KEY VALUE [--ttl TIME]`; brackets stay whole.
fn usage_parts(usage: &str) -> Vec<&str> {
    let mut parts = Vec::new();
    let mut rest = usage;
    while !rest.is_empty() {
        let end = if rest.starts_with('[') { rest.find(']').map(|at| at + 1) } else { rest.find(' ') };
        let (part, after) = rest.split_at_checked(end.unwrap_or(rest.len())).unwrap_or((rest, ""));
        parts.push(part);
        rest = after.trim_start();
    }
    parts
}

/// What the usage calls the positional argument at `place`, in the form of the subcommand among the `arguments`.
fn placeholder(spec: &Spec, arguments: &[&str], place: usize) -> &'static str {
    let forms: Vec<Vec<&str>> = spec.usage.split(" | ").map(usage_parts).collect();
    let is_chosen = |form: &&Vec<&str>| form.first().is_some_and(|first| arguments.contains(first));

    let form = forms.iter().find(is_chosen).or(forms.first());
    form.and_then(|form| form.get(place)).map_or("", |part| part.trim_matches(['[', ']']))
}

/// What may complete `word` in the place of this placeholder.
fn named(spec: &Spec, placeholder: &str, word: &str, may_be_flag: bool) -> Expected {
    match (placeholder, unquoted(word)) {
        ("KEY" | "END" | "PREFIX" | "P", Some(prefix)) => Expected::Key { prefix, may_be_flag },
        ("FILE" | "FILE.html", Some(prefix)) => Expected::File(prefix),
        // Other commands take the ID of a lease.
        ("ID", _) if matches!(spec.name, "leader" | "member" | "health") => Expected::Node,
        _ => Expected::Anything,
    }
}

/// Removes the quotes of an unfinished word; `None` if it ends within an escape.
fn unquoted(word: &str) -> Option<Vec<u8>> {
    let closed = ["", "'", "\""].map(|end| format!("{word}{end}"));
    let words = closed.iter().filter(|_| !word.ends_with('\\')).find_map(|word| words::split(word.as_bytes()).ok())?;
    Some(words.into_iter().next().unwrap_or_default())
}

fn ends_blank(line: &str) -> bool {
    line.is_empty() || words::spans(line.as_bytes()).last().is_none_or(|(_, end)| *end < line.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> (usize, Vec<&'static str>) {
        match expected(line) {
            (start, Expected::Words(words)) => (start, words),
            (start, _) => (start, vec![]),
        }
    }

    fn key(line: &str) -> Option<(usize, String)> {
        match expected(line) {
            (start, Expected::Key { prefix, .. }) => Some((start, String::from_utf8(prefix).unwrap())),
            _ => None,
        }
    }

    #[test]
    fn the_first_word_is_a_command() {
        assert_eq!(words("s"), (0, vec!["set", "scan", "status"]));
        assert_eq!(words("  st"), (2, vec!["status"]));
        assert_eq!(words("EX"), (0, vec!["export", "exit"]));
        assert_eq!(words("wat"), (0, vec!["watch"]));
    }

    #[test]
    fn later_words_are_flags_subcommands_or_topics_of_help() {
        assert_eq!(words("scan p --"), (7, vec!["--prefix", "--from-key", "--to-key", "--limit", "--keys", "--rev"]));
        assert_eq!(words("set k v --"), (8, vec!["--if-absent", "--ttl", "--lease", "--keep-lease", "--file"]));
        assert_eq!(words("put k v --"), (8, vec!["--if-absent", "--ttl", "--lease", "--keep-lease", "--file"]));
        assert_eq!(words("help st"), (5, vec!["status"]));
        assert_eq!(words("leader t"), (7, vec!["transfer"]));
        assert_eq!(words("member p"), (7, vec!["promote"]));
        assert_eq!(words("member add 4=h:1 --"), (17, vec!["--wait"]));
        assert_eq!(words("timing o"), (7, vec!["on", "off"]));
        assert_eq!(words("leader transfer t"), (16, vec![]));
        assert_eq!(words("nonsense --x"), (9, vec![]));
    }

    #[test]
    fn keys_are_completed_where_the_usage_has_one() {
        assert_eq!(key("get "), Some((4, String::new())));
        assert_eq!(key("get co"), Some((4, "co".to_owned())));
        assert_eq!(key("set 'a b"), Some((4, "a b".to_owned())));
        assert_eq!(key("set \"a b\""), Some((4, "a b".to_owned())));
        assert_eq!(key("del --prefix se"), Some((13, "se".to_owned())));
        assert_eq!(key("watch --prefix se"), Some((15, "se".to_owned())));
        assert_eq!(key("scan us"), Some((5, "us".to_owned())));
        assert_eq!(key("scan --limit 5 us"), Some((15, "us".to_owned())));
        assert_eq!(key("scan a --from a"), Some((14, "a".to_owned())));
        assert_eq!(key("set k v"), None);
        assert_eq!(key("scan --limit 5"), None);
        assert_eq!(key("lease grant "), None);
        assert_eq!(key("status x"), None);
    }

    #[test]
    fn files_and_nodes_are_completed_where_the_usage_has_one() {
        for line in ["set k --file 'a b", "export --file 'a b", "import file 'a b", "backup 'a b", "record 'a b"] {
            assert_eq!(expected(line).1, Expected::File(b"a b".into()), "{line}");
        }
        for line in ["leader transfer ", "member promote n", "member remove ", "health --without "] {
            assert_eq!(expected(line).1, Expected::Node, "{line}");
        }
        for line in ["lease revoke ", "set k v --lease ", "member add ", "import etcd ", "get a\\"] {
            assert_eq!(expected(line).1, Expected::Anything, "{line}");
        }
    }

    #[test]
    fn the_rest_of_the_usage_is_hinted() {
        assert_eq!(hint("sta").as_deref(), Some("tus"));
        assert_eq!(hint("s"), None, "it may be several");
        assert_eq!(hint("set "), Some("KEY VALUE [--if-absent] [--ttl TIME] [--lease ID] [--keep-lease]".to_owned()));
        assert_eq!(hint("set k "), Some("VALUE [--if-absent] [--ttl TIME] [--lease ID] [--keep-lease]".to_owned()));
        assert_eq!(hint("set k v --ttl 10s "), Some("[--if-absent] [--lease ID] [--keep-lease]".to_owned()));
        assert_eq!(hint("set k v --ttl "), None);
        assert_eq!(hint("cas k 'a b' "), Some("NEW".to_owned()));
        assert_eq!(hint("cas k a b "), None);
        assert_eq!(hint("del "), Some("KEY | --prefix P | --from-key KEY [--to-key END] | --all".to_owned()));
        assert_eq!(hint("del k "), None);
        for nothing in ["", "status ", "nonsense ", "get k"] {
            assert_eq!(hint(nothing), None, "{nothing}");
        }
    }

    #[test]
    fn each_pasted_command_is_analysed_on_its_own() {
        assert_eq!(key("set a 1\nget co"), Some((12, "co".to_owned())));
        assert_eq!(hint("set a 1\nsta").as_deref(), Some("tus"));
        assert_eq!(parts("scan\nhash"), [("scan", Part::Command), ("\n", Part::Plain), ("hash", Part::Command)]);
    }

    #[test]
    fn read_and_the_end_of_flags_mean_what_they_do_to_the_parser() {
        assert_eq!(words("get k --rea"), (6, vec!["--read"]));
        assert_eq!(words("get k --read lo"), (13, vec!["local"]));
        assert_eq!(key("get --read local co"), Some((17, "co".to_owned())));
        assert!(parts("get k --read local").contains(&("--read", Part::Flag)));
        assert_eq!(key("get -- -"), Some((7, "-".to_owned())));
    }

    #[test]
    fn parts_cover_the_whole_line() {
        let line = "  set k  'a b' --ttl 10s --nonsense x";
        let parts = parts(line);
        assert_eq!(parts.iter().map(|(text, _)| *text).collect::<String>(), line);
        let of = |part| parts.iter().filter(|(_, is)| *is == part).map(|(text, _)| *text).collect::<Vec<_>>();
        assert_eq!(of(Part::Command), ["set"]);
        assert_eq!(of(Part::Flag), ["--ttl"]);
        assert_eq!(of(Part::Quoted), ["'a b'"]);
        assert_eq!(of(Part::Unknown), ["--nonsense"]);
        assert_eq!(super::parts("sett k"), [("sett", Part::Unknown), (" ", Part::Plain), ("k", Part::Plain)]);
        assert_eq!(super::parts("se"), [("se", Part::Plain)]);
    }

    proptest::proptest! {
        /// Whatever is typed, and wherever the cursor is.
        #[test]
        fn any_line_can_be_analysed(line in "[a-z '\"\\\\$\\-ü\t\n#]{0,24}") {
            let _ = (expected(&line), hint(&line));
            let whole: String = parts(&line).into_iter().map(|(text, _)| text).collect();
            proptest::prop_assert_eq!(whole, line);
        }
    }
}
