//! Users and roles: who may apply what.

use bytes::Bytes;
use kv_store::auth::Permission::{Read, ReadWrite, Write};
use kv_store::auth::{
    AUTH_LEVEL, Change, ChangeError, Denial, Identity, Keys, MAX_AUTH_BYTES, MAX_ROLES_PER_USER, Password,
    PasswordHash, Permission, Right, Token,
};
use kv_store::protocol::LogEntry;
use kv_store::{
    Command, Comparison, Damage, Effect, LeaseChoice, Limits, MAX_KEY_BYTES, Operation, Query, Refusal, SessionHeader,
    SnapshotError, Stamp, Test, Transaction,
};
use proptest::prelude::*;

use crate::support::{Reply, Shop, bytes, counted, envelope, header, increment, restore, set, snapshot};

const UNAUTHENTICATED: Reply = Err(Refusal::Denied(Denial::Unauthenticated));

pub(crate) fn hash(number: u8) -> PasswordHash {
    let mut hash = PasswordHash::default();
    (hash.memory_kib, hash.passes, hash.salt, hash.stored_key) = (300, 2, [number; 16], [number + 1; 32]);
    hash
}

pub(crate) fn prefix(text: &str) -> Keys {
    Keys::Prefix(bytes(text))
}

impl Shop {
    /// Users are enabled, and the user `app` has the role `app` with these permissions.
    pub(crate) fn with_user(permissions: &[(Permission, Keys)]) -> (Self, Identity) {
        let mut shop = Self::new();
        shop.store.raise_feature_level(AUTH_LEVEL);
        shop.change(Change::Enable { password: None }).unwrap();
        shop.change(Change::AddUser { user: "app".into(), password: Some(hash(1)) }).unwrap();
        shop.grant_new_role("app", permissions).unwrap();
        let app = shop.store.auth().password("app").unwrap().0;
        (shop, app)
    }

    fn grant_new_role(&mut self, role: &str, permissions: &[(Permission, Keys)]) -> Reply {
        self.change(Change::AddRole { role: role.into() })?;
        for (permission, keys) in permissions.iter().cloned() {
            self.change(Change::GrantPermission { role: role.into(), keys, permission })?;
        }
        self.change(Change::GrantRole { user: "app".into(), role: role.into() })
    }

    pub(crate) fn new_session(&self) -> SessionHeader {
        header(100 + self.store.applied_index(), 1)
    }

    pub(crate) fn change(&mut self, change: Change<PasswordHash>) -> Reply {
        self.change_as(Identity::OWNER, change)
    }

    fn change_as(&mut self, sender: Identity, change: Change<PasswordHash>) -> Reply {
        self.entry(1, &LogEntry::ChangeUsers { sender, session: self.new_session(), change: Box::new(change) }.encode())
    }

    pub(crate) fn write_as(&mut self, sender: Identity, command: Command) -> Reply {
        self.send(sender, self.new_session(), command)
    }

    fn send(&mut self, sender: Identity, session: SessionHeader, command: Command) -> Reply {
        self.entry(1, &sender.attribute(&envelope(session, command)))
    }
}

#[test]
fn lower_levels_cannot_read_entries_with_a_sender() {
    for level in 0..AUTH_LEVEL {
        let mut shop = Shop::new();
        shop.store.raise_feature_level(level);
        assert_eq!(shop.change(Change::Enable { password: None }), Err(Refusal::Unreadable));
        assert_eq!(shop.write_as(Identity::OWNER, set("a", "1")), Err(Refusal::Unreadable));
        shop.store.raise_feature_level(AUTH_LEVEL);
        assert_eq!((snapshot(&shop.store)[0], shop.store.auth().hash()), (1, 0), "as before, until there are users");
    }
}

#[test]
fn a_command_needs_the_rights_for_all_that_it_may_read_or_write() {
    let (mut shop, app) = Shop::with_user(&[(Read, prefix("r")), (Write, prefix("w")), (ReadWrite, prefix("b"))]);
    fn untaken(operation: Operation) -> Command {
        Command::Transact(Transaction { otherwise: vec![operation], ..Transaction::default() })
    }
    type Build = fn(Bytes) -> Command;
    let table: [(&str, Build); 13] = [
        ("wb", |key| Command::Set { key, value: bytes("1"), if_absent: false }),
        ("wb", |key| Command::SetLeased {
            key,
            value: bytes("1"),
            if_absent: false,
            lease: LeaseChoice::Own { ttl_ms: 9 },
        }),
        ("wb", |key| Command::Delete { key }),
        ("wb", |prefix| Command::DeletePrefix { prefix }),
        ("b", |key| Command::Increment { key, by: 1 }),
        ("b", |key| Command::CompareAndSwap { key, expected: bytes("1"), new: bytes("2") }),
        ("rb", |key| {
            Command::Transact(Transaction {
                comparisons: vec![Comparison { key, test: Test::Absent }],
                ..Transaction::default()
            })
        }),
        ("wb", |key| {
            Command::Transact(Transaction { then: vec![Operation::Delete { key }], ..Transaction::default() })
        }),
        ("rb", |key| untaken(Operation::Get { key })),
        ("rb", |prefix| untaken(Operation::Scan { prefix, limit: 1, keys_only: true })),
        ("wb", |key| untaken(Operation::Set { key, value: bytes("1") })),
        ("wb", |prefix| untaken(Operation::DeletePrefix { prefix })),
        ("rwbx", |_| Command::GrantLease { ttl_ms: 9 }),
    ];
    for (allowed, build) in table {
        for key in ["r", "w", "b", "x"] {
            let (command, before) = (build(bytes(key)), shop.store.revision());
            assert_eq!(shop.apply(command.clone()), UNAUTHENTICATED);
            let reply = shop.write_as(app, command.clone());
            assert_eq!(reply.is_ok(), allowed.contains(key), "{command:?}: {reply:?}");
            assert!(reply.is_ok() || (matches!(reply, Err(Refusal::Denied(_))) && shop.store.revision() == before));
        }
    }
}

#[test]
fn a_lease_needs_write_access_to_all_its_keys() {
    let (mut shop, app) = Shop::with_user(&[(Write, prefix("a")), (Write, prefix("c"))]);
    let Effect::Leased { id, .. } = shop.write_as(app, Command::GrantLease { ttl_ms: 9 }).unwrap().effect else {
        panic!("no lease")
    };
    let attach = |key| Command::SetLeased {
        key: bytes(key),
        value: bytes(""),
        if_absent: false,
        lease: LeaseChoice::Granted(id),
    };
    assert_eq!(shop.write_as(app, attach("b")), Err(Refusal::Denied(Denial::Write)));
    for key in ["a1", "a2", "b", "c"] {
        shop.write_as(Identity::OWNER, attach(key)).unwrap();
    }
    let commands = [attach("a3"), Command::KeepAlive { id }, Command::RevokeLease { id }];
    for command in commands.clone() {
        assert_eq!(shop.write_as(app, command), Err(Refusal::Denied(Denial::Lease)));
    }
    shop.write_as(Identity::OWNER, Command::Delete { key: bytes("b") }).unwrap();
    assert_eq!(commands.map(|command| shop.write_as(app, command).is_ok()), [true; 3]);
}

#[test]
fn a_retry_gets_its_reply_after_a_revocation_and_nobody_else_does() {
    let (mut shop, app) = Shop::with_user(&[(ReadWrite, prefix(""))]);
    let reply = shop.send(app, header(1, 1), increment("n"));
    shop.change(Change::DeleteRole { role: "app".into() }).unwrap();
    let root = shop.store.auth().identity("root").unwrap();
    for sequence in [1, 9] {
        assert_eq!(shop.send(root, header(1, sequence), increment("n")), Err(Refusal::SessionExpired));
        assert_eq!(shop.request(1, header(1, sequence), increment("n")), UNAUTHENTICATED);
    }
    assert_eq!((counted(&reply), shop.send(app, header(1, 1), increment("n"))), (1, reply));
    assert_eq!(shop.send(app, header(1, 2), increment("n")), Err(Refusal::Denied(Denial::Write)));
}

#[test]
fn a_retry_across_enabling_is_applied_once() {
    let (mut shop, app) = Shop::with_user(&[(ReadWrite, prefix(""))]);
    shop.change(Change::Disable).unwrap();
    shop.request(1, header(1, 1), increment("n")).unwrap();
    let enable = LogEntry::ChangeUsers {
        sender: Identity::ANONYMOUS,
        session: header(2, 1),
        change: Box::new(Change::Enable { password: None }),
    };
    for _ in 0..2 {
        shop.entry(1, &enable.encode()).unwrap();
    }
    assert_eq!(counted(&shop.send(app, header(1, 1), increment("n"))), 1);
}

#[test]
fn an_identity_ends_with_its_password_or_its_user() {
    let (mut shop, by_password) = Shop::with_user(&[(Write, prefix(""))]);
    let by_certificate = shop.store.auth().identity("app").unwrap();
    let passwd = |user: &str| Change::SetPassword { user: user.into(), password: Some(hash(1)) };
    for foreign in [passwd("root"), Change::Disable, Change::GrantRole { user: "app".into(), role: "root".into() }] {
        assert_eq!(shop.change_as(by_password, foreign), Err(Refusal::Denied(Denial::Root)));
    }
    shop.change_as(by_password, passwd("app")).unwrap();
    assert_eq!(shop.write_as(by_password, set("a", "1")), UNAUTHENTICATED);
    assert_eq!(shop.change_as(by_password, passwd("app")), UNAUTHENTICATED);
    shop.write_as(by_certificate, set("a", "1")).unwrap();

    shop.change(Change::DeleteUser { user: "app".into() }).unwrap();
    shop.change(Change::AddUser { user: "app".into(), password: Some(hash(1)) }).unwrap();
    assert_eq!(shop.write_as(by_certificate, set("a", "1")), UNAUTHENTICATED);
}

#[test]
fn the_initial_password_counts_once() {
    let mut shop = Shop::new();
    shop.store.raise_feature_level(AUTH_LEVEL);
    let initialize = |number| LogEntry::InitialRoot { sender: Identity::OWNER, hash: hash(number) }.encode();
    shop.entry(1, &initialize(1)).unwrap();
    assert!(shop.store.is_auth_enabled());
    shop.change(Change::Disable).unwrap();
    shop.entry(1, &initialize(2)).unwrap();
    assert_eq!((shop.store.is_auth_enabled(), shop.store.auth().password("root").unwrap().1), (false, &hash(1)));
}

#[test]
fn a_refused_change_changes_nothing() {
    let (mut shop, _) = Shop::with_user(&[(Read, prefix("a"))]);
    let (before, name) = (shop.store.auth().clone(), String::from);
    let empty = Keys::Range { from: bytes("b"), to: Some(bytes("b")) };
    for (change, error) in [
        (Change::Enable { password: Some(hash(9)) }, ChangeError::AlreadyEnabled),
        (Change::DeleteUser { user: name("root") }, ChangeError::RootUser),
        (Change::RevokeRole { user: name("root"), role: name("root") }, ChangeError::RootUser),
        (Change::DeleteRole { role: name("root") }, ChangeError::RootRole),
        (Change::AddRole { role: name("root") }, ChangeError::RoleExists),
        (Change::AddUser { user: name("app"), password: None }, ChangeError::UserExists),
        (Change::AddRole { role: name("a\nb") }, ChangeError::InvalidName),
        (Change::GrantRole { user: name("app"), role: name("x") }, ChangeError::UnknownRole),
        (Change::DeleteUser { user: name("x") }, ChangeError::UnknownUser),
        (Change::RevokePermission { role: name("app"), keys: prefix("ab") }, ChangeError::NotGranted),
        (Change::GrantPermission { role: name("app"), keys: empty, permission: Read }, ChangeError::InvalidKeys),
    ] {
        assert_eq!(shop.change(change), Err(Refusal::AuthChange(error)));
        assert_eq!(*shop.store.auth(), before, "{error}");
    }
}

#[test]
fn users_and_roles_are_bounded() {
    let ((mut shop, _), too_many) = (Shop::with_user(&[]), Err(Refusal::AuthChange(ChangeError::TooMany)));
    let refused = (1..100).find(|role| shop.grant_new_role(&role.to_string(), &[]) == too_many);
    assert_eq!(refused, Some(MAX_ROLES_PER_USER));
    let long: Vec<_> = (0..100).map(|byte| (Read, Keys::Key(vec![byte; MAX_KEY_BYTES].into()))).collect();
    assert_eq!(shop.grant_new_role("long", &long), too_many);
    assert!((MAX_AUTH_BYTES - 2 * MAX_KEY_BYTES..=MAX_AUTH_BYTES).contains(&shop.store.auth().size_bytes()));
    shop.store.begin_new_history();
    assert_eq!(restore(Limits::default(), [&*snapshot(&shop.store)]).unwrap().auth(), shop.store.auth());
}

#[test]
fn a_snapshot_with_impossible_users_is_rejected() {
    let valid = snapshot(&Shop::with_user(&[]).0.store);
    let root = valid.windows(4).position(|name| name == b"root").unwrap();
    // The size; the version, below the ID of a user; the name of root; its ID, which is that of app.
    for (offset, byte) in [(4, 1), (5, 1), (root, b's'), (root + 4, 2)] {
        let mut corrupt = valid.clone();
        corrupt[offset] = byte;
        assert_eq!(
            restore(Limits::default(), [&*corrupt]),
            Err(SnapshotError::Damaged { offset: 0, what: Damage::Auth })
        );
    }
}

#[test]
fn password_files_are_read_as_people_save_them_and_secrets_are_not_printed() {
    for saved in ["p w ", "p w \n", "\u{feff}\u{feff}p w ", "\u{feff}p w \r\n\r\n"] {
        assert_eq!(Password::read(saved.as_bytes()).unwrap().expose(), b"p w ");
    }
    assert_eq!(Password::read(&b"\xff\xfep\0\xe4\0\r\0\n\0"[..]).unwrap().expose(), "pä".as_bytes());
    let wrong: [(&[u8], _); 5] = [
        (b"\n", "empty"),
        (b"a\nb", "several lines"),
        (b"p\xe4", "save it as UTF-8"),
        (b"p\0w\0", "save it as UTF-8"),
        (&[b'p'; 1_025], "longer"),
    ];
    for (saved, cause) in wrong {
        assert!(Password::read(saved).unwrap_err().to_string().contains(cause), "{cause}");
    }
    let secrets = (Password::new("pw").unwrap(), hash(1), Token::new(Stamp(1), [1; 32]));
    assert_eq!(format!("{secrets:?}"), "(Password(..), PasswordHash(..), Token(..))");
}

/// With the lowest and the highest byte, and two neighbours.
fn key(least_bytes: usize) -> impl Strategy<Value = Bytes> {
    prop::collection::vec(prop::sample::select(&[0, 1, 255][..]), least_bytes..3).prop_map(Bytes::from)
}

fn keys() -> impl Strategy<Value = Keys> {
    let range = (key(0), key(0)).prop_map(|(from, to)| Keys::Range { to: (from < to).then_some(to), from });
    prop_oneof![key(1).prop_map(Keys::Key), key(1).prop_map(Keys::Prefix), range]
}

proptest! {
    /// Against a naive twin that tries each key with each permission.
    #[test]
    fn a_scan_is_allowed_if_each_of_its_keys_is(granted in prop::collection::vec(keys(), 0..6), prefix in key(0), from in key(0)) {
        let permissions: Vec<_> = granted.iter().map(|keys| (Read, keys.clone())).collect();
        let (first, second) = permissions.split_at(permissions.len() / 2);
        let (mut shop, app) = Shop::with_user(first);
        shop.grant_new_role("second", second).unwrap();
        let is_granted = |key: &[u8]| granted.iter().any(|keys| match keys {
            Keys::Key(one) => one == key,
            Keys::Prefix(prefix) => key.starts_with(prefix),
            Keys::Range { from, to } => **from <= *key && to.as_ref().is_none_or(|to| *key < **to),
            _ => unreachable!("`keys` draws no other"),
        });
        let mut all = vec![Vec::new()];
        for shorter in 0..21 {
            all.extend([0, 1, 2, 255].map(|byte| [&all[shorter][..], &[byte]].concat()));
        }
        for key in &all {
            prop_assert_eq!(shop.store.auth().check(app, Right::ReadKey(key)).is_ok(), is_granted(key));
        }
        let expected = all.iter().filter(|key| key.starts_with(&prefix) && ***key >= *from).all(|key| is_granted(key));
        let query = Query::Scan { prefix, from: Some(from), limit: 1, keys_only: true };
        prop_assert_eq!(shop.store.auth().check(app, Right::to_read(&query)).is_ok(), expected);
    }
}
