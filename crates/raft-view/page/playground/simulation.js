// Simulated servers as the backend of the page. Their time passes only when something here lets it.

/** @import {Backend} from '#live/cluster' */
/** @import {Action} from '#live/control' */
/** @import {Event} from '#model/format' */
/** @import {Engine, Outcome, Report} from '#playground/engine' */
/** @import {Commentary} from '#text/narrator' */
/** @import {View} from '#view' */
import { Failure } from '#live/nodes';
import { between } from '#model/sorted';
import { encodeAction, encodeText, Script } from '#playground/link';

/** The virtual time of a round. Nobody waits for it: the reader sees the replay. */
const ROUND_MS = 50;
/** These actions are requests to a server, which may refuse them. */
const REQUESTS = new Set(['remove', 'transfer', 'snapshot']);

/** @implements {Backend} */
export class Simulation {
  /** @type {'virtual' | 'stopped'} */
  time = 'virtual';
  /** Absent while the page shows a recording instead. @type {Script | undefined} */
  script;
  /** Whether more than idle time has been added to the script. The page resets it. */
  isTouched = false;
  #view;
  #engine;
  /** @type {Report | undefined} */
  #report;
  /** Who waits for each request. @type {Map<number, (outcome: Outcome) => void>} */
  #clients = new Map();

  /** @param {View} view @param {Engine} engine */
  constructor(view, engine) {
    this.#view = view;
    this.#engine = engine;
  }

  get status() {
    return this.#report?.status;
  }

  get writable() {
    return this.status?.nodes.map(({ id }) => id) ?? [];
  }

  /** Replaces the cluster by a new one. @param {string} setup @param {Commentary} [commentary] */
  start(setup, commentary) {
    const report = this.#engine.call('start', setup);
    this.#clear(commentary);
    this.script = new Script(setup);
    this.#take(report);
    this.setTime('virtual');
  }

  /** Shows a recording until the next start. @param {Event[]} events @param {Commentary} commentary */
  showRecording(events, commentary) {
    this.#clear(commentary);
    this.script = undefined;
    this.#view.player.isLive = false;
    this.#view.recording.add(events);
    this.#view.recording.release(Infinity);
  }

  /** @param {Commentary} [commentary] */
  #clear(commentary) {
    // Every request is the reader's own, and hardly any virtual time may lie between two.
    this.#view.recording.clear({ commentary, tellsEveryRequest: true });
    Object.assign(this.#view, { picked: '', followed: undefined, undelivered: undefined });
    for (const [request, answer] of this.#clients)
      answer({ request, value: null, error: 'its cluster was replaced', maybe_applied: false });
    this.#clients.clear();
  }

  /** @param {'virtual' | 'stopped'} time */
  setTime(time) {
    this.time = time;
    this.isTouched = true;
    this.#view.player.isLive = time !== 'stopped';
    this.#view.player.goToEnd();
    this.#showPresent();
  }

  /** Executes an action as a link has it. @param {string} action */
  run(action) {
    this.isTouched = true;
    return this.#execute(action);
  }

  /** Lets time pass while the reader only watches. @param {number} ms */
  idle(ms) {
    this.#execute(`wait:${ms}`);
  }

  /** @param {string} action */
  #execute(action) {
    const report = this.#engine.call('act', action);
    this.script?.push(action);
    this.#take(report);
    return report;
  }

  /** @param {Report} report */
  #take(report) {
    const { recording } = this.#view;
    this.#report = report;
    // Time does not pass while the reader looks at the past, so nothing in sight is discarded.
    recording.makeRoom(Infinity);
    recording.add(report.events);
    // All clocks begin at 0, so the times of the recording are those of the report.
    recording.release(report.now);
    for (const outcome of report.outcomes) {
      this.#clients.get(outcome.request)?.(outcome);
      this.#clients.delete(outcome.request);
    }
    this.#showPresent();
  }

  #showPresent() {
    const view = this.#view;
    const isStopped = this.time === 'stopped';
    view.undelivered = isStopped ? this.#undelivered() : undefined;
    if (isStopped) view.player.goToEnd();
    view.refresh();
  }

  #undelivered() {
    const { messages } = this.#view.recording.history;
    const found = this.#report?.in_flight.flatMap(([from, to, sent]) =>
      between(messages, sent - 1, sent).filter((one) => one.from === from && one.to === to),
    );
    return [...new Set(found)].filter(({ received }) => received === undefined).sort((a, b) => a.t - b.t);
  }

  /** Each action has already put its events into the recording. */
  async catchUp() {}

  async next() {
    this.run(`wait:${ROUND_MS}`);
  }

  /** @param {Action} action */
  async act(action) {
    // The buttons must stay usable while a stopped cluster works on a request.
    if (REQUESTS.has(action.do) && this.time !== 'stopped') await this.#request(encodeAction(action));
    else if (action.do !== 'status') this.run(encodeAction(action));
    const { status } = this;
    if (!status) throw Failure.unsent('no cluster is started');
    return { ...status, added: action.do === 'add' ? status.nodes.at(-1)?.id : undefined };
  }

  /** @param {number} id @param {string} key @param {string} value */
  async write(id, key, value) {
    await this.#request(`set:${id}:${encodeText(key)}:${encodeText(value)}`);
  }

  /** @param {number} id @param {string} key */
  read(id, key) {
    return this.#request(`get:${id}:${encodeText(key)}`);
  }

  /** Returns the value in the response. If the cluster is stopped, that takes the reader's steps. @param {string} action */
  async #request(action) {
    const { latest_request: request, outcomes } = this.run(action);
    /** @type {Outcome | Promise<Outcome>} */
    const outcome =
      outcomes.find((one) => one.request === request) ?? new Promise((answer) => this.#clients.set(request, answer));
    while (this.#clients.has(request) && this.time !== 'stopped') await this.next();
    const { value, error, maybe_applied } = await outcome;
    if (error !== null) throw new Failure(error, undefined, maybe_applied);
    return value;
  }
}
