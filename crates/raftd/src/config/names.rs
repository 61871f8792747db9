//! Finds a setting by its name, and suggests one for a misspelled name.

use super::row::Row;
use super::table::ROWS;

/// Finds a setting by its name, spelled with `-` or `_`.
pub(super) fn find(name: &str) -> Option<&'static Row> {
    let name = name.replace('_', "-");
    ROWS.iter().find(|row| row.name == name)
}

/// Suggests the setting that an unknown name probably means.
pub(super) fn suggest(unknown: &str) -> Option<String> {
    nearest(&unknown.replace('_', "-").to_ascii_lowercase(), ROWS.iter().map(|row| row.name.to_owned()))
}

/// Suggests the candidate that `wrong` is probably a misspelling of.
pub(super) fn nearest(wrong: &str, candidates: impl IntoIterator<Item = String>) -> Option<String> {
    let distance = |candidate: &str| strsim::damerau_levenshtein(wrong, candidate);
    let nearest = candidates.into_iter().min_by_key(|candidate| distance(candidate))?;
    let most_typos = (nearest.chars().count() / 3).max(1);
    (distance(&nearest) <= most_typos).then_some(nearest)
}
