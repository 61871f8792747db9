// What is moving at one time: messages on their way, clients' requests, and election timers.

/** @import {Film} from '#model/film' */
/** @import {EventOf} from '#model/format' */
/** @import {Message} from '#model/messages' */
/** @import {Recording} from '#model/recording' */
/** @import {Server, World} from '#model/world' */
import { QUIET } from '#model/film';
import { direction, isHeartbeat, MILLISECOND, SECOND } from '#model/format';
import { lossOf } from '#model/messages';
import { between, countUntil } from '#model/sorted';
import { isDown, lookOf } from '#model/world';

/** @typedef {{message: Message, progress: number, loss?: string}} Flight past a progress of 1, it shows its loss */
/** @typedef {{event: EventOf<'request' | 'response'>, progress: number, mayBeRefused: boolean}} Errand */
/** @typedef {{flights: Flight[], errands: Errand[], timers: Map<number, number>}} Motion */

/** How long in the film something moves whose duration is not recorded. */
export const UNTIMED = 1.6;
/** The progress up to which a lost message stays in sight. */
const LINGER = 1.6;
/** How long in the film a dropped message takes for a progress of 1, after it is dropped. */
const DROP_SLOWNESS = 8;
/** More messages than these would be a blur. */
const MAX_FLIGHTS = 32;
/** So many of the latest messages may still be on their way. */
const CANDIDATES = 400;

/** @type {(server: Server) => boolean} */
const hasTimer = (server) => !['leader', 'down', 'unknown'].includes(lookOf(server));

/** @param {Message} message @param {Film} film @param {number} x the place of the playhead */
function progressOf({ t, foretold, received, dropped }, film, x) {
  const [start, end] = [film.at(t), foretold ?? received ?? dropped];
  if (end === undefined) return (x - start) / UNTIMED;
  // A message that was dropped on purpose stays in sight for the sentence about it.
  return x < film.at(end) ? (x - start) / (film.at(end) - start) : 1 + (x - film.at(end)) / DROP_SLOWNESS;
}

/**
 * @param {Recording} recording
 * @param {World} world at `t`
 * @param {number} t
 * @param {boolean} isPlaying
 * @returns {Motion}
 */
export function motionAt({ history, timing }, world, t, isPlaying) {
  const { film, messages } = history;
  const [x, [from, to]] = [film.at(t), film.stretchAt(t)];
  const count = countUntil(messages, t);
  const flights = messages.slice(Math.max(0, count - CANDIDATES), count).flatMap((message) => {
    const { foretold, received, isRoutine } = message;
    // While quiet time rushes past, single heartbeats would only flicker.
    if (isRoutine && (received === undefined || (isPlaying && to.t - from.t > QUIET))) return [];
    if (received !== undefined && (foretold ?? received) <= t) return [];
    const [progress, loss] = [progressOf(message, film, x), lossOf(message, history.end)];
    return progress < (loss ? LINGER : 1) ? [{ message, progress, loss }] : [];
  });

  const clients = between(history.clients, film.timeAt(x - UNTIMED), t).slice(-world.servers.size);
  const mayBeRefused = !world.isComplete;
  const errands = clients.map((event) => ({ event, progress: (x - film.at(event.t)) / UNTIMED, mayBeRefused }));

  const isRushing = isPlaying && to.t - from.t > 2 * timing.max;
  const timers = new Map();
  for (const server of world.shown().filter(hasTimer)) {
    if (!server.timer) continue;
    const elapsed = (server.process === 'paused' ? (server.pausedAt ?? t) : t) - server.timer.t;
    // The heartbeats that have set it again may have been discarded.
    const isUnrecorded = elapsed > server.timer.us && to.t - t > QUIET;
    const isBlurred = (isRushing || isUnrecorded) && server.process === 'running';
    timers.set(server.id, (isBlurred ? (timing.min + timing.max) / 2 : server.timer.us - elapsed) / timing.max);
  }
  return { flights: flights.slice(-MAX_FLIGHTS), errands, timers };
}

/**
 * Lines up the messages that a stopped cluster has not delivered yet, the oldest of each link in front.
 * @param {Message[]} undelivered in the order of sending
 * @returns {Flight[]}
 */
export function queued(undelivered) {
  const shown = undelivered.slice(0, MAX_FLIGHTS);
  return shown.map((message) => {
    const queue = shown.filter(({ from, to }) => from === message.from && to === message.to);
    return { message, progress: 1 - (queue.indexOf(message) + 1) / (queue.length + 1) };
  });
}

/** Whether a message of the recent past could be sent now, and would fare the same. @param {Message} message @param {World} world */
function isTypical({ from, to, body, received }, world) {
  const sender = world.server(from);
  const isBlocked = world.isCut(from, to) || isDown(world.server(to));
  const isOfTerm = body.term === sender.term || body.kind.startsWith('Forward');
  return sender.process === 'running' && isOfTerm && isBlocked === (received === undefined);
}

/**
 * The present is too fast to watch. Like a stroboscope, this takes the latest message on each link and shows it slowly:
 * first the requests, then the replies.
 */
export class Stroboscope {
  #cycle = -1;
  /** The latest notable moment when the sample was taken. @type {object | undefined} */
  #occasion;
  /** @type {Message[]} */
  #sample = [];
  /** The latest timeouts. Each sample shows the next, since they are random. @type {EventOf<'timer'>[]} */
  #timers = [];

  /** @param {Recording} recording @param {number} cycles grows by one for each sample @returns {Motion} */
  motion({ history, timing }, cycles) {
    const { world, end } = history;
    const followers = world.shown().filter(hasTimer);
    const occasion = history.moments.findLast(({ mark }) => mark) ?? history;
    if (Math.floor(cycles) !== this.#cycle || occasion !== this.#occasion) {
      this.#occasion = occasion;
      this.#cycle = Math.floor(cycles);
      const longestDelay = Math.max(0, ...world.delays.values()) * MILLISECOND;
      const recent = between(history.messages, end - SECOND / 3 - longestDelay, end);
      const complete = recent.filter((one) => (one.received !== undefined || one.obstacle) && isTypical(one, world));
      // Under load, entries say more than the heartbeats between them.
      const ranked = [...complete, ...complete.filter((one) => !isHeartbeat(one.body) && world.leader())];
      this.#sample = [...new Map(ranked.map((one) => [direction(one.from, one.to), one])).values()];
      this.#timers = between(history.events, end - SECOND / 3, end).flatMap((event) =>
        event.type === 'timer' ? [event] : [],
      );
    }
    const phase = (cycles % 1) * 2.4;
    const flights = this.#sample.flatMap((message) => {
      const [progress, loss] = [phase - (message.body.kind.endsWith('Reply') ? 1 : 0), lossOf(message, end)];
      return progress >= 0 && progress < (loss ? LINGER : 1) ? [{ message, progress, loss }] : [];
    });
    const elapsed = (((phase + 1.4) % 2.4) / 2.4) * timing.heartbeat;
    const timers = followers.map(({ id, process, timer, pausedAt = end }) => {
      const own = this.#timers.filter(({ node }) => node === id);
      const sampled = own[(this.#cycle + (phase < 1 ? 0 : 1)) % own.length]?.us ?? timer?.us ?? timing.min;
      const left = process === 'paused' ? (timer ? timer.t + timer.us - pausedAt : 0) : sampled - elapsed;
      return /** @type {const} */ ([id, left / timing.max]);
    });
    return { flights, errands: [], timers: new Map(timers) };
  }
}
