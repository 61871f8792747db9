// The course and the challenges of the playground, as a student plays them in Chromium.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { launch, NEEDS_BROWSER } from './support/browser.js';
import { openPlayground, SCREENS } from './support/playground.js';

/** A part of the picture first appears beside the text that explains it. */
const PARTS = {
  '#logs .cell': /to its log/,
  '#servers .leader .role': /three roles/,
  '#traffic .message': /a heartbeat/,
  '#timers .timer': /election timer/,
  '#servers .candidate': /becomes a candidate/,
  '#logs .term': /numbered term/,
  '#traffic [aria-label^=PreVote]': /an addition.*pre-vote/,
  '#traffic [aria-label^=AppendEntries]': /an AppendEntries/,
  '#client': /^A client asks/,
};

/** What the course teaches, in order, and the labels that the picture beside it must have. */
const IDEAS = [
  [/one value: x is A/, /^n1, [^;]*x=A/],
  [/no-op changes nothing. It is an addition/, /entry 3, term 1, x=B, committed, applied/],
  [/memory is empty/, /no value.*x=B;/],
  [/replays its log.*state machine/, /^n1, [^;]*x=B/],
  [/replicated state machine.*consensus/, /(x=B;.*){3}/],
  [/random time between T and 2T.*150 ms and 300 ms/, /Heartbeat from n1/],
  [/nobody is told.*election timeout/, /n1, down.*n2, follower.*n3, follower/],
  [/RequestVote/, /candidate.*RequestVote from/],
  [/at most one leader/, /^(?!.*from n1).*leader, term 2/],
  [/No server has a global view/, /n1, leader, term 1.*leader, term 2/],
  [/sees a higher term.*n1 steps down/, /n1, follower, term 2/],
  [/split vote/, /(candidate, term 3, 1 of 3 votes.*){2}/],
  [/so the client waits/, /client, waiting/],
  [/makes it committed/, /client, got ok.*n1, entry 3[^;]*committed(?!.*n3, entry 3)/],
  [/sends the entry again/, /n3, entry 3/],
  [/is struck out/, /x=D, struck out/],
  [/both lead term 1/, /(leader, term 1.*){2}/],
  [/vote is written to disk/, /voted n1.*n3, candidate/],
  [/write that the client saw succeed is lost/, /n3, leader.*client, got ok.*n2, entry 2, term 2/],
  [/outdated server cannot become the leader/, /n2, leader.*n3, entry 2, term 1, x=A/],
  [/A committed entry is lost/, /n1, entry 2, term 1, x=A, committed.*n2, entry 2, term 2/],
  [/Nobody is ever elected/, /^(?!.*leader)/],
  [/T must far exceed the broadcast time/, /leader[^;]*x=A/],
];

/** Ten minutes at an unhurried pace. */
const MAX_WORDS = 1_900;

describe('the course', NEEDS_BROWSER, () => {
  let browser;

  before(async () => {
    browser = await launch();
  });

  after(() => browser?.close());

  const open = (t, fragment, options) => openPlayground(t, browser, fragment, options);
  const pictureOf = ({ page }) =>
    page
      .locator(':is(#ring, #logs) [aria-label]')
      .evaluateAll((parts) => parts.map((part) => `${part.ariaLabel};`).join(''));

  for (const [screen, options] of Object.entries(SCREENS)) {
    test(`adds one idea at a time, with one button, on a ${screen}`, async (t) => {
      const reader = await open(t, '', options);
      const { page } = reader;
      assert.deepEqual(await page.locator('button:visible').allTextContents(), ['Contents', 'Free play', 'Set x to B']);

      const unseen = new Map(Object.entries(PARTS));
      const ideas = [...IDEAS];
      let words = 0;
      for (let step = 1; await reader.text('#lesson'); step++) {
        const text = await reader.text('#sentence');
        await reader.photograph(`${screen} course ${String(step).padStart(2, '0')}`);
        assert.doesNotMatch(text, /has stopped/);
        assert.deepEqual(await reader.outOfSight(), [], text);
        assert.match(await reader.text('#source'), /Ongaro’s dissertation § \d/);
        words += text.split(' ').length;

        for (const [part, explanation] of unseen) {
          if ((await page.locator(`${part}:visible`).count()) === 0) continue;
          assert.match(text, explanation, `${part} appears beside “${text}”`);
          unseen.delete(part);
        }
        if (ideas[0]?.[0].test(text)) assert.match(await pictureOf(reader), ideas.shift()[1]);
        await page.locator('#story .primary').click();
      }
      assert.deepEqual([[...unseen], ideas], [[], []]);
      assert.ok(words < MAX_WORDS, `${words} words`);
      assert.match(await reader.text('#story'), /^Challenge/);
    });
  }

  test('shows a timer that runs out', async (t) => {
    const { page } = await open(t, '#story=lesson-3', { reducedMotion: 'no-preference' });
    await page.evaluate(() => {
      window.arcs = [];
      const lengths = () =>
        [...document.querySelectorAll('.timer')].map((arc) => Number.parseFloat(arc.getAttribute('stroke-dasharray')));
      new MutationObserver(() => arcs.push(Math.min(...lengths()))).observe(timers, {
        attributes: true,
        subtree: true,
      });
    });
    await page.getByRole('button', { name: 'Play again' }).click();
    await page.waitForFunction(() => arcs.some((left) => left > 40) && arcs.at(-1) === 0);
  });

  test('keeps its step in the address, goes back, and is one click from free play', async (t) => {
    const reader = await open(t, '#story=lesson-4');
    await reader.click('Back');
    await reader.sees('#sentence', /This pre-vote/);
    await reader.page.waitForURL(/#story=lesson-3&step=5$/);
    const picture = await pictureOf(reader);
    await reader.page.reload();
    await reader.sees('#sentence', /This pre-vote/);
    assert.equal(await pictureOf(reader), picture);

    await reader.click('Free play');
    await reader.sees('#sentence', /leads term 1\. Its heartbeats/);
    await reader.write('x', '1', 'n3');
  });

  test('takes a double click as one step, follows the arrow keys, and returns from free play', async (t) => {
    const reader = await open(t, '');
    const { page } = reader;
    await page.locator('#story .primary').dblclick();
    assert.match(await reader.text('#sentence'), /adds each change to its log/);
    await page.keyboard.press('ArrowRight');
    await page.waitForURL(/step=3$/);

    await reader.click('Free play');
    await page.waitForURL(/#seed=1/);
    await Promise.all([page.waitForEvent('load'), page.evaluate(() => history.back())]);
    await reader.sees('#sentence', /^The server is down/);
  });

  test('accepts an entry that a snapshot overwrites', async (t) => {
    const actions = 'wait:800,cut:1-2:2-3,set:2:x:1,wait:750,snapshot:1,snapshot:3,wait:2250,heal,wait:2250';
    const reader = await open(t, `#do=${actions}&story=an-overwritten-entry`);
    await reader.sees('#story', /^Solved\. n2 loses entry 2/);
  });

  /** Each does what its hint says. */
  const SOLUTIONS = {
    'Two leaders': (reader) => reader.onServer('leader', 'Cut off'),

    async 'An overwritten entry'(reader) {
      await reader.onServer('n2', 'Cut off');
      await reader.click(/^Live$/);
      await reader.stepTo(/cuts n2 off/, '#back');
      for (const name of ['Write and follow', /^Live$/, 'Heal links']) await reader.click(name);
    },

    async 'A term without a leader'(reader) {
      await reader.onServer('leader', 'Kill n');
      await reader.stepTo(/grants its only vote of term 2/);
      await reader.page.getByRole('button', { name: /^RequestVoteReply/ }).press('Enter');
      await reader.click('Drop this message');
    },
  };

  for (const [title, solve] of Object.entries(SOLUTIONS)) {
    test(`judges the challenge “${title}”`, async (t) => {
      const reader = await open(t, '', SCREENS.phone);
      await reader.choose(title);
      await reader.onServer('leader', 'Kill n', /^Live$/);
      await reader.onServer('down', 'Restart', /^Live$/, 'Show a hint');
      assert.match(await reader.text('#story'), /^Challenge.*Hint/, 'an ordinary failover solves nothing');
      await reader.photograph(`challenge ${title} hint`);

      await reader.choose(title);
      await solve(reader);
      assert.match(await reader.text('#story'), /^Challenge/, 'the replay has not shown it yet');
      await reader.click(/^Live$/);
      const [verdict] = await reader.sees('#story', /^Solved.* still has: 1 of 1\./);
      await reader.photograph(`challenge ${title} solved`);

      const friend = await open(t, await reader.page.locator('#link').getAttribute('href'));
      assert.equal((await friend.sees('#story', /^Solved.* of 1\./))[0], verdict);
    });
  }
});
