// The sentences about logs that differ: rejections, repairs and snapshots. And those about configurations.

/** @import {EventOf} from '#model/format' */
/** @import {Server} from '#model/world' */
/** @import {Scene, Sentence} from '#text/narrator' */
import { SECOND } from '#model/format';
import { countOf, endOf, lastIndex, runAt } from '#model/log';
import { idsOf, majorityOf } from '#model/world';
import { html, listed } from '#text/markup';
import { chip, entries, names, struckTile, tile } from '#text/words';

/** A server that resumes has worked through its backlog within this time. */
const BACKLOG = SECOND;

/** Returns the first entry that an append replaces. @param {EventOf<'append'>} event @param {Server} before */
export function replacedBy({ entries: [run] }, before) {
  const own = run && runAt(before, run.index);
  return own && own.term !== run.term ? { index: run.index, term: own.term } : undefined;
}

/**
 * Describes the logs just before an append that replaces entries.
 * @param {EventOf<'append'>} event
 * @param {Scene} scene
 * @returns {Sentence | undefined}
 */
export function tellConflict(event, { me, before, world }) {
  const [own, [run]] = [replacedBy(event, before), event.entries];
  if (!own) return undefined;
  const what = lastIndex(before) > own.index ? 'its own from there on' : 'its own';
  const text = html`The logs conflict: ${me} has ${struckTile(own)} of term ${own.term}, but the leader has sent
    ${tile(run, world)} of term ${run.term}. The leader’s log wins, so ${me} strikes out ${what}.`;
  return { section: '§ 3.5', text, mark: 'log repaired', strikes: { node: event.node, index: own.index } };
}

/** @param {EventOf<'append'>} event of a follower @param {Scene} scene @returns {Sentence | undefined} */
export function tellRepair(event, { me, before, server, world }) {
  const { node, entries: runs } = event;
  if (runs.length === 0) return undefined;
  const own = replacedBy(event, before);
  if (own) {
    const text = html`${me} appends the leader’s ${entries(runs, world)} instead. That is safe: ${struckTile(own)} was
      never committed, so no client was told that it had succeeded.`;
    return { section: '§ 3.5', text };
  }
  // A single entry often arrives just after its commit. It is late only if another follower knows of that already.
  const witnesses = world.shown().filter(({ id, commit }) => id !== node && commit >= endOf(runs[runs.length - 1]));
  const isSingle = countOf(runs) === 1;
  if (witnesses.length < (isSingle ? 2 : 1)) return undefined;
  const text = html`${me} catches up: it appends ${entries(runs, world)}, which ${isSingle ? 'was' : 'were'} committed
    without it.`;
  return { section: '§ 3.5', text, mark: `n${node} catches up`, once: `catches up ${node} ${server.term}` };
}

/**
 * A server that resumes has more messages waiting than it records, so only its next state shows what it has appended.
 * @param {EventOf<'state'>} event
 * @param {Scene} scene
 * @returns {Sentence | undefined}
 */
export function tellBacklog({ t, node }, { me, before, server, world }) {
  const last = runAt(server, lastIndex(server));
  if (t > (before.resumedAt ?? -Infinity) + BACKLOG || !last || endOf(last) <= lastIndex(before)) return undefined;
  const text = html`${me} has worked through the messages that were waiting for it, and has caught up to entry
    ${tile({ index: endOf(last), term: last.term }, world)}.`;
  return { section: '§ 3.5', text, mark: `n${node} catches up`, once: `catches up ${node} ${server.term}` };
}

/** @param {EventOf<'send'>} event @param {Scene} scene @returns {Sentence | undefined} */
export function tellLogMessage({ node, peer, message }, scene) {
  const { server, world } = scene;
  const other = world.server(peer);
  if (message.kind === 'InstallSnapshot' && other.process === 'running' && !world.isCut(node, peer)) {
    const text = html`${chip(other)} needs entries that ${scene.me} has compacted. It gets a snapshot, up to
      ${tile(message.last, world)}.`;
    return { section: '§ 5.1', text, mark: `snapshot to n${peer}`, once: `snapshot ${peer} ${message.last.index}` };
  }
  if (message.kind === 'TimeoutNow') {
    const text = html`${scene.me} transfers leadership: it asks ${chip(other)} to start an election at once. That is an
      addition to the paper’s Raft.`;
    return { section: '§ 3.10', text, mark: 'transfer', once: `transfer ${peer} ${message.term}` };
  }
  if (message.kind !== 'AppendEntriesReply' || !message.prev || other.term < message.term) return undefined;
  const { prev } = message;
  const own = runAt(server, prev.index);
  // A rejection waits for the disk, and the entry may have come meanwhile.
  if (own?.term === prev.term) return undefined;
  const length = lastIndex(server) > 0 ? `ends at index ${lastIndex(server)}` : 'is empty';
  const why = own
    ? html`its own ${tile({ ...prev, term: own.term }, world)} is of term ${own.term}`
    : `its log ${length}`;
  return {
    section: '§ 3.5',
    text: html`${scene.me} rejects what should follow ${tile(prev, world)}: ${why}. A leader that gets such a
      reply tries again further back.`,
    fits: (later) => later.server(node).log === server.log,
    once: `rejects ${node} ${message.term} ${message.hint?.index}`,
  };
}

/** @param {EventOf<'snapshot'>} event @param {Scene} scene @returns {Sentence | undefined} */
export function tellSnapshot({ node, base, installed }, { me, before, world }) {
  const last = tile(base, world);
  // Where events can be missing, so can those of an entry's commit.
  const stray =
    installed && world.isComplete && before.log.find((run) => run.index <= base.index && !world.isCommitted(run));
  if (stray) {
    const text = html`${me} installs the snapshot in place of its log up to ${last}. That discards ${struckTile(stray)}, which
      was never committed.`;
    return { section: '§ 5.1', text, mark: 'log repaired', discards: { node, index: stray.index } };
  }
  if (installed)
    return { section: '§ 5.1', text: html`${me} installs the snapshot in place of its log up to ${last}.` };
  const text = html`${me} has a snapshot of its data, and so discards its log up to ${last}.`;
  return { section: '§ 5.1', text, isRoutine: true };
}

/** @param {EventOf<'members'>} event @param {Scene} scene @returns {Sentence | undefined} */
export function tellMembers({ index, members }, { me, before, server, world }) {
  if (server.role !== 'leader') return undefined;
  const entry = tile({ index, term: server.term }, world);
  const { voters, old_voters: old } = members;
  if (old) {
    const text = html`${me} appends ${entry}, a joint configuration. Every decision now needs two majorities:
      ${majorityOf(old)} of ${names(old)}, and ${majorityOf(voters)} of ${names(voters)}.`;
    return { section: '§ 4.3', text, mark: 'joint configuration' };
  }
  if (before.members.old_voters) {
    const text = html`Both majorities have committed the joint configuration. ${me} appends ${entry}, the new one: a
      majority is now ${majorityOf(voters)} of ${voters.length}.`;
    return { section: '§ 4.3', text, mark: `${voters.length} voters` };
  }
  const added = members.learners.filter((id) => !idsOf(before.members).includes(id));
  if (added.length === 0) return undefined;
  const text = html`With ${entry}, ${me} adds ${listed(added.map((id) => chip(world.server(id))))} as a learner. A
    learner gets the log but has no vote, so it delays nothing while it catches up.`;
  return { section: '§ 4.2.1', text, mark: `${names(added)} joins` };
}
