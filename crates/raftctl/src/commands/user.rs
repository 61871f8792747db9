//! The commands `user`, `role` and `auth`: their arguments, and their execution.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use bytes::Bytes;
use kv_client::{AuthStatus, Change, Client, Keys, Permission, RoleInfo, UserInfo};
use kv_store::auth::ROOT;

use crate::arguments::Arguments;
use crate::failure::{CommandError, FailureKind};
use crate::password;

pub(crate) const USER_USAGE: &str = "add NAME | delete NAME | passwd NAME | grant NAME ROLE | revoke NAME ROLE | list";
pub(crate) const ROLE_USAGE: &str = "add NAME | delete NAME | grant NAME PERMISSION KEYS | revoke NAME KEYS | list";
pub(crate) const AUTH_USAGE: &str = "enable | disable | status";

/// A valid command line.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum UsersRequest {
    /// With the name of the command.
    Change(&'static str, Change<NewPassword>),
    Users,
    Roles,
    Status,
}

/// A password that is read when the command is executed.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct NewPassword {
    user: String,
    file: Option<PathBuf>,
}

/// The answer to a [`UsersRequest`].
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum UsersReply {
    Changed { op: &'static str, revision: u64 },
    Users(Vec<UserInfo>),
    Roles(Vec<RoleInfo>),
    Status(AuthStatus),
}

impl UsersRequest {
    /// Parses the arguments of the command `name`; `None` if it is another command. No error repeats an argument, which
    /// may be a password given by mistake.
    pub(crate) fn parse(name: &str, arguments: &Arguments) -> Option<Result<Self, String>> {
        let parse = match name {
            "user" => user,
            "role" => role,
            "auth" => auth,
            _ => return None,
        };
        let words: Vec<&[u8]> = arguments.words.iter().map(Vec::as_slice).collect();
        Some(parse(&words, arguments).and_then(|request| request.validated(arguments)))
    }

    fn validated(self, arguments: &Arguments) -> Result<Self, String> {
        let mut takes_flags = false;
        if let Self::Change(_, change) = &self {
            change.validate().map_err(|error| error.to_string())?;
            takes_flags = matches!(
                change,
                Change::Enable { .. }
                    | Change::AddUser { .. }
                    | Change::SetPassword { .. }
                    | Change::GrantPermission { .. }
                    | Change::RevokePermission { .. }
            );
        }
        match arguments.flags.keys().next() {
            Some(flag) if !takes_flags => Err(format!("{flag} has no meaning here; see `help {}`", self.op())),
            _ => Ok(self),
        }
    }

    pub(crate) const fn op(&self) -> &'static str {
        match self {
            Self::Change(op, _) => op,
            Self::Users => "user",
            Self::Roles => "role",
            Self::Status => "auth",
        }
    }

    pub(crate) async fn execute(self, client: &Client) -> Result<UsersReply, CommandError> {
        Ok(match self {
            Self::Change(op, change) => {
                let read = change.password().map(|new| password::new(&new.user, new.file.as_deref())).transpose();
                let password = read.map_err(|message| CommandError::Input(FailureKind::Usage, message))?;
                UsersReply::Changed { op, revision: client.change_auth(change.with_password(password)).await?.0 }
            }
            Self::Users => UsersReply::Users(client.users_and_roles().await?.users),
            Self::Roles => UsersReply::Roles(client.users_and_roles().await?.roles),
            Self::Status => UsersReply::Status(client.auth_status().await?),
        })
    }
}

fn user(words: &[&[u8]], arguments: &Arguments) -> Result<UsersRequest, String> {
    let change = match *words {
        [b"list"] => return Ok(UsersRequest::Users),
        [b"add", user] => Change::AddUser { user: name(user)?, password: new_password(user, arguments)? },
        [b"passwd", user] => Change::SetPassword { user: name(user)?, password: new_password(user, arguments)? },
        [b"add" | b"passwd", _, _] => return Err(NO_ARGUMENT.to_owned()),
        [b"delete", user] => Change::DeleteUser { user: name(user)? },
        [b"grant", user, role] => Change::GrantRole { user: name(user)?, role: name(role)? },
        [b"revoke", user, role] => Change::RevokeRole { user: name(user)?, role: name(role)? },
        _ => return Err(format!("expected user {USER_USAGE}")),
    };
    Ok(UsersRequest::Change("user", change))
}

fn role(words: &[&[u8]], arguments: &Arguments) -> Result<UsersRequest, String> {
    let change = match words {
        [b"list"] => return Ok(UsersRequest::Roles),
        [b"add", role] => Change::AddRole { role: name(role)? },
        [b"delete", role] => Change::DeleteRole { role: name(role)? },
        [b"grant", role, granted, key @ ..] => {
            Change::GrantPermission { role: name(role)?, permission: permission(granted)?, keys: keys(key, arguments)? }
        }
        [b"revoke", role, key @ ..] => Change::RevokePermission { role: name(role)?, keys: keys(key, arguments)? },
        _ => return Err(format!("expected role {ROLE_USAGE}")),
    };
    Ok(UsersRequest::Change("role", change))
}

fn auth(words: &[&[u8]], arguments: &Arguments) -> Result<UsersRequest, String> {
    let change = match words {
        [b"status"] => return Ok(UsersRequest::Status),
        [b"enable"] => Change::Enable { password: new_password(ROOT.as_bytes(), arguments)? },
        [b"disable"] => Change::Disable,
        _ => return Err(format!("expected auth {AUTH_USAGE}")),
    };
    Ok(UsersRequest::Change("auth", change))
}

const NO_ARGUMENT: &str = "a password is never an argument, also not after a colon; type it at the prompt, pass \
                           --new-password-file, or set RAFTCTL_NEW_PASSWORD";

fn new_password(user: &[u8], arguments: &Arguments) -> Result<Option<NewPassword>, String> {
    let file = arguments.value("--new-password-file").map(|file| OsStr::from_bytes(file).into());
    match (arguments.has("--no-password"), file) {
        (true, Some(_)) => Err("pass either --new-password-file or --no-password, not both".to_owned()),
        (true, None) => Ok(None),
        (false, _) if user.contains(&b':') => Err(NO_ARGUMENT.to_owned()),
        (false, file) => Ok(Some(NewPassword { user: name(user)?, file })),
    }
}

fn name(word: &[u8]) -> Result<String, String> {
    String::from_utf8(word.to_vec()).map_err(|_| "invalid name: expected UTF-8".to_owned())
}

fn permission(word: &[u8]) -> Result<Permission, String> {
    match word {
        b"read" => Ok(Permission::Read),
        b"write" => Ok(Permission::Write),
        b"readwrite" => Ok(Permission::ReadWrite),
        _ => Err("invalid PERMISSION: expected read, write or readwrite".to_owned()),
    }
}

fn keys(words: &[&[u8]], arguments: &Arguments) -> Result<Keys, String> {
    let flag = |name| arguments.value(name).map(Bytes::copy_from_slice);
    match (words, flag("--prefix"), flag("--from"), flag("--to")) {
        ([key], None, None, None) => Ok(Keys::Key(Bytes::copy_from_slice(key))),
        ([], Some(prefix), None, None) => Ok(Keys::Prefix(prefix)),
        ([], None, Some(from), to) => Ok(Keys::Range { from, to }),
        _ => Err("invalid KEYS: expected KEY, --prefix P, or --from KEY [--to END]".to_owned()),
    }
}

/// The parts of `keys` by the names of their flags and JSON fields.
pub(crate) fn parts(keys: &Keys) -> Vec<(&'static str, &Bytes)> {
    match keys {
        Keys::Key(key) => vec![("key", key)],
        Keys::Prefix(prefix) => vec![("prefix", prefix)],
        Keys::Range { from, to } => [("from", from)].into_iter().chain(to.iter().map(|to| ("to", to))).collect(),
        _ => Vec::new(),
    }
}
