// Starts the page: it plays the events in it, or else those of the cluster that served it.

import { attributeAt, element, show } from '#draw/dom';
import { listen } from '#input';
import { goLive } from '#live/page';
import { fromLines } from '#model/format';
import { Player } from '#model/player';
import { Recording } from '#model/recording';
import { html } from '#text/markup';
import { View } from '#view';

/** So many of a recording's last notable moments are offered beside its title. */
const SHORTCUTS = 4;

const lines = element('events').textContent;
const isLive = lines === '';
const recording = isLive ? new Recording() : Recording.of(fromLines(lines));
const view = new View(recording, new Player(recording, isLive));
if (isLive) goLive(view);
else openRecording();
listen(view);

function openRecording() {
  const { moments, events } = recording.history;
  // A trace that ends with a note has found a violation.
  const violation = events.at(-1)?.type === 'note' ? moments.at(-1) : undefined;
  const elections = moments
    .filter(({ mark }) => mark?.includes(' leads '))
    .slice(violation ? 1 - SHORTCUTS : -SHORTCUTS);
  const shortcuts = elections.map(({ t, mark }) => html`<button type="button" data-time="${t}">${mark}</button>`);
  const last =
    violation &&
    html`<button type="button" data-time="${violation.t}" aria-current="true">Go to the violation</button>`;
  element('stories').ariaLabel = 'Moments';
  show('stories', html`${shortcuts}${last}`);
  element('stories').addEventListener('click', (event) => {
    const t = attributeAt(event, 'data-time');
    if (t !== undefined) view.player.seek(Number(t));
  });
  addEventListener('hashchange', followLink);
  followLink();
}

function followLink() {
  const t = Number.parseFloat(new URLSearchParams(location.hash.slice(1)).get('t') ?? '');
  if (Number.isFinite(t)) view.player.seek(t);
  view.refresh();
}
