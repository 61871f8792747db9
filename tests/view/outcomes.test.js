// What the page says of the outcome of a request.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { post } from '../../crates/server/view/page/live/nodes.js';
import { callAt } from '../../crates/server/view/page/model/following.js';
import { explain } from '../../crates/server/view/page/text/explanations.js';
import { applied, entry, fault, gap, historyOf, plain, playgroundOf, receive, send, state } from './support/events.js';

const request = (t, id, key = 'x') => {
  const command = { operation: 'set', key, value: '1' };
  return { t, node: 1, type: 'request', id, kind: 'write', count: 1, command };
};
const response = (t, id, fields = {}) => ({ t, node: 1, type: 'response', id, count: 1, ...fields });

/** Returns what the page knows of the client of a key. */
function clientIn(history, t = Infinity, key = 'x') {
  const call = callAt({ key }, history, t);
  if (!call) return 'ready';
  if (call.isOrphaned) return 'no answer';
  if (call.isUnrecorded) return 'unknown';
  if (!call.response) return 'waiting';
  if (call.response.error) return 'got error';
  return call.mayBeRefused ? 'got reply' : 'got ok';
}

test('the client waits from its request to its response', () => {
  const history = playgroundOf(request(10, 7), response(20, 7));
  assert.deepEqual(
    [5, 15, 25].map((t) => clientIn(history, t)),
    ['ready', 'waiting', 'got ok'],
  );
});

test('a response of a real server is not called a success, since the store may have refused the write', () => {
  const events = [request(10, 7), response(20, 7)];
  assert.equal(clientIn(historyOf(...events)), 'got reply');
  assert.match(plain(historyOf(...events).moments.at(-1)), /report the result to the client/);
  assert.match(plain(playgroundOf(...events).moments.at(-1)), /report success to the client/);
});

test('the client of a key that is recorded only in part is shown too', () => {
  assert.equal(clientIn(historyOf(request(10, 7, `${'é'.repeat(32)}…`)), 15, 'é'.repeat(40)), 'waiting');
});

test('a client is not said to wait if its response may be missing', () => {
  const timer = { t: 15, node: 1, type: 'timer', us: 1 };
  for (const later of [
    [gap(20, 1, 'load'), state(30, 1)],
    [gap(20, 1, 'missed')],
    [timer, gap(20, 1, 'missed')],
    [fault(20, 1, 'kill')],
    [response(20, 6, { count: 2 })],
  ])
    assert.equal(clientIn(historyOf(request(10, 7), ...later)), 'unknown', JSON.stringify(later));

  assert.equal(clientIn(historyOf(request(10, 7), gap(20, 2, 'load'), response(30, 6))), 'waiting');
});

test('a response after a restart is not that of the earlier request with its ID', () => {
  const events = [request(10, 7), fault(20, 1, 'kill'), state(30, 1, { incarnation: 2 }), response(40, 7)];
  assert.equal(clientIn(playgroundOf(...events)), 'no answer');
});

test('an error reaches the client, even if it is not told because it repeats the last', () => {
  const failing = (t, id) => [request(t, id), response(t + 10, id, { error: 'timeout' })];
  const history = historyOf(...failing(1e6, 7), ...failing(2e6, 8));
  assert.equal(history.moments.filter(({ logged }) => logged).length, 1);
  assert.equal(clientIn(history), 'got error');
});

test('a committed request is not said to have taken effect, nor a deletion to concern one key', () => {
  const events = applied(1, entry(1, 'set', 'x', '1'), entry(2, 'del', 'a'), entry(3, 'expire'));
  const explained = (history, index) => plain(explain(`entry:1:${index}:${index}`, { history, world: history.world }));

  assert.match(explained(historyOf(...events), 1), /Committed.* a retry or a refused request changes nothing/);
  assert.match(explained(historyOf(...events), 2), /delete a, or a range of keys that starts there/);
  assert.doesNotMatch(explained(historyOf(...events), 3), /a retry/);
  assert.doesNotMatch(explained(playgroundOf(...events), 1), /a retry/);
});

const read = (t, id, node = 1) => ({ t, node, type: 'request', id, kind: 'read', count: 1 });

test('a local read is not told, and does not displace the write that is being told', () => {
  const history = historyOf(
    request(10, 7),
    read(12, 8),
    response(13, 8),
    response(20, 7),
    read(30, 9),
    response(31, 9),
  );
  assert.deepEqual(history.moments.map(plain), historyOf(request(10, 7), response(20, 7)).moments.map(plain));
  assert.equal(clientIn(history), 'got reply');
});

test('a read that another server confirms is told, though not as certainly linearizable', () => {
  for (const [node, peer, kind] of [
    [1, 2, 'Heartbeat'],
    [2, 1, 'ReadIndex'],
  ]) {
    const question = send(11, node, peer, { kind, term: 1 });
    const events = [
      read(10, 8, node),
      receive(15, node, peer, { kind: `${kind}Reply`, term: 1 }),
      response(20, 8, { node }),
    ];
    assert.deepEqual(historyOf(...events).moments, [], 'the reply is to an earlier message');

    const [asked, answered] = historyOf(...events.toSpliced(1, 0, question)).moments.map(plain);
    assert.match(asked, /to read\. .* Only a local read can do without that\.$/);
    assert.match(answered, /A linearizable read sees everything/);
  }
});

test('in the playground, a read is linearizable even if it needs no message', () => {
  assert.match(plain(playgroundOf(read(10, 8), response(11, 8)).moments[1]), /has applied everything/);
});

test('after an error of a proxy, a write may have been applied', async (t) => {
  const failureOf = (response) => {
    t.mock.method(globalThis, 'fetch', async () => response);
    return post('http://n1/view/write', {}, { timeoutMs: 60_000 }).catch((failure) => failure);
  };
  for (const [response, message, maybeApplied] of [
    [Response.json({ error: 'no leader', maybe_applied: false }, { status: 503 }), 'no leader', false],
    [Response.json({ error: 'timeout', maybe_applied: true }, { status: 503 }), 'timeout', true],
    [Response.json({ message: 'late' }, { status: 504 }), '{"message":"late"}', true],
    [new Response('upstream reset', { status: 503 }), 'upstream reset', true],
    [new Response('forbidden', { status: 403 }), 'forbidden', false],
  ]) {
    const failure = await failureOf(response);
    assert.deepEqual([failure.message, failure.maybeApplied], [message, maybeApplied]);
  }
});
