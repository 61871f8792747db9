//! Users and roles: entries that name their sender, requests, responses and password files.

use bytes::Bytes;
use kv_store::auth::{
    AUTH_LEVEL, AuthRequest, AuthResponse, Change, Identity, Keys, Password, PasswordHash, Permission, ROOT, Right,
    Token,
};
use kv_store::protocol::LogEntry;
use kv_store::{ClientId, KvStore, SessionHeader, Stamp};

use crate::{seeds, snapshot};

/// Pieces, each after its length in one byte. Each is given to every decoder, and applied as an entry.
///
/// # Panics
/// If something does not hold that must.
pub fn users(bytes: &[u8]) {
    for piece in pieces(bytes) {
        if let Ok(entry) = LogEntry::decode(&piece) {
            let changes_users = matches!(entry, LogEntry::ChangeUsers { .. } | LogEntry::InitialRoot { .. });
            assert_eq!(LogEntry::may_change_users(&piece), changes_users);
            assert_eq!(LogEntry::decode(&entry.encode()), Ok(entry));
        }
        if let Some(Ok(request)) = AuthRequest::from_payload(&piece) {
            assert_eq!(AuthRequest::from_payload(&request.to_payload()), Some(Ok(request)));
        }
        if let Some(response) = AuthResponse::from_payload(&piece) {
            assert_eq!(AuthResponse::from_payload(&response.to_payload()), Some(response));
        }
        if let Ok(password) = Password::read(&*piece) {
            assert_eq!(Password::read(password.expose()).ok(), Some(password));
        }
    }
    let store = store(bytes);
    let root = store.auth().identity(ROOT).unwrap_or_default();
    assert_eq!(store.auth().check(root, Right::Root), Ok(()), "root can always manage the cluster");
    let mut restored = snapshot::restore(&snapshot::write(&store)).expect("a store is read as it was written");
    restored.raise_feature_level(AUTH_LEVEL);
    assert_eq!(restored, store);
}

/// The store that has applied these pieces.
pub(crate) fn store(bytes: &[u8]) -> KvStore {
    let mut store = KvStore::default();
    store.raise_feature_level(AUTH_LEVEL);
    (1..).zip(pieces(bytes)).for_each(|(index, entry)| _ = store.apply(index, Stamp(index), &entry));
    store
}

fn pieces(mut bytes: &[u8]) -> impl Iterator<Item = Bytes> {
    std::iter::from_fn(move || {
        let size = usize::from(*bytes.split_off_first()?);
        bytes.split_off(..size.min(bytes.len())).map(Bytes::copy_from_slice)
    })
}

fn joined(pieces: impl Iterator<Item = Bytes>) -> Vec<u8> {
    pieces.flat_map(|piece| [&[u8::try_from(piece.len()).expect("seeds are short")][..], &piece].concat()).collect()
}

fn password() -> Password {
    Password::new("pw").expect("it is not empty")
}

/// Changes of every kind. They leave the user `a`, which may read and write some keys.
fn changes() -> impl Iterator<Item = (SessionHeader, Change)> {
    let name = String::from;
    let grant = |keys, permission| Change::GrantPermission { role: name("a"), keys, permission };
    let changes = [
        Change::Disable,
        Change::AddUser { user: name("a"), password: None },
        Change::SetPassword { user: name("a"), password: Some(password()) },
        Change::AddRole { role: name("a") },
        Change::GrantRole { user: name("a"), role: name("a") },
        grant(Keys::Prefix(Bytes::new()), Permission::Read),
        grant(Keys::Range { from: "a".into(), to: Some("e".into()) }, Permission::Write),
        Change::RevokePermission { role: name("a"), keys: Keys::Key("a".into()) },
        Change::RevokeRole { user: name("a"), role: name("c") },
        Change::DeleteRole { role: name("c") },
        Change::Enable { password: None },
        Change::DeleteUser { user: name(ROOT) },
    ];
    (10..).map(|client| SessionHeader::only(ClientId(client), Stamp(0), Stamp(100))).zip(changes)
}

/// A seed: the changes, then commands of their user.
pub(crate) fn entries() -> Vec<u8> {
    let sender = Identity::OWNER;
    let hashed = changes().map(|(session, change)| LogEntry::ChangeUsers {
        sender,
        session,
        change: Box::new(change.with_password(Some(PasswordHash::default()))),
    });
    let entries = [LogEntry::InitialRoot { sender, hash: PasswordHash::default() }].into_iter().chain(hashed);
    let mut bytes = joined(entries.map(|entry| entry.encode()));
    let (user, _) = store(&bytes).auth().password("a").expect("it was added");
    bytes.extend(joined(seeds::commands().iter().map(|envelope| user.attribute(envelope))));
    bytes
}

/// Requests of every kind.
pub(crate) fn requests() -> impl Iterator<Item = AuthRequest> {
    let others = [
        AuthRequest::Password { user: "a".into(), password: password() },
        AuthRequest::Token { user: "a".into(), token: Token::new(Stamp(1), [1; 32]) },
        AuthRequest::Status,
        AuthRequest::List,
    ];
    changes().map(|(session, change)| AuthRequest::Change { session, change }).chain(others)
}

/// A seed: the requests, a response and a password file.
pub(crate) fn messages() -> Vec<u8> {
    let response = AuthResponse::Directory(store(&entries()).auth().directory());
    joined(requests().map(|request| request.to_payload()).chain([response.to_payload(), "\u{feff}pw\r\n".into()]))
}
