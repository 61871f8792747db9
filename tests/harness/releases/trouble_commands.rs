//! What a release leaves behind when something goes wrong: the mark of an outdated disk, and the journals of interrupted reverts.

/// Rolls node 3 of a running cluster back, behind a write that only it and node 1 have. It meets node 1 when that no longer leads, so it
/// is marked and keeps its data.
pub(super) const ROLL_BACK: &str = r#"
    raftctl set a 1
    raftctl leader transfer 1
    settle
    stop 3
    cp -r n3 copy
    start 3 --segment-size 4KiB
    raftctl leader transfer 1
    settle
    stop 2
    raftctl set a 2
    stop 3
    until raftctl status | grep -q '"leader":null'; do :; done
    rm -r n3; mv copy n3
    start 3 --segment-size 4KiB
    until test -e n3/outdated; do :; done
"#;

/// Nodes 2 and 3 would be a majority without the write.
pub(super) const START_OUTDATED: &str = "
    raftd verify --data-dir n3 > /dev/null
    start 2 3
    ! raftctl --timeout 3s get a > /dev/null
    start 1
    raftctl get a
    stop 1 2
";

/// So small that both reverts run out of space half-way.
pub(super) const QUOTAS: &str = "--segment-size 4KiB --quota-bytes 2MiB --redis-quota 2MiB";

pub(super) const INTERRUPT_REVERTS: &str = r"
    for key in job/1 job/2 job/3; do head -c 600000 /dev/zero | raftctl set $key -; done
    raftctl backup good.raftd
    raftctl del --all; head -c 600000 /dev/zero | raftctl set ballast -
    raftctl revert --from-backup good.raftd --prefix job/; test $? = 6
    redis FLUSHALL ; SET ballast digits:1500000
    raftctl revert --from-backup good.raftd --prefix redis/0/queue --merge left; test $? = 6
";

/// Workers have consumed a key and a hundred jobs meanwhile, which must not come back.
pub(super) const RESUME_REVERTS: &str = "
    raftctl del job/1 > /dev/null && raftctl del ballast > /dev/null
    raftctl revert --from-backup good.raftd --prefix job/ > /dev/null
    raftctl scan --keys | grep -o 'job/[0-9]' | sed 's/^/key=/'
    redis LTRIM queue 100 -1 ; DEL ballast
    raftctl revert --from-backup good.raftd --prefix redis/0/queue --merge left > /dev/null
    redis LLEN queue ; KEYS *
    stop
";
