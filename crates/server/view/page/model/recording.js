// Merges the events of all servers into one history, on one clock, within a bounded memory.

/** @import {Event, EventOf} from '#model/format' */
/** @import {Narration} from '#text/narrator' */
import { Clocks } from '#model/clocks';
import { isHeartbeat, MILLISECOND } from '#model/format';
import { History } from '#model/history';
import { countUntil } from '#model/sorted';

/** Half a minute of a busy cluster. Beyond it, idle heartbeats are discarded, and then the older half. */
const MAX_EVENTS = 100_000;
/** The heartbeats this near to a notable event explain it, and are kept. */
const NEAR = 100 * MILLISECOND;

/** @type {(a: Event, b: Event) => number} */
const byTime = (a, b) => a.t - b.t;

/** @typedef {{request: EventOf<'request'>, hasAsked: boolean}} OpenRead `hasAsked` once its server has sent a message */

/** A server that answers a linearizable read has first received one of these. */
const CONFIRMATIONS = new Set(['ReadIndexReply', 'HeartbeatReply', 'AppendEntriesReply']);

/**
 * Leaves out the reads that a server has answered without asking another, such as those with which the page follows a
 * key. They are recorded like linearizable reads, but Raft has no part in them.
 * @param {Event[]} events those of each server in order
 */
function withoutLocalReads(events) {
  /** The reads of each server that nothing has confirmed. @type {Map<number, OpenRead[]>} */
  const unconfirmed = new Map();
  /** @type {Set<Event>} */
  const local = new Set();
  for (const event of events) {
    let reads = unconfirmed.get(event.node) ?? [];
    if (event.type === 'request' && event.kind === 'read') reads.push({ request: event, hasAsked: false });
    if (event.type === 'gap' || event.type === 'state') reads = [];

    // Only the reply to a message that was sent after the request can confirm it.
    if (event.type === 'send') for (const read of reads) read.hasAsked = true;
    if (event.type === 'receive' && CONFIRMATIONS.has(event.message.kind))
      reads = reads.filter(({ hasAsked }) => !hasAsked);

    if (event.type === 'response') {
      const read = reads.find(({ request }) => request.id === event.id && request.count === event.count);
      if (read && event.error === undefined) local.add(read.request).add(event);
      reads = reads.filter((other) => other !== read);
    }
    unconfirmed.set(event.node, reads);
  }
  return events.filter((event) => !local.has(event));
}

export class Recording {
  /** Its times count from `origin`, which leaves a number room for fractions of a microsecond. */
  history = new History(0);
  /** @type {number | undefined} */
  origin;
  /** The latest header of each server. @type {Map<number, EventOf<'header'>>} */
  headers = new Map();
  #clocks = new Clocks();
  /** Events that wait for the earlier ones of other servers. @type {Event[]} */
  #held = [];
  /** The time of each server's last event, by its own clock. @type {Map<number, number>} */
  #latest = new Map();
  #discarded = -Infinity;
  /** @type {Narration | undefined} */
  #narration;

  /** Creates a recording that is complete. @param {Event[]} events */
  static of(events) {
    const recording = new Recording();
    recording.add(events);
    recording.release(Infinity);
    return recording;
  }

  /** Forgets everything, to record another cluster. @param {Narration} [narration] */
  clear(narration) {
    this.history = new History(0, narration);
    this.origin = undefined;
    this.headers.clear();
    this.#clocks = new Clocks();
    this.#held = [];
    this.#latest.clear();
    this.#discarded = -Infinity;
    this.#narration = narration;
  }

  /** The servers' timer settings, or the defaults if no header names them. */
  get timing() {
    const [header] = this.headers.values();
    const [min, max] = header?.election_ms ?? [150, 300];
    return { heartbeat: (header?.heartbeat_ms ?? 30) * MILLISECOND, min: min * MILLISECOND, max: max * MILLISECOND };
  }

  /** Whether the first events have been discarded. */
  get isShortened() {
    return this.#discarded > -Infinity;
  }

  /** Converts a time of a server's clock. @param {number} node @param {number} t */
  timeOf(node, t) {
    return t - (this.origin ?? t) + this.#clocks.shiftOf(node);
  }

  /** Adds events, which the history gets with `release`. @param {Event[]} events those of each server in order */
  add(events) {
    const relevant = this.history.world.isComplete ? events : withoutLocalReads(events);
    for (const event of relevant.toSorted(byTime)) {
      this.origin ??= event.t;
      this.#clocks.observe(event);
      if (event.type === 'header') this.headers.set(event.node, event);
      else this.#hold(event);
    }
    const steps = this.#clocks.adjust();
    if (steps.size === 0) return;
    const shift = (/** @type {Event} */ event) => ({ ...event, t: event.t + (steps.get(event.node) ?? 0) });
    this.#held = this.#held.map(shift);
    this.#rebuild(this.history.events.map(shift));
  }

  /** @param {Event} event */
  #hold(event) {
    // A server learns only afterwards that a reader has missed events.
    const isMissed = event.type === 'gap' && event.reason === 'missed';
    const t = (isMissed ? this.#latest.get(event.node) : undefined) ?? event.t;
    this.#latest.set(event.node, t);
    this.#held.push({ ...event, t: this.timeOf(event.node, t) });
  }

  /** Passes the events up to a time to the history. @param {number} until */
  release(until) {
    this.#held.sort(byTime);
    const due = this.#held.splice(0, countUntil(this.#held, until));
    // An event from the discarded past is still later than what the state says about its server.
    for (const event of due) event.t = Math.max(event.t, this.#discarded);
    const last = this.history.events.at(-1)?.t ?? Infinity;
    // Events are late only if a server has not responded for a while, so the cost of starting over is rare.
    if (due.length > 0 && due[0].t < last) this.#rebuild(this.history.events.concat(due));
    else for (const event of due) this.history.push(event);
    if (Number.isFinite(until)) this.history.extendTo(until);
  }

  /** Whether the history lacks events that tell how far a server has applied its log. @param {number} node */
  isBehind(node) {
    return this.#held.some((event) => event.node === node && ['apply', 'state', 'gap'].includes(event.type));
  }

  /** Discards old events if there are too many. Returns false if some after `kept` would go. @param {number} kept */
  makeRoom(kept) {
    const { events } = this.history;
    if (events.length < MAX_EVENTS) return true;
    const { t } = events[events.length - MAX_EVENTS / 2];
    if (kept < t) return false;

    const notable = events.filter((event) => event.t > kept - NEAR || !this.#isIdle(event));
    if (notable.length < 0.75 * MAX_EVENTS) this.#rebuild(notable);
    else this.discardUpTo(t);
    return true;
  }

  /** Whether an event belongs to the heartbeats in the middle of a quiet time. @param {Event} event */
  #isIdle(event) {
    const isOfHeartbeats = event.type === 'timer' || ('message' in event && isHeartbeat(event.message));
    const [from, to] = this.history.film.stretchAt(event.t);
    return isOfHeartbeats && event.t > from.t + NEAR && event.t < to.t - NEAR;
  }

  /** Replaces the events up to a time with the state that they add up to. @param {number} t */
  discardUpTo(t) {
    this.#discarded = t;
    const { events } = this.history;
    this.#rebuild(
      this.history
        .worldAt(t)
        .toEvents(t)
        .concat(events.slice(countUntil(events, t))),
    );
  }

  /** Returns the history as the events of a file. @returns {Event[]} */
  toEvents() {
    const headers = [...this.headers.values()].map((header) => ({ ...header, t: this.history.start }));
    return [...headers, ...this.history.events].map((event) => ({ ...event, t: event.t + (this.origin ?? 0) }));
  }

  /** @param {Event[]} events */
  #rebuild(events) {
    events.sort(byTime);
    this.history = new History(events[0]?.t ?? 0, this.#narration);
    for (const event of events) this.history.push(event);
  }
}
