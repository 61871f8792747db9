// The keyspaces: the key-value store and the Redis databases, and the tabs that choose one.

/** @import {Bytes} from './bytes.js' */
/** @import {Connection} from './connection.js' */
import { Api } from './api.js';
import { fromUrl } from './bytes.js';
import { arrange, button, element, setText } from './dom.js';
import { Database, readDatabases } from './redis.js';
import { counted } from './words.js';

/**
 * A line of the tree.
 * @typedef {object} Item
 * @property {Bytes} name
 * @property {number} [keys] Only a folder has it: the number of its keys.
 * @property {string} [note] What is shown beside a key.
 * @property {string} [stamp] Changes with a key, as far as that is known.
 * @property {number} [expiresAt]
 * @property {boolean} [isCut] Whether this is only the start of the name.
 */

/**
 * Only its keyspace interprets a cursor. That of the first page is empty.
 * @typedef {{prefix: Bytes, search: Bytes, cursor: string, limit: number}} Wanted
 * @typedef {{items: Item[], next: string | undefined}} Page
 */

/**
 * What the tree needs of a keyspace.
 * @typedef {object} Keyspace
 * @property {string} title Its name within a sentence.
 * @property {string} deletionNote What to know before deleting from it.
 * @property {string} version Changes whenever its keys do, or the user's permissions.
 * @property {(key: Bytes) => string} link
 * @property {(wanted: Wanted) => Promise<Page>} list Lists the keys that contain `search`, or else the keys and folders of `prefix`.
 * @property {(prefix: Bytes) => AsyncIterable<number>} deleteFolder Yields how many keys each of its steps has deleted.
 */

const DATABASES = 16;

export class Keyspaces {
  #connection;
  #databases;
  /** @type {Map<Keyspace, HTMLElement>} */
  #tabs;
  /** Why this node does not show the Redis data that it has. @type {string | undefined} */
  #unavailable;
  /** Changes with the keys that the user may read. */
  rights = '';

  /** @param {Connection} connection @param {(keyspace: Keyspace) => void} choose */
  constructor(connection, choose) {
    this.#connection = connection;
    this.store = new Api(connection);
    this.#databases = Array.from({ length: DATABASES }, (_, number) => new Database(connection, number));
    this.#tabs = new Map([this.store, ...this.#databases].map((one) => [one, button('', () => choose(one))]));
  }

  /** The first one that has keys. @returns {Keyspace | undefined} */
  get firstUsed() {
    return this.store.hasKeys ? this.store : this.#databases.find((database) => database.keys > 0);
  }

  /** Returns the key that a link names, if any. @param {string} hash */
  resolve(hash) {
    const [, number, key] = hash.match(/^#\?redis=(\d+)&key=(.*)$/) ?? [];
    const database = this.#databases[Number(number)];
    if (database) return { keyspace: database, key: fromUrl(key) };
    return hash.length > 1 ? { keyspace: this.store, key: fromUrl(hash.slice(1)) } : undefined;
  }

  /** Reads the version of each. One request follows the other, so that a wrong password is tried only once. */
  async load() {
    await this.store.load();
    const rights = await this.#readRights();
    const { position, counts, unavailable } = await readDatabases(this.#connection);
    this.rights = rights;
    this.store.update(rights);
    for (const database of this.#databases) database.update(position, counts[database.number] ?? 0, rights);
    this.#unavailable = unavailable;
  }

  /** @returns {Promise<string>} */
  async #readRights() {
    const response = await this.#connection.send('GET', 'data/rights');
    // A proxy may have chosen a node of an older release.
    return response.status === 404 ? this.rights : (await response.json()).digest;
  }

  /** @param {Keyspace} current */
  draw(current) {
    const shown = [];
    for (const [keyspace, tab] of this.#tabs) {
      const isRedis = keyspace instanceof Database;
      if (isRedis && keyspace.keys === 0 && keyspace !== current) continue;
      setText(tab, isRedis ? `Redis ${keyspace.number} · ${counted(keyspace.keys, 'key')}` : 'Key-value store');
      tab.setAttribute('aria-pressed', String(keyspace === current));
      shown.push(tab);
    }
    arrange(element('keyspaces'), shown.length > 1 ? shown : []);
    setText(element('unavailable'), this.#unavailable ? `The Redis data is not shown: ${this.#unavailable}.` : '');
  }
}
