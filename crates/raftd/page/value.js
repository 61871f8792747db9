// A value as text, as JSON or in hex.

/** @import {Bytes} from './bytes.js' */
import { toHex, toText, visible } from './bytes.js';

/** @typedef {'Text' | 'JSON' | 'Hex'} Format */

const BYTES_PER_LINE = 16;
/** Deeper levels are not indented further, or a value of brackets would grow to the square of its size. */
const MAX_INDENT = 20;

/** Returns the formats that can show a value, the best first. @param {Bytes} value @returns {Format[]} */
export function formatsOf(value) {
  const text = toText(value);
  if (text === undefined) return ['Hex'];
  if (isJson(text)) return ['JSON', 'Text', 'Hex'];
  return text.includes('\0') ? ['Hex', 'Text'] : ['Text', 'Hex'];
}

/** @param {string} text */
function isJson(text) {
  try {
    return typeof JSON.parse(text) === 'object' && text.trim() !== 'null';
  } catch {
    return false;
  }
}

/** @param {Bytes} value @param {Format} format @param {number} start the offset of its first byte */
export function render(value, format, start = 0) {
  if (format === 'Hex')
    return hexLines(value)
      .map(([hex, bytes], i) => hexRow(start + i * BYTES_PER_LINE, hex, bytes))
      .join('\n');
  const text = toText(value) ?? '';
  return visible(format === 'JSON' ? indented(text) : text.replaceAll('\r\n', '\n'), '\n\t');
}

/** Returns each line in hex, with its bytes. @param {Bytes} value */
export const hexLines = (value) =>
  (value.match(new RegExp(`.{1,${BYTES_PER_LINE}}`, 'gs')) ?? []).map((bytes) => [toHex(bytes), bytes]);

/** @param {number} offset @param {string} hex @param {Bytes} bytes */
const hexRow = (offset, hex, bytes) =>
  `${offset.toString(16).padStart(6, '0')}  ${hex.padEnd(3 * BYTES_PER_LINE)} ${bytes.replace(/[^ -~]/g, '.')}`;

/** Indents valid JSON token by token. Parsing and printing it would round long numbers and drop repeated names. @param {string} json */
function indented(json) {
  let depth = 0;
  const newLine = (step = 0) => {
    depth += step;
    return `\n${'  '.repeat(Math.min(depth, MAX_INDENT))}`;
  };
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
    if (token === '{' || token === '[') return token + newLine(1);
    if (token === '}' || token === ']') return newLine(-1) + token;
    if (token === ',') return token + newLine();
    if (token === ':') return ': ';
    return token.startsWith('"') ? token : token.replace(/\s/g, '');
  });
}
