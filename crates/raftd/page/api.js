// The HTTP API of the node that served the page.

/** @import {Bytes} from './bytes.js' */
import { fromArray, fromField, fromText, toArray, toUrl } from './bytes.js';

/**
 * @typedef {{isFolder: boolean, name: Bytes, amount: number, revision: string}} Item A folder with the number of its keys, or a key with its size.
 * @typedef {{items: Item[], next: Bytes | undefined}} Page
 * @typedef {{value: Bytes, revision: string, version: number, ttlMs: number | undefined}} Entry
 * @typedef {{revision: string, value: Bytes | undefined, madeAt: number | undefined, wasExpiring: boolean}} Change Without a value, a deletion.
 */

/** Relative to this module, since a proxy may serve the node below a path. */
const API = new URL('../kv/', import.meta.url);

/** Longer than the node's own limit, so that its explanation arrives. */
const TIMEOUT_MS = 15_000;

/** An error that the node has responded with. */
export class Failure extends Error {
  /** @param {number} status @param {string} message @param {boolean} maybeApplied */
  constructor(status, message, maybeApplied) {
    super(message);
    this.status = status;
    this.maybeApplied = maybeApplied;
  }
}

/**
 * Revisions may be beyond what a number holds exactly.
 * @param {string} name
 * @param {unknown} value
 * @param {{source?: string}} [context]
 */
const exact = (name, value, context) =>
  typeof value === 'number' && /revision|next|oldest/.test(name) ? (context?.source ?? String(value)) : value;

export class Api {
  /** Only in memory: the node uses no cookies. @type {string | undefined} */
  #authorization;

  /** @param {string} user @param {string} password */
  logIn(user, password) {
    this.#authorization = `Basic ${btoa(fromText(`${user}:${password}`))}`;
  }

  logOut() {
    this.#authorization = undefined;
  }

  /** Returns the store's revision. @returns {Promise<string>} */
  async revision() {
    return (await this.#json('', 'list&keys&limit=1')).revision;
  }

  /**
   * Lists the keys that contain `search`, or else the keys and folders of a prefix.
   * @param {{prefix: Bytes, search: Bytes, from: Bytes, limit: number}} wanted
   * @returns {Promise<Page>}
   */
  async list({ prefix, search, from, limit }) {
    const page = await this.#json(
      prefix,
      `list&keys&limit=${limit}&from=${toUrl(from)}&${search ? `search=${toUrl(search)}` : 'separator=/'}`,
    );
    /** @param {Record<string, any>} fields @returns {Item} */
    const item = (fields) => {
      const [folder, key] = [fromField(fields, 'prefix'), fromField(fields, 'key')];
      return {
        isFolder: key === undefined,
        name: key ?? folder ?? '',
        amount: fields.keys ?? fields.value_bytes,
        revision: fields.mod_revision,
      };
    };
    return { items: page.items.map(item), next: fromField(page, 'next') };
  }

  /** Reads a key, unless it is still as `known`. @param {Bytes} key @param {Entry | undefined} known @returns {Promise<Entry | undefined>} */
  async get(key, known) {
    const response = await this.#send('GET', key, '', known ? { 'If-None-Match': `"${known.revision}"` } : {});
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
    for (let start = ''; ; ) {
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
    const headers = {
      ...(seen ? { 'If-Match': `"${seen.revision}"` } : { 'If-None-Match': '*' }),
      // The node takes writes from a page only with this type, which no form can send. It does not interpret the value.
      'Content-Type': 'application/json',
    };
    const query = ttl ? `ttl=${encodeURIComponent(ttl)}` : '';
    await this.#send(value === undefined ? 'DELETE' : 'PUT', key, query, headers, value);
  }

  /** @param {Bytes} key @param {string} query @returns {Promise<Record<string, any>>} */
  async #json(key, query) {
    return JSON.parse(await (await this.#send('GET', key, query, {})).text(), exact);
  }

  /**
   * @param {string} method
   * @param {Bytes} key
   * @param {string} query
   * @param {Record<string, string>} headers
   * @param {Bytes} [body]
   */
  async #send(method, key, query, headers, body) {
    const response = await fetch(`${API}?key=${toUrl(key)}&${query}`, {
      method,
      headers: {
        ...headers,
        'X-Requested-With': 'fetch',
        ...(this.#authorization && { Authorization: this.#authorization }),
      },
      body: body === undefined ? null : toArray(body),
      signal: AbortSignal.timeout(TIMEOUT_MS),
    }).catch(() => {
      throw new Failure(0, `${location.host} does not respond`, method !== 'GET');
    });
    if (response.ok || (method === 'GET' && [304, 404].includes(response.status))) return response;
    const isJson = response.headers.get('Content-Type') === 'application/json';
    if (isJson) {
      const { message, maybe_applied } = await response.json();
      throw new Failure(response.status, message, maybe_applied);
    }
    // A proxy that has lost the node's response cannot say what has become of the request.
    const isOfProxy = response.headers.get('Content-Type')?.includes('html');
    const message = isOfProxy ? `a proxy has responded with ${response.status}` : (await response.text()).trim();
    throw new Failure(response.status, message, method !== 'GET' && [502, 504].includes(response.status));
  }
}
