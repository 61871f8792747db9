// What a lesson can do besides telling a story: start its own cluster, play a film with its text, and reveal a part.

/** @import {ShownCall} from '#draw/client' */
/** @import {Event, EventOf} from '#model/format' */
/** @import {Line} from '#model/player' */
/** @import {Simulation} from '#playground/simulation' */
/** @import {Stage} from '#stories/stage' */
/** @import {Markup} from '#text/markup' */
/** @import {Section} from '#text/sources' */
/** @import {Caption} from '#view' */
import { UNTIMED } from '#model/motion';
import { between, countUntil } from '#model/sorted';
import { spaced } from '#text/markup';
import { redrawn } from '#text/words';

/** The parts of the picture, in the order in which the course explains them. The style sheet hides them. */
const PARTS = /** @type {const} */ ([
  'value',
  'log',
  'roles',
  'messages',
  'timers',
  'terms',
  'commits',
  'checks',
  'verdicts',
]);
/** @typedef {typeof PARTS[number]} Part */

/** Far longer than any event that a lesson waits for takes. */
const PATIENCE_MS = 3_000;

export class Lesson {
  /** The text of the current step. @type {Line[]} */
  lines = [];
  /** Where the events of the step begin. Earlier ones have only set its scene, and are not pointed out. */
  since = Infinity;
  /** Where the film of the step ends. Absent while the picture repeats the heartbeats. @type {number | undefined} */
  until;
  /** The excerpts of the source that have decided what the step shows. @type {string[] | undefined} */
  code;
  /** Whether the step is about the roles. Only then does a phone give room to their diagram. */
  isAboutRoles = false;
  /** The follower whose consistency check the picture points out. @type {number | undefined} */
  checked;
  /** @type {(ShownCall & {response: EventOf<'response'>})[]} */
  #reads = [];
  /** The last part of the picture that is shown, and from when on. @type {{part: Part, t: number}} */
  #revealed = { part: 'verdicts', t: -Infinity };
  #simulation;

  /** @param {Stage} stage @param {Simulation} simulation @param {Section} section */
  constructor(stage, simulation, section) {
    this.stage = stage;
    this.cluster = stage.cluster;
    this.section = section;
    this.#simulation = simulation;
  }

  get now() {
    return this.cluster.history.end;
  }

  /** The parts that the picture does not show yet. */
  get hidden() {
    const { part, t } = this.#revealed;
    const isDue = t <= this.cluster.view.player.t;
    return PARTS.slice(PARTS.indexOf(part) + (isDue ? 1 : 0));
  }

  /** Whether the film of the step has reached its end. */
  get isShown() {
    return this.until === undefined || this.cluster.view.player.t >= this.until;
  }

  /** What the picture has shown by now. Servers and entries in it look as they do in the picture. @returns {Caption} */
  get caption() {
    const { t } = this.cluster.view.player;
    const reached = this.lines.slice(0, countUntil(this.lines, t));
    const text = redrawn(spaced(reached.map((line) => line.text)), this.cluster.history.worldAt(t));
    return { text, section: this.section, code: this.code, checked: this.checked, call: this.#readAt(t) };
  }

  /** Returns the latest read, as far as it has come by a time. @param {number} t @returns {ShownCall | undefined} */
  #readAt(t) {
    const read = this.#reads.findLast(({ request }) => request.t <= t);
    return read && t < read.response.t ? { request: read.request } : read;
  }

  /** Shows the parts of the picture up to this one. @param {Part} part @param {number} t when the film shows that last one */
  reveal(part, t = -Infinity) {
    this.#revealed = { part, t };
  }

  /** Starts a cluster that n1 leads, and writes values. @param {number} servers @param {string[]} values */
  async start(servers, values) {
    this.#simulation.start(`seed=1&servers=${servers}`);
    if (servers > 1) this.run('timeout:1');
    await this.stage.leader(({ id }) => id === 1);

    for (const value of values) await this.stage.write(1, this.stage.key, value);
    this.cluster.view.followed = { key: this.stage.key, since: this.now };
  }

  /** Returns the time before the actions. @param {string[]} actions as in a link */
  run(...actions) {
    const from = this.now;
    for (const action of actions) this.#simulation.run(action);
    return from;
  }

  /** Reads the key as the client in the picture. Events have no values of reads, so the lesson keeps them. @param {number} id */
  async read(id) {
    const from = this.now;
    // A failure is in the response.
    const found = await this.#simulation.read(id, this.stage.key).catch(() => undefined);

    const read = { request: this.first('request', from), response: this.first('response', from), found };
    this.#reads.push(read);
    return read;
  }

  /** Causes a fault, and returns the time at which the picture shows it. @param {string} action as in a link */
  cause(action) {
    return this.first('fault', this.run(action)).t;
  }

  /**
   * Returns the first such event after a time, and runs the cluster until there is one.
   * @template {Event['type']} Type
   * @param {Type} type
   * @param {number} from
   * @param {(event: EventOf<Type>) => boolean} isWanted
   */
  first(type, from, isWanted = () => true) {
    for (let waited = 0; waited < PATIENCE_MS; waited++) {
      const event = this.cluster.eventsSince(type, from).find(isWanted);
      if (event) return event;
      this.run('wait:1');
    }
    throw new Error(`the expected ${type} did not happen`);
  }

  /** Returns the first victory in an election after a time. @param {number} from */
  victory(from) {
    return this.first('role', from, ({ role }) => role === 'leader');
  }

  /** Returns the first vote after a time that is denied because it was given to a rival. @param {number} from */
  splitVote(from) {
    return this.first('send', from, ({ message }) => message.kind === 'RequestVoteReply' && message.cause === 'voted');
  }

  /** Returns when the first message of a kind to arrive is half way. @param {string} kind @param {number} from */
  halfWay(kind, from) {
    const arrival = this.first('receive', from, ({ message }) => message.kind === kind);
    const message = between(this.cluster.history.messages, from, arrival.t).find(
      ({ received }) => received === arrival.t,
    );
    return ((message?.t ?? from) + arrival.t) / 2;
  }

  /** Returns when a request or a response that has left at a time has arrived in the picture. @param {number} t */
  delivered(t) {
    const { film } = this.cluster.history;
    // Otherwise the film's last stretch would grow with the time that passes later, and the result with it.
    film.mark(this.now);
    return film.timeAt(film.at(t) + 1.1 * UNTIMED);
  }

  /** Returns when the first response after a time has reached the client in the picture. @param {number} from */
  answered(from) {
    return this.delivered(this.first('response', from).t);
  }

  /**
   * Plays a film, in which each line of the text appears at its time and then stays. Returns the whole text.
   * @param {[t: number, text: Markup][]} lines in order of time; the film begins with the first
   * @param {{since?: number, until?: number, code?: string[]}} [options] the film ends with the last line, or else at
   *   `until`; `since` is the time of an event before the film that the text tells of
   */
  play(lines, { since = lines[0][0], until = lines[lines.length - 1][0], code } = {}) {
    this.lines = lines.map(([t, text]) => ({ t, text }));
    this.since = since;
    this.until = until;
    this.code = code;
    this.replay();
    return spaced(this.lines.map(({ text }) => text));
  }

  /** Shows a text beside a still picture of the present. @param {Markup} text @param {string[]} [code] */
  still(text, code) {
    return this.play([[this.now, text]], { code });
  }

  /** Shows a text beside the heartbeats of the present, in slow motion. @param {Markup} text @param {string[]} [code] */
  watch(text, code) {
    this.still(text, code);
    this.until = undefined;
    this.cluster.view.player.goToEnd();
    return text;
  }

  /** Plays the film of the step from its beginning. */
  replay() {
    const { player } = this.cluster.view;
    const from = this.lines[0].t;
    player.lines = this.lines;
    if (this.until === undefined || this.until === from) player.seek(from);
    else player.replay(from, this.until, true);
  }
}
