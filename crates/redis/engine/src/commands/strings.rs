//! Strings and counters.

use bytes::Bytes;
use redis_resp::Reply;

use super::expiry::{Time, expire_at, invalid_time, persist};
use crate::args::{Args, integer};
use crate::command::{ALL, FIRST, GROW, Keys, READ, WRITE, data, large};
use crate::db::{Class, Db, Patch, StoredString};
use crate::error::{Error, NOT_A_FLOAT, OVERFLOW, Result, SYNTAX, WRONG_TYPE};
use crate::long_double::LongDouble;
use crate::response::{Response, Shape};
use crate::server::Command;

pub(super) const COMMANDS: &[Command] = &[
    data("get", 2, READ, FIRST, |db, args| Ok(db.string(args.bytes()?)?.into())),
    large("mget", -2, READ, ALL, mget),
    data("set", -3, GROW, FIRST, set),
    data("setnx", 3, GROW, FIRST, msetnx),
    data("setex", 4, GROW, FIRST, |db, args| setex(db, args, Time::SECONDS)),
    data("psetex", 4, GROW, FIRST, |db, args| setex(db, args, Time::MILLISECONDS)),
    data("mset", -3, GROW, Keys::Range(1, -1, 2), mset),
    data("msetnx", -3, GROW, Keys::Range(1, -1, 2), msetnx),
    data("getset", 3, GROW, FIRST, getset),
    data("getdel", 2, WRITE, FIRST, getdel),
    data("getex", -2, WRITE, FIRST, getex),
    data("strlen", 2, READ, FIRST, |db, args| Ok(db.string(args.bytes()?)?.map_or(0, StoredString::len).into())),
    data("append", 3, GROW, FIRST, append),
    data("getrange", 4, READ, FIRST, getrange),
    data("substr", 4, READ, FIRST, getrange),
    data("setrange", 4, GROW, FIRST, setrange),
    data("incr", 2, GROW, FIRST, |db, args| increment(db, args.bytes()?, 1)),
    data("decr", 2, GROW, FIRST, |db, args| increment(db, args.bytes()?, -1)),
    data("incrby", 3, GROW, FIRST, |db, args| increment(db, args.bytes()?, args.integer()?)),
    data("decrby", 3, GROW, FIRST, decrby),
    data("incrbyfloat", 3, GROW, FIRST, incrbyfloat),
];

fn mget(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let mut strings = db.builder();
    for key in args.rest() {
        match db.string(key) {
            Err(error) if error == WRONG_TYPE => strings.push(Reply::Null)?,
            found => strings.push(found?)?,
        }
    }
    Ok(strings.finish(Shape::Array))
}

/// What `SET` or `GETEX` does with the key's deadline.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Expiry<'a> {
    Keep,
    Remove,
    Set(Time, &'a Bytes),
}

/// Takes the value of an option that states a deadline. It may repeat an `earlier` one, but not contradict it.
fn expiry_option<'a>(word: &str, args: &mut Args<'a>, earlier: Option<Expiry<'_>>) -> Result<Expiry<'a>> {
    let time = match word {
        "ex" => Time::SECONDS,
        "px" => Time::MILLISECONDS,
        "exat" => Time::UNIX_SECONDS,
        "pxat" => Time::UNIX_MILLISECONDS,
        _ => return Err(SYNTAX),
    };
    if earlier.is_some_and(|earlier| !matches!(earlier, Expiry::Set(same, _) if same == time)) {
        return Err(SYNTAX);
    }
    Ok(Expiry::Set(time, args.bytes()?))
}

fn deadline_ms(db: &Db, args: &Args<'_>, time: Time, amount: &[u8]) -> Result<i64> {
    let amount = integer(amount)?;
    time.deadline_ms(db, amount).filter(|_| amount > 0).ok_or_else(|| invalid_time(args))
}

fn store(db: &mut Db, key: &Bytes, value: &[u8], deadline_ms: Option<i64>) -> Result<()> {
    db.set_string(key, value, deadline_ms)?;
    db.notify(Class::String, "set", key);
    if deadline_ms.is_some() {
        db.notify(Class::Generic, "expire", key);
    }
    Ok(())
}

fn set(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, value) = (args.bytes()?, args.bytes()?);
    let (mut must_exist, mut returns_old, mut expiry) = (None, false, None);
    while let Some(word) = args.keyword() {
        match &*word {
            "nx" if must_exist != Some(true) => must_exist = Some(false),
            "xx" if must_exist != Some(false) => must_exist = Some(true),
            "get" => returns_old = true,
            "keepttl" if matches!(expiry, None | Some(Expiry::Keep)) => expiry = Some(Expiry::Keep),
            _ => expiry = Some(expiry_option(&word, args, expiry)?),
        }
    }
    let deadline_ms = match expiry {
        Some(Expiry::Set(time, amount)) => Some(deadline_ms(db, args, time, amount)?),
        Some(Expiry::Keep | Expiry::Remove) | None => None,
    };
    let old = if returns_old { Some(Reply::from(db.read_string(key)?)) } else { None };
    if must_exist.is_some() && must_exist != Some(db.head(key)?.is_some()) {
        return Ok(old.unwrap_or(Reply::Null));
    }
    if expiry == Some(Expiry::Keep) {
        db.change_string(key, value)?;
        db.notify(Class::String, "set", key);
    } else {
        store(db, key, value, deadline_ms)?;
    }
    Ok(old.unwrap_or(Reply::OK))
}

fn setex(db: &mut Db, args: &mut Args<'_>, time: Time) -> Result {
    let (key, amount, value) = (args.bytes()?, args.bytes()?, args.bytes()?);
    store(db, key, value, Some(deadline_ms(db, args, time, amount)?)).map(|()| Reply::OK)
}

fn mset(db: &mut Db, args: &mut Args<'_>) -> Result {
    args.pairs()?.iter().try_for_each(|[key, value]| store(db, key, value, None)).map(|()| Reply::OK)
}

fn msetnx(db: &mut Db, args: &mut Args<'_>) -> Result {
    for [key, _] in args.clone().pairs()? {
        if db.head(key)?.is_some() {
            return Ok(false.into());
        }
    }
    mset(db, args).map(|_| true.into())
}

fn getset(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, value) = (args.bytes()?, args.bytes()?);
    let old = db.read_string(key)?.into();
    store(db, key, value, None).map(|()| old)
}

fn getdel(db: &mut Db, args: &mut Args<'_>) -> Result {
    let key = args.bytes()?;
    let old = db.read_string(key)?.into();
    if db.delete_key(key)? {
        db.notify(Class::Generic, "del", key);
    }
    Ok(old)
}

fn getex(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, mut expiry) = (args.bytes()?, None);
    while let Some(word) = args.keyword() {
        expiry = Some(match &*word {
            "persist" if matches!(expiry, None | Some(Expiry::Remove)) => Expiry::Remove,
            _ => expiry_option(&word, args, expiry)?,
        });
    }
    let Some(value) = db.read_string(key)?.map(Reply::from) else { return Ok(Reply::Null) };
    match expiry {
        Some(Expiry::Set(time, amount)) => expire_at(db, key, deadline_ms(db, args, time, amount)?)?,
        Some(Expiry::Remove) => _ = persist(db, key)?,
        Some(Expiry::Keep) | None => {}
    }
    Ok(value)
}

fn append(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, more) = (args.bytes()?, args.bytes()?);
    let old_len = db.string(key)?.unwrap_or_default().len();
    db.patch_string(key, &[Patch { start: old_len, bytes: more }])?;
    db.notify(Class::String, "append", key);
    Ok((old_len + more.len()).into())
}

/// Unlike the ranges of lists, one that ends before the string still has the first byte.
fn getrange(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, first, last) = (args.bytes()?, args.integer()?, args.integer()?);
    let value = db.string(key)?.filter(|_| !(last < first && first < 0)).unwrap_or_default();
    let absolute = |index: i64| if index < 0 { (index + value.len() as i64).max(0) } else { index } as usize;
    let part = value.read(absolute(first)..absolute(last) + 1);
    Ok(Reply::Bulk(part.into_owned().into()))
}

fn setrange(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, offset, part) = (args.bytes()?, args.integer()?, args.bytes()?);
    let start = usize::try_from(offset).map_err(|_| Error::fixed("ERR offset is out of range"))?;
    let old_len = db.string(key)?.unwrap_or_default().len();
    if part.is_empty() {
        return Ok(old_len.into());
    }
    db.patch_string(key, &[Patch { start, bytes: part }])?;
    db.notify(Class::String, "setrange", key);
    Ok(old_len.max(start + part.len()).into())
}

fn decrby(db: &mut Db, args: &mut Args<'_>) -> Result {
    increment(db, args.bytes()?, args.integer()?.checked_neg().ok_or(Error::fixed("ERR decrement would overflow"))?)
}

fn incrbyfloat(db: &mut Db, args: &mut Args<'_>) -> Result {
    let key = args.bytes()?;
    let old = db.string(key)?.map_or(Some(LongDouble::ZERO), |old| LongDouble::parse(&old.read_all()));
    let old = old.ok_or(NOT_A_FLOAT)?;
    let sum = old.sum_as_text(LongDouble::parse(args.bytes()?).ok_or(NOT_A_FLOAT)?)?;
    db.change_string(key, sum.as_bytes())?;
    db.notify(Class::String, "incrbyfloat", key);
    Ok(sum.into())
}

fn increment(db: &mut Db, key: &Bytes, amount: i64) -> Result {
    let old = db.string(key)?.map_or(Ok(0), |old| integer(&old.read_all()))?;
    let sum = old.checked_add(amount).ok_or(OVERFLOW)?;
    db.change_string(key, sum.to_string().as_bytes())?;
    db.notify(Class::String, "incrby", key);
    Ok(sum.into())
}
