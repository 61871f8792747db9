//! A log that cannot be written, or that nobody reads, neither stops nor blocks a server.

use std::fs::{File, OpenOptions};
use std::io::{ErrorKind, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use raftd_tests::Cluster;
use rustix::fs::{CWD, FileType, Mode, OFlags, mknodat};

/// Creates a full pipe without a reader.
fn stalled_pipe(path: &Path) -> File {
    mknodat(CWD, path, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0).unwrap();
    let nonblocking = i32::try_from(OFlags::NONBLOCK.bits()).unwrap();
    let mut pipe = OpenOptions::new().read(true).write(true).custom_flags(nonblocking).open(path).unwrap();
    for piece in [vec![b'x'; 4_096], vec![b'x']] {
        while pipe.write_all(&piece).is_ok() {}
    }
    assert_eq!(pipe.write(b"x").unwrap_err().kind(), ErrorKind::WouldBlock);
    pipe
}

#[test]
fn a_stalled_reader_of_the_log_blocks_no_server() {
    let mut cluster = Cluster::new(3, &[]);
    let path = cluster.folder().join("pipe");
    let _pipe = stalled_pipe(&path);
    let into_pipe = format!("exec env RUST_LOG=debug \"$0\" \"$@\" 2>{}", path.display());
    for id in cluster.ids() {
        cluster.node(id).run_under(&["sh", "-c", &into_pipe]);
    }
    cluster.start_all();
    let first = cluster.leader();
    cluster.ctl().run(&["set", "color", "green"]).done();
    cluster.ctl().transfer_leadership(None);
    assert_eq!(cluster.ctl().run(&["get", "color"]).done()["value"], "green");
    assert_eq!(cluster.node(first).terminate().code(), Some(0));
    assert_eq!(cluster.ctl().run(&["get", "color"]).done()["value"], "green");
}

/// As with a log file on a full disk.
#[test]
fn a_server_that_cannot_write_its_output_starts_and_serves() {
    let mut cluster = Cluster::new(1, &[]);
    cluster.node(1).run_under(&["sh", "-c", r#"exec "$0" "$@" > /dev/full 2>&1"#]);
    cluster.node(1).spawn();
    cluster.ctl().run(&["set", "color", "green"]).done();
    assert_eq!(cluster.node(1).terminate().code(), Some(0));
}
