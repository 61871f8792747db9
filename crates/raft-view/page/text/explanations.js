// What the note says about the thing that was clicked, or about the key that is followed.

/** @import {Body} from '#model/format' */
/** @import {History} from '#model/history' */
/** @import {Message} from '#model/messages' */
/** @import {Server, World} from '#model/world' */
/** @import {Sentence} from '#text/narrator' */
import { direction, isGrant, SECOND } from '#model/format';
import { lastIndex, runAt } from '#model/log';
import { lossOf } from '#model/messages';
import { between } from '#model/sorted';
import { isDown, lookOf } from '#model/world';
import { html, listed } from '#text/markup';
import { chip, configuration, deed, duration, entries, quoted, tile } from '#text/words';

/** @typedef {{history: History, world: World, t: number}} Context */

/** Names a message for `explain`. @type {(message: Message) => string} */
export const pickOf = ({ t, from, to, body }) => `message:${from}:${to}:${t}:${body.kind}`;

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
  if (kind === 'earlier') return explainEarlier(server);
  const message = kind === 'message' && between(context.history.messages, c - 1, c).find((one) => pickOf(one) === pick);
  return message ? explainMessage(message, context) : undefined;
}

/** @param {Server} server @param {Context} context @returns {Sentence} */
function explainServer(server, { t }) {
  const { id, role, term, vote, timer, members, commit, applied, reason } = server;
  if (isDown(server)) {
    return {
      section: '§ 3.8',
      text: html`${chip(server)} is not running. It will restart from the term, vote and log on its disk.`,
    };
  }
  if (lookOf(server) === 'unknown') return { text: html`There are no events from ${chip(server)} at this time.` };
  const isLearner = members.learners.includes(id);
  const left = timer && Math.max(0, timer.t + timer.us - t);
  let rule = left !== undefined && `It asks for votes in ${duration(left)}, unless it hears from a leader first.`;
  if (role === 'leader') rule = 'It steps down if it learns of a later term, or loses contact with a majority.';
  if (isLearner) rule = 'It gets the log, but has no vote.';
  if (server.process === 'paused') rule = 'Its process is paused.';
  return {
    section: isLearner ? '§ 4.2.1' : '§ 3.4',
    text: html`${chip(server)} is a ${isLearner ? 'learner' : role} in term
      ${term}${vote !== undefined && `, and voted for n${vote}`}. Its log ends at index ${lastIndex(server)}, committed
      up to ${commit} and applied up to ${applied}. ${rule}`,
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
    if (transits.length === 0) return html`${ends} no message has arrived in the last second${delay}.`;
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
  const isCommitted = holders.some((one) => one.commit >= index);
  const command = world.commandAt(server, index);
  let content = command && html`: ${command.key === undefined ? command.operation : deed(command)}`;
  if (command?.operation === 'no-op') content = html`: a no-op, which a leader appends to commit what came before`;
  if (run.members) content = html`: a configuration with ${configuration(run.members)}`;
  let fate = 'Not committed: another leader may replace it.';
  const though = index > server.commit ? `, though n${server.id} does not know yet` : '';
  if (isCommitted) fate = `Committed${though}: every later leader has it.`;
  return {
    section: isCommitted ? '§ 3.6.1' : '§ 3.5',
    text: html`${first < index ? `Entries from ${first} up to` : 'Entry'} ${tile({ index, term: run.term })} of term
      ${run.term}${first === index && content}. In the log of ${listed(holders.map(chip))}. ${fate}`,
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
function explainMessage(message, { history, world }) {
  const { t, from, to, body, received } = message;
  const loss = lossOf(message, history.end);
  let fate = loss ? `lost: ${loss}` : 'its arrival is not recorded';
  if (received !== undefined) fate = `delivered in ${duration(received - t)}`;
  const { section, text } = meaningOf(body);
  return {
    section,
    text: html`${body.kind} from ${chip(world.server(from))} to
      ${chip(world.server(to))}${body.term > 0 && ` in term ${body.term}`}, ${fate}. “${text}”`,
  };
}

/** @param {Body} body @returns {Sentence} */
function meaningOf(body) {
  switch (body.kind) {
    case 'PreVote':
      return {
        section: '§ 9.6',
        text: html`My log ends with ${tile(body.last)}. Would you vote for me in term ${body.term + 1}?`,
      };
    case 'RequestVote':
      return { section: '§ 3.4', text: html`My log ends with ${tile(body.last)}. I request your vote.` };
    case 'PreVoteReply':
      return { section: '§ 9.6', text: isGrant(body) ? html`I would vote for you.` : html`Pre-vote ${body.reason}.` };
    case 'RequestVoteReply':
      return { section: '§ 3.6.1', text: html`Vote ${body.reason}.` };
    case 'AppendEntries': {
      const then = body.entries.length > 0 ? html`append ${entries(body.entries)}` : 'acknowledge it';
      return {
        section: '§ 3.5',
        text: html`If you have ${tile(body.prev)} of term ${body.prev.term}, ${then}. My commit index is
          ${body.commit}.`,
      };
    }
    case 'AppendEntriesReply': {
      if (body.matched !== undefined)
        return { section: '§ 3.5', text: html`My log matches yours up to index ${body.matched}, on disk.` };
      return {
        section: '§ 3.5',
        text: html`I do not have that entry. Our logs may match at index ${body.hint?.index}.`,
      };
    }
    case 'Heartbeat':
      return { section: '§ 3.4', text: html`I still lead. You may commit up to index ${body.commit}.` };
    case 'HeartbeatReply':
      return { section: '§ 6.2', text: html`I received your heartbeat. My term is ${body.term}.` };
    case 'InstallSnapshot':
      return { section: '§ 5.1', text: html`Here is my snapshot up to ${tile(body.last)}, from byte ${body.offset}.` };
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
 * Says where the latest write of a key has been applied.
 * @param {string} key
 * @param {World} world
 * @returns {Sentence}
 */
export function explainKey(key, world) {
  const running = world.shown().filter((server) => !isDown(server));
  const writes = running
    .flatMap(({ log }) => log.filter(({ command }) => command?.operation === 'set' && command.key === key))
    .sort((a, b) => a.index - b.index);
  if (writes.length === 0) return { text: html`None of the latest entries sets ${quoted(key)}.` };
  const reads = running.map((server) => {
    const last = writes.findLast(({ index, term }) => index <= server.applied && runAt(server, index)?.term === term);
    const value = last ? quoted(last.command?.value ?? '…') : 'its earlier state';
    return html`${value} on ${chip(server)}`;
  });
  return { text: html`A local read of ${quoted(key)} finds ${listed(reads)}.` };
}
