// The history of the selected key: each change with its differences, and a way back to it.

/** @import {Api, Change, Entry} from './api.js' */
/** @import {Bytes} from './bytes.js' */
import { differences } from './diff.js';
import { arrange, button, element, make, setText } from './dom.js';
import { duration } from './words.js';

const CHANGES_AT_ONCE = 10;
const MAX_CHANGES = 200;

/** @param {Bytes | undefined} before @param {Bytes | undefined} after */
export function drawDifferences(before, after) {
  const lines = differences(before, after).map(({ tag, text }) => make(tag, '', text));
  return lines.length > 0 ? make('pre', 'diff bytes', ...lines) : make('p', 'soft', 'The value is the same.');
}

export class History {
  #api;
  #key;
  #restore;
  #limit = CHANGES_AT_ONCE;
  /** One more than are shown, if there are so many. @type {Change[]} */
  #changes = [];
  #oldest = '';
  /** By revision. @type {Map<string, {row: HTMLElement, age: HTMLElement, restore: HTMLElement}>} */
  #rows = new Map();

  /** @param {Api} api @param {Bytes} key @param {(change: Change) => void} restore */
  constructor(api, key, restore) {
    this.#api = api;
    this.#key = key;
    this.#restore = restore;
  }

  showEarlier() {
    this.#limit += CHANGES_AT_ONCE;
  }

  async load() {
    ({ changes: this.#changes, oldest: this.#oldest } = await this.#api.history(this.#key, this.#limit + 1));
  }

  /** @param {Entry | undefined} current */
  draw(current) {
    const shown = this.#changes.slice(0, this.#limit).map((change, i) => {
      const drawn = this.#rows.get(change.revision) ?? this.#row(change, this.#changes[i + 1]);
      setText(drawn.age, change.madeAt === undefined ? 'earlier' : `${duration(Date.now() - change.madeAt)} ago`);
      drawn.restore.hidden = change.value === undefined || change.value === current?.value;
      return /** @type {const} */ ([change.revision, drawn]);
    });
    this.#rows = new Map(shown);
    arrange(
      element('history'),
      shown.map(([, { row }]) => row),
    );
    const hasMore = this.#changes.length > this.#limit;
    element('earlier').hidden = !hasMore || this.#limit >= MAX_CHANGES;
    setText(element('history-end'), this.#endOfList(hasMore));
  }

  /** @param {boolean} hasMore */
  #endOfList(hasMore) {
    if (hasMore) return this.#limit >= MAX_CHANGES ? '“raftctl history” lists the earlier changes.' : '';
    if (Number(this.#oldest) > 1) return `Changes before revision ${this.#oldest} are no longer kept.`;
    return this.#changes.length === 0 && this.#oldest ? 'This key has never been written.' : '';
  }

  /** @param {Change} change @param {Change | undefined} previous */
  #row(change, previous) {
    const [age, restore] = [make('span', 'soft'), button('link', () => this.#restore(change), 'Restore this version')];
    const title = make('span', '', `${change.value === undefined ? 'Deleted' : 'Set'} at revision ${change.revision}`);
    const row = make('li', '', make('div', 'row', title, age, restore));
    if (change.value !== undefined) row.append(drawDifferences(previous?.value, change.value));
    return { row, age, restore };
  }
}
