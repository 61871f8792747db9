//! The URL of a Redis, as `redis-cli -u` reads it. No message repeats a part of it, which may be a password.

use kv_client::Password;

use crate::arguments::number;

const DEFAULT_HOST: &str = "127.0.0.1";
const DEFAULT_PORT: u16 = 6379;
const EXPECTED: &str = "expected redis://[[USER:]PASSWORD@]HOST[:PORT][/DATABASE], or the same with rediss";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Url {
    pub(super) has_tls: bool,
    pub(super) login: Login,
    pub(super) names_host: bool,
    /// `HOST:PORT`.
    pub(super) address: String,
    pub(super) database: Option<u32>,
}

/// What stands before the `@`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Login {
    None,
    /// The password, as for `redis-cli`; but the user if a password comes from elsewhere.
    Word(Password),
    /// `USER:`.
    User(Vec<u8>),
    Complete {
        user: Option<Vec<u8>>,
        password: Password,
    },
}

impl Url {
    pub(super) fn parse(text: &[u8]) -> Result<Self, String> {
        let (scheme, rest) = str::from_utf8(text).ok().and_then(|text| text.split_once("://")).ok_or(EXPECTED)?;
        let has_tls = match &*scheme.to_ascii_lowercase() {
            "redis" | "valkey" => false,
            "rediss" | "valkeys" => true,
            _ => return Err(EXPECTED.to_owned()),
        };
        let (login, place) = rest.rsplit_once('@').unwrap_or(("", rest));
        // The URLs of applications often end in options for their library.
        let (place, options) = place.split_once('?').unwrap_or((place, ""));
        if options.split('&').any(|option| matches!(option.split('=').next(), Some("db" | "username" | "password"))) {
            return Err(EXPECTED.to_owned());
        }
        let (address, database) = place.split_once('/').unwrap_or((place, ""));
        let database = Some(database.trim_end_matches('/')).filter(|digits| !digits.is_empty());
        let names_host = !address.is_empty() && !address.starts_with(':');
        let address = if names_host { address.to_owned() } else { format!("{DEFAULT_HOST}{address}") };
        Ok(Self {
            has_tls,
            login: Login::parse(login)?,
            names_host,
            address: with_port(address).ok_or(EXPECTED)?,
            database: database.map(|digits| number(digits.as_bytes()).ok_or(EXPECTED)).transpose()?,
        })
    }
}

impl Login {
    fn parse(text: &str) -> Result<Self, String> {
        let secret = |text| decoded(text)?.map(Password::new).transpose().map_err(|error| error.to_string());
        let Some((user, password)) = text.split_once(':') else {
            return Ok(secret(text)?.map_or(Self::None, Self::Word));
        };
        Ok(match (decoded(user)?, secret(password)?) {
            (user, Some(password)) => Self::Complete { user, password },
            (user, None) => user.map_or(Self::None, Self::User),
        })
    }
}

fn with_port(address: String) -> Option<String> {
    let has_port = address.contains(':') && !address.ends_with(']');
    let address = if has_port { address } else { format!("{address}:{DEFAULT_PORT}") };
    (kv_client::internal::host_of(&address).is_some() && !address.contains('#')).then_some(address)
}

/// Undoes the percent-encoding of a part of a URL. An empty part is `None`.
fn decoded(text: &str) -> Result<Option<Vec<u8>>, &'static str> {
    let mut parts = text.split('%');
    let mut bytes = Vec::from(parts.next().unwrap_or_default());
    for part in parts {
        let escape = part.split_at_checked(2).filter(|(digits, _)| !digits.starts_with('+'));
        let escape = escape.and_then(|(digits, rest)| Some((u8::from_str_radix(digits, 16).ok()?, rest)));
        let (byte, rest) = escape.ok_or("write % in a user or password as %25")?;
        bytes.push(byte);
        bytes.extend(rest.bytes());
    }
    Ok((!bytes.is_empty()).then_some(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_is_written_as_for_redis_cli() {
        let secret = |text: &str| Password::new(text).unwrap();
        let complete = |user: Option<&str>, text| Login::Complete { user: user.map(Vec::from), password: secret(text) };
        for (text, login, address, database) in [
            ("rediss://app:a%2Fb@c:d@[::1]:7/15", complete(Some("app"), "a/b@c:d"), "[::1]:7", Some(15)),
            ("redis://:secret@cache/", complete(None, "secret"), "cache:6379", None),
            ("REDIS://secret@cache/2?timeout=5", Login::Word(secret("secret")), "cache:6379", Some(2)),
            ("valkey://app:@[::1]", Login::User("app".into()), "[::1]:6379", None),
            ("redis:///3", Login::None, "127.0.0.1:6379", Some(3)),
        ] {
            let url = Url::parse(text.as_bytes()).unwrap();
            assert_eq!((url.login, &*url.address, url.database), (login, address, database), "{text}");
            assert_eq!(url.has_tls, text.starts_with("rediss"));
        }
    }
}
