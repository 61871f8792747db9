// Pairs the two ends of each message. Messages carry no ID, so they are matched by link, content and time.

/** @import {Body, EventOf} from '#model/format' */
/** @import {World} from '#model/world' */
import { direction, isHeartbeat, MILLISECOND, SECOND } from '#model/format';
import { countUntil } from '#model/sorted';
import { isDown, lookOf } from '#model/world';

/**
 * @typedef {object} Message
 * @property {number} t when it was sent; an estimate if only its arrival is recorded
 * @property {number} from
 * @property {number} to
 * @property {Body} body
 * @property {number} [received]
 * @property {number} [foretold] when the picture shows what it causes, if that is before it is received
 * @property {string} [obstacle] why it is lost, unless it is received after all
 * @property {number} [dropped] when a fault dropped it, unless it is received after all
 * @property {boolean} [isUnobserved] whether its receiver was not recorded when it may have arrived
 * @property {boolean} isRoutine whether it only repeats the last of its kind on its link
 */

/** Until a link has delivered a message. */
const USUAL_TRANSIT = 100;
/** A message that takes longer counts as lost. */
const MAX_TRANSIT = 3 * SECOND;
/** A server reads its clock once for a batch of inputs, so an arrival can have an earlier time than its departure. */
const MAX_INVERSION = 20 * MILLISECOND;

/** The kind of message that each of these faults has dropped. */
const DROPPED = new Map([
  ['drop_heartbeat', 'Heartbeat'],
  ['drop_append', 'AppendEntries'],
  ['drop_ack', 'AppendEntriesReply'],
]);

/** What is known of one direction of a link. */
class Link {
  transit = USUAL_TRANSIT;
  /** Messages of which one end is missing, oldest first. @type {{content: string, message: Message}[]} */
  open = [];
  /** The content of the last message of each kind. @type {Map<string, string>} */
  last = new Map();

  /** Returns whether a message repeats the last of its kind. @param {Body} body @param {string} content */
  repeats(body, content) {
    // IDs have more digits than a number keeps, so they may look equal.
    if ('id' in body) return false;
    const news = isHeartbeat(body) ? String(body.term) : content;
    const isRepeated = this.last.get(body.kind) === news;
    this.last.set(body.kind, news);
    return isRepeated;
  }

  /** @param {string} content @param {Message} message */
  keepOpen(content, message) {
    while (this.open.length > 0 && this.open[0].message.t < message.t - MAX_TRANSIT) this.open.shift();
    this.open.push({ content, message });
  }

  /**
   * Removes and returns the open message with this content that has the least finite distance.
   * @param {string} content
   * @param {(message: Message) => number} distance
   */
  take(content, distance) {
    let [best, least] = [-1, Infinity];
    for (const [at, one] of this.open.entries()) {
      if (one.content === content && distance(one.message) < least) [best, least] = [at, distance(one.message)];
    }
    return best < 0 ? undefined : this.open.splice(best, 1)[0].message;
  }
}

export class Messages {
  /** In the order of sending. @type {Message[]} */
  all = [];
  /** @type {Map<string, Link>} */
  #links = new Map();

  /** @param {EventOf<'send'>} event @param {World} world */
  send({ t, node: from, peer: to, message: body }, world) {
    const [link, content] = [this.#link(from, to), JSON.stringify(body)];
    const early = link.take(content, ({ received = -Infinity }) => (t - received <= MAX_INVERSION ? 0 : Infinity));
    if (early) return early;
    /** @type {Message} */
    const message = { t, from, to, body, isRoutine: true };
    // The first heartbeat that is worth seeing is one with both ends.
    if (!isHeartbeat(body) || lookOf(world.server(to)) !== 'unknown') message.isRoutine = link.repeats(body, content);
    if (world.isCut(from, to)) message.obstacle = 'the link is cut';
    else if (isDown(world.server(to))) message.obstacle = `n${to} is down`;
    // A paused server reads its messages when it resumes.
    else if (world.server(to).gap || world.server(to).process === 'paused') message.isUnobserved = true;
    link.keepOpen(content, message);
    this.all.push(message);
    return message;
  }

  /** @param {EventOf<'receive'>} event */
  receive({ t, node: to, peer: from, message: body }) {
    const [link, content] = [this.#link(from, to), JSON.stringify(body)];
    // Of equal messages, some may be lost. The one that took about as long as the last is most likely this one.
    const sent = link.take(content, (one) =>
      one.received === undefined ? Math.abs(t - one.t - link.transit) : Infinity,
    );
    if (sent) {
      link.transit = t - sent.t;
      return Object.assign(sent, { received: t });
    }
    const transit = Math.min(link.transit, MAX_INVERSION);
    /** @type {Message} */
    const message = {
      t: t - transit,
      from,
      to,
      body,
      received: t,
      isRoutine: isHeartbeat(body) || link.repeats(body, content),
    };
    link.keepOpen(content, message);
    this.all.splice(countUntil(this.all, message.t), 0, message);
    return message;
  }

  /** @param {EventOf<'lost'>} event */
  lose({ t, node, peer, message: body, reason, sent }) {
    const distance = (/** @type {Message} */ one) =>
      one.received === undefined ? Math.abs((sent ?? t) - one.t) : Infinity;
    const message = this.#link(node, peer).take(JSON.stringify(body), distance);
    if (!message) return;
    message.obstacle ??= reason;
    if (sent !== undefined) Object.assign(message, { dropped: t, isRoutine: false });
  }

  /** A cut also takes the messages that are on their way. @param {EventOf<'fault'>} event */
  cut({ t, node, peer = 0 }) {
    for (const { message } of this.#link(node, peer).open) {
      if (!isOnItsWay(message, t) || message.isUnobserved) continue;
      Object.assign(message, { obstacle: 'the link is cut', dropped: t });
    }
  }

  /**
   * Returns the messages that a fault may have dropped. It names only their kind, but all except one will arrive.
   * @param {EventOf<'fault'>} event
   */
  drop({ t, node, peer = 0, fault }) {
    if (!DROPPED.has(fault)) return [];
    const open = this.#link(node, peer).open.map(({ message }) => message);
    const suspects = open.filter(
      (one) => one.body.kind === DROPPED.get(fault) && one.received === undefined && !one.obstacle && !one.isUnobserved,
    );
    return suspects.map((one) => Object.assign(one, { obstacle: 'it was dropped', dropped: t, isRoutine: false }));
  }

  /** Notes that some of a server's latest events may be missing. @param {number} node */
  overlook(node) {
    for (const link of this.#links.values()) {
      for (const { message } of link.open) if (message.to === node) message.isUnobserved = true;
    }
  }

  /** After a fault, the first message of each kind is worth seeing again. */
  forgetRoutine() {
    for (const link of this.#links.values()) link.last.clear();
  }

  /** @param {number} from @param {number} to */
  #link(from, to) {
    const link = this.#links.get(direction(from, to)) ?? new Link();
    this.#links.set(direction(from, to), link);
    return link;
  }
}

/** Whether a message has left by a time, and has neither arrived nor met its obstacle. @param {Message} message @param {number} at */
export function isOnItsWay({ t, received, obstacle, dropped }, at) {
  const end = received ?? dropped ?? (obstacle ? t : t + MAX_TRANSIT);
  return t <= at && at < end;
}

/**
 * Returns why a message is lost, as far as the events up to `end` show.
 * @type {(message: Message, end: number) => string | undefined}
 */
export function lossOf({ t, received, obstacle, isUnobserved }, end) {
  if (received !== undefined) return undefined;
  return obstacle ?? (!isUnobserved && end - t > MAX_TRANSIT ? 'it never arrived' : undefined);
}
