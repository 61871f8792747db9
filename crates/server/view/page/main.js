// Starts the page: it plays the events in it, runs the cluster in it, or else shows the cluster that served it.

import { showContents } from '#draw/contents';
import { element } from '#draw/dom';
import { listen } from '#input';
import { goLive } from '#live/page';
import { fromLines } from '#model/format';
import { Player } from '#model/player';
import { Recording } from '#model/recording';
import { View } from '#view';

const lines = element('events').textContent;
const isLive = lines === '';
const recording = isLive ? new Recording() : Recording.of(fromLines(lines));
const view = new View(recording, new Player(recording, isLive));
if (!isLive) openRecording();
else if (document.getElementById('cluster')) import('#playground/page').then((page) => page.openPlayground(view));
else goLive(view);
listen(view);

function openRecording() {
  view.drawExtras = () => element('link').setAttribute('href', `#t=${view.player.t}`);
  showContents(recording, view.player);
  addEventListener('hashchange', followLink);
  followLink();
}

function followLink() {
  const t = Number.parseFloat(new URLSearchParams(location.hash.slice(1)).get('t') ?? '');
  if (Number.isFinite(t)) view.player.seek(t);
  view.refresh();
}
