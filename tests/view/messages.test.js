// Pairing the two ends of a message.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lossOf } from '../../crates/server/view/page/model/messages.js';
import { delivered, fault, heartbeats, historyOf, receive, send } from './support/events.js';

const PRE_VOTE = { kind: 'PreVote', term: 1, last: { index: 1, term: 1 } };
const LATER = 60_000_000;
const ends = ({ messages }) => messages.map(({ t, received }) => [t, received]);

test('messages that overtake each other are paired by content', () => {
  const other = { ...PRE_VOTE, term: 2 };
  const history = historyOf(...delivered(10, 2, 3, PRE_VOTE, 500), ...delivered(20, 2, 3, other));
  assert.deepEqual(ends(history), [
    [10, 510],
    [20, 120],
  ]);
});

test('of equal messages, the lost ones stay lost', () => {
  const history = historyOf(send(10, 2, 3, PRE_VOTE), ...delivered(200_000, 2, 3, PRE_VOTE));
  assert.deepEqual(ends(history), [
    [10, undefined],
    [200_000, 200_100],
  ]);
  assert.deepEqual(
    history.messages.map((one) => lossOf(one, LATER)),
    ['it never arrived', undefined],
  );
});

test('equal messages on a slow link are paired in order', () => {
  const first = delivered(0, 2, 3, { ...PRE_VOTE, term: 0 }, 70_000);
  const history = historyOf(
    ...first,
    ...delivered(100_000, 2, 3, PRE_VOTE, 70_000),
    ...delivered(130_000, 2, 3, PRE_VOTE, 70_000),
  );
  assert.deepEqual(ends(history).slice(1), [
    [100_000, 170_000],
    [130_000, 200_000],
  ]);
});

test('an arrival just before its departure is one message', () => {
  assert.deepEqual(ends(historyOf(receive(1_000, 3, 2, PRE_VOTE), send(1_020, 2, 3, PRE_VOTE))), [[900, 1_000]]);
});

test('a loss has its reason', () => {
  const lost = { t: 30, node: 3, type: 'lost', peer: 2, message: PRE_VOTE, reason: 'not connected' };
  const sends = [send(10, 2, 3, PRE_VOTE), send(20, 2, 1, PRE_VOTE), send(30, 3, 2, PRE_VOTE)];
  const { messages } = historyOf(fault(1, 2, 'cut', 3), fault(2, 1, 'kill'), ...sends, lost);
  assert.deepEqual(
    messages.map((one) => lossOf(one, 30)),
    ['the link is cut', 'n1 is down', 'not connected'],
  );
});

test('a message into a gap is not called lost', () => {
  const gap = { t: 20, node: 3, type: 'gap', reason: 'load' };
  const { messages } = historyOf(send(10, 2, 3, PRE_VOTE), gap, send(30, 1, 3, PRE_VOTE));
  assert.deepEqual(
    messages.map((one) => lossOf(one, LATER)),
    [undefined, undefined],
  );
});

test('heartbeats are routine, except the first and those that change something', () => {
  const { messages } = historyOf(...heartbeats(4, 2), { t: 90_100, node: 2, type: 'commit', index: 1 });
  const sent = messages.filter(({ body }) => body.kind === 'Heartbeat');
  assert.deepEqual(
    sent.map(({ isRoutine }) => isRoutine),
    [false, true, false, true],
  );
});
