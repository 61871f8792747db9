// What a lesson can do besides telling a story: start its own cluster, stop the picture at an event, and reveal a part.

/** @import {Event, EventOf} from '#model/format' */
/** @import {Simulation} from '#playground/simulation' */
/** @import {Stage} from '#stories/stage' */
/** @import {Section} from '#text/sources' */
import { between } from '#model/sorted';

/** The parts of the picture, in the order in which the course explains them. The style sheet hides them. */
const PARTS = /** @type {const} */ (['value', 'log', 'roles', 'messages', 'timers', 'terms', 'commits']);
/** @typedef {typeof PARTS[number]} Part */

/** Far longer than any event that a lesson waits for takes. */
const PATIENCE_MS = 3_000;

export class Lesson {
  /** @type {string[]} */
  hidden = [];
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

  /** Shows the parts of the picture up to this one. @param {Part} part */
  reveal(part) {
    this.hidden = PARTS.slice(PARTS.indexOf(part) + 1);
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

  /** Returns when the first message of a kind to arrive is half way. @param {string} kind @param {number} from */
  halfWay(kind, from) {
    const arrival = this.first('receive', from, ({ message }) => message.kind === kind);
    const message = between(this.cluster.history.messages, from, arrival.t).find(
      ({ received }) => received === arrival.t,
    );
    return ((message?.t ?? from) + arrival.t) / 2;
  }

  /** Plays a stretch, and stays at its end. Returns the world there. @param {number} from @param {number} until */
  play(from, until) {
    this.cluster.view.player.replay(from, until, true);
    return this.cluster.history.worldAt(until);
  }
}
