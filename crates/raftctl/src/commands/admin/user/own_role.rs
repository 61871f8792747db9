//! `user add --readonly` and `--readwrite`: a role for one user, which has that user's name.

use bytes::Bytes;
use kv_client::{Change, Client, Keys, Permission, Revision};
use kv_store::auth::ROOT;

use crate::arguments::Arguments;
use crate::error::CommandError;
use crate::spec::FlagSpec;

pub(super) const READ_ONLY: FlagSpec =
    FlagSpec::valued("--readonly", "P,..", "with `add`: allow reading these prefixes");
pub(super) const READ_WRITE: FlagSpec =
    FlagSpec::valued("--readwrite", "P,..", "with `add`: allow reading and writing them");

#[derive(Debug)]
pub(super) struct OwnRole {
    name: String,
    /// These create the role, and grant it last.
    changes: Vec<Change>,
}

impl OwnRole {
    /// Returns `None` if neither flag is given.
    pub(super) fn parse(name: &str, arguments: &Arguments) -> Result<Option<Self>, String> {
        let mut changes = Vec::new();
        for (flag, permission) in [(READ_ONLY.name, Permission::Read), (READ_WRITE.name, Permission::ReadWrite)] {
            let Some(list) = arguments.value(flag) else { continue };
            for prefix in list.split(|byte| *byte == b',') {
                // A stray comma or an unset variable must not grant every key.
                if prefix.is_empty() {
                    return Err(format!("{flag} has an empty prefix; to allow all keys, use `role grant` with --all"));
                }
                let keys = Keys::Prefix(Bytes::copy_from_slice(prefix));
                changes.push(Change::GrantPermission { role: name.to_owned(), permission, keys });
            }
        }
        if changes.is_empty() {
            return Ok(None);
        }

        changes.insert(0, Change::AddRole { role: name.to_owned() });
        changes.push(Change::GrantRole { user: name.to_owned(), role: name.to_owned() });
        changes.iter().try_for_each(Change::validate).map_err(|error| error.to_string())?;
        Ok(Some(Self { name: name.to_owned(), changes }))
    }

    pub(super) async fn add_with_user(&self, client: &Client, addition: Change) -> Result<Revision, CommandError> {
        let roles = client.users_and_roles().await?.roles;
        if self.name == ROOT || roles.iter().any(|role| role.name == self.name) {
            let message = "a role of this name exists, so nothing was changed; use `role grant` and `user grant`";
            return Err(CommandError::usage(message));
        }

        let mut revision = client.change_auth(addition).await?;
        for change in &self.changes {
            revision = client.change_auth(change.clone()).await.map_err(|error| half_done(error.into()))?;
        }
        Ok(revision)
    }
}

fn half_done(error: CommandError) -> CommandError {
    let message = format!(
        "{}; the user exists but may lack its rights, so delete the user and its role, and retry",
        error.message
    );
    CommandError { message, maybe_applied: true, ..error }
}
