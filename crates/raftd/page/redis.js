// The Redis databases, through routes that the node has for this page alone.

/** @import {Bytes} from './bytes.js' */
/** @import {Connection} from './connection.js' */
/** @import {Item, Keyspace, Page, Wanted} from './keyspaces.js' */
import { fromField, toUrl } from './bytes.js';
import { counted, size } from './words.js';

/**
 * @typedef {{data?: string, data_b64?: string, size_bytes: number}} Excerpt The start of a value, and the size of all of it.
 * @typedef {string | Excerpt | {time_ms: number} | {fields: Excerpt[][], more: boolean}} Cell
 * @typedef {{name: 'elements' | 'groups' | 'consumers' | 'pending', group?: Bytes}} Part One of the tables of a key.
 */

/**
 * A key with one page of its contents.
 * @typedef {object} Contents
 * @property {string} type
 * @property {string} note Its type and its length in words.
 * @property {number} sizeBytes
 * @property {number | undefined} expiresAt
 * @property {number} clockLeadMs How far the node's clock is ahead of the browser's.
 * @property {Cell[][]} rows
 * @property {Bytes | undefined} piece The bytes of this page, if the key is a string.
 * @property {number} start The offset of this page.
 * @property {number} end The offset after this page.
 * @property {number} total The offset after the last page.
 */

const PATH = 'data/redis/';

/** @type {Record<string, (length: number) => string>} */
const NOTES = {
  string: (length) => `string, ${size(length)}`,
  list: (length) => `list, ${counted(length, 'element')}`,
  hash: (length) => `hash, ${counted(length, 'field')}`,
  set: (length) => `set, ${counted(length, 'member')}`,
  zset: (length) => `sorted set, ${counted(length, 'member')}`,
  stream: (length) => `stream, ${counted(length, 'entry', 'entries')}`,
};

/** @param {Record<string, any>} fields */
const summaryOf = (fields) => ({
  note: NOTES[fields.type](fields.length),
  expiresAt: fields.ttl_ms === undefined ? undefined : Date.now() + fields.ttl_ms,
});

/** @param {Record<string, any>} fields @returns {Item} */
function itemOf(fields) {
  const name = fromField(fields, 'key');
  if (name === undefined) return { name: fromField(fields, 'prefix') ?? '', keys: fields.keys };
  const stamp = `${fields.length} ${fields.size_bytes}`;
  return { name, stamp, isCut: name.length < fields.key_bytes, ...summaryOf(fields) };
}

/** @param {Excerpt} excerpt */
export const bytesOf = (excerpt) => fromField(excerpt, 'data') ?? '';

/**
 * Returns a position that each write changes and the number of keys in each database, or why they are not shown.
 * @param {Connection} connection
 * @returns {Promise<{position: string, counts: number[], unavailable: string | undefined}>}
 */
export async function readDatabases(connection) {
  const response = await connection.send('GET', `${PATH}databases`);
  // The node may be built without Redis, or a proxy may have chosen one of an older release.
  const { position = '', counts = [], unavailable } = response.status === 404 ? {} : await response.json();
  return { position, counts, unavailable };
}

/** @implements {Keyspace} */
export class Database {
  #connection;
  deletionNote = 'This cannot be undone.';
  version = '';
  /** How many keys the user may read. */
  keys = 0;

  /** @param {Connection} connection @param {number} number */
  constructor(connection, number) {
    this.#connection = connection;
    this.number = number;
    this.title = `Redis database ${number}`;
  }

  /** @param {string} position @param {number} keys @param {string} rights */
  update(position, keys, rights) {
    this.keys = keys;
    this.version = `${position} ${keys} ${rights}`;
  }

  /** @param {Bytes} key */
  link(key) {
    return `#?redis=${this.number}&key=${toUrl(key)}`;
  }

  /** @param {Wanted} wanted @returns {Promise<Page>} */
  async list({ prefix, search, cursor, limit }) {
    const keys = search ? `search=${toUrl(search)}` : `prefix=${toUrl(prefix)}`;
    const page = await this.#json('GET', 'keys', `${keys}&limit=${limit}&${cursor}`);
    const from = fromField(page, 'next');
    const next = from === undefined ? undefined : `from=${toUrl(from)}&skip=${page.skip}`;
    return { items: page.items.map(itemOf), next };
  }

  /** @param {Bytes} key @param {Part} part @param {number} offset @returns {Promise<Contents | undefined>} */
  async contents(key, part, offset) {
    const group = part.group === undefined ? '' : `&group=${toUrl(part.group)}`;
    const fields = await this.#json('GET', 'key', `key=${toUrl(key)}&part=${part.name}${group}&offset=${offset}`);
    if (fields.error === 'not_found') return undefined;
    const { type, rows, start, end, total } = fields;
    const clockLeadMs = fields.now_ms - Date.now();
    const piece = type === 'string' && rows.length > 0 ? bytesOf(rows[0][0]) : undefined;
    return { type, rows, piece, start, end, total, clockLeadMs, sizeBytes: fields.size_bytes, ...summaryOf(fields) };
  }

  /** @param {Bytes} key */
  async delete(key) {
    await this.#json('DELETE', 'key', `key=${toUrl(key)}`);
  }

  /** @param {Bytes} prefix */
  async *deleteFolder(prefix) {
    /** @type {Bytes | undefined} */
    let from = '';
    while (from !== undefined) {
      const batch = await this.#json('DELETE', 'keys', `prefix=${toUrl(prefix)}&from=${toUrl(from)}`);
      from = fromField(batch, 'next');
      yield/** @type {number} */ (batch.deleted);
    }
  }

  /** @param {string} method @param {string} route @param {string} query */
  #json(method, route, query) {
    return this.#connection.json(method, `${PATH}${route}?db=${this.number}&${query}`);
  }
}
