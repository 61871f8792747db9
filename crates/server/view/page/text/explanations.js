// What the note says about the thing that was clicked, or about the key that is followed.

/** @import {Followed, Value} from '#model/following' */
/** @import {Body, Position} from '#model/format' */
/** @import {History} from '#model/history' */
/** @import {Message} from '#model/messages' */
/** @import {Server, World} from '#model/world' */
/** @import {Sentence} from '#text/narrator' */
import { earlierValueOn, valueOn } from '#model/following';
import { direction, isGrant, SECOND } from '#model/format';
import { isIdle, lastIndex, runAt, termAt } from '#model/log';
import { isOnItsWay, lossOf } from '#model/messages';
import { between } from '#model/sorted';
import { isDown, lookOf, votersOf } from '#model/world';
import { codeOf } from '#text/code';
import { IDLE_PURPOSE, mayBeRefused, purposeOf } from '#text/commands';
import { html, listed, spaced } from '#text/markup';
import { chip, configuration, duration, entries, quoted, tile } from '#text/words';

/** @typedef {{history: History, world: World, t: number}} Context */

/** How the messages that the paper does not have relate to it. */
const ADDITIONS = new Map([
  ['PreVote', 'The pre-vote is an addition to the paper’s Raft.'],
  ['Heartbeat', 'This message is an addition: the paper’s heartbeat is an AppendEntries without entries.'],
  ['Forward', 'Forwarding is an addition: in the paper, a follower sends the client to the leader.'],
  ['ReadIndex', 'Reads on followers are an addition to the paper’s Raft.'],
  ['TimeoutNow', 'Leadership transfer is an addition to the paper’s Raft.'],
  ['SnapshotRequest', 'This message is raftd’s own addition.'],
]);

const RESULT_IS_UNKNOWN = `The log does not show the result: a retry or a refused request changes nothing.`;

/** Names a message for `explain`. @type {(message: Message) => string} */
export const pickOf = ({ t, from, to, body }) => `message:${from}:${to}:${t}:${body.kind}`;

/** Returns the message that is picked, if one is. @param {string} pick @param {History} history */
export function pickedMessage(pick, { messages }) {
  if (!pick.startsWith('message:')) return undefined;
  const sent = Number(pick.split(':')[3]);
  return between(messages, sent - 1, sent).find((one) => pickOf(one) === pick);
}

/**
 * @param {string} pick a kind and its numbers, such as `link:1:2`
 * @param {Context} context
 * @returns {Sentence | undefined}
 */
export function explain(pick, context) {
  const [kind, ...rest] = pick.split(':');
  const [a, b, c] = rest.map(Number);
  const server = context.world.server(a);
  if (kind === 'server') return explainServer(server, context);
  if (kind === 'link') return explainLink(a, b, context);
  if (kind === 'entry') return explainEntry(server, b, c, context);
  if (kind === 'progress') return explainProgress(server, context);
  if (kind === 'earlier') return explainEarlier(server);
  const message = pickedMessage(pick, context.history);
  return message ? explainMessage(message, context) : undefined;
}

/** @param {Server} server @param {Context} context @returns {Sentence} */
function explainServer(server, { history, world, t }) {
  const { id, role, term, vote, timer, members, commit, applied, reason } = server;
  if (isDown(server)) {
    return {
      section: '§ 3.8',
      text: html`${chip(server)} is not running. It will restart from the term, vote and log on its disk.`,
    };
  }
  if (lookOf(server) === 'unknown') return { text: html`There are no events from ${chip(server)} at this time.` };
  const isLearner = members.learners.includes(id);
  // The timers of the present are drawn as samples.
  const left = timer && t < history.end && votersOf(members).includes(id) ? timer.t + timer.us - t : 0;
  let rule = left > 0 && `Its election timer runs out in ${duration(left)}, unless it is reset first.`;
  if (role === 'leader') rule = 'It steps down if it learns of a later term, or loses contact with a majority.';
  if (isLearner) rule = 'It gets the log, but has no vote.';
  if (server.process === 'paused') rule = 'Its process is paused: it sends nothing, and notices nothing.';
  const caveat = world.lacksEventsOf(server) && 'It may have got further than its recorded events show.';
  return {
    section: isLearner ? '§ 4.2.1' : '§ 3.4',
    text: html`${chip(server)} is a ${isLearner ? 'learner' : role} in term
      ${term}${vote !== undefined && `, and voted for n${vote}`}. Its log ends at index ${lastIndex(server)}, committed
      up to ${commit} and applied up to ${applied}. ${rule} ${caveat}`,
    logged: reason && `its last role change: “${reason}”`,
  };
}

/** @param {number} a @param {number} b @param {Context} context @returns {Sentence} */
function explainLink(a, b, { history, world, t }) {
  const recent = between(history.messages, t - SECOND, t);
  const describe = (/** @type {number} */ from, /** @type {number} */ to) => {
    const ends = html`From ${chip(world.server(from))} to ${chip(world.server(to))}`;
    if (world.isCut(from, to)) return html`${ends} the link is cut.`;
    const transits = recent
      .flatMap((one) =>
        one.from === from && one.to === to && one.received !== undefined ? [one.received - one.t] : [],
      )
      .sort((x, y) => x - y);
    const delay =
      world.delays.has(direction(from, to)) && `, with a delay of ${world.delays.get(direction(from, to))} ms`;
    if (transits.length === 0) return html`${ends} no arrival is recorded in the last second${delay}.`;
    return html`${ends} a message takes ${duration(transits[transits.length >> 1])}${delay}.`;
  };
  return { text: html`${describe(a, b)} ${describe(b, a)}` };
}

/**
 * @param {Server} server
 * @param {number} first
 * @param {number} index
 * @param {Context} context
 * @returns {Sentence | undefined}
 */
function explainEntry(server, first, index, { world }) {
  const run = runAt(server, index);
  if (!run) return undefined;
  const holders = world.shown().filter((one) => runAt(one, index)?.term === run.term);
  const isCommitted = world.isCommitted({ index, term: run.term });
  const place = holders.some((one) => lookOf(one) === 'unknown') ? 'Last seen in' : 'In';
  const content = contentOf(server, first, index, world);
  const command = first === index ? world.commandAt(server, index) : undefined;
  const caveat = !world.isComplete && command && mayBeRefused(command) && RESULT_IS_UNKNOWN;
  return {
    section: isCommitted ? '§ 3.6.1' : '§ 3.5',
    text: html`${first < index ? `Entries from ${first} up to` : 'Entry'} ${tile({ index, term: run.term }, world)} of
      term ${run.term}${content ? html`: ${content}` : '.'} ${place} the log of ${listed(holders.map(chip))}.
      ${fateOf({ index, term: run.term }, server, world)} ${caveat}`,
  };
}

/** Says whether an entry of a server is committed. @param {Position} entry @param {Server} server @param {World} world */
function fateOf(entry, server, world) {
  if (world.isCommitted(entry)) {
    const isUnaware = entry.index > server.commit && !world.lacksEventsOf(server);
    return html`Committed${isUnaware && `, though n${server.id} does not know yet`}: every later leader has it.`;
  }
  return mayBeCommittedUnseen(entry, world)
    ? html`The page cannot tell whether it is committed, because events are missing.`
    : html`Not committed: another leader may replace it.`;
}

/** @param {Position} entry that no server has been seen to commit @param {World} world */
function mayBeCommittedUnseen({ index, term }, world) {
  if (world.isComplete) return false;

  // What is committed at its index is another entry, unless a snapshot hides that.
  const beyond = world.shown().filter(({ commit }) => commit >= index);
  if (beyond.length > 0) return beyond.every((one) => termAt(one, index) === undefined);

  const mayHaveLed = (/** @type {Server} */ one) =>
    lookOf(one) === 'unknown' || (one.role === 'leader' && one.term >= term);
  return world.shown().some((one) => world.lacksEventsOf(one) && mayHaveLed(one));
}

/** @param {Server} server @param {number} first @param {number} index @param {World} world */
function contentOf(server, first, index, world) {
  if (isIdle(server, first, index))
    return html`${first < index ? 'each is a' : 'a'} no-op of an idle leader. ${IDLE_PURPOSE}`;
  if (first < index) return undefined;
  const [members, command] = [runAt(server, index)?.members, world.commandAt(server, index)];
  if (members) return html`a configuration with ${configuration(members)}.`;
  return command && html`${purposeOf(command)}.`;
}

/** @param {Server} follower @param {Context} context @returns {Sentence | undefined} */
function explainProgress(follower, { world }) {
  const leader = world.leader();
  const { match, next } = leader?.followers.get(follower.id) ?? {};
  if (!leader || match === undefined || next === undefined) return undefined;
  return {
    section: '§ 3.5',
    text: html`${chip(leader)} knows that ${chip(follower)} has its log up to index ${match} on disk: the <em>match
      index</em>, which counts towards a majority. It will send entry ${next} next: the <em>next index</em>, a guess
      that it lowers when ${chip(follower)} rejects entries.`,
  };
}

/** @param {Server} server @returns {Sentence} */
function explainEarlier(server) {
  const { index } = server.base;
  if (index === 0) return { text: html`The earlier entries of ${chip(server)}, for which there is no room here.` };
  return {
    section: '§ 5.1',
    text: html`The earlier entries of ${chip(server)}. Up to index ${index}, a snapshot replaces them.`,
  };
}

/** @param {Message} message @param {Context} context @returns {Sentence} */
function explainMessage(message, { history, world, t: now }) {
  const { t, from, to, body, received } = message;
  const loss = lossOf(message, history.end);
  let fate = loss ? `lost: ${loss}` : 'its arrival is not recorded';
  if (received !== undefined) fate = `delivered in ${duration(received - t)}`;
  if (isOnItsWay(message, now)) fate = 'on its way';
  const { section, text } = meaningOf(body, world);
  return {
    section,
    code: codeOf(message, history.messages),
    text: html`${body.kind} from ${chip(world.server(from))} to
      ${chip(world.server(to))}${body.term > 0 && ` in term ${body.term}`}, ${fate}. “${text}”
      ${ADDITIONS.get(body.kind.replace(/Reply$/, ''))}`,
  };
}

/** @param {Body} body @param {World} world @returns {Sentence} */
function meaningOf(body, world) {
  switch (body.kind) {
    case 'PreVote':
      return {
        section: '§ 9.6',
        text: html`My log ends with ${tile(body.last, world)}. Would you vote for me in term ${body.term + 1}?`,
      };
    case 'RequestVote':
      return { section: '§ 3.4', text: html`My log ends with ${tile(body.last, world)}. I request your vote.` };
    case 'PreVoteReply':
      return { section: '§ 9.6', text: isGrant(body) ? html`I would vote for you.` : html`Pre-vote ${body.reason}.` };
    case 'RequestVoteReply':
      return { section: '§ 3.6.1', text: html`Vote ${body.reason}.` };
    case 'AppendEntries': {
      const then = body.entries.length > 0 ? html`append ${entries(body.entries, world)}` : 'acknowledge it';
      return {
        section: '§ 3.5',
        text: html`If you have ${tile(body.prev, world)} of term ${body.prev.term}, ${then}. My commit index is
          ${body.commit}.`,
      };
    }
    case 'AppendEntriesReply': {
      if (body.matched !== undefined)
        return { section: '§ 3.5', text: html`My log matches yours up to index ${body.matched}, on disk.` };
      const entry = body.prev ? `entry ${body.prev.index} of term ${body.prev.term}` : 'that entry';
      return {
        section: '§ 3.5',
        text: html`I do not have ${entry}. Our logs may match at index ${body.hint?.index}.`,
      };
    }
    case 'Heartbeat':
      return { section: '§ 3.4', text: html`I still lead. You may commit up to index ${body.commit}.` };
    case 'HeartbeatReply':
      return { section: '§ 6.2', text: html`I received your heartbeat. My term is ${body.term}.` };
    case 'InstallSnapshot':
      return {
        section: '§ 5.1',
        text: html`Here is my snapshot up to ${tile(body.last, world)}, from byte ${body.offset}.`,
      };
    case 'InstallSnapshotReply':
      return { section: '§ 5.1', text: html`Continue at byte ${body.offset}.` };
    case 'SnapshotRequest':
      return { section: '§ 5.1', text: html`I need a snapshot.` };
    case 'TimeoutNow':
      return { section: '§ 3.10', text: html`Start an election now.` };
    case 'ReadIndex':
      return { section: '§ 6.4', text: html`How far must I have applied the log to serve a read?` };
    case 'ReadIndexReply':
      return { section: '§ 6.4', text: html`A majority confirms that I lead. Here is the read index.` };
    case 'Forward':
      return { section: '§ 6.2', text: html`A client sent me this write. Please append it.` };
    case 'ForwardReply':
      return { section: '§ 6.2', text: html`Here is the outcome of your client’s write.` };
    default:
      return { text: html`…` };
  }
}

/**
 * Says which value of a key each server has applied.
 * @param {Followed} followed
 * @param {World} world
 * @returns {Sentence}
 */
export function explainKey(followed, world) {
  const servers = world.shown().filter((server) => !isDown(server));
  const paused = servers.filter(({ process }) => process === 'paused');
  const running = servers.filter((server) => !paused.includes(server));
  const values = running.map((server) => valueOn(followed, server, world));
  const having = (/** @type {Value | undefined} */ value) =>
    listed(running.filter((_, i) => values[i] === value).map(chip));

  const key = quoted(followed.key);
  const found = [...new Set(values)].filter((value) => value !== undefined);
  const reads = found.map(
    (value, i) => html`${i > 0 && '; '}${value === null ? 'nothing' : quoted(value)} on ${having(value)}`,
  );

  const uncertain = running.filter((_, i) => values[i] === undefined);
  const earlier = uncertain
    .map((server) => earlierValueOn(followed, server, world))
    .find((value) => typeof value === 'string');

  const sentences = [
    found.length > 0 && html`A local read of ${key} finds ${reads}.`,
    values.includes(undefined) && html`The page cannot tell the value of ${key} on ${having(undefined)}.`,
    earlier !== undefined && html`An earlier read has found ${quoted(earlier)}.`,
    paused.length > 0 && html`A read gets no answer from ${listed(paused.map(chip))}.`,
  ];
  return { text: spaced(sentences.filter(Boolean)) };
}
