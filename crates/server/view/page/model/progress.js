// A leader's next and match index for each follower (Figure 3.1). They are not recorded, since the leader's messages
// reveal them. The rules are those of `progress.rs` in raft-core.

/** @import {Body, EventOf} from '#model/format' */
/** @import {Server} from '#model/world' */
import { countOf, lastIndex } from '#model/log';

/**
 * An index is absent until a message has revealed it.
 * @typedef {object} Progress
 * @property {number} [match] the follower's log is known to match the leader's up to here
 * @property {number} [next] the next entry to send
 * @property {boolean} [isProbing] whether the leader waits for a reply before it advances `next`
 */

/** @typedef {ReadonlyMap<number, Progress>} Followers by ID */

/**
 * Returns what a new leader assumes: that all logs are as long as its own, and that none is known to match.
 * @param {Server} leader
 * @param {number[]} members
 * @returns {Followers}
 */
export function initialProgress(leader, members) {
  const followers = members.filter((id) => id !== leader.id);
  return new Map(followers.map((id) => [id, { match: 0, next: lastIndex(leader) + 1, isProbing: true }]));
}

/** @param {EventOf<'send' | 'receive'>} event @param {Server} leader @returns {Followers} */
export function progressAfter({ type, peer, message }, leader) {
  if (message.term !== leader.term) return leader.followers;
  const known = leader.followers.get(peer) ?? {};
  const changes = type === 'send' ? changesBySending(message, known, leader) : changesByReply(message, known);
  return changes ? new Map(leader.followers).set(peer, { ...known, ...changes }) : leader.followers;
}

/** @param {Body} body @param {Progress} known @param {Server} leader @returns {Progress | undefined} */
function changesBySending(body, { match = 0, next, isProbing }, leader) {
  if (body.kind === 'AppendEntries') {
    const first = body.prev.index + 1;
    // A leader goes back only to probe.
    if (isProbing || first < (next ?? first)) return { next: first, isProbing: true };
    return { next: first + countOf(body.entries) };
  }
  if (body.kind !== 'Heartbeat') return undefined;
  // A heartbeat carries the lesser of the commit index and the match index.
  if (body.commit < leader.commit) return { match: body.commit };
  return body.commit > match && body.commit === lastIndex(leader)
    ? { match: body.commit, next: body.commit + 1 }
    : undefined;
}

/** @param {Body} body @param {Progress} known @returns {Progress | undefined} */
function changesByReply(body, { match = 0, next = 0, isProbing }) {
  if (body.kind !== 'AppendEntriesReply') return undefined;
  const { matched, prev } = body;
  if (matched === undefined) return prev && prev.index > match ? { isProbing: true } : undefined;
  if (matched < match) return undefined;
  return { match: matched, next: isProbing ? matched + 1 : Math.max(next, matched + 1), isProbing: false };
}
