// Shows a value in the format that the user chooses.

/** @import {Bytes} from './bytes.js' */
/** @import {Format} from './value.js' */
import { arrange, button, element, setText } from './dom.js';
import { formatsOf, render } from './value.js';
import { size } from './words.js';

/** How much of a value is shown until the user asks for all: laying out megabytes takes seconds. */
const SHOWN_CHARACTERS = 50_000;

export class Viewer {
  /** @type {{value: Bytes | undefined, start: number} | undefined} */
  #drawn;
  /** @type {Format | undefined} */
  #format;
  #showsAll = false;
  #buttons = { JSON: this.#button('JSON'), Text: this.#button('Text'), Hex: this.#button('Hex') };

  /** @param {Bytes | undefined} value @param {number} start its offset, if it is a piece of a longer one */
  draw(value, start = 0) {
    if (this.#drawn?.start === start && this.#drawn.value === value) return;
    this.#drawn = { value, start };
    this.#redraw();
  }

  showAll() {
    this.#showsAll = true;
    this.#redraw();
  }

  #redraw() {
    const value = this.#drawn?.value;
    const formats = value === undefined ? [] : formatsOf(value);
    const format = formats.find((one) => one === this.#format) ?? formats[0];
    const buttons = formats.map((one) => this.#buttons[one]);
    for (const one of buttons) one.setAttribute('aria-pressed', String(one === this.#buttons[format]));
    arrange(element('formats'), buttons);

    const text = value === undefined ? '' : render(value, format, this.#drawn?.start);
    const isCut = text.length > SHOWN_CHARACTERS && !this.#showsAll;
    setText(element('value'), isCut ? `${text.slice(0, SHOWN_CHARACTERS)}…` : text);
    element('value').hidden = value === undefined;
    element('value').classList.toggle('hex', format === 'Hex');
    element('show-all').hidden = !isCut;
    setText(element('show-all'), `Show all ${size(value?.length ?? 0)}`);
  }

  /** @param {Format} format */
  #button(format) {
    const choose = () => {
      this.#format = format;
      this.#redraw();
    };
    return button('', choose, format);
  }
}
