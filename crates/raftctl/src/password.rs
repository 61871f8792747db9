//! Where passwords come from: a file, the environment, or a prompt. Never an argument, which other users of the machine
//! can see.

use std::fs::File;
use std::os::unix::ffi::OsStringExt;
use std::path::Path;

use kv_client::{Password, PasswordError};

use crate::output::escape::harmless;

const OF_REDIS: Source = Source { flag: "--redis-password-file", variable: "RAFTCTL_REDIS_PASSWORD" };

/// Returns the password of `user`, to authenticate with.
pub(crate) fn current(user: &str, file: Option<&Path>) -> Result<Password, String> {
    let source = Source { flag: "--password-file", variable: "RAFTCTL_PASSWORD" };
    source.given(file).unwrap_or_else(|| source.prompt(&format!("Password of {user}: ")))
}

/// Returns the password of `user` in the etcd to import.
pub(crate) fn of_etcd(user: &str, file: Option<&Path>) -> Result<Password, String> {
    let source = Source { flag: "--etcd-password-file", variable: "RAFTCTL_ETCD_PASSWORD" };
    source.given(file).unwrap_or_else(|| source.prompt(&format!("Password of {user} in etcd: ")))
}

/// Returns the password of the other Redis in a copy, if the file or the environment has one.
pub(crate) fn of_redis(file: Option<&Path>) -> Option<Result<Password, String>> {
    OF_REDIS.given(file)
}

/// Asks for that password. The prompt names no user, since the word in the URL may be a mistyped password.
pub(crate) fn typed_for_redis() -> Result<Password, String> {
    OF_REDIS.prompt("Password for Redis: ")
}

/// Returns the password that `user` is to get. A typed one is asked for twice.
pub(crate) fn new(user: &str, file: Option<&Path>) -> Result<Password, String> {
    let source = Source { flag: "--new-password-file", variable: "RAFTCTL_NEW_PASSWORD" };
    source.given(file).unwrap_or_else(|| {
        let password = source.prompt(&format!("New password of {user}: "))?;
        let is_same = source.prompt("Repeat it: ")? == password;
        if is_same { Ok(password) } else { Err("the passwords differ; nothing was changed".to_owned()) }
    })
}

struct Source {
    flag: &'static str,
    variable: &'static str,
}

impl Source {
    fn given(&self, file: Option<&Path>) -> Option<Result<Password, String>> {
        if let Some(file) = file {
            // Without the name of the file: it may be the password, given by mistake.
            let read = File::open(file).map_err(PasswordError::Unreadable).and_then(Password::read);
            return Some(read.map_err(|error| format!("cannot use {}: {error}", self.flag)));
        }
        let value = std::env::var_os(self.variable).filter(|value| !value.is_empty())?;
        Some(Password::new(value.into_vec()).map_err(|error| format!("cannot use {}: {error}", self.variable)))
    }

    fn prompt(&self, question: &str) -> Result<Password, String> {
        let Self { flag, variable } = self;
        let typed = rpassword::prompt_password(harmless(question));
        let typed =
            typed.map_err(|_| format!("no password was typed on a terminal; pass {flag}, or set {variable}"))?;
        Password::new(typed).map_err(|error| error.to_string())
    }
}
