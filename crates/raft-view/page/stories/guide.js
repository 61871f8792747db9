// The list of stories, and the panel in which one is told. Stories need the fault controls.

/** @import {Cluster} from '#live/cluster' */
/** @import {Markup} from '#text/markup' */
import { attributeAt, element, show } from '#draw/dom';
import { election, splitVote } from '#stories/elections';
import { newMember } from '#stories/membership';
import { minority, repair } from '#stories/partitions';
import { Stage } from '#stories/stage';
import { firstWrite } from '#stories/write';
import { html } from '#text/markup';

/**
 * Each returns its conclusion, and leaves the cluster healthy.
 * @type {[string, (stage: Stage) => Promise<Markup>][]}
 */
const STORIES = [
  ['A write', firstWrite],
  ['An election', election],
  ['A split vote', splitVote],
  ['A minority refuses', minority],
  ['A log is repaired', repair],
  ['A member is added', newMember],
];

export class Guide {
  #cluster;
  /** @type {{index: number, stage: Stage, outcome?: 'done' | 'failed'} | undefined} */
  #current;
  /** Resolves when the last story has cleaned up. */
  #previous = Promise.resolve();

  /** @param {Cluster} cluster */
  constructor(cluster) {
    this.#cluster = cluster;
    for (const id of ['stories', 'story']) {
      element(id).addEventListener('click', (event) => {
        const choice = attributeAt(event, 'data-story');
        if (choice === 'proceed') this.#current?.stage.prompt.proceed?.();
        else if (choice === 'close') this.#close();
        else if (choice !== undefined) this.#open(Number(choice));
      });
    }
  }

  get isOpen() {
    return this.#current !== undefined;
  }

  draw() {
    const current = this.#current;
    const titles = STORIES.map(
      ([title], i) =>
        html`<button type="button" data-story="${i}" aria-current="${String(i === current?.index)}">${title}</button>`,
    );
    show('stories', html`${this.#cluster.control?.status && html`<span>Stories:</span>${titles}`}`);
    element('story').hidden = !current;
    if (!current) return;
    const { index, stage, outcome } = current;
    const next = outcome === 'done' ? index + 1 : index;
    const [choice, title] = outcome
      ? [next, next in STORIES && (outcome === 'done' ? `Next: ${STORIES[next][0]}` : 'Start again')]
      : ['proceed', stage.prompt.button ?? 'Running…'];
    const isWaiting = !outcome && !stage.prompt.button;
    element('story').dataset.state = outcome ?? (isWaiting ? 'running' : 'asking');
    const button = html`<button type="button" class="${!isWaiting && 'primary'}" data-story="${choice}"
      aria-disabled="${String(isWaiting)}">${title}</button>`;
    const close = html`<button type="button" class="link soft" data-story="close">Close</button>`;
    show('story', html`<p>${stage.prompt.text}</p><div class="row">${title && button}${close}</div>`);
  }

  #close() {
    this.#current?.stage.leave();
    this.#current = undefined;
    this.#cluster.view.followed = undefined;
    this.#cluster.view.player.goToEnd();
  }

  /** @param {number} index */
  #open(index) {
    this.#close();
    const current = { index, stage: new Stage(this.#cluster) };
    this.#current = current;
    this.#cluster.view.picked = '';
    show('remark', html``);
    this.#previous = this.#previous.then(async () => {
      Object.assign(current, { outcome: await tell(STORIES[index][1], current.stage) });
      this.#cluster.view.refresh();
    });
  }
}

/** @param {(stage: Stage) => Promise<Markup>} story @param {Stage} stage */
async function tell(story, stage) {
  try {
    const { members } = await stage.restore();
    if (members.voters.length < 3) throw new Error('it needs a cluster of at least three servers');
    stage.say(await story(stage));
    return 'done';
  } catch (error) {
    const isHealed = await stage.endFaults().then(
      () => true,
      () => false,
    );
    stage.say(
      html`The story has stopped: ${error instanceof Error && error.message}.
        ${isHealed && 'Its faults have been ended.'}`,
    );
    return 'failed';
  }
}
