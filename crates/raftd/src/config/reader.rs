//! Reads typed values out of the merged sources, and keeps each in its canonical form for `--check-config`.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

use super::error::{ConfigError, Problem};
use super::lists::List;
use super::setting::{Key, Later, Setting};
use super::source::Values;
use crate::units::{ByteSize, Period, parse_bytes, parse_duration, parse_number};

/// The merged sources, which have a value for every setting with a default.
pub(super) struct Reader<'a> {
    values: &'a Values,
    /// The values read so far, in the syntax of their settings.
    pub(super) printed: BTreeMap<Key, String>,
}

impl<'a> Reader<'a> {
    pub(super) const fn new(values: &'a Values) -> Self {
        Self { values, printed: BTreeMap::new() }
    }

    pub(super) fn is_set(&self, setting: Setting) -> bool {
        self.values.contains_key(&setting.into())
    }

    /// The error that the value of a setting has this problem.
    pub(super) fn invalid(&self, setting: Setting, problem: impl Into<Problem>) -> ConfigError {
        match self.values.get(&setting.into()) {
            Some(value) => ConfigError::invalid(setting.into(), value, problem),
            None => ConfigError::Missing { settings: vec![setting] },
        }
    }

    pub(super) fn optional<T: Display, E: Into<Problem>>(
        &mut self,
        key: impl Into<Key>,
        parse: impl Fn(&str) -> Result<T, E>,
    ) -> Result<Option<T>, ConfigError> {
        let key = key.into();
        let Some(value) = self.values.get(&key) else { return Ok(None) };
        let parsed = parse(&value.text.to_string_lossy()).map_err(|error| ConfigError::invalid(key, value, error))?;
        self.printed.insert(key, parsed.to_string());
        Ok(Some(parsed))
    }

    pub(super) fn required<T: Display, E: Into<Problem>>(
        &mut self,
        setting: Setting,
        parse: impl Fn(&str) -> Result<T, E>,
    ) -> Result<T, ConfigError> {
        self.optional(setting, parse)?.ok_or_else(|| ConfigError::Missing { settings: vec![setting] })
    }

    /// The name of a directory need not be text; if it is not, it is not printed.
    pub(super) fn directory(&mut self, setting: Setting) -> Result<PathBuf, ConfigError> {
        let text = self.values.get(&setting.into()).map(|value| &value.text);
        let Some(text) = text.filter(|text| !text.is_empty()) else {
            return Err(self.invalid(setting, Problem::NoDirectory));
        };
        self.printed.extend(text.to_str().map(|text| (setting.into(), text.to_owned())));
        Ok(text.into())
    }

    /// Like that of a directory, the name of a file need not be text.
    pub(super) fn file(&mut self, key: Later) -> Result<Option<PathBuf>, ConfigError> {
        let Some(value) = self.values.get(&key.into()) else { return Ok(None) };
        if value.text.is_empty() {
            return Err(ConfigError::invalid(key.into(), value, Problem::Expected("the name of a file")));
        }
        self.printed.extend(value.text.to_str().map(|text| (key.into(), text.to_owned())));
        Ok(Some(value.text.clone().into()))
    }

    pub(super) fn switch(&mut self, key: Later) -> Result<Option<bool>, ConfigError> {
        self.optional(key, |text| text.parse().map_err(|_| Problem::Expected("true or false")))
    }

    /// Reads items that are separated by commas.
    pub(super) fn list<T: Display>(
        &mut self,
        key: Later,
        parse: impl Fn(&str) -> Result<T, Problem>,
    ) -> Result<Vec<T>, ConfigError> {
        let item = |text: &str| if text.trim().is_empty() { Err(Problem::EmptyItem) } else { parse(text.trim()) };
        let list = self.optional(key, |text| text.split(',').map(item).collect::<Result<_, _>>().map(List))?;
        Ok(list.map(|List(items)| items).unwrap_or_default())
    }

    /// Checks that `needed` is set if `key` is.
    pub(super) fn check_needs(&self, key: Later, needed: Later) -> Result<(), ConfigError> {
        match (self.values.get(&key.into()), self.values.get(&needed.into())) {
            (Some(value), None) => {
                Err(ConfigError::invalid(key.into(), value, Problem::Needs(Key::from(needed).name())))
            }
            (None, _) | (_, Some(_)) => Ok(()),
        }
    }

    pub(super) fn number(&mut self, setting: Setting, range: RangeInclusive<u64>) -> Result<u64, ConfigError> {
        self.required(setting, |text| within(&range, parse_number(text)?))
    }

    pub(super) fn size(&mut self, setting: Setting, range: RangeInclusive<u64>) -> Result<u64, ConfigError> {
        let range = ByteSize(*range.start())..=ByteSize(*range.end());
        self.required(setting, |text| within(&range, ByteSize(parse_bytes(text)?))).map(|ByteSize(bytes)| bytes)
    }

    pub(super) fn duration(
        &mut self,
        setting: Setting,
        range: RangeInclusive<Duration>,
    ) -> Result<Duration, ConfigError> {
        let range = Period(*range.start())..=Period(*range.end());
        self.required(setting, |text| within(&range, Period(parse_duration(text)?))).map(|Period(duration)| duration)
    }
}

/// Returns the value if it is in the range.
pub(super) fn within<T: PartialOrd + Display>(range: &RangeInclusive<T>, value: T) -> Result<T, Problem> {
    if range.contains(&value) {
        return Ok(value);
    }
    Err(Problem::OutOfRange { least: range.start().to_string(), most: range.end().to_string() })
}
