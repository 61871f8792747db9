// The reader's hold on virtual time: stopping the cluster, single messages, and a new cluster.
//
// Time passes only after an action, so idling fills neither the recording nor the link.

/** @import {Cluster} from '#live/cluster' */
/** @import {Simulation} from '#playground/simulation' */
import { attributeAt, element, show } from '#draw/dom';
import { pickedMessage } from '#text/explanations';
import { html } from '#text/markup';
import { quoted } from '#text/words';

const SIZES = [3, 5, 7];
/** Far more than an election takes. */
const ELECTION_ROUNDS = 40;

export class Clock {
  #cluster;
  #simulation;

  /** @param {Cluster} cluster @param {Simulation} simulation */
  constructor(cluster, simulation) {
    this.#cluster = cluster;
    this.#simulation = simulation;
    const { view } = cluster;
    view.onPick = () => this.#holdMoment();
    // On a phone, the arrows are always in reach.
    view.player.onStepBeyond = () => (cluster.isStopped ? this.#step() : view.player.goToEnd());
    element('time').addEventListener('click', (event) => this.#choose(attributeAt(event, 'data-time')));
  }

  /** Starts a cluster, and runs it until it has a leader. @param {string} setup */
  async startAnew(setup) {
    this.#simulation.start(setup);
    await this.settle();
  }

  /** Runs the cluster until it has a leader, if it can get one. */
  async settle() {
    this.#cluster.rest();
    await this.#cluster.until(() => this.#cluster.settledLeader(), ELECTION_ROUNDS);
    this.#cluster.rest();
  }

  /** The reader is about to act on the moment shown, which must not move on meanwhile. */
  #holdMoment() {
    const { player, picked, caption } = this.#cluster.view;
    if (caption) return;
    if (player.mode === 'playing') player.seek(player.t);

    // A live message is a sample from the recent past.
    const message = pickedMessage(picked, this.#cluster.history);
    if (player.mode === 'live' && message?.received) player.seek((message.t + message.received) / 2);
  }

  /** @param {string | undefined} choice */
  async #choose(choice) {
    const cluster = this.#cluster;
    if (choice === undefined) return;
    cluster.view.pick('');
    if (SIZES.includes(Number(choice)))
      return this.startAnew(`seed=${Math.ceil(Math.random() * 9_999)}&servers=${choice}`);

    const from = await cluster.branch();
    if (choice === 'step') return this.#step();
    if (choice === 'stop') return this.#simulation.setTime('stopped');

    this.#simulation.setTime('virtual');
    this.#simulation.idle(1_000);
    cluster.replay(from);
  }

  #step() {
    const arrival = this.#simulation.run('step').events.findLast((event) => event.type === 'receive');
    const text = arrival
      ? html`Delivered ${quoted(arrival.message.kind)} from n${arrival.peer} to n${arrival.node}.`
      : html`No message has arrived within three seconds.`;
    this.#cluster.view.remark = { text, t: arrival?.t };
  }

  /** @param {boolean} isOffered */
  draw(isOffered) {
    const { isStopped, view } = this.#cluster;
    const isPicked = view.picked === 'cluster';
    /** @type {[choice: string | number, title: string][]} */
    const offers = [];
    if (isStopped) offers.push(['step', 'Deliver one message'], ['run', 'Run the cluster']);
    else if (isPicked) offers.push(['stop', 'Stop the cluster'], ['run', 'Run for a second']);

    const buttons = offers.map(
      ([choice, title]) => html`<button type="button" data-time="${choice}">${title}</button>`,
    );
    const sizes = SIZES.map(
      (size) => html`<button type="button" data-time="${size}" aria-label="New cluster of ${size}">${size}</button>`,
    );
    show('time', html`${isOffered && [buttons, isPicked && html`<span class="row">New cluster of ${sizes}</span>`]}`);
  }
}
