// The menu of stories, and the panel in which one is told. Stories need the fault controls.

/** @import {Lesson} from '#course/lesson' */
/** @import {Cluster} from '#live/cluster' */
/** @import {Plot, Shelf, Story} from '#stories/shelf' */
/** @import {Markup} from '#text/markup' */
import { attributeAt, element, isRepeated, show } from '#draw/dom';
import { Stage } from '#stories/stage';
import { html } from '#text/markup';

/** @typedef {{story: Story, stage: Stage, outcome?: 'done' | 'failed'}} Telling */
/** @typedef {{t: number, isRecording: boolean}} Departure the moment of a lesson at which free play begins */

/** The button of a lesson that each key presses. A presenter's remote may send Page Down and Page Up. */
const KEYS = new Map([
  ['ArrowRight', '.primary'],
  ['PageDown', '.primary'],
  ['ArrowLeft', '[data-story=back]'],
  ['PageUp', '[data-story=back]'],
  [' ', '[data-story=pause]'],
]);

/** @type {(choice: string, title: string) => Markup} */
const minorButton = (choice, title) =>
  html`<button type="button" class="link soft" data-story="${choice}">${title}</button>`;

export class Guide {
  /** Called before a story begins. @type {(story: Story) => Promise<void>} */
  onOpen = async () => {};
  /** Called after a story has cleaned up. @type {(story: Story, departure?: Departure) => Promise<void>} */
  onClose = async () => {};
  /** @type {Telling | undefined} */
  current;
  #cluster;
  #shelves;
  #stories;
  /** Resolves when the last story has cleaned up. */
  #previous = Promise.resolve();
  /** That of the story that is being told, or is still cleaning up. @type {Stage | undefined} */
  #acting;

  /** @param {Cluster} cluster @param {Shelf[]} shelves */
  constructor(cluster, shelves) {
    this.#cluster = cluster;
    this.#shelves = shelves;
    this.#stories = shelves.flatMap(({ stories }) => stories);
    for (const id of ['stories', 'story']) {
      element(id).addEventListener(
        'click',
        (event) => isRepeated(event) || this.#choose(attributeAt(event, 'data-story')),
      );
    }
    document.addEventListener('keydown', (event) => this.#press(event));
  }

  /** @param {KeyboardEvent} event */
  #press(event) {
    const { key, altKey, metaKey, repeat, target } = event;
    const selector = KEYS.get(key);
    if (!selector || !this.current?.stage.lesson || altKey || metaKey || repeat || event.defaultPrevented) return;
    // Space presses a button that has the focus, except the main one, which still has it from starting the film.
    const isOnButton =
      target instanceof Element && target.matches('button:not([data-story=skip]), [role=button], summary');
    if (key === ' ' && isOnButton) return;

    event.preventDefault();
    const button = element('story').querySelector(selector);
    if (button instanceof HTMLElement) button.click();
  }

  /** A fault or a write from elsewhere would spoil a story, but a challenge asks for them. */
  get allowsActions() {
    return !this.current || (this.current.story.kind === 'challenge' && !this.current.outcome);
  }

  /** @param {string | undefined} choice */
  #choose(choice) {
    const { current } = this;
    const { player } = this.#cluster.view;
    if (choice === 'proceed') current?.stage.prompt.proceed?.();
    else if (choice === 'close') this.#close();
    else if (choice === 'free') this.#playFreely();
    else if (choice === 'pause') player.toggle();
    else if (choice === 'skip') player.seek(current?.stage.lesson?.until ?? player.t);
    else if (choice === 'again') current?.stage.lesson?.replay();
    else if (choice === 'back' && current) this.#goBack(current);
    else if (choice !== undefined) this.open(choice);
  }

  /** Whether the reader is at the first step of the course. */
  get #isAtStart() {
    return this.current?.story === this.#stories[0] && this.current.stage.step === 1;
  }

  #playFreely() {
    const { t, isLive } = this.#cluster.view.player;
    // A visitor who skips the course wants a cluster, and not the single server with which the course begins.
    this.#close(this.#isAtStart ? undefined : { t, isRecording: !isLive });
  }

  /** @param {Telling} telling of a lesson */
  #goBack({ story, stage }) {
    if (stage.step > 1) this.open(story.name, stage.step - 1);
    else this.open(this.#stories[this.#stories.indexOf(story) - 1].name, Infinity);
  }

  /** Resolves when the story has reached a step, or its end. @param {string} name such as `a-split-vote` */
  open(name, step = 1) {
    const story = this.#stories.find((one) => one.name === name);
    if (!story)
      throw new Error(`there is no such story; the stories are ${this.#stories.map((one) => one.name).join(', ')}`);

    this.#close();
    /** @type {Telling} */
    const current = { story, stage: new Stage(this.#cluster, step) };
    this.current = current;

    const waits = new Promise((resolve) => {
      current.stage.onWait = () => resolve(undefined);
    });
    this.#previous = this.#previous.then(async () => {
      await this.onOpen(story);
      this.#acting = current.stage;
      current.outcome = await tell(story.plot, current.stage);
      this.#acting = undefined;
      this.#cluster.view.refresh();
    });
    return Promise.race([waits, this.#previous]);
  }

  /** Closes the story because the page goes away. Real servers would keep its faults. */
  abandon() {
    this.#acting?.cleanUpAtOnce();
    this.#close();
  }

  /** @param {Departure} [departure] */
  #close(departure) {
    const { current } = this;
    const { view } = this.#cluster;
    this.current = undefined;
    view.pick('');
    view.followed = undefined;
    view.player.goToEnd();
    if (!current) return;

    current.stage.leave();
    this.#previous = this.#previous.then(() => this.onClose(current.story, departure));
  }

  draw() {
    const { current } = this;
    show('stories', html`${this.#cluster.backend.status && this.#drawMenu()}`);
    this.#drawLesson();
    element('story').hidden = !current;
    if (!current) return;

    const { stage, outcome } = current;
    if (stage.prompt.isOver?.()) stage.prompt.proceed?.();
    element('story').dataset.state = outcome ?? (stage.prompt.proceed ? 'asking' : 'running');

    const others = stage.lesson
      ? [!this.#isAtStart && minorButton('back', 'Back'), this.#drawFilmButton(stage.lesson)]
      : minorButton('close', 'Close');
    const text = !stage.lesson && stage.prompt.text;
    show('story', html`<p>${text}</p><div class="row">${this.#drawMainButton(current)}${others}</div>`);
  }

  /** A lesson has the page to itself, and shows only what it has explained. */
  #drawLesson() {
    const { story, stage, outcome } = this.current ?? {};
    const lesson = stage?.lesson;
    this.#cluster.view.caption = lesson && (outcome === 'failed' ? { text: stage.prompt.text } : lesson.caption);
    element('view').classList.toggle('course', lesson !== undefined);
    element('view').dataset.hides = lesson?.hidden.join(' ') ?? '';

    const lessons = this.#stories.filter(({ kind }) => kind === 'lesson');
    show(
      'lesson',
      html`${lesson && story && `Lesson ${lessons.indexOf(story) + 1} of ${lessons.length}: ${story.title}`}`,
    );
  }

  /** A still picture has none. @param {Lesson} lesson */
  #drawFilmButton({ lines, until, isShown }) {
    if (until === lines[0]?.t) return undefined;
    if (until !== undefined && isShown) return minorButton('again', 'Play again');
    return minorButton('pause', this.#cluster.view.player.mode === 'paused' ? 'Play' : 'Pause');
  }

  /** @param {Telling} telling */
  #drawMainButton({ story, stage: { prompt, lesson }, outcome }) {
    /** @type {(choice: string, title: string) => Markup} */
    const button = (choice, title) =>
      html`<button type="button" class="primary" data-story="${choice}">${title}</button>`;
    if (outcome === 'failed') return button(story.name, 'Start again');
    // The next step must not hide a part of this one's text.
    if (lesson && !lesson.isShown) return button('skip', 'Skip ahead');

    const next = this.#stories[this.#stories.indexOf(story) + 1];
    if (outcome === 'done' && story.kind === 'challenge' && next?.kind !== 'challenge')
      return button('close', 'Free play');
    if (outcome === 'done') return next && button(next.name, `Next: ${next.title}`);
    if (!prompt.proceed) return html`<button type="button" aria-disabled="true">Running…</button>`;
    return prompt.button && button('proceed', prompt.button);
  }

  #drawMenu() {
    const item = (
      /** @type {Story} */ story,
    ) => html`<button type="button" data-story="${story.name}" popovertarget="menu"
      popovertargetaction="hide" aria-current="${String(story === this.current?.story)}">${story.title}</button>`;
    const shelves = this.#shelves.map(
      ({ label, stories }) =>
        html`<div class="shelf" role="group" aria-label="${label}"><h2>${label}</h2>${stories.map(item)}</div>`,
    );
    const title = this.#shelves.length > 1 ? 'Contents' : this.#shelves[0].label;
    return html`<button type="button" class="link" popovertarget="menu">${title}</button>
      <div id="menu" popover>${shelves}</div>${this.current?.stage.lesson && minorButton('free', 'Free play')}`;
  }
}

/** @param {Plot} story @param {Stage} stage */
async function tell(story, stage) {
  try {
    stage.advance(await story(stage));
    return 'done';
  } catch (error) {
    // The cluster of a lesson is replaced, or goes on in free play with its faults.
    const isClean = !stage.lesson && (await cleanUp(stage));
    stage.say(
      html`The story has stopped: ${error instanceof Error && error.message}.
        ${isClean && 'Its faults have been ended.'}`,
    );
    return 'failed';
  }
}

/** Returns whether that has succeeded. @param {Stage} stage */
async function cleanUp(stage) {
  try {
    await stage.cleanUp();
    return true;
  } catch (error) {
    // The story's own panel may be closed by now.
    const text = html`The story has left the cluster changed: ${error instanceof Error && error.message}.`;
    stage.cluster.view.remark = { text };
    return false;
  }
}
