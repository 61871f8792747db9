//! A denial decides whether an entry is applied, so replicas of all releases must reach the same one. The check by accesses is
//! compared with that of release 0.1.1, which had one `match` for commands and one for operations.

use std::num::NonZeroU64;

use proptest::collection::vec;
use proptest::option;
use proptest::prelude::*;
use proptest::sample::select;

use super::*;
use crate::auth::Auth;
use crate::model::{Change, Compare, Get, LeaseChoice, Op, Put, PutLease, Revision, Stamp, Test, Txn, Write};
use crate::plain::{Command, Comparison, Operation, Transaction};
use crate::store::Store;

impl Index {
    fn write_by_release(&self, identity: Identity, wanted: &Write, leases: &Leases) -> Result<(), Denial> {
        let Some(Rights { read, write, .. }) = self.limited(identity)? else { return Ok(()) };
        let op = match wanted {
            Write::Op(op) | Write::Outlined(op, _) => op,
            Write::GrantLease { .. } => return Ok(()),
            Write::Compact(_) | Write::Import(_) | Write::Roster(_) => return Err(Denial::Root),
        };
        op.parts().try_for_each(|op| match op {
            Op::Put(Put { key, lease: PutLease::Granted(id), .. }) => write.key(key).and(write.lease(*id, leases)),
            Op::Put(Put { key, .. }) => write.key(key),
            Op::Delete(keys) => write.keys_by_release(keys),
            Op::Increment { key, .. } => write.key(key).and(read.key(key)),
            Op::Get(_) | Op::GetAt(..) | Op::Txn(_) => Ok(()),
        })?;
        read.read_by(op)
    }

    fn command_by_release(&self, identity: Identity, command: &Command, leases: &Leases) -> Result<(), Denial> {
        let Some(Rights { read, write, .. }) = self.limited(identity)? else { return Ok(()) };
        match command {
            Command::Set { key, .. }
            | Command::Delete { key }
            | Command::SetLeased { key, lease: LeaseChoice::Own { .. }, .. } => write.key(key),
            Command::DeletePrefix { prefix } => write.prefix(prefix, prefix),
            // Their results reveal the value.
            Command::CompareAndSwap { key, .. } | Command::Increment { key, .. } => write.key(key).and(read.key(key)),
            // A foreign key would keep the lease's holder from renewing and revoking it.
            Command::SetLeased { key, lease: LeaseChoice::Granted(id), .. } => {
                write.key(key).and(write.lease(*id, leases))
            }
            Command::GrantLease { .. } => Ok(()),
            Command::KeepAlive { id } | Command::RevokeLease { id } => write.lease(*id, leases),
            Command::Transact(Transaction { comparisons, then, otherwise }) => {
                comparisons.iter().try_for_each(|comparison| read.key(&comparison.key))?;
                then.iter().chain(otherwise).try_for_each(|operation| match operation {
                    Operation::Get { key } => read.key(key),
                    Operation::Scan { prefix, .. } => read.prefix(prefix, prefix),
                    Operation::Set { key, .. } | Operation::Delete { key } => write.key(key),
                    Operation::DeletePrefix { prefix } => write.prefix(prefix, prefix),
                })
            }
        }
    }
}

impl Granted {
    fn keys_by_release(&self, keys: &Keys) -> Result<(), Denial> {
        if let Keys::Key(key) = keys { self.key(key) } else { self.range(keys.start(), &End::of(keys)) }
    }

    /// All that an operation compares and gets, in both branches.
    fn read_by(&self, op: &Op) -> Result<(), Denial> {
        op.parts().try_for_each(|op| {
            op.compares().iter().try_for_each(|compare| self.keys_by_release(&compare.keys))?;
            if let Op::Get(Get { keys, .. }) = op { self.keys_by_release(keys) } else { Ok(()) }
        })
    }
}

const KEYS: [&str; 5] = ["a", "a/1", "a/2", "b", "c"];

fn key() -> impl Strategy<Value = Bytes> {
    select(KEYS.map(Bytes::from).to_vec())
}

fn keys() -> impl Strategy<Value = Keys> {
    prop_oneof![
        key().prop_map(Keys::Key),
        key().prop_map(Keys::Prefix),
        (key(), option::of(key())).prop_map(|(from, to)| Keys::Range { from, to }),
    ]
}

/// One of the leases of [`store`], or an unknown one.
fn lease() -> impl Strategy<Value = LeaseId> {
    (1..=3u64).prop_map(|id| LeaseId(NonZeroU64::new(id).unwrap()))
}

fn op() -> impl Strategy<Value = Op> {
    let lease = prop_oneof![Just(PutLease::None), Just(PutLease::Keep), lease().prop_map(PutLease::Granted)];
    let single = prop_oneof![
        keys().prop_map(|keys| Op::Get(Get::all(keys))),
        (key(), option::of(key()), lease).prop_map(|(key, value, lease)| Op::Put(Put { key, value, lease })),
        keys().prop_map(Op::Delete),
        key().prop_map(|key| Op::Increment { key, by: 1 }),
    ];
    single.prop_recursive(2, 8, 2, |op| {
        let compares = vec(keys().prop_map(|keys| Compare::new(keys, Test::Present)), 0..2);
        (compares, vec(op.clone(), 0..3), vec(op, 0..2))
            .prop_map(|(compares, then, otherwise)| Op::Txn(Txn { compares, then, otherwise }))
    })
}

fn write() -> impl Strategy<Value = Write> {
    prop_oneof![
        8 => op().prop_map(Write::Op),
        1 => option::of(lease()).prop_map(|id| Write::GrantLease { id, ttl_ms: 1 }),
        1 => Just(Write::Compact(Revision(1))),
    ]
}

fn command() -> impl Strategy<Value = Command> {
    let operation = || {
        prop_oneof![
            key().prop_map(Operation::get),
            key().prop_map(|key| Operation::set(key, "")),
            key().prop_map(Operation::delete),
            key().prop_map(Operation::delete_prefix),
            key().prop_map(|prefix| Operation::scan(prefix, 1)),
        ]
    };
    let transaction = (vec(key().prop_map(Comparison::exists), 0..2), vec(operation(), 0..3), vec(operation(), 0..2))
        .prop_map(|(comparisons, then, otherwise)| Transaction { comparisons, then, otherwise });
    let choice = prop_oneof![Just(LeaseChoice::Own { ttl_ms: 1 }), lease().prop_map(LeaseChoice::Granted)];
    prop_oneof![
        (key(), key(), any::<bool>()).prop_map(|(key, value, if_absent)| Command::Set { key, value, if_absent }),
        key().prop_map(|key| Command::Delete { key }),
        key().prop_map(|prefix| Command::DeletePrefix { prefix }),
        (key(), key(), key()).prop_map(|(key, expected, new)| Command::CompareAndSwap { key, expected, new }),
        key().prop_map(|key| Command::Increment { key, by: 1 }),
        transaction.prop_map(Command::Transact),
        (key(), key(), any::<bool>(), choice).prop_map(|(key, value, if_absent, lease)| Command::SetLeased {
            key,
            value,
            if_absent,
            lease
        }),
        Just(Command::GrantLease { ttl_ms: 1 }),
        lease().prop_map(|id| Command::KeepAlive { id }),
        lease().prop_map(|id| Command::RevokeLease { id }),
    ]
}

/// Lease 1 has the keys `a/1` and `b`, and lease 2 the key `a/2`.
fn store() -> Store {
    let mut store = Store::default();
    for (id, keys) in [(1, &["a/1", "b"][..]), (2, &["a/2"])] {
        let id = LeaseId(NonZeroU64::new(id).unwrap());
        store.leases_mut().insert(id, 1, Stamp(0), false);
        for key in keys {
            store.put(key.as_bytes(), b"", Some(id), false);
            store.finish_revision();
        }
    }
    store
}

/// The user `app` with these permissions, as far as they are valid.
fn auth(permissions: Vec<(Keys, Permission)>) -> Auth {
    let (mut auth, app) = (Auth::default(), || "app".to_owned());
    auth.change(Change::AddUser { user: app(), password: None }).unwrap();
    auth.change(Change::AddRole { role: app() }).unwrap();
    auth.change(Change::GrantRole { user: app(), role: app() }).unwrap();
    for (keys, permission) in permissions.into_iter().filter(|(keys, _)| keys.validate().is_ok()) {
        auth.change(Change::GrantPermission { role: app(), keys, permission }).unwrap();
    }
    auth
}

proptest! {
    #[test]
    fn accesses_give_the_denials_of_the_release(
        permissions in vec((keys(), select(vec![Permission::Read, Permission::Write, Permission::ReadWrite])), 0..6),
        commands in vec(command(), 20),
        writes in vec(write(), 20),
    ) {
        let (auth, store) = (auth(permissions), store());
        let (index, leases) = (&auth.index, store.leases());
        for sender in [auth.identity("app").unwrap(), Identity::ANONYMOUS, Identity::OWNER] {
            for command in &commands {
                let expected = index.command_by_release(sender, command, leases);
                prop_assert_eq!(index.check_write(sender, command, leases), expected, "{:?}", command);
            }
            for write in &writes {
                let expected = index.write_by_release(sender, write, leases);
                prop_assert_eq!(index.check_write(sender, write, leases), expected, "{:?}", write);
            }
        }
    }
}
