// The sentences about logs that differ: rejections, repairs and snapshots. And those about configurations.

/** @import {EventOf} from '#model/format' */
/** @import {Scene, Sentence} from '#text/narrator' */
import { countOf, endOf, lastIndex, runAt } from '#model/log';
import { idsOf, majorityOf } from '#model/world';
import { html, listed } from '#text/markup';
import { chip, entries, names, tile } from '#text/words';

/** @param {EventOf<'append'>} event of a follower @param {Scene} scene @returns {Sentence | undefined} */
export function tellRepair({ node, entries: runs }, scene) {
  const [[run], { before, server, world }] = [runs, scene];
  if (!run) return undefined;
  const replaced = runAt(before, run.index);
  if (replaced && replaced.term !== run.term) {
    const text = html`The logs match up to index ${run.index - 1}. ${scene.me} replaces its
      ${tile({ ...run, term: replaced.term })} with the leader’s ${tile(run)}. What it discards was never committed.`;
    return { section: '§ 3.5', text, mark: 'log repaired' };
  }
  if (countOf(runs) === 1 || endOf(runs[runs.length - 1]) > world.server(server.leader ?? node).commit)
    return undefined;
  const text = html`${scene.me} catches up: it appends ${entries(runs)}, which were committed without it.`;
  return { section: '§ 3.5', text, mark: `n${node} catches up`, once: `catches up ${node} ${server.term}` };
}

/** @param {EventOf<'send'>} event @param {Scene} scene @returns {Sentence | undefined} */
export function tellLogMessage({ node, peer, message }, scene) {
  const { server, world } = scene;
  const other = world.server(peer);
  if (message.kind === 'InstallSnapshot' && other.process === 'running' && !world.isCut(node, peer)) {
    const text = html`${chip(other)} needs entries that ${scene.me} has compacted. It gets a snapshot, up to
      ${tile(message.last)}.`;
    return { section: '§ 5.1', text, mark: `snapshot to n${peer}`, once: `snapshot ${peer} ${message.last.index}` };
  }
  if (message.kind === 'TimeoutNow') {
    const text = html`${scene.me} transfers leadership. ${chip(other)} is caught up, and is told to start an election.`;
    return { section: '§ 3.10', text, mark: 'transfer', once: `transfer ${peer} ${message.term}` };
  }
  if (message.kind !== 'AppendEntriesReply' || !message.prev || other.term < message.term) return undefined;
  const { prev } = message;
  const own = runAt(server, prev.index);
  // A rejection waits for the disk, and the entry may have come meanwhile.
  if (own?.term === prev.term) return undefined;
  const length = lastIndex(server) > 0 ? `ends at index ${lastIndex(server)}` : 'is empty';
  const why = own ? html`its own ${tile({ ...prev, term: own.term })} is of term ${own.term}` : `its log ${length}`;
  return {
    section: '§ 3.5',
    text: html`${scene.me} rejects what should follow ${tile(prev)}: ${why}. ${chip(other)} will retry further back.`,
    once: `rejects ${node} ${message.term} ${message.hint?.index}`,
  };
}

/** @param {EventOf<'snapshot'>} event @param {Scene} scene @returns {Sentence | undefined} */
export function tellSnapshot({ base, installed }, { me }) {
  if (!installed) return undefined;
  return { section: '§ 5.1', text: html`${me} installs the snapshot in place of its log up to ${tile(base)}.` };
}

/** @param {EventOf<'members'>} event @param {Scene} scene @returns {Sentence | undefined} */
export function tellMembers({ index, members }, { me, before, server, world }) {
  if (server.role !== 'leader') return undefined;
  const entry = tile({ index, term: server.term });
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
