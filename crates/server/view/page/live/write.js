// The write box: sets or reads a key through any server, and replays what follows from that request.

/** @import {Cluster} from '#live/cluster' */
/** @import {EventOf} from '#model/format' */
/** @import {Markup} from '#text/markup' */
import { element } from '#draw/dom';
import { defaultServer } from '#live/offers';
import { names } from '#model/following';
import { html } from '#text/markup';
import { quoted } from '#text/words';

const TIMEOUT_MS = 3_000;
/** The replay does not wait longer for a slow follower. */
const MAX_ROUNDS = 10;
const UNTOLD = 'The page cannot replay this write: other writes crowd it out, or its events are missing.';

/** Only root sees keys. @type {(request: EventOf<'request'>, key: string) => boolean} */
const mayBeWriteOf = ({ kind, command }, key) =>
  kind === 'write' && (command?.key === undefined || names(command, key));

export class WriteBox {
  #cluster;
  #form = element('write', HTMLFormElement);
  #isBusy = false;
  /** The server that the reader has chosen. */
  #chosen = 0;

  /** @param {Cluster} cluster */
  constructor(cluster) {
    this.#cluster = cluster;
    element('through').addEventListener('input', () => {
      this.#chosen = Number(element('through', HTMLSelectElement).value);
    });
    this.#form.addEventListener('focusin', () => cluster.view.onPick());
    this.#form.addEventListener('submit', async (event) => {
      event.preventDefault();
      if (this.#isBusy) return;
      const [key, value, node] = ['key', 'value', 'node'].map((name) => String(new FormData(this.#form).get(name)));
      // A stopped cluster answers only after many steps, and takes other requests meanwhile.
      this.#isBusy = !cluster.isStopped;
      if (event.submitter?.getAttribute('value') === 'read') await this.#read(Number(node), key);
      else await this.#write(Number(node), key, value);
      this.#isBusy = false;
    });
  }

  /** @param {boolean} isOffered */
  draw(isOffered) {
    const { writable: ids, home, rewind } = this.#cluster.backend;
    this.#form.hidden = !isOffered || ids.length === 0;
    const select = element('through', HTMLSelectElement);
    const isListed = ids.join() === [...select.options].map(({ value }) => value).join();
    if (!isListed) select.replaceChildren(...ids.map((id) => new Option(`n${id}`, String(id))));

    const { history, view } = this.#cluster;
    // Real servers get a request in the present, whatever moment is shown.
    const world = rewind ? history.worldAt(view.player.t) : history.world;
    const shown = Number(select.value);
    const id = ids.includes(this.#chosen) ? this.#chosen : defaultServer(world, ids, { home, shown });
    if (id && id !== shown) select.value = String(id);
  }

  /** @param {Markup} text @param {number} id the server that was asked @param {number} from */
  #report(text, id, from) {
    const response = this.#cluster.eventsSince('response', from).find(({ node }) => node === id);
    this.#cluster.view.remark = { text, t: response?.t };
  }

  /** @param {number} id @param {string} key */
  async #read(id, key) {
    const cluster = this.#cluster;
    cluster.view.pick('');
    Object.assign(cluster.view, { followed: undefined, remark: { text: html`Reading through n${id}…` } });
    const from = await cluster.branch();
    const outcome = await cluster.backend.read(id, key).then(
      (value) =>
        html`n${id} has read ${quoted(key)}: it ${value === null ? 'does not exist' : html`is ${quoted(value)}`}.`,
      (failure) => html`The read through n${id} failed: “${failure.message}”.`,
    );
    await cluster.now();
    cluster.rest();
    this.#report(outcome, id, from);
    cluster.replay(from);
  }

  /** @param {number} id @param {string} key @param {string} value */
  async #write(id, key, value) {
    const cluster = this.#cluster;
    cluster.view.pick('');
    // The replays of earlier writes keep their values.
    const { followed } = cluster.view;
    const readings = followed?.key === key ? followed.readings : undefined;
    Object.assign(cluster.view, { followed: { key, readings }, remark: { text: html`Writing through n${id}…` } });
    const from = await cluster.branch();
    const failure = await cluster.write(id, key, value, TIMEOUT_MS);
    await cluster.now();
    const index = cluster.world.leader()?.commit ?? 0;
    // The followers learn of the commit with the next heartbeat, or later if a message is lost.
    await cluster.until(() => failure || cluster.hasSpread(index), MAX_ROUNDS);
    cluster.rest();

    const request = cluster.eventsSince('request', from).find((one) => one.node === id && mayBeWriteOf(one, key));
    const isTold = request && cluster.history.moments.some(({ t }) => t === request.t);
    const outcome = failure
      ? html`The write through n${id} failed: “${failure.message}”.
        ${failure.maybeApplied ? 'Its client cannot know whether it takes effect' : 'It was not applied'}.`
      : html`n${id} has set ${quoted(key)} to ${quoted(value)}.`;
    const isUntold = !isTold && !failure && cluster.backend.time === 'real';
    this.#report(html`${outcome} ${isUntold && UNTOLD}`, id, from);
    if (request && !isUntold) cluster.replay(request.t - 1);
    cluster.view.refresh();
  }
}
