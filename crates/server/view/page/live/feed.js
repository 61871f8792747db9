// Keeps a recording up to date: polls every member in rounds, and goes on without those that do not respond.

/** @import {Control} from '#live/control' */
/** @import {Nodes} from '#live/nodes' */
/** @import {Player} from '#model/player' */
/** @import {Recording} from '#model/recording' */
import { Source } from '#live/source';

/** Between the end of a round and the next. Each poll costs a server some time. */
const INTERVAL_MS = 200;
/** How long a round waits for a response. */
const PATIENCE_MS = 1_500;

/** @type {(ms: number) => Promise<void>} */
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** An address as `location.host` would have it: without the default port. @param {string} address */
const hostOf = (address) => (URL.canParse(`http://${address}`) ? new URL(`${location.protocol}//${address}`).host : '');

export class Feed {
  /** The server that served the page. */
  home;
  /** By node ID. @type {Map<number, Source>} */
  sources = new Map();
  /** Whether polling has stopped because the reader looks at events that it would push out. */
  isFull = false;
  #recording;
  #player;
  #nodes;
  #control;
  /** Who waits for the next round. @type {(() => void)[]} */
  #waiting = [];
  #hurry = () => {};

  #isHurried = false;
  #isControlPending = false;

  /** @param {Recording} recording @param {Player} player @param {Nodes} nodes @param {Control | undefined} control */
  constructor(recording, player, nodes, control) {
    this.#recording = recording;
    this.#player = player;
    this.#nodes = nodes;
    this.#control = control;
    this.home = new Source(nodes, location.host, false);
  }

  /** Polls for ever, while the page is visible. @param {() => void} onRound */
  async run(onRound) {
    for (;;) {
      while (document.hidden)
        await new Promise((resolve) => document.addEventListener('visibilitychange', resolve, { once: true }));
      const waiting = this.#waiting.splice(0);
      this.#isHurried = false;
      this.isFull = !this.#recording.makeRoom(this.#player.t);
      if (!this.isFull) await this.#round();
      // The first round only finds the members, and would flash a cluster of one.
      if (!this.#isHurried) onRound();
      for (const resolve of waiting) resolve();
      if (this.#isHurried) continue;
      await new Promise((resolve) => {
        this.#hurry = () => resolve(undefined);
        setTimeout(resolve, INTERVAL_MS);
      });
    }
  }

  /** Resolves after the next round. @returns {Promise<void>} */
  next() {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Starts a round now, and resolves when the recording has everything that happened before. */
  catchUp() {
    for (const source of this.all()) source.retryNow();
    this.#isHurried = true;
    this.#hurry();
    return this.next();
  }

  /** Every server that is polled. */
  all() {
    return [...new Set([this.home, ...this.sources.values()])];
  }

  async #round() {
    const began = performance.now();
    const isStopped = (/** @type {Source} */ source) =>
      ['down', 'paused'].includes(this.#control?.processOf(source.address) ?? '');
    const polls = this.all().map((source) => (isStopped(source) ? undefined : source.poll()));
    await Promise.race([Promise.all([...polls, this.#pollControl()]), sleep(PATIENCE_MS)]);

    const recording = this.#recording;
    recording.add(this.all().flatMap((source) => source.take()));
    if (recording.origin !== undefined) recording.add(this.#control?.takeFaults(recording.origin) ?? []);
    const responsive = this.all().filter((source) => source.respondedAt >= began);
    for (const source of this.all()) {
      if (responsive.includes(source)) source.isSilent = false;
      // A kill or a pause explains the silence better than a gap.
      else if (!isStopped(source)) this.#reportSilence(source);
    }
    const headers = responsive.flatMap(({ header }) => header ?? []);
    // Up to the earliest response, no event of these servers is missing.
    recording.release(Math.min(...headers.map(({ node, t }) => recording.timeOf(node, t))));
    if (headers.length > 0) this.#followMembers(headers.flatMap(({ addresses }) => Object.entries(addresses)));
  }

  async #pollControl() {
    const control = this.#control;
    if (!control || this.#isControlPending) return;
    this.#isControlPending = true;
    await control.send({ do: 'status' }).catch(() => {
      control.status = undefined;
    });
    this.#isControlPending = false;
  }

  /** @param {Source} source */
  #reportSilence(source) {
    if (source.isSilent || !source.header) return;
    source.isSilent = true;
    this.#recording.add([{ t: source.header.t, node: source.header.node, type: 'gap', reason: 'missed' }]);
  }

  /** @param {[string, string][]} members IDs and addresses */
  #followMembers(members) {
    const addresses = new Map(members.map(([id, address]) => [Number(id), address]));
    const isFirst = this.sources.size === 0;
    // Members respond only to the page of a member. People type `localhost` for one that advertises 127.0.0.1.
    const hosts = [location.host, location.host.replace(/^localhost:/, '127.0.0.1:')];
    const isPageOfMember = [...addresses.values()].some((address) => hosts.includes(hostOf(address)));
    // The browser reaches the page's own server by the address that it used, whatever that server advertises.
    if (this.home.header) this.sources.set(this.home.header.node, this.home);
    for (const [id, source] of this.sources) {
      if (source === this.home || addresses.get(id) === source.address) continue;
      this.#reportSilence(source);
      this.sources.delete(id);
    }
    for (const [id, address] of addresses) {
      if (this.sources.has(id) || !URL.canParse(`http://${address}`)) continue;
      const source = new Source(this.#nodes, address, !isFirst);
      // The browser reaches every node of a cluster that it has the controls of.
      if (!this.#control) source.relay = { id, isOnlyWay: !isPageOfMember };
      this.sources.set(id, source);
      this.#isHurried = true;
    }
  }
}
