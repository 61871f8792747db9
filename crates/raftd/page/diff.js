// The differences between two values, line by line.

/** @import {Bytes} from './bytes.js' */
import { formatsOf, render } from './value.js';

/** @typedef {{tag: 'ins' | 'del' | 'span', text: string}} Line A line that is new, gone, or in both. */

/** Beyond this many pairs of lines, everything between the first and the last difference counts as replaced. */
const MAX_PAIRS = 1_000_000;
/** The unchanged lines that are shown around a change. */
const CONTEXT = 2;
const MAX_LINES = 60;
const MAX_LINE_LENGTH = 2000;

/** Returns the lines to show. An absent value has none. @param {Bytes | undefined} before @param {Bytes | undefined} after @returns {Line[]} */
export function differences(before, after) {
  const formats = [before, after].flatMap((value) => (value === undefined ? [] : [formatsOf(value)]));
  // A difference may not show in the best format, as when only the indentation of JSON has changed.
  for (const format of formats[0]?.filter((one) => formats.every((all) => all.includes(one))) ?? []) {
    const [old, now] = [before, after].map((value) => (value === undefined ? [] : render(value, format).split('\n')));
    const lines = compare(old, now);
    if (lines.some(({ tag }) => tag !== 'span')) return shortened(lines);
  }
  return [];
}

/** @param {string[]} old @param {string[]} now @returns {Line[]} */
export function compare(old, now) {
  let [start, end] = [0, 0];
  const shorter = Math.min(old.length, now.length);
  while (start < shorter && old[start] === now[start]) start++;
  while (start + end < shorter && old.at(-1 - end) === now.at(-1 - end)) end++;
  const [gone, added] = [old, now].map((lines) => lines.slice(start, lines.length - end));
  const middle =
    gone.length * added.length > MAX_PAIRS ? [...tagged('del', gone), ...tagged('ins', added)] : align(gone, added);
  return [...tagged('span', old.slice(0, start)), ...middle, ...tagged('span', old.slice(old.length - end))];
}

/** @param {Line['tag']} tag @param {string[]} texts @returns {Line[]} */
const tagged = (tag, texts) => texts.map((text) => ({ tag, text }));

/** Keeps the longest common subsequence. @param {string[]} old @param {string[]} now */
function align(old, now) {
  const common = Array.from({ length: old.length + 1 }, () => new Uint16Array(now.length + 1));
  for (let i = old.length - 1; i >= 0; i--) {
    for (let j = now.length - 1; j >= 0; j--) {
      common[i][j] = old[i] === now[j] ? common[i + 1][j + 1] + 1 : Math.max(common[i + 1][j], common[i][j + 1]);
    }
  }
  /** @type {Line[]} */
  const lines = [];
  for (let [i, j] = [0, 0]; i < old.length || j < now.length;) {
    if (old[i] === now[j]) {
      lines.push({ tag: 'span', text: old[i++] });
      j++;
    } else if (j === now.length || (i < old.length && common[i + 1][j] >= common[i][j + 1])) {
      lines.push({ tag: 'del', text: old[i++] });
    } else {
      lines.push({ tag: 'ins', text: now[j++] });
    }
  }
  return lines;
}

/** Leaves out what is far from any change, and what is too much to read. @param {Line[]} lines @returns {Line[]} */
function shortened(lines) {
  /** @param {number} i */
  const isNear = (i) => lines.slice(Math.max(0, i - CONTEXT), i + CONTEXT + 1).some(({ tag }) => tag !== 'span');
  const near = lines.flatMap(({ tag, text }, i) => {
    if (isNear(i)) return [{ tag, text: text.length > MAX_LINE_LENGTH ? `${text.slice(0, MAX_LINE_LENGTH)}…` : text }];
    return i === 0 || isNear(i - 1) ? tagged('span', ['…']) : [];
  });
  const omitted = near.length - MAX_LINES;
  return omitted > 0 ? [...near.slice(0, MAX_LINES), ...tagged('span', [`… and ${omitted} more lines`])] : near;
}
