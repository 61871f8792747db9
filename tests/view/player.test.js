// The film, and the playhead on it.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Film } from '../../crates/server/view/page/model/film.js';
import { motionAt } from '../../crates/server/view/page/model/motion.js';
import { Player } from '../../crates/server/view/page/model/player.js';
import { Recording } from '../../crates/server/view/page/model/recording.js';
import { delivered, ELECTION, fault, MEMBERS, START, send, state } from './support/events.js';

const recording = Recording.of([...START, ...ELECTION]);

/** Plays to the end, and returns for how many seconds each sentence was shown. */
function play(player) {
  const seconds = new Map();
  for (player.toggle(); player.mode === 'playing'; player.advance(0.05)) {
    seconds.set(player.moment, (seconds.get(player.moment) ?? 0) + 0.05);
    assert.ok(seconds.get(player.moment) < 60, 'the playhead is stuck');
  }
  return seconds;
}

test('an hour of quiet is not much longer than a message', () => {
  const film = new Film(0);
  for (const t of [3_600e6, 100]) film.mark(t);
  assert.ok(film.length < 12 * film.at(100));
  for (const t of [0, 50, 100, 1e6, 3_600e6]) assert.ok(Math.abs(film.timeAt(film.at(t)) - t) < 0.01);
});

test('at reading pace, every sentence stays long enough to be read', () => {
  const seconds = play(new Player(recording, false));
  for (const moment of recording.history.moments.slice(0, -1)) assert.ok(seconds.get(moment) > 3);
});

test('a fixed speed and reduced motion reach the end too', () => {
  for (const setting of [{ slowdown: 1000 }, { slowdown: 10 }, { jumps: true }]) {
    const player = Object.assign(new Player(recording, false), setting);
    play(player);
    assert.equal(player.t, recording.history.end);
  }
});

test('steps visit each sentence, in both directions', () => {
  const [player, { moments }] = [new Player(recording, false), recording.history];
  const after = (direction) => {
    player.step(direction);
    return player.moment;
  };
  assert.deepEqual(
    moments.map(() => after(1)),
    moments,
  );
  assert.deepEqual(
    moments.slice(1).map(() => after(-1)),
    moments.slice(0, -1).reverse(),
  );
});

test('a replay on a live page ends in the present', () => {
  const player = new Player(recording, true);
  player.replay(200_000, 200_100);
  for (let frame = 0; frame < 1_000; frame++) player.advance(0.05);
  assert.equal(player.mode, 'live');
});

test('a replay can hold at its end, also after a pause on the way', () => {
  const player = new Player(recording, true);
  player.replay(1_000, 201_050, true);
  player.advance(0.05);
  player.toggle();
  play(player);
  assert.deepEqual([player.mode, player.t], ['paused', 201_050]);
});

test('a recording opens once its first members have reported, and before anything notable', () => {
  const opening = (...events) => new Player(Recording.of(events), false).t;
  const first = MEMBERS.voters.map((node) => state((node - 1) * 1_000, node));
  assert.equal(opening(...first), 2_000);
  assert.equal(opening(...first, state(500_000, 4)), 2_000, 'a server that joins');
  assert.equal(opening(...first, fault(1_500, 1, 'kill')), 1_499);
});

test('a dropped message is in sight as lost while its sentence is shown', () => {
  const heartbeat = (round) => ({ kind: 'Heartbeat', term: 1, round, commit: 1 });
  const dropped = [send(30_000, 1, 2, heartbeat(1)), fault(31_000, 1, 'drop_heartbeat', 2)];
  const lossy = Recording.of([...START, ...dropped, ...delivered(60_000, 1, 2, heartbeat(2))]);
  const player = new Player(lossy, false);
  player.step(1);
  assert.equal(player.moment.mark, 'heartbeat dropped');
  const { flights } = motionAt(lossy, lossy.history.worldAt(player.t), player.t, false);
  assert.deepEqual(
    flights.map(({ message, progress, loss }) => [message.body.round, progress >= 1, loss]),
    [[1, true, 'it was dropped']],
  );
});

test('a message is in flight between its two ends', () => {
  const flightsAt = (t) => motionAt(recording, recording.history.worldAt(t), t, false).flights;
  assert.deepEqual(
    flightsAt(201_050).map(({ message, progress }) => [message.body.kind, progress.toFixed(2)]),
    [['RequestVote', '0.50']],
  );
  assert.deepEqual(flightsAt(201_500), []);
});
