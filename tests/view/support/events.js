// Events for the tests of the model. Times are in microseconds.

import { Recording } from '../../../crates/server/view/page/model/recording.js';

export const MEMBERS = { voters: [1, 2, 3], learners: [] };

export const run = (index, term, count = 1) => ({ index, count, term });

export const state = (t, node, fields = {}) => ({
  ...{ t, node, type: 'state', incarnation: 1, role: node === 1 ? 'leader' : 'follower', term: 1, leader: 1 },
  ...{ base: { index: 0, term: 0 }, log: [run(1, 1)], synced: 1, commit: 1, applied: 1, members: MEMBERS, ...fields },
});

/** Three servers at time 0, led by n1 in term 1. */
export const START = MEMBERS.voters.map((node) => state(0, node));

export const send = (t, node, peer, message) => ({ t, node, type: 'send', peer, message });
export const receive = (t, node, peer, message) => ({ t, node, type: 'receive', peer, message });
export const fault = (t, node, fault, peer) => ({ t, node, type: 'fault', fault, peer });
export const gap = (t, node, reason) => ({ t, node, type: 'gap', reason });
export const role = (t, node, from, role, term, cause) => ({
  t,
  node,
  type: 'role',
  from,
  role,
  term,
  cause,
  reason: cause,
});

export const append = (t, node, ...entries) => ({ t, node, type: 'append', entries });

/** A single entry of term 1 with its command. */
export const entry = (index, operation, key, value) => ({ ...run(index, 1), command: { operation, key, value } });

/** All three servers have applied a log. */
export const applied = (t, ...log) => {
  const { index } = log.at(-1);
  return MEMBERS.voters.map((node) => state(t, node, { log, synced: index, commit: index, applied: index }));
};

/** Both ends of a message. */
export const delivered = (t, from, to, message, transit = 100) => [
  send(t, from, to, message),
  receive(t + transit, to, from, message),
];

/** Rounds of heartbeats between n1 and a follower, every 30 ms. */
export const heartbeats = (rounds, follower) =>
  Array.from({ length: rounds }, (_, i) => [
    ...delivered((i + 1) * 30_000, 1, follower, { kind: 'Heartbeat', term: 1, round: i, commit: 1 }),
    ...delivered((i + 1) * 30_000 + 100, follower, 1, { kind: 'HeartbeatReply', term: 1, round: i }),
  ]).flat();

/** n1 is killed at 1 ms, and n2 wins term 2 with the vote of n3. */
export const ELECTION = [
  fault(1_000, 1, 'kill'),
  role(200_000, 2, 'follower', 'pre-candidate', 1, 'no_leader'),
  ...delivered(200_000, 2, 3, { kind: 'PreVote', term: 1, last: { index: 1, term: 1 } }),
  ...delivered(200_100, 3, 2, { kind: 'PreVoteReply', term: 1, cause: 'granted', reason: 'granted' }),
  role(200_200, 2, 'pre-candidate', 'candidate', 2, 'pre_vote_won'),
  ...delivered(201_000, 2, 3, { kind: 'RequestVote', term: 2, last: { index: 1, term: 1 } }),
  { t: 201_100, node: 3, type: 'term', term: 2, vote: 2 },
  ...delivered(202_000, 3, 2, { kind: 'RequestVoteReply', term: 2, cause: 'granted', reason: 'granted' }),
  role(202_100, 2, 'candidate', 'leader', 2, 'election_won'),
];

export const historyOf = (...events) => Recording.of([...START, ...events]).history;

/** The same in the playground, where the page knows everything. */
export function playgroundOf(...events) {
  const recording = new Recording();
  recording.clear({ tellsEveryRequest: true });
  recording.add([...START, ...events]);
  recording.release(Infinity);
  return recording.history;
}

/** Returns a sentence as a reader sees it. */
export const plain = ({ text }) => text.source.replace(/<[^>]*>/g, '').replace(/\s+/g, ' ');
