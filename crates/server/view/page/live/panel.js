// What the reader can do with any running cluster: faults, writes, stories, replays and saving.

/** @import {Cluster} from '#live/cluster' */
/** @import {Shelf} from '#stories/shelf' */
import { attributeAt, element } from '#draw/dom';
import { Faults } from '#live/faults';
import { save } from '#live/save';
import { WriteBox } from '#live/write';
import { Guide } from '#stories/guide';

export class Panel {
  #faults;
  #writeBox;

  /** @param {Cluster} cluster @param {Shelf[]} shelves */
  constructor(cluster, shelves) {
    this.#faults = new Faults(cluster);
    this.#writeBox = new WriteBox(cluster);
    this.guide = new Guide(cluster, shelves);
    element('live').hidden = false;
    element('save').hidden = false;
    element('save').addEventListener('click', () => save(cluster.view.recording));
    element('source').addEventListener(
      'click',
      (event) => attributeAt(event, 'data-election') === '' && replayElection(cluster),
    );
  }

  draw() {
    this.guide.draw();
    this.#faults.draw(this.guide.allowsActions);
    this.#writeBox.draw(this.guide.allowsActions);
  }
}

/** Replays from what came just before the leader's candidacy, which is usually its cause. @param {Cluster} cluster */
function replayElection(cluster) {
  const leader = cluster.world.leader();
  if (!leader?.candidacy || leader.electedAt === undefined) return;
  const { max } = cluster.view.recording.timing;
  cluster.replay(leader.candidacy.t - 1.5 * max, leader.electedAt + max);
}
