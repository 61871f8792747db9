//! `CLIENT`: the connections of the whole cluster, since all of them end here.

use std::sync::Arc;

use bytes::Bytes;
use redis_resp::{Protocol, Reply};

use super::introspection::help;
use super::tracking::redirect_of;
use crate::args::Args;
use crate::clients::{Client, Close, Replies, Scope, Subscription};
use crate::closures::Reason;
use crate::command::{ADMIN, AUDITED, LOCAL, NO_KEYS, NO_SCRIPT, data, server};
use crate::db::Db;
use crate::environment::ClientId;
use crate::error::{Error, Result, SYNTAX};
use crate::server::{Command, Server};

pub(super) const COMMANDS: &[Command] = &[
    server("client|id", 2, NO_SCRIPT | LOCAL, NO_KEYS, |server, _| Ok(server.client().number.into())),
    server("client|getname", 2, NO_SCRIPT | LOCAL, NO_KEYS, getname),
    server("client|setname", 3, NO_SCRIPT | LOCAL, NO_KEYS, setname),
    server("client|setinfo", 4, NO_SCRIPT | LOCAL, NO_KEYS, setinfo),
    server("client|info", 2, NO_SCRIPT | LOCAL, NO_KEYS, |server, _| Ok(lines(server, |id, _| id == server.sender))),
    server("client|list", -2, NO_SCRIPT | LOCAL, NO_KEYS, list),
    server("client|kill", -3, ADMIN | AUDITED, NO_KEYS, kill),
    server("client|unblock", -3, ADMIN | AUDITED, NO_KEYS, unblock),
    server("client|reply", 3, NO_SCRIPT | LOCAL, NO_KEYS, reply),
    // No key is ever evicted, and none records its last use.
    data("client|no-evict", 3, NO_SCRIPT | LOCAL, NO_KEYS, on_or_off),
    data("client|no-touch", 3, NO_SCRIPT | LOCAL, NO_KEYS, on_or_off),
    server("client|help", 2, 0, NO_KEYS, help),
];

const MAX_NAME_BYTES: usize = 4 << 10;

/// The part of a name that appears in `CLIENT LIST`. Redis checks and prints it with C's functions, which stop at a zero byte.
fn listed(name: &[u8]) -> &[u8] {
    name.split(|byte| *byte == 0).next().unwrap_or_default()
}

/// Checks a name, which appears in `CLIENT LIST` between spaces.
pub(super) fn name(text: &[u8], what: &str) -> Result<Bytes> {
    if !listed(text).iter().all(u8::is_ascii_graphic) {
        return Err(Error::new(format_args!("{what} cannot contain spaces, newlines or special characters.")));
    }
    if text.len() > MAX_NAME_BYTES {
        return Err(Error::new(format_args!("{what} cannot be longer than {MAX_NAME_BYTES} bytes.")));
    }
    Ok(Bytes::copy_from_slice(text))
}

fn getname(server: &mut Server, _: &mut Args<'_>) -> Result {
    Ok(Some(server.client().name.clone()).filter(|name| !name.is_empty()).into())
}

fn setname(server: &mut Server, args: &mut Args<'_>) -> Result {
    server.client().name = name(args.bytes()?, "Client names")?;
    Ok(Reply::OK)
}

fn setinfo(server: &mut Server, args: &mut Args<'_>) -> Result {
    let (attribute, client) = (args.bytes()?, server.client());
    let field = match &*attribute.to_ascii_lowercase() {
        b"lib-name" => &mut client.library_name,
        b"lib-ver" => &mut client.library_version,
        _ => return Err(Error::of_parts(&[b"ERR Unrecognized option '", attribute, b"'"])),
    };
    *field = name(args.bytes()?, &String::from_utf8_lossy(attribute))?;
    Ok(Reply::OK)
}

fn lines(server: &Server, is_wanted: impl Fn(ClientId, &Client) -> bool) -> Reply {
    let clients = server.clients.connected().filter(|(id, client)| is_wanted(*id, client) && server.may_see(client));
    Reply::text(clients.map(|(id, client)| line(server, id, client)).collect::<String>())
}

fn line(server: &Server, id: ClientId, client: &Client) -> String {
    let Client { name, database, last_command, library_name, library_version, transaction, .. } = client;
    let [name, library_name, library_version] =
        [name, library_name, library_version].map(|text| String::from_utf8_lossy(listed(text)));
    let [age, idle] =
        [client.connected_at_ms, client.active_at_ms].map(|at_ms| (server.db.now_ms - at_ms).max(0) / 1_000);
    let [sub, psub, ssub] = [Subscription::Channel, Subscription::Pattern, Subscription::Shard]
        .map(|kind| server.channels.count_of(id, kind));
    let tracker = server.caches.trackers.get(id);
    let redir = redirect_of(server, id);
    let states = [
        (server.monitors.clients.contains(&id), 'O'),
        (sub + psub + ssub > 0, 'P'),
        (transaction.is_some(), 'x'),
        (server.waiters.get(id).is_some(), 'b'),
        (tracker.is_some(), 't'),
        (tracker.is_some_and(|tracker| tracker.is_redirect_broken), 'R'),
        (tracker.is_some_and(|tracker| tracker.scope == Scope::Broadcast), 'B'),
    ];
    let flags: String = states.into_iter().filter_map(|(is_set, letter)| is_set.then_some(letter)).collect();
    let flags = if flags.is_empty() { "N" } else { &flags };
    let (multi, multi_mem) =
        transaction.as_ref().map_or((-1, 0), |queued| (queued.requests.len() as i64, queued.size_bytes));
    let watch = server.watches.count_of(id);
    let qbuf = client.incoming.undecoded_bytes();
    let argv_mem = client.incoming.argument_bytes();
    let omem = client.outgoing.unread_bytes();
    let total = server.request_bytes(id, client) + omem;
    let (addr, laddr, user) = (client.peer.address, &server.cluster.address, client.user.name());
    let (id, resp) = (client.number, if client.protocol == Protocol::Resp2 { 2 } else { 3 });
    // The fields that mean nothing here are present, because libraries convert them to numbers.
    format!(
        "id={id} addr={addr} laddr={laddr} fd=-1 name={name} age={age} idle={idle} flags={flags} db={database} sub={sub} \
         psub={psub} ssub={ssub} multi={multi} watch={watch} qbuf={qbuf} qbuf-free=0 argv-mem={argv_mem} multi-mem={multi_mem} \
         rbs=0 rbp=0 obl=0 oll=0 omem={omem} tot-mem={total} events=r cmd={last_command} user={user} redir={redir} resp={resp} \
         lib-name={library_name} lib-ver={library_version}\n"
    )
}

/// Takes a type of clients, and returns whether its members are subscribers; `None` for those of replication, which has none.
fn client_type(args: &mut Args<'_>) -> Result<Option<bool>> {
    let word = args.bytes()?;
    match &*word.to_ascii_lowercase() {
        b"normal" => Ok(Some(false)),
        b"pubsub" => Ok(Some(true)),
        b"master" | b"replica" | b"slave" => Ok(None),
        _ => Err(Error::of_parts(&[b"ERR Unknown client type '", word, b"'"])),
    }
}

fn list(server: &mut Server, args: &mut Args<'_>) -> Result {
    if args.len() == 2 && args.flag("type") {
        let wanted = client_type(args)?;
        return Ok(lines(server, |id, _| wanted == Some(server.channels.is_subscriber(id))));
    }
    if args.len() >= 2 && args.flag("id") {
        let ids = (0..args.len()).map(|_| args.integer().map_err(|_| Error::fixed("ERR Invalid client ID")));
        let ids = ids.collect::<Result<std::collections::BTreeSet<_>>>()?;
        return Ok(lines(server, |_, client| ids.contains(&(client.number as i64))));
    }
    args.end().map(|()| lines(server, |_, _| true))
}

fn kill(server: &mut Server, args: &mut Args<'_>) -> Result {
    let has_address = |client: &Client, address: &[u8]| client.peer.address.to_string().as_bytes() == address;
    let sender = Arc::clone(&server.client().user);
    let mut victims: Vec<_> = server.clients.connected().collect();
    let (is_old_form, mut skips_sender) = (args.len() == 1, args.len() > 1);
    while !args.is_empty() {
        let word = if is_old_form { "addr".to_owned() } else { args.keyword().unwrap_or_default() };
        let value = args.clone().bytes()?;
        match &*word {
            "id" => {
                let wanted = args.clone().at_least(1, Error::fixed("ERR client-id should be greater than 0"))?;
                victims.retain(|(_, client)| client.number == wanted as u64);
            }
            "type" => {
                let wanted = client_type(&mut args.clone())?;
                victims.retain(|(id, _)| wanted == Some(server.channels.is_subscriber(*id)));
            }
            "maxage" => {
                let seconds = args.clone().integer_or("ERR maxage is not an integer or out of range")?;
                if seconds <= 0 {
                    return Err(Error::fixed("ERR maxage should be greater than 0"));
                }
                victims.retain(|(_, client)| (server.db.now_ms - client.connected_at_ms) / 1_000 >= seconds);
            }
            "addr" => victims.retain(|(_, client)| has_address(client, value)),
            "laddr" => victims.retain(|_| server.cluster.address == *value),
            "user" if value != "default" && !sender.knows(value) => {
                return Err(Error::of_parts(&[b"ERR No such user '", listed(value), b"'"]));
            }
            "user" => victims.retain(|(_, client)| client.user.name() == value),
            "skipme" if value.eq_ignore_ascii_case(b"yes") => skips_sender = true,
            "skipme" if value.eq_ignore_ascii_case(b"no") => skips_sender = false,
            _ => return Err(SYNTAX),
        }
        args.optional();
    }
    let victims: Vec<_> =
        victims.into_iter().map(|(id, _)| id).filter(|id| !skips_sender || *id != server.sender).collect();
    for &id in &victims {
        if id == server.sender {
            server.is_quitting = true;
        } else {
            server.disconnect(id, Close::Now, Reason::KILLED);
        }
    }
    match (is_old_form, victims.len()) {
        (true, 0) => Err(Error::fixed("ERR No such client")),
        (true, _) => Ok(Reply::OK),
        (false, count) => Ok(count.into()),
    }
}

fn unblock(server: &mut Server, args: &mut Args<'_>) -> Result {
    let id = args.bytes()?;
    let error = match args.keyword().as_deref() {
        None | Some("timeout") => None,
        Some("error") => Some(Error::fixed("UNBLOCKED client unblocked via CLIENT UNBLOCK")),
        Some(_) => return Err(Error::fixed("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR")),
    };
    args.end().map_err(|_| args.bad_options())?;

    let Some(id) = server.clients.find(crate::args::integer(id)? as u64) else { return Ok(false.into()) };
    let reply = error.map_or_else(|| server.reply_after_timeout(id), Reply::from);
    Ok(server.unblock(id, reply.into()).into())
}

fn reply(server: &mut Server, args: &mut Args<'_>) -> Result {
    let replies = &mut server.client().replies;
    *replies = match (args.keyword().as_deref(), *replies) {
        (Some("on"), _) => Replies::On,
        (Some("off"), _) | (Some("skip"), Replies::Off) => Replies::Off,
        // This command's own, and the next.
        (Some("skip"), _) => Replies::Skip(2),
        _ => return Err(SYNTAX),
    };
    Ok(Reply::OK)
}

fn on_or_off(_: &mut Db, args: &mut Args<'_>) -> Result {
    if args.flag("on") || args.flag("off") { Ok(Reply::OK) } else { Err(SYNTAX) }
}
