//! How a server reacts to an event.
//!
//! The protocol is a function of its state and its input, and millions of states of a cluster combine far fewer states of
//! its servers. So a reaction is computed once, and then looked up.

use std::cell::RefCell;
use std::collections::HashMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;

use bytes::Bytes;
use raft_core::{Effect, Input, Instant, LogIndex, NodeId, ProposalId, ReadId, WriteNumber};

use crate::envelope::Envelope;
use crate::hashed::{HASHER, Hashed};
use crate::scopes::Wish;
use crate::search::Plant;
use crate::server::{Server, TIMEOUT};

/// A depth-first search stays among similar states, so more would only take memory.
const MAX_KNOWN: usize = 1 << 14;

/// By the hashes of server and event, which identify them here as they identify states in the search.
type Known = HashMap<(u64, u64), Option<Rc<Reaction>>, ahash::RandomState>;

thread_local! {
    static KNOWN: RefCell<Known> = const { RefCell::new(HashMap::with_hasher(HASHER)) };
}

/// What happens to one server.
#[derive(Clone, Copy, Debug, Hash)]
pub(crate) enum Event<'a> {
    Receive(&'a Hashed<Envelope>),
    /// Its clock advances to this time.
    Tick(Instant),
    /// T passes, and it has not noticed yet.
    Age,
    /// A client proposes the command with this number.
    Propose(u8),
    /// A client reads.
    Read(ReadId),
    Change(Wish),
    Transfer,
    /// Its disk returns the evicted entries that this follower waits for.
    ReadFor(NodeId),
    /// Its disk finishes the first write under way, and confirms it.
    Persist,
    /// A write is confirmed, although the disk has not finished it.
    ConfirmEarly(WriteNumber),
    /// It keeps as few entries in memory as it may.
    Evict,
    /// The power goes and comes back. Of the writes under way, the first `kept` are on the disk, unconfirmed.
    Crash {
        kept: usize,
        evicts: bool,
        plant: Plant,
    },
}

/// What an event has made of a server.
pub(crate) struct Reaction {
    pub(crate) server: Hashed<Server>,
    pub(crate) effects: Vec<Effect>,
}

/// Returns `None` if an assertion of the protocol fails.
pub(crate) fn react(server: &Hashed<Server>, event: Event<'_>) -> Option<Rc<Reaction>> {
    KNOWN.with_borrow_mut(|known| {
        if known.len() >= MAX_KNOWN {
            known.clear();
        }
        let key = (server.key(), HASHER.hash_one(event));
        known.entry(key).or_insert_with(|| compute(server, event).map(Rc::new)).clone()
    })
}

fn compute(before: &Hashed<Server>, event: Event<'_>) -> Option<Reaction> {
    let mut server = Server::clone(before);
    let mut effects = Vec::new();
    catch_unwind(AssertUnwindSafe(|| handle(&mut server, event, &mut effects))).ok()?;
    for effect in &effects {
        if let Effect::Write(write) = effect {
            server.under_way.push(write.clone());
        }
    }
    Some(Reaction { server: Hashed::new(server), effects })
}

fn handle(server: &mut Server, event: Event<'_>, effects: &mut Vec<Effect>) {
    let mut step = |server: &mut Server, input| server.raft.step(server.now, input, effects);
    match event {
        Event::Receive(envelope) => step(server, envelope.input()),
        Event::Tick(now) => {
            server.now = now;
            step(server, Input::Tick);
        }
        Event::Age => server.now = server.now.after(TIMEOUT),
        Event::Propose(number) => {
            let commands = vec![Bytes::copy_from_slice(&[number])];
            step(server, Input::Propose { id: ProposalId(u64::from(number)), commands });
        }
        Event::Read(id) => step(server, Input::Read { id }),
        Event::Change(wish) => step(server, Input::ChangeMembership { id: ProposalId(0), changes: wish.changes() }),
        Event::Transfer => step(server, Input::Transfer { to: None }),
        Event::ReadFor(follower) => {
            let entries = server.evicted().cloned().collect();
            server.raft.send_evicted(server.now, follower, entries, effects);
        }
        Event::Persist => {
            let write = server.under_way.remove(0);
            server.disk.take(&write);
            step(server, Input::Persisted(write.number));
        }
        Event::ConfirmEarly(number) => step(server, Input::Persisted(number)),
        Event::Evict => {
            let last = server.raft.log().last_index();
            if last > LogIndex(0) {
                server.raft.evict(last.previous(), 0);
            }
        }
        Event::Crash { kept, evicts, plant } => {
            let mut disk = server.disk.clone();
            for write in server.under_way.iter().take(kept) {
                disk.take(write);
            }
            plant.damage(&mut disk);
            *server = server.restarted(disk, evicts);
        }
    }
}
