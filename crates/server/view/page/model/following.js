// The key that the reader follows: its value on each server, the latest request to write it, and the writes that have failed.
//
// The log of real servers holds requests, not their results. A `set` changes nothing if it is a retry, if its condition
// fails, or if the store refuses it, and no event says so. Only a read tells the value, and the log for how long it holds.

/** @import {Command, EventOf} from '#model/format' */
/** @import {History} from '#model/history' */
/** @import {Server, World} from '#model/world' */
/** @import {Moment} from '#text/narrator' */
import { RECENT_CLIENTS } from '#model/history';
import { between, countUntil } from '#model/sorted';

/** @typedef {string | null} Value `null` if the key does not exist */
/**
 * @typedef {object} Reading what a read has found
 * @property {number} first the first applied index for which it holds; `Infinity` if the key may have changed during the read
 * @property {number} last the read has happened at this index or before
 * @property {Value} value
 */
/**
 * @typedef {object} Followed
 * @property {string} key
 * @property {Reading[]} [readings] oldest first
 * @property {number} [since] earlier requests are not shown
 */
/**
 * @typedef {object} Call
 * @property {EventOf<'request'>} request
 * @property {EventOf<'response'>} [response]
 * @property {boolean} [isOrphaned] whether its server has died before it responded
 * @property {boolean} [isUnrecorded] whether its response may be among the events that are missing
 * @property {boolean} [mayBeRefused] whether a response without an error may be a refusal of the store
 */

/** These operations never change a key. */
const HARMLESS = new Set([
  'no-op',
  'configuration',
  'compact',
  'quota',
  'users',
  'roster',
  'grant',
  'keep-alive',
  'redis-begin',
]);
/** These change no other key than the one that is recorded. A `del` may be the start of a range. */
const OF_ONE_KEY = new Set(['set', 'cas', 'incr']);

/** Whether a command may be about a key. A long key is recorded only by its start. @param {Command | undefined} command @param {string} key */
export function names(command, key) {
  const own = command?.key;
  if (own === undefined) return false;
  return own === key || (own.endsWith('…') && key.startsWith(own.slice(0, -1)));
}

/** @param {Command | undefined} command @param {string} key */
function mayChange(command, key) {
  if (!command) return true;
  if (HARMLESS.has(command.operation)) return false;
  const isOfOneKey = OF_ONE_KEY.has(command.operation) && command.key !== undefined;
  return !isOfOneKey || names(command, key);
}

/**
 * Returns the last entry that a server has applied and that may have changed a key, or 0.
 * @param {string} key
 * @param {Server} server
 * @param {World} world
 */
export function lastChangeOf(key, server, world) {
  let index = server.applied;
  while (index > 0 && !mayChange(world.commandAt(server, index), key)) index--;
  return index;
}

/** Whether a key may have changed on a server since its last event. @param {string} key @param {Server} server @param {World} world */
function mayHaveChangedUnseen(key, { gap, process, unappliedAtPause }, world) {
  if (process !== 'paused' || world.isComplete) return gap !== undefined;
  // The last events before a pause can be read only after it.
  return unappliedAtPause?.some(({ command }) => mayChange(command, key)) ?? true;
}

/**
 * Returns the value that a server has applied, or `undefined` if the page cannot tell.
 * @param {Followed} followed
 * @param {Server} server
 * @param {World} world
 * @returns {Value | undefined}
 */
export function valueOn({ key, readings }, server, world) {
  if (server.incarnation === undefined || mayHaveChangedUnseen(key, server, world)) return undefined;

  // All servers have the same data at the same index, so it does not matter which of them was read.
  const changed = lastChangeOf(key, server, world);
  const reading = readings?.findLast(({ first, last }) => first <= server.applied && changed <= last);
  if (reading) return reading.value;
  if (!world.isComplete) return undefined;

  if (changed === 0) return null;
  const command = world.commandAt(server, changed);
  return command?.operation === 'set' ? command.value : undefined;
}

/**
 * Returns the latest value that a read has found before the entries that a server has applied. While a key keeps changing, the
 * page knows nothing more recent.
 * @param {Followed} followed
 * @param {Server} server
 * @param {World} world
 * @returns {Value | undefined}
 */
export function earlierValueOn({ key, readings }, server, world) {
  if (server.incarnation === undefined || mayHaveChangedUnseen(key, server, world)) return undefined;
  return readings?.findLast(({ last }) => last <= server.applied)?.value;
}

/**
 * Returns a key's last write up to a time.
 * @param {Followed} followed
 * @param {History} history
 * @param {number} t
 * @returns {Call | undefined}
 */
export function callAt({ key, since = -Infinity }, { clients, lanes, world }, t) {
  const count = countUntil(clients, t);
  /** @type {Call | undefined} */
  let call;
  // Of consecutive responses with the same outcome, only the first has its ID recorded.
  let mayBeMerged = false;
  for (const event of clients.slice(Math.max(0, count - RECENT_CLIENTS), count)) {
    if (event.type === 'request' && event.kind === 'write' && names(event.command, key)) {
      call = { request: event };
      mayBeMerged = false;
    }
    if (event.type === 'request' && event.kind === 'read' && call?.response) call = undefined;
    if (event.type !== 'response' || event.node !== call?.request.node) continue;

    if (event.id === call.request.id) call.response ??= event;
    mayBeMerged ||= event.count > 1;
  }
  if (!call || call.request.t <= since) return undefined;

  // After a restart, the same ID belongs to another request.
  const { request, response } = call;
  const phases = between(lanes.get(request.node) ?? [], request.t, response?.t ?? t);
  const hasDied = phases.some(({ look }) => look === 'down');
  if (response && !hasDied) return { request, response, mayBeRefused: !world.isComplete };
  if (world.isComplete) return { request, isOrphaned: hasDied };

  // A real server that dies takes its unread events with it.
  const gaps = between(lanes.get(request.node) ?? [], request.t - 1, t).filter(({ hasGap }) => hasGap);
  return { request, isUnrecorded: hasDied || mayBeMerged || gaps.length > 0 };
}

/**
 * Returns the last word up to a time on each write that has failed, the latest write first.
 * @param {History} history
 * @param {number} t
 * @returns {Moment[]}
 */
export function fatesAt({ moments, clients }, t) {
  /** @type {Map<EventOf<'request'>, Moment>} */
  const fates = new Map();
  for (const moment of moments) if (moment.request && moment.t <= t) fates.set(moment.request, moment);

  // A server that was paused may still report success.
  const hasSucceeded = (/** @type {EventOf<'request'>} */ request) => {
    const next = between(clients, request.t, t).find(({ node, id }) => node === request.node && id === request.id);
    return next?.type === 'response' && !next.error;
  };
  const failed = [...fates].filter(([request]) => !hasSucceeded(request));
  return failed.sort(([a], [b]) => b.t - a.t).map(([, fate]) => fate);
}
