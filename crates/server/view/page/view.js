// Draws the page for the player's time, and again whenever something changes or moves.

/** @import {ShownCall} from '#draw/client' */
/** @import {Followed} from '#model/following' */
/** @import {Message} from '#model/messages' */
/** @import {Player} from '#model/player' */
/** @import {Recording} from '#model/recording' */
/** @import {World} from '#model/world' */
/** @import {Markup} from '#text/markup' */
/** @import {Sentence} from '#text/narrator' */
import { element, show } from '#draw/dom';
import { layOut } from '#draw/layout';
import { drawLogs } from '#draw/logs';
import { drawServers, drawTimers } from '#draw/ring';
import { Timeline } from '#draw/timeline';
import { drawTraffic } from '#draw/traffic';
import { callAt, fatesAt } from '#model/following';
import { motionAt, queued, Stroboscope } from '#model/motion';
import { codeLink } from '#text/code';
import { explain, explainKey } from '#text/explanations';
import { html } from '#text/markup';
import { cited } from '#text/sources';
import { summary } from '#text/summary';
import { clock } from '#text/words';

/**
 * The text of a lesson, and what it adds to the picture: a read of the client, or the follower whose log is `checked`.
 * @typedef {Sentence & {call?: ShownCall, checked?: number}} Caption
 */

/** One sample of the live traffic takes so many milliseconds. */
const SAMPLE_MS = 3200;
/** The live view may stay open for hours, so it moves at 30 frames a second. */
const LIVE_FRAME_MS = 30;
/** It rests when the reader has done nothing for so long. */
const REST_AFTER_MS = 5 * 60_000;
/** A wider figure shows the same ring, enlarged. */
const WIDEST_RING = 560;

export class View {
  /** What the reader has clicked, as `explain` takes it. */
  picked = '';
  /** The key whose entries, values and client are drawn. @type {Followed | undefined} */
  followed;
  /** The messages on their way at the end, while the cluster is stopped. @type {Message[] | undefined} */
  undelivered;
  /** The text of a lesson, which takes the place of the sentences. @type {Caption | undefined} */
  caption;
  /** What came of the reader's last action, and when. @type {{text: Markup, t?: number} | undefined} */
  remark;
  /** The panel with excerpts of the source. Only the playground has one. @type {'open' | 'closed' | undefined} */
  code;
  /** While the recording is built again, nothing is drawn, and the reader cannot act. */
  isFrozen = false;
  /** Called when the reader has picked something. */
  onPick = () => {};
  /** Draws the parts that only a live page has. */
  drawExtras = () => {};
  /** When the reader last did something, by `performance.now`. */
  lastInput = 0;
  timeline = new Timeline();
  #stroboscope = new Stroboscope();
  #reducedMotion = matchMedia('(prefers-reduced-motion: reduce)');
  /** The style sheet has the same query. */
  #shortWindow = matchMedia('(min-width: 1000px) and (max-height: 959px)');
  #widths = { figure: 0, logs: 0, film: 0 };
  #isStale = true;
  #isScheduled = false;
  #lastFrame = 0;

  /** @param {Recording} recording @param {Player} player */
  constructor(recording, player) {
    this.recording = recording;
    this.player = player;
    const observer = new ResizeObserver(() => {
      const [figure, logs, film] = ['figure', 'logs', 'film'].map((id) => element(id).clientWidth);
      this.#widths = { figure, logs, film };
      this.refresh();
    });
    for (const id of ['figure', 'logs', 'film']) observer.observe(element(id));
    for (const query of [this.#reducedMotion, this.#shortWindow])
      query.addEventListener('change', () => this.refresh());
  }

  /** @param {string} pick or nothing, to clear it */
  pick(pick) {
    this.picked = pick;
    this.remark = undefined;
    // On a phone, what can be done with it is in the part that scrolls, below a story's text.
    const top = pick && !this.caption ? element('story').offsetHeight : 0;
    if (!/^(entry|progress|earlier)/.test(pick)) element('desk').scrollTo(0, top);
    if (pick) this.onPick();
  }

  /** Draws everything with the next frame. */
  refresh() {
    this.#isStale = true;
    this.#schedule();
  }

  #schedule() {
    if (!this.#isScheduled) requestAnimationFrame((now) => this.#frame(now));
    this.#isScheduled = true;
  }

  /** @param {number} now in milliseconds */
  #frame(now) {
    const { player } = this;
    this.#isScheduled = false;
    if (this.#widths.figure === 0 || this.isFrozen) return;
    player.jumps = this.#reducedMotion.matches;
    const wasPlaying = player.mode === 'playing';
    if (this.#isStale || wasPlaying || now - this.#lastFrame >= LIVE_FRAME_MS) {
      // After a pause or in a hidden tab, the last frame is long ago.
      player.advance(Math.min(0.1, (now - this.#lastFrame) / 1000));
      const world = this.recording.history.worldAt(player.t);
      if (this.#isStale || wasPlaying) this.#drawState(world);
      this.#drawMotion(world, now);
      [this.#isStale, this.#lastFrame] = [false, now];
    }
    if (player.mode === 'playing' || (player.mode === 'live' && !this.#isStill(now))) this.#schedule();
  }

  /** Whether the live samples stand still. @param {number} now */
  #isStill(now) {
    return this.player.jumps || now - this.lastInput > REST_AFTER_MS;
  }

  /** @param {World} world */
  #layout(world) {
    return layOut(
      world.shown().map(({ id }) => id),
      Math.min(this.#widths.figure, WIDEST_RING),
      this.#shortWindow.matches,
    );
  }

  /** @param {World} world @param {number} now */
  #drawMotion(world, now) {
    const { player, recording, picked, followed, caption } = this;
    const layout = this.#layout(world);
    // A still sample has its requests half way.
    const cycles = this.#isStill(now) ? Math.floor(now / SAMPLE_MS) + 0.2 : now / SAMPLE_MS;
    const motion =
      player.mode === 'live'
        ? this.#stroboscope.motion(recording, cycles)
        : motionAt(recording, world, player.t, player.mode === 'playing' && !player.jumps);
    if (this.undelivered && player.t === recording.history.end) motion.flights = queued(this.undelivered);
    show('timers', drawTimers(motion.timers, layout));
    const hasLabels = element('labels', HTMLInputElement).checked;
    const client = followed && { call: caption?.call ?? callAt(followed, recording.history, player.t) };
    show('traffic', drawTraffic(motion, layout, { picked, hasLabels, client, checked: caption?.checked }));
  }

  /** @param {World} world */
  #drawState(world) {
    this.drawExtras();
    const { player, picked, followed } = this;
    const layout = this.#layout(world);
    element('ring').setAttribute('height', String((layout.height * this.#widths.figure) / layout.width));
    element('ring').setAttribute('viewBox', `0 0 ${layout.width} ${layout.height}`);
    show('servers', drawServers(world, layout, { picked, followed, isLive: player.mode === 'live' }));

    const isNarrow = this.#widths.logs < 480;
    const [count, digits] = isNarrow ? [5, 4] : [this.#widths.logs < 600 ? 6 : 8, 7];
    const strikes = player.mode === 'live' ? undefined : player.moment?.strikes;
    element('logs').style.setProperty('--columns', String(count));
    element('logs').classList.toggle('compact', isNarrow || layout.places.size > 3);
    element('view').classList.toggle('crowded', layout.places.size > 3);
    show('logs', drawLogs(world, { count, digits, picked, followed, strikes, checked: this.caption?.checked }));

    const explained = explain(picked, { history: this.recording.history, world, t: player.t });
    this.#drawSentence(world, explained);
    this.#drawExplanation(world, explained);
    this.#drawRemark();
    this.#drawTransport();
    measureDesk();
    if (this.#widths.film > 0) this.timeline.draw(this.recording.history, player.t, this.#widths.film);
  }

  /** @param {World} world @param {Sentence | undefined} explained what is picked */
  #drawSentence(world, explained) {
    const { player, recording } = this;
    const moment = player.mode === 'live' ? undefined : player.moment;
    const { text, section, logged, code } = this.caption ?? moment ?? summary(recording, player.t);
    const electedAt = player.mode === 'live' && !this.caption ? world.leader()?.electedAt : undefined;
    const replay = html`<button type="button" class="link" data-election>Replay</button>`;
    const election = electedAt !== undefined && html`elected at ${clock(recording, electedAt, 1)} ${replay}`;
    // Otherwise a leader could seem to commit what no follower has.
    const sampled = world.shown().some(({ gap }) => gap === 'load') && 'the logs are samples from different moments';
    const details = [logged, election].filter(Boolean).map((detail) => html`<span class="detail">${detail}</span>`);
    // The code of a message that is picked takes the place of the lesson's.
    const offer = code && !explained?.code && this.code && codeLink(this.code);
    const sources = [section && cited(section), sampled, offer]
      .filter(Boolean)
      .map((source) => html`<span>${source}</span>`);
    // A screen reader could not keep up with a replay.
    element('now').ariaLive = player.mode === 'paused' || this.caption ? 'polite' : 'off';
    show('sentence', text);
    show('source', html`${sources} ${details}`);
  }

  /** @param {World} world @param {Sentence | undefined} explained what is picked */
  #drawExplanation(world, explained) {
    element('explanation').classList.toggle('asked', explained !== undefined);
    const sentence = explained ?? (this.followed && !this.caption ? explainKey(this.followed, world) : undefined);
    const source = sentence?.section && html`${cited(sentence.section)}${sentence.logged && ` · ${sentence.logged}`}`;
    const code = sentence?.code && this.code && codeLink(this.code);
    const fates = explained || this.caption ? [] : this.#fates();
    const [latest, ...earlier] = fates.map(({ text }) => html`<p>${text}</p>`);
    show(
      'explanation',
      html`${latest}${sentence && html`<p>${sentence.text} ${code}</p>`}${source && html`<p class="soft">${source}</p>`}${earlier}`,
    );
  }

  /** A client knows only of its failure, so what became of its write stays in sight, unless it is the sentence above. */
  #fates() {
    const { mode, moment, t } = this.player;
    return fatesAt(this.recording.history, t).filter((fate) => mode === 'live' || fate !== moment);
  }

  #drawRemark() {
    const { text, t = -Infinity } = this.remark ?? {};
    const isAhead = this.player.t < t;
    show(
      'remark',
      html`${text && html`<p>${isAhead && html`<span class="soft">Later in this replay:</span> `}${text}</p>`}`,
    );
  }

  #drawTransport() {
    const { mode, t } = this.player;
    const { film } = this.recording.history;
    show('play', html`${mode === 'paused' ? 'Play' : 'Pause'}`);
    show('clock', html`${mode === 'live' ? `live, ${clock(this.recording, t, 0)}` : clock(this.recording, t, 6)}`);
    element('sampled').hidden = mode !== 'live';
    element('live').ariaPressed = String(mode === 'live');
    const position = element('position', HTMLInputElement);
    position.valueAsNumber = film.at(t) / (film.length || 1);
    position.ariaValueText = clock(this.recording, t, 6);
  }
}

/** Tells the style sheet how much room the logs need on a phone. That depends on the font, and on where lines break. */
function measureDesk() {
  const heights = ['story', 'controls', 'logs', 'remark'].map((id) => ({ id, height: element(id).offsetHeight }));
  for (const { id, height } of heights) element('view').style.setProperty(`--${id}-height`, `${height}px`);
}
