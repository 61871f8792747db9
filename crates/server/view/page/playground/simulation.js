// Simulated servers as the backend of the page. Their time passes only when something here lets it.

/** @import {Backend} from '#live/cluster' */
/** @import {Action} from '#live/control' */
/** @import {Event} from '#model/format' */
/** @import {Engine, Outcome, Report} from '#playground/engine' */
/** @import {Commentary} from '#text/narrator' */
/** @import {View} from '#view' */
import { Failure } from '#live/nodes';
import { isOnItsWay } from '#model/messages';
import { between, countUntil } from '#model/sorted';
import { encodeAction, encodeText, exactly, waitOf } from '#playground/link';
import { Responses } from '#playground/responses';
import { ACTION_TIME, Script } from '#playground/script';

/** The virtual time of a round. Nobody waits for it: the reader sees the replay. */
const ROUND_MS = 50;
/** A script's waits run in pieces of this virtual time, and the browser gets a turn after this much real time. */
const PIECE_MS = 1_000;
const BUSY_MS = 100;
/** These actions are requests to a server, which may refuse them. */
const REQUESTS = new Set(['remove', 'transfer', 'snapshot']);

/** @implements {Backend} */
export class Simulation {
  /** @type {'virtual' | 'stopped'} */
  time = 'virtual';
  /** Absent while the page shows a recording instead. @type {Script | undefined} */
  script;
  key = 'x';
  /** Called before the future is replaced by another. @type {(undone: number) => void} with the number of its actions */
  onRewind = () => {};
  #view;
  #engine;
  /** @type {Report | undefined} */
  #report;
  /** Who waits for each request. @type {Map<number, (outcome: Outcome) => void>} */
  #clients = new Map();
  #responses = new Responses();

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
    this.script = new Script(setup, report.now);
    this.#take(report);
    this.setTime('virtual');
  }

  /** Makes a time the present, for an action of the reader. @param {number} t */
  async rewind(t) {
    const count = (/** @type {string[]} */ all) => all.filter((action) => !/^(wait|step)/.test(action)).length;
    if (this.script) this.onRewind(count(this.script.upTo(Infinity)) - count(this.#actionsUpTo(t)));
    await this.returnTo(t);
  }

  /** Runs the script again, up to a time. @param {number} t */
  async returnTo(t) {
    const { script, time } = this;
    const { followed, remark } = this.#view;
    if (!script) return;

    const actions = this.#actionsUpTo(t);
    this.start(script.setup);
    await this.runAll(actions);
    this.setTime(time);
    Object.assign(this.#view, { followed, remark });
  }

  /** @param {number} t */
  #actionsUpTo(t) {
    // The times of events are rounded down, so one that is shown may lie up to a microsecond later.
    const { events } = this.#view.recording.history;
    const latest = events[countUntil(events, t) - 1]?.t ?? -1;
    return this.script?.upTo(Math.max(Math.floor(t), latest + 1)) ?? [];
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
    Object.assign(this.#view, { picked: '', followed: undefined, undelivered: undefined, remark: undefined });
    this.#view.player.lines = undefined;
    this.#clients.clear();
    this.#responses = new Responses();
  }

  /** @param {'virtual' | 'stopped'} time */
  setTime(time) {
    this.time = time;
    this.#view.player.isLive = time !== 'stopped';
    this.#view.player.goToEnd();
    this.#showPresent();
  }

  /** Executes an action as a link has it. @param {string} action */
  run(action) {
    const lost = action.startsWith('lose:') && this.#lostBy(action);
    const report = this.#engine.call('act', action);
    if (lost) {
      const { t: sent, from: node, to: peer, body: message } = lost;
      const t = report.now - ACTION_TIME;
      report.events.push({ t, node, type: 'lost', peer, message, reason: 'it was dropped', sent });
    }

    this.script?.push(action, report.now);
    this.#take(report);
    return report;
  }

  /** @param {string} action such as `lose:Heartbeat:1to2:30000` */
  #lostBy(action) {
    const { messages, end } = this.#view.recording.history;
    const sent = Number(action.split(':').at(-1));
    const message = between(messages, sent - 1, sent).find(
      (one) =>
        isOnItsWay(one, end) &&
        action === encodeAction({ do: 'lose', message: one.body.kind, link: [one.from, one.to], sent }),
    );
    if (!message) throw Failure.unsent('that message is not on its way');
    return message;
  }

  /** Returns the time of the first action that is not a wait, or else 0. @param {string[]} actions */
  async runAll(actions) {
    let firstAction;
    let busySince = performance.now();
    for (const action of actions.flatMap(inPieces)) {
      if (waitOf(action) === undefined) firstAction ??= this.#report?.now;
      try {
        this.run(action);
      } catch (error) {
        throw new Error(`at “${action.slice(0, 40)}”, ${error instanceof Error && error.message}`);
      }
      if (performance.now() - busySince < BUSY_MS) continue;

      this.#view.isFrozen = true;
      await new Promise((resolve) => setTimeout(resolve));
      this.#view.isFrozen = false;
      busySince = performance.now();
    }
    return firstAction ?? 0;
  }

  /** Lets time pass, unless the cluster is stopped or a recording is shown. @param {number} ms */
  idle(ms) {
    if (this.script && this.time !== 'stopped') this.run(`wait:${ms}`);
  }

  /** @param {Report} report */
  #take(report) {
    const { recording } = this.#view;
    this.#report = report;
    // Time does not pass while the reader looks at the past, so nothing in sight is discarded.
    recording.makeRoom(Infinity);
    recording.add(report.events.flatMap((event) => this.#responses.separate(event)));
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
    return [...new Set(found)]
      .filter(({ received, dropped }) => (received ?? dropped) === undefined)
      .sort((a, b) => a.t - b.t);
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

/** Divides a long wait. @param {string} action */
function inPieces(action) {
  const ms = waitOf(action);
  if (ms === undefined) return [action];
  return [...Array(Math.floor(ms / PIECE_MS)).fill(`wait:${PIECE_MS}`), `wait:${exactly(ms % PIECE_MS)}`];
}
