//! `raftd --dev`.

use std::path::Path;
use std::process::Stdio;

use raftd_local::Process;
use raftd_tests::patience::PATIENCE;
use raftd_tests::programs::{folder, output_of};
use raftd_tests::{Ctl, Redis, http, raftd};
use rustix::process::Signal;

/// Returns the server and its address.
fn start(home: &Path, flags: &[&str]) -> (Process, String) {
    let mut command = raftd();
    command.args(["--dev", "--listen", "127.0.0.1:0"]).args(flags).current_dir(home).env("TMPDIR", home);
    let mut server = Process::start(command.stdout(Stdio::piped())).unwrap();
    let ready = server.first_line(PATIENCE).unwrap().unwrap();
    (server, ready.strip_prefix("ready id=1 listen=").unwrap().to_owned())
}

/// Returns what it has printed after the `ready` line.
fn stop(mut server: Process) -> String {
    server.signal(Signal::INT).unwrap();
    assert!(server.wait(PATIENCE).unwrap().unwrap().success());
    std::io::read_to_string(server.take_stdout().unwrap()).unwrap()
}

#[test]
fn every_protocol_is_served_after_the_ready_line_and_nothing_is_left_behind() {
    let home = folder();
    let (server, address) = start(home.path(), &[]);
    let put = http::post(&address, "/v3/kv/put", &[], r#"{"key":"YQ==","value":"Yg=="}"#).unwrap();
    assert_eq!(put.0, 200, "{put:?}");
    assert_eq!(Redis::connect(&address).unwrap().ask("INCR visits"), "1");
    assert_eq!(Ctl::new(&address).run(&["get", "a"]).done()["value"], "b");
    assert_eq!(http::get(&address, "/").unwrap().0, 200);
    assert_eq!(home.path().read_dir().unwrap().count(), 1);

    assert!(stop(server).contains(&format!("raftctl --endpoints {address} set")));
    assert_eq!(home.path().read_dir().unwrap().count(), 0);
}

#[test]
fn a_named_data_directory_is_kept() {
    let home = folder();
    for expected in ["1", "2"] {
        let (server, address) = start(home.path(), &["--data-dir", "data"]);
        assert_eq!(Redis::connect(&address).unwrap().ask("INCR visits"), expected);
        assert!(stop(server).contains("keeps its data in data."));
    }
}

#[test]
fn the_defaults_follow_the_other_settings() {
    let settings = |flags: &[&str]| output_of(raftd().args(["--dev", "--check-config"]).args(flags));
    assert!(settings(&[]).contains(r#"listen = "127.0.0.1:7001""#));
    assert!(settings(&["--listen", "0.0.0.0:7002"]).contains(r#"advertise = "127.0.0.1:7002""#));
    assert!(settings(&["--heartbeat-interval", "60ms"]).contains("150ms..300ms"));
}
