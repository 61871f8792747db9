// A value that is being edited, and what has happened to the key meanwhile.

/** @import {Entry} from './api.js' */
/** @import {Bytes} from './bytes.js' */
import { fromHex, fromText, toText } from './bytes.js';
import { element, setText } from './dom.js';
import { drawDifferences } from './history.js';
import { hexLines } from './value.js';

/** @typedef {'Text' | 'Hex'} DraftFormat */

/** Returns nothing if a text area would alter the value: it turns every line end into LF. @param {Bytes} value */
function editableText(value) {
  const text = toText(value);
  if (text === undefined) return undefined;
  const lineEnd = text.includes('\r\n') ? '\r\n' : '\n';
  const hasOtherLineEnds = /[\r\n]/.test(text.replaceAll(lineEnd, ''));
  return hasOtherLineEnds ? undefined : { text, lineEnd };
}

/** @param {Bytes} value */
const editableHex = (value) =>
  hexLines(value)
    .map(([digits]) => digits)
    .join('\n');

export class Editor {
  #draft = element('draft', HTMLTextAreaElement);
  #ttl = element('ttl', HTMLInputElement);
  /** @type {DraftFormat} */
  #format = 'Text';
  #lineEnd = '\n';
  /** The time to live that the editor has filled in by itself. */
  #proposedTtl = '';
  /** The other version that the user has been shown. @type {Entry | undefined} */
  shown;

  /** @param {Entry | undefined} base what the draft starts from @param {DraftFormat} format */
  constructor(base, format) {
    this.base = base;
    this.shown = base;
    this.#fill(base?.value ?? '', format);
    this.#proposeTtl(base?.ttlMs === undefined ? '' : 'keep');
  }

  /** Returns nothing if the draft is not valid hex. */
  get value() {
    const { value } = this.#draft;
    return this.#format === 'Hex' ? fromHex(value) : fromText(value.replaceAll('\n', this.#lineEnd));
  }

  get ttl() {
    return this.#ttl.value.trim();
  }

  get isChanged() {
    return this.#isValueChanged || this.ttl !== this.#proposedTtl;
  }

  get #isValueChanged() {
    return this.value !== (this.base?.value ?? '');
  }

  /** Shows the same bytes in another format. Returns why that cannot be done, or else ''. @param {DraftFormat} format */
  convert(format) {
    if (format === this.#format) return '';
    const { value } = this;
    if (value === undefined) return 'Each byte needs two hex digits.';
    if (format === 'Text' && !editableText(value)) return 'These bytes can be edited only in hex.';
    this.#fill(value, format);
    return '';
  }

  /** @param {Bytes} value @param {DraftFormat} wanted */
  #fill(value, wanted) {
    const editable = wanted === 'Text' ? editableText(value) : undefined;
    this.#format = editable ? 'Text' : 'Hex';
    this.#lineEnd = editable?.lineEnd ?? '\n';
    this.#draft.value = editable?.text ?? editableHex(value);
    element('as-text').setAttribute('aria-pressed', String(this.#format === 'Text'));
    element('as-hex').setAttribute('aria-pressed', String(this.#format === 'Hex'));
  }

  /** @param {string} ttl */
  #proposeTtl(ttl) {
    this.#proposedTtl = ttl;
    this.#ttl.value = ttl;
  }

  /** Takes note of the key's present version. @param {Entry | undefined} current */
  follow(current) {
    if (current?.revision === this.shown?.revision) return;
    this.shown = current;
    // Saving over another client's version must not make that permanent by oversight.
    if (current?.ttlMs !== undefined && this.base?.ttlMs === undefined && !this.ttl) this.#proposeTtl('keep');
    // A save whose response was lost may have been applied. Whoever has written this value, it is no conflict.
    if (current && current.value === this.value) this.base = current;
    element('conflict-diff').replaceChildren(current ? drawDifferences(this.base?.value, current.value) : '');
  }

  /** @param {boolean} isWriting */
  draw(isWriting) {
    // What is typed during a write would be lost when the editor closes.
    this.#draft.readOnly = isWriting;
    this.#ttl.readOnly = isWriting;

    const hasConflict = this.shown?.revision !== this.base?.revision;
    element('conflict').hidden = !hasConflict;
    if (!hasConflict) return;

    // A value that the user has not touched is not theirs: it would only undo the other change, or empty a new key.
    const mayOverwrite = !this.shown || this.#isValueChanged;
    element('overwrite').hidden = !mayOverwrite;
    const advice = mayOverwrite ? 'Your draft is not saved.' : 'Cancel to see its new value.';
    setText(element('conflict-text'), `The key ${this.#change()} while you were editing it. ${advice}`);
  }

  #change() {
    if (this.shown) return `was ${this.base ? 'changed' : 'created'} at revision ${this.shown.revision}`;
    return this.base?.ttlMs === undefined ? 'was deleted' : 'expired or was deleted';
  }
}
