// What the page says and offers while servers are down, paused or cut off, or their events are missing.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultServer } from '../../crates/server/view/page/live/offers.js';
import { Recording } from '../../crates/server/view/page/model/recording.js';
import { lookOf } from '../../crates/server/view/page/model/world.js';
import { explain } from '../../crates/server/view/page/text/explanations.js';
import { summary } from '../../crates/server/view/page/text/summary.js';
import {
  append,
  ELECTION,
  fault,
  gap,
  historyOf,
  plain,
  playgroundOf,
  receive,
  role,
  run,
  START,
  state,
} from './support/events.js';

const explained = (history, pick) => plain(explain(pick, { history, world: history.world, t: history.end }));
const summaryAfter = (...events) => plain(summary(Recording.of([...START, ...events]), events.at(-1).t));
const gone = (t, node, peer) => ({ t, node, type: 'gone', peer });

/** n1 and n2 have entry 2, and no commit of it is recorded. */
const REPLICATED = [append(1, 1, run(2, 1)), append(2, 2, run(2, 1))];

test('a request goes to the server of the page only while that can serve it', () => {
  const after = (home, ...events) => defaultServer(historyOf(...events).world, [1, 2, 3], { home, shown: home });
  assert.equal(after(3), 3);
  for (const trouble of [
    [fault(1, 3, 'kill')],
    [fault(1, 3, 'pause')],
    [gap(1, 3, 'missed')],
    [fault(1, 1, 'cut', 3), fault(1, 2, 'cut', 3)],
    [{ t: 1, node: 3, type: 'leader' }],
  ])
    assert.equal(after(3, ...trouble), 1, JSON.stringify(trouble));

  assert.equal(after(1, fault(1, 1, 'kill')), 2, 'there is no leader');
  assert.equal(after(3, fault(1, 1, 'kill'), { t: 2, node: 3, type: 'leader' }), 3, 'no other server is better');
});

test('an entry is not called uncommitted if its commit may be among the missing events', () => {
  const fateAfter = (...events) => explained(historyOf(...REPLICATED, ...events), 'entry:2:2:2');
  const snapshot = { base: { index: 9, term: 2 }, log: [], commit: 9, applied: 9 };
  for (const event of [
    fault(3, 1, 'kill'),
    fault(3, 1, 'pause'),
    gap(3, 1, 'missed'),
    gap(3, 1, 'load'),
    state(3, 3, snapshot),
  ])
    assert.match(fateAfter(event), /cannot tell whether it is committed/, JSON.stringify(event));

  const replaced = state(4, 3, { term: 2, log: [run(1, 1), run(2, 2)], commit: 2 });
  for (const events of [[], [fault(3, 3, 'kill')], [fault(3, 1, 'kill'), replaced]])
    assert.match(fateAfter(...events), /Not committed/, JSON.stringify(events));
  assert.match(explained(playgroundOf(...REPLICATED, fault(3, 1, 'kill')), 'entry:2:2:2'), /Not committed/);
});

test('an entry that a snapshot replaces is called uncommitted only in the playground', () => {
  const installed = { t: 3, node: 2, type: 'snapshot', base: { index: 9, term: 2 }, installed: true };
  assert.match(plain(playgroundOf(...REPLICATED, installed).moments.at(-1)), /was never committed/);
  assert.match(plain(historyOf(...REPLICATED, installed).moments.at(-1)), /in place of its log up to 9\.$/);
});

test('the log of a server without events is not described as its present log', () => {
  const committed = [...REPLICATED, { t: 3, node: 1, type: 'commit', index: 2 }];
  assert.match(explained(historyOf(...committed), 'entry:2:2:2'), /In the log of n1 and n2\. Committed, though n2/);
  assert.match(
    explained(historyOf(...committed, gap(4, 2, 'missed')), 'entry:2:2:2'),
    /Last seen in the log of n1 and n2\. Committed:/,
  );

  assert.doesNotMatch(explained(historyOf(), 'server:2'), /may have got further/);
  for (const event of [gap(1, 2, 'load'), fault(1, 2, 'pause')])
    assert.match(explained(historyOf(event), 'server:2'), /may have got further/);
});

test('a server without events does not count towards a majority that keeps writes going', () => {
  const sentence = summaryAfter(gap(1, 2, 'missed'), gone(2, 1, 3));
  assert.equal(sentence, 'n1 leads term 1 without n3. There are no events from n2.');
});

test('the commits of a time without events are not taken for a rate', () => {
  const later = state(600e6, 1, { log: [run(1, 1, 500)], commit: 500 });
  assert.match(summaryAfter(gap(600e6, 1, 'missed'), later), /^n1 leads term 1\. Its heartbeats/);
});

test('the interval of the heartbeats is that of the leader', () => {
  const header = (t, node, heartbeat_ms) => ({ t, node, type: 'header', heartbeat_ms });
  assert.match(summaryAfter(header(1, 2, 30), header(2, 1, 50)), /one every 50 ms/);
});

test('a server whose messages arrive is no longer called down', () => {
  const reply = receive(3, 1, 3, { kind: 'HeartbeatReply', term: 1, round: 1 });
  const history = historyOf(gap(1, 3, 'missed'), gone(2, 1, 3), reply);
  assert.equal(lookOf(history.worldAt(2).server(3)), 'down');
  assert.equal(lookOf(history.world.server(3)), 'unknown');
  assert.equal(history.lanes.get(3).at(-1).look, 'unknown');
});

test('a server whose restart is noticed late is not said to be looking for the leader', () => {
  const told = (fields) => plain(historyOf(state(9, 3, { incarnation: 2, ...fields })).moments.at(-1));
  assert.match(told({ leader: undefined }), /who leads, it has to learn again/);
  assert.equal(told({ leader: 1 }).trim(), 'n3 is back, as a follower in term 1.');
});

test('a leader was elected when it won, however long it had asked for votes', () => {
  const { world } = historyOf(...ELECTION);
  assert.deepEqual([world.leader().candidacy.t, world.leader().electedAt], [200_000, 202_100]);

  const deposed = role(300_000, 2, 'leader', 'follower', 3, 'higher_term');
  const unseen = state(400_000, 2, { role: 'leader', term: 4 });
  assert.equal(historyOf(...ELECTION, deposed, unseen).world.leader().electedAt, undefined);
});
