// Everything that follows from a list of events in order of time: the world at any time, the messages, the sentences
// and the film. It only grows at its end; `Recording` builds a new one if the past changes.

/** @import {Event, EventOf, Run} from '#model/format' */
/** @import {Message} from '#model/messages' */
/** @import {Look, Server} from '#model/world' */
/** @import {Narration} from '#text/narrator' */
import { Film } from '#model/film';
import { direction, isHeartbeat, SECOND } from '#model/format';
import { endOf, runAt } from '#model/log';
import { Messages } from '#model/messages';
import { countUntil } from '#model/sorted';
import { idsOf, lookOf, World } from '#model/world';
import { Narrator } from '#text/narrator';

/**
 * A server's state from a time on. It is interrupted by a gap in its events, or by a pause.
 * @typedef {{t: number, look: Look, term: number, hasGap: boolean, isInterrupted: boolean}} Phase
 */
/** @typedef {{t: number, node: number, run: Run, committed?: number}} Proposal a leader's entries and their commit */

/** The request of a response is looked for among so many of the latest requests and responses. */
export const RECENT_CLIENTS = 200;
/** So many events are applied, at most, to get the world at some time. */
const CHECKPOINT_EVERY = 256;
/** The first requests to all servers are answered within this time. */
const FIRST_POLLS = SECOND;
/** The events that always get room in the film. Messages and role changes get it unless they only repeat. */
const NOTABLE = new Set(['term', 'append', 'sync', 'commit', 'apply', 'members', 'snapshot', 'request', 'response']);

export class History {
  /** @type {Event[]} */
  events = [];
  /** The world after the last event. */
  world;
  /** @type {Map<number, Phase[]>} */
  lanes = new Map();
  /** @type {Proposal[]} */
  proposals = [];
  /** @type {EventOf<'request' | 'response'>[]} */
  clients = [];
  film;
  #narrator;
  #messages = new Messages();
  /** @type {World[]} */
  #checkpoints = [];
  /** @type {Proposal[]} */
  #undecided = [];
  /** The last message that each server has received. @type {Map<number, Message>} */
  #causes = new Map();
  /** The time of each server's last notable event. @type {Map<number, number>} */
  #highlights = new Map();
  /** The time of the last message in each direction. @type {Map<string, number>} */
  #sends = new Map();

  /** @param {number} start @param {Narration} [narration] */
  constructor(start, narration) {
    this.world = new World(narration?.tellsEveryRequest ?? false);
    this.film = new Film(start);
    this.#narrator = new Narrator(start, narration);
  }

  get start() {
    return this.film.start;
  }

  /** The time by which the first members have all reported their state, unless something notable happens earlier. */
  get opening() {
    const first = this.events.find((event) => event.type === 'state');
    const reports = (first ? idsOf(first.members) : []).map(
      (id) => this.lanes.get(id)?.find(({ look }) => look !== 'unknown')?.t ?? Infinity,
    );
    const reported = Math.max(this.start, ...reports.filter((t) => t < this.start + FIRST_POLLS));
    const notable = this.moments.find(({ mark }) => mark)?.t ?? Infinity;
    return Math.max(this.start, Math.min(reported, notable - 1));
  }

  get end() {
    return this.film.end;
  }

  get messages() {
    return this.#messages.all;
  }

  get moments() {
    return this.#narrator.moments;
  }

  /** @param {number} t */
  worldAt(t) {
    const count = countUntil(this.events, t);
    if (count === this.events.length) return this.world;
    const checkpoint = Math.floor(count / CHECKPOINT_EVERY);
    const world = this.#checkpoints[checkpoint].copy();
    for (const event of this.events.slice(checkpoint * CHECKPOINT_EVERY, count)) world.apply(event);
    return world;
  }

  /** Lets time pass without events. @param {number} t */
  extendTo(t) {
    this.film.end = Math.max(this.film.end, t);
  }

  /** @param {Event} event not earlier than the last */
  push(event) {
    if (this.events.length % CHECKPOINT_EVERY === 0) this.#checkpoints.push(this.world.copy());
    this.events.push(event);
    this.extendTo(event.t);
    const before = this.world.server(event.node);
    this.world.apply(event);
    const server = this.world.server(event.node);

    this.#followMessages(event);
    this.#followProposals(event, before, server);
    this.#followLane(event.t, server);
    if (event.type === 'gone' || event.type === 'receive') this.#followLane(event.t, this.world.server(event.peer));

    const prelude = this.#narrator.foretell(event, before, (t) => this.worldAt(t));
    if (prelude) this.#showPrelude(prelude.t, event);
    if (this.#narrator.retract(event, this.world)) this.film.mark(event.t);
    const moment = this.#narrator.tell(event, before, this.world);
    if (moment) this.film.mark(moment.t);
    for (const { t } of this.#narrator.tellFates(event, this.world)) this.film.mark(t);
    // Without a leader, a client retries many times a second.
    const isFutile = event.type === 'request' ? server.leader === undefined : this.#isFutileResponse(event);
    if (!moment && (isFutile || !NOTABLE.has(event.type))) return;
    this.#highlight(event);
    if (event.type === 'request' || event.type === 'response') this.clients.push(event);
  }

  /** Gives room in the film to a moment just before an event. @param {number} t @param {Event} event */
  #showPrelude(t, event) {
    this.film.mark(t);
    // The film stretches that microsecond, so entries would be struck out by a message that is still far away.
    const cause = this.#causes.get(event.node);
    if (event.type === 'append' && cause?.received === event.t) cause.foretold = t;
  }

  /** The error of a write that is shown is not futile: without it, its client would seem to wait forever. @param {Event} event */
  #isFutileResponse(event) {
    if (event.type !== 'response' || event.error === undefined) return false;
    const isItsWrite = (/** @type {EventOf<'request' | 'response'>} */ one) =>
      one.type === 'request' && one.kind === 'write' && one.node === event.node && one.id === event.id;
    return !this.clients.slice(-RECENT_CLIENTS).some(isItsWrite);
  }

  /** @param {Event} event */
  #followMessages(event) {
    if (event.type === 'send') {
      const message = this.#messages.send(event, this.world);
      // Heartbeats that confirm a read look like all others. A server that has been paused replies to many at once.
      const link = direction(event.node, event.peer);
      const isConsequence = this.#highlights.get(event.node) === event.t && this.#sends.get(link) !== event.t;
      if (isConsequence && isHeartbeat(event.message)) message.isRoutine = false;
      this.#sends.set(link, event.t);
      if (!message.isRoutine) this.#highlight(event);
    }
    if (event.type === 'receive') {
      const message = this.#messages.receive(event);
      this.#causes.set(event.node, message);
      if (!message.isRoutine) this.#highlight(event);
    }
    if (event.type === 'lost') this.#messages.lose(event);
    if (event.type === 'lost' && event.sent !== undefined) this.film.mark(event.sent);
    if (event.type === 'fault') {
      this.#messages.forgetRoutine();
      if (event.fault === 'cut') this.#messages.cut(event);
      for (const { t } of this.#messages.drop(event)) this.film.mark(t);
    }
    // A killed server takes its unread events with it.
    const isKilled = event.type === 'fault' && event.fault === 'kill';
    if (event.type === 'gap' || isKilled) this.#messages.overlook(event.node);
  }

  /** Gives an event room in the film, and with it the message that caused it. @param {Event} event */
  #highlight({ t, node }) {
    this.film.mark(t);
    this.#highlights.set(node, t);
    const cause = this.#causes.get(node);
    if (cause?.received !== t) return;
    cause.isRoutine = false;
    this.film.mark(cause.t);
  }

  /** @param {Event} event @param {Server} before @param {Server} server */
  #followProposals(event, before, server) {
    if (event.type === 'append' && server.role === 'leader' && event.entries.length > 0) {
      const proposal = { t: event.t, node: event.node, run: event.entries[0] };
      this.proposals.push(proposal);
      this.#undecided.push(proposal);
    }
    if (server.commit <= before.commit) return;
    for (const proposal of this.#undecided.filter(({ run }) => endOf(run) <= server.commit)) {
      const { run } = proposal;
      if ((runAt(server, endOf(run))?.term ?? server.base.term) === run.term) proposal.committed = event.t;
    }
    this.#undecided = this.#undecided.filter(({ run }) => endOf(run) > server.commit);
  }

  /** @param {number} t @param {Server} server */
  #followLane(t, server) {
    const lane = this.lanes.get(server.id) ?? [];
    const [last, look, { term }] = [lane.at(-1), lookOf(server), server];
    const hasGap = server.gap !== undefined;
    const isInterrupted = look !== 'down' && (hasGap || server.process === 'paused');
    const isSame = last?.look === look && last.term === term;
    if (isSame && last.hasGap === hasGap && last.isInterrupted === isInterrupted) return;
    lane.push({ t, look, term, hasGap, isInterrupted });
    this.lanes.set(server.id, lane);
  }
}
