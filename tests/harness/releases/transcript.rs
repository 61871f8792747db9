//! The format of recorded answers: commands, and what they printed.
//!
//! ```text
//! $ raftctl get colour
//! ? 1
//! {"ok":true,"op":"get","found":false,"key":"colour","revision":9}
//! ```
//!
//! `? N` is the exit status, unless it is 0. Only what is recorded is compared.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use serde_json::Value;

/// What a command printed, and its exit status.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Output {
    /// The exit status.
    pub status: i32,
    /// The lines of standard output.
    pub lines: Vec<String>,
}

/// Commands in order, each with its output.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Transcript(pub Vec<(String, Output)>);

impl Transcript {
    /// Parses a transcript.
    ///
    /// # Panics
    /// If output precedes the first command, or an exit status is not a number.
    pub fn parse(text: &str) -> Self {
        let mut steps: Vec<(String, Output)> = Vec::new();
        for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
            if let Some(command) = line.strip_prefix("$ ") {
                steps.push((command.to_owned(), Output::default()));
                continue;
            }
            let (_, output) = steps.last_mut().unwrap_or_else(|| panic!("no command before {line:?}"));
            match line.strip_prefix("? ") {
                Some(status) => output.status = status.parse().expect("an exit status is a number"),
                None => output.lines.push(line.to_owned()),
            }
        }
        Self(steps)
    }

    /// Each command, paired with each of its own words and each word that programs rely on in its output.
    ///
    /// Two recordings of a situation have the same vocabulary unless a command, a field or a metric was added.
    pub(super) fn vocabulary(&self) -> BTreeSet<(String, String)> {
        let mut vocabulary = BTreeSet::new();
        for (command, output) in &self.0 {
            let command = Vec::from_iter(lasting_words(command)).join(" ");

            let mut texts = vec![command.clone()];
            texts.extend(output.json().iter().map(Value::to_string));
            texts.extend(output.words().iter().map(|line| line.join(" ")));

            for word in texts.iter().flat_map(|text| lasting_words(text)) {
                vocabulary.insert((command.clone(), word.to_owned()));
            }
        }
        vocabulary
    }
}

/// The words of a text without its numbers, times, hashes and IDs, which differ from run to run.
fn lasting_words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
    words.filter(|word| {
        let is_hex = word.chars().all(|letter| letter.is_ascii_hexdigit());
        !is_hex && !word.starts_with(char::is_numeric)
    })
}

impl std::fmt::Display for Transcript {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        for (command, Output { status, lines }) in &self.0 {
            writeln!(f, "$ {command}")?;
            if *status != 0 {
                writeln!(f, "? {status}")?;
            }
            lines.iter().try_for_each(|line| writeln!(f, "{line}"))?;
        }
        Ok(())
    }
}

impl Output {
    /// Describes what programs rely on in this output and `today` breaks; `None` if it breaks nothing.
    ///
    /// Programs rely on the exit status, on each line of JSON with its fields, and on words `name=value`. New fields, words and
    /// lines of words may be added. Other text may change.
    pub fn broken_by(&self, today: &Self) -> Option<String> {
        let mut broken = String::new();
        if self.status != today.status {
            let _ = writeln!(broken, "the exit status was {}, it is {}", self.status, today.status);
        }
        let (json, words) = (self.json(), self.words());
        let (json_today, words_today) = (today.json(), today.words());
        if json.len() != json_today.len() {
            let _ = writeln!(broken, "there were {} lines of JSON, there are {}", json.len(), json_today.len());
        }
        for (was, is) in json.iter().zip(&json_today).filter(|(was, is)| !is_within(was, is)) {
            let _ = writeln!(broken, "was {was}\nand is {is}");
        }
        let mut rest = words_today.iter();
        if let Some(lost) = words.iter().find(|line| !rest.any(|today| is_subsequence(line, today))) {
            let _ = writeln!(broken, "missing: {}", lost.join(" "));
        }
        (!broken.is_empty()).then_some(broken)
    }

    fn json(&self) -> Vec<Value> {
        self.lines.iter().filter_map(|line| serde_json::from_str(line).ok()).collect()
    }

    /// The words `name=value` of each line that has some and is not JSON.
    fn words(&self) -> Vec<Vec<&str>> {
        let is_text = |line: &&String| serde_json::from_str::<Value>(line).is_err();
        let texts = self.lines.iter().filter(is_text);
        let words = texts.map(|line| line.split(' ').filter(|word| word.contains('=')).collect::<Vec<_>>());
        words.filter(|words| !words.is_empty()).collect()
    }
}

/// Whether `today` has everything in `recorded`: each field of an object, and exactly the items of a list.
fn is_within(recorded: &Value, today: &Value) -> bool {
    match (recorded, today) {
        (Value::Object(recorded), Value::Object(today)) => {
            recorded.iter().all(|(name, value)| today.get(name).is_some_and(|today| is_within(value, today)))
        }
        (Value::Array(recorded), Value::Array(today)) => {
            recorded.len() == today.len()
                && recorded.iter().zip(today).all(|(recorded, today)| is_within(recorded, today))
        }
        (recorded, today) => recorded == today,
    }
}

fn is_subsequence(words: &[&str], of: &[&str]) -> bool {
    let mut rest = of.iter();
    words.iter().all(|word| rest.any(|today| today == word))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn output(text: &str) -> Output {
        Transcript::parse(&format!("$ x\n{text}")).0.remove(0).1
    }

    #[test]
    fn a_transcript_is_parsed_as_it_was_written() {
        let text = "$ raftctl get a\n? 1\n{\"ok\":true}\n$ stop\n$ raftd log\nindex=1 term=1\n";
        assert_eq!(Transcript::parse(text).to_string(), text);
    }

    #[test]
    fn only_new_commands_and_names_add_to_the_vocabulary() {
        let vocabulary = |text| Transcript::parse(text).vocabulary();
        let recorded = vocabulary("$ show --to 7\n{\"ok\":true,\"term\":1}\nlog: hash=a0b5 metric=up");

        let another_run = "$ show --to 12\n{\"term\":2,\"ok\":true}\nthe log: hash=ffee metric=up";
        assert_eq!(vocabulary(another_run), recorded);

        for new in ["$ stop", "$ show --to 7 --all", "$ show --to 7\n{\"level\":8}", "$ show --to 7\nmetric=load"] {
            assert!(!vocabulary(new).is_subset(&recorded), "{new}");
        }
    }

    #[test]
    fn additions_are_compatible_and_removals_and_changes_are_not() {
        let was = output("? 1\n{\"a\":{\"b\":1},\"c\":[1]}\nfor people: n=1 m=2\n");
        let kept = [
            "? 1\n{\"a\":{\"b\":1,\"new\":2},\"c\":[1]}\nfor people: n=1 m=2",
            "? 1\n{\"c\":[1],\"a\":{\"b\":1}}\nnew=1\nother text n=1 new=3 m=2",
        ];
        let broken = [
            "{\"a\":{\"b\":1},\"c\":[1]}\nn=1 m=2",
            "? 1\n{\"a\":{},\"c\":[1]}\nn=1 m=2",
            "? 1\n{\"a\":{\"b\":1},\"c\":[1,2]}\nn=1 m=2",
            "? 1\n{\"a\":{\"b\":\"1\"},\"c\":[1]}\nn=1 m=2",
            "? 1\n{\"a\":{\"b\":1},\"c\":[1]}\n{}\nn=1 m=2",
            "? 1\n{\"a\":{\"b\":1},\"c\":[1]}\nm=2 n=1",
            "? 1\n{\"a\":{\"b\":1},\"c\":[1]}\nn=1 m=3",
            "? 1\n{\"a\":{\"b\":1},\"c\":[1]}",
        ];
        assert!(kept.iter().all(|today| was.broken_by(&output(today)).is_none()));
        for today in broken {
            assert!(was.broken_by(&output(today)).is_some(), "{today}");
        }
    }
}
