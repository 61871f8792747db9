//! The commands for access control: `user`, `role` and `auth`.
//!
//! No error here repeats an argument, because it may be a password that was given by mistake.

mod own_role;

use std::path::PathBuf;

use bytes::Bytes;
use kv_client::{AuthStatus, Change, Keys, Permission, RoleInfo, UserInfo};
use kv_store::auth::ROOT;

use self::own_role::OwnRole;
use crate::arguments::Arguments;
use crate::commands::keys::range::{
    ALL, FROM_KEY, PREFIX, SHORT_BOUNDS, TO_KEY, all_keys, selection, with_named_start,
};
use crate::error::CommandError;
use crate::output::json::{Json, bytes_field, joined, json};
use crate::output::text::Text;
use crate::output::{Report, Sink};
use crate::password;
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Parsed, Spec};
use crate::words::quote;

const USER_USAGE: &str = "add NAME | delete NAME | passwd NAME | grant NAME ROLE | revoke NAME ROLE | list";
const ROLE_USAGE: &str = "add NAME | delete NAME | grant NAME PERMISSION KEYS | revoke NAME KEYS | list";
const AUTH_USAGE: &str = "enable | disable | status";

const PASSWORD_FILE: FlagSpec = FlagSpec::valued("--new-password-file", "FILE", "read the new password from FILE");
const NO_PASSWORD: FlagSpec = FlagSpec::switch("--no-password", "authenticate by client certificate only");

pub(crate) const COMMANDS: &[Spec] = &[
    Spec {
        name: "user",
        usage: USER_USAGE,
        summary: "manage users and their roles",
        words: (1, 3),
        flags: &[PASSWORD_FILE, NO_PASSWORD, own_role::READ_ONLY, own_role::READ_WRITE],
        notes: "`add` and `passwd` read the new password from --new-password-file, else from\n\
                RAFTCTL_NEW_PASSWORD, else from a prompt. Users may change their own password;\n\
                everything else needs the role root. With --readonly or --readwrite, `add` also\n\
                creates a role with the user's name, and grants it to the user.",
        examples: &[
            "user add alice",
            "user add web.example.com --no-password",
            "user add app --no-password --readwrite app/,redis/0/",
            "user grant alice app",
            "user list",
        ],
        writes: true,
        parse: parse_user,
        ..Spec::DEFAULT
    },
    Spec {
        name: "role",
        usage: ROLE_USAGE,
        summary: "manage roles and their permissions",
        words: (1, 4),
        flags: &[PREFIX, FROM_KEY, TO_KEY, ALL],
        unlisted_flags: SHORT_BOUNDS,
        notes: "PERMISSION is read, write or readwrite. KEYS is KEY, --prefix P, --all, or\n\
                --from-key KEY [--to-key END]; `revoke` takes them exactly as they were granted.\n\
                The role root is built in and has all permissions.",
        examples: &[
            "role add app",
            "role grant app readwrite --prefix app/",
            "role grant app read motd",
            "role revoke app motd",
        ],
        writes: true,
        parse: parse_role,
        ..Spec::DEFAULT
    },
    Spec {
        name: "auth",
        usage: AUTH_USAGE,
        summary: "require a user for requests, or stop requiring one",
        words: (1, 1),
        flags: &[PASSWORD_FILE, NO_PASSWORD],
        notes: "`enable` creates the user root; its password is read as by `user add`. From then on\n\
                all commands but `status`, `health` and `auth status` need --user or --cert.\n\
                `disable` keeps users and roles.",
        examples: &["auth enable", "auth status"],
        writes: true,
        parse: parse_auth,
        ..Spec::DEFAULT
    },
];

#[derive(Debug)]
enum Access {
    Change { op: &'static str, change: Change<NewPassword> },
    AddWithRole { addition: Change<NewPassword>, role: OwnRole },
    ListUsers,
    ListRoles,
    Status,
}

/// A password that is read when the command runs.
#[derive(Clone, Debug)]
struct NewPassword {
    user: String,
    file: Option<PathBuf>,
}

fn parse_user(arguments: &Arguments) -> Parsed {
    let change = match *arguments.positional() {
        [b"list"] => return without_flags("user", Access::ListUsers, arguments),
        [b"add", user] => Change::AddUser { user: name(user)?, password: new_password(user, arguments)? },
        [b"passwd", user] => Change::SetPassword { user: name(user)?, password: new_password(user, arguments)? },
        [b"add" | b"passwd", _, _] => return Err(NO_ARGUMENT.to_owned()),
        [b"delete", user] => Change::DeleteUser { user: name(user)? },
        [b"grant", user, role] => Change::GrantRole { user: name(user)?, role: name(role)? },
        [b"revoke", user, role] => Change::RevokeRole { user: name(user)?, role: name(role)? },
        _ => return Err(format!("expected user {USER_USAGE}")),
    };
    if let Change::AddUser { user, .. } = &change
        && let Some(role) = OwnRole::parse(user, arguments)?
    {
        return Ok(Box::new(Access::AddWithRole { addition: change, role }));
    }
    if let Some(flag) = [own_role::READ_ONLY, own_role::READ_WRITE].iter().find(|flag| arguments.has(flag.name)) {
        return Err(format!("{} is only for `user add`; change a user's rights with `role grant`", flag.name));
    }
    validated("user", change, arguments)
}

fn parse_role(arguments: &Arguments) -> Parsed {
    let change = match &*arguments.positional() {
        [b"list"] => return without_flags("role", Access::ListRoles, arguments),
        [b"add", role] => Change::AddRole { role: name(role)? },
        [b"delete", role] => Change::DeleteRole { role: name(role)? },
        [b"grant", role, granted, key @ ..] => {
            let permission = permission(granted)?;
            let keys = keys(key, arguments)?;
            let keys = if arguments.has(ALL.name) { keys } else { with_named_start(keys)? };
            Change::GrantPermission { role: name(role)?, permission, keys }
        }
        [b"revoke", role, key @ ..] => Change::RevokePermission { role: name(role)?, keys: keys(key, arguments)? },
        _ => return Err(format!("expected role {ROLE_USAGE}")),
    };
    validated("role", change, arguments)
}

fn parse_auth(arguments: &Arguments) -> Parsed {
    let change = match arguments.required(0) {
        b"status" => return without_flags("auth", Access::Status, arguments),
        b"enable" => Change::Enable { password: new_password(ROOT.as_bytes(), arguments)? },
        b"disable" => Change::Disable,
        _ => return Err(format!("expected auth {AUTH_USAGE}")),
    };
    validated("auth", change, arguments)
}

fn validated(op: &'static str, change: Change<NewPassword>, arguments: &Arguments) -> Parsed {
    change.validate().map_err(|error| error.to_string())?;
    let takes_flags = matches!(
        change,
        Change::Enable { .. }
            | Change::AddUser { .. }
            | Change::SetPassword { .. }
            | Change::GrantPermission { .. }
            | Change::RevokePermission { .. }
    );
    let access = Access::Change { op, change };
    if takes_flags { Ok(Box::new(access)) } else { without_flags(op, access, arguments) }
}

fn without_flags(op: &str, access: Access, arguments: &Arguments) -> Parsed {
    match arguments.flags.keys().next() {
        Some(flag) => Err(format!("{flag} has no meaning here; see `help {op}`")),
        None => Ok(Box::new(access)),
    }
}

const NO_ARGUMENT: &str = "a password is never an argument, not even after a colon; type it at the prompt, pass \
                           --new-password-file, or set RAFTCTL_NEW_PASSWORD";

fn new_password(user: &[u8], arguments: &Arguments) -> Result<Option<NewPassword>, String> {
    arguments.at_most_one_of(&["--new-password-file", "--no-password"])?;
    if arguments.has("--no-password") {
        Ok(None)
    } else if user.contains(&b':') {
        Err(NO_ARGUMENT.to_owned())
    } else {
        Ok(Some(NewPassword { user: name(user)?, file: arguments.path("--new-password-file")? }))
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
    let select = if arguments.has(ALL.name) { all_keys } else { selection };
    let keys = select(words.first().copied(), arguments).filter(|_| words.len() <= 1);
    keys.ok_or_else(|| "invalid KEYS: expected KEY, --prefix P, --all, or --from-key KEY [--to-key END]".to_owned())
}

fn with_password(change: &Change<NewPassword>) -> Result<Change, CommandError> {
    let read = change.password().map(|new| password::new(&new.user, new.file.as_deref())).transpose();
    Ok(change.clone().with_password(read.map_err(CommandError::usage)?))
}

impl Command for Access {
    type Report = AccessReport;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<AccessReport, CommandError> {
        let client = session.client();
        Ok(match self {
            Self::Change { op, change } => {
                AccessReport::Changed { op, revision: client.change_auth(with_password(change)?).await?.0 }
            }
            Self::AddWithRole { addition, role } => {
                let revision = role.add_with_user(client, with_password(addition)?).await?;
                AccessReport::Changed { op: "user", revision: revision.0 }
            }
            Self::ListUsers => AccessReport::Users(client.users_and_roles().await?.users),
            Self::ListRoles => AccessReport::Roles(client.users_and_roles().await?.roles),
            Self::Status => AccessReport::Status(client.auth_status().await?),
        })
    }
}

enum AccessReport {
    Changed { op: &'static str, revision: u64 },
    Users(Vec<UserInfo>),
    Roles(Vec<RoleInfo>),
    Status(AuthStatus),
}

impl Report for AccessReport {
    /// Names and keys are quoted as commands take them.
    fn text(&self, _: bool) -> Text {
        match self {
            Self::Changed { .. } => Text::out("done\n"),
            Self::Users(users) if users.is_empty() => Text::note("no users"),
            Self::Users(users) => Text::out(users.iter().map(user_text).collect::<String>()),
            Self::Roles(roles) if roles.is_empty() => Text::note("no roles but the built-in root"),
            Self::Roles(roles) => Text::out(roles.iter().map(role_text).collect::<String>()),
            Self::Status(status) => Text::line(match (status.is_enabled, &status.user) {
                (false, _) => "users are not enabled".to_owned(),
                (true, None) => "users are enabled; not authenticated".to_owned(),
                (true, Some(user)) => format!("users are enabled; authenticated as {}", quote(user.as_bytes())),
            }),
        }
    }

    fn json(&self) -> Json {
        match self {
            Self::Changed { op, revision } => json!({"ok": true, "op": op, "revision": revision}),
            Self::Users(users) => {
                json!({"ok": true, "op": "user", "users": Json::from_iter(users.iter().map(user_object))})
            }
            Self::Roles(roles) => {
                json!({"ok": true, "op": "role", "roles": Json::from_iter(roles.iter().map(role_object))})
            }
            Self::Status(status) => {
                json!({"ok": true, "op": "auth", "enabled": status.is_enabled, "user": status.user})
            }
        }
    }
}

fn user_text(user: &UserInfo) -> String {
    let roles: Vec<_> = user.roles.iter().map(|role| quote(role.as_bytes())).collect();
    let roles = if roles.is_empty() { "no roles".to_owned() } else { roles.join(", ") };
    let password = if user.has_password { "" } else { ", no password" };
    format!("{} (ID {}{password}): {roles}\n", quote(user.name.as_bytes()), user.id)
}

fn user_object(UserInfo { name, id, has_password, roles, .. }: &UserInfo) -> Json {
    json!({"name": name, "id": id, "has_password": has_password, "roles": roles})
}

fn role_text(role: &RoleInfo) -> String {
    let mut text = quote(role.name.as_bytes());
    for (keys, permission) in &role.permissions {
        text += &format!("\n  {permission}");
        if *keys == Keys::Prefix(Bytes::new()) {
            text += " --all";
            continue;
        }
        for (name, bytes) in parts(keys) {
            let flag = if name == "key" { String::new() } else { format!(" --{name}") };
            text += &format!("{flag} {}", quote(&bytes));
        }
    }
    text + "\n"
}

fn role_object(role: &RoleInfo) -> Json {
    let permission = |(keys, permission): (&Keys, &Permission)| {
        let parts = parts(keys).into_iter().map(|(name, bytes)| bytes_field(name, &bytes));
        joined([json!({"permission": permission.to_string()})].into_iter().chain(parts))
    };
    json!({"name": role.name, "permissions": role.permissions.iter().map(permission).collect::<Json>()})
}

/// The parts of `keys`, each with the name of its JSON field, which is also a spelling of its flag.
fn parts(keys: &Keys) -> Vec<(&'static str, Bytes)> {
    let start = keys.start().clone();
    if let Keys::Key(_) = keys {
        vec![("key", start)]
    } else if let Keys::Prefix(_) = keys {
        vec![("prefix", start)]
    } else {
        [("from", start)].into_iter().chain(keys.end().map(|to| ("to", to))).collect()
    }
}
