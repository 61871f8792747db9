// How commands are written: in a sentence, on a tag, and in the explanation of an entry.

/** @import {Command} from '#model/format' */
/** @import {Markup} from '#text/markup' */
import { html } from '#text/markup';
import { quoted } from '#text/words';

/** What follows "asks to", for the commands that are recorded without a key. */
const DEEDS = new Map([
  ['set', 'set a key'],
  ['del', 'delete keys'],
  ['del-prefix', 'delete the keys with a prefix'],
  ['cas', 'set a key if it has the expected value'],
  ['incr', 'increment a counter'],
  ['txn', 'run a transaction'],
  ['grant', 'grant a lease'],
  ['keep-alive', 'renew a lease'],
  ['revoke', 'revoke a lease'],
  ['users', 'change users or their permissions'],
  ['import', 'import keys'],
  ['redis', 'change Redis keys'],
]);

/** The entries that the cluster appends for its own sake. */
const CHORES = new Map([
  ['no-op', 'the no-op that a new leader appends: committing it commits all earlier entries'],
  ['compact', 'it discards old versions of keys, at the same point on every server. Current values and the log stay'],
  ['expire', 'it ends the leases whose time has run out, and deletes their keys, at the same point on every server'],
  ['quota', 'it sets how much data the cluster accepts, so that all servers refuse the same writes'],
  ['roster', 'it records a requested change of the members, or their names and addresses'],
  ['redis-begin', 'from here on, this leader executes the commands of Redis clients, and no earlier one can write'],
]);

/** Why a leader appends a no-op in the middle of its term. */
export const IDLE_PURPOSE = `It changes no data, but records the cluster’s time: once a minute, or to renew a read
  lease.`;

/** A tag has room for so many characters. */
const TAG_CHARACTERS = 11;

/** Whether a server has proposed a command by itself. @type {(command?: Command) => boolean} */
export const isInternal = (command) => ['quota', 'compact', 'expire', 'redis-begin'].includes(command?.operation ?? '');

/** Returns what follows "asks to". @param {Command} [command] */
export function deed(command) {
  if (command?.key === undefined) return html`${DEEDS.get(command?.operation ?? '') ?? 'write'}`;
  const { operation, key, value } = command;
  if (operation === 'set') return html`set ${quoted(key)}${value !== undefined && html` to ${quoted(value)}`}`;
  if (operation === 'del-prefix') return html`delete the keys that begin with ${quoted(key)}`;
  return html`${operation === 'del' ? 'delete' : operation === 'incr' ? 'increment' : 'change'} ${quoted(key)}`;
}

/** Returns what an entry is for. @param {Command} command @returns {Markup} */
export function purposeOf(command) {
  return html`${CHORES.get(command.operation) ?? html`a client’s request to ${deed(command)}`}`;
}

/**
 * Returns the few characters that stand for a command. If they do not fit, the first part gives way to the second.
 * @param {Command} command
 * @returns {[subject: string, value: string]}
 */
export function shorthand({ operation, key, value }) {
  if (key === undefined) return [operation === 'configuration' ? 'config' : operation, ''];
  if (operation !== 'set') return [`${operation} ${key}`, ''];
  return [key, value === undefined ? '' : `=${value}`];
}

/** @param {string} text @param {number} limit in characters */
function shortened(text, limit) {
  const characters = [...text];
  return characters.length > limit ? `${characters.slice(0, limit - 1).join('')}…` : text;
}

/** Joins a shorthand into the text of a tag. @param {[subject: string, value: string]} parts */
export function tagText([subject, value]) {
  const start = shortened(subject, Math.max(3, TAG_CHARACTERS - [...value].length));
  return start + shortened(value, TAG_CHARACTERS - [...start].length);
}
