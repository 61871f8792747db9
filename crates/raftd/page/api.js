// The key-value store, through the HTTP API.

/** @import {Bytes} from './bytes.js' */
/** @import {Connection} from './connection.js' */
/** @import {Item, Keyspace, Page, Wanted} from './keyspaces.js' */
import { fromArray, fromField, toUrl } from './bytes.js';
import { size } from './words.js';

/**
 * @typedef {{value: Bytes, revision: string, version: number, ttlMs: number | undefined}} Entry
 * @typedef {{revision: string, value: Bytes | undefined, madeAt: number | undefined, wasExpiring: boolean}} Change Without a value, a deletion.
 */

/** @param {Bytes} key @param {string} query */
const targetOf = (key, query) => `kv/?key=${toUrl(key)}&${query}`;

/** @param {Record<string, any>} fields @returns {Item} */
function itemOf(fields) {
  const name = fromField(fields, 'key');
  if (name === undefined) return { name: fromField(fields, 'prefix') ?? '', keys: fields.keys };
  return { name, note: size(fields.value_bytes), stamp: fields.mod_revision };
}

/** @implements {Keyspace} */
export class Api {
  #connection;
  title = 'the key-value store';
  deletionNote = '“raftctl revert” can undo this while the history is kept.';
  /** Empty until it is loaded. */
  revision = '';
  version = '';
  hasKeys = false;

  /** @param {Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  async load() {
    const { revision, items } = await this.#json('', 'list&keys&limit=1');
    this.revision = revision;
    this.hasKeys = items.length > 0;
  }

  /** @param {string} rights */
  update(rights) {
    this.version = `${this.revision} ${rights}`;
  }

  /** @param {Bytes} key */
  link(key) {
    return `#${toUrl(key)}`;
  }

  /** @param {Wanted} wanted @returns {Promise<Page>} */
  async list({ prefix, search, cursor, limit }) {
    const keys = search ? `search=${toUrl(search)}` : 'separator=/';
    const page = await this.#json(prefix, `list&keys&limit=${limit}&from=${toUrl(cursor)}&${keys}`);
    return { items: page.items.map(itemOf), next: fromField(page, 'next') };
  }

  /** Reads a key, unless it is still as `known`. @param {Bytes} key @param {Entry | undefined} known @returns {Promise<Entry | undefined>} */
  async get(key, known) {
    const headers = known && { 'If-None-Match': `"${known.revision}"` };
    const response = await this.#connection.send('GET', targetOf(key, ''), headers);
    if (response.status === 404) return undefined;
    const ttl = response.headers.get('Raftd-Ttl-Ms');
    return {
      value: known && response.status === 304 ? known.value : fromArray(new Uint8Array(await response.arrayBuffer())),
      // A proxy may have made the tag weak, or appended its coding.
      revision: response.headers.get('ETag')?.replace(/\D/g, '') ?? '',
      version: Number(response.headers.get('Raftd-Version')),
      ttlMs: ttl === null ? undefined : Number(ttl),
    };
  }

  /** Returns the latest changes of a key, and the oldest revision. @param {Bytes} key @param {number} limit */
  async history(key, limit) {
    /** @type {Change[]} */
    const changes = [];
    for (let start = ''; ;) {
      const page = await this.#json(key, `history&limit=${limit - changes.length}${start}`);
      for (const fields of page.changes) {
        const madeAt = fields.age_ms === undefined ? undefined : Date.now() - fields.age_ms;
        const wasExpiring = fields.expiring === true;
        changes.push({ revision: fields.revision, value: fromField(fields, 'value'), madeAt, wasExpiring });
      }
      if (!page.more || changes.length >= limit) return { changes, oldest: /** @type {string} */ (page.oldest) };
      start = `&rev=${page.next}`;
    }
  }

  /**
   * Sets a key, or deletes it, if it is still as `seen`.
   * @param {Bytes} key
   * @param {Bytes | undefined} value
   * @param {Entry | undefined} seen
   * @param {string} [ttl]
   */
  async write(key, value, seen, ttl) {
    /** @type {Record<string, string>} */
    const headers = seen ? { 'If-Match': `"${seen.revision}"` } : { 'If-None-Match': '*' };
    const query = ttl ? `ttl=${encodeURIComponent(ttl)}` : '';
    await this.#connection.send(value === undefined ? 'DELETE' : 'PUT', targetOf(key, query), headers, value);
  }

  /** @param {Bytes} prefix */
  async *deleteFolder(prefix) {
    const { deleted } = await this.#connection.json('DELETE', targetOf(prefix, 'prefix'));
    yield/** @type {number} */ (deleted);
  }

  /** @param {Bytes} key @param {string} query */
  #json(key, query) {
    return this.#connection.json('GET', targetOf(key, query));
  }
}
