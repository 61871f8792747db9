//! Files that people give to `raftd restore` and `raftctl` by mistake, known by their first bytes.

/// How many bytes tell the kinds apart.
pub const START_BYTES: u64 = 512;

/// How the snapshot file of a node begins, and where it has the index of its last entry.
const SNAPSHOT_FILE: &[u8] = b"raftdsnp";
const SNAPSHOT_INDEX_AT: usize = 528;

/// The first bytes of each kind, and what to do with it.
const KINDS: [(&[u8], &str); 13] = [
    (
        crate::undo_file::MAGIC,
        "it is an undo file, which only `raftctl revert --from-backup` reads; extract a backup with --index",
    ),
    (
        SNAPSHOT_FILE,
        "it is the snapshot file of a node; if it is the backup of a program on `raft-node`, call `raft_node::restore`",
    ),
    (b"\x28\xb5\x2f\xfd", "it is compressed with zstd; pipe it through `zstd -d`, and pass - as the file"),
    (b"\xfd7zXZ\0", "it is compressed with xz; pipe it through `xz -d`, and pass - as the file"),
    (b"BZh", "it is compressed with bzip2; pipe it through `bzip2 -d`, and pass - as the file"),
    (b"\x04\x22\x4d\x18", "it is compressed with lz4; pipe it through `lz4 -d`, and pass - as the file"),
    (b"PK\x03\x04", "it is a zip archive; unpack it first"),
    (b"age-encryption.org/", "it is encrypted with age; pipe it through `age -d`, and pass - as the file"),
    (b"-----BEGIN ", "it is encrypted, or a key or a certificate; pass a decrypted file, or - and a pipe"),
    (b"Salted__", "it is encrypted with OpenSSL; pipe it through `openssl enc -d`, and pass - as the file"),
    (b"REDIS0", "it is a dump of Redis; start Redis on it, and copy the data with `raftctl import redis`"),
    (b"VALKEY0", "it is a dump of Valkey; start Valkey on it, and copy the data with `raftctl import redis`"),
    (b"meta.json\0", "it is a snapshot of Consul; pipe `consul kv export` into `raftctl import file -` instead"),
];

/// Where a tar archive has its mark.
const TAR_MARK_AT: usize = 257;

/// Whether a file is compressed with gzip, which both programs read.
#[must_use]
pub fn is_gzip(start: &[u8]) -> bool {
    start.starts_with(b"\x1f\x8b")
}

/// The index of the last entry in a snapshot file, which is the backup of a state machine other than the store.
#[must_use]
pub fn index_of_snapshot_file(start: &[u8]) -> Option<u64> {
    let index = start.get(SNAPSHOT_INDEX_AT..)?.first_chunk()?;
    start.starts_with(SNAPSHOT_FILE).then(|| u64::from_le_bytes(*index))
}

/// What a file is and what to do with it, if it is of a well-known kind that neither program reads. A backup holds any bytes,
/// so ask only about a file that could not be read.
#[must_use]
pub fn advice(start: &[u8]) -> Option<&'static str> {
    let known = KINDS.iter().find(|(mark, _)| start.starts_with(mark)).map(|(_, advice)| *advice);
    let is_tar = start.get(TAR_MARK_AT..).is_some_and(|rest| rest.starts_with(b"ustar"));
    known.or(is_tar.then_some("it is a tar archive; unpack it first"))
}
