// Requests to the servers (`docs/internals/formats-recording.md`). User and password stay in this object, and nowhere else.

import { fromLines } from '#model/format';

/** A request that did not succeed. */
export class Failure extends Error {
  /**
   * @param {string} message
   * @param {number} [status] absent if there was no response
   * @param {boolean} [maybeApplied]
   */
  constructor(message, status, maybeApplied = status === undefined) {
    super(message);
    this.status = status;
    this.maybeApplied = maybeApplied;
  }

  /** The failure of a request that has reached no server. @param {string} message */
  static unsent(message) {
    return new Failure(message, undefined, false);
  }
}

/** Whether the reader lacks a permission, which no retry can change. @param {unknown} error */
export const isDenial = (error) => error instanceof Failure && error.status === 403;

/**
 * Sends JSON, and returns the text of a successful response.
 * @param {string} url
 * @param {object} body
 * @param {{headers: Record<string, string>, credentials: RequestCredentials, timeoutMs: number, keepalive?: boolean}} options
 */
export async function post(url, body, { headers, credentials, timeoutMs, keepalive = false }) {
  const request = {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', ...headers },
    credentials,
    keepalive,
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(timeoutMs),
  };
  const noResponse = () => Promise.reject(new Failure(`no response from ${new URL(url).host}`));
  const response = await fetch(url, request).catch(noResponse);
  const text = await response.text().catch(noResponse);
  if (response.ok) return text;
  const isJson = response.headers.get('Content-Type')?.includes('json');
  // A proxy that gets no response says so with a page of its own.
  if (!isJson && [502, 504].includes(response.status)) return noResponse();

  // A proxy may fail after it has forwarded the request, so only a server can rule out that it was applied.
  const { error = text.trim(), maybe_applied = response.status >= 500 } = isJson ? JSON.parse(text) : {};
  throw new Failure(error, response.status, maybe_applied);
}

/** A paused server accepts a request and never responds. */
const TIMEOUT_MS = 10_000;
/** The picture waits for a local read, but no longer than for events. */
const LOCAL_READ_MS = 1_500;

/** Returns the URL of a server. A proxy may serve the page's own below a path, even without a closing slash. @param {string} address */
export const rootOf = (address) =>
  `${location.protocol}//${address}${address === location.host ? location.pathname.replace(/\/?$/, '/') : '/'}`;

export class Nodes {
  /** How often the reader has signed in. A response may be to a request that was sent with an earlier password. */
  logins = 0;
  /** @type {string | undefined} */
  #authorization;

  /** @param {string} user @param {string} password */
  logIn(user, password) {
    const bytes = new TextEncoder().encode(`${user}:${password}`);
    this.#authorization = `Basic ${btoa(String.fromCharCode(...bytes))}`;
    this.logins++;
  }

  /** @param {string} address @param {string | undefined} after a cursor */
  async events(address, after) {
    return fromLines(await this.#post(address, 'events', { detail: 'values', after }));
  }

  /** The same through the page's own server, without keys and values. @param {number} node @param {string | undefined} after */
  async relayedEvents(node, after) {
    return fromLines(await this.#post(location.host, 'relay', { node, after }));
  }

  /** @param {string} address @param {string} key @param {string} value @param {number} timeoutMs */
  async write(address, key, value, timeoutMs) {
    await this.#post(address, 'write', { key, value, timeout_ms: timeoutMs });
  }

  /** Reads linearizably. @param {string} address @param {string} key @returns {Promise<string | null>} */
  async read(address, key) {
    return JSON.parse(await this.#post(address, 'read', { key })).value;
  }

  /** Reads a server's own copy. @param {string} address @param {string} key @returns {Promise<string | null>} */
  async readLocally(address, key) {
    const body = { key, local: true, timeout_ms: LOCAL_READ_MS };
    return JSON.parse(await this.#post(address, 'read', body, LOCAL_READ_MS)).value;
  }

  /** @param {string} address @param {string} call @param {object} body */
  #post(address, call, body, timeoutMs = TIMEOUT_MS) {
    const isHome = address === location.host;
    const headers = {
      ...(this.#authorization && { Authorization: this.#authorization }),
      // Behind a proxy, the server knows its own page by this.
      ...(isHome && { 'X-Requested-With': 'fetch' }),
    };
    // A browser shows its client certificate to another member only as credentials.
    return post(`${rootOf(address)}view/${call}`, body, { headers, credentials: 'include', timeoutMs });
  }
}
