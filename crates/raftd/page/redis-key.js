// The selected key of a Redis database. One page of its contents is loaded at a time.

/** @import {Bytes} from './bytes.js' */
/** @import {Contents, Database, Excerpt, Part} from './redis.js' */
import { nameOf } from './bytes.js';
import { Failure } from './connection.js';
import { arrange, button, element, make, setText } from './dom.js';
import { bytesOf } from './redis.js';
import { Table } from './table.js';
import { Viewer } from './viewer.js';
import { duration, size } from './words.js';

/** The tables of a stream. @type {Record<Part['name'], string>} */
const PARTS = { elements: 'Entries', groups: 'Groups', pending: 'Pending entries', consumers: 'Consumers' };

export class RedisSelection {
  viewer = new Viewer();
  #table = new Table((excerpt) => this.#open(excerpt));
  #refresh;
  /** The page to show. `starts` has its offset, after those of the pages that led to it. @type {{part: Part, starts: number[]}} */
  #wanted = { part: { name: 'elements' }, starts: [0] };
  /** The page that is shown, which stays until the wanted one has arrived. */
  #shown = this.#wanted;
  /** @type {Contents | undefined} */
  #contents;
  /** The database's version when the page was loaded. @type {string | undefined} */
  #loadedAt;
  /** An element that is shown in place of its table, as it was when the user opened it. @type {{bytes: Bytes, sizeBytes: number} | undefined} */
  #opened;
  /** Why the key cannot be read. */
  #denial = '';
  #outcome = '';
  #isDeleting = false;

  /** @param {Database} keyspace @param {Bytes} key @param {() => void} refresh */
  constructor(keyspace, key, refresh) {
    this.keyspace = keyspace;
    this.key = key;
    this.#refresh = refresh;
  }

  async load() {
    const { version } = this.keyspace;
    const wanted = this.#wanted;
    if (version === this.#loadedAt && wanted === this.#shown) return;
    try {
      this.#contents = await this.keyspace.contents(this.key, wanted.part, wanted.starts.at(-1) ?? 0);
      this.#denial = '';
    } catch (error) {
      if (!(error instanceof Failure && error.isAboutKey)) throw error;
      this.#contents = undefined;
      this.#opened = undefined;
      this.#denial = error.message || 'the name is too long';
    }
    this.#shown = wanted;
    this.#loadedAt = version;
    this.#leaveMissingPage();
  }

  /** The key may have shrunk, or have been replaced by one of another type. */
  #leaveMissingPage() {
    if (!this.#contents) return;
    const { type, total } = this.#contents;
    const { part, starts } = this.#shown;
    const start = starts.at(-1) ?? 0;
    if (type !== 'stream' && part.name !== 'elements') this.#turn([0], { name: 'elements' });
    else if (start > 0 && start >= total) this.#turn([0]);
  }

  draw() {
    const contents = this.#contents;
    setText(element('title'), nameOf(this.key));
    setText(element('facts'), this.#facts());
    setText(element('outcome'), this.#outcome);
    element('viewer').hidden = !contents;
    // Beside an element, the button would seem to delete only that.
    element('delete').hidden = Boolean(this.#opened);

    const isString = contents?.type === 'string';
    if (this.#opened) this.viewer.draw(this.#opened.bytes);
    else this.viewer.draw(contents?.piece, contents?.start);
    this.#table.draw(isString || this.#opened ? undefined : contents, this.#shown.part);
    arrange(element('parts'), contents?.type === 'stream' && !this.#opened ? this.#partButtons() : []);
    arrange(element('pages'), contents ? this.#pagerParts(contents) : []);
  }

  #facts() {
    if (this.#denial) return `It cannot be shown: ${this.#denial}.`;
    if (!this.#contents) return this.#loadedAt ? 'This key does not exist.' : 'Loading…';
    const { type, note, sizeBytes, expiresAt } = this.#contents;
    const memory = type === 'string' ? '' : `, about ${size(sizeBytes)}`;
    const expiry = expiresAt === undefined ? 'does not expire' : `expires in ${duration(expiresAt - Date.now())}`;
    return `${note}${memory}, ${expiry}`;
  }

  #parts = /** @type {Part['name'][]} */ (Object.keys(PARTS)).map((name) => {
    const needsGroup = name === 'pending' || name === 'consumers';
    const choose = () => this.#turn([0], { name, group: needsGroup ? this.#shown.part.group : undefined });
    return { name, needsGroup, tab: button('', choose, PARTS[name]) };
  });

  #partButtons() {
    const { part } = this.#shown;
    for (const { name, tab } of this.#parts) tab.setAttribute('aria-pressed', String(name === part.name));
    return this.#parts.filter(({ needsGroup }) => !needsGroup || part.group !== undefined).map(({ tab }) => tab);
  }

  #note = make('span', '');
  #first = button('link', () => this.#turn([0]), 'First');
  #back = button('link', () => this.#turnBack(), 'Previous');
  #forward = button('link', () => this.#turn([...this.#shown.starts, this.#contents?.end ?? 0]), 'Next');
  #last = button('link', () => this.#turn([this.#startBefore(this.#contents?.total ?? 0)]), 'Last');
  #close = button('link', () => this.#open(undefined), 'Back to the table');

  /** @param {Contents} contents */
  #pagerParts({ type, start, end, total }) {
    if (this.#opened) {
      const { bytes, sizeBytes } = this.#opened;
      const cut = bytes.length < sizeBytes ? `The first ${size(bytes.length)} of ` : '';
      setText(this.#note, `${cut}${size(sizeBytes)}`);
      return [this.#note, this.#close];
    }
    const links = [
      ...(start > 0 ? [this.#first, this.#back] : []),
      ...(end < total ? [this.#forward, this.#last] : []),
    ];
    const [first, last, all] = [start + 1, end, total].map((number) => number.toLocaleString('en'));
    const range = `${first} to ${last} of ${all}`;
    if (type === 'string') {
      setText(this.#note, `Bytes ${range}`);
      return links.length > 0 ? [this.#note, ...links] : [];
    }
    const { name, group } = this.#shown.part;
    const rows = total === 0 ? `No ${PARTS[name].toLowerCase()}` : range;
    setText(this.#note, group === undefined ? rows : `${rows} in the group ${nameOf(group)}`);
    return [this.#note, ...links];
  }

  #turnBack() {
    const { starts } = this.#shown;
    this.#turn(starts.length > 1 ? starts.slice(0, -1) : [this.#startBefore(starts[0])]);
  }

  /** Where a page that ends at `offset` starts, if it is as long as the one that is shown. @param {number} offset */
  #startBefore(offset) {
    const { start = 0, end = 0 } = this.#contents ?? {};
    return Math.max(0, offset - (end - start));
  }

  /** @param {number[]} starts @param {Part} part */
  #turn(starts, part = this.#shown.part) {
    this.#wanted = { part, starts };
    this.#refresh();
  }

  /** Shows an element, or the pending entries of a group, or else the table again. @param {Excerpt | undefined} excerpt */
  #open(excerpt) {
    const isGroup = excerpt && this.#shown.part.name === 'groups';
    if (isGroup) return this.#turn([0], { name: 'pending', group: bytesOf(excerpt) });
    this.#opened = excerpt && { bytes: bytesOf(excerpt), sizeBytes: excerpt.size_bytes };
    this.viewer = new Viewer();
    this.draw();
    (excerpt ? this.#close : element('title')).focus();
  }

  /** Returns whether the key was deleted. */
  async delete() {
    const { title, deletionNote } = this.keyspace;
    if (this.#isDeleting || !confirm(`Delete ${nameOf(this.key)} from ${title}? ${deletionNote}`)) return false;
    this.#isDeleting = true;
    try {
      await this.keyspace.delete(this.key);
      this.#outcome = 'The key was deleted.';
      return true;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      this.#outcome = error.outcome('deleted');
      return false;
    } finally {
      this.#isDeleting = false;
    }
  }
}
