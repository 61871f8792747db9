//! What a request asks for. A parameter that does not apply is an error, so that a misspelled one changes nothing.

use std::collections::BTreeMap;

use bytes::Bytes;
use hyper::header::{self, HeaderMap};
use hyper::{Method, StatusCode, Uri};
use kv_client::{Consistency, Keys, PutLease, Revision};
use kv_store::protocol::{History, HistoryPlace};
use kv_store::{MAX_KEYS_PER_COMMAND, MAX_TTL_MS};
use percent_encoding::percent_decode_str;

use super::failure::Failure;
use super::rights;
use crate::units::{parse_duration, shorten};

/// The size of a page if the request names none.
const DEFAULT_LIMIT: u64 = 1_000;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Call {
    Get { key: Bytes, when: When },
    Put { key: Bytes, lease: PutLease },
    Delete { key: Bytes },
    DeletePrefix { prefix: Bytes },
    List(List),
    History { wanted: History, consistency: Consistency },
    Watch(Watch),
    Rights,
}

/// The state that a read sees.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct When {
    pub(super) revision: Option<Revision>,
    pub(super) consistency: Consistency,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct List {
    pub(super) prefix: Bytes,
    /// The first key, inclusive.
    pub(super) from: Bytes,
    pub(super) limit: u64,
    pub(super) keys_only: bool,
    /// Keys that have it after the prefix are counted under the part up to it. Empty: none.
    pub(super) separator: Bytes,
    /// What a key must contain after the prefix, in any letter case. Empty: anything.
    pub(super) search: Bytes,
    pub(super) when: When,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Watch {
    pub(super) keys: Keys,
    /// The first event; `None`: the next one.
    pub(super) start: Option<HistoryPlace>,
}

impl Call {
    pub(super) fn parse(method: &Method, uri: &Uri, headers: &HeaderMap) -> Result<Self, Failure> {
        let mut query = Query::parse(uri.query().unwrap_or_default())?;
        if uri.path() == rights::PATH {
            if method != Method::GET {
                return Err(Failure::new(StatusCode::METHOD_NOT_ALLOWED, "usage", "use GET"));
            }
            return query.finish().map(|()| Self::Rights);
        }

        let path = uri.path().strip_prefix("/kv/").unwrap_or_default();
        // Clients remove `.` and `..` from paths, so a key may continue in the query.
        let key: Bytes = percent_decode_str(path).chain(query.take("key").unwrap_or_default()).collect();
        let call = match *method {
            Method::GET | Method::HEAD if query.switch("list")? => Self::List(query.list(key)?),
            Method::GET if query.switch("watch")? => Self::Watch(query.watch(key, headers)?),
            Method::GET | Method::HEAD if query.switch("history")? => {
                let When { revision, consistency } = query.when()?;
                let start = revision.map_or(HistoryPlace::LATEST, HistoryPlace::at);
                let wanted = History { keys: Keys::Key(checked(key)?), start, limit: query.limit()? };
                Self::History { wanted, consistency }
            }
            Method::GET | Method::HEAD => Self::Get { key: checked(key)?, when: query.when()? },
            Method::PUT => {
                check_is_value(headers)?;
                Self::Put { key: checked(key)?, lease: query.lease()? }
            }
            Method::DELETE if query.switch("prefix")? => {
                // A variable that a script has not set must not empty the store.
                if key.is_empty() {
                    return Err(Failure::usage("the prefix is empty; to delete all keys, use: raftctl del --all"));
                }
                Self::DeletePrefix { prefix: key }
            }
            Method::DELETE => Self::Delete { key: checked(key)? },
            _ => {
                let message = "use GET, PUT or DELETE, as in: curl -X PUT --data-binary VALUE URL";
                return Err(Failure::new(StatusCode::METHOD_NOT_ALLOWED, "usage", message));
            }
        };
        query.finish().map(|()| call)
    }
}

/// Refuses a body that is a part of the value, or has it wrapped: stored as it is, it would be the wrong value.
fn check_is_value(headers: &HeaderMap) -> Result<(), Failure> {
    let text_of =
        |name| headers.get(name).map(|value| String::from_utf8_lossy(value.as_bytes()).trim().to_ascii_lowercase());
    let unsupported = |message| Err(Failure::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "usage", message));
    // RFC 9110, section 14.5.
    if headers.contains_key(header::CONTENT_RANGE) {
        return Err(Failure::usage("a value cannot be written in parts; send all of it, without Content-Range"));
    }
    if text_of(header::CONTENT_ENCODING).is_some_and(|coding| !["", "identity"].contains(&coding.as_str())) {
        return unsupported(
            "a value is stored as it is sent; unpack it, or omit Content-Encoding to store the packed bytes",
        );
    }
    if text_of(header::CONTENT_TYPE).is_some_and(|media_type| media_type.starts_with("multipart/form-data")) {
        return unsupported("the body is a form; send the value itself, as in: curl -T FILE URL");
    }
    Ok(())
}

fn checked(key: Bytes) -> Result<Bytes, Failure> {
    if key.is_empty() {
        Err(Failure::usage("the key is empty; use /kv/KEY, or /kv/?list for all keys"))
    } else {
        Ok(key)
    }
}

/// The parameters that have not been used yet. Their values are bytes, as keys are.
pub(super) struct Query {
    left: BTreeMap<String, Vec<u8>>,
    /// The names that were asked for.
    known: Vec<&'static str>,
}

impl Query {
    pub(super) fn parse(text: &str) -> Result<Self, Failure> {
        let mut left = BTreeMap::new();
        for pair in text.split('&').filter(|pair| !pair.is_empty()) {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            if left.insert(name.to_owned(), percent_decode_str(&value.replace('+', " ")).collect()).is_some() {
                return Err(Failure::usage(format!("the parameter {} is given more than once", shorten(name))));
            }
        }
        Ok(Self { left, known: Vec::new() })
    }

    pub(super) fn take(&mut self, name: &'static str) -> Option<Vec<u8>> {
        self.known.push(name);
        self.left.remove(name)
    }

    /// The value of a parameter, as `parse` reads it.
    pub(super) fn value<T>(
        &mut self,
        name: &'static str,
        expected: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<T>, Failure> {
        let Some(value) = self.take(name) else { return Ok(None) };
        let text = String::from_utf8_lossy(&value);
        parse(&text)
            .map(Some)
            .ok_or_else(|| Failure::usage(format!("invalid {name}={}: expected {expected}", shorten(&text))))
    }

    fn switch(&mut self, name: &'static str) -> Result<bool, Failure> {
        let is_on = |text: &str| match text {
            "" | "true" | "True" | "1" => Some(true),
            "false" | "False" | "0" => Some(false),
            _ => None,
        };
        Ok(self.value(name, "no value, true or false", is_on)?.unwrap_or(false))
    }

    fn revision(&mut self) -> Result<Option<Revision>, Failure> {
        self.value("rev", "a revision", parse_revision)
    }

    fn when(&mut self) -> Result<When, Failure> {
        let consistency = self.value("read", "linearizable, lease or local", |text| match text {
            "linearizable" => Some(Consistency::Linearizable),
            "lease" => Some(Consistency::Lease),
            "local" => Some(Consistency::Local),
            _ => None,
        })?;
        Ok(When { revision: self.revision()?, consistency: consistency.unwrap_or(Consistency::Linearizable) })
    }

    fn limit(&mut self) -> Result<u64, Failure> {
        let within = |text: &str| text.parse().ok().filter(|limit| (1..=MAX_KEYS_PER_COMMAND as u64).contains(limit));
        Ok(self.value("limit", &format!("1 to {MAX_KEYS_PER_COMMAND}"), within)?.unwrap_or(DEFAULT_LIMIT))
    }

    fn lease(&mut self) -> Result<PutLease, Failure> {
        let lease = self.value("ttl", "1ms to a year, such as 500ms, 30s, 5m or 1h; or keep", |text| {
            if text == "keep" { Some(PutLease::Keep) } else { parse_ttl(text).map(|ttl_ms| PutLease::Own { ttl_ms }) }
        })?;
        Ok(lease.unwrap_or(PutLease::None))
    }

    fn list(&mut self, prefix: Bytes) -> Result<List, Failure> {
        let [from, separator, search] =
            ["from", "separator", "search"].map(|name| Bytes::from(self.take(name).unwrap_or_default()));
        if !separator.is_empty() && !search.is_empty() {
            return Err(Failure::usage("pass either separator or search, not both"));
        }
        Ok(List {
            prefix,
            from,
            limit: self.limit()?,
            keys_only: self.switch("keys")?,
            separator,
            search,
            when: self.when()?,
        })
    }

    fn watch(&mut self, key: Bytes, headers: &HeaderMap) -> Result<Watch, Failure> {
        let keys = if self.switch("exact")? { Keys::Key(checked(key)?) } else { Keys::Prefix(key) };
        let named = self.revision()?.map(|revision| HistoryPlace::at(revision.next()));
        // A client that reconnects repeats its first URL.
        let Some(id) = headers.get("last-event-id").filter(|id| !id.is_empty()) else {
            return Ok(Watch { keys, start: named });
        };
        let start = id.to_str().ok().and_then(place_after);
        let start = start.ok_or_else(|| Failure::usage("invalid Last-Event-ID: expected the id of an event"))?;
        Ok(Watch { keys, start: Some(start) })
    }

    pub(super) fn finish(self) -> Result<(), Failure> {
        let Some(unknown) = self.left.keys().next() else { return Ok(()) };
        Err(Failure::usage(format!(
            "unknown parameter {}; this request takes {}",
            shorten(unknown),
            self.known.join(", ")
        )))
    }
}

/// A TTL in milliseconds.
fn parse_ttl(text: &str) -> Option<u64> {
    let ttl_ms = parse_duration(text).ok()?.as_millis();
    ttl_ms.try_into().ok().filter(|ttl_ms| (1..=MAX_TTL_MS).contains(ttl_ms))
}

/// No store comes near the limit, and it leaves room to count on.
fn parse_revision(text: &str) -> Option<Revision> {
    text.parse().ok().filter(|revision| *revision < u64::MAX).map(Revision)
}

/// The place after the event with this ID: `REVISION` for the last event of a revision, else `REVISION.NUMBER`.
fn place_after(id: &str) -> Option<HistoryPlace> {
    match id.split_once('.') {
        Some((revision, number)) => {
            Some(HistoryPlace { revision: parse_revision(revision)?, skipped: number.parse().ok()? })
        }
        None => Some(HistoryPlace::at(parse_revision(id)?.next())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(method: Method, uri: &str) -> Result<Call, String> {
        Call::parse(&method, &uri.parse().unwrap(), &HeaderMap::new()).map_err(|failure| failure.message)
    }

    #[test]
    fn a_key_is_any_bytes_in_the_path_and_the_query() {
        for (uri, key) in [
            ("/kv/a/b+c%20d", &b"a/b+c d"[..]),
            ("/kv//registry/", b"/registry/"),
            ("/kv/%FF%00%2F%zz", b"\xff\0/%zz"),
            ("/kv/a/?key=..%2B+%FF", b"a/..+ \xff"),
        ] {
            assert_eq!(parse(Method::DELETE, uri), Ok(Call::Delete { key: key.into() }), "{uri}");
        }
    }

    #[test]
    fn a_ttl_has_a_unit() {
        for (ttl, ttl_ms) in [("500ms", 500), ("30s", 30_000), ("5m", 300_000), ("24h", 86_400_000), ("1d", 86_400_000)]
        {
            let lease = PutLease::Own { ttl_ms };
            assert_eq!(parse(Method::PUT, &format!("/kv/a?ttl={ttl}")), Ok(Call::Put { key: "a".into(), lease }));
        }
    }

    #[test]
    fn a_body_that_is_not_the_value_is_refused() {
        let put = |name: &'static str, value: &str| {
            let headers = HeaderMap::from_iter([(name.parse().unwrap(), value.parse().unwrap())]);
            Call::parse(&Method::PUT, &"/kv/a".parse().unwrap(), &headers).map_err(|failure| failure.message)
        };
        assert!(put("content-range", "bytes 6-9/10").unwrap_err().contains("without Content-Range"));
        assert!(put("content-encoding", "gzip").unwrap_err().contains("unpack it"));
        assert!(put("content-type", "Multipart/Form-Data; boundary=x").unwrap_err().contains("curl -T"));
        assert!(put("content-encoding", "identity").is_ok() && put("content-type", "application/gzip").is_ok());
    }

    #[test]
    fn mistakes_are_explained() {
        for (method, uri, wanted) in [
            (Method::GET, "/kv", "/kv/?list for all keys"),
            (Method::POST, "/kv/a", "curl -X PUT"),
            (Method::PUT, "/kv/a?ttl=30", "invalid ttl=30: expected 1ms to a year"),
            (Method::PUT, "/kv/a?ttl=0s", "invalid ttl=0s"),
            (Method::PUT, "/kv/a?tll=30s", "unknown parameter tll; this request takes key, ttl"),
            (Method::DELETE, "/kv/a?list", "unknown parameter list"),
            (Method::GET, "/kv/a?list&watch", "unknown parameter watch"),
            (Method::GET, "/kv/a?rev=1&rev=2", "more than once"),
            (Method::GET, "/kv/a?watch&rev=18446744073709551615", "invalid rev"),
            (Method::GET, "/kv/a?list&limit=0", "expected 1 to 10000"),
        ] {
            let message = parse(method, uri).unwrap_err();
            assert!(message.contains(wanted), "{uri}: {message}");
        }
    }
}
