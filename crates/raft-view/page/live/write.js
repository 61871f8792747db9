// The write box: sets or reads a key through any server, and replays what follows from that request.

/** @import {Cluster} from '#live/cluster' */
import { element, show } from '#draw/dom';
import { html } from '#text/markup';
import { quoted } from '#text/words';

const TIMEOUT_MS = 3_000;
/** The replay does not wait longer for a slow follower. */
const MAX_ROUNDS = 10;

export class WriteBox {
  #cluster;
  #form = element('write', HTMLFormElement);
  #isBusy = false;

  /** @param {Cluster} cluster */
  constructor(cluster) {
    this.#cluster = cluster;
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
    const { writable: ids, home } = this.#cluster.backend;
    this.#form.hidden = !isOffered || ids.length === 0;
    const select = element('through', HTMLSelectElement);
    if (ids.join() === [...select.options].map(({ value }) => value).join()) return;
    const chosen = ids.includes(Number(select.value)) ? Number(select.value) : home;
    select.replaceChildren(...ids.map((id) => new Option(`n${id}`, String(id), false, id === chosen)));
  }

  /** @param {number} id @param {string} key */
  async #read(id, key) {
    const cluster = this.#cluster;
    Object.assign(cluster.view, { picked: '', followed: undefined });
    show('remark', html`<p>Reading through n${id}…</p>`);
    const from = await cluster.now();
    const outcome = await cluster.backend.read(id, key).then(
      (value) =>
        html`n${id} has read ${quoted(key)}: it ${value === null ? 'does not exist' : html`is ${quoted(value)}`}.`,
      (failure) => html`The read through n${id} failed: “${failure.message}”.`,
    );
    await cluster.now();
    show('remark', html`<p>${outcome}</p>`);
    cluster.replay(from);
  }

  /** @param {number} id @param {string} key @param {string} value */
  async #write(id, key, value) {
    const cluster = this.#cluster;
    Object.assign(cluster.view, { picked: '', followed: { key } });
    show('remark', html`<p>Writing through n${id}…</p>`);
    const from = await cluster.now();
    const failure = await cluster.write(id, key, value, TIMEOUT_MS);
    await cluster.now();
    const index = cluster.world.leader()?.commit ?? 0;
    // The followers learn of the commit with the next heartbeat, or later if a message is lost.
    await cluster.until(() => failure || cluster.hasSpread(index), MAX_ROUNDS);

    const request = cluster
      .eventsSince('request', from)
      .find((one) => one.node === id && (one.command?.key ?? key) === key);
    const isTold = request && cluster.history.moments.some(({ t }) => t === request.t);
    const outcome = failure
      ? html`The write through n${id} failed: “${failure.message}”. It
        ${failure.maybeApplied ? 'may still be' : 'was not'} applied.`
      : html`n${id} has set ${quoted(key)} to ${quoted(value)}.`;
    show(
      'remark',
      html`<p>${outcome} ${!isTold && !failure && 'The cluster is too busy to follow a single write.'}</p>`,
    );
    if (isTold) cluster.replay(request.t - 1);
    cluster.view.refresh();
  }
}
