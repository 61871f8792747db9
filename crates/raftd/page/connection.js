// Requests to the node that served the page, as the user who has signed in.

/** @import {Bytes} from './bytes.js' */
import { fromText, toArray } from './bytes.js';

/** Relative to this module, since a proxy may serve the node below a path. */
const ROOT = new URL('../', import.meta.url);

/** Longer than the node's own limit, so that its explanation arrives. */
const TIMEOUT_MS = 15_000;

/** An error that the node has responded with. */
export class Failure extends Error {
  /** @param {number} status @param {string} message @param {boolean} maybeApplied */
  constructor(status, message, maybeApplied) {
    super(message);
    this.status = status;
    this.maybeApplied = maybeApplied;
  }

  /** Whether the node will not show one key, while it may show others. */
  get isAboutKey() {
    return [400, 403, 413, 414, 431].includes(this.status);
  }

  /** Says what has become of a write. @param {string} done such as "saved" */
  outcome(done) {
    const reason = this.status === 412 ? 'the key has changed since you saw it' : this.message;
    return `${this.maybeApplied ? 'Perhaps not' : 'Not'} ${done}: ${reason}.`;
  }
}

/**
 * Revisions may be beyond what a number holds exactly.
 * @param {string} name
 * @param {unknown} value
 * @param {{source?: string}} [context]
 */
const exact = (name, value, context) =>
  typeof value === 'number' && /revision|next|oldest/.test(name) ? (context?.source ?? String(value)) : value;

export class Connection {
  /** Whether the node has answered any request. */
  wasAdmitted = false;
  /** Only in memory: the node uses no cookies. @type {string | undefined} */
  #authorization;

  /** @param {string} user @param {string} password */
  logIn(user, password) {
    this.#authorization = `Basic ${btoa(fromText(`${user}:${password}`))}`;
  }

  /** @param {string} method @param {string} target @returns {Promise<Record<string, any>>} */
  async json(method, target) {
    const response = await this.send(method, target);
    return JSON.parse(await response.text(), exact);
  }

  /**
   * Throws a `Failure` for any error, except that a read finds nothing.
   * @param {string} method
   * @param {string} target the path without its first slash, and the query
   * @param {Record<string, string>} [headers]
   * @param {Bytes} [body]
   */
  async send(method, target, headers, body) {
    const isWrite = method !== 'GET';
    const response = await fetch(`${ROOT}${target}`, {
      method,
      headers: {
        ...headers,
        'X-Requested-With': 'fetch',
        // The node takes writes from a page only with this type, which no form can send. It does not interpret the value.
        ...(isWrite && { 'Content-Type': 'application/json' }),
        ...(this.#authorization && { Authorization: this.#authorization }),
      },
      body: body === undefined ? null : toArray(body),
      signal: AbortSignal.timeout(TIMEOUT_MS),
    }).catch(() => {
      throw new Failure(0, `${location.host} does not respond`, isWrite);
    });
    this.wasAdmitted ||= response.ok;
    if (response.ok || (!isWrite && [304, 404].includes(response.status))) return response;
    const isJson = response.headers.get('Content-Type') === 'application/json';
    if (isJson) {
      const { message, maybe_applied } = await response.json();
      throw new Failure(response.status, message, maybe_applied);
    }
    // A proxy that has lost the node's response cannot say what has become of the request.
    const isOfProxy = response.headers.get('Content-Type')?.includes('html');
    const message = isOfProxy ? `a proxy has responded with ${response.status}` : (await response.text()).trim();
    throw new Failure(response.status, message, isWrite && [502, 504].includes(response.status));
  }
}
