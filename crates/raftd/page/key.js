// The selected key of the store: its value, and the writes to it. Each write is conditional on the version that the user has seen.

/** @import {Api, Change, Entry} from './api.js' */
/** @import {Bytes} from './bytes.js' */
import { nameOf } from './bytes.js';
import { Failure } from './connection.js';
import { element, setText } from './dom.js';
import { Editor } from './editor.js';
import { History } from './history.js';
import { Viewer } from './viewer.js';
import { counted, duration, size } from './words.js';

export class Selection {
  viewer = new Viewer();
  #refresh;
  #history;
  /** @type {Entry | undefined} */
  #entry;
  /** The store's revision when the history was loaded; nothing before the first time. @type {string | undefined} */
  #loadedAt;
  /** Why the key cannot be read. */
  #denial = '';
  #wantsEditor;
  /** @type {Editor | undefined} */
  #editor;
  #outcome = '';

  /** @param {Api} api @param {Bytes} key @param {boolean} wantsEditor @param {() => void} refresh */
  constructor(api, key, wantsEditor, refresh) {
    this.keyspace = api;
    this.key = key;
    this.#wantsEditor = wantsEditor;
    this.#refresh = refresh;
    this.#history = new History(api, key, (change) => this.#restore(change));
  }

  get hasDraft() {
    return this.#editor?.isChanged ?? false;
  }

  /** Reads the key even if nothing has changed, since renewing a lease makes no revision. */
  async load() {
    const revision = this.keyspace.version;
    try {
      const entry = await this.keyspace.get(this.key, this.#entry);
      const isSame = entry ? entry.revision === this.#entry?.revision : !this.#entry && revision === this.#loadedAt;
      if (!isSame || !this.#loadedAt) await this.#history.load();
      [this.#entry, this.#loadedAt, this.#denial] = [entry, revision, ''];
    } catch (error) {
      if (!(error instanceof Failure && error.isAboutKey)) throw error;
      this.#history = new History(this.keyspace, this.key, (change) => this.#restore(change));
      [this.#entry, this.#loadedAt, this.#denial] = [undefined, undefined, error.message || 'the key is too long'];
    }
  }

  draw() {
    if (this.#wantsEditor && this.#loadedAt) this.edit();
    setText(element('title'), nameOf(this.key));
    setText(element('facts'), this.#facts());
    setText(element('outcome'), this.#outcome);
    element('viewer').hidden = Boolean(this.#editor) || !this.#loadedAt;
    element('editor').hidden = !this.#editor;
    element('delete').hidden = !this.#entry;
    setText(element('edit'), this.#entry ? 'Edit' : 'Create');
    this.viewer.draw(this.#entry?.value);
    this.#editor?.draw(this.#entry);
    this.#history.draw(this.#entry);
  }

  #facts() {
    if (this.#denial) return `It cannot be shown: ${this.#denial}.`;
    if (!this.#entry) return this.#loadedAt ? 'This key does not exist.' : 'Loading…';
    const { value, revision, version, ttlMs } = this.#entry;
    const expiry = ttlMs === undefined ? '' : `, expires in ${duration(ttlMs)}`;
    return `${size(value.length)}, revision ${revision}, written ${counted(version, 'time')}${expiry}`;
  }

  showEarlier() {
    this.#history.showEarlier();
    this.#history.load().then(() => this.#refresh(), this.#refresh);
  }

  edit() {
    const isHex = element('value').classList.contains('hex') && !this.#wantsEditor;
    [this.#editor, this.#wantsEditor, this.#outcome] = [new Editor(this.#entry, isHex), false, ''];
    this.draw();
    element('draft').focus();
  }

  cancel() {
    [this.#editor, this.#outcome] = [undefined, ''];
    this.draw();
  }

  /** @param {boolean} overwrites whether to replace the other version that the user has been shown */
  async save(overwrites) {
    if (!this.#editor) return;
    const { value, ttl, base, shown } = this.#editor;
    if (value === undefined) {
      this.#outcome = 'Not saved: each byte needs two hex digits.';
      return this.draw();
    }
    if (await this.#write('saved', value, overwrites ? shown : base, ttl)) this.#editor = undefined;
    this.#refresh();
  }

  /** Returns whether the key was deleted. */
  async delete() {
    const seen = this.#entry;
    return confirm(`Delete ${nameOf(this.key)}?`) && (await this.#write('deleted', undefined, seen));
  }

  /** @param {Change} change */
  async #restore(change) {
    const seen = this.#entry;
    const ttl = this.#askToRestore(change, seen);
    if (ttl === undefined) return;
    await this.#write('restored', change.value, seen, ttl);
    this.#refresh();
  }

  /**
   * Returns the TTL for a restored version; nothing if the user declines. A key that was to expire never becomes permanent
   * here: it may be a lock that nobody would release.
   * @param {Change} change
   * @param {Entry | undefined} seen
   */
  #askToRestore({ revision, wasExpiring }, seen) {
    const question = `Set ${nameOf(this.key)} to its value of revision ${revision}?`;
    const expiresNow = seen?.ttlMs !== undefined;
    if (wasExpiring && !expiresNow) {
      return prompt(`${question} That version was to expire. Enter its time to live:`, '60s')?.trim() || undefined;
    }
    if (!confirm(question)) return undefined;
    return expiresNow ? 'keep' : '';
  }

  /**
   * Returns whether the write was made.
   * @param {string} done
   * @param {Bytes | undefined} value
   * @param {Entry | undefined} seen
   * @param {string} [ttl]
   */
  async #write(done, value, seen, ttl) {
    try {
      await this.keyspace.write(this.key, value, seen, ttl);
      this.#outcome = `The key was ${done}.`;
      return true;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      this.#outcome = error.outcome(done);
      return false;
    }
  }
}
