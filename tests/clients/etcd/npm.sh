#!/usr/bin/env bash
# Two Node.js clients: etcd3 with its lock, election, watch and transactional memory, and Keyv's store.
# shellcheck source=tests/clients/etcd/common.sh
source "$(dirname "$0")/common.sh"

need node
from_npm etcd3@1.1.2 keyv@5.5.3 @keyv/etcd@2.1.1
start_cluster 3
export NODE_PATH=$INSTALLED/node_modules

timeout 60 node - "${NODES[node1]}" << 'JS' || FAILURES=$((FAILURES + 1))
const assert = require('node:assert/strict');
const { Keyv } = require('keyv');
const { KeyvEtcd } = require('@keyv/etcd');

(async () => {
  const keyv = new Keyv(new KeyvEtcd(`etcd://${process.argv[2]}`));
  keyv.on('error', error => { console.error(error); process.exit(1); });
  await keyv.set('a', { n: 1 });
  await keyv.set('b', 'text');
  assert.deepEqual(await keyv.get(['a', 'b', 'absent']), [{ n: 1 }, 'text', undefined]);
  assert.equal(await keyv.delete('a'), true);
  assert.equal(await keyv.delete('a'), false);
  await keyv.clear();
  assert.equal(await keyv.get('b'), undefined);
  console.log('ok: @keyv/etcd');
  process.exit(0);
})();
process.exitCode = 1;
JS

# Keyv cannot log in.
require_login
timeout 60 node - "$ENDPOINTS" << 'JS'
const assert = require('node:assert/strict');
const { on, once } = require('node:events');
const { Etcd3, EtcdLockFailedError } = require('etcd3');

(async () => {
  const { LOGIN } = process.env;
  const client = new Etcd3({ hosts: process.argv[2].split(','), auth: LOGIN ? { username: LOGIN, password: LOGIN } : undefined });
  const watcher = await client.watch().prefix('k/').withPreviousKV().create();
  const puts = on(watcher, 'put'), deleted = once(watcher, 'delete');
  await client.put('k/a').value('1');
  await client.put('k/b').value('2');
  assert.deepEqual(await client.getAll().prefix('k/').strings(), { 'k/a': '1', 'k/b': '2' });
  assert.equal(await client.getAll().prefix('k/').count(), 2);
  await client.delete().key('k/a');
  for (const key of ['k/a', 'k/b']) assert.equal(`${(await puts.next()).value[0].key}`, key);
  assert.equal(`${(await deleted)[1].value}`, '1');
  await watcher.cancel();
  console.log('ok: etcd3 keys and watch');

  const lock = await client.lock('lock').acquire();
  await assert.rejects(client.lock('lock').acquire(), EtcdLockFailedError);
  await lock.release();
  assert.equal(await client.lock('lock').do(() => 'held'), 'held');
  console.log('ok: etcd3 lock');

  const increment = () => client.stm({ retries: 20 }).transact(async tx => tx.put('n').value((await tx.get('n').number()) + 1));
  await Promise.all([increment(), increment(), increment()]);
  assert.equal(await client.get('n').number(), 3);
  console.log('ok: etcd3 transactional memory');

  const election = client.election('election');
  const first = await election.campaign('one').wait();
  const second = election.campaign('two'), elected = once(second, 'elected');
  const observer = await election.observe();
  assert.equal(observer.leader(), 'one');
  const changes = on(observer, 'change');
  await first.resign();
  await elected;
  for await (const [leader] of changes) if (leader === 'two') break;
  assert.equal(observer.leader(), 'two');
  await observer.cancel();
  await second.resign();
  console.log('ok: etcd3 election');
  process.exit(0);
})();
process.exitCode = 1; // If nothing is left to wait for before the end.
JS
