//! Makes random requests from the forms in `commands.txt`, and spoils some of them.

use std::sync::LazyLock;

use crate::frame::Word;
use crate::values::Random;

#[derive(Debug)]
enum Part {
    Literal(&'static str),
    Value(&'static str),
    Command,
    /// One of the alternatives, between so many and so many times.
    Group(Vec<Vec<Part>>, usize, usize),
}

#[derive(Debug)]
struct Family {
    name: &'static str,
    /// Each as often as its weight says.
    forms: Vec<Vec<Part>>,
}

static FAMILIES: LazyLock<Vec<Family>> = LazyLock::new(|| {
    let mut families: Vec<Family> = Vec::new();
    for line in include_str!("commands.txt").lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if let Some(name) = line.strip_suffix(':') {
            families.push(Family { name, forms: Vec::new() });
        } else if let Some(family) = families.last_mut() {
            let weighted = line.split_once(' ').and_then(|(weight, form)| Some((weight.parse().ok()?, form)));
            let (weight, form) = weighted.unwrap_or((1, line));
            family.forms.extend((0..weight).flat_map(|_| alternatives(&mut { form })));
        }
    }
    families
});

/// The families whose requests a script may forward. The others are about the connection.
fn is_about_data(family: &Family) -> bool {
    !matches!(family.name, "transactions" | "scripts" | "messages" | "connections" | "caching")
}

/// Parses up to the next closing bracket.
fn alternatives(rest: &mut &'static str) -> Vec<Vec<Part>> {
    let (mut all, mut parts) = (Vec::new(), Vec::new());
    loop {
        if let Some((text, after)) = rest.strip_prefix('`').and_then(|quoted| quoted.split_once('`')) {
            parts.push(Part::Literal(text));
            *rest = after.trim_start();
            continue;
        }
        let token;
        (token, *rest) = rest.split_once(' ').unwrap_or((rest, ""));
        match token {
            "" | ")" | "]" | "}" | ">" => break,
            "|" => all.push(std::mem::take(&mut parts)),
            "(" => parts.push(Part::Group(alternatives(rest), 1, 1)),
            "[" => parts.push(Part::Group(alternatives(rest), 0, 1)),
            "{" => parts.push(Part::Group(alternatives(rest), 1, 3)),
            "<" => parts.push(Part::Group(alternatives(rest), 100, 300)),
            "COMMAND" => parts.push(Part::Command),
            _ if token.starts_with(char::is_uppercase) => parts.push(Part::Value(token)),
            _ => parts.push(Part::Literal(token)),
        }
    }
    all.push(parts);
    all
}

/// The requests of one seed. They come from a few families, so that they build on each other.
#[derive(Debug)]
pub(crate) struct Grammar(Vec<&'static Family>);

impl Grammar {
    pub(crate) fn new(random: &mut Random) -> Self {
        let about_data: Vec<_> = FAMILIES.iter().filter(|family| is_about_data(family)).collect();
        let mut families = vec![*random.pick(&about_data); 3];
        families.extend(FAMILIES.iter().filter(|family| random.one_in(if is_about_data(family) { 5 } else { 3 })));
        Self(families)
    }

    pub(crate) fn has_family(&self, name: &str) -> bool {
        self.0.iter().any(|family| family.name == name)
    }

    pub(crate) fn request(&self, random: &mut Random) -> Vec<Word> {
        let mut request = Vec::new();
        let family = random.pick(&self.0);
        self.expand(random.pick(&family.forms).as_slice(), random, &mut request);
        while random.one_in(9) {
            spoil(&mut request, random);
        }
        request
    }

    fn expand(&self, parts: &[Part], random: &mut Random, request: &mut Vec<Word>) {
        for part in parts {
            match part {
                Part::Literal(text) if random.one_in(8) && text.bytes().all(|byte| byte.is_ascii_alphabetic()) => {
                    request.push(text.to_ascii_uppercase().into());
                }
                Part::Literal(text) => request.push(Word::from(*text)),
                Part::Value(name) => request.push(random.value(name)),
                Part::Command => {
                    let families: Vec<_> = self.0.iter().filter(|family| is_about_data(family)).collect();
                    let family = random.pick(&families);
                    self.expand(random.pick(&family.forms).as_slice(), random, request);
                }
                Part::Group(alternatives, least, most) => {
                    for _ in 0..least + random.below(most - least + 1) {
                        self.expand(random.pick(alternatives).as_slice(), random, request);
                    }
                }
            }
        }
    }
}

/// Changes anything but the name of the command. Several faults in one request show the order in which they are checked.
fn spoil(request: &mut Vec<Word>, random: &mut Random) {
    let (at, other) = (1 + random.below(request.len()), 1 + random.below(request.len()));
    let is_inside = at < request.len();
    match random.below(7) {
        0 => request.truncate(at),
        1 if is_inside => drop(request.remove(at)),
        2 if is_inside && other < request.len() => request.swap(at, other),
        3 => request.extend_from_within(at..),
        4 | 5 if is_inside => drop(request.splice(at..=at, [random.junk()])),
        _ => request.insert(at, random.junk()),
    }
}
