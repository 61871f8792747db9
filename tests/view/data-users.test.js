// The data browser while users and their permissions change. The tests share the cluster, and the first one enables users.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { launch, NEEDS_BROWSER, Reader } from './support/browser.js';
import { Cluster } from './support/cluster.js';
import { redis } from './support/redis.js';

const PASSWORD = 'password';

describe('changes of users in the data browser', NEEDS_BROWSER, () => {
  const cluster = new Cluster();
  const asRoot = (line, newPassword = PASSWORD) =>
    cluster.raftctl(['--user', 'root', ...line.split(' ')], {
      RAFTCTL_PASSWORD: PASSWORD,
      RAFTCTL_NEW_PASSWORD: newPassword,
    });
  let browser;

  before(async () => {
    browser = await launch();
    await cluster.start();
    for (const key of ['dev/a', 'prod/a', 'notes']) await cluster.raftctl(['set', key, 'secret']);
    await redis(cluster.url, 'MSET dev:a secret prod:a secret');
  });

  after(async () => {
    await browser?.close();
    await cluster.stop();
  });

  const open = (t, hash) => Reader.open(t, browser, `${new URL(cluster.url).origin}/data/#${hash}`);
  const draft = (reader) => reader.page.getByLabel('Value', { exact: true });

  /** Adds a user with a role of the same name, and opens the page as that user. */
  async function openAs(t, user, prefixes, hash) {
    for (const line of [`role add ${user}`, `user add ${user}`, `user grant ${user} ${user}`]) await asRoot(line);
    for (const prefix of prefixes) await asRoot(`role grant ${user} readwrite --prefix ${prefix}`);
    const reader = await open(t, hash);
    await reader.signIn(user, PASSWORD);
    return reader;
  }

  async function edit(reader, text) {
    await reader.click('Edit');
    await draft(reader).fill(text);
  }

  async function saves(reader, key, value) {
    await reader.click(/^Save$/);
    await reader.sees('#outcome', /was saved/);
    assert.equal(await asRoot(`get ${key} --raw`), value);
  }

  test('a draft outlasts the enabling of users', async (t) => {
    const reader = await open(t, 'notes');
    await edit(reader, 'before users');
    await cluster.enableUsers(PASSWORD);
    await reader.sees('#login-prompt', /has users.*your draft/);
    await reader.signIn('root', PASSWORD);
    await saves(reader, 'notes', 'before users');
  });

  test('a draft waits, hidden, until its user has signed in again', async (t) => {
    const reader = await openAs(t, 'alice', ['notes'], 'notes');
    await edit(reader, 'of alice');
    await asRoot('user passwd alice', 'changed');
    await reader.sees('#login-prompt', /^Not signed in.*your draft/);
    assert.equal(await reader.page.getByLabel('User').isEditable(), false);

    // The node's verdict on a wrong password is held back.
    const { promise: verdict, resolve } = Promise.withResolvers();
    await reader.page.route(/\/kv\//, (route) => verdict.then(() => route.fallback()), { times: 1 });
    await reader.page.getByLabel('Password').fill('wrong');
    await reader.click('Sign in');
    await reader.sees('#login-prompt', /Signing in/);
    assert.equal(await reader.page.locator(':is(#keys, #panel):visible').count(), 0);
    resolve();
    await reader.sees('#login-prompt', /^Not signed in.*your draft/);

    await reader.page.getByLabel('Password').fill('changed');
    await reader.click('Sign in');
    await saves(reader, 'notes', 'of alice');

    // Without a draft, nothing is kept.
    await asRoot('user passwd alice');
    await reader.sees('#login-prompt', /^This cluster has users.$/);
    assert.doesNotMatch(await reader.text('#browser'), /notes|alice/);
  });

  test('signing out asks before it discards a draft', async (t) => {
    const reader = await openAs(t, 'bob', ['notes'], 'notes');
    await edit(reader, 'of bob');
    assert.match(await reader.answer('Sign out bob', 'dismiss'), /Discard your draft/);
    assert.equal(await draft(reader).inputValue(), 'of bob');
    await reader.answer('Sign out bob', 'accept');
    await reader.sees('#login-prompt', /has users/);
    assert.equal(await reader.page.locator('#draft').inputValue(), '');
  });

  for (const [user, keyspace, dev, prod, hash] of [
    ['carol', 'the store', 'dev/', 'prod/', 'dev/a'],
    ['dave', 'Redis', 'redis/0/dev:', 'redis/0/prod:', '?redis=0&key=dev:a'],
  ]) {
    test(`the page follows the permissions for ${keyspace}, although nothing is written`, async (t) => {
      const reader = await openAs(t, user, [dev], hash);
      await reader.sees('#tree', /^dev. 1 keya [^p]*$/);
      await reader.sees('#value', /secret/);

      // The page misses the moment in between, so the number of keys that it finds stays the same.
      const heldPoll = await new Promise((resolve) => reader.page.route(/list&keys&limit=1$/, resolve, { times: 1 }));
      await asRoot(`role grant ${user} read --prefix ${prod}`);
      await asRoot(`role revoke ${user} --prefix ${dev}`);
      await heldPoll.fallback();
      await reader.sees('#tree', /^prod. 1 key$/);
      await reader.sees('#facts', /cannot be shown/);
      assert.doesNotMatch(await reader.text('#selected'), /secret/);
    });
  }

  test('a draft outlasts the loss of the permission to read its key', async (t) => {
    const reader = await openAs(t, 'erin', ['notes', 'dev/'], 'notes');
    await edit(reader, 'of erin');
    await asRoot('role revoke erin --prefix notes');
    await reader.sees('#facts', /cannot be shown/);
    assert.equal(await reader.page.locator('#conflict').isVisible(), false);
    await asRoot('role grant erin readwrite --prefix notes');
    await saves(reader, 'notes', 'of erin');
  });
});
