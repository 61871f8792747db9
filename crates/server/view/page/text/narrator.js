// Turns events into moments: one sentence each, which says what happens and why.

/** @import {Event, EventOf} from '#model/format' */
/** @import {Server, World} from '#model/world' */
/** @import {Markup} from '#text/markup' */
/** @import {Section} from '#text/sources' */
import { MILLISECOND } from '#model/format';
import { Writes } from '#model/writes';
import { isTimeout, tellGone, tellRole, tellTimeout, tellVote } from '#text/elections';
import { tellFate } from '#text/fates';
import { tellFault, tellLoss, tellRestart } from '#text/faults';
import { html } from '#text/markup';
import {
  replacedBy,
  tellBacklog,
  tellConflict,
  tellLogMessage,
  tellMembers,
  tellRepair,
  tellSnapshot,
} from '#text/replication';
import { Requests } from '#text/requests';
import { chip, isOutdated } from '#text/words';

/**
 * @typedef {object} Sentence
 * @property {Markup} text
 * @property {Section} [section]
 * @property {string[]} [code] the excerpts of raft-core that have decided it
 * @property {EventOf<'request'>} [request] the write whose fate it tells
 * @property {string} [logged] the server's own words
 * @property {string} [mark] its label in the timeline
 * @property {boolean} [isRoutine] whether a replay may end before it
 * @property {string} [once] sentences with the same value are told once, until the next fault
 * @property {{node: number, index: number}} [strikes] this server's entries from this index on are drawn struck out
 * @property {{node: number, index: number}} [discards] this entry is gone without having been struck out
 * @property {(world: World) => boolean} [fits] whether it is still true, beyond the looks of what it names
 * @property {string} [replaces] it replaces a sentence with the same value just before it
 */
/** @typedef {Sentence & {t: number, until?: number}} Moment from `until` on, it no longer fits the picture */
/** @typedef {(event: Event, scene: Scene) => Sentence | undefined} Commentary sentences that replace the usual ones */
/** @typedef {{commentary?: Commentary, tellsEveryRequest?: boolean}} Narration */

/** The circumstances of an event. */
export class Scene {
  /** @param {Server} before its server before it @param {World} world after it */
  constructor(before, world) {
    this.before = before;
    this.world = world;
    this.server = world.server(before.id);
  }

  get me() {
    return chip(this.server);
  }
}

/** A partition is reported as one fault for each direction, within this time. */
const AT_ONCE = 5 * MILLISECOND;

/** These events can change how a server or an entry looks. */
const VISIBLE = new Set(['state', 'role', 'term', 'fault', 'gone', 'append', 'commit', 'snapshot']);

export class Narrator {
  /** @type {Moment[]} */
  moments = [];
  #start;
  #commentary;
  /** @type {Set<string>} */
  #told = new Set();
  #requests;
  /** @type {Writes | undefined} */
  #writes;

  /**
   * @param {number} start what happens at this time only describes the beginning
   * @param {Narration} [narration]
   */
  constructor(start, { commentary, tellsEveryRequest = false } = {}) {
    this.#requests = new Requests(tellsEveryRequest);
    if (tellsEveryRequest) this.#writes = new Writes();
    this.#commentary = commentary;
    this.#start = start;
  }

  /**
   * Returns the moment that an event adds just before itself, if any. A conflict is gone once it is repaired, and a timer
   * is set again once it has run out, so both can be shown only then.
   * @param {Event} event
   * @param {Server} before
   * @param {(t: number) => World} worldAt
   */
  foretell(event, before, worldAt) {
    const isConflict = event.type === 'append' && replacedBy(event, before) !== undefined;
    if (!isConflict && !(event.type === 'role' && isTimeout(event, before))) return undefined;

    // Each sentence needs an instant of its own.
    const place = this.moments.findLastIndex(({ t }) => t < event.t) + 1;
    const previous = this.moments[place - 1];
    const t = Math.max(event.t - 1, ((previous?.t ?? -Infinity) + event.t) / 2);
    const scene = new Scene(before, worldAt(t));
    const sentence = event.type === 'append' ? tellConflict(event, scene) : tellTimeout(scene);
    if (!sentence || !this.#admits(sentence)) return undefined;

    if (previous?.until !== undefined) previous.until = Math.min(previous.until, t);
    const moment = { ...sentence, t, until: event.t };
    this.moments.splice(place, 0, moment);
    return moment;
  }

  /**
   * Ends the sentence that an event has outdated, and returns whether there was one. Sentences of the same instant would
   * never have a picture that fits, and are taken back.
   * @param {Event} event
   * @param {World} world after it
   */
  retract({ t, type }, world) {
    if (!VISIBLE.has(type)) return false;
    const isTrue = (/** @type {Moment} */ { text, fits }) => !isOutdated(text, world) && (fits?.(world) ?? true);
    const simultaneous = this.moments.splice(this.moments.findLastIndex((moment) => moment.t < t) + 1);
    const shown = this.moments.at(-1);
    this.moments.push(...simultaneous.filter(isTrue));

    if (!shown || shown.until !== undefined || isTrue(shown)) return false;
    shown.until = t;
    return true;
  }

  /** Returns the moment that an event adds, if any. @param {Event} event @param {Server} before @param {World} world */
  tell(event, before, world) {
    if (event.type === 'fault' && event.t === this.#start) return undefined;
    const isFault = event.type === 'fault' ? event.fault !== 'heal' : 'sent' in event;
    if (isFault) this.#told.clear();
    const scene = new Scene(before, world);
    const sentence = this.#commentary?.(event, scene) ?? this.#sentence(event, scene);
    if (!sentence || !this.#admits(sentence)) return undefined;
    if (sentence.mark) this.#requests.resetExamples();
    const last = this.moments.at(-1);
    if (last && sentence.replaces && sentence.replaces === last.replaces && event.t - last.t < AT_ONCE)
      this.moments.pop();
    return this.#add(sentence, event.t);
  }

  /** Returns the moments about failed writes that an event adds after its own. @param {Event} event @param {World} world */
  tellFates(event, world) {
    const writes = this.#writes?.follow(event, world) ?? [];
    return writes.map((write) => this.#add(tellFate(write, world), event.t));
  }

  /** @param {Sentence} sentence @param {number} t */
  #add(sentence, t) {
    // Each sentence needs an instant of its own.
    const moment = { ...sentence, t: Math.max(t, (this.moments.at(-1)?.t ?? -Infinity) + 1) };
    this.moments.push(moment);
    return moment;
  }

  /** Decides whether a sentence is news. @param {Sentence} sentence */
  #admits({ once }) {
    if (once === undefined) return true;
    if (this.#told.has(once)) return false;
    this.#told.add(once);
    return true;
  }

  /** @param {Event} event @param {Scene} scene @returns {Sentence | undefined} */
  #sentence(event, scene) {
    switch (event.type) {
      case 'state':
        return tellRestart(event, scene) ?? tellBacklog(event, scene);
      case 'fault':
        return tellFault(event, scene);
      case 'lost':
        return tellLoss(event, scene);
      case 'gone':
        return tellGone(event, scene);
      case 'role':
        return tellRole(event, scene);
      case 'send':
        return tellVote(event, scene) ?? tellLogMessage(event, scene);
      case 'request':
        return this.#requests.tellRequest(event, scene);
      case 'append':
        if (scene.server.role === 'leader') return this.#requests.tellProposal(event, scene);
        return tellRepair(event, scene) ?? this.#requests.tellCopy(event, scene);
      case 'commit':
        return this.#requests.tellCommit(event, scene);
      case 'response':
        return this.#requests.tellResponse(event, scene);
      case 'members':
        return tellMembers(event, scene);
      case 'snapshot':
        return tellSnapshot(event, scene);
      case 'note':
        return tellNote(event, scene);
      default:
        return undefined;
    }
  }
}

/** @param {EventOf<'note'>} event @param {Scene} scene @returns {Sentence} */
function tellNote({ node, text }, { me }) {
  // The simulator's words for a property that does not hold.
  const [, violation] = text.match(/^VIOLATION (.*)/s) ?? [];
  if (violation) return { text: html`A property is violated: ${violation}`, mark: 'violation' };
  return { text: html`${me} logs: “${text}”.`, once: `note ${node} ${text}` };
}
