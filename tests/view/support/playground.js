// The playground's file, its cluster without a browser, and a student who plays with it at random.

import { readFileSync } from 'node:fs';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { carryOut } from '../../../crates/server/view/page/live/choices.js';
import { Cluster } from '../../../crates/server/view/page/live/cluster.js';
import { Failure } from '../../../crates/server/view/page/live/nodes.js';
import { menuOf } from '../../../crates/server/view/page/live/offers.js';
import { motionAt } from '../../../crates/server/view/page/model/motion.js';
import { Player } from '../../../crates/server/view/page/model/player.js';
import { Recording } from '../../../crates/server/view/page/model/recording.js';
import { Engine } from '../../../crates/server/view/page/playground/engine.js';
import { parseLink } from '../../../crates/server/view/page/playground/link.js';
import { Simulation } from '../../../crates/server/view/page/playground/simulation.js';
import { pickOf } from '../../../crates/server/view/page/text/explanations.js';
import { Reader } from './browser.js';

export const COMMITTED = fileURLToPath(new URL('../../../docs/playground.html', import.meta.url));
/** PLAYGROUND names a fresh build to test instead of the committed file. */
export const FILE = process.env.PLAYGROUND ?? COMMITTED;
export const { module, mutants, excerpts } = JSON.parse(
  readFileSync(FILE, 'utf8').match(/application\/json">([^<]*)/)[1],
);

export const SCREENS = {
  phone: { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true },
  projector: { viewport: { width: 1024, height: 768 } },
};

/** Opens the file from the disk, without a network. */
export async function openPlayground(test, browser, fragment, { file = FILE, ...options } = {}) {
  const reader = await Reader.open(test, browser, pathToFileURL(file).href + fragment, { offline: true, ...options });
  await reader.sees('#stories', /A write/);
  return reader;
}

/** Runs a link. */
export async function clusterOf(link) {
  const recording = new Recording();
  const view = { recording, player: new Player(recording, true), picked: '', refresh() {} };
  const simulation = new Simulation(view, await Engine.load(module));
  const { setup, actions } = parseLink(link);
  simulation.start(setup);
  await simulation.runAll(actions);
  return new Cluster(view, simulation);
}

export class Student {
  #state;

  constructor(cluster, seed) {
    this.cluster = cluster;
    this.#state = (seed * 2_654_435_761) % 2_147_483_647;
  }

  /** Returns a number from 0 to 1. */
  random() {
    this.#state = (this.#state * 48_271) % 2_147_483_647;
    return this.#state / 2_147_483_647;
  }

  oneOf(items) {
    return items[Math.floor(this.random() * items.length)];
  }

  /** Stops the replay of the last action somewhere, or watches it to its end. */
  watch() {
    const { player } = this.cluster.view;
    const { film } = this.cluster.history;
    const start = film.at(player.t);
    if (this.random() < 0.4) player.goToEnd();
    else player.seek(film.timeAt(start + this.random() * (film.length - start)));
  }

  /** Everything in the picture that can be clicked, by its kind. */
  picks() {
    const { recording, player } = this.cluster.view;
    const world = recording.history.worldAt(player.t);
    const ids = world.shown().map(({ id }) => id);
    return {
      servers: ids.map((id) => `server:${id}`),
      links: ids.flatMap((a) => ids.filter((b) => a < b).map((b) => `link:${a}:${b}`)),
      messages: motionAt(recording, world, player.t, false).flights.map(({ message }) => pickOf(message)),
      entries: world
        .shown()
        .flatMap(({ id, log }) => log.slice(-3).map(({ index }) => `entry:${id}:${index}:${index}`)),
      progress: ids.map((id) => `progress:${id}`),
    };
  }

  /** Sends a request, or clicks through the menus to a fault. */
  async act() {
    const { cluster } = this;
    if (this.random() < 0.3) return this.#request();

    const { servers, links, messages } = this.picks();
    let choice = {
      do: 'pick',
      pick: this.oneOf(this.oneOf([servers, servers, servers, links, messages, messages, []])),
    };
    while (choice.do === 'pick') {
      cluster.view.picked = choice.pick ?? '';
      [, choice] = this.oneOf(menuOf(cluster).offers);
    }
    // A server may refuse a request, but every other offer must be possible.
    const isRequest = ['add', 'remove', 'transfer', 'snapshot'].includes(choice.do);
    await carryOut(choice, cluster).catch((error) => {
      if (!isRequest || !(error instanceof Failure)) throw new Error(`${JSON.stringify(choice)}: ${error.stack}`);
    });
  }

  async #request() {
    const { cluster } = this;
    const from = await cluster.branch();
    const id = this.oneOf([...cluster.backend.writable, cluster.world.leader()?.id ?? 1]);
    if (this.random() < 0.8) await cluster.write(id, 'x', String(from));
    else await cluster.backend.read(id, 'x').catch(String);
    cluster.replay(from);
  }
}
