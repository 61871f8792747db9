// How a function of Rust is shown: which words have a colour, and which lines are folded. Both rely on rustfmt's layout.

/** @import {Markup} from '#text/markup' */
import { html } from '#text/markup';

/** @typedef {{number: number, text: string, note: string | null}} SourceLine those that decide have a note */

/** Each group is named after its class in the style sheet. The first that fits wins. */
const TOKEN = new RegExp(
  [
    /(?<comment>\/\/.*)/,
    /(?<literal>"(?:[^"\\]|\\.)*"|\b(?:\d\w*|true|false)\b)/,
    /(?<keyword>\b(?:as|break|const|continue|crate|else|fn|for|if|impl|in|let|loop|match|move|mut|pub|return|self|use|while)\b)/,
    /(?<type>\b[A-Z]\w*)/,
    /(?<function>\b\w+!?(?=\())/,
    /\w+|[^\w"/]+|./,
  ]
    .map(({ source }) => source)
    .join('|'),
  'g',
);

/** A block of up to this many lines is shown whole, since a condition says little without its consequence. */
const SHORT_BLOCK = 5;
/** A fold takes a line itself, so it must hide more than one. */
const SHORTEST_FOLD = 2;

/** @param {string} code one line @returns {Markup} */
export function coloured(code) {
  const tokens = [...code.matchAll(TOKEN)].map(({ 0: text, groups = {} }) => {
    const kind = Object.keys(groups).find((name) => groups[name] !== undefined);
    // A long line had better wrap after a parenthesis than within a name.
    return kind ? html`<span class="${kind}">${text}</span>` : html`${text}${text.endsWith('(') && html`<wbr>`}`;
  });
  return html`${tokens}`;
}

/**
 * Divides a function into stretches. Those that are not folded have its name, its marked lines, the comments on them, and
 * the blocks that lead to them.
 * @param {SourceLine[]} lines
 * @returns {{isFolded: boolean, lines: SourceLine[]}[]}
 */
export function folded(lines) {
  const texts = lines.map(({ text }) => text);
  const needed = new Set(lines.flatMap(({ note }, place) => (note ? contextOf(texts, place) : [])));

  /** @type {{isFolded: boolean, lines: SourceLine[]}[]} */
  const stretches = [];
  for (const [place, line] of lines.entries()) {
    const isFolded = !needed.has(place);
    const last = stretches.at(-1);
    if (last?.isFolded === isFolded) last.lines.push(line);
    else stretches.push({ isFolded, lines: [line] });
  }

  for (const stretch of stretches)
    stretch.isFolded &&= stretch.lines.filter(({ text }) => text).length >= SHORTEST_FOLD;
  return stretches;
}

/** An empty line belongs to whatever is around it. @type {(text: string) => number} */
const depthOf = (text) => (text ? text.search(/\S/) : Infinity);

/** Returns the places of the lines that are needed to understand one. @param {string[]} texts @param {number} mark */
function contextOf(texts, mark) {
  const places = blockAt(texts, mark);
  for (let place = mark - 1; texts[place]?.trimStart().startsWith('//'); place--) places.push(place);

  let depth = depthOf(texts[mark]);
  for (let place = mark - 1; place >= 0; place--) {
    if (depthOf(texts[place]) >= depth) continue;
    places.push(...blockAt(texts, place));

    // A line such as `} else {` continues what an earlier line of the same depth has begun.
    const isContinuation = /^\s*[)}]/.test(texts[place]);
    depth = depthOf(texts[place]) + Number(isContinuation);
  }
  return places;
}

/**
 * Returns the places of a line, and of the end of the block that it opens, if it opens one.
 * @param {string[]} texts
 * @param {number} first
 * @returns {number[]}
 */
function blockAt(texts, first) {
  if (!/[({[]$/.test(texts[first])) return [first];

  const last = texts.findIndex((text, place) => place > first && depthOf(text) <= depthOf(texts[first]));
  const length = last - first;
  const beginning = length < SHORT_BLOCK ? Array.from({ length }, (_, i) => first + i) : [first];
  return [...beginning, ...blockAt(texts, last)];
}
