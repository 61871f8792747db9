//! The commands of client-side caching. `server::invalidation` keeps what they promise.

use bytes::Bytes;
use redis_resp::Reply;

use crate::args::Args;
use crate::clients::{Rights, Scope, Tracker};
use crate::command::{LOCAL, NO_KEYS, NO_SCRIPT, server};
use crate::environment::ClientId;
use crate::error::{Error, Result, SYNTAX};
use crate::limits::MAX_PREFIXES;
use crate::server::{Command, Server};

pub(super) const COMMANDS: &[Command] = &[
    server("client|tracking", -3, NO_SCRIPT | LOCAL, NO_KEYS, tracking),
    server("client|caching", 3, NO_SCRIPT | LOCAL, NO_KEYS, caching),
    server("client|getredir", 2, NO_SCRIPT | LOCAL, NO_KEYS, |server, _| Ok(redirect_of(server, server.sender).into())),
    server("client|trackinginfo", 2, NO_SCRIPT | LOCAL, NO_KEYS, trackinginfo),
];

#[derive(Default)]
struct Options {
    /// All that are named. It is an error if they differ.
    scopes: Vec<Scope>,
    prefixes: Vec<Bytes>,
    redirect: Option<u64>,
    ignores_own_writes: bool,
}

fn tracking(server: &mut Server, args: &mut Args<'_>) -> Result {
    let switch = args.keyword();
    let options = options(server, args)?;
    // What its transaction has done so far falls under the old options.
    server.invalidate(Some(server.sender));
    match switch.as_deref() {
        Some("on") => turn_on(server, options)?,
        Some("off") => drop(server.caches.trackers.remove(server.sender)),
        _ => return Err(SYNTAX),
    }
    Ok(Reply::OK)
}

fn options(server: &Server, args: &mut Args<'_>) -> Result<Options> {
    let mut options = Options::default();
    while let Some(word) = args.keyword() {
        match &*word {
            "bcast" => options.scopes.push(Scope::Broadcast),
            "optin" => options.scopes.push(Scope::OptIn),
            "optout" => options.scopes.push(Scope::OptOut),
            "noloop" => options.ignores_own_writes = true,
            "prefix" => options.prefixes.push(Bytes::copy_from_slice(args.bytes()?)),
            "redirect" if options.redirect.is_some() && !args.is_empty() => {
                return Err(Error::fixed("ERR A client can only redirect to a single other client"));
            }
            "redirect" => options.redirect = Some(receiver(server, args.integer()?)?),
            _ => return Err(SYNTAX),
        }
    }
    Ok(options)
}

fn receiver(server: &Server, number: i64) -> Result<u64> {
    let number = number.cast_unsigned();
    let client = server.clients.find(number).and_then(|id| server.clients.all.get(&id));
    let exists = client.is_some_and(|client| !client.is_closing && server.may_see(client));
    if exists { Ok(number) } else { Err(Error::fixed("ERR The client ID you want redirect to does not exist")) }
}

/// A client that tracks already keeps its prefixes, and its other options are replaced.
fn turn_on(server: &mut Server, options: Options) -> Result<()> {
    let present_rights = Rights::of(&server.client().user);
    let trackers = &mut server.caches.trackers;
    let old = trackers.get(server.sender);
    let scope = scope(&options, old.map(|old| old.scope))?;
    check_prefixes(&options.prefixes, old)?;

    let Options { mut prefixes, redirect, ignores_own_writes, .. } = options;
    if scope == Scope::Broadcast && prefixes.is_empty() {
        prefixes.push(Bytes::new());
    }
    let has_opted = old.is_some_and(|old| old.has_opted);
    let rights = old.map_or(present_rights, |old| old.rights.clone());
    let old_prefixes = trackers.remove(server.sender).into_iter().flat_map(|old| old.prefixes);
    let prefixes = old_prefixes.chain(prefixes).collect();
    let tracker =
        Tracker { scope, prefixes, redirect, is_redirect_broken: false, ignores_own_writes, has_opted, rights };
    trackers.insert(server.sender, tracker);
    Ok(())
}

fn scope(options: &Options, old: Option<Scope>) -> Result<Scope> {
    let cannot_switch = |what| {
        Err(Error::new(format_args!(
            "You can't switch {what} before disabling tracking for this client, and then re-enabling it with a different mode."
        )))
    };
    let broadcasts = options.scopes.contains(&Scope::Broadcast);
    if !broadcasts && !options.prefixes.is_empty() {
        return Err(Error::fixed("ERR PREFIX option requires BCAST mode to be enabled"));
    }
    if old.is_some_and(|old| (old == Scope::Broadcast) != broadcasts) {
        return cannot_switch("BCAST mode on/off");
    }

    let new = options.scopes.first().copied().unwrap_or(Scope::Reads);
    let is_mixed = options.scopes.iter().any(|scope| *scope != new);
    match (old, new) {
        _ if is_mixed && broadcasts => Err(Error::fixed("ERR OPTIN and OPTOUT are not compatible with BCAST")),
        _ if is_mixed => Err(Error::fixed("ERR You can't specify both OPTIN mode and OPTOUT mode")),
        (Some(Scope::OptIn), Scope::OptOut) | (Some(Scope::OptOut), Scope::OptIn) => cannot_switch("OPTIN/OPTOUT mode"),
        _ => Ok(new),
    }
}

fn check_prefixes(mut new: &[Bytes], old: Option<&Tracker>) -> Result<()> {
    let existing = || old.into_iter().flat_map(|old| &old.prefixes);
    if existing().count() + new.len() > MAX_PREFIXES {
        return Err(Error::new(format_args!("a client can track at most {MAX_PREFIXES} prefixes; use shorter ones")));
    }
    while let Some(prefix) = new.split_off_first() {
        let provided = new.iter().map(|other| ("another provided", other));
        let mut others = existing().map(|other| ("an existing", other)).chain(provided);
        if let Some((origin, other)) = others.find(|(_, other)| other.starts_with(prefix) || prefix.starts_with(other))
        {
            let middle = format!("' overlaps with {origin} prefix '");
            let end = b"'. Prefixes for a single client must not overlap.";
            return Err(Error::of_parts(&[b"ERR Prefix '", prefix, middle.as_bytes(), other, end]));
        }
    }
    Ok(())
}

fn caching(server: &mut Server, args: &mut Args<'_>) -> Result {
    let tracker = server.caches.trackers.get_mut(server.sender).ok_or(Error::fixed(
        "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled",
    ))?;
    let needs = |word, mode| {
        Error::new(format_args!("CLIENT CACHING {word} is only valid when tracking is enabled in {mode} mode."))
    };
    match (args.keyword().as_deref(), tracker.scope) {
        (Some("yes"), Scope::OptIn) | (Some("no"), Scope::OptOut) => tracker.has_opted = true,
        (Some("yes"), _) => return Err(needs("YES", "OPTIN")),
        (Some("no"), _) => return Err(needs("NO", "OPTOUT")),
        _ => return Err(SYNTAX),
    }
    Ok(Reply::OK)
}

/// The ID of the receiver; 0 for the client itself, and -1 if it does not track.
pub(super) fn redirect_of(server: &Server, id: ClientId) -> i64 {
    server.caches.trackers.get(id).map_or(-1, |tracker| tracker.redirect.unwrap_or_default().cast_signed())
}

fn trackinginfo(server: &mut Server, _: &mut Args<'_>) -> Result {
    let tracker = server.caches.trackers.get(server.sender);
    Ok(Reply::map([
        ("flags", Reply::Set(tracker.map_or_else(|| vec!["off".into()], flags))),
        ("redirect", redirect_of(server, server.sender).into()),
        ("prefixes", Reply::array(tracker.into_iter().flat_map(|tracker| &tracker.prefixes))),
    ]))
}

fn flags(tracker: &Tracker) -> Vec<Reply> {
    let all = [
        ("on", true),
        ("bcast", tracker.scope == Scope::Broadcast),
        ("optin", tracker.scope == Scope::OptIn),
        ("caching-yes", tracker.scope == Scope::OptIn && tracker.has_opted),
        ("optout", tracker.scope == Scope::OptOut),
        ("caching-no", tracker.scope == Scope::OptOut && tracker.has_opted),
        ("noloop", tracker.ignores_own_writes),
        ("broken_redirect", tracker.is_redirect_broken),
    ];
    all.into_iter().filter(|(_, is_set)| *is_set).map(|(flag, _)| flag.into()).collect()
}
