//! The commands that write, read and continue the encrypted archive that is kept of each release.

/// The flag with which a node keeps its log for an archiver that starts later.
pub(super) const KEEP_LOG: &str = "--keep-log 1MiB";

pub(super) const CREATE_KEY: &str = "printf %064d 7 > archive.key";

/// The flags of every archive command.
pub(super) const ARCHIVE: &str = "--archive archive --key-file archive.key";

/// Reads every object, also with a wrong key and with none.
pub(super) const INSPECT: &str = "
    raftd archive list --archive archive --key-file archive.key
    raftd archive verify --archive archive --key-file archive.key
    raftd archive log --archive archive --key-file archive.key
    raftd archive log --archive archive --key-file archive.key --deletions
    printf %064d 8 > wrong.key; raftd archive verify --archive archive --key-file wrong.key
    raftd archive verify --archive archive
";

/// Checks the archive after a later archiver has added to it.
pub(super) const CONTINUE: &str = "
    raftd archive list --archive archive --key-file archive.key | grep -o 'gaps=[0-9]*'
    raftd archive verify --archive archive --key-file archive.key > /dev/null
";

/// Runs an archiver until the archive has the write of a new key, `marker`. It must not expire the recorded objects, however old they are.
pub(super) fn archive_until(marker: &str) -> String {
    let start = format!(r#""$SERVER" archive run {ARCHIVE} --interval 50ms --keep 36500d --base-interval 36500d &"#);
    let await_base = format!("until raftd archive verify {ARCHIVE} > /dev/null; do kill -0 $! || exit; done");
    let write = format!("raftctl set {marker} 1 > /dev/null");
    let await_marker = format!("until raftd archive log {ARCHIVE} | grep -q {marker}; do kill -0 $! || exit; done");
    format!("{start} {await_base}; {write}; {await_marker}; kill $!; wait $!")
}

/// Replaces the data of node 1 with the state at a `moment` of the archive.
pub(super) fn restore(moment: &str) -> String {
    let extract = format!("raftd archive extract {ARCHIVE} {moment} extracted.raftd");
    let restore = "raftd restore --from extracted.raftd --data-dir n1 --id 1 --cluster 1=127.0.0.1:7001";
    format!("rm -rf n1 extracted.raftd; {{ {extract} && {restore}; }} > /dev/null")
}
