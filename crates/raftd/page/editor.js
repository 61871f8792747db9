// A value that is being edited, and what has happened to the key meanwhile.

/** @import {Entry} from './api.js' */
import { fromHex, fromText, toText } from './bytes.js';
import { element, setText } from './dom.js';
import { drawDifferences } from './history.js';
import { hexLines } from './value.js';

export class Editor {
  #isHex;
  #lineEnd;
  /** The other version that the user has been shown. @type {Entry | undefined} */
  shown;

  /** @param {Entry | undefined} base what the draft starts from @param {boolean} wantsHex */
  constructor(base, wantsHex) {
    this.base = base;
    this.shown = base;
    const text = toText(base?.value ?? '');
    // A text area turns every line end into LF, so it can keep only one kind of them.
    this.#lineEnd = text?.includes('\r\n') ? '\r\n' : '\n';
    this.#isHex = wantsHex || text === undefined || /[\r\n]/.test(text.replaceAll(this.#lineEnd, ''));
    const hex = () =>
      hexLines(base?.value ?? '')
        .map(([digits]) => digits)
        .join('\n');
    element('draft', HTMLTextAreaElement).value = this.#isHex ? hex() : (text ?? '');
    element('ttl', HTMLInputElement).value = base?.ttlMs === undefined ? '' : 'keep';
    element('hex-note').hidden = !this.#isHex;
    element('conflict').hidden = true;
  }

  /** Returns nothing if the draft is not valid hex. */
  get value() {
    const { value } = element('draft', HTMLTextAreaElement);
    return this.#isHex ? fromHex(value) : fromText(value.replaceAll('\n', this.#lineEnd));
  }

  get ttl() {
    return element('ttl', HTMLInputElement).value.trim();
  }

  get isChanged() {
    return this.value !== (this.base?.value ?? '');
  }

  /** @param {Entry | undefined} current */
  draw(current) {
    if (current?.revision === this.shown?.revision) return;
    this.shown = current;
    // Saving over another client's version must not make that permanent by oversight.
    if (current?.ttlMs !== undefined && this.base?.ttlMs === undefined && !this.ttl)
      element('ttl', HTMLInputElement).value = 'keep';
    element('conflict').hidden = current?.revision === this.base?.revision;
    const what = current ? `${this.base ? 'changed' : 'created'} at revision ${current.revision}` : 'deleted';
    setText(element('conflict-text'), `The key was ${what} while you were editing it. Your draft is not saved.`);
    element('conflict-diff').replaceChildren(current ? drawDifferences(this.base?.value, current.value) : '');
  }
}
