// The fault controls of a local cluster. Their port and token come with the page's address, after the `#`.

/** @import {Event} from '#model/format' */
import { post } from '#live/nodes';

/** @typedef {[from: number, to: number]} Link */
/** @typedef {'heartbeat' | 'append' | 'ack'} MessageKind */
/**
 * Only the playground has `crash`, `timeout`, `transfer`, `snapshot` and `lose`.
 * @typedef {{do: 'status' | 'add'}
 *   | {do: 'kill' | 'restart' | 'pause' | 'resume' | 'remove', id: number}
 *   | {do: 'crash' | 'timeout' | 'transfer' | 'snapshot', id: number}
 *   | {do: 'cut' | 'heal', links?: Link[]}
 *   | {do: 'delay', ms: number, links?: Link[]}
 *   | {do: 'lose', message: string, link: Link, sent: number}
 *   | {do: 'drop', message: MessageKind, link: Link}} Action
 */
/**
 * @typedef {object} Status
 * @property {{id: number, address?: string, process: 'running' | 'paused' | 'down'}[]} nodes
 * @property {Link[]} cut
 * @property {[from: number, to: number, ms: number][]} delayed
 * @property {[from: number, to: number, message: MessageKind][]} [dropping] absent with an older supervisor
 * @property {Event[]} [faults] the latest, also those made from a terminal
 * @property {number} [added]
 */

/** Removing a member waits for the cluster. */
const TIMEOUT_MS = 60_000;

/** Returns both directions of all links between two groups. @type {(group: number[], others: number[]) => Link[]} */
export const linksBetween = (group, others) =>
  group.flatMap((a) =>
    others
      .filter((b) => !group.includes(b))
      .flatMap(
        (b) =>
          /** @type {Link[]} */ ([
            [a, b],
            [b, a],
          ]),
      ),
  );

/** Returns both directions of all links within a group. @type {(group: number[]) => Link[]} */
export const linksWithin = (group) => group.flatMap((id, i) => linksBetween([id], group.slice(i + 1)));

/** Whether `heal` has anything to do. @type {(status: Status) => boolean} */
export const hasLinkFaults = ({ cut, delayed, dropping = [] }) => cut.length + delayed.length + dropping.length > 0;

export class Control {
  /** Absent until the first response, and while there is none. @type {Status | undefined} */
  status;
  #url;
  #token;
  /** The faults that are in the recording, or from before it. @type {Set<string> | undefined} */
  #known;

  /** @param {string} port @param {string} token */
  constructor(port, token) {
    this.#url = `http://127.0.0.1:${port}/control`;
    this.#token = token;
  }

  /** @param {string} fragment of the page's address */
  static of(fragment) {
    const parameters = new URLSearchParams(fragment.slice(1));
    const [port, token] = [parameters.get('control') ?? '', parameters.get('token') ?? ''];
    return /^\d{1,5}$/.test(port) && /^\w+$/.test(token) ? new Control(port, token) : undefined;
  }

  /** @param {Action} action @returns {Promise<Status>} */
  async send(action) {
    const options = {
      headers: { Authorization: `Bearer ${this.#token}` },
      credentials: /** @type {const} */ ('omit'),
      timeoutMs: TIMEOUT_MS,
      // A page that is being closed still ends the faults of its story.
      keepalive: action.do !== 'status',
    };
    const status = JSON.parse(await post(this.#url, action, options));
    this.status = status;
    return status;
  }

  /** @param {string} address */
  processOf(address) {
    const port = new URL(`http://${address}`).port;
    return this.status?.nodes.find((node) => node.address?.endsWith(`:${port}`))?.process;
  }

  /**
   * Returns the faults since the last call. The first returns those in effect, as events at `start`.
   * @param {number} start
   */
  takeFaults(start) {
    if (!this.status) return [];
    const [{ faults = [] }, known] = [this.status, this.#known];
    // Responses can overtake each other, so a fault is remembered for longer than a status lists it.
    this.#known = new Set([
      ...[...(known ?? [])].slice(-2 * faults.length),
      ...faults.map((fault) => JSON.stringify(fault)),
    ]);
    return known ? faults.filter((fault) => !known.has(JSON.stringify(fault))) : inEffect(this.status, start);
  }
}

/** @param {Status} status @param {number} t @returns {Event[]} */
function inEffect({ nodes, cut, delayed }, t) {
  const stopped = nodes.filter(({ process }) => process !== 'running');
  return [
    ...stopped.map(({ id, process }) => ({ node: id, fault: process === 'down' ? 'kill' : 'pause' })),
    ...cut.map(([node, peer]) => ({ node, fault: 'cut', peer })),
    ...delayed.map(([node, peer, ms]) => ({ node, fault: 'delay', peer, ms })),
  ].map((fault) => ({ t, type: 'fault', ...fault }));
}
