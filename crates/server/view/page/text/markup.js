// HTML and SVG as values. Whatever is put into a template is escaped unless it is markup itself, so keys, values and
// reasons can only ever be text.

/** @typedef {Markup | string | number | false | undefined | Part[]} Part */

export class Markup {
  /** @param {string} source */
  constructor(source) {
    this.source = source;
  }
}

/** @param {Part} part @returns {string} */
function sourceOf(part) {
  if (part instanceof Markup) return part.source;
  if (Array.isArray(part)) return part.map(sourceOf).join('');
  if (part === false || part === undefined) return '';
  // A tenth of a pixel is exact enough.
  if (typeof part === 'number') return String(Number.isInteger(part) ? part : Math.round(part * 10) / 10);
  return String(part).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}

/** @type {(strings: TemplateStringsArray, ...parts: Part[]) => Markup} */
export const html = (strings, ...parts) =>
  new Markup(strings.reduce((source, string, i) => source + sourceOf(parts[i - 1]) + string));

/** Returns "a, b and c". @type {(parts: Part[]) => Markup} */
export const listed = (parts) =>
  html`${parts.map((part, i) => [i === 0 ? '' : i === parts.length - 1 ? ' and ' : ', ', part])}`;

/** Joins texts with spaces. @type {(parts: Part[]) => Markup} */
export const spaced = (parts) => html`${parts.map((part, i) => [i > 0 && ' ', part])}`;

/** Joins the names of the classes that apply. @type {(...names: (string | false)[]) => string} */
export const classes = (...names) => names.filter(Boolean).join(' ');
