//! `MONITOR` and `SLOWLOG` at any node show the clients of all.

use raftd_tests::{Cluster, Redis};

use super::{STEADY, roles};

#[test]
fn a_follower_shows_the_commands_and_the_slow_requests_of_all_nodes() {
    const LONG_SCRIPT: &str = "for i = 1, 2e6 do end return redis.call('set', 'culprit', 1)";
    let cluster = Cluster::start_with(3, &[STEADY, ["--slow-request-threshold", "1ms"]].concat());
    let (leader, follower) = roles(&cluster);
    let mut operator = Redis::ready(&cluster.address(follower));
    assert_eq!(operator.ask("CONFIG GET slowlog-log-slower-than"), "slowlog-log-slower-than 1000");

    for id in [leader, follower] {
        let mut application = Redis::ready(&cluster.address(id));
        let info = application.ask("CLIENT INFO");
        let address = info.split(' ').find_map(|field| field.strip_prefix("addr=")).unwrap();
        assert_eq!(operator.ask("MONITOR"), "OK");
        assert_eq!(application.eval(LONG_SCRIPT), "OK");
        for expected in [&format!(r#"[0 {address}] "EVAL" "{LONG_SCRIPT}" "0""#), r#"[0 lua] "set" "culprit" "1""#] {
            assert_eq!(operator.receive().unwrap().split_once(' ').unwrap().1, expected);
        }
        assert_eq!(operator.ask("RESET"), "RESET");
        let entries = operator.ask("SLOWLOG GET");
        assert!(entries.contains(&format!("EVAL {LONG_SCRIPT} 0 {address}")), "{entries}");
    }
}

#[test]
fn an_unknown_command_is_logged_by_its_escaped_name() {
    let mut cluster = Cluster::start(1);
    Redis::ready(&cluster.address(1)).ask("GEO\x1b[2J argument");
    cluster.node(1).wait_for_log(r#"has sent the unknown command "geo\x1b[2j""#);
}
