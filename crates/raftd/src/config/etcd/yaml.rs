//! etcd's configuration file: YAML whose keys are the names of flags, except in two sections for TLS.

#![expect(clippy::wildcard_enum_match_arm, reason = "few of the parser's events can be a part of a setting")]

use std::collections::BTreeMap;
use std::fmt::Display;
use std::ops::Range;
use std::path::Path;

use saphyr_parser::{Event, Parser, ScalarStyle};

use super::Refusal;
use super::given::{Flag, Given};
use crate::units::shorten;

/// How many bytes aliases may add to a file. A few lines of nested ones could otherwise fill the memory.
const MAX_ALIASED_BYTES: usize = 1 << 20;

/// Returns the flags in the first document of `text`. Lists are joined by commas, as on the command line.
pub(super) fn parse(path: &Path, text: &str) -> Result<Given, Refusal> {
    let events = expand(text).map_err(|(line, why)| Refusal(format!("{}:{line}: {why}", path.display())))?;
    let mut file = File { path, events: events.into_iter(), line: 1, given: Given::default() };
    loop {
        match file.next()? {
            Event::StreamStart | Event::DocumentStart(_) => {}
            Event::MappingStart(..) => return file.read_mapping(None).map(|()| file.given),
            Event::StreamEnd => return Ok(file.given),
            _ => return Err(file.refusal("expected lines such as `data-dir: /var/lib/etcd`")),
        }
    }
}

/// The events of the first document with their lines, each alias replaced by what it names. An error has its line too.
fn expand(text: &str) -> Result<Vec<(Event<'_>, usize)>, (usize, String)> {
    let mut events = Vec::new();
    // By their IDs, where the nodes with an anchor are among the events.
    let mut anchors = BTreeMap::<usize, Range<usize>>::new();
    // The anchor and the start of each collection that has not ended.
    let mut open = Vec::new();
    let mut aliased_bytes = 0;
    for parsed in Parser::new_from_str(text) {
        let (event, span) =
            parsed.map_err(|error| (error.marker().line(), format!("invalid YAML: {}", error.info())))?;
        let (line, place) = (span.start.line(), events.len());
        match event {
            Event::Alias(id) => {
                let node =
                    anchors.get(&id).cloned().ok_or((line, "an alias stands within its own anchor".to_owned()))?;
                aliased_bytes += events.get(node.clone()).into_iter().flatten().map(size_bytes).sum::<usize>();
                if aliased_bytes > MAX_ALIASED_BYTES {
                    return Err((line, "the aliases make the file too large".to_owned()));
                }
                events.extend_from_within(node);
                continue;
            }
            Event::Scalar(_, _, anchor, _) => drop(anchors.insert(anchor, place..place + 1)),
            Event::SequenceStart(anchor, _) | Event::MappingStart(anchor, _) => open.push((anchor, place)),
            Event::SequenceEnd | Event::MappingEnd => {
                anchors.extend(open.pop().map(|(anchor, start)| (anchor, start..place + 1)))
            }
            Event::DocumentEnd => break,
            _ => {}
        }
        events.push((event, line));
    }
    Ok(events)
}

fn size_bytes((event, _): &(Event<'_>, usize)) -> usize {
    size_of::<Event<'_>>() + if let Event::Scalar(text, ..) = event { text.len() } else { 0 }
}

struct File<'a> {
    path: &'a Path,
    events: std::vec::IntoIter<(Event<'a>, usize)>,
    /// Of the last event.
    line: usize,
    given: Given,
}

impl<'a> File<'a> {
    fn next(&mut self) -> Result<Event<'a>, Refusal> {
        let (event, line) = self.events.next().ok_or_else(|| self.refusal("the file ends too early"))?;
        self.line = line;
        Ok(event)
    }

    /// Reads the top level, or a section whose flags have this prefix.
    fn read_mapping(&mut self, section: Option<&str>) -> Result<(), Refusal> {
        // The mappings that `<<` merges into this one are read as a part of it.
        let mut merging = 0_usize;
        loop {
            let key = match self.next()? {
                Event::MappingEnd if merging == 0 => return Ok(()),
                Event::MappingEnd => {
                    merging -= 1;
                    continue;
                }
                Event::Scalar(key, ..) => key,
                _ => return Err(self.refusal("expected the name of a setting")),
            };
            let source = format!("{}:{}: {}", shorten(&self.path.display().to_string()), self.line, shorten(&key));
            let text = match (self.next()?, section, &*key) {
                (Event::MappingStart(..), None, "client-transport-security") => {
                    self.read_mapping(Some(""))?;
                    continue;
                }
                (Event::MappingStart(..), None, "peer-transport-security") => {
                    self.read_mapping(Some("peer-"))?;
                    continue;
                }
                (Event::MappingStart(..), _, "<<") => {
                    merging += 1;
                    continue;
                }
                (_, _, "<<") => return Err(self.refusal("expected one mapping after <<")),
                (first, ..) => self.read_value(first)?,
            };
            let name = match (section, &*key) {
                (Some(""), "allowed-cn" | "allowed-hostname") => format!("client-cert-{key}"),
                (Some(prefix), "allowed-cn" | "allowed-hostname") => format!("{prefix}cert-{key}"),
                (prefix, _) => format!("{}{key}", prefix.unwrap_or_default()),
            };
            self.given.set(&name, Flag { text: text.into(), source });
        }
    }

    /// Returns all scalars of the value that begins with `event`.
    fn read_value(&mut self, mut event: Event<'a>) -> Result<String, Refusal> {
        let (mut scalars, mut depth) = (Vec::new(), 0_usize);
        loop {
            match event {
                Event::Scalar(text, ScalarStyle::Plain, ..)
                    if matches!(&*text, "" | "~" | "null" | "Null" | "NULL") => {}
                Event::Scalar(text, ..) => scalars.push(text),
                Event::SequenceStart(..) | Event::MappingStart(..) => depth += 1,
                _ => depth = depth.saturating_sub(1),
            }
            if depth == 0 {
                return Ok(scalars.join(","));
            }
            event = self.next()?;
        }
    }

    fn refusal(&self, why: impl Display) -> Refusal {
        Refusal(format!("{}:{}: {why}", self.path.display(), self.line))
    }
}
