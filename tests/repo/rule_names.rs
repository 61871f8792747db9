//! The rules and faults of docs/internals/rules.md are cited by what they say. A number would have to be looked up.

use std::fs;

use raftd_local::cargo::workspace_root;
use raftd_tests::workspace::document;

use crate::documentation::{assert_none, files};

/// The kinds of files that have comments or prose.
const EXTENSIONS: [&str; 7] = ["rs", "md", "toml", "script", "js", "py", "sh"];

/// Whether the word is a capital letter with a small number, at the start or the end of a parenthesis.
fn is_fault_number(word: &str) -> bool {
    let word = word.trim_end_matches([',', '.', ':', ';']);
    let label = word.trim_matches(['(', ')']);
    let Some(number) = label.strip_prefix(|letter| matches!(letter, 'A'..='H')) else { return false };

    label != word && number.len() <= 2 && number.parse::<u8>().is_ok()
}

/// The places where the text cites a rule or a fault by a number, even across two lines of a comment.
fn numbered_citations(text: &str) -> Vec<String> {
    let words: Vec<&str> = text.split_whitespace().filter(|word| !["//", "///", "//!", "#"].contains(word)).collect();

    let mut citations = Vec::new();
    for pair in words.windows(2) {
        let noun = pair[0].trim_start_matches(['(', '[', '"', '`']);
        let is_rule = ["rule", "rules", "Rule", "Rules"].contains(&noun);
        let is_numbered_rule = is_rule && pair[1].starts_with(|letter: char| letter.is_ascii_digit());
        if is_numbered_rule || is_fault_number(pair[1]) {
            citations.push(pair.join(" "));
        }
    }
    citations
}

#[test]
fn no_rule_or_fault_is_cited_by_a_number() {
    let mut cited = Vec::new();
    for file in files(workspace_root()) {
        if file.extension().is_some_and(|extension| EXTENSIONS.iter().any(|known| extension == *known)) {
            let citations = numbered_citations(&fs::read_to_string(&file).unwrap());
            cited.extend(citations.iter().map(|citation| format!("{}: {citation}", file.display())));
        }
    }
    assert_none(&cited);
}

#[test]
fn every_mutant_names_a_known_rule_or_fault() {
    let page = document("internals/rules.md");
    let catalogue = fs::read_to_string(workspace_root().join("tests/sim/mutants.toml")).unwrap();
    let catalogue: toml::Table = catalogue.parse().unwrap();

    for mutant in catalogue["mutant"].as_array().unwrap() {
        let fault = mutant["fault"].as_str().unwrap();
        let is_described_elsewhere = ["§", "ADR ", "guard "].iter().any(|start| fault.starts_with(start));
        assert!(is_described_elsewhere || page.contains(&format!("| {fault} |")), "rules.md does not list {fault:?}");
    }
}

#[test]
fn planted_numbers_are_found() {
    for planted in ["once (rule N).", "Rule N: once", "once (§6.3, rules\n/// N and N)", "full (FN):", "(§5, EN)"] {
        assert_eq!(numbered_citations(&planted.replace('N', "8")).len(), 1, "{planted}");
    }
    assert_none(&numbered_citations("the rule of §3.6, the key F1 and a marker (Marker::F32)"));
}
