// The buttons for what the reader has picked.

/** @import {Cluster} from '#live/cluster' */
/** @import {Choice} from '#live/choices' */
import { attributeAt, element, show } from '#draw/dom';
import { carryOut } from '#live/choices';
import { menuOf } from '#live/offers';
import { html } from '#text/markup';

export class Faults {
  #cluster;
  #isBusy = false;

  /** @param {Cluster} cluster */
  constructor(cluster) {
    this.#cluster = cluster;
    element('faults').addEventListener('click', (event) => {
      const choice = attributeAt(event, 'data-choice');
      if (choice && !this.#isBusy) this.#choose(JSON.parse(choice));
    });
  }

  /** @param {boolean} isOffered */
  draw(isOffered) {
    if (!isOffered || !this.#cluster.backend.status) return show('faults', html``);
    const { heading, offers } = menuOf(this.#cluster);
    const buttons = offers.map(
      ([title, choice]) =>
        html`<button type="button" data-choice="${JSON.stringify(choice)}"
          aria-disabled="${String(this.#isBusy)}">${title}</button>`,
    );
    show('faults', html`<span class="soft">${heading}</span>${buttons}`);
  }

  /** @param {Choice} choice */
  async #choose(choice) {
    const { view } = this.#cluster;
    if (choice.do === 'pick') return view.pick(choice.pick);

    this.#isBusy = true;
    view.pick('');
    try {
      await carryOut(choice, this.#cluster);
    } catch (error) {
      view.remark = { text: html`That failed: ${error instanceof Error && error.message}.` };
    }
    this.#isBusy = false;
    view.refresh();
  }
}
