// What becomes of a write whose client has got an error or no answer. That is certain only where each request is
// recorded and sent once, as in the playground.

/** @import {Event, EventOf, Position, Run} from '#model/format' */
/** @import {Server, World} from '#model/world' */
import { lastIndex } from '#model/log';
import { isDown } from '#model/world';

/**
 * A write is `unsent` if it has never left its server. If that has forwarded it, it is `unseen` until it is `lost`,
 * `refused` or appended. Its entry is `undecided` until it is `committed`, or `discarded` by the commit of another leader's log.
 * @typedef {'unsent' | 'unseen' | 'lost' | 'refused' | 'undecided' | 'committed' | 'discarded'} Fate
 */
/**
 * @typedef {object} Forward the message that takes a write to the leader
 * @property {number} to
 * @property {number} sent
 * @property {number} [handled] from its arrival on, the time of its receiver's latest event
 * @property {'lost' | 'refused'} [end]
 */
/**
 * @typedef {object} Write
 * @property {EventOf<'request'>} request
 * @property {Forward} [forward]
 * @property {Position} [entry]
 * @property {'an error' | 'no answer'} [failure] what its client has got
 * @property {Fate} [fate] from the failure on
 */

/** @type {(fate: Fate) => boolean} */
const isFinal = (fate) => fate !== 'unseen' && fate !== 'undecided';

export class Writes {
  /** The writes that have neither succeeded nor met their final fate, oldest first. @type {Write[]} */
  #open = [];

  /** Returns the failed writes whose fate an event has changed. @param {Event} event @param {World} world after it */
  follow(event, world) {
    if (event.type === 'request' && event.command?.operation === 'set') this.#open.push({ request: event });
    if (this.#open.length === 0) return [];

    if (event.type === 'append' && world.server(event.node).role === 'leader') {
      for (const run of event.entries) this.#noteEntry(run, event.node);
    }
    if (event.type === 'send' && event.message.kind === 'Forward') this.#noteForward(event, world);
    if (event.type === 'receive' && event.message.kind === 'Forward') this.#noteArrival(event);
    this.#followForwards(event, world);
    this.#followClients(event);

    const changed = [];
    for (const write of this.#open) {
      const fate = fateOf(write, world);
      // A paused server may never respond, and the others decide without it.
      const isPaused = world.server(write.request.node).process === 'paused';
      if (isPaused && fate !== 'unsent' && isFinal(fate)) write.failure ??= 'no answer';
      if (!write.failure || write.fate === fate) continue;

      write.fate = fate;
      changed.push(write);
    }
    this.#open = this.#open.filter(({ fate }) => !fate || !isFinal(fate));
    return changed;
  }

  /** @param {Run} run @param {number} leader */
  #noteEntry({ index, term, command }, leader) {
    const write = this.#open.find(({ request, forward, entry }) => {
      const isSame = request.command?.key === command?.key && request.command?.value === command?.value;
      const hasArrived = forward?.to === leader && forward.handled !== undefined && !forward.end;
      return isSame && !entry && (forward ? hasArrived : request.node === leader);
    });
    if (write) write.entry = { index, term };
  }

  /** @param {EventOf<'send'>} event @param {World} world */
  #noteForward({ t, node, peer }, world) {
    const write = this.#open.find(({ request, forward, entry }) => request.node === node && !forward && !entry);
    const isLost = world.isCut(node, peer) || isDown(world.server(peer));
    if (write) write.forward = { to: peer, sent: t, end: isLost ? 'lost' : undefined };
  }

  /** The IDs of these messages have more digits than a number keeps, but a link keeps their order. @param {EventOf<'receive'>} event */
  #noteArrival({ t, node, peer }) {
    const forwards = this.#open.filter(({ request }) => request.node === peer).map(({ forward }) => forward);
    const first = forwards.find((one) => one?.to === node && one.handled === undefined && !one.end);
    if (first) first.handled = t;
  }

  /** @param {Event} event @param {World} world */
  #followForwards(event, world) {
    for (const { request, forward, entry } of this.#open) {
      if (!forward || forward.end || entry) continue;

      if (forward.handled === undefined) {
        if (loses(event, request.node, forward)) forward.end = 'lost';
      } else if (event.node === forward.to) {
        forward.handled = event.t;
      } else if (forward.handled < event.t && !mayHoldWrites(world.server(forward.to))) {
        // Only now is it certain that the receiver has done all that it does in that instant.
        forward.end = 'refused';
      }
    }
  }

  /** @param {Event} event */
  #followClients(event) {
    const waiting = this.#open.filter(({ request, failure }) => request.node === event.node && !failure);
    for (const write of waiting) {
      if (event.type === 'fault' && event.fault === 'kill') write.failure = 'no answer';
      if (event.type !== 'response' || event.id !== write.request.id) continue;

      if (event.error) write.failure = 'an error';
      else this.#open.splice(this.#open.indexOf(write), 1);
    }
  }
}

/** Whether an event loses a message that is on its way. @param {Event} event @param {number} from @param {Forward} forward */
function loses(event, from, { to, sent }) {
  // No events are missing, so a gap is the end of a server that was removed.
  const isEnd = event.type === 'gap' || (event.type === 'fault' && event.fault === 'kill');
  if (isEnd) return event.node === to;

  if (event.node !== from || !('peer' in event) || event.peer !== to) return false;
  if (event.type === 'lost') return event.message.kind === 'Forward' && (event.sent ?? event.t) === sent;
  return event.type === 'fault' && event.fault === 'cut';
}

/** A leader lets a write wait only behind entries that it has not applied yet. @param {Server} server */
const mayHoldWrites = (server) => server.role === 'leader' && !isDown(server) && server.applied < lastIndex(server);

/** @param {Write} write @param {World} world @returns {Fate} */
function fateOf({ entry, forward }, world) {
  if (!entry) return forward ? (forward.end ?? 'unseen') : 'unsent';
  if (world.isCommitted(entry)) return 'committed';
  // A later leader has committed its log, and the entry was not in it.
  const isPassedOver = [...world.committed.keys()].some((term) => term > entry.term);
  return isPassedOver ? 'discarded' : 'undecided';
}
