//! The examples in the README of `raftd` (`tests/e2e/examples`) work, and stay short.

use raftd_local::Ports;
use raftd_local::cargo::workspace_root;
use raftd_tests::programs::folder;

#[path = "../examples/one_node.rs"]
#[expect(dead_code, unreachable_pub, reason = "a program of its own, whose `main` uses fixed ports")]
mod one_node;
#[path = "../examples/three_nodes.rs"]
#[expect(dead_code, unreachable_pub, reason = "a program of its own, whose `main` uses fixed ports")]
mod three_nodes;

#[tokio::test(flavor = "multi_thread")]
async fn one_embedded_node_keeps_its_data() {
    let folder = folder();
    for start in 1..=3 {
        let counted = one_node::count_starts(folder.path().to_str().unwrap()).await.unwrap();
        assert_eq!(counted, start);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn three_embedded_nodes_survive_the_loss_of_their_leader() {
    let (folder, ports) = (folder(), Ports::reserve().unwrap());
    let addresses = [1, 2, 3].map(|id| ports.address(id));
    let addresses = addresses.each_ref().map(String::as_str);
    three_nodes::lose_the_leader(folder.path().to_str().unwrap(), addresses).await.unwrap();
}

#[test]
fn the_readme_shows_the_examples_and_they_are_short() {
    let readme = std::fs::read_to_string(workspace_root().join("crates/raftd/README.md")).unwrap();
    for (name, most) in [("one_node", 10), ("three_nodes", 25)] {
        let path = workspace_root().join(format!("tests/e2e/examples/{name}.rs"));
        let source = std::fs::read_to_string(path).unwrap();
        let (_, program) = source.split_once("\n\n").expect("a header, an empty line, the program");
        assert!(readme.contains(program), "the README does not show {name}.rs");
        let body = program.split_once("\npub async fn ").expect("the function that is the example").1;
        let lines = body.lines().skip(1).filter(|line| !line.is_empty() && *line != "}").count();
        assert!(lines <= most, "{name} has {lines} lines in its body");
    }
}
