// Keys and values are bytes. Here each is a string with one character per byte, which can be compared and used in a Map.

/** @typedef {string} Bytes */

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Characters that are invisible, or that reorder the text around them. */
const DECEPTIVE = /[\p{Cc}\u061c\u200b\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/gu;

/** In a name, also any other blank or format character, and a space that does not stand between two words. */
const DECEPTIVE_IN_NAMES = /[^ \P{Z}]|[\p{Cf}\p{Default_Ignorable_Code_Point}]|(?<![^ /]) | (?![^ /])/gu;

/** An escape as a name is shown with. Printable ASCII never needs one, so the `\x2d` in a name from systemd is none. */
const ESCAPE = /\\x([0189a-f][0-9a-f]|7f)|\\u\{([0-9a-f]{1,5}|10[0-9a-f]{4})\}/gi;

/** @param {Uint8Array} array @returns {Bytes} */
export const fromArray = (array) => Array.from(array, (byte) => String.fromCharCode(byte)).join('');

/** @param {Bytes} bytes */
export const toArray = (bytes) => Uint8Array.from(bytes, (byte) => byte.charCodeAt(0));

/** @param {string} text */
export const fromText = (text) => fromArray(new TextEncoder().encode(text));

/** Returns nothing if the bytes are not UTF-8. @param {Bytes} bytes */
export function toText(bytes) {
  try {
    return decoder.decode(toArray(bytes));
  } catch {
    return undefined;
  }
}

/**
 * Reads a field of the HTTP API, which has bytes as text or in base64.
 * @param {Record<string, unknown>} fields
 * @param {string} name
 * @returns {Bytes | undefined}
 */
export function fromField(fields, name) {
  const [text, encoded] = [fields[name], fields[`${name}_b64`]];
  if (typeof text === 'string') return fromText(text);
  return typeof encoded === 'string' ? atob(encoded) : undefined;
}

/** @param {string} byte */
const hexOf = (byte) => byte.charCodeAt(0).toString(16).padStart(2, '0');

/** @param {Bytes} bytes */
export const toUrl = (bytes) => bytes.replace(/[^\w./~-]/g, (byte) => `%${hexOf(byte)}`);

/** @param {string} text @returns {Bytes} */
export const fromUrl = (text) =>
  text.replace(/%([0-9a-f]{2})/gi, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)));

/** @param {string} character */
const spelledOut = (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`;

/** Spells out what could not be seen, except for the characters in `kept`. @param {string} text */
export const visible = (text, kept = '') =>
  text.replace(DECEPTIVE, (found) => (kept.includes(found) ? found : spelledOut(found)));

/** Any bytes as one line of text. @param {Bytes} bytes */
export const lineOf = (bytes) => visible(toText(bytes) ?? bytes.replace(/[^ -~]/g, (byte) => `\\x${hexOf(byte)}`));

/** A key as it is shown, so that it differs from every other key. @param {Bytes} bytes */
export function nameOf(bytes) {
  // A key may itself contain what looks like an escape.
  const unambiguous = bytes.replace(ESCAPE, (found) => spelledOut('\\') + found.slice(1));
  return lineOf(unambiguous).replace(DECEPTIVE_IN_NAMES, spelledOut);
}

/** The reverse of `nameOf`, for a name that the user has entered. @param {string} name @returns {Bytes} */
export const fromName = (name) =>
  fromText(name).replace(ESCAPE, (_, byte, codePoint) =>
    byte
      ? String.fromCharCode(Number.parseInt(byte, 16))
      : fromText(String.fromCodePoint(Number.parseInt(codePoint, 16))),
  );

/** @param {Bytes} bytes */
export const toHex = (bytes) => Array.from(bytes, hexOf).join(' ');

/** Returns nothing unless the text has pairs of hex digits. @param {string} text @returns {Bytes | undefined} */
export function fromHex(text) {
  const digits = text.replace(/\s+/g, '');
  return digits.length % 2 === 0 && !/[^0-9a-f]/i.test(digits) ? fromUrl(digits.replace(/../g, '%$&')) : undefined;
}
