// The events of one server, read by polling.

/** @import {Nodes} from '#live/nodes' */
/** @import {Event, EventOf} from '#model/format' */
import { Failure } from '#live/nodes';

/** A server that keeps failing is asked less often. */
const EAGER_RETRIES = 10;
const RETRY_MS = 2_000;

export class Source {
  /** That of its last response. @type {EventOf<'header'> | undefined} */
  header;
  /** Why its last poll failed. @type {Failure | undefined} */
  failure;
  /** When it last responded, by `performance.now`. */
  respondedAt = -Infinity;
  /** When the poll began to which it last responded. Its events up to then have been read. */
  polledAt = -Infinity;
  /** The number of the login with which it last responded; 0 for none. */
  acceptedLogin = 0;
  /** Whether the recording has been told that its events are missing. */
  isSilent = false;
  /** Whether its events come through the page's own server, since the browser does not reach it. */
  isRelayed = false;
  /** How to ask the page's own server for its events. @type {{id: number, isOnlyWay: boolean} | undefined} */
  relay;
  #nodes;
  #cursor;
  /** @type {Event[]} */
  #events = [];
  /** @type {Promise<void> | undefined} */
  #pending;
  #failures = 0;
  #retryAt = 0;
  /** The number of the login with which a poll has last failed. */
  #failedLogin = 0;

  /**
   * @param {Nodes} nodes
   * @param {string} address
   * @param {boolean} isNew whether to read from the start of its process
   */
  constructor(nodes, address, isNew) {
    this.#nodes = nodes;
    this.address = address;
    this.#cursor = isNew ? '0-0' : undefined;
  }

  /** Why the server refuses the present login, if it does. */
  get refusal() {
    return this.failure?.status === 401 && this.#failedLogin === this.#nodes.logins ? this.failure : undefined;
  }

  /** Polls, unless a poll is pending. Resolves when it ends, or at once if that is not worth waiting for. */
  async poll() {
    if (this.#pending || performance.now() < this.#retryAt) return;
    this.#pending = this.#read().finally(() => {
      this.#pending = undefined;
    });
    // Only a server that has timed out is slow to fail.
    if (this.#failures <= EAGER_RETRIES) await this.#pending;
  }

  /** Ends the wait after failures, whose cause may be gone. */
  retryNow() {
    [this.#failures, this.#retryAt] = [0, 0];
  }

  /** Returns the events since the last call. */
  take() {
    return this.#events.splice(0);
  }

  /** Tries the way that has worked last, and then the other. */
  async #fetch() {
    const { relay } = this;
    const direct = () => this.#nodes.events(this.address, this.#cursor);
    if (!relay) return direct();
    const relayed = () => this.#nodes.relayedEvents(relay.id, this.#cursor);
    this.isRelayed ||= relay.isOnlyWay;
    if (relay.isOnlyWay) return relayed();
    const [first, second] = this.isRelayed ? [relayed, direct] : [direct, relayed];
    try {
      return await first();
    } catch (error) {
      const hasResponded = error instanceof Failure && error.status !== undefined && !this.isRelayed;
      if (hasResponded) throw error;
      const events = await second().catch(() => Promise.reject(error));
      this.isRelayed = !this.isRelayed;
      return events;
    }
  }

  async #read() {
    const login = this.#nodes.logins;
    const began = performance.now();
    try {
      do {
        const events = await this.#fetch();
        // Another user has signed in meanwhile, and must not get the events of the last one.
        if (login !== this.#nodes.logins) return;
        this.acceptedLogin = login;
        this.header = events.find((event) => event.type === 'header');
        this.#cursor = this.header?.cursor;
        this.#events.push(...events);
      } while (this.header?.more);
      [this.failure, this.#failures, this.respondedAt] = [undefined, 0, performance.now()];
      this.polledAt = began;
    } catch (error) {
      this.failure = error instanceof Failure ? error : new Failure(`invalid response from ${this.address}`);
      this.#failedLogin = login;
      // Only another password can help, and a wrong one waits in the same queue as the logins of others.
      if (this.refusal) this.#retryAt = Infinity;
      else if (++this.#failures > EAGER_RETRIES) this.#retryAt = performance.now() + RETRY_MS;
    }
  }
}
