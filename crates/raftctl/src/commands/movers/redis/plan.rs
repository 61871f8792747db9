//! The arguments of `import redis` and `export redis`.

use std::path::PathBuf;

use super::DATABASES;
use super::url::{Login, Url};
use crate::arguments::Arguments;
use crate::commands::movers::redis_client::error::Side;
use crate::spec::FlagSpec;

pub(crate) const INTO_DATABASE: FlagSpec =
    FlagSpec::valued("--into-database", "N", "copy one database of Redis keys under this number");
pub(crate) const PASSWORD_FILE: FlagSpec =
    FlagSpec::valued("--redis-password-file", "FILE", "the password for Redis; else RAFTCTL_REDIS_PASSWORD");
pub(crate) const CA: FlagSpec =
    FlagSpec::valued("--redis-cacert", "FILE", "verify rediss:// with this CA certificate (PEM), not the system's");
pub(crate) const CERTIFICATE: FlagSpec = FlagSpec::valued("--redis-cert", "FILE", "client certificate for Redis (PEM)");
pub(crate) const KEY: FlagSpec = FlagSpec::valued("--redis-key", "FILE", "private key of that certificate (PEM)");

/// The flags that apply only to these two commands.
pub(crate) const FLAGS: [&str; 5] = [INTO_DATABASE.name, PASSWORD_FILE.name, CA.name, CERTIFICATE.name, KEY.name];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Direction {
    Import,
    Export,
}

impl Direction {
    pub(super) const fn command(self) -> &'static str {
        match self {
            Self::Import => "import",
            Self::Export => "export",
        }
    }

    pub(super) const fn url_name(self) -> &'static str {
        match self {
            Self::Import => "SOURCE",
            Self::Export => "TARGET",
        }
    }

    pub(super) const fn redis_side(self) -> Side {
        match self {
            Self::Import => Side::Source,
            Self::Export => Side::Target,
        }
    }
}

/// What to copy, and how to reach the Redis.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Plan {
    pub(super) direction: Direction,
    /// Its database is the only one to copy, in either direction.
    pub(super) url: Url,
    pub(super) into_database: Option<u32>,
    pub(super) replaces: bool,
    pub(super) is_dry_run: bool,
    pub(super) password_file: Option<PathBuf>,
    pub(super) ca: Option<PathBuf>,
    /// The client's certificate and its key.
    pub(super) identity: Option<(PathBuf, PathBuf)>,
}

impl Plan {
    pub(crate) fn parse(direction: Direction, arguments: &Arguments) -> Result<Self, String> {
        let applies = |flag: &str| FLAGS.contains(&flag) || matches!(flag, "--replace" | "--dry-run");
        if let Some(flag) = arguments.flags.keys().find(|flag| !applies(flag)) {
            return Err(format!("{flag} does not apply to `{} redis`", direction.command()));
        }
        if arguments.has(CERTIFICATE.name) != arguments.has(KEY.name) {
            return Err("pass both --redis-cert and --redis-key, or neither".to_owned());
        }
        let into_database = arguments.optional_number(INTO_DATABASE.name, 0, u32::MAX.into())?;
        let plan = Self {
            direction,
            url: Url::parse(arguments.required(1))
                .map_err(|error| format!("invalid {}: {error}", direction.url_name()))?,
            into_database: into_database.map(|database| database as u32),
            replaces: arguments.has("--replace"),
            is_dry_run: arguments.has("--dry-run"),
            password_file: arguments.path(PASSWORD_FILE.name)?,
            ca: arguments.path(CA.name)?,
            identity: arguments.path(CERTIFICATE.name)?.zip(arguments.path(KEY.name)?),
        };
        plan.check().map(|()| plan)
    }

    fn check(&self) -> Result<(), String> {
        let name = self.direction.url_name();
        if !self.url.has_tls && (self.ca.is_some() || self.identity.is_some()) {
            return Err(format!("certificates need a {name} with rediss, not redis"));
        }
        if matches!(self.url.login, Login::Complete { .. }) && self.password_file.is_some() {
            return Err(format!("{name} has a password; omit it, or --redis-password-file"));
        }
        // A variable that is not set must not delete anything.
        if self.replaces && !self.url.names_host {
            return Err(format!("--replace needs a {name} that names its host"));
        }
        let in_cluster = match self.direction {
            Direction::Import => self.into_database.or(self.url.database),
            Direction::Export => self.url.database,
        };
        if in_cluster.is_some_and(|database| database >= DATABASES) {
            return Err(format!(
                "the cluster has databases 0 to {}; --into-database changes the number",
                DATABASES - 1
            ));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::shell::parser::tests::assert_usage;

    #[test]
    fn the_two_kinds_of_export_do_not_mix() {
        assert_usage("export redis redis://a --prefix p", "--prefix does not apply to `export redis`");
        assert_usage("export --replace", "only to `export redis`");
        assert_usage("export redis a:1", "invalid TARGET");
        assert!(!assert_usage("export redis://:hunter2@a", "export redis redis://HOST").contains("hunter2"));
    }

    #[test]
    fn mistakes_are_explained_and_show_no_password() {
        for (arguments, wanted) in [
            ("redis :hunter2@a:1", "expected redis://"),
            ("redis redis://app:hunter2", "expected redis://"),
            ("redis redis://:hunter2@ --replace", "names its host"),
            ("redis 'redis://a?password=hunter2'", "expected redis://"),
            ("redis 'redis://a/0?password=hunter2'", "expected redis://"),
            ("redis redis://:hunter2%@a", "as %25"),
            ("redis redis://:hunter2@a/16", "databases 0 to 15"),
            ("redis redis://:hunter2@a/1 --into-database 16", "databases 0 to 15"),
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
