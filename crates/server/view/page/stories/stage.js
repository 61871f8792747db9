// What a story can do: say something, wait for the reader, act on the cluster, and check what happened.

/** @import {Lesson} from '#course/lesson' */
/** @import {Cluster} from '#live/cluster' */
/** @import {Action, Status} from '#live/control' */
/** @import {Server} from '#model/world' */
/** @import {Markup} from '#text/markup' */
import { hasLinkFaults, linksBetween } from '#live/control';
import { isDenial } from '#live/nodes';
import { html } from '#text/markup';
import { chip } from '#text/words';

/** @typedef {{text: Markup, button?: string, proceed?: () => void, isOver?: () => boolean}} Prompt */

/** About a minute. Only a cluster in real trouble takes that long. */
const PATIENCE_ROUNDS = 240;
/** An experiment succeeds more often than not. */
const MAX_ATTEMPTS = 30;
/** How long a write without a majority waits. */
const FUTILE_MS = 1_000;

export class Stage {
  /** @type {Prompt} */
  prompt = { text: html`Preparing the cluster…` };
  /** Counts the texts that the story has shown. */
  step = 0;
  /** Present if the story is told as a part of the course. @type {Lesson | undefined} */
  lesson;
  /** Called whenever the story waits for the reader. */
  onWait = () => {};
  #isLeft = false;
  #firstStep;
  /** The servers that the story has added. @type {Set<number>} */
  #added = new Set();

  /** @param {Cluster} cluster @param {number} firstStep the steps before it do not wait for the reader */
  constructor(cluster, firstStep) {
    this.cluster = cluster;
    this.key = cluster.backend.key;
    this.#firstStep = firstStep;
  }

  /** Makes the story's next step throw. */
  leave() {
    this.#isLeft = true;
    this.prompt.proceed?.();
  }

  #checkPresence() {
    if (this.#isLeft) throw new Error('the reader has left');
  }

  /** @param {number} id */
  chip(id) {
    return chip(this.cluster.world.server(id));
  }

  /** @param {Markup} text */
  say(text) {
    this.prompt = { text };
    this.cluster.view.refresh();
  }

  /** Shows the text of the next step. @param {Markup} text */
  advance(text) {
    this.step++;
    this.cluster.rest();
    this.say(text);
  }

  /** Shows the next step, and waits until the reader presses the button. @param {Markup} text @param {string} button */
  async ask(text, button) {
    this.#checkPresence();
    this.advance(text);
    if (this.step >= this.#firstStep) await this.wait({ text, button });
    this.cluster.view.picked = '';
    this.cluster.view.player.goToEnd();
  }

  /** Waits for the button of a prompt, or until it is over. @param {Prompt} prompt */
  async wait(prompt) {
    this.#checkPresence();
    await new Promise((resolve) => {
      this.prompt = { ...prompt, proceed: () => resolve(undefined) };
      this.cluster.view.refresh();
      this.onWait();
    });
    this.#checkPresence();
    this.say(prompt.text);
  }

  /** Kills a server in silence. A real one is cut off first, or its host would refuse connections. @param {Server} server */
  async crash({ id, members }) {
    if (this.cluster.backend.time !== 'real') return this.act({ do: 'crash', id });
    await this.act({ do: 'cut', links: linksBetween([id], members.voters) });
    return this.act({ do: 'kill', id });
  }

  /** @param {Action} action */
  async act(action) {
    this.#checkPresence();
    const status = await this.cluster.act(action);
    if (status.added !== undefined) this.#added.add(status.added);
    if (action.do === 'remove') this.#added.delete(action.id);
    return status;
  }

  /**
   * Waits until `find` returns something, and throws if it does not.
   * @template Found
   * @param {string} what is expected
   * @param {() => Found | undefined | false} find
   * @returns {Promise<Found>}
   */
  async expect(what, find) {
    const found = await this.cluster.until(() => this.#isLeft || find(), PATIENCE_ROUNDS);
    this.#checkPresence();
    if (!found) throw new Error(`${what} did not happen`);
    return /** @type {Found} */ (found);
  }

  /**
   * Waits for a leader that all servers in its reach follow.
   * @param {(leader: Server) => boolean} [isWanted]
   * @param {string} [what] is expected, if that is not an election
   */
  leader(isWanted = () => true, what = 'an election') {
    return this.expect(what, () => {
      const leader = this.cluster.settledLeader();
      return leader && isWanted(leader) && leader;
    });
  }

  /** Ends all faults, and removes the servers that the story has added. */
  async cleanUp() {
    for (const action of this.#undoing(await this.cluster.act({ do: 'status' }))) await this.cluster.act(action);
  }

  /** Does the same for a page that is being closed, which gets no response to wait for. */
  cleanUpAtOnce() {
    const { status } = this.cluster.backend;
    if (status) Promise.allSettled(this.#undoing(status).map((action) => this.cluster.act(action)));
  }

  /** @param {Status} status @returns {Action[]} */
  #undoing(status) {
    const added = status.nodes.filter(({ id }) => this.#added.has(id));
    // A removal needs a majority, so the faults end first.
    return [...curesOf(status), ...added.map(({ id }) => /** @type {Action} */ ({ do: 'remove', id }))];
  }

  /** Ends all faults, and returns the leader once all voters follow it. */
  async restore() {
    this.#checkPresence();
    const { cluster } = this;
    for (const action of curesOf(await cluster.act({ do: 'status' }))) await cluster.act(action);
    return this.leader(
      (leader) => !leader.members.old_voters && cluster.world.reachedBy(leader).length === leader.members.voters.length,
      'the recovery of all servers',
    );
  }

  /**
   * Repeats an experiment that depends on timing, each time on a healthy cluster, until it returns something.
   * @template Outcome
   * @param {string} miss what went otherwise
   * @param {(leader: Server, from: number) => Promise<Outcome | undefined>} experiment
   * @returns {Promise<Outcome>}
   */
  async attempt(miss, experiment) {
    for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
      const outcome = await experiment(await this.restore(), await this.cluster.now());
      if (outcome !== undefined) return outcome;
      this.say(html`This time ${miss}. That is chance, so the story tries again: attempt ${attempt + 1}…`);
    }
    throw new Error(`in ${MAX_ATTEMPTS} attempts, ${miss}`);
  }

  /** Has the page draw the client and each server's value of the stories' key. Returns the leader. */
  async followKey() {
    // The key may have been written before the entries that the page has.
    const value = await this.read((await this.leader()).id, this.key);
    const leader = await this.leader();
    this.cluster.view.followed = {
      key: this.key,
      readings: [{ first: leader.commit, last: leader.commit, value }],
      since: this.cluster.history.end,
    };
    return leader;
  }

  /** Waits until all servers in the leader's reach have applied what is committed by now. */
  async agreement() {
    const index = (await this.leader()).commit;
    await this.expect('the replication', () => this.cluster.hasSpread(index));
  }

  /** Writes until it succeeds. @param {number} id @param {string} key @param {string} value */
  async write(id, key, value) {
    await this.retry(() => this.cluster.backend.write(id, key, value, 5_000));
  }

  /** Writes through a server without a majority. Returns the failure, if any. @param {number} id @param {string} value */
  async writeInVain(id, value) {
    const failure = await this.cluster.write(id, this.key, value, FUTILE_MS);
    // The story would take a missing permission for the work of Raft.
    if (isDenial(failure)) throw failure;
    return failure;
  }

  /** @param {number} id @param {string} key */
  read(id, key) {
    return this.retry(() => this.cluster.backend.read(id, key));
  }

  /**
   * A request may meet an election that the story did not cause.
   * @template Result
   * @param {() => Promise<Result>} request
   */
  async retry(request) {
    for (let attempt = 1; ; attempt++) {
      this.#checkPresence();
      try {
        return await request();
      } catch (error) {
        if (attempt === MAX_ATTEMPTS || isDenial(error)) throw error;
        await this.cluster.backend.next();
      }
    }
  }
}

/** Returns the actions that end all faults. @param {Status} status */
function curesOf(status) {
  /** @type {Action[]} */
  const cures = hasLinkFaults(status) ? [{ do: 'heal' }] : [];
  for (const { id, process } of status.nodes) {
    if (process !== 'running') cures.push({ do: process === 'down' ? 'restart' : 'resume', id });
  }
  return cures;
}
