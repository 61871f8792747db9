// The stories that any cluster with fault controls can play.

/** @import {Stage} from '#stories/stage' */
/** @import {Markup} from '#text/markup' */
import { election, splitVote } from '#stories/elections';
import { newMember } from '#stories/membership';
import { minority, repair } from '#stories/partitions';
import { firstWrite } from '#stories/write';

/** @typedef {(stage: Stage) => Promise<Markup>} Plot returns the story's conclusion */
/**
 * @typedef {object} Story
 * @property {string} title
 * @property {string} name as in a link
 * @property {Plot} plot
 * @property {'lesson' | 'rule' | 'challenge'} [kind] only the playground has these, and each starts a cluster of its own
 */
/** @typedef {{label: string, stories: Story[]}} Shelf stories that are listed together */

/** @type {(title: string) => string} */
export const nameOf = (title) => title.toLowerCase().replaceAll(' ', '-');

/** Each leaves the cluster healthy. @type {Shelf} */
export const STORIES = {
  label: 'Stories',
  stories: [
    whenHealthy('A write', firstWrite),
    whenHealthy('An election', election),
    whenHealthy('A split vote', splitVote),
    whenHealthy('A minority refuses', minority),
    whenHealthy('A log is repaired', repair),
    whenHealthy('A member is added', newMember),
  ],
};

/** @param {string} title @param {Plot} plot @returns {Story} */
function whenHealthy(title, plot) {
  return {
    title,
    name: nameOf(title),
    async plot(stage) {
      const { members } = await stage.restore();
      if (members.voters.length < 3) throw new Error('it needs a cluster of at least three servers');
      return plot(stage);
    },
  };
}
