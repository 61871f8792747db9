// The fault buttons: each injects its fault, waits for the consequences, and replays them.

/** @import {Cluster} from '#live/cluster' */
/** @import {Action, Link} from '#live/control' */
/** @import {Choice} from '#live/offers' */
import { attributeAt, element, show } from '#draw/dom';
import { offersIn } from '#live/offers';
import { html } from '#text/markup';

/** How many maximum election timeouts the cluster gets to settle after a fault, before the replay starts anyway. */
const AFTERMATH = 6;
/** If no server is left, the cluster's time stands still. */
const MAX_ROUNDS = 40;

export class Faults {
  #cluster;
  #isBusy = false;

  /** @param {Cluster} cluster */
  constructor(cluster) {
    this.#cluster = cluster;
    element('faults').addEventListener('click', (event) => {
      const choice = attributeAt(event, 'data-choice');
      if (choice && !this.#isBusy) this.#choose(JSON.parse(choice));
    });
  }

  /** @param {boolean} isOffered */
  draw(isOffered) {
    const { world, view, backend } = this.#cluster;
    const { status, home, isEncrypted, time } = backend;
    const offers = isOffered && status ? offersIn({ status, world, picked: view.picked, home, isEncrypted, time }) : [];
    const buttons = offers.map(
      ([title, choice]) =>
        html`<button type="button" data-choice="${JSON.stringify(choice)}"
          aria-disabled="${String(this.#isBusy)}">${title}</button>`,
    );
    show('faults', html`${buttons}`);
  }

  /** @param {Choice} choice */
  async #choose(choice) {
    const { view } = this.#cluster;
    this.#isBusy = true;
    // The reader of a stopped cluster may be in the middle of a write.
    if (!this.#cluster.isStopped) view.followed = undefined;
    show('remark', html``);
    try {
      if (choice.do === 'pick') view.picked = choice.pick;
      else if (choice.do === 'withhold') await this.#replayAftermath(() => this.#withhold(choice.links));
      else if (choice.do === 'drop' && choice.message !== 'heartbeat') await this.#awaitWrite(choice);
      else await this.#replayAftermath(async () => (await this.#cluster.act(choice)).added);
    } catch (error) {
      show('remark', html`<p>That failed: ${error instanceof Error && error.message}.</p>`);
    }
    this.#isBusy = false;
    view.refresh();
  }

  /** @param {() => Promise<number | undefined>} inject returns the ID of the server that it has added, if any */
  async #replayAftermath(inject) {
    const cluster = this.#cluster;
    const from = await cluster.now();
    const added = await inject();
    const injected = await cluster.now();
    const isOver = () => {
      const timeouts = (cluster.history.end - injected) / cluster.view.recording.timing.max;
      const members = cluster.settledLeader()?.members;
      if (added) return members?.voters.includes(added) && !members.old_voters;
      // A cut or a pause has no consequence before an election timeout has passed.
      return timeouts > (members ? 1.5 : AFTERMATH);
    };
    await cluster.until(isOver, MAX_ROUNDS);
    cluster.replay(from);
  }

  /**
   * Nothing can set the timer of a real server, so this withholds the leader's messages until the timers run out.
   * @param {Link[]} links from the leader to followers
   */
  async #withhold(links) {
    const cluster = this.#cluster;
    await cluster.act({ do: 'cut', links });
    await cluster.until(() => links.every(([leader, id]) => cluster.world.server(id).leader !== leader), MAX_ROUNDS);
    await cluster.act({ do: 'heal', links });
    return undefined;
  }

  /** An idle cluster sends neither entries nor acknowledgements. @param {Extract<Action, {do: 'drop'}>} drop */
  async #awaitWrite(drop) {
    await this.#cluster.act(drop);
    const [[from, to], what] = [drop.link, drop.message === 'ack' ? 'acknowledgement' : 'entry'];
    this.#cluster.view.picked = '';
    show(
      'remark',
      html`<p>The next ${what} from n${from} to n${to} will be dropped. Write a key to see it happen.</p>`,
    );
  }
}
