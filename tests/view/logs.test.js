// What the logs show: conflicts, idle no-ops, and what the leader knows of its followers.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawLogs } from '../../crates/server/view/page/draw/logs.js';
import { tagText } from '../../crates/server/view/page/text/commands.js';
import { append, applied, ELECTION, entry, historyOf, plain, receive, run, send, state } from './support/events.js';

/** Returns the labels of the cells of a server. */
function cells(world, id, options = {}) {
  const { source } = drawLogs(world, { count: 8, digits: 7, picked: '', ...options });
  return [...source.matchAll(new RegExp(`aria-label="n${id}, entry ([^"]*)"`, 'g'))].map(([, label]) => label);
}

const commit = (t, node, index) => ({ t, node, type: 'commit', index });

test('a conflict is told while it exists, with the entry struck out, and then its repair', () => {
  const winner = { ...entry(2, 'set', 'k', 'new'), term: 2 };
  const history = historyOf(
    state(1, 3, { log: [run(1, 1), entry(2, 'set', 'k', 'stray')], synced: 2 }),
    state(1, 2, { role: 'leader', term: 2, log: [run(1, 1), winner], commit: 2 }),
    // Another sentence of the same step must not take the instant before it.
    { t: 100, node: 3, type: 'note', text: 'hello' },
    append(100, 3, winner),
    commit(100, 3, 2),
  );
  const [conflict, , repair] = history.moments;
  assert.match(plain(conflict), /^The logs conflict: n3 has 2 of term 1, but the leader has sent 2 of term 2/);
  assert.equal(cells(history.worldAt(conflict.t), 3, conflict).at(-1), '2, term 1, k=stray, struck out');
  assert.equal(cells(history.worldAt(conflict.t), 2, conflict).at(-1), '2, term 2, k=new, committed');
  assert.match(plain(repair), /^n3 appends the leader’s entry 2 instead/);
  assert.equal(cells(history.worldAt(repair.t), 3, repair).at(-1), '2, term 2, k=new, committed');
});

test('an entry in a sentence is filled only once it is committed', () => {
  const { moments, world } = historyOf(append(1, 1, run(2, 1)), append(2, 2, run(2, 1)), commit(3, 1, 2));
  assert.deepEqual(
    moments.map(({ text }) => /class="tile[^"]*"/.exec(text.source)[0].includes('committed')),
    [false, false, true],
  );
  assert.equal(world.isCommitted({ index: 2, term: 2 }), false, 'another entry at that index');
});

test('idle no-ops share a column, so that the writes stay in sight', () => {
  const idle = Array.from({ length: 20 }, (_, i) => entry(i + 3, 'no-op'));
  const { world } = historyOf(...applied(1, entry(1, 'no-op'), entry(2, 'set', 'x', '1'), ...idle));
  assert.deepEqual(
    cells(world, 1).map((label) => label.split(', ')[2]),
    ['no-op', 'x=1', 'idle\u00a0×19', 'idle'],
  );
});

test('cells show their commands in a cluster of five too', () => {
  const [members, log] = [{ voters: [1, 2, 3, 4, 5], learners: [] }, [entry(1, 'set', 'x', '1')]];
  const { world } = historyOf(...members.voters.map((node) => state(1, node, { members, log })));
  assert.equal(drawLogs(world, { count: 8, digits: 7, picked: '' }).source.match(/<span>=1<\/span>/g).length, 5);
});

test('on a tag, the key gives way to the value', () => {
  assert.equal(tagText(['config/colour', '=green']), 'conf…=green');
  assert.equal(tagText(['x', '=0123456789abc']), 'x=01234567…');
});

test('match and next index follow the messages of the leader', () => {
  const entries = (prev, ...entries) => ({ kind: 'AppendEntries', term: 1, prev: { index: prev, term: 1 }, entries });
  const reply = (fields) => ({ kind: 'AppendEntriesReply', term: 1, ...fields });
  const steps = [
    [send, { kind: 'Heartbeat', term: 1, round: 1, commit: 1 }, [1, 2]],
    [send, entries(1, run(2, 1, 2)), [1, 4]],
    [receive, reply({ matched: 2 }), [2, 4]],
    [receive, reply({ matched: 1 }), [2, 4]],
    [receive, reply({ prev: { index: 3, term: 1 }, hint: { index: 2, term: 1 } }), [2, 4]],
    // A probe does not advance the next index.
    [send, entries(2, run(3, 1)), [2, 3]],
    [receive, reply({ matched: 3 }), [3, 4]],
    [receive, reply({ matched: 9, term: 0 }), [3, 4]],
  ];
  const history = historyOf(...steps.map(([end, message], i) => end(i + 1, 1, 2, message)));
  for (const [i, [, , expected]] of steps.entries()) {
    const { followers } = history.worldAt(i + 1).server(1);
    assert.deepEqual([followers.get(2).match, followers.get(2).next], expected, `step ${i + 1}`);
  }
});

test('a new leader assumes that all logs are as long as its own, and that none matches', () => {
  const { source } = drawLogs(historyOf(...ELECTION).world, { count: 8, digits: 7, picked: '' });
  assert.deepEqual(source.match(/n\d, match index \d+, next index \d+/g), [
    'n1, match index 0, next index 2',
    'n3, match index 0, next index 2',
  ]);
});
