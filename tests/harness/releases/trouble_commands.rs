//! What a release leaves behind when something goes wrong: the marks of an outdated disk and of a fork, data that is set aside, and the
//! journals of interrupted reverts.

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

/// The node names the folder and leaves it alone, and it holds the state from before the last write.
pub(super) const START_SET_ASIDE: &str = r#"
    cksum n3/set-aside-*/* > sums
    start 1 2 3
    raftctl get a
    settle
    for try in $(seq 50); do raftctl status | grep -q "$(basename n3/set-aside-*)" && exit; done; false
    stop
    cksum n3/set-aside-*/* | cmp - sums
    raftd recover --data-dir n3/set-aside-* --yes --into n7 --id 7 --cluster 7=127.0.0.1:7007 > /dev/null
    start 7
    raftctl get a
    stop
"#;

/// Rolls nodes 2 and 3 of a running cluster back behind a write, while node 1 is down. Node 1 notices that only if its file `committed` has
/// reached the write, and if the others have a later term at its index, which the transfers ensure.
pub(super) const FORK: &str = r#"
    raftctl set a shared
    settle
    stop 2 3
    cp -r n2 copy2; cp -r n3 copy3
    start 2 3 --segment-size 4KiB
    raftctl set a only-on-node-1
    settle
    LAST=$(raftctl status | grep -o '"applied_index":[0-9]*' | cut -d : -f 2 | sort -n | tail -n 1); until test $(od -An -j 48 -N 8 -t u8 n1/committed) -ge $LAST; do :; done
    stop
    rm -r n2 n3; mv copy2 n2; mv copy3 n3
    start 2 3 --segment-size 4KiB
    for leader in 2 3 2 3 2 3; do until raftctl leader transfer $leader; do :; done; done
    raftctl set a of-the-majority
    start 1 --segment-size 4KiB
"#;

/// Node 1 waits for its operator: it does not count towards a majority, keeps its log, and gives a backup. Its history can still be chosen.
pub(super) const START_FORKED: &str = "
    raftd log --data-dir n1 > before
    start 1 2 3
    raftctl get a
    raftctl set b 1
    raftctl --endpoints ${RAFTCTL_ENDPOINTS%%,*} backup forked.raftd > /dev/null
    stop 3
    ! raftctl --timeout 3s set b 2 > /dev/null
    stop
    raftd log --data-dir n1 | cmp - before
    ! ls -d n1/set-aside-*
    raftd restore --from forked.raftd --data-dir n6 --id 6 --cluster 6=127.0.0.1:7006 > /dev/null
    raftd recover --data-dir n1 --yes --into n7 --id 7 --cluster 7=127.0.0.1:7007 > /dev/null
    start 7
    raftctl get a
    stop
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
