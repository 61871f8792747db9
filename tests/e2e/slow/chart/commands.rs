//! The commands of the chart's containers, with the real programs.

use std::fs;
use std::process::Command;

use raftd_local::skips::has_or_skips;
use raftd_tests::programs::{folder, output_of};
use raftd_tests::shorthand::{done, text};
use raftd_tests::{Cluster, raftd};

use super::refusal;
use super::release::{Release, items, process};

#[test]
fn a_node_is_valid_with_the_names_that_cert_manager_is_asked_for_and_they_cover_both_services() {
    if !["helm", "openssl"].into_iter().all(has_or_skips) {
        return;
    }
    let folder = folder();
    let release = Release::with("--set tls.certManager=true,tls.extraNames={DB.example.,10.0.0.9}");
    let mut node = process(release.find("StatefulSet", "shop"), folder.path(), "10.1.0.2");
    let copy = |from: String, to: String| fs::copy(folder.path().join(from), folder.path().join(to)).unwrap();
    for (holder, ca) in [("server", "ca"), ("peer", "peer-ca")] {
        let names = items(&release.find("Certificate", &format!("shop-{holder}"))["spec"]["dnsNames"]);
        let names = Vec::from_iter(names.iter().filter_map(|name| name.as_str())).join(",");
        output_of(raftd().current_dir(&folder).args(["init", holder, "--nodes", "unused", "--names", &names]));
        for (from, to) in [(holder, "tls.crt"), (&format!("{holder}-key"), "tls.key"), (ca, "ca.crt")] {
            copy(format!("{holder}/1/{from}.pem"), format!("{holder}-tls/{to}"));
        }
    }
    copy("server/1/root-password".into(), "root-password/password".into());
    let checked = output_of(node.env("REPLICAS", "3").arg("--check-config"));
    assert!(checked.contains(r#"listen = "0.0.0.0:7001""#) && !checked.contains("warning"), "{checked}");

    let domains = ["", ".db", ".db.svc", ".db.svc.cluster.local"];
    let names = ["shop", "shop-client", "shop-9.shop"].map(|host| domains.map(|domain| format!("{host}{domain}")));
    for name in names.concat().iter().map(String::as_str).chain(["db.example"]) {
        let flags = ["verify", "-CAfile", "ca.crt", "-verify_hostname", name, "tls.crt"];
        output_of(Command::new("openssl").current_dir(folder.path().join("server-tls")).args(flags));
    }
    assert_eq!(release.find("Certificate", "shop-server")["spec"]["ipAddresses"][2], "10.0.0.9");
}

#[test]
fn settings_of_every_form_reach_the_server_and_a_conflict_stops_the_release() {
    if !has_or_skips("helm") {
        return;
    }
    let folder = folder();
    let check = |flags| process(Release::with(flags).find("Job", "shop-check"), folder.path(), "10.1.0.2,fd00::2");
    let checked = output_of(&mut check(
        "--set-json settings.max-connections=1000000 --set settings.protocols={kv,etcd},settings.log-filter=warn \
         --set settings.client-cert-auth=false,settings.advertise=db$(ID).example:443,settings.peer-listen=[::]:7002 \
         --set settings.redis-password-file=/not/yet/there",
    ));
    for expected in [
        "max-connections = 1000000",
        "kv,etcd",
        r#"log-filter = "warn""#,
        "db1.example:443",
        "3=shop-3.shop.db.svc:7002",
        r#"listen = "[::]:7001""#,
        r#"http-listen = "[::]:7501""#,
    ] {
        assert!(checked.contains(expected), "{expected} is not in {checked}");
    }
    assert!(refusal(&mut check("--set settings.heartbeat-interval=5s")).contains("heartbeat-interval"));
}

/// Argo CD runs the hooks of an upgrade before the first installation too.
#[test]
fn the_hooks_need_nothing_that_the_release_creates() {
    if !has_or_skips("helm") {
        return;
    }
    let folder = folder();
    let release = Release::with("");
    let hooks = release.0.iter().filter(|object| object["metadata"]["annotations"]["helm.sh/hook"].is_string());
    assert_eq!(hooks.clone().count(), 2);
    for hook in hooks {
        let json = hook.to_string();
        let references = json.matches("secretName").chain(json.matches("configMapRef")).count();
        assert_eq!(json.matches(r#""optional":true"#).count(), references, "{json}");
        output_of(&mut process(hook, folder.path(), "10.1.0.2"));
    }
}

#[test]
fn scaling_neither_removes_nor_displaces_a_member_that_was_added_by_hand() {
    if !has_or_skips("helm") {
        return;
    }
    let mut cluster = Cluster::start(1);
    cluster.add_joining_node(4).start();
    done(&cluster.ctl(), &format!("member add {}", cluster.member(4)));
    let scale_to = |replicas: u64| {
        let release = Release::with(&format!("--set replicas={replicas}"));
        let mut hook = process(release.find("Job", "shop-shrink"), cluster.folder(), "10.1.0.2");
        hook.env("FORMER_REPLICAS", "3").env("RAFTCTL_ENDPOINTS", cluster.address(1));
        hook.env_remove("RAFTCTL_CACERT").env_remove("RAFTCTL_CERT").env_remove("RAFTCTL_KEY");
        hook
    };

    output_of(&mut scale_to(1));
    assert!(refusal(&mut scale_to(5)).contains("needs the ID 4"));
    assert!(text(&cluster.ctl(), "member list").starts_with("voters 1; learners 4"));
}

#[test]
fn an_upgrade_is_refused_only_if_its_first_restart_would_cost_the_majority() {
    if !has_or_skips("helm") {
        return;
    }
    let folder = folder();
    let mut cluster = Cluster::start(3);
    let endpoints = [1, 2, 3].map(|id| cluster.address(id)).join(",");
    let upgrade = |flags| {
        let mut hook = process(Release::with(flags).find("Job", "shop-shrink"), folder.path(), "10.1.0.2");
        hook.env("FORMER_REPLICAS", "3").env("RAFTCTL_ENDPOINTS", &endpoints);
        hook.env_remove("RAFTCTL_CACERT").env_remove("RAFTCTL_CERT").env_remove("RAFTCTL_KEY");
        hook
    };
    cluster.common_hash();
    output_of(&mut upgrade(""));

    // Kubernetes replaces this pod first.
    cluster.node(3).kill();
    output_of(&mut upgrade(""));

    cluster.node(3).start();
    cluster.node(1).kill();
    done(&cluster.ctl(), "set a 1");
    assert!(refusal(&mut upgrade("")).contains(&format!("first repair {},", cluster.address(1))));
    output_of(&mut upgrade("--set jobs.checkMajority=false"));

    cluster.node(2).kill();
    output_of(upgrade("").env("RAFTCTL_TIMEOUT", "400ms"));
}
