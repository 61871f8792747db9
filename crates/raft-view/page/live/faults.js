// The fault buttons. They act on the server or link that is picked, else on the leader.

/** @import {Cluster} from '#live/cluster' */
/** @import {Action, Status} from '#live/control' */
import { attributeAt, element, show } from '#draw/dom';
import { linksBetween } from '#live/control';
import { html } from '#text/markup';

/** @typedef {[title: string, action: Action]} Offer */

/** Long enough to see, and short enough for a leader to keep its majority. */
const DELAY_MS = 40;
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
      const action = attributeAt(event, 'data-action');
      if (action && !this.#isBusy) this.#inject(JSON.parse(action));
    });
  }

  /** @param {boolean} isOffered */
  draw(isOffered) {
    const status = isOffered ? this.#cluster.control?.status : undefined;
    const buttons = (status ? this.#offers(status) : []).map(
      ([title, action]) =>
        html`<button type="button" data-action="${JSON.stringify(action)}"
          aria-disabled="${String(this.#isBusy)}">${title}</button>`,
    );
    show('faults', html`${buttons}`);
  }

  /** @param {Status} status @returns {Offer[]} */
  #offers(status) {
    const { view, world } = this.#cluster;
    const [kind, a, b] = view.picked.split(':');
    /** @type {Offer[]} */
    const repairs = status.nodes.flatMap(({ id, process }) => {
      if (process === 'running') return [];
      return [process === 'down' ? [`Restart n${id}`, { do: 'restart', id }] : [`Resume n${id}`, { do: 'resume', id }]];
    });
    if (status.cut.length + status.delayed.length > 0) repairs.push(['Heal links', { do: 'heal' }]);
    if (kind === 'link') return [...linkOffers(Number(a), Number(b), status), ...repairs];

    const running = status.nodes.filter(({ process }) => process === 'running').map(({ id }) => id);
    const id = kind === 'server' ? Number(a) : (world.leader()?.id ?? running[0]);
    if (!running.includes(id)) return repairs;
    const links = linksBetween(
      [id],
      status.nodes.map((node) => node.id),
    );
    /** @type {Offer[]} */
    const offers = [
      [`Kill n${id}`, { do: 'kill', id }],
      [`Pause n${id}`, { do: 'pause', id }],
    ];
    if (links.length > 0) offers.push([`Cut off n${id}`, { do: 'cut', links }]);
    if (repairs.length > 0) return [...offers, ...repairs];
    if (kind !== 'server') return [...offers, ['Add a server', { do: 'add' }]];
    // The members serve their events only to the page of a member.
    return id === this.#cluster.feed.home.header?.node ? offers : [...offers, [`Remove n${id}`, { do: 'remove', id }]];
  }

  /** @param {Action} action */
  async #inject(action) {
    const cluster = this.#cluster;
    this.#isBusy = true;
    cluster.view.followed = undefined;
    show('remark', html``);
    try {
      const from = await cluster.now();
      const { added } = await cluster.act(action);

      const isOver = () => {
        const timeouts = (cluster.history.end - from) / cluster.view.recording.timing.max;
        const members = cluster.settledLeader()?.members;
        if (added) return members?.voters.includes(added) && !members.old_voters;
        // A cut or a pause has no consequence before an election timeout has passed.
        return timeouts > (members ? 1.5 : AFTERMATH);
      };
      await cluster.until(isOver, MAX_ROUNDS);
      cluster.replay(from);
    } catch (error) {
      show('remark', html`<p>That failed: ${error instanceof Error && error.message}.</p>`);
    }
    this.#isBusy = false;
    cluster.view.refresh();
  }
}

/** @param {number} a @param {number} b @param {Status} status @returns {Offer[]} */
function linkOffers(a, b, { cut }) {
  const links = linksBetween([a], [b]).filter((link) => !cut.some((other) => String(other) === String(link)));
  /** @type {Offer[]} */
  const oneWay = links.map((link) => [`Cut n${link[0]} to n${link[1]}`, { do: 'cut', links: [link] }]);
  if (links.length < 2) return oneWay;
  return [['Cut both ways', { do: 'cut', links }], ...oneWay, ['Delay', { do: 'delay', ms: DELAY_MS, links }]];
}
