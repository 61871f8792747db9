//! What `-h` and `--help` show.

use super::*;

fn help_text(flag: &str) -> String {
    let Invocation::Show(help) = cli::parse(["raftd".into(), flag.into()]).unwrap() else { panic!("{flag} is help") };
    help
}

/// The flags that a help text explains, each with the heading above it. `-h` and `-V` are not among them.
fn listed_flags(help: &str) -> Vec<(&str, &str)> {
    let mut heading = "";
    let mut flags = Vec::new();
    for line in help.lines() {
        if let Some(entry) = line.strip_prefix("      --") {
            flags.push((entry.split(' ').next().unwrap(), heading));
        } else if !line.is_empty() && !line.starts_with(' ') {
            heading = line.trim_end_matches(':');
        }
    }
    flags
}

#[test]
fn the_long_help_has_every_flag_once_under_a_heading() {
    let help = help_text("--help");
    let listed = listed_flags(&help);
    for (name, heading) in &listed {
        assert!(sections::SECTIONS.iter().any(|section| section.heading == *heading), "--{name} is under {heading}");
    }

    let settings = ROWS.iter().filter(|row| row.has_flag()).map(|row| row.name);
    let mut expected: Vec<&str> = settings.chain(["dev", "config", "check-config"]).collect();
    let mut names: Vec<&str> = listed.iter().map(|(name, _)| *name).collect();
    expected.sort_unstable();
    names.sort_unstable();
    assert_eq!(names, expected, "sections.rs lists each flag once");
}

#[test]
fn the_short_help_has_at_most_a_dozen_flags_and_says_where_the_rest_is() {
    let help = help_text("-h");
    let listed = listed_flags(&help);
    assert!(listed.len() <= 12, "{listed:?}");
    assert!(help.contains("raftd --help lists all flags"), "{help}");
}

#[test]
fn the_short_help_is_enough_to_start_a_cluster() {
    let help = help_text("-h");
    let listed = listed_flags(&help);
    let examples = help.lines().filter_map(|line| line.strip_prefix("    raftd "));

    let mut nodes = Vec::new();
    for flags in examples.filter(|flags| flags.contains("--cluster")) {
        for used in flags.split(' ').filter_map(|word| word.strip_prefix("--")) {
            assert!(listed.contains(&(used, STARTING)), "-h does not explain --{used}");
        }
        nodes.push(Start { flags, ..Start::default() }.config());
    }

    let members: BTreeMap<NodeId, HostPort> = nodes.iter().map(|node| (node.id(), node.listen().clone())).collect();
    assert_eq!(members.len(), 3, "{help}");
    for node in &nodes {
        assert_eq!(node.cluster(), Some(&members));
        assert_eq!(nodes.iter().filter(|other| other.data_dir() == node.data_dir()).count(), 1);
    }
}

#[test]
fn every_setting_is_a_flag_whose_help_states_the_default() {
    let help = help_text("--help");
    for row in ROWS.iter().filter(|row| row.has_flag()) {
        let (name, default) = (row.name, row.default());
        let request = server_request(["raftd".into(), format!("--{name}").into(), "x".into()]);
        assert_eq!(request.settings.0.into_keys().collect::<Vec<_>>(), [name]);
        let entry = help.split(&format!("--{name} ")).nth(1).unwrap();
        let entry = entry.split("\n      --").next().unwrap();
        assert!(default.is_none_or(|default| entry.contains(&format!("[default: {default}]"))), "{name}: {entry}");
    }
}
