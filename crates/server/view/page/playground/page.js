// The playground: opens what the address names, and keeps the address current.

/** @import {Excerpt} from '#playground/excerpts' */
/** @import {Mutants} from '#playground/rules' */
/** @import {Departure} from '#stories/guide' */
/** @import {Story} from '#stories/shelf' */
/** @import {Part} from '#text/markup' */
/** @import {View} from '#view' */
import { course, FIRST_LESSON } from '#course/lessons';
import { drawRoles } from '#course/roles';
import { element, show } from '#draw/dom';
import { Cluster, REST_MS } from '#live/cluster';
import { Panel } from '#live/panel';
import { CHALLENGE_START, CHALLENGES } from '#playground/challenges';
import { Clock } from '#playground/clock';
import { Engine } from '#playground/engine';
import { CodePanel } from '#playground/excerpts';
import { LIMITS, parseLink, waitOf } from '#playground/link';
import { ruleStories } from '#playground/rules';
import { Simulation } from '#playground/simulation';
import { STORIES } from '#stories/shelf';
import { html } from '#text/markup';
import { clock } from '#text/words';

const FIRST_SETUP = 'seed=1&servers=3';
/** How often the address may change. Browsers limit that. */
const ADDRESS_MS = 320;

/** @type {(error: unknown) => string} */
const messageOf = (error) => (error instanceof Error ? error.message : String(error));

/** @param {View} view */
export async function openPlayground(view) {
  // The first lesson must not begin with a glimpse of everything else.
  element('view').classList.add('loading');
  addEventListener('hashchange', () => location.reload());
  /** @type {{module: string, mutants: Mutants, excerpts: Record<string, Excerpt>}} */
  const { module, mutants, excerpts } = JSON.parse(element('cluster').textContent);
  const engine = await Engine.load(module).catch((error) => {
    show('trouble', html`The playground needs a current browser with WebAssembly turned on: ${messageOf(error)}.`);
  });
  if (engine) await new Playground(view, engine, mutants, excerpts).open(location.hash);
}

class Playground {
  #view;
  #engine;
  #simulation;
  #cluster;
  #panel;
  #clock;
  #code;
  #isOpening = true;
  /** The address stays as it came until the reader acts. */
  #hasActed = false;
  /** The fragment that the page has opened, or written last. */
  #address = '';
  /** Whether the link that is being opened has actions, from which a challenge goes on. */
  #resumes = false;
  /** The link of the cluster on which the current story has begun. @type {string | undefined} */
  #storyStart;
  /** A warning that stays until the reader acts again. @type {Part} */
  #complaint;

  /** @param {View} view @param {Engine} engine @param {Mutants} mutants @param {Record<string, Excerpt>} excerpts */
  constructor(view, engine, mutants, excerpts) {
    this.#view = view;
    this.#engine = engine;
    this.#simulation = new Simulation(view, engine);
    this.#cluster = new Cluster(view, this.#simulation);
    this.#clock = new Clock(this.#cluster, this.#simulation);
    this.#code = new CodePanel(view, excerpts);

    const rules = ruleStories(this.#simulation, mutants);
    this.#panel = new Panel(this.#cluster, [course(this.#simulation, rules), CHALLENGES, STORIES, rules]);
    this.#panel.guide.onOpen = (story) => this.#prepare(story);
    this.#panel.guide.onClose = async ({ kind }, departure) => {
      if (departure) await this.#playOn(departure);
      else if (kind === 'lesson' || kind === 'rule') await this.#clock.startAnew(FIRST_SETUP);
    };
    this.#simulation.onRewind = (undone) => this.#keepFuture(undone);
    view.drawExtras = () => this.#draw();
  }

  /** @param {string} fragment */
  async open(fragment) {
    this.#address = fragment;
    show('trouble', html`${this.#trouble()}`);
    try {
      await this.#follow(parseLink(fragment || `#story=${FIRST_LESSON}`));
    } catch (error) {
      this.#complaint = html`This link cannot be opened: ${messageOf(error)}. Here is a new cluster instead.`;
      if (!this.#engine.hasCrashed) await this.#clock.startAnew(FIRST_SETUP);
    }
    this.#isOpening = false;
    this.#resumes = false;
    element('view').classList.remove('loading');
    this.#view.refresh();

    for (const type of ['click', 'keydown']) {
      document.addEventListener(
        type,
        () => {
          this.#hasActed = true;
          this.#complaint = undefined;
        },
        { capture: true },
      );
    }
    setInterval(() => this.#updateAddress(), ADDRESS_MS);
  }

  /** @param {ReturnType<typeof parseLink>} link */
  async #follow({ setup, actions, t, isStopped, story, step }) {
    this.#resumes = actions.length > 0 || isStopped;
    if (this.#resumes) this.#simulation.start(setup || FIRST_SETUP);
    else await this.#clock.startAnew(setup || FIRST_SETUP);
    const firstAction = await this.#simulation.runAll(actions);
    // A link that was written by hand may end before the consequences of its last action.
    const isCutShort = (waitOf(actions.at(-1)) ?? 0) < REST_MS;
    if (this.#resumes && isCutShort && !isStopped && story === undefined) await this.#clock.settle();

    const { guide } = this.#panel;
    if (story !== undefined) await guide.open(story, step);
    if (guide.allowsActions) {
      const key = this.#cluster.eventsSince('request', 0).findLast(({ command }) => command?.key)?.command?.key;
      if (key) this.#view.followed = { key };
      if (isStopped) this.#simulation.setTime('stopped');
    }

    if (t !== undefined) this.#view.player.seek(t);
    else if (this.#resumes && story === undefined) this.#cluster.replay(firstAction);
  }

  /** @param {Story} story */
  async #prepare({ kind }) {
    if (kind === 'challenge' && !this.#resumes) {
      await this.#clock.startAnew(FIRST_SETUP);
      await this.#simulation.runAll(CHALLENGE_START);
    }
    this.#simulation.setTime('virtual');
    this.#storyStart = this.#simulation.script?.link;
  }

  /** Begins free play at a moment of a lesson. What the lesson would have done next does not happen. @param {Departure} departure */
  async #playOn({ t, isRecording }) {
    await this.#simulation.returnTo(t);
    await this.#clock.settle();

    if (isRecording)
      this.#view.remark = { text: html`These servers have the rule. They went through the same actions.` };
    this.#view.followed = { key: this.#simulation.key };
    // Play then goes on to the present, and no longer stops where the lesson's film ended.
    this.#view.player.replay(t, Infinity);
    this.#view.player.seek(t);
    this.#view.refresh();
  }

  /** The browser's Back button leads to the future that the reader is about to replace. @param {number} undone */
  #keepFuture(undone) {
    const link = this.#link;
    if (!link) return;
    this.#writeAddress('replaceState', `${link}&t=${this.#view.player.t}`);
    this.#writeAddress('pushState', link);
    if (undone > 0)
      this.#complaint =
        'You acted in the past, which undid your later actions. The browser’s Back button restores them.';
  }

  #updateAddress() {
    const { player, caption, isFrozen } = this.#view;
    if (this.#engine.hasCrashed) return this.#view.refresh();
    if (isFrozen) return;

    const link = this.#link;
    const isInPast = player.mode === 'paused' && player.t < this.#cluster.history.end && !caption;
    const address = link && isInPast ? `${link}&t=${player.t}` : link;
    if (!this.#hasActed || !address || address === location.hash) return;

    // The browser's Back button leads to the previous lesson or story.
    const storyOf = (/** @type {string} */ fragment) => new URLSearchParams(fragment.slice(1)).get('story');
    const isSameStory = location.hash && storyOf(address) === storyOf(location.hash);
    this.#writeAddress(isSameStory ? 'replaceState' : 'pushState', address);
  }

  /** @param {'replaceState' | 'pushState'} method @param {string} address */
  #writeAddress(method, address) {
    // After Back, Forward or a link, this page runs on until it is loaded again. It must not overwrite where the reader is going.
    if (location.hash !== this.#address) return;
    history[method](null, '', address);
    this.#address = location.hash;
  }

  /** Absent if the experiment is too long. */
  get #link() {
    const script = this.#simulation.script?.link;
    const experiment = script && this.#cluster.isStopped ? `${script}&stopped=1` : script;
    const { current } = this.#panel.guide;
    if (!current) return experiment;

    const { name, kind } = current.story;
    if (kind === 'challenge') return experiment && `${experiment}&story=${name}`;
    const place = `story=${name}&step=${Math.max(1, current.stage.step)}`;
    return kind ? `#${place}` : this.#storyStart && `${this.#storyStart}&${place}`;
  }

  #draw() {
    show('trouble', html`${this.#trouble()}`);
    if (this.#isOpening) return;
    this.#panel.draw();
    this.#drawCourse();
    this.#clock.draw(this.#panel.guide.allowsActions);
    element('live').hidden = !this.#view.player.isLive;
    // A saved file would explain a mutant's events as if they followed the rules.
    element('save').hidden = !this.#simulation.script;

    const link = this.#link;
    element('link').hidden = !link;
    element('link', HTMLAnchorElement).href = `${link ?? '#'}&t=${this.#view.player.t}`;
  }

  #drawCourse() {
    const { story, stage } = this.#panel.guide.current ?? {};
    const lesson = stage?.lesson;
    show('roles', html`${lesson && drawRoles(this.#cluster.history, this.#view.player.t, lesson.since)}`);
    element('view').classList.toggle('about-roles', lesson?.isAboutRoles === true);
    this.#code.draw(story?.kind === 'lesson' ? `${story.name} ${stage?.step}` : undefined);
  }

  /** @returns {Part} */
  #trouble() {
    const { recording } = this.#view;
    if (this.#engine.hasCrashed)
      return 'The simulation has crashed. That is a bug: please report it with this address.';
    if (this.#isOpening) return 'Running the experiment in the link…';
    if (!this.#link) return `The address no longer follows this experiment: ${LIMITS}. A new cluster gets a new link.`;
    if (!recording.isShortened) return this.#complaint;
    return `This experiment has too many events. The replay begins at ${clock(recording, recording.history.start, 0)}.`;
  }
}
