// Which code of raft-core has decided to send a message. `xtask/playground/excerpts.toml` defines the names.

/** @import {Message} from '#model/messages' */
import { html } from '#text/markup';

/** Forwarding has none, because it is not a part of raft-core. */
const BY_KIND = new Map([
  ['PreVote', ['request_pre_votes']],
  ['RequestVote', ['request_votes']],
  ['AppendEntries', ['send_entries']],
  ['Heartbeat', ['send_heartbeats']],
  ['HeartbeatReply', ['answer_heartbeat']],
  ['InstallSnapshot', ['send_snapshot']],
  ['InstallSnapshotReply', ['request_chunk']],
  ['SnapshotRequest', ['request_snapshot']],
  ['TimeoutNow', ['transfer']],
  ['ReadIndex', ['request_read_index']],
  ['ReadIndexReply', ['answer_read_index']],
]);

/** The replies to a candidate, by their cause. A message's term is checked before the vote is considered. */
const VOTES = new Map([
  ['granted', ['grant_vote', 'compare_logs']],
  ['conditional', ['grant_vote', 'compare_logs']],
  ['log_behind', ['compare_logs']],
  ['voted', ['deny_second_vote']],
  ['stale_term', ['deny_by_term']],
  ['hears_leader', ['deny_by_term', 'deny_needless_vote']],
]);

const PRE_VOTES = new Map([
  ['granted', ['grant_pre_vote', 'compare_logs']],
  ['conditional', ['grant_pre_vote', 'compare_logs']],
  ['log_behind', ['compare_logs']],
  ['stale_term', ['deny_pre_vote']],
  ['hears_leader', ['deny_pre_vote']],
  ['not_a_member', ['deny_pre_vote']],
]);

/** @param {Message} message @param {Message[]} messages all, in the order of sending @returns {string[] | undefined} */
export function codeOf(message, messages) {
  const { body } = message;
  if (body.kind === 'RequestVoteReply') return VOTES.get(body.cause);
  if (body.kind === 'PreVoteReply') return PRE_VOTES.get(body.cause);
  // No heartbeat has round 0.
  if (body.kind === 'HeartbeatReply' && body.round === 0) return ['answer_old_leader'];
  if (body.kind !== 'AppendEntriesReply') return BY_KIND.get(body.kind);

  if (body.matched === undefined) return ['reject_entries'];
  return followsSnapshot(message, body.matched, messages) ? ['acknowledge_snapshot'] : ['accept_entries'];
}

/** @param {Message} reply @param {number} matched @param {Message[]} messages */
function followsSnapshot({ t, from }, matched, messages) {
  return messages.some(
    ({ to, body, received = Infinity }) =>
      to === from && received <= t && body.kind === 'InstallSnapshot' && body.last.index === matched,
  );
}

/** @param {'open' | 'closed'} panel */
export const codeLink = (panel) =>
  html`<button type="button" class="link" data-code>${panel === 'open' ? 'Hide' : 'Show'} the code</button>`;
