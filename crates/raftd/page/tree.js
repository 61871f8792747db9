// A keyspace as a tree of prefixes. Only one page of each open folder is loaded, so the number of keys does not matter.

/** @import {Bytes} from './bytes.js' */
/** @import {Item, Keyspace} from './keyspaces.js' */
import { nameOf } from './bytes.js';
import { arrange, button, make, setText } from './dom.js';
import { counted, duration } from './words.js';

const PAGE = 100;
/** How long a key or a folder that has changed is marked. */
const FRESH_MS = 2000;

/**
 * @typedef {{keyspace: Keyspace, refresh: () => void, deleteFolder: (folder: Item) => void}} Context
 * @typedef {{item: Item, li: HTMLElement, head: HTMLElement, note: HTMLElement, remove?: HTMLElement, changedAt: number, inside?: Level}} Row
 */

/** @param {Item} item */
const isFolder = (item) => item.keys !== undefined;

/** @param {Item} item */
function noteOf({ keys, note = '', expiresAt }) {
  if (keys !== undefined) return counted(keys, 'key');
  return expiresAt === undefined ? note : `${note}, ${duration(expiresAt - Date.now())} left`;
}

/** One page of the keys and folders with a prefix, or of the keys that a search has found. */
export class Level {
  #context;
  #prefix;
  #search;
  /** Where this page starts, after those before it. @type {string[]} */
  #starts = [''];
  /** @type {string | undefined} */
  #next;
  /** By name, with a mark for folders. @type {Map<string, Row>} */
  #rows = new Map();
  /** The keyspace's version when the page was loaded. @type {string | undefined} */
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

  /** Loads the page and the open folders on it, as far as they may have changed. @param {Bytes} [reveal] a key whose folders are opened */
  async load(reveal) {
    const { version } = this.#context.keyspace;
    if (this.isSearching || (version !== this.#loadedAt && !this.#isCostly)) await this.#loadPage(version);
    const rows = [...this.#rows.values()];
    for (const row of rows.filter(({ item }) => isFolder(item) && reveal?.startsWith(item.name))) {
      row.inside ??= new Level(this.#context, row.item.name);
    }
    await Promise.all(rows.map(({ inside }) => inside?.load(reveal)));
  }

  /** @param {string} version */
  async #loadPage(version) {
    const rows = new Map(this.isSearching ? this.#rows : []);
    const turns = this.#turns;
    const page = await this.#context.keyspace.list({
      prefix: this.#prefix,
      search: this.#search,
      cursor: (this.isSearching ? this.#next : this.#starts.at(-1)) ?? '',
      limit: PAGE - rows.size,
    });
    if (turns !== this.#turns) return;
    const changedAt = this.#loadedAt && !this.#isCostly ? Date.now() : 0;
    for (const item of page.items) {
      // Names that were cut may be alike.
      const id = `${item.isCut ? rows.size : isFolder(item)}:${item.name}`;
      const row = this.#rows.get(id) ?? this.#row(item, changedAt);
      if (row.item.keys !== item.keys || row.item.stamp !== item.stamp) row.changedAt = changedAt;
      row.item = item;
      rows.set(id, row);
    }
    this.#rows = rows;
    this.#next = page.next;
    this.#loadedAt = version;
    this.#isCostly ||= Boolean(this.#search) && page.next !== undefined && this.#rows.size < PAGE;
  }

  /** @param {Item} item @param {number} changedAt @returns {Row} */
  #row(item, changedAt) {
    const note = make('span', 'soft');
    // A key that is just the prefix has no rest to show.
    const parts = [make('span', 'bytes', nameOf(item.name.slice(this.#prefix.length) || item.name)), ' ', note];
    const toggle = () => {
      row.inside = row.inside ? undefined : new Level(this.#context, item.name);
      this.#context.refresh();
    };
    const head = isFolder(item) ? button('item', toggle, ...parts) : make('a', 'item', ...parts);
    /** @type {Row} */
    const row = { item, li: make('li', ''), head, note, changedAt };
    if (isFolder(item)) {
      row.remove = button('remove', () => this.#context.deleteFolder(row.item));
      row.remove.title = `Delete the folder ${nameOf(item.name)}`;
    } else if (item.isCut) {
      head.classList.add('cut');
      head.title = 'This name is too long to be opened here.';
    } else {
      head.setAttribute('href', this.#context.keyspace.link(item.name));
    }
    return row;
  }

  /** @param {Bytes | undefined} selected */
  draw(selected) {
    const rows = [...this.#rows.values()];
    for (const { item, li, head, note, remove, changedAt, inside } of rows) {
      setText(note, noteOf(item));
      head.classList.toggle('fresh', Date.now() < changedAt + FRESH_MS);
      if (isFolder(item)) head.setAttribute('aria-expanded', String(Boolean(inside)));
      else head.setAttribute('aria-current', String(item.name === selected));
      inside?.draw(selected);
      // Only an open folder can be deleted, so that the user has seen what is in it.
      arrange(li, inside && remove ? [head, remove, inside.element] : [head]);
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
    else setText(this.#note, this.#emptyNote());
    return [
      ...(isLoading || this.#rows.size === 0 ? [this.#note] : []),
      ...(this.#starts.length > 1 ? [this.#back] : []),
      ...(this.#next !== undefined && !isLoading ? [this.#forward] : []),
    ];
  }

  #emptyNote() {
    const isOnlyPage = this.#starts.length === 1 && this.#next === undefined;
    if (!isOnlyPage) return 'This page is empty.';
    const place = this.#prefix ? 'this folder' : this.#context.keyspace.title;
    return this.#search ? `No key in ${place} contains this.` : `No keys in ${place}.`;
  }

  /** @param {string[]} starts */
  #turn(starts) {
    [this.#starts, this.#next, this.#loadedAt, this.#isCostly] = [starts, undefined, undefined, false];
    this.#turns++;
    this.#context.refresh();
  }
}
