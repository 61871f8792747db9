// The panel with functions of raft-core. The build has taken them from the source, as `xtask/playground/excerpts.toml` says.
//
// While it is open, it shows the code of the message that is picked, or else that of the lesson's step.

/** @import {SourceLine} from '#playground/rust' */
/** @import {View} from '#view' */
import { attributeAt, element, show } from '#draw/dom';
import { coloured, folded } from '#playground/rust';
import { codeOf } from '#text/code';
import { pickedMessage } from '#text/explanations';
import { html } from '#text/markup';

/** @typedef {{file: string, function: string, lines: SourceLine[]}} Excerpt */

/** How far each key scrolls, as a share of the panel's height. */
const SCROLLS = new Map([
  ['ArrowDown', 0.15],
  ['ArrowUp', -0.15],
  ['PageDown', 0.8],
  ['PageUp', -0.8],
]);

export class CodePanel {
  #view;
  #excerpts;
  /** On such a screen, the code takes the place of the text. The style sheet has the same query. */
  #narrowWindow = matchMedia('(max-width: 999px)');
  /** The names of the excerpts in the panel. */
  #shown = '';
  /** The step of the course that was drawn last. @type {string | undefined} */
  #step;

  /** @param {View} view @param {Record<string, Excerpt>} excerpts */
  constructor(view, excerpts) {
    this.#view = view;
    this.#excerpts = excerpts;
    view.code = 'closed';
    document.addEventListener('click', (event) => attributeAt(event, 'data-code') === '' && this.#toggle());
    // Its keys have other meanings while it is closed, so it must be asked first.
    document.addEventListener('keydown', (event) => this.#press(event), { capture: true });
  }

  get #names() {
    const { picked, caption, recording } = this.#view;
    const message = pickedMessage(picked, recording.history);
    return (message && codeOf(message, recording.history.messages)) ?? caption?.code;
  }

  #toggle() {
    this.#view.code = this.#view.code === 'closed' && this.#names ? 'open' : 'closed';
    this.#view.refresh();
  }

  /** @param {KeyboardEvent} event */
  #press(event) {
    const { key, ctrlKey, metaKey, altKey, target } = event;
    const isTyping = target instanceof Element && target.matches('form input, select');
    if (ctrlKey || metaKey || altKey || isTyping || document.querySelector(':popover-open')) return;

    const isOpen = this.#view.code === 'open';
    const share = SCROLLS.get(key);
    if (key === 'c' || key === 'C' || (isOpen && key === 'Escape')) this.#toggle();
    else if (isOpen && share) element('excerpts').scrollBy(0, share * element('excerpts').clientHeight);
    else return;
    event.preventDefault();
  }

  /** @param {string | undefined} step names the step of the course, if that is open */
  draw(step) {
    const view = this.#view;
    const names = this.#names;
    const wouldHideNewText = step !== this.#step && this.#narrowWindow.matches;
    // In the course it stays open through a step without code, so that the picture does not jump.
    if (wouldHideNewText || (!names && !step)) view.code = 'closed';
    this.#step = step;

    const isOpen = view.code === 'open';
    element('view').classList.toggle('with-code', isOpen);
    element('code').hidden = !isOpen;
    const wanted = isOpen ? String(names) : '';
    if (wanted === this.#shown) return;

    this.#shown = wanted;
    const functions = names?.map((name) => this.#excerpts[name]).map(drawExcerpt);
    show('excerpts', html`${isOpen && (functions ?? html`<p class="soft">This step has no code of its own.</p>`)}`);
    scrollToMarks();
  }
}

/** Shows the first function from its name on, unless its last mark would then be out of sight. */
function scrollToMarks() {
  const panel = element('excerpts');
  panel.scrollTo(0, 0);
  const mark = [...panel.querySelectorAll('section:first-child .marked')].at(-1);
  if (mark) panel.scrollBy(0, Math.ceil(mark.getBoundingClientRect().bottom - panel.getBoundingClientRect().bottom));
}

/** @param {Excerpt} excerpt @param {number} place @param {Excerpt[]} all */
function drawExcerpt({ file, function: name, lines }, place, all) {
  // The next function may be out of sight.
  const count = all.length > 1 && `, ${place + 1} of ${all.length}`;
  const stretches = folded(lines).map((stretch) =>
    stretch.isFolded
      ? html`<details><summary>${stretch.lines.length} more lines</summary>${stretch.lines.map(drawLine)}</details>`
      : stretch.lines.map(drawLine),
  );
  return html`<section><h2><code>${name}</code>
    <span class="soft" title="${file}">in ${file.split('/src/')[1]}${count}</span></h2>
    ${stretches}</section>`;
}

/** The indentation stands apart, so that a long line wraps below its own beginning. @param {SourceLine} line */
function drawLine({ number, text, note }) {
  const code = text.trimStart();
  const indentation = text.slice(0, text.length - code.length);
  const content = note
    ? html`<mark><code>${coloured(code)}</code></mark><p>${note}</p>`
    : html`<code>${coloured(code)}</code>`;
  return html`<div class="line ${note ? 'marked' : ''}"><code class="number">${number}</code><code
    class="indentation">${indentation}</code><div>${content}</div></div>`;
}
