// Firefox as Debian ships it, and a reader who uses the pages in it.
//
// Puppeteer drives it through WebDriver BiDi. Playwright's BiDi sends commands that this release does not know.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { launch } from 'puppeteer-core';
import { findOnPath, needs, PATIENCE_MS, Reader } from './browser.js';

const executablePath = findOnPath('firefox-esr');

export const NEEDS_FIREFOX = needs('firefox-esr', 'the pages in Firefox', executablePath);

const PREFERENCES = {
  // Nobody is there to choose a certificate.
  'security.default_personal_cert': 'Select Automatically',
  // Without motion the page needs far less CPU.
  'ui.prefersReducedMotion': 1,
  // The tests use only addresses, and the browser must not call its makers.
  'network.dns.disabled': true,
  // Downloads go to `browser.download.dir`.
  'browser.download.folderList': 2,
};

const run = (program, ...words) => promisify(execFile)(program, words);

export class Firefox {
  #browser;
  #profile;

  /** With the folder of a local cluster's certificates, it trusts their CA and has that of root. */
  async start(certificates) {
    this.#profile = await mkdtemp(path.join(tmpdir(), 'raftd-firefox-'));
    if (certificates) await this.#import(certificates);
    this.#browser = await launch({
      browser: 'firefox',
      executablePath,
      userDataDir: this.#profile,
      extraPrefsFirefox: { ...PREFERENCES, 'browser.download.dir': this.#profile },
      defaultViewport: { width: 1280, height: 720 },
      timeout: PATIENCE_MS,
    });
  }

  async stop() {
    await this.#browser?.close();
    if (this.#profile) await rm(this.#profile, { recursive: true });
  }

  /** Opens a page until the end of a test, which fails if the page has had an error. */
  async open(test, url) {
    const reader = new FirefoxReader(await this.#browser.newPage());
    test.after(async () => {
      await reader.page.close();
      assert.deepEqual(reader.errors, []);
    });
    await reader.page.goto(url);
    return reader;
  }

  /** Waits for a download, and returns its path. The file is empty until it is complete. */
  async downloaded(name) {
    const signal = AbortSignal.timeout(PATIENCE_MS);
    const file = path.join(this.#profile, name);
    while (!(await stat(file).catch(() => undefined))?.size) await sleep(50, undefined, { signal });
    return file;
  }

  /** Does what the manual has a user do in the browser's settings. */
  async #import(certificates) {
    const [ca, certificate, key] = ['ca', 'root', 'root-key'].map((name) => path.join(certificates, `${name}.pem`));
    const bundle = path.join(this.#profile, 'root.p12');
    const database = ['-d', `sql:${this.#profile}`];
    await run('openssl', 'pkcs12', '-export', '-in', certificate, '-inkey', key, '-out', bundle, '-passout', 'pass:');
    await run('certutil', ...database, '-N', '--empty-password');
    await run('certutil', ...database, '-A', '-n', 'raftd', '-t', 'C,,', '-i', ca);
    await run('pk12util', ...database, '-i', bundle, '-W', '');
  }
}

/** Does the basic steps with Puppeteer. Of the other methods, it can use those that consist of these steps. */
class FirefoxReader extends Reader {
  async text(selector) {
    await this.page.evaluate(() => new Promise(requestAnimationFrame));
    return this.page.$eval(selector, ({ textContent }) => textContent.replace(/\s+/g, ' ').trim());
  }

  waitFor(find, argument) {
    return this.page.waitForFunction(find, { polling: 50 }, argument);
  }

  async press(selector) {
    await (await this.#find(selector, /^/)).click();
  }

  async click(name) {
    await (await this.#find('button', new RegExp(name))).click();
  }

  async fill(label, text) {
    const field = await this.#find('input, textarea', new RegExp(`^${label}$`));
    await field.evaluate((field) => field.select());
    await field.type(text);
  }

  async select(label, value) {
    await (await this.#find('select', new RegExp(`^${label}$`))).select(value);
  }

  async choose(title) {
    await this.press('#stories > [popovertarget]');
    await (await this.#find('#menu button', new RegExp(`^${title}$`))).click();
  }

  /** Waits for a visible and enabled control whose name matches. */
  #find(selector, { source }) {
    const find = ([selector, source]) =>
      [...document.querySelectorAll(selector)].find((control) => {
        const name = control.ariaLabel ?? (control.labels[0] ?? control).textContent;
        return control.checkVisibility() && !control.disabled && name.trim().match(source);
      });
    return this.waitFor(find, [selector, source]);
  }
}
