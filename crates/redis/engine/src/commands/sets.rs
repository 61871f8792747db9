//! Sets. A member is an element of the collection, without a value. See also `algebra` and `random`.

use super::scan::scan_collection;
use crate::args::Args;
use crate::command::{FIRST, FIRST_TWO, GROW, READ, WRITE, data, large};
use crate::db::{Class, Collection, Db, Kind};
use crate::error::Result;
use crate::response::{Form, Response, Shape};
use crate::server::Command;

pub(super) const COMMANDS: &[Command] = &[
    data("sadd", -3, GROW, FIRST, sadd),
    data("srem", -3, WRITE, FIRST, srem),
    data("smove", 4, WRITE, FIRST_TWO, smove),
    data("scard", 2, READ, FIRST, |db, args| find(db, args).map(|set| db.len(&set).into())),
    data("sismember", 3, READ, FIRST, sismember),
    large("smismember", -3, READ, FIRST, smismember),
    large("smembers", 2, READ, FIRST, smembers),
    large("sscan", -3, READ, FIRST, sscan),
];

fn find(db: &mut Db, args: &mut Args<'_>) -> Result<Collection> {
    db.collection(args.bytes()?, Kind::Set)
}

/// Returns whether the member is new. If it is not, nothing is written, and `WATCH` sees no change.
fn add(db: &mut Db, set: &mut Collection, member: &[u8]) -> bool {
    db.get(set, member).is_none() && db.put(set, member, &[])
}

fn sadd(db: &mut Db, args: &mut Args<'_>) -> Result {
    let mut set = find(db, args)?;
    let added = args.rest().iter().filter(|member| add(db, &mut set, member)).count();
    if added > 0 {
        db.notify(Class::Set, "sadd", &set.key);
    }
    Ok(added.into())
}

fn srem(db: &mut Db, args: &mut Args<'_>) -> Result {
    let set = find(db, args)?;
    let removed = args.rest().iter().filter(|member| db.delete(&set, member)).count();
    if removed > 0 {
        db.notify(Class::Set, "srem", &set.key);
    }
    Ok(removed.into())
}

fn smove(db: &mut Db, args: &mut Args<'_>) -> Result {
    let source = find(db, args)?;
    if !source.exists() {
        return Ok(false.into());
    }
    let (mut destination, member) = (find(db, args)?, args.bytes()?);
    let is_member = db.get(&source, member).is_some();
    if is_member && source != destination {
        db.delete(&source, member);
        db.notify(Class::Set, "srem", &source.key);
        // Redis announces the end of the source before the change of the destination.
        db.delete_empty_collections();
        if add(db, &mut destination, member) {
            db.notify(Class::Set, "sadd", &destination.key);
        }
    }
    Ok(is_member.into())
}

fn sismember(db: &mut Db, args: &mut Args<'_>) -> Result {
    let set = find(db, args)?;
    Ok(db.get(&set, args.bytes()?).is_some().into())
}

fn smismember(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let set = find(db, args)?;
    db.build(Shape::Array, args.rest().iter().map(|member| db.get(&set, member).is_some()))
}

fn smembers(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let set = find(db, args)?;
    Ok(db.list_all(&set, Form::SET))
}

fn sscan(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let all = |db: &Db, set: &Collection| 0..db.len(set);
    scan_collection(db, args, Kind::Set, all, |db, set, ranks, scan, found| {
        found.extend(db.pairs(set, ranks).map(|(member, _)| member).filter(|member| scan.matches(db, member)))
    })
}
