//! The tests that a run of the gate has skipped, and whether it may.

use std::fmt;

use raftd_local::skips::Skip;

/// The skipped tests of a run.
pub(super) struct Skipped {
    /// What they need could not be provided.
    excused: Vec<Skip>,
    unexcused: Vec<Skip>,
}

impl Skipped {
    /// Sorts `skips` by whether their need may be missing.
    pub(super) fn classify(mut skips: Vec<Skip>, may_be_missing: impl Fn(&str) -> bool) -> Self {
        skips.sort();
        skips.dedup();
        let (excused, unexcused) = skips.into_iter().partition(|skip| may_be_missing(&skip.need));
        Self { excused, unexcused }
    }

    pub(super) const fn are_excused(&self) -> bool {
        self.unexcused.is_empty()
    }
}

impl fmt::Display for Skipped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.excused.is_empty() && self.unexcused.is_empty() {
            return writeln!(f, "no test was skipped");
        }
        let groups = [
            ("skipped, because this machine lacks what they need:", &self.excused),
            (
                "FAILED: skipped without an excuse; run the gate as .ci/run, and install there what they need:",
                &self.unexcused,
            ),
        ];
        for (title, skips) in groups.into_iter().filter(|(_, skips)| !skips.is_empty()) {
            writeln!(f, "{title}")?;
            skips.iter().try_for_each(|skip| writeln!(f, "  {skip}"))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn recorded(needs: &[&str], unavailable: &[&str]) -> Skipped {
        let record = tempfile::NamedTempFile::new().unwrap();
        for need in needs {
            let skip = Skip { need: (*need).to_owned(), test: format!("with_{need}"), reason: "two\nlines".to_owned() };
            skip.append_to(record.path()).unwrap();
        }
        Skipped::classify(Skip::read_all(record.path()).unwrap(), |need| unavailable.contains(&need))
    }

    #[test]
    fn a_skip_fails_the_gate_unless_its_own_need_is_unavailable() {
        assert!(recorded(&[], &[]).are_excused());
        assert!(recorded(&["curl"], &["curl", "etcd"]).are_excused());
        assert!(!recorded(&["curl"], &[]).are_excused());
        assert!(!recorded(&["curl", "etcd-3.4"], &["curl", "etcd"]).are_excused());
    }

    #[test]
    fn every_skip_is_listed_once_and_the_unexcused_ones_last() {
        assert_eq!(recorded(&[], &["curl"]).to_string(), "no test was skipped\n");
        let text = recorded(&["curl", "etcd", "curl"], &["etcd"]).to_string();
        let lines: Vec<&str> = text.lines().collect();
        assert_eq!((lines.len(), lines[1]), (4, "  with_etcd needs etcd: two lines"));
        assert!(lines[2].starts_with("FAILED") && lines[3] == "  with_curl needs curl: two lines", "{text}");
    }
}
