//! The package, and the page of the manual that leads from it to a secured cluster.

use std::fs;
use std::path::Path;
use std::process::Command;

use raftd_local::Ports;
use raftd_local::cargo::workspace_root;
use raftd_local::skips::{has_or_skips, skip};
use raftd_tests::programs::{folder, output_of, xtask};

#[test]
fn the_manual_leads_to_a_secured_cluster_with_backups_and_metrics() {
    if !(has_or_skips("openssl") && has_or_skips("curl")) {
        return;
    }
    if output_of(Command::new("openssl").arg("version")).starts_with("OpenSSL 1") {
        return skip("openssl", "the manual needs OpenSSL 3");
    }
    let (home, ports) = (folder(), Ports::reserve().unwrap());
    let page = fs::read_to_string(workspace_root().join("docs/operate/deploy.md")).unwrap();
    let commands: String = page.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next()).collect();
    let commands = commands.replace("10.0.0.", "127.0.0.").replace(":7001", &ports.address(1).replace("127.0.0.1", ""));
    let mut shell = Command::new("bash");
    shell.arg("-c").arg([include_str!("installation.sh"), &commands].concat()).current_dir(&home);
    shell.env("REAL_HOME", std::env::home_dir().unwrap()).env("HOME", home.path()).env("HOSTS", home.path());
    let output = output_of(shell.env("XTASK", xtask()).env("no_proxy", "*"));
    for shown in ["denied, with exit status 5", "key=\"app/color\" value=\"green\"", "\nraftd_server_has_leader "] {
        assert!(output.contains(shown), "{shown:?} is not in:\n{output}");
    }
    assert!(!output.contains("anyone who can reach"), "{output}");
    check_package(&home.path().join("raftd-admin/raftd.deb"), &home.path().join("workstation/usr"));
}

fn check_package(deb: &Path, installed: &Path) {
    for file in ["man/man1/NAME.1.gz", "bash-completion/completions/NAME", "zsh/vendor-completions/_NAME"] {
        for name in ["raftd", "raftctl"] {
            assert!(
                fs::metadata(installed.join("share").join(file.replace("NAME", name))).unwrap().len() > 500,
                "{file}"
            );
        }
    }
    if has_or_skips("dpkg-deb") {
        let fields = output_of(Command::new("dpkg-deb").arg("--field").arg(deb));
        assert!(fields.contains("Depends: libc6 (>= 2.") && !fields.contains("2.0)"), "{fields}");
    }
    for unit in fs::read_dir(installed.join("lib/systemd/system")).unwrap().map(|entry| entry.unwrap().path()) {
        let program = format!("ExecStart={}/bin/raftd", installed.display());
        fs::write(&unit, fs::read_to_string(&unit).unwrap().replace("ExecStart=raftd", &program)).unwrap();
    }
    let mut verify = Command::new("systemd-analyze");
    verify.args([
        "verify",
        "--man=no",
        "./raftd.service",
        "./raftd-archive.service",
        "./raftd-backup.service",
        "./raftd-backup.timer",
    ]);
    if has_or_skips("systemd-analyze") {
        let complaints = output_of(verify.current_dir(installed.join("lib/systemd/system")));
        assert!(!complaints.contains("raftd"), "{complaints}");
    }
}
