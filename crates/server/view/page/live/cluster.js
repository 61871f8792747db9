// The live cluster as the fault buttons, the write box and the stories use it: act, wait for the outcome, replay it.

/** @import {Action, Status} from '#live/control' */
/** @import {Event, EventOf} from '#model/format' */
/** @import {View} from '#view' */
import { Failure } from '#live/nodes';
import { between } from '#model/sorted';

/** @typedef {'real' | 'virtual' | 'stopped'} Time only virtual time can be stopped */
/**
 * Where the events come from and the actions go: real servers, or the playground's simulated ones.
 * @typedef {object} Backend
 * @property {Time} time
 * @property {string} key the only key that the stories write
 * @property {Status | undefined} status absent without fault controls
 * @property {number | undefined} [home] the server that has served the page
 * @property {boolean} [isEncrypted] whether TLS hides single messages from the fault controls
 * @property {number[]} writable the servers through which the reader may write
 * @property {() => Promise<void>} catchUp resolves when the recording has everything that has happened
 * @property {() => Promise<void>} next resolves after a round, in which some time passes
 * @property {(t: number) => Promise<void>} [rewind] makes a time of the past the present
 * @property {(ms: number) => void} [idle] lets virtual time pass
 * @property {(action: Action) => Promise<Status>} act
 * @property {(id: number, key: string, value: string, timeoutMs: number) => Promise<void>} write
 * @property {(id: number, key: string) => Promise<string | null>} read
 */

/** How long a replay goes on after its last sentence begins, in units of the film. */
const TAIL = 3;
/** The live picture samples the messages of a little less than this time. */
export const REST_MS = 400;

export class Cluster {
  /** @param {View} view @param {Backend} backend */
  constructor(view, backend) {
    this.view = view;
    this.backend = backend;
  }

  get isStopped() {
    return this.backend.time === 'stopped';
  }

  get history() {
    return this.view.recording.history;
  }

  /** The latest state. */
  get world() {
    return this.history.world;
  }

  /** Returns the present time. A server that is killed next takes hardly any unread events with it. */
  async now() {
    this.view.player.goToEnd();
    await this.backend.catchUp();
    return this.history.end;
  }

  /** Returns the time at which the reader's next action happens: the moment shown, unless the servers are real. */
  async branch() {
    const { t } = this.view.player;
    if (t < this.history.end) await this.backend.rewind?.(t);
    return this.now();
  }

  /**
   * @template {Event['type']} Type
   * @param {Type} type
   * @param {number} from
   */
  eventsSince(type, from) {
    return /** @type {EventOf<Type>[]} */ (
      between(this.history.events, from, Infinity).filter((event) => event.type === type)
    );
  }

  /** @param {Action} action */
  act(action) {
    return this.backend.act(action);
  }

  /**
   * Returns the failure of a write, if any. Call `now` first, to learn whether the server is there.
   * @param {number} id
   * @param {string} key
   * @param {string} value
   * @param {number} timeoutMs
   */
  async write(id, key, value, timeoutMs) {
    try {
      await this.backend.write(id, key, value, timeoutMs);
      return undefined;
    } catch (error) {
      if (error instanceof Failure) return error;
      throw error;
    }
  }

  /**
   * Waits until `find` returns something. Patience is counted in rounds, so it grows on a slow machine. Nothing
   * is to be expected of a cluster that is stopped.
   * @template Found
   * @param {() => Found | undefined | false} find
   * @param {number} rounds
   */
  async until(find, rounds) {
    await this.backend.catchUp();
    for (let round = 0; round < rounds && !this.isStopped && !find(); round++) await this.backend.next();
    return find() || undefined;
  }

  /** Lets virtual time pass, so that the live picture no longer repeats the messages of the last action. */
  rest() {
    this.backend.idle?.(REST_MS);
  }

  /** Returns the leader, once all servers that it reaches follow it and know that its whole log is committed. */
  settledLeader() {
    const leader = this.world.leader();
    if (!leader || leader.log.findLast((run) => run.index <= leader.commit)?.term !== leader.term) return undefined;
    const followers = this.world.reachedBy(leader).map((id) => this.world.server(id));
    // Under load the followers are always a little behind, so it is enough that they have committed in its term.
    const isInStep = followers.every(
      (one) => one.leader === leader.id && one.log.findLast((run) => run.index <= one.commit)?.term === leader.term,
    );
    return isInStep && followers.length > leader.members.voters.length / 2 ? leader : undefined;
  }

  /** Whether there is a leader, and all servers in its reach have applied an entry. @param {number} index */
  hasSpread(index) {
    const leader = this.world.leader();
    return leader && this.world.reachedBy(leader).every((id) => this.world.server(id).applied >= index);
  }

  /** Replays the sentences after a time, up to the present or up to `to`. @param {number} from */
  replay(from, to = Infinity) {
    const { film, moments } = this.history;
    const told = between(moments, from, to).filter(({ isRoutine }) => !isRoutine);
    // The reader of a stopped cluster sees each step as it happens.
    if (this.isStopped) this.view.player.goToEnd();
    else if (told.length > 0) this.view.player.replay(told[0].t, film.timeAt(film.at(told[told.length - 1].t) + TAIL));
    this.view.refresh();
  }

  /** Replays from the first sentence after a time, and stays at `until`. @param {number} from @param {number} until */
  replayAndHold(from, until) {
    const first = between(this.history.moments, from, until).find(({ isRoutine }) => !isRoutine);
    this.view.player.replay(first?.t ?? until, until, true);
    this.view.refresh();
  }
}
