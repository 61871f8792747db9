// The recording format (`docs/internals/formats-recording.md`). All times are in microseconds.

/** @typedef {{index: number, term: number}} Position */
/** @typedef {{operation: string, key?: string, value?: string, other_keys?: string[], more?: boolean}} Command */
/** @typedef {{voters: number[], learners: number[], old_voters?: number[]}} Members */
/** @typedef {{index: number, count: number, term: number, command?: Command, members?: Members}} Run */
/** @typedef {'follower' | 'pre-candidate' | 'candidate' | 'leader'} Role */

/**
 * @typedef {{term: number} & (
 *   | {kind: 'PreVote' | 'RequestVote', last: Position}
 *   | {kind: 'PreVoteReply' | 'RequestVoteReply', cause: string, reason: string}
 *   | {kind: 'AppendEntries', prev: Position, entries: Run[], commit: number}
 *   | {kind: 'AppendEntriesReply', matched?: number, prev?: Position, hint?: Position}
 *   | {kind: 'Heartbeat', round: number, commit: number}
 *   | {kind: 'HeartbeatReply', round: number}
 *   | {kind: 'InstallSnapshot' | 'InstallSnapshotReply', last: Position, offset: number}
 *   | {kind: 'SnapshotRequest' | 'TimeoutNow'}
 *   | {kind: 'ReadIndex' | 'ReadIndexReply' | 'Forward' | 'ForwardReply', id: number}
 * )} Body
 */

/**
 * @typedef {{t: number, node: number} & (
 *   | {type: 'header', cursor: string, more: boolean, may_write: boolean, addresses: Record<string, string>,
 *      heartbeat_ms: number, election_ms: [number, number]}
 *   | {type: 'state', incarnation: number, role: Role, term: number, vote?: number, leader?: number, base: Position,
 *      log: Run[], synced: number, commit: number, applied: number, members: Members}
 *   | {type: 'gap', reason: string}
 *   | {type: 'role', from: Role, role: Role, term: number, cause: string, reason: string}
 *   | {type: 'term', term: number, vote?: number}
 *   | {type: 'leader', leader?: number}
 *   | {type: 'timer', us: number}
 *   | {type: 'append', entries: Run[]}
 *   | {type: 'write', number: number}
 *   | {type: 'sync', number: number, index: number, us?: number}
 *   | {type: 'commit', index: number}
 *   | {type: 'apply', index: number}
 *   | {type: 'members', index: number, members: Members}
 *   | {type: 'snapshot', base: Position, installed: boolean}
 *   | {type: 'send', peer: number, message: Body}
 *   | {type: 'receive', peer: number, message: Body}
 *   | {type: 'lost', peer: number, message: Body, reason: string, sent?: number}
 *   | {type: 'gone', peer: number}
 *   | {type: 'request', id: number, kind: string, count: number, command?: Command}
 *   | {type: 'response', id: number, count: number, error?: string}
 *   | {type: 'note', text: string}
 *   | {type: 'fault', fault: string, peer?: number, ms?: number}
 * )} Event
 */

/**
 * @template {Event['type']} Type
 * @typedef {Extract<Event, {type: Type}>} EventOf
 */

export const MILLISECOND = 1_000;
export const SECOND = 1_000_000;

/** @type {(lines: string) => Event[]} */
export const fromLines = (lines) => lines.split('\n').flatMap((line) => (line.trim() ? [JSON.parse(line)] : []));

/** @type {(events: Event[]) => string} */
export const toLines = (events) => events.map((event) => `${JSON.stringify(event)}\n`).join('');

/** Names one direction of a link. @type {(from: number, to: number) => string} */
export const direction = (from, to) => `${from}>${to}`;

/** @type {(body: Body) => boolean} */
export const isHeartbeat = (body) => body.kind === 'Heartbeat' || body.kind === 'HeartbeatReply';

/** Whether a message grants a vote or a pre-vote. @type {(body: Body) => boolean} */
export const isGrant = (body) => 'cause' in body && (body.cause === 'granted' || body.cause === 'conditional');
