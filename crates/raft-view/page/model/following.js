// The key that the reader follows: its value on each server, and the latest request to write it.

/** @import {Command, EventOf} from '#model/format' */
/** @import {History} from '#model/history' */
/** @import {Server, World} from '#model/world' */
import { between, countUntil } from '#model/sorted';

/** @typedef {string | null} Value `null` if the key does not exist */
/** @typedef {{first: number, last: number, value: Value}} Reading what a read has found, and for which applied indexes */
/**
 * @typedef {object} Followed
 * @property {string} key
 * @property {Reading[]} [readings] oldest first
 * @property {number} [since] earlier requests are not shown
 */
/** @typedef {{request: EventOf<'request'>, response?: EventOf<'response'>, isOrphaned?: boolean}} Call
 * `isOrphaned` if its server has died before it responded */

/** These operations never change a key. */
const HARMLESS = new Set(['no-op', 'configuration', 'compact', 'quota', 'users', 'roster', 'grant', 'keep-alive']);
/** A call is looked for among so many of the latest requests and responses. */
const CANDIDATES = 200;

/** @param {Command} command @param {string} key */
function mayChange({ operation, key: own }, key) {
  if (own === undefined) return !HARMLESS.has(operation);
  // A deletion is recorded with the start of its range.
  return operation.startsWith('del') ? key.startsWith(own) : own === key;
}

/**
 * Returns the value that a server has applied, or `undefined` if the recorded entries do not tell it.
 * @param {Followed} followed
 * @param {Server} server
 * @param {World} world
 * @returns {Value | undefined}
 */
export function valueOn({ key, readings }, server, world) {
  if (server.incarnation === undefined) return undefined;
  for (let index = server.applied; index > 0; index--) {
    const reading = readings?.findLast(({ first, last }) => first <= index && index <= last);
    if (reading) return reading.value;
    const command = world.commandAt(server, index);
    if (!command) return undefined;
    if (!mayChange(command, key)) continue;
    if (command.key !== key) return undefined;
    if (command.operation === 'set') return command.value;
    return command.operation.startsWith('del') ? null : undefined;
  }
  return null;
}

/** Returns a key's last write up to a time. @param {Followed} followed @param {History} history @param {number} t */
export function callAt({ key, since = -Infinity }, { clients, lanes }, t) {
  const count = countUntil(clients, t);
  /** @type {Call | undefined} */
  let call;
  for (const event of clients.slice(Math.max(0, count - CANDIDATES), count)) {
    if (event.type === 'request' && event.kind === 'write' && event.command?.key === key) call = { request: event };
    if (event.type === 'request' && event.kind === 'read' && call?.response) call = undefined;
    const isResponse = event.type === 'response' && event.node === call?.request.node && event.id === call.request.id;
    if (call && isResponse) call.response ??= event;
  }
  if (!call || call.request.t <= since) return undefined;

  const phases = between(lanes.get(call.request.node) ?? [], call.request.t, t);
  if (!call.response && phases.some(({ look }) => look === 'down')) call.isOrphaned = true;
  return call;
}
