//! The arguments of `import`.

use std::path::PathBuf;

use bytes::Bytes;

use crate::arguments::Arguments;
use crate::commands::movers::preflight;
use crate::words::printable;

/// What to import, and how to reach it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Plan {
    /// `HOST:PORT` of members of etcd; at least one.
    pub(super) endpoints: Vec<String>,
    pub(super) prefix: Bytes,
    pub(super) start: Start,
    pub(super) is_once: bool,
    pub(super) user: Option<String>,
    pub(super) password_file: Option<PathBuf>,
    pub(super) ca: Option<PathBuf>,
    /// The client's certificate and its key.
    pub(super) identity: Option<(PathBuf, PathBuf)>,
}

/// What happens to the keys that are here already.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Start {
    /// There must be none.
    Empty,
    Replace,
    Merge,
    /// They are those of etcd before this revision.
    From(i64),
}

impl Plan {
    pub(crate) fn parse(arguments: &Arguments) -> Result<Self, String> {
        if arguments.word(0) != Some(b"etcd") {
            return Err("expected import etcd ENDPOINT, import redis SOURCE, or import file FILE".to_owned());
        }
        if arguments.has("--dry-run") {
            return Err("--dry-run applies only to `import file` and `import redis`".to_owned());
        }
        let needs = [
            ("--etcd-password-file", "--etcd-user"),
            ("--etcd-cert", "--etcd-key"),
            ("--etcd-key", "--etcd-cert"),
            ("--etcd-cert", "--etcd-cacert"),
        ];
        if let Some((flag, other)) = needs.iter().find(|(flag, other)| arguments.has(flag) && !arguments.has(other)) {
            return Err(format!("{flag} needs {other}"));
        }
        let user = arguments.value("--etcd-user").map(|user| String::from_utf8_lossy(user).into_owned());
        if user.as_ref().is_some_and(|user| user.contains(':')) {
            return Err("--etcd-user takes only the name; pass the password by --etcd-password-file".to_owned());
        }
        let file = |flag| arguments.path(flag);
        let endpoints = arguments.word(1).unwrap_or_default().split(|byte| *byte == b',');
        Ok(Self {
            endpoints: endpoints
                .map(|text| endpoint(text, arguments.has("--etcd-cacert")))
                .collect::<Result<_, _>>()?,
            prefix: preflight::prefix(arguments)?,
            start: start(arguments)?,
            is_once: arguments.has("--once"),
            user,
            password_file: file("--etcd-password-file")?,
            ca: file("--etcd-cacert")?,
            identity: file("--etcd-cert")?.zip(file("--etcd-key")?),
        })
    }
}

fn start(arguments: &Arguments) -> Result<Start, String> {
    arguments.at_most_one_of(&["--replace", "--merge", "--from"])?;
    if arguments.has("--from") {
        // The first change of an etcd has revision 2.
        Ok(Start::From(arguments.number("--from", 2, 2, i64::MAX.cast_unsigned())?.cast_signed()))
    } else if arguments.has("--replace") {
        Ok(Start::Replace)
    } else {
        Ok(if arguments.has("--merge") { Start::Merge } else { Start::Empty })
    }
}

/// Returns the `HOST:PORT` of an endpoint as `etcdctl` takes it.
fn endpoint(text: &[u8], has_ca: bool) -> Result<String, String> {
    let url = str::from_utf8(text).unwrap_or_default();
    if url.contains('@') {
        return Err("ENDPOINT takes no credentials; pass --etcd-user".to_owned());
    }
    let address = match (url.split_once("://"), has_ca) {
        (Some(("https", _)), false) => return Err("https needs --etcd-cacert, the CA that verifies etcd".to_owned()),
        (Some(("http", _)), true) => return Err("--etcd-cacert needs an endpoint with https, not http".to_owned()),
        (Some(("http" | "https", address)), _) => address.trim_end_matches('/'),
        _ => url,
    };
    let is_valid = kv_client::internal::host_of(address).is_some() && !address.contains('/');
    let invalid = || format!("invalid ENDPOINT {}: expected HOST:PORT, as in 127.0.0.1:2379", printable(text));
    is_valid.then(|| address.to_owned()).ok_or_else(invalid)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::parser::tests::{assert_usage, parse};

    fn plan(arguments: &str) -> Plan {
        parse(&format!("import {arguments}")).downcast::<Plan>().unwrap().clone()
    }

    #[test]
    fn endpoints_are_written_as_for_etcdctl() {
        assert_eq!(plan("etcd http://a:1/,[::1]:2").endpoints, ["a:1", "[::1]:2"]);
        assert_eq!(plan("etcd https://a:1 --etcd-cacert ca.pem").endpoints, ["a:1"]);
    }

    #[test]
    fn mistakes_are_explained_and_show_no_password() {
        for (arguments, wanted) in [
            ("consul a:1", "expected import etcd"),
            ("etcd a", "invalid ENDPOINT a"),
            ("etcd unix://a:1", "invalid ENDPOINT"),
            ("etcd http://root:hunter2@a:1", "no credentials"),
            ("etcd a:1 --etcd-user root:hunter2", "only the name"),
            ("etcd https://a:1", "needs --etcd-cacert"),
            ("etcd http://a:1 --etcd-cacert ca.pem", "with https"),
            ("etcd a:1 --etcd-cert c --etcd-cacert ca.pem", "--etcd-cert needs --etcd-key"),
            ("etcd a:1 --merge --from 7", "either --merge or --from"),
            ("etcd a:1 --replace --prefix ''", "matches every key"),
        ] {
            let message = assert_usage(&format!("import {arguments}"), wanted);
            assert!(!message.contains("hunter2"), "{arguments}: {message}");
        }
    }
}
