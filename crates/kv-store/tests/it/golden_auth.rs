//! The formats of users and roles, byte for byte, by the rules of `golden`.

use kv_store::api::{RequestError, RequestErrorKind, Response};
use kv_store::auth::{
    AuthRequest, AuthResponse, AuthStatus, Change, ChangeError, Denial, Identity, Keys, Password, Permission, Token,
};
use kv_store::protocol::{AnyEnvelope, AnyWrite, LogEntry};
use kv_store::{Envelope, Limits, Principal, Refusal, Stamp};

use crate::auth::{hash, prefix};
use crate::golden::{Golden, assert_variants};
use crate::support::{Shop, bytes, header, restore, set, snapshot};

#[test]
fn users_and_roles() {
    let mut golden = Golden::new("auth.txt", include_str!("golden/auth.txt"));
    let (mut shop, app) = Shop::with_user(&[(Permission::ReadWrite, prefix("a"))]);
    shop.write_as(app, set("a", "1")).unwrap();
    entries(&mut golden, app);
    messages(&mut golden, &shop);
    refusals(&mut golden);
    let fixture = golden.check_bytes("snapshot", &snapshot(&shop.store));
    // Byte by byte: an incomplete head is no error.
    let mut restored = restore(Limits::default(), fixture.chunks(1)).unwrap();
    restored.raise_feature_level(shop.store.feature_level());
    assert_eq!(restored, shop.store);
    golden.check_bytes("hash", &shop.store.auth().hash().to_be_bytes());
    golden.end();
}

fn entries(golden: &mut Golden, sender: Identity) {
    let (user, role) = (|| "u".to_owned(), || "r".to_owned());
    let change = |change| LogEntry::ChangeUsers { sender, session: header(1, 2), change: Box::new(change) };
    let grant = |permission, keys| change(Change::GrantPermission { role: role(), keys, permission });
    let envelope =
        AnyEnvelope { session: header(1, 2), principal: Principal::nobody(), write: AnyWrite::Plain(set("k", "v")) };
    for (name, entry) in [
        ("write", LogEntry::Write { sender: Some(sender), envelope }),
        ("initialize", LogEntry::InitialRoot { sender, hash: hash(1) }),
        ("enable", change(Change::Enable { password: Some(hash(1)) })),
        ("disable", change(Change::Disable)),
        ("add_user", change(Change::AddUser { user: user(), password: None })),
        ("delete_user", change(Change::DeleteUser { user: user() })),
        ("set_password", change(Change::SetPassword { user: user(), password: None })),
        ("grant_role", change(Change::GrantRole { user: user(), role: role() })),
        ("revoke_role", change(Change::RevokeRole { user: user(), role: role() })),
        ("add_role", change(Change::AddRole { role: role() })),
        ("delete_role", change(Change::DeleteRole { role: role() })),
        ("grant_key", grant(Permission::Read, Keys::Key(bytes("k")))),
        ("grant_prefix", grant(Permission::Write, prefix("p"))),
        ("grant_range", grant(Permission::ReadWrite, Keys::Range { from: bytes("a"), to: Some(bytes("b")) })),
        ("revoke_permission", change(Change::RevokePermission { role: role(), keys: prefix("p") })),
    ] {
        let fixture = golden.check_bytes(name, &entry.encode());
        assert_eq!(LogEntry::may_change_users(&fixture), name != "write");
        assert_eq!(LogEntry::decode(&fixture), Ok(entry));
    }
    golden.check("owner", &Identity::OWNER);
    // The last one is in `golden_ops`.
    assert_variants::<Change>(12);
    assert_variants::<Keys>(3);
    assert_variants::<Permission>(3);
}

fn messages(golden: &mut Golden, shop: &Shop) {
    let (password, token) = (Password::new("pw").unwrap(), Token::new(Stamp(300), [7; 32]));
    let change = Change::Enable { password: Some(password.clone()) };
    for (name, request) in [
        ("by_password", AuthRequest::Password { user: "u".into(), password }),
        ("by_token", AuthRequest::Token { user: "u".into(), token: token.clone() }),
        ("ask_status", AuthRequest::Status),
        ("ask_list", AuthRequest::List),
        ("ask_change", AuthRequest::Change { session: header(1, 2), change }),
    ] {
        let fixture = golden.check_bytes(name, &request.to_payload());
        assert!(Envelope::decode(&fixture).is_err(), "servers without users reject it");
        assert_eq!(AuthRequest::from_payload(&fixture), Some(Ok(request)));
    }
    let mut status = AuthStatus::default();
    (status.is_enabled, status.user) = (true, Some("u".into()));
    golden.check("authenticated", &AuthResponse::Authenticated(token));
    golden.check("not_enabled", &AuthResponse::NotEnabled);
    golden.check("status", &AuthResponse::Status(status));
    golden.check("directory", &AuthResponse::Directory(shop.store.auth().directory()));
    assert_variants::<AuthRequest>(5);
    assert_variants::<AuthResponse>(4);
}

fn refusals(golden: &mut Golden) {
    use ChangeError::*;
    let denials = [Denial::Unauthenticated, Denial::Read, Denial::Write, Denial::Lease, Denial::Root];
    golden.check("denials", &denials.map(Refusal::Denied));
    let errors = [
        InvalidName,
        InvalidKeys,
        UserExists,
        RoleExists,
        UnknownUser,
        UnknownRole,
        NotGranted,
        RootRole,
        RootUser,
        AlreadyEnabled,
        TooMany,
    ];
    golden.check("change_errors", &errors.map(Refusal::AuthChange));
    assert_variants::<Denial>(5);
    assert_variants::<ChangeError>(11);
    for (name, kind) in [("denied", RequestErrorKind::Denied), ("unauthenticated", RequestErrorKind::Unauthenticated)] {
        let (error, payload) = RequestError { kind, message: "no".into(), maybe_applied: false }.to_wire();
        assert_eq!(error.kind, RequestErrorKind::Invalid, "what older clients see");
        let header = postcard::to_vec(&Response { id: 1, leader: None, body: Err(error) }).unwrap();
        assert_eq!(
            Response::decode(&header, &golden.check_bytes(name, &payload)).unwrap().body.unwrap_err().kind,
            kind
        );
    }
}
