// The Redis databases in the data browser, served by a follower. The tests share the cluster, and the last one enables users.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { launch, NEEDS_BROWSER, Reader } from './support/browser.js';
import { Cluster } from './support/cluster.js';
import { redis } from './support/redis.js';

const HTML = '<img src=x onerror="alert(1)"></script>';

const numbers = (count) => Array.from({ length: count }, (_, i) => String(i).padStart(3, '0'));
const strings = (prefix, count) => ['MSET', ...numbers(count).flatMap((number) => [prefix + number, 'v'])];

describe('Redis in the data browser', NEEDS_BROWSER, () => {
  const cluster = new Cluster();
  const run = (...commands) => redis(cluster.url, ...commands);
  let browser;

  before(async () => {
    browser = await launch();
    await cluster.start();
    await cluster.raftctl(['leader', 'transfer', '2']);
    await run(strings('user:', 250), 'SELECT 3', 'SET other v EX 7000');
  });

  after(async () => {
    await browser?.close();
    await cluster.stop();
  });

  function open(t, key) {
    const link = key === undefined ? '' : `#?redis=0&key=${encodeURIComponent(key)}`;
    return Reader.open(t, browser, `${new URL(cluster.url).origin}/data/${link}`);
  }

  const choose = (reader, name) => reader.page.getByRole('link', { name }).click();

  test('starts where the keys are, pages through folders, searches, and shows changes', async (t) => {
    const reader = await open(t);
    await reader.sees('#keyspaces', /^Key-value storeRedis 0 · 250 keysRedis 3 · 1 key$/);
    await reader.click('user: 250 keys');
    await reader.sees('#tree', /keys000 string, 1 B.*099 string, 1 BNext$/);
    await reader.click('Next');
    await reader.sees('#tree', /keys100 string.*199 string, 1 BPreviousNext$/);
    await reader.page.getByLabel('Search keys').fill('ER:249');
    await choose(reader, 'user:249');
    await reader.sees('#facts', /^string, 1 B, does not expire$/);
    await run('SET user:249 {"a":1} EX 7000');
    await reader.sees('#value', /^\{ "a": 1 \}$/);
    await reader.sees('#facts', /expires in 11\d minutes$/);
    await reader.sees('#tree', /^user:249 string, 7 B, 11\d minutes left$/);

    await reader.click('Redis 3');
    await reader.sees('#tree', /^No key in Redis database 3 contains this/);
    await reader.page.getByLabel('Search keys').fill('');
    await reader.sees('#tree', /^other string/);
    await reader.click('Key-value store');
    await reader.sees('#tree', /^No keys in the key-value store/);
  });

  test('shows each type of collection in pages', async (t) => {
    const add = (n) => [
      `RPUSH type:l e${n}`,
      `HSET type:h f${n} v${n}`,
      `SADD type:s m${n}`,
      `ZADD type:z ${n}.5 m${n}`,
      `XADD type:x 1-${Number(n)} f v${n}`,
    ];
    await run(...numbers(120).flatMap(add));
    const reader = await open(t, 'type:l');
    for (const [name, first, second, last] of [
      ['list, 120 elements', /IndexElement0e000/, /^50e050/, /119e119$/],
      ['hash, 120 fields', /FieldValuef000v000/, /^f050v050/, /f119v119$/],
      ['s set, 120 members', /Memberm000/, /^m050/, /m119$/],
      ['sorted set, 120 members', /ScoreMember0\.5m000/, /^50\.5m050/, /119\.5m119$/],
      ['stream, 120 entries', /IDFields1-0fv000/, /^1-50fv050/, /1-119fv119$/],
    ]) {
      await choose(reader, name);
      await reader.sees('#table', first);
      await reader.click('Next');
      await reader.sees('#rows', second);
      await reader.click('Last');
      await reader.sees('#rows', last);
    }
    await reader.click('Previous');
    await reader.sees('#pages', /^21 to 70 of 120/);
    await run('XTRIM type:x MAXLEN 2');
    await reader.sees('#pages', /^1 to 2 of 2$/);
  });

  test('shows the groups of a stream, with their pending entries and consumers', async (t) => {
    await run('XADD jobs 1-1 a b', 'XADD jobs 1-2 a b', 'XADD jobs 1-3 a b', 'XGROUP CREATE jobs mailers 0');
    await run('XREADGROUP GROUP mailers worker COUNT 2 STREAMS jobs >');
    const reader = await open(t, 'jobs');
    await reader.click('Groups');
    await reader.sees('#rows', /^mailers/);
    assert.deepEqual(await reader.page.locator('#rows td').allTextContents(), ['mailers', '1', '2', '1', '1-2']);
    await reader.click('mailers');
    await reader.sees('#rows', /^1-1worker1\d+ \w+ ago1-2worker/);
    await run('XACK jobs mailers 1-1 1-2');
    await reader.sees('#pages', /^No pending entries in the group mailers$/);
    await reader.click('Consumers');
    await reader.sees('#rows', /^worker0\d+ \w+ ago$/);
    await run('SET jobs replaced');
    await reader.sees('#value', /^replaced$/);
  });

  test('divides a long string, and cuts long elements and names', async (t) => {
    await run(['SETRANGE', 'long:s', '262144', '\xff\xfe'], ['RPUSH', 'long:l', 'x'.repeat(1 << 20)]);
    await run(strings(`long:${'n'.repeat(20_000)}`, 2));
    const reader = await open(t, 'long:s');
    await reader.sees('#pages', /^Bytes 1 to 262,144 of 262,146/);
    await reader.click('Next');
    await reader.sees('#value', /^040000 ff fe/);
    await choose(reader, 'l list');
    await reader.click(/^x{160} ?… 1.0 MiB$/);
    await reader.sees('#pages', /^The first 64.0 KiB of 1.0 MiB/);
    await reader.click('Back to the table');
    await reader.sees('#pages', /^1 to 1 of 1$/);
    assert.equal(await reader.page.locator('#tree .cut:not([href])').count(), 2);
  });

  test('names and elements stay text, and bytes stay bytes', async (t) => {
    const key = `${HTML}:${HTML}`;
    await run(['XADD', key, '1-1', HTML, HTML], ['XGROUP', 'CREATE', key, HTML, '0']);
    await run(['XREADGROUP', 'GROUP', HTML, HTML, 'STREAMS', key, '>']);
    await run(['SADD', '\xff&+#', '\0\xfe'], ['SET', '', 'nameless']);
    const reader = await open(t, key);
    const seesText = async (selector, pattern) => {
      await reader.sees(selector, pattern);
      assert.equal(await reader.page.locator('main :is(img, script)').count(), 0);
    };
    await seesText('#rows', /^1-1(<img.*script>){2}$/);
    await seesText('#tree', /<img.*script>: 1 key<img.*script> stream/);
    assert.equal(await reader.text('#title'), key);
    await reader.click('Groups');
    await seesText('#rows', /^<img/);
    await reader.page.locator('#rows button').click();
    await seesText('#viewer', /in the group <img.*1-1<img/);
    await reader.answer('Delete the folder', 'accept');
    await seesText('#deletion', /Deleted 1 key of the folder <img/);

    await choose(reader, '\\xff&+#');
    await reader.click('\\x00\\xfe');
    await reader.sees('#value', /^000000 00 fe/);
    await choose(reader, 'empty string');
    await reader.sees('#value', /^nameless$/);
    await reader.page.getByLabel('Search keys').fill('\\xff&');
    await reader.sees('#tree', /^\\xff&\+# set, 1 member$/);
  });

  test('deletes a key or a folder, but only after a confirmation', async (t) => {
    await run(strings('old:', 2_500), 'MSET old v older v', 'SELECT 3', 'SET old:000 v');
    const reader = await open(t, 'old:000');
    assert.match(await reader.answer('Delete key', 'dismiss'), /old:000 from Redis database 0\? This cannot be undone/);
    assert.match(await reader.answer('Delete the folder old:', 'dismiss'), /begins with old: .* 2,500 keys/);
    await reader.answer('Delete key', 'accept');
    await reader.sees('#selected', /This key does not exist. The key was deleted/);

    // The first batch waits until the user has asked to stop.
    const stopThenSend = (route) => reader.click('Stop').then(() => route.continue());
    await reader.page.route(/prefix=old%3a&from=$/, stopThenSend, { times: 1 });
    await reader.answer('Delete the folder old:', 'accept');
    await reader.sees('#tree', /old: 1,499 keys/);
    await reader.answer('Delete the folder old:', 'accept');
    await reader.sees('#deletion', /Deleted 1,499 keys/);
    await reader.sees('#tree', /old string, 1 Bolder string/);
    assert.deepEqual(await run('KEYS old:*', 'SELECT 3', 'EXISTS old:000'), ['*0', '+OK', ':1']);
  });

  test('a user sees and deletes only what it may', async (t) => {
    await run('SET app:a v');
    for (const line of [
      'role add app',
      'role grant app readwrite --prefix redis/0/app:',
      'role grant app read redis/0/user:007',
      'user add alice',
      'user grant alice app',
      'auth enable',
    ]) {
      await cluster.raftctl(line.split(' '), { RAFTCTL_NEW_PASSWORD: 'password' });
    }
    const reader = await open(t, 'user:008');
    await reader.signIn('alice', 'password');
    await reader.sees('#tree', /^app: 1 keyuser: 1 key007 string, 1 B$/);
    await reader.sees('#keyspaces', /storeRedis 0 · 2 keys$/);
    await reader.sees('#facts', /cannot be shown/);
    await choose(reader, '007');
    await reader.answer('Delete key', 'accept');
    await reader.sees('#outcome', /^Not deleted: .*write/);
    await reader.answer('Delete the folder user:', 'accept');
    await reader.sees('#deletion', /Not deleted: .*write/);
    await reader.click('app: 1 key');
    await reader.answer('Delete the folder app:', 'accept');
    await reader.sees('#tree', /^user: 1 key/);
    await reader.click('Sign out alice');
    await reader.sees('#login-prompt', /has users/);
    assert.doesNotMatch(await reader.text('#keys'), /007|app:|1 key/);
  });
});
