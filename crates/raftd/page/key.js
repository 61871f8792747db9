// The selected key of the store: its value, and the writes to it. Each write is conditional on the version that the user has seen.

/** @import {Api, Change, Entry} from './api.js' */
/** @import {Bytes} from './bytes.js' */
/** @import {DraftFormat} from './editor.js' */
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
  /** The store's version when the history was loaded; nothing before the first time. @type {string | undefined} */
  #loadedAt;
  /** Why the key cannot be read. */
  #denial = '';
  #wantsEditor;
  /** @type {Editor | undefined} */
  #editor;
  #outcome = '';
  /** A second write would be conditional on the version that the first one replaces, and so be refused. */
  #isWriting = false;
  /** The latest read. @type {Promise<void> | undefined} */
  #reading;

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

  /** One read follows the other, so that a late response cannot replace a newer one. */
  load() {
    const read = () => this.#read();
    this.#reading = this.#reading?.then(read, read) ?? read();
    return this.#reading;
  }

  /** Reads the key even if nothing has changed, since renewing a lease makes no revision. */
  async #read() {
    const { version } = this.keyspace;
    try {
      const entry = await this.keyspace.get(this.key, this.#entry);
      const isSame = entry ? entry.revision === this.#entry?.revision : !this.#entry && version === this.#loadedAt;
      if (!isSame || !this.#loadedAt) await this.#history.load();
      [this.#entry, this.#loadedAt, this.#denial] = [entry, version, ''];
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
    // The editor must not take the user's own write for another client's, or a key that cannot be read for a deleted one.
    if (!this.#isWriting && !this.#denial) this.#editor?.follow(this.#entry);
    this.#editor?.draw(this.#isWriting);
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
    // A write that succeeds closes the editor.
    if (this.#isWriting) return;
    const isHex = element('value').classList.contains('hex') && !this.#wantsEditor;
    this.#editor = new Editor(this.#entry, isHex ? 'Hex' : 'Text');
    this.#wantsEditor = false;
    this.#outcome = '';
    this.draw();
    element('draft').focus();
  }

  /** @param {DraftFormat} format */
  convertDraft(format) {
    if (!this.#editor || this.#isWriting) return;
    this.#outcome = this.#editor.convert(format);
    this.draw();
    element('draft').focus();
  }

  /** Asks the user if there is a draft. */
  mayDiscardDraft() {
    return !this.hasDraft || confirm('Discard your draft?');
  }

  cancel() {
    if (this.#isWriting || !this.mayDiscardDraft()) return;
    this.#editor = undefined;
    this.#outcome = '';
    this.draw();
  }

  /** @param {boolean} overwrites whether to replace the other version that the user has been shown */
  async save(overwrites) {
    if (!this.#editor || this.#isWriting) return;
    const { value, base, shown } = this.#editor;
    if (value === undefined) {
      this.#outcome = 'Not saved: each byte needs two hex digits.';
      return this.draw();
    }

    const seen = overwrites ? shown : base;
    const hasNothingToKeep = this.#editor.ttl === 'keep' && !seen;
    const ttl = hasNothingToKeep ? this.#askForNewTtl() : this.#editor.ttl;
    if (ttl !== undefined) await this.#write('saved', value, seen, ttl);
  }

  /** Returns nothing if the user declines. The key may be a lock, so it becomes permanent only if the user says so. */
  #askForNewTtl() {
    const situation = `${nameOf(this.key)} does not exist, so it has no expiry to keep.`;
    return prompt(`${situation} Enter its time to live, or nothing if it is not to expire:`, '60s')?.trim();
  }

  /** Returns whether the key was deleted. */
  async delete() {
    const seen = this.#entry;
    if (this.#isWriting || !confirm(`Delete ${nameOf(this.key)}?`)) return false;
    return await this.#write('deleted', undefined, seen);
  }

  /** @param {Change} change */
  async #restore(change) {
    if (this.#isWriting) return;
    const seen = this.#entry;
    const ttl = this.#askToRestore(change, seen);
    if (ttl !== undefined) await this.#write('restored', change.value, seen, ttl);
  }

  /**
   * Returns the TTL for a restored version; nothing if the user declines. A key that was to expire never becomes permanent
   * here: it may be a lock that nobody would release.
   * @param {Change} change
   * @param {Entry | undefined} seen
   */
  #askToRestore({ revision, wasExpiring }, seen) {
    const loss = this.hasDraft ? ', and discard your draft' : '';
    const question = `Set ${nameOf(this.key)} to its value of revision ${revision}${loss}?`;
    const expiresNow = seen?.ttlMs !== undefined;
    if (wasExpiring && !expiresNow) {
      return prompt(`${question} That version was to expire. Enter its time to live:`, '60s')?.trim() || undefined;
    }
    if (!confirm(question)) return undefined;
    return expiresNow ? 'keep' : '';
  }

  /**
   * Returns whether the write was made. If so, it closes the editor, whose draft is saved or has been given up.
   * @param {string} done
   * @param {Bytes | undefined} value
   * @param {Entry | undefined} seen
   * @param {string} [ttl]
   */
  async #write(done, value, seen, ttl) {
    this.#isWriting = true;
    this.#outcome = '';
    this.draw();
    try {
      await this.keyspace.write(this.key, value, seen, ttl);
      // The user's next edit must start from the new version. If this read fails, the next poll reports why.
      await this.load().catch(() => {});
      this.#editor = undefined;
      this.#outcome = `The key was ${done}.`;
      return true;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      this.#outcome = error.outcome(done);
      return false;
    } finally {
      this.#isWriting = false;
      this.#refresh();
    }
  }
}
