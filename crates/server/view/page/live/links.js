// Where the page sends the reader. It outlives the server that has served it, so its links must not rely on that one.

/** @import {Remote} from '#live/remote' */
/** @import {Source} from '#live/source' */
/** @import {World} from '#model/world' */
import { rootOf } from '#live/nodes';
import { idsOf } from '#model/world';

/** The links to the other pages of a server. They come with addresses that are relative to its root. */
export const PAGE_LINKS = 'header a[target]';

/** Whether the page's own server is known to have left the cluster. @param {Remote} remote @param {World} world */
export function hasHomeLeft(remote, world) {
  return remote.home !== undefined && !membersOf(remote, world).includes(remote.home);
}

/**
 * Returns the member whose pages the reader should open: the page's own while it responds, or else another.
 * @param {Remote} remote
 * @param {World} world
 * @returns {{id: number, source: Source} | undefined}
 */
export function memberToVisit(remote, world) {
  const members = membersOf(remote, world);
  const running = [...remote.feed.sources]
    .map(([id, source]) => ({ id, source }))
    .filter(({ id }) => members.includes(id) && world.server(id).process === 'running');
  // A refusal is a response too, such as after a change of the password.
  const reached = running.filter(
    ({ source }) => !source.isRelayed && (!source.isSilent || source.failure?.status !== undefined),
  );
  // Members respond only to the page of a member, so their silence says nothing to any other.
  const candidates = hasHomeLeft(remote, world) ? running : reached;
  return candidates.find(({ id }) => id === remote.home) ?? candidates.at(0);
}

/** Returns the root of that member, or else of the page's own server. @param {Remote} remote @param {World} world */
export function rootToVisit(remote, world) {
  return rootOf(memberToVisit(remote, world)?.source.address ?? location.host);
}

/** @param {Remote} remote @param {World} world */
function membersOf({ status, home }, world) {
  return status?.nodes.map(({ id }) => id) ?? (home === undefined ? [] : idsOf(world.server(home).members));
}

export class PageLinks {
  #paths = new Map([...document.querySelectorAll(PAGE_LINKS)].map((link) => [link, link.getAttribute('href')]));

  /** @param {string} root of the server to which they lead */
  draw(root) {
    for (const [link, path] of this.#paths) link.setAttribute('href', `${root}${path}`);
  }
}
