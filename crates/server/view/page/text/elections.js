// The sentences about elections: role changes and votes.

/** @import {EventOf} from '#model/format' */
/** @import {Server} from '#model/world' */
/** @import {Scene, Sentence} from '#text/narrator' */
import { isGrant, MILLISECOND } from '#model/format';
import { lastIndex } from '#model/log';
import { isDown, votersOf } from '#model/world';
import { html, listed } from '#text/markup';
import { chip, duration, quorum, tile } from '#text/words';

/** @typedef {(event: EventOf<'role'>, scene: Scene) => Sentence | undefined} RoleSentence */

/** By the cause of the change. @type {Record<string, RoleSentence>} */
const ROLE_CHANGES = {
  no_leader(event, { me, before }) {
    const preVote = html`first asks whether it could win. This <em>pre-vote</em> is an addition to the paper’s Raft, and
      changes no term.`;
    if (isTimeout(event, before)) return { section: '§ 9.6', text: html`${me} wants an election, but ${preVote}` };
    const waited = before.isLeaderGone ? html`The wait of ${me} is over.` : html`The election timer of ${me} runs out.`;
    return { section: '§ 9.6', text: html`${waited} It ${preVote}` };
  },

  no_outcome({ from, term }, { me, before, world }) {
    const roundTrip = world.roundTripOf(before) * MILLISECOND;
    if (before.timer && roundTrip >= before.timer.us) {
      const text = html`${me} times out after ${duration(before.timer.us)}, but the replies of a majority take
        ${duration(roundTrip)}. To elect a leader, the timeout must far exceed such a broadcast.`;
      return { section: '§ 3.9', text, once: 'slow network' };
    }

    const inTerm = world.shown().filter((one) => one.term === term);
    const rivals = inTerm.filter((one) => one.vote === one.id && !isDown(one));
    const hasWinner = world.shown().some(({ log }) => log.some((run) => run.term === term));
    if (from === 'candidate' && rivals.length > 1 && !hasWinner) {
      return {
        section: '§ 3.4',
        text: html`The votes of term ${term} are split between ${listed(rivals.map(chip))}. Each waits for a random
          time, and ${me} tries again.`,
        mark: 'split vote',
        once: `split ${term}`,
      };
    }
    return {
      section: from === 'candidate' ? '§ 3.4' : '§ 9.6',
      text: html`${me} has timed out without the ${from === 'candidate' ? 'votes' : 'pre-votes'} of a majority,
        ${quorum(before.members)}. It cannot lead without them, and asks again.`,
    };
  },

  pre_vote_won: ({ term }, { me }) => ({
    section: '§ 3.4',
    text: html`${me} could win. It becomes a candidate: it starts term ${term}, votes for itself, and asks for
      votes.`,
    mark: `election, term ${term}`,
  }),

  transfer: ({ term }, { me }) => ({
    section: '§ 3.10',
    text: html`${me} is the leader’s transfer target. It starts term ${term} at once, without a pre-vote.`,
    mark: `election, term ${term}`,
  }),

  election_won: ({ node, term }, { me, server, world }) => ({
    section: '§ 3.6.2',
    text: html`With ${server.grants.length} of ${votersOf(server.members).length} votes, ${me} leads term ${term}. It
      appends a no-op, ${tile({ index: lastIndex(server) + 1, term }, world)}: an addition to basic Raft, which lets
      it commit earlier entries at once.`,
    mark: `n${node} leads term ${term}`,
  }),

  votes_denied: (_, { me }) => ({
    section: '§ 3.4',
    text: html`Too many servers have denied their vote: ${me} cannot win, and is a follower again.`,
  }),

  higher_term({ node, from, term }, { me }) {
    // Their new term is told by what they do next.
    if (from === 'follower' || from === 'pre-candidate') return undefined;
    const isLeader = from === 'leader';
    return {
      section: '§ 3.3',
      text: html`${me} learns that term ${term} has begun, and ${isLeader ? 'steps down' : 'becomes a follower'}: the
        later term always wins.`,
      mark: isLeader ? `n${node} steps down` : undefined,
    };
  },

  leader_heard: ({ term }, { me }) => ({
    section: '§ 3.4',
    text: html`${me} hears from the leader of term ${term}, and follows it.`,
  }),

  no_longer_voter: ({ node }, { me }) => ({
    section: '§ 4.2.2',
    text: html`${me} is no longer a voter, and steps down.`,
    mark: `n${node} steps down`,
  }),

  quorum_lost: ({ node }, { me, server }) => ({
    section: '§ 6.2',
    text: html`${me} has not heard from a majority, ${quorum(server.members)} servers, for an election timeout, and
      steps down. That is an addition: the paper’s leader would stay, and commit nothing.`,
    mark: `n${node} steps down`,
  }),

  disk_stalled: ({ node }, { me }) => ({
    section: '§ 3.8',
    text: html`The disk of ${me} is stalled. It steps down, so that a server with a working disk can lead.`,
    mark: `n${node} steps down`,
  }),
};

/** Whether a follower has waited for its whole election timeout. @param {EventOf<'role'>} event @param {Server} before */
export function isTimeout({ t, cause }, { timer, isLeaderGone }) {
  return cause === 'no_leader' && !isLeaderGone && timer !== undefined && timer.t + timer.us <= t + MILLISECOND;
}

/** @param {Scene} scene just before a timeout @returns {Sentence} */
export function tellTimeout({ me, before: { id, term, timer } }) {
  const text = html`The election timer of ${me} runs out. It was set to a random time, ${duration(timer?.us ?? 0)}, and
    no leader has reset it.`;
  return { section: '§ 3.4', text, once: `timeout ${id} ${term}` };
}

/** @type {RoleSentence} */
export function tellRole(event, scene) {
  const { node, from, role, term, cause, reason } = event;
  const sentence = Object.hasOwn(ROLE_CHANGES, cause)
    ? ROLE_CHANGES[cause](event, scene)
    : { text: html`${scene.me} becomes a ${role} in term ${term}.` };
  return sentence && { once: `${cause} ${node} ${from} ${term}`, logged: `n${node} logs “${reason}”`, ...sentence };
}

/** @param {EventOf<'gone'>} event @param {Scene} scene @returns {Sentence | undefined} */
export function tellGone({ peer }, { server, world }) {
  if (server.leader !== peer) return undefined;
  return {
    text: html`Connections to ${chip(world.server(peer))} are refused: its process has exited. Followers that notice it
      wait only a short random time. This faster failover is raftd’s own addition.`,
    once: `gone ${server.term}`,
  };
}

/** @param {EventOf<'send'>} event @param {Scene} scene @returns {Sentence | undefined} */
export function tellVote({ peer, message }, { me, server, world }) {
  if (!('cause' in message)) return undefined;
  const { kind, cause, term, reason } = message;
  const [candidate, isPreVote] = [chip(world.server(peer)), kind === 'PreVoteReply'];
  const once = `${kind} ${cause} ${peer} ${term}`;
  // A reply waits for the disk, and the server may have moved on meanwhile.
  if (!isPreVote && term < server.term) return undefined;
  const isLeader = server.role === 'leader';
  if (isGrant(message)) {
    const silence = isLeader ? 'has lost contact with its majority' : 'hears no leader either';
    const text = isPreVote
      ? html`${me} ${silence}, and would vote for ${candidate}. That promises nothing yet.`
      : html`${me} grants its only vote of term ${term} to ${candidate}, whose log is at least as up-to-date as its
        own.`;
    return { section: isPreVote ? '§ 9.6' : '§ 3.6.1', text, once };
  }
  const denies = html`${me} denies ${candidate} its ${isPreVote ? 'pre-vote' : 'vote'}`;
  const chosen = server.vote === server.id ? 'itself' : chip(world.server(server.vote ?? 0));
  const contact = isLeader
    ? html`it is the leader itself, and has recently heard from a majority.`
    : html`it has recently heard from a leader. One server’s timeout must not depose a leader that works.`;
  /** @type {Map<string, Sentence>} */
  const denials = new Map([
    ['hears_leader', { section: '§ 4.2.3', text: html`${denies}: ${contact}` }],
    ['stale_term', { section: '§ 3.3', text: html`${denies}: term ${term} has already begun.` }],
    ['voted', { section: '§ 3.4', text: html`${denies}: it has one vote in term ${term}, and gave it to ${chosen}.` }],
    [
      'log_behind',
      {
        section: '§ 3.6.1',
        text: html`${denies}: its own log is more up-to-date, and a leader must have every committed entry.`,
      },
    ],
    ['not_a_member', { section: '§ 4.2.3', text: html`${denies}: ${candidate} is no longer a member.` }],
  ]);
  return { once, ...(denials.get(cause) ?? { text: html`${denies}: ${reason}.` }) };
}
