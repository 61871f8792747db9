//! What the page asks for.

use std::fmt::Display;
use std::ops::RangeInclusive;
use std::str::FromStr;

use bytes::Bytes;
use hyper::{Method, Uri};
use redis_engine::inspect::{Cursor, MAX_ITEMS, Part};
use redis_state::layout::DATABASES;

use crate::gateways::kv::REDIS_PATH;
use crate::gateways::kv::call::Query;
use crate::gateways::kv::failure::Failure;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Call {
    /// `GET databases`: the number of keys in each.
    Databases,
    /// `GET keys?prefix`: a page of a folder.
    List { database: u8, prefix: Bytes, cursor: Cursor, limit: usize },
    /// `GET keys?search`: a page of the keys that contain a text.
    Search { database: u8, text: Bytes, cursor: Cursor, limit: usize },
    /// `GET key`: a page of its contents.
    Read { database: u8, key: Bytes, part: Part, offset: u32 },
    /// `DELETE key`.
    DeleteKey { database: u8, key: Bytes },
    /// `DELETE keys`: one batch of a folder's keys.
    DeleteFolder { database: u8, prefix: Bytes, from: Bytes },
}

impl Call {
    pub(super) fn parse(method: &Method, uri: &Uri) -> Result<Self, Failure> {
        let mut query = Query::parse(uri.query().unwrap_or_default())?;
        let call = match (method, uri.path().strip_prefix(REDIS_PATH).unwrap_or_default()) {
            (&Method::GET, "databases") => Self::Databases,
            (&Method::GET, "keys") => query.listing()?,
            (&Method::GET, "key") => Self::Read {
                database: query.database()?,
                key: query.required("key")?,
                part: query.part()?,
                offset: query.number("offset", 0..=u32::MAX)?.unwrap_or(0),
            },
            (&Method::DELETE, "key") => Self::DeleteKey { database: query.database()?, key: query.required("key")? },
            (&Method::DELETE, "keys") => {
                let prefix = query.required("prefix")?;
                if prefix.is_empty() {
                    return Err(Failure::usage("the prefix is empty; to delete all keys, use FLUSHDB"));
                }
                Self::DeleteFolder { database: query.database()?, prefix, from: query.optional("from") }
            }
            _ => return Err(Failure::usage("unknown request; reload the data browser, or use a Redis client")),
        };
        query.finish().map(|()| call)
    }
}

impl Query {
    fn listing(&mut self) -> Result<Call, Failure> {
        let database = self.database()?;
        let skip = self.number("skip", 0..=usize::MAX)?.unwrap_or(0);
        let cursor = Cursor { from: self.optional("from"), skip };
        let limit = self.number("limit", 1..=MAX_ITEMS)?.unwrap_or(MAX_ITEMS);
        Ok(match self.take("search") {
            Some(text) => Call::Search { database, text: text.into(), cursor, limit },
            None => Call::List { database, prefix: self.optional("prefix"), cursor, limit },
        })
    }

    fn part(&mut self) -> Result<Part, Failure> {
        match self.take("part").as_deref() {
            None | Some(b"elements") => Ok(Part::Elements),
            Some(b"groups") => Ok(Part::Groups),
            Some(b"consumers") => self.required("group").map(Part::Consumers),
            Some(b"pending") => self.required("group").map(Part::Pending),
            Some(_) => Err(Failure::usage("invalid part: expected elements, groups, consumers or pending")),
        }
    }

    fn database(&mut self) -> Result<u8, Failure> {
        self.number("db", 0..=DATABASES - 1)?.ok_or_else(|| missing("db"))
    }

    fn number<T>(&mut self, name: &'static str, valid: RangeInclusive<T>) -> Result<Option<T>, Failure>
    where
        T: FromStr + PartialOrd + Display,
    {
        let expected = format!("{} to {}", valid.start(), valid.end());
        self.value(name, &expected, |text| text.parse().ok().filter(|number| valid.contains(number)))
    }

    fn required(&mut self, name: &'static str) -> Result<Bytes, Failure> {
        self.take(name).map(Bytes::from).ok_or_else(|| missing(name))
    }

    fn optional(&mut self, name: &'static str) -> Bytes {
        self.take(name).unwrap_or_default().into()
    }
}

fn missing(name: &str) -> Failure {
    Failure::usage(format!("the parameter {name} is missing"))
}
