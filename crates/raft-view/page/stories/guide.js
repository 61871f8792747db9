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

/** @typedef {(stage: Stage) => Promise<Markup>} Plot returns the story's conclusion */
/** @typedef {{label: string, stories: [title: string, plot: Plot][]}} Shelf stories that are listed together */

/** Each leaves the cluster healthy. @type {Shelf} */
export const STORIES = {
  label: 'Stories:',
  stories: [
    ['A write', whenHealthy(firstWrite)],
    ['An election', whenHealthy(election)],
    ['A split vote', whenHealthy(splitVote)],
    ['A minority refuses', whenHealthy(minority)],
    ['A log is repaired', whenHealthy(repair)],
    ['A member is added', whenHealthy(newMember)],
  ],
};

/** @param {Plot} plot @returns {Plot} */
function whenHealthy(plot) {
  return async (stage) => {
    const { members } = await stage.restore();
    if (members.voters.length < 3) throw new Error('it needs a cluster of at least three servers');
    return plot(stage);
  };
}

export class Guide {
  /** Called before a story begins. */
  onOpen = () => {};
  #cluster;
  #shelves;
  #stories;
  /** @type {{index: number, stage: Stage, outcome?: 'done' | 'failed'} | undefined} */
  #current;
  /** Resolves when the last story has cleaned up. */
  #previous = Promise.resolve();

  /** @param {Cluster} cluster @param {Shelf[]} shelves */
  constructor(cluster, shelves) {
    this.#cluster = cluster;
    this.#shelves = shelves;
    this.#stories = shelves.flatMap(({ stories }) => stories);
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
    const shelves = this.#shelves.map((shelf) => this.#drawShelf(shelf));
    show('stories', html`${this.#cluster.backend.status && shelves}`);
    element('story').hidden = !current;
    if (!current) return;
    const { index, stage, outcome } = current;
    const next = outcome === 'done' ? index + 1 : index;
    const [choice, title] = outcome
      ? [next, next in this.#stories && (outcome === 'done' ? `Next: ${this.#stories[next][0]}` : 'Start again')]
      : ['proceed', stage.prompt.button ?? 'Running…'];
    const isWaiting = !outcome && !stage.prompt.button;
    element('story').dataset.state = outcome ?? (isWaiting ? 'running' : 'asking');
    const button = html`<button type="button" class="${!isWaiting && 'primary'}" data-story="${choice}"
      aria-disabled="${String(isWaiting)}">${title}</button>`;
    const close = html`<button type="button" class="link soft" data-story="close">Close</button>`;
    show('story', html`<p>${stage.prompt.text}</p><div class="row">${title && button}${close}</div>`);
  }

  /** @param {Shelf} shelf */
  #drawShelf({ label, stories }) {
    const buttons = stories.map((story) => {
      const index = this.#stories.indexOf(story);
      const isCurrent = String(index === this.#current?.index);
      return html`<button type="button" data-story="${index}" aria-current="${isCurrent}">${story[0]}</button>`;
    });
    return html`<div class="shelf"><span>${label}</span>${buttons}</div>`;
  }

  /** Opens the story that a link names, such as `a-split-vote`. @param {string} name */
  openNamed(name) {
    const names = this.#stories.map(([title]) => title.toLowerCase().replaceAll(' ', '-'));
    if (!names.includes(name)) throw new Error(`there is no such story; the stories are ${names.join(', ')}`);
    this.#open(names.indexOf(name));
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
    this.onOpen();
    const current = { index, stage: new Stage(this.#cluster) };
    this.#current = current;
    this.#cluster.view.picked = '';
    show('remark', html``);
    this.#previous = this.#previous.then(async () => {
      Object.assign(current, { outcome: await tell(this.#stories[index][1], current.stage) });
      this.#cluster.view.refresh();
    });
  }
}

/** @param {Plot} story @param {Stage} stage */
async function tell(story, stage) {
  try {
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
