// Chromium, and a reader who uses the page in it. Nothing here sleeps: every step waits for a condition.

import assert from 'node:assert/strict';
import { appendFileSync, existsSync } from 'node:fs';
import path from 'node:path';
import { chromium } from 'playwright-core';

export const findOnPath = (program) =>
  (process.env.PATH ?? '')
    .split(path.delimiter)
    .map((directory) => path.join(directory, program))
    .find(existsSync);

// The headless shell is the same engine without the browser's own windows, which take much CPU time to open.
const executablePath = process.env.CHROMIUM ?? findOnPath('chromium-headless-shell') ?? findOnPath('chromium');

/** The options of a suite that is skipped without a program. */
export function needs(program, suite, isFound = findOnPath(program)) {
  const skip = !isFound && `${program} is not on the path`;
  // The gate reads this file, whose format is that of tests/harness/local/src/skips.rs.
  if (skip && process.env.SKIPPED_TESTS) appendFileSync(process.env.SKIPPED_TESTS, `${program}\t${suite}\t${skip}\n`);
  return { skip };
}

export const NEEDS_BROWSER = needs('chromium-headless-shell', 'the page in a browser', executablePath);

/** Reached only if something is broken. */
export const PATIENCE_MS = 120_000;

/** The browser logs every failed request: to a server that is killed, or one that does not know its members yet. */
const EXPECTED_ERRORS = [
  /^Failed to load resource/,
  /^Access to fetch at '[^']*\/view\/events' .* blocked by CORS/,
  /^Cross-Origin Request Blocked: .*(\/view\/events\.|CORS request did not succeed)/,
];

const isExpected = (message) => EXPECTED_ERRORS.some((pattern) => pattern.test(message));

export const launch = () => chromium.launch({ executablePath, args: ['--disable-gpu', '--disable-quic'] });

export class Reader {
  /** Exceptions, violations of the content security policy, and whatever else the page logs as an error. */
  errors = [];

  /** Opens a page until the end of a test, which fails if the page has had an error. */
  static async open(test, browser, url, options = {}) {
    // Without motion the page needs far less CPU.
    const context = await browser.newContext({ reducedMotion: 'reduce', ...options });
    const reader = new Reader(await context.newPage());
    test.after(async () => {
      await context.close();
      assert.deepEqual(reader.errors, []);
    });
    await reader.page.goto(url);
    return reader;
  }

  constructor(page) {
    this.page = page;
    page.setDefaultTimeout(PATIENCE_MS);
    // Firefox reports a failed request as it does an exception.
    page.on('pageerror', (error) => isExpected(error.message) || this.errors.push(error.stack));
    page.on('console', (line) => line.type() !== 'error' || isExpected(line.text()) || this.errors.push(line.text()));
  }

  /** Returns the text of an element, once the page has drawn what was done last. */
  async text(selector) {
    await this.page.evaluate(() => new Promise(requestAnimationFrame));
    return (await this.page.locator(selector).textContent()).replace(/\s+/g, ' ').trim();
  }

  /** Waits until a function in the page finds something, and returns a handle of that. */
  waitFor(find, argument) {
    return this.page.waitForFunction(find, argument, { polling: 50 });
  }

  /** Waits until an element's text matches, and returns the match. */
  async sees(selector, pattern) {
    const match = ([selector, source]) =>
      document.querySelector(selector)?.textContent.replace(/\s+/g, ' ').match(source);
    const found = await this.waitFor(match, [selector, pattern.source]).catch(async (error) => {
      throw new Error(`${selector} does not match ${pattern}: ${await this.text(selector)}`, { cause: error });
    });
    return found.jsonValue();
  }

  click(name) {
    return this.page.getByRole('button', { name }).click();
  }

  press(selector) {
    return this.page.locator(selector).click();
  }

  fill(label, text) {
    return this.page.getByLabel(label, { exact: true }).filter({ visible: true }).fill(text);
  }

  select(label, value) {
    return this.page.getByLabel(label, { exact: true }).selectOption(value);
  }

  /** Opens an item of the menu of stories. */
  async choose(title) {
    await this.page.locator('#stories > [popovertarget]').click();
    await this.page.locator('#menu').getByRole('button', { name: title, exact: true }).click();
  }

  /** Clicks a server, such as `n2` or `leader`, and then buttons. */
  async onServer(which, ...names) {
    await this.text('#servers');
    const server = this.page.locator('#servers').getByRole('button', { name: new RegExp(`^(n\\d+, )?${which},`) });
    await server.first().locator('.name').click();
    for (const name of names) await this.click(name);
  }

  /** Steps through the replay until its sentence matches. */
  async stepTo(pattern, button = '#next') {
    for (let steps = 0; !pattern.test(await this.text('#sentence')); steps++) {
      assert.ok(steps < 60, `no sentence matches ${pattern}`);
      await this.press(button);
    }
  }

  /** Returns the parts of the page that are off the screen or covered, of the servers and the sentence. */
  async outOfSight() {
    await this.text('#sentence');
    return this.page.locator('#sentence, #servers .disc').evaluateAll((parts) => {
      const isSeen = (x, y) => document.elementFromPoint(x, y)?.closest('#now, #figure');
      const missing = parts.filter((part) => {
        const { left, top, right, bottom } = part.getBoundingClientRect();
        return bottom - top < 18 || !isSeen(left + 1, top + 1) || !isSeen(right - 1, bottom - 1);
      });
      return missing.map((part) => part.id || part.parentElement.ariaLabel);
    });
  }

  /** Returns the visible parts whose upper or lower edge is off the screen, or behind something else. */
  covered(selector) {
    return this.page.locator(`:is(${selector}):visible`).evaluateAll((parts) => {
      const isSeen = (part) => {
        const { left, right, top, bottom } = part.getBoundingClientRect();
        return [top + 2, bottom - 2].every((y) => part.contains(document.elementFromPoint((left + right) / 2, y)));
      };
      return parts.filter((part) => !isSeen(part)).map((part) => part.ariaLabel ?? part.textContent);
    });
  }

  /** With SCREENSHOTS=DIR, saves a picture. */
  async photograph(name) {
    const { SCREENSHOTS } = process.env;
    if (SCREENSHOTS) await this.page.screenshot({ path: `${SCREENSHOTS}/${name}.png` });
  }

  /** Clicks a button, answers its question with `accept` or `dismiss`, and returns that question. */
  async answer(name, choice) {
    const answered = this.page.waitForEvent('dialog').then(async (dialog) => {
      await dialog[choice]();
      return dialog.message();
    });
    await this.click(name);
    return answered;
  }

  async signIn(user, password) {
    await this.fill('User', user);
    await this.fill('Password', password);
    await this.click('Sign in');
  }

  /** Steps through everything that is recorded by now, and returns each sentence with its source. */
  async readAll() {
    const sentences = [];
    await this.page.locator('#position').press('Home');
    for (let last; ;) {
      await this.page.keyboard.press('ArrowRight');
      const [sentence, clock] = [await this.text('#now'), await this.text('#clock')];
      if (clock === last || clock.startsWith('live')) return [...new Set(sentences)];
      sentences.push(sentence);
      last = clock;
    }
  }

  /** Plays a replay at the highest speed, up to where it holds. */
  async hurryToHold() {
    await this.page.locator('#speed').selectOption('1/10');
    await this.page.emulateMedia({ reducedMotion: 'no-preference' });
    await this.sees('#play', /Play/);
    await this.page.emulateMedia({ reducedMotion: 'reduce' });
  }

  /** Writes with the page's form, again if an election comes in between. */
  async write(key, value, node) {
    await this.fill('Key', key);
    await this.fill('Value', value);
    await this.select('Server', node);
    for (let attempt = 0; attempt < 20; attempt++) {
      await this.click('Write and follow');
      const [outcome] = await this.sees('#remark', /has set|failed/);
      if (outcome === 'has set') return;
    }
    assert.fail(await this.text('#remark'));
  }
}
