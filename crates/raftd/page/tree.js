// The keys as a tree of prefixes. Only one page of each open folder is loaded, so the size of the store does not matter.

/** @import {Api, Item} from './api.js' */
/** @import {Bytes} from './bytes.js' */
import { nameOf, toUrl } from './bytes.js';
import { arrange, button, make, setText } from './dom.js';
import { counted, size } from './words.js';

const PAGE = 100;
/** How long a key or a folder that has changed is marked. */
const FRESH_MS = 2000;

/**
 * @typedef {{api: Api, refresh: () => void}} Context
 * @typedef {{item: Item, li: HTMLElement, head: HTMLElement, amount: HTMLElement, changedAt: number, inside?: Level}} Row
 */

/** One page of the keys and folders with a prefix, or of the keys that a search has found. */
export class Level {
  #context;
  #prefix;
  #search;
  /** Where this page starts, after those before it. @type {Bytes[]} */
  #starts = [''];
  /** @type {Bytes | undefined} */
  #next;
  /** By name, with a mark for folders. @type {Map<string, Row>} */
  #rows = new Map();
  /** The store's revision when the page was loaded. @type {string | undefined} */
  #loadedAt;
  /** A search that has not filled its page yet, or took several requests for that, is not started again at each change. */
  #isCostly = false;
  /** Counts the turns of the page, so that a late response for an earlier one is dropped. */
  #turns = 0;
  #list = make('ul', '');
  #pager = make('div', 'pager row soft');

  /** @param {Context} context @param {Bytes} prefix @param {Bytes} search */
  constructor(context, prefix, search = '') {
    this.#context = context;
    this.#prefix = prefix;
    this.#search = search;
    this.element = make('div', 'level', this.#list, this.#pager);
  }

  /** Whether a search has more keys to look at for this page. */
  get isSearching() {
    return this.#isCostly && this.#next !== undefined && this.#rows.size < PAGE;
  }

  /** Loads the page and the open folders on it, as far as they may have changed. @param {string} revision @param {Bytes} [reveal] a key whose folders are opened */
  async load(revision, reveal) {
    if (this.isSearching || (revision !== this.#loadedAt && !this.#isCostly)) await this.#loadPage(revision);
    const rows = [...this.#rows.values()];
    for (const row of rows.filter(({ item }) => item.isFolder && reveal?.startsWith(item.name))) {
      row.inside ??= new Level(this.#context, row.item.name);
    }
    await Promise.all(rows.map(({ inside }) => inside?.load(revision, reveal)));
  }

  /** @param {string} revision */
  async #loadPage(revision) {
    const [kept, turns] = [this.isSearching ? [...this.#rows] : [], this.#turns];
    const from = (this.isSearching ? this.#next : this.#starts.at(-1)) ?? '';
    const page = await this.#context.api.list({
      prefix: this.#prefix,
      search: this.#search,
      from,
      limit: PAGE - kept.length,
    });
    if (turns !== this.#turns) return;
    const changedAt = this.#loadedAt && !this.#isCostly ? Date.now() : 0;
    const rows = page.items.map((item) => {
      const id = `${item.isFolder}:${item.name}`;
      const row = this.#rows.get(id) ?? this.#row(item, changedAt);
      if (row.item.amount !== item.amount || row.item.revision !== item.revision)
        Object.assign(row, { item, changedAt });
      return /** @type {const} */ ([id, row]);
    });
    [this.#rows, this.#next, this.#loadedAt] = [new Map([...kept, ...rows]), page.next, revision];
    this.#isCostly ||= Boolean(this.#search) && page.next !== undefined && this.#rows.size < PAGE;
  }

  /** @param {Item} item @param {number} changedAt @returns {Row} */
  #row(item, changedAt) {
    const amount = make('span', 'soft');
    // A key that is just the prefix has no rest to show.
    const parts = [make('span', 'bytes', nameOf(item.name.slice(this.#prefix.length) || item.name)), ' ', amount];
    const toggle = () => {
      row.inside = row.inside ? undefined : new Level(this.#context, item.name);
      this.#context.refresh();
    };
    const head = item.isFolder ? button('item', toggle, ...parts) : make('a', 'item', ...parts);
    if (!item.isFolder) head.setAttribute('href', `#${toUrl(item.name)}`);
    /** @type {Row} */
    const row = { item, li: make('li', ''), head, amount, changedAt };
    return row;
  }

  /** @param {Bytes | undefined} selected */
  draw(selected) {
    const rows = [...this.#rows.values()];
    for (const { item, li, head, amount, changedAt, inside } of rows) {
      setText(amount, item.isFolder ? counted(item.amount, 'key') : size(item.amount));
      head.classList.toggle('fresh', Date.now() < changedAt + FRESH_MS);
      if (item.isFolder) head.setAttribute('aria-expanded', String(Boolean(inside)));
      else head.setAttribute('aria-current', String(item.name === selected));
      inside?.draw(selected);
      arrange(li, inside ? [head, inside.element] : [head]);
    }
    arrange(
      this.#list,
      rows.map(({ li }) => li),
    );
    arrange(this.#pager, this.#pagerParts());
  }

  #note = make('span', '');
  #back = button('link', () => this.#turn(this.#starts.slice(0, -1)), 'Previous');
  #forward = button('link', () => this.#turn([...this.#starts, this.#next ?? '']), 'Next');

  #pagerParts() {
    const isLoading = !this.#loadedAt || this.isSearching;
    if (isLoading) setText(this.#note, this.#search ? 'Searching…' : 'Loading…');
    else setText(this.#note, this.#search ? 'No key contains this.' : 'There are no keys.');
    return [
      ...(isLoading || this.#rows.size === 0 ? [this.#note] : []),
      ...(this.#starts.length > 1 ? [this.#back] : []),
      ...(this.#next !== undefined && !isLoading ? [this.#forward] : []),
    ];
  }

  /** @param {Bytes[]} starts */
  #turn(starts) {
    [this.#starts, this.#next, this.#loadedAt, this.#isCostly] = [starts, undefined, undefined, false];
    this.#turns++;
    this.#context.refresh();
  }
}
