// Saves what the live page has recorded as one file, which is this page with the events in it.

/** @import {Recording} from '#model/recording' */
import { PAGE_LINKS } from '#live/links';
import { toLines } from '#model/format';

/** Copied before anything is drawn or typed. The token is only in the address, so it is not in here. */
const blank = /** @type {Element} */ (document.documentElement.cloneNode(true));

/** @param {Recording} recording */
export function save(recording) {
  const page = /** @type {Element} */ (blank.cloneNode(true));
  // A recording of the playground needs no cluster.
  page.querySelector('#cluster')?.remove();
  // No server stands behind a file.
  for (const link of page.querySelectorAll(PAGE_LINKS)) link.remove();
  // A file is passed on, so it gets keys but no values, like that of `raftctl record`.
  const events = JSON.parse(
    JSON.stringify(recording.toEvents(), (name, field) => (name === 'value' ? undefined : field)),
  );
  // Without a `<`, nothing can end the element or start a comment.
  page.querySelector('#events')?.replaceChildren(`\n${toLines(events).replaceAll('<', '\\u003c')}`);
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([`<!doctype html>\n${page.outerHTML}`], { type: 'text/html' }));
  link.download = 'raft-recording.html';
  link.click();
  // Some browsers read the file only when the reader has chosen a place for it.
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
