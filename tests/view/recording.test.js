// Merging the events of several servers, with their clocks, as they come in.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Recording } from '../../crates/server/view/page/model/recording.js';
import { ELECTION, fault, heartbeats, plain, START } from './support/events.js';

const transits = ({ history }) => [...new Set(history.messages.map(({ t, received }) => received - t))];
const told = ({ history }) => history.moments.map(plain);
const skewed = (events, skews) => events.map((event) => ({ ...event, t: 1.8e15 + event.t + (skews[event.node] ?? 0) }));
const IDLE = [...START, ...heartbeats(100, 2), ...heartbeats(100, 3)];

test('clocks are shifted until no message arrives before it was sent', () => {
  assert.deepEqual(transits(Recording.of(skewed(IDLE, { 2: -700_000, 3: 4_000 }))), [100]);
});

test('a shift also moves what is already in the history', () => {
  const [recording, events] = [new Recording(), skewed(IDLE, { 2: -5_000 }).sort((a, b) => a.t - b.t)];
  for (const part of [events.slice(0, 12), events.slice(12)]) {
    recording.add(part);
    recording.release(Infinity);
  }
  assert.deepEqual(transits(recording), [100]);
});

test('one heartbeat with a wrong time shifts no clock', () => {
  const events = IDLE.map((event, i) => (i === IDLE.length - 3 ? { ...event, t: event.t - 5_000 } : event));
  assert.deepEqual(
    [1, 2, 3].map((node) => Recording.of(events).timeOf(node, 0)),
    [0, 0, 0],
  );
});

test('events need to be in order only for each server', () => {
  const events = [...START, ...ELECTION];
  assert.deepEqual(told(Recording.of(events.toSorted((a, b) => b.node - a.node))), told(Recording.of(events)));
});

test('events wait for their release, and late ones get their place in the past', () => {
  const [recording, events] = [new Recording(), [...START, ...ELECTION]];
  recording.add(events.filter(({ node }) => node !== 3));
  recording.release(200_000);
  assert.equal(recording.history.world.server(2).role, 'pre-candidate');
  recording.release(300_000);
  recording.add(events.filter(({ node }) => node === 3));
  recording.release(400_000);
  assert.deepEqual(told(recording), told(Recording.of(events)));
  assert.equal(recording.history.end, 400_000);
});

test('discarding the past keeps the state and the faults, also in a saved file', () => {
  const recording = Recording.of(skewed([...START, fault(500, 3, 'cut', 1), ...ELECTION], {}));
  const [before, sentences] = [recording.history.world, told(recording)];
  recording.discardUpTo(100_000);
  for (const shortened of [recording, Recording.of(recording.toEvents())]) {
    const { world } = shortened.history;
    assert.deepEqual([world.cuts, world.server(1).process, world.leader().id], [before.cuts, 'killed', 2]);
    assert.deepEqual(told(shortened), sentences.slice(2));
  }
});

test('a gap that begins in the discarded past is not lost', () => {
  const recording = Recording.of([...START, ...heartbeats(3, 2)]);
  recording.discardUpTo(50_000);
  recording.add([{ t: 100_000, node: 3, type: 'gap', reason: 'missed' }]);
  recording.release(Infinity);
  assert.equal(recording.history.world.server(3).gap, 'missed');
});
