// The playground: opens the experiment in the address, keeps the address current, and gives the reader the clock.

/** @import {Mutants} from '#playground/rules' */
/** @import {Part} from '#text/markup' */
/** @import {View} from '#view' */
import { attributeAt, element, show } from '#draw/dom';
import { Cluster } from '#live/cluster';
import { Panel } from '#live/panel';
import { Engine } from '#playground/engine';
import { LIMITS, parseLink, waitOf } from '#playground/link';
import { ruleStories } from '#playground/rules';
import { Simulation } from '#playground/simulation';
import { STORIES } from '#stories/guide';
import { html } from '#text/markup';
import { chip, quoted } from '#text/words';

const FIRST_SETUP = 'seed=1&servers=3';
const SIZES = [3, 5, 7];
/** How often an idle cluster advances, and the address may change. Browsers limit the latter. */
const TICK_MS = 200;
/** A link's waits run in pieces of this virtual time, and the page gets a turn after this much real time. */
const PIECE_MS = 1_000;
const BUSY_MS = 100;
/** Far more than a first election takes. */
const ELECTION_ROUNDS = 100;

const WELCOME = html`<p>These servers run raftd’s real code inside this page, on a simulated network. Raft makes them
  agree on one log of writes. If you are new to Raft, begin with the story <em>A write</em>. Click anything
  to have it explained.</p>`;

/** @type {(error: unknown) => string} */
const messageOf = (error) => (error instanceof Error ? error.message : String(error));

/** @param {View} view */
export async function openPlayground(view) {
  addEventListener('hashchange', () => location.reload());
  /** @type {{module: string, mutants: Mutants}} */
  const { module, mutants } = JSON.parse(element('cluster').textContent);
  const engine = await Engine.load(module).catch((error) => {
    show('trouble', html`The playground needs a current browser with WebAssembly turned on: ${messageOf(error)}.`);
  });
  if (engine) await new Playground(view, engine, mutants).open(location.hash);
}

class Playground {
  #view;
  #engine;
  #simulation;
  #cluster;
  #panel;
  /** An action of the reader would change the experiment that is being run again. */
  #isOpening = true;
  /** What is wrong with the link, until the reader acts. @type {Part} */
  #complaint;

  /** @param {View} view @param {Engine} engine @param {Mutants} mutants */
  constructor(view, engine, mutants) {
    this.#view = view;
    this.#engine = engine;
    this.#simulation = new Simulation(view, engine);
    this.#cluster = new Cluster(view, this.#simulation);
    this.#panel = new Panel(this.#cluster, [STORIES, ruleStories(this.#simulation, mutants)]);
    this.#panel.guide.onOpen = () => this.#simulation.setTime('virtual');
    // On a phone, only the arrows are in reach while the servers are in sight.
    view.player.onStepBeyond = () => (this.#cluster.isStopped ? this.#step() : view.player.goToEnd());
    view.drawExtras = () => this.#draw();
    element('time').addEventListener('click', (event) => this.#choose(attributeAt(event, 'data-time')));
  }

  /** @param {string} fragment */
  async open(fragment) {
    try {
      await this.#follow(parseLink(fragment));
    } catch (error) {
      this.#complaint = html`This link cannot be opened: ${messageOf(error)}. Here is a new cluster instead.`;
      if (!this.#engine.hasCrashed) await this.#startAnew(FIRST_SETUP);
    }
    this.#isOpening = false;
    // The address stays as it came until the reader acts.
    this.#simulation.isTouched = false;
    this.#view.refresh();
    setInterval(() => this.#tick(), TICK_MS);
  }

  /** @param {ReturnType<typeof parseLink>} link */
  async #follow({ setup, actions, t, isStopped, story }) {
    const isBare = actions.length === 0 && !isStopped;
    if (isBare) await this.#startAnew(setup || FIRST_SETUP);
    else this.#simulation.start(setup || FIRST_SETUP);
    const firstAction = await this.#runAll(actions);

    const key = this.#cluster.eventsSince('request', 0).findLast(({ command }) => command?.key)?.command?.key;
    if (key) this.#view.followed = { key };
    if (isBare) show('remark', WELCOME);
    if (isStopped) this.#simulation.setTime('stopped');
    if (story !== undefined) this.#panel.guide.openNamed(story);
    else if (t !== undefined) this.#view.player.seek(t);
    else if (!isBare) this.#cluster.replay(firstAction);
  }

  /** Returns the time of the first action that is not a wait, or else 0. @param {string[]} actions */
  async #runAll(actions) {
    let firstAction;
    let busySince = performance.now();
    for (const action of actions.flatMap(inPieces)) {
      if (waitOf(action) === undefined) firstAction ??= this.#cluster.history.end;
      try {
        this.#simulation.run(action);
      } catch (error) {
        throw new Error(`at “${action.slice(0, 40)}”, ${messageOf(error)}`);
      }
      if (performance.now() - busySince < BUSY_MS) continue;
      await new Promise((resolve) => setTimeout(resolve));
      busySince = performance.now();
    }
    return firstAction ?? 0;
  }

  /** Starts a cluster, and runs it until it has a leader. @param {string} setup */
  async #startAnew(setup) {
    this.#simulation.start(setup);
    await this.#cluster.until(() => this.#cluster.settledLeader(), ELECTION_ROUNDS);
  }

  #tick() {
    const simulation = this.#simulation;
    if (this.#engine.hasCrashed) return this.#view.refresh();
    if (simulation.isTouched) {
      simulation.isTouched = false;
      this.#complaint = undefined;
      if (this.#link) history.replaceState(null, '', this.#link);
      this.#view.refresh();
    }
    // Idle time would push the experiment out of the recording, and use up the hour that a link can hold.
    const isWatched = !document.hidden && !this.#view.isUnattended(performance.now());
    if (isWatched && this.#view.player.mode === 'live') simulation.idle(TICK_MS);
  }

  get #link() {
    const link = this.#simulation.script?.link;
    return link && this.#cluster.isStopped ? `${link}&stopped=1` : link;
  }

  /** @param {string | undefined} choice */
  #choose(choice) {
    if (choice === undefined) return;
    show('remark', html``);
    if (choice === 'toggle') this.#simulation.setTime(this.#cluster.isStopped ? 'virtual' : 'stopped');
    else if (choice === 'step') this.#step();
    else this.#startAnew(`seed=${Math.ceil(Math.random() * 9_999)}&servers=${choice}`);
  }

  #step() {
    this.#simulation.setTime('stopped');
    const arrival = this.#simulation.run('step').events.findLast((event) => event.type === 'receive');
    const server = (/** @type {number} */ id) => chip(this.#cluster.world.server(id));
    const remark = arrival
      ? html`Delivered ${quoted(arrival.message.kind)} from ${server(arrival.peer)} to ${server(arrival.node)}.`
      : 'No message has arrived within three seconds.';
    show('remark', html`<p>${remark}</p>`);
  }

  #draw() {
    show('trouble', html`${this.#trouble()}`);
    if (this.#isOpening) return;
    this.#panel.draw();
    show('time', html`${!this.#panel.guide.isOpen && drawTimeControls(this.#cluster.isStopped)}`);
    element('live').hidden = !this.#view.player.isLive;
    // A saved file would explain a mutant's events as if they followed the rules.
    element('save').hidden = !this.#simulation.script;
    element('link').hidden = !this.#link;
    element('link', HTMLAnchorElement).href = `${this.#link ?? '#'}&t=${this.#view.player.t}`;
  }

  /** @returns {Part} */
  #trouble() {
    if (this.#engine.hasCrashed)
      return 'The simulation has crashed. That is a bug: please report it with this address.';
    if (this.#isOpening) return 'Running the experiment in the link…';
    const isTooLong = this.#simulation.script && !this.#link;
    if (isTooLong) return `The address no longer follows this experiment: ${LIMITS}. A new cluster gets a new link.`;
    return this.#complaint;
  }
}

/** Divides a long wait. @param {string} action */
function inPieces(action) {
  const ms = waitOf(action);
  if (ms === undefined) return [action];
  return [...Array(Math.floor(ms / PIECE_MS)).fill(`wait:${PIECE_MS}`), `wait:${ms % PIECE_MS}`];
}

/** @param {boolean} isStopped */
function drawTimeControls(isStopped) {
  const sizes = SIZES.map(
    (size) => html`<button type="button" data-time="${size}" aria-label="New cluster of ${size}">${size}</button>`,
  );
  return html`<button type="button" data-time="toggle">${isStopped ? 'Run' : 'Stop'} the cluster</button>
    <button type="button" data-time="step">Deliver one message</button>
    <span class="row sizes">New cluster of ${sizes}</span>`;
}
