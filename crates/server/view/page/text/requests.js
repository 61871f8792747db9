// The sentences about clients' requests. One at a time is told from the request to the response; where they crowd, a
// few examples are, and then only a rate.

/** @import {EventOf, Run} from '#model/format' */
/** @import {Scene, Sentence} from '#text/narrator' */
import { MILLISECOND, SECOND } from '#model/format';
import { isIdle, lastIndex, runAt } from '#model/log';
import { idsOf } from '#model/world';
import { deed, IDLE_PURPOSE, isInternal, REDIS_BEGIN_PURPOSE } from '#text/commands';
import { html } from '#text/markup';
import { chip, duration, entries, quorum, roughly, tile } from '#text/words';

/** A request is always told after so long without another of its kind. */
const CALM = 300 * MILLISECOND;
/** So many others are told after each notable moment. */
const EXAMPLES = 2;
/** An example needs this time after the last, for the sentences of both. */
const EXAMPLE_SPACING = 100 * MILLISECOND;
/** Requests that follow each other faster overlap, and make no example. */
const OVERLAP = 5 * MILLISECOND;
/** A later response is one to another request with the same ID, after a restart. */
const MAX_DURATION = 5 * SECOND;

export class Requests {
  /** The request that is being told. @type {EventOf<'request'> | undefined} */
  #request;
  /** The entry that is being told. @type {Run | undefined} */
  #entry;
  #awaitsEntry = false;
  /** When the last request of each kind was seen. @type {Map<string, number>} */
  #seen = new Map();
  #lastTold = -Infinity;
  /** How many examples of each kind were told. @type {Map<string, number>} */
  #examples = new Map();
  /** Since when the rate is measured, the log's end then, and the rate told last. */
  #rate = { t: -Infinity, index: 0, told: 0 };
  #tellsAll;

  /** @param {boolean} tellsAll whether requests are told however closely they follow each other */
  constructor(tellsAll) {
    this.#tellsAll = tellsAll;
  }

  /** Something notable has happened, after which requests are worth seeing again. */
  resetExamples() {
    this.#examples.clear();
    this.#rate.told = 0;
  }

  /** Decides whether to tell a request. @param {string} kind @param {number} t */
  #admits(kind, t) {
    const [pause, examples] = [t - (this.#seen.get(kind) ?? -Infinity), this.#examples.get(kind) ?? 0];
    this.#seen.set(kind, t);
    const isExample = examples < EXAMPLES && pause >= OVERLAP && t - this.#lastTold >= EXAMPLE_SPACING;
    if (pause < CALM && !isExample && !this.#tellsAll) return false;
    this.#examples.set(kind, examples + 1);
    this.#lastTold = t;
    return true;
  }

  /** @param {EventOf<'request'>} event @param {Scene} scene @returns {Sentence | undefined} */
  tellRequest(event, { me, server, world }) {
    const { t, node, kind, command } = event;
    if (kind === 'backup') {
      const text = html`${me} is asked for a snapshot: a copy of its data, which can replace the entries that it has applied.`;
      return { section: '§ 5.1', text };
    }
    if (!['write', 'read'].includes(kind) || isInternal(command) || !this.#admits(kind, t)) return undefined;
    [this.#request, this.#awaitsEntry] = [event, kind === 'write'];
    const asks = html`A client asks ${me} to ${kind === 'read' ? 'read' : deed(command)}.`;
    // No event says which consistency a read asks for.
    const unless = kind === 'read' && !world.isComplete && ' Only a local read can do without that.';
    if (server.leader === undefined) {
      const text = html`${asks} That needs a leader, and ${me} knows none.${unless}`;
      return { section: '§ 6.2', text, once: `no leader for ${node} ${text.source}` };
    }
    const leader = server.leader === node ? undefined : chip(world.server(server.leader));
    if (kind === 'read') {
      const how = leader
        ? html`Its own state may be stale, so it asks ${leader} how far the log is committed.`
        : html`It must first be sure that it still leads, by a round of heartbeats or by a lease.`;
      return { section: '§ 6.4', text: html`${asks} ${how}${unless}` };
    }
    if (!leader) return { section: '§ 3.5', text: asks };
    return { section: '§ 6.2', text: html`${asks} Only the leader may append, so it forwards that to ${leader}.` };
  }

  /** @param {EventOf<'response'>} event @param {Scene} scene @returns {Sentence | undefined} */
  tellResponse({ t, node, id, error }, { me, server, world }) {
    const request = this.#request;
    if (request?.node !== node || request.id !== id || t - request.t > MAX_DURATION) return undefined;
    const [{ kind }, took] = [request, duration(t - request.t)];
    if (error === undefined && kind === 'read' && !world.isComplete) {
      const text = html`${me} responds after ${took}, and has needed no log entry. A linearizable read sees everything that
        was committed when it began.`;
      return { section: '§ 6.4', text };
    }
    if (error === undefined && kind === 'read') {
      const text = html`${me} has applied everything that was committed when the read began, and responds. That took
        ${took}, and no log entry.`;
      return { section: '§ 6.4', text };
    }
    if (error === undefined) {
      // A follower that has forwarded a write may respond before it has applied it.
      const cause = server.role === 'leader' ? 'has applied the entry to its data' : 'has heard from the leader';
      // The store may have refused the write, and no event says so.
      const reply = world.isComplete ? 'report success' : 'report the result';
      const text = html`${me} ${cause}. Only now does it ${reply} to the client, after ${took}.`;
      return { section: '§ 3.5', text };
    }
    const others = world.reachedBy(server).filter((id) => id !== node).length;
    const failure = { logged: `the client gets “${error}”`, once: `fails ${node} ${kind}` };
    if (world.reachesQuorum(server) || server.members.voters.length === 0)
      return { ...failure, section: '§ 6.2', text: html`${me} answers the ${kind} with an error.` };
    const reach = others > 0 ? `only ${others} of the other voters` : 'no other voter';
    const text = html`${me} answers the ${kind} with an error. It reaches ${reach}, and a ${kind} is safe only with a majority,
      ${quorum(server.members)}.`;
    return { ...failure, section: '§ 3.5', text };
  }

  /** @param {EventOf<'append'>} event of a leader @param {Scene} scene @returns {Sentence | undefined} */
  tellProposal({ t, entries: runs }, scene) {
    const [run] = runs;
    const { me, server, world } = scene;
    const begin = runs.find(({ command }) => command?.operation === 'redis-begin');
    if (begin) return { text: html`${me} appends “redis-begin”, ${tile(begin, world)}: ${REDIS_BEGIN_PURPOSE}.` };
    if (!run || run.members || isInternal(run.command)) return undefined;
    if (isIdle(server, run.index)) {
      const text = html`${me} has nothing to write, and appends a no-op, ${tile(run, world)}. ${IDLE_PURPOSE}`;
      return { text, isRoutine: true, once: 'idle' };
    }
    // The election has a sentence of its own.
    if (run.command?.operation === 'no-op') {
      this.#entry = run;
      return undefined;
    }
    const isAwaited = this.#awaitsEntry && t - this.#lastTold < SECOND;
    this.#awaitsEntry = false;
    if (!isAwaited && !this.#admits('write', t)) return this.#tellRate(t, scene);
    this.#entry = run;
    const appends = html`${me} appends ${entries(runs, world)} to its log`;
    if (!world.reachesQuorum(server))
      return { section: '§ 3.5', text: html`${appends}, but cannot commit that without a majority.` };
    const sends = idsOf(server.members).length > 1 && ', for its followers to copy';
    return { section: '§ 3.5', text: html`${appends}${sends}. No client hears of success until that is committed.` };
  }

  /** Tells the rate again only if it has halved or doubled. @param {number} t @param {Scene} scene */
  #tellRate(t, scene) {
    const [since, index] = [this.#rate, lastIndex(scene.server)];
    if (t - since.t < SECOND) return undefined;
    const rate = t - since.t < 2 * SECOND ? ((index - since.index) * SECOND) / (t - since.t) : 0;
    const isNews = rate > 0 && (rate > 2 * since.told || rate < since.told / 2);
    this.#rate = { t, index, told: isNews ? rate : since.told };
    if (!isNews) return undefined;
    const text = html`${scene.me} appends about ${roughly(Math.ceil(rate))} entries a second. It does not wait for one
      to be committed before it sends the next.`;
    return /** @type {Sentence} */ ({ section: '§ 10.2.2', text, isRoutine: true });
  }

  /** @param {EventOf<'append'>} event of a follower @param {Scene} scene @returns {Sentence | undefined} */
  tellCopy({ entries: [run] }, scene) {
    const entry = this.#entry;
    if (!entry || run?.index !== entry.index || run.term !== entry.term) return undefined;
    if (entry.command?.operation === 'no-op') return undefined;
    const text = html`The log of ${scene.me} matches the leader’s so far, so it appends ${tile(run, scene.world)} too.
      It acknowledges once the entry is on its disk.`;
    return { section: '§ 3.5', text, once: `copy ${run.index}` };
  }

  /** @param {EventOf<'commit'>} event @param {Scene} scene @returns {Sentence | undefined} */
  tellCommit({ index }, scene) {
    const [entry, { before, server, world }] = [this.#entry, scene];
    if (!entry || before.commit >= entry.index || index < entry.index) return undefined;
    if (runAt(server, entry.index)?.term !== entry.term) return undefined;
    if (server.role !== 'leader') {
      this.#entry = undefined;
      const text = html`A message of the leader carries its commit index. So ${scene.me} learns that
        ${tile(entry, world)} is committed, and applies it to its own copy of the data.`;
      return { section: '§ 3.5', text };
    }
    if (entry.command?.operation === 'no-op') {
      const text = html`${tile(entry, world)} is on the disks of a majority: committed, and with it everything before.
        ${scene.me} now knows how far its log is committed.`;
      return { section: '§ 3.6.2', text };
    }
    const text = html`${tile(entry, world)} is on the disks of a majority, ${quorum(server.members)}.
      That makes it committed: every later leader will have it.`;
    return { section: '§ 3.5', text };
  }
}
