// How commands are written: in a sentence, on a tag, and in the explanation of an entry.

/** @import {Command} from '#model/format' */
/** @import {Markup} from '#text/markup' */
import { html, listed } from '#text/markup';
import { quoted } from '#text/words';

/** What follows "asks to", for the commands that are recorded without a key. */
const DEEDS = new Map([
  ['set', 'set a key'],
  ['del', 'delete keys'],
  ['del-prefix', 'delete the keys with a prefix'],
  ['del-range', 'delete a range of keys'],
  ['touch', 'change the expiry of a key'],
  ['cas', 'set a key if it has the expected value'],
  ['incr', 'increment a counter'],
  ['txn', 'run a transaction'],
  ['grant', 'grant a lease'],
  ['keep-alive', 'renew a lease'],
  ['revoke', 'revoke a lease'],
  ['users', 'change users or their permissions'],
  ['import', 'import keys'],
  ['redis', 'change Redis keys'],
  ['redis-del', 'delete Redis keys'],
  ['redis-flush', 'empty a Redis database'],
  ['redis-script', 'load or remove Lua scripts'],
  ['redis-config', 'change a Redis setting'],
]);

/** Why a leader appends `redis-begin`. */
export const REDIS_BEGIN_PURPOSE =
  'it changes no key, but from here on only this leader executes Redis commands, and late changes of others are ignored';

/** The entries that the cluster appends for its own sake. */
const CHORES = new Map([
  [
    'no-op',
    'the no-op that a new leader appends, an addition to basic Raft: committing it commits all earlier entries',
  ],
  ['compact', 'it discards old versions of keys, at the same point on every server. Current values and the log stay'],
  ['expire', 'it ends the leases whose time has run out, and deletes their keys, at the same point on every server'],
  ['quota', 'it sets how much data the cluster accepts, so that all servers refuse the same writes'],
  ['roster', 'it records a requested change of the members, or their names and addresses'],
  ['redis-begin', REDIS_BEGIN_PURPOSE],
  ['redis-expire', 'it deletes Redis keys whose time has run out'],
  ['redis-part', 'it continues a large change of Redis keys, which takes effect with its last entry'],
  ['redis-receipt', 'it records that a waiting Redis client has received an element, so no later leader puts it back'],
]);

/** The commands that a server proposes by itself. */
const INTERNAL = ['quota', 'compact', 'expire', 'redis-begin', 'redis-expire', 'redis-part', 'redis-receipt'];

/** Why a leader appends a no-op in the middle of its term. */
export const IDLE_PURPOSE = `It changes no data, but records the cluster’s time: once a minute, or to renew a read
  lease.`;

/** A tag has room for so many characters. */
const TAG_CHARACTERS = 11;

/** Whether a server has proposed a command by itself. @type {(command?: Command) => boolean} */
export const isInternal = (command) => INTERNAL.includes(command?.operation ?? '');

/**
 * Whether the store may refuse a command, or find it to be a retry. Redis commands are executed before they are logged.
 * @type {(command: Command) => boolean}
 */
export const mayBeRefused = ({ operation }) => DEEDS.has(operation) && !operation.startsWith('redis');

/** Splits `redis/0/name`. @param {string} key */
function redisKey(key) {
  const [, database, ...name] = key.split('/');
  return { database, name: name.join('/') };
}

/** Returns "the Redis keys a, b in database 1 and maybe more". @param {Command} command that has a key */
function redisSubjects({ operation, key = '', other_keys = [], more }) {
  const keys = [key, ...other_keys].map(redisKey);
  const rest = more ? ['maybe more'] : [];
  if (operation === 'redis-flush')
    return listed([...keys.map(({ database }) => `Redis database ${database}`), ...rest]);
  const names = keys.map(
    ({ database, name }) => html`${quoted(name)}${database !== '0' && ` in database ${database}`}`,
  );
  return html`the Redis ${keys.length > 1 ? 'keys' : 'key'} ${listed([...names, ...rest])}`;
}

/** Returns what follows "asks to". @param {Command} [command] */
export function deed(command) {
  if (command?.key === undefined) return html`${DEEDS.get(command?.operation ?? '') ?? 'write'}`;
  const { operation, key, value } = command;
  if (operation === 'redis') return html`change ${redisSubjects(command)}`;
  if (operation === 'redis-del') return html`delete ${redisSubjects(command)}`;
  if (operation === 'redis-flush') return html`empty ${redisSubjects(command)}`;
  if (operation === 'set') return html`set ${quoted(key)}${value !== undefined && html` to ${quoted(value)}`}`;
  if (operation === 'del-prefix') return html`delete the keys that begin with ${quoted(key)}`;
  if (operation === 'del-range') return html`delete a range of keys that starts at ${quoted(key)}`;
  if (operation === 'touch') return html`change the expiry of ${quoted(key)}`;
  // A node of an earlier release records a range in the same way.
  if (operation === 'del') return html`delete ${quoted(key)}, or a range of keys that starts there`;
  return html`${operation === 'incr' ? 'increment' : 'change'} ${quoted(key)}`;
}

/** Returns what an entry is for. @param {Command} command @returns {Markup} */
export function purposeOf(command) {
  if (command.operation === 'redis-expire' && command.key !== undefined)
    return html`it deletes ${redisSubjects(command)}, whose time has run out`;
  return html`${CHORES.get(command.operation) ?? html`a client’s request to ${deed(command)}`}`;
}

/**
 * Returns the few characters that stand for a command. If they do not fit, the first part gives way to the second.
 * @param {Command} command
 * @returns {[subject: string, value: string]}
 */
export function shorthand({ operation, key, value, other_keys }) {
  if (key === undefined) return [operation === 'configuration' ? 'config' : operation, ''];
  if (operation.startsWith('redis')) {
    // The `redis/0/` that most keys share would fill the tag.
    const { database, name } = redisKey(key);
    const verb = operation.slice('redis-'.length);
    return [`${verb} ${verb === 'flush' ? database : name}`.trim(), other_keys ? ' +' : ''];
  }
  if (operation !== 'set') return [`${operation} ${key}`, ''];
  return [key, value === undefined ? '' : `=${value}`];
}

/** @param {string} text @param {number} limit in characters */
export function shortened(text, limit) {
  const characters = [...text];
  return characters.length > limit ? `${characters.slice(0, limit - 1).join('')}…` : text;
}

/** Joins a shorthand into the text of a tag. @param {[subject: string, value: string]} parts */
export function tagText([subject, value]) {
  const start = shortened(subject, Math.max(3, TAG_CHARACTERS - [...value].length));
  return start + shortened(value, TAG_CHARACTERS - [...start].length);
}
