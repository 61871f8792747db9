// From events to the state of the cluster and its logs.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { columnsOf } from '../../crates/server/view/page/model/columns.js';
import { firstConflict, lastIndex } from '../../crates/server/view/page/model/log.js';
import { lookOf } from '../../crates/server/view/page/model/world.js';
import { append, ELECTION, fault, historyOf, run, state } from './support/events.js';

const looks = (world) => world.shown().map(lookOf);

test('the world at each time of an election', () => {
  const history = historyOf(...ELECTION);
  assert.deepEqual(looks(history.worldAt(999)), ['leader', 'follower', 'follower']);
  assert.deepEqual(looks(history.worldAt(201_000)), ['down', 'candidate', 'follower']);
  assert.deepEqual(history.worldAt(201_000).server(2).grants, [2], 'pre-votes are no votes');
  assert.equal(history.worldAt(201_000).leader(), undefined);
  assert.deepEqual(history.world.leader().grants, [2, 3]);
});

test('of two leaders, that of the later term counts', () => {
  assert.equal(historyOf(state(5, 3, { role: 'leader', term: 2 })).world.leader().id, 3);
});

test('entries replace those from their index on, and are not on disk yet', () => {
  const sync = { t: 2, node: 2, type: 'sync', number: 1, index: 6 };
  const { log, synced } = historyOf(append(1, 2, run(2, 1, 5)), sync, append(3, 2, run(4, 2))).world.server(2);
  assert.deepEqual(log, [run(1, 1), run(2, 1, 2), run(4, 2)]);
  assert.equal(synced, 3);
});

test('checkpoints give the world at any time, and a log stays small', () => {
  const history = historyOf(...Array.from({ length: 2_000 }, (_, i) => append(i + 1, 1, run(i + 2, 1))));
  for (const t of [2_000, 0, 252, 253, 254, 1_999]) assert.equal(lastIndex(history.worldAt(t).server(1)), t + 1);
  assert.ok(history.world.server(1).log.length <= 64);
});

test('a killed server stays down until it is restarted', () => {
  const straggler = { t: 2, node: 1, type: 'commit', index: 1 };
  const restarted = state(4, 1, { incarnation: 2, role: 'follower' });
  const history = historyOf(fault(1, 1, 'kill'), straggler, fault(3, 1, 'restart'), restarted);
  assert.deepEqual(
    [2, 3, 4].map((t) => looks(history.worldAt(t))[0]),
    ['down', 'down', 'follower'],
  );
});

test('missed events make a server unknown from its last event on', () => {
  const history = historyOf({ t: 9_000, node: 1, type: 'gap', reason: 'missed' }, state(9_000, 1));
  assert.equal(looks(history.worldAt(5_000))[0], 'unknown');
  assert.equal(looks(history.worldAt(9_000))[0], 'leader');
});

test('a gap under load interrupts the lane, but the role stays known', () => {
  const history = historyOf({ t: 10, node: 1, type: 'gap', reason: 'load' }, state(20, 1));
  assert.equal(history.worldAt(15).leader().id, 1);
  assert.deepEqual(
    history.lanes.get(1).map(({ isInterrupted }) => isInterrupted),
    [false, true, false],
  );
});

test('an entry that is replaced was never committed', () => {
  const leader = state(2, 2, { role: 'leader', term: 2 });
  const { proposals } = historyOf(append(1, 1, run(2, 1)), leader, append(3, 2, run(2, 2)), {
    t: 4,
    node: 2,
    type: 'commit',
    index: 2,
  });
  assert.deepEqual(
    proposals.map(({ committed }) => committed),
    [undefined, 4],
  );
});

test('the columns keep the end of a log in sight that is far behind', () => {
  const long = [run(1, 1, 500), ...Array.from({ length: 12 }, (_, i) => run(501 + i, 1))];
  const { world } = historyOf(
    state(1, 1, { log: long, commit: 512 }),
    state(1, 2, { log: [run(1, 1, 40)], commit: 40 }),
  );
  const columns = columnsOf([world.server(1), world.server(2)], 6).map(({ first, last }) => `${first}-${last}`);
  assert.deepEqual(columns, ['40-40', '41-508', '509-509', '510-510', '511-511', '512-512']);
});

test('unknown events, messages and causes are tolerated', () => {
  const message = { t: 2, node: 1, type: 'send', peer: 2, message: { kind: 'Gossip', term: 1 } };
  const role = {
    t: 3,
    node: 1,
    type: 'role',
    from: 'leader',
    role: 'follower',
    term: 1,
    cause: 'constructor',
    reason: '',
  };
  assert.equal(historyOf({ t: 1, node: 1, type: 'weather' }, message, role).moments.length, 1);
});

test('of the copies of a retried write, only those within the other log conflict with it', () => {
  const base = { index: 0, term: 0 };
  const stale = { base, commit: 1, log: [run(1, 1), run(2, 1), run(3, 1), run(4, 1)] };
  assert.deepEqual(firstConflict(stale, { base, log: [run(1, 1), run(2, 2)] }), { index: 2, term: 1 });
  assert.equal(firstConflict(stale, { base, log: [run(1, 1), run(2, 1)] }), undefined);
});
