// What becomes of a write whose client has got an error or no answer. That is certain only where each request is
// recorded and sent once, as in the playground.

/** @import {Event, EventOf, Position, Run} from '#model/format' */
/** @import {World} from '#model/world' */

/**
 * A write is `unsent` if it has never left its server, and `unseen` if that has forwarded it, but no leader has appended
 * it. Its entry is `undecided` until it is `committed`, or `discarded` by the commit of another leader's log.
 * @typedef {'unsent' | 'unseen' | 'undecided' | 'committed' | 'discarded'} Fate
 */
/**
 * @typedef {object} Write
 * @property {EventOf<'request'>} request
 * @property {boolean} [isForwarded]
 * @property {Position} [entry]
 * @property {'an error' | 'no answer'} [failure] what its client has got
 * @property {Fate} [fate] from the failure on
 */

/** @type {(write: Write) => boolean} */
const isSettled = ({ fate }) => fate === 'unsent' || fate === 'committed' || fate === 'discarded';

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
    this.#followClients(event);

    // A paused server may never respond, and the others decide without it.
    for (const write of this.#open) {
      const isPaused = world.server(write.request.node).process === 'paused';
      const isDecided = ['committed', 'discarded'].includes(fateOf(write, world));
      if (isPaused && isDecided) write.failure ??= 'no answer';
    }

    const changed = this.#open.filter((write) => write.failure && write.fate !== fateOf(write, world));
    for (const write of changed) write.fate = fateOf(write, world);
    this.#open = this.#open.filter((write) => !isSettled(write));
    return changed;
  }

  /** @param {Run} run @param {number} leader */
  #noteEntry({ index, term, command }, leader) {
    const candidates = this.#open.filter(({ request, isForwarded, entry }) => {
      const isSame = request.command?.key === command?.key && request.command?.value === command?.value;
      return isSame && !entry && (request.node === leader || isForwarded);
    });

    // Writes may be equal. A leader appends its own at once, and one whose client has given up was most likely lost.
    const own = candidates.find(({ request, isForwarded }) => request.node === leader && !isForwarded);
    const write = own ?? candidates.find(({ failure }) => !failure) ?? candidates.at(-1);
    if (write) write.entry = { index, term };
  }

  /** @param {Event} event */
  #followClients(event) {
    const waiting = this.#open.filter(({ request, failure }) => request.node === event.node && !failure);
    for (const write of waiting) {
      if (event.type === 'send' && event.message.kind === 'Forward') write.isForwarded = true;
      if (event.type === 'fault' && event.fault === 'kill') write.failure = 'no answer';
      if (event.type !== 'response' || event.id !== write.request.id) continue;

      if (event.error) write.failure = 'an error';
      else this.#open.splice(this.#open.indexOf(write), 1);
    }
  }
}

/** @param {Write} write @param {World} world @returns {Fate} */
function fateOf({ entry, isForwarded }, world) {
  if (!entry) return isForwarded ? 'unseen' : 'unsent';
  if (world.isCommitted(entry)) return 'committed';
  // A later leader has committed its log, and the entry was not in it.
  const isPassedOver = [...world.committed.keys()].some((term) => term > entry.term);
  return isPassedOver ? 'discarded' : 'undecided';
}
