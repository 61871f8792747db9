// A page of a Redis collection as a table.

/** @import {Cell, Contents, Excerpt, Part} from './redis.js' */
import { lineOf } from './bytes.js';
import { arrange, button, element, make, setText } from './dom.js';
import { bytesOf } from './redis.js';
import { duration, size } from './words.js';

/** How much of an element a cell shows. A click shows the rest. */
const SHOWN_CHARACTERS = 160;

/** By the type of a key, or by the part of a stream. @type {Record<string, string[]>} */
const COLUMNS = {
  list: ['Index', 'Element'],
  hash: ['Field', 'Value', 'Expires'],
  set: ['Member'],
  zset: ['Score', 'Member'],
  stream: ['ID', 'Fields'],
  groups: ['Group', 'Consumers', 'Pending', 'Lag', 'Last delivered ID'],
  consumers: ['Consumer', 'Pending', 'Last seen'],
  pending: ['ID', 'Consumer', 'Deliveries', 'Last delivered'],
};

export class Table {
  #open;
  /** @type {Contents | undefined} */
  #drawn;
  /** By their JSON, so that a row keeps its focus while others change. @type {Map<string, HTMLElement>} */
  #rows = new Map();

  /** @param {(excerpt: Excerpt) => void} open is called with the element that the user has clicked */
  constructor(open) {
    this.#open = open;
  }

  /** @param {Contents | undefined} contents @param {Part} part */
  draw(contents, part) {
    element('table').hidden = !contents?.rows.length;
    if (!contents) {
      this.#drawn = undefined;
      return arrange(element('rows'), []);
    }
    if (contents !== this.#drawn) this.#drawRows(contents, part);
    const nodeTimeMs = Date.now() + contents.clockLeadMs;
    for (const time of element('rows').querySelectorAll('time')) {
      const ageMs = nodeTimeMs - Number(time.dataset.ms);
      const isAhead = contents.type === 'hash' && ageMs < 0;
      setText(time, isAhead ? `in ${duration(-ageMs)}` : `${duration(ageMs)} ago`);
    }
  }

  /** @param {Contents} contents @param {Part} part */
  #drawRows(contents, part) {
    // A hash has its last column only if a field expires.
    const columns = COLUMNS[part.name === 'elements' ? contents.type : part.name].slice(0, contents.rows[0]?.length);
    element('columns').replaceChildren(...columns.map((name) => make('th', 'soft', name)));
    element('table').classList.toggle('groups', part.name === 'groups');
    const rows = new Map();
    for (const cells of contents.rows) {
      let id = JSON.stringify(cells);
      // Elements that were cut may be alike.
      if (rows.has(id)) id += rows.size;
      rows.set(id, this.#rows.get(id) ?? make('tr', '', ...cells.map((cell) => this.#cell(cell))));
    }
    arrange(element('rows'), [...rows.values()]);
    this.#rows = rows;
    this.#drawn = contents;
  }

  /** @param {Cell} cell */
  #cell(cell) {
    if (typeof cell === 'string') return make('td', 'short bytes', cell);
    if ('time_ms' in cell) {
      const time = make('time', '');
      time.dataset.ms = String(cell.time_ms);
      return make('td', 'short', time);
    }
    if ('fields' in cell) {
      const fields = make('div', 'fields', ...cell.fields.flat().map((excerpt) => this.#data(excerpt)));
      return make('td', '', fields, cell.more ? make('span', 'soft', 'It has further fields.') : '');
    }
    return make('td', '', this.#data(cell));
  }

  /** @param {Excerpt} excerpt */
  #data(excerpt) {
    const text = lineOf(bytesOf(excerpt));
    const made = button('element bytes', () => this.#open(excerpt), text.slice(0, SHOWN_CHARACTERS));
    if (text.length > SHOWN_CHARACTERS) made.append(make('span', 'soft', `… ${size(excerpt.size_bytes)}`));
    return made;
  }
}
