// A recording's table of contents, beside its title.

/** @import {Player} from '#model/player' */
/** @import {Recording} from '#model/recording' */
/** @import {Moment} from '#text/narrator' */
import { attributeAt, element, show } from '#draw/dom';
import { html } from '#text/markup';
import { clock } from '#text/words';

/** So many chapters get a button. If there are more, a list has all. */
const BUTTONS = 4;

/** @param {Moment} moment */
const button = ({ t, mark }) => html`<button type="button" data-time="${t}">${mark}</button>`;

/** @param {Recording} recording @param {Player} player */
export function showContents(recording, player) {
  // An election is listed by its outcome.
  const chapters = recording.history.moments.filter(({ mark }) => mark && !mark.startsWith('election'));
  const options = chapters.map(({ t, mark }) => html`<option value="${t}">${clock(recording, t, 1)}: ${mark}</option>`);
  const list = html`<select aria-label="Go to"><option value="">Go to…</option>${options}</select>`;
  const violation = chapters.find(({ mark }) => mark === 'violation');
  const first = violation
    ? html`<button type="button" data-time="${violation.t}" aria-current="true">Go to the violation</button>`
    : chapters.slice(0, BUTTONS).map(button);
  show('stories', html`${first}${chapters.length > (violation ? 1 : BUTTONS) && list}`);

  const contents = element('stories');
  const seek = (/** @type {string | undefined} */ t) => t && player.seek(Number(t));
  contents.ariaLabel = 'Contents';
  contents.addEventListener('click', (event) => seek(attributeAt(event, 'data-time')));
  contents.addEventListener('input', ({ target }) => target instanceof HTMLSelectElement && seek(target.value));
}
