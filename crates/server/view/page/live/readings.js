// Reads the followed key from each real server, whenever it has applied an entry that may have changed that key.

/** @import {Feed} from '#live/feed' */
/** @import {Nodes} from '#live/nodes' */
/** @import {Source} from '#live/source' */
/** @import {Followed} from '#model/following' */
/** @import {Server} from '#model/world' */
/** @import {View} from '#view' */
import { isDenial } from '#live/nodes';
import { lastChangeOf, valueOn } from '#model/following';

/** A replay of the time before them shows no value. */
const MAX_READINGS = 1_000;
/** More than the page shows of a value. */
const KEPT_CHARACTERS = 64;

/** @type {(server: Server) => boolean} */
const isRecorded = ({ process, gap }) => process === 'running' && !gap;

export class Readings {
  #view;
  #feed;
  #nodes;
  /** What the two fields below are about. @type {Followed | undefined} */
  #followed;
  /** The last change after which each server has been read. @type {Map<number, number>} */
  #done = new Map();
  /** Whether the reader may not read the key. Further attempts would only fill the servers' logs. */
  #isForbidden = false;
  /** @type {Map<number, Promise<void>>} */
  #pending = new Map();

  /** @param {View} view @param {Feed} feed @param {Nodes} nodes */
  constructor(view, feed, nodes) {
    this.#view = view;
    this.#feed = feed;
    this.#nodes = nodes;
  }

  get #world() {
    return this.#view.recording.history.world;
  }

  /** Starts the reads that are due, and resolves when all reads have ended. */
  async update() {
    const { followed } = this.#view;
    if (followed !== this.#followed) {
      this.#followed = followed;
      this.#done = new Map();
      this.#isForbidden = false;
    }
    if (!followed || this.#isForbidden || this.#feed.isFull) return;

    for (const [id, source] of this.#feed.sources) {
      if (!this.#isDue(followed, id, source)) continue;
      const read = this.#read(followed, id, source).finally(() => this.#pending.delete(id));
      this.#pending.set(id, read);
    }
    await Promise.all(this.#pending.values());
  }

  /** @param {Followed} followed @param {number} id @param {Source} source */
  #isDue({ key }, id, source) {
    const server = this.#world.server(id);
    if (!isRecorded(server) || source.isRelayed) {
      // It may return with another disk, on which the same index means something else.
      this.#done.delete(id);
      return false;
    }
    return !this.#pending.has(id) && this.#done.get(id) !== lastChangeOf(key, server, this.#world);
  }

  /**
   * A response does not name the index at which it was read. It holds for an index only if the server's events from before and
   * after it show no change in between.
   * @param {Followed} followed
   * @param {number} id
   * @param {Source} source
   */
  async #read(followed, id, source) {
    const done = this.#done;
    const before = this.#world.server(id);
    const changed = lastChangeOf(followed.key, before, this.#world);
    const known = valueOn(followed, before, this.#world);

    const value = await this.#ask(followed, source);
    if (value === undefined) return;
    if (value === known) {
      done.set(id, changed);
      return;
    }

    const readAt = performance.now();
    await this.#feed.catchUp();
    const after = this.#world.server(id);
    const isCaughtUp = source.polledAt >= readAt && isRecorded(after) && !this.#view.recording.isBehind(id);
    const isSameProcess = after.incarnation === before.incarnation;
    if (!isCaughtUp || !isSameProcess) return;

    const isUnchanged = lastChangeOf(followed.key, after, this.#world) <= before.applied;
    const earlier = followed.readings?.slice(1 - MAX_READINGS) ?? [];
    followed.readings = [...earlier, { first: isUnchanged ? changed : Infinity, last: after.applied, value }];
    if (isUnchanged) done.set(id, changed);
  }

  /** Returns `undefined` if the read fails. @param {Followed} followed @param {Source} source */
  async #ask(followed, { address }) {
    try {
      const value = await this.#nodes.readLocally(address, followed.key);
      return value?.slice(0, KEPT_CHARACTERS) ?? null;
    } catch (error) {
      if (isDenial(error) && followed === this.#followed) this.#isForbidden = true;
      return undefined;
    }
  }
}
