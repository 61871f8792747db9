// What the six stories must show, on real servers and in the playground.

import assert from 'node:assert/strict';

/** The conclusions, by title. */
export const STORIES = {
  'A write': /have the same log again, and so the same value, B/,
  'An election': /came back in term \d+, learned of a later one/,
  'A split vote': /Term \d+ never had a leader/,
  'A minority refuses': /a read through it returns C/,
  'A log is repaired': /replaced everything after the last entry on which both logs agreed/,
  'A member is added': /has 3 voters again/,
};

/** What the page must show where a story holds its replay, by the button that continues it. */
export const HOLDS = {
  async 'Let it arrive'({ page }) {
    const count = (name) => page.getByRole('button', { name }).count();
    assert.equal(await page.locator('#client').getAttribute('aria-label'), 'client, waiting');
    assert.equal(await count(/^n\d, (leader|follower|paused), .*, (story|x)=A$/), 3);
    assert.equal(await count(/^n\d, entry \d+, term \d+, (story|x)=B(, unsynced)?$/), 1);
    assert.equal(await page.locator('#servers .paused .pause-sign').count(), 1);
    assert.equal(
      await page.locator('#sentence .tile.committed, #traffic rect.shape:not(.hollow, .client *)').count(),
      0,
    );
  },

  async 'Replace the entry'(reader) {
    assert.match(await reader.text('#sentence'), /^The logs conflict/);
    assert.match(
      await reader.page.locator('#logs .struck').first().getAttribute('aria-label'),
      /(story|x)=D, struck out$/,
    );
  },
};

/** Waits until the open story no longer runs, and returns `asking`, `done` or `failed`. */
export async function stateOfStory(reader) {
  await reader.text('#story');
  const find = () => document.querySelector('#story:not([hidden], [data-state=running])')?.dataset.state;
  return (await reader.waitFor(find)).jsonValue();
}

/** Opens a story, and presses its button until it ends, or so many times. Returns its state. */
export async function playStory(reader, title, presses = Infinity) {
  await reader.choose(title);
  for (let pressed = 0; ; pressed++) {
    const state = await stateOfStory(reader);
    if (state !== 'asking' || pressed === presses) return state;
    await reader.press('#story .primary');
  }
}
