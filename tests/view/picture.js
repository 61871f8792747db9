// Draws the picture of the README: the playground at the moment when a follower strikes out a conflicting entry.
// The cluster is simulated, so the same playground gives the same scene.

import { fileURLToPath, pathToFileURL } from 'node:url';
import { launch, Reader } from './support/browser.js';
import { FILE } from './support/playground.js';

const PICTURE = fileURLToPath(new URL('../../docs/guide/view.png', import.meta.url));
/** n1 leads and commits A. It is cut off with D in its log, while n3 is elected and commits E. */
const ACTIONS = 'timeout:1,wait:50,set:1:x:A,wait:50,cut:1-2:1-3,set:1:x:D,wait:400,set:3:x:E,wait:20,heal,wait:400';
const SCREEN = { viewport: { width: 1280, height: 730 }, deviceScaleFactor: 1.5, reducedMotion: 'reduce' };

const browser = await launch();
try {
  const reader = new Reader(await browser.newPage(SCREEN));
  await reader.page.goto(`${pathToFileURL(FILE)}#seed=1&do=${ACTIONS}&t=0`);
  await reader.sees('#stories', /Contents/);
  await reader.stepTo(/^The logs conflict/);

  // Otherwise the button that was pressed last would stand out.
  await reader.page.mouse.move(0, 0);
  await reader.page.screenshot({ path: PICTURE });
  console.log(`wrote ${PICTURE}`);
} finally {
  await browser.close();
}
