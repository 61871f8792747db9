//! The passwords that the settings name. Their files are read when the server starts.

use std::fs::File;
use std::path::Path;

use kv_store::auth::{Password, PasswordError};

use super::row::Row;
use super::table::{Settings, TABLE};

impl Settings {
    pub(crate) const fn has_redis_password(&self) -> bool {
        self.redis_password.is_some() || self.redis_password_file.is_some()
    }

    /// Whether the cluster is never open to everybody.
    pub(crate) const fn starts_with_users(&self) -> bool {
        self.initial_root_password_file.is_some() || self.has_redis_password()
    }

    pub(crate) fn read_redis_password(&self) -> Result<Option<Password>, String> {
        let of_file = read(&TABLE.redis_password_file, self.redis_password_file.as_deref())?;
        Ok(of_file.or_else(|| self.redis_password.clone()))
    }

    pub(crate) fn read_initial_root_password(&self) -> Result<Option<Password>, String> {
        read(&TABLE.initial_root_password_file, self.initial_root_password_file.as_deref())
    }
}

/// The error leaves out the name of the file, which may be the password, given by mistake.
fn read(row: &Row, file: Option<&Path>) -> Result<Option<Password>, String> {
    let Some(file) = file else { return Ok(None) };
    let password = File::open(file).map_err(PasswordError::Unreadable).and_then(Password::read);
    password.map(Some).map_err(|error| format!("cannot use --{}: {error}", row.name))
}
