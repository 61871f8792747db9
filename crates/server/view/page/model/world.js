// The state of a cluster at one time, and how an event changes it.

/** @import {Event, EventOf, Members, Position, Role, Run} from '#model/format' */
/** @import {Followers} from '#model/progress' */
import { direction, isGrant } from '#model/format';
import { appended, compacted, endOf, runAt } from '#model/log';
import { initialProgress, progressAfter } from '#model/progress';

/**
 * A server is replaced, never changed, so that copies of a world can share it.
 * @typedef {object} Server
 * @property {number} id
 * @property {number} [incarnation] absent until its first state
 * @property {'running' | 'paused' | 'killed' | 'exited'} process `exited` is only what a peer has concluded
 * @property {number} [pausedAt]
 * @property {Run[]} [unappliedAtPause] what it may have applied between its last event and its pause, if that is known
 * @property {number} [resumedAt]
 * @property {string} [gap] why its events are missing at present
 * @property {Role} role
 * @property {string} [reason] of its last role change
 * @property {{t: number}} [candidacy] when it last ceased to be a follower
 * @property {number} [electedAt] when it won the term that it leads
 * @property {number} term
 * @property {number} [vote]
 * @property {number} [leader]
 * @property {boolean} [isLeaderGone] whether that leader's host has refused a connection
 * @property {number[]} grants who has granted it a vote in its current election
 * @property {Followers} followers what it knows of their logs, while it leads
 * @property {{t: number, us: number}} [timer]
 * @property {Position} base
 * @property {Run[]} log
 * @property {number} [pendingWrite] the number of its last write, until that is durable
 * @property {number} synced
 * @property {number} commit
 * @property {number} applied
 * @property {Members} members
 */

/** @typedef {Role | 'down' | 'unknown'} Look */

/** More terms than the recorded part of a log has. */
const MAX_TERMS = 200;

/** @type {(id: number) => Server} */
const unknownServer = (id) => ({
  id,
  process: 'running',
  gap: 'missed',
  role: 'follower',
  term: 0,
  grants: [],
  followers: new Map(),
  base: { index: 0, term: 0 },
  log: [],
  synced: 0,
  commit: 0,
  applied: 0,
  members: { voters: [], learners: [] },
});

/** @type {(server: Server) => boolean} */
export const isDown = (server) => server.process === 'killed' || server.process === 'exited';

/**
 * Returns how a server is drawn. Under load its role stays known: elections are always recorded.
 * @type {(server: Server) => Look}
 */
export function lookOf(server) {
  if (isDown(server)) return 'down';
  return server.gap === 'missed' && server.process !== 'paused' ? 'unknown' : server.role;
}

/** @type {(members: Members) => number[]} */
export const votersOf = (members) => [...new Set([...(members.old_voters ?? []), ...members.voters])];

/** @type {(members: Members) => number[]} */
export const idsOf = (members) => [...votersOf(members), ...members.learners];

/** @type {(voters: number[]) => number} */
export const majorityOf = (voters) => Math.floor(voters.length / 2) + 1;

/** Whether these servers can decide. A joint configuration needs two majorities. @param {Members} members @param {number[]} ids */
export function isQuorum({ voters, old_voters = voters }, ids) {
  return [voters, old_voters].every((all) => all.filter((id) => ids.includes(id)).length >= majorityOf(all));
}

export class World {
  /** @type {Map<number, Server>} */
  servers = new Map();
  /** The directions that are cut. @type {Set<string>} */
  cuts = new Set();
  /** The milliseconds by which a direction is delayed. @type {Map<string, number>} */
  delays = new Map();
  /** The last committed index of each term. A restart makes a server forget it. @type {ReadonlyMap<number, number>} */
  committed = new Map();

  /**
   * @param {boolean} isComplete whether no event is missing, and every `set` that is applied takes effect. That holds
   * only in the playground.
   */
  constructor(isComplete) {
    this.isComplete = isComplete;
  }

  copy() {
    const [servers, cuts, delays] = [new Map(this.servers), new Set(this.cuts), new Map(this.delays)];
    return Object.assign(new World(this.isComplete), { servers, cuts, delays, committed: this.committed });
  }

  /** @param {number} id */
  server(id) {
    return this.servers.get(id) ?? unknownServer(id);
  }

  /** @param {number} from @param {number} to */
  isCut(from, to) {
    return this.cuts.has(direction(from, to));
  }

  /** Returns the running leader of the latest term. */
  leader() {
    const leaders = [...this.servers.values()].filter((one) => lookOf(one) === 'leader' && one.process === 'running');
    return leaders.sort((a, b) => a.term - b.term).at(-1);
  }

  /** Returns the configuration of the leader, or else of the server that has committed most. */
  members() {
    const best = this.leader() ?? [...this.servers.values()].sort((a, b) => a.commit - b.commit).at(-1);
    return (best ?? unknownServer(0)).members;
  }

  /** Returns the members, and other servers while they are recorded, by ID. */
  shown() {
    const recorded = [...this.servers.values()].filter((one) => !isDown(one) && one.gap !== 'missed');
    const ids = new Set([...idsOf(this.members()), ...recorded.map((one) => one.id)]);
    return [...ids].sort((a, b) => a - b).map((id) => this.server(id));
  }

  /**
   * Returns what an entry of a server does. Large batches are recorded without commands, but entries with the same
   * index and term are equal on all servers.
   * @param {Server} server
   * @param {number} index
   */
  commandAt(server, index) {
    const term = runAt(server, index)?.term;
    const copies = [server, ...this.servers.values()].map((one) => runAt(one, index));
    // What a snapshot has replaced was committed.
    const isSame = (/** @type {Run} */ run) =>
      index <= server.base.index ? this.isCommitted({ index, term: run.term }) : run.term === term;
    return copies.find((run) => run?.command && isSame(run))?.command;
  }

  /** Whether any server has seen an entry committed. @param {Position} entry */
  isCommitted({ index, term }) {
    // All entries of a term are from one leader's log, so the last one that is committed decides.
    return index <= (this.committed.get(term) ?? 0);
  }

  /** Whether a server may have done more than its events show. Those before a kill or a pause are not read in time. @param {Server} server */
  lacksEventsOf({ gap, process }) {
    return !this.isComplete && (gap !== undefined || process !== 'running');
  }

  /** Returns the voters that a server can exchange messages with, itself included. @param {Server} server */
  reachedBy({ id, members }) {
    const isLinked = (/** @type {number} */ peer) => !this.isCut(id, peer) && !this.isCut(peer, id);
    return votersOf(members).filter((peer) => this.server(peer).process === 'running' && isLinked(peer));
  }

  /** Whether a server can exchange messages with enough others to decide. @param {Server} server */
  reachesQuorum(server) {
    return isQuorum(server.members, this.reachedBy(server));
  }

  /** Returns the milliseconds that delays add until a majority has replied to a server. @param {Server} server */
  roundTripOf(server) {
    /** @type {(from: number, to: number) => number} */
    const delay = (from, to) => this.delays.get(direction(from, to)) ?? 0;
    const trip = (/** @type {number} */ peer) => delay(server.id, peer) + delay(peer, server.id);
    const nearestFirst = this.reachedBy(server).sort((a, b) => trip(a) - trip(b));
    const decisive = nearestFirst.find((_, i) => isQuorum(server.members, nearestFirst.slice(0, i + 1)));
    return decisive === undefined ? 0 : trip(decisive);
  }

  /** Returns the groups of a network in which all links between groups are cut, and no others. Otherwise none. */
  groups() {
    const ids = this.shown().map(({ id }) => id);
    const heard = (/** @type {number} */ id) => ids.filter((other) => !this.isCut(other, id));
    const isClean = ids.every((id) => heard(id).every((other) => String(heard(other)) === String(heard(id))));
    const groups = ids.filter((id) => heard(id)[0] === id).map(heard);
    return isClean && groups.length > 1 ? groups : [];
  }

  /** The only place that changes a world. @param {Event} event */
  apply(event) {
    const server = this.server(event.node);
    if (event.type === 'fault') return this.#applyFault(server, event);
    // Any event of its own shows that a server runs and is recorded.
    if (server.process === 'exited') this.#change(server.id, { process: 'running' });
    if (server.gap && server.incarnation !== undefined) this.#change(server.id, { gap: undefined });
    if (event.type === 'gone' && this.server(event.peer).process !== 'killed') {
      this.#change(event.peer, { process: 'exited' });
    }
    if (event.type === 'receive') this.#noteSender(this.server(event.peer));
    const changes = changesBy(event, server);
    if (changes) this.#change(server.id, changes);
    // A follower reports a snapshot's commit index while it still has the entries that the snapshot discards.
    if (event.type === 'commit' && event.index <= Math.max(...this.committed.values())) return;
    if (changes?.log || changes?.commit) this.#noteCommits(this.server(server.id));
  }

  /** A server whose events the page does not get shows its restart only by its messages. @param {Server} sender */
  #noteSender({ id, process, gap }) {
    if (process === 'exited' && gap === 'missed') this.#change(id, { process: 'running' });
  }

  /** @param {Server} server */
  #noteCommits({ base, log, commit }) {
    const runs = log.filter((run) => run.index <= commit);
    const ends = [base, ...runs.map((run) => ({ index: Math.min(commit, endOf(run)), term: run.term }))];
    for (const { index, term } of ends.reverse()) {
      if (this.isCommitted({ index, term })) continue;
      this.committed = new Map([...this.committed].slice(-MAX_TERMS)).set(term, index);
    }
  }

  /** @param {Server} server @param {EventOf<'fault'>} event */
  #applyFault(server, { t, node, fault, peer = 0, ms }) {
    const link = direction(node, peer);
    if (fault === 'kill') this.#change(node, { process: 'killed' });
    // It stays down until its first event.
    if (fault === 'restart' && isDown(server)) this.#change(node, { process: 'exited' });
    if (fault === 'pause') {
      this.#change(node, { process: 'paused', pausedAt: t, unappliedAtPause: this.#unappliedBy(server) });
    }
    if (fault === 'resume' && server.process === 'paused') this.#change(node, { process: 'running', resumedAt: t });
    if (fault === 'cut') this.cuts.add(link);
    if (fault === 'heal') this.cuts.delete(link);
    if (fault === 'heal' || fault === 'delay') this.delays.delete(link);
    if (fault === 'delay' && ms) this.delays.set(link, ms);
  }

  /** Returns the leader's entries that a server has not applied, unless some are not recorded. @param {Server} server */
  #unappliedBy({ applied }) {
    const leader = this.leader();
    if (!leader || leader.gap) return undefined;

    const firstRecorded = leader.log[0]?.index ?? leader.base.index + 1;
    return firstRecorded <= applied + 1 ? compacted(leader.log, applied) : undefined;
  }

  /** @param {number} id @param {Partial<Server>} changes */
  #change(id, changes) {
    this.servers.set(id, { ...this.server(id), ...changes });
  }

  /** Returns events from which this world is built again. @param {number} t @returns {Event[]} */
  toEvents(t) {
    /** @type {Event[]} */
    const events = [];
    for (const server of this.servers.values()) {
      const { id: node, incarnation, role, term, vote, leader, base, log, synced, commit, applied, members } = server;
      const state = { role, term, vote, leader, base, log, synced, commit, applied, members };
      if (incarnation !== undefined) events.push({ t, node, type: 'state', incarnation, ...state });
      if (server.gap) events.push({ t, node, type: 'gap', reason: server.gap });
      if (isDown(server)) events.push({ t, node, type: 'fault', fault: 'kill' });
      if (server.process === 'exited') events.push({ t, node, type: 'fault', fault: 'restart' });
      if (server.process === 'paused') events.push({ t, node, type: 'fault', fault: 'pause' });
    }
    for (const link of new Set([...this.cuts, ...this.delays.keys()])) {
      const [node, peer] = link.split('>').map(Number);
      if (this.cuts.has(link)) events.push({ t, node, type: 'fault', fault: 'cut', peer });
      if (this.delays.has(link))
        events.push({ t, node, type: 'fault', fault: 'delay', peer, ms: this.delays.get(link) });
    }
    return events;
  }
}

/** @param {Event} event @param {Server} server @returns {Partial<Server> | undefined} */
function changesBy(event, server) {
  switch (event.type) {
    case 'state':
      return changesByState(event, server);
    case 'gap':
      return { gap: event.reason, timer: undefined, pendingWrite: undefined };
    case 'role':
      return changesByRole(event, server);
    case 'term':
      return { term: event.term, vote: event.vote };
    case 'leader':
      return { leader: event.leader, isLeaderGone: false };
    case 'gone':
      return event.peer === server.leader ? { isLeaderGone: true } : undefined;
    case 'timer':
      return { timer: { t: event.t, us: event.us } };
    case 'append': {
      const synced = Math.min(server.synced, (event.entries[0]?.index ?? Infinity) - 1);
      return { log: appended(server.log, event.entries), synced };
    }
    case 'write':
      return { pendingWrite: event.number };
    case 'sync': {
      const isPending = (server.pendingWrite ?? 0) > event.number;
      return { synced: event.index, pendingWrite: isPending ? server.pendingWrite : undefined };
    }
    case 'commit':
      return { commit: event.index };
    case 'apply':
      return { applied: event.index };
    case 'members':
      return { members: event.members };
    case 'snapshot':
      return { base: event.base, log: compacted(server.log, event.base.index) };
    case 'send':
    case 'receive':
      if (server.role === 'leader') return { followers: progressAfter(event, server) };
      return event.type === 'receive' ? changesByVote(event, server) : undefined;
    default:
      return undefined;
  }
}

/** @param {EventOf<'state'>} event @param {Server} server @returns {Partial<Server>} */
function changesByState(event, server) {
  const { incarnation, role, term, vote, leader, base, log, synced, commit, applied, members } = event;
  const recorded = { incarnation, role, term, vote, leader, base, log, synced, commit, applied, members };
  const state = { ...recorded, gap: undefined, followers: new Map() };
  const isRestarted = incarnation !== server.incarnation;
  if (!isRestarted && term === server.term && role === server.role) return state;
  const unknown = {
    reason: undefined,
    candidacy: undefined,
    electedAt: undefined,
    timer: undefined,
    pendingWrite: undefined,
  };
  return { ...state, ...unknown, grants: [server.id], process: isRestarted ? 'running' : server.process };
}

/** @param {EventOf<'role'>} event @param {Server} server @returns {Partial<Server>} */
function changesByRole({ t, from, role, term, reason }, server) {
  return {
    role,
    term,
    reason,
    vote: term === server.term ? server.vote : undefined,
    candidacy: from === 'follower' && role !== 'follower' ? { t } : server.candidacy,
    electedAt: role === 'leader' ? t : undefined,
    // A candidate that has timed out keeps its votes, and late ones can still elect it.
    grants: role === 'leader' || role === 'pre-candidate' ? server.grants : [server.id],
    followers: role === 'leader' ? initialProgress(server, idsOf(server.members)) : new Map(),
    timer: role === 'leader' ? undefined : server.timer,
  };
}

/** @param {EventOf<'receive'>} event @param {Server} server @returns {Partial<Server> | undefined} */
function changesByVote({ peer, message }, { role, term, grants }) {
  // A recorded pre-vote does not name its round, so a late one could not be distinguished from one that counts.
  const counts = message.kind === 'RequestVoteReply' && role.endsWith('candidate') && message.term === term;
  return counts && isGrant(message) && !grants.includes(peer) ? { grants: [...grants, peer] } : undefined;
}
