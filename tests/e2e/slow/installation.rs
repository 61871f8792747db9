//! The package, and the pages of the manual that lead from it to a secured cluster.

use std::fs;
use std::path::Path;
use std::process::Command;

use raftd_local::Ports;
use raftd_local::skips::has_or_skips;
use raftd_tests::programs::{folder, output_of, xtask};
use raftd_tests::workspace::{document, files_ending_in};

/// A new user's first minute with the package.
const TRY_IT: &str = "
(unset ${!RAFTCTL_*}; cd /
  raftd --dev --listen 127.0.0.1:7101 &
  trap 'kill $!; wait' EXIT
  until raftctl --endpoints 127.0.0.1:7101 set first key; do kill -0 $!; done
  test $(raftctl --endpoints 127.0.0.1:7101 get first) = key)
";

/// Runs the commands that `--renew` prints.
const RENEWAL: &str = r#"
eval "$(raftd init ~/prod --renew | grep ssh)"
cmp ~/prod/2/server.pem "$HOSTS"/10.0.0.2/etc/raftd/server.pem
"#;

const MISTAKE: &str = r#"
tls=(--cacert "$RAFTCTL_CACERT" --cert "$RAFTCTL_CERT" --key "$RAFTCTL_KEY")
redis() { redis-cli -u rediss://10.0.0.1:7001 "${tls[@]}" "$@"; }
until raftd archive verify 2> /dev/null; do kill -0 $!; done
redis LPUSH queue:default old
redis FLUSHALL
raftctl del --prefix app/
test "$(redis DBSIZE)" = 0
until flush=$(raftd archive log --deletions | grep 'op=flushall user="root"'); do kill -0 $!; done
eval "${flush%% *}"
"#;

const CHECKS: &str = r#"
echo "back: $(redis GET job) $(raftctl get app/color)"
raftctl export --from-backup "$HOSTS"/10.0.0.4/var/lib/raftd-backup/*.raftd
cd ~/prod/clients/prometheus
curl -sS --cacert ca.pem --cert client.pem --key client-key.pem https://10.0.0.1:7001/metrics | grep ^raftd_server_has_leader
"#;

/// To a clock that is a year ahead, all backups look old.
const OLD_BACKUPS: &str = r#"
backups=$HOSTS/10.0.0.4/var/lib/raftd-backup
rm "$backups"/*.raftd
for day in $(seq 20); do touch -d "$((365 + day)) days ago" "$backups/$day.raftd"; done
ssh root@10.0.0.4 "systemctl start raftd-backup"
echo "backups left: $(ls "$backups" | wc -l)"
echo modes: $(stat -c %a "$HOSTS"/10.0.0.4/etc/raftd/{archive,backup}.env)
"#;

/// The commands in one section of a page.
fn commands(page: &str, heading: &str) -> String {
    let page = document(&format!("operate/{page}.md"));
    let section = page.split("\n## ").find(|section| section.starts_with(heading)).unwrap();
    section.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next()).collect()
}

#[test]
fn the_manual_leads_to_a_secured_cluster_and_back_from_a_flushall() {
    if !["openssl", "curl", "redis-cli"].into_iter().all(has_or_skips) {
        return;
    }
    let (home, ports) = (folder(), Ports::reserve().unwrap());
    let undo = commands("undo", "From the archive").replace("447", "$index")
        + &commands("undo", "From a backup").replace("446", "$((index - 1))");
    let steps = [
        &commands("deploy", "Start the cluster"),
        "export RAFTCTL_TIMEOUT=60s\n",
        TRY_IT,
        &commands("deploy", "Add a client"),
        RENEWAL,
        &commands("backups", "Every night"),
        &commands("monitoring", "Prometheus and Grafana"),
        &commands("archive", "Start it"),
        MISTAKE,
        &undo,
        CHECKS,
        OLD_BACKUPS,
    ];
    let port = |id| ports.address(id).replace("127.0.0.1", "");
    let commands = steps.concat().replace("10.0.0.", "127.0.0.").replace(":7001", &port(1)).replace(":7101", &port(2));
    let mut shell = Command::new("bash");
    shell.arg("-c").arg([include_str!("installation.sh"), &commands].concat()).current_dir(&home);
    shell.env("REAL_HOME", std::env::home_dir().unwrap()).env("HOME", home.path()).env("HOSTS", home.path());
    let output = output_of(shell.env("XTASK", xtask()).env("no_proxy", "*"));
    for shown in [
        "denied, with exit status 5",
        "backups left: 14",
        "modes: 600 600",
        "back: waiting green",
        r#""value":"green""#,
        "\nraftd_server_has_leader ",
    ] {
        assert!(output.contains(shown), "{shown:?} is not in:\n{output}");
    }
    assert!(!output.contains(&format!("anyone who can reach {}", ports.address(1))), "{output}");
    check_package(&files_ending_in(&home.path().join("127.0.0.1"), "deb")[0], &home.path().join("workstation/usr"));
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
    assert!(installed.join("share/doc/raftd/THIRD-PARTY-NOTICES").exists());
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
