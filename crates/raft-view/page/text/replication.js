// The sentences about logs: writes, repairs, snapshots and configurations. One write at a time is told from the request
// to the response; where writes crowd, a rate replaces them.

/** @import {Command, EventOf, Run} from '#model/format' */
/** @import {Scene, Sentence} from '#text/narrator' */
import { MILLISECOND, SECOND } from '#model/format';
import { countOf, endOf, lastIndex, runAt } from '#model/log';
import { idsOf, majorityOf } from '#model/world';
import { html, listed } from '#text/markup';
import { chip, deed, duration, entries, names, roughly, tile } from '#text/words';

/** A write is told if the one before it is at least so long ago. */
const CALM = 100 * MILLISECOND;

/** Whether a server has proposed a command by itself. @type {(command?: Command) => boolean} */
const isInternal = (command) => ['quota', 'compact', 'expire'].includes(command?.operation ?? '');

export class Replication {
  /** The entry that is being told. @type {Run | undefined} */
  #entry;
  /** The request that is being told. @type {EventOf<'request'> | undefined} */
  #request;
  #lastRequest = -Infinity;
  #lastAppend = -Infinity;
  /** Since when writes crowd, and the log's end then. @type {{t: number, index: number} | undefined} */
  #crowd;

  /** @param {EventOf<'request'>} event @param {Scene} scene @returns {Sentence | undefined} */
  tellRequest(event, { me, server, world }) {
    if (event.kind !== 'write' || isInternal(event.command)) return undefined;
    const isCalm = event.t - Math.max(this.#lastRequest, this.#lastAppend) >= CALM;
    this.#lastRequest = event.t;
    if (!isCalm || (this.#crowd && event.t - this.#lastAppend < SECOND)) return undefined;
    this.#request = event;
    const asks = html`A client asks ${me} to ${deed(event.command)}.`;
    if (server.role === 'leader') return { section: '§ 3.5', text: asks };
    if (server.leader !== undefined) {
      const text = html`${asks} Only the leader may append, so it forwards the request to ${chip(world.server(server.leader))}.`;
      return { section: '§ 6.2', text };
    }
    return { section: '§ 6.2', text: html`${asks} Only a leader may append, and ${me} knows none.` };
  }

  /** @param {EventOf<'response'>} event @param {Scene} scene @returns {Sentence | undefined} */
  tellResponse({ t, node, id, error }, { me, server, world }) {
    const request = this.#request;
    if (request?.node !== node || request.id !== id) return undefined;
    if (error === undefined) {
      const text = html`Only now ${me} tells the client that the write has succeeded. It took ${duration(t - request.t)}.`;
      return { section: '§ 3.5', text };
    }
    const [{ voters }, reached] = [server.members, world.reachedBy(server).length];
    const text =
      reached < majorityOf(voters)
        ? html`${me} fails the write. It reaches ${reached} of ${voters.length} servers, itself included, and a write is
            safe only on ${majorityOf(voters)}.`
        : html`${me} responds to the client with an error.`;
    return { section: '§ 3.5', text, logged: `the client gets “${error}”`, mark: 'write fails', once: `fails ${node}` };
  }

  /** @param {EventOf<'append'>} event @param {Scene} scene @returns {Sentence | undefined} */
  tellAppend(event, scene) {
    if (event.entries.length === 0) return undefined;
    return scene.server.role === 'leader' ? this.#tellProposal(event, scene) : this.#tellCopy(event, scene);
  }

  /** @param {EventOf<'append'>} event @param {Scene} scene @returns {Sentence | undefined} */
  #tellProposal({ t, entries: runs }, { me, server, world }) {
    const [run] = runs;
    // The election, or the change of members, has a sentence of its own.
    if (run.members || run.command?.operation === 'no-op') {
      this.#entry = run;
      return undefined;
    }
    if (isInternal(run.command)) return undefined;
    const isCalm = t - this.#lastAppend >= CALM && (this.#crowd === undefined || t - this.#lastAppend >= SECOND);
    this.#lastAppend = t;
    if (!isCalm) return this.#tellRate(t, lastIndex(server), me);
    [this.#entry, this.#crowd] = [run, undefined];
    const isCutOff = world.reachedBy(server).length < majorityOf(server.members.voters);
    const text = isCutOff
      ? html`${me} appends ${entries(runs)}, but cannot get it to a majority. So it is not committed, and the client waits.`
      : html`${me} appends ${entries(runs)} and sends it to the followers. It is not committed yet.`;
    return { section: '§ 3.5', text };
  }

  /** @param {number} t @param {number} index @param {Scene['me']} me @returns {Sentence | undefined} */
  #tellRate(t, index, me) {
    const since = this.#crowd ?? { t, index };
    this.#crowd = since;
    if (t - since.t < SECOND) return undefined;
    this.#crowd = { t, index };
    const rate = roughly((Math.max(0, index - since.index) * SECOND) / (t - since.t));
    const text = html`${me} appends about ${rate} entries a second. It sends them without waiting for the replies to
      earlier ones.`;
    return { section: '§ 10.2.2', text };
  }

  /** @param {EventOf<'append'>} event @param {Scene} scene @returns {Sentence | undefined} */
  #tellCopy({ node, entries: runs }, { me, before, server, world }) {
    const [run] = runs;
    const replaced = runAt(before, run.index);
    if (replaced && replaced.term !== run.term) {
      return {
        section: '§ 3.5',
        text: html`The logs match up to index ${run.index - 1}. ${me} replaces its ${tile({ ...replaced, index: run.index })}
          with the leader’s ${tile(run)}. It was never committed, so no client was told that it was.`,
        mark: 'log repaired',
      };
    }
    const leaderCommit = world.server(server.leader ?? node).commit;
    if (countOf(runs) > 1 && endOf(runs[runs.length - 1]) <= leaderCommit && !this.#crowd) {
      const text = html`${me} catches up: it appends ${entries(runs)}, which were committed without it.`;
      return { section: '§ 3.5', text, mark: `n${node} catches up`, once: `catches up ${node} ${server.term}` };
    }
    if (!this.#isTold(run) || run.command?.operation === 'no-op' || run.members) return undefined;
    return {
      section: '§ 3.5',
      text: html`The entry before ${tile(run)} matches the leader’s, so ${me} appends it. It acknowledges once the entry is
        on its disk.`,
      once: `copy ${run.index}`,
    };
  }

  /** @param {Run} run */
  #isTold({ index, term }) {
    return this.#entry?.index === index && this.#entry.term === term;
  }

  /** @param {EventOf<'commit'>} event @param {Scene} scene @returns {Sentence | undefined} */
  tellCommit({ index }, { me, before, server }) {
    const entry = this.#entry;
    if (!entry || before.commit >= entry.index || index < entry.index) return undefined;
    if (runAt(server, entry.index)?.term !== entry.term) return undefined;
    if (server.role !== 'leader') {
      if (entry.members) return undefined;
      const text = html`The leader’s next message carries its commit index. So ${me} learns that ${tile(entry)} is
        committed, and applies it.`;
      return { section: '§ 3.5', text, once: `learns ${entry.index}` };
    }
    if (entry.members?.old_voters) {
      return {
        section: '§ 4.3',
        text: html`${tile(entry)} is on a majority of the old voters and of the new: committed.`,
      };
    }
    if (entry.command?.operation === 'no-op') {
      const text = html`${tile(entry)} is on the disks of a majority: committed, and with it everything before. ${me} now
        serves reads and writes.`;
      return { section: '§ 3.6.2', text };
    }
    const { voters } = server.members;
    const text = html`${tile(entry)} is on the disks of a majority, ${majorityOf(voters)} of ${voters.length}. That makes it
      committed: every later leader will have it.`;
    return { section: '§ 3.5', text };
  }
}

/** @param {EventOf<'send'>} event @param {Scene} scene @returns {Sentence | undefined} */
export function tellLogMessage({ node, peer, message }, { me, server, world }) {
  const other = () => chip(world.server(peer));
  if (message.kind === 'InstallSnapshot') {
    const text = html`${other()} needs entries that ${me} has compacted. It gets a snapshot, up to ${tile(message.last)}.`;
    return { section: '§ 5.1', text, mark: `snapshot to n${peer}`, once: `snapshot ${peer} ${message.last.index}` };
  }
  if (message.kind === 'TimeoutNow') {
    const text = html`${me} transfers leadership. ${other()} is caught up, and is told to start an election now.`;
    return { section: '§ 3.10', text, mark: 'transfer', once: `transfer ${peer} ${message.term}` };
  }
  if (message.kind !== 'AppendEntriesReply' || !message.prev || world.server(peer).term < message.term)
    return undefined;
  const { prev } = message;
  const own = runAt(server, prev.index);
  const why = own
    ? html`it has ${tile({ index: prev.index, term: own.term })} of term ${own.term} there`
    : html`its log ends at index ${lastIndex(server)}`;
  return {
    section: '§ 3.5',
    text: html`${me} rejects what should follow ${tile(prev)}: ${why}. ${other()} will retry further back.`,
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
    const text = html`The old voters can no longer decide alone, so ${me} appends ${entry}, the new configuration. A
      majority is now ${majorityOf(voters)} of ${voters.length}.`;
    return { section: '§ 4.3', text, mark: `${voters.length} voters` };
  }
  const added = members.learners.filter((id) => !idsOf(before.members).includes(id));
  if (added.length === 0) return undefined;
  const text = html`With ${entry}, ${me} adds ${listed(added.map((id) => chip(world.server(id))))} as a learner. A learner
    gets the log but has no vote, so it delays nothing while it catches up.`;
  return { section: '§ 4.2.1', text, mark: `${names(added)} joins` };
}
