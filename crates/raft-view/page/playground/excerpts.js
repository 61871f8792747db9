// The dialog with functions of raft-core. The build has taken them from the source, as `xtask/playground/excerpts.toml` says.

/** @import {View} from '#view' */
import { attributeAt, element, show } from '#draw/dom';
import { html } from '#text/markup';

/**
 * @typedef {object} Excerpt
 * @property {string} file
 * @property {string} function
 * @property {{number: number, text: string, note: string | null}[]} lines those that decide have a note
 */

/** Lets each element with `data-code` open the excerpts that it names. @param {View} view @param {Record<string, Excerpt>} excerpts */
export function offerCode(view, excerpts) {
  view.hasCode = true;
  document.addEventListener('click', (event) => {
    const names = attributeAt(event, 'data-code')?.split(' ');
    if (!names) return;

    // The reader returns to the picture that the code belongs to.
    if (view.player.mode === 'playing') view.player.toggle();
    show('excerpts', html`${names.map((name) => excerpts[name]).map(drawExcerpt)}`);
    element('code', HTMLDialogElement).showModal();
    scrollToMarks();
  });
  element('close-code').addEventListener('click', () => element('code', HTMLDialogElement).close());
}

/** Shows the first function from its name on, unless its last mark would then be out of sight. */
function scrollToMarks() {
  element('excerpts').scrollTo(0, 0);
  const marks = element('excerpts').querySelectorAll('section:first-child .marked');
  marks[marks.length - 1].scrollIntoView({ block: 'nearest' });
}

/** @param {Excerpt} excerpt @param {number} place @param {Excerpt[]} all */
function drawExcerpt({ file, function: name, lines }, place, all) {
  // The next function may be out of sight.
  const count = all.length > 1 && `, function ${place + 1} of ${all.length}`;
  return html`<section><h2><code>${name}</code> <span class="soft">in ${file}${count}</span></h2>${lines.map(drawLine)}</section>`;
}

/** The indentation stands apart, so that a long line wraps below its own beginning. @param {Excerpt['lines'][number]} line */
function drawLine({ number, text, note }) {
  const code = text.trimStart();
  const indentation = text.slice(0, text.length - code.length);
  const style = code.startsWith('//') && 'soft';
  const content = note
    ? html`<mark><code>${code}</code></mark><p>${note}</p>`
    : html`<code class="${style}">${code}</code>`;
  return html`<div class="line ${note ? 'marked' : ''}"><code class="number">${number}</code><code
    class="indentation">${indentation}</code><div>${content}</div></div>`;
}
