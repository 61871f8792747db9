// What the reader's choices do: each injects its fault, waits for the consequences, and replays them.

/** @import {Cluster} from '#live/cluster' */
/** @import {Action, Link} from '#live/control' */
import { linksBetween, linksWithin } from '#live/control';
import { html } from '#text/markup';

/** @typedef {Action | {do: 'withhold', links: Link[]} | {do: 'split', groups: number[][]}} Fault */
/** @typedef {Fault | {do: 'pick', pick: string}} Choice a pick leads to further choices */

/** How many maximum election timeouts the cluster gets to settle after a fault, before the replay starts anyway. */
const AFTERMATH = 6;
/** If no server is left, the cluster's time stands still. */
const MAX_ROUNDS = 40;

/** @param {Fault} fault @param {Cluster} cluster */
export async function carryOut(fault, cluster) {
  if (fault.do === 'drop' && fault.message !== 'heartbeat') return awaitWrite(fault, cluster);

  const from = await cluster.branch();
  const added = await inject(fault, cluster);
  const injected = await cluster.now();

  const isOver = () => {
    const timeouts = (cluster.history.end - injected) / cluster.view.recording.timing.max;
    const members = cluster.settledLeader()?.members;
    if (added) return members?.voters.includes(added) && !members.old_voters;
    // A cut or a pause has no consequence before an election timeout has passed.
    return timeouts > (members ? 1.5 : AFTERMATH);
  };
  await cluster.until(isOver, MAX_ROUNDS);
  cluster.rest();
  cluster.replay(from);
}

/** Returns the ID of the server that it has added, if any. @param {Fault} fault @param {Cluster} cluster */
async function inject(fault, cluster) {
  if (fault.do === 'withhold') await withhold(fault.links, cluster);
  else if (fault.do === 'split') await split(fault.groups, cluster);
  else return (await cluster.act(fault)).added;
  return undefined;
}

/**
 * Nothing can set the timer of a real server, so this withholds the leader's messages until the timers run out.
 * @param {Link[]} links from the leader to followers
 * @param {Cluster} cluster
 */
async function withhold(links, cluster) {
  await cluster.act({ do: 'cut', links });
  await cluster.until(() => links.every(([leader, id]) => cluster.world.server(id).leader !== leader), MAX_ROUNDS);
  await cluster.act({ do: 'heal', links });
}

/** @param {number[][]} groups @param {Cluster} cluster */
async function split(groups, cluster) {
  const broken = groups.flatMap(linksWithin).filter(([from, to]) => cluster.world.isCut(from, to));
  if (broken.length > 0) await cluster.act({ do: 'heal', links: broken });

  const links = groups.flatMap((group, i) => linksBetween(group, groups.slice(i + 1).flat()));
  await cluster.act({ do: 'cut', links });
}

/**
 * An idle cluster sends neither entries nor acknowledgements.
 * @param {Extract<Action, {do: 'drop'}>} drop
 * @param {Cluster} cluster
 */
async function awaitWrite(drop, cluster) {
  await cluster.act(drop);

  const [from, to] = drop.link;
  const what = drop.message === 'ack' ? 'acknowledgement' : 'entry';
  const text = html`The next ${what} from n${from} to n${to} will be dropped. Write a key to see it happen.`;
  cluster.view.remark = { text };
}
