// The data browser in Chromium, served by a real cluster. The tests share the cluster, and the last ones have users.

import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fromName, fromText, nameOf, toUrl } from '../../crates/raftd/page/bytes.js';
import { compare, differences } from '../../crates/raftd/page/diff.js';
import { render } from '../../crates/raftd/page/value.js';
import { launch, NEEDS_BROWSER, Reader } from './support/browser.js';
import { Cluster } from './support/cluster.js';

const HTML = '<img src=x onerror="alert(1)"></script>';

test('differences lead from one value to the other, and keep what is common', () => {
  const texts = ['', 'a', 'ab', 'ba', 'abc', 'cab', 'aab', 'abab', 'xaybz'].map((text) => [...text]);
  for (const [old, now] of texts.flatMap((old) => texts.map((now) => [old, now]))) {
    const without = (tag) => compare(old, now).flatMap((line) => (line.tag === tag ? [] : [line.text]));
    assert.deepEqual([without('ins'), without('del')], [old, now]);
  }
  assert.deepEqual(
    compare([...'xaybz'], [...'ab']).map(({ tag }) => tag),
    ['del', 'span', 'del', 'span', 'del'],
  );
  assert.notDeepEqual(differences('{"a":1}', '{"a": 1}'), []);
  assert.notDeepEqual(differences('a\n', 'a\r\n'), []);
});

test('JSON is indented without changing a number, a string or a repeated name', () => {
  const shown = render(fromText('{"a":12345678901234567890, "a":[ ],"b":"{,\\" ä"}'), 'JSON');
  assert.equal(shown, '{\n  "a": 12345678901234567890,\n  "a": [],\n  "b": "{,\\" ä"\n}');
});

test('keys that differ only in blanks do not look alike', () => {
  const keys = ['db', 'db ', ' db', 'db\u00a0', 'd\u200db', 'a b', 'a  b', 'a /b', 'a/b'];
  const shown = keys.map((key) => nameOf(fromText(key)));
  assert.deepEqual(shown.slice(0, 2), ['db', 'db\\u{20}']);
  assert.deepEqual(
    keys.filter((key, place) => key === shown[place]),
    ['db', 'a b', 'a/b'],
  );
});

test('a name can be entered as it is shown', () => {
  const parts = ['', ' ', '/', '\\', 'xff', 'x2d', 'u{20}', 'u{110000}', '\n', '\xff', fromText('ä\u202e')];
  for (const key of parts.flatMap((a) => parts.flatMap((b) => parts.map((c) => a + b + c))))
    assert.equal(fromName(nameOf(key)), key);
  for (const plain of ['C:\\users\\x', 'by\\x2duuid'])
    assert.deepEqual([nameOf(plain), fromName(plain)], [plain, plain]);
});

describe('the data browser', NEEDS_BROWSER, () => {
  const cluster = new Cluster();
  const get = async (key) => await cluster.raftctl(['get', key, '--raw']);
  let browser;
  let directory;

  before(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'raftd-data-'));
    browser = await launch();
    await cluster.start();
    const users = Array.from({ length: 250 }, (_, i) => ({ key: `user/${String(i).padStart(3, '0')}`, value: '' }));
    const others = [
      { key: 'config/db', value: '{"port":5432}' },
      { key_b64: btoa('odd/\xff'), value_b64: btoa('\0\xfe') },
    ];
    await writeFile(path.join(directory, 'keys'), [...users, ...others].map((one) => JSON.stringify(one)).join('\n'));
    await cluster.raftctl(['import', 'file', path.join(directory, 'keys')]);
  });

  after(async () => {
    await browser?.close();
    await cluster.stop();
    await rm(directory, { recursive: true });
  });

  async function open(t, key = '') {
    const reader = await Reader.open(t, browser, `${new URL(cluster.url).origin}/data/#${encodeURIComponent(key)}`);
    reader.page.on('dialog', (dialog) => (dialog.type() === 'alert' ? assert.fail('a script ran') : dialog.accept()));
    return reader;
  }

  const choose = (reader, name) => reader.page.getByRole('link', { name }).click();
  const draft = (reader) => reader.page.getByLabel('Value', { exact: true });

  test('opens from the live view, pages through folders, searches, and shows changes', async (t) => {
    const reader = await Reader.open(t, browser, cluster.url);
    await reader.page.goto(await reader.page.getByRole('link', { name: 'Data' }).evaluate((link) => link.href));
    await reader.click('user/ 250 keys');
    await reader.sees('#tree', /000 0 B.*099 0 BNext/);
    await reader.click('Next');
    await reader.sees('#tree', /250 keys100 0 B.*199 0 BPreviousNext/);
    await reader.page.getByLabel('Search keys').fill('FIG/d');
    await reader.sees('#tree', /^config\/db 13 B$/);
    await choose(reader, 'config/db');
    await reader.sees('#value', /^\{ "port": 5432 \}$/);
    await reader.click('Hex');
    await reader.sees('#value', /^000000 7b 22 70 .* \{"port":5432\}$/);
    await cluster.raftctl(['txn', 'then set config/db A --ttl 1h; set config/dns 1']);
    await reader.sees('#value', /^000000 41 A$/);
    await reader.sees('#facts', /written 2 times, expires in (59|60) minutes/);
    await reader.sees('#tree', /^config\/db 1 Bconfig\/dns 1 B$/);
  });

  test('an edit does not overwrite a concurrent change unless the user says so', async (t) => {
    await cluster.raftctl(['set', 'shared', 'a\r\nb', '--ttl', '1h']);
    const reader = await open(t, 'shared');
    await reader.click('Edit');
    await draft(reader).fill('a\nmine');
    await cluster.raftctl(['set', 'shared', 'theirs', '--ttl', '1h']);
    await reader.click(/^Save$/);
    await reader.sees('#outcome', /^Not saved: the key has changed/);
    await reader.sees('#conflict', /changed at revision \d+ while you were editing.*theirs/);
    assert.equal(await get('shared'), 'theirs');
    await reader.click('Save mine anyway');
    await reader.sees('#outcome', /was saved/);
    await reader.sees('#facts', /written 3 times, expires in/);
    assert.equal(await get('shared'), 'a\r\nmine');
  });

  test('restores a version of a key that it has created and deleted', async (t) => {
    const reader = await open(t);
    await reader.click('New key');
    await reader.page.getByLabel('Name of the key').fill('..');
    await reader.click('Continue');
    await draft(reader).fill('one\ntwo');
    await reader.click(/^Save$/);
    await reader.sees('#value', /one two/);
    await cluster.raftctl(['set', '..', 'one\nthree']);
    await reader.sees('#history', /^Set at revision \d+.* ago.*onetwothreeSet at/);
    assert.deepEqual(await reader.page.locator('#history li:first-child :is(del, ins)').allTextContents(), [
      'two',
      'three',
    ]);
    await reader.click('Delete');
    await reader.sees('#history', /^Deleted at/);
    await reader.page.getByRole('button', { name: 'Restore this version' }).last().click();
    await reader.sees('#outcome', /was restored/);
    assert.equal(await get('..'), 'one\ntwo');
  });

  test('deletes a folder, but only after a confirmation', async (t) => {
    await cluster.raftctl(['txn', 'then set old/a 1; set old/b/c 2; set older 3']);
    const reader = await Reader.open(t, browser, `${new URL(cluster.url).origin}/data/#old/a`);
    assert.match(await reader.answer('Delete the folder old/', 'dismiss'), /begins with old\/ .* 2 keys/);
    assert.equal(await get('old/a'), '1');
    await reader.answer('Delete the folder old/', 'accept');
    await reader.sees('#deletion', /Deleted 2 keys of the folder old\//);
    await reader.sees('#facts', /does not exist/);
    assert.equal(await get('older'), '3');
  });

  test('a version that was to expire is restored with a time to live', async (t) => {
    await cluster.raftctl(['set', 'lock', 'mine', '--ttl', '1h']);
    await cluster.raftctl(['del', 'lock']);
    const reader = await Reader.open(t, browser, `${new URL(cluster.url).origin}/data/#lock`);
    reader.page.on('dialog', (dialog) => dialog.accept('2h'));
    await reader.page.getByRole('button', { name: 'Restore this version' }).last().click();
    await reader.sees('#facts', /expires in (119|120) minutes|expires in 2 hours/);
  });

  test('keys and values stay text, and bytes stay bytes', async (t) => {
    await cluster.raftctl(['set', `${HTML}\u202e`, HTML]);
    const reader = await open(t, `${HTML}\u202e`);
    await reader.sees('#history', /onerror/);
    await reader.sees('#tree', /onerror.*script>\\u\{202e\}/);
    assert.deepEqual([await reader.text('#title'), await reader.text('#value')], [`${HTML}\\u{202e}`, HTML]);
    assert.equal(await reader.page.locator('main :is(img, script)').count(), 0);

    await reader.click('odd/');
    await choose(reader, '\\xff');
    await reader.sees('#value', /^000000 00 fe/);
    await reader.click('Edit');
    await draft(reader).fill('00 f');
    await reader.click(/^Save$/);
    await reader.sees('#outcome', /two hex digits/);
    await draft(reader).fill('FF 0d');
    await reader.click(/^Save$/);
    await reader.sees('#outcome', /was saved/);
    assert.equal(await cluster.raftctl(['export', '--prefix', 'odd/']), '{"key_b64":"b2RkL/8=","value_b64":"/w0="}\n');

    await reader.page.goto(`${new URL(cluster.url).origin}/kv/${encodeURIComponent(`${HTML}\u202e`)}`);
    assert.equal(await reader.page.locator('pre').textContent(), HTML);
  });

  test('finds a key, and the history of a deleted one, by the name that it has shown', async (t) => {
    const reader = await open(t);
    for (const key of ['gone ', 'gone\\u{20}', 'gone\xff\n']) {
      await reader.page.goto(`${new URL(cluster.url).origin}/data/#${toUrl(key)}`);
      await reader.click('Create');
      await draft(reader).fill(btoa(key));
      await reader.click(/^Save$/);
      await reader.sees('#outcome', /was saved/);
      const name = await reader.text('#title');
      await reader.page.getByLabel('Search keys').fill(name);
      await reader.sees('#tree', /^gone\S+ \d+ B$/);
      await reader.click('Delete key');
      await reader.sees('#history', /^Deleted at/);

      await reader.page.goBack();
      await reader.click('New key');
      await reader.page.getByLabel('Name of the key').fill(name);
      await reader.click('Continue');
      await reader.sees('#history', /^Deleted at/);
      assert.equal(await reader.text('#history ins'), btoa(key));
      await reader.click('Cancel');
    }
  });

  test('a user sees only the keys that it may read', async (t) => {
    for (const line of [
      'role add app',
      'role grant app read --prefix config/',
      'role grant app read user/007',
      'user add alice',
      'user grant alice app',
      'auth enable',
    ]) {
      await cluster.raftctl(line.split(' '), { RAFTCTL_NEW_PASSWORD: 'pässword' });
    }
    const reader = await open(t, 'user/008');
    await reader.signIn('alice', 'wrong');
    await reader.sees('#login-prompt', /wrong user name or password/);
    await reader.signIn('alice', 'pässword');
    await reader.sees('#tree', /^config\/ \d keys?user\/ 1 key007 0 B$/);
    await reader.sees('#facts', /cannot be shown/);
    await choose(reader, '007');
    await reader.click('Edit');
    await reader.click(/^Save$/);
    await reader.sees('#outcome', /^Not saved: .*write/);
    await reader.click('Sign out alice');
    await reader.sees('#login-prompt', /has users/);
    assert.doesNotMatch(await reader.text('#tree'), /007/);
  });

  test('nothing that root has seen or typed is left for the next user', async (t) => {
    const passwords = { RAFTCTL_PASSWORD: 'pässword', RAFTCTL_NEW_PASSWORD: 'new pässword' };
    const asRoot = (line) => cluster.raftctl(['--user', 'root', ...line.split(' ')], passwords);
    await asRoot('set salary hunter2');
    const reader = await open(t, 'salary');
    await reader.signIn('root', 'pässword');
    await reader.sees('#value', /hunter2/);
    await reader.click('Edit');
    await draft(reader).fill('hunter3');

    await asRoot('user passwd root');
    await reader.sees('#login-prompt', /return to your draft/);
    await reader.click('Sign out root');
    await reader.sees('#login-prompt', /has users/);
    await reader.signIn('alice', 'pässword');
    await reader.sees('#tree', /config/);
    const left = [await reader.text('#browser'), await reader.page.locator('#draft').inputValue(), reader.page.url()];
    assert.doesNotMatch(left.join(), /salary|hunter/);
  });
});
