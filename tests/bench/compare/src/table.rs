//! The tables of the page. They are narrow: a row for each load, and a column for each system.

use crate::results::{ONLY_STEP, Section};
use crate::system::System;

/// In place of a figure that was not measured.
const ABSENT: &str = "–";

/// How a stored figure is printed.
#[derive(Clone, Copy)]
pub(crate) struct Unit {
    pub(crate) divisor: f64,
    pub(crate) decimals: usize,
}

impl Unit {
    pub(crate) const WHOLE: Self = Self { divisor: 1.0, decimals: 0 };
    pub(crate) const TENTHS: Self = Self { divisor: 1.0, decimals: 1 };
    pub(crate) const RATIO: Self = Self { divisor: 1.0, decimals: 2 };
    /// From µs to ms, or from ms to s.
    pub(crate) const THOUSANDS: Self = Self { divisor: 1_000.0, decimals: 2 };
    pub(crate) const MIB: Self = Self { divisor: 1_048_576.0, decimals: 0 };

    pub(crate) fn print(self, value: Option<f64>) -> String {
        value.map_or_else(|| ABSENT.to_owned(), |value| number(value / self.divisor, self.decimals))
    }
}

/// The bars of one load.
pub(crate) struct Bars {
    pub(crate) label: String,
    pub(crate) decimals: usize,
    pub(crate) values: Vec<(System, f64)>,
}

/// One figure of all systems.
pub(crate) struct Row {
    label: String,
    at: u64,
    figure: &'static str,
    unit: Unit,
}

impl Row {
    pub(crate) fn new(label: &str, figure: &'static str, unit: Unit) -> Self {
        Self { label: label.to_owned(), at: ONLY_STEP, figure, unit }
    }

    /// The same at one step of a part that has several.
    pub(crate) fn at(self, at: u64) -> Self {
        Self { at, ..self }
    }

    pub(crate) fn bars(&self, section: &Section) -> Bars {
        let value = |system| Some((system, self.median(section, system)? / self.unit.divisor));
        let values = System::ALL.into_iter().filter_map(value).collect();
        Bars { label: self.label.replace('`', ""), decimals: self.unit.decimals, values }
    }

    fn median(&self, section: &Section, system: System) -> Option<f64> {
        section.median(system.name(), self.at, self.figure)
    }

    fn ratio(&self, section: &Section, other: System) -> Option<f64> {
        let theirs = self.median(section, other).filter(|theirs| *theirs > 0.0)?;
        Some(self.median(section, System::Raftd)? / theirs)
    }
}

/// The medians of each system, and one column with raftd's ratios to the others.
pub(crate) fn comparison(corner: &str, section: &Section, rows: &[Row]) -> String {
    let systems = section.systems();
    let others: Vec<System> = systems.iter().copied().filter(|system| *system != System::Raftd).collect();
    let mut head = vec![corner];
    head.extend(systems.iter().map(|system| system.title()));
    match others.len() {
        0 => {}
        1 => head.push("ratio"),
        _ => head.push("ratios"),
    }
    let cells = |row: &Row| {
        let mut cells = vec![row.label.clone()];
        cells.extend(systems.iter().map(|system| row.unit.print(row.median(section, *system))));
        let ratios: Vec<String> = others.iter().map(|other| Unit::RATIO.print(row.ratio(section, *other))).collect();
        if !ratios.is_empty() {
            cells.push(ratios.join(" / "));
        }
        cells
    };
    markdown(&head, rows.iter().map(cells))
}

/// A table with labels in its first column, and numbers in the others.
pub(crate) fn markdown(head: &[&str], rows: impl Iterator<Item = Vec<String>>) -> String {
    let mut text = format!("| {} |\n|---|{}", head.join(" | "), "--:|".repeat(head.len() - 1));
    for cells in rows {
        text += &format!("\n| {} |", cells.join(" | "));
    }
    text
}

/// A number with commas between thousands.
pub(crate) fn whole_number(value: u64) -> String {
    let digits = value.to_string();
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Likewise, with `digits` decimals.
pub(crate) fn number(value: f64, digits: usize) -> String {
    let text = format!("{value:.digits$}");
    let (whole, rest) = text.split_once('.').map_or((text.as_str(), None), |(whole, rest)| (whole, Some(rest)));
    let whole = whole.parse().map_or_else(|_| whole.to_owned(), whole_number);
    rest.map_or_else(|| whole.clone(), |rest| format!("{whole}.{rest}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::tests::section;

    fn table_of(points: &[(&str, u64, f64)]) -> String {
        comparison("load", &section("rate", points), &[Row::new("puts", "rate", Unit::WHOLE).at(64)])
    }

    #[test]
    fn three_systems_take_five_columns() {
        assert_eq!(
            table_of(&[("valkey", 64, 0.0), ("raftd", 64, 90_000.0), ("etcd", 64, 9_000.0)]),
            "| load | raftd | etcd | Valkey | ratios |\n|---|--:|--:|--:|--:|\n| puts | 90,000 | 9,000 | 0 | 10.00 / – |"
        );
    }

    #[test]
    fn raftd_alone_has_no_ratio() {
        assert_eq!(table_of(&[("raftd", 64, 7.0)]), "| load | raftd |\n|---|--:|\n| puts | 7 |");
    }

    #[test]
    fn thousands_are_separated() {
        assert_eq!(number(1_234_567.0, 0), "1,234,567");
        assert_eq!(number(1_234.5, 2), "1,234.50");
        assert_eq!(number(999.0, 0), "999");
    }
}
