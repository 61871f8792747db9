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
  [/grants its vote to n3/, /voted n3.*RequestVoteReply from n2/],
  [/No server has a global view/, /n1, leader, term 1.*leader, term 2/],
  [/sees a higher term.*n1 steps down/, /n1, follower, term 2/],
  [/split vote/, /(candidate, term 3, 1 of 3 votes.*){2}/],
  [/so the client waits/, /client, waiting/],
  [/makes it committed/, /client, got ok.*n1, entry 3[^;]*committed(?!.*n3, entry 3)/],
  [/sends an entry again/, /n3, entry 3/],
  [/Its client gets an error/, /client, got error/],
  [/rejects the message/, /AppendEntriesReply from n1/],
  [/is struck out/, /x=D, struck out/],
  [/both lead term 1/, /(leader, term 1.*){2}/],
  [/vote is written to disk/, /voted n1.*n3, candidate/],
  [/write that the client saw succeed is lost/, /n3, leader.*client, got ok.*n2, entry 2, term 2/],
  [/outdated server cannot become the leader/, /n2, leader[^;]*x=A;n3[^;]*x=A;.*n3, entry 2, term 1, x=A/],
  [/A committed entry is lost/, /n1, entry 2, term 1, x=A, committed.*n2, entry 2, term 2/],
  [/has taken effect, although/, /leader[^;]*x=B.*client, no answer/],
  [/no server has got beyond the pre-vote/, /^(?!.*leader)/],
  [/T must far exceed the broadcast time/, /leader[^;]*x=A/],
];

/** Twelve minutes at an unhurried pace, which leaves three for the code. */
const MAX_WORDS = 2_300;

/** The course must also fit a small phone, and fill a large screen. */
const COURSE_SCREENS = {
  ...SCREENS,
  'small phone': { ...SCREENS.phone, viewport: { width: 360, height: 640 } },
  'large screen': { viewport: { width: 1920, height: 1080 } },
};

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

  /** Returns the visible parts whose upper or lower edge is off the screen, or behind something else. */
  const covered = ({ page }, selector) =>
    page.locator(`:is(${selector}):visible`).evaluateAll((parts) => {
      const isSeen = (part) => {
        const { left, right, top, bottom } = part.getBoundingClientRect();
        return [top + 2, bottom - 2].every((y) => part.contains(document.elementFromPoint((left + right) / 2, y)));
      };
      return parts.filter((part) => !isSeen(part)).map((part) => part.ariaLabel ?? part.textContent);
    });

  /** Returns the note of the last marked line in the first function of the dialog. That line must be in sight. */
  async function lastNote(reader) {
    const line = '#excerpts section:first-child :nth-last-child(1 of .marked)';
    assert.deepEqual(await covered(reader, line), []);
    return reader.text(`${line} p`);
  }

  for (const [screen, options] of Object.entries(COURSE_SCREENS)) {
    test(`adds one idea at a time, with one button, on a ${screen}`, async (t) => {
      const reader = await open(t, '', options);
      const { page } = reader;
      assert.deepEqual(await page.locator('button:visible').allTextContents(), ['Contents', 'Free play', 'Set x to B']);

      const unseen = new Map(Object.entries(PARTS));
      const ideas = [...IDEAS];
      const notes = [];
      let words = 0;
      for (let step = 1; await reader.text('#lesson'); step++) {
        const text = await reader.text('#sentence');
        await reader.photograph(`${screen} course ${String(step).padStart(2, '0')}`);
        assert.doesNotMatch(text, /has stopped/);
        assert.deepEqual(await reader.outOfSight(), [], text);
        assert.deepEqual(await covered(reader, '#logs .cell, #story button'), [], text);
        assert.match(await reader.text('#source'), /Ongaro’s dissertation § \d/);
        words += text.split(' ').length;

        for (const [part, explanation] of unseen) {
          if ((await page.locator(`${part}:visible`).count()) === 0) continue;
          assert.match(text, explanation, `${part} appears beside “${text}”`);
          unseen.delete(part);
        }
        if (ideas[0]?.[0].test(text)) assert.match(await pictureOf(reader), ideas.shift()[1]);

        if ((await reader.text('#story .primary')).startsWith('Show the code')) {
          await page.locator('#story .primary').click();
          await reader.photograph(`${screen} course ${String(step).padStart(2, '0')} code`);
          notes.push(await lastNote(reader));
          await reader.click('Close the code');
          await reader.sees('#story .primary', /^Next/);
        }
        await page.locator('#story .primary').click();
      }
      assert.equal(notes.length, 11, 'each lesson ends in the code');
      assert.ok(notes.includes('This line grants the vote.') && notes.includes('This line commits the entry.'));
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

  test('pauses a film by its button and by Space, and tells no outcome before the picture shows it', async (t) => {
    const reader = await open(t, '#story=lesson-6', { reducedMotion: 'no-preference' });
    const { page } = reader;
    await reader.click('Cut off and write');
    await reader.click('Pause');
    const paused = await reader.text('#clock');
    assert.match(await reader.text('#sentence'), /^n1 appends D/);
    assert.doesNotMatch(await reader.text('#sentence'), /gets an error/);
    assert.equal(await reader.text('#clock'), paused);

    await page.locator('#story .primary').focus();
    await page.keyboard.press('Space');
    await page.waitForFunction((paused) => clock.textContent.replace(/\s+/g, ' ') !== paused, paused);
    await page.keyboard.press('Space');
    assert.equal(await reader.text('[data-story=pause]'), 'Play');

    await reader.click('Skip ahead');
    assert.match(await reader.text('#sentence'), /gets an error/);
    assert.match(await pictureOf(reader), /n3, leader.*client, got error/);
  });

  test('draws a larger picture on a larger screen', async (t) => {
    const sizesOn = async (width, height) => {
      const reader = await open(t, '#story=lesson-5', { viewport: { width, height } });
      await reader.sees('#logs', /x=B/);
      const boxes = ['#servers .disc', '#logs .cell'].map((part) => reader.page.locator(part).first().boundingBox());
      return (await Promise.all(boxes)).map((box) => box.height);
    };
    const [laptop, large] = [await sizesOn(1280, 800), await sizesOn(2560, 1440)];
    for (const i of laptop.keys()) assert.ok(large[i] > 1.5 * laptop[i], `${laptop} and ${large}`);
  });

  test('shows the code that has decided a message in free play', async (t) => {
    const reader = await open(t, '#seed=1&do=wait:400,crash:2&t=400000');
    await reader.stepTo(/grants its only vote/);
    await reader.page.getByRole('button', { name: /^RequestVoteReply/ }).press('Enter');
    await reader.click('Show the code');
    assert.equal(await lastNote(reader), 'This line grants the vote.');

    await reader.page.keyboard.press('Escape');
    assert.equal(await reader.page.locator('#code').isVisible(), false);
    assert.match(await reader.text('#explanation'), /^RequestVoteReply/);
  });

  for (const [failure, actions, client] of [
    ['an error', 'kill:2,kill:3,set:1:x:B,wait:3000,restart:2', 'B: error'],
    ['no answer', 'set:1:x:B,wait:1,kill:1', 'no answer'],
  ]) {
    test(`tells that a write has taken effect, although its client got ${failure}`, async (t) => {
      const reader = await open(t, `#seed=1&do=timeout:1,wait:400,${actions},wait:2000`);
      const fate = `to B got ${failure}\\. Its write has taken effect`;
      assert.match((await reader.readAll()).join('\n'), new RegExp(`may yet take effect.*${fate}`, 's'));
      assert.match(await reader.text('#explanation'), new RegExp(fate));
      assert.equal(await reader.text('#client .state'), client);
    });
  }

  test('keeps its step in the address, goes back, and is one click from free play', async (t) => {
    const reader = await open(t, '#story=lesson-4');
    await reader.click('Back');
    await reader.sees('#sentence', /grants its vote/);
    await reader.page.waitForURL(/#story=lesson-3&step=6$/);
    const picture = await pictureOf(reader);
    await reader.page.reload();
    await reader.sees('#sentence', /grants its vote/);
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
