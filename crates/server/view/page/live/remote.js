// Real servers as the backend of the page.

/** @import {Backend} from '#live/cluster' */
/** @import {Action, Control} from '#live/control' */
/** @import {Feed} from '#live/feed' */
/** @import {Nodes} from '#live/nodes' */
/** @import {Readings} from '#live/readings' */
import { Failure } from '#live/nodes';

/** @implements {Backend} */
export class Remote {
  time = /** @type {const} */ ('real');
  key = 'story';
  isEncrypted = location.protocol === 'https:';

  /** @param {Feed} feed @param {Nodes} nodes @param {Control | undefined} control @param {Readings} readings */
  constructor(feed, nodes, control, readings) {
    this.feed = feed;
    this.nodes = nodes;
    this.control = control;
    this.readings = readings;
  }

  get status() {
    return this.control?.status;
  }

  get home() {
    return this.feed.home.header?.node;
  }

  get writable() {
    const reached = [...this.feed.sources].filter(([, source]) => !source.isRelayed);
    const mayWrite = reached.some(([, { header }]) => header?.may_write);
    return mayWrite ? reached.map(([id]) => id).sort((a, b) => a - b) : [];
  }

  async catchUp() {
    await this.feed.catchUp();
    // The value of the followed key can be read only until the next write.
    await this.readings.update();
  }

  next() {
    return this.feed.next();
  }

  /** @param {Action} action */
  async act(action) {
    if (!this.control) throw new Failure('this cluster has no fault controls');
    return this.control.send(action);
  }

  /** @param {number} id @param {string} key @param {string} value @param {number} timeoutMs */
  async write(id, key, value, timeoutMs) {
    await this.nodes.write(this.#addressOf(id), key, value, timeoutMs);
  }

  /** @param {number} id @param {string} key */
  async read(id, key) {
    return this.nodes.read(this.#addressOf(id), key);
  }

  /**
   * A browser does not reveal whether a failed request was ever sent, so none goes to a server that is gone.
   * @param {number} id
   */
  #addressOf(id) {
    const source = this.feed.sources.get(id);
    if (!source) throw Failure.unsent(`n${id} has no known address`);
    if (this.control?.processOf(source.address) === 'down') throw Failure.unsent(`n${id} is down`);
    if (source.failure && source.failure.status === undefined) throw Failure.unsent(`n${id} is unreachable`);
    return source.address;
  }
}
