//! Signals that do not stop a server: SIGHUP reloads its configuration, and others are ignored.

use std::fs;
use std::net::TcpStream;

use raftd_tests::Cluster;
use raftd_tests::patience::until;
use rustix::process::Signal;

#[test]
fn meaningless_signals_are_ignored() {
    let mut cluster = Cluster::start(1);
    let signals = [Signal::HUP, Signal::USR1, Signal::USR2, Signal::ALARM, Signal::VTALARM, Signal::PROF, Signal::XFSZ];
    for signal in signals {
        cluster.node(1).signal(signal);
        cluster.ctl().run(&["set", "last-signal", &format!("{signal:?}")]).done();
    }
    assert_eq!(cluster.node(1).terminate().code(), Some(0));
}

#[test]
fn sighup_reloads_the_log_filter_and_names_what_needs_a_restart() {
    let mut cluster = Cluster::new(1, &[]);
    let (file, new_file) = (cluster.folder().join("raftd.toml"), cluster.folder().join("raftd.toml.new"));
    fs::write(&file, "log-filter = \"info\"\n").unwrap();
    let (address, list) = (cluster.address(1), cluster.list().to_owned());
    cluster.node(1).set_flags(&["--listen", &address, "--cluster", &list, "--config", file.to_str().unwrap()]);
    cluster.start_all();
    let mut reload = |text: &str, expected: &[&str]| {
        fs::write(&new_file, text).unwrap();
        fs::rename(&new_file, &file).unwrap();
        cluster.node(1).signal(Signal::HUP);
        let log = || {
            // An aborted handshake is logged at the level `debug`.
            drop(TcpStream::connect(&address).unwrap());
            cluster.log_of(1)
        };
        until(log, |log| expected.iter().all(|line| log.contains(line)));
    };
    let restart = "restart the server to apply the changed settings: max-connections";
    reload("log-filter = \"debug\"\nmax-connections = 5\n", &["log filter debug", restart, "DEBUG"]);
    reload("log-filter = \"raftd=loud\"\n", &["keeping the current configuration"]);
    // The response to the signal is always logged.
    reload("log-filter = \"off\"\n", &["log filter off"]);
    cluster.ctl().run(&["set", "color", "green"]).done();
}
