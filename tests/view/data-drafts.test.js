// The editor of the data browser: it writes only what its user has seen, and loses no draft.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { launch, NEEDS_BROWSER, Reader } from './support/browser.js';
import { Cluster } from './support/cluster.js';
import { redis } from './support/redis.js';

describe('drafts in the data browser', NEEDS_BROWSER, () => {
  const cluster = new Cluster();
  const run = (line) => cluster.raftctl(line.split(' '));
  const get = (key) => run(`get ${key} --raw`);
  let browser;

  before(async () => {
    browser = await launch();
    await cluster.start();
  });

  after(async () => {
    await browser?.close();
    await cluster.stop();
  });

  const open = (t, hash = '') => Reader.open(t, browser, `${new URL(cluster.url).origin}/data/#${hash}`);
  const draft = (reader) => reader.page.getByLabel('Value', { exact: true });
  const ttl = (reader) => reader.page.getByLabel('Expires after');
  const save = (reader) => reader.click(/^Save$/);

  async function edit(t, key, text) {
    const reader = await open(t, key);
    await reader.click('Edit');
    await draft(reader).fill(text);
    return reader;
  }

  async function create(t, key) {
    const reader = await open(t);
    await reader.click('New key');
    await reader.page.getByLabel('Name of the key').fill(key);
    await reader.click('Continue');
    await draft(reader).waitFor();
    return reader;
  }

  /** Lets the node apply each write, but withholds its response until `release` is called. */
  async function holdWrites(reader) {
    const { promise, resolve } = Promise.withResolvers();
    const held = { count: 0, release: resolve };
    await reader.page.route(/\/(kv|redis)\//, async (route) => {
      if (route.request().method() === 'GET') return route.fallback();
      held.count++;
      const response = await route.fetch();
      await promise;
      await route.fulfill({ response });
    });
    return held;
  }

  test('restoring a deleted key closes the empty editor through which its history was found', async (t) => {
    await run('set deleted precious');
    await run('del deleted');
    const reader = await create(t, 'deleted');
    await reader.answer('Restore this version', 'accept');
    await reader.sees('#outcome', /was restored/);
    await reader.sees('#value', /^precious$/);
    assert.equal(await reader.page.locator('#editor').isVisible(), false);
    assert.equal(await get('deleted'), 'precious');
  });

  test("a draft that nobody has touched cannot replace another client's value", async (t) => {
    const reader = await create(t, 'raced');
    await run('set raced theirs');
    await reader.sees('#conflict', /was created at revision/);
    assert.equal(await reader.page.locator('#overwrite').isVisible(), false);
    await save(reader);
    await reader.sees('#outcome', /^Not saved/);
    assert.equal(await get('raced'), 'theirs');

    await draft(reader).fill('mine');
    await reader.click('Save mine anyway');
    await reader.sees('#value', /^mine$/);
  });

  test('a double click saves once, and the editor takes no input until then', async (t) => {
    await run('set twice old');
    const reader = await edit(t, 'twice', 'new');
    const held = await holdWrites(reader);
    await reader.page.getByRole('button', { name: /^Save$/ }).dblclick();
    await reader.sees('#facts', /written 2 times/);
    assert.equal(held.count, 1);
    assert.equal(await reader.page.locator('#conflict').isVisible(), false);
    assert.equal(await draft(reader).isEditable(), false);
    held.release();
    await reader.sees('#outcome', /^The key was saved/);

    await reader.click('Edit');
    assert.equal(await draft(reader).inputValue(), 'new');
    assert.equal(await draft(reader).isEditable(), true);
  });

  test('the second click of a double click does not hit a button that has moved under it', async (t) => {
    await run('set moved old');
    const reader = await edit(t, 'moved', 'mine');
    await run('set moved theirs');
    await reader.sees('#conflict', /was changed/);
    await save(reader);
    await reader.sees('#outcome', /^Not saved/);

    const held = await holdWrites(reader);
    await reader.page.locator('#overwrite').hover();
    await reader.page.mouse.down({ clickCount: 2 });
    await reader.page.mouse.up({ clickCount: 2 });
    await run('set unrelated 1');
    await reader.sees('#tree', /unrelated/);
    assert.equal(held.count, 0);
  });

  test('a key is deleted once, however often that is asked for', async (t) => {
    await run('set doomed 1');
    await redis(cluster.url, 'SET doomed 1');
    for (const hash of ['doomed', '?redis=0&key=doomed']) {
      const reader = await open(t, hash);
      reader.page.on('dialog', (dialog) => dialog.accept());
      const held = await holdWrites(reader);
      await reader.page.getByRole('button', { name: 'Delete key' }).dblclick();
      await reader.sees('#facts', /does not exist/);
      assert.equal(held.count, 1);
      held.release();
      await reader.sees('#outcome', /^The key was deleted/);
    }
  });

  test('a save whose response is lost does not conflict with itself', async (t) => {
    await run('set lost old');
    const reader = await edit(t, 'lost', 'new');
    await reader.page.route(/\/kv\//, async (route) => {
      if (route.request().method() === 'GET') return route.fallback();
      await route.fetch();
      await route.abort();
    });
    await save(reader);
    await reader.sees('#outcome', /^Perhaps not saved/);
    await reader.sees('#facts', /written 2 times/);
    assert.equal(await reader.page.locator('#conflict').isVisible(), false);
  });

  test('a key that has expired during the edit is saved with the time to live that the user enters', async (t) => {
    for (const [answer, facts] of [
      ['2h', /written 1 time, expires in (119 minutes|2 hours)$/],
      ['', /written 1 time$/],
    ]) {
      await run('set brief old --ttl 1h');
      const reader = await edit(t, 'brief', 'mine');
      await run('set brief old --ttl 1ms');
      await reader.sees('#facts', /does not exist/);
      assert.match(await reader.answer('Save mine anyway', 'dismiss'), /time to live/);
      await reader.sees('#conflict', /expired or was deleted/);
      reader.page.once('dialog', (dialog) => dialog.accept(answer));
      await reader.click('Save mine anyway');
      await reader.sees('#facts', facts);
      assert.equal(await get('brief'), 'mine');
    }
  });

  test('creates a binary value, and changes the format of a draft without changing its bytes', async (t) => {
    const reader = await create(t, 'binary');
    await draft(reader).fill('ä\n');
    await reader.click('Hex');
    assert.equal(await draft(reader).inputValue(), 'c3 a4 0a');
    await draft(reader).fill('61 0d 0a');
    await reader.click('Text');
    assert.equal(await draft(reader).inputValue(), 'a\n');
    await reader.click('Hex');
    assert.equal(await draft(reader).inputValue(), '61 0d 0a');

    for (const [digits, refusal] of [
      ['00 f', /two hex digits/],
      ['00 ff', /only in hex/],
    ]) {
      await draft(reader).fill(digits);
      await reader.click('Text');
      await reader.sees('#outcome', refusal);
      assert.equal(await draft(reader).inputValue(), digits);
    }
    await reader.photograph('data-editor');
    await save(reader);
    await reader.sees('#value', /^000000 00 ff \.\.$/);
  });

  test('every way out of the editor asks first, also if only the expiry was changed', async (t) => {
    await run('set kept first');
    await run('set kept second');
    await run('set neighbour 1');
    await redis(cluster.url, 'SET other 1');
    const reader = await open(t, 'kept');
    const { page } = reader;
    const waysOut = [
      () => reader.click('Cancel'),
      () => reader.click('Restore this version'),
      () => reader.click('Redis 0'),
      () => page.getByRole('link', { name: 'neighbour' }).click(),
      async () => {
        await reader.click('New key');
        await page.getByLabel('Name of the key').fill('kept');
        await reader.click('Continue');
      },
      () => page.close({ runBeforeUnload: true }),
    ];

    await reader.click('Edit');
    for (const [value, expiry] of [
      ['third', ''],
      ['second', '1h'],
    ]) {
      await draft(reader).fill(value);
      await ttl(reader).fill(expiry);
      for (const leave of waysOut) {
        const asked = page.waitForEvent('dialog').then((dialog) => dialog.dismiss().then(() => dialog));
        const [dialog] = await Promise.all([asked, leave()]);
        if (dialog.type() !== 'beforeunload') assert.match(dialog.message(), /discard your draft/i);
        assert.equal(await draft(reader).isVisible(), true);
        assert.deepEqual([await draft(reader).inputValue(), await ttl(reader).inputValue()], [value, expiry]);
      }
    }
    await reader.answer('Cancel', 'accept');
    await draft(reader).waitFor({ state: 'hidden' });
    assert.equal(await get('kept'), 'second');
  });
});
