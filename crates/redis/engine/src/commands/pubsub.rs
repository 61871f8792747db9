//! Publish and subscribe. A message is delivered at most once, as in Redis.

use bytes::Bytes;
use redis_resp::Reply;

use super::introspection::help;
use crate::args::Args;
use crate::clients::Subscription::{self, Channel, Pattern, Shard};
use crate::clients::count_receivers;
use crate::command::{NO_KEYS, NO_SCRIPT, SUBSCRIBER, server};
use crate::environment::Right;
use crate::error::{Error, Result};
use crate::glob;
use crate::server::{Command, Server, channel_in_roles};
use crate::sessions::Edit;

pub(super) const COMMANDS: &[Command] = &[
    server("subscribe", -2, NO_SCRIPT | SUBSCRIBER, NO_KEYS, |server, args| subscribe(server, args, Channel)),
    server("psubscribe", -2, NO_SCRIPT | SUBSCRIBER, NO_KEYS, |server, args| subscribe(server, args, Pattern)),
    server("ssubscribe", -2, NO_SCRIPT | SUBSCRIBER, NO_KEYS, |server, args| subscribe(server, args, Shard)),
    server("unsubscribe", -1, NO_SCRIPT | SUBSCRIBER, NO_KEYS, |server, args| unsubscribe(server, args, Channel)),
    server("punsubscribe", -1, NO_SCRIPT | SUBSCRIBER, NO_KEYS, |server, args| unsubscribe(server, args, Pattern)),
    server("sunsubscribe", -1, NO_SCRIPT | SUBSCRIBER, NO_KEYS, |server, args| unsubscribe(server, args, Shard)),
    server("publish", 3, 0, NO_KEYS, |server, args| publish(server, args, false)),
    server("spublish", 3, 0, NO_KEYS, |server, args| publish(server, args, true)),
    server("pubsub|channels", -2, 0, NO_KEYS, |server, args| channels(server, args, Channel)),
    server("pubsub|shardchannels", -2, 0, NO_KEYS, |server, args| channels(server, args, Shard)),
    server("pubsub|numsub", -2, 0, NO_KEYS, |server, args| Ok(numsub(server, args, Channel))),
    server("pubsub|shardnumsub", -2, 0, NO_KEYS, |server, args| Ok(numsub(server, args, Shard))),
    server("pubsub|numpat", 2, 0, NO_KEYS, |server, _| Ok(server.channels.names(Pattern).count().into())),
    server("pubsub|help", 2, 0, NO_KEYS, help),
];

fn check(server: &Server, right: Right<'_>) -> Result<()> {
    let is_allowed = server.db.user.as_ref().is_none_or(|user| user.has(right));
    if is_allowed { Ok(()) } else { Err(Error::fixed("NOPERM No permissions to access a channel")) }
}

/// Each channel of a request gets a confirmation of its own. This sends all but the last, which is the command's reply.
fn confirm(server: &mut Server, args: &Args<'_>, kind: Subscription, name: Reply, earlier: Option<Reply>) -> Reply {
    if let Some(earlier) = earlier {
        server.clients.send(server.sender, earlier.into());
    }
    let kinds = if kind == Shard { &[Shard][..] } else { &[Channel, Pattern] };
    let count: usize = kinds.iter().map(|kind| server.channels.count_of(server.sender, *kind)).sum();
    Reply::Push(vec![args.command.into(), name, count.into()])
}

/// A pattern needs no right: it receives from those channels that the user may read.
fn subscribe(server: &mut Server, args: &mut Args<'_>, kind: Subscription) -> Result {
    if kind == Shard && server.client().last_command == "exec" {
        return Err(Error::fixed("ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client"));
    }
    let names = args.rest();
    names
        .iter()
        .filter(|_| kind != Pattern)
        .try_for_each(|name| check(server, Right::Read(&channel_in_roles(name))))?;
    server.address_messages()?;
    let last = names.iter().fold(None, |earlier, name| {
        server.channels.subscribe(server.sender, kind, name);
        server.client().note_edit(Edit::Subscribed(kind as u8, Bytes::copy_from_slice(name)));
        Some(confirm(server, args, kind, name.into(), earlier))
    });
    Ok(last.into())
}

fn unsubscribe(server: &mut Server, args: &mut Args<'_>, kind: Subscription) -> Result {
    let names = if args.is_empty() { server.channels.names_of(server.sender, kind) } else { args.rest().to_vec() };
    server.address_messages()?;
    let last = names.iter().fold(None, |earlier, name| {
        server.channels.unsubscribe(server.sender, kind, name);
        server.client().note_edit(Edit::Unsubscribed(kind as u8, Bytes::copy_from_slice(name)));
        Some(confirm(server, args, kind, name.into(), earlier))
    });
    Ok(last.unwrap_or_else(|| confirm(server, args, kind, Reply::Null, None)))
}

fn publish(server: &mut Server, args: &mut Args<'_>, is_shard: bool) -> Result {
    let (channel, message) = (args.bytes()?.clone(), args.bytes()?.clone());
    check(server, Right::Write(&channel_in_roles(&channel)))?;
    let receivers = count_receivers(&server.messages(is_shard, &channel, &message));
    server.db.publish(is_shard, channel, message);
    Ok(receivers.into())
}

fn channels(server: &mut Server, args: &mut Args<'_>, kind: Subscription) -> Result {
    let pattern = args.optional();
    args.end().map_err(|_| args.bad_options())?;
    let is_wanted = |name: &[u8]| pattern.is_none_or(|pattern| glob::matches(pattern, name, &server.db.time_limit));
    let names = server.channels.names(kind).filter(|name| is_wanted(name));
    Ok(Reply::array(names.filter(|name| check(server, Right::Read(&channel_in_roles(name))).is_ok())))
}

fn numsub(server: &mut Server, args: &mut Args<'_>, kind: Subscription) -> Reply {
    let counts = args.rest().iter().map(|name| [name.into(), server.channels.subscribers(kind, name).count().into()]);
    Reply::Array(counts.flatten().collect())
}
