//! etcd's configuration file: YAML whose keys are the names of flags, except in two sections for TLS.

#![expect(clippy::wildcard_enum_match_arm, reason = "few of the parser's events can be a part of a setting")]

use std::fmt::Display;
use std::path::Path;

use saphyr_parser::{Event, Parser, ScalarStyle, StrInput};

use super::Refusal;
use super::given::{Flag, Given};
use crate::units::shorten;

/// Returns the flags in the first document of `text`. Lists are joined by commas, as on the command line.
pub(super) fn parse(path: &Path, text: &str) -> Result<Given, Refusal> {
    let mut file = File { path, events: Parser::new_from_str(text), line: 1, given: Given::default() };
    loop {
        match file.next()? {
            Event::StreamStart | Event::DocumentStart(_) => {}
            Event::MappingStart(..) => return file.read_mapping(None).map(|()| file.given),
            Event::StreamEnd => return Ok(file.given),
            _ => return Err(file.refusal("expected lines such as `data-dir: /var/lib/etcd`")),
        }
    }
}

struct File<'a> {
    path: &'a Path,
    events: Parser<'a, StrInput<'a>>,
    /// Of the last event.
    line: usize,
    given: Given,
}

impl<'a> File<'a> {
    fn next(&mut self) -> Result<Event<'a>, Refusal> {
        match self.events.next() {
            Some(Ok((event, span))) => {
                self.line = span.start.line();
                if let Event::Alias(_) = event {
                    Err(self.refusal("write the value instead of an alias"))
                } else {
                    Ok(event)
                }
            }
            Some(Err(error)) => {
                self.line = error.marker().line();
                Err(self.refusal(format_args!("invalid YAML: {}", error.info())))
            }
            None => Err(self.refusal("the file ends too early")),
        }
    }

    /// Reads the top level, or a section whose flags have this prefix.
    fn read_mapping(&mut self, section: Option<&str>) -> Result<(), Refusal> {
        loop {
            let key = match self.next()? {
                Event::MappingEnd => return Ok(()),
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
