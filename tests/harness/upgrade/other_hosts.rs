//! A cluster without TLS on three hosts takes the one step that the changelog asks of it, node by node, and returns.

use std::process::Command;

use crate::Counter;
use crate::patience::until;
use crate::programs::{Programs, output_of, programs};
use crate::sites::{Sites, ctl, endpoint, member};

const NODES: [u8; 3] = [1, 2, 3];

pub(super) fn upgrade_and_return(old: &Programs) {
    println!("upgrading a cluster without TLS on three hosts, and returning");
    Sites::run(3, |sites| {
        for id in NODES {
            sites.add_node(id);
            start(sites, id, old);
        }
        let client = ctl(&NODES).run_by(&old.raftctl).with("--timeout", "60s");
        client.run(&["set", "started", "1"]).done();
        let counter = Counter::start(&client, "count");

        for release in [programs(), old] {
            for id in NODES {
                assert!(sites.node(id).terminate().success());
                start(sites, id, release);

                until(|| ctl(&[id]).run(&["health"]).code, |code| *code == 0);
            }
        }

        let (count, _) = counter.stop();
        assert_eq!(client.run(&["get", "count"]).done()["value"], count.to_string());
    });
}

fn start(sites: &mut Sites, id: u8, release: &Programs) {
    let mut flags = vec![format!("--listen={}", endpoint(id)), format!("--cluster={}", NODES.map(member).join(","))];
    if output_of(Command::new(&release.raftd).arg("--help")).contains("--insecure") {
        flags.push("--insecure".to_owned());
    }
    // Or the level of an earlier release would rise, and there would be no way back.
    if release.raftd == programs().raftd {
        flags.push("--max-feature-level=0".to_owned());
    }

    let hosts = sites.hosts().clone();
    let node = sites.node(id);
    node.set_program(&release.raftd);
    node.set_flags(&flags);
    hosts.on(id, || node.start());
}
