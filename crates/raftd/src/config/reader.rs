//! Reads typed values out of the merged sources, and keeps each in its canonical form for `--check-config`.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use raftd_syntax::Problem;

use super::row::Row;
use super::source::{Value, Values};
use super::syntax::Syntax;

/// A setting, and what is wrong with its value.
pub(super) type Invalid = (&'static Row, Problem);

/// The merged sources, which have a value for every setting with a default.
pub(super) struct Reader<'a> {
    values: &'a Values,
    /// The values read so far, by name. A path that is not UTF-8 cannot be printed, and is missing here.
    pub(super) printed: BTreeMap<&'static str, String>,
}

impl<'a> Reader<'a> {
    pub(super) const fn new(values: &'a Values) -> Self {
        Self { values, printed: BTreeMap::new() }
    }

    pub(super) fn value(&self, name: &str) -> Option<&Value> {
        self.values.get(name)
    }

    pub(super) fn is_set(&self, name: &str) -> bool {
        self.values.contains_key(name)
    }

    /// Parses the value of a setting, if it has one.
    pub(super) fn read<T>(&mut self, row: &'static Row, syntax: &Syntax<T>) -> Result<Option<T>, Invalid> {
        let Some(value) = self.values.get(row.name) else { return Ok(None) };
        let parsed = syntax.parse(&value.text).map_err(|problem| (row, problem))?;
        if value.text.to_str().is_some() {
            self.printed.insert(row.name, (syntax.print)(&parsed));
        }
        Ok(Some(parsed))
    }

    pub(super) fn check_range<T: PartialOrd>(
        &self,
        row: &'static Row,
        syntax: &Syntax<T>,
        value: Option<&T>,
        range: &RangeInclusive<T>,
    ) -> Result<(), Invalid> {
        value.map_or(Ok(()), |value| syntax.check_range(value, range)).map_err(|problem| (row, problem))
    }
}
