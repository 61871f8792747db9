//! The arguments of `import redis`. No message repeats SOURCE, which may hold a password.

use std::path::PathBuf;

use kv_client::Password;

use super::DATABASES;
use crate::arguments::{Arguments, number};

/// The flags that apply only to `import redis`.
pub(in crate::commands) const FLAGS: [&str; 4] =
    ["--redis-password-file", "--redis-cacert", "--redis-cert", "--redis-key"];
const DEFAULT_PORT: u16 = 6379;
const INVALID: &str = "invalid SOURCE: expected redis://[USER:PASSWORD@]HOST:PORT[/DATABASE], or the same with rediss";

/// What to import, and how to reach it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::commands) struct Plan {
    /// `HOST:PORT`.
    pub(super) address: String,
    /// The only database to copy.
    pub(super) database: Option<u32>,
    pub(super) replaces: bool,
    pub(super) user: Option<Vec<u8>>,
    pub(super) password: Option<Password>,
    pub(super) password_file: Option<PathBuf>,
    pub(super) ca: Option<PathBuf>,
    /// The client's certificate and its key.
    pub(super) identity: Option<(PathBuf, PathBuf)>,
}

impl Plan {
    pub(in crate::commands) fn parse(arguments: &Arguments) -> Result<Self, String> {
        if let Some(flag) = arguments.flags.keys().find(|flag| **flag != "--replace" && !FLAGS.contains(flag)) {
            return Err(format!("{flag} does not apply to `import redis`"));
        }
        if arguments.has("--redis-cert") != arguments.has("--redis-key") {
            return Err("pass both --redis-cert and --redis-key, or neither".to_owned());
        }
        let url = str::from_utf8(arguments.required(1)).map_err(|_| INVALID)?;
        let (has_ca, has_identity) = (arguments.has("--redis-cacert"), arguments.has("--redis-cert"));
        let rest = match url.split_once("://") {
            Some(("redis", _)) if has_ca || has_identity => Err("certificates need a SOURCE with rediss, not redis"),
            Some(("rediss", _)) if !has_ca => Err("rediss needs --redis-cacert, the CA that verifies the source"),
            Some(("redis" | "rediss", rest)) => Ok(rest),
            _ => Err(INVALID),
        }?;
        let (login, place) = rest.rsplit_once('@').unwrap_or(("", rest));
        let (user, password) = login.split_once(':').unwrap_or((login, ""));
        let (address, database) = place.split_once('/').unwrap_or((place, ""));
        let password = decoded(password)?.map(Password::new).transpose();
        let password = password.map_err(|error| format!("invalid SOURCE: {error}"))?;
        if password.is_some() && arguments.has("--redis-password-file") {
            return Err("SOURCE has a password; omit it, or --redis-password-file".to_owned());
        }
        let file = |flag| arguments.path(flag);
        Ok(Self {
            address: with_port(address).ok_or(INVALID)?,
            database: (!database.is_empty()).then(|| database_number(database)).transpose()?,
            replaces: arguments.has("--replace"),
            user: decoded(user)?,
            password,
            password_file: file("--redis-password-file"),
            ca: file("--redis-cacert"),
            identity: file("--redis-cert").zip(file("--redis-key")),
        })
    }
}

fn with_port(address: &str) -> Option<String> {
    let has_port = address.contains(':') && !address.ends_with(']');
    let address = if has_port { address.to_owned() } else { format!("{address}:{DEFAULT_PORT}") };
    // A query may hold a password, and the address is shown in messages.
    (kv_client::host_of(&address).is_some() && !address.contains(['?', '#'])).then_some(address)
}

fn database_number(text: &str) -> Result<u32, String> {
    let database = number(text.as_bytes()).ok_or(INVALID)?;
    if database < DATABASES { Ok(database) } else { Err(format!("the cluster has databases 0 to {}", DATABASES - 1)) }
}

/// Undoes the percent-encoding of a part of a URL. An empty part is `None`.
fn decoded(text: &str) -> Result<Option<Vec<u8>>, &'static str> {
    let mut parts = text.split('%');
    let mut bytes = Vec::from(parts.next().unwrap_or_default());
    for part in parts {
        let escape = part.split_at_checked(2).filter(|(digits, _)| !digits.starts_with('+'));
        let escape = escape.and_then(|(digits, rest)| Some((u8::from_str_radix(digits, 16).ok()?, rest)));
        let (byte, rest) = escape.ok_or("invalid SOURCE: write % in a user or password as %25")?;
        bytes.push(byte);
        bytes.extend(rest.bytes());
    }
    Ok((!bytes.is_empty()).then_some(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::parser::tests::{assert_usage, parse};

    fn plan(arguments: &str) -> Plan {
        parse(&format!("import redis {arguments}")).downcast::<Plan>().unwrap().clone()
    }

    #[test]
    fn a_source_is_written_as_for_other_clients() {
        let full = plan("rediss://app:a%2Fb@c:d@[::1]:7/15 --redis-cacert ca.pem");
        assert_eq!((&*full.address, full.database, full.user.as_deref()), ("[::1]:7", Some(15), Some(&b"app"[..])));
        assert_eq!(full.password.unwrap().expose(), b"a/b@c:d");
        let bare = plan("redis://:secret@cache/");
        assert_eq!((&*bare.address, bare.database, bare.user), ("cache:6379", None, None));
        assert_eq!(plan("redis://[::1]").address, "[::1]:6379");
    }

    #[test]
    fn mistakes_are_explained_and_show_no_password() {
        for (arguments, wanted) in [
            ("redis :hunter2@a:1", "expected redis://"),
            ("redis redis://app:hunter2", "expected redis://"),
            ("redis redis://:hunter2@", "expected redis://"),
            ("redis 'redis://a?password=hunter2'", "expected redis://"),
            ("redis 'redis://a/0?password=hunter2'", "expected redis://"),
            ("redis redis://:hunter2%@a", "as %25"),
            ("redis redis://:hunter2@a/16", "databases 0 to 15"),
            ("redis rediss://:hunter2@a", "needs --redis-cacert"),
            ("redis redis://:hunter2@a --redis-cacert ca.pem", "with rediss"),
            ("redis rediss://a --redis-cacert ca.pem --redis-cert c", "or neither"),
            ("redis redis://:hunter2@a --redis-password-file f", "omit it"),
            ("redis redis://:hunter2@a --merge", "--merge does not apply"),
            ("redis://:hunter2@a", "import"),
            ("etcd a:1 --redis-cacert ca.pem", "only to `import redis`"),
            ("file f --redis-cacert ca.pem", "only to `import redis`"),
        ] {
            let message = assert_usage(&format!("import {arguments}"), wanted);
            assert!(!message.contains("hunter2"), "{arguments}: {message}");
        }
    }
}
