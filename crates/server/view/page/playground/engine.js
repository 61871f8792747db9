// The WebAssembly module with the servers. Its source is in `xtask/playground`.

/** @import {Status} from '#live/control' */
/** @import {Event} from '#model/format' */
import { Failure } from '#live/nodes';

/** @typedef {{request: number, value: string | null, error: string | null, maybe_applied: boolean}} Outcome */
/**
 * @typedef {object} Report
 * @property {Event[]} events since the last report
 * @property {Outcome[]} outcomes since the last report
 * @property {number} now
 * @property {Status} status
 * @property {[from: number, to: number, sent: number][]} in_flight
 * @property {number} latest_request
 */
/**
 * @typedef {object} Exports
 * @property {WebAssembly.Memory} memory
 * @property {(size: number) => number} buffer
 * @property {() => number} start
 * @property {() => number} act
 */

export class Engine {
  /** Whether the module has panicked. Its memory cannot be trusted after that. */
  hasCrashed = false;
  #exports;

  /** @param {Exports} exports */
  constructor(exports) {
    this.#exports = exports;
  }

  /** @param {string} module compressed with gzip, in base64 */
  static async load(module) {
    const characters = atob(module);
    const compressed = new Uint8Array(characters.length).map((_, i) => characters.charCodeAt(i));
    const bytes = new Blob([compressed]).stream().pipeThrough(new DecompressionStream('gzip'));
    const { instance } = await WebAssembly.instantiate(await new Response(bytes).arrayBuffer());
    return new Engine(/** @type {Exports} */ (instance.exports));
  }

  /**
   * Throws a `Failure` if the input is refused, which has then changed nothing.
   * @param {'start' | 'act'} name
   * @param {string} input a setup or an action, as in a link
   * @returns {Report}
   */
  call(name, input) {
    if (this.hasCrashed) throw Failure.unsent('the simulation has crashed');
    const bytes = new TextEncoder().encode(input);
    this.#buffer(bytes.length).set(bytes);
    // A panic throws, and so leaves this set.
    this.hasCrashed = true;
    const size = this.#exports[name]();
    this.hasCrashed = false;
    const result = JSON.parse(new TextDecoder().decode(this.#buffer(size)));
    if ('Err' in result) throw Failure.unsent(result.Err);
    return result.Ok;
  }

  /** @param {number} size */
  #buffer(size) {
    // This call may grow the memory, which replaces its buffer.
    const address = this.#exports.buffer(size);
    return new Uint8Array(this.#exports.memory.buffer, address, size);
  }
}
