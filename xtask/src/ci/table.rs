//! The table with which the gate ends: each step, its time and its outcome.

use std::fmt;
use std::process::ExitStatus;
use std::time::Duration;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Passed,
    /// This machine lacks what is named.
    Skipped(&'static str),
    Failed(ExitStatus),
}

struct Row {
    name: &'static str,
    /// How long the gate has waited for it. For a step in the background, that is only its end.
    time: Duration,
    outcome: Outcome,
}

#[derive(Default)]
pub(super) struct Table(Vec<Row>);

impl Table {
    pub(super) fn add(&mut self, name: &'static str, time: Duration, outcome: Outcome) {
        self.0.push(Row { name, time, outcome });
    }

    pub(super) fn first_failure(&self) -> Option<ExitStatus> {
        self.0.iter().find_map(|row| if let Outcome::Failed(status) = row.outcome { Some(status) } else { None })
    }
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for Row { name, time, outcome } in &self.0 {
            write!(f, "{:>6} s  {name:<34}", time.as_secs())?;
            match outcome {
                Outcome::Passed => writeln!(f, "passed")?,
                Outcome::Skipped(need) => writeln!(f, "skipped: it needs {need}")?,
                Outcome::Failed(status) => writeln!(f, "FAILED, {status}")?,
            }
        }

        let total: Duration = self.0.iter().map(|row| row.time).sum();
        writeln!(f, "{:>6} s  in all", total.as_secs())
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt;

    use super::*;

    #[test]
    fn a_failure_stays_although_later_steps_pass() {
        let status = ExitStatus::from_raw(3 << 8);
        let mut table = Table::default();
        table.add("mutants", Duration::from_secs(60), Outcome::Failed(status));
        table.add("fuzzing", Duration::ZERO, Outcome::Skipped("root"));
        table.add("upgrades", Duration::from_secs(30), Outcome::Passed);

        assert_eq!(table.first_failure(), Some(status));
        let words = table.to_string().split_whitespace().collect::<Vec<_>>().join(" ");
        assert_eq!(
            words,
            "60 s mutants FAILED, exit status: 3 0 s fuzzing skipped: it needs root 30 s upgrades passed 90 s in all"
        );
    }
}
