//! The answers of `user`, `role` and `auth`. Names and keys are quoted as commands take them.

use kv_client::{RoleInfo, UserInfo};

use super::Text;
use crate::users::{UsersReply, parts};
use crate::words::quote;

pub(super) fn render(reply: &UsersReply) -> Text {
    match reply {
        UsersReply::Changed { .. } => Text::out("done\n"),
        UsersReply::Users(users) if users.is_empty() => Text::note("no users"),
        UsersReply::Users(users) => Text::out(users.iter().map(user).collect::<String>()),
        UsersReply::Roles(roles) if roles.is_empty() => Text::note("no roles but the built-in root"),
        UsersReply::Roles(roles) => Text::out(roles.iter().map(role).collect::<String>()),
        UsersReply::Status(status) => match (status.is_enabled, &status.user) {
            (false, _) => Text::out("users are not enabled\n"),
            (true, None) => Text::out("users are enabled; not authenticated\n"),
            (true, Some(user)) => Text::line(format!("users are enabled; authenticated as {}", quote(user.as_bytes()))),
        },
    }
}

fn user(user: &UserInfo) -> String {
    let roles: Vec<_> = user.roles.iter().map(|role| quote(role.as_bytes())).collect();
    let roles = if roles.is_empty() { "no roles".to_owned() } else { roles.join(", ") };
    let password = if user.has_password { "" } else { ", no password" };
    format!("{} (ID {}{password}): {roles}\n", quote(user.name.as_bytes()), user.id)
}

fn role(role: &RoleInfo) -> String {
    let mut text = quote(role.name.as_bytes());
    for (keys, permission) in &role.permissions {
        text += &format!("\n  {permission}");
        for (name, bytes) in parts(keys) {
            let flag = if name == "key" { String::new() } else { format!(" --{name}") };
            text += &format!("{flag} {}", quote(bytes));
        }
    }
    text + "\n"
}
