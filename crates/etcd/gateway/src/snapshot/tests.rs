#![allow(clippy::unwrap_used)]

use kv_store::auth::{Change, PasswordHash, Permission};
use kv_store::protocol::SnapshotReader;
use kv_store::protocol::{Import, ImportedLease, ImportedValue};
use kv_store::{Keys, KvStore, Revision};

use super::*;
use crate::translate::lease_id;

/// What bcrypt's reference implementation makes of `U*U`.
const BCRYPT: &str = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyoeW";

fn backup(store: &KvStore) -> Vec<u8> {
    let mut cursor = store.begin_snapshot();
    std::iter::from_fn(|| store.snapshot_chunk(&mut cursor, usize::MAX)).flatten().collect()
}

#[test]
fn a_store_comes_back_in_full_with_what_etcd_does_not_have() {
    let (mut store, id) = (KvStore::default(), lease_id(-7).unwrap());
    let value = ImportedValue {
        bytes: "v".into(),
        create_revision: Revision(3),
        mod_revision: Revision(9),
        version: 4,
        lease: Some(id),
    };
    let leases = [(id, ImportedLease { ttl_ms: 1_500, left_ms: 250, is_of_key: true })].into();
    store.load(&Import { source_revision: Revision(9), leases, keys: [("k".into(), Some(value))].into() }).unwrap();
    let mut argon2 = PasswordHash::default();
    (argon2.memory_kib, argon2.passes, argon2.salt, argon2.stored_key) = (19_456, 2, [1; 16], [2; 32]);
    let name = || "app".to_owned();
    for change in [
        Change::AddRole { role: name() },
        Change::GrantPermission { role: name(), keys: Keys::Prefix("a/".into()), permission: Permission::Write },
        Change::AddUser { user: name(), password: None },
        Change::GrantRole { user: name(), role: name() },
        Change::Enable { password: Some(argon2.clone()) },
    ] {
        store.load_users(change).unwrap();
    }

    let (mut export, mut file) = (Export::new(tempfile::tempfile().unwrap()), Vec::new());
    backup(&store).chunks(7).for_each(|piece| export.push(piece).unwrap());
    let checksum = export.finish(|_| &mut file).unwrap();
    let restored = restore(&[file, checksum].concat(), |_| Ok(())).unwrap();

    assert!(restored.revision() > store.revision() && restored.is_auth_enabled());
    assert_eq!(restored.state_hash(), store.state_hash());
    assert_eq!(restored.auth().password("root").unwrap().1, &argon2);
    let describe = |store: &KvStore| {
        let mut reader = SnapshotReader::new(*store.limits());
        let (keys, directory) = (reader.push(&backup(store)).unwrap(), store.auth().directory());
        let users: Vec<_> =
            directory.users.into_iter().map(|user| (user.name, user.has_password, user.roles)).collect();
        (keys, reader.finish().unwrap().leases, users, directory.roles)
    };
    assert_eq!(describe(&restored), describe(&store));
}

#[test]
fn a_hash_of_bcrypt_goes_back_as_it_came() {
    let [one, other] = [(); 2].map(|()| password::from_text(BCRYPT.as_bytes()).unwrap());
    assert_eq!(password::to_text(&one), BCRYPT);
    assert_ne!(one, other, "the snapshot alone must not be enough to make a token");
    for text in ["", "secret", &BCRYPT.replace("$05$", "$31$"), &BCRYPT[..59], "$raftd$0$1$é"] {
        assert_eq!(password::from_text(text.as_bytes()), None, "{text}");
    }
}
