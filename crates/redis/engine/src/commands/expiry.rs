//! The deadlines of keys. They are stored as times of the wall clock, so a key also expires while the cluster is down.

use bytes::Bytes;
use redis_resp::Reply;

use crate::args::Args;
use crate::command::{FIRST, READ, WRITE, data};
use crate::db::{Class, Db};
use crate::error::{Error, Result};
use crate::server::Command;

pub(super) const COMMANDS: &[Command] = &[
    data("expire", -3, WRITE, FIRST, |db, args| expire(db, args, Time::SECONDS)),
    data("pexpire", -3, WRITE, FIRST, |db, args| expire(db, args, Time::MILLISECONDS)),
    data("expireat", -3, WRITE, FIRST, |db, args| expire(db, args, Time::UNIX_SECONDS)),
    data("pexpireat", -3, WRITE, FIRST, |db, args| expire(db, args, Time::UNIX_MILLISECONDS)),
    data("ttl", 2, READ, FIRST, |db, args| ttl(db, args, Time::SECONDS)),
    data("pttl", 2, READ, FIRST, |db, args| ttl(db, args, Time::MILLISECONDS)),
    data("expiretime", 2, READ, FIRST, |db, args| ttl(db, args, Time::UNIX_SECONDS)),
    data("pexpiretime", 2, READ, FIRST, |db, args| ttl(db, args, Time::UNIX_MILLISECONDS)),
    data("persist", 2, WRITE, FIRST, |db, args| persist(db, args.bytes()?).map(Reply::from)),
];

/// How a command states a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Time {
    unit_ms: i64,
    is_from_now: bool,
}

impl Time {
    pub(super) const SECONDS: Self = Self { unit_ms: 1_000, is_from_now: true };
    pub(super) const MILLISECONDS: Self = Self { unit_ms: 1, is_from_now: true };
    pub(super) const UNIX_SECONDS: Self = Self { unit_ms: 1_000, is_from_now: false };
    pub(super) const UNIX_MILLISECONDS: Self = Self { unit_ms: 1, is_from_now: false };

    const fn origin_ms(self, db: &Db) -> i64 {
        if self.is_from_now { db.now_ms } else { 0 }
    }

    /// The deadline that `amount` states; `None` if that overflows.
    pub(super) fn deadline_ms(self, db: &Db, amount: i64) -> Option<i64> {
        amount.checked_mul(self.unit_ms)?.checked_add(self.origin_ms(db))
    }

    /// The amount that states a future deadline of a field.
    pub(super) const fn rounded_up(self, db: &Db, deadline_ms: i64) -> i64 {
        (deadline_ms - self.origin_ms(db) + self.unit_ms - 1) / self.unit_ms
    }
}

pub(super) fn invalid_time(args: &Args<'_>) -> Error {
    Error::new(format_args!("invalid expire time in '{}' command", args.command))
}

fn expire(db: &mut Db, args: &mut Args<'_>, time: Time) -> Result {
    let (key, amount) = (args.bytes()?, args.bytes()?);
    let [mut nx, mut xx, mut gt, mut lt] = [false; 4];
    for option in args.rest() {
        match &*option.to_ascii_lowercase() {
            b"nx" => nx = true,
            b"xx" => xx = true,
            b"gt" => gt = true,
            b"lt" => lt = true,
            _ => return Err(Error::of_parts(&[b"ERR Unsupported option ", option])),
        }
    }
    if nx && (xx || gt || lt) {
        return Err(Error::fixed("ERR NX and XX, GT or LT options at the same time are not compatible"));
    }
    if gt && lt {
        return Err(Error::fixed("ERR GT and LT options at the same time are not compatible"));
    }
    let deadline_ms = time.deadline_ms(db, crate::args::integer(amount)?).ok_or_else(|| invalid_time(args))?;
    // A key without a deadline counts as having the latest.
    let is_excluded = |old_ms: Option<i64>| match old_ms {
        Some(old_ms) => nx || (gt && deadline_ms <= old_ms) || (lt && deadline_ms >= old_ms),
        None => xx || gt,
    };
    if db.head(key)?.is_none_or(|head| is_excluded(head.deadline_ms)) {
        return Ok(false.into());
    }
    expire_at(db, key, deadline_ms).map(|()| true.into())
}

/// Gives a key a deadline, or deletes it if that has come.
pub(super) fn expire_at(db: &mut Db, key: &Bytes, deadline_ms: i64) -> Result<()> {
    if deadline_ms <= db.now_ms {
        db.delete_key(key)?;
        db.notify(Class::Generic, "del", key);
    } else if let Some(head) = db.head(key)? {
        db.set_deadline(key, head, Some(deadline_ms));
        db.notify(Class::Generic, "expire", key);
    }
    Ok(())
}

fn ttl(db: &mut Db, args: &mut Args<'_>, time: Time) -> Result {
    let rounded = |milliseconds: i64| milliseconds / time.unit_ms + i64::from(milliseconds % time.unit_ms >= 500);
    Ok(Reply::Integer(match db.head(args.bytes()?)?.map(|head| head.deadline_ms) {
        None => -2,
        Some(None) => -1,
        Some(Some(deadline_ms)) => rounded(deadline_ms - time.origin_ms(db)),
    }))
}

/// Removes the deadline of a key. Returns whether it had one.
pub(super) fn persist(db: &mut Db, key: &Bytes) -> Result<bool> {
    let Some(head) = db.head(key)?.filter(|head| head.deadline_ms.is_some()) else { return Ok(false) };
    db.set_deadline(key, head, None);
    db.notify(Class::Generic, "persist", key);
    Ok(true)
}
